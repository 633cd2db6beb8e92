//! A ZIP file while it is written. Its entries are not compressed: most of its bytes are pictures
//! and videos.

use std::{
    fmt,
    fs::File,
    io::{self, BufWriter, IntoInnerError, Write as _},
    path::Path,
    sync::Arc,
};

use cluster_store::Volume;
use jiff::{Timestamp, tz::TimeZone};
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};
use serde_json::Value;
use zip::{CompressionMethod, DateTime, ZipWriter, write::SimpleFileOptions};

type Writer = ZipWriter<BufWriter<File>>;

pub(crate) struct Archive {
    /// `None` while a blocking thread has it, and after a failure there.
    writer: Option<Writer>,
    options: SimpleFileOptions,
    /// The volume on whose disk it is.
    volume: Arc<Volume>,
}

impl Archive {
    pub(crate) async fn create(
        path: &Path,
        volume: Arc<Volume>,
        now: LogTime,
    ) -> Result<Self, NodeError> {
        let file = tokio::fs::File::create(path).await.map_err(disk_failure)?;
        let writer = ZipWriter::new(BufWriter::new(file.into_std().await));
        let options = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Stored)
            .last_modified_time(date_time(now).unwrap_or_default());
        Ok(Self { writer: Some(writer), options, volume })
    }

    /// Ends the present entry, and begins one of so many bytes, if that is known.
    pub(crate) async fn start(&mut self, name: &str, bytes: Option<u64>) -> Result<(), NodeError> {
        let may_be_large = bytes.is_none_or(|bytes| bytes >= u64::from(u32::MAX));
        let (name, options) = (name.to_owned(), self.options.large_file(may_be_large));
        self.change(move |writer| Ok(writer.start_file(name, options)?)).await
    }

    /// Appends to the present entry, unless the disk would fall below its reserve.
    pub(crate) async fn append(
        &mut self,
        bytes: impl AsRef<[u8]> + Send + 'static,
    ) -> Result<(), NodeError> {
        let _room = self.volume.reserve(bytes.as_ref().len() as u64)?;
        self.change(move |writer| writer.write_all(bytes.as_ref())).await
    }

    /// Appends values as JSON, one in a line.
    pub(crate) async fn append_lines(&mut self, values: &[Value]) -> Result<(), NodeError> {
        if values.is_empty() {
            return Ok(());
        }
        let lines: Vec<String> = values.iter().map(|value| format!("{value}\n")).collect();
        self.append(lines.concat()).await
    }

    /// Adds a whole entry.
    pub(crate) async fn add(&mut self, name: &str, text: String) -> Result<(), NodeError> {
        self.start(name, Some(text.len() as u64)).await?;
        self.append(text).await
    }

    /// Completes and syncs the file, and returns its size.
    pub(crate) async fn finish(self) -> Result<u64, NodeError> {
        let writer = self.writer.ok_or(ErrorCode::Internal)?;
        let finished = spawn::blocking(move || -> io::Result<u64> {
            let file = writer.finish()?.into_inner().map_err(IntoInnerError::into_error)?;
            file.sync_data()?;
            Ok(file.metadata()?.len())
        });
        finished.await.map_err(disk_failure)?.map_err(disk_failure)
    }

    async fn change(
        &mut self,
        change: impl FnOnce(&mut Writer) -> io::Result<()> + Send + 'static,
    ) -> Result<(), NodeError> {
        let mut writer = self.writer.take().ok_or(ErrorCode::Internal)?;
        let changed = spawn::blocking(move || change(&mut writer).map(|()| writer));
        self.writer = Some(changed.await.map_err(disk_failure)?.map_err(disk_failure)?);
        Ok(())
    }
}

/// Logs the cause, which may name paths and so is not for the user who asked.
pub(crate) fn disk_failure(cause: impl fmt::Display) -> NodeError {
    // No finding: the export fails, and shows it.
    tracing::warn!(%cause, "an export could not read or write a file");
    NodeError::new(ErrorCode::StorageUnavailable, "a file could not be read or written")
}

/// In UTC, since the format has no zones.
fn date_time(at: LogTime) -> Option<DateTime> {
    let at =
        Timestamp::from_millisecond(at.0.try_into().ok()?).ok()?.to_zoned_datetime(TimeZone::UTC);
    let [month, day, hour, minute, second] =
        [at.month(), at.day(), at.hour(), at.minute(), at.second()].map(i8::unsigned_abs);
    DateTime::from_date_and_time(at.year().unsigned_abs(), month, day, hour, minute, second).ok()
}
