//! Rows and commands of red envelopes. Their encodings are stored.

use alloc::{boxed::Box, string::String};
use core::time::Duration;

use proto::{im::LiveChatId, time::LogTime};
use serde::{Deserialize, Serialize};

use crate::audience::{Person, Words};

/// Names an envelope.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnvelopeId {
    pub room: LiveChatId,
    /// Chosen by the back end, unique in the live chat.
    pub name: String,
}

/// What a back end has charged for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    /// Who gives it; `None`: the application.
    pub sender: Option<Person>,
    /// In the back end's smallest unit. At least `shares`.
    pub amount: u64,
    /// How many people get some of it.
    pub shares: u32,
    /// The shares differ by 1 at most. Otherwise they are random.
    pub is_equal: bool,
    /// Guests may claim too.
    pub admits_guests: bool,
    /// How long it is open.
    pub lasts: Duration,
}

/// A red envelope.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope {
    pub id: EnvelopeId,
    pub terms: Terms,
    /// What the audience reads.
    pub words: Words,
    /// When it opened.
    pub created_at: LogTime,
    /// How many shares are claimed.
    pub claimed: u32,
    /// The amount less those shares: at least 1 for each that is left, and 0 after the last.
    pub rest: u64,
    /// When it was emptied, expired or was closed.
    pub ended_at: Option<LogTime>,
}

/// What one person got.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Share {
    /// Counts the envelope's shares from 1.
    pub number: u32,
    pub claimer: Person,
    /// At least 1.
    pub amount: u64,
    /// When it was claimed.
    pub at: LogTime,
}

/// A change of an envelope. Each may be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EnvelopeCommand {
    /// Opens an envelope, unless one has this id and these terms.
    Create(EnvelopeId, Box<Terms>, Words),
    /// Gives a person a share, unless they have one.
    Claim {
        id: EnvelopeId,
        claimer: Person,
        /// A random number of the node, which decides the share.
        luck: u64,
    },
    /// Lets an envelope expire now.
    Close(EnvelopeId),
    /// Ends the envelopes whose time is over, and forgets old ones.
    Expire,
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// The envelope that was created or closed.
    Envelope(Box<Envelope>),
    /// The claimer's share.
    Share(Share),
    /// Housekeeping has none.
    Done,
}

impl Envelope {
    /// From when on no share is given.
    #[must_use]
    pub fn expires_at(&self) -> LogTime {
        self.created_at + self.terms.lasts
    }

    /// Whether all shares are claimed.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.claimed == self.terms.shares
    }

    /// The amount of the next share, of which there must be one.
    ///
    /// A random share is uniform between 1 and just under twice the mean of those that are left. So
    /// early and late claims expect the same, and each later one still gets at least 1.
    pub(super) fn next_amount(&self, luck: u64) -> u64 {
        let left = u64::from(self.terms.shares - self.claimed);
        if self.terms.is_equal || left == 1 {
            return self.rest.div_ceil(left);
        }
        1 + luck % (2 * self.rest / left - 1)
    }
}
