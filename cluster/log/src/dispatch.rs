//! Dispatch of applied commands to their submitters and to subscribers, in log order.

use std::{
    any::Any,
    collections::{BTreeMap, VecDeque},
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering},
    },
};

use parking_lot::Mutex;
use proto::error::{ErrorCode, NodeError};
use state_machine::{Domain as _, Events, Registry, State, endings::Endings};
use tokio::sync::{Notify, oneshot};

use crate::{Outcome, Replica, replica::Versioned};

/// What comes out of the log.
#[derive(Debug)]
pub enum LogEvent {
    /// A command was applied.
    Applied {
        /// Its id, on the node that proposed it.
        id: Option<u64>,
        outcome: Outcome,
    },
    /// A command of this node was not applied, or its outcome is unknown.
    Refused {
        id: u64,
        /// The reason.
        error: NodeError,
    },
    /// A snapshot replaced the rows: the commands in between have no events.
    Restored,
}

/// A domain's `Result<Output, Reject>`, or why there is none.
pub(crate) type Completion = Result<Box<dyn Any + Send>, NodeError>;
/// Receives the completion of a command, and the state after it if it was applied.
pub(crate) type Waiter = Box<dyn FnOnce(Completion, Option<&Arc<State>>) + Send>;

/// A subscription with its types erased.
pub(crate) trait Subscriber: Send + Sync {
    /// Queues a `Vec<Event>`; the last subscriber takes it, the others copy it.
    fn push(&self, events: &mut dyn Any, is_last: bool, is_local: bool, state: &Arc<State>);
    fn gap(&self, state: &Arc<State>);
    /// Wakes the consumer if anything is queued.
    fn wake(&self);
}

/// Receives the log's events for a [`crate::LogClient`].
pub struct Dispatcher {
    /// Those of its replica.
    pub(crate) domains: Registry,
    /// The apply thread's state, which may be ahead of the events.
    latest: Arc<Mutex<Versioned>>,
    stream: Mutex<Stream>,
    pending: Mutex<Pending>,
    pub(crate) due: Notify,
    /// The rounds so far.
    pub(crate) rounds: AtomicU64,
    /// Notifies its waiters after each round.
    pub(crate) dispatched: Notify,
    /// Notifies its waiters when an API key or an operator may have ended. Every connection waits
    /// here, which would be too many subscribers for each round to look at.
    pub(crate) maker_ended: Notify,
}

#[derive(Default)]
struct Stream {
    /// The state after the last dispatched event.
    current: Versioned,
    subscribers: Subscribers,
}

/// By the tag of their domain. A node has dozens, and a round concerns few of them.
type Subscribers = BTreeMap<u8, Vec<Weak<dyn Subscriber>>>;

/// Bounded by the log, which refuses proposals when too many have no outcome.
#[derive(Default)]
struct Pending {
    next: u64,
    waiters: BTreeMap<u64, Waiter>,
    /// Each is dropped when no waiter below its id is left. In the order of the ids.
    barriers: VecDeque<(u64, oneshot::Sender<()>)>,
}

impl Dispatcher {
    /// A dispatcher for the outcomes of a replica.
    #[must_use]
    pub fn of(replica: &Replica) -> Arc<Self> {
        Arc::new(Self {
            domains: replica.machine.domains(),
            latest: Arc::clone(&replica.latest),
            stream: Mutex::default(),
            pending: Mutex::default(),
            due: Notify::new(),
            rounds: AtomicU64::new(0),
            dispatched: Notify::new(),
            maker_ended: Notify::new(),
        })
    }

    /// Dispatches a round of events. It never waits for a consumer, and wakes each once for
    /// all its events.
    pub fn dispatch(&self, round: impl IntoIterator<Item = LogEvent>) {
        let mut stream = self.stream.lock();
        let Stream { current, subscribers } = &mut *stream;
        let mut concerned = BTreeMap::new();
        for event in round {
            match event {
                LogEvent::Applied { id, outcome: Outcome { applied, version } } => {
                    if let Some(state) = applied.state.filter(|_| version > current.version) {
                        *current = Versioned { version, state };
                    }
                    for events in applied.events {
                        if events.tag == Endings::TAG {
                            self.maker_ended.notify_waiters();
                        }
                        let of_domain = concerned.entry(events.tag);
                        let of_domain =
                            of_domain.or_insert_with_key(|tag| alive(subscribers, *tag));
                        fan_out(of_domain, events, id.is_some(), &current.state);
                    }
                    if let Some(id) = id {
                        self.complete(id, Ok(applied.result), Some(&current.state));
                    }
                    if applied.wakes_leader {
                        self.due.notify_one();
                    }
                }
                LogEvent::Refused { id, error } => self.complete(id, Err(error), None),
                LogEvent::Restored => {
                    current.clone_from(&self.latest.lock());
                    self.maker_ended.notify_waiters();
                    concerned
                        .extend(subscribers.keys().map(|tag| (*tag, alive(subscribers, *tag))));
                    concerned.values().flatten().for_each(|one| one.gap(&current.state));
                }
            }
        }
        drop(stream);
        concerned.values().flatten().for_each(|subscriber| subscriber.wake());
        self.rounds.fetch_add(1, Ordering::Release);
        self.dispatched.notify_waiters();
    }

    /// Ends the commands that have no outcome, because the log has stopped.
    pub fn close(&self) {
        let mut pending = self.pending.lock();
        let waiters = std::mem::take(&mut pending.waiters);
        pending.release_barriers();
        drop(pending);
        waiters
            .into_values()
            .for_each(|waiter| waiter(Err(ErrorCode::OutcomeUnknown.into()), None));
    }

    pub(crate) fn state(&self) -> Arc<State> {
        Arc::clone(&self.latest.lock().state)
    }

    /// Adds a subscriber, and returns the state before its first event.
    pub(crate) fn subscribe(&self, tag: u8, subscriber: Weak<dyn Subscriber>) -> Arc<State> {
        let mut stream = self.stream.lock();
        let of_domain = stream.subscribers.entry(tag).or_default();
        of_domain.retain(|subscriber| subscriber.strong_count() > 0);
        of_domain.push(subscriber);
        Arc::clone(&stream.current.state)
    }

    /// Registers a waiter, and returns the id to propose under.
    pub(crate) fn register(&self, waiter: Waiter) -> u64 {
        let mut pending = self.pending.lock();
        let id = pending.next;
        pending.next += 1;
        pending.waiters.insert(id, waiter);
        id
    }

    /// Ends when every command that this node has proposed so far has an outcome.
    pub(crate) async fn until_settled(&self) {
        let (barrier, released) = oneshot::channel();
        {
            let mut pending = self.pending.lock();
            let next = pending.next;
            pending.barriers.push_back((next, barrier));
            pending.release_barriers();
        }
        let _dropped = released.await;
    }

    pub(crate) fn complete(&self, id: u64, completion: Completion, state: Option<&Arc<State>>) {
        let mut pending = self.pending.lock();
        let waiter = pending.waiters.remove(&id);
        pending.release_barriers();
        drop(pending);
        if let Some(waiter) = waiter {
            waiter(completion, state);
        }
    }
}

impl Pending {
    fn release_barriers(&mut self) {
        while let Some((end, _)) = self.barriers.front()
            && self.waiters.range(..*end).next().is_none()
        {
            self.barriers.pop_front();
        }
    }
}

fn alive(all: &Subscribers, tag: u8) -> Vec<Arc<dyn Subscriber>> {
    all.get(&tag).into_iter().flatten().filter_map(Weak::upgrade).collect()
}

fn fan_out(to: &[Arc<dyn Subscriber>], mut events: Events, is_local: bool, state: &Arc<State>) {
    for (number, subscriber) in (1..).zip(to) {
        subscriber.push(&mut *events.events, number == to.len(), is_local, state);
    }
}
