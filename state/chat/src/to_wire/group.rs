//! Groups and their members.

use alloc::{format, string::ToString as _};

use proto::im::{GroupId, Role, UserId};
use proto_chat as pb;

use super::{millis, or_empty, unless_zero};
use crate::model::{
    command::ExtraRules,
    group::{Ban, Group, GroupKind, GroupRules, InviteRule, JoinRequest, JoinRule, Member},
};

/// A group without what is counted with its conversation.
#[must_use]
pub fn group(id: &GroupId, group: &Group, extra: ExtraRules) -> pb::Group {
    pb::Group {
        id: id.to_string(),
        conversation: format!("g:{id}"),
        kind: kind(group.kind).into(),
        owner: or_empty(group.owner.as_ref()),
        created_at: group.created_at.0,
        dismissed: group.dismissed_at.is_some(),
        name: group.info.name.clone(),
        avatar: group.info.avatar.clone(),
        about: group.info.about.clone(),
        notice: group.info.notice.text.clone(),
        custom: group.info.custom.clone(),
        rules: Some(rules(&group.rules, extra)),
        ..pb::Group::default()
    }
}

const fn kind(kind: GroupKind) -> pb::GroupKind {
    match kind {
        GroupKind::Private => pb::GroupKind::Private,
        GroupKind::Public => pb::GroupKind::Public,
        GroupKind::Meeting => pb::GroupKind::Meeting,
        GroupKind::Community => pb::GroupKind::Community,
    }
}

fn rules(rules: &GroupRules, extra: ExtraRules) -> pb::GroupRules {
    let join = match rules.join {
        JoinRule::Free => pb::JoinRule::Free,
        JoinRule::Approval => pb::JoinRule::Approval,
        JoinRule::Closed => pb::JoinRule::Closed,
    };
    let invite = match rules.invite {
        InviteRule::Members => pb::InviteRule::Members,
        InviteRule::Admins => pb::InviteRule::Admins,
        InviteRule::Nobody => pb::InviteRule::Nobody,
    };
    pb::GroupRules {
        join: unless_zero(join.into()),
        invite: unless_zero(invite.into()),
        members_max: unless_zero(rules.members_max),
        open_history: unless_zero(rules.open_history),
        retention_ms: rules.retention.map(millis),
        members_edit: extra.members_edit,
        discoverable: extra.discoverable,
        slow_mode_ms: extra.slow_mode.flatten().map(millis).and_then(unless_zero),
    }
}

pub(crate) fn member(user: Option<&UserId>, member: &Member) -> pb::Member {
    pb::Member {
        user: or_empty(user),
        role: role(member.role).into(),
        joined_at: member.joined_at.0,
        muted_until: member.muted_until.0,
        card: member.card.clone(),
        custom: member.custom.clone(),
        inviter: or_empty(member.inviter.as_ref()),
    }
}

pub(crate) const fn role(role: Role) -> pb::Role {
    match role {
        Role::Member => pb::Role::Member,
        Role::Admin => pb::Role::Admin,
        Role::Owner => pb::Role::Owner,
    }
}

pub(crate) fn join_request(user: Option<&UserId>, request: &JoinRequest) -> pb::JoinInfo {
    pb::JoinInfo {
        user: or_empty(user),
        message: request.message.clone(),
        at: request.at.0,
        expires_at: request.expires_at.0,
    }
}

pub(crate) fn ban(user: &UserId, ban: &Ban) -> pb::Ban {
    pb::Ban {
        user: user.to_string(),
        by: or_empty(ban.by.as_ref()),
        at: ban.at.0,
        until: ban.until.map(|until| until.0),
    }
}
