//! Which message holds which files.
//!
//! A message holds the files of its earlier forms too, because its edit history shows them. What
//! ends many messages at once is queued, and worked off by `Command::Expire`.

use alloc::{collections::BTreeSet, string::ToString as _, vec::Vec};

use proto::{
    im::{ConversationId, Sequence, UserId, account::AccountState},
    level::{Level, Rule},
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, key};

use super::{Address, File, FileId, Files, Thumbnail, evidence, readers, rows, scan};
use crate::{
    domain::ChatChange,
    model::{
        Answer, Body, ChatAction, ChatEvent, ChatReply, Content, Message, MessageOptions, Query,
        QueryKind,
        command::{HistoryRow, ImportedMessage},
        event::ImportResult,
        message::RemovalReason,
    },
};

/// Files that one message holds in all its forms: more than the ids that fit into any one form.
const FILES_PER_MESSAGE_MAX: usize = 2_000;

/// By conversation and sequence number.
const HOLDS: Table<Hold> = Table::of::<Files>(7);
/// By sender, conversation and sequence number: keys of `HOLDS`.
const SENT: Table<Vec<u8>> = Table::of::<Files>(8);
/// By [`Release::key`].
const RELEASES: Table<Release> = Table::of::<Files>(9);

/// A message with files.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Hold {
    conversation: ConversationId,
    seq: Sequence,
    sender: UserId,
    /// At most [`FILES_PER_MESSAGE_MAX`].
    files: Vec<FileId>,
}

/// Messages that are to let go of their files.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Release {
    /// Those of a conversation before this one.
    Before(ConversationId, Sequence),
    /// Those of a deleted account. The messages themselves stay with their readers.
    SentBy(UserId),
}

impl Release {
    fn key(&self) -> Vec<u8> {
        match self {
            Self::Before(conversation, _) => key(&["before", &conversation.to_string()]),
            Self::SentBy(user) => key(&["sent by", user.as_str()]),
        }
    }

    /// The first message that it concerns.
    fn next(&self, rows: &dyn View) -> Option<Hold> {
        match self {
            Self::Before(conversation, first) => {
                let oldest = HOLDS.list(rows, &key(&[&conversation.to_string()]), 1).pop();
                oldest.filter(|hold| hold.seq < *first)
            }
            Self::SentBy(user) => {
                HOLDS.get(rows, &SENT.list(rows, &key(&[user.as_str()]), 1).pop()?)
            }
        }
    }
}

/// A message without files reads and writes no row here.
pub(super) fn follow(tx: &mut Transaction<'_>, change: &ChatChange) {
    for event in &change.events {
        match event {
            ChatEvent::Message { conversation, message }
            | ChatEvent::MessageChanged { conversation, message } => {
                on_message(tx, conversation, message);
            }
            ChatEvent::Trimmed { conversation, first } => {
                queue(tx, &Release::Before(conversation.clone(), *first));
            }
            ChatEvent::Dismissed { group } => {
                let conversation = ConversationId::Group(group.clone());
                queue(tx, &Release::Before(conversation, Sequence(u64::MAX)));
            }
            ChatEvent::AccountChanged { user, state: AccountState::Deleted, .. } => {
                queue(tx, &Release::SentBy(user.clone()));
            }
            _ => {}
        }
    }
    match (&change.command.action, &change.reply) {
        (ChatAction::ImportMessages { conversation, messages }, ChatReply::Imported(results)) => {
            on_import(tx, conversation, messages, results);
        }
        (ChatAction::ImportHistory { conversation, rows }, ChatReply::Imported(results)) => {
            on_history_import(tx, conversation, rows, results);
        }
        _ => {}
    }
}

/// Whether [`release_queued`] has work.
pub(super) fn is_due(rows: &dyn View) -> bool {
    !RELEASES.list(rows, &[], 1).is_empty()
}

/// Releases the files of at most `limit` messages, and of fewer if they hold many.
pub(super) fn release_queued(tx: &mut Transaction<'_>, limit: usize) {
    let mut released_files = 0;
    for _ in 0..limit {
        let Some(queued) = RELEASES.list(tx, &[], 1).pop() else { return };
        match queued.next(tx) {
            Some(hold) => {
                release(tx, &hold);
                if matches!(queued, Release::Before(..)) {
                    readers::end_links(tx, &hold.files);
                }
                released_files += hold.files.len();
            }
            None => RELEASES.remove(tx, &queued.key()),
        }
        if tx.level.has(Rule::FilesHeldAnywhere) && released_files >= FILES_PER_MESSAGE_MAX {
            break;
        }
    }
    tx.wake_leader();
}

fn on_message(tx: &mut Transaction<'_>, conversation: &ConversationId, message: &Message) {
    let Some(sender) = &message.sender else { return };
    match &message.body {
        Body::Content(content) => {
            let named = named_by(tx.level, content, &message.options);
            hold(tx, conversation, message.seq, sender, named);
        }
        Body::Gone { how, by, .. } => {
            let Some(hold) = HOLDS.get(tx, &hold_key(conversation, message.seq)) else { return };
            release(tx, &hold);
            readers::end_links(tx, &hold.files);

            let is_moderated = *how != RemovalReason::Expired && by.as_ref() != Some(sender);
            if is_moderated && tx.level.has(Rule::ModeratedFilesGo) {
                delete_unheld(tx, &hold);
            }
        }
    }
}

/// Deletes the sender's files that a moderator removed. Else their owner could send them again for
/// a day. Those of others stay, since a reader can forward a file to a new group, and moderate it.
fn delete_unheld(tx: &mut Transaction<'_>, hold: &Hold) {
    let is_due = |file: &File| file.references == 0 && file.owner.as_ref() == Some(&hold.sender);
    for id in &hold.files {
        if let Some(file) = rows::get(tx, *id).filter(is_due) {
            evidence::discard(tx, &file);
        }
    }
}

/// Imported messages have no events.
fn on_import(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    messages: &[ImportedMessage],
    results: &[ImportResult],
) {
    for (message, result) in messages.iter().zip(results) {
        if let ImportResult::Placed { seq, known: false } = result {
            let named = named_by(tx.level, &message.content, &message.options);
            hold(tx, conversation, *seq, &message.sender, named);
        }
    }
}

fn on_history_import(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    rows: &[HistoryRow],
    results: &[ImportResult],
) {
    for (row, result) in rows.iter().zip(results) {
        if let HistoryRow::Message(message, extras) = row
            && let ImportResult::Placed { seq, known: false } = result
        {
            let earlier = extras.earlier_forms.iter().map(|form| &form.content);
            for content in [&message.content].into_iter().chain(earlier) {
                let named = named_by(tx.level, content, &message.options);
                hold(tx, conversation, *seq, &message.sender, named);
            }
        }
    }
}

fn hold(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    seq: Sequence,
    sender: &UserId,
    named: Vec<FileId>,
) {
    let files: Vec<_> = named.into_iter().filter_map(|id| rows::get(tx, id)).collect();
    if files.is_empty() {
        return;
    }

    let key = hold_key(conversation, seq);
    let mut hold = match HOLDS.get(tx, &key) {
        Some(hold) => hold,
        // A reaction must not make a released message hold its file again.
        None if is_deleted(tx, sender) => return,
        None => Hold {
            conversation: conversation.clone(),
            seq,
            sender: sender.clone(),
            files: Vec::new(),
        },
    };

    let mut held: BTreeSet<FileId> = hold.files.iter().copied().collect();
    let count_before = hold.files.len();
    for file in files {
        if hold.files.len() < FILES_PER_MESSAGE_MAX && held.insert(file.id) {
            hold.files.push(file.id);
            rows::add_reference(tx, &file);
            readers::add_message(tx, file.id, conversation, seq);
        }
    }

    if hold.files.len() > count_before {
        HOLDS.put(tx, &key, &hold);
        SENT.put(tx, &sent_key(sender, &key), &key);
    }
}

fn release(tx: &mut Transaction<'_>, hold: &Hold) {
    let key = hold_key(&hold.conversation, hold.seq);
    HOLDS.remove(tx, &key);
    SENT.remove(tx, &sent_key(&hold.sender, &key));
    for id in &hold.files {
        rows::remove_reference(tx, *id);
        readers::remove_message(tx, *id, &hold.conversation, hold.seq);
    }
}

/// Enters a page of messages in the index of `readers`, and returns where the next page begins.
pub(super) fn index_page(tx: &mut Transaction<'_>, from: &[u8]) -> Option<Vec<u8>> {
    HOLDS.visit_page(tx, from, |tx, _, hold| {
        for id in &hold.files {
            readers::add_message(tx, *id, &hold.conversation, hold.seq);
        }
    })
}

fn queue(tx: &mut Transaction<'_>, release: &Release) {
    if release.next(tx).is_some() {
        RELEASES.put(tx, &release.key(), release);
    }
}

fn is_deleted(tx: &Transaction<'_>, user: &UserId) -> bool {
    let kind =
        QueryKind::Access { user: user.clone(), session: None, epoch: None, issued_at_s: None };
    let answer = crate::query(tx, tx.at, &Query { viewer: None, kind });
    matches!(answer, Ok(Answer::Access(access)) if access.state == Some(AccountState::Deleted))
}

/// What may be the ids of a message's files.
pub(super) fn named_by(level: Level, content: &Content, options: &MessageOptions) -> Vec<FileId> {
    let mut named: Vec<FileId> = named_in(content).collect();
    if !level.has(Rule::FilesHeldAnywhere) {
        return named;
    }

    let mut parts = Vec::new();
    match content {
        Content::Custom { data, summary, .. } => {
            parts.extend([data.as_slice(), summary.as_bytes()]);
        }
        Content::Merged { items, .. } => {
            parts.extend(items.iter().map(|item| item.text.as_bytes()));
        }
        _ => {}
    }
    named.extend(scan::ids_in([options.data.as_bytes()].into_iter().chain(parts)));
    named
}

/// The uploaded files of a content, each followed by that of its thumbnail.
pub fn named_in(content: &Content) -> impl Iterator<Item = FileId> {
    let addresses = content.files().flat_map(|(file, preview)| {
        let thumbnail = preview.and_then(|preview| Thumbnail::parse(&preview.thumbnail));
        [Address::parse(&file.url), thumbnail.map(|thumbnail| thumbnail.address)]
    });
    addresses.flatten().map(|address| address.file)
}

fn hold_key(conversation: &ConversationId, seq: Sequence) -> Vec<u8> {
    [&key(&[&conversation.to_string()])[..], &seq.0.to_be_bytes()].concat()
}

fn sent_key(sender: &UserId, hold_key: &[u8]) -> Vec<u8> {
    [&key(&[sender.as_str()]), hold_key].concat()
}
