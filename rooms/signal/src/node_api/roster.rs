//! What all sessions of a room are told alike. They share both the values and their encodings.

use std::{
    ops::Deref,
    sync::{Arc, OnceLock},
};

use bytes::Bytes;
use proto::{
    id::Identity,
    room::{LeaveReason, Participant},
};

/// A value that many sessions send. The first one to do so encodes it for all.
#[derive(Clone, Debug)]
pub struct EncodeOnce<T>(Arc<(T, OnceLock<Bytes>)>);

impl<T> EncodeOnce<T> {
    /// The encoding. Each `T` must have only one `encode`.
    pub(crate) fn encoded(&self, encode: impl FnOnce(&T) -> Bytes) -> &Bytes {
        let (value, encoding) = &*self.0;
        encoding.get_or_init(|| encode(value))
    }
}

impl<T> From<T> for EncodeOnce<T> {
    fn from(value: T) -> Self {
        Self(Arc::new((value, OnceLock::new())))
    }
}

impl<T> Deref for EncodeOnce<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.0
    }
}

/// A participant as the others see it. Clones are cheap.
#[derive(Clone, Debug)]
pub struct RosterEntry {
    pub(crate) participant: EncodeOnce<Participant>,
    pub(crate) leave_reason: Option<LeaveReason>,
}

impl RosterEntry {
    /// The entry of a participant that has left.
    #[must_use]
    pub fn departed(participant: Participant, reason: LeaveReason) -> Self {
        Self { participant: participant.into(), leave_reason: Some(reason) }
    }

    /// Why the participant left, if it did.
    #[must_use]
    pub const fn leave_reason(&self) -> Option<LeaveReason> {
        self.leave_reason
    }
}

impl From<Participant> for RosterEntry {
    fn from(participant: Participant) -> Self {
        Self { participant: participant.into(), leave_reason: None }
    }
}

impl Deref for RosterEntry {
    type Target = Participant;

    fn deref(&self) -> &Participant {
        &self.participant
    }
}

/// Participants that joined, changed or left, sorted by identity and without hidden ones. Clones
/// are cheap.
#[derive(Clone, Debug)]
pub struct RosterUpdate(pub(crate) EncodeOnce<Vec<RosterEntry>>);

impl RosterUpdate {
    /// An update of those entries that are not hidden.
    pub fn new(entries: impl IntoIterator<Item = RosterEntry>) -> Self {
        let mut entries: Vec<_> =
            entries.into_iter().filter(|entry| !entry.permission.hidden).collect();
        entries.sort_by(|a, b| a.identity.cmp(&b.identity));
        Self(entries.into())
    }

    /// Whether it has an entry of this identity.
    #[must_use]
    pub fn contains(&self, identity: &Identity) -> bool {
        self.0.binary_search_by(|entry| entry.identity.cmp(identity)).is_ok()
    }

    /// Those that left.
    pub fn departed(&self) -> impl Iterator<Item = &RosterEntry> {
        self.0.iter().filter(|entry| entry.leave_reason.is_some())
    }

    /// Those that joined or changed.
    pub fn present(&self) -> impl Iterator<Item = &RosterEntry> {
        self.0.iter().filter(|entry| entry.leave_reason.is_none())
    }
}
