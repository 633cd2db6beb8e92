//! The keys that the cluster stores, which outlast the rotation of their secret.

use std::{collections::BTreeMap, sync::atomic::Ordering};

use crate::{ApiKey, KeyGrants, KeySet, Keys, Reloadable, RetiredSecrets, Token};

/// Most further signatures with which a refused webhook or callback is tried at once.
const OTHER_SIGNATURES_MAX: usize = 3;

/// A stored key, opened.
pub struct StoredSecrets {
    /// The secret that it began with.
    pub first: String,
    pub current: String,
    /// The secrets before its rotations, each with the Unix time in seconds until which it holds.
    pub previous: Vec<(String, u64)>,
    pub grants: KeyGrants,
}

impl Keys {
    /// A copy with stored keys, the oldest first, in place of those of the same names. One without
    /// secrets is revoked, or cannot be opened.
    #[must_use]
    pub fn with_stored(&self, stored: Vec<(String, Option<StoredSecrets>)>) -> Self {
        let mut keys = KeySet::clone(&self.0.get());
        for (rank, (name, secrets)) in (1..).zip(stored) {
            let replaced = keys.remove(&name);
            let Some(StoredSecrets { first, current, previous, grants }) = secrets else {
                continue;
            };
            let rank = replaced.map_or(rank, |replaced| replaced.rank);
            let first_secret = Some(first);
            keys.insert(
                name,
                ApiKey { rank, first_secret, previous, ..ApiKey::new(current, grants) },
            );
        }
        Self::of(keys)
    }

    /// The same keys, with the secrets of revoked ones that still open sealed values.
    #[must_use]
    pub fn with_retired(self, revoked: BTreeMap<String, String>) -> Self {
        let retired = RetiredSecrets { revoked, ..RetiredSecrets::clone(&self.1.get()) };
        Self(self.0, Reloadable::new(retired))
    }

    /// The same keys, with the names and secrets that keys of the files have had. Those secrets
    /// still open sealed values.
    #[must_use]
    pub fn with_earlier_secrets(self, of_files: Vec<(String, String)>) -> Self {
        let retired = RetiredSecrets { of_files, ..RetiredSecrets::clone(&self.1.get()) };
        Self(self.0, Reloadable::new(retired))
    }

    /// What [`Self::with_earlier_secrets`] was given.
    #[must_use]
    pub fn earlier_secrets(&self) -> Vec<(String, String)> {
        self.1.get().of_files.clone()
    }

    /// A copy that lacks the keys of these names.
    #[must_use]
    pub fn without(&self, names: &[String]) -> Self {
        let mut keys = KeySet::clone(&self.0.get());
        keys.retain(|name, _| !names.contains(name));
        Self(Reloadable::new(keys), Reloadable::new(RetiredSecrets::clone(&self.1.get())))
    }

    /// The secrets that open sealed values, by the name of their key.
    #[must_use]
    pub fn opening_secrets(&self) -> BTreeMap<String, String> {
        let mut secrets = self.1.get().revoked.clone();
        secrets.extend(self.lasting_secrets());
        secrets
    }

    /// The secret to which Stoa ties what must outlast a rotation of `key`, such as sealed values.
    /// It proves nothing about a caller.
    #[must_use]
    pub fn lasting_secret(&self, key: &str) -> Option<String> {
        self.0.get().get(key).map(|key| key.lasting_secret().to_owned())
    }

    /// The [lasting secrets](Self::lasting_secret) of all keys, by name.
    #[must_use]
    pub fn lasting_secrets(&self) -> BTreeMap<String, String> {
        let keys = self.0.get();
        keys.iter().map(|(name, key)| (name.clone(), key.lasting_secret().to_owned())).collect()
    }

    /// The secrets of `key` that are accepted, the present one first.
    #[must_use]
    pub fn accepted_secrets(&self, key: &str, now_unix_s: u64) -> Vec<String> {
        let keys = self.0.get();
        let Some(key) = keys.get(key) else { return Vec::new() };
        let all = [key.secret.as_str()].into_iter().chain(key.previous_at(now_unix_s));
        all.map(str::to_owned).collect()
    }

    /// Notes a use of `key` by a signature that is not a token.
    pub fn note_use(&self, key: &str, now_unix_s: u64) {
        if let Some(key) = self.0.get().get(key) {
            key.used_at_s.fetch_max(now_unix_s, Ordering::Relaxed);
        }
    }

    /// The keys that this node has accepted, each with the last time in Unix seconds.
    #[must_use]
    pub fn last_uses(&self) -> Vec<(String, u64)> {
        let keys = self.0.get();
        let uses = keys.iter().map(|(name, key)| (name, key.used_at_s.load(Ordering::Relaxed)));
        uses.filter(|(_, at_s)| *at_s > 0).map(|(name, at_s)| (name.clone(), at_s)).collect()
    }

    /// A token without grants, signed in the other ways that its receiver may expect during a
    /// rotation: with the earlier secrets of `key`, and with the other keys of its application.
    #[must_use]
    pub fn sign_otherwise(&self, key: Option<&str>, token: &Token, now_unix_s: u64) -> Vec<String> {
        let keys = self.0.get();
        let named = key.map(|key| keys.get_key_value(key));
        let Some((name, first)) = named.unwrap_or_else(|| crate::signer_of(&keys, token)) else {
            return Vec::new();
        };

        let is_sibling = |other: &ApiKey| {
            first.application().is_some() && other.application() == first.application()
        };
        let mut siblings =
            Vec::from_iter(keys.iter().filter(|(any, key)| *any != name && is_sibling(key)));
        // A back end moves to the newest.
        siblings.sort_by_key(|(_, key)| std::cmp::Reverse(key.rank));

        let previous = first.previous_at(now_unix_s).map(|secret| (name, secret));
        let others = siblings.into_iter().map(|(name, key)| (name, key.secret.as_str()));
        let signers = previous.chain(others).take(OTHER_SIGNATURES_MAX);
        signers.filter_map(|(name, secret)| crate::encode(name, secret, token).ok()).collect()
    }
}

impl ApiKey {
    pub(crate) fn lasting_secret(&self) -> &str {
        self.first_secret.as_deref().unwrap_or(&self.secret)
    }

    pub(crate) fn previous_at(&self, now_unix_s: u64) -> impl Iterator<Item = &str> {
        let accepted = self.previous.iter().filter(move |(_, until_s)| now_unix_s < *until_s);
        accepted.map(|(secret, _)| secret.as_str())
    }
}
