//! Token revocation. Stored apart from open rooms: a participant removed from a room that has since
//! closed must not reopen it.

use alloc::{vec, vec::Vec};
use core::time::Duration;

use proto::{
    id::{Identity, RoomName},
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

/// Most identities whose tokens are refused, over all rooms. Beyond it the first to end anyway is
/// forgotten.
pub const REVOCATIONS_MAX: usize = 32_768;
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
}

impl Revocations {
    /// Refuses further tokens of an identity, and forgets what is over.
    pub(crate) fn add(
        &mut self,
        now: LogTime,
        (room, identity): (&RoomName, &Identity),
        tokens: &RevokedTokens,
    ) -> Result<Vec<EventKind>, Reject> {
        check_id(room.as_str())?;
        check_id(identity.as_str())?;
        let key = (room.clone(), identity.clone());
        let old = self.all.get(&key).map(|revocation| revocation.tokens).unwrap_or_default();
        let tokens = RevokedTokens {
            issued_before_s: old.issued_before_s.max(tokens.issued_before_s),
            undated_until_s: old.undated_until_s.max(tokens.undated_until_s),
        };
        if tokens == old {
            return Ok(Vec::new());
        }
        // A revocation may reach into the future: it is kept for as long after that.
        let last = LogTime(tokens.issued_before_s.saturating_mul(1_000)).max(now);
        let until = last + KEPT_FOR;
        self.set(key, Revocation { tokens, until });
        let mut whats = vec![EventKind::TokensRevoked(identity.clone())];
        while let Some((end, key)) = self.ends.first().cloned() {
            if end > now && self.all.len() <= REVOCATIONS_MAX {
                break;
            }
            self.ends.remove(&(end, key.clone()));
            self.all.remove(&key);
            whats.push(EventKind::RevocationEnded(key.0, key.1));
        }
        Ok(whats)
    }

    fn set(&mut self, key: Key, revocation: Revocation) {
        self.ends.insert((revocation.until, key.clone()));
        if let Some(old) = self.all.insert(key.clone(), revocation)
            && old.until != revocation.until
        {
            self.ends.remove(&(old.until, key));
        }
    }
}

impl Rooms {
    /// Whether a token was revoked for a room.
    #[must_use]
    pub fn is_revoked(&self, room: &RoomName, identity: &Identity, token: &TokenDates) -> bool {
        let found = self.revocations.all.get(&(room.clone(), identity.clone()));
        found.is_some_and(|revocation| revocation.tokens.contains(token))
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
