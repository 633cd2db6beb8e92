//! Invariants of scheduled messages.

use alloc::collections::BTreeMap;

use proto::{
    im::{ClientKey, ConversationId, Sequence, UserId},
    store::View,
};

use super::{Rule, Violation, all, hold, tasks};
use crate::{
    expiry::ExpiryTask,
    key::{self, Key, table},
    model::command::ScheduledMessage,
    scheduled,
    sender_index::SenderList,
    tx,
};

pub(super) fn check(view: &dyn View) -> Result<(), Violation> {
    let waiting: BTreeMap<(UserId, ClientKey), ScheduledMessage> =
        all(view, table::SCHEDULED, |rest| rest.user().zip(rest.client_key()))?;
    for ((user, client_key), message) in &waiting {
        let task = key::expiry_task(scheduled::due(message), &scheduled::task(user, *client_key));
        let holds = message.send.key == *client_key && view.get(task.bytes()).is_some();
        hold(Rule::Scheduled, holds, || key::scheduled(user, *client_key).into_bytes())?;
    }

    let filed =
        tasks(view).into_iter().filter(|(_, task)| matches!(task, ExpiryTask::Scheduled { .. }));
    hold(Rule::Scheduled, filed.count() == waiting.len(), || Key::of(table::SCHEDULED).bytes())?;

    let sent: BTreeMap<(ConversationId, UserId, Sequence), ()> =
        all(view, table::SENT_LATER, |rest| {
            Some((rest.conversation()?, rest.user()?, rest.sequence()?))
        })?;
    for (conversation, user, seq) in sent.keys() {
        let is_dismissed = view.get(key::head(conversation).bytes()).is_none();
        let message = tx::read(view, &key::message(conversation, *seq));
        let is_own = message.is_some_and(|message| message.sender.as_ref() == Some(user));
        hold(Rule::Scheduled, is_dismissed || is_own, || {
            key::sent_later(conversation, user, *seq).into_bytes()
        })?;
    }
    check_own_unread(view)?;
    check_sender_index(view)
}

/// A conversation, a thread's root or 0, and a sender.
type List = (ConversationId, u64, UserId);

fn numbered_rows(view: &dyn View, table: u8) -> Result<BTreeMap<(List, Sequence), u64>, Violation> {
    all(view, table, |rest| {
        Some(((rest.conversation()?, rest.number()?, rest.user()?), rest.sequence()?))
    })
}

fn check_own_unread(view: &dyn View) -> Result<(), Violation> {
    check_numbers(view, &numbered_rows(view, table::OWN_UNREAD)?)
}

/// The first row of each list names its last message.
fn check_sender_index(view: &dyn View) -> Result<(), Violation> {
    let mut rows = numbered_rows(view, table::SENDER_INDEX)?;
    let mut lasts = BTreeMap::new();
    for ((list, seq), number) in &rows {
        lasts.insert(list, (*seq > Sequence(0)).then_some((*seq, *number)));
    }
    for ((conversation, root, sender), last) in lasts {
        let row = SenderList { conversation, sender, thread: Some(Sequence(*root)) }.last_row();
        let is_dismissed = view.get(key::head(conversation).bytes()).is_none();
        hold(Rule::Scheduled, is_dismissed || tx::read(view, &row) == last, || row.into_bytes())?;
    }

    rows.retain(|(_, seq), _| *seq > Sequence(0));
    check_numbers(view, &rows)
}

/// Each row is of a message that is kept, and the numbers have no gaps.
fn check_numbers(view: &dyn View, rows: &BTreeMap<(List, Sequence), u64>) -> Result<(), Violation> {
    let mut previous = None;
    for ((list @ (conversation, _, user), seq), number) in rows {
        let is_dismissed = view.get(key::head(conversation).bytes()).is_none();
        let message = tx::read(view, &key::message(conversation, *seq));
        let is_own = message.is_some_and(|message| message.sender.as_ref() == Some(user));
        let follows =
            previous.is_none_or(|(other, before): (_, u64)| other != list || before + 1 == *number);
        hold(Rule::Scheduled, is_dismissed || (is_own && follows), || {
            key::message(conversation, *seq).into_bytes()
        })?;
        previous = Some((list, *number));
    }
    Ok(())
}
