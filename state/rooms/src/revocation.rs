//! Token revocation. Stored apart from open rooms: a participant removed from a room that has since
//! closed must not reopen it.

use alloc::{vec, vec::Vec};
use core::time::Duration;

use proto::{
    id::{Identity, RoomName},
    level::{Level, Rule},
    room::{
        Reject,
        command::{RevokedTokens, TokenDates},
        event::EventKind,
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    RestoreError, Rooms,
    limit::check_id,
    shared::{SharedMap, SharedSet},
    snapshot::{read_row, write_row},
};

/// Most identities whose tokens are refused, over all rooms, apart from the reserve. Without
/// [`Rule::RevocationLimits`], the first to end is forgotten beyond it.
pub const REVOCATIONS_MAX: usize = 32_768;
/// Most of one room with its breakout rooms. Absent identities, which a host can make up, get half
/// of it, so that a host cannot prevent its own removal that way.
pub const REVOCATIONS_OF_ROOM_MAX: usize = 4_096;
/// When other rooms have used up [`REVOCATIONS_MAX`], a room may still revoke the tokens of its
/// participants, and those of absent identities while it has fewer revocations than this.
pub(crate) const RESERVE_OF_ROOM: usize = 64;
/// Most of all rooms, with their reserves.
const WITH_RESERVES_MAX: usize = 4 * REVOCATIONS_MAX;
/// A revocation that reaches into the future is kept at most this much longer.
const AHEAD_MAX: Duration = Duration::from_secs(365 * 86_400);
/// A revocation is kept this long. Tokens live for hours or days; one that lives longer lets its
/// bearer in again.
const KEPT_FOR: Duration = Duration::from_secs(30 * 86_400);
/// The layout of rows.
const LAYOUT: u16 = 1;

type Key = (RoomName, Identity);

/// What is refused of one identity, and until when.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Revocation {
    tokens: RevokedTokens,
    until: LogTime,
}

/// Every revocation, by room and identity.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Revocations {
    all: SharedMap<Key, Revocation>,
    /// The first to end first; derived from `all`.
    ends: SharedSet<(LogTime, Key)>,
    /// How many each room has; derived from `all`.
    counts: SharedMap<RoomName, usize>,
    /// The same for each room together with its breakout rooms.
    counts_of_meetings: SharedMap<RoomName, usize>,
}

impl Revocations {
    /// Refuses further tokens of an identity, and forgets what is over.
    fn add(
        &mut self,
        now: LogTime,
        level: Level,
        key: Key,
        tokens: RevokedTokens,
    ) -> Vec<EventKind> {
        let old = self.all.get(&key).map(|revocation| revocation.tokens).unwrap_or_default();
        let tokens = old.union(tokens);
        if tokens == old {
            return Vec::new();
        }

        // A revocation may reach into the future: it is kept for as long after that.
        let mut last = LogTime(tokens.issued_before_s.saturating_mul(1_000)).max(now);
        if level.has(Rule::RevocationLimits) {
            last = last.min(now + AHEAD_MAX);
        }
        let mut events = vec![EventKind::TokensRevoked(key.1.clone())];
        self.set(key, Revocation { tokens, until: last + KEPT_FOR });

        while let Some((end, key)) = self.ends.first().cloned() {
            let is_crowded_out =
                !level.has(Rule::RevocationLimits) && self.all.len() > REVOCATIONS_MAX;
            if end > now && !is_crowded_out {
                break;
            }
            self.remove(end, &key);
            events.push(EventKind::RevocationEnded(key.0, key.1));
        }
        events
    }

    /// How many revocations of all rooms, and of one, have not ended. A host can open any number of
    /// breakout rooms, so they count with their main room.
    fn in_force(&self, now: LogTime, level: Level, room: &RoomName) -> (usize, usize) {
        let is_by_meeting = level.has(Rule::MeetingQuotas);
        let counts = if is_by_meeting { &self.counts_of_meetings } else { &self.counts };
        let owner =
            |room: &RoomName| if is_by_meeting { room.main_room().into() } else { room.clone() };
        let own: RoomName = owner(room);

        let mut of_all = self.all.len();
        let mut of_room = counts.get(&own).copied().unwrap_or(0);
        for (_, (ended_in, _)) in self.ends.iter().take_while(|(end, _)| *end <= now) {
            of_all -= 1;
            of_room -= usize::from(owner(ended_in) == own);
        }
        (of_all, of_room)
    }

    fn set(&mut self, key: Key, revocation: Revocation) {
        match self.all.insert(key.clone(), revocation) {
            Some(old) => self.ends.remove(&(old.until, key.clone())),
            None => self.change_counts(&key.0, |count| count + 1),
        }
        self.ends.insert((revocation.until, key));
    }

    fn remove(&mut self, end: LogTime, key: &Key) {
        self.ends.remove(&(end, key.clone()));
        self.all.remove(key);
        self.change_counts(&key.0, |count| count.saturating_sub(1));
    }

    fn change_counts(&mut self, room: &RoomName, change: fn(usize) -> usize) {
        let meeting = RoomName::from(room.main_room());
        for (counts, owner) in [(&mut self.counts, room), (&mut self.counts_of_meetings, &meeting)]
        {
            match change(counts.get(owner).copied().unwrap_or(0)) {
                0 => counts.remove(owner),
                count => counts.insert(owner.clone(), count),
            };
        }
    }
}

impl Rooms {
    pub(crate) fn revoke(
        &mut self,
        level: Level,
        room: &RoomName,
        identity: &Identity,
        tokens: RevokedTokens,
    ) -> Result<Vec<EventKind>, Reject> {
        check_id(room.as_str())?;
        check_id(identity.as_str())?;
        if level.has(Rule::RevocationLimits) {
            self.may_revoke(self.at, level, room, identity)?;
        }
        Ok(self.revocations.add(self.at, level, (room.clone(), identity.clone()), tokens))
    }

    /// Whether a revocation for an identity can be kept without dropping another.
    ///
    /// # Errors
    /// [`Reject::TooManyRevocations`].
    pub fn may_revoke(
        &self,
        now: LogTime,
        level: Level,
        room: &RoomName,
        identity: &Identity,
    ) -> Result<(), Reject> {
        if self.revocations.all.contains_key(&(room.clone(), identity.clone())) {
            return Ok(());
        }
        let (of_all, of_room) = self.revocations.in_force(now, level, room);

        let is_present = self.participant(room, identity).is_some();
        let limit = if is_present { REVOCATIONS_OF_ROOM_MAX } else { REVOCATIONS_OF_ROOM_MAX / 2 };
        if of_room >= limit {
            return Err(Reject::TooManyRevocations { limit });
        }

        let has_reserve =
            level.has(Rule::RevocationLimits) && (is_present || of_room < RESERVE_OF_ROOM);
        let limit = if has_reserve { WITH_RESERVES_MAX } else { REVOCATIONS_MAX };
        if of_all >= limit { Err(Reject::TooManyRevocations { limit }) } else { Ok(()) }
    }

    /// Whether the cluster and a room's meeting have used less than half of the revocations that
    /// absent identities may have.
    #[must_use]
    pub fn has_spare_revocations(&self, now: LogTime, level: Level, room: &RoomName) -> bool {
        let (of_all, of_room) = self.revocations.in_force(now, level, room);
        of_all < REVOCATIONS_MAX / 2 && of_room < REVOCATIONS_OF_ROOM_MAX / 4
    }

    /// The tokens of an identity that are revoked for a room.
    #[must_use]
    pub fn revoked_tokens(&self, room: &RoomName, identity: &Identity) -> RevokedTokens {
        let found = self.revocations.all.get(&(room.clone(), identity.clone()));
        found.map(|revocation| revocation.tokens).unwrap_or_default()
    }

    /// Whether a token was revoked for a room.
    #[must_use]
    pub fn is_revoked(&self, room: &RoomName, identity: &Identity, token: &TokenDates) -> bool {
        let found = self.revocations.all.get(&(room.clone(), identity.clone()));
        found.is_some_and(|revocation| revocation.tokens.contains(token))
    }

    /// Forgets what is revoked of an identity, in a room that can never open again.
    pub fn forget_revocation(&mut self, room: RoomName, identity: Identity) {
        let key = (room, identity);
        if let Some(until) = self.revocations.all.get(&key).map(|revocation| revocation.until) {
            self.revocations.remove(until, &key);
        }
    }

    /// Writes what is revoked of an identity for a room, as [`Rooms::with_revocations`] reads it;
    /// `None` when nothing is.
    #[must_use]
    pub fn revocation_row(&self, room: &RoomName, identity: &Identity) -> Option<Vec<u8>> {
        let key = (room.clone(), identity.clone());
        let revocation = self.revocations.all.get(&key)?;
        Some(write_row(LAYOUT, &(key, revocation)))
    }

    /// The same rooms with the revocations of these rows.
    ///
    /// # Errors
    /// As [`Rooms::restore`].
    pub fn with_revocations<'a>(
        mut self,
        rows: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<Self, RestoreError> {
        for row in rows {
            let (key, revocation) = read_row(LAYOUT, row)?;
            self.revocations.set(key, revocation);
        }
        Ok(self)
    }

    /// The rows of all revocations.
    pub(crate) fn revocation_rows(&self) -> Vec<Vec<u8>> {
        let all = self.revocations.all.iter();
        all.map(|revocation| write_row(LAYOUT, &revocation)).collect()
    }
}
