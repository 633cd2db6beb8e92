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
#[derive(Default)]
pub(crate) struct PastSessions {
    hasher: RandomState,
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
    /// Remembers a session that has ended.
    pub(crate) fn add(
        &mut self,
        room: &RoomName,
        identity: &Identity,
        joined_at: LogTime,
        undated_until_s: u64,
    ) {
        if self.sessions.len() >= SESSIONS_MAX {
            self.sessions.pop_front();
        }
        let person = self.person(room, identity);
        self.sessions.push_back(PastSession { person, joined_at, undated_until_s });
    }

    /// When an identity last joined the meeting of a room, as far as is remembered.
    pub(crate) fn last_join(&self, room: &RoomName, identity: &Identity) -> Option<LogTime> {
        self.of(room, identity).map(|session| session.joined_at).max()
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
