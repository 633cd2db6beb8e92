//! Policies of each group kind.

use proto::im::{
    GroupKind, Reject,
    group::{GroupRules, JoinRule},
    reject::LimitKind,
};

/// What a kind of group allows, and what it begins with.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// What its rules begin with; `members_max` is the most there may be.
    pub(crate) rules: GroupRules,
    /// Others than by invitation may come in.
    pub(crate) may_open: bool,
    /// It has administrators.
    pub(crate) has_admins: bool,
    /// Its owner may leave, and it goes on without one.
    pub(crate) owner_may_leave: bool,
    /// Its owner may dismiss it.
    pub(crate) owner_dismisses: bool,
    /// Every member may change its profile, attributes and pins.
    pub(crate) members_edit: bool,
    /// Its messages count as unread.
    pub(crate) counts: bool,
    /// Joins and departures are posted as system messages.
    pub(crate) tips: bool,
}

/// The policies of a kind.
pub(crate) const fn of(kind: GroupKind) -> Policy {
    let moderated = Policy {
        rules: kind.rules(),
        may_open: true,
        has_admins: true,
        owner_may_leave: false,
        owner_dismisses: true,
        members_edit: false,
        counts: true,
        tips: true,
    };
    match kind {
        GroupKind::Private => Policy {
            may_open: false,
            has_admins: false,
            owner_may_leave: true,
            owner_dismisses: false,
            members_edit: true,
            ..moderated
        },
        GroupKind::Public => moderated,
        GroupKind::Meeting => Policy { counts: false, tips: false, ..moderated },
        GroupKind::Community => Policy { tips: false, ..moderated },
    }
}

impl Policy {
    /// The rules as asked for, if the kind allows them; no limit of members means the kind's.
    pub(crate) fn check_rules(&self, rules: &GroupRules) -> Result<GroupRules, Reject> {
        if !self.may_open && rules.join != JoinRule::Closed {
            return Err(Reject::KindForbids);
        }
        let limit = self.rules.members_max;
        match rules.members_max {
            0 => Ok(GroupRules { members_max: limit, ..*rules }),
            max if max > limit => Err(Reject::TooMany { what: LimitKind::Members, limit }),
            _ => Ok(*rules),
        }
    }
}
