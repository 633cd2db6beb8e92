//! Uploads by tus 1.0.0, which go on where an earlier attempt ended.

use std::{
    fs,
    io::{self, SeekFrom},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use reqwest::{Method, RequestBuilder, Response, StatusCode, header};
use sdk_core::{
    UploadOutcome,
    ids::Cmid,
    model::{Content, Failure},
    pb::{self, content::Kind},
    record::UploadRecord,
};
use tokio::{
    fs::File,
    io::{AsyncReadExt as _, AsyncSeekExt as _},
    sync::mpsc,
};

use crate::{Error, error::code, folder, server, tokens::Tokens};

/// It is within nginx's default limit for a request's body.
const CHUNK_BYTES: u64 = 1_000_000;
/// The server keeps what has arrived by then, so a slow link gets on too.
const CHUNK_TIMEOUT: Duration = Duration::from_mins(1);
/// Up to this size, beginning again is quicker than the minute for which the cluster waits for a
/// node that holds an incomplete upload.
const RESTART_BYTES_MAX: u64 = 4_000_000;

/// What an upload reports.
#[derive(Debug)]
pub(crate) enum UploadEvent {
    /// The server has this many bytes.
    Progress(u64),
    Outcome(UploadOutcome),
}

/// One attempt to upload a file of the outbox.
pub(crate) struct Upload {
    pub(crate) tokens: Arc<Tokens>,
    pub(crate) cmid: Cmid,
    pub(crate) record: UploadRecord,
    pub(crate) path: PathBuf,
    pub(crate) events: mpsc::Sender<(Cmid, UploadEvent)>,
}

impl Upload {
    pub(crate) async fn run(self) {
        let outcome = match self.transfer_all().await {
            Ok(content) => UploadOutcome::Done(Box::new(content)),
            Err(error) if error.has_code(code::UPLOAD_OUT_OF_STEP) => UploadOutcome::Interrupted,
            Err(Error::Refused { failure: Failure { code, name, message, remedy, .. } }) => {
                UploadOutcome::Failed(pb::Error {
                    code,
                    name,
                    message,
                    remedy,
                    ..pb::Error::default()
                })
            }
            Err(error) => {
                self.tokens.server.note_failure(&error);
                UploadOutcome::Interrupted
            }
        };
        self.report(UploadEvent::Outcome(outcome)).await;
    }

    /// The message's content. Of an attachment that an earlier attempt finished, nothing is sent.
    async fn transfer_all(&self) -> Result<pb::Content, Error> {
        if self.record.attachments.is_empty() {
            return self.transfer(&self.record, 0, UploadOutcome::Created).await;
        }

        let mut text = pb::Text { text: self.record.text.clone(), attachments: Vec::new() };
        let mut start = 0;
        for (index, record) in self.record.attachments.iter().enumerate() {
            let created = |id| UploadOutcome::AttachmentCreated(index, id);
            let uploaded = self.transfer(record, start, created).await?;
            text.attachments.push(Content::attachment_from(uploaded));
            start += record.bytes;
        }
        Ok(pb::Content { kind: Some(Kind::Text(text)) })
    }

    /// Uploads one file, which begins at `start` in the outbox's copy.
    async fn transfer(
        &self,
        record: &UploadRecord,
        start: u64,
        created: impl FnOnce(String) -> UploadOutcome,
    ) -> Result<pb::Content, Error> {
        let mut file = File::open(&self.path).await.map_err(unreadable)?;
        let (id, mut offset) = if let Some(found) = self.find(record).await? {
            found
        } else {
            let id = self.create(record).await?;
            self.report(UploadEvent::Outcome(created(id.clone()))).await;
            (id, 0)
        };

        while offset < record.bytes {
            self.report(UploadEvent::Progress(start + offset)).await;
            let length = CHUNK_BYTES.min(record.bytes - offset);
            let chunk = read_chunk(&mut file, start + offset, length).await.map_err(unreadable)?;

            let request = self.tus(Method::PATCH, &["uploads", &id]).await?;
            let request = request
                .timeout(CHUNK_TIMEOUT)
                .header("Upload-Offset", offset)
                .header(header::CONTENT_TYPE, "application/offset+octet-stream")
                .body(chunk);
            server::check(self.tokens.send(request).await?).await?;
            offset += length;
        }
        super::describe(&self.tokens, &id).await
    }

    /// The id and offset of the earlier upload, if it can go on.
    async fn find(&self, record: &UploadRecord) -> Result<Option<(String, u64)>, Error> {
        let Some(id) = &record.id else { return Ok(None) };
        let response = self.tokens.send(self.tus(Method::HEAD, &["uploads", id]).await?).await?;
        let is_small = record.bytes <= RESTART_BYTES_MAX;
        match response.status() {
            StatusCode::NOT_FOUND | StatusCode::GONE => return Ok(None),
            StatusCode::SERVICE_UNAVAILABLE if is_small => return Ok(None),
            _ => {}
        }

        let offset = header_text(&server::check(response).await?, "Upload-Offset")?;
        Ok(Some((id.clone(), offset.parse().map_err(Error::unreachable)?)))
    }

    async fn create(&self, record: &UploadRecord) -> Result<String, Error> {
        let metadata = format!("filename {}", BASE64_STANDARD.encode(&record.name));
        let request = self.tus(Method::POST, &["uploads"]).await?;
        let request = request
            .header("Upload-Length", record.bytes)
            .header("Upload-Metadata", metadata)
            .header(header::CONTENT_LENGTH, 0);

        let response = server::check(self.tokens.send(request).await?).await?;
        let location = header_text(&response, "Location")?;
        Ok(location.rsplit('/').next().unwrap_or_default().to_owned())
    }

    async fn tus(&self, method: Method, path: &[&str]) -> Result<RequestBuilder, Error> {
        Ok(self.tokens.server.rest(method, path).await?.header("Tus-Resumable", "1.0.0"))
    }

    async fn report(&self, event: UploadEvent) {
        drop(self.events.send((self.cmid, event)).await);
    }
}

/// Copies files into one that outlasts a power failure, and returns their sizes. It blocks.
pub(crate) fn copy_to_outbox(sources: &[PathBuf], copy: &Path) -> Result<Vec<u64>, Error> {
    let originals = sources.iter().map(|source| open_regular(source));
    let originals = originals.collect::<Result<Vec<_>, _>>()?;

    let mut file = fs::File::create(copy)?;
    let sizes = originals.into_iter().map(|mut original| io::copy(&mut original, &mut file));
    let sizes = sizes.collect::<io::Result<_>>()?;
    file.sync_all()?;
    folder::sync_name(copy)?;
    Ok(sizes)
}

fn open_regular(source: &Path) -> Result<fs::File, Error> {
    let invalid = |cause: &dyn std::fmt::Display| {
        Error::invalid("path", format!("{} cannot be read: {cause}", source.display()))
    };
    if !fs::metadata(source).map_err(|error| invalid(&error))?.is_file() {
        return Err(invalid(&"it is no regular file"));
    }

    fs::File::open(source).map_err(|error| invalid(&error))
}

async fn read_chunk(file: &mut File, offset: u64, length: u64) -> io::Result<Vec<u8>> {
    let mut chunk = vec![0; usize::try_from(length).map_err(io::Error::other)?];
    file.seek(SeekFrom::Start(offset)).await?;
    file.read_exact(&mut chunk).await?;
    Ok(chunk)
}

fn header_text(response: &Response, name: &str) -> Result<String, Error> {
    let text = response.headers().get(name).and_then(|value| value.to_str().ok());
    text.map(String::from).ok_or_else(|| Error::unreachable(format!("its response has no {name}")))
}

fn unreadable(error: io::Error) -> Error {
    let message = format!("the copy of the file cannot be read: {error}");
    let name = "FileUnreadable".to_owned();
    Error::Refused { failure: Failure { name, message, ..Failure::default() } }
}
