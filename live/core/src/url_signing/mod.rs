//! URL signing (hotlink protection), referrer lists and IP address lists for push and play.
//!
//! The signature follows the industry convention `txSecret = md5(key + stream + txTime)`, `txTime`
//! a Unix time in hexadecimal: `/live/show.flv?txSecret=..&txTime=..`. Every endpoint applies the
//! same check. [`proto::link_keys`] says which keys there are beside the shared ones.

mod network;
mod since;

use std::{net::IpAddr, sync::Arc};

use md5::{Digest as _, Md5};
use proto::{
    egress::model::is_off_air,
    error::ErrorCode,
    link_keys::{LinkKeys, LinkMaker, LinkRefusal},
};

pub use self::{
    network::{Network, NetworkError},
    since::SigningKey,
};

/// Longest query that is looked at, in bytes.
pub const QUERY_BYTES_MAX: usize = 4096;
/// Longest name of a stream, in bytes.
pub const NAME_BYTES_MAX: usize = 128;

/// The parameters of a signature.
const SIGNATURE_NAMES: [&str; 5] = ["txSecret", "txSerect", "txTime", "txSince", "txSinceSecret"];
/// The application of the node's own URLs.
const OWN_APP: &str = "live";
/// Digits of a time, good until 2106. The hashed text does not mark where the name ends: with more
/// digits a URL for `film6` would be one for `film` that lasts for a thousand years.
const TIME_DIGITS_MAX: usize = 8;

/// The requested action on a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Action {
    /// Publish the stream.
    Push,
    /// Play the stream.
    Play,
}

/// The protocol by which a client publishes or plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Protocol {
    /// RTMP.
    Rtmp,
    /// RTMP over TLS.
    Rtmps,
    /// SRT.
    Srt,
    /// Publishing over WebRTC.
    Whip,
    /// Playback over WebRTC.
    Whep,
    /// HTTP-FLV and WebSocket-FLV.
    Flv,
    /// HLS, also of the recorded past.
    Hls,
}

impl Protocol {
    /// Its name in callbacks, webhooks and the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Rtmp => "rtmp",
            Self::Rtmps => "rtmps",
            Self::Srt => "srt",
            Self::Whip => "whip",
            Self::Whep => "whep",
            Self::Flv => "flv",
            Self::Hls => "hls",
        }
    }
}

/// A request to publish or play, from any endpoint.
#[derive(Clone, Copy, Debug)]
pub struct AccessRequest<'a> {
    /// The requested action.
    pub action: Action,
    /// The client's protocol.
    pub protocol: Protocol,
    /// The client's application, if it has another than `live`.
    pub app: Option<&'a str>,
    /// The stream name.
    pub stream: &'a str,
    /// The raw query string.
    pub query: &'a str,
    /// The page that showed the player, from the HTTP `Referer` or RTMP's `pageUrl`.
    pub referer: Option<&'a str>,
    /// The client's address.
    pub address: Option<IpAddr>,
}

impl AccessRequest<'_> {
    /// The pairs of the query, without the signature and the directives of HLS. They are the same
    /// in all requests of one player.
    pub fn parameters(&self) -> impl Iterator<Item = &str> {
        let is_own = |pair: &&str| {
            let name = pair.split_once('=').map_or(*pair, |(name, _)| name);
            !name.is_empty() && !SIGNATURE_NAMES.contains(&name) && !name.starts_with("_HLS_")
        };
        let query = self.query.get(..self.query.floor_char_boundary(QUERY_BYTES_MAX));
        query.unwrap_or_default().split('&').filter(is_own)
    }

    /// The Unix time in seconds that its signature names, whether or not that is genuine.
    #[must_use]
    pub fn signed_until_s(&self) -> Option<u64> {
        u64::from_str_radix(value(self.query, "txTime")?, 16).ok()
    }

    /// Its `txSecret` and `txSince`, whether or not they are genuine.
    #[must_use]
    pub fn signature_and_date(&self) -> Option<(&str, Option<&str>)> {
        let (secret, _) = signature_in(self.query)?;
        Some((secret, value(self.query, "txSince")))
    }

    /// The [`Self::parameters`] as a query, which may be shown to a back end.
    #[must_use]
    pub fn unsigned_query(&self) -> String {
        self.parameters().collect::<Vec<_>>().join("&")
    }
}

/// The rules for one action.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccessRules {
    /// The shared signing keys: the main one and its successor or predecessor. Empty: all requests
    /// are denied, unless `open`.
    pub keys: Vec<String>,
    /// The keys of those for whom Stoa signs, and what holds for each application.
    pub links: Arc<LinkKeys>,
    /// Whether no signature is needed.
    pub open: bool,
    /// Hosts whose pages may show the stream, with `*.` for all below; empty: all, players without
    /// a page too.
    pub referers: Vec<String>,
    /// Allowed client networks; empty: all.
    pub addresses: Vec<Network>,
    /// Denied client networks.
    pub addresses_denied: Vec<Network>,
}

/// The rules of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamAccess {
    /// Rules for publishers.
    pub push: AccessRules,
    /// Rules for viewers.
    pub play: AccessRules,
}

/// Why access is denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AccessDenied {
    /// The name has characters that no stream has, or too many.
    #[error("a stream's name has 1 to 128 letters, digits, _, - and .")]
    Name,
    /// No rule has the application, and the back end has not named a stream for it.
    #[error("streams are at rtmp://HOST/live/STREAM; live.applications lacks this application")]
    Application,
    /// No signature.
    #[error("the URL is not signed: txSecret and txTime are missing; `stoa sign` makes them")]
    Unsigned,
    /// The signature was not made with a key of this node for this stream and time.
    #[error("the URL's signature is wrong")]
    Forged,
    /// The date from which on the URL opens recordings was not signed with it.
    #[error("the URL's txSinceSecret is missing or wrong")]
    ForgedDate,
    /// The time in the signature has passed.
    #[error("the signed URL has expired")]
    Expired,
    /// The referrer is not allowed.
    #[error("referrer is not allowed")]
    Referer,
    /// The client address is not allowed.
    #[error("client address is not allowed")]
    Address,
    /// The stream's application is refused as a whole.
    #[error(transparent)]
    Owner(LinkRefusal),
}

impl AccessDenied {
    /// Its code, which is `of_link` unless a new link would be refused too.
    #[must_use]
    pub const fn code_or(self, of_link: ErrorCode) -> ErrorCode {
        let Self::Owner(refusal) = self else { return of_link };
        match refusal {
            LinkRefusal::Suspended => ErrorCode::ApplicationSuspended,
            LinkRefusal::ViewerBytes => ErrorCode::ApplicationLimitReached,
        }
    }
}

/// What a signed URL depends on, by which a connection is ended later.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignatureOrigin {
    stream: String,
    /// With its key. `None`: a shared key has signed.
    maker: Option<(LinkMaker, String)>,
    suffix: String,
}

impl SignatureOrigin {
    /// Who has asked for the URL. `None`: a shared key has signed.
    #[must_use]
    pub fn into_maker(self) -> Option<LinkMaker> {
        self.maker.map(|(maker, _)| maker)
    }
}

impl StreamAccess {
    /// Checks a request at a Unix time in seconds.
    ///
    /// # Errors
    /// [`AccessDenied`] says which rule failed.
    pub fn check(&self, visit: &AccessRequest<'_>, now_s: u64) -> Result<(), AccessDenied> {
        if !is_name(visit.stream) {
            return Err(AccessDenied::Name);
        }
        let rules = match visit.action {
            Action::Push => &self.push,
            Action::Play => &self.play,
        };
        rules.check_address(visit.address)?;
        rules.check_referer(visit.referer)?;
        rules.check_signature(visit.stream, visit.query, now_s)?;
        let refusal = rules.links.of_owner(visit.stream).and_then(|owner| owner.refusal);
        refusal.map_or(Ok(()), |refusal| Err(AccessDenied::Owner(refusal)))
    }
}

impl AccessRules {
    /// Whether the decision depends only on the URL, so that a cache may serve the response.
    #[must_use]
    pub const fn is_cacheable(&self) -> bool {
        self.referers.is_empty() && self.addresses.is_empty() && self.addresses_denied.is_empty()
    }

    /// Whether a stream needs no signature. The recording of a call always needs one: the hosts of
    /// its room know its name.
    #[must_use]
    pub fn is_open_for(&self, stream: &str) -> bool {
        self.open && !is_off_air(stream)
    }

    /// The query of a URL that is good until a Unix time in seconds, and ends with its `maker`.
    /// `None`: there is no key, or the maker has ended.
    #[must_use]
    pub fn sign(&self, stream: &str, until_s: u64, maker: Option<&LinkMaker>) -> Option<String> {
        let own = self.links.makers_of(stream).find(|(any, _)| Some(any) == maker);
        let key = match own {
            Some((_, key)) => key,
            None if maker.is_none() || self.links.of_cluster.is_empty() => self.keys.first()?,
            None => return None,
        };
        Some(sign(&[key, self.links.suffix(stream)].concat(), stream, until_s))
    }

    /// What the signature in a query depends on, if it is genuine.
    #[must_use]
    pub fn origin_of(&self, stream: &str, query: &str) -> Option<SignatureOrigin> {
        let (secret, time) = signature_in(query)?;
        let maker = self.signer(stream, secret, time)?.cloned();
        let suffix = self.links.suffix(stream).to_owned();
        Some(SignatureOrigin { stream: stream.to_owned(), maker, suffix })
    }

    /// Whether a signature was ended on purpose: its API key is revoked or has left all files, its
    /// operator has lost rights, or its application has a new seed. A new secret ends no
    /// connection.
    #[must_use]
    pub fn has_ended(&self, origin: &SignatureOrigin) -> bool {
        let links = &self.links;
        links.suffix(&origin.stream) != origin.suffix
            || origin.maker.as_ref().is_some_and(|(maker, key)| match maker {
                LinkMaker::Key(name) => links.revoked.contains(name),
                LinkMaker::Operator(_) => {
                    let is_same = |(_, other): &(_, String)| own_part(other) == own_part(key);
                    !links.of_cluster.is_empty() && !links.of_cluster.iter().any(is_same)
                }
            })
    }

    /// `Some`, if a key has made this signature: with its maker, unless it is a shared one.
    fn signer(
        &self,
        stream: &str,
        secret: &str,
        time: &str,
    ) -> Option<Option<&(LinkMaker, String)>> {
        let suffix = self.links.suffix(stream);
        let has_signed = |key: &str| equal(&digest(&[key, suffix, stream, time]), secret);
        if self.keys.iter().any(|key| has_signed(key)) {
            return Some(None);
        }
        self.links.makers_of(stream).find(|(_, key)| has_signed(key)).map(Some)
    }

    fn check_address(&self, address: Option<IpAddr>) -> Result<(), AccessDenied> {
        let among = |list: &[Network]| {
            address.is_some_and(|address| list.iter().any(|network| network.contains(address)))
        };
        if among(&self.addresses_denied) || !(self.addresses.is_empty() || among(&self.addresses)) {
            return Err(AccessDenied::Address);
        }
        Ok(())
    }

    fn check_referer(&self, referer: Option<&str>) -> Result<(), AccessDenied> {
        let host = referer.and_then(host_of);
        let allowed = |pattern: &String| host.is_some_and(|host| matches_host(pattern, host));
        if self.referers.is_empty() || self.referers.iter().any(allowed) {
            return Ok(());
        }
        Err(AccessDenied::Referer)
    }

    fn check_signature(&self, stream: &str, query: &str, now_s: u64) -> Result<(), AccessDenied> {
        let Some((secret, time)) = signature_in(query) else {
            return if self.is_open_for(stream) { Ok(()) } else { Err(AccessDenied::Unsigned) };
        };
        if self.signer(stream, secret, time).is_none() {
            return if self.is_open_for(stream) && self.keys.is_empty() {
                Ok(())
            } else {
                Err(AccessDenied::Forged)
            };
        }
        // The digest is over the text as it was sent, so the time is read only after it.
        match u64::from_str_radix(time, 16) {
            _ if time.len() > TIME_DIGITS_MAX => Err(AccessDenied::Forged),
            Ok(until_s) if until_s >= now_s => Ok(()),
            Ok(_) => Err(AccessDenied::Expired),
            Err(_) => Err(AccessDenied::Forged),
        }
    }
}

/// The query of a URL that is good for a stream until a Unix time in seconds.
#[must_use]
pub fn sign(key: &str, stream: &str, until_s: u64) -> String {
    let time = format!("{until_s:X}");
    let secret = digest(&[key, stream, &time]).map(char::from);
    format!("txSecret={}&txTime={time}", String::from_iter(secret))
}

/// Whether a text can name a stream.
#[must_use]
pub fn is_name(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.');
    (1..=NAME_BYTES_MAX).contains(&text.len())
        && text.bytes().all(allowed)
        && !text.starts_with('.')
}

/// A client's application, unless that is the node's own or none.
#[must_use]
pub fn other_app(app: &str) -> Option<&str> {
    Some(app).filter(|app| !matches!(*app, "" | OWN_APP))
}

/// A maker's key without the configured key that may follow it behind a dot.
fn own_part(key: &str) -> &str {
    key.split_once('.').map_or(key, |(own, _)| own)
}

/// The `txSecret` and `txTime` of a query.
fn signature_in(query: &str) -> Option<(&str, &str)> {
    let query = query.get(..query.len().min(QUERY_BYTES_MAX))?;
    // One of the field's guides writes `txSerect`, and URLs are made by it.
    value(query, "txSecret").or_else(|| value(query, "txSerect")).zip(value(query, "txTime"))
}

/// The MD5 of the parts, in small hexadecimal digits.
fn digest(parts: &[&str]) -> [u8; 32] {
    let mut sum = Md5::new();
    parts.iter().for_each(|part| sum.update(part));

    let mut digits = [0; 32];
    let nibbles = sum.finalize().into_iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
    for (digit, nibble) in digits.iter_mut().zip(nibbles) {
        *digit = if nibble < 10 { b'0' + nibble } else { b'a' + nibble - 10 };
    }
    digits
}

/// Constant-time comparison.
fn equal(ours: &[u8], theirs: &str) -> bool {
    let differ = |(a, b): (&u8, u8)| a ^ b.to_ascii_lowercase();
    ours.len() == theirs.len()
        && ours.iter().zip(theirs.bytes()).map(differ).fold(0, |all, bits| all | bits) == 0
}

fn value<'a>(query: &'a str, name: &str) -> Option<&'a str> {
    query
        .split('&')
        .filter_map(|pair| pair.split_once('='))
        .find(|(key, _)| *key == name)
        .map(|(_, v)| v)
}

/// The host of a URL, without user, port and brackets.
fn host_of(url: &str) -> Option<&str> {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let authority = rest.split(['/', '?', '#']).next()?;
    let host = authority.rsplit_once('@').map_or(authority, |(_, host)| host);
    let host = match host.strip_prefix('[') {
        Some(v6) => v6.split(']').next()?,
        None => host.split(':').next()?,
    };
    (!host.is_empty()).then_some(host)
}

fn matches_host(pattern: &str, host: &str) -> bool {
    match pattern.strip_prefix("*.") {
        None => pattern.eq_ignore_ascii_case(host),
        Some(domain) => {
            let head = host.len().checked_sub(domain.len());
            let tail = head.and_then(|at| host.split_at_checked(at));
            tail.is_some_and(|(head, tail)| {
                head.ends_with('.') && tail.eq_ignore_ascii_case(domain)
            })
        }
    }
}

#[cfg(test)]
mod tests;
