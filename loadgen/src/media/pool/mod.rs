//! Worker pool: threads that drive all media connections. Signalling runs separately, submits jobs
//! and awaits their results.

mod worker;

use std::{sync::Arc, thread, time::Duration};

use anyhow::{Context as _, Result, anyhow};
use mio::{Poll, Token, Waker};
use rustix::process::{Resource, getrlimit, setrlimit};
use tokio::sync::{mpsc, oneshot};

use self::worker::Worker;
use super::{
    client::{Client, RtcFactory, Setup, Tick},
    stats::Stats,
};
use crate::clock;

/// Capacity of a thread's job queue; senders wait when it is full.
const ORDERS_MAX: usize = 256;
/// The poll token that signals a job.
const WAKE: Token = Token(usize::MAX);

/// Something that a thread is to do.
type Job = Box<dyn FnOnce(&mut Worker) + Send>;

struct WorkerHandle {
    orders: mpsc::Sender<Job>,
    waker: Waker,
}

/// The threads. They end when the last copy of this is dropped.
#[derive(Clone)]
pub(crate) struct WorkerPool(Arc<[WorkerHandle]>);

/// A client's thread and slot.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClientSlot {
    thread: usize,
    slot: usize,
}

impl WorkerPool {
    /// Starts so many threads.
    pub(crate) fn start(threads: usize) -> Result<Self> {
        // Each participant takes two files; usually fewer are allowed than may be asked for.
        let mut files = getrlimit(Resource::Nofile);
        files.current = files.maximum;
        setrlimit(Resource::Nofile, files)?;
        let kit = RtcFactory::make()?;
        let run = std::process::id() ^ u32::try_from(clock::unix_s() & 0x7fff_ffff).unwrap_or(0);
        let desk = |number| {
            let poll = Poll::new()?;
            let waker = Waker::new(poll.registry(), WAKE)?;
            let (orders, receiver) = mpsc::channel(ORDERS_MAX);
            let worker = Worker::new(poll, kit.clone(), run, receiver);
            thread::Builder::new().name(format!("media-{number}")).spawn(|| worker.work())?;
            Ok(WorkerHandle { orders, waker })
        };
        Ok(Self((0..threads.max(1)).map(desk).collect::<Result<_>>()?))
    }

    /// Adds a client on the thread for its number. Returns its slot and its offer, unless the
    /// server offers.
    pub(crate) async fn open(&self, setup: Setup) -> Result<(ClientSlot, Option<String>)> {
        let thread = usize::try_from(setup.number).unwrap_or(0) % self.0.len();
        let (slot, offer) = self.ask(thread, |worker| worker.open(setup)).await??;
        Ok((ClientSlot { thread, slot }, offer))
    }

    /// Runs a closure on a client.
    pub(crate) async fn with<T: Send + 'static>(
        &self,
        place: ClientSlot,
        act: impl FnOnce(&mut Client, &mut Tick<'_>) -> T + Send + 'static,
    ) -> Result<T> {
        let done = self.ask(place.thread, move |worker| worker.with(place.slot, act)).await?;
        done.context("no client in this slot")
    }

    /// Removes a client. Its freezes count from `from` on.
    pub(crate) async fn close(&self, place: ClientSlot, from: Duration) -> Result<()> {
        self.ask(place.thread, move |worker| worker.close(place.slot, from)).await
    }

    /// Statistics since the last call. With `from`, connected clients add their playout statistics
    /// since then.
    pub(crate) async fn take(&self, from: Option<Duration>) -> Result<Stats> {
        let mut stats = Stats::default();
        for thread in 0..self.0.len() {
            let part = self.ask(thread, move |worker| {
                if let Some(from) = from {
                    worker.sum_up(from);
                }
                worker.take()
            });
            stats.merge(&part.await?);
        }
        Ok(stats)
    }

    async fn ask<T: Send + 'static>(
        &self,
        thread: usize,
        work: impl FnOnce(&mut Worker) -> T + Send + 'static,
    ) -> Result<T> {
        let desk = self.0.get(thread).context("no such thread")?;
        let (reply, answer) = oneshot::channel();
        let order: Job = Box::new(move |worker| {
            // The caller may be gone.
            let _gone = reply.send(work(worker));
        });
        desk.orders.send(order).await.map_err(|_| anyhow!("the thread has ended"))?;
        desk.waker.wake()?;
        answer.await.context("the thread has ended")
    }
}
