//! The control loop: one task that turns gateway requests into log commands, applied events into
//! shard commands and session notifications, and shard events into both.
//!
//! Room logic is in `rooms`, packet logic in `sfu-core`. The loop holds only state that can be
//! rebuilt: each session's peer, each track's key, and the notifications sent.
//!
//! Codemap: `session` local participants; `requests` gateway requests; `applied` log events;
//! `shards` media thread events; `media` media thread commands; `calls` the server API; `webhooks`;
//! `notifications` fan-out to sessions; `other_nodes` failure detection and data messages;
//! `move_participant`; `tick` deadlines; `track_timeout` stalled publishers; `egress` assignment;
//! `egress_rooms` the workers' view of rooms; `ingress`.

mod applied;
mod calls;
mod egress;
mod egress_rooms;
mod ingress;
mod media;
mod move_participant;
mod notifications;
mod other_nodes;
mod requests;
mod session;
mod shards;
mod tick;
mod track_timeout;
mod webhooks;

use std::collections::BTreeMap;

use egress_rooms::EgressRooms;
pub(crate) use egress_rooms::{AssignedEgresses, EgressQueues, Scene, WorkerRequest};
use gateway::{
    im::OpenRooms,
    node_api::{Answer, Join, Joined, Leave, NodeError, Reply, Request, SessionEvent},
    webhook::Webhooks,
};
pub(crate) use ingress::{
    IngressQueues, IngressRequest, IngressTarget, IngressTargets, InjectedTrack, track_name,
};
use other_nodes::OtherNodes;
pub(crate) use other_nodes::{NodeChannels, data_streams};
use proto::{
    error::{ErrorCode, Retry},
    id::{
        EgressId, Identity, IngressId, ParticipantSid, PeerId, RoomName, ShardId, TrackKey,
        TrackSid,
    },
    media::{Codec, Mid},
    room::{
        Command, LeaveReason, Reject, RoomSettings,
        command::{Action, ParticipantAction},
    },
    time::LogTime,
};
use session::LocalParticipant;
use sfu_shard::ShardHandle;
use tokio::sync::{mpsc, watch};

use crate::room_log::{CommandId, Replica};

/// What the loop is started with.
pub(crate) struct Parts<R> {
    /// The replicated room state.
    pub(crate) replica: R,
    /// The media threads.
    pub(crate) shards: Vec<ShardHandle>,
    /// Events from the media threads.
    pub(crate) shard_events: sfu_shard::Events,
    /// Requests from the gateway.
    pub(crate) requests: mpsc::Receiver<Request>,
    /// The webhook sender.
    pub(crate) webhooks: Webhooks,
    /// The open rooms, shared with chat.
    pub(crate) calls: OpenRooms,
    /// Settings of rooms that do not say otherwise.
    pub(crate) room_settings: RoomSettings,
    /// Whether a join opens a room.
    pub(crate) auto_create: bool,
    /// Seconds after which the participants of an unreachable node are removed.
    pub(crate) node_lost_s: u32,
    /// Gauges for metrics.
    pub(crate) gauges: watch::Sender<NodeGauges>,
    /// The other nodes.
    pub(crate) node_channels: NodeChannels,
    /// Queues to egress workers.
    pub(crate) egress_queues: EgressQueues,
    /// Queues to ingress workers.
    pub(crate) ingress_queues: IngressQueues,
    /// Turns true when every session is to be sent out because the node stops.
    pub(crate) stop: watch::Receiver<bool>,
}

/// Current counts, for metrics and draining.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeGauges {
    /// Open rooms.
    pub(crate) rooms: usize,
    /// Participants on this node.
    pub(crate) participants: usize,
    /// Tracks published on this node.
    pub(crate) tracks: usize,
    /// Subscriptions served by this node.
    pub(crate) subscriptions: usize,
}

/// What to do when a command was applied.
#[derive(Debug)]
enum Continuation {
    /// Nothing beyond the events.
    None,
    /// Open the session and answer the gateway.
    Join { join: Box<Join>, sid: ParticipantSid, reply: Reply<Joined>, feeds: InjectedTrackSender },
    /// Send the session the result of its update.
    Update { session: ParticipantSid, request: u32 },
    /// Notify the session if its track was refused.
    Publish { session: ParticipantSid, mid: Mid, cid: String },
    /// Answer the server API by what the state holds then.
    Call { then: calls::PendingAnswer, reply: Reply<Answer> },
    /// Second half of a move: the participant has left, bring it into the other room.
    Move { moving: Box<move_participant::MoveState>, reply: Reply<Answer> },
    /// Last part of a move: the participant is there.
    Moved { moving: Box<move_participant::MoveState>, reply: Reply<Answer> },
    /// Resubmit the command if the log did not accept it.
    Retry { command: Box<proto::egress::Command> },
    /// Answer with the egress.
    Egress { egress: EgressId, reply: Reply<Answer> },
    /// Answer with the ingress.
    Ingress { ingress: IngressId, reply: Reply<Answer> },
}

/// Delivers injected tracks to a session without a peer.
type InjectedTrackSender = Option<mpsc::Sender<InjectedTrack>>;

/// A publication in this node's media plane.
#[derive(Clone, Debug)]
struct Track {
    sid: TrackSid,
    room: RoomName,
    publisher: ParticipantSid,
    home: ShardId,
    /// The codec, once media has arrived.
    codec: Option<Codec>,
    /// Audio level, for subscribers that arrive mid-speech; `None` while silent.
    speaking: Option<f32>,
}

/// The control loop's state.
pub(crate) struct Control<R> {
    replica: R,
    shards: Vec<ShardHandle>,
    webhooks: Webhooks,
    calls: OpenRooms,
    room_settings: RoomSettings,
    auto_create: bool,
    sessions: BTreeMap<ParticipantSid, LocalParticipant>,
    index: Index,
    waiting: BTreeMap<CommandId, Continuation>,
    ids: IdCounters,
    notifications: notifications::Notifications,
    gauges: watch::Sender<NodeGauges>,
    other_nodes: OtherNodes,
    egress_rooms: EgressRooms,
    ingress_targets: watch::Sender<IngressTargets>,
}

/// Lookup tables for sessions and tracks.
#[derive(Debug, Default)]
struct Index {
    peers: BTreeMap<PeerId, ParticipantSid>,
    rooms: BTreeMap<RoomName, BTreeMap<Identity, ParticipantSid>>,
    tracks: BTreeMap<TrackKey, Track>,
    keys: BTreeMap<TrackSid, TrackKey>,
}

/// Counters that ids are taken from.
#[derive(Debug, Default)]
struct IdCounters {
    ticket: u64,
    peer: u64,
    track: u64,
}

/// Wakes for deadlines this often.
const TICK_EVERY: std::time::Duration = std::time::Duration::from_millis(250);

impl<R: Replica> Control<R> {
    /// Runs until the gateway stops. Returns the shards so that they can be stopped.
    pub(crate) async fn run(parts: Parts<R>) -> Vec<ShardHandle> {
        let Parts { mut requests, mut shard_events, mut stop, .. } = parts;
        let NodeChannels { peers, out, mut incoming } = parts.node_channels;
        let EgressQueues { has_worker, assigned, requests: mut asks } = parts.egress_queues;
        let IngressQueues { plans: ingress_targets, asks: mut brings } = parts.ingress_queues;
        let mut control = Self {
            replica: parts.replica,
            shards: parts.shards,
            webhooks: parts.webhooks,
            calls: parts.calls,
            room_settings: parts.room_settings,
            auto_create: parts.auto_create,
            sessions: BTreeMap::new(),
            index: Index::default(),
            waiting: BTreeMap::new(),
            ids: IdCounters::default(),
            notifications: notifications::Notifications::default(),
            gauges: parts.gauges,
            other_nodes: OtherNodes::new(peers, out, parts.node_lost_s),
            egress_rooms: EgressRooms::new(has_worker, assigned),
            ingress_targets,
        };
        control.publish_open_rooms();
        // Participants of this node's previous incarnation are gone.
        control.remove_lost_participants(control.replica.node());
        control.check_leader();
        control.follow_leader();
        control.update_ingress_targets();
        let mut tick = tokio::time::interval(TICK_EVERY);
        tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                request = requests.recv() => match request {
                    Some(request) => control.on_request(request),
                    None => return control.shards,
                },
                event = shard_events.recv() => match event {
                    Some((_, event)) => control.on_shard_event(event),
                    None => return control.shards,
                },
                Some((_, frame)) = incoming.recv() => control.on_frame(&frame),
                Some(ask) = asks.recv() => control.on_worker_request(ask),
                Some(bring) = brings.recv() => control.on_ingress_request(bring),
                happened = control.replica.next_event() => control.on_log_event(happened),
                _ = tick.tick() => control.on_tick(),
                Ok(()) = stop.changed() => control.on_stop(),
            }
            control.drain_log();
        }
    }

    /// Handles all applied commands, then notifies the sessions.
    fn drain_log(&mut self) {
        while let Some(happened) = self.replica.try_next_event() {
            self.on_log_event(happened);
        }
        self.flush_notifications();
        self.update_scenes();
        let gauges = NodeGauges {
            rooms: self.replica.state().rooms().count(),
            participants: self.sessions.len(),
            tracks: self.index.tracks.len(),
            subscriptions: self.notifications.subscriptions,
        };
        self.gauges.send_if_modified(|old| std::mem::replace(old, gauges) != gauges);
    }

    /// Publishes the set of open rooms to chat.
    fn publish_open_rooms(&self) {
        self.calls.replace_all(self.replica.state().rooms().map(|room| room.name));
    }

    fn submit(&mut self, command: &Command, then: Continuation) {
        let ticket = CommandId(self.ids.ticket);
        self.ids.ticket += 1;
        self.waiting.insert(ticket, then);
        self.replica.submit(self.now(), ticket, command);
    }

    /// Asks something of the participant of a local session.
    fn submit_for(&mut self, sid: &ParticipantSid, action: ParticipantAction, then: Continuation) {
        let Some(session) = self.sessions.get(sid) else {
            return;
        };
        let command = Command {
            room: session.room.clone(),
            action: Action::Participant {
                identity: session.identity.clone(),
                sid: Some(sid.clone()),
                action,
            },
        };
        self.submit(&command, then);
    }

    fn now(&self) -> LogTime {
        self.replica.now()
    }

    /// Disconnects every session; clients reconnect when a node answers again.
    fn on_stop(&mut self) {
        let sessions: Vec<ParticipantSid> = self.sessions.keys().cloned().collect();
        for sid in sessions {
            self.end_session(&sid, LeaveReason::ServerShutdown, true);
        }
        self.release_egress();
    }

    /// Queues an event for a session. One that does not keep up is ended: it would miss state for
    /// ever.
    fn notify(&mut self, sid: &ParticipantSid, event: SessionEvent) {
        let Some(session) = self.sessions.get(sid) else {
            return;
        };
        // A closed queue belongs to a client that left, whose reason is still on its way here.
        if let Err(mpsc::error::TrySendError::Full(_)) = session.events.try_send(event) {
            metrics::counter!("stoa_sessions_too_slow_total").increment(1);
            self.notifications.stuck.insert(sid.clone());
        }
    }

    /// Ends a session's local half and has the log forget its participant.
    fn end_session(&mut self, sid: &ParticipantSid, reason: LeaveReason, rejoin: bool) {
        self.submit_for(sid, ParticipantAction::Leave { reason }, Continuation::None);
        self.drop_session(sid, Some(Leave { reason, rejoin }));
    }

    /// Forgets a session's local half: its peer is closed and its socket is notified.
    fn drop_session(&mut self, sid: &ParticipantSid, leave: Option<Leave>) {
        if let Some(leave) = leave {
            self.notify(sid, SessionEvent::Leave(leave));
        }
        let Some(session) = self.sessions.remove(sid) else {
            return;
        };
        self.index.peers.remove(&session.peer);
        if let Some(room) = self.index.rooms.get_mut(&session.room) {
            if room.get(&session.identity) == Some(sid) {
                room.remove(&session.identity);
            }
            if room.is_empty() {
                self.index.rooms.remove(&session.room);
            }
        }
        self.notifications.subscriptions -= session.downlink.tracks.len();
        self.close_peer(session.shard, session.peer);
        tracing::info!(room = %session.room, participant = %sid, "session ended");
    }
}

/// Converts a state machine rejection into a gateway error.
fn refusal_of(reject: &Reject) -> NodeError {
    NodeError { code: reject.code(), message: reject.to_string(), retry: Retry::Never }
}

fn refusal(code: ErrorCode) -> NodeError {
    NodeError { code, message: code.text().to_owned(), retry: Retry::Never }
}

#[cfg(test)]
mod tests;
