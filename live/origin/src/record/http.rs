//! What the routes of finished recordings do. Their callers are authorized before they get here.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

use axum::{
    http::{HeaderMap, StatusCode},
    response::Response,
};
use live_core::record::is_name;
use platform_files::Bucket;
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    Label, RecordedFile, Recordings, RecordingsInner, download, location::retry_if_moved,
    queue::remove_file, store,
};
use crate::Error;

/// Most recordings on a page.
const PAGE_MAX: usize = 100;

/// Which recordings a page lists.
#[derive(Debug, Deserialize)]
pub struct ListQuery {
    /// Only names that begin like this, such as with a stream's name.
    #[serde(default)]
    prefix: String,
    /// Only names after this one.
    #[serde(default)]
    after: String,
    limit: Option<usize>,
}

/// A recorded file.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "RecordingFile")]
pub struct FileJson {
    name: String,
    bytes: u64,
    /// When it began, in seconds since 1970.
    began_s: u64,
    /// Its duration, in milliseconds.
    lasts_ms: u32,
}

/// Recorded files, by name.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "RecordingList")]
pub struct PageJson {
    recordings: Vec<ListedJson>,
    /// The `after` of the next page, if there is one.
    next: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "ListedRecording")]
struct ListedJson {
    #[serde(flatten)]
    file: FileJson,
    /// No node has its bytes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    lost: bool,
}

impl From<RecordedFile> for FileJson {
    fn from(file: RecordedFile) -> Self {
        Self {
            name: file.name,
            bytes: file.bytes,
            began_s: file.began_at.as_secs(),
            lasts_ms: file.duration_ms,
        }
    }
}

impl Recordings {
    /// A page of the finished files.
    ///
    /// # Errors
    /// The folder, the catalog or the bucket cannot be read.
    pub async fn page(&self, which: ListQuery) -> Result<PageJson, Error> {
        listed(self, which).await.map_err(|error| failed(&error))
    }

    /// As [`Self::page`], of the files that an application owns.
    ///
    /// # Errors
    /// The storage fails.
    pub async fn page_of(
        &self,
        owner: &ApplicationName,
        which: ListQuery,
    ) -> Result<PageJson, Error> {
        let limit = which.limit.unwrap_or(PAGE_MAX).clamp(1, PAGE_MAX);
        let mut whole = PageJson { recordings: Vec::new(), next: None };
        for own in owner.prefixes().collect::<BTreeSet<String>>() {
            if !own.starts_with(&which.prefix) && !which.prefix.starts_with(&own) {
                continue;
            }
            // Of two texts that begin alike, the longer one is the greater.
            let prefix = own.max(which.prefix.clone());
            let part = self.page(ListQuery { prefix, after: which.after.clone(), ..which }).await?;
            whole.recordings.extend(part.recordings);
            whole.next = part.next;

            if whole.recordings.len() > limit {
                whole.recordings.truncate(limit);
                whole.next = whole.recordings.last().map(|last| last.file.name.clone());
            }
            if whole.next.is_some() {
                break;
            }
        }
        Ok(whole)
    }

    /// Deletes a page of an application's files whose names follow `after`, and returns the last
    /// name.
    ///
    /// # Errors
    /// The storage fails.
    pub async fn delete_page_of(
        &self,
        owner: &ApplicationName,
        after: &str,
    ) -> Result<Option<String>, Error> {
        let which = ListQuery { prefix: String::new(), after: after.to_owned(), limit: None };
        let mut page = self.page_of(owner, which).await?.recordings;
        for listed in &page {
            match self.delete(&listed.file.name).await {
                Err(error) if error != Error::not_found() => return Err(error),
                Ok(()) | Err(_) => {}
            }
        }
        Ok(page.pop().map(|last| last.file.name))
    }

    /// Deletes the files of a stream that have the usual names, and began within `began_s`, in
    /// seconds since 1970.
    ///
    /// # Errors
    /// The storage fails.
    pub async fn delete_of_stream(
        &self,
        stream: &str,
        began_s: std::ops::RangeInclusive<u64>,
    ) -> Result<(), Error> {
        let mut next = Some(String::new());
        while let Some(after) = next {
            let which = ListQuery { prefix: format!("{stream}_"), after, limit: None };
            let page = self.page(which).await?;
            for listed in page.recordings.iter().filter(|it| began_s.contains(&it.file.began_s)) {
                match self.delete(&listed.file.name).await {
                    Err(error) if error != Error::not_found() => return Err(error),
                    Ok(()) | Err(_) => {}
                }
            }
            next = page.next;
        }
        Ok(())
    }

    /// The response with a file, or with the part of it that `headers` ask for.
    ///
    /// # Errors
    /// There is no such file, its asset was deleted, or it cannot be read.
    pub async fn download(&self, name: &str, headers: &HeaderMap) -> Result<Response, Error> {
        known(name)?;
        let found = retry_if_moved(|| async {
            let Some(location) = self.find_to_download(name).await? else { return Ok(None) };
            download::download(&self.shared, &location, headers).await.map(Some)
        });
        found.await.map_err(|error| failed(&error))?.ok_or_else(|| {
            let detail =
                "the recording was deleted from the library, so its file can only be deleted";
            Error::new(StatusCode::NOT_FOUND, ErrorCode::NotFound, detail)
        })
    }

    /// Deletes a file, wherever it is.
    ///
    /// # Errors
    /// There is no such file, or it cannot be deleted.
    pub async fn delete(&self, name: &str) -> Result<(), Error> {
        known(name)?;
        // A deletion that another cluster's stamp forbids must not be done by half.
        if let Some(store) = &self.shared.store
            && store.len(name).await.is_ok()
        {
            store.check_deletable().await.map_err(|error| failed(&error))?;
        }

        let here = match delete_from_disks(&self.shared, name).await {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(failed(&error)),
            here => here,
        };
        let deleted = match &self.shared.store {
            // S3 reports success for a missing object too.
            Some(store) => match (here, store.len(name).await) {
                (here, Ok(_)) => {
                    here.or_else(missing).map_err(|error| failed(&error))?;
                    store.delete(name).await
                }
                (_, Err(error)) if !Bucket::is_refusal(&error) => return Err(unavailable(&error)),
                (Ok(()), Err(error)) => missing(error),
                (Err(error), Err(_)) => Err(error),
            },
            None => here,
        };
        self.shared.store_listing.on_changed();
        deleted.map_err(|error| failed(&error))
    }
}

/// What is in the folder, the catalog and the bucket, which are asked in the order in which files
/// move.
async fn listed(recordings: &Recordings, which: ListQuery) -> io::Result<PageJson> {
    let limit = which.limit.unwrap_or(PAGE_MAX).clamp(1, PAGE_MAX);
    let ListQuery { prefix, after, .. } = which;
    let listed =
        |file: RecordedFile, lost| (file.name.clone(), ListedJson { file: file.into(), lost });

    let query = (prefix.clone(), after.clone());
    let here = recordings.blocking(move |shared| shared.list(&query.0, &query.1, limit)).await?;
    let mut files: BTreeMap<_, _> =
        here.recordings.into_iter().map(|file| listed(file, false)).collect();
    // One more says whether there is a next page.
    if let Some(catalog) = recordings.shared.catalog() {
        let stored = catalog.list(&prefix, &after, limit + 1).await?;
        files.extend(stored.into_iter().map(|stored| listed(stored.file, stored.is_lost)));
    }
    if let Some(store) = &recordings.shared.store {
        for file in store::list(store, &prefix, &after, limit + 1).await? {
            let (name, file) = listed(file, false);
            files.entry(name).or_insert(file);
        }
    }

    // The folder may have more behind its own page.
    files.retain(|name, _| here.next.as_ref().is_none_or(|last| name <= last));
    let last = files.keys().nth(limit - 1).filter(|_| files.len() > limit);
    let next = last.cloned().or(here.next);
    Ok(PageJson { recordings: files.into_values().take(limit).collect(), next })
}

/// Deletes a file from the catalog or the folder.
async fn delete_from_disks(shared: &RecordingsInner, name: &str) -> io::Result<()> {
    let path = shared.config.folder.join(name);
    let Some(catalog) = shared.catalog() else { return tokio::fs::remove_file(path).await };
    // A file on its way into the catalog arrives first.
    let _claim = shared.claims.claim(name).await;
    let label = Label::read(&path);

    if let Some(stored) = catalog.find(name).await? {
        catalog.remove(&stored).await?;
        // After a crash the folder may still have the same file.
        let is_same_size =
            || path.metadata().is_ok_and(|metadata| metadata.len() == stored.file.bytes);
        if label.map_or_else(is_same_size, |label| label.id == stored.id) {
            remove_file(&path)?;
            Label::remove(&path);
        }
        return Ok(());
    }

    if let Some(label) = label {
        catalog.discard(label.id).await?;
    }
    tokio::fs::remove_file(&path).await?;
    Label::remove(&path);
    Ok(())
}

/// What is not there is deleted.
fn missing(error: io::Error) -> io::Result<()> {
    if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) }
}

/// Nothing but recordings is ever looked for on the disk.
fn known(name: &str) -> Result<(), Error> {
    if is_name(name) { Ok(()) } else { Err(Error::not_found()) }
}

fn unavailable(error: &io::Error) -> Error {
    // Finding: bucketFailing.
    tracing::warn!(%error, "the bucket of recordings does not answer");
    let detail = "the bucket of live.store refuses or does not answer; the health and the node's log say what to change";
    Error::new(StatusCode::SERVICE_UNAVAILABLE, ErrorCode::StorageUnavailable, detail)
}

pub(super) fn failed(error: &io::Error) -> Error {
    let refusal = error.get_ref().and_then(|inner| inner.downcast_ref::<NodeError>());
    if let Some(refusal) = refusal.filter(|_| error.kind() != io::ErrorKind::NotFound) {
        let status = match refusal.code {
            ErrorCode::FileLost => StatusCode::GONE,
            ErrorCode::StorageFull => StatusCode::INSUFFICIENT_STORAGE,
            ErrorCode::Internal => StatusCode::INTERNAL_SERVER_ERROR,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        };
        return Error::new(status, refusal.code, refusal.message.clone());
    }
    match error.kind() {
        io::ErrorKind::NotFound => Error::not_found(),
        io::ErrorKind::InvalidInput
        | io::ErrorKind::InvalidData
        | io::ErrorKind::AlreadyExists
        | io::ErrorKind::ResourceBusy => {
            Error::new(StatusCode::CONFLICT, ErrorCode::UnsupportedRequest, error.to_string())
        }
        _ if Bucket::has_caused(error) => unavailable(error),
        _ => {
            // No finding: the request fails, and its client is told.
            tracing::error!(%error, "recording storage failed");
            Error::new(
                StatusCode::INTERNAL_SERVER_ERROR,
                ErrorCode::Internal,
                ErrorCode::Internal.text(),
            )
        }
    }
}
