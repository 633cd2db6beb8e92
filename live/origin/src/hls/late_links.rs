//! Keeps what is left of a broadcast from links that were made after it, for the next of its name.
//!
//! A link is from before the end if its signed date says so, or if it has asked this server while
//! a broadcast ran. The second serves links without a date, and those of a clock that is ahead.
//! Each node and edge decides for its own viewers, before it looks into any cache.

use std::{collections::HashSet, mem, time::Duration};

use live_core::{gop_cache::BROKEN_FOR_MAX, url_signing::AccessRequest};
use tokio::time::{sleep, timeout};

use super::{Hls, HlsInner, serve::PlaylistWaitPermit};
use crate::{Error, clock::unix_ms_before, registry::StreamError};

/// A link is remembered until at least so many others have asked.
const LINKS_MAX: usize = 100_000;
/// Interval for looking whether an interrupted broadcast goes on.
const LOOK_EVERY: Duration = Duration::from_millis(250);

/// The hashes of the links that have asked during a broadcast.
#[derive(Default)]
pub(super) struct KnownLinks {
    newer: HashSet<u64>,
    older: HashSet<u64>,
}

impl KnownLinks {
    fn insert(&mut self, link: u64) {
        if self.newer.len() >= LINKS_MAX {
            self.older = mem::take(&mut self.newer);
        }
        self.newer.insert(link);
    }

    fn contains(&self, link: u64) -> bool {
        self.newer.contains(&link) || self.older.contains(&link)
    }
}

impl Hls {
    /// Refuses an admitted viewer whose link is later than the stream's last broadcast. While the
    /// publisher may still return, such a viewer waits for it.
    pub(super) async fn refuse_late_link(
        &self,
        stream: &str,
        request: &AccessRequest<'_>,
    ) -> Result<(), Error> {
        let link = self.shared.registry.link_hash(stream, request);
        if !self.shared.registry.is_running(stream) {
            let is_known = self.shared.known_links.lock().contains(link);
            if is_known || self.is_dated_before_end(stream, request) {
                return Ok(());
            }
            // Boxed, so that the requests for a running broadcast do not carry its state.
            Box::pin(self.until_running(stream)).await?;
        }
        self.shared.known_links.lock().insert(link);
        Ok(())
    }

    /// A date has whole seconds, so that of the end itself proves nothing.
    fn is_dated_before_end(&self, stream: &str, request: &AccessRequest<'_>) -> bool {
        let HlsInner { registry, clock, .. } = &*self.shared;
        let of_segments = || Some(self.streams_locked().get(stream)?.unfed_for(clock.now()));
        let ended_for = registry.unannounced_for(stream).or_else(of_segments);

        registry.date_of(request, u64::MAX).is_ok_and(|since_s| {
            since_s == 0 || ended_for.is_some_and(|ago| since_s < unix_ms_before(ago) / 1_000)
        })
    }

    async fn until_running(&self, stream: &str) -> Result<(), Error> {
        let registry = &self.shared.registry;
        let waiting = async {
            while !registry.is_running(stream) {
                registry.check_resumable(stream)?;
                let _permit = PlaylistWaitPermit::take(self)?;
                sleep(LOOK_EVERY).await;
            }
            Ok::<(), Error>(())
        };
        timeout(BROKEN_FOR_MAX, waiting).await.map_err(|_| StreamError::Ended)?
    }
}

#[cfg(test)]
mod tests {
    use super::{KnownLinks, LINKS_MAX};

    #[test]
    fn a_link_that_keeps_asking_outlasts_any_number_of_others() {
        let mut links = KnownLinks::default();
        for other in 1..=3 * LINKS_MAX as u64 {
            if other % 1_000 == 1 {
                links.insert(0);
            }
            links.insert(other);
            assert!(links.contains(0));
        }
        assert!(!links.contains(1));
    }
}
