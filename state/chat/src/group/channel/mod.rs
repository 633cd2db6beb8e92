//! Channels of a community.
//!
//! A channel is a group with a row that names its community. Its members, their roles, mutes and
//! cards, and its rules are copies, which `following` keeps equal to the community's. So messages,
//! queries and clients treat it like any group.

mod following;

use alloc::collections::BTreeSet;

use proto::{
    im::{
        GroupId, Reject, Role,
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};

pub(crate) use self::following::{
    check_new_owner, check_removal, fill, follow, follow_events, follow_name, join_all,
    may_inherit, rows_of_leaving,
};
use super::{GroupContext, create::create_with_owner, info, join};
use crate::{
    actor::VerifiedActor,
    check,
    community::{channels_of, community_of},
    key,
    model::{
        ChatReply, Group, GroupKind,
        command::{ExtraRules, GroupAction, GroupRulesChange, NewChannel, NewGroup},
        group::{Channel, GroupRules, JoinRule},
        limit::{CHANNELS_MAX, EXPIRE_ROWS_MAX, PAGE_MAX},
    },
    tx::Tx,
};

/// Most channels of a community without [`Rule::MoreChannels`].
const CHANNELS_MAX_OF_LEVEL_5: usize = 50;

/// Makes a channel. The same request again is answered as done.
pub(super) fn create(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    id: &GroupId,
    new: &NewChannel,
) -> Result<ChatReply, Reject> {
    let community = open_community(tx, actor, &new.community)?;
    if let Some(group) = tx.read(&key::group(id)) {
        let is_same = group.key == new.key && community_of(tx, id).as_ref() == Some(community.id);
        return if is_same {
            Ok(ChatReply::Done)
        } else {
            Err(Reject::GroupExists { group: id.clone() })
        };
    }
    check_room(tx, community.id)?;
    check::within(Part::List, new.members.len(), PAGE_MAX)?;

    let as_owner = as_owner(tx, &community)?;
    let now = tx.at;
    let mut open = create_empty(tx, &as_owner, &community, id, new, now)?;
    // The announcement is its maker's, and goes with their erasure, not with the owner's.
    open.group.info.notice.by = actor.by().cloned();

    // The maker is in before the others, so that the response can show the channel.
    join::admit_each(tx, &mut open, &actor.by().into_iter().cloned().collect())?;
    open.actor = actor;
    let reply = join::admit_each(tx, &mut open, &new.members)?;
    open.save(tx);
    if !new.is_private {
        fill(tx, id, None, EXPIRE_ROWS_MAX);
    }
    Ok(reply)
}

/// A community in which the caller may make channels.
pub(super) fn open_community<'a>(
    tx: &Tx<'_>,
    actor: &'a VerifiedActor,
    id: &'a GroupId,
) -> Result<GroupContext<'a>, Reject> {
    let community = GroupContext::new(tx, actor, id)?;
    community.at_least(Role::Admin)?;
    if community.group.kind != GroupKind::Community || tx.has(&key::channel(id)) {
        return Err(Reject::KindForbids);
    }
    Ok(community)
}

/// Refuses a community that has no room for another channel.
pub(super) fn check_room(tx: &Tx<'_>, community: &GroupId) -> Result<(), Reject> {
    let has_more = tx.level.has(Rule::MoreChannels);
    let limit = if has_more { CHANNELS_MAX } else { CHANNELS_MAX_OF_LEVEL_5 };
    check::at_most(LimitKind::Channels, channels_of(tx, community).len() + 1, limit)
}

/// The owner of a community, who also owns its channels.
pub(super) fn as_owner(tx: &Tx<'_>, community: &GroupContext<'_>) -> Result<VerifiedActor, Reject> {
    let owner = community.group.owner.as_ref().ok_or(Reject::ActorMissing)?;
    VerifiedActor::backend_for(tx, owner)
}

/// A channel with only its owner. The caller saves it.
pub(super) fn create_empty<'a>(
    tx: &mut Tx<'_>,
    owner: &'a VerifiedActor,
    community: &GroupContext<'_>,
    id: &'a GroupId,
    new: &NewChannel,
    created_at: LogTime,
) -> Result<GroupContext<'a>, Reject> {
    let group = NewGroup {
        key: new.key,
        kind: GroupKind::Community,
        info: new.info.clone(),
        rules: Some(rules(&community.group, new.is_private)),
        members: BTreeSet::new(),
    };
    let open = create_with_owner(tx, owner, id, &group, created_at)?;

    let channel =
        Channel { community: new.community.clone(), is_private: new.is_private, is_muted: false };
    tx.put(key::channel(id), &channel);
    tx.put(key::community_channel(community.id, id), &());
    Ok(open)
}

/// Applies an action to a channel.
pub(super) fn act(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    channel: Channel,
    action: &GroupAction,
) -> Result<ChatReply, Reject> {
    match action {
        GroupAction::Dismiss => {
            open.at_least(Role::Admin)?;
            info::end(tx, open);
            Ok(ChatReply::Done)
        }
        GroupAction::MuteAll { on } => {
            open.at_least(Role::Admin)?;
            let channel = Channel { is_muted: *on, ..channel };
            tx.put(key::channel(open.id), &channel);
            following::follow_mute(tx, open, &channel);
            Ok(ChatReply::Done)
        }
        _ if is_own_matter(&channel, action) => super::on_open(tx, open, action),
        _ => {
            open.members_only()?;
            Err(Reject::FollowsCommunity { community: channel.community })
        }
    }
}

/// Whether a channel does this by itself. It names every action, so that a new one is judged.
fn is_own_matter(channel: &Channel, action: &GroupAction) -> bool {
    match action {
        GroupAction::Create(_)
        | GroupAction::CreateWithExtraRules { .. }
        | GroupAction::CreateChannel(_)
        | GroupAction::Update(_)
        | GroupAction::Dismiss
        | GroupAction::MuteAll { .. }
        | GroupAction::SetAttribute { .. }
        | GroupAction::Count { .. }
        | GroupAction::RemoveCounter { .. }
        // These admit only members of the community.
        | GroupAction::Join { .. }
        | GroupAction::JoinByLink { .. }
        | GroupAction::CancelJoin
        | GroupAction::AnswerJoin { .. }
        | GroupAction::Invite { .. }
        | GroupAction::Import { .. } => true,
        GroupAction::Leave | GroupAction::Remove { ban_until: None, .. } => channel.is_private,
        GroupAction::Remove { ban_until: Some(_), .. }
        | GroupAction::Ban { .. }
        | GroupAction::Unban { .. }
        | GroupAction::Mute { .. }
        | GroupAction::SetRole { .. }
        | GroupAction::Transfer { .. }
        | GroupAction::UpdateMember { .. }
        | GroupAction::SetRules(_)
        | GroupAction::ChangeRules(_) => false,
        // Of the rules, only the slow mode may be a channel's own.
        GroupAction::ChangeExtraRules { change, extra } => {
            let only_slow_mode = ExtraRules { slow_mode: extra.slow_mode, ..ExtraRules::default() };
            **change == GroupRulesChange::default() && *extra == only_slow_mode
        }
    }
}

/// The rules of a community's channel.
const fn rules(community: &Group, is_private: bool) -> GroupRules {
    GroupRules {
        join: if is_private { JoinRule::Closed } else { JoinRule::Free },
        open_history: community.rules.open_history,
        retention: community.rules.retention,
        ..GroupKind::Community.rules()
    }
}
