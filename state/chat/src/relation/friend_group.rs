//! Friend groups of a user. Friend rows store group numbers; numbers of removed groups are ignored.

use proto::{
    im::{
        Reject, UserId,
        reject::{LimitKind, Part},
    },
    level::{Level, Rule},
};

use crate::{
    actor::VerifiedActor,
    check, key,
    model::{
        ChatReply, Entity,
        command::FriendGroupAction,
        limit::{FRIEND_GROUPS_MAX, LABEL_BYTES_MAX},
        relation::FriendGroups,
    },
    tx::Tx,
};

/// Applies an action to friend groups.
pub(crate) fn act(
    tx: &mut Tx<'_>,
    requester: &VerifiedActor,
    action: &FriendGroupAction,
) -> Result<ChatReply, Reject> {
    let user = requester.user()?;
    let before: FriendGroups = tx.read(&key::friend_groups(user)).unwrap_or_default();
    let mut groups = before.clone();
    let number = match action {
        FriendGroupAction::Create { name } => create(&mut groups, name, tx.level)?,
        FriendGroupAction::Rename { number, name } => {
            check::filled(Part::Name, name.len(), LABEL_BYTES_MAX)?;
            let place = groups.names.get_mut(number).ok_or(Reject::FriendGroupNotFound)?;
            place.clone_from(name);
            *number
        }
        FriendGroupAction::Remove { number } => {
            groups.names.remove(number).ok_or(Reject::FriendGroupNotFound)?;
            *number
        }
    };
    keep(tx, user, &before, &groups);
    Ok(ChatReply::FriendGroup(number))
}

fn create(groups: &mut FriendGroups, name: &str, level: Level) -> Result<u16, Reject> {
    check::filled(Part::Name, name.len(), LABEL_BYTES_MAX)?;
    let known = groups.names.iter().find(|(_, known)| *known == name);
    if let Some((number, _)) = known {
        return Ok(*number);
    }
    check::at_most(LimitKind::FriendGroups, groups.names.len() + 1, FRIEND_GROUPS_MAX)?;
    // On the wire, the number 0 looks like none.
    let number =
        if level.has(Rule::FriendGroupsFromOne) { groups.next.max(1) } else { groups.next };
    let full = Reject::TooMany { what: LimitKind::FriendGroups, limit: u16::MAX.into() };
    groups.next = number.checked_add(1).ok_or(full)?;
    groups.names.insert(number, name.into());
    Ok(number)
}

fn keep(tx: &mut Tx<'_>, user: &UserId, before: &FriendGroups, groups: &FriendGroups) {
    if before != groups {
        tx.put(key::friend_groups(user), groups);
        tx.changed(user, Entity::FriendGroups);
    }
}
