//! What a client says about a request that may arrive twice, or long after it was made.

use alloc::boxed::Box;

use proto::{
    im::id::{ClientKey, Sequence},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::ChatAction;

/// The conditions of a request. The default has none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Guard {
    /// A repetition with this key has no effect, and gets the first reply.
    pub key: Option<RequestKey>,
    /// The request means no message that was stored later. After a restore, such messages may have
    /// the sequence numbers that it names.
    pub as_of: Option<LogTime>,
    /// For a send: how far its sender had seen. `None`: everything.
    pub seen: Option<Seen>,
}

/// The idempotency key of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestKey {
    /// The client's key.
    pub key: ClientKey,
    /// A hash of the request as it came, before a callback rewrote it.
    pub digest: [u8; 8],
}

/// The messages that a sender had seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Seen {
    /// Those up to this one.
    UpTo(Sequence),
    /// Those that were stored until this time.
    Until(LogTime),
}

impl ChatAction {
    /// The action under a guard. One without conditions leaves it as it is.
    #[must_use]
    pub fn with_guard(self, guard: Guard) -> Self {
        if guard == Guard::default() {
            return self;
        }
        Self::Guarded { guard, action: Box::new(self) }
    }

    /// The guard, and the action without it.
    #[must_use]
    pub fn split_guard(self) -> (Guard, Self) {
        match self {
            Self::Guarded { guard, action } => (guard, *action),
            action => (Guard::default(), action),
        }
    }

    /// The action without its guard.
    #[must_use]
    pub fn unguarded(&self) -> &Self {
        match self {
            Self::Guarded { action, .. } => action,
            action => action,
        }
    }

    /// Says how far the sender had seen, if this is a send that has no guard yet.
    #[must_use]
    pub fn having_seen(self, seen: Seen) -> Self {
        if !matches!(self, Self::Send(_)) {
            return self;
        }
        self.with_guard(Guard { seen: Some(seen), ..Guard::default() })
    }
}
