//! The stream keys of egress targets and ingresses as the log, rows and backups hold them: sealed
//! under the secret of an API key. Old rows have them in clear, and those open as they are.
//!
//! An ingress also stores a digest of its key, by which it is recognised. So its encoder outlasts
//! the API key; only showing the key needs that.

use aws_lc_rs::digest::{self, SHA256};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use proto::{egress::Target, ingress::StreamKey};

use crate::{Keys, secret::Secret};

const INGRESS_PURPOSE: &str = "ingress key";
/// Stands between the digest and the ciphertext of an ingress's key. Keys do not have it.
const SEPARATOR: char = '.';

/// A target as it is stored. `None`: there is no API key, or no randomness.
#[must_use]
pub fn seal_target(keys: &Keys, api_key: &str, target: &Target) -> Option<Target> {
    Some(target.sealed(&seal(keys, api_key, &target_purpose(target), &target.url)?))
}

/// As [`seal_target`], for the source of an ingress, which may have a password.
#[must_use]
pub fn seal_source(keys: &Keys, api_key: &str, source: &Target) -> Option<Target> {
    let shown = Target { url: source.masked_source() };
    Some(shown.sealed(&seal(keys, api_key, &target_purpose(&shown), &source.url)?))
}

/// A stored target with its stream key. `None`: the API key that sealed it is gone.
#[must_use]
pub fn open_target(keys: &Keys, stored: &Target) -> Option<Target> {
    let Some(ciphertext) = stored.ciphertext() else { return Some(stored.clone()) };
    Some(Target { url: open(keys, &target_purpose(stored), ciphertext)? })
}

/// The key of an ingress as it is stored. `None`: there is no API key, or no randomness.
#[must_use]
pub fn seal_key(keys: &Keys, api_key: &str, StreamKey(key): &StreamKey) -> Option<StreamKey> {
    let ciphertext = seal(keys, api_key, INGRESS_PURPOSE, key)?;
    Some(StreamKey(format!("{}{SEPARATOR}{ciphertext}", digest(key))))
}

/// The stored key of an ingress as its encoder sends it. `None`: the API key that sealed it is
/// gone.
#[must_use]
pub fn open_key(keys: &Keys, StreamKey(stored): &StreamKey) -> Option<String> {
    match stored.split_once(SEPARATOR) {
        Some((_, ciphertext)) => open(keys, INGRESS_PURPOSE, ciphertext),
        None => Some(stored.clone()),
    }
}

/// The digest of a key that an encoder sends. Keys are random, so it needs no salt.
#[must_use]
pub fn digest(key: &str) -> String {
    BASE64.encode(digest::digest(&SHA256, key.as_bytes()))
}

/// The [`digest()`] of the stored key of an ingress.
#[must_use]
pub fn stored_digest(StreamKey(stored): &StreamKey) -> String {
    stored.split_once(SEPARATOR).map_or_else(|| digest(stored), |(digest, _)| digest.to_owned())
}

/// A ciphertext opens only beside the server that is shown for it.
fn target_purpose(target: &Target) -> String {
    format!("egress target {}", target.masked())
}

/// Seals under `api_key`, or under the first key if a reload has removed that.
pub(crate) fn seal(keys: &Keys, api_key: &str, purpose: &str, text: &str) -> Option<String> {
    let secret =
        keys.lasting_secret(api_key).or_else(|| keys.lasting_secret(keys.names().first()?))?;
    Some(BASE64.encode(Secret::from(secret).seal(purpose, text.as_bytes())?))
}

pub(crate) fn open(keys: &Keys, purpose: &str, ciphertext: &str) -> Option<String> {
    let sealed = BASE64.decode(ciphertext).ok()?;
    let open_with = |secret: String| Secret::from(secret).open(purpose, &sealed);
    let present = keys.opening_secrets().into_values().find_map(open_with);
    let earlier = || keys.earlier_secrets().into_iter().find_map(|(_, secret)| open_with(secret));
    String::from_utf8(present.or_else(earlier)?).ok()
}

#[cfg(test)]
mod tests {
    use proto::ingress::KEY_BYTES_MAX;

    use super::{
        Keys, StreamKey, Target, digest, open_key, open_target, seal_key, seal_source, seal_target,
        stored_digest,
    };

    fn keys(names: &[&str]) -> Keys {
        names.iter().map(|name| (*name, format!("secret of {name}"))).collect()
    }

    #[test]
    fn a_sealed_target_shows_its_server_and_opens_while_its_api_key_exists() {
        let longest = format!("rtmp://a.example/{}/hush", "x".repeat(Target::URL_BYTES_MAX - 22));
        for url in ["rtmps://a.example:443/live/hush?sign=a/hush", &longest] {
            let target = Target { url: url.to_owned() };
            let sealed = seal_target(&keys(&["a", "b"]), "b", &target).unwrap();
            assert!(target.is_valid() && sealed.is_valid() && !sealed.url.contains("hush"));
            assert_eq!(sealed.masked(), target.masked());

            assert_eq!(open_target(&keys(&["a", "b"]), &sealed).as_ref(), Some(&target));
            assert_eq!(open_target(&keys(&["a"]), &sealed), None);
            assert_eq!(open_target(&keys(&["a"]), &target).as_ref(), Some(&target), "in clear");
            let earlier = vec![("b".to_owned(), "secret of b".to_owned())];
            let changed = keys(&["a"]).with_earlier_secrets(earlier);
            assert_eq!(open_target(&changed, &sealed).as_ref(), Some(&target));
            let moved = Target { url: sealed.url.replace("a.example", "b.example") };
            assert_eq!(open_target(&keys(&["b"]), &moved), None);
        }
    }

    #[test]
    fn a_sealed_source_shows_no_part_of_a_password() {
        for (url, shown) in [
            ("rtsp://me:12%2334@a.example/live/1", "rtsp://a.example/live/***"),
            ("rtsp://me:12#34@a.example/live/1", "rtsp://***/***"),
        ] {
            let source = Target { url: url.to_owned() };
            let sealed = seal_source(&keys(&["a"]), "a", &source).unwrap();
            assert_eq!(sealed.masked(), shown);
            assert_eq!(open_target(&keys(&["a"]), &sealed), Some(source));
        }
    }

    #[test]
    fn the_key_of_an_ingress_is_recognised_without_its_api_key() {
        let key = StreamKey("h".repeat(24));
        let sealed = seal_key(&keys(&["a"]), "a", &key).unwrap();
        assert!(sealed.0.len() <= KEY_BYTES_MAX && !sealed.0.contains(&key.0));
        assert_eq!(open_key(&keys(&["b"]), &sealed), None);
        for stored in [&sealed, &key] {
            assert_eq!(open_key(&keys(&["a"]), stored).as_ref(), Some(&key.0));
            assert_eq!(stored_digest(stored), digest(&key.0));
        }
    }
}
