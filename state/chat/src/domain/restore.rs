//! Repeats in an older backup what chat has withdrawn since. `crate::restore` finds it.

use alloc::{format, string::String, vec::Vec};
use core::slice;

use proto::{
    im::{ConversationId, GroupId, UserId},
    level::Rule,
    store::View,
};
use state_machine::{
    Domain as _, Transaction, application_table::ApplicationTable, restore::report,
};

use crate::{
    ChatRows,
    domain::{Chat, follow_housekeeping},
    model::{
        Actor, ChatAction, ChatCommand,
        command::{AccountAction, GroupAction, RelationAction},
    },
    restore,
};

pub(crate) fn repeat_for_accounts(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
    // The accounts of a deleted application rest with it, so that one resume brings all back.
    let applications = ApplicationTable::read(later);
    let mut accounts = restore::accounts(later);
    accounts.retain(|(user, _)| !applications.is_deleted(user.as_str()));

    let mut disabled = 0_usize;
    let mut logged_out = 0_usize;
    for (user, account) in accounts {
        let actions = restore::withdrawals(tx, later, &user, &account);
        match actions.first() {
            None => continue,
            Some(AccountAction::SetState { .. }) => disabled += 1,
            Some(_) => logged_out += 1,
        }
        for action in actions {
            apply(tx, None, ChatAction::Account { user: user.clone(), action });
        }
        restore::raise_epoch(tx.rows, &user, account.epoch, tx.batch);
    }

    let mut changes = report("accounts that were disabled or deleted are disabled", disabled);
    changes.extend(report("accounts keep their later logouts and passwords", logged_out));
    changes
}

/// Names each withdrawal that a group refuses, such as a transfer to somebody who is no member.
pub(crate) fn repeat_in_groups(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
    let now = tx.at;
    let mut groups = restore::lasting_groups(later);
    sort_communities_first(tx, &mut groups);

    let mut count = 0;
    let mut lines = Vec::new();
    for group in groups {
        let actions = restore::group_withdrawals(tx, later, &group, now);
        if actions.is_empty() {
            continue;
        }

        let wanted = actions.len();
        apply_in_group(tx, &group, actions);
        lines.extend(force_removals(tx, later, &group));

        let left = restore::group_withdrawals(tx, later, &group, now);
        count += wanted.saturating_sub(left.len());
        lines.extend(left.iter().map(|(user, action)| {
            format!("not repeated: the {} of {user} in the group {group}", name_of(action))
        }));
    }

    lines.extend(close_doubtful_groups(tx, later));
    [report("removals, bans, demotions and mutes in groups are kept", count), lines].concat()
}

/// Channels follow their communities.
fn sort_communities_first(rows: &dyn View, groups: &mut [GroupId]) {
    groups.sort_by_cached_key(|group| ChatRows(rows).channels(group).is_empty());
}

fn apply_in_group(tx: &mut Transaction<'_>, group: &GroupId, actions: Vec<(UserId, GroupAction)>) {
    let conversation = ConversationId::Group(group.clone());
    for (user, action) in actions {
        // A group that loses its last member by a command is deleted with its messages.
        if ChatRows(&*tx).members(&conversation, None, 2) != slice::from_ref(&user) {
            apply(tx, None, ChatAction::Group { group: group.clone(), action });
        }
    }
}

/// Takes out whom no command removes: the last member, and an owner without a successor.
fn force_removals(tx: &mut Transaction<'_>, later: &dyn View, group: &GroupId) -> Option<String> {
    let mut refused = restore::group_withdrawals(tx, later, group, tx.at);
    refused.retain(|(_, action)| matches!(action, GroupAction::Remove { .. }));
    let evicted = evict(tx, group, Some(refused.into_iter().map(|(user, _)| user).collect()));
    if evicted.is_empty() {
        return None;
    }

    // They could not be banned while they were members.
    let bans = restore::group_withdrawals(tx, later, group, tx.at);
    apply_in_group(tx, group, bans);
    Some(format!("the group {group} has no owner after the removal of {}", names(&evicted)))
}

/// Empties the groups whose withdrawals have gone with their dismissal.
fn close_doubtful_groups(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
    // The groups of a deleted application rest with it, so that one resume brings all back.
    let applications = ApplicationTable::read(later);
    let mut groups = restore::doubtful_groups(tx.rows, later, tx.level);
    groups.retain(|group| !applications.is_deleted(group.as_str()));
    sort_communities_first(tx, &mut groups);

    let mut lines = Vec::new();
    for group in groups {
        let rosters = restore::rosters(tx, &group);
        let evicted = evict(tx, &group, None);
        if !evicted.is_empty() {
            lines.push(format!(
                "the group {group} was dismissed, and somebody may have lost a right in it before. It is closed, and its members are taken out: {}",
                evicted.len()
            ));
            tx.closed_groups.extend(rosters);
        }
    }
    lines
}

/// [`restore::evict`], with all that follows from it in other domains.
fn evict(tx: &mut Transaction<'_>, group: &GroupId, users: Option<Vec<UserId>>) -> Vec<UserId> {
    let (evicted, events) = restore::evict(tx.rows, tx.at, tx.level, (group, users), tx.batch);
    if tx.level.has(Rule::ChatFollowers) {
        follow_housekeeping(tx, &events);
    }
    evicted
}

fn names(users: &[UserId]) -> String {
    Vec::from_iter(users.iter().map(UserId::as_str)).join(", ")
}

pub(crate) fn repeat_blocks(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
    let mut count = 0;
    let mut refused = Vec::new();
    for (owner, peer) in restore::blocks(tx, later) {
        let block = ChatAction::Relation { peer: peer.clone(), action: RelationAction::Block };
        if apply(tx, Some(owner.clone()), block) {
            count += 1;
        } else {
            refused.push(format!("not repeated: the block of {peer} by {owner}"));
        }
    }
    [report("later blocks between users are kept", count), refused].concat()
}

/// Applies an action of the back end, in the name of `user`. Returns whether it was accepted.
fn apply(tx: &mut Transaction<'_>, user: Option<UserId>, action: ChatAction) -> bool {
    Chat::apply(tx, ChatCommand { actor: Actor::Backend { user }, action }).is_ok()
}

const fn name_of(action: &GroupAction) -> &'static str {
    match action {
        GroupAction::Remove { .. } => "removal",
        GroupAction::Ban { .. } => "ban",
        GroupAction::Mute { .. } => "mute",
        _ => "demotion",
    }
}
