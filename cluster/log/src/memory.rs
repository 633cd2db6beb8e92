//! A log of one node, in memory: commands are applied at once, by the same state machine.

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU16, Ordering},
    },
};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    level::Level,
    store::{Batch, Memory, View},
    time::LogTime,
};
use state_machine::Registry;

use crate::{Dispatcher, Log, LogClient, LogEvent, Replica, timers::TICK};

/// A log that is neither replicated nor durable, for node-local work and for tests.
pub struct MemoryLog {
    node: NodeId,
    clock: Box<dyn Fn() -> LogTime + Send + Sync>,
    applied: Mutex<(Replica, Memory, LogTime)>,
    dispatcher: Arc<Dispatcher>,
    level: AtomicU16,
    has_leader: AtomicBool,
    is_out_of_space: AtomicBool,
}

impl MemoryLog {
    /// An empty log at the highest level, and its client.
    pub fn start(
        domains: Registry,
        node: NodeId,
        clock: impl Fn() -> LogTime + Send + Sync + 'static,
    ) -> (Arc<Self>, LogClient) {
        let replica = Replica::new(domains);
        let dispatcher = Dispatcher::of(&replica);
        let log = Arc::new(Self {
            node,
            clock: Box::new(clock),
            applied: Mutex::new((replica, Memory::default(), LogTime(0))),
            dispatcher: Arc::clone(&dispatcher),
            level: AtomicU16::new(Level::MAX.0),
            has_leader: AtomicBool::new(true),
            is_out_of_space: AtomicBool::new(false),
        });
        (Arc::clone(&log), LogClient::new(log, dispatcher))
    }

    /// Sets the feature level.
    pub fn set_level(&self, level: Level) {
        self.level.store(level.0, Ordering::Relaxed);
    }

    /// Without a leader it refuses commands, as a node does that is cut off.
    pub fn set_has_leader(&self, has_leader: bool) {
        self.has_leader.store(has_leader, Ordering::Relaxed);
    }

    /// Says that the disks are full, or have room again.
    pub fn set_out_of_space(&self, is_out_of_space: bool) {
        self.is_out_of_space.store(is_out_of_space, Ordering::Relaxed);
    }

    fn check_leader(&self) -> Result<(), NodeError> {
        let refusal = || NodeError { retry: Retry::After(TICK), ..ErrorCode::NoLeader.into() };
        self.has_leader().then_some(()).ok_or_else(refusal)
    }
}

impl Log for MemoryLog {
    fn propose(&self, id: u64, command: Bytes) -> Result<(), NodeError> {
        self.check_leader()?;
        let (replica, rows, at) = &mut *self.applied.lock();
        *at = self.now().max(*at);
        let mut batch = Batch::new();
        let outcome = replica.apply(rows, *at, self.level(), &command, &mut batch);
        let outcome = outcome.map_err(|error| NodeError::new(ErrorCode::Internal, error))?;
        rows.write(batch);
        self.dispatcher.dispatch([LogEvent::Applied { id: Some(id), outcome }]);
        Ok(())
    }

    fn view(&self, look: &mut dyn FnMut(&dyn View)) -> Result<(), NodeError> {
        look(&self.applied.lock().1);
        Ok(())
    }

    fn linearizable(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        Box::pin(std::future::ready(self.check_leader()))
    }

    fn node(&self) -> NodeId {
        self.node
    }

    fn now(&self) -> LogTime {
        (self.clock)()
    }

    fn level(&self) -> Level {
        Level(self.level.load(Ordering::Relaxed))
    }

    fn level_obstacle(&self) -> String {
        "the level is held".to_owned()
    }

    fn is_leader(&self) -> bool {
        self.has_leader()
    }

    fn has_leader(&self) -> bool {
        self.has_leader.load(Ordering::Relaxed)
    }

    fn is_out_of_space(&self) -> bool {
        self.is_out_of_space.load(Ordering::Relaxed)
    }

    fn reachable(&self) -> BTreeSet<NodeId> {
        BTreeSet::from([self.node])
    }

    fn members(&self) -> BTreeSet<NodeId> {
        self.reachable()
    }
}
