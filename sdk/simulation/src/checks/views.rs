//! A device's views against the server's answers.

use std::{collections::BTreeSet, fmt::Debug};

use sdk_core::{
    ids,
    model::{Content, Conversation, Message, Mute, ScheduledMessage, Thread, ThreadSummary},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use super::truth;
use crate::{
    Rule, Violation,
    device::{ALL, Device},
    environment::Environment,
};

pub(super) fn check_erased(outside: &Environment, device: &Device) -> Result<(), Violation> {
    let chats: BTreeSet<String> = outside.server.log.messages().map(|(chat, _)| chat).collect();
    let mut visible = BTreeSet::new();
    for chat in &chats {
        let history = truth::history(outside, device.user, chat)?;
        visible.extend(history.iter().map(|message| message.content.plain_text()));
    }
    let outbox = device.store.load()?.outgoing;
    visible.extend(outbox.into_iter().map(|record| Content::from(record.content).plain_text()));

    for word in outside.ledger.words.iter().filter(|word| !visible.contains(*word)) {
        let found = device.store.search(word, None, 1)?;
        Rule::TextErased.check(found.is_empty(), || format!("{} has {found:?}", device.name))?;
    }
    Ok(())
}

pub(super) fn check_lists(outside: &Environment, device: &Device) -> Result<(), Violation> {
    let user = device.user;
    let list = device.store.conversations(ALL, device.server_time_ms(outside))?;

    // A conversation that the server does not have is listed for its failed messages.
    let outbox = device.store.load()?.outgoing;
    let mut shown = Vec::new();
    for conversation in list.conversations {
        let has_failed = outbox.iter().any(|record| record.conversation == conversation.id);
        if !has_failed || truth::conversation(outside, user, &conversation.id)?.is_some() {
            shown.push(comparable(outside, user, conversation));
        }
    }
    let mut expected = Vec::new();
    for state in truth::conversations(outside, user)? {
        let last = truth::preview(outside, user, &state)?;
        let community = ids::group_conversation(&state.community);
        let community = (!state.community.is_empty())
            .then(|| truth::conversation(outside, user, &community))
            .transpose()?;
        let community_mute = community.flatten().map(|own| Mute::from_wire(own.muted_until));

        let row = Conversation { last, community_mute, ..Conversation::new(user, state) };
        expected.push(comparable(outside, user, row));
    }
    compare(device, "the list", &shown, &expected)?;

    match truth::ask(outside, user, Request::UnreadGet(pb::UnreadGet {}))? {
        Response::Unread(unread) => compare(device, "the total", &list.unread, &unread.into())?,
        other => return Err(truth::unexpected(&other)),
    }
    compare(device, "blocks", &device.store.contacts()?.blocked, &truth::blocked(outside, user)?)?;
    match truth::ask(outside, user, Request::ScheduledList(pb::ScheduledList {}))? {
        Response::ScheduledMessages(list) => {
            // One that the server did not take is listed until the user cancels it.
            let refused = device.store.load()?.changes.len();
            let expected: Vec<_> = list.messages.into_iter().map(ScheduledMessage::from).collect();
            let mut shown = device.store.scheduled()?;
            shown.retain(|own| refused == 0 || own.failure.is_none() || expected.contains(own));
            compare(device, "scheduled messages", &shown, &expected)
        }
        other => Err(truth::unexpected(&other)),
    }
}

pub(super) fn check_screen(outside: &Environment, device: &Device) -> Result<(), Violation> {
    let user = device.user;
    for ((id, thread), view) in &device.screen.timelines {
        let cleared = cleared_by_peer(outside, user, id)?;
        let threads = truth::threads(outside, user, id)?;
        let mut expected = truth::timeline(outside, user, id, *thread)?;
        for message in &mut expected {
            let own = threads.iter().find(|thread| Some(thread.root) == message.seq);
            message.thread = own.cloned().map(|own| without_cleared(own.into(), cleared));
        }
        expected.drain(..expected.len().saturating_sub(view.count));

        let stored = view.shown.messages.iter().filter(|message| message.seq.is_some());
        let mut shown: Vec<Message> = stored.cloned().map(without_name).collect();
        for message in &mut shown {
            message.thread = message.thread.take().map(|own| without_cleared(own, cleared));
        }
        compare(device, &format!("the timeline of {id}, thread {thread:?}"), &shown, &expected)?;
    }

    for ((id, seq), view) in &device.screen.windows {
        // Only a message that the user can see tells its thread.
        let history = truth::history(outside, user, id)?;
        let Some(opened) = history.iter().find(|message| message.seq == Some(*seq)) else {
            continue;
        };

        let all = truth::timeline(outside, user, id, opened.options.thread)?;
        let end = all.partition_point(|message| message.seq <= Some(*seq));
        let around = all.into_iter().take(end + view.count).skip(end.saturating_sub(view.count));
        let stored = view.shown.messages.iter().filter(|message| message.seq.is_some());
        let shown: Vec<Message> = stored.cloned().map(without_details).collect();
        let what = format!("the timeline of {id} at {seq}");
        compare(device, &what, &shown, &around.map(without_details).collect())?;
    }

    for (id, list) in &device.screen.thread_lists {
        let cleared = cleared_by_peer(outside, user, id)?;
        let comparable = |Thread { root, message, summary }| Thread {
            root,
            message: message.map(without_details),
            summary: without_cleared(summary, cleared),
        };

        let shown = list.threads.iter().cloned().map(comparable);
        let mut expected = Vec::new();
        for mut thread in truth::threads(outside, user, id)? {
            let message = thread.message.take().map(|root| truth::quote(outside, user, id, root));
            let message = message.transpose()?;
            expected.push(comparable(Thread {
                root: thread.root,
                message,
                summary: thread.into(),
            }));
        }
        let what = format!("the threads of {id}");
        compare(device, &what, &shown.collect::<Vec<_>>(), &expected)?;
    }
    Ok(())
}

/// A peer's new name is not pushed, so this holds only after a sync.
pub(crate) fn check_titles(outside: &Environment, device: &Device) -> Result<(), Violation> {
    for state in truth::conversations(outside, device.user)? {
        let shown = device.store.conversation(&state.id)?.map(|conversation| conversation.title);
        compare(device, "a title", &shown, &Some(state.title))?;
    }
    Ok(())
}

/// Leaves out a peer's name. A peer's cursors are reduced to the newest of the user's messages that
/// they reach, since the client cannot tell whether the peer's own last message moved them.
fn comparable(outside: &Environment, user: &str, conversation: Conversation) -> Conversation {
    let newest_own = |cursor: u64| {
        let messages = outside.server.log.messages().filter(|(id, _)| *id == conversation.id);
        let own = messages.map(|(_, message)| message).filter(|message| message.sender == user);
        own.map(|message| message.seq).filter(|seq| *seq <= cursor).max().unwrap_or(0)
    };
    let log = &outside.server.log;
    let had_block = conversation.peer.as_ref().is_some_and(|peer| log.had_block(user, peer));
    let [peer_read, peer_delivered] = [conversation.peer_read, conversation.peer_delivered]
        .map(|cursor| if had_block { 0 } else { newest_own(cursor) });

    let title = if conversation.peer.is_some() { String::new() } else { conversation.title };
    Conversation {
        title,
        peer_read,
        peer_delivered,
        last: conversation.last.map(without_details),
        ..conversation
    }
}

/// Up to where the peer of a private conversation no longer sees its messages. After a block, its
/// read marks are as unknown as if it had cleared them all.
fn cleared_by_peer(outside: &Environment, user: &str, id: &str) -> Result<u64, Violation> {
    let Some(peer) = ids::peer_of(user, id) else { return Ok(0) };
    if outside.server.log.had_block(user, peer) {
        return Ok(u64::MAX);
    }
    let state = truth::conversation(outside, peer, id)?;
    Ok(state.map_or(0, |state| state.first_visible.saturating_sub(1)))
}

/// The server forgets how far a user has read the threads that the user has cleared, and tells
/// nobody. A client that knew it is still right.
fn without_cleared(summary: ThreadSummary, cleared: u64) -> ThreadSummary {
    ThreadSummary { peer_read: summary.peer_read.max(cleared), ..summary }
}

/// The server does not announce the new name of a stranger.
fn without_name(message: Message) -> Message {
    Message { sender_name: String::new(), ..message }
}

/// For lists, which show no thread under a message.
fn without_details(message: Message) -> Message {
    Message { thread: None, ..without_name(message) }
}

/// The evidence is the first line that differs, with a few before it.
fn compare<T: Debug + PartialEq>(
    device: &Device,
    what: &str,
    shown: &T,
    expected: &T,
) -> Result<(), Violation> {
    Rule::ViewsEqual.check(shown == expected, || {
        let shown = format!("{shown:#?}");
        let expected = format!("{expected:#?}");
        let equal =
            shown.lines().zip(expected.lines()).take_while(|(one, other)| one == other).count();
        let excerpt = |text: &str| {
            text.lines()
                .skip(equal.saturating_sub(4))
                .take(12)
                .map(str::trim)
                .collect::<Vec<_>>()
                .join(" ")
        };
        format!(
            "{what} on {}\n  shown:  {}\n  server: {}",
            device.name,
            excerpt(&shown),
            excerpt(&expected)
        )
    })
}
