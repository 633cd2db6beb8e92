//! Subscriptions: the events of a domain in log order, each with the state after it.

use std::{any::Any, collections::VecDeque, convert::Infallible, sync::Arc};

use parking_lot::Mutex;
use state_machine::{Domain, State, endings::Provenance};
use tokio::sync::Notify;

use crate::{
    CommandSender, LogClient, SubmitError, Submitted,
    client::{finish, proposal_span},
    dispatch::{Subscriber, Waiter},
    screening::{HeldCommand, SenderQueues, is_rejection},
};

/// A consumer that is this many commands behind gets a gap, so that it stops nobody.
pub(crate) const BACKLOG_MAX: usize = 65_536;

/// An item of a subscription.
pub enum Update<D: Domain, T = Infallible> {
    /// The events of one command.
    Events {
        /// At least one.
        events: Vec<D::Event>,
        /// This node submitted the command.
        is_local: bool,
    },
    /// The end of a command of this subscription's [`Submitter`], with its context. It follows the
    /// command's events, and is never dropped.
    Done(T, Submitted<D>),
    /// Events were skipped, by a snapshot or because the consumer was too slow: read the state.
    Gap,
}

/// The events of a domain. A consumer that must handle the results of its own commands in log order
/// submits them by [`Subscription::submitter`], each with a context `T`.
pub struct Subscription<D: Domain, T = Infallible> {
    submitter: Submitter<D, T>,
    state: Arc<State>,
}

/// Submits commands whose results arrive in a [`Subscription`].
pub struct Submitter<D: Domain, T> {
    log: LogClient,
    queue: Arc<Queue<D, T>>,
}

type Item<D, T> = (Update<D, T>, Option<Arc<State>>);

struct Queue<D: Domain, T> {
    items: Mutex<VecDeque<Item<D, T>>>,
    filled: Notify,
    senders: SenderQueues,
}

impl<D: Domain, T: Send + 'static> Subscription<D, T> {
    /// Subscribes from now on.
    #[must_use]
    pub fn new(log: &LogClient) -> Self {
        let queue = Arc::new(Queue {
            items: Mutex::default(),
            filled: Notify::new(),
            senders: SenderQueues::default(),
        });
        let state = log.0.dispatcher.subscribe(D::TAG, Arc::<Queue<D, T>>::downgrade(&queue));
        Self { submitter: Submitter { log: log.clone(), queue }, state }
    }

    /// The next update. Cancel safe.
    pub async fn next(&mut self) -> Update<D, T> {
        loop {
            if let Some(update) = self.try_next() {
                return update;
            }
            self.submitter.queue.filled.notified().await;
        }
    }

    /// The next update, if one is ready.
    pub fn try_next(&mut self) -> Option<Update<D, T>> {
        let (update, state) = self.submitter.queue.items.lock().pop_front()?;
        if let Some(state) = state {
            self.state = state;
        }
        Some(update)
    }

    /// The state after the last update that was taken.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The submitter of this subscription.
    #[must_use]
    pub const fn submitter(&self) -> &Submitter<D, T> {
        &self.submitter
    }
}

impl<D: Domain, T: Send + 'static> Submitter<D, T> {
    /// Submits a command of this domain, or of one with the same results.
    pub fn submit<C>(&self, command: &C::Command, context: T)
    where
        C: Domain<Output = D::Output, Reject = D::Reject>,
    {
        self.log.propose_for(self.log.encode::<C>(command), self.waiter(None, context));
    }

    /// As [`Self::submit`], for a command that a client has filled. If it is screened and its
    /// domain rejects it, it does not enter the log. It keeps its order among those of its sender.
    pub fn submit_from<C>(&self, sender: CommandSender, command: &C::Command, context: T)
    where
        C: Domain<Output = D::Output, Reject = D::Reject>,
    {
        self.submit_from_for::<C>(sender, &Provenance::default(), command, context);
    }

    /// As [`Self::submit_from`] and [`LogClient::submit_for`].
    pub fn submit_from_for<C>(
        &self,
        sender: CommandSender,
        provenance: &Provenance,
        command: &C::Command,
        context: T,
    ) where
        C: Domain<Output = D::Output, Reject = D::Reject>,
    {
        let waiter = self.waiter(Some(sender), context);
        match self.log.wrap(provenance, self.log.encode::<C>(command)) {
            Ok(command) => {
                let held = HeldCommand { command, is_rejection: is_rejection::<C>, waiter };
                self.queue.senders.submit(&self.log, sender, held);
            }
            Err(error) => waiter(Err(error), None),
        }
    }

    fn waiter(&self, sender: Option<CommandSender>, context: T) -> Waiter {
        let queue = Arc::clone(&self.queue);
        let span = proposal_span::<D>();
        Box::new(move |completion, state| {
            let submitted = finish::<D>(span, completion);
            if let (Some(sender), Err(SubmitError::Rejected(_))) = (sender, &submitted) {
                queue.senders.note_rejection(sender);
            }
            let mut items = queue.items.lock();
            items.push_back((Update::Done(context, submitted), state.cloned()));
            let is_first = items.len() == 1;
            drop(items);

            // Otherwise the consumer is woken for the earlier items, at the end of their round.
            if is_first {
                queue.filled.notify_one();
            }
        })
    }
}

impl<D: Domain, T> Clone for Submitter<D, T> {
    fn clone(&self) -> Self {
        Self { log: self.log.clone(), queue: Arc::clone(&self.queue) }
    }
}

impl<D: Domain, T: Send> Subscriber for Queue<D, T> {
    fn push(&self, events: &mut dyn Any, is_last: bool, is_local: bool, state: &Arc<State>) {
        let Some(events) = events.downcast_mut::<Vec<D::Event>>() else { return };
        let events = if is_last { std::mem::take(events) } else { events.clone() };
        let mut items = self.items.lock();
        let update = if items.len() < BACKLOG_MAX {
            Update::Events { events, is_local }
        } else {
            metrics::counter!("stoa_log_subscription_overflows_total").increment(1);
            items.retain(|(update, _)| matches!(update, Update::Done(..)));
            Update::Gap
        };
        items.push_back((update, Some(Arc::clone(state))));
    }

    fn gap(&self, state: &Arc<State>) {
        self.items.lock().push_back((Update::Gap, Some(Arc::clone(state))));
    }

    fn wake(&self) {
        if !self.items.lock().is_empty() {
            self.filled.notify_one();
        }
    }
}
