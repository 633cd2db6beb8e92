//! The body of one URL, across broken connections (RFC 9110 sections 13.1.5 and 14).

use std::{ops::Range, time::Duration};

use bytes::Bytes;
use media_model::{Fault, FaultKind};
use proto::backoff::Backoff;
use reqwest::{
    Method, Response, StatusCode, Url,
    header::{self, HeaderName, HeaderValue},
};
use tokio::time::sleep;

use super::{Client, fault_of};
use crate::sources::target::count_received;

/// Repetitions in a row.
const RESUMES_MAX: u32 = 3;
/// A download that came so much further than ever before may be resumed as often again.
const HEADWAY_BYTES: u64 = 16 << 20;
/// The delay before a repetition.
const RESUMES: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(1));

/// What a download yields.
pub(crate) enum Piece {
    Bytes(Bytes),
    /// The file has changed, or its server cannot resume: what came before is void.
    Restart,
}

/// A download that has begun.
pub(crate) struct Download {
    request: Request,
    response: Response,
    /// What tells whether the file is still the same.
    validator: Option<HeaderValue>,
    length: Option<u64>,
    received: u64,
    /// What was received when the count of repetitions last restarted.
    counted_from: u64,
}

struct Request {
    client: Client,
    url: Url,
    /// `None`: the whole file.
    range: Option<Range<u64>>,
    resumes: u32,
}

impl Download {
    /// Asks for a file, or a range of it that is not empty.
    pub(crate) async fn open(
        client: &Client,
        url: Url,
        range: Option<Range<u64>>,
    ) -> Result<Self, Fault> {
        let mut request = Request { client: client.clone(), url, range, resumes: 0 };
        let response = request.send(None).await?;
        let (validator, length) = (validator(&response), response.content_length());
        Ok(Self { request, response, validator, length, received: 0, counted_from: 0 })
    }

    /// Its size, if the server tells.
    pub(crate) const fn length(&self) -> Option<u64> {
        self.length
    }

    /// Its URL, after redirects.
    pub(crate) fn url(&self) -> &Url {
        self.response.url()
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Piece>, Fault> {
        loop {
            let is_whole = self.length.map(|length| self.received >= length);
            let fault = match self.response.chunk().await {
                Ok(Some(bytes)) => {
                    count_received(&bytes);
                    self.received += bytes.len() as u64;
                    return Ok(Some(Piece::Bytes(bytes)));
                }
                Ok(None) if is_whole == Some(false) => {
                    Fault::new(FaultKind::Unreachable, "the server sends only a part of the file")
                }
                Ok(None) => return Ok(None),
                Err(_) if is_whole == Some(true) => return Ok(None),
                Err(error) => fault_of(&error),
            };
            if !self.resume(fault).await? {
                return Ok(Some(Piece::Restart));
            }
        }
    }

    /// Appends to `bytes`, which has all that came before, until it has `enough` or all.
    pub(crate) async fn read_into(
        &mut self,
        bytes: &mut Vec<u8>,
        enough: usize,
    ) -> Result<(), Fault> {
        while bytes.len() < enough {
            match self.next().await? {
                Some(Piece::Bytes(piece)) => bytes.extend_from_slice(&piece),
                Some(Piece::Restart) => bytes.clear(),
                None => break,
            }
        }
        Ok(())
    }

    /// Says whether it goes on where it broke off, and not at its start.
    async fn resume(&mut self, fault: Fault) -> Result<bool, Fault> {
        if self.received >= self.counted_from + HEADWAY_BYTES {
            (self.counted_from, self.request.resumes) = (self.received, 0);
        }
        self.request.pause(fault).await?;
        let rest = self.validator.as_ref().map(|validator| (self.received, validator));
        self.response = self.request.send(rest).await?;
        let is_part = self.response.status() == StatusCode::PARTIAL_CONTENT;
        if rest.is_some() && is_part {
            // Some servers take no notice of If-Range.
            if validator(&self.response).is_none_or(|now| Some(now) == self.validator) {
                return Ok(true);
            }
            self.response = self.request.send(None).await?;
        }
        (self.validator, self.length) = (validator(&self.response), self.response.content_length());
        self.received = 0;
        Ok(false)
    }
}

impl Request {
    /// Asks for all, or for the rest after so many bytes of the file with a validator.
    async fn send(&mut self, rest: Option<(u64, &HeaderValue)>) -> Result<Response, Fault> {
        loop {
            match self.send_once(rest).await {
                Err(fault) => self.pause(fault).await?,
                Ok(response) => return Ok(response),
            }
        }
    }

    async fn send_once(&self, rest: Option<(u64, &HeaderValue)>) -> Result<Response, Fault> {
        let request = self.client.request(Method::GET, self.url.clone())?;
        let mut request = request.header(header::ACCEPT_ENCODING, "identity");
        let start = self.range.as_ref().map_or(0, |range| range.start);
        let from = start.saturating_add(rest.map_or(0, |(received, _)| received));
        if rest.is_some() || self.range.is_some() {
            let last = self.range.as_ref().map(|range| range.end.saturating_sub(1).to_string());
            request =
                request.header(header::RANGE, format!("bytes={from}-{}", last.unwrap_or_default()));
        }
        if let Some((_, validator)) = rest {
            request = request.header(header::IF_RANGE, validator);
        }
        let response = request.send().await.map_err(|error| fault_of(&error))?;
        check_status(response.status())?;
        check_body(&response, from, self.range.is_some()).map(|()| response)
    }

    /// Waits before a repetition, if the fault may pass and one is left.
    async fn pause(&mut self, fault: Fault) -> Result<(), Fault> {
        if fault.kind != FaultKind::Unreachable || self.resumes >= RESUMES_MAX {
            return Err(fault);
        }
        sleep(RESUMES.delay(self.resumes)).await;
        self.resumes += 1;
        Ok(())
    }
}

fn check_status(status: StatusCode) -> Result<(), Fault> {
    let kind = match status.as_u16() {
        200 | 203 | 206 => return Ok(()),
        404 | 410 => FaultKind::SourceGone,
        408 | 425 | 429 | 500.. => FaultKind::Unreachable,
        _ => FaultKind::SourceRefused,
    };
    Err(Fault::new(kind, format_args!("the source's server answers {status}")))
}

/// Checks that a body has the file's own bytes, `from` on if it is a part.
fn check_body(response: &Response, from: u64, needs_part: bool) -> Result<(), Fault> {
    let is_part = response.status() == StatusCode::PARTIAL_CONTENT;
    let range = text(response, &header::CONTENT_RANGE).and_then(|all| all.strip_prefix("bytes "));
    let start = range.and_then(|range| range.split('-').next()?.trim().parse().ok());
    if if is_part { start != Some(from) } else { needs_part } {
        let message = "the source's server does not send the range that it is asked for";
        return Err(Fault::new(FaultKind::SourceRefused, message));
    }
    let is_compressed = |name: &str| ["gzip", "deflate", "br", "zstd"].contains(&name.trim());
    if text(response, &header::CONTENT_ENCODING).is_some_and(is_compressed) {
        let message = "the source's server compresses the file, although it is asked not to";
        return Err(Fault::new(FaultKind::Unsupported, message));
    }
    Ok(())
}

/// A strong entity tag, or else the time of modification.
fn validator(response: &Response) -> Option<HeaderValue> {
    let headers = response.headers();
    let tag = headers.get(header::ETAG).filter(|tag| !tag.as_bytes().starts_with(b"W/"));
    tag.or_else(|| headers.get(header::LAST_MODIFIED)).cloned()
}

fn text<'a>(response: &'a Response, name: &HeaderName) -> Option<&'a str> {
    response.headers().get(name)?.to_str().ok()
}
