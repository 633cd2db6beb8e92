//! The requests that the fast path takes. Whatever is unusual is left to the router.

use std::mem::MaybeUninit;

use cluster_http::{
    client_address::{ClientAddress, FORWARDED_FOR},
    files::FileRequest,
};

/// Headers of a request; browsers send about fifteen.
const HEADERS_MAX: usize = 48;
/// A request with one of these has a body, or wants more than a response.
const UNUSUAL_HEADERS: [&str; 4] = ["content-length", "expect", "transfer-encoding", "upgrade"];

/// Reads a request, if it is whole, the only one, and for a file `below` a path.
pub(super) fn parse<'a>(
    asked: &'a [u8],
    below: &str,
    peer: ClientAddress,
) -> Option<FileRequest<'a>> {
    if !asked.strip_prefix(b"GET ")?.starts_with(below.as_bytes()) {
        return None;
    }
    let mut headers = [MaybeUninit::uninit(); HEADERS_MAX];
    let mut parsed = httparse::Request::new(&mut []);
    let status = parsed.parse_with_uninit_headers(asked, &mut headers).ok()?;
    if status != httparse::Status::Complete(asked.len()) || parsed.version != Some(1) {
        return None;
    }
    let target = parsed.path.filter(|target| target.bytes().all(is_plain))?;

    let (mut referer, mut user_agent, mut forwarded_for) = (None, None, None);
    for header in parsed.headers.iter() {
        let is = |name: &str| header.name.eq_ignore_ascii_case(name);
        if is("referer") {
            referer.get_or_insert(header.value);
        } else if is("user-agent") {
            user_agent.get_or_insert(header.value);
        } else if is(FORWARDED_FOR) {
            forwarded_for = Some(header.value);
        } else if UNUSUAL_HEADERS.into_iter().any(is)
            || (is("connection") && !header.value.eq_ignore_ascii_case(b"keep-alive"))
        {
            return None;
        }
    }

    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    Some(FileRequest {
        path,
        query,
        referer: referer.and_then(text),
        user_agent: user_agent.and_then(text),
        client: peer.client_ip(forwarded_for.and_then(text)),
    })
}

/// Whether the router takes a byte of a path or a query as it is. It refuses some others, and ends
/// the query at `#`.
const fn is_plain(byte: u8) -> bool {
    matches!(byte, b'!' | b'$'..=b';' | b'=' | b'?'..=b'_' | b'a'..=b'z' | b'~')
}

/// As `HeaderValue::to_str`, by which the router's handlers read a header.
fn text(value: &[u8]) -> Option<&str> {
    str::from_utf8(value).ok().filter(|value| value.is_ascii())
}
