//! The stream id, with which a caller names its stream (draft-sharabayko-srt-01, appendix B), in
//! the standard form and in those of other servers.

use std::{borrow::Cow, fmt, str::FromStr};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::rejection::Rejection;

/// The characters that begin an id that is a list of `key=value`, and their escapes. Some encoders
/// need escapes in their URL, and others pass them on as they are.
const LIST_PREFIX: [(char, &str); 4] = [('#', "%23"), ('!', "%21"), (':', "%3A"), (':', "%3A")];
/// Begin MediaMTX's ids.
const PUBLISH_PREFIX: &str = "publish:";
const READ_PREFIX: &str = "read:";
/// Begins the ids of players in the usual setup of SRT Live Server, such as `play/live/NAME`.
const PLAYER_DOMAIN: &str = "play/";
/// What a value in a query must not have.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// What a caller wants to publish. A path is `NAME` or `APP/NAME`, and may have a query.
///
/// | id | of |
/// |---|---|
/// | `#!::h=HOST,r=PATH,key=value` | the standard, Tencent Cloud, SRS, MediaMTX |
/// | `#!::h=[HOST/]PATH` | SRS 4 |
/// | `#!::u=PATH` | Blackmagic's encoders at OvenMediaEngine |
/// | `publish:PATH[:USER:PASSWORD][:QUERY]` | MediaMTX |
/// | `srt://HOST/PATH` | OvenMediaEngine |
/// | `PATH,key=value` | Stoa; with a domain before the application, also SRT Live Server |
#[derive(Clone, PartialEq, Eq)]
pub struct StreamId {
    /// What stands before the name in the path; may be empty.
    pub app: String,
    /// The stream's name, or an ingress's key. It has not been checked.
    pub stream: String,
    /// The other parameters as a URL's query, with the signature. Values keep their escapes.
    pub query: String,
}

impl FromStr for StreamId {
    type Err = Rejection;

    fn from_str(id: &str) -> Result<Self, Rejection> {
        let id = id.trim();
        // An id that was escaped as a whole, to stand in a URL, shows none of its structure.
        let has_structure = id.contains(['=', '?']) || id.starts_with(PUBLISH_PREFIX);
        let id = if has_structure { unescape_separators(id).into() } else { decode(id)? };
        let id = id.trim();

        let parsed = if let Some(list) = strip_list_prefix(id) {
            Self::of_list(list)?
        } else if let Some(fields) = id.strip_prefix(PUBLISH_PREFIX) {
            Self::of_mediamtx(fields)?
        } else if id.starts_with(READ_PREFIX) {
            return Err(Rejection::Playback);
        } else {
            Self::of_list(&format!("r={id}"))?
        };

        let fields = [&parsed.app, &parsed.stream, &parsed.query];
        if parsed.stream.is_empty() || fields.iter().any(|text| text.contains(char::is_control)) {
            return Err(Rejection::StreamId);
        }
        if parsed.app.starts_with(PLAYER_DOMAIN) { Err(Rejection::Playback) } else { Ok(parsed) }
    }
}

impl StreamId {
    fn of_list(list: &str) -> Result<Self, Rejection> {
        let mut resource = None;
        let mut host_path = None;
        let mut parameters: Vec<String> = Vec::new();
        for piece in list.split(',').filter(|piece| !piece.trim().is_empty()) {
            match piece.trim().split_once('=') {
                Some(("r", value)) => resource = Some(value),
                Some(("h", value)) => host_path = path_in_host(value),
                // The guidelines take a missing mode for playback, but Tencent's ids have none.
                Some(("m", mode)) if mode.eq_ignore_ascii_case("publish") => {}
                Some(("m", _)) => return Err(Rejection::Playback),
                Some(("t", "stream")) => {}
                Some(("t", _)) => return Err(Rejection::StreamId),
                // MediaMTX's password, of which no part may pass for another parameter.
                Some(("s", value)) => parameters.push(format!("s={}", value.replace('&', "%26"))),
                Some(_) => parameters.push(piece.trim().to_owned()),
                // Encoders do not escape a comma in their device's name.
                None => {
                    let value = parameters.last_mut().ok_or(Rejection::StreamId)?;
                    value.extend(["%2C", piece.trim_end()]);
                }
            }
        }

        if let Some(resource) = resource.or(host_path) {
            return Self::of_resource(resource, parameters);
        }
        // It leaves the query, since it may be a key.
        let user = parameters.iter().position(|parameter| parameter.starts_with("u="));
        let user = parameters.remove(user.ok_or(Rejection::StreamId)?);
        Self::of_resource(user.trim_start_matches("u="), parameters)
    }

    /// The credentials get the names that they have in MediaMTX's URLs for RTMP.
    fn of_mediamtx(fields: &str) -> Result<Self, Rejection> {
        let fields: Vec<&str> = fields.splitn(4, ':').collect();
        let (path, credentials, query) = match *fields.as_slice() {
            [path] => (path, None, None),
            [path, query] => (path, None, Some(query)),
            [path, user, password] => (path, Some((user, password)), None),
            [path, user, password, query] => (path, Some((user, password)), Some(query)),
            _ => return Err(Rejection::StreamId),
        };

        let escape = |text| utf8_percent_encode(text, ESCAPED);
        let credentials = credentials
            .map(|(user, password)| format!("user={}&pass={}", escape(user), escape(password)));
        Self::of_resource(path, credentials.into_iter().chain(query.map(str::to_owned)).collect())
    }

    fn of_resource(resource: &str, mut parameters: Vec<String>) -> Result<Self, Rejection> {
        let resource = if resource.contains('?') { resource.into() } else { decode(resource)? };
        let (path, query) = resource.split_once('?').unwrap_or((&resource, ""));

        let is_query_escaped = !query.contains('=') && query.to_ascii_uppercase().contains("%3D");
        let query = if is_query_escaped { decode(query)? } else { query.into() };
        parameters.insert(0, query.into_owned());
        parameters.retain(|parameter| !parameter.is_empty());

        let path = decode(path)?;
        let path = match path.split_once("://") {
            Some((_, url)) => url.split_once('/').map_or("", |(_, path)| path),
            None => &path,
        };
        let path = path.trim_matches('/');
        let (app, stream) = path.rsplit_once('/').unwrap_or(("", path));
        Ok(Self { app: app.to_owned(), stream: stream.to_owned(), query: parameters.join("&") })
    }
}

fn strip_list_prefix(id: &str) -> Option<&str> {
    LIST_PREFIX.into_iter().try_fold(id, |unread, (plain, escape)| {
        unread.strip_prefix(plain).or_else(|| {
            let (start, rest) = unread.split_at_checked(escape.len())?;
            start.eq_ignore_ascii_case(escape).then_some(rest)
        })
    })
}

/// The path in SRS 4's `h=APP/NAME` or `h=HOST/APP/NAME`; `None`: it is only a host.
fn path_in_host(value: &str) -> Option<&str> {
    let (path, _query) = value.split_once('?').unwrap_or((value, ""));
    match path.matches('/').count() {
        0 => None,
        1 => Some(value),
        _ => value.split_once('/').map(|(_, path)| path),
    }
}

/// Encoders cut an id at `&`, so people write `a=1%26b=2`. The plain `=` tells that from a value
/// with an escaped `&` or comma in it.
fn unescape_separators(id: &str) -> String {
    let starts_parameter = |text: &str| {
        let is_key = |key: &str| key.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_');
        // The padding of base 64 is not always escaped.
        let is_value = |value: &str| !value.is_empty() && !value.starts_with(['=', ',', '&']);
        text.split_once('=').is_some_and(|(key, value)| is_key(key) && is_value(value))
    };

    let mut plain = String::new();
    let mut unread = id;
    while let Some((before, escape)) = unread.split_once('%') {
        let (written, rest) = match escape.split_at_checked(2) {
            Some(("26", rest)) if starts_parameter(rest) => ("&", rest),
            Some(("2C" | "2c", rest)) if starts_parameter(rest) => (",", rest),
            _ => ("%", escape),
        };
        plain.extend([before, written]);
        unread = rest;
    }
    plain + unread
}

fn decode(text: &str) -> Result<Cow<'_, str>, Rejection> {
    percent_decode_str(text).decode_utf8().map_err(|_| Rejection::StreamId)
}

// Its fields may be secrets.
impl fmt::Debug for StreamId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StreamId").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(id: &str) -> Result<[String; 3], Rejection> {
        id.parse().map(|StreamId { app, stream, query }| [app, stream, query])
    }

    #[test]
    fn every_form_of_a_signed_id_gives_the_same_stream_and_query() {
        for id in [
            "#!::h=live.example,r=live/show,txSecret=ab,txTime=1F",
            "%23!::h=live.example,r=live/show,txSecret=ab,txTime=1F",
            "%23%21::r=live/show,m=publish,txSecret=ab,txTime=1F",
            "%23%21%3A%3Ar=live/show,txSecret=ab,txTime=1F",
            "#%21%3a:m=publish,r=live/show,txSecret=ab,txTime=1F",
            "%23%21%3A%3Ar%3Dlive%2Fshow%2CtxSecret%3Dab%2CtxTime%3D1F",
            "#!::txSecret=ab,m=publish,t=stream,txTime=1F,r=live/show",
            "#!::r=live/show?txSecret=ab&txTime=1F,m=publish",
            "#!::r=live%2Fshow%3FtxSecret%3Dab%26txTime%3D1F,m=publish",
            "/live/show?txSecret=ab,txTime=1F",
            "live/show?txSecret=ab%26txTime=1F",
            "live/show?txSecret%3Dab%26txTime%3D1F",
            "live/show%2CtxSecret=ab%2CtxTime=1F",
            " live/show,txSecret=ab,txTime=1F, ",
            "publish:live/show:txSecret=ab&txTime=1F",
        ] {
            assert_eq!(parse(id).unwrap(), ["live", "show", "txSecret=ab&txTime=1F"], "{id}");
        }
    }

    #[test]
    fn values_keep_their_escapes() {
        for query in ["token=ab%2Bcd%26e%3D%3D", "token=a%2Cb%3Dc", "token=a%26b==", "a=%FF%0A"] {
            for id in [
                format!("#!::r=live/show,{query},m=publish"),
                format!("%23!::r=live/show?{query}"),
                format!("live/show,{query}"),
                format!("publish:live/show:{query}"),
                utf8_percent_encode(&format!("srt://host/live/show?{query}"), ESCAPED).to_string(),
            ] {
                assert_eq!(parse(&id).unwrap(), ["live", "show", query], "{id}");
            }
        }
    }

    #[test]
    fn the_ids_of_other_servers_name_application_and_stream() {
        for (id, expected) in [
            ("kEy123", ["", "kEy123", ""]),
            ("publish:show", ["", "show", ""]),
            ("publish%3Asite%2Fhall%2Fcam", ["site/hall", "cam", ""]),
            ("publish:show:ada:p&ss", ["", "show", "user=ada&pass=p%26ss"]),
            ("publish:show:ada:pw:at=1:2", ["", "show", "user=ada&pass=pw&at=1:2"]),
            ("#!::m=publish,r=show,u=ada,s=p&w", ["", "show", "u=ada&s=p%26w"]),
            ("#!::h=live/show,m=publish", ["live", "show", ""]),
            ("#!::h=live/show?secret=a/b,m=PUBLISH", ["live", "show", "secret=a/b"]),
            ("#!::h=srs.example/tv/show,m=publish", ["tv", "show", ""]),
            ("srt://ome.example:9999/app/show?policy=x", ["app", "show", "policy=x"]),
            ("srt%3A%2F%2Fome.example%3A9999%2Fapp%2Fshow", ["app", "show", ""]),
            ("default/app/show", ["default/app", "show", ""]),
            ("#!::bmd_uuid=7,u=srt%3A%2F%2Fome%2Fapp%2Fshow", ["app", "show", "bmd_uuid=7"]),
            ("#!::bmd_name=Hall, left,r=show", ["", "show", "bmd_name=Hall%2C left"]),
            ("publish/live/show", ["publish/live", "show", ""]),
            ("uplive.sls.com/live/show", ["uplive.sls.com/live", "show", ""]),
        ] {
            assert_eq!(parse(id).unwrap(), expected, "{id}");
        }
    }

    #[test]
    fn playback_and_ids_without_a_stream_are_rejected() {
        for id in [
            "#!::r=live/show,m=request",
            "%23%21::m=request,r=live/show",
            "read:show",
            "play/live/show",
        ] {
            assert_eq!(parse(id), Err(Rejection::Playback), "{id}");
        }
        for id in ["", "#!::h=a", "#!::r=a,t=file", "a,b", "a%0Ab", "%FF", "publish:", "srt://a"] {
            assert_eq!(parse(id), Err(Rejection::StreamId), "{id}");
        }
    }
}
