//! Calls, their sessions, and the commands of the history. All encodings are stored.

use alloc::{collections::BTreeSet, string::String, vec::Vec};
use core::time::Duration;

use proto::{
    grant::ParticipantKind,
    id::{Identity, NodeId, ParticipantSid, RoomName, RoomSid},
    room::{Device, LeaveReason},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::Sample;

const DAY_S: u64 = 24 * 3600;

/// What the operator has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// For how many days after its end a session is kept; 0: none is recorded.
    pub retention_days: u16,
    /// The most sessions that are kept; beyond it, those of the largest shares give way, and
    /// then those that ended first.
    pub sessions_max: u32,
    /// Whether the end of a call causes a webhook.
    pub has_webhook: bool,
}

impl Settings {
    /// Those of a cluster that was never configured. They are part of the feature level.
    pub const DEFAULT: Self = Self { retention_days: 7, sessions_max: 100_000, has_webhook: false };

    /// Whether sessions are recorded.
    #[must_use]
    pub const fn is_enabled(self) -> bool {
        self.retention_days > 0
    }

    pub(super) fn retention(self) -> Duration {
        Duration::from_secs(u64::from(self.retention_days) * DAY_S)
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self::DEFAULT
    }
}

/// One opening of a room, from its first join on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// Its position among all calls, from 1.
    pub number: u64,
    /// The sid of its room.
    pub id: RoomSid,
    /// The name of its room.
    pub room: RoomName,
    /// When the first participant joined.
    pub started_at: LogTime,
    /// When the last one left; `None` while the room is open.
    pub ended_at: Option<LogTime>,
    /// How many different identities joined.
    pub participants: u32,
    /// The most sessions at one time.
    pub peak: u32,
    /// How many sessions it has had, including those that are no longer kept.
    pub sessions: u32,
    /// How many of them have a finding.
    pub troubled_sessions: u32,
    /// The nodes that hosted one.
    pub nodes: BTreeSet<NodeId>,
    pub(super) present_sessions: u32,
    pub(super) kept_sessions: u32,
    pub(super) last_left_at: LogTime,
}

/// Names a session by its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SessionKey {
    /// [`Call::number`].
    pub(super) call: u64,
    /// Among the call's sessions, from 1.
    pub(super) number: u32,
}

/// The time of one participant in a call, from a join to a departure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    pub(super) key: SessionKey,
    /// The participant's sid.
    pub id: ParticipantSid,
    /// The user behind it.
    pub identity: Identity,
    /// Its display name when it left, or else when it joined.
    pub name: String,
    /// What kind of program it is.
    pub kind: ParticipantKind,
    /// Empty until its node has reported it.
    pub device: Device,
    pub joined_at: LogTime,
    /// When its media came up, if it did.
    pub connected_at: Option<LogTime>,
    /// How it ended; `None` while it lasts.
    pub departure: Option<Departure>,
    /// When the same identity joined this call the next time.
    pub returned_at: Option<LogTime>,
    /// Its latest hosts in order, at least one.
    pub stays: Vec<Stay>,
    /// Whether [`Call::troubled_sessions`] counts it.
    pub(super) is_troubled: bool,
}

impl Session {
    /// Why it left, as the API names it; `None` while it lasts.
    #[must_use]
    pub fn leave_reason(&self) -> Option<&'static str> {
        self.leave_cause().map(|reason| match reason {
            LeaveReason::ClientInitiated => "left",
            LeaveReason::DuplicateIdentity => "replaced",
            LeaveReason::ServerShutdown => "node_stopped",
            LeaveReason::Removed => "removed",
            LeaveReason::RoomDeleted => "room_deleted",
            LeaveReason::RoomClosed => "room_closed",
            LeaveReason::SignalLost => "signal_lost",
            LeaveReason::MediaFailed => "media_failed",
            LeaveReason::Moved => "moved",
            LeaveReason::NodeLost => "node_lost",
            LeaveReason::UserRejected => "call_rejected",
            LeaveReason::UserUnavailable => "call_unanswered",
            LeaveReason::SipTrunkFailure => "trunk_failed",
        })
    }

    /// Its kind, as the API names it.
    #[must_use]
    pub const fn kind_name(&self) -> &'static str {
        match self.kind {
            ParticipantKind::Standard => "standard",
            ParticipantKind::Ingress => "ingress",
            ParticipantKind::Egress => "egress",
            ParticipantKind::Sip => "sip",
            ParticipantKind::Agent => "agent",
            ParticipantKind::ForwardedStandard
            | ParticipantKind::ForwardedIngress
            | ParticipantKind::ForwardedEgress
            | ParticipantKind::ForwardedSip
            | ParticipantKind::ForwardedAgent => "forwarded",
        }
    }

    /// A client whose node is gone often joins again before the room has noticed, and so replaces
    /// its own session. The node's fate is then the true reason.
    pub(super) fn leave_cause(&self) -> Option<LeaveReason> {
        let reason = self.departure?.reason;
        Some(match (reason, self.stays.last()?.fate) {
            (LeaveReason::DuplicateIdentity, NodeFate::Lost) => LeaveReason::NodeLost,
            (LeaveReason::DuplicateIdentity | LeaveReason::NodeLost, NodeFate::Stopped) => {
                LeaveReason::ServerShutdown
            }
            _ => reason,
        })
    }

    pub(super) fn latest_stay_on(&mut self, node: NodeId) -> Option<&mut Stay> {
        self.stays.iter_mut().rfind(|stay| stay.node == node)
    }
}

/// The end of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Departure {
    pub at: LogTime,
    /// The reason that the room gave.
    pub(super) reason: LeaveReason,
}

/// The time of a session on one node. It lasts until the next stay, or the departure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stay {
    /// The host.
    pub node: NodeId,
    /// When it began.
    pub since: LogTime,
    /// What became of the host.
    pub fate: NodeFate,
}

/// What became of a node while it hosted a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeFate {
    /// Nothing that is known.
    Running,
    /// It was shut down, and handed its sessions over.
    Stopped,
    /// It died, or was cut off.
    Lost,
}

impl NodeFate {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Stopped => "stopped",
            Self::Lost => "lost",
        }
    }
}

/// A change of the history. Each is harmless when it is applied twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallHistoryCommand {
    /// Replaces the settings.
    Configure(Settings),
    /// Adds what a node knows of its sessions.
    Report(Report),
    /// Ends calls, and removes what is no longer kept.
    Sweep {
        /// Nodes that sessions have just left, and that the leader cannot reach.
        lost_nodes: BTreeSet<NodeId>,
    },
}

/// What a node knows of some of its sessions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub node: NodeId,
    /// It is shutting down, so its disappearance will be no death.
    pub is_stopping: bool,
    /// At most [`REPORT_SESSIONS_MAX`](super::REPORT_SESSIONS_MAX).
    pub sessions: Vec<SessionReport>,
}

/// What is new of one session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionReport {
    pub session: ParticipantSid,
    /// Its device, in the first report.
    pub device: Option<Device>,
    /// Its latest samples, in order.
    pub samples: Vec<Sample>,
}

/// A limit removed a session before its retention had passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Evicted;
