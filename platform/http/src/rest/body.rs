//! Request body decoding: gzip, byte-order marks, and diagnostics for bodies that are not JSON.

use std::io::Read as _;

use axum::http::{HeaderMap, header};
use bytes::Bytes;
use flate2::read::MultiGzDecoder;
use serde_json::{Map, Value};

use crate::Error;

/// Largest body of a request, in bytes, also of what was compressed: bulk imports are the largest.
pub(super) const BYTES_MAX: usize = 1024 * 1024;

/// What a body holds once it is no longer compressed. Headers that say so of text are wrong: some
/// programs write `utf-8` there, and some proxies unpack a body and leave the header.
pub(super) fn unpacked(headers: &HeaderMap, body: Bytes) -> Result<Bytes, Error> {
    let coding = headers.get(header::CONTENT_ENCODING).map(|name| name.to_str().unwrap_or("?"));
    match coding.map(str::to_ascii_lowercase).as_deref() {
        None | Some("" | "identity") => Ok(body),
        Some(_) if std::str::from_utf8(&body).is_ok() => Ok(body),
        Some("gzip" | "x-gzip") => {
            let mut unpacked = Vec::new();
            let most = u64::try_from(BYTES_MAX).unwrap_or(u64::MAX);
            let read = MultiGzDecoder::new(&*body).take(most + 1).read_to_end(&mut unpacked);
            read.map_err(|_| Error::field("Content-Encoding", "the body is not gzip"))?;
            if unpacked.len() > BYTES_MAX {
                return Err(Error::TooLarge { limit: BYTES_MAX });
            }
            Ok(unpacked.into())
        }
        Some(other) => {
            let cause = format!(
                "{} is not supported; send gzip or no encoding",
                crate::json::quoted(other)
            );
            Err(Error::field("Content-Encoding", cause))
        }
    }
}

/// A body as a JSON object.
pub(super) fn object(headers: &HeaderMap, body: &[u8]) -> Result<Map<String, Value>, Error> {
    let cause = match crate::json::parse(body) {
        Ok(Value::Object(fields)) => return Ok(fields),
        Ok(other) => format!("an object is expected, not {}", crate::json::type_name(&other)),
        Err(error) => no_json(headers, body).unwrap_or_else(|| error.to_string()),
    };
    Err(Error::field("the body is not a JSON object", cause))
}

/// Describes a body that is not JSON, if its format is recognised.
fn no_json(headers: &HeaderMap, body: &[u8]) -> Option<String> {
    let kind = headers.get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
    let kind = kind.unwrap_or_default().to_ascii_lowercase();
    if kind.contains("form") {
        return Some("it is a form; send JSON with the type application/json".to_owned());
    }
    if body.starts_with(b"\xFF\xFE") || body.starts_with(b"\xFE\xFF") {
        return Some("it is UTF-16; send UTF-8".to_owned());
    }
    let error = std::str::from_utf8(body).err()?;
    Some(format!("it is not UTF-8 from byte {} on", error.valid_up_to()))
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use axum::http::{HeaderMap, HeaderValue, header};
    use bytes::Bytes;
    use flate2::{Compression, write::GzEncoder};

    use super::{BYTES_MAX, object, unpacked};
    use crate::Error;

    fn with(name: header::HeaderName, value: &'static str) -> HeaderMap {
        HeaderMap::from_iter([(name, HeaderValue::from_static(value))])
    }

    fn packed(bytes: &[u8]) -> Bytes {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap().into()
    }

    #[test]
    fn a_compressed_body_is_read_within_the_limit() {
        let gzip = with(header::CONTENT_ENCODING, "gzip");
        assert_eq!(unpacked(&gzip, packed(b"{}")).unwrap(), "{}");
        let large = unpacked(&gzip, packed(&vec![b' '; BYTES_MAX + 1]));
        assert_eq!(large, Err(Error::TooLarge { limit: BYTES_MAX }));
        for wrong in ["gzip", "utf-8", "br"] {
            let text = unpacked(&with(header::CONTENT_ENCODING, wrong), Bytes::from("{}"));
            assert_eq!(text.unwrap(), "{}", "{wrong}");
        }
        let packed = Bytes::from_static(b"\x8b\x00\x80{}\x03");
        let brotli = unpacked(&with(header::CONTENT_ENCODING, "br"), packed).unwrap_err();
        assert!(brotli.to_string().contains("br is not supported"), "{brotli}");
    }

    #[test]
    fn what_is_no_json_is_named() {
        let plain = HeaderMap::new();
        assert!(object(&plain, b"\xEF\xBB\xBF{\"a\":1}").is_ok());
        let form = with(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        for (headers, body, cause) in [
            (&form, &b"user=ada"[..], "form"),
            (&plain, b"\xFF\xFE{\0}\0", "UTF-16"),
            (&plain, b"{\"a\":\"\xE9\"}", "UTF-8 from byte 6"),
            (&plain, b"{\"a\":1,}", "line 1 column 8"),
            (&plain, b"[]", "a list"),
        ] {
            let refused = object(headers, body).unwrap_err().to_string();
            assert!(refused.contains(cause), "{refused}");
        }
    }
}
