//! Invitation links of groups. A group has at most one, which those who may invite can see.
//!
//! A link ends when its maker loses the right to invite, in whatever way. It also ends when
//! somebody else who may have seen it loses that right against their will.

use alloc::string::String;
use core::time::Duration;

use proto::{
    error::NodeError,
    im::{AccountState, ConversationId, GroupId, Reject, Role, UserId},
    level::Rule,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, endings, endings::Thing, key, withdrawal_table};

use super::ChatInvitations;
use crate::{
    ChatRows,
    domain::ChatChange,
    model::{
        ChatAction, ChatEvent, command::GroupAction, event::GroupPart, group::InviteRule,
        limit::GROUPS_MAX,
    },
};

/// How long a link admits.
pub const VALID_FOR: Duration = Duration::from_hours(24 * 30);

/// By group.
const LINKS: Table<Link> = Table::of::<ChatInvitations>(4);
/// By code.
const GROUPS: Table<GroupId> = Table::of::<ChatInvitations>(5);
/// Who made a group's link; `None`: the back end. A link from before [`Rule::GroupLinkRights`] has
/// no row.
const MAKERS: Table<Option<UserId>> = Table::of::<ChatInvitations>(16);
/// The groups whose link a user has made, by user and group.
const MADE_BY: Table<GroupId> = Table::of::<ChatInvitations>(17);
/// The groups that have lost a member, who may have seen the link, since it was made.
const SEEN_BY_LEAVER: Table<()> = Table::of::<ChatInvitations>(18);

/// A group's link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The secret that admits.
    pub code: String,
    /// When it stops admitting.
    pub expires_at: LogTime,
}

/// Replaces or removes a group's link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupLinkCommand {
    pub group: GroupId,
    /// Who does it; `None`: the back end.
    pub by: Option<UserId>,
    /// The new link's random code; `None` leaves the group without a link.
    pub code: Option<String>,
}

/// The link of a group, unless it has expired.
///
/// # Errors
/// The group does not exist, or `viewer` may not invite to it. `None` is the back end.
pub fn of_group(
    rows: &dyn View,
    group: &GroupId,
    viewer: Option<&UserId>,
    now: LogTime,
) -> Result<Option<Link>, Reject> {
    check_inviter(rows, group, viewer)?;
    Ok(LINKS.get(rows, &key(&[group.as_str()])).filter(|link| link.expires_at > now))
}

/// The user who made a group's link, if that is known.
#[must_use]
pub fn maker(rows: &dyn View, group: &GroupId) -> Option<UserId> {
    MAKERS.get(rows, &key(&[group.as_str()])).flatten()
}

/// The group to which a code admits.
#[must_use]
pub fn group_of(rows: &dyn View, code: &str, now: LogTime) -> Option<GroupId> {
    let group = GROUPS.get(rows, &key(&[code]))?;
    if withdrawal_table::is_suspended(rows, &Thing::GroupLink(group.clone())) {
        return None;
    }
    of_group(rows, &group, None, now).ok()?.map(|_| group)
}

pub(super) fn apply(tx: &mut Transaction<'_>, command: GroupLinkCommand) -> Result<(), NodeError> {
    let GroupLinkCommand { group, by, code } = command;
    check_inviter(tx, &group, by.as_ref())?;
    let keeps_maker = tx.level.has(Rule::GroupLinkRights);
    if let Some(user) = by.as_ref().filter(|user| keeps_maker && !is_active(tx, user)) {
        return Err(Reject::AccountDisabled { user: user.clone() }.into());
    }

    remove(tx, &group);
    if let Some(code) = code {
        GROUPS.put(tx, &key(&[&code]), &group);
        let link = Link { code, expires_at: tx.at + VALID_FOR };
        LINKS.put(tx, &key(&[group.as_str()]), &link);
        endings::note(tx, &Thing::GroupLink(group.clone()));
        if keeps_maker {
            MAKERS.put(tx, &key(&[group.as_str()]), &by);
        }
        if let Some(user) = by.filter(|_| keeps_maker) {
            MADE_BY.put(tx, &key(&[user.as_str(), group.as_str()]), &group);
        }
    }
    Ok(())
}

pub(super) fn follow_chat(tx: &mut Transaction<'_>, change: &ChatChange) {
    if !tx.level.has(Rule::GroupLinks) {
        return;
    }

    if let ChatAction::Group { group, action } = &change.command.action
        && takes_right_of_reader(tx, group, action, &change.events)
    {
        remove(tx, group);
    }
    if let ChatAction::Group { group, action } = &change.command.action
        && matches!(action, GroupAction::Remove { .. } | GroupAction::Ban { .. })
        && tx.level.has(Rule::GroupLinkRights)
        && (!change.events.is_empty() || bans_deleted_account(tx, action))
    {
        end_links_of_leavers(tx, group);
    }
    let is_removal = matches!(
        change.command.action,
        ChatAction::Group { action: GroupAction::Remove { .. } | GroupAction::Ban { .. }, .. }
    );
    for event in &change.events {
        if let ChatEvent::Left { group, .. } = event {
            note_leaver(tx, group);
        }
        match event {
            ChatEvent::Dismissed { group } => remove(tx, group),
            // A removal from a community is one from its channels too.
            ChatEvent::Left { group, .. } if is_removal => remove(tx, group),
            ChatEvent::Left { group, .. }
            | ChatEvent::GroupChanged {
                group, part: GroupPart::Info | GroupPart::Members, ..
            } => {
                let maker = maker(tx, group);
                if maker.is_some_and(|maker| check_inviter(tx, group, Some(&maker)).is_err()) {
                    remove(tx, group);
                }
            }
            ChatEvent::AccountChanged { user, state, .. } if *state != AccountState::Active => {
                for group in MADE_BY.list(tx, &key(&[user.as_str()]), GROUPS_MAX as usize) {
                    remove(tx, &group);
                }
            }
            _ => {}
        }
    }
}

/// Such a ban has no event, but the person may come back with another account.
fn bans_deleted_account(rows: &dyn View, action: &GroupAction) -> bool {
    let GroupAction::Remove { users, ban_until: Some(_) } = action else { return false };
    users.iter().any(|user| {
        ChatRows(rows).account(user).is_some_and(|account| account.state == AccountState::Deleted)
    })
}

/// Only a link with a row of its maker is marked, so nothing is written without
/// [`Rule::GroupLinkRights`].
fn note_leaver(tx: &mut Transaction<'_>, group: &GroupId) {
    let name = key(&[group.as_str()]);
    if MAKERS.get(tx, &name).is_some() {
        SEEN_BY_LEAVER.put(tx, &name, &());
    }
}

/// Ends those links of a group and its channels that a former member may know, so that leaving
/// before a removal or a ban saves none. Who has seen a link from before [`Rule::GroupLinkRights`]
/// is not known.
fn end_links_of_leavers(tx: &mut Transaction<'_>, group: &GroupId) {
    let channels = ChatRows(tx).channels(group);
    for id in channels.iter().chain([group]) {
        let name = key(&[id.as_str()]);
        if SEEN_BY_LEAVER.get(tx, &name).is_some() || MAKERS.get(tx, &name).is_none() {
            remove(tx, id);
        }
    }
}

/// Whether an action took the right to invite from a member who may have seen the link.
fn takes_right_of_reader(
    tx: &Transaction<'_>,
    group: &GroupId,
    action: &GroupAction,
    events: &[ChatEvent],
) -> bool {
    let is_for_members =
        || ChatRows(tx).group(group).is_some_and(|one| one.rules.invite == InviteRule::Members);
    let is_news = tx.level.has(Rule::GroupLinkRights) && !events.is_empty();
    match action {
        GroupAction::SetRules(_) | GroupAction::SetRole { role: Role::Member, .. } => {
            (is_news || !tx.level.has(Rule::GroupLinkRights)) && !is_for_members()
        }
        GroupAction::ChangeRules(change) | GroupAction::ChangeExtraRules { change, .. } => {
            is_news && change.invite.is_some() && !is_for_members()
        }
        GroupAction::Transfer { .. } => is_news && !is_for_members(),
        _ => false,
    }
}

fn is_active(rows: &dyn View, user: &UserId) -> bool {
    ChatRows(rows).account(user).is_some_and(|account| account.state == AccountState::Active)
}

fn check_inviter(rows: &dyn View, id: &GroupId, user: Option<&UserId>) -> Result<(), Reject> {
    let chat = ChatRows(rows);
    let not_found = || Reject::GroupNotFound { group: id.clone() };
    let group = chat.group(id).filter(|group| group.dismissed_at.is_none());
    let group = group.ok_or_else(not_found)?;
    let Some(user) = user else { return Ok(()) };

    let member = chat.member(&ConversationId::Group(id.clone()), user).ok_or_else(not_found)?;
    match group.rules.invite {
        InviteRule::Members => Ok(()),
        InviteRule::Admins if member.role >= Role::Admin => Ok(()),
        InviteRule::Admins => Err(Reject::NotPermitted),
        InviteRule::Nobody => Err(Reject::JoinClosed),
    }
}

pub(super) fn is_link_row(row: &[u8]) -> bool {
    row.starts_with(&LINKS.prefix())
}

/// Removes the links that the rows of a `later` backup lack, and returns their number.
pub(super) fn remove_ended(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let mut ended = GROUPS.list(tx, &[], usize::MAX);
    ended.retain(|group| {
        let name = key(&[group.as_str()]);
        LINKS.get(tx, &name) != LINKS.get(later, &name)
    });
    ended.iter().for_each(|group| remove(tx, group));
    ended.len()
}

pub(super) fn remove(tx: &mut Transaction<'_>, group: &GroupId) {
    let name = key(&[group.as_str()]);
    if let Some(link) = LINKS.get(tx, &name) {
        GROUPS.remove(tx, &key(&[&link.code]));
        LINKS.remove(tx, &name);
        endings::forget(tx, &Thing::GroupLink(group.clone()));
    }
    if SEEN_BY_LEAVER.get(tx, &name).is_some() {
        SEEN_BY_LEAVER.remove(tx, &name);
    }
    if let Some(maker) = MAKERS.get(tx, &name) {
        MAKERS.remove(tx, &name);
        if let Some(user) = maker {
            MADE_BY.remove(tx, &key(&[user.as_str(), group.as_str()]));
        }
    }
}
