//! Group creation.

use proto::{
    im::{ConversationId, GroupId, Reject, Role, Sequence, reject::Part},
    time::LogTime,
};

use super::{GroupContext, extra_rules, info, join, policy};
use crate::{
    actor::VerifiedActor,
    check, key, message,
    model::{
        ChatEvent, ChatReply, Group, Member,
        command::{ExtraRules, NewGroup},
        group::{Announcement, GroupInfo},
        limit::PAGE_MAX,
        message::SystemMessage,
    },
    tx::Tx,
};

/// Makes a group of the acting user's. The same request again is answered as done.
pub(crate) fn create(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    id: &GroupId,
    new: &NewGroup,
    extra: ExtraRules,
) -> Result<ChatReply, Reject> {
    let owner = actor.user()?;
    if let Some(group) = tx.read(&key::group(id)) {
        let same = group.key == new.key && group.dismissed_at.is_none();
        return match (same, &group.owner) {
            (true, Some(known)) if known == owner => {
                Ok(ChatReply::Members { done: 0, failed: alloc::vec::Vec::new() })
            }
            _ => Err(Reject::GroupExists { group: id.clone() }),
        };
    }
    check::within(Part::List, new.members.len(), PAGE_MAX)?;
    let now = tx.at;
    let mut open = create_with_owner(tx, actor, id, new, now)?;
    extra_rules::change(tx, &mut open, extra)?;
    // Its first rules are no change to report.
    tx.retain_events(
        |event| !matches!(event, ChatEvent::GroupChanged { group, .. } if group == id),
    );
    if open.policy.tips {
        let created = SystemMessage::Created { by: open.group.owner.clone() };
        message::append_system_message(tx, &open.conversation, &mut open.head, created);
    }
    let reply = join::admit_each(tx, &mut open, &new.members)?;
    open.save(tx);
    Ok(reply)
}

/// A group with its owner, who is in it since it was made. The caller keeps it.
pub(super) fn create_with_owner<'a>(
    tx: &mut Tx<'_>,
    actor: &'a VerifiedActor,
    id: &'a GroupId,
    new: &NewGroup,
    created_at: LogTime,
) -> Result<GroupContext<'a>, Reject> {
    let owner = actor.user()?;
    info::check(&new.info)?;
    let policy = policy::of(new.kind);
    let rules = policy.check_rules(new.rules.as_ref().unwrap_or(&policy.rules))?;
    let notice = Announcement {
        text: new.info.notice.text.clone(),
        by: Some(owner.clone()),
        at: created_at,
    };
    let group = Group {
        kind: new.kind,
        owner: Some(owner.clone()),
        key: new.key,
        created_at,
        dismissed_at: None,
        info: GroupInfo { notice, ..new.info.clone() },
        rules,
    };
    let conversation = ConversationId::Group(id.clone());
    let mut head = message::new_head(tx);
    head.counts = policy.counts;
    let mut open = GroupContext { actor, id, conversation, group, head, member: None, policy };
    info::apply_retention(tx, &mut open);
    join::admit_owner(tx, &mut open, owner, created_at)?;
    open.member =
        Some(Member { role: Role::Owner, visible_from: Sequence(1), ..Member::default() });
    Ok(open)
}
