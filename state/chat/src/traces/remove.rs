//! What becomes of each kind of trace.

use alloc::{string::String, vec::Vec};

use proto::{
    im::Sequence,
    level::{Level, Rule},
    store::{Batch, View},
    time::LogTime,
};

use super::{Trace, TraceKind, has_words, is_disabled, made_groups, renaming_in};
use crate::{
    actor::VerifiedActor,
    group::{self, GroupContext},
    key, message_edit,
    model::{
        Body, ChatEvent, Message, command::GroupAction, event::GroupPart, group::Announcement,
        message::RemovalReason,
    },
    relation, scheduled,
    tx::Tx,
};

/// Removes traces, each if it is still its user's, and was written up to the time beside it.
pub fn remove_traces(
    rows: &dyn View,
    at: LogTime,
    level: Level,
    traces: &[(Trace, LogTime)],
    batch: &mut Batch,
) -> Vec<ChatEvent> {
    let mut tx = Tx::new(rows, batch, at, level);
    for (trace, until) in traces {
        let _is_gone = remove(&mut tx, trace, *until);
    }

    // The channels of a community follow its end, and its members' cards.
    if level.has(Rule::WholeRemoval) {
        group::channel::follow_events(&mut tx);
    }
    let (written, events) = tx.finish();
    batch.merge(written);
    events
}

/// `None`: there was nothing to remove. Housekeeping removes what is left of a dismissed group.
fn remove(tx: &mut Tx<'_>, trace: &Trace, until: LogTime) -> Option<()> {
    let Trace { user, conversation, kind } = trace;
    let peer = || conversation.pair()?.other(user);
    match *kind {
        TraceKind::Message(seq) | TraceKind::Reactions(seq) | TraceKind::Renaming(seq) => {
            remove_from_message(tx, trace, seq, until)
        }
        TraceKind::Announcement => remove_announcement(tx, trace, until),
        TraceKind::JoinRequest => {
            let id = conversation.group()?;
            let request = tx.read(&key::join_request(id, user))?;
            (request.at <= until).then(|| group::drop_request(tx, id, user))
        }
        TraceKind::FriendRequest => {
            let request = tx.read(&key::request_out(user, peer()?))?;
            (request.at <= until && relation::drop_request(tx, user, peer()?)).then_some(())
        }
        TraceKind::Follow => {
            let peer = peer()?;
            let follow = tx.read(&key::following(user, peer))?;
            (follow.since <= until).then(|| relation::unfollow(tx, user, peer))
        }
        // These two have no time of writing.
        TraceKind::Scheduled(key) => {
            let waiting = tx.read(&key::scheduled(user, key))?;
            (waiting.send.conversation == *conversation).then(|| scheduled::remove(tx, user, key))
        }
        TraceKind::Card => remove_card(tx, trace),
        TraceKind::MadeGroup => made_groups::remove(tx, conversation.group()?, user, until),
    }
}

fn remove_from_message(
    tx: &mut Tx<'_>,
    trace: &Trace,
    seq: Sequence,
    until: LogTime,
) -> Option<()> {
    let Trace { user, conversation, kind } = trace;
    let mut head = tx.read(&key::head(conversation))?;
    let mut message = tx.read(&key::message(conversation, seq))?;

    let given_name = renaming_in(&message).map(|(_, name)| name.clone());
    let author = match kind {
        TraceKind::Renaming(_) => renaming_in(&message).map(|(by, _)| by),
        _ => message.sender.as_ref(),
    };
    let is_own = author == Some(user) && message.at <= until;
    match (kind, &message.body) {
        (TraceKind::Reactions(_), _) => remove_reactions(tx, trace, until, &mut message)?,
        _ if !is_own || !has_words(&message) => return None,
        (_, Body::Gone { .. }) => message.options.data.clear(),
        (_, Body::Content(_)) => {
            let cause = (RemovalReason::Deleted, None);
            message_edit::empty(tx, conversation, &mut head, &mut message, cause);
        }
    }

    message_edit::revise(tx, conversation, &mut head, message);
    tx.put(key::head(conversation), &head);

    match (kind, given_name) {
        (TraceKind::Renaming(_), Some(name)) => remove_name(tx, trace, &name),
        _ => Some(()),
    }
}

fn remove_reactions(
    tx: &mut Tx<'_>,
    trace: &Trace,
    until: LogTime,
    message: &mut Message,
) -> Option<()> {
    let seq = message.seq;
    let mut is_changed = false;
    message.reactions.retain(|reaction, count| {
        let row = key::reaction(&trace.conversation, seq, reaction, &trace.user);
        if tx.read(&row).is_some_and(|at| at <= until) {
            tx.remove(row);
            *count = count.saturating_sub(1);
            is_changed = true;
        }
        *count > 0
    });
    is_changed.then_some(())
}

fn remove_announcement(tx: &mut Tx<'_>, trace: &Trace, until: LogTime) -> Option<()> {
    let actor = VerifiedActor::backend();
    let mut open = GroupContext::new(tx, &actor, trace.conversation.group()?).ok()?;
    let notice = &mut open.group.info.notice;
    if notice.by.as_ref() != Some(&trace.user) || notice.at > until {
        return None;
    }

    *notice = Announcement::default();
    open.changed(tx, GroupPart::Info, None);
    open.save(tx);
    Some(())
}

/// Takes from a group the name that a disabled user gave it, if it still has that.
fn remove_name(tx: &mut Tx<'_>, trace: &Trace, name: &str) -> Option<()> {
    let actor = VerifiedActor::backend();
    let mut open = GroupContext::new(tx, &actor, trace.conversation.group()?).ok()?;
    if open.group.info.name != name || !is_disabled(tx, &trace.user) {
        return None;
    }

    open.group.info.name.clear();
    open.changed(tx, GroupPart::Info, None);
    open.save(tx);
    Some(())
}

/// A channel refuses this. Its cards are copies, and go with those of its community.
fn remove_card(tx: &mut Tx<'_>, trace: &Trace) -> Option<()> {
    let id = trace.conversation.group()?;
    let member = tx.read(&key::member(&trace.conversation, &trace.user))?;
    let action = GroupAction::UpdateMember {
        user: trace.user.clone(),
        card: Some(String::new()),
        custom: member.custom.into_keys().map(|key| (key, None)).collect(),
    };
    tx.attempt(|tx| group::act(tx, &VerifiedActor::backend(), id, &action)).ok().map(drop)
}
