//! The signed date of a viewer's URL, from which on it opens recorded broadcasts.
//!
//! `txSecret` must stay what CDNs compute, so the date has a signature of its own by the same key:
//! `txSinceSecret = md5(key + stream + txTime + "/" + txSince)`. A URL without a date opens less
//! than any dated one of the past, so nobody gains by removing it.

use super::{AccessDenied, AccessRules, TIME_DIGITS_MAX, digest, equal, signature_in, value};

/// The key that has signed a URL, with the suffix of its stream's application.
#[derive(Clone, PartialEq, Eq)]
pub struct SigningKey(String);

impl AccessRules {
    /// The key that has made the signature in a query, if that is genuine.
    #[must_use]
    pub fn signing_key(&self, stream: &str, query: &str) -> Option<SigningKey> {
        let (secret, time) = signature_in(query)?;
        self.signing_keys(stream).find(|key| equal(&digest(&[&key.0, stream, time]), secret))
    }

    /// Whether the URLs that a key has signed for a stream are still genuine.
    #[must_use]
    pub fn accepts_key(&self, stream: &str, key: &SigningKey) -> bool {
        self.signing_keys(stream).any(|own| own == *key)
    }

    /// Adds a Unix time in seconds to a signed query. One without a signature stays as it is.
    #[must_use]
    pub fn dated(&self, stream: &str, query: &str, since_s: u64) -> String {
        let Some((key, (_, time))) = self.signing_key(stream, query).zip(signature_in(query))
        else {
            return query.to_owned();
        };
        let since = format!("{since_s:X}");
        let secret = String::from_iter(date_digest(&key, stream, time, &since).map(char::from));
        format!("{query}&txSince={since}&txSinceSecret={secret}")
    }

    /// The date of a query, as a Unix time in seconds, if it has one.
    ///
    /// # Errors
    /// [`AccessDenied::ForgedDate`].
    pub fn date_of(&self, stream: &str, query: &str) -> Result<Option<u64>, AccessDenied> {
        let Some(since) = value(query, "txSince") else { return Ok(None) };
        let verified = || {
            let key = self.signing_key(stream, query)?;
            let (_, time) = signature_in(query)?;
            let secret = value(query, "txSinceSecret")?;
            let is_genuine = equal(&date_digest(&key, stream, time, since), secret);
            let since_s = u64::from_str_radix(since, 16).ok()?;
            (is_genuine && since.len() <= TIME_DIGITS_MAX).then_some(since_s)
        };
        verified().map(Some).ok_or(AccessDenied::ForgedDate)
    }

    fn signing_keys(&self, stream: &str) -> impl Iterator<Item = SigningKey> {
        let suffix = self.links.suffix(stream);
        let of_makers = self.links.makers_of(stream).map(|(_, key)| key);
        self.keys
            .iter()
            .chain(of_makers)
            .map(move |key| SigningKey([key.as_str(), suffix].concat()))
    }
}

/// No name and no time has a slash, so this is never the `txSecret` of a URL.
fn date_digest(key: &SigningKey, stream: &str, time: &str, since: &str) -> [u8; 32] {
    digest(&[&key.0, stream, time, "/", since])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::url_signing::sign;

    fn rules() -> AccessRules {
        AccessRules { keys: vec!["new".to_owned(), "old".to_owned()], ..AccessRules::default() }
    }

    #[test]
    fn a_date_is_signed_by_the_formula_in_the_manual() {
        let signed = sign("old", "show", 0x7000_0000);
        let secret = String::from_iter(digest(&["oldshow70000000/60000000"]).map(char::from));

        let dated = rules().dated("show", &signed, 0x6000_0000);
        assert_eq!(dated, format!("{signed}&txSince=60000000&txSinceSecret={secret}"));
        assert_eq!(rules().date_of("show", &dated), Ok(Some(0x6000_0000)));
        assert_eq!(rules().date_of("show", &signed), Ok(None));
        assert_eq!(rules().dated("show", "", 7), "");
    }

    #[test]
    fn a_date_cannot_be_changed_or_moved_to_another_url() {
        let signed = sign("new", "show", 0x7000_0000);
        let dated = rules().dated("show", &signed, 0x6000_0000);
        let date = dated.strip_prefix(&signed).unwrap();

        for (stream, query) in [
            ("show", dated.replace("txSince=6", "txSince=5")),
            ("show", format!("{signed}&txSince=0")),
            ("show", sign("new", "show", 0x7000_0001) + date),
            ("show", sign("old", "show", 0x7000_0000) + date),
            ("talk", sign("new", "talk", 0x7000_0000) + date),
            ("show", date.to_owned()),
        ] {
            assert_eq!(rules().date_of(stream, &query), Err(AccessDenied::ForgedDate), "{query}");
        }
    }
}
