//! Proposal batching and in-order forwarding to the leader.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_mesh::{ConnectionClass, FrameReceiver, FrameSender, LinkError, RpcClient, Service};
use platform_runtime::spawn;
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
    time::{Instant, sleep_until, timeout},
};

use crate::{
    Event, ProposeError, clock,
    member::node_id,
    pacing::{BATCH_COMMANDS_MAX, Backlog, BatchPacing},
    pending_proposals::{Leadership, PendingProposals, Proposal},
    raft::CommandBatch,
};

/// Bytes of the commands in a batch.
const BATCH_BYTES_MAX: usize = 256 << 10;
/// Batches with the leader. More would make batches smaller, not commits quicker.
const BATCHES_SENT_MAX: usize = 16;
/// How often waiting proposals are looked at.
const TICK: Duration = Duration::from_millis(50);
/// The same while there are none and the leader is reached. Whatever ends that wakes the task.
const IDLE_TICK: Duration = Duration::from_secs(60);
/// Pause after a route failed or refused.
const ROUTE_AGAIN_AFTER: Duration = Duration::from_millis(20);
/// A leader that takes no bytes for this long is given up.
const SEND_TIMEOUT: Duration = Duration::from_secs(1);

/// A command waiting to be batched.
pub(crate) struct QueuedCommand {
    pub(crate) tag: u64,
    pub(crate) command: Bytes,
    pub(crate) weight: usize,
    pub(crate) at: Instant,
    pub(crate) until: Instant,
}

/// An event from the receiving half of a route.
enum RouteEvent {
    Refused { number: u64, route: u64 },
    Ended { route: u64 },
}

struct ProposalRoute {
    number: u64,
    leadership: Leadership,
    /// `None` when the leader has refused something: the rest of its answers are awaited.
    sender: Option<FrameSender>,
    reader: JoinHandle<()>,
}

impl Drop for ProposalRoute {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

pub(crate) struct Proposer<O> {
    pub(crate) queue: mpsc::Receiver<QueuedCommand>,
    pub(crate) pending: Arc<PendingProposals>,
    pub(crate) links: Arc<RpcClient>,
    pub(crate) leader: watch::Receiver<Option<Leadership>>,
    pub(crate) events: mpsc::Sender<Vec<Event<O>>>,
}

struct ProposerState {
    next_batch: u64,
    routes: u64,
    route: Option<ProposalRoute>,
    route_after: Instant,
    notices: mpsc::Sender<RouteEvent>,
    pace: BatchPacing,
}

impl<O: Send + 'static> Proposer<O> {
    /// Runs until every sender is dropped.
    pub(crate) async fn run(mut self) {
        let (notices, mut noticed) = mpsc::channel(64);
        let now = clock::instant();
        let pace = BatchPacing::new(now);
        let mut state = ProposerState {
            next_batch: 0,
            routes: 0,
            route: None,
            route_after: now,
            notices,
            pace,
        };
        // Without other nodes a batch costs little more than a sync, which gathers by itself.
        let peers = self.links.transport.peers();
        loop {
            self.expire().await;
            self.route(&mut state).await;
            self.send(&mut state).await;
            let has_room = !self.pending.is_full(BATCHES_SENT_MAX)
                || state.route.as_ref().is_none_or(|route| route.sender.is_none());
            let now = clock::instant();
            let is_settled = self.pending.is_settled();
            let backlog =
                Backlog { is_settled, queued: self.queue.len(), expected: self.pending.expected() };
            let due = state.pace.due(now, backlog);
            let may_gather = has_room && (due <= now || peers.borrow().is_empty());
            let tick_at = now + if is_settled && state.route.is_some() { IDLE_TICK } else { TICK };
            let wakes_at = if has_room && due > now { due.min(tick_at) } else { tick_at };
            tokio::select! {
                biased;
                Some(notice) = noticed.recv() => self.notice(&mut state, &notice),
                first = self.queue.recv(), if may_gather => match first {
                    Some(first) => self.gather(&mut state, first),
                    None => return,
                },
                () = self.pending.changed.notified() => {}
                Ok(()) = self.leader.changed() => {}
                () = sleep_until(wakes_at) => {}
            }
        }
    }

    /// Makes a batch of what is waiting.
    fn gather(&mut self, state: &mut ProposerState, first: QueuedCommand) {
        let mut gathered = 0_usize;
        let mut waiting = Some(first);
        while let Some(first) = waiting.take() {
            let (at, until) = (first.at, first.until);
            let (mut tags, mut commands) = (vec![first.tag], vec![first.command]);
            let mut bytes = commands.iter().map(Bytes::len).sum::<usize>();
            let mut weight = first.weight;
            while tags.len() < BATCH_COMMANDS_MAX
                && let Ok(more) = self.queue.try_recv()
            {
                if bytes.saturating_add(more.command.len()) > BATCH_BYTES_MAX {
                    waiting = Some(more);
                    break;
                }
                bytes = bytes.saturating_add(more.command.len());
                weight = weight.saturating_add(more.weight);
                tags.push(more.tag);
                commands.push(more.command);
            }
            let number = state.next_batch;
            state.next_batch = number.saturating_add(1);
            gathered = gathered.saturating_add(tags.len());
            let batch = CommandBatch::encode(self.pending.batch_id(number), commands.iter());
            self.pending.insert(number, Proposal { tags, batch, weight, at, until, sent: None });
        }
        state.pace.made(clock::instant(), gathered);
    }

    /// Opens the route to the leader, if there is a leader and no route yet.
    async fn route(&mut self, state: &mut ProposerState) {
        let leadership = *self.leader.borrow_and_update();
        let Some(leadership) = leadership else { return };
        if state.route.as_ref().is_some_and(|route| route.leadership == leadership)
            || clock::instant() < state.route_after
        {
            return;
        }
        state.route = None;
        state.routes = state.routes.saturating_add(1);
        let number = state.routes;
        match timeout(SEND_TIMEOUT, open(&self.links, leadership)).await {
            Ok(Ok((sender, receiver))) => {
                let pending = Arc::clone(&self.pending);
                let notices = state.notices.clone();
                let reader =
                    spawn::task(read_refusals(receiver, pending, leadership, number, notices));
                state.route =
                    Some(ProposalRoute { number, leadership, sender: Some(sender), reader });
            }
            Ok(Err(error)) => {
                tracing::debug!(%error, "the leader cannot be reached");
                state.route_after = clock::instant() + ROUTE_AGAIN_AFTER;
            }
            Err(_) => state.route_after = clock::instant() + ROUTE_AGAIN_AFTER,
        }
    }

    async fn send(&self, state: &mut ProposerState) {
        let Some(route) = &mut state.route else { return };
        while let Some(sender) = &mut route.sender
            && let Some((_, batch)) = self.pending.next_for(route.leadership, BATCHES_SENT_MAX)
        {
            if !matches!(timeout(SEND_TIMEOUT, sender.send(&[&batch])).await, Ok(Ok(()))) {
                // What was sent has its outcome by the log, or none.
                state.route = None;
                state.route_after = clock::instant() + ROUTE_AGAIN_AFTER;
                return;
            }
        }
    }

    fn notice(&self, state: &mut ProposerState, notice: &RouteEvent) {
        let current = state.route.as_ref().map(|route| route.number);
        match notice {
            RouteEvent::Refused { number, route } => {
                tracing::debug!(number, "the leader refused a batch");
                if current == Some(*route)
                    && let Some(route) = &mut state.route
                    && let Some(sender) = route.sender.take()
                {
                    spawn::task(sender.finish());
                }
            }
            RouteEvent::Ended { route } if current == Some(*route) => {
                state.route = None;
                state.route_after = clock::instant() + ROUTE_AGAIN_AFTER;
            }
            RouteEvent::Ended { .. } => {}
        }
    }

    async fn expire(&self) {
        let expired = self.pending.expire(clock::instant());
        let refused: Vec<_> = expired
            .into_iter()
            .flat_map(|(tags, is_in_no_log)| {
                let refusal =
                    if is_in_no_log { ProposeError::NoLeader } else { ProposeError::Unknown };
                tags.into_iter().map(move |tag| Event::Refused { tag, refusal })
            })
            .collect();
        if !refused.is_empty() {
            // The receiver is gone: the node is stopping.
            let _gone = self.events.send(refused).await;
        }
    }
}

async fn open(
    links: &RpcClient,
    leadership: Leadership,
) -> Result<(FrameSender, FrameReceiver), LinkError> {
    let (mut sender, receiver) =
        links.begin(node_id(leadership.node), ConnectionClass::Main, Service::Propose).await?;
    sender.send_value(&leadership).await?;
    Ok((sender, receiver))
}

async fn read_refusals(
    mut receiver: FrameReceiver,
    pending: Arc<PendingProposals>,
    leadership: Leadership,
    route: u64,
    notices: mpsc::Sender<RouteEvent>,
) {
    while let Ok(Some(number)) = receiver.receive_value::<u64>().await {
        pending.refused(number, leadership);
        if notices.send(RouteEvent::Refused { number, route }).await.is_err() {
            return;
        }
    }
    let _gone = notices.send(RouteEvent::Ended { route }).await;
}
