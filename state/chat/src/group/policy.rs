//! What a group allows: the policies of its kind, and what its owner has decided instead.

use proto::{
    im::{GroupId, Reject, reject::LimitKind},
    store::View,
};

use crate::{
    key,
    model::{
        Group, GroupKind,
        group::{GroupRules, JoinRule},
    },
    tx,
};

/// What a kind of group allows, and what it begins with.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// What its rules begin with; `members_max` is the most there may be.
    pub(crate) rules: GroupRules,
    /// Others than by invitation may come in.
    pub(crate) may_open: bool,
    /// Its owner may leave, and it goes on without one.
    pub(crate) owner_may_leave: bool,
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
        owner_may_leave: false,
        members_edit: false,
        counts: true,
        tips: true,
    };
    match kind {
        GroupKind::Private => {
            Policy { may_open: false, owner_may_leave: true, members_edit: true, ..moderated }
        }
        GroupKind::Public => moderated,
        GroupKind::Meeting => Policy { counts: false, tips: false, ..moderated },
        GroupKind::Community => Policy { tips: false, ..moderated },
    }
}

/// The policies of a group. One whose owner has decided who may edit keeps an owner, who can decide
/// again.
pub(crate) fn of_group(rows: &dyn View, id: &GroupId, group: &Group) -> Policy {
    let of_kind = of(group.kind);
    let Some(members_edit) = tx::read(rows, &key::members_edit(id)) else { return of_kind };
    // A back end can also decide for a group that its owner has left.
    let owner_may_leave = of_kind.owner_may_leave && group.owner.is_none();
    Policy { owner_may_leave, members_edit, ..of_kind }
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
