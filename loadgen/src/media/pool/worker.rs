//! Worker thread: the event loop for a set of clients.

use std::{cmp::Reverse, collections::BinaryHeap, fs, time::Duration};

use anyhow::Result;
use mio::{Events, Poll, Token};
use slab::Slab;
use tokio::sync::mpsc::{self, error::TryRecvError};

use super::{Job, WAKE};
use crate::{
    clock,
    media::{
        client::{Buffers, Client, RtcFactory, Setup, Tick},
        stats::Stats,
    },
};

/// A thread with nothing to do looks up so often.
const REST_MAX: Duration = Duration::from_millis(100);
/// Most socket events per poll.
const EVENTS_MAX: usize = 1_024;
/// Jobs run before sockets and timers get their turn.
const ORDERS_MAX: usize = 16;

/// The thread.
pub(crate) struct Worker {
    poll: Poll,
    kit: RtcFactory,
    run: u32,
    clients: Slab<Client>,
    /// Client deadlines. An entry may be stale and fire early.
    timers: BinaryHeap<Reverse<(Duration, usize)>>,
    stats: Stats,
    usage: Usage,
    orders: mpsc::Receiver<Job>,
}

impl Worker {
    pub(super) fn new(poll: Poll, kit: RtcFactory, run: u32, orders: mpsc::Receiver<Job>) -> Self {
        Self {
            poll,
            kit,
            run,
            clients: Slab::new(),
            timers: BinaryHeap::new(),
            stats: Stats::default(),
            usage: Usage::default(),
            orders,
        }
    }

    /// Runs until the job queue closes.
    pub(super) fn work(mut self) {
        let mut events = Events::with_capacity(EVENTS_MAX);
        let mut buffers = Buffers::default();
        let mut busy_since = None;
        loop {
            if let Some(began) = busy_since {
                // What came at its beginning has waited for so long.
                let took = clock::since_beginning(clock::instant()).saturating_sub(began);
                self.stats.generator.late.record(took);
            }
            let next = self.timers.peek().map_or(Duration::MAX, |Reverse((at, _))| *at);
            let rest = next.saturating_sub(clock::since_beginning(clock::instant()));
            // An interrupted call is made again.
            let _interrupted = self.poll.poll(&mut events, Some(rest.min(REST_MAX)));
            let now = clock::since_beginning(clock::instant());
            busy_since = (!events.is_empty()).then_some(now);
            for event in events.iter().filter(|event| event.token() != WAKE) {
                self.with(event.token().0, |client, turn| client.receive(&mut buffers, turn));
            }
            self.attend();
            if !self.follow_orders() {
                return;
            }
        }
    }

    /// Runs queued jobs; `false` once the queue is closed.
    fn follow_orders(&mut self) -> bool {
        for _ in 0..ORDERS_MAX {
            match self.orders.try_recv() {
                Ok(order) => order(self),
                Err(TryRecvError::Empty) => return true,
                Err(TryRecvError::Disconnected) => return false,
            }
        }
        // There may be more: the next look is due at once.
        self.timers.push(Reverse((Duration::ZERO, usize::MAX)));
        true
    }

    /// Looks after those whose time has come.
    fn attend(&mut self) {
        let now = clock::since_beginning(clock::instant());
        while let Some(Reverse((at, slot))) = self.timers.peek().copied()
            && at <= now
        {
            self.timers.pop();
            let Some(client) = self.clients.get_mut(slot) else { continue };
            if client.queued == at {
                client.queued = Duration::MAX;
            }
            self.with(slot, |_, _| ());
        }
    }

    /// Adds a client. Returns its slot and its offer, unless the server offers.
    pub(super) fn open(&mut self, setup: Setup) -> Result<(usize, Option<String>)> {
        let entry = self.clients.vacant_entry();
        let slot = entry.key();
        let at = (self.poll.registry(), Token(slot));
        let (client, offer) = Client::new(setup, &self.kit, at, clock::instant())?;
        entry.insert(client);
        Ok((slot, offer))
    }

    /// Runs a closure on a client and processes the resulting output.
    pub(super) fn with<T>(
        &mut self,
        slot: usize,
        act: impl FnOnce(&mut Client, &mut Tick<'_>) -> T,
    ) -> Option<T> {
        let client = self.clients.get_mut(slot)?;
        let mut turn = Tick::begin(self.run, &mut self.stats);
        let done = act(client, &mut turn);
        client.attend(&mut turn);
        let due = client.due();
        if due < client.queued {
            client.queued = due;
            self.timers.push(Reverse((due, slot)));
        }
        Some(done)
    }

    /// Removes a client.
    pub(super) fn close(&mut self, slot: usize, from: Duration) {
        self.with(slot, |client, turn| {
            client.sum_up(from, turn);
            client.leave(turn);
        });
        self.clients.try_remove(slot);
    }

    /// Collects every client's playout statistics.
    pub(super) fn sum_up(&mut self, from: Duration) {
        let slots: Vec<usize> = self.clients.iter().map(|(slot, _)| slot).collect();
        for slot in slots {
            self.with(slot, |client, turn| client.sum_up(from, turn));
        }
    }

    /// What was counted since the last time.
    pub(super) fn take(&mut self) -> Stats {
        let mut stats = std::mem::take(&mut self.stats);
        (stats.generator.worked, stats.generator.queued) = self.usage.grown();
        stats
    }
}

/// Processor time of the calling thread, and the time it waited for a processor.
#[derive(Default)]
struct Usage([Duration; 2]);

impl Usage {
    /// What came to it since the last time.
    fn grown(&mut self) -> (Duration, Duration) {
        let text = fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
        let mut numbers = text.split_whitespace().map(|number| number.parse().unwrap_or(0));
        let now = [(); 2].map(|()| Duration::from_nanos(numbers.next().unwrap_or(0)));
        let [worked, queued] = std::mem::replace(&mut self.0, now);
        let [now_worked, now_queued] = now;
        (now_worked.saturating_sub(worked), now_queued.saturating_sub(queued))
    }
}
