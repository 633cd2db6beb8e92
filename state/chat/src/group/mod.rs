//! Group commands: one module per kind of operation.

mod attribute;
pub(crate) mod channel;
pub(crate) mod close;
mod create;
pub(crate) mod extra_rules;
pub(crate) mod history_start;
mod import;
mod info;
mod join;
mod member;
pub(crate) mod policy;
pub(crate) mod purge;
mod slow_mode_rule;

use alloc::string::String;

use proto::{
    im::{ConversationId, GroupId, Reject, Role, UserId},
    level::Rule,
};

use self::policy::Policy;
pub(crate) use self::{
    import::{import_channel, import_group, on_history_imported},
    join::drop_request,
};
use crate::{
    actor::VerifiedActor,
    key,
    model::{
        ChatEvent, ChatReply, Group, GroupKind, Head, Member,
        command::{ExtraRules, GroupAction, GroupRulesChange},
        event::GroupPart,
    },
    tx::Tx,
};

/// A group that was not dismissed, and the caller acting on it.
pub(crate) struct GroupContext<'a> {
    pub(crate) actor: &'a VerifiedActor,
    pub(crate) id: &'a GroupId,
    pub(crate) conversation: ConversationId,
    pub(crate) group: Group,
    pub(crate) head: Head,
    /// The caller's membership, if any.
    pub(crate) member: Option<Member>,
    pub(crate) policy: Policy,
}

/// Applies an action to a group.
pub(crate) fn act(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    id: &GroupId,
    action: &GroupAction,
) -> Result<ChatReply, Reject> {
    match action {
        GroupAction::Create(new) => {
            return create::create(tx, actor, id, new, ExtraRules::default());
        }
        GroupAction::CreateWithExtraRules { new, extra } => {
            return create::create(tx, actor, id, new, *extra);
        }
        GroupAction::CreateChannel(new) => return channel::create(tx, actor, id, new),
        _ => {}
    }
    let mut open = GroupContext::new(tx, actor, id)?;
    let reply = match tx.read(&key::channel(id)) {
        Some(channel) => channel::act(tx, &mut open, channel, action)?,
        None => on_open(tx, &mut open, action)?,
    };
    open.save(tx);
    Ok(reply)
}

fn on_open(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    action: &GroupAction,
) -> Result<ChatReply, Reject> {
    match action {
        GroupAction::Create(_)
        | GroupAction::CreateWithExtraRules { .. }
        | GroupAction::CreateChannel(_) => Err(Reject::GroupExists { group: open.id.clone() }),
        GroupAction::Update(change) => info::update(tx, open, change),
        GroupAction::SetRules(rules) => info::set_rules(tx, open, rules),
        GroupAction::ChangeRules(change) => {
            let rules = change.applied_to(open.group.rules);
            info::set_rules(tx, open, &rules)
        }
        GroupAction::ChangeExtraRules { change, extra } => {
            if **change != GroupRulesChange::default() {
                let rules = change.applied_to(open.group.rules);
                info::set_rules(tx, open, &rules)?;
            }
            extra_rules::change(tx, open, *extra)
        }
        GroupAction::Dismiss => info::dismiss(tx, open),
        GroupAction::MuteAll { on } => info::mute_all(tx, open, *on),
        GroupAction::Join { message } => join::join(tx, open, message),
        GroupAction::JoinByLink { maker } => join::join_by_link(tx, open, maker.as_ref()),
        GroupAction::CancelJoin => join::cancel(tx, open),
        GroupAction::AnswerJoin { user, accept } => join::answer(tx, open, user, *accept),
        GroupAction::Invite { users } => join::invite(tx, open, users),
        GroupAction::Leave => member::leave(tx, open),
        GroupAction::Remove { users, ban_until } => member::remove(tx, open, users, *ban_until),
        GroupAction::Ban { user, until } => member::ban(tx, open, user, *until),
        GroupAction::Unban { user } => member::unban(tx, open, user),
        GroupAction::SetRole { user, role } => member::set_role(tx, open, user, *role),
        GroupAction::Transfer { to } => member::transfer(tx, open, to),
        GroupAction::Mute { user, until } => member::mute(tx, open, user, *until),
        GroupAction::UpdateMember { user, card, custom } => {
            member::update(tx, open, user, card.as_ref(), custom)
        }
        GroupAction::SetAttribute { key, value, expected } => {
            attribute::set(tx, open, key, value.as_ref(), *expected)
        }
        GroupAction::Count { name, add, key } => attribute::count(tx, open, name, *add, *key),
        GroupAction::RemoveCounter { name } => attribute::remove_counter(tx, open, name),
        GroupAction::Import { members } => import::members(tx, open, members),
    }
}

impl<'a> GroupContext<'a> {
    /// Reads a group.
    pub(crate) fn new(
        tx: &Tx<'_>,
        actor: &'a VerifiedActor,
        id: &'a GroupId,
    ) -> Result<Self, Reject> {
        let conversation = ConversationId::Group(id.clone());
        let group = tx.read(&key::group(id)).filter(|group| group.dismissed_at.is_none());
        let head = tx.read(&key::head(&conversation));
        let (Some(group), Some(head)) = (group, head) else {
            return Err(Reject::GroupNotFound { group: id.clone() });
        };
        let member = actor.by().and_then(|user| tx.read(&key::member(&conversation, user)));
        let policy = policy::of_group(tx, id, &group);
        Ok(Self { actor, id, conversation, group, head, member, policy })
    }

    /// Writes group and head, unless the group was dismissed.
    pub(crate) fn save(&self, tx: &mut Tx<'_>) {
        tx.put(key::group(self.id), &self.group);
        if self.group.dismissed_at.is_none() {
            tx.put(key::head(&self.conversation), &self.head);
        }
    }

    /// A part of the group has changed.
    pub(crate) fn changed(&mut self, tx: &mut Tx<'_>, part: GroupPart, user: Option<&UserId>) {
        self.changed_key(tx, part, user, None);
    }

    /// A part of the group has changed: this attribute or counter of it.
    pub(crate) fn changed_key(
        &mut self,
        tx: &mut Tx<'_>,
        part: GroupPart,
        user: Option<&UserId>,
        key: Option<&str>,
    ) {
        self.head.version += 1;
        self.head.at = tx.at;
        tx.emit(ChatEvent::GroupChanged {
            group: self.id.clone(),
            part,
            version: self.head.version,
            user: user.cloned(),
            key: key.map(String::from),
        });
    }

    /// Notes that a right was taken from somebody. After a dismissal, nothing else tells that to
    /// the restore of an older backup, which then empties the group. So leaving does not count.
    fn note_withdrawal(&self, tx: &mut Tx<'_>) {
        if tx.level.has(Rule::RightsVersion) {
            let row = key::rights_version(self.id);
            // Not every withdrawal raises the group's version.
            let version = tx.read(&row).map_or(0, |noted| noted + 1).max(self.head.version);
            tx.put(row, &version);
        }
    }

    /// The caller's rank: the back end outranks all, non-members have none.
    pub(crate) fn rank(&self) -> Option<Rank> {
        if self.actor.backend {
            return Some(Rank::Backend);
        }
        self.member.as_ref().map(|member| Rank::Of(member.role))
    }

    /// Refuses who is neither a member nor the back end.
    pub(crate) fn members_only(&self) -> Result<(), Reject> {
        match (self.rank(), self.actor.by()) {
            (Some(_), _) => Ok(()),
            (None, Some(user)) => Err(Reject::NotMember { user: user.clone() }),
            (None, None) => Err(Reject::NotPermitted),
        }
    }

    /// Refuses who stands below a role.
    pub(crate) fn at_least(&self, role: Role) -> Result<(), Reject> {
        self.members_only()?;
        let is_high = self.rank() >= Some(Rank::Of(role));
        if is_high { Ok(()) } else { Err(Reject::NotPermitted) }
    }

    /// Whether its owner may appoint administrators and dismiss it.
    pub(crate) fn is_ruled_by_owner(&self, tx: &Tx<'_>) -> bool {
        self.group.kind != GroupKind::Private || tx.level.has(Rule::GroupOwnerDecides)
    }

    /// Refuses who may not edit the group.
    pub(crate) fn editors_only(&self) -> Result<(), Reject> {
        self.at_least(if self.policy.members_edit { Role::Member } else { Role::Admin })
    }

    /// The member's row, or that it is none.
    pub(crate) fn member_of(&self, tx: &Tx<'_>, user: &UserId) -> Result<Member, Reject> {
        let member = tx.read(&key::member(&self.conversation, user));
        member.ok_or_else(|| Reject::NotMember { user: user.clone() })
    }

    /// The row of a member that stands lower than the caller, who is at least an administrator.
    pub(crate) fn subordinate(&self, tx: &Tx<'_>, user: &UserId) -> Result<Member, Reject> {
        self.at_least(Role::Admin)?;
        let member = self.member_of(tx, user)?;
        let stands_lower = Some(Rank::Of(member.role)) < self.rank();
        if stands_lower { Ok(member) } else { Err(Reject::NotPermitted) }
    }
}

/// A caller's rank in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    Of(Role),
    Backend,
}
