//! Password hashing: argon2id with OWASP's parameters, off the reactor, with bounded concurrency.

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, Weak},
};

use argon2::{Argon2, password_hash::PasswordHasher as _};
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use parking_lot::Mutex;
use platform_runtime::spawn;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{Error, password::PasswordHash};

/// Hashes that may wait for a thread; each takes 19 MiB and some 20 ms when it runs.
const WAITING_MAX: usize = 64;
/// Hashes of one network in that queue. Its other requests wait outside, and leave room for others.
const NETWORK_WAITING_MAX: usize = WAITING_MAX / 4;
/// Networks whose requests have ended are forgotten whenever this many more are known.
const NETWORKS_PER_SWEEP: usize = 1_024;
/// Shortest password, in bytes.
const BYTES_MIN: usize = 8;
/// Longest password, in bytes: longer ones only cost time.
const BYTES_MAX: usize = 256;

/// A hash of no password, so that an unknown account takes as long as a known one.
const DUMMY_HASH: &str = "$argon2id$v=19$m=19456,t=2,p=1$c3RvYS1ub2JvZHktMDA$mQ8v1C1m6W2mZ1YyN4nJZ7p0Q3k5b0w2G1k1sT8mX1E";

/// Hashes and checks passwords.
#[derive(Clone, Debug)]
pub struct Hasher {
    own: HashQueue,
    /// Imported hashes may take a hundred times as long, and must not hold up other logins.
    imported: HashQueue,
    /// The share of the queue of each network that has a request.
    shares: Arc<Mutex<BTreeMap<IpAddr, Weak<Semaphore>>>>,
}

impl Hasher {
    /// A hasher for a machine with so many processors: half of them hash at most, and another
    /// quarter checks imported hashes.
    #[must_use]
    pub fn new(processors: usize) -> Self {
        Self {
            own: HashQueue::new(processors / 2),
            imported: HashQueue::new(processors / 4),
            shares: Arc::default(),
        }
    }

    /// Waits for a place in a network's share of the queue. A client's request holds it while it
    /// hashes.
    ///
    /// # Errors
    /// None in practice: a share is never closed.
    pub async fn place_for(&self, network: IpAddr) -> Result<OwnedSemaphorePermit, Error> {
        self.share_of(network).acquire_owned().await.map_err(|_| Error::Internal)
    }

    fn share_of(&self, network: IpAddr) -> Arc<Semaphore> {
        let mut shares = self.shares.lock();
        if let Some(share) = shares.get(&network).and_then(Weak::upgrade) {
            return share;
        }
        if shares.len().is_multiple_of(NETWORKS_PER_SWEEP) {
            shares.retain(|_, share| share.strong_count() > 0);
        }
        let share = Arc::new(Semaphore::new(NETWORK_WAITING_MAX));
        shares.insert(network, Arc::downgrade(&share));
        share
    }

    /// The hash of a new password in PHC string form.
    ///
    /// # Errors
    /// [`Error::PasswordWeak`] by length; [`Error::Overloaded`] when too many wait.
    pub async fn hash(&self, password: String, salt: [u8; 16]) -> Result<String, Error> {
        if !(BYTES_MIN..=BYTES_MAX).contains(&password.len()) {
            return Err(Error::PasswordWeak);
        }
        self.rehash(&password, salt).await
    }

    /// The hash of a password that is in use, whatever its length.
    ///
    /// # Errors
    /// [`Error::Overloaded`] when too many wait.
    pub async fn rehash(&self, password: &str, salt: [u8; 16]) -> Result<String, Error> {
        let password = composed(password);
        self.own
            .run(move || {
                let hash = Argon2::default().hash_password_with_salt(password.as_bytes(), &salt);
                hash.map(|hash| hash.to_string()).map_err(|_| Error::Internal)
            })
            .await
    }

    /// Whether it is the password of the hash; `None`: there is no account, which takes as long.
    ///
    /// # Errors
    /// [`Error::PasswordWrong`]; [`Error::Overloaded`] when too many wait.
    pub async fn verify(&self, password: String, hash: Option<String>) -> Result<(), Error> {
        // Other systems store the hash of an empty password for accounts that have none.
        if password.is_empty() || password.len() > BYTES_MAX {
            return Err(Error::PasswordWrong);
        }
        let known = hash.is_some();
        let hash = PasswordHash::parse(hash.as_deref().unwrap_or(DUMMY_HASH));
        let hash = hash.map_err(|_| Error::Internal)?;

        let queue = if hash.is_imported() { &self.imported } else { &self.own };
        queue
            .run(move || {
                let same = forms(password).iter().any(|form| hash.matches(form));
                if same && known { Ok(()) } else { Err(Error::PasswordWrong) }
            })
            .await
    }
}

/// Threads for hashing, and the places of those who wait for one.
#[derive(Clone, Debug)]
struct HashQueue {
    running: Arc<Semaphore>,
    waiting: Arc<Semaphore>,
}

impl HashQueue {
    fn new(threads: usize) -> Self {
        let running = threads.max(1);
        Self {
            running: Arc::new(Semaphore::new(running)),
            waiting: Arc::new(Semaphore::new(running + WAITING_MAX)),
        }
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let Ok(waits) = Arc::clone(&self.waiting).try_acquire_owned() else {
            metrics::counter!("stoa_im_hashes_refused_total").increment(1);
            return Err(Error::Overloaded);
        };
        let running = Arc::clone(&self.running).acquire_owned().await;
        let runs = running.map_err(|_| Error::Internal)?;
        let done = spawn::blocking(move || {
            // Held until the work is done, even if the caller is gone.
            let _held = (waits, runs);
            work()
        });
        done.await.map_err(|_| Error::Internal)?
    }
}

/// A password as it is hashed: what looks the same is the same on every keyboard (RFC 8265,
/// OpaqueString).
fn composed(password: &str) -> String {
    ComposingNormalizerBorrowed::new_nfc().normalize(password).into_owned()
}

/// The forms in which a password may have been hashed: composed, or as a keyboard gave it, by
/// earlier versions.
fn forms(password: String) -> Vec<String> {
    let apart = DecomposingNormalizerBorrowed::new_nfd().normalize(&password).into_owned();
    let mut forms = vec![composed(&password), password, apart];
    forms.dedup();
    forms
}

#[cfg(test)]
mod tests {
    use argon2::{Argon2, password_hash::PasswordHasher as _};

    use super::{Hasher, WAITING_MAX};
    use crate::Error;

    #[tokio::test]
    async fn a_password_is_known_again_and_another_is_not() {
        let hasher = Hasher::new(2);
        let hash = hasher.hash("correct horse".to_owned(), [7; 16]).await.unwrap();
        assert!(hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hash}");
        let check = |password: &str, hash: Option<&String>| {
            hasher.verify(password.to_owned(), hash.cloned())
        };
        assert_eq!(check("correct horse", Some(&hash)).await, Ok(()));
        assert_eq!(check("wrong horse", Some(&hash)).await, Err(Error::PasswordWrong));
        assert_eq!(check("correct horse", None).await, Err(Error::PasswordWrong));
    }

    #[tokio::test]
    async fn a_password_is_the_same_from_every_keyboard() {
        let hasher = Hasher::new(2);
        let (phone, mac) = ("caf\u{e9} au lait", "cafe\u{301} au lait");
        let as_typed = Argon2::default().hash_password_with_salt(mac.as_bytes(), &[7; 16]);
        let earlier = as_typed.unwrap().to_string();
        let now = hasher.hash(mac.to_owned(), [7; 16]).await.unwrap();
        for hash in [earlier, now] {
            for typed in [phone, mac] {
                assert_eq!(hasher.verify(typed.to_owned(), Some(hash.clone())).await, Ok(()));
            }
        }
    }

    #[tokio::test]
    async fn a_password_has_a_sensible_length() {
        let hasher = Hasher::new(2);
        for bytes in [0, 7, 257] {
            let refused = hasher.hash("x".repeat(bytes), [7; 16]).await;
            assert_eq!(refused, Err(Error::PasswordWeak), "{bytes}");
        }
        let refused = hasher.verify("x".repeat(257), None).await;
        assert_eq!(refused, Err(Error::PasswordWrong));
    }

    #[tokio::test]
    async fn too_many_at_once_are_told_to_come_back() {
        let hasher = Hasher::new(2);
        let held = hasher.own.running.acquire().await.unwrap();
        let tries: Vec<_> = (0..=WAITING_MAX + 1)
            .map(|_| {
                let hasher = hasher.clone();
                tokio::spawn(async move { hasher.verify("password".to_owned(), None).await })
            })
            .collect();
        let mut refused = 0;
        while refused == 0 {
            tokio::task::yield_now().await;
            refused = tries.iter().filter(|task| task.is_finished()).count();
        }
        assert_eq!(refused, 1);
        drop(held);
    }
}
