//! Recording downloads, with HTTP range requests.

use std::io::{self, SeekFrom};

use axum::{
    body::Body,
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
};
use bytes::BytesMut;
use futures_util::stream;
use tokio::{
    fs::File,
    io::{AsyncReadExt as _, AsyncSeekExt as _},
};

use super::{RecordingsInner, store::Store};

/// Bytes read from the disk at once.
const READ_BYTES: usize = 64 * 1024;

/// A recording from the disk, or if it is not there, from the store.
pub(super) async fn download(
    shared: &RecordingsInner,
    name: &str,
    headers: &HeaderMap,
) -> io::Result<Response> {
    match (File::open(shared.config.folder.join(name)).await, &shared.store) {
        (Ok(file), _) => from_disk(file, name, headers).await,
        (Err(error), Some(store)) if error.kind() == io::ErrorKind::NotFound => {
            from_store(store, name, headers).await
        }
        (Err(error), _) => Err(error),
    }
}

async fn from_disk(mut file: File, name: &str, headers: &HeaderMap) -> io::Result<Response> {
    let len = file.metadata().await?.len();
    let asked = match RangeRequest::new(headers, len) {
        Ok(asked) => asked,
        Err(refusal) => return Ok(*refusal),
    };
    file.seek(SeekFrom::Start(asked.from)).await?;
    let pieces = stream::try_unfold(file.take(asked.until - asked.from), |mut file| async move {
        let mut piece = BytesMut::with_capacity(READ_BYTES);
        let read = file.read_buf(&mut piece).await?;
        Ok::<_, io::Error>((read > 0).then(|| (piece.freeze(), file)))
    });
    Ok(asked.answer(name, Body::from_stream(pieces)))
}

async fn from_store(store: &Store, name: &str, headers: &HeaderMap) -> io::Result<Response> {
    let len = store.len(name).await?;
    let asked = match RangeRequest::new(headers, len) {
        Ok(asked) => asked,
        Err(refusal) => return Ok(*refusal),
    };
    let pieces = store.read(name, asked.from, asked.until);
    Ok(asked.answer(name, Body::from_stream(pieces)))
}

/// The requested byte range of a file.
#[derive(Clone, Copy, Debug)]
struct RangeRequest {
    is_part: bool,
    from: u64,
    until: u64,
    len: u64,
}

impl RangeRequest {
    /// Reads what is asked for; a refusal if it lies outside.
    fn new(headers: &HeaderMap, len: u64) -> Result<Self, Box<Response>> {
        let range = headers.get(header::RANGE).and_then(|range| range.to_str().ok());
        match range.and_then(|range| parse_range(range, len)) {
            Some(Ok((from, until))) => Ok(Self { is_part: true, from, until, len }),
            None => Ok(Self { is_part: false, from: 0, until: len, len }),
            Some(Err(())) => {
                let whole = [(header::CONTENT_RANGE, format!("bytes */{len}"))];
                Err(Box::new((StatusCode::RANGE_NOT_SATISFIABLE, whole).into_response()))
            }
        }
    }

    fn answer(self, name: &str, body: Body) -> Response {
        let Self { is_part, from, until, len } = self;
        let kind = match name.rsplit_once('.') {
            Some((_, "m4a")) => "audio/mp4",
            Some((_, "jpg")) => "image/jpeg",
            Some(_) | None => "video/mp4",
        };
        let head = [(header::CONTENT_TYPE, kind), (header::ACCEPT_RANGES, "bytes")];
        let status = if is_part { StatusCode::PARTIAL_CONTENT } else { StatusCode::OK };
        let mut response = (status, head, body).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_LENGTH, (until - from).into());
        if is_part && let Ok(range) = format!("bytes {from}-{}/{len}", until - 1).parse() {
            headers.insert(header::CONTENT_RANGE, range);
        }
        response
    }
}

/// One range of bytes (RFC 9110 14.1.2), as first and behind the last. `None`: all of it is sent,
/// as for several ranges; an error: it lies outside.
fn parse_range(range: &str, len: u64) -> Option<Result<(u64, u64), ()>> {
    let (from, last) = range.strip_prefix("bytes=")?.split_once('-')?;
    let (from, until) = match (from.parse::<u64>(), last.parse::<u64>()) {
        (Ok(from), Ok(last)) if from <= last => (from, last.saturating_add(1).min(len)),
        (Ok(from), Err(_)) if last.is_empty() => (from, len),
        (Err(_), Ok(count)) if from.is_empty() => (len.saturating_sub(count), len),
        _ => return None,
    };
    Some(if from < until { Ok((from, until)) } else { Err(()) })
}

#[cfg(test)]
mod tests {
    use super::parse_range;

    #[test]
    fn a_player_that_seeks_gets_what_it_asks_for() {
        for (range, expected) in [
            ("bytes=0-", Some(Ok((0, 100)))),
            ("bytes=10-19", Some(Ok((10, 20)))),
            ("bytes=90-500", Some(Ok((90, 100)))),
            ("bytes=-10", Some(Ok((90, 100)))),
            ("bytes=100-", Some(Err(()))),
            ("bytes=5-4", None),
            ("bytes=0-1,5-6", None),
            ("lines=1-2", None),
        ] {
            assert_eq!(parse_range(range, 100), expected, "{range}");
        }
    }
}
