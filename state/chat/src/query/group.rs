//! Group queries.

use alloc::{string::String, vec::Vec};

use proto::im::{ConversationId, GroupId, Reject, Role};
use proto_chat as pb;

use super::{Reader, members};
use crate::{
    community,
    group::extra_rules,
    key::{self, table},
    model::{
        Group, GroupKind, Head, Member, QueryKind, Response,
        group::{Ban, GroupInfo, JoinRequest},
    },
    to_wire,
};

pub(super) fn respond(reader: &Reader<'_>, ask: &QueryKind) -> Result<Response, Reject> {
    Ok(match ask {
        QueryKind::Group(id) => Response::Group(group(reader, id)?),
        QueryKind::Members(id, page) => {
            let conversation = inside(reader, id, Role::Member)?;
            let page = reader.users(&key::of_conversation(table::MEMBER, &conversation), page);
            let members =
                page.rows.iter().map(|(user, member)| to_wire::member(Some(user), member));
            Response::Members(pb::Members { members: members.collect(), next: page.next() })
        }
        QueryKind::FindMembers { group, words, page } => {
            // Members search for somebody to write to, administrators also for somebody to remove.
            let finds_disabled = viewer_role(reader, group)? >= Role::Admin;
            Response::Members(members::find(reader, group, words, page, finds_disabled)?)
        }
        QueryKind::JoinRequests(id, page) => {
            inside(reader, id, Role::Admin)?;
            let page = reader.users::<JoinRequest>(&key::of_group(table::JOIN_REQUEST, id), page);
            let pending = page.rows.iter().filter(|(_, request)| request.expires_at > reader.at);
            let joins = pending.map(|(user, request)| to_wire::join_request(Some(user), request));
            Response::Joins(pb::Joins { joins: joins.collect(), next: page.next() })
        }
        QueryKind::Bans(id, page) => {
            inside(reader, id, Role::Admin)?;
            let page = reader.users::<Ban>(&key::of_group(table::BAN, id), page);
            let in_force =
                page.rows.iter().filter(|(_, ban)| ban.until.is_none_or(|until| until > reader.at));
            let bans = in_force.map(|(user, ban)| to_wire::ban(user, ban)).collect();
            Response::Bans(pb::Bans { bans, next: page.next() })
        }
        QueryKind::Attributes(id) => {
            inside(reader, id, Role::Member)?;
            let stored = reader.read(&key::attributes(id)).unwrap_or_default().into_iter();
            let attributes = stored
                .map(|(key, it)| (key, pb::Attribute { value: it.value, version: it.version }));
            Response::Attributes(pb::Attributes { attributes: attributes.collect() })
        }
        QueryKind::Counters(id) => {
            inside(reader, id, Role::Member)?;
            let counters = reader.read(&key::counters(id)).unwrap_or_default();
            Response::Counters(pb::Counters { counters })
        }
        QueryKind::Channels(id) => {
            inside(reader, id, Role::Member)?;
            let ids = community::channels_of(reader.view, id);
            let mut groups: Vec<_> = ids.iter().flat_map(|id| group(reader, id)).collect();
            groups.sort_by_key(|channel| channel.created_at);
            Response::Groups(pb::Groups { groups, next: String::new() })
        }
        _ => return Err(Reject::NotPermitted),
    })
}

/// The group, if it was not dismissed. Non-members see what they need to join it, and so nothing
/// of a private group, or of a channel that they cannot join.
pub(super) fn group(reader: &Reader<'_>, id: &GroupId) -> Result<pb::Group, Reject> {
    let conversation = ConversationId::Group(id.clone());
    let value: Option<Group> = reader.read(&key::group(id));
    let head: Option<Head> = reader.read(&key::head(&conversation));
    let (Some(mut value), Some(head)) = (value, head) else {
        return Err(Reject::GroupNotFound { group: id.clone() });
    };
    let member = reader.viewer.and_then(|viewer| reader.read(&key::member(&conversation, viewer)));
    let channel = reader.read(&key::channel(id));
    if let Some(viewer) = reader.viewer.filter(|_| member.is_none()) {
        let is_hidden = value.kind == GroupKind::Private
            || channel.as_ref().is_some_and(|channel| channel.is_private)
            || community::check_in_community(reader.view, id, viewer).is_err();
        if is_hidden {
            return Err(Reject::GroupNotFound { group: id.clone() });
        }
        let seen = core::mem::take(&mut value.info);
        value.info = GroupInfo {
            name: seen.name,
            avatar: seen.avatar,
            about: seen.about,
            ..GroupInfo::default()
        };
    }
    Ok(pb::Group {
        members: head.members,
        version: head.version,
        muted_all: head.muted,
        community: to_wire::or_empty(channel.as_ref().map(|channel| &channel.community)),
        private: channel.is_some_and(|channel| channel.is_private),
        // The viewer knows who it is.
        member: member.map(|member| to_wire::member(None, &member)),
        ..to_wire::group(id, &value, extra_rules::read(reader.view, id))
    })
}

/// The conversation of a group that the viewer stands in at least so high.
fn inside(reader: &Reader<'_>, id: &GroupId, role: Role) -> Result<ConversationId, Reject> {
    if viewer_role(reader, id)? < role {
        return Err(Reject::NotPermitted);
    }
    Ok(ConversationId::Group(id.clone()))
}

/// The viewer's role in a group. The back end sees what the owner does.
fn viewer_role(reader: &Reader<'_>, id: &GroupId) -> Result<Role, Reject> {
    let conversation = ConversationId::Group(id.clone());
    let not_found = || Reject::GroupNotFound { group: id.clone() };
    let _head: Head = reader.read(&key::head(&conversation)).ok_or_else(not_found)?;
    let Some(viewer) = reader.viewer else { return Ok(Role::Owner) };
    let member: Option<Member> = reader.read(&key::member(&conversation, viewer));
    member.map(|member| member.role).ok_or_else(|| Reject::NotMember { user: viewer.clone() })
}
