//! What a removal needs to know of sessions that have ended: when they joined, and which undated
//! token they came with. Without it, whoever leaves just before their removal would keep a token.

use std::{
    collections::VecDeque,
    hash::{BuildHasher as _, RandomState},
};

use proto::{
    id::{Identity, RoomName},
    time::LogTime,
};

/// Sessions that are remembered, in 24 bytes each. Beyond it, the oldest is forgotten.
const SESSIONS_MAX: usize = 16_384;

/// The sessions that have ended last, on any node.
pub(crate) struct PastSessions {
    hasher: RandomState,
    /// No session that is missing here has joined later than this.
    unknown_until: LogTime,
    /// The oldest first.
    sessions: VecDeque<PastSession>,
}

struct PastSession {
    /// A hash of its meeting and identity, so that a departure allocates nothing.
    person: u64,
    joined_at: LogTime,
    /// The expiry of its token, in seconds since 1970, if that has no issue time and the session
    /// was on this node. Otherwise 0.
    undated_until_s: u64,
}

impl PastSessions {
    /// Begins at a node's start, and so knows nothing of the time before.
    pub(crate) fn new(now: LogTime) -> Self {
        Self { hasher: RandomState::new(), unknown_until: now, sessions: VecDeque::new() }
    }

    /// Notes that sessions which have joined until a time may have ended unseen.
    pub(crate) fn miss_until(&mut self, at: LogTime) {
        self.unknown_until = self.unknown_until.max(at);
    }

    /// Remembers a session that has ended.
    pub(crate) fn add(
        &mut self,
        room: &RoomName,
        identity: &Identity,
        joined_at: LogTime,
        undated_until_s: u64,
    ) {
        if self.sessions.len() >= SESSIONS_MAX
            && let Some(oldest) = self.sessions.pop_front()
        {
            self.miss_until(oldest.joined_at);
        }
        let person = self.person(room, identity);
        self.sessions.push_back(PastSession { person, joined_at, undated_until_s });
    }

    /// When an identity last joined the meeting of a room, as far as is remembered.
    pub(crate) fn last_join(&self, room: &RoomName, identity: &Identity) -> Option<LogTime> {
        self.of(room, identity).map(|session| session.joined_at).max()
    }

    /// The latest time at which anybody may have joined without being remembered.
    pub(crate) const fn unknown_until(&self) -> LogTime {
        self.unknown_until
    }

    /// The latest expiry of the undated tokens with which an identity has joined at this node.
    pub(crate) fn undated_until_s(&self, room: &RoomName, identity: &Identity) -> u64 {
        self.of(room, identity).map(|session| session.undated_until_s).max().unwrap_or(0)
    }

    fn of(&self, room: &RoomName, identity: &Identity) -> impl Iterator<Item = &PastSession> {
        let person = self.person(room, identity);
        self.sessions.iter().filter(move |session| session.person == person)
    }

    fn person(&self, room: &RoomName, identity: &Identity) -> u64 {
        self.hasher.hash_one((room.main_room(), identity.as_str()))
    }
}
