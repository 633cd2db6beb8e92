//! Values that are costly to make: each is made once for all who wait for it, and those that
//! are not used again give way first.

use std::{collections::BTreeMap, sync::Arc};

use media_api::Error;
use parking_lot::{Mutex, MutexGuard};
use quick_cache::{OptionsBuilder, Weighter, unsync};
use tokio::sync::watch;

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
    /// Each value with the bytes that it counts for.
    ready: unsync::Cache<String, (V, u64), ByBytes>,
    pending: BTreeMap<String, Outcome<V>>,
}

struct ByBytes;

impl<V> Weighter<String, (V, u64)> for ByBytes {
    fn weight(&self, _: &String, (_, bytes): &(V, u64)) -> u64 {
        *bytes
    }
}

/// Counts and names a refusal for lack of room.
pub(crate) fn overloaded() -> Error {
    metrics::counter!("stoa_library_refused_total", "reason" => REFUSAL).increment(1);
    Error::Overloaded
}

impl<V: Clone + Send + Sync + 'static> Cache<V> {
    pub(crate) fn new() -> Self {
        // A value is admitted only if it fits into the hot share, so that is the whole capacity.
        let options = OptionsBuilder::new().weight_capacity(1).hot_allocation(1.0).build();
        #[expect(clippy::expect_used, reason = "only options without a capacity are refused")]
        let options = options.expect("the options have a capacity");
        let ready = unsync::Cache::with_options(options, ByBytes, <_>::default(), <_>::default());
        Self(Arc::new(Mutex::new(Entries { ready, pending: BTreeMap::new() })))
    }

    /// The value of `key`. If it is absent, `make` gives it with its size, and goes on even if the
    /// caller gives up. Unless `bytes_max` is 0, a larger value is kept too, in place of all
    /// others.
    pub(crate) async fn get(
        &self,
        key: String,
        bytes_max: usize,
        make: impl Future<Output = Result<(V, usize), Error>> + Send + 'static,
    ) -> Result<V, Error> {
        let mut outcome = {
            let mut entries = self.lock();
            if let Some((value, _)) = entries.ready.get(&key) {
                return Ok(value.clone());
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
        tokio::spawn(async move {
            // In a task of its own, so that not even a panic leaves the key pending.
            let made = tokio::spawn(make).await.unwrap_or(Err(Error::Internal));
            let mut entries = cache.lock();
            entries.pending.remove(&key);
            if let Ok((value, bytes)) = &made {
                // A capacity of 0 would reset the hot share.
                entries.ready.set_capacity(bytes_max.max(1) as u64);
                if bytes_max > 0 {
                    let bytes = (bytes + ENTRY_BYTES).min(bytes_max);
                    entries.ready.insert(key, (value.clone(), bytes as u64));
                }
            }
            done.send_replace(Some(made.map(|(value, _)| value)));
        });
        outcome
    }

    fn lock(&self) -> MutexGuard<'_, Entries<V>> {
        self.0.lock()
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
    async fn a_value_that_was_not_used_again_gives_way() {
        let cache = Cache::new();
        for key in ["a", "b", "a", "c"] {
            get(&cache, key, 1).await;
        }
        assert_eq!((get(&cache, "a", 2).await, get(&cache, "b", 2).await), (1, 2));
    }

    #[tokio::test]
    async fn a_value_above_the_bound_is_kept_alone() {
        let cache = Cache::new();
        get(&cache, "a", 1).await;
        cache.get("large".into(), 2 * ENTRY_BYTES, async { Ok((1, 1 << 20)) }).await.unwrap();
        assert_eq!(get(&cache, "large", 2).await, 1);
        assert_eq!((get(&cache, "a", 2).await, get(&cache, "large", 2).await), (2, 2));
    }

    #[tokio::test]
    async fn a_bound_of_zero_empties_the_cache_until_it_is_raised() {
        let cache = Cache::new();
        get(&cache, "a", 1).await;
        cache.get("b".into(), 0, async { Ok((1, 0)) }).await.unwrap();
        assert_eq!((get(&cache, "a", 2).await, get(&cache, "b", 2).await), (2, 2));
        assert_eq!((get(&cache, "a", 3).await, get(&cache, "b", 3).await), (2, 2));
    }

    #[tokio::test]
    async fn a_failure_is_not_kept() {
        let cache = Cache::new();
        let failed = cache.get("a".into(), 1, async { Err(Error::NotFound) }).await;
        assert_eq!((failed, get(&cache, "a", 2).await), (Err(Error::NotFound), 2));
    }
}
