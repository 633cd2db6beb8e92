//! Who gets a link to a file, and when the links end that were handed out
//! (`Rule::FilesFollowMessages`).
//!
//! Once a user's file has been in a message, knowing its id gives no access: a user must see a
//! message that holds it. A link is the same for all readers, so it cannot end for some of them.
//! When a message goes, the file's links therefore get a new *generation*. Its other messages are
//! then revised, so that devices fetch them with new links: an image element renews none.
//!
//! A file that has never been in a message opens by its id, which only its owner can have given
//! out, for example in a live chat. So do avatars, and the files without an owner, such as a back
//! end's stickers.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::ToString as _,
    vec::Vec,
};

use proto::{
    im::{ConversationId, Sequence, UserId},
    level::{Level, Rule},
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, key};

use super::{File, FileId, Files, profiles, references, rows};
use crate::{ChatRows, domain};

/// The most messages of one file that are read or revised. A file with more is *widespread*.
const MESSAGES_MAX: usize = 100;
/// The most files whose messages one command revises.
const REFRESHED_FILES_MAX: usize = 10;

/// By file, conversation and sequence number: the messages that hold a file.
const IN_MESSAGES: Table<(ConversationId, Sequence)> = Table::of::<Files>(12);
/// By file and profile: the profiles that hold a file.
const IN_PROFILES: Table<()> = Table::of::<Files>(13);
/// By file: the generation of its links. Only a user's file that has been in a message has a row.
const GENERATIONS: Table<u32> = Table::of::<Files>(14);
/// One row: how much of what was held before the rule is in the tables above.
const BACKFILL: Table<Backfill> = Table::of::<Files>(15);
/// By file: those whose links have ended, and whose other messages are still to be revised.
const REFRESHES: Table<FileId> = Table::of::<Files>(16);

/// The key of the next row to be indexed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Backfill {
    Messages(Vec<u8>),
    Profiles(Vec<u8>),
    Done,
}

/// Whether a user may get links to a file by its id.
#[must_use]
pub fn may_read(rows: &dyn View, user: &UserId, file: &File) -> bool {
    // An export has no owner either. Only its own link opens it, which can end with a login.
    let Some(owner) = &file.owner else { return rows::is_listed(rows, file) };

    let was_sent = GENERATIONS.get(rows, &file.id.0).is_some();
    !was_sent || owner == user || is_in_profile(rows, file.id) || may_forward(rows, user, file.id)
}

/// Whether a user sees a message that holds a user's file, or the index cannot tell yet.
pub(super) fn may_forward(rows: &dyn View, user: &UserId, id: FileId) -> bool {
    if !is_backfilled(rows) {
        return true;
    }

    let chat = ChatRows(rows);
    let is_visible = |(conversation, seq): (ConversationId, Sequence)| {
        chat.member(&conversation, user).is_some_and(|member| member.visible_from <= seq)
    };
    let messages = IN_MESSAGES.list(rows, &id.0, MESSAGES_MAX + 1);
    let is_widespread = messages.len() > MESSAGES_MAX;
    if messages.into_iter().any(is_visible) {
        return true;
    }
    let newest_in = |conversation: ConversationId| {
        IN_MESSAGES.last(rows, &in_conversation(id, &conversation), None)
    };
    is_widespread && chat.conversations(user).into_iter().filter_map(newest_in).any(is_visible)
}

/// How often the links to a file have been ended. A link is signed with this number.
#[must_use]
pub fn link_generation(rows: &dyn View, id: FileId) -> u32 {
    GENERATIONS.get(rows, &id.0).unwrap_or(0)
}

/// Notes that a message holds a file.
pub(super) fn add_message(
    tx: &mut Transaction<'_>,
    id: FileId,
    conversation: &ConversationId,
    seq: Sequence,
) {
    if !tx.level.has(Rule::FilesFollowMessages) || !is_of_user(tx, id) {
        return;
    }
    IN_MESSAGES.put(tx, &in_message(id, conversation, seq), &(conversation.clone(), seq));
    if GENERATIONS.get(tx, &id.0).is_none() {
        GENERATIONS.put(tx, &id.0, &0);
    }
}

/// Notes that a message has let go of a file.
pub(super) fn remove_message(
    tx: &mut Transaction<'_>,
    id: FileId,
    conversation: &ConversationId,
    seq: Sequence,
) {
    if tx.level.has(Rule::FilesFollowMessages) {
        IN_MESSAGES.remove(tx, &in_message(id, conversation, seq));
    }
}

/// Notes whether the profile with the key `profile` holds a file.
pub(super) fn set_in_profile(tx: &mut Transaction<'_>, id: FileId, profile: &[u8], is_held: bool) {
    if !tx.level.has(Rule::FilesFollowMessages) {
        return;
    }
    let row = [id.0.as_slice(), profile].concat();
    if is_held {
        IN_PROFILES.put(tx, &row, &());
    } else {
        IN_PROFILES.remove(tx, &row);
    }
}

/// Ends the links to the files of a message that is gone. Those of an avatar stay, since everybody
/// would get a new one. So do those of a widespread file: some message with it goes all the time,
/// and each would revise all the others.
pub(super) fn end_links(tx: &mut Transaction<'_>, files: &[FileId]) {
    if !tx.level.has(Rule::FilesFollowMessages) {
        return;
    }
    for id in files {
        if !is_of_user(tx, *id) || is_in_profile(tx, *id) {
            continue;
        }
        let others = IN_MESSAGES.list(tx, &id.0, MESSAGES_MAX + 1).len();
        if others > MESSAGES_MAX {
            continue;
        }

        let next = link_generation(tx, *id).saturating_add(1);
        GENERATIONS.put(tx, &id.0, &next);
        if others > 0 {
            REFRESHES.put(tx, &id.0, id);
            tx.wake_leader();
        }
    }
}

/// Revises the messages of some files whose links have ended. It waits for the queued releases,
/// whose messages are gone already.
pub(super) fn refresh(tx: &mut Transaction<'_>) {
    if references::is_due(tx) {
        return;
    }

    let mut stale: BTreeMap<ConversationId, BTreeSet<Sequence>> = BTreeMap::new();
    for id in REFRESHES.list(tx, &[], REFRESHED_FILES_MAX) {
        REFRESHES.remove(tx, &id.0);
        for (conversation, seq) in IN_MESSAGES.list(tx, &id.0, MESSAGES_MAX) {
            stale.entry(conversation).or_default().insert(seq);
        }
        tx.wake_leader();
    }
    for (conversation, seqs) in stale {
        domain::refresh_messages(tx, &conversation, &Vec::from_iter(seqs));
    }
}

/// Removes the row of a file that is deleted. Its holders remove theirs when they let go.
pub(super) fn forget(tx: &mut Transaction<'_>, id: FileId) {
    if tx.level.has(Rule::FilesFollowMessages) {
        GENERATIONS.remove(tx, &id.0);
    }
}

/// Spares the backfill in a cluster that is about to get its first file.
pub(super) fn before_create(tx: &mut Transaction<'_>) {
    if tx.level.has(Rule::FilesFollowMessages) && !rows::is_used(tx) {
        BACKFILL.put(tx, &[], &Backfill::Done);
    }
}

/// Whether [`backfill`] or [`refresh`] has work.
pub(super) fn is_due(rows: &dyn View, level: Level) -> bool {
    needs_backfill(rows, level) || !REFRESHES.list(rows, &[], 1).is_empty()
}

fn needs_backfill(rows: &dyn View, level: Level) -> bool {
    level.has(Rule::FilesFollowMessages) && rows::is_used(rows) && !is_backfilled(rows)
}

/// Indexes one page of the messages and profiles that held files before the rule.
pub(super) fn backfill(tx: &mut Transaction<'_>) {
    if !needs_backfill(tx, tx.level) {
        return;
    }
    let next = match BACKFILL.get(tx, &[]).unwrap_or(Backfill::Messages(Vec::new())) {
        Backfill::Messages(from) => references::index_page(tx, &from)
            .map_or(Backfill::Profiles(Vec::new()), Backfill::Messages),
        Backfill::Profiles(from) => {
            profiles::index_page(tx, &from).map_or(Backfill::Done, Backfill::Profiles)
        }
        Backfill::Done => return,
    };
    BACKFILL.put(tx, &[], &next);
    tx.wake_leader();
}

/// Until then, a file's readers may be missing from the index.
fn is_backfilled(rows: &dyn View) -> bool {
    BACKFILL.get(rows, &[]) == Some(Backfill::Done)
}

fn is_of_user(rows: &dyn View, id: FileId) -> bool {
    rows::get(rows, id).is_some_and(|file| file.owner.is_some())
}

fn is_in_profile(rows: &dyn View, id: FileId) -> bool {
    !IN_PROFILES.list(rows, &id.0, 1).is_empty()
}

fn in_conversation(id: FileId, conversation: &ConversationId) -> Vec<u8> {
    [id.0.as_slice(), &key(&[&conversation.to_string()])].concat()
}

fn in_message(id: FileId, conversation: &ConversationId, seq: Sequence) -> Vec<u8> {
    [in_conversation(id, conversation).as_slice(), &seq.0.to_be_bytes()].concat()
}
