//! Egress model, as stored by replicas and carried by events.

use alloc::{string::String, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};

use super::{export::ExportFault, outputs::EgressOutputs, spec::EgressSpec};
use crate::{
    id::{EgressId, RoomName, StreamName},
    lease::Lease,
    time::LogTime,
};

/// How much longer an empty room stays open for an egress whose speakers may come back. Without
/// `Rule::EgressEndsWithMeeting`, the egress outlives its closed room by this long instead.
pub const ROOM_GRACE: Duration = Duration::from_mins(1);
/// An ended egress is kept for this long, and its stream's name is reserved: a push that broke may
/// go on under the same URLs.
pub const NAME_RESERVED_FOR: Duration = Duration::from_hours(1);
/// An egress that nothing comes out of ends after this long.
pub const SILENT_MAX: Duration = Duration::from_hours(1);
/// Most egresses at once, those that have ended and are kept among them.
pub const EGRESSES_MAX: usize = 10_000;
/// Longest name of a stream, in bytes.
pub const STREAM_BYTES_MAX: usize = 128;
/// Begins the stream name of an egress that has no audience. The mark is in the name, because every
/// node and edge sees that in each request, and because it cannot change while the egress runs.
pub const OFF_AIR_PREFIX: &str = "stoa.rec.";

/// Whether a stream is that of an egress without an audience.
#[must_use]
pub fn is_off_air(stream: &str) -> bool {
    stream.starts_with(OFF_AIR_PREFIX)
}

/// One room made into one stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Egress {
    pub id: EgressId,
    /// What is mixed.
    pub room: RoomName,
    /// What comes out of it; no two egresses have one name.
    pub stream: StreamName,
    /// The API key on whose behalf it runs.
    pub account: String,
    pub spec: EgressSpec,
    /// Rises with every change of `spec`; 1 at first.
    pub version: u32,
    pub state: EgressState,
    /// Since when it is so.
    pub since: LogTime,
    /// When it was asked for. The stream's own time begins here.
    pub created_at: LogTime,
    /// The lease of the node that runs it.
    pub holder: Option<Lease>,
    /// When its room closed, while it waits for that to reopen. With
    /// `Rule::EgressEndsWithMeeting`, no egress waits.
    pub room_closed_at: Option<LogTime>,
    /// How each of the spec's targets is, in their order.
    pub pushes: Vec<Push>,
    /// Its files and thumbnails.
    pub outputs: EgressOutputs,
    /// Images of its canvas that its holder does not have or cannot read.
    pub missing: Vec<String>,
}

/// The state of an egress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EgressState {
    /// Nothing has come out yet.
    Starting,
    /// It is being sent.
    Live,
    /// It was being sent, and will be again: its mixer or its node is gone.
    Interrupted,
    /// It is over. The name is kept for a while.
    Ended(EndReason),
}

/// Why an egress ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EndReason {
    /// It was stopped on request.
    Stopped,
    /// Its room closed and did not come back.
    RoomClosed,
    /// Its mixer does not run.
    Failed,
    /// The participant or the tracks that it took have gone.
    SourceGone,
    /// It ended, and its recording is not where it was asked for.
    NotExported(ExportFault),
    /// Its room was to start it by itself, and a limit was reached.
    NotStarted,
}

/// How the push to one target is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Push {
    pub state: PushState,
    pub since: LogTime,
}

/// The state of a push.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum PushState {
    /// It has not been tried yet, or is being tried for the first time.
    #[default]
    Connecting,
    /// It is being sent.
    Live,
    /// It broke or was refused, and is tried again and again.
    Broken,
    /// The target does not respond; the push keeps retrying.
    TimedOut,
}

impl Egress {
    /// Whether it has not ended.
    #[must_use]
    pub const fn runs(&self) -> bool {
        !matches!(self.state, EgressState::Ended(_))
    }

    /// Whether it was started for an audience, and not only to record or to export.
    #[must_use]
    pub fn is_broadcast(&self) -> bool {
        !self.spec.ends_with_room() && !is_off_air(self.stream.as_str())
    }

    /// Whether it goes on for a while when everybody has left. One that has joined a show does not,
    /// because it would cover the show's encoder meanwhile.
    #[must_use]
    pub fn waits_for_speakers(&self) -> bool {
        !self.spec.ends_with_room() && !self.spec.joins_show
    }

    /// Whether it has an audience now. Viewers' passes and invitations last as long as this holds.
    #[must_use]
    pub fn is_on_air(&self) -> bool {
        self.runs() && self.is_broadcast()
    }

    /// Whether it is an input of this show now.
    #[must_use]
    pub fn joins(&self, show: &StreamName) -> bool {
        self.runs() && self.spec.joins_show && self.stream == *show
    }

    /// Whether its files are pieces of an export that is still to come.
    #[must_use]
    pub fn awaits_export(&self) -> bool {
        self.spec.exports.needs_recording() && (self.runs() || self.outputs.waits.is_some())
    }
}
