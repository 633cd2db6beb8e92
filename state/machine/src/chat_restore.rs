//! Repeats in an older backup what chat has withdrawn since. `state_chat::restore` finds it.

use alloc::{format, string::String, vec::Vec};
use core::slice;

use proto::{
    im::{
        Actor, ChatAction, ChatCommand, ConversationId, UserId,
        command::{AccountAction, GroupAction, RelationAction},
    },
    store::View,
};
use state_chat::{ChatRows, restore};

use crate::{
    Domain as _, Transaction, application_table::ApplicationTable, chat::Chat, restore::report,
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

/// Names each withdrawal that a group refuses, such as the removal of an owner without a successor.
pub(crate) fn repeat_in_groups(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
    let now = tx.at;
    let mut groups = restore::lasting_groups(later);
    // Communities come first, since their channels follow them.
    groups.sort_by_cached_key(|group| ChatRows(&*tx).channels(group).is_empty());

    let mut count = 0;
    let mut refused = Vec::new();
    for group in groups {
        let actions = restore::group_withdrawals(tx, later, &group, now);
        if actions.is_empty() {
            continue;
        }

        let wanted = actions.len();
        let conversation = ConversationId::Group(group.clone());
        for (user, action) in actions {
            // A group that loses its last member is deleted with its messages.
            if ChatRows(&*tx).members(&conversation, None, 2) != slice::from_ref(&user) {
                apply(tx, None, ChatAction::Group { group: group.clone(), action });
            }
        }

        let left = restore::group_withdrawals(tx, later, &group, now);
        count += wanted.saturating_sub(left.len());
        refused.extend(left.iter().map(|(user, action)| {
            format!("not repeated: the {} of {user} in the group {group}", name_of(action))
        }));
    }
    [report("removals, bans, demotions and mutes in groups are kept", count), refused].concat()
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
