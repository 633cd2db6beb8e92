//! The first passwords of a roster's accounts.
//!
//! No password is stored. A made one, and the salt of every one, follow from the caller's seed, the
//! cluster's secret and the user id. So a repeated import arrives at the same hash, and returns the
//! password again if the account still has that hash.
//!
//! A thousand hashes take longer than proxies wait. Each request therefore adds some to the node's
//! [`HashCache`], and the one that finds them all there imports the list.

use std::{collections::HashMap, ops::RangeInclusive, time::Duration};

use cluster_http::Error;
use im_server::Chat;
use proto::im::UserId;

use super::plan::{Person, Plan};

/// The lengths that the hasher takes.
pub(super) const PASSWORD_BYTES: RangeInclusive<usize> = 8..=256;
const SEED_BYTES_MIN: usize = 16;
/// About two seconds of one processor.
const HASHES_PER_REQUEST_MAX: usize = 100;
/// Several of the longest lists. A full cache is emptied.
const CACHED_HASHES_MAX: usize = 10_000;
/// How long after an account was made a repeated import returns its password.
const RETURNED_FOR: Duration = Duration::from_hours(24);
/// Without l, o, 0 and 1, which are confused. There are 32, so that each is equally likely.
const CHARACTERS: &[u8; 32] = b"abcdefghijkmnpqrstuvwxyz23456789";

/// Hashes, by a MAC of seed, user id and password.
pub(super) type HashCache = HashMap<[u8; 32], String>;

/// A password that an account has, or is about to get.
pub(super) struct IssuedPassword {
    pub(super) password: String,
    pub(super) hash: String,
}

/// The passwords of one seed.
pub(super) struct FirstPasswords<'a> {
    chat: &'a Chat,
    seed: String,
}

impl<'a> FirstPasswords<'a> {
    pub(super) fn new(chat: &'a Chat, seed: String) -> Result<Self, Error> {
        if seed.len() < SEED_BYTES_MIN {
            let cause = format!("give a random text of at least {SEED_BYTES_MIN} bytes");
            return Err(Error::field("passwordSeed", cause));
        }
        Ok(Self { chat, seed })
    }

    /// Hashes the next passwords that a plan needs, and returns how many are left.
    pub(super) async fn hash_some(
        &self,
        plan: &Plan,
        cache: &mut HashCache,
    ) -> Result<usize, Error> {
        if cache.len() + HASHES_PER_REQUEST_MAX > CACHED_HASHES_MAX {
            cache.clear();
        }

        let mut missing = Vec::new();
        for person in &plan.people {
            if let Some(user) = recipient(plan, person) {
                let password = self.password(person, user);
                if !cache.contains_key(&self.mac("roster hash", user, &password)) {
                    missing.push((user, password));
                }
            }
        }

        // One at a time, so that logins get their turns in between.
        for (user, password) in missing.iter().take(HASHES_PER_REQUEST_MAX) {
            let salt = self.mac("roster salt", user, "").first_chunk().copied().unwrap_or_default();
            let hash = self.chat.hasher.rehash(password, salt).await?;
            cache.insert(self.mac("roster hash", user, password), hash);
        }
        Ok(missing.len().saturating_sub(HASHES_PER_REQUEST_MAX))
    }

    /// A person's first password, unless their account has another.
    pub(super) fn issued(
        &self,
        plan: &Plan,
        person: &Person,
        cache: &HashCache,
    ) -> Option<IssuedPassword> {
        let user = recipient(plan, person)?;
        let password = self.password(person, user);
        let hash = cache.get(&self.mac("roster hash", user, &password))?;
        let is_valid =
            person.stored.as_ref().is_none_or(|it| it.password_hash.as_ref() == Some(hash));
        is_valid.then(|| IssuedPassword { password, hash: hash.clone() })
    }

    /// The given password, or else 60 bits that a child can type, such as `k7mq-x2ab-9fhe`.
    fn password(&self, person: &Person, user: &UserId) -> String {
        if !person.line.password.is_empty() {
            return person.line.password.clone();
        }
        let character = |byte: &u8| CHARACTERS.get(usize::from(*byte) % CHARACTERS.len());
        let word = |bytes: &[u8]| -> String {
            bytes.iter().filter_map(character).copied().map(char::from).collect()
        };
        let bytes = self.mac("roster password", user, "");
        bytes.chunks(4).take(3).map(word).collect::<Vec<_>>().join("-")
    }

    fn mac(&self, purpose: &str, user: &UserId, password: &str) -> [u8; 32] {
        let parts = [self.seed.as_bytes(), user.as_str().as_bytes(), password.as_bytes()];
        self.chat.links.secrets().current.mac(purpose, &parts)
    }
}

/// A person's account, if it is new, or so recent that a repeated import returns its password.
fn recipient<'a>(plan: &Plan, person: &'a Person) -> Option<&'a UserId> {
    let is_recent = person.stored.as_ref().is_none_or(|stored| {
        stored.listed_name.is_some() && plan.at < stored.created_at + RETURNED_FOR
    });
    person.user.as_ref().filter(|_| is_recent)
}
