//! Values that are costly to make: each is made once for all who wait for it, and the least
//! recently used ones give way.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use parking_lot::{Mutex, MutexGuard};
use platform_runtime::spawn;
use tokio::sync::watch;

use crate::api::Error;

/// Values being made at once.
const PENDING_MAX: usize = 1_024;
/// What an entry costs beside its value.
const ENTRY_BYTES: usize = 256;
/// The label of `stoa_library_refused_total` for playback over a limit.
pub(crate) const REFUSAL: &str = "playback";

type Outcome<V> = watch::Receiver<Option<Result<V, Error>>>;

/// Cheap to clone. Failures are not kept.
#[derive(Clone)]
pub(crate) struct Cache<V>(Arc<Mutex<Entries<V>>>);

struct Entries<V> {
    ready: HashMap<String, Entry<V>>,
    /// The keys of `ready`, by their last use.
    uses: BTreeMap<u64, String>,
    clock: u64,
    bytes: usize,
    pending: HashMap<String, Outcome<V>>,
}

struct Entry<V> {
    value: V,
    bytes: usize,
    used: u64,
}

/// Counts and names a refusal for lack of room.
pub(crate) fn overloaded() -> Error {
    metrics::counter!("stoa_library_refused_total", "reason" => REFUSAL).increment(1);
    Error::Overloaded
}

impl<V: Clone + Send + Sync + 'static> Cache<V> {
    pub(crate) fn new() -> Self {
        let (ready, uses, pending) = Default::default();
        Self(Arc::new(Mutex::new(Entries { ready, uses, clock: 0, bytes: 0, pending })))
    }

    /// The value of `key`. If it is absent, `make` gives it with its size, and goes on even if the
    /// caller gives up. Unless `bytes_max` is 0, the newest value stays whatever its size.
    pub(crate) async fn get(
        &self,
        key: String,
        bytes_max: usize,
        make: impl Future<Output = Result<(V, usize), Error>> + Send + 'static,
    ) -> Result<V, Error> {
        let mut outcome = {
            let mut entries = self.lock();
            if let Some(value) = entries.touch(&key) {
                return Ok(value);
            }
            match entries.pending.get(&key) {
                Some(outcome) => outcome.clone(),
                None if entries.pending.len() >= PENDING_MAX => return Err(overloaded()),
                None => {
                    let outcome = self.start(key.clone(), bytes_max, make);
                    entries.pending.insert(key, outcome.clone());
                    outcome
                }
            }
        };
        let made = outcome.wait_for(Option::is_some).await.ok().and_then(|made| made.clone());
        made.unwrap_or(Err(Error::Internal))
    }

    fn start(
        &self,
        key: String,
        bytes_max: usize,
        make: impl Future<Output = Result<(V, usize), Error>> + Send + 'static,
    ) -> Outcome<V> {
        let (cache, (done, outcome)) = (self.clone(), watch::channel(None));
        spawn::task(async move {
            // In a task of its own, so that not even a panic leaves the key pending.
            let made = spawn::task(make).await.unwrap_or(Err(Error::Internal));
            let mut entries = cache.lock();
            entries.pending.remove(&key);
            if let Ok((value, bytes)) = &made {
                entries.insert(key, value.clone(), bytes + ENTRY_BYTES, bytes_max);
            }
            done.send_replace(Some(made.map(|(value, _)| value)));
        });
        outcome
    }

    fn lock(&self) -> MutexGuard<'_, Entries<V>> {
        self.0.lock()
    }
}

impl<V: Clone> Entries<V> {
    fn touch(&mut self, key: &str) -> Option<V> {
        let entry = self.ready.get_mut(key)?;
        self.clock += 1;
        let key = self.uses.remove(&std::mem::replace(&mut entry.used, self.clock))?;
        self.uses.insert(self.clock, key);
        Some(entry.value.clone())
    }

    fn insert(&mut self, key: String, value: V, bytes: usize, bytes_max: usize) {
        while self.bytes + bytes > bytes_max
            && let Some((_, oldest)) = self.uses.pop_first()
        {
            self.bytes -= self.ready.remove(&oldest).map_or(0, |entry| entry.bytes);
        }
        if bytes_max > 0 {
            (self.clock, self.bytes) = (self.clock + 1, self.bytes + bytes);
            self.uses.insert(self.clock, key.clone());
            self.ready.insert(key, Entry { value, bytes, used: self.clock });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Cache, ENTRY_BYTES, Error};

    /// What the cache answers if a miss would give `value`. It has room for two.
    async fn get(cache: &Cache<u8>, key: &str, value: u8) -> u8 {
        cache.get(key.into(), 2 * ENTRY_BYTES, async move { Ok((value, 0)) }).await.unwrap()
    }

    #[tokio::test]
    async fn concurrent_requests_share_one_value() {
        let cache = Cache::new();
        assert_eq!(tokio::join!(get(&cache, "a", 1), get(&cache, "a", 2)), (1, 1));
    }

    #[tokio::test]
    async fn the_least_recently_used_value_gives_way() {
        let cache = Cache::new();
        for key in ["a", "b", "a", "c"] {
            get(&cache, key, 1).await;
        }
        assert_eq!((get(&cache, "a", 2).await, get(&cache, "b", 2).await), (1, 2));
    }

    #[tokio::test]
    async fn a_failure_is_not_kept() {
        let cache = Cache::new();
        let failed = cache.get("a".into(), 1, async { Err(Error::NotFound) }).await;
        assert_eq!((failed, get(&cache, "a", 2).await), (Err(Error::NotFound), 2));
    }
}
