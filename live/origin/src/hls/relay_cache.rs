//! The relayed playlists and files of one stream, each fetched once for all viewers of this node.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::{sync::OnceCell, time::Instant};

use super::{hot_segments::HotSegments, relay::RelayedFile};

/// Most answers that are kept or awaited. Beyond it a request is relayed by itself.
const ENTRIES_MAX: usize = 1_024;

pub(super) struct RelayCache {
    /// By path and query, and by the stream's last beginning, move or end.
    entries: Mutex<BTreeMap<String, Arc<OnceCell<Fetched>>>>,
    bytes_max: usize,
    /// The node that answered last, and since when it does not.
    origin: Mutex<Option<(NodeId, Option<Instant>)>>,
    /// Its frequently requested files.
    pub(super) hot_segments: HotSegments,
}

struct Fetched {
    answer: Option<RelayedFile>,
    expires_at: Instant,
}

impl RelayCache {
    pub(super) fn new(bytes_max: usize) -> Self {
        let hot_segments = HotSegments::default();
        Self { entries: Mutex::default(), bytes_max, origin: Mutex::default(), hot_segments }
    }

    /// The answer that is kept or awaited for `target`, or else that of `fetching`, which also says
    /// how long to keep it. If the fetching viewer leaves, one that waits takes over.
    pub(super) async fn get_or_fetch(
        &self,
        target: &str,
        fetching: impl Future<Output = (Option<RelayedFile>, Duration)>,
    ) -> Option<RelayedFile> {
        let entry = self.entry(target);
        let fetch = || async move {
            let (answer, kept_for) = fetching.await;
            Fetched { answer, expires_at: Instant::now() + kept_for }
        };
        entry.get_or_init(fetch).await.answer.clone()
    }

    /// Notes whether a node has answered.
    pub(super) fn on_answer(&self, node: NodeId, has_answered: bool) {
        let mut origin = self.origin.lock();
        if has_answered {
            *origin = Some((node, None));
        } else if let Some((_, lost_at)) = origin.as_mut().filter(|(last, _)| *last == node) {
            lost_at.get_or_insert_with(Instant::now);
        }
    }

    /// For how long a node has not answered; `None`: it never did.
    pub(super) fn lost_for(&self, node: NodeId) -> Option<Duration> {
        let (_, lost_at) = self.origin.lock().filter(|(last, _)| *last == node)?;
        Some(lost_at.map_or(Duration::ZERO, |lost_at| lost_at.elapsed()))
    }

    /// Frees what has expired. Returns whether nothing is left.
    pub(super) fn sweep(&self) -> bool {
        let mut entries = self.entries.lock();
        evict(&mut entries, self.bytes_max);
        entries.is_empty()
    }

    fn entry(&self, target: &str) -> Arc<OnceCell<Fetched>> {
        let mut entries = self.entries.lock();
        let now = Instant::now();
        if let Some(entry) = entries.get(target)
            && entry.get().is_none_or(|fetched| now < fetched.expires_at)
        {
            return Arc::clone(entry);
        }

        evict(&mut entries, self.bytes_max);
        let entry = Arc::default();
        if entries.len() < ENTRIES_MAX {
            entries.insert(target.to_owned(), Arc::clone(&entry));
        }
        entry
    }
}

/// Drops expired and abandoned entries, and then the oldest until the rest fits `bytes_max`.
fn evict(entries: &mut BTreeMap<String, Arc<OnceCell<Fetched>>>, bytes_max: usize) {
    let mut expired_at = Some(Instant::now());
    while let Some(limit) = expired_at {
        entries.retain(|_, entry| match entry.get() {
            Some(fetched) => limit < fetched.expires_at,
            None => Arc::strong_count(entry) > 1,
        });

        let fetched = || entries.values().filter_map(|entry| entry.get());
        let bytes: usize = fetched().flat_map(|it| &it.answer).map(|it| it.body.len()).sum();
        expired_at = fetched().map(|it| it.expires_at).min().filter(|_| bytes > bytes_max);
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures_util::future::join_all;
    use tokio::{task::yield_now, time::advance};

    use super::{Duration, RelayCache, RelayedFile};

    const KEPT_FOR: Duration = Duration::from_secs(30);

    /// Asks for a file of ten bytes, and counts whether the origin was asked.
    async fn get(cache: &RelayCache, target: &str, fetches: &Cell<u32>) {
        let fetching = async {
            fetches.set(fetches.get() + 1);
            yield_now().await;
            (Some(RelayedFile { status: 200, body: vec![0; 10].into() }), KEPT_FOR)
        };
        assert!(cache.get_or_fetch(target, fetching).await.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn all_viewers_share_one_request_until_its_answer_expires() {
        let cache = RelayCache::new(100);
        let fetches = Cell::new(0);
        join_all((0..50).map(|_| get(&cache, "a", &fetches))).await;
        get(&cache, "a", &fetches).await;
        assert_eq!((fetches.get(), cache.sweep()), (1, false));

        advance(KEPT_FOR).await;
        get(&cache, "a", &fetches).await;
        assert_eq!(fetches.get(), 2);
        advance(KEPT_FOR).await;
        assert!(cache.sweep());
    }

    #[tokio::test(start_paused = true)]
    async fn the_oldest_files_make_room() {
        let cache = RelayCache::new(20);
        let fetches = Cell::new(0);
        for target in ["a", "b", "c"] {
            get(&cache, target, &fetches).await;
            advance(Duration::from_secs(1)).await;
        }
        cache.sweep();

        for (target, expected) in [("b", 3), ("c", 3), ("a", 4)] {
            get(&cache, target, &fetches).await;
            assert_eq!(fetches.get(), expected, "{target}");
        }
    }
}
