//! Live chat lease: names the sequencer node. Only the lease is replicated; messages never pass
//! through the log.

use alloc::{string::String, sync::Arc, vec::Vec};
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, de::Error as _};

use super::id::IdError;
use crate::{id::NodeId, time::LogTime};

/// The name of a live chat: that of a room of calls, or any other. 1..=256 bytes without control
/// characters.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(transparent)]
pub struct LiveChatId(Arc<str>);

/// The longest name of a live chat, in bytes.
pub const LIVE_CHAT_ID_BYTES_MAX: usize = 256;

impl LiveChatId {
    /// Returns the name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<&str> for LiveChatId {
    type Error = IdError;

    fn try_from(name: &str) -> Result<Self, IdError> {
        if name.is_empty() || name.len() > LIVE_CHAT_ID_BYTES_MAX {
            return Err(IdError::Length { bytes: name.len() });
        }
        if name.chars().any(char::is_control) {
            return Err(IdError::Character);
        }
        Ok(Self(Arc::from(name)))
    }
}

impl<'de> Deserialize<'de> for LiveChatId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        Self::try_from(name.as_str()).map_err(D::Error::custom)
    }
}

impl fmt::Display for LiveChatId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for LiveChatId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A temporary mute or ban in a live chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restriction {
    /// The account, or the identity in the call. 1..=256 bytes.
    pub who: String,
    /// It is an identity in a call.
    pub guest: bool,
    /// May not be in it either.
    pub out: bool,
    pub until: LogTime,
}

/// The lease of a live chat's sequencer node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveChatLease {
    pub holder: NodeId,
    /// Never used twice, in any room; a later one is greater.
    pub epoch: u64,
    /// When it ends, unless it is renewed.
    pub until: LogTime,
    /// Mutes and bans; the next holder inherits them.
    pub restrictions: Vec<Restriction>,
}

/// An action on a live chat's lease. Back end only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LiveChatAction {
    /// Acquires the lease with a new epoch, if it is free or held under `instead_of`. Returns the
    /// resulting lease.
    Take {
        /// The new holder.
        holder: NodeId,
        /// The epoch that is known to have ended.
        instead_of: Option<u64>,
    },
    /// Keeps it. Answered with the lease as it is then.
    Renew { holder: NodeId, epoch: u64 },
    /// Ends it: the room is over.
    End {
        /// Only if it is held by this epoch; `None`: in any case.
        epoch: Option<u64>,
    },
    /// Restricts a user; a past time lifts the restriction. The lease must be held.
    Restrict(Restriction),
}
