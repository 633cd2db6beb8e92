//! After-callbacks: subscriptions, and the outbox of the events that they have yet to get.
//!
//! An event enters the outbox in the transaction that causes it, and leaves it when the holder of
//! the subscription's job acknowledges it, or when it exceeds the limit of age or count.
//!
//! Codemap: `chat_events` the events of a chat command; `subscriptions`; `queues` the outbox;
//! `erasure` what its events keep of an erased person.

mod chat_events;
mod erasure;
mod queues;
mod subscriptions;
#[cfg(test)]
mod tests;

use alloc::{
    boxed::Box,
    collections::BTreeSet,
    format,
    string::{String, ToString as _},
    vec::Vec,
};
use core::any::Any;

use proto::{
    application::claimant,
    error::NodeError,
    im,
    im::{ConversationId, DeviceId, Sequence, UserId},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use state_machine::{
    Domain, Growth, Tick, Transaction, application_sweep::Sweep, callback_table, jobs::JobStatus,
};
pub use state_machine::{
    callback_kind::Kind,
    callback_table::{Delivery, Subscription, SubscriptionId, Terms},
};

pub use self::{
    queues::{
        Ack, BATCH_EVENTS_MAX, Backlog, Entry, Front, Payload, Waiting, backlog, front, oldest,
        skip_lost_numbers, waiting,
    },
    subscriptions::{SUBSCRIPTIONS_MAX, SUBSCRIPTIONS_OF_APPLICATIONS_MAX, application_of},
};
use crate::{
    domain::{Chat, ChatChange},
    model,
    model::ChatReply,
};

/// A change of the subscriptions or the outbox.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallbackCommand {
    /// Creates the subscription of a name, or changes its terms.
    Subscribe(Terms),
    /// Removes one with its events.
    Unsubscribe(SubscriptionId),
    /// Pauses one, or resumes it.
    SetPaused(SubscriptionId, bool),
    /// Removes events that the back end has.
    Acknowledge(SubscriptionId, Vec<Ack>),
    /// Drops events that exceed a limit, or the rows of a removed subscription.
    Trim(SubscriptionId),
    /// Reports sockets that opened or closed.
    Presence(Vec<PresenceChange>),
    /// Applies a chat command, whose events carry a text of the caller.
    WithContext {
        command: Box<model::ChatCommand>,
        /// The text.
        context: String,
    },
}

/// A device's socket opened or closed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresenceChange {
    pub user: UserId,
    pub device: DeviceId,
    /// Whether it opened.
    pub is_online: bool,
}

impl PresenceChange {
    /// The kind of its event.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        if self.is_online { Kind::DeviceOnline } else { Kind::DeviceOffline }
    }
}

/// News for the nodes that deliver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallbackQueueEvent {
    /// A subscription was created, changed or removed.
    SubscriptionsChanged,
    /// This queue got an entry.
    Queued(SubscriptionId, String),
    /// So many entries were dropped.
    Dropped(SubscriptionId, usize),
}

/// The callback domain.
pub struct Callbacks;

impl Domain for Callbacks {
    const TAG: u8 = callback_table::TAG;
    const TRACE_NAME: &'static str = "state::callbacks::Callbacks";
    type Command = CallbackCommand;
    /// The reply of a chat command, and otherwise [`ChatReply::Done`].
    type Output = ChatReply;
    type Reject = NodeError;
    type Event = CallbackQueueEvent;

    fn apply(tx: &mut Transaction<'_>, command: CallbackCommand) -> Result<ChatReply, NodeError> {
        match command {
            CallbackCommand::Subscribe(terms) => subscriptions::subscribe(tx, terms)?,
            CallbackCommand::Unsubscribe(id) => subscriptions::unsubscribe(tx, id),
            CallbackCommand::SetPaused(id, is_paused) => {
                subscriptions::set_paused(tx, id, is_paused);
            }
            CallbackCommand::Acknowledge(id, acks) if tx.state().callbacks.get(id).is_some() => {
                acks.iter().for_each(|ack| queues::acknowledge(tx, id, ack));
            }
            CallbackCommand::Acknowledge(..) => {}
            CallbackCommand::Trim(id) => trim(tx, id),
            CallbackCommand::Presence(changes) => changes.iter().for_each(|change| {
                report(
                    tx,
                    change.kind(),
                    Some(&change.user),
                    || json!({ "device": change.device }),
                );
            }),
            CallbackCommand::WithContext { command, context } => {
                tx.context = Some(context);
                return Chat::apply(tx, *command).map_err(Into::into);
            }
        }
        Ok(ChatReply::Done)
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        if !tx.state().callbacks.all().is_empty() {
            chat_events::report_all(tx, change);
        }
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        queues::rewrite_fields(tx, from, |fields| erasure::without_words(fields, people))
    }

    fn due(tick: &Tick<'_>) -> Vec<CallbackCommand> {
        let subscriptions = &tick.state.callbacks;
        let due = |one: &Subscription| {
            if is_abandoned(tick, one) {
                return Some(CallbackCommand::Unsubscribe(one.id));
            }
            queues::is_over_limit(tick.rows, one, tick.now).then_some(CallbackCommand::Trim(one.id))
        };
        let purges = subscriptions.removed.iter().copied().map(CallbackCommand::Trim);
        subscriptions.all().iter().filter_map(due).chain(purges).collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        queues::sweep(tx, sweep);

        // These do not count as found: a node whose file still names one subscribes it again.
        let application = sweep.application.as_str();
        sweep.visit(tx, &callback_table::REGISTRY, |tx, _, registry| {
            let is_own = |one: &&Subscription| application_of(&one.terms.name) == Some(application);
            for own in registry.all().iter().filter(is_own) {
                subscriptions::unsubscribe(tx, own.id);
            }
            0
        });
    }
}

impl Growth for CallbackCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::WithContext { command, .. } => command.adds_data(),
            Self::Subscribe(_)
            | Self::Unsubscribe(_)
            | Self::SetPaused(..)
            | Self::Acknowledge(..)
            | Self::Trim(_)
            | Self::Presence(_) => false,
        }
    }
}

/// Records an event of another domain in its transaction. Without a subscription to its kind this
/// reads and writes no row, and does not call `fields`.
///
/// `fields` makes a small JSON object with keys in camel case; `user` is added to it. The events of
/// one user arrive in order, and so do those of one kind that have no user.
pub fn report(
    tx: &mut Transaction<'_>,
    kind: Kind,
    user: Option<&UserId>,
    fields: impl FnOnce() -> Value,
) {
    if tx.state().callbacks.wants(kind) {
        let queue = user.map_or_else(|| kind.name().into(), |user| format!("user:{user}"));
        let mut fields = fields();
        set_field(&mut fields, "user", user);
        enqueue(tx, kind, &queue, None, fields);
    }
}

/// As [`report`], for an event of a live chat. Those of one live chat arrive in order.
pub fn report_in_live_chat(
    tx: &mut Transaction<'_>,
    kind: Kind,
    room: &im::LiveChatId,
    fields: impl FnOnce() -> Value,
) {
    if tx.state().callbacks.wants(kind) {
        let mut fields = fields();
        set_field(&mut fields, "room", Some(room));
        enqueue(tx, kind, &format!("live:{room}"), None, fields);
    }
}

fn enqueue(
    tx: &mut Transaction<'_>,
    kind: Kind,
    queue: &str,
    message: Option<(ConversationId, Sequence)>,
    mut fields: Value,
) {
    if tx.state().applications.is_deleted(name_in(queue)) {
        return;
    }

    set_field(&mut fields, "context", tx.context.as_ref());
    let payload = Payload { kind, message, fields: fields.to_string() };
    let subscriptions = tx.state().callbacks.clone();
    let owner = || claimant(name_in(queue));
    let is_meant = |terms: &Terms| {
        terms.kinds.contains(&kind)
            && application_of(&terms.name).is_none_or(|own| Some(own) == owner())
    };
    for to in subscriptions.all().iter().filter(|to| is_meant(&to.terms)) {
        queues::push(tx, to, queue, payload.clone());
    }
}

/// After its colon, a queue has the name of a user, a group or a live chat.
fn name_in(queue: &str) -> &str {
    queue.split(':').nth(1).unwrap_or_default()
}

fn set_field(fields: &mut Value, name: &str, value: Option<impl Serialize>) {
    if let Some((fields, value)) = fields.as_object_mut().zip(value) {
        fields.insert(name.into(), json!(value));
    }
}

fn trim(tx: &mut Transaction<'_>, id: SubscriptionId) {
    if let Some(subscription) = tx.state().callbacks.get(id).cloned() {
        queues::trim(tx, &subscription);
    } else if queues::purge(tx, id) {
        subscriptions::forget(tx, id);
    } else {
        tx.wake_leader();
    }
}

/// Whether no node has had the address for as long as events are kept. Only newer events that reach
/// a limit prove it: the whole cluster may have been down.
fn is_abandoned(tick: &Tick<'_>, subscription: &Subscription) -> bool {
    let Subscription { id, terms, .. } = subscription;
    let status = tick.state.jobs.get(&subscription.job()).map(|job| &job.status);
    let Some(&JobStatus::Queued { not_before: since }) = status else { return false };
    let is_full = || backlog(tick.rows, *id).waiting >= terms.events_max.into();
    let is_proof = |oldest: Waiting| {
        oldest.at > since && (oldest.at + terms.keep_for <= tick.now || is_full())
    };
    since + terms.keep_for <= tick.now && oldest(tick.rows, *id).is_some_and(is_proof)
}
