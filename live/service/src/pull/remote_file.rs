//! Any range of a file on a web server. One download serves all reads that move forward.

use std::{collections::VecDeque, ops::Range};

use bytes::{Buf as _, Bytes, BytesMut};
use reqwest::{Response, StatusCode, Url, header};

use super::source::{PullError, http_get_from, next_chunk};

/// The file is read and kept in blocks of this size.
const BLOCK_BYTES: u64 = 256 << 10;
/// Blocks that are kept: the audio and the video of one moment lie some way apart.
const BLOCKS_MAX: usize = 16;
/// Reading over so many bytes is cheaper than a new request.
const SKIP_BYTES_MAX: u64 = 1 << 20;
/// How often a server that ignores `Range` is made to send the file from its beginning again.
const RESTARTS_MAX: u32 = 8;

/// A file on a web server.
pub(super) struct RemoteFile {
    url: Url,
    allows_private: bool,
    download: Download,
    restarts: u32,
    /// Each with its offset, the oldest first.
    blocks: VecDeque<(u64, Bytes)>,
}

/// One response.
struct Download {
    response: Response,
    file_bytes: u64,
    /// Whether the server sends from where it is asked to.
    has_ranges: bool,
    /// What has come and is not read yet, and its offset in the file.
    unread: Bytes,
    at: u64,
}

impl RemoteFile {
    /// Begins the download. Every request goes through the address guard.
    pub(super) async fn open(url: Url, allows_private: bool) -> Result<Self, PullError> {
        let download = Download::start(&url, allows_private, 0).await?;
        Ok(Self { url, allows_private, download, restarts: 0, blocks: VecDeque::new() })
    }

    async fn block(&mut self, start: u64) -> Result<Bytes, PullError> {
        if let Some((_, block)) = self.blocks.iter().find(|(offset, _)| *offset == start) {
            return Ok(block.clone());
        }

        let range = start..self.file_bytes().min(start.saturating_add(BLOCK_BYTES));
        // Servers close a download that is read slowly, so its failure is worth a new request.
        let block = if self.download.reaches(start)
            && let Ok(block) = self.download.read(range.clone()).await
        {
            block
        } else {
            self.restart(start).await?;
            self.download.read(range).await?
        };

        if self.blocks.len() == BLOCKS_MAX {
            self.blocks.pop_front();
        }
        self.blocks.push_back((start, block.clone()));
        Ok(block)
    }

    async fn restart(&mut self, from: u64) -> Result<(), PullError> {
        self.restarts += u32::from(!self.download.has_ranges);
        if self.restarts > RESTARTS_MAX {
            return Err(PullError::NoRanges);
        }
        let download = Download::start(&self.url, self.allows_private, from).await?;
        if download.file_bytes != self.file_bytes() {
            return Err(PullError::CutOff);
        }
        self.download = download;
        Ok(())
    }

    pub(super) const fn file_bytes(&self) -> u64 {
        self.download.file_bytes
    }

    /// Exactly the bytes of a range within the file.
    pub(super) async fn read(&mut self, range: Range<u64>) -> Result<Bytes, PullError> {
        let mut bytes = BytesMut::new();
        let mut at = range.start;
        while at < range.end {
            let start = at - at % BLOCK_BYTES;
            let end = range.end.min(start.saturating_add(BLOCK_BYTES));
            let block = self.block(start).await?;
            let part = block.get(length(at - start)..length(end - start));
            bytes.extend_from_slice(part.ok_or(PullError::CutOff)?);
            at = end;
        }
        Ok(bytes.freeze())
    }
}

impl Download {
    async fn start(url: &Url, allows_private: bool, from: u64) -> Result<Self, PullError> {
        let response = http_get_from(url.clone(), allows_private, Some(from)).await?;
        let has_ranges = response.status() == StatusCode::PARTIAL_CONTENT;
        let place = if has_ranges {
            let value = response.headers().get(header::CONTENT_RANGE);
            value.and_then(|value| content_range(value.to_str().ok()?))
        } else {
            response.content_length().map(|file_bytes| (0, file_bytes))
        };
        let (at, file_bytes) = place.filter(|(at, _)| *at <= from).ok_or(PullError::NoRanges)?;
        Ok(Self { response, file_bytes, has_ranges, unread: Bytes::new(), at })
    }

    /// Whether reading on is the best way to an offset.
    fn reaches(&self, offset: u64) -> bool {
        offset.checked_sub(self.at).is_some_and(|gap| gap <= SKIP_BYTES_MAX || !self.has_ranges)
    }

    /// Reads on to a range that lies ahead, and through it.
    async fn read(&mut self, range: Range<u64>) -> Result<Bytes, PullError> {
        let mut bytes = BytesMut::with_capacity(length(range.end.saturating_sub(range.start)));
        while self.at < range.end {
            if self.unread.is_empty() {
                self.unread = next_chunk(&mut self.response).await?.ok_or(PullError::CutOff)?;
            }
            let mut part = self.unread.split_to(self.unread.len().min(length(range.end - self.at)));
            let skipped = part.len().min(length(range.start.saturating_sub(self.at)));
            self.at += part.len() as u64;
            part.advance(skipped);
            bytes.extend_from_slice(&part);
        }
        Ok(bytes.freeze())
    }
}

/// The first offset and the size of the file, of `bytes 0-99/1234` (RFC 9110 14.4).
fn content_range(value: &str) -> Option<(u64, u64)> {
    let (first, rest) = value.strip_prefix("bytes ")?.split_once('-')?;
    let (_, file_bytes) = rest.split_once('/')?;
    Some((first.parse().ok()?, file_bytes.parse().ok()?))
}

fn length(bytes: u64) -> usize {
    usize::try_from(bytes).unwrap_or(usize::MAX)
}
