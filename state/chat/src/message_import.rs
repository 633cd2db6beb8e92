//! Import of a conversation's history, such that it can be repeated.
//!
//! Sequence numbers are dense, so nothing can be put between two messages later. A refused message
//! therefore keeps its *place*: a deleted message without a sender, which clients do not show. When
//! the message comes again, it takes that place.
//!
//! Messages are in the order of their times, so a message's time leads to it or to its place, and
//! no index is needed.

use alloc::{collections::BTreeMap, vec::Vec};

use proto::{
    im::{
        ClientKey, ConversationId, Reject, Sequence,
        reject::{LimitKind, Part},
    },
    time::LogTime,
};

use crate::{
    actor::{VerifiedActor, existing},
    check, content, expiry, group,
    guard::last_stored_by,
    idempotency::{self, CompletedRequest},
    import::{as_history, check_author, read_by_both},
    key,
    message::{append_imported, open_private, private_head},
    message_edit,
    model::{
        Body, ChatEvent, ChatReply, Head, Message, MessageOptions,
        command::{HistoryRow, ImportedMessage, MessageAction, MessageExtras, Send},
        event::ImportResult,
        limit::{EDITS_MAX, IMPORT_EXTRAS_MAX, IMPORT_MAX},
        message::{Edit, RemovalReason},
    },
    thread::OpenThread,
    tx::Tx,
};

/// Most messages and places of one time. A repeated message is looked for among them all.
pub(crate) const SAME_TIME_MAX: usize = 5_000;
/// Most places of later times that are searched, or given an earlier time, for one row.
const PLACES_MAX: usize = IMPORT_MAX;

/// Brings rows into a conversation. Each succeeds or is refused by itself.
pub(crate) fn import(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    conversation: &ConversationId,
    rows: &[HistoryRow],
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    check::within(Part::List, rows.len(), IMPORT_MAX)?;
    check::within(Part::List, rows.iter().map(HistoryRow::extras_count).sum(), IMPORT_EXTRAS_MAX)?;
    let before = head_of(tx, conversation)?.head;
    let is_open = tx.has(&key::head(conversation));

    let mut results = Vec::new();
    let written = tx.attempt(|tx| {
        let mut finder = Finder { conversation, at: None, candidates: Vec::new() };
        results.extend(rows.iter().map(|row| import_row(tx, &mut finder, row)));
        let has_message = results.iter().any(|it| matches!(it, ImportResult::Placed { .. }));
        // Places alone do not open a private conversation.
        if is_open || has_message { Ok(()) } else { Err(Reject::ConversationNotFound) }
    });
    if written.is_err() {
        return Ok(ChatReply::Imported(results.into_iter().map(without_place).collect()));
    }

    let mut head = head_of(tx, conversation)?;
    read_by_both(tx, conversation, &head, before);
    if let Some(id) = conversation.group() {
        group::on_history_imported(tx, id, before, head.head);
        let oldest = rows.iter().map(|row| tx.past(row.key_and_time().1)).min().unwrap_or(tx.at);
        group::history_start::on_history_imported(tx, id, &head, oldest);
    }
    // What came with its old time may be due before anything that was filed.
    expiry::reschedule_trim(tx, conversation, &mut head);
    tx.put(key::head(conversation), &head);

    // Devices find history when they sync.
    let is_news = |event: &ChatEvent| {
        matches!(event, ChatEvent::MessageChanged { .. } | ChatEvent::GroupChanged { .. })
    };
    tx.retain_events(|event| !is_news(event));
    Ok(ChatReply::Imported(results))
}

fn without_place(result: ImportResult) -> ImportResult {
    match result {
        ImportResult::RefusedInPlace { reject, .. } => ImportResult::Refused(reject),
        other => other,
    }
}

/// The head of a conversation, or the one with which a private conversation would open.
fn head_of(tx: &Tx<'_>, conversation: &ConversationId) -> Result<Head, Reject> {
    if let Some(head) = tx.read(&key::head(conversation)) {
        return Ok(head);
    }
    match conversation {
        ConversationId::Private(pair) => {
            existing(tx, pair.low())?;
            existing(tx, pair.high())?;
            Ok(private_head(tx))
        }
        ConversationId::Group(group) => Err(Reject::GroupNotFound { group: group.clone() }),
    }
}

fn import_row(tx: &mut Tx<'_>, finder: &mut Finder<'_>, row: &HistoryRow) -> ImportResult {
    let imported = match row {
        HistoryRow::Message(old, extras) => {
            tx.attempt(|tx| import_message(tx, finder, old, extras))
        }
        HistoryRow::Unreadable { .. } => Err(Reject::ContentInvalid),
    };
    imported.unwrap_or_else(|reject| {
        let (key, at) = row.key_and_time();
        match keep_place(tx, finder, key, at) {
            Some(seq) => ImportResult::RefusedInPlace { seq, reject },
            None => ImportResult::Refused(reject),
        }
    })
}

fn import_message(
    tx: &mut Tx<'_>,
    finder: &mut Finder<'_>,
    old: &ImportedMessage,
    extras: &MessageExtras,
) -> Result<ImportResult, Reject> {
    let conversation = finder.conversation;
    match idempotency::find(tx, conversation, &old.sender, old.key) {
        Some(CompletedRequest::Sent { seq, .. }) => {
            return Ok(ImportResult::Placed { seq, known: true });
        }
        Some(CompletedRequest::Counted { .. }) => return Err(Reject::KeyUsed),
        None => {}
    }
    let mut head = head_of(tx, conversation)?;
    let at = tx.past(old.at);
    let is_it = |found: &Message| is_place(found) || found.sender.as_ref() == Some(&old.sender);
    let place = match finder.find(tx, &head, (old.key, at), is_it) {
        Some(found) if !is_place(&found) => {
            return Ok(ImportResult::Placed { seq: found.seq, known: true });
        }
        place => place,
    };

    let seq = place.as_ref().map_or_else(|| head.head.next(), |place| place.seq);
    check_message(tx, conversation, old)?;
    let fits = match place {
        Some(_) => is_in_order(tx, conversation, seq, at),
        None => make_room(tx, conversation, seq, old.at),
    };
    if !fits {
        return Err(Reject::OutOfOrder);
    }
    check_references(&old.options, seq)?;

    let thread = thread_of(tx, conversation, &head, old.options.thread, seq)?;
    let root = thread.as_ref().map(|thread| thread.root);
    let options = MessageOptions { thread: root, ..as_history(&old.options) };
    if let Some(place) = place {
        let body = Body::Content(old.content.clone());
        let message = Message { at, sender: Some(old.sender.clone()), body, options, ..place };
        message_edit::revise(tx, conversation, &mut head, message);
    } else {
        open_if_new(tx, conversation, at)?;
        let content = old.content.clone();
        let send = Send { conversation: conversation.clone(), key: old.key, content, options };
        append_imported(tx, &mut head, &old.sender, at, send);
    }
    if let Some(thread) = thread {
        thread.add_imported_reply(tx, &mut head, &old.sender, seq, at);
    }
    tx.put(key::head(conversation), &head);

    add_earlier_forms(tx, conversation, seq, &extras.earlier_forms)?;
    add_reactions_and_pin(tx, conversation, seq, extras)?;
    let done = CompletedRequest::Sent { seq, at };
    idempotency::remember(tx, conversation, &old.sender, old.key, &done);
    Ok(ImportResult::Placed { seq, known: false })
}

/// Refuses a message that cannot stand anywhere in a conversation.
fn check_message(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    old: &ImportedMessage,
) -> Result<(), Reject> {
    check_author(tx, conversation, &old.sender)?;
    content::check(&old.content)?;
    content::check_options(&old.options)
}

/// A message names only those before it.
fn check_references(options: &MessageOptions, seq: Sequence) -> Result<(), Reject> {
    let mut named = [options.reply_to, options.thread].into_iter().flatten();
    match named.find(|other| *other == Sequence(0) || *other >= seq) {
        Some(seq) => Err(Reject::MessageNotFound { seq }),
        None => Ok(()),
    }
}

fn is_in_order(tx: &Tx<'_>, conversation: &ConversationId, seq: Sequence, at: LogTime) -> bool {
    tx.read(&key::message(conversation, seq.previous())).is_none_or(|before| before.at <= at)
}

/// Whether a row can be appended as `seq`. If only places are later than it, they get its time: the
/// time of a refused row may be wrong too, and must not keep the rows after it out.
fn make_room(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    seq: Sequence,
    row_time: LogTime,
) -> bool {
    let at = tx.past(row_time);
    let read = |seq| tx.read(&key::message(conversation, Sequence(seq)));
    let later = (1..seq.0).rev().map_while(read).take_while(|found| found.at > at);
    let places: Vec<Message> = later.take_while(is_place).take(PLACES_MAX).collect();
    let first = places.last().map_or(seq, |place| place.seq);
    if !is_in_order(tx, conversation, first, at) {
        return false;
    }

    // A row without a time is not looked for by it.
    let far_back = seq.0.checked_sub(SAME_TIME_MAX as u64).filter(|_| row_time > LogTime(0));
    if far_back.and_then(read).is_some_and(|found| found.at == at) {
        return false;
    }

    for place in places {
        tx.put(key::message(conversation, place.seq), &Message { at, ..place });
    }
    true
}

/// The thread that the message `seq` replies in. It is in none if retention has ended its thread.
fn thread_of<'a>(
    tx: &Tx<'_>,
    conversation: &'a ConversationId,
    head: &Head,
    root: Option<Sequence>,
    seq: Sequence,
) -> Result<Option<OpenThread<'a>>, Reject> {
    let Some(root) = root else { return Ok(None) };
    // Other rows have taken its place for their root.
    if tx.has(&key::thread(conversation, seq)) {
        return Err(Reject::NestedThread { seq, root });
    }
    match OpenThread::new(tx, conversation, root, Sequence(0)) {
        Err(Reject::MessageNotFound { .. }) if root < head.first => Ok(None),
        thread => thread.map(Some),
    }
}

fn open_if_new(tx: &mut Tx<'_>, conversation: &ConversationId, at: LogTime) -> Result<(), Reject> {
    match conversation.pair().filter(|_| !tx.has(&key::head(conversation))) {
        Some(pair) => open_private(tx, pair, conversation, at).map(drop),
        None => Ok(()),
    }
}

fn add_earlier_forms(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    seq: Sequence,
    forms: &[Edit],
) -> Result<(), Reject> {
    if forms.is_empty() {
        return Ok(());
    }
    check::at_most(LimitKind::Edits, forms.len(), EDITS_MAX.into())?;

    let row = key::message(conversation, seq);
    let mut message = tx.read(&row).ok_or(Reject::MessageNotFound { seq })?;
    for form in forms {
        content::check(&form.content)?;
        let until = tx.past(form.until);
        let edit = Edit { content: form.content.clone(), until };
        tx.put(key::edit(conversation, seq, message.edits), &edit);
        message.edits += 1;
        message.edited_at = Some(until);
    }
    tx.put(row, &message);
    Ok(())
}

/// The reactions of deleted accounts are left out.
fn add_reactions_and_pin(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    seq: Sequence,
    extras: &MessageExtras,
) -> Result<(), Reject> {
    for (reaction, users) in &extras.reactions {
        let action = MessageAction::React { reaction: reaction.clone(), on: true };
        for user in users {
            let actor = match VerifiedActor::backend_for(tx, user) {
                Err(_) if tx.account(user).is_some() => continue,
                actor => actor?,
            };
            check_author(tx, conversation, user)?;
            message_edit::act(tx, &actor, conversation, seq, &action)?;
        }
    }

    if extras.pinned {
        let action = MessageAction::Pin { on: true };
        message_edit::act(tx, &VerifiedActor::backend(), conversation, seq, &action)?;
    }
    Ok(())
}

/// The place of a refused message. One without a time, or with a time too early, gets none.
fn keep_place(
    tx: &mut Tx<'_>,
    finder: &mut Finder<'_>,
    key: ClientKey,
    at: LogTime,
) -> Option<Sequence> {
    let conversation = finder.conversation;
    let at = (at > LogTime(0)).then(|| tx.past(at))?;
    let mut head = head_of(tx, conversation).ok()?;
    if let Some(found) = finder.find(tx, &head, (key, at), |_| true) {
        return Some(found.seq);
    }
    let seq = head.head.next();
    if !make_room(tx, conversation, seq, at) {
        return None;
    }
    open_if_new(tx, conversation, at).ok()?;

    let place = Message {
        seq,
        at,
        sender: None,
        key,
        body: Body::Gone { how: RemovalReason::Deleted, by: None, at },
        options: MessageOptions { no_unread: true, ..MessageOptions::default() },
        counted: head.counted,
        revision: 0,
        edits: 0,
        edited_at: None,
        reactions: BTreeMap::new(),
        pinned: false,
        thread: None,
        own_reactions: Vec::new(),
        sender_read: None,
    };
    head.head = seq;
    head.at = tx.at;
    head.said_at = at;
    tx.put(key::message(conversation, seq), &place);
    tx.put(key::head(conversation), &head);
    Some(seq)
}

/// A system message that was deleted has no sender either, but lacks `no_unread`.
const fn is_place(message: &Message) -> bool {
    message.sender.is_none() && message.options.no_unread
}

/// Finds what earlier commands made of a row.
struct Finder<'a> {
    conversation: &'a ConversationId,
    /// The time that was looked for last. Rows of equal times read their candidates only once.
    at: Option<LogTime>,
    candidates: Vec<(ClientKey, Sequence)>,
}

impl Finder<'_> {
    /// Looks among the messages of a time, and the places that follow them: a row whose time could
    /// not be read has its place at the next row's time.
    fn find(
        &mut self,
        tx: &Tx<'_>,
        head: &Head,
        (key, at): (ClientKey, LogTime),
        is_wanted: impl Fn(&Message) -> bool,
    ) -> Option<Message> {
        let conversation = self.conversation;
        let read = |seq| tx.read(&key::message(conversation, seq));
        if self.at.replace(at) != Some(at) {
            let just_before = LogTime(at.0.saturating_sub(1));
            let first = last_stored_by(tx, conversation, head, head.head, just_before).next();
            let from = |first: u64| (first..=head.head.0).map(Sequence).map_while(read);
            let candidate = |found: Message| (found.key, found.seq);

            let of_time = from(first.0).take(SAME_TIME_MAX).take_while(|found| found.at == at);
            self.candidates = of_time.map(candidate).collect();
            let after = from(first.0 + self.candidates.len() as u64);
            self.candidates.extend(after.take(PLACES_MAX).take_while(is_place).map(candidate));
        }

        let with_key = self.candidates.iter().filter(|(other, _)| *other == key);
        with_key.filter_map(|(_, seq)| read(*seq)).find(is_wanted)
    }
}
