//! Failure detection of other nodes, and forwarding of data messages to their participants.

pub(crate) mod data_streams;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cluster_mesh::Peers;
use proto::{
    id::{Identity, NodeId, ParticipantSid, RoomName},
    media::Delivery,
    room::{LeaveReason, Participant, RoomCommand, command::RoomAction},
};
use serde::{Deserialize, Serialize};
use sfu_shard::Flow;
use tokio::sync::{mpsc, watch};

use super::{Continuation, Control};

/// Ticks of 250 ms between the leader's reachability checks.
const CHECK_EVERY: u32 = 4;
/// A node that knew no leader for so many ticks is not ready: 3 s, and it takes 2 s to notice that
/// a leader lost its majority. Many times what an election takes.
const LEADERLESS_MAX: u32 = 12;

/// What the control loop needs of the other nodes.
pub struct NodeChannels {
    /// The nodes a link is up to.
    pub(crate) peers: watch::Receiver<Peers>,
    /// Frames for their control loops. Each counts against its sender until it is dropped.
    pub(crate) out: mpsc::Sender<(NodeId, Bytes)>,
    /// Frames of their control loops.
    pub(crate) incoming: mpsc::Receiver<(NodeId, Bytes)>,
}

/// What is known of the other nodes.
pub(super) struct OtherNodes {
    peers: watch::Receiver<Peers>,
    out: mpsc::Sender<(NodeId, Bytes)>,
    /// For how many ticks no leader is known.
    leaderless: u32,
    /// Ticks so far.
    ticks: u32,
    /// Failed checks per node, while this node is the leader.
    silent: BTreeMap<NodeId, u32>,
    /// Failed checks, one a second, after which a node and its participants are lost. Counted, not
    /// timed: a leader that was paused must not declare all other nodes dead.
    lost_after: u32,
}

impl OtherNodes {
    pub(super) const fn new(
        peers: watch::Receiver<Peers>,
        out: mpsc::Sender<(NodeId, Bytes)>,
        lost_after: u32,
    ) -> Self {
        Self {
            peers,
            out,
            leaderless: LEADERLESS_MAX,
            ticks: 0,
            silent: BTreeMap::new(),
            lost_after,
        }
    }

    /// Whether no leader has been known for longer than an election takes, or since the start.
    pub(super) const fn leaderless(&self) -> bool {
        self.leaderless >= LEADERLESS_MAX
    }

    /// Whether there is a peer, or the last tick found no leader.
    pub(super) fn needs_ticks(&self) -> bool {
        self.leaderless > 0 || !self.peers.borrow().is_empty()
    }

    fn is_time(&mut self) -> bool {
        self.ticks = self.ticks.wrapping_add(1);
        self.ticks.is_multiple_of(CHECK_EVERY)
    }

    /// Checks which of `carriers` are out of reach, and returns those that are gone.
    fn count(&mut self, carriers: BTreeSet<NodeId>) -> Vec<NodeId> {
        let peers = self.peers.borrow();
        let silent = carriers.into_iter().filter(|node| !peers.contains_key(node));
        let counted =
            silent.map(|node| (node, self.silent.get(&node).map_or(1, |looks| looks + 1)));
        let (lost, silent): (BTreeMap<_, _>, _) =
            counted.partition(|(_, looks)| *looks >= self.lost_after);
        drop(peers);
        self.silent = silent;
        lost.into_keys().collect()
    }
}

/// A data message, as nodes pass it on.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DataMessage {
    pub(super) room: RoomName,
    /// The delivery mode.
    pub(super) delivery: Delivery,
    /// Recipients; a broadcast if `to_sids` is empty too.
    pub(super) to: Vec<Identity>,
    /// For which sessions.
    pub(super) to_sids: Vec<ParticipantSid>,
    pub(super) payload: Bytes,
}

impl DataMessage {
    /// Whether it names no receivers.
    pub(super) const fn is_broadcast(&self) -> bool {
        self.to.is_empty() && self.to_sids.is_empty()
    }
}

impl Control {
    /// Counts for how long there has been no leader.
    pub(super) fn check_leader(&mut self) {
        let led = self.log.has_leader();
        let ticks = &mut self.other_nodes.leaderless;
        *ticks = if led { 0 } else { ticks.saturating_add(1) };
    }

    /// Removes the participants that have no session: this node's, and on the leader those of lost
    /// nodes.
    pub(super) fn check_lost_nodes(&mut self) {
        if !self.other_nodes.is_time() {
            return;
        }
        self.remove_orphans();
        if !self.log.is_leader() {
            self.other_nodes.silent.clear();
            return;
        }
        let mut carriers = self.rooms().hosting_nodes();
        carriers.remove(&self.log.node());
        for node in self.other_nodes.count(carriers) {
            self.remove_lost_participants(node);
        }
    }

    /// A leave that found no leader, or a join that was applied after its client gave up, leaves a
    /// participant behind. One that is just being joined has its session by the next check.
    fn remove_orphans(&mut self) {
        if !self.log.has_leader() {
            return;
        }
        let (me, mut orphans) = (self.log.node(), BTreeSet::new());
        for room in self.rooms().names() {
            // A session ends with its participant, so equal numbers leave no place for an orphan.
            let hosted = self.rooms().hosts(room).find(|(node, _)| *node == me);
            if hosted.is_none_or(|(_, participants)| participants == self.local_count(room)) {
                continue;
            }

            let own = self.rooms().participants(room).filter(|participant| participant.node == me);
            for orphan in own.filter(|participant| !self.sessions.contains_key(&participant.sid)) {
                orphans.insert(orphan.sid.clone());
                let reason = LeaveReason::SignalLost;
                if self.orphans.contains(&orphan.sid) && !self.drain.keeps(&orphan.sid, reason) {
                    let action = self.leave_action(reason);
                    let (identity, sid) = (orphan.identity.clone(), Some(orphan.sid.clone()));
                    let action = RoomAction::Participant { identity, sid, action };
                    self.submit(&RoomCommand { room: room.clone(), action }, Continuation::None);
                }
            }
        }
        self.orphans = orphans;
    }

    /// Proposes removing all participants of a node.
    pub(super) fn remove_lost_participants(&self, node: NodeId) {
        let losses: Vec<RoomCommand> = self.rooms().node_loss_commands(node).collect();
        if losses.is_empty() {
            return;
        }
        // Finding: unreachable.
        tracing::warn!(node = node.0, rooms = losses.len(), "removing participants of a lost node");
        for loss in losses {
            self.submit(&loss, Continuation::None);
        }
    }

    /// Those whom a data message names, by identity or by sid.
    pub(super) fn addressees(&self, data: &DataMessage) -> BTreeSet<Identity> {
        let by_sid =
            data.to_sids.iter().filter_map(|sid| self.rooms().identity_of(&data.room, sid));
        data.to.iter().cloned().chain(by_sid).collect()
    }

    /// Sends a data message of the server API to the nodes that host a recipient.
    pub(super) fn send_to_nodes(&self, data: &DataMessage) {
        self.forward_data(data, None);
    }

    /// Sends a data message to the nodes that host a recipient; it counts by `flow` until it has
    /// arrived there.
    pub(super) fn forward_data(&self, data: &DataMessage, flow: Option<&Flow>) {
        let mut nodes: BTreeSet<NodeId> = if data.is_broadcast() {
            self.rooms().hosts(&data.room).map(|(node, _)| node).collect()
        } else {
            let host_of = |who| Some(self.rooms().participant(&data.room, &who)?.node);
            self.addressees(data).into_iter().filter_map(host_of).collect()
        };
        nodes.remove(&self.log.node());
        if nodes.is_empty() {
            return;
        }
        let Ok(frame) = postcard::to_vec(data).map(Bytes::from) else { return };
        let frame = match flow {
            Some(flow) => flow.count(frame),
            None => frame,
        };
        for node in nodes {
            if self.other_nodes.out.try_send((node, frame.clone())).is_err() {
                metrics::counter!("stoa_data_node_messages_lost_total").increment(1);
            }
        }
    }

    /// Warns once of a call whose participants came to be at nodes with no relay between them, so
    /// that they neither see nor hear each other. `joined` is the participant who is new.
    pub(super) fn check_split_room(&self, room: &RoomName, joined: &Participant) {
        let hosts = self.rooms().hosts(room);
        let of_others = hosts.filter(|(node, hosted)| *node != joined.node || *hosted > 1);
        let nodes: BTreeSet<NodeId> = of_others.map(|(node, _)| node).collect();
        let me = self.log.node();
        let is_linked = |node: &NodeId| *node == me || self.relay.is_linked(*node);
        let is_ours_to_report = if nodes.len() == 1 {
            joined.node == me && !nodes.iter().all(is_linked)
        } else {
            // A node without a relay takes a call on several nodes for split already.
            nodes.first() == Some(&me) && nodes.iter().all(is_linked) && !is_linked(&joined.node)
        };
        if !is_ours_to_report {
            return;
        }
        metrics::counter!("stoa_rooms_split_total").increment(1);
        let others: Vec<u16> = nodes.iter().map(|node| node.0).collect();
        tracing::warn!(
            %room,
            participant = %joined.sid,
            node = joined.node.0,
            ?others,
            "a call is split: its participants are at several nodes and do not see or hear each other; send all of one room to the same node"
        );
    }

    /// What another node's control loop sent.
    pub(super) fn on_frame(&mut self, frame: &Bytes) {
        match postcard::from_bytes::<DataMessage>(frame) {
            Ok(mut data) => {
                // The payload comes last. As a part of the frame it triggers the acknowledgement
                // when dropped.
                data.payload = frame.slice(frame.len() - data.payload.len()..);
                self.send_here(&data, None);
            }
            // No finding: it concerns one message.
            Err(error) => tracing::warn!(%error, "malformed frame from another node"),
        }
    }
}
