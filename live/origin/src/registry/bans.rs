//! This node's copy of the cluster's bans, which admission reads without waiting for the log.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::atomic::{AtomicBool, Ordering},
};

use live_core::{failover::public_name, url_signing::Network};
use parking_lot::RwLock;
use proto::id::StreamName;
use serde::{Deserialize, Serialize};

use super::{Eviction, Moderation, StreamError, StreamRegistry};

/// What viewers are disconnected and banned by.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ViewerId {
    /// The label in the back end's answer.
    Label(String),
    /// The client's address, as [`Network::of_subscriber`] gives it.
    Address(Network),
}

/// The subject of a ban.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Banned {
    pub stream: StreamName,
    /// Who may not play it. `None`: nobody may publish it.
    pub viewer: Option<ViewerId>,
}

/// The bans in force.
#[derive(Default)]
pub(super) struct Bans {
    index: RwLock<BanIndex>,
    /// Spares HLS requests the lock while no viewer is banned.
    has_viewers: AtomicBool,
}

#[derive(Default)]
struct BanIndex {
    streams: BTreeSet<StreamName>,
    /// No set is empty.
    viewers: BTreeMap<StreamName, BTreeSet<ViewerId>>,
}

impl ViewerId {
    pub(super) fn matches(&self, address: Option<Network>, label: Option<&str>) -> bool {
        match self {
            Self::Label(own) => label == Some(own.as_str()),
            Self::Address(own) => address == Some(*own),
        }
    }
}

impl BanIndex {
    fn contains(&self, Banned { stream, viewer }: &Banned) -> bool {
        match viewer {
            Some(viewer) => self.viewers.get(stream).is_some_and(|all| all.contains(viewer)),
            None => self.streams.contains(stream),
        }
    }

    fn insert(&mut self, Banned { stream, viewer }: Banned) {
        match viewer {
            Some(viewer) => self.viewers.entry(stream).or_default().insert(viewer),
            None => self.streams.insert(stream),
        };
    }

    fn remove(&mut self, Banned { stream, viewer }: &Banned) {
        let Some(viewer) = viewer else {
            self.streams.remove(stream);
            return;
        };
        let Some(viewers) = self.viewers.get_mut(stream) else { return };

        viewers.remove(viewer);
        if viewers.is_empty() {
            self.viewers.remove(stream);
        }
    }
}

impl Bans {
    fn update(&self, change: impl FnOnce(&mut BanIndex)) {
        let mut index = self.index.write();
        change(&mut index);
        self.has_viewers.store(!index.viewers.is_empty(), Ordering::Release);
    }
}

impl StreamRegistry {
    /// Refuses a stream's publishers or some of its viewers, and disconnects those that are here.
    pub fn ban(&self, banned: &Banned) {
        self.shared.admission.bans.update(|index| index.insert(banned.clone()));
        self.enforce(banned);
        self.notify_edges(Moderation::Banned(banned.clone()));
    }

    /// Ends a ban.
    pub fn lift_ban(&self, banned: &Banned) {
        self.shared.admission.bans.update(|index| index.remove(banned));
        self.notify_edges(Moderation::Lifted(banned.clone()));
    }

    /// Replaces all bans, and disconnects whom they name.
    pub fn set_bans(&self, bans: &[Banned]) {
        let mut all = BanIndex::default();
        bans.iter().for_each(|banned| all.insert(banned.clone()));

        self.shared.admission.bans.update(|index| std::mem::swap(index, &mut all));
        // Enforcing passes over a stream's viewers, and an edge gets all bans with each new link.
        let before = all;
        bans.iter().filter(|it| !before.contains(it)).for_each(|banned| self.enforce(banned));
        self.notify_edges(Moderation::BansReplaced);
    }

    /// All bans of viewers.
    #[must_use]
    pub fn viewer_bans(&self) -> Vec<Banned> {
        let mut bans = Vec::new();
        for (stream, viewers) in &self.shared.admission.bans.index.read().viewers {
            let ban = |viewer| Banned { stream: stream.clone(), viewer: Some(viewer) };
            bans.extend(viewers.iter().cloned().map(ban));
        }
        bans
    }

    fn enforce(&self, Banned { stream, viewer }: &Banned) {
        match viewer {
            Some(viewer) => self.evict_viewers(stream, Some(viewer)),
            None => self.evict(stream, Eviction::Banned),
        }
    }

    /// Checks that a stream, or the stream of which this is an input, may be published.
    ///
    /// # Errors
    /// [`StreamError::Banned`].
    pub fn check_ban(&self, name: &StreamName) -> Result<(), StreamError> {
        if self.is_banned(name.as_str()) { Err(StreamError::Banned) } else { Ok(()) }
    }

    pub(crate) fn is_banned(&self, name: &str) -> bool {
        self.shared.admission.bans.index.read().streams.contains(public_name(name))
    }

    pub(super) fn check_viewer_ban(
        &self,
        stream: &str,
        address: Option<Network>,
        label: Option<&str>,
    ) -> Result<(), StreamError> {
        let bans = &self.shared.admission.bans;
        if !bans.has_viewers.load(Ordering::Acquire) {
            return Ok(());
        }
        let index = bans.index.read();
        let Some(banned) = index.viewers.get(stream) else { return Ok(()) };

        let label = label.map(|label| ViewerId::Label(label.to_owned()));
        if [address.map(ViewerId::Address), label].iter().flatten().any(|id| banned.contains(id)) {
            metrics::counter!("stoa_live_denied_total").increment(1);
            return Err(StreamError::ViewerBanned);
        }
        Ok(())
    }
}
