//! Raft RPC client: openraft's network layer.

use std::{
    future::Future,
    sync::{Arc, OnceLock},
    time::Duration,
};

use futures_util::{Stream, StreamExt, stream};
use mesh::{ConnectionClass, LinkError, RpcClient, Service};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2, Snapshot,
    async_runtime::watch::WatchReceiver,
    base::{BoxFuture, BoxStream},
    errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable},
    metrics::RaftServerMetrics,
    network::RPCOption,
    raft::{
        AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult,
        TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
    },
    type_config::alias::WatchReceiverOf,
};
use tokio::{
    fs::File,
    io::AsyncReadExt,
    task::AbortHandle,
    time::{sleep, timeout},
};

use super::{
    heartbeats::{Heartbeat, HeartbeatFilter},
    snapshot::SnapshotFile,
    types::{RaftVote, Types},
};
use crate::{
    clock,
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

type CommittedLeader = openraft::type_config::alias::CommittedLeaderIdOf<Types>;

/// Raft's view of the membership. It is set once raft is built, which needs its network first.
pub(crate) type ServerMetrics = Arc<OnceLock<WatchReceiverOf<Types, RaftServerMetrics<Types>>>>;

/// Makes clients.
pub(crate) struct Network {
    pub(crate) links: Arc<RpcClient>,
    pub(crate) metrics: ServerMetrics,
}

/// Speaks to one node.
pub(crate) struct Client {
    links: Arc<RpcClient>,
    metrics: ServerMetrics,
    target: u64,
    /// Present in the client that carries heartbeats, one in each stream.
    heartbeats: Option<HeartbeatFilter>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: u64, _node: &Member) -> Client {
        let metrics = Arc::clone(&self.metrics);
        Client { links: Arc::clone(&self.links), metrics, target, heartbeats: None }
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

    fn admit_heartbeat(&mut self, request: &AppendEntriesRequest<Types>) -> bool {
        let role = self.role();
        let link = self.links.transport.peers().borrow().get(&node_id(self.target)).copied();
        let heartbeat =
            Heartbeat { link, matching: request.prev_log_id, committed: request.leader_commit };
        self.heartbeats
            .as_mut()
            .is_none_or(|filter| filter.admit(clock::instant(), role, heartbeat))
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

    async fn send_snapshot(
        &self,
        vote: RaftVote,
        file: SnapshotFile,
    ) -> Result<SnapshotResponse<Types>, LinkError> {
        let mut file = File::open(&file.path).await?;
        let (mut sender, mut receiver) = self
            .links
            .begin(node_id(self.target), ConnectionClass::Bulk, Service::Snapshot)
            .await?;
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
            let heartbeat = if self.heartbeats.is_some() { input.next().await } else { None };
            if heartbeat.as_ref().is_some_and(|request| !self.admit_heartbeat(request)) {
                // To openraft it is lost, and worth a warning that the log hides by default. An
                // invented answer would make a dead node look reached.
                return Ok(stream::empty().boxed());
            }

            let begun =
                self.links.begin(node_id(self.target), ConnectionClass::Main, Service::Append);
            let begun = timeout(OPEN_TIMEOUT, begun).await.unwrap_or(Err(LinkError::Timeout));
            if begun.is_err() && self.heartbeats.is_none() {
                sleep(REOPEN_AFTER).await;
            }
            let (mut sender, receiver) = begun.map_err(rpc_error)?;
            let mut input = stream::iter(heartbeat).chain(input);
            let writer = tokio::spawn(async move {
                while let Some(request) = input.next().await {
                    sender.send_value(&request).await?;
                }
                sender.finish().await
            });
            let guard = AbortOnDrop(writer.abort_handle());
            let answers = stream::unfold(Some((receiver, guard)), async |open| {
                let (mut receiver, guard) = open?;
                match receiver.receive_value().await {
                    Ok(Some(answer)) => Some((Ok(answer), Some((receiver, guard)))),
                    Ok(None) => None,
                    Err(error) => Some((Err(rpc_error(error)), None)),
                }
            });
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
        snapshot: Snapshot<CommittedLeader, u64, Member, SnapshotFile>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        tokio::select! {
            closed = cancel => Err(closed.into()),
            sent = self.send_snapshot(vote, snapshot.snapshot) => {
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
