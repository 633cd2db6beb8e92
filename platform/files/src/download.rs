//! Downloads, with range requests and conditional requests (RFC 9110 sections 13 and 14).

use std::ops::Range;

use axum::{
    body::Body,
    http::{HeaderMap, HeaderName, StatusCode, header},
    response::{IntoResponse, Response},
};

/// The requested byte range of a file.
#[derive(Clone, Copy, Debug)]
pub struct RangeRequest {
    is_part: bool,
    from: u64,
    until: u64,
    len: u64,
}

impl RangeRequest {
    /// Reads what is asked for of a file of `len` bytes.
    ///
    /// # Errors
    /// The response to a range that lies outside.
    pub fn new(headers: &HeaderMap, len: u64) -> Result<Self, Box<Response>> {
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

    /// As [`Self::new`], for a file with a strong entity tag, given with its quotes. The caller
    /// adds the tag to either response.
    ///
    /// # Errors
    /// Also the response to a condition that fails: 304 or 412.
    pub fn conditional(headers: &HeaderMap, len: u64, etag: &str) -> Result<Self, Box<Response>> {
        let is_same = |tag: &str| tag == etag || tag == "*";
        if any_tag(headers, &header::IF_MATCH, is_same) == Some(false) {
            return Err(Box::new(StatusCode::PRECONDITION_FAILED.into_response()));
        }
        let is_weakly_same = |tag: &str| is_same(tag.strip_prefix("W/").unwrap_or(tag));
        if any_tag(headers, &header::IF_NONE_MATCH, is_weakly_same) == Some(true) {
            return Err(Box::new(StatusCode::NOT_MODIFIED.into_response()));
        }
        let is_outdated = headers.get(header::IF_RANGE).is_some_and(|tag| tag != etag);
        if is_outdated { Self::new(&HeaderMap::new(), len) } else { Self::new(headers, len) }
    }

    /// The bytes to send.
    #[must_use]
    pub const fn range(self) -> Range<u64> {
        self.from..self.until
    }

    /// The response, whose `body` has those bytes.
    #[must_use]
    pub fn answer(self, mime: &str, body: Body) -> Response {
        let Self { is_part, from, until, len } = self;
        let head = [(header::CONTENT_TYPE, mime), (header::ACCEPT_RANGES, "bytes")];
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

/// Whether a header lists a tag that `matches`; `None` without the header.
fn any_tag(headers: &HeaderMap, name: &HeaderName, matches: impl Fn(&str) -> bool) -> Option<bool> {
    let lists = headers.get_all(name).iter().filter_map(|list| list.to_str().ok());
    let mut tags = lists.flat_map(|list| list.split(',')).map(str::trim);
    headers.contains_key(name).then(|| tags.any(matches))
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
    use super::{HeaderMap, RangeRequest, parse_range};

    #[test]
    fn conditions_are_judged_before_the_range() {
        for (name, value, expected) in [
            ("if-none-match", r#""x", W/"a""#, Err(304)),
            ("if-none-match", r#""x""#, Ok(0..2)),
            ("if-match", r#"W/"a""#, Err(412)),
            ("if-match", "*", Ok(0..2)),
            ("if-range", r#""a""#, Ok(0..2)),
            ("if-range", r#"W/"a""#, Ok(0..100)),
            ("if-range", "Wed, 21 Oct 2026 07:28:00 GMT", Ok(0..100)),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("range", "bytes=0-1".parse().unwrap());
            headers.insert(name, value.parse().unwrap());
            let asked = RangeRequest::conditional(&headers, 100, r#""a""#);
            let asked = asked.map(RangeRequest::range).map_err(|refusal| refusal.status().as_u16());
            assert_eq!(asked, expected, "{name}: {value}");
        }
    }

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
