//! Cache of S3 listings for time-shift playback: S3 is slow and bills every request.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use live_core::record::is_name;
use parking_lot::Mutex;
use platform_files::Bucket;

use crate::clock::unix_ms;

/// Most cached listings.
const QUERIES_MAX: usize = 256;
/// What other nodes store is seen after so many milliseconds.
const KNOWN_FOR_MS: u64 = 10_000;
/// Most files that are looked at, screenshots too. Later files need a start time in the request.
const LOOKED_AT_MAX: usize = 20_000;

/// Recent S3 listings.
#[derive(Debug, Default)]
pub(super) struct StoreListingCache {
    /// Counts what this node has put into the store or taken away.
    changes: AtomicU64,
    /// By what names begin with, and after which.
    answers: Mutex<HashMap<[String; 2], Arc<tokio::sync::Mutex<Answer>>>>,
}

#[derive(Debug, Default)]
struct Answer {
    names: Arc<Vec<String>>,
    /// The count of changes and the time at which it was asked.
    asked: Option<(u64, u64)>,
}

impl StoreListingCache {
    /// Invalidates the cache. Called before a file leaves the disk, so that it is always listed
    /// somewhere.
    pub(super) fn on_changed(&self) {
        self.changes.fetch_add(1, Ordering::SeqCst);
    }

    /// Names of recordings that begin with the first text and come after the second, in order, of
    /// which `is_meant` says yes. While the store does not answer, those it had before: what
    /// could not be stored since is still here.
    pub(super) async fn names(
        &self,
        store: &Bucket,
        question: [String; 2],
        is_meant: impl Fn(&str) -> bool + Send,
    ) -> Arc<Vec<String>> {
        let [prefix, after] = question.clone();
        let answer = self.answer(question);
        // Concurrent identical queries wait for this result.
        let mut answer = answer.lock().await;
        let (changes, now_ms) = (self.changes.load(Ordering::SeqCst), unix_ms());
        let is_new = |(then, asked_ms): (u64, u64)| {
            then == changes && now_ms.abs_diff(asked_ms) < KNOWN_FOR_MS
        };
        if !answer.asked.is_some_and(is_new) {
            match store.names(&prefix, &after, LOOKED_AT_MAX, is_name).await {
                Ok(found) => {
                    let names = found.into_iter().map(|(name, _)| name);
                    answer.names = Arc::new(names.filter(|name| is_meant(name)).collect());
                }
                // Finding: bucketFailing.
                Err(error) => tracing::warn!(prefix, %error, "S3 listing failed"),
            }
            answer.asked = Some((changes, unix_ms()));
        }
        Arc::clone(&answer.names)
    }

    fn answer(&self, question: [String; 2]) -> Arc<tokio::sync::Mutex<Answer>> {
        let mut answers = self.answers.lock();
        if answers.len() >= QUERIES_MAX && !answers.contains_key(&question) {
            answers.clear();
        }
        Arc::clone(answers.entry(question).or_default())
    }
}
