//! Downloads of the server's files, and their cache. A file in it is named `ID.VARIANT`.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use reqwest::{Method, Response, StatusCode};
use sdk_core::model::Content;
use tokio::{io::AsyncWriteExt as _, sync::Semaphore, time::timeout};
use url::Url;

use crate::{
    Error, clock, folder,
    server::{self, REQUEST_TIMEOUT, Server},
    tokens::Tokens,
};

/// Further downloads wait.
const DOWNLOADS_MAX: usize = 4;
const ID_DIGITS: usize = 32;
const PARTIAL_SUFFIX: &str = ".partial";

/// The cache of one account.
pub(crate) struct Downloads {
    tokens: Arc<Tokens>,
    folder: PathBuf,
    bytes_max: u64,
    turns: Semaphore,
}

/// A link to an uploaded file: `/v1/files/ID/NAME?[variant=V&]until=…&sig=…`.
struct Link {
    id: String,
    variant: &'static str,
    url: Url,
}

impl Downloads {
    pub(crate) fn new(tokens: Arc<Tokens>, folder: PathBuf, bytes_max: u64) -> Self {
        Self { tokens, folder, bytes_max, turns: Semaphore::new(DOWNLOADS_MAX) }
    }

    /// The file behind a link, from the cache or else from the server.
    pub(crate) async fn get(&self, link: &str) -> Result<PathBuf, Error> {
        let link = Link::parse(&self.tokens.server, link)
            .ok_or_else(|| Error::invalid("link", "it is no link to a file on the server"))?;
        let name = format!("{}.{}", link.id, link.variant);
        let path = self.folder.join(&name);
        if mark_used(&path).is_ok() {
            return Ok(path);
        }

        // It is there from the start, so that a recall meanwhile erases it and fails the download.
        let unique = hex::encode(clock::random::<8>()?);
        let partial = self.folder.join(format!("{name}.{unique}{PARTIAL_SUFFIX}"));
        fs::File::create(&partial)?;

        let outcome = self.fetch(&link, &partial, &path).await;
        folder::remove_file(&partial);
        outcome?;

        self.evict_for(&path)?;
        Ok(path)
    }

    async fn fetch(&self, link: &Link, partial: &Path, path: &Path) -> Result<(), Error> {
        let _turn = self.turns.acquire().await;
        if path.exists() {
            return Ok(());
        }

        let mut response = self.open(link.url.clone()).await?;
        if response.status() == StatusCode::FORBIDDEN {
            response = self.open(self.renew(link).await?).await?;
        }
        let mut response = server::check(response).await?;

        let mut file = tokio::fs::File::options().write(true).open(partial).await?;
        while let Some(chunk) = in_time(response.chunk()).await? {
            file.write_all(&chunk).await?;
        }
        file.flush().await?;
        file.sync_all().await?;
        Ok(fs::rename(partial, path)?)
    }

    async fn open(&self, url: Url) -> Result<Response, Error> {
        in_time(self.tokens.server.request(Method::GET, url).await?.send()).await
    }

    async fn renew(&self, expired: &Link) -> Result<Url, Error> {
        let content = Content::from(Some(super::describe(&self.tokens, &expired.id).await?));
        let mut links = Vec::from_iter(content.attachment().map(|file| &file.url));
        if let Content::Image { preview, .. } | Content::Video { preview, .. } = &content {
            links.extend([&preview.thumbnail, &preview.large_thumbnail]);
        }

        let mut links = links.into_iter().filter_map(|link| Link::parse(&self.tokens.server, link));
        let fresh = links.find(|link| link.variant == expired.variant).map(|link| link.url);
        fresh.ok_or_else(|| Error::invalid("link", "the file has no such thumbnail"))
    }

    /// Removes the files that were used longest ago until the cache fits, but never `newest`.
    fn evict_for(&self, newest: &Path) -> io::Result<()> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.folder)?.flatten() {
            let is_partial = entry.file_name().to_string_lossy().ends_with(PARTIAL_SUFFIX);
            if let Some(metadata) = entry.metadata().ok().filter(|_| !is_partial) {
                files.push((metadata.modified()?, metadata.len(), entry.path()));
            }
        }
        files.sort();

        let mut total: u64 = files.iter().map(|(_, bytes, _)| bytes).sum();
        for (_, bytes, path) in files {
            if total > self.bytes_max && path != newest {
                folder::remove_file(&path);
                total -= bytes;
            }
        }
        Ok(())
    }
}

impl Link {
    /// Others choose the text, so only its id, name and query count, and never its host.
    fn parse(server: &Server, text: &str) -> Option<Self> {
        let given = server.url(&[]).join(text).ok()?;
        let segments: Vec<&str> = given.path_segments()?.collect();
        let [.., "v1", "files", id, name] = segments.as_slice() else { return None };
        if id.len() != ID_DIGITS || !id.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return None;
        }

        let variants: Vec<_> = given.query_pairs().filter(|(key, _)| key == "variant").collect();
        let variant = match variants.as_slice() {
            [] => "original",
            [(_, variant)] => ["small", "large"].into_iter().find(|known| known == variant)?,
            _ => return None,
        };

        // The name is percent-encoded already.
        let mut url = server.url(&["v1", "files", id]);
        url.set_path(&format!("{}/{name}", url.path()));
        url.set_query(given.query());
        Some(Self { id: id.to_ascii_lowercase(), variant, url })
    }
}

/// Removes a file with its thumbnails from the cache in `folder`.
pub(crate) fn erase_download(folder: &Path, id: &str) {
    folder::remove_files(folder, |name| name.split('.').next() == Some(id));
}

/// Removes what a client that was killed has left.
pub(crate) fn erase_partial_downloads(folder: &Path) {
    folder::remove_files(folder, |name| name.ends_with(PARTIAL_SUFFIX));
}

fn mark_used(path: &Path) -> io::Result<()> {
    fs::File::options().write(true).open(path)?.set_modified(clock::wall_time())
}

/// A download may take any time, as long as it does not stand still.
async fn in_time<T>(step: impl Future<Output = reqwest::Result<T>>) -> Result<T, Error> {
    let outcome = timeout(REQUEST_TIMEOUT, step).await;
    Ok(outcome.map_err(|_| Error::unreachable("the download stands still"))??)
}
