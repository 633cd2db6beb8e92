//! Import of groups and their members. It is history, so no system messages are posted.

use alloc::{collections::BTreeSet, string::String, vec::Vec};

use proto::{
    im::{
        ConversationId, GroupId, NewMember, Reject, Role, Sequence, UserId,
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};

use super::{GroupContext, channel, create, history_start, join};
use crate::{
    actor::VerifiedActor,
    check,
    community::{channels_of, community_of},
    key,
    model::{
        ChatEvent, ChatReply, Group, Member,
        command::{OldChannel, OldGroup},
        event::ImportResult,
        group::Channel,
        limit::{ADMINS_MAX, IMPORT_MAX, LABEL_BYTES_MAX},
    },
    tx::Tx,
};

/// Makes a group as it was, unless there is one of that id.
pub(crate) fn import_group(tx: &mut Tx<'_>, old: &OldGroup) -> Result<ImportResult, Reject> {
    if let Some(group) = tx.read(&key::group(&old.group)) {
        if group.dismissed_at.is_some() && tx.level.has(Rule::ImportRefusesUsedIds) {
            return Err(Reject::GroupExists { group: old.group.clone() });
        }
        let is_repeated =
            tx.level.has(Rule::ResumedGroupImport) && is_unused_import(tx, &group, old);
        return if is_repeated {
            complete(tx, &old.group, &old.new.members)
        } else {
            Ok(ImportResult::Exists)
        };
    }
    let actor = VerifiedActor::backend_for(tx, &old.owner)?;
    let created_at = tx.past(old.created_at);
    // The time of the owner's membership and of the announcement.
    let owned_since = if tx.level.has(Rule::ImportBackdates) { created_at } else { tx.at };
    let mut open = create::create_with_owner(tx, &actor, &old.group, &old.new, owned_since)?;
    open.group.created_at = created_at;
    open.head.said_at = created_at;
    let failed = admit_first_members(tx, &mut open, &old.new.members);
    open.save(tx);
    if tx.level.has(Rule::ResumedGroupImport) {
        tx.put(key::imported_up_to(&old.group), &Sequence(0));
    }
    Ok(if failed.is_empty() { ImportResult::Created } else { ImportResult::Without { failed } })
}

/// Makes a channel as it was, unless its community has one of that id. An open channel gets about
/// `budget` rows of its members at once, and the rest by housekeeping.
pub(crate) fn import_channel(
    tx: &mut Tx<'_>,
    old: &OldChannel,
    budget: usize,
) -> Result<ImportResult, Reject> {
    let OldChannel { channel: id, new, created_at } = old;
    let backend = VerifiedActor::backend();
    let community = channel::open_community(tx, &backend, &new.community)?;
    if tx.has(&key::group(id)) {
        // The messages of a private channel must not be imported into an open one.
        let is_same = |channel: Channel| {
            channel.community == new.community && channel.is_private == new.is_private
        };
        if !tx.read(&key::channel(id)).is_some_and(is_same) {
            return Err(Reject::GroupExists { group: id.clone() });
        }
        let is_unused = has_only_imports(tx, id);
        return if is_unused { complete(tx, id, &new.members) } else { Ok(ImportResult::Exists) };
    }
    channel::check_room(tx, community.id)?;

    let owner = channel::as_owner(tx, &community)?;
    let created_at = tx.past(*created_at);
    let mut open = channel::create_empty(tx, &owner, &community, id, new, created_at)?;
    open.head.said_at = created_at;
    let failed = admit_first_members(tx, &mut open, &new.members);
    open.save(tx);
    tx.put(key::imported_up_to(id), &Sequence(0));

    if !new.is_private {
        channel::fill(tx, id, None, budget);
    }
    Ok(if failed.is_empty() { ImportResult::Created } else { ImportResult::Without { failed } })
}

/// Whether a group was made by this row, and has since got only imported messages and no channel,
/// and has lost no member.
fn is_unused_import(tx: &Tx<'_>, group: &Group, old: &OldGroup) -> bool {
    let is_same = group.key == old.new.key
        && group.owner.as_ref() == Some(&old.owner)
        && (old.created_at == LogTime(0) || old.created_at == group.created_at);
    is_same && has_only_imports(tx, &old.group) && channels_of(tx, &old.group).is_empty()
}

/// Whether a group was imported, has only imported messages, and has lost no member.
fn has_only_imports(tx: &Tx<'_>, id: &GroupId) -> bool {
    let conversation = ConversationId::Group(id.clone());
    let last = tx.read(&key::head(&conversation)).map(|head| head.head).unwrap_or_default();
    tx.read(&key::imported_up_to(id)) == Some(last)
}

/// Notes that the messages after `before`, up to `last`, are imported ones.
pub(crate) fn on_history_imported(
    tx: &mut Tx<'_>,
    group: &GroupId,
    before: Sequence,
    last: Sequence,
) {
    if tx.read(&key::imported_up_to(group)) == Some(before) {
        tx.put(key::imported_up_to(group), &last);
    }
}

/// From now on, a repeated import of the group adds nobody.
pub(super) fn close(tx: &mut Tx<'_>, group: &GroupId) {
    if tx.level.has(Rule::ResumedGroupImport) && tx.has(&key::imported_up_to(group)) {
        tx.remove(key::imported_up_to(group));
    }
}

/// Adds the members that an earlier import of the group could not.
fn complete(
    tx: &mut Tx<'_>,
    id: &GroupId,
    members: &BTreeSet<UserId>,
) -> Result<ImportResult, Reject> {
    let actor = VerifiedActor::backend();
    let mut open = GroupContext::new(tx, &actor, id)?;
    // They see all messages, as they would have if the first import had added them.
    let open_history = core::mem::replace(&mut open.group.rules.open_history, true);
    let failed = admit_first_members(tx, &mut open, members);
    open.group.rules.open_history = open_history;
    open.save(tx);
    Ok(if failed.is_empty() {
        ImportResult::Exists
    } else {
        ImportResult::ExistsWithout { failed }
    })
}

/// Returns those who could not be added.
fn admit_first_members(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    users: &BTreeSet<UserId>,
) -> Vec<(UserId, Reject)> {
    let new = |user| NewMember {
        user,
        role: Role::Member,
        card: String::new(),
        joined_at: open.group.created_at,
        muted_until: LogTime(0),
    };
    let members: Vec<NewMember> = users.iter().cloned().map(new).collect();
    let outcomes = admit(tx, open, &members);
    let failed = members.into_iter().zip(outcomes).filter_map(|(new, outcome)| match outcome {
        ImportResult::Refused(reject) => Some((new.user, reject)),
        _ => None,
    });
    failed.collect()
}

/// Brings members in as they were.
pub(crate) fn members(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    members: &[NewMember],
) -> Result<ChatReply, Reject> {
    open.actor.backend_only()?;
    check::within(Part::List, members.len(), IMPORT_MAX)?;

    let outcomes = admit(tx, open, members);
    for (new, outcome) in members.iter().zip(&outcomes) {
        if *outcome == ImportResult::Created && new.joined_at > LogTime(0) {
            let since = tx.past(new.joined_at);
            history_start::set(tx, open, &new.user, since);
        }
    }
    Ok(ChatReply::Imported(outcomes))
}

fn admit(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, members: &[NewMember]) -> Vec<ImportResult> {
    let mut came = Vec::new();
    let mut outcomes = Vec::with_capacity(members.len());
    for new in members {
        outcomes.push(match admit_one(tx, open, new) {
            Ok(()) => {
                came.push(new.user.clone());
                ImportResult::Created
            }
            Err(Reject::AlreadyMember { .. }) => ImportResult::Exists,
            Err(reject) => ImportResult::Refused(reject),
        });
    }
    if !came.is_empty() {
        open.head.version += 1;
        open.head.at = tx.at;
        tx.emit(ChatEvent::Joined { group: open.id.clone(), users: came });
    }
    outcomes
}

fn admit_one(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, new: &NewMember) -> Result<(), Reject> {
    join::check_invited(tx, open, &new.user)?;
    check::within(Part::Name, new.card.len(), LABEL_BYTES_MAX)?;
    check_follows_community(tx, open.id, new)?;
    match new.role {
        Role::Member => {}
        Role::Admin if !open.is_ruled_by_owner(tx) => return Err(Reject::KindForbids),
        Role::Admin => check::room(LimitKind::Admins, open.head.admins, ADMINS_MAX)?,
        Role::Owner => return Err(Reject::NotPermitted),
    }
    let opens = open.group.rules.open_history;
    let member = Member {
        role: new.role,
        joined_at: tx.past(new.joined_at),
        visible_from: if opens { Sequence(1) } else { open.head.head.next() },
        read: open.head.head,
        read_counted: open.head.counted,
        delivered: open.head.head,
        muted_until: new.muted_until,
        card: new.card.clone(),
        ..Member::default()
    };
    join::remove_request(tx, open, &new.user);
    if new.role == Role::Admin {
        open.head.admins += 1;
    }
    join::write_member(tx, open, &new.user, &member);
    Ok(())
}

/// Refuses a role, card or mute for a channel that its community would overwrite.
fn check_follows_community(tx: &Tx<'_>, id: &GroupId, new: &NewMember) -> Result<(), Reject> {
    let Some(community) = community_of(tx, id) else { return Ok(()) };
    let row = key::member(&ConversationId::Group(community.clone()), &new.user);
    let original = tx.read(&row).unwrap_or_default();
    let agrees = (new.role == Role::Member || new.role == original.role)
        && (new.card.is_empty() || new.card == original.card)
        && (new.muted_until <= tx.at || new.muted_until == original.muted_until);
    if agrees { Ok(()) } else { Err(Reject::FollowsCommunity { community }) }
}
