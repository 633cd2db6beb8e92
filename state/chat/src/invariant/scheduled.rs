//! Invariants of scheduled messages.

use alloc::collections::BTreeMap;

use proto::{
    im::{ClientKey, ConversationId, Sequence, UserId, command::ScheduledMessage},
    store::View,
};

use super::{Rule, Violation, all, hold, tasks};
use crate::{
    expiry::ExpiryTask,
    key::{self, Key, table},
    scheduled, tx,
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
    check_own_unread(view)
}

/// Each row is of a message that is kept, and the numbers have no gaps.
fn check_own_unread(view: &dyn View) -> Result<(), Violation> {
    let rows: BTreeMap<((ConversationId, u64, UserId), Sequence), u64> =
        all(view, table::OWN_UNREAD, |rest| {
            Some(((rest.conversation()?, rest.number()?, rest.user()?), rest.sequence()?))
        })?;
    let mut previous = None;
    for ((list @ (conversation, _, user), seq), number) in &rows {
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
