//! RPC server for requests from other nodes.

use std::{
    io::{BufReader, Write as _},
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use cluster_mesh::{FrameReceiver, FrameSender, LinkError, Mesh, Service};
use futures_util::{
    StreamExt,
    stream::{self, FuturesOrdered},
};
use openraft::{
    Snapshot,
    errors::ClientWriteError,
    impls::ProgressResponder,
    raft::{AppendEntriesRequest, ClientWriteResult, VoteRequest},
};
use platform_runtime::{background, background::PacedWriter, spawn};
use tokio::{
    sync::{mpsc, oneshot},
    time::sleep,
};

use crate::{
    addresses::AddressBook,
    condition::recovery::Recovery,
    election::Elections,
    error::error_chain,
    file::Unfinished,
    group_commit::Submission,
    integrity::checkup::Checkups,
    log_time::{self, ClusterClock},
    member::node_id,
    membership::{self, MembershipManager},
    pending_proposals::Leadership,
    raft::{
        Raft,
        repeats::hold_repeats,
        snapshot::{SnapshotFile, Snapshots, inspect},
        types::{RaftVote, Types, id_of, stored_vote},
    },
    read_index::read_index,
    upgrade::Upgrader,
};

/// Frames read ahead of what consensus has taken.
const READ_AHEAD: usize = 64;
/// A leader whose stream is refused opens the next at once, so the refusal takes this long.
const REFUSE_AFTER: Duration = Duration::from_millis(200);

/// Answers other nodes.
pub(crate) struct Server {
    pub(crate) raft: Raft,
    pub(crate) submissions: mpsc::Sender<Submission>,
    pub(crate) snapshots: Snapshots,
    pub(crate) upgrader: Arc<Upgrader>,
    pub(crate) administrator: MembershipManager,
    pub(crate) received: AtomicU64,
    pub(crate) clock: Arc<ClusterClock>,
    pub(crate) mesh: Mesh,
    pub(crate) addresses: Arc<AddressBook>,
    pub(crate) checkups: Arc<Checkups>,
    pub(crate) elections: Arc<Elections>,
}

impl Server {
    /// Serves one stream.
    pub(crate) async fn serve(
        self: Arc<Self>,
        service: Service,
        sender: FrameSender,
        mut receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        let raft = &self.raft;
        match service {
            Service::Append => self.append(sender, receiver).await,
            Service::Heartbeat => self.heartbeats(sender, receiver).await,
            Service::Propose => self.propose(sender, receiver).await,
            Service::Snapshot => self.snapshot(sender, receiver).await,
            // The mesh serves these itself.
            Service::Channel | Service::Line => Ok(()),
            Service::Lineage => {
                let Some(index) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, self.checkups.histories.own(Some(index)).await).await
            }
            Service::TimeReset => {
                let Some(()) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, Ok::<_, LinkError>(log_time::reset(raft, &self.clock).await)).await
            }
            Service::Hello => {
                let Some(()) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, self.upgrader.hello()).await
            }
            Service::Addresses => {
                let Some(()) = receiver.receive_value().await? else { return Ok(()) };
                let peers = self.mesh.peers().borrow().clone();
                answer(sender, Ok::<_, LinkError>(self.addresses.report(&peers))).await
            }
            Service::Level => {
                let Some(request) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, Ok::<_, LinkError>(self.upgrader.request(request).await)).await
            }
            Service::Checkup => {
                let Some(()) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, Ok::<_, LinkError>(self.checkups.own())).await
            }
            Service::Vote | Service::PreVote | Service::TransferLeader => {
                self.election(service, sender, receiver).await
            }
            Service::ReadIndex => {
                let Some(freshness) = receiver.receive_value().await? else { return Ok(()) };
                let index = read_index(raft, freshness).await;
                answer(sender, Ok::<_, LinkError>(index)).await
            }
            Service::Time => {
                let Some(()) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, Ok::<_, LinkError>(self.clock.own_time())).await
            }
            Service::Admin => {
                let Some(request) = receiver.receive_value::<membership::Change>().await? else {
                    return Ok(());
                };
                answer(sender, Ok::<_, LinkError>(self.administrator.change(request).await)).await
            }
        }
    }

    /// Serves the requests by which a leader is made. One that this node must not take
    /// part in gets no answer.
    async fn election(
        &self,
        service: Service,
        sender: FrameSender,
        mut receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        let (raft, condition) = (&self.raft, &self.checkups.condition);
        let Some(request) = receiver.receive().await? else { return Ok(()) };
        match service {
            Service::TransferLeader if condition.recovery() == Recovery::Done => {
                let request = postcard::from_bytes(&request)?;
                answer(sender, raft.handle_transfer_leader(request).await).await?;
            }
            Service::Vote | Service::PreVote => {
                let request: VoteRequest<Types> = postcard::from_bytes(&request)?;
                let (vote, last) = (stored_vote(&request.vote), request.last_log_id.map(id_of));
                if condition.is_behind_after_empty_start()
                    || !condition.recovery().admits_candidate(vote, last)
                {
                    return Ok(());
                }
                if service == Service::Vote {
                    return answer(sender, self.elections.vote(request).await).await;
                }
                // A node that hears a leader refuses, so most pre-votes need no comparison.
                let voted = self.elections.pre_vote(&request).await;
                let is_granted = voted.as_ref().is_ok_and(|voted| voted.vote_granted);
                let histories = &self.checkups.histories;
                if !is_granted || histories.is_shared_with(node_id(vote.node)).await == Some(true) {
                    answer(sender, voted).await?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Answers each heartbeat at once. One that this node must not take ends the stream.
    async fn heartbeats(
        &self,
        mut sender: FrameSender,
        mut receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        while let Some(request) = receiver.receive_value().await? {
            if !admits(&self.checkups, &request).await {
                sleep(REFUSE_AFTER).await;
                break;
            }
            let answer = self.raft.append_entries(request).await.map_err(std::io::Error::other)?;
            sender.send_value(&answer).await?;
            self.checkups.condition.heartbeat_answered.notify_waiters();
        }
        sender.finish().await
    }

    async fn append(
        &self,
        mut sender: FrameSender,
        receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        let checkups = Arc::clone(&self.checkups);
        let requests = stream::unfold((receiver, checkups), async |(mut receiver, checkups)| {
            let request = receiver.receive_value::<AppendEntriesRequest<Types>>().await.ok()??;
            if !admits(&checkups, &request).await {
                sleep(REFUSE_AFTER).await;
                return None;
            }
            Some((request, (receiver, checkups)))
        });
        let mut answers = hold_repeats(self.raft.stream_append(requests));
        while let Some(Ok(answer)) = answers.next().await {
            sender.send_value(&answer).await?;
        }
        sender.finish().await
    }

    async fn snapshot(
        &self,
        mut sender: FrameSender,
        mut receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        let Some(vote) = receiver.receive_value::<RaftVote>().await? else { return Ok(()) };
        let condition = &self.checkups.condition;
        if !self.checkups.may_follow(stored_vote(&vote)).await
            || !condition.admits_leader(stored_vote(&vote), std::iter::empty())
        {
            sleep(REFUSE_AFTER).await;
            return Ok(());
        }

        let number = self.received.fetch_add(1, Ordering::Relaxed);
        let path = self.snapshots.unfinished(&format!("received-{number}"));
        // A transfer that breaks off leaves nothing: a link that comes and goes must not fill the
        // disk.
        let mut unfinished = Unfinished::new(path.clone());
        receive_file(&mut receiver, &path).await?;
        let file = BufReader::new(background::open(&path)?);
        let inspected = spawn::blocking(|| inspect(file)).await;
        // An error in the install would stop this node for the damage of another.
        let header = inspected.map_err(std::io::Error::other)?.map(|found| found.header);
        let header = header.map_err(|error| {
            // Finding: behind, since this node cannot catch up.
            tracing::warn!(
                error = error_chain(&error),
                "the leader's snapshot is damaged; `stoa cluster scrub` replaces it"
            );
            std::io::Error::other(error)
        })?;
        if !condition.admits_leader(stored_vote(&vote), header.last.map(id_of).into_iter()) {
            return Ok(());
        }

        // From here on it is consensus' file, even if this stream ends.
        unfinished.keep();
        let file = SnapshotFile { path: path.clone() };
        let snapshot = Snapshot { meta: header.meta(), snapshot: file };
        let answer = self.raft.install_full_snapshot(vote, snapshot).await;
        let answer = answer.map_err(|error| std::io::Error::other(error.to_string()))?;

        // Consensus leaves a snapshot that it has no use for, such as one that a new leader sends
        // during a long install.
        let _was_installed = spawn::blocking(move || background::remove_file(&path)).await;
        sender.send_value(&answer).await?;
        sender.finish().await
    }

    /// Takes batches for one leadership of this node. Answers only with the numbers of batches that
    /// were not taken; after the first of them no later one is taken, so that they can be resent in
    /// order.
    async fn propose(
        &self,
        mut sender: FrameSender,
        mut receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        let Some(leadership) = receiver.receive_value::<Leadership>().await? else {
            return Ok(());
        };
        let mut frames = read_ahead(receiver);
        let mut answers = FuturesOrdered::new();
        let is_refusing = Arc::new(AtomicBool::new(false));
        let mut reading = true;
        while reading || !answers.is_empty() {
            tokio::select! {
                frame = frames.recv(), if reading => {
                    let Some(batch) = frame else { reading = false; continue };
                    let number = batch_number(&batch);
                    if is_refusing.load(Ordering::Acquire) {
                        sender.send_value(&number).await?;
                        continue;
                    }
                    let (responder, answer) = ProgressResponder::complete_only();
                    let is_refusing = Arc::clone(&is_refusing);
                    let submission = Submission { leadership, batch, is_refusing, responder };
                    let submitted = self.submissions.send(submission).await;
                    submitted.map_err(|_| std::io::Error::other("consensus has stopped"))?;
                    answers.push_back(async move { (number, taken(answer).await) });
                }
                Some((number, taken)) = answers.next() => {
                    if !taken {
                        is_refusing.store(true, Ordering::Release);
                        sender.send_value(&number).await?;
                    }
                }
            }
        }
        sender.finish().await
    }
}

/// Whether raft may see a leader's request.
async fn admits(checkups: &Checkups, request: &AppendEntriesRequest<Types>) -> bool {
    if !checkups.may_follow(stored_vote(&request.vote)).await {
        return false;
    }

    let condition = &checkups.condition;
    condition.on_leader_request(request.leader_commit.map(id_of));
    let entries =
        request.prev_log_id.into_iter().chain(request.entries.iter().map(|entry| entry.log_id));
    condition.admits_leader(stored_vote(&request.vote), entries.map(id_of))
}

/// Writes the pieces of a stream, up to an empty one, to a file that is durable then.
async fn receive_file(receiver: &mut FrameReceiver, path: &Path) -> Result<(), LinkError> {
    let mut file = PacedWriter::new(tokio::fs::File::create(path).await?.into_std().await);
    loop {
        let piece = receiver.receive().await?;
        let piece = piece.ok_or(std::io::ErrorKind::UnexpectedEof);
        let piece = piece.map_err(std::io::Error::from)?;
        if piece.is_empty() {
            let finished = spawn::blocking(move || file.finish());
            return Ok(finished.await.map_err(std::io::Error::other)??);
        }

        let written = spawn::blocking(move || file.write_all(&piece).map(|()| file));
        file = written.await.map_err(std::io::Error::other)??;
    }
}

/// False when a batch is certainly in no log.
async fn taken(answer: oneshot::Receiver<ClientWriteResult<Types>>) -> bool {
    match answer.await {
        Ok(Err(ClientWriteError::ForwardToLeader(_))) => false,
        // Whether it is applied, the log of the proposer will show.
        Ok(_) | Err(_) => true,
    }
}

/// The number in a batch's origin, see [`crate::raft::CommandBatch::encode`].
fn batch_number(batch: &Bytes) -> u64 {
    let number = batch.get(10..18).and_then(|number| number.first_chunk());
    number.map_or(u64::MAX, |number| u64::from_le_bytes(*number))
}

/// Reads frames in a task, because half a frame must not be lost when something else happens first.
fn read_ahead(mut receiver: FrameReceiver) -> mpsc::Receiver<Bytes> {
    let (sender, frames) = mpsc::channel(READ_AHEAD);
    spawn::task(async move {
        while let Ok(Some(frame)) = receiver.receive().await {
            if sender.send(frame).await.is_err() {
                return;
            }
        }
    });
    frames
}

async fn answer<A: serde::Serialize, E: std::fmt::Display>(
    mut sender: FrameSender,
    outcome: Result<A, E>,
) -> Result<(), LinkError> {
    match outcome {
        Ok(answer) => {
            sender.send_value(&answer).await?;
            sender.finish().await
        }
        Err(error) => Err(std::io::Error::other(error.to_string()).into()),
    }
}
