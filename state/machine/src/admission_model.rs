//! The rows of admission to rooms, and what a host's mute does to a permission.

use alloc::{string::String, vec::Vec};
use core::{iter, time::Duration};

use proto::{
    grant::Permission,
    id::{Identity, RoomName},
    media::Source,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

/// The lock and the hosts' decisions last this long after a room has closed by itself: long enough
/// for a restart, and too short to reach into the next meeting.
pub const MEETING_KEPT_FOR: Duration = Duration::from_secs(10 * 60);
/// The waiting room of a room that is not used stays on for this long, as long as a link can last.
pub const WAITING_ROOM_KEPT_FOR: Duration = Duration::from_secs(30 * 86_400);

/// One room's admission record: its lock, its waiting room and its breakout rooms.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomAdmission {
    /// The main room.
    pub room: RoomName,
    /// Newcomers are refused.
    pub locked: bool,
    /// Newcomers wait for a host.
    pub waiting_room: bool,
    /// Its breakout rooms, which open and close like others as people come and go.
    pub breakouts: Vec<Breakout>,
    /// How many [`Visitor`] rows it has.
    pub visitors: usize,
    /// Since when the room is closed.
    pub closed_at: Option<LogTime>,
}

impl RoomAdmission {
    /// A record that lets everybody in.
    #[must_use]
    pub const fn new(room: RoomName) -> Self {
        Self {
            room,
            locked: false,
            waiting_room: false,
            breakouts: Vec::new(),
            visitors: 0,
            closed_at: None,
        }
    }

    /// The main room, and then its breakout rooms.
    pub fn rooms(&self) -> impl Iterator<Item = &RoomName> {
        iter::once(&self.room).chain(self.breakouts.iter().map(|breakout| &breakout.room))
    }

    /// Whether it holds anything that ends with the meeting.
    pub fn has_meeting(&self) -> bool {
        self.locked || self.visitors > 0 || !self.breakouts.is_empty()
    }

    /// When it next forgets something.
    pub fn expires_at(&self) -> Option<LogTime> {
        let kept_for = if self.has_meeting() { MEETING_KEPT_FOR } else { WAITING_ROOM_KEPT_FOR };
        Some(self.closed_at? + kept_for)
    }
}

/// A breakout room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breakout {
    /// Its name as a room; see [`RoomName::breakout`].
    pub room: RoomName,
    /// What people call it.
    pub title: String,
}

/// What a room remembers about one person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Visitor {
    pub identity: Identity,
    /// Their name when they were last seen, which may be empty.
    pub name: String,
    /// Whether they may come in.
    pub status: VisitorStatus,
    /// They may send no sound.
    pub muted: bool,
    /// The breakout room that they were last assigned to, which may have ended.
    pub breakout: Option<RoomName>,
}

/// Whether somebody may come in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VisitorStatus {
    /// They are a newcomer.
    Undecided,
    /// A host let them in, or they were inside while the room was locked or had a waiting room.
    Admitted,
    /// A host turned them away.
    Denied,
    /// A host removed them from the call.
    Removed,
}

/// Somebody in the waiting room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingVisitor {
    pub identity: Identity,
    /// The name that they gave.
    pub name: String,
    /// When they first knocked.
    pub since: LogTime,
    /// When they count as gone, unless they knock again.
    pub until: LogTime,
}

/// The answer to somebody who wants to join.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdmissionVerdict {
    /// They may.
    Enter,
    /// A host has yet to decide.
    Wait {
        /// When their place on the waiting list runs out, if they have one.
        until: Option<LogTime>,
    },
    /// No host is in the call, and the meeting needs one.
    AwaitHost,
    /// The room is locked.
    Locked,
    /// A host turned them away.
    Denied,
    /// A host removed them.
    Removed,
}

/// A permission without the sources that carry sound.
#[must_use]
pub fn without_sound(permission: &Permission) -> Permission {
    let mut muted = permission.clone();
    let pictures = [Source::Camera, Source::ScreenShare].into_iter();
    muted.publish_sources = pictures.filter(|source| permission.allows_source(*source)).collect();
    // An empty list of sources would allow all.
    muted.can_publish = !muted.publish_sources.is_empty();
    muted
}

/// A permission with the microphone, and with the sound of a screen if it may share one.
#[must_use]
pub fn with_sound(permission: &Permission) -> Permission {
    let mut unmuted = permission.clone();
    if permission.allows_source(Source::Microphone) {
        return unmuted;
    }

    if !permission.can_publish {
        unmuted.can_publish = true;
        unmuted.publish_sources.clear();
    }
    unmuted.publish_sources.insert(Source::Microphone);
    if permission.allows_source(Source::ScreenShare) {
        unmuted.publish_sources.insert(Source::ScreenShareAudio);
        // Whoever has all four most likely had no list, which also allows tracks without a source.
        if permission.allows_source(Source::Camera) {
            unmuted.publish_sources.clear();
        }
    }
    unmuted
}
