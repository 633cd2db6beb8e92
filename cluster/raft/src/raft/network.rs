//! Raft RPC client: openraft's network layer.

use std::{
    future::Future,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use cluster_mesh::{ConnectionClass, FrameReceiver, FrameSender, LinkError, RpcClient, Service};
use futures_util::{Stream, StreamExt, stream};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2, Snapshot,
    async_runtime::watch::WatchReceiver,
    base::{BoxFuture, BoxStream},
    errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable},
    metrics::RaftServerMetrics,
    network::RPCOption,
    raft::{
        AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendError,
        StreamAppendResult, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
        VoteResponse,
    },
    type_config::alias::WatchReceiverOf,
};
use parking_lot::Mutex;
use platform_runtime::spawn;
use tokio::{
    fs::File,
    io::AsyncReadExt,
    task::AbortHandle,
    time::{sleep, timeout},
};

use super::{
    heartbeat_stream::{HeartbeatStream, repeat_until_answered},
    heartbeats::{Heartbeat, HeartbeatFilter},
    snapshot::{SnapshotFile, Snapshots},
    types::{LogId, RaftVote, Types},
};
use crate::{
    Timing, clock,
    condition::{NodeCondition, fault::DataFault},
    log::Log,
    member::{Member, Role, node_id},
};

/// Snapshots are sent in pieces of this size.
const PIECE_BYTES: usize = 1 << 20;
/// A node that takes no piece of a snapshot for this long is given up.
const PIECE_TIMEOUT: Duration = Duration::from_secs(20);
/// Installing a snapshot may take this long after its last byte..
const INSTALL_TIMEOUT: Duration = Duration::from_secs(600);
/// ..and a second more for so many of its bytes. A node that dies is noticed by its link.
const INSTALL_BYTES_PER_SECOND: u64 = 1 << 20;
/// Waiting for a stream to open.
const OPEN_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after a stream of entries did not open. openraft backs off only while its entries are
/// read, so it would ask again at once, and spin for as long as the link refuses at once.
const REOPEN_AFTER: Duration = Duration::from_millis(50);

/// Entries are answered when they are on disk. A node that takes longer is sent them again.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// After a snapshot was not taken, the next try waits so many times as long as its check took.
const PAUSE_PER_CHECK: u32 = 4;
/// The pause before a node is served again, while the upkeep replaces a damaged file.
const MEND_PAUSE: Duration = Duration::from_millis(200);

type CommittedLeader = openraft::type_config::alias::CommittedLeaderIdOf<Types>;

/// Raft's view of the membership. It is set once raft is built, which needs its network first.
pub(crate) type ServerMetrics = Arc<OnceLock<WatchReceiverOf<Types, RaftServerMetrics<Types>>>>;

/// Makes clients.
pub(crate) struct Network {
    pub(crate) links: Arc<RpcClient>,
    pub(crate) metrics: ServerMetrics,
    pub(crate) snapshots: Snapshots,
    pub(crate) condition: Arc<NodeCondition>,
    pub(crate) timing: Timing,
}

/// Speaks to one node.
pub(crate) struct Client {
    links: Arc<RpcClient>,
    metrics: ServerMetrics,
    snapshots: Snapshots,
    condition: Arc<NodeCondition>,
    timing: Timing,
    target: u64,
    /// The last entry that the target is known to have had.
    acknowledged: Arc<Mutex<Option<LogId>>>,
    /// Present in the client that carries heartbeats.
    heartbeats: Option<HeartbeatFilter>,
    heartbeat_stream: HeartbeatStream,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: u64, _node: &Member) -> Client {
        Client {
            links: Arc::clone(&self.links),
            metrics: Arc::clone(&self.metrics),
            snapshots: self.snapshots.clone(),
            condition: Arc::clone(&self.condition),
            timing: self.timing,
            target,
            acknowledged: Arc::default(),
            heartbeats: None,
            heartbeat_stream: HeartbeatStream::default(),
        }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Member) -> Client {
        let client = self.new_client(target, node).await;
        Client { heartbeats: Some(HeartbeatFilter::default()), ..client }
    }
}

fn rpc_error(error: LinkError) -> RPCError<Types> {
    match error {
        // Back off: there is no connection.
        LinkError::UnknownNode(_) | LinkError::Unreachable { .. } | LinkError::Timeout => {
            RPCError::Unreachable(Unreachable::new(&error))
        }
        LinkError::Broken(_) | LinkError::Malformed(_) => {
            RPCError::Network(NetworkError::new(&error))
        }
    }
}

/// The next answer on a stream of entries; `None` when all are answered and it has ended.
///
/// A request that gets no answer is an error. Only that has raft let go of its entries, and the log
/// could not be purged for as long as one node hangs or refuses.
async fn next_answer(
    receiver: &mut FrameReceiver,
    unanswered: &AtomicU64,
) -> Result<Option<StreamAppendResult<Types>>, LinkError> {
    let is_waiting = || unanswered.load(Ordering::Acquire) > 0;
    let mut answer = std::pin::pin!(receiver.receive_value());
    let answer = loop {
        let was_waiting = is_waiting();
        match timeout(ANSWER_WITHIN, &mut answer).await {
            Ok(answer) => break answer?,
            Err(_) if was_waiting => return Err(LinkError::Timeout),
            Err(_) => {}
        }
    };

    if answer.is_some() {
        unanswered.fetch_sub(1, Ordering::AcqRel);
    } else if is_waiting() {
        return Err(LinkError::Timeout);
    }
    Ok(answer)
}

/// Whether a request is empty because the log could not be read for it.
fn is_held_up_by_damage(log: &Log, request: &AppendEntriesRequest<Types>) -> bool {
    let is_behind = |damaged: u64| request.prev_log_id.is_none_or(|prev| prev.index < damaged);
    request.entries.is_empty() && log.damaged_entry().is_some_and(|entry| is_behind(entry.index))
}

/// Ends a task when what needs it is dropped.
struct AbortOnDrop(AbortHandle);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Client {
    /// The target's role in the newest membership, committed or not. In doubt it is a voter.
    fn role(&self) -> Role {
        let is_learner = self.metrics.get().is_some_and(|metrics| {
            let metrics = metrics.borrow_watched();
            !metrics.membership_config.voter_ids().any(|id| id == self.target)
        });
        if is_learner { Role::Learner } else { Role::Voter }
    }

    /// `None` if the target is spared this heartbeat. To openraft it is lost then, and worth a
    /// warning that the log hides by default. An invented answer would make a dead node look
    /// reached.
    async fn send_heartbeat(
        &mut self,
        request: &AppendEntriesRequest<Types>,
    ) -> Result<Option<StreamAppendResult<Types>>, LinkError> {
        let node = node_id(self.target);
        let role = self.role();
        let link = self.links.transport.peers().borrow().get(&node).copied();
        let matching = request.prev_log_id;
        let heartbeat = Heartbeat { link, matching, committed: request.leader_commit };
        if let Some(filter) = &mut self.heartbeats
            && !filter.admit(clock::instant(), role, heartbeat)
        {
            return Ok(None);
        }

        let (links, every) = (&self.links, self.timing.between_heartbeats());
        let answer: AppendEntriesResponse<Types> = tokio::select! {
            answer = self.heartbeat_stream.call(links, node, request) => answer?,
            answer = repeat_until_answered(links, node, request, every), if role == Role::Voter => {
                answer
            }
        };
        let answer = answer.into_stream_result(matching, matching);
        *self.acknowledged.lock() = matching;
        self.reversion_check()(&answer);
        Ok(Some(answer))
    }

    async fn call<Q: serde::Serialize, A: serde::de::DeserializeOwned>(
        &self,
        service: Service,
        question: &Q,
        option: &RPCOption,
    ) -> Result<A, RPCError<Types>> {
        let patience = option.hard_ttl();
        self.links.call(node_id(self.target), service, question, patience).await.map_err(rpc_error)
    }

    /// Returns a function that sees each answer, and names a target that has lost entries.
    fn reversion_check(&self) -> impl Fn(&StreamAppendResult<Types>) + use<> {
        let acknowledged = Arc::clone(&self.acknowledged);
        let condition = Arc::clone(&self.condition);
        let node = node_id(self.target);
        move |answer| {
            let mut acknowledged = acknowledged.lock();
            match answer {
                Ok(matching) => *acknowledged = (*acknowledged).max(*matching),
                Err(StreamAppendError::Conflict(missing)) => {
                    if let Some(last) = acknowledged.take_if(|last| missing.index <= last.index) {
                        condition
                            .remember(DataFault::WentBackwards { node, acknowledged: last.index });
                    }
                }
                Err(StreamAppendError::HigherVote(_)) => {}
            }
        }
    }

    /// The current snapshot, if it is intact.
    async fn open_snapshot(&self) -> Result<File, LinkError> {
        let (snapshots, cluster) = (self.snapshots.clone(), self.condition.log.cluster());
        let opened = spawn::blocking(move || snapshots.open_verified(cluster)).await;
        let file = opened.map_err(std::io::Error::other)?;
        if file.is_err() {
            self.condition.upkeep_wanted.notify_one();
            sleep(MEND_PAUSE).await;
        }
        Ok(File::from_std(file?))
    }

    async fn send_snapshot(&self, vote: RaftVote) -> Result<SnapshotResponse<Types>, LinkError> {
        let stream =
            self.links.begin(node_id(self.target), ConnectionClass::Bulk, Service::Snapshot);
        let stream = stream.await?;
        // Only now, so that the file is not read for each try to reach a dead node.
        let began = clock::instant();
        let file = self.open_snapshot().await?;
        let checked_in = clock::instant() - began;

        let sent = Self::send_file(stream, vote, file).await;
        if sent.is_err() {
            // A node that keeps refusing must not have this one read its snapshot all the time.
            sleep(checked_in * PAUSE_PER_CHECK).await;
        }
        sent
    }

    async fn send_file(
        (mut sender, mut receiver): (FrameSender, FrameReceiver),
        vote: RaftVote,
        mut file: File,
    ) -> Result<SnapshotResponse<Types>, LinkError> {
        sender.send_value(&vote).await?;
        let mut piece = vec![0; PIECE_BYTES];
        loop {
            let length = file.read(&mut piece).await?;
            let Some(piece) = piece.get(..length).filter(|piece| !piece.is_empty()) else { break };
            let sent = timeout(PIECE_TIMEOUT, sender.send(&[piece])).await;
            sent.map_err(|_| LinkError::Timeout)??;
        }
        // An empty frame is the end: a stream that breaks is not.
        sender.send(&[]).await?;
        let for_size = Duration::from_secs(file.metadata().await?.len() / INSTALL_BYTES_PER_SECOND);
        let answer = timeout(INSTALL_TIMEOUT + for_size, receiver.receive_value()).await;
        let answer = answer.map_err(|_| LinkError::Timeout)??;
        answer.ok_or_else(|| std::io::Error::from(std::io::ErrorKind::UnexpectedEof).into())
    }
}

impl RaftNetworkV2<Types> for Client {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        self.call(Service::Heartbeat, &rpc, &option).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        mut input: S,
        _option: RPCOption,
    ) -> BoxFuture<
        's,
        Result<BoxStream<'s, Result<StreamAppendResult<Types>, RPCError<Types>>>, RPCError<Types>>,
    >
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            if self.heartbeats.is_some()
                && let Some(request) = input.next().await
            {
                let answer = self.send_heartbeat(&request).await.map_err(rpc_error)?;
                return Ok(stream::iter(answer.map(Ok)).boxed());
            }

            let begun =
                self.links.begin(node_id(self.target), ConnectionClass::Main, Service::Append);
            let begun = timeout(OPEN_TIMEOUT, begun).await.unwrap_or(Err(LinkError::Timeout));
            if begun.is_err() {
                sleep(REOPEN_AFTER).await;
            }
            let (mut sender, receiver) = begun.map_err(rpc_error)?;

            let log = self.condition.log.clone();
            let unanswered = Arc::new(AtomicU64::new(0));
            let sent = Arc::clone(&unanswered);
            let writer = spawn::task(async move {
                while let Some(request) = input.next().await {
                    sent.fetch_add(1, Ordering::AcqRel);
                    if is_held_up_by_damage(&log, &request) {
                        sleep(MEND_PAUSE).await;
                        break;
                    }
                    sender.send_value(&request).await?;
                }
                sender.finish().await
            });

            let guard = AbortOnDrop(writer.abort_handle());
            let check = self.reversion_check();
            let answers = stream::unfold(Some((receiver, guard, unanswered)), async |open| {
                let (mut receiver, guard, unanswered) = open?;
                match next_answer(&mut receiver, &unanswered).await {
                    Ok(Some(answer)) => Some((Ok(answer), Some((receiver, guard, unanswered)))),
                    Ok(None) => None,
                    Err(error) => Some((Err(rpc_error(error)), None)),
                }
            });
            let answers = answers.inspect(move |answer| answer.iter().for_each(&check));
            let answers: BoxStream<'s, _> = Box::pin(answers);
            Ok(answers)
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.call(Service::Vote, &rpc, &option).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.call(Service::PreVote, &rpc, &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: RaftVote,
        _current: Snapshot<CommittedLeader, u64, Member, SnapshotFile>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        tokio::select! {
            closed = cancel => Err(closed.into()),
            sent = self.send_snapshot(vote) => {
                sent.map_err(|error| rpc_error(error).into())
            }
        }
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        self.call(Service::TransferLeader, &req, &option).await
    }
}
