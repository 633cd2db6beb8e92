//! Why a run fails.

use std::fmt;

/// What a run must keep to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// No message and no read mark is lost.
    NothingLost,
    /// No message is stored or shown twice.
    NothingDoubled,
    /// The messages of one device keep their order in a conversation.
    InOrder,
    /// Once the faults end, the clients become quiet.
    Settles,
    /// In the end, the views equal the server's answers.
    ViewsEqual,
    /// In the end, no device has text that its user cannot see on the server.
    TextErased,
    /// No request is made in the name of another user than the device's.
    OwnUser,
    /// A token is not renewed while most of its life is left.
    RenewsInTime,
    /// No part returns an error that it should not.
    NoError,
}

/// A broken rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Which one.
    pub rule: Rule,
    /// What was seen.
    pub evidence: String,
}

impl Rule {
    pub(crate) fn broken(self, evidence: String) -> Violation {
        Violation { rule: self, evidence }
    }

    pub(crate) fn check(
        self,
        holds: bool,
        evidence: impl FnOnce() -> String,
    ) -> Result<(), Violation> {
        if holds { Ok(()) } else { Err(self.broken(evidence())) }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} is broken: {}", self.rule, self.evidence)
    }
}

impl<E: std::error::Error> From<E> for Violation {
    fn from(error: E) -> Self {
        Rule::NoError.broken(error.to_string())
    }
}
