//! Idempotency cache: a retry with the same idempotency key gets the original response.
//!
//! The cache is local to a node and expires. Durable idempotency is in the replicated state:
//! messages, groups and accounts are created with a key derived from the idempotency key.

use std::{
    collections::{HashMap, VecDeque},
    time::Duration,
};

use aws_lc_rs::digest;
use bytes::Bytes;
use parking_lot::Mutex;
use proto::im::id::ClientKey;
use tokio::time::Instant;

use crate::Error;

/// Answers that are kept at most.
const KEPT_MAX: usize = 4_096;
/// Largest answer that is kept, in bytes.
const ANSWER_BYTES_MAX: usize = 16 * 1024;
/// Answers are kept for this long.
const KEPT_FOR: Duration = Duration::from_mins(10);

/// Identifies a request by caller and idempotency key.
pub type Name = [u8; 32];

#[derive(Debug, Default)]
struct Entries {
    answers: HashMap<Name, (Name, Bytes)>,
    order: VecDeque<(Instant, Name)>,
}

/// Cached responses for retried requests.
#[derive(Debug, Default)]
pub struct IdempotencyCache(Mutex<Entries>);

/// A hash of parts, each with its length, so that no two lists of parts look alike.
pub fn name(parts: &[&[u8]]) -> Name {
    let mut context = digest::Context::new(&digest::SHA256);
    for part in parts {
        context.update(&part.len().to_be_bytes());
        context.update(part);
    }
    let mut name = [0; 32];
    name.copy_from_slice(context.finish().as_ref());
    name
}

/// The key in the state that belongs to a request.
pub fn key(name: &Name) -> ClientKey {
    let mut key = [0; 16];
    key.copy_from_slice(name.split_at(16).0);
    ClientKey(key)
}

impl IdempotencyCache {
    /// The answer of the first time, if there was one.
    ///
    /// # Errors
    /// The key was used for another request.
    pub fn find(&self, now: Instant, name: &Name, request: &Name) -> Result<Option<Bytes>, Error> {
        let mut kept = self.0.lock();
        kept.forget(now);
        match kept.answers.get(name) {
            None => Ok(None),
            Some((first, answer)) if first == request => Ok(Some(answer.clone())),
            Some(_) => Err(Error::KeyReused),
        }
    }

    /// Keeps an answer.
    pub fn keep(&self, now: Instant, name: Name, request: Name, answer: Bytes) {
        if answer.len() > ANSWER_BYTES_MAX {
            return;
        }
        let mut kept = self.0.lock();
        if kept.answers.insert(name, (request, answer)).is_none() {
            kept.order.push_back((now, name));
        }
        kept.forget(now);
    }
}

impl Entries {
    fn forget(&mut self, now: Instant) {
        while let Some((at, name)) = self.order.front() {
            let is_old = now.saturating_duration_since(*at) > KEPT_FOR;
            if !is_old && self.order.len() <= KEPT_MAX {
                break;
            }
            self.answers.remove(name);
            self.order.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use tokio::time::Instant;

    use super::{IdempotencyCache, KEPT_FOR, KEPT_MAX, name};
    use crate::Error;

    #[test]
    fn the_same_request_gets_the_same_answer_for_a_while() {
        let (replays, now) = (IdempotencyCache::default(), Instant::now());
        let (one, request) = (name(&[b"ada", b"key"]), name(&[b"body"]));
        assert_eq!(replays.find(now, &one, &request), Ok(None));
        replays.keep(now, one, request, Bytes::from_static(b"answer"));
        let found = replays.find(now, &one, &request).unwrap().unwrap();
        assert_eq!(found, "answer");
        assert_eq!(replays.find(now, &one, &name(&[b"other"])), Err(Error::KeyReused));
        assert_eq!(replays.find(now, &name(&[b"bob", b"key"]), &request), Ok(None));
        assert_eq!(replays.find(now + KEPT_FOR * 2, &one, &request), Ok(None));
    }

    #[test]
    fn only_so_many_answers_are_kept() {
        let (replays, now) = (IdempotencyCache::default(), Instant::now());
        for index in 0..=KEPT_MAX {
            let one = name(&[&index.to_be_bytes()]);
            replays.keep(now, one, one, Bytes::new());
        }
        let first = name(&[&0_usize.to_be_bytes()]);
        assert_eq!(replays.find(now, &first, &first), Ok(None));
        assert_eq!(replays.0.lock().answers.len(), KEPT_MAX);
    }

    #[test]
    fn parts_do_not_run_into_each_other() {
        assert_ne!(name(&[b"ab", b"c"]), name(&[b"a", b"bc"]));
    }
}
