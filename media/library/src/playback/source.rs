//! Reads what the packager asks for, and runs it off the reactor.

use std::{fs::File, ops::Range, os::unix::fs::FileExt as _, sync::Arc};

use bytes::Bytes;
use media_model::{Fault, FaultKind};
use media_package::{Indexer, Protection, RangeReader as _, SegmentWriter, Stream};
use platform_runtime::spawn;

use crate::blobs::Blobs;

/// The bytes of an MP4 file.
pub(crate) enum Source {
    /// In the library, by its id.
    Blob(Blobs, String),
    Local(Arc<File>),
}

impl Source {
    /// The file's tracks, cut into segments.
    pub(crate) async fn streams(
        &self,
        file_bytes: u64,
        segment_ms: u32,
    ) -> Result<Vec<Arc<Stream>>, Fault> {
        let mut indexer = Indexer::new(file_bytes);
        while let Some(range) = indexer.wanted() {
            let bytes = self.read(range).await?;
            indexer = blocking(move || indexer.feed(&bytes).map(|()| indexer)).await?;
        }
        let cut = move |track| Arc::new(Stream::cut(track, segment_ms));
        blocking(move || indexer.finish().map(|tracks| tracks.into_iter().map(cut).collect())).await
    }

    /// A media segment.
    pub(crate) async fn segment(
        &self,
        mut writer: SegmentWriter,
        protection: Option<Protection>,
        salt: u64,
    ) -> Result<Vec<u8>, Fault> {
        while let Some(range) = writer.wanted() {
            writer.feed(&self.read(range).await?)?;
        }
        blocking(move || writer.finish(protection.as_ref(), salt)).await
    }

    async fn read(&self, range: Range<u64>) -> Result<Bytes, Fault> {
        match self {
            _ if range.is_empty() => Ok(Bytes::new()),
            Self::Blob(blobs, id) => blobs.read(id, range).await,
            Self::Local(file) => {
                let (file, count) = (Arc::clone(file), usize::try_from(range.end - range.start));
                let mut bytes = vec![0; count.unwrap_or(0)];
                blocking(move || file.read_exact_at(&mut bytes, range.start).map(|()| bytes.into()))
                    .await
            }
        }
    }
}

async fn blocking<T: Send + 'static, E: Into<Fault> + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> Result<T, Fault> {
    let ended = spawn::blocking(work).await;
    ended.map_err(|error| Fault::new(FaultKind::WorkerDied, error))?.map_err(Into::into)
}
