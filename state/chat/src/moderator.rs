//! Who moderates a group, and whose messages they may judge.

use alloc::collections::BTreeMap;

use proto::{
    im::{ConversationId, GroupId, Reject, Role, Sequence, UserId},
    level::Level,
    store::{Batch, View},
    time::LogTime,
};

use crate::{
    actor::VerifiedActor,
    community::community_of,
    group::GroupContext,
    key,
    model::{Actor, ChatAction, ChatCommand},
    tx::{self, Tx},
};

/// An administrator or the owner of a group, or a back end.
#[derive(Clone, Debug)]
pub struct GroupModerator {
    group: GroupId,
    /// The group's community if it is a channel, and else the group itself.
    whole: GroupId,
    /// `None`: a back end.
    member: Option<(UserId, Role)>,
}

impl GroupModerator {
    /// The actor as a moderator of the group.
    ///
    /// # Errors
    /// There is no such group, or the actor does not moderate it.
    pub fn verify(
        rows: &dyn View,
        at: LogTime,
        level: Level,
        actor: &Actor,
        group: &GroupId,
    ) -> Result<Self, Reject> {
        let nothing = Batch::new();
        let tx = Tx::new(rows, &nothing, at, level);
        let actor = verify_actor(&tx, actor)?;
        let open = GroupContext::new(&tx, &actor, group)?;
        open.at_least(Role::Admin)?;

        let role = open.member.filter(|_| !actor.backend).map(|member| member.role);
        let member = actor.by().cloned().zip(role);
        Ok(Self { group: group.clone(), whole: whole_of(rows, group), member })
    }

    /// The community if the group is a channel, and else the group.
    #[must_use]
    pub const fn whole(&self) -> &GroupId {
        &self.whole
    }

    /// Whether it is a back end with its own rights.
    #[must_use]
    pub const fn is_backend(&self) -> bool {
        self.member.is_none()
    }

    /// Whether they can see a message, and rank above its sender. `place` must be [`Self::whole`]
    /// or one of its channels.
    #[must_use]
    pub fn may_judge(
        &self,
        rows: &dyn View,
        place: &GroupId,
        seq: Sequence,
        sender: &UserId,
    ) -> bool {
        if self.group != self.whole && self.group != *place {
            return false;
        }
        let Some((user, role)) = &self.member else { return true };

        let member_in = |group: &GroupId, user| {
            tx::read(rows, &key::member(&ConversationId::Group(group.clone()), user))
        };
        let can_see = member_in(place, user).is_some_and(|member| member.visible_from <= seq);
        can_see && member_in(&self.whole, sender).is_none_or(|member| member.role < *role)
    }
}

/// The community of a channel, and any other group itself.
#[must_use]
pub fn whole_of(rows: &dyn View, group: &GroupId) -> GroupId {
    community_of(rows, group).unwrap_or_else(|| group.clone())
}

/// As for any action that is no administration, a back end has the rights of a user it names.
pub(crate) fn verify_actor(tx: &Tx<'_>, actor: &Actor) -> Result<VerifiedActor, Reject> {
    let action = ChatAction::DeliveredMany(BTreeMap::new());
    VerifiedActor::new(tx, &ChatCommand { actor: actor.clone(), action })
}
