//! The first request to a host goes ahead alone. Until a connection has shown that it speaks
//! HTTP/2, every request of a burst would open its own; and APNs allows one stream until it has
//! seen a token.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;
use proto::time::LogTime;
use tokio::sync::{OwnedRwLockWriteGuard, RwLock};

/// Most hosts that are remembered. Then all are forgotten.
const HOSTS_MAX: usize = 1_024;
/// A host that was not asked for so long may have no connection left.
const COLD_AFTER: Duration = Duration::from_mins(1);
/// Longest wait for the first request.
const WAIT_MAX: Duration = Duration::from_secs(2);

/// The hosts that were asked, by name.
#[derive(Default)]
pub(crate) struct FirstRequests(Mutex<BTreeMap<String, Host>>);

struct Host {
    asked_at: LogTime,
    /// Held by its first request.
    first: Arc<RwLock<()>>,
}

impl FirstRequests {
    /// Waits for a request's turn. The first gets a guard, to be dropped at its answer.
    pub(crate) async fn turn(&self, host: &str, now: LogTime) -> Option<OwnedRwLockWriteGuard<()>> {
        match self.enter(host, now) {
            Turn::First(guard) => guard,
            Turn::After(first) => {
                let _ = tokio::time::timeout(WAIT_MAX, first.read()).await;
                None
            }
        }
    }

    fn enter(&self, host: &str, now: LogTime) -> Turn {
        let mut hosts = self.0.lock();
        if let Some(warm) = hosts.get_mut(host).filter(|it| now.since(it.asked_at) < COLD_AFTER) {
            warm.asked_at = now.max(warm.asked_at);
            return Turn::After(Arc::clone(&warm.first));
        }
        if hosts.len() >= HOSTS_MAX {
            hosts.clear();
        }
        let first = Arc::new(RwLock::new(()));
        hosts.insert(host.to_owned(), Host { asked_at: now, first: Arc::clone(&first) });
        Turn::First(first.try_write_owned().ok())
    }
}

enum Turn {
    First(Option<OwnedRwLockWriteGuard<()>>),
    After(Arc<RwLock<()>>),
}

#[cfg(test)]
mod tests {
    use std::{
        pin::pin,
        task::{Context, Waker},
    };

    use super::{COLD_AFTER, FirstRequests, LogTime};

    #[tokio::test]
    async fn requests_wait_for_the_first_to_their_host_and_again_after_a_pause() {
        let (requests, now) = (FirstRequests::default(), LogTime(0));
        let first = requests.turn("one", now).await.unwrap();
        let (mut second, mut context) =
            (pin!(requests.turn("one", now)), Context::from_waker(Waker::noop()));
        assert!(second.as_mut().poll(&mut context).is_pending());
        assert!(requests.turn("other", now).await.is_some());
        drop(first);
        assert!(second.poll(&mut context).is_ready());
        assert!(requests.turn("one", now + COLD_AFTER).await.is_some());
    }
}
