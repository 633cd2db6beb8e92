//! The stream id, with which a caller names its stream (draft-sharabayko-srt-01, appendix B).

use std::{fmt, str::FromStr};

use percent_encoding::percent_decode_str;

use super::rejection::Rejection;

/// Begins an id that is a list of `key=value`.
const LIST_PREFIX: &str = "#!::";
/// The only application, as in RTMP's URLs.
const APP_PREFIX: &str = "live/";

/// What a caller wants to publish.
///
/// The id is a list such as `#!::h=HOST,r=live/NAME,txSecret=..,txTime=..`, or begins with the
/// resource: `NAME`, `live/NAME,txSecret=..` or `live/NAME?txSecret=..`. Percent signs are decoded,
/// because some encoders need `%23` for `#` in their URL, and others pass it on as it is.
#[derive(Clone, PartialEq, Eq)]
pub struct StreamId {
    /// The stream's name, or an ingress's key. It has not been checked.
    pub stream: String,
    /// The other parameters as a URL's query, with the signature.
    pub query: String,
}

impl FromStr for StreamId {
    type Err = Rejection;

    fn from_str(id: &str) -> Result<Self, Rejection> {
        let id = percent_decode_str(id).decode_utf8().map_err(|_| Rejection::StreamId)?;
        let id = id.trim();
        if id.chars().any(char::is_control) {
            return Err(Rejection::StreamId);
        }

        let (mut resource, list) = match id.strip_prefix(LIST_PREFIX) {
            Some(list) => ("", list),
            None => id.split_once(',').unwrap_or((id, "")),
        };
        let mut parameters = Vec::new();
        for parameter in list.split(',').map(str::trim).filter(|text| !text.is_empty()) {
            match parameter.split_once('=') {
                Some(("r", value)) => resource = value,
                // The guidelines take a missing mode for playback, but Tencent's ids have none.
                Some(("m", "publish") | ("t", "stream") | ("h", _)) => {}
                Some(("m", _)) => return Err(Rejection::Playback),
                Some(("t", _)) | None => return Err(Rejection::StreamId),
                Some(_) => parameters.push(parameter),
            }
        }

        if let Some((path, query)) = resource.split_once('?') {
            resource = path;
            parameters.insert(0, query);
        }
        let path = resource.trim_matches('/');
        let stream = path.strip_prefix(APP_PREFIX).unwrap_or(path);
        if stream.is_empty() || stream.contains('/') {
            return Err(Rejection::StreamId);
        }
        Ok(Self { stream: stream.to_owned(), query: parameters.join("&") })
    }
}

// Both fields may be secrets.
impl fmt::Debug for StreamId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StreamId").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(id: &str) -> Result<[String; 2], Rejection> {
        id.parse().map(|StreamId { stream, query }| [stream, query])
    }

    #[test]
    fn every_form_of_a_signed_id_gives_the_same_stream_and_query() {
        for id in [
            "#!::h=live.example,r=live/show,txSecret=ab,txTime=1F",
            "%23!::h=live.example,r=live/show,txSecret=ab,txTime=1F",
            "%23%21%3A%3Ar%3Dlive%2Fshow%2CtxSecret%3Dab%2CtxTime%3D1F",
            "#!::txSecret=ab,m=publish,t=stream,txTime=1F,r=show",
            "#!::r=live/show?txSecret=ab&txTime=1F,m=publish",
            "/live/show?txSecret=ab,txTime=1F",
            " show,txSecret=ab,txTime=1F, ",
        ] {
            assert_eq!(parse(id).unwrap(), ["show", "txSecret=ab&txTime=1F"], "{id}");
        }
    }

    #[test]
    fn a_bare_key_is_the_stream() {
        assert_eq!(parse("kEy123").unwrap(), ["kEy123", ""]);
    }

    #[test]
    fn playback_and_ids_without_a_stream_are_rejected() {
        assert_eq!(parse("#!::r=live/show,m=request"), Err(Rejection::Playback));
        for id in ["", "#!::h=a", "#!::r=other/show", "#!::r=a,t=file", "a,b", "a%0Ab", "%FF"] {
            assert_eq!(parse(id), Err(Rejection::StreamId), "{id}");
        }
    }
}
