//! Logging of cluster changes: leadership, node reachability and membership. Each change logs one
//! line, however many attempts fail meanwhile.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use cluster_mesh::RpcClient;
use openraft::async_runtime::watch::WatchReceiver;
use proto::id::NodeId;
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};

use crate::{
    clock::{self, Ticks},
    file::free_bytes,
    member::{Nodes, Role, node_id},
    membership,
    pending_proposals::Leadership,
    raft::Raft,
    single_node, watches,
};

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// A single node has only its disk to look at, and waits this much longer.
const SINGLE_NODE_PAUSE: Duration = Duration::from_secs(4);
/// A state that lasts no longer is not worth a line: a node that restarts, an election.
const STEADY_AFTER: Duration = Duration::from_secs(3);
/// Lines about one node at once, and how often there is one more for a node that comes and goes.
const LINES_MAX: u32 = 4;
const LINE_EVERY: Duration = Duration::from_secs(60);

/// A disk with less room than this has a line in the log and a warning for operators.
pub const FREE_BYTES_MIN: u64 = 1 << 30;

/// The cluster as a node sees it at one moment.
#[derive(Clone, Debug, Default)]
struct View {
    /// The leader, if it has a quorum.
    leader: Option<Leadership>,
    nodes: Nodes,
    /// The other nodes that this one has a link to.
    linked: BTreeSet<NodeId>,
    /// Free bytes of the disk, if it says so.
    free_bytes: Option<u64>,
}

/// Something that changed.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Note {
    Leads {
        node: NodeId,
        term: u64,
    },
    NoMajority,
    MajorityBack {
        after: Duration,
    },
    /// It belongs to no cluster yet.
    Waits,
    /// It was removed.
    Out,
    Lost(NodeId),
    Back {
        node: NodeId,
        after: Duration,
    },
    Added {
        node: NodeId,
        address: String,
        role: Role,
    },
    Removed(NodeId),
    DiskFills {
        free_bytes: u64,
    },
    DiskHasRoom,
    Changed {
        node: NodeId,
        address: String,
        role: Role,
    },
}

/// A condition that is up or down, and its last logged state.
#[derive(Debug)]
struct Presence {
    is_there: bool,
    /// Since when it is as it is.
    since: Instant,
    said: bool,
    /// When it went, if that was said.
    lost_at: Instant,
    lines: u32,
    refilled_at: Instant,
}

impl Presence {
    /// As if it had been there until now.
    const fn new(now: Instant) -> Self {
        Self {
            is_there: true,
            since: now,
            said: true,
            lost_at: now,
            lines: LINES_MAX,
            refilled_at: now,
        }
    }

    /// Returns what is to be said: that it is there again, or not any more.
    fn look(&mut self, now: Instant, is_there: bool) -> Option<bool> {
        if self.is_there != is_there {
            (self.is_there, self.since) = (is_there, now);
        }
        while self.lines < LINES_MAX && now >= self.refilled_at + LINE_EVERY {
            self.lines += 1;
            self.refilled_at += LINE_EVERY;
        }
        if self.said == is_there || now < self.since + STEADY_AFTER || self.lines == 0 {
            return None;
        }
        if self.lines == LINES_MAX {
            self.refilled_at = now;
        }
        self.lines -= 1;
        self.said = is_there;
        if !is_there {
            self.lost_at = self.since;
        }
        Some(is_there)
    }

    /// For how long it was away, once it is there again.
    fn away(&self) -> Duration {
        self.since.saturating_duration_since(self.lost_at)
    }
}

/// Finds out what changed between one look and the next.
struct Reporter {
    me: NodeId,
    leader: Option<Leadership>,
    majority: Presence,
    room: Presence,
    /// Whether it belongs to a cluster.
    belongs: Presence,
    nodes: Option<Nodes>,
    others: BTreeMap<NodeId, Presence>,
}

impl Reporter {
    const fn new(me: NodeId, now: Instant) -> Self {
        let (majority, room, belongs) =
            (Presence::new(now), Presence::new(now), Presence::new(now));
        Self { me, leader: None, majority, room, belongs, nodes: None, others: BTreeMap::new() }
    }

    fn look(&mut self, now: Instant, view: &View) -> Vec<Note> {
        let mut notes = Vec::new();
        self.look_at_members(view, &mut notes);
        let free_bytes = view.free_bytes.unwrap_or(FREE_BYTES_MIN);
        match self.room.look(now, free_bytes >= FREE_BYTES_MIN) {
            Some(true) => notes.push(Note::DiskHasRoom),
            Some(false) => notes.push(Note::DiskFills { free_bytes }),
            None => {}
        }
        // A first node makes its cluster within a moment.
        if self.belongs.look(now, !view.nodes.is_empty()) == Some(false) {
            notes.push(Note::Waits);
        }
        if view.nodes.is_empty() {
            self.majority = Presence::new(now);
            return notes;
        }
        match self.majority.look(now, view.leader.is_some()) {
            Some(true) => notes.push(Note::MajorityBack { after: self.majority.away() }),
            Some(false) if !view.nodes.contains_key(&self.me) => notes.push(Note::Out),
            Some(false) => notes.push(Note::NoMajority),
            None => {}
        }
        if let Some(Leadership { node, term }) = view.leader
            && self.leader != view.leader
        {
            self.leader = view.leader;
            notes.push(Note::Leads { node: node_id(node), term });
        }
        self.others.retain(|node, _| view.nodes.contains_key(node));
        for node in view.nodes.keys().filter(|node| **node != self.me) {
            let presence = self.others.entry(*node).or_insert_with(|| Presence::new(now));
            match presence.look(now, view.linked.contains(node)) {
                Some(true) => notes.push(Note::Back { node: *node, after: presence.away() }),
                Some(false) => notes.push(Note::Lost(*node)),
                None => {}
            }
        }
        notes
    }

    fn look_at_members(&mut self, view: &View, notes: &mut Vec<Note>) {
        let Some(before) = self.nodes.replace(view.nodes.clone()) else { return };
        for (node, (member, role)) in &view.nodes {
            let (node, address, role) = (*node, member.address.clone(), *role);
            match before.get(&node) {
                None => notes.push(Note::Added { node, address, role }),
                Some(known) if view.nodes.get(&node) != Some(known) => {
                    notes.push(Note::Changed { node, address, role });
                }
                Some(_) => {}
            }
        }
        let gone = before.keys().filter(|node| !view.nodes.contains_key(node));
        notes.extend(gone.map(|node| Note::Removed(*node)));
    }
}

/// Writes a line. `why` is what keeps a node from being reached.
fn log(me: NodeId, note: Note, why: impl Fn(NodeId) -> String) {
    match note {
        Note::Leads { node, term } if node == me => tracing::info!(term, "this node became leader"),
        Note::Leads { node, term } => {
            tracing::info!(node = node.0, term, "another node became leader");
        }
        // Finding: noQuorum.
        Note::NoMajority => tracing::error!(
            "no leader with a majority: nothing can be written until most voters reach each other"
        ),
        Note::MajorityBack { after } => {
            tracing::info!(after_s = after.as_secs(), "quorum restored; writes resume");
        }
        Note::Waits => {
            tracing::info!(
                "this node belongs to no cluster yet; it waits for `stoa cluster add`, or for the leader that admitted it"
            );
        }
        // Finding: notMember.
        Note::Out => tracing::warn!(
            "this node was removed from its cluster, which goes on without it: stop it"
        ),
        Note::Lost(node) => {
            let reason = why(node);
            // Finding: unreachable.
            tracing::warn!(node = node.0, reason, "node unreachable");
        }
        Note::Back { node, after } => {
            tracing::info!(node = node.0, after_s = after.as_secs(), "node reachable again");
        }
        Note::Added { node, address, role } => {
            tracing::info!(node = node.0, address, %role, "a node was added to the cluster");
        }
        Note::Removed(node) => tracing::info!(node = node.0, "a node was removed from the cluster"),
        // Finding: diskFull.
        Note::DiskFills { free_bytes } => tracing::warn!(
            free_mb = free_bytes / 1_000_000,
            "data disk is low on space; new messages are refused before it is full"
        ),
        Note::DiskHasRoom => tracing::info!("data disk has enough space again"),
        Note::Changed { node, address, role } => {
            tracing::info!(node = node.0, address, %role, "a node of the cluster was changed");
        }
    }
}

/// Looks at the cluster every second, and when another node leads.
pub(crate) async fn run(
    (me, dir): (NodeId, PathBuf),
    raft: Raft,
    links: Arc<RpcClient>,
    mut leader: watch::Receiver<Option<Leadership>>,
    confirmed: watch::Receiver<Option<Instant>>,
    ticks: Ticks,
) {
    let peers = links.transport.peers();
    let mut metrics = raft.server_metrics();
    let mut reporter = Reporter::new(me, clock::instant());
    loop {
        let is_single = single_node::is_single(&metrics.borrow_and_update());
        let known = *leader.borrow_and_update();
        let is_led = watches::has_leader(u64::from(me.0), &raft, known, *confirmed.borrow());
        let view = View {
            leader: known.filter(|_| is_led),
            nodes: membership::nodes(&raft.server_metrics().borrow_watched().membership_config),
            linked: peers.borrow().keys().copied().collect(),
            free_bytes: free_bytes(&dir).ok(),
        };
        for note in reporter.look(clock::instant(), &view) {
            log(me, note, |node| links.transport.last_error(node).unwrap_or_default());
        }

        // A warning about the disk needs a second look, which must not wait.
        let is_steady = reporter.room.is_there == reporter.room.said;
        let next_look = async {
            if is_single && is_steady {
                let _unchanged = timeout(SINGLE_NODE_PAUSE, metrics.changed()).await;
            }
            ticks.wait(LOOK_EVERY).await;
        };
        tokio::select! {
            () = next_look => {}
            changed = leader.changed() => if changed.is_err() { return },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proto::id::NodeId;
    use tokio::time::Instant;

    use super::{LINES_MAX, Note, Reporter, View};
    use crate::{
        clock,
        member::{Member, Role},
        pending_proposals::Leadership,
    };

    fn view(linked: &[u16], leader: Option<(u64, u64)>) -> View {
        let node = |id: u16| (NodeId(id), (Member::default(), Role::Voter));
        View {
            leader: leader.map(|(node, term)| Leadership { term, node }),
            nodes: (1..=3).map(node).collect(),
            linked: linked.iter().copied().map(NodeId).collect(),
            free_bytes: None,
        }
    }

    /// Looks every second for as many seconds and returns what was noted, with the second.
    fn watch(
        reporter: &mut Reporter,
        began: Instant,
        seconds: std::ops::Range<u64>,
        view: impl Fn(u64) -> View,
    ) -> Vec<(u64, Note)> {
        let looks = seconds.flat_map(|second| {
            let notes = reporter.look(began + Duration::from_secs(second), &view(second));
            notes.into_iter().map(move |note| (second, note)).collect::<Vec<_>>()
        });
        looks.collect()
    }

    #[test]
    fn a_node_that_is_lost_and_comes_back_has_a_line_for_each() {
        let began = clock::instant();
        let mut reporter = Reporter::new(NodeId(1), began);
        let leader = Some((1, 4));
        let seen = watch(&mut reporter, began, 0..200, |second| {
            if (20..110).contains(&second) { view(&[2], leader) } else { view(&[2, 3], leader) }
        });
        let after = Duration::from_secs(90);
        let expected = [
            (0, Note::Leads { node: NodeId(1), term: 4 }),
            (23, Note::Lost(NodeId(3))),
            (113, Note::Back { node: NodeId(3), after }),
        ];
        assert_eq!(seen, expected);
    }

    #[test]
    fn a_node_that_comes_and_goes_has_a_line_a_minute() {
        let began = clock::instant();
        let mut reporter = Reporter::new(NodeId(1), began);
        let seen = watch(&mut reporter, began, 0..3600, |second| {
            view(if second / 4 % 2 == 0 { &[2, 3] } else { &[2] }, Some((1, 4)))
        });
        let lines = seen.len();
        assert!((30..=64 + LINES_MAX as usize).contains(&lines), "{lines}");
    }

    #[test]
    fn the_loss_of_the_majority_is_one_line_and_an_election_none() {
        let began = clock::instant();
        let mut reporter = Reporter::new(NodeId(1), began);
        let seen = watch(&mut reporter, began, 0..60, |second| match second {
            0..10 => view(&[2, 3], Some((2, 4))),
            // An election, and then no quorum for another.
            10 | 30..50 => view(&[2, 3], None),
            _ => view(&[2, 3], Some((3, 5))),
        });
        let after = Duration::from_secs(20);
        let expected = [
            (0, Note::Leads { node: NodeId(2), term: 4 }),
            (11, Note::Leads { node: NodeId(3), term: 5 }),
            (33, Note::NoMajority),
            (53, Note::MajorityBack { after }),
        ];
        assert_eq!(seen, expected);
    }

    #[test]
    fn members_that_come_change_and_go_are_noted() {
        let began = clock::instant();
        let mut reporter = Reporter::new(NodeId(1), began);
        let all = view(&[2, 3], None);
        let mut fewer = all.clone();
        fewer.nodes.remove(&NodeId(3));
        let mut learner = all.clone();
        learner.nodes.insert(NodeId(3), (Member::default(), Role::Learner));
        assert_eq!(reporter.look(began, &View::default()), []);
        assert_eq!(reporter.look(began, &fewer).len(), 2);
        let address = String::new();
        let (node, role) = (NodeId(3), Role::Learner);
        let added = Note::Added { node, address: address.clone(), role };
        assert_eq!(reporter.look(began, &learner), [added]);
        let role = Role::Voter;
        assert_eq!(reporter.look(began, &all), [Note::Changed { node, address, role }]);
        assert_eq!(reporter.look(began, &fewer), [Note::Removed(node)]);
    }

    #[test]
    fn a_node_waits_to_be_added_if_it_did_not_make_its_cluster_at_once() {
        let began = clock::instant();
        let mut first = Reporter::new(NodeId(1), began);
        let made = |second| if second == 0 { View::default() } else { view(&[2, 3], Some((1, 1))) };
        assert!(
            !watch(&mut first, began, 0..60, made).iter().any(|(_, note)| *note == Note::Waits)
        );
        let mut joins = Reporter::new(NodeId(4), began);
        let seen = watch(&mut joins, began, 0..60, |_| View::default());
        assert_eq!(seen, [(3, Note::Waits)]);
    }

    #[test]
    fn a_node_that_was_removed_is_told_to_stop_and_not_that_nothing_can_be_written() {
        let began = clock::instant();
        let mut reporter = Reporter::new(NodeId(4), began);
        let seen = watch(&mut reporter, began, 0..20, |_| view(&[], None));
        let notes: Vec<Note> = seen.into_iter().map(|(_, note)| note).collect();
        assert!(notes.contains(&Note::Out) && !notes.contains(&Note::NoMajority), "{notes:?}");
    }
}
