//! Submitting commands and reading the state.

use std::{any::Any, fmt, ops::Deref, sync::Arc, time::Duration};

use bytes::Bytes;
use platform_runtime::spawn;
use platform_telemetry::traces::Span;
use proto::{
    error::{ErrorCode, NodeError, Retry, SubmitError},
    id::NodeId,
    level::{Level, Rule},
    store::View,
    time::LogTime,
};
use state_machine::{
    Domain, Growth as _, Registry, State,
    endings::{self, Provenance},
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use crate::{
    Dispatcher, Log, LogEvent, MemoryLog, Subscription,
    catch_up::CatchUpRounds,
    dispatch::{Completion, Waiter},
    metering::PendingUsage,
    timers,
};

/// Concurrent reads of rows; more are refused, because each may hold a thread.
const READS_MAX: usize = 1_024;
/// Freeing space takes an operator minutes, and every client with a message to send tries again.
const DISK_FULL_RETRY_AFTER: Duration = Duration::from_secs(10);
/// When a request may be repeated that a node has refused because it is still catching up.
const CATCH_UP_RETRY_AFTER: Duration = Duration::from_millis(500);

/// A read of rows without its types.
type ErasedRead = Box<dyn FnOnce(&dyn View) -> Box<dyn Any + Send> + Send>;

/// How a command of a domain ended.
pub type Submitted<D> = Result<<D as Domain>::Output, SubmitError<<D as Domain>::Reject>>;

/// The replicated state, as one node uses it. Cheap to clone. Dereferences to its [`Log`], for the
/// time, the level and the leader.
#[derive(Clone)]
pub struct LogClient(pub(crate) Arc<Inner>);

pub(crate) struct Inner {
    log: Arc<dyn Log>,
    pub(crate) dispatcher: Arc<Dispatcher>,
    pub(crate) reads: Arc<Semaphore>,
    pub(crate) catch_ups: CatchUpRounds,
    /// Where [`LogClient::ticks`] count from.
    pub(crate) started_at: tokio::time::Instant,
    pub(crate) usage: parking_lot::Mutex<PendingUsage>,
}

impl LogClient {
    /// Connects to a log that has started, and whose events go to `dispatcher` from now on. Within
    /// a runtime it also starts the task that submits due commands.
    #[must_use]
    pub fn new(log: Arc<dyn Log>, dispatcher: Arc<Dispatcher>) -> Self {
        // Entries replayed at startup have no events.
        dispatcher.dispatch([LogEvent::Restored]);
        let reads = Arc::new(Semaphore::new(READS_MAX));
        let started_at = log.next_tick(timers::TICK) - timers::TICK;
        let catch_ups = CatchUpRounds::default();
        let usage = parking_lot::Mutex::default();
        let inner = Arc::new(Inner { log, dispatcher, reads, catch_ups, started_at, usage });
        if tokio::runtime::Handle::try_current().is_ok() {
            let dispatcher = Arc::clone(&inner.dispatcher);
            spawn::task(timers::run(Arc::downgrade(&inner), dispatcher, started_at));
        }
        Self(inner)
    }

    /// A client of a new [`MemoryLog`].
    #[must_use]
    pub fn in_memory(
        domains: Registry,
        node: NodeId,
        clock: impl Fn() -> LogTime + Send + Sync + 'static,
    ) -> Self {
        MemoryLog::start(domains, node, clock).1
    }

    /// A client of a new log in this node's memory, with the cluster's clock. It holds what
    /// happens before the replicated log is ready to take it, such as the first webhooks of a new
    /// receiver.
    #[must_use]
    pub fn node_local(&self) -> Self {
        let cluster = self.clone();
        Self::in_memory(self.domains(), self.node(), move || cluster.log_time())
    }

    pub(crate) fn domains(&self) -> Registry {
        self.0.dispatcher.domains
    }

    /// Submits a command at once, after those that this node submitted before. The future ends when
    /// it is durable and applied here; dropping it does not withdraw the command.
    ///
    /// # Errors
    /// [`SubmitError`].
    pub fn submit<D: Domain>(
        &self,
        command: &D::Command,
    ) -> impl Future<Output = Submitted<D>> + Send + use<D> {
        self.submit_for::<D>(&Provenance::default(), command)
    }

    /// As [`Self::submit`]. What the command makes ends with the makers behind its request.
    ///
    /// # Errors
    /// [`SubmitError`].
    pub fn submit_for<D: Domain>(
        &self,
        provenance: &Provenance,
        command: &D::Command,
    ) -> impl Future<Output = Submitted<D>> + Send + use<D> {
        let span = proposal_span::<D>();
        let completion = self.submit_encoded(self.wrap(provenance, self.encode::<D>(command)));
        async { finish::<D>(span, completion.await) }
    }

    /// Submits an idempotent command again and again, until it is applied.
    ///
    /// # Errors
    /// It was rejected, or refused for a reason that waiting does not change.
    pub async fn submit_until_applied<D: Domain>(&self, command: &D::Command) -> Submitted<D> {
        loop {
            let pause = match self.submit::<D>(command).await {
                Err(SubmitError::Refused(NodeError { retry: Retry::After(pause), .. })) => pause,
                submitted => return submitted,
            };
            tokio::time::sleep(pause).await;
        }
    }

    /// The events of a domain from now on.
    #[must_use]
    pub fn subscribe<D: Domain>(&self) -> Subscription<D> {
        Subscription::new(self)
    }

    /// The state in memory, with every command that was acknowledged on this node.
    #[must_use]
    pub fn state(&self) -> Arc<State> {
        self.0.dispatcher.state()
    }

    /// Reads rows, on a thread that may wait for the disk. It sees every command that was
    /// acknowledged on this node; after [`Log::linearizable`], on any node.
    ///
    /// # Errors
    /// Too many reads are under way, or the node is stopping.
    pub async fn read<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        downcast(self.read_erased(self.read_permit()?, erase(look)).await)
    }

    fn read_permit(&self) -> Result<OwnedSemaphorePermit, NodeError> {
        Arc::clone(&self.0.reads).try_acquire_owned().map_err(|_| {
            metrics::counter!("stoa_im_reads_refused_total").increment(1);
            NodeError { retry: Retry::After(timers::TICK), ..ErrorCode::NodeOverloaded.into() }
        })
    }

    /// As [`Self::read`], with a place among the reads that are under way.
    pub(crate) async fn read_with<T: Send + 'static>(
        &self,
        permit: OwnedSemaphorePermit,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        downcast(self.read_erased(permit, erase(look)).await)
    }

    /// Hundreds of places read rows, and this is compiled once for them all.
    async fn read_erased(
        &self,
        permit: OwnedSemaphorePermit,
        look: ErasedRead,
    ) -> Result<Box<dyn Any + Send>, NodeError> {
        let log = Arc::clone(&self.0.log);
        let read = spawn::blocking(move || {
            let (_permit, mut look, mut seen) = (permit, Some(look), None);
            log.view(&mut |rows| seen = look.take().map(|look| look(rows))).map(|()| seen)
        });
        read.await.unwrap_or(Ok(None))?.ok_or_else(|| ErrorCode::Internal.into())
    }

    /// Ends when the cluster has a rule.
    pub async fn until_rule(&self, rule: Rule) {
        while !self.level().has(rule) {
            tokio::time::sleep(timers::TICK).await;
        }
    }

    /// Refuses a request that needs a rule which the cluster does not have yet.
    ///
    /// # Errors
    /// [`ErrorCode::FeatureNotYet`], with what keeps the feature level from rising, or
    /// [`ErrorCode::NoLeader`] on a new node that has not caught up with the floor.
    pub fn require_rule(&self, rule: Rule) -> Result<(), NodeError> {
        if self.level().has(rule) { Ok(()) } else { Err(self.level_refusal(rule.level())) }
    }

    /// As [`Self::require_rule`], if only a `part` of the request needs the rule.
    ///
    /// # Errors
    /// [`ErrorCode::FeatureNotYet`], which names the part.
    pub fn require_rule_for(&self, part: &str, rule: Rule) -> Result<(), NodeError> {
        self.require_rule(rule)
            .map_err(|error| NodeError { message: format!("{part} {}", error.message), ..error })
    }

    /// Refuses a request on a node that has started without data, until it has caught up with the
    /// floor. No other node runs its services below the floor.
    ///
    /// # Errors
    /// [`ErrorCode::NoLeader`], which asks for a retry.
    pub fn require_floor(&self) -> Result<(), NodeError> {
        if self.level() >= Level::FLOOR {
            return Ok(());
        }
        let message = "this node has not caught up with its cluster yet";
        let retry = Retry::After(CATCH_UP_RETRY_AFTER);
        Err(NodeError { retry, ..NodeError::new(ErrorCode::NoLeader, message) })
    }

    fn level_refusal(&self, needed: Level) -> NodeError {
        if let Err(refusal) = self.require_floor() {
            return refusal;
        }

        let level = self.level();
        let obstacle = self.level_obstacle();
        let message = format!("needs level {needed}, the cluster has {level}: {obstacle}");
        NodeError::new(ErrorCode::FeatureNotYet, message)
    }

    /// Admits and encodes a command. All pass here but those that are due, which add no data.
    ///
    /// The level is checked here, because the leader passes commands on without reading them.
    pub(crate) fn encode<D: Domain>(&self, command: &D::Command) -> Result<Vec<u8>, NodeError> {
        let needed = D::level(command);
        if needed > self.level() {
            return Err(self.level_refusal(needed));
        }
        if self.is_out_of_space() && command.adds_data() {
            metrics::counter!("stoa_log_disk_full_refusals_total").increment(1);
            let retry = Retry::After(DISK_FULL_RETRY_AFTER);
            return Err(NodeError { retry, ..ErrorCode::DiskFull.into() });
        }

        state_machine::encode::<D>(command).map_err(|error| {
            // No finding: only a bug can cause it, and the request fails.
            tracing::error!(%error, "a command does not read back and was not proposed");
            ErrorCode::Internal.into()
        })
    }

    /// Puts the provenance before an encoded command, if there is one.
    pub(crate) fn wrap(
        &self,
        provenance: &Provenance,
        command: Result<Vec<u8>, NodeError>,
    ) -> Result<Vec<u8>, NodeError> {
        if provenance.is_empty() {
            return command;
        }
        Ok(endings::wrap(provenance, &command?))
    }

    pub(crate) fn submit_encoded(
        &self,
        command: Result<Vec<u8>, NodeError>,
    ) -> impl Future<Output = Completion> + Send + use<> {
        let (sender, receiver) = oneshot::channel();
        self.propose_for(command, Box::new(|completion, _| drop(sender.send(completion))));
        async { receiver.await.unwrap_or_else(|_| Err(ErrorCode::OutcomeUnknown.into())) }
    }

    pub(crate) fn propose_for(&self, command: Result<Vec<u8>, NodeError>, waiter: Waiter) {
        let id = self.0.dispatcher.register(waiter);
        let proposed = command.and_then(|command| {
            if self.expects_panics() {
                self.check_for_panic(&command)?;
            }
            self.propose(id, Bytes::from(command))
        });
        if let Err(error) = proposed {
            self.0.dispatcher.complete(id, Err(error), None);
        }
    }
}

impl Deref for LogClient {
    type Target = dyn Log;

    fn deref(&self) -> &dyn Log {
        &*self.0.log
    }
}

impl fmt::Debug for LogClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "log client of node {}", self.node().0)
    }
}

fn erase<T: Send + 'static>(look: impl FnOnce(&dyn View) -> T + Send + 'static) -> ErasedRead {
    Box::new(|rows| Box::new(look(rows)))
}

/// Restores the type of a read's result.
fn downcast<T: 'static>(result: Result<Box<dyn Any + Send>, NodeError>) -> Result<T, NodeError> {
    match result?.downcast() {
        Ok(value) => Ok(*value),
        Err(_) => Err(ErrorCode::Internal.into()),
    }
}

/// The span from a proposal to its outcome. It names the domain, and nothing of the command.
pub(crate) fn proposal_span<D: Domain>() -> Span {
    let mut span = Span::child("propose");
    span.set("stoa.domain", D::TRACE_NAME);
    span
}

/// Ends a proposal's span with its outcome.
pub(crate) fn finish<D: Domain>(mut span: Span, completion: Completion) -> Submitted<D> {
    typed::<D>(completion).inspect_err(|error| match error {
        SubmitError::Rejected(_) => span.fail("rejected"),
        SubmitError::Refused(refusal) => span.fail(refusal.code.name()),
    })
}

/// Restores the type of a completion; the tag of the command chose its domain.
fn typed<D: Domain>(completion: Completion) -> Submitted<D> {
    let result = completion.map_err(SubmitError::Refused)?;
    let result = result.downcast::<Result<D::Output, D::Reject>>();
    let result = result.map_err(|_| SubmitError::Refused(ErrorCode::Internal.into()))?;
    result.map_err(SubmitError::Rejected)
}
