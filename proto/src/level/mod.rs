//! Feature levels: the commands, rules and rows that every node of a cluster understands.
//!
//! A new kind of command or row, a new field, and a changed result of `apply` are each a [`Rule`]
//! of a level that no released program has. The cluster's level never falls.
//!
//! A node replays old logs by their own rules, but starts no service until its cluster has reached
//! [`Level::FLOOR`]. So only the state machine and the log ask [`Level::has`] for a rule of the
//! floor or below. The names of the other levels are for tests, which set a state to one.

mod rules;

use core::fmt;

use serde::{Deserialize, Serialize};

pub use self::rules::Rule;

/// A feature level.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Level(pub u16);

impl Level {
    /// Commit 1633759, which has no notion of levels.
    pub const BASE: Self = Self(0);
    /// Jobs, the webhook outbox, room transactions, token revocation, notes, and corrected rules of
    /// chat.
    pub const JOBS: Self = Self(1);
    /// Offline push, callbacks, files and SMS.
    pub const NOTIFY: Self = Self(2);
    /// The media library and its tasks.
    pub const LIBRARY: Self = Self(3);
    /// Recordings in the store, the list of lost objects, and stricter rules of rights and limits.
    pub const STORE: Self = Self(4);
    /// The commands, rows and rules that are new in 0.4.0.
    pub const RELEASE_0_4: Self = Self(5);
    /// The commands, rows and rules that are new in 0.5.0.
    pub const RELEASE_0_5: Self = Self(6);
    /// The commands, rows and rules that are new in 0.6.0. The levels before it are released.
    pub const RELEASE_0_6: Self = Self(7);
    /// The lowest level at which this program serves: that of the previous release.
    pub const FLOOR: Self = Self::RELEASE_0_5;
    /// The highest level of this program.
    pub const MAX: Self = Self::RELEASE_0_6;

    /// Whether the rule holds at this level.
    #[must_use]
    #[inline]
    pub const fn has(self, rule: Rule) -> bool {
        self.0 >= rule.level().0
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The first byte of the cluster's own commands, such as a raise of the level. Domains use smaller
/// tags.
pub const CLUSTER_TAG: u8 = 127;
