//! Changes that name only some rules of a group or of an account. The others stay.
//!
//! Protobuf clients of 0.3.0 and older cannot send a zero: `JOIN_RULE_FREE` and no join rule are
//! the same bytes. Such a change has `omits_zeros`. A rule that it leaves out is set to zero only
//! if the change is a copy of the present rules without that one, and so could mean nothing else.

use core::time::Duration;

use proto::im::account::{Allowed, ContactRules, FriendRule};
use serde::{Deserialize, Serialize};

use crate::model::group::{GroupRules, InviteRule, JoinRule};

/// A change of a group's rules. Fields that are `None` stay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupRulesChange {
    /// What happens to a user who wants to join.
    pub join: Option<JoinRule>,
    /// Who may bring others in.
    pub invite: Option<InviteRule>,
    /// Most members; 0: as many as the kind allows.
    pub members_max: Option<u32>,
    /// Whether newcomers see what was said before.
    pub open_history: Option<bool>,
    /// How long messages are kept; `Some(None)`: as the installation says.
    pub retention: Option<Option<Duration>>,
    /// Its sender leaves out every rule that is zero on the wire.
    pub omits_zeros: bool,
}

impl GroupRulesChange {
    /// The rules after the change.
    #[must_use]
    pub fn applied_to(&self, present: GroupRules) -> GroupRules {
        // Rules that were read have a limit of members. Closing the history gives nothing away.
        let closes_history = self.omits_zeros && self.members_max.is_some();
        let open_history = self.open_history.or_else(|| closes_history.then_some(false));
        let changed = Self { open_history, ..*self }.over(present);
        if !self.omits_zeros || changed != present || !self.is_like_a_copy() {
            return changed;
        }

        let zeros = GroupRules {
            join: JoinRule::Free,
            invite: InviteRule::Members,
            members_max: 0,
            open_history: false,
            retention: None,
        };
        let whole = self.over(zeros);
        let differences = [
            whole.join != present.join,
            whole.invite != present.invite,
            whole.open_history != present.open_history,
            whole.retention != present.retention,
        ];
        if is_exactly_one(&differences) { whole } else { present }
    }

    /// Rules that were read always have a limit of members. That limit alone is more likely a
    /// request that is repeated, and must not open the group.
    fn is_like_a_copy(&self) -> bool {
        let has_more = self.join.is_some()
            || self.invite.is_some()
            || self.open_history.is_some()
            || self.retention.is_some();
        self.members_max.is_some() && has_more
    }

    fn over(&self, rules: GroupRules) -> GroupRules {
        GroupRules {
            join: self.join.unwrap_or(rules.join),
            invite: self.invite.unwrap_or(rules.invite),
            members_max: self.members_max.unwrap_or(rules.members_max),
            open_history: self.open_history.unwrap_or(rules.open_history),
            retention: self.retention.unwrap_or(rules.retention),
        }
    }
}

/// The rules of a group that are stored beside its [`GroupRules`], whose shape is released. `None`:
/// not set, and in a change, unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExtraRules {
    /// Whether every member may change its profile, attributes and pins.
    pub members_edit: Option<bool>,
    /// Whether the community is listed for all users of its application.
    pub discoverable: Option<bool>,
    /// How long a member must wait between two messages; `Some(None)`: as the community says.
    pub slow_mode: Option<Option<Duration>>,
}

/// A change of who may reach an account. Fields that are `None` stay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContactRulesChange {
    /// How friend requests are handled.
    pub friends: Option<FriendRule>,
    /// Who may write to it.
    pub messages: Option<Allowed>,
    /// Who may put it into a group.
    pub invitations: Option<Allowed>,
    /// Its sender leaves out every rule that is zero on the wire.
    pub omits_zeros: bool,
}

impl ContactRulesChange {
    /// The rules after the change.
    #[must_use]
    pub fn applied_to(&self, present: ContactRules) -> ContactRules {
        let changed = self.over(present);
        if !self.omits_zeros || changed != present {
            return changed;
        }

        // The defaults are the zeros of the wire.
        let whole = self.over(ContactRules::default());
        let differences = [
            whole.friends != present.friends,
            whole.messages != present.messages,
            whole.invitations != present.invitations,
        ];
        if is_exactly_one(&differences) { whole } else { present }
    }

    fn over(&self, rules: ContactRules) -> ContactRules {
        ContactRules {
            friends: self.friends.unwrap_or(rules.friends),
            messages: self.messages.unwrap_or(rules.messages),
            invitations: self.invitations.unwrap_or(rules.invitations),
        }
    }
}

fn is_exactly_one(differences: &[bool]) -> bool {
    differences.iter().filter(|differs| **differs).count() == 1
}
