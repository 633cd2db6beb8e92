//! Requests about groups, read from the wire schema.

use std::time::Duration;

use cluster_http::Error;
use proto::{
    id::ApplicationName,
    im::{
        Role,
        id::{ClientKey, GroupId},
    },
    time::LogTime,
};
use state_chat::model::{
    command::{
        ChatAction, ExtraRules, GroupAction, GroupChange, GroupRulesChange, NewChannel, NewGroup,
    },
    group::{Announcement, GroupInfo, GroupKind, GroupRules, InviteRule, JoinRule},
    query::{CommunitySearch, QueryKind},
};

use super::{ChatRequest, ParseResult, RequestActor, known, known_if_given, text, time};
use crate::wire::pb::{self, client_frame::Body};

pub(super) fn read(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    match body {
        Body::GroupCreate(create) => read_create(create, actor),
        Body::ChannelCreate(create) => read_channel_create(create, actor),
        Body::CommunityList(list) => {
            let page = text::page(&list.after, list.limit)?;
            let application = actor.application.cloned();
            let search = CommunitySearch { application, words: list.query, page };
            Ok(ChatRequest::query(QueryKind::Communities(Box::new(search))))
        }
        Body::GroupGet(_)
        | Body::GroupJoinList(_)
        | Body::GroupBanList(_)
        | Body::GroupMemberList(_)
        | Body::GroupAttributesGet(_)
        | Body::ChannelList(_)
        | Body::GroupCountersGet(_) => question(body),
        Body::GroupInvite(_)
        | Body::GroupLeave(_)
        | Body::GroupRemove(_)
        | Body::GroupBan(_)
        | Body::GroupMute(_)
        | Body::GroupRole(_)
        | Body::GroupMemberUpdate(_)
        | Body::GroupJoin(_)
        | Body::GroupJoinAnswer(_) => membership(body, actor),
        other => change(other, actor),
    }
}

fn on(group: &str, action: GroupAction) -> ParseResult {
    Ok(ChatRequest::change(ChatAction::Group { group: text::group(group)?, action }))
}

fn read_create(create: pb::GroupCreate, actor: &RequestActor<'_>) -> ParseResult {
    let kind = read_kind(known("kind", create.kind)?);
    let key = text::key_or(&create.key, actor.key)?;
    let group = new_id(&create.id, key, actor)?;
    let change = create.rules.as_ref().map(read_rules).transpose()?;
    let new = NewGroup {
        key,
        kind,
        info: GroupInfo {
            name: create.name,
            avatar: create.avatar,
            about: create.about,
            notice: Announcement::default(),
            custom: create.custom,
        },
        rules: change.map(|change| change.applied_to(kind.rules())),
        members: text::users("members", &create.members)?,
    };
    let new = Box::new(new);
    let extra = read_extra_rules(&create.rules.unwrap_or_default());
    let action = if extra == ExtraRules::default() {
        GroupAction::Create(new)
    } else {
        GroupAction::CreateWithExtraRules { new, extra }
    };
    let request = ChatRequest::change(ChatAction::Group { group: group.clone(), action });
    Ok(request.then(QueryKind::Group(group)))
}

fn read_channel_create(create: pb::ChannelCreate, actor: &RequestActor<'_>) -> ParseResult {
    if !create.private && !create.members.is_empty() {
        return Err(Error::field("members", "only a private channel has members of its own"));
    }
    let key = text::key_or(&create.key, actor.key)?;
    let group = new_id(&create.id, key, actor)?;
    let new = NewChannel {
        key,
        community: text::group(&create.group)?,
        info: GroupInfo {
            name: create.name,
            avatar: create.avatar,
            about: create.about,
            notice: Announcement::default(),
            custom: create.custom,
        },
        is_private: create.private,
        members: text::users("members", &create.members)?,
    };
    let action = GroupAction::CreateChannel(Box::new(new));
    let request = ChatRequest::change(ChatAction::Group { group: group.clone(), action });
    Ok(request.then(QueryKind::Group(group)))
}

/// The id of a new group: the given one, or else its request's key.
fn new_id(given: &str, key: ClientKey, actor: &RequestActor<'_>) -> Result<GroupId, Error> {
    let prefix = actor.application.map(ApplicationName::prefix).unwrap_or_default();
    if given.is_empty() { text::group(&format!("{prefix}{key}")) } else { text::id("id", given) }
}

fn change(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    match body {
        Body::GroupUpdate(update) => {
            let change = GroupChange {
                name: update.name,
                avatar: update.avatar,
                about: update.about,
                notice: update.notice,
                custom: text::fields(update.custom),
            };
            on(&update.group, GroupAction::Update(Box::new(change)))
        }
        Body::GroupRulesSet(set) => {
            let change = Box::new(read_rules_set(&set)?);
            let extra = read_extra_rules_set(&set)?;
            let action = if extra == ExtraRules::default() {
                GroupAction::ChangeRules(change)
            } else {
                GroupAction::ChangeExtraRules { change, extra }
            };
            on(&set.group, action)
        }
        Body::GroupDismiss(dismiss) => on(&dismiss.group, GroupAction::Dismiss),
        Body::GroupTransfer(transfer) => {
            on(&transfer.group, GroupAction::Transfer { to: text::id("to", &transfer.to)? })
        }
        Body::GroupMuteAll(mute) => on(&mute.group, GroupAction::MuteAll { on: mute.on }),
        Body::GroupAttributeSet(set) => {
            let request = on(
                &set.group,
                GroupAction::SetAttribute {
                    key: set.key,
                    value: set.value.clone(),
                    expected: set.expected,
                },
            )?;
            Ok(request.with_subject(set.value.unwrap_or_default()))
        }
        Body::GroupCount(count) => {
            let key = text::key_or(&count.key, actor.key)?;
            on(&count.group, GroupAction::Count { name: count.name, add: count.add, key })
        }
        _ => Err(Error::Unsupported("this request")),
    }
}

fn membership(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    match body {
        Body::GroupInvite(invite) => {
            on(&invite.group, GroupAction::Invite { users: text::users("users", &invite.users)? })
        }
        Body::GroupLeave(leave) => on(&leave.group, GroupAction::Leave),
        Body::GroupRemove(remove) => {
            let until = remove.ban_until.map(|until| time::timestamp("banUntil", until));
            let (ban_until, users) = (until.transpose()?, text::users("users", &remove.users)?);
            on(&remove.group, GroupAction::Remove { users, ban_until })
        }
        Body::GroupBan(ban) => {
            let user = text::user(&ban.user)?;
            let action = if ban.unban {
                GroupAction::Unban { user }
            } else {
                let until = ban.until.map(|until| time::timestamp("until", until)).transpose()?;
                if until == Some(LogTime(0)) {
                    return Err(Error::field(
                        "until",
                        "0 is in the past; omit the field for no expiry",
                    ));
                }
                GroupAction::Ban { user, until }
            };
            on(&ban.group, action)
        }
        Body::GroupMute(mute) => {
            let (user, until) = (text::user(&mute.user)?, time::timestamp("until", mute.until)?);
            on(&mute.group, GroupAction::Mute { user, until })
        }
        Body::GroupRole(set) => {
            let (user, role) = (text::user(&set.user)?, read_role(known("role", set.role)?));
            on(&set.group, GroupAction::SetRole { user, role })
        }
        Body::GroupMemberUpdate(update) => {
            let user =
                if update.user.is_empty() { actor.user.clone() } else { text::user(&update.user)? };
            let custom = text::fields(update.custom);
            on(&update.group, GroupAction::UpdateMember { user, card: update.card, custom })
        }
        Body::GroupJoin(join) => {
            let ask = GroupAction::Join { message: join.message };
            on(&join.group, if join.cancel { GroupAction::CancelJoin } else { ask })
        }
        Body::GroupJoinAnswer(answer) => {
            let (user, accept) = (text::user(&answer.user)?, answer.accept);
            on(&answer.group, GroupAction::AnswerJoin { user, accept })
        }
        _ => Err(Error::Unsupported("this request")),
    }
}

fn question(body: Body) -> ParseResult {
    let ask = match body {
        Body::GroupGet(get) => QueryKind::Group(text::group(&get.group)?),
        Body::GroupJoinList(list) => {
            QueryKind::JoinRequests(text::group(&list.group)?, text::page(&list.after, list.limit)?)
        }
        Body::GroupBanList(list) => {
            QueryKind::Bans(text::group(&list.group)?, text::page(&list.after, list.limit)?)
        }
        Body::GroupMemberList(list) if !list.query.is_empty() => QueryKind::FindMembers {
            group: text::group(&list.group)?,
            page: text::member_page(&list.after, list.limit)?,
            words: list.query,
        },
        Body::GroupMemberList(list) => {
            QueryKind::Members(text::group(&list.group)?, text::page(&list.after, list.limit)?)
        }
        Body::GroupAttributesGet(get) => QueryKind::Attributes(text::group(&get.group)?),
        Body::ChannelList(list) => QueryKind::Channels(text::group(&list.group)?),
        Body::GroupCountersGet(get) => QueryKind::Counters(text::group(&get.group)?),
        _ => return Err(Error::Unsupported("this request")),
    };
    Ok(ChatRequest::query(ask))
}

/// A group's kind from its wire form.
pub const fn read_kind(kind: pb::GroupKind) -> GroupKind {
    match kind {
        pb::GroupKind::Private => GroupKind::Private,
        pb::GroupKind::Public => GroupKind::Public,
        pb::GroupKind::Meeting => GroupKind::Meeting,
        pb::GroupKind::Community => GroupKind::Community,
    }
}

/// A member's role from its wire form.
pub const fn read_role(role: pb::Role) -> Role {
    match role {
        pb::Role::Member => Role::Member,
        pb::Role::Admin => Role::Admin,
        pb::Role::Owner => Role::Owner,
    }
}

/// The rules of an imported group: those that are given, and else those of its kind.
///
/// # Errors
/// A field is invalid; the error names it.
pub fn read_first_rules(kind: GroupKind, rules: &pb::GroupRules) -> Result<GroupRules, Error> {
    let extra = [
        ("membersEdit", rules.members_edit.is_some()),
        ("discoverable", rules.discoverable.is_some()),
        ("slowModeMs", rules.slow_mode_ms.is_some()),
    ];
    if let Some((field, _)) = extra.into_iter().find(|(_, is_given)| *is_given) {
        return Err(Error::field(field, "set this rule after the import"));
    }
    Ok(read_rules(rules)?.applied_to(kind.rules()))
}

fn read_rules_set(set: &pb::GroupRulesSet) -> Result<GroupRulesChange, Error> {
    let clears = set.clear_retention || set.clear_slow_mode;
    let rules = set.rules.or_else(|| clears.then(pb::GroupRules::default));
    let change = read_rules(&rules.ok_or(Error::Malformed("rules are missing"))?)?;
    match (set.clear_retention, change.retention) {
        (false, _) => Ok(change),
        (true, None) => Ok(GroupRulesChange { retention: Some(None), ..change }),
        (true, Some(_)) => Err(Error::field("clearRetention", "the rules also give a retention")),
    }
}

fn read_extra_rules_set(set: &pb::GroupRulesSet) -> Result<ExtraRules, Error> {
    let extra = read_extra_rules(&set.rules.unwrap_or_default());
    match (set.clear_slow_mode, extra.slow_mode) {
        (false, _) => Ok(extra),
        (true, None) => Ok(ExtraRules { slow_mode: Some(None), ..extra }),
        (true, Some(_)) => Err(Error::field("clearSlowMode", "the rules also give a slow mode")),
    }
}

fn read_extra_rules(rules: &pb::GroupRules) -> ExtraRules {
    ExtraRules {
        members_edit: rules.members_edit,
        discoverable: rules.discoverable,
        slow_mode: rules.slow_mode_ms.map(Duration::from_millis).map(Some),
    }
}

fn read_rules(rules: &pb::GroupRules) -> Result<GroupRulesChange, Error> {
    let retention = rules.retention_ms.map(|time| time::retention("retentionMs", time));
    Ok(GroupRulesChange {
        join: known_if_given("join", rules.join)?.map(|join| match join {
            pb::JoinRule::Free => JoinRule::Free,
            pb::JoinRule::Approval => JoinRule::Approval,
            pb::JoinRule::Closed => JoinRule::Closed,
        }),
        invite: known_if_given("invite", rules.invite)?.map(|invite| match invite {
            pb::InviteRule::Members => InviteRule::Members,
            pb::InviteRule::Admins => InviteRule::Admins,
            pb::InviteRule::Nobody => InviteRule::Nobody,
        }),
        members_max: rules.members_max,
        open_history: rules.open_history,
        retention: retention.transpose()?.map(Some),
        omits_zeros: false,
    })
}
