//! The index of a large group's members by the words of their names, cards and ids.
//!
//! A group gets it when a command finds it with more than [`UNINDEXED_MAX`] members, and keeps it.
//! Housekeeping adds those who are members already, also from before [`Rule::MemberIndex`]; until
//! then a search reads the members. A channel has none: its community's serves it.
//!
//! Each indexed member has a row with its words, filed by user. By those rows a new profile name
//! finds the groups to update, and a departure the words to remove.

pub(crate) mod words;

use alloc::vec::Vec;

use proto::{
    im::{ConversationId, GroupId, UserId},
    level::Rule,
};

use crate::{
    ChatRows,
    community::community_of,
    expiry::{self, ExpiryTask},
    key::{self, table},
    model::ChatEvent,
    scan::Scan,
    tx::Tx,
};

/// Most members of a group without an index. A search reads them all.
pub(crate) const UNINDEXED_MAX: u32 = 200;
/// About how many rows a member has in the index.
const ROWS_EACH: usize = 6;
/// The rows of a new name that its own command writes. Housekeeping writes the rest.
const RENAME_ROWS_MAX: usize = 20 * ROWS_EACH;

/// Begins the missing indexes of the large groups in which a command did something.
pub(crate) fn follow_events(tx: &mut Tx<'_>) {
    if !tx.level.has(Rule::MemberIndex) {
        return;
    }

    let groups = tx.events().iter().filter_map(|event| match event {
        ChatEvent::Message { conversation, .. } => conversation.group(),
        ChatEvent::Joined { group, .. } | ChatEvent::GroupChanged { group, .. } => Some(group),
        _ => None,
    });
    let is_large = |group: &&GroupId| {
        let head = tx.read(&key::head(&ConversationId::Group((*group).clone())));
        head.is_some_and(|head| head.members > UNINDEXED_MAX)
    };
    let large: Vec<GroupId> = groups.filter(is_large).cloned().collect();
    large.into_iter().for_each(|group| begin(tx, group));
}

fn begin(tx: &mut Tx<'_>, group: GroupId) {
    let group = community_of(tx, &group).unwrap_or(group);
    if !tx.has(&key::member_index(&group)) {
        tx.put(key::member_index(&group), &false);
        expiry::schedule(tx, tx.at, &ExpiryTask::IndexMembers { group, after: None });
    }
}

/// Indexes some members of a group, and schedules the rest. Returns how many rows that took.
pub(crate) fn build(
    tx: &mut Tx<'_>,
    group: &GroupId,
    after: Option<&UserId>,
    budget: usize,
) -> usize {
    // The group may have been dismissed and forgotten meanwhile.
    if !tx.has(&key::member_index(group)) {
        return 1;
    }

    let count = (budget / ROWS_EACH).max(1);
    let users = ChatRows(tx).members(&ConversationId::Group(group.clone()), after, count);
    users.iter().for_each(|user| update(tx, group, user));

    if users.len() == count {
        let task = ExpiryTask::IndexMembers { group: group.clone(), after: users.last().cloned() };
        expiry::schedule(tx, tx.at, &task);
    } else {
        tx.put(key::member_index(group), &true);
    }
    users.len() * ROWS_EACH
}

/// Has a group's index follow a user who came, left or got another card.
pub(crate) fn update(tx: &mut Tx<'_>, group: &GroupId, user: &UserId) {
    if !tx.level.has(Rule::MemberIndex) || !tx.has(&key::member_index(group)) {
        return;
    }

    let member = tx.read(&key::member(&ConversationId::Group(group.clone()), user));
    let name = || tx.read(&key::profile(user)).unwrap_or_default().name;
    let new = member.map(|member| words::of_member(user, &name(), &member.card));
    let row = key::member_words(user, group);
    let old = tx.read(&row);
    if new == old {
        return;
    }

    match &new {
        Some(words) => tx.put(row, words),
        None => tx.remove(row),
    }
    let old = old.unwrap_or_default();
    let new = new.unwrap_or_default();
    old.difference(&new).for_each(|word| tx.remove(key::member_by_word(group, word, user)));
    new.difference(&old).for_each(|word| tx.put(key::member_by_word(group, word, user), &()));
}

/// Has the indexes of a user's groups follow a new profile name.
pub(crate) fn on_renamed(tx: &mut Tx<'_>, user: &UserId) {
    if tx.level.has(Rule::MemberIndex) {
        rename(tx, user, None, RENAME_ROWS_MAX);
    }
}

/// Updates a user in some indexes, and schedules the rest. Returns how many rows that took.
pub(crate) fn rename(
    tx: &mut Tx<'_>,
    user: &UserId,
    after: Option<&GroupId>,
    budget: usize,
) -> usize {
    let count = (budget / ROWS_EACH).max(1);
    let prefix = key::of_user(table::MEMBER_WORDS, user);
    let from = key::after(&prefix, after.map(GroupId::as_str));
    let scan = Scan::new(tx, prefix).resume_at(Some(from));
    let groups = scan.keys(count, |rest| GroupId::try_from(rest.text()?).ok());
    groups.iter().for_each(|group| update(tx, group, user));

    if let Some(last) = groups.last().filter(|_| groups.len() == count) {
        let task = ExpiryTask::RenameMember { user: user.clone(), after: last.clone() };
        expiry::schedule(tx, tx.at, &task);
    }
    groups.len() * ROWS_EACH
}
