//! The channel and the kind of a message, which are stored as one value.
//!
//! A kind stands in the middle of released commands and rows, where postcard has no room for a new
//! field. So calls get three more variants in its place, and SMS keep their bytes.

use serde::{Deserialize, Serialize};

use super::Kind;

/// How a message reaches the phone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Channel {
    /// As a text.
    #[default]
    Sms,
    /// Read out in a call.
    Voice,
}

/// What messages are routed, queued and counted by. Categories sort by urgency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "Stored", into = "Stored")]
pub struct Category {
    /// What the message is for.
    pub kind: Kind,
    /// How it reaches the phone.
    pub channel: Channel,
}

impl Category {
    /// A text of this kind.
    #[must_use]
    pub const fn sms(kind: Kind) -> Self {
        Self { kind, channel: Channel::Sms }
    }

    /// A call of this kind.
    #[must_use]
    pub const fn voice(kind: Kind) -> Self {
        Self { kind, channel: Channel::Voice }
    }

    /// Whether the message is read out in a call.
    #[must_use]
    pub const fn is_call(self) -> bool {
        matches!(self.channel, Channel::Voice)
    }

    /// Its byte in keys.
    pub(super) fn key(self) -> u8 {
        Stored::from(self) as u8
    }
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Stored {
    Code,
    Notice,
    Marketing,
    VoiceCode,
    VoiceNotice,
    VoiceMarketing,
}

impl From<Category> for Stored {
    fn from(category: Category) -> Self {
        match (category.channel, category.kind) {
            (Channel::Sms, Kind::Code) => Self::Code,
            (Channel::Sms, Kind::Notice) => Self::Notice,
            (Channel::Sms, Kind::Marketing) => Self::Marketing,
            (Channel::Voice, Kind::Code) => Self::VoiceCode,
            (Channel::Voice, Kind::Notice) => Self::VoiceNotice,
            (Channel::Voice, Kind::Marketing) => Self::VoiceMarketing,
        }
    }
}

impl From<Stored> for Category {
    fn from(stored: Stored) -> Self {
        match stored {
            Stored::Code => Self::sms(Kind::Code),
            Stored::Notice => Self::sms(Kind::Notice),
            Stored::Marketing => Self::sms(Kind::Marketing),
            Stored::VoiceCode => Self::voice(Kind::Code),
            Stored::VoiceNotice => Self::voice(Kind::Notice),
            Stored::VoiceMarketing => Self::voice(Kind::Marketing),
        }
    }
}
