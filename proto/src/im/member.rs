//! Members of groups, as a restore hands them to the operator.

use alloc::string::String;

use serde::{Deserialize, Serialize};

use super::UserId;
use crate::time::LogTime;

/// A member's standing. Ordered: who stands higher may act on who stands lower.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Role {
    /// Takes part.
    #[default]
    Member,
    /// Moderates.
    Admin,
    /// Owns the group.
    Owner,
}

/// A member of a group that was elsewhere.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewMember {
    pub user: UserId,
    /// `Admin` or `Member`; the owner is one already.
    pub role: Role,
    /// Its name in the group.
    pub card: String,
    /// Since when; `LogTime(0)`: now.
    pub joined_at: LogTime,
    /// Until when it may not write.
    pub muted_until: LogTime,
}
