//! Chat's log client: proposes the gateway's commands, serves its queries and notifies it of
//! applied commands.
//!
//! It holds no policy. Requests, log events and expiry on the leader run in three tasks, so that
//! none blocks another.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use bytes::Bytes;
use cluster::{
    ClusterHandle, Role,
    link::{Peers, channel::Channel},
};
use gateway::im::node_api::{
    CommandReply, CompletedCommand, NodeEvent, PeerMessage, ReplySender, Request, RequestError,
};
use proto::{
    id::NodeId,
    im::{Action, Actor, Answer, Command, Query, QueryKind, Reply, limit::EXPIRE_ROWS_MAX},
    time::LogTime,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use crate::{
    domains,
    log_client::{self, ChatCommit},
};

/// The nodes' channel for soft state of chat.
const SOFT: Channel = Channel(1);
/// Interval for checking whether the voter set changed.
const QUORUM_EVERY: Duration = Duration::from_secs(1);
/// Concurrent queries; more are refused, because each may hold a thread.
const READS_MAX: usize = 1_024;
/// Housekeeping looks this often whether something is due.
const EXPIRE_EVERY: Duration = Duration::from_secs(1);

/// Reply senders of pending commands.
#[derive(Clone, Default)]
struct SharedReplies(Arc<Mutex<PendingReplies>>);

#[derive(Default)]
struct PendingReplies {
    next: u64,
    backs: BTreeMap<u64, CommandReply>,
}

impl SharedReplies {
    fn pending(&self) -> MutexGuard<'_, PendingReplies> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn enter(&self, back: CommandReply) -> u64 {
        let mut ledger = self.pending();
        let tag = ledger.next;
        ledger.next += 1;
        ledger.backs.insert(tag, back);
        tag
    }

    fn refuse(&self, tag: u64, refused: RequestError) {
        let back = self.pending().backs.remove(&tag);
        if let Some(back) = back {
            back.send(Err(refused));
        }
    }
}

impl PendingReplies {
    /// The reply for the caller waiting under a tag, if this node proposed the command.
    fn answered(
        &mut self,
        tag: Option<u64>,
        reply: Result<Reply, RequestError>,
    ) -> Option<CompletedCommand> {
        self.backs.remove(&tag?).map(|back| CompletedCommand { back, reply })
    }
}

/// Starts chat's tasks. They end when the gateway closes its queues and the log stops.
pub(crate) fn start(
    log: &ClusterHandle,
    requests: mpsc::Receiver<Request>,
    news: mpsc::Receiver<Vec<ChatCommit>>,
    notices: mpsc::Sender<NodeEvent>,
) {
    let waiting = SharedReplies::default();
    tokio::spawn(ask(log.clone(), requests, waiting.clone()));
    tokio::spawn(notify(news, notices.clone(), waiting));
    tokio::spawn(forward_node_events(log.clone(), log.subscribe_channel(SOFT), notices));
    tokio::spawn(run_expiry(log.clone()));
}

async fn ask(log: ClusterHandle, mut requests: mpsc::Receiver<Request>, waiting: SharedReplies) {
    let reads = Arc::new(Semaphore::new(READS_MAX));
    while let Some(request) = requests.recv().await {
        match request {
            Request::Propose { command, back } => {
                let tag = waiting.enter(back);
                if let Err(refusal) = propose(&log, tag, *command) {
                    waiting.refuse(tag, refused(&refusal));
                }
            }
            Request::Query { query, back } => match Arc::clone(&reads).try_acquire_owned() {
                Ok(permit) => read(log.clone(), *query, back, permit),
                Err(_) => {
                    metrics::counter!("stoa_im_reads_refused_total").increment(1);
                    let _ = back.send(Err(refused(&cluster::ProposeError::Overloaded)));
                }
            },
            Request::SendToPeer(relay) => send(&log, relay),
        }
    }
}

fn propose(log: &ClusterHandle, tag: u64, command: Command) -> Result<(), cluster::ProposeError> {
    // Encoding a command cannot fail.
    let entry = domains::chat_entry(command).map_err(|_| cluster::ProposeError::Stopping)?;
    log.try_propose(log_client::chat_tag(tag), Bytes::from(entry))
}

fn refused(refusal: &cluster::ProposeError) -> RequestError {
    match refusal {
        cluster::ProposeError::Unknown => RequestError::Unknown,
        refusal => RequestError::Refusal(log_client::refusal(refusal)),
    }
}

/// Reading may wait for a disk: it happens beside the tasks that must not.
fn read(
    log: ClusterHandle,
    query: Query,
    back: ReplySender<Box<Answer>>,
    permit: OwnedSemaphorePermit,
) {
    tokio::task::spawn_blocking(move || {
        let _held = permit;
        let now = log.now();
        let answer = log.read(|view| im::query(view, now, &query));
        let answer = match answer {
            Ok(answer) => answer.map(Box::new).map_err(RequestError::from),
            Err(error) => {
                tracing::error!(%error, "chat state is unreadable");
                Err(refused(&cluster::ProposeError::Stopping))
            }
        };
        // The caller may be gone.
        let _ = back.send(answer);
    });
}

fn send(log: &ClusterHandle, relay: PeerMessage) {
    let me = log.node();
    let to: Vec<NodeId> = match relay.to {
        Some(node) => vec![node],
        None => log.status().nodes.into_keys().filter(|node| *node != me).collect(),
    };
    for node in to {
        // Soft state: anything a slow link drops is announced again.
        if log.send(node, SOFT, relay.frame.clone()).is_err() {
            metrics::counter!("stoa_im_node_messages_lost_total").increment(1);
        }
    }
}

/// Hands over what was applied, a round at once: every hand-over may wake a thread.
async fn notify(
    mut news: mpsc::Receiver<Vec<ChatCommit>>,
    notices: mpsc::Sender<NodeEvent>,
    waiting: SharedReplies,
) {
    while let Some(round) = news.recv().await {
        let skipped = round.iter().any(|news| matches!(news, ChatCommit::Restored));
        let notice = notice_of(round, &mut waiting.pending());
        if skipped && notices.send(NodeEvent::Skipped).await.is_err() {
            return;
        }
        if let Some(notice) = notice
            && notices.send(notice).await.is_err()
        {
            return;
        }
    }
}

fn notice_of(round: Vec<ChatCommit>, ledger: &mut PendingReplies) -> Option<NodeEvent> {
    let (mut events, mut answers) = (Vec::new(), Vec::new());
    for news in round {
        match news {
            ChatCommit::Applied { tag, result } => {
                let reply = result.map(|mut outcome| {
                    events.append(&mut outcome.events);
                    outcome.reply
                });
                answers.extend(ledger.answered(tag, reply.map_err(RequestError::from)));
            }
            ChatCommit::Refused { tag, refusal } => {
                answers.extend(ledger.answered(Some(tag), Err(refused(&refusal))));
            }
            // Nothing is applied in the same round.
            ChatCommit::Restored => {}
        }
    }
    let says_something = !events.is_empty() || !answers.is_empty();
    says_something.then(|| NodeEvent::Applied(events, answers))
}

/// Soft state of other nodes, and when they come and go.
async fn forward_node_events(
    log: ClusterHandle,
    mut frames: mpsc::Receiver<(NodeId, Bytes)>,
    notices: mpsc::Sender<NodeEvent>,
) {
    let mut peers = log.peers();
    let mut known = Peers::new();
    let mut has_quorum = true;
    // The voter set changes too, though seldom.
    let mut again = tokio::time::interval(QUORUM_EVERY);
    again.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        let news = tokio::select! {
            // Links first: what a node says is worth nothing before it is there.
            biased;
            changed = peers.changed() => match changed {
                Ok(()) => {
                    let mut news = link_events(&mut known, peers.borrow_and_update().clone());
                    news.extend(quorum_event(&mut has_quorum, &log, &known));
                    news
                }
                Err(_) => return,
            },
            _ = again.tick() => quorum_event(&mut has_quorum, &log, &known).into_iter().collect(),
            frame = frames.recv() => match frame {
                Some((from, frame)) => vec![NodeEvent::FromPeer { from, frame }],
                None => return,
            },
        };
        for notice in news {
            if notices.send(notice).await.is_err() {
                return;
            }
        }
    }
}

fn quorum_event(known: &mut bool, log: &ClusterHandle, peers: &Peers) -> Option<NodeEvent> {
    let nodes = log.status().nodes;
    let voters = nodes.iter().filter(|(_, (_, role))| *role == Role::Voter).map(|(node, _)| *node);
    let has_quorum = has_quorum(voters, log.node(), peers);
    let changed = *known != has_quorum;
    *known = has_quorum;
    changed.then_some(NodeEvent::Quorum(has_quorum))
}

/// Whether a node and those it has links to are a majority of the voters.
fn has_quorum(voters: impl Iterator<Item = NodeId>, me: NodeId, peers: &Peers) -> bool {
    let (mut all, mut reached) = (0, 0);
    for node in voters {
        all += 1;
        reached += u32::from(node == me || peers.contains_key(&node));
    }
    reached * 2 > all || all == 0
}

/// A node with a new link may have restarted, so it gets the full state again.
fn link_events(known: &mut Peers, seen: Peers) -> Vec<NodeEvent> {
    let gone = known.keys().filter(|node| !seen.contains_key(node));
    let mut news: Vec<NodeEvent> = gone.map(|node| NodeEvent::NodeDown(*node)).collect();
    let came = seen.iter().filter(|(node, link)| known.get(node) != Some(link));
    news.extend(came.map(|(node, _)| NodeEvent::NodeUp(*node)));
    *known = seen;
    news
}

/// Proposes expiry commands when due, while this node is the leader.
async fn run_expiry(log: ClusterHandle) {
    let mut every = tokio::time::interval(EXPIRE_EVERY);
    every.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut failed = log.failed();
    loop {
        tokio::select! {
            _ = every.tick() => {}
            _ = failed.wait_for(|failed| *failed) => return,
        }
        let leads = log.leader() == Some(log.node());
        if !leads || !is_due(&log, log.now()) {
            continue;
        }
        let actor = Actor::Backend { user: None };
        let rows = u32::try_from(EXPIRE_ROWS_MAX).unwrap_or(u32::MAX);
        let action = Action::Expire { rows };
        // No caller waits under this tag; if it is refused, the next round asks again.
        let _ = propose(&log, EXPIRY_TAG, Command { actor, action });
    }
}

/// Never registered in [`PendingReplies`].
const EXPIRY_TAG: u64 = u64::MAX >> 1;

fn is_due(log: &ClusterHandle, now: LogTime) -> bool {
    let query = Query { viewer: None, kind: QueryKind::NextDue };
    let answer = log.read(|view| im::query(view, now, &query));
    matches!(answer, Ok(Ok(Answer::NextDue(Some(due)))) if due <= now)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use gateway::im::node_api::NodeEvent::{NodeDown, NodeUp};
    use proto::id::NodeId;

    use super::{has_quorum, link_events};

    #[test]
    fn a_quorum_is_a_majority_of_those_who_vote() {
        let ids = |ids: &[u16]| ids.iter().map(|id| NodeId(*id)).collect::<Vec<_>>().into_iter();
        let linked = |to: &[u16]| ids(to).map(|node| (node, 1)).collect();
        assert!(has_quorum(ids(&[0]), NodeId(0), &linked(&[])));
        assert!(has_quorum(ids(&[1, 2, 3]), NodeId(1), &linked(&[3])));
        assert!(!has_quorum(ids(&[1, 2, 3]), NodeId(1), &linked(&[])));
        assert!(!has_quorum(ids(&[1, 2]), NodeId(1), &linked(&[])));
        // A learner counts only the other nodes.
        assert!(has_quorum(ids(&[1, 2, 3]), NodeId(4), &linked(&[1, 2])));
        assert!(!has_quorum(ids(&[1, 2, 3]), NodeId(4), &linked(&[1, 5, 6])));
        // A node that waits to join does not know who votes.
        assert!(has_quorum(ids(&[]), NodeId(4), &linked(&[])));
    }

    #[test]
    fn a_node_whose_link_is_another_one_is_told_as_one_that_came() {
        let (one, two, three) = (NodeId(1), NodeId(2), NodeId(3));
        let mut known = BTreeMap::new();
        let news = link_events(&mut known, BTreeMap::from([(one, 1), (two, 2)]));
        assert!(matches!(news[..], [NodeUp(NodeId(1)), NodeUp(NodeId(2))]), "{news:?}");
        let news = link_events(&mut known, BTreeMap::from([(two, 4), (three, 3)]));
        let expected = [NodeDown(NodeId(1)), NodeUp(NodeId(2)), NodeUp(NodeId(3))];
        assert_eq!(format!("{news:?}"), format!("{expected:?}"));
        assert!(link_events(&mut known, BTreeMap::from([(two, 4), (three, 3)])).is_empty());
    }
}
