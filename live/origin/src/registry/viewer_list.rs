//! The viewers of one stream by name, and those who have left.
//!
//! Nodes and edges exchange these types, so their fields keep their order.

use std::collections::VecDeque;

use live_core::url_signing::Network;
use proto::id::StreamName;
use serde::{Deserialize, Serialize};

use super::{StreamRegistry, ViewerId};

/// Most departures that wait to be reported: the end of a large broadcast brings them all at once.
const DEPARTURES_MAX: usize = 262_144;

/// One connection of a viewer, or one HLS player.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedViewer {
    /// Random, and so unique in the cluster.
    pub id: u64,
    /// The name of its protocol.
    pub protocol: String,
    /// Its address, as [`Network::of_subscriber`] gives it.
    pub address: Option<Network>,
    /// The label in the back end's answer.
    pub label: Option<String>,
    /// When it began, in milliseconds since 1970.
    pub since_ms: u64,
    /// The name of the edge that serves it, once that has passed it on.
    pub edge: Option<String>,
}

/// A viewer who has left.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Departure {
    /// What it watched.
    pub stream: StreamName,
    pub viewer: ListedViewer,
    /// For how long it watched.
    pub watched_ms: u64,
    /// Why it left.
    pub reason: LeaveReason,
}

/// Why a viewer has left.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaveReason {
    /// It went by itself, its connection broke, or the stream ended.
    Left,
    /// A back end disconnected or banned it.
    Disconnected,
    /// The lifetime that the back end gave it is over.
    LifetimeOver,
    /// Its node stopped.
    NodeStopped,
}

/// What is asked of each node and edge about its viewers. The answer is a list of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ViewerInquiry {
    /// Lists some, in the order of their ids.
    List {
        /// What they watch.
        stream: StreamName,
        /// Their label or address; `None`: all.
        only: Option<ViewerId>,
        /// The least id.
        from: u64,
        /// How many at most.
        limit: usize,
    },
    /// Disconnects one, and lists it if it was there.
    Disconnect {
        /// What it watches.
        stream: StreamName,
        /// Its [`ListedViewer::id`].
        id: u64,
    },
}

/// The departures that wait to be reported, oldest first.
#[derive(Default)]
pub(super) struct Departures(VecDeque<Departure>);

impl LeaveReason {
    /// Its name in webhooks.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Left => "left",
            Self::Disconnected => "disconnected",
            Self::LifetimeOver => "lifetime_over",
            Self::NodeStopped => "node_stopped",
        }
    }
}

impl ViewerInquiry {
    /// Puts the answers of several servers in order, and cuts them to what was asked for.
    pub fn trim(&self, viewers: &mut Vec<ListedViewer>) {
        viewers.sort_unstable_by_key(|viewer| viewer.id);
        // An edge that changes its upstream is behind two for a moment.
        viewers.dedup_by_key(|viewer| viewer.id);
        if let Self::List { limit, .. } = self {
            viewers.truncate(*limit);
        }
    }
}

impl StreamRegistry {
    /// Answers for the viewers of this node or edge itself.
    #[must_use]
    pub fn answer_inquiry(&self, inquiry: &ViewerInquiry) -> Vec<ListedViewer> {
        let admission = &self.shared.admission;
        match inquiry {
            ViewerInquiry::List { stream, only, from, limit } => {
                let only = only.as_ref();
                let mut viewers = admission.seats.lock().list(stream, only, *from, *limit);
                viewers.extend(admission.hls_viewers.lock().list(stream, only, *from, *limit));
                inquiry.trim(&mut viewers);
                viewers
            }
            ViewerInquiry::Disconnect { stream, id } => {
                let connected = self.evict_seat(stream, *id);
                connected.or_else(|| self.evict_hls_viewer(stream, *id)).into_iter().collect()
            }
        }
    }

    /// Queues viewers who have left, here or at an edge behind this server.
    pub fn add_departures(&self, departures: impl IntoIterator<Item = Departure>) {
        let mut queue = self.shared.admission.departures.lock();
        for departure in departures {
            if queue.0.len() < DEPARTURES_MAX {
                queue.0.push_back(departure);
            } else {
                metrics::counter!("stoa_live_departures_lost_total").increment(1);
            }
        }
    }

    /// At most `limit` viewers who have left. It is called once a second, and also notices the HLS
    /// viewers who have.
    #[must_use]
    pub fn take_departures(&self, limit: usize) -> Vec<Departure> {
        self.expire_hls_viewers();
        let mut queue = self.shared.admission.departures.lock();
        let later = if queue.0.len() > limit { queue.0.split_off(limit) } else { VecDeque::new() };
        std::mem::replace(&mut queue.0, later).into()
    }

    /// Counts all viewers as gone, because the node stops.
    pub fn end_all_viewings(&self) {
        let now = self.shared.clock.now();
        let admission = &self.shared.admission;
        let connected = admission.seats.lock().end_all(now);
        let by_hls = admission.hls_viewers.lock().remove(LeaveReason::NodeStopped, |_| true);
        self.add_departures(connected.into_iter().chain(by_hls));
    }
}

/// A duration as events have it.
pub(super) fn milliseconds(time: std::time::Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
