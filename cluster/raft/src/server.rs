//! RPC server for requests from other nodes.

use std::{
    fs::File,
    io::BufReader,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use bytes::Bytes;
use futures_util::{
    StreamExt,
    stream::{self, FuturesOrdered},
};
use mesh::{FrameReceiver, FrameSender, LinkError, Mesh, Service};
use openraft::{
    Snapshot,
    errors::ClientWriteError,
    impls::ProgressResponder,
    raft::{AppendEntriesRequest, ClientWriteResult},
};
use tokio::{
    io::AsyncWriteExt,
    sync::{mpsc, oneshot},
};

use crate::{
    addresses::AddressBook,
    group_commit::Submission,
    log_time::ClusterClock,
    membership::{self, MembershipManager},
    pending_proposals::Leadership,
    raft::{
        Raft,
        snapshot::{Header, SnapshotFile, Snapshots},
        types::{RaftVote, Types},
    },
    read_index::{Freshness, read_index},
    store::row_file::FrameReader,
    upgrade::Upgrader,
};

/// Frames read ahead of what consensus has taken.
const READ_AHEAD: usize = 64;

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
            Service::Propose => self.propose(sender, receiver).await,
            Service::Snapshot => self.snapshot(sender, receiver).await,
            // The mesh serves these itself.
            Service::Channel | Service::Line => Ok(()),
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
                let Some(asked) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, Ok::<_, LinkError>(self.upgrader.request(asked).await)).await
            }
            Service::Vote => {
                let Some(asked) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, raft.vote(asked).await).await
            }
            Service::PreVote => {
                let Some(asked) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, raft.pre_vote(asked).await).await
            }
            Service::Heartbeat => {
                let Some(asked) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, raft.append_entries(asked).await).await
            }
            Service::TransferLeader => {
                let Some(asked) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, raft.handle_transfer_leader(asked).await).await
            }
            Service::ReadIndex => {
                let Some(request) = receiver.receive().await? else { return Ok(()) };
                let index = read_index(raft, Freshness::decode(&request)?).await;
                answer(sender, Ok::<_, LinkError>(index)).await
            }
            Service::Time => {
                let Some(()) = receiver.receive_value().await? else { return Ok(()) };
                answer(sender, Ok::<_, LinkError>(self.clock.own_time())).await
            }
            Service::Admin => {
                let Some(asked) = receiver.receive_value::<membership::Change>().await? else {
                    return Ok(());
                };
                answer(sender, Ok::<_, LinkError>(self.administrator.change(asked).await)).await
            }
        }
    }

    async fn append(
        &self,
        mut sender: FrameSender,
        receiver: FrameReceiver,
    ) -> Result<(), LinkError> {
        let requests = stream::unfold(receiver, async |mut receiver| {
            let request = receiver.receive_value::<AppendEntriesRequest<Types>>().await;
            request.ok().flatten().map(|request| (request, receiver))
        });
        let mut answers = std::pin::pin!(self.raft.stream_append(requests));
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
        let number = self.received.fetch_add(1, Ordering::Relaxed);
        let path = self.snapshots.unfinished(&format!("received-{number}"));
        // A transfer that breaks off leaves nothing: a link that comes and goes must not fill the
        // disk.
        let mut unfinished = Unfinished(Some(path.clone()));
        receive_file(&mut receiver, &path).await?;
        let (_, header) = FrameReader::begin::<Header>(BufReader::new(File::open(&path)?))?;
        // From here on it is consensus' file, even if this stream ends.
        unfinished.0 = None;
        let file = SnapshotFile { path: path.clone() };
        let snapshot = Snapshot { meta: header.meta(), snapshot: file };
        let answer = self.raft.install_full_snapshot(vote, snapshot).await;
        let answer = answer.map_err(|error| std::io::Error::other(error.to_string()))?;

        // Consensus leaves a snapshot that it has no use for, such as one that a new leader sends
        // during a long install.
        let _was_installed = tokio::fs::remove_file(path).await;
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

/// A file that is removed unless it was finished.
struct Unfinished(Option<PathBuf>);

impl Drop for Unfinished {
    fn drop(&mut self) {
        if let Some(path) = &self.0 {
            // What stays is removed when the node starts again.
            let _stays = std::fs::remove_file(path);
        }
    }
}

/// Writes the pieces of a stream, up to an empty one, to a file that is durable then.
async fn receive_file(receiver: &mut FrameReceiver, path: &Path) -> Result<(), LinkError> {
    let mut file = tokio::fs::File::create(path).await?;
    loop {
        let piece = receiver.receive().await?;
        let piece = piece.ok_or(std::io::ErrorKind::UnexpectedEof);
        let piece = piece.map_err(std::io::Error::from)?;
        if piece.is_empty() {
            return Ok(file.sync_all().await?);
        }
        file.write_all(&piece).await?;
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
    tokio::spawn(async move {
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
