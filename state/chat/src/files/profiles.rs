//! Which files the profiles of users and groups hold, as avatars or in custom fields.

use alloc::{collections::BTreeSet, vec::Vec};

use proto::{
    im::{GroupId, UserId},
    store::View,
};
use state_machine::{Table, Transaction, key};

use super::{
    FileId, Files,
    named::{named_by_group, named_by_profile},
    readers, rows,
};
use crate::{
    ChatRows,
    domain::ChatChange,
    model::{
        ChatAction, ChatEvent,
        command::{AccountAction, GroupAction},
    },
};

/// By "user" or "group" and its id. A profile without files has no row.
const PROFILE_HOLDS: Table<BTreeSet<FileId>> = Table::of::<Files>(10);

/// Makes each profile that a command may have changed hold the files that it names now.
pub(super) fn follow(tx: &mut Transaction<'_>, change: &ChatChange) {
    match &change.command.action {
        ChatAction::Account {
            user,
            action:
                AccountAction::Create { .. }
                | AccountAction::UpdateProfile(_)
                | AccountAction::UpdateProfileKeeping { .. }
                | AccountAction::Delete,
        } => on_user(tx, user),
        ChatAction::ImportAccounts { accounts } => {
            accounts.iter().for_each(|account| on_user(tx, &account.user));
        }
        ChatAction::Group {
            group,
            action:
                GroupAction::Create(_)
                | GroupAction::CreateWithExtraRules { .. }
                | GroupAction::CreateChannel(_)
                | GroupAction::Update(_),
        } => {
            on_group(tx, group);
        }
        ChatAction::ImportChannels { channels } => {
            channels.iter().for_each(|old| on_group(tx, &old.channel));
        }
        ChatAction::ImportGroups { groups } => {
            groups.iter().for_each(|old| on_group(tx, &old.group));
        }
        _ => {}
    }

    // A group also ends without a command of its own, as when its last member leaves.
    for event in &change.events {
        if let ChatEvent::Dismissed { group } = event {
            on_group(tx, group);
        }
    }
}

/// Whether a user's profile holds a file.
pub(super) fn user_holds(rows: &dyn View, user: &str, id: FileId) -> bool {
    PROFILE_HOLDS.get(rows, &key(&["user", user])).is_some_and(|held| held.contains(&id))
}

/// Whether a group's profile holds a file.
pub(super) fn group_holds(rows: &dyn View, group: &str, id: FileId) -> bool {
    PROFILE_HOLDS.get(rows, &key(&["group", group])).is_some_and(|held| held.contains(&id))
}

fn on_user(tx: &mut Transaction<'_>, user: &UserId) {
    let profile = ChatRows(tx).profile(user).unwrap_or_default();
    hold_only(tx, &key(&["user", user.as_str()]), named_by_profile(&profile));
}

fn on_group(tx: &mut Transaction<'_>, group: &GroupId) {
    let info = ChatRows(tx).group(group).map(|group| group.info).unwrap_or_default();
    hold_only(tx, &key(&["group", group.as_str()]), named_by_group(&info));
}

/// Holds those of the `named` files that exist, and releases all others of the profile.
fn hold_only(tx: &mut Transaction<'_>, key: &[u8], named: BTreeSet<FileId>) {
    let before = PROFILE_HOLDS.get(tx, key).unwrap_or_default();
    let files: Vec<_> = named.into_iter().filter_map(|id| rows::get(tx, id)).collect();
    let held: BTreeSet<FileId> = files.iter().map(|file| file.id).collect();
    if held == before {
        return;
    }

    for file in files.iter().filter(|file| !before.contains(&file.id)) {
        rows::add_reference(tx, file);
        readers::set_in_profile(tx, file.id, key, true);
    }
    for id in before.difference(&held) {
        rows::remove_reference(tx, *id);
        readers::set_in_profile(tx, *id, key, false);
    }

    PROFILE_HOLDS.put_or_remove(tx, key, &held);
}

/// Enters a page of profiles in the index of `readers`, and returns where the next page begins.
pub(super) fn index_page(tx: &mut Transaction<'_>, from: &[u8]) -> Option<Vec<u8>> {
    PROFILE_HOLDS.visit_page(tx, from, |tx, profile, files| {
        files.into_iter().for_each(|id| readers::set_in_profile(tx, id, profile, true));
    })
}
