//! Mutes and bans. Every command that shows its sender's words to a group passes [`check`].

use proto::{
    im::{ConversationId, GroupId, Reject, Role, UserId},
    level::Rule,
    store::View,
    time::LogTime,
};

use crate::{
    actor::VerifiedActor,
    community::community_of,
    key,
    model::{
        ChatAction, Group, Member,
        command::{GroupAction, MessageAction},
        group::{Ban, JoinRule},
    },
    tx::{self, Tx},
};

/// Refuses a muted user's words.
pub(crate) fn check(tx: &Tx<'_>, actor: &VerifiedActor, action: &ChatAction) -> Result<(), Reject> {
    let is_checked = !actor.backend && tx.level.has(Rule::MuteCoversAllWords);
    let Some(user) = actor.by().filter(|_| is_checked) else { return Ok(()) };
    let until = audience(tx, action).and_then(|group| muted_until(tx, group, user, tx.at));
    until.map_or(Ok(()), |until| Err(Reject::Muted { until }))
}

/// When a user's ban ends: `None` if not banned, `Some(None)` if permanent.
pub(crate) fn is_banned(tx: &Tx<'_>, group: &GroupId, user: &UserId) -> Option<Option<LogTime>> {
    let community = community_of(tx, group);
    let ban: Ban = tx.read(&key::ban(community.as_ref().unwrap_or(group), user))?;
    ban.until.is_none_or(|until| until > tx.at).then_some(ban.until)
}

/// Until when a user is muted in a group. A user who left while muted still is.
pub(crate) fn muted_until(
    rows: &dyn View,
    group: &GroupId,
    user: &UserId,
    now: LogTime,
) -> Option<LogTime> {
    let conversation = ConversationId::Group(group.clone());
    let Some(member): Option<Member> = tx::read(rows, &key::member(&conversation, user)) else {
        if let Some(community) = community_of(rows, group) {
            return muted_until(rows, &community, user, now);
        }
        return tx::read(rows, &key::mute(group, user)).filter(|until| *until > now);
    };
    if member.muted_until > now {
        return Some(member.muted_until);
    }

    let head = tx::read(rows, &key::head(&conversation))?;
    (head.muted && member.role == Role::Member).then_some(LogTime(u64::MAX))
}

/// The group to which an action shows words. It names every action, so that a new one is judged.
fn audience<'a>(tx: &Tx<'_>, action: &'a ChatAction) -> Option<&'a GroupId> {
    match action {
        ChatAction::Group { action: GroupAction::CreateChannel(new), .. } => Some(&new.community),
        ChatAction::Group { group, action } => has_words(tx, group, action).then_some(group),
        ChatAction::Message { conversation, action, .. } => match action {
            MessageAction::React { on, .. } | MessageAction::Pin { on } => {
                conversation.group().filter(|_| *on)
            }
            // An edit is checked once it is known to be no repetition.
            MessageAction::Edit { .. } | MessageAction::EditWithOptions { .. } | MessageAction::Withdraw { .. } => None,
        },
        // So is a message, when it is sent.
        ChatAction::Send(_)
        | ChatAction::Schedule { .. }
        // The action within is judged.
        | ChatAction::Guarded { .. }
        // These have no words for a group.
        | ChatAction::CancelScheduled(_)
        | ChatAction::Account { .. }
        | ChatAction::Relation { .. }
        | ChatAction::FriendGroup(_)
        | ChatAction::Conversation { .. }
        | ChatAction::DeliveredMany(_)
        | ChatAction::ImportAccounts { .. }
        | ChatAction::ImportFriends { .. }
        | ChatAction::ImportGroups { .. }
        | ChatAction::ImportChannels { .. }
        | ChatAction::ImportMessages { .. }
        | ChatAction::ImportHistory { .. }
        | ChatAction::Configure(_)
        | ChatAction::Expire { .. }
        | ChatAction::Live { .. } => None,
    }
}

fn has_words(tx: &Tx<'_>, group: &GroupId, action: &GroupAction) -> bool {
    match action {
        GroupAction::Update(_)
        | GroupAction::SetAttribute { .. }
        | GroupAction::CreateChannel(_) => true,
        // Only a request that waits for approval is read by anybody.
        GroupAction::Join { message } => {
            let waits = |group: Group| group.rules.join == JoinRule::Approval;
            !message.is_empty() && tx.read(&key::group(group)).is_some_and(waits)
        }
        GroupAction::UpdateMember { card, custom, .. } => {
            card.as_ref().is_some_and(|card| !card.is_empty())
                || custom.values().any(Option::is_some)
        }
        // A vote has no words, but the name of a new counter has.
        GroupAction::Count { name, .. } => {
            !tx.read(&key::counters(group)).is_some_and(|counters| counters.contains_key(name))
        }
        GroupAction::Create(_)
        | GroupAction::SetRules(_)
        | GroupAction::ChangeRules(_)
        | GroupAction::CreateWithExtraRules { .. }
        | GroupAction::ChangeExtraRules { .. }
        | GroupAction::Dismiss
        | GroupAction::JoinByLink { .. }
        | GroupAction::CancelJoin
        | GroupAction::AnswerJoin { .. }
        | GroupAction::Invite { .. }
        | GroupAction::Leave
        | GroupAction::Remove { .. }
        | GroupAction::Ban { .. }
        | GroupAction::Unban { .. }
        | GroupAction::SetRole { .. }
        | GroupAction::Transfer { .. }
        | GroupAction::Mute { .. }
        | GroupAction::MuteAll { .. }
        | GroupAction::RemoveCounter { .. }
        | GroupAction::Import { .. } => false,
    }
}
