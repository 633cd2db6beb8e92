//! The control loop: one task that turns requests into log commands, applied events into
//! shard commands and session notifications, and shard events into both.
//!
//! Room logic is in `state-rooms`, packet logic in `sfu-core`. The loop holds only state that can
//! be rebuilt: each session's peer, each track's key, and the notifications sent.
//!
//! Codemap: `session` local participants; `requests` requests; `applied` log events;
//! `shards` media thread events; `media` media thread commands; `calls` the server API;
//! `forward_participant` one speaker in several rooms;
//! `notifications` fan-out to sessions; `roster_feed` and `pacing` that of large rooms;
//! `other_nodes` failure detection and data messages; `move_participant`; `playout_delay`; `tick`
//! deadlines; `track_timeout` stalled publishers; `taps` the egress workers' view of rooms;
//! `ingress` sessions without a peer; `mint` new ids; `screening` senders of commands;
//! `backup_codec` tracks that change their codec, and `simulcast_codec` those that have two;
//! `relay` media between nodes; `data_tracks` their routes; `migration` and `drain` sessions that
//! change their node; `history` reports for the history of calls; `connection_quality` that of
//! publishers, for new subscribers; `client_rules` what single SDKs and browsers need;
//! `past_sessions` what the removal of somebody who has left needs.

mod applied;
mod backup_codec;
mod calls;
mod client_rules;
mod connection_quality;
mod data_tracks;
mod drain;
mod entry_mute;
mod forward_participant;
mod history;
mod ingress;
mod media;
mod migration;
mod mint;
mod move_participant;
mod notifications;
mod other_nodes;
mod pacing;
mod past_sessions;
mod playout_delay;
mod reachability;
mod relay;
mod requests;
mod roster_feed;
mod screening;
mod session;
mod session_commands;
mod shards;
mod simulcast_codec;
mod subscription_limit;
mod taps;
mod tick;
mod track_timeout;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, VecDeque},
    sync::Arc,
};

use cluster_log::{LogClient, Subscription};
use platform_auth::Reloadable;
use platform_runtime::spawn;
use proto::{
    id::{Identity, NodeId, ParticipantSid, PeerId, RoomName, ShardId, TrackKey, TrackSid},
    media::{Codec, ConnectionQuality, Mid},
    room::{LeaveReason, RoomCommand},
    time::LogTime,
};
use rooms_signal::node_api::{
    AdminAnswer, ControlLoopRequest, Join, JoinedSession, Leave, Migration, Reply, RoomObserver,
    RoomPolicy, SessionEvent,
};
use rooms_webhooks::Webhooks;
use sfu_shard::ShardHandle;
use state_machine::rooms::{RoomTransactions, Rooms};
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
};

pub use self::{
    ingress::{IngressRequest, InjectedTrack, track_name},
    other_nodes::{NodeChannels, data_streams::connect},
    relay::{MediaAddresses, RelayChannels, register_relay_metrics},
    taps::{Listener, Scene, TapRequest},
};
use self::{other_nodes::OtherNodes, relay::Relay, session::LocalParticipant, taps::Taps};

/// Starts the loop, which runs until its queue of requests closes.
#[must_use]
pub fn start(parts: ControlParts) -> JoinHandle<()> {
    spawn::task(Control::run(parts))
}

/// What the loop is started with.
pub struct ControlParts {
    /// The replicated state.
    pub log: LogClient,
    /// The media threads.
    pub shards: Vec<ShardHandle>,
    /// Events from the media threads.
    pub shard_events: sfu_shard::Events,
    /// Requests from the handlers.
    pub requests: mpsc::Receiver<ControlLoopRequest>,
    /// The webhook sender.
    pub webhooks: Webhooks,
    /// Chat, which follows the open rooms.
    pub calls: Arc<dyn RoomObserver>,
    /// Defaults and rules of rooms.
    pub room_policy: Reloadable<RoomPolicy>,
    /// Where clients are told to send media, in words for operators.
    pub media_addresses: String,
    /// Seconds after which the participants of an unreachable node are removed.
    pub node_lost_s: u32,
    /// Gauges for metrics.
    pub gauges: watch::Sender<NodeGauges>,
    /// The other nodes.
    pub node_channels: NodeChannels,
    /// Their media relays.
    pub relay: RelayChannels,
    /// Requests from egress workers.
    pub tap_requests: mpsc::Receiver<TapRequest>,
    /// Requests from ingress workers.
    pub ingress_requests: mpsc::Receiver<IngressRequest>,
    /// Turns true when every session is to be sent out because the node stops.
    pub stop: watch::Receiver<bool>,
}

/// Current counts, for metrics and draining.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeGauges {
    /// Open rooms.
    pub rooms: usize,
    /// Participants on this node.
    pub participants: usize,
    /// Tracks published on this node.
    pub tracks: usize,
    /// Subscriptions served by this node.
    pub subscriptions: usize,
}

/// What to do when a command was applied.
#[derive(Debug)]
enum Continuation {
    /// Nothing beyond the events.
    None,
    /// What the session keeps under this number; see [`session_commands`].
    OfSession { session: ParticipantSid, number: u64 },
    /// Open the session and answer the handler.
    Join {
        join: Box<Join>,
        sid: ParticipantSid,
        reply: Reply<JoinedSession>,
        feeds: InjectedTrackSender,
    },
    /// Restore the session and answer the handler.
    Migrate { migration: Box<Migration>, reply: Reply<JoinedSession> },
    /// Send the session the result of its update.
    Update { session: ParticipantSid, request: u32 },
    /// If this restriction of the session's subscribers was refused, admit none.
    Restrict { session: ParticipantSid, request: u64 },
    /// Notify the session if its track was refused.
    Publish { session: ParticipantSid, mid: Mid, cid: String },
    /// Notify the session if its data track could not be published or unpublished.
    DataTrack { session: ParticipantSid, handle: u16 },
    /// Count a subscription to data tracks that was refused: the protocol cannot report it.
    DataSubscription,
    /// Answer the server API by what the state holds then.
    Call { then: calls::PendingAnswer, reply: Reply<AdminAnswer> },
}

/// Delivers injected tracks to a session without a peer.
type InjectedTrackSender = Option<mpsc::Sender<InjectedTrack>>;

/// A publication in this node's media plane.
#[derive(Clone, Debug)]
struct Track {
    sid: TrackSid,
    /// The room that its publisher is connected to.
    room: RoomName,
    /// The rooms that it is forwarded to, and in which sessions here have subscribed to it.
    destinations: BTreeSet<RoomName>,
    publisher: ParticipantSid,
    home: ShardId,
    /// The codec, once media has arrived.
    codec: Option<Codec>,
    /// Audio level, for subscribers that arrive mid-speech; `None` while silent.
    speaking: Option<f32>,
    /// Of a local track: the nodes that have requested it.
    audience: BTreeSet<NodeId>,
    /// Of a remote track: whether its origin knows that it has a subscriber here.
    is_subscription_reported: bool,
    /// Of a remote track: its publisher's latest connection quality and score.
    remote_quality: Option<(ConnectionQuality, f32)>,
}

impl Track {
    fn new(sid: &TrackSid, room: &RoomName, publisher: &ParticipantSid, home: ShardId) -> Self {
        Self {
            sid: sid.clone(),
            room: room.clone(),
            destinations: BTreeSet::new(),
            publisher: publisher.clone(),
            home,
            codec: None,
            speaking: None,
            audience: BTreeSet::new(),
            is_subscription_reported: false,
            remote_quality: None,
        }
    }
}

/// The control loop's state.
struct Control {
    log: LogClient,
    updates: Subscription<Rooms, Continuation>,
    shards: Vec<ShardHandle>,
    webhooks: Webhooks,
    calls: Arc<dyn RoomObserver>,
    room_policy: Reloadable<RoomPolicy>,
    sessions: BTreeMap<ParticipantSid, LocalParticipant>,
    index: ControlIndex,
    ids: IdCounters,
    notifications: notifications::Notifications,
    /// The sessions that await a pacing step, each once.
    paced: VecDeque<ParticipantSid>,
    gauges: watch::Sender<NodeGauges>,
    other_nodes: OtherNodes,
    relay: Relay,
    departures: migration::Departures,
    past_sessions: past_sessions::PastSessions,
    drain: drain::Drain,
    history: history::Recorder,
    reachability: reachability::Reachability,
    taps: Taps,
    data_tracks: data_tracks::DataTracks,
    wanted_backups: backup_codec::WantedBackups,
    /// Participants that the state places on this node, and that had no session at the last check.
    orphans: BTreeSet<ParticipantSid>,
    /// There has been nothing to look after since the last tick, and ticks are slow.
    is_idle: bool,
}

/// Lookup tables for sessions and tracks.
#[derive(Debug, Default)]
struct ControlIndex {
    peers: HashMap<PeerId, ParticipantSid>,
    /// The sessions that had these sids before a move, and their rooms then.
    former_sids: HashMap<ParticipantSid, (PeerId, RoomName)>,
    rooms: BTreeMap<RoomName, BTreeMap<Identity, ParticipantSid>>,
    /// The number of sessions on each shard.
    shard_loads: HashMap<ShardId, usize>,
    tracks: BTreeMap<TrackKey, Track>,
    keys: HashMap<TrackSid, TrackKey>,
    /// The second entries in `tracks` of those that are carried in two codecs.
    backup_streams: HashMap<TrackSid, simulcast_codec::BackupStream>,
    /// The node that each remote track comes from.
    origins: BTreeMap<TrackKey, NodeId>,
}

/// Counters that ids are taken from.
#[derive(Debug, Default)]
struct IdCounters {
    peer: u64,
    track: u64,
}

impl IdCounters {
    const fn next_track(&mut self) -> TrackKey {
        self.track += 1;
        TrackKey(self.track - 1)
    }
}

/// Wakes for deadlines this often, unless it is idle.
const TICK_EVERY: std::time::Duration = std::time::Duration::from_millis(250);

impl Control {
    async fn run(parts: ControlParts) {
        let ControlParts { mut requests, mut shard_events, mut stop, .. } = parts;
        let ControlParts { mut tap_requests, mut ingress_requests, .. } = parts;
        let NodeChannels { peers, out, mut incoming } = parts.node_channels;
        let RelayChannels { events: mut relay_events, addresses } = parts.relay;
        let mut control = Self {
            updates: Subscription::new(&parts.log),
            history: history::Recorder::start(&parts.log, &parts.room_policy),
            past_sessions: past_sessions::PastSessions::new(parts.log.now()),
            log: parts.log,
            shards: parts.shards,
            webhooks: parts.webhooks,
            calls: parts.calls,
            room_policy: parts.room_policy,
            sessions: BTreeMap::new(),
            index: ControlIndex::default(),
            ids: IdCounters::default(),
            notifications: notifications::Notifications::default(),
            paced: VecDeque::new(),
            gauges: parts.gauges,
            other_nodes: OtherNodes::new(peers, out, parts.node_lost_s),
            relay: Relay::new(addresses),
            departures: migration::Departures::default(),
            drain: drain::Drain::default(),
            reachability: reachability::Reachability::new(parts.media_addresses),
            taps: Taps::default(),
            data_tracks: data_tracks::DataTracks::default(),
            wanted_backups: BTreeMap::new(),
            orphans: BTreeSet::new(),
            is_idle: false,
        };
        control.publish_open_rooms();
        // Participants of this node's previous incarnation are gone.
        control.remove_lost_participants(control.log.node());
        control.check_leader();
        let mut tick = control.log.ticks(TICK_EVERY);
        let mut step = tokio::time::interval(pacing::STEP_EVERY);
        step.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let mut idle_ticks = control.log.idle_ticks();
        loop {
            tokio::select! {
                request = requests.recv() => match request {
                    Some(request) => control.on_request(request),
                    None => return,
                },
                event = shard_events.recv() => match event {
                    Some((shard, event)) => control.on_shard_event(shard, event),
                    None => return,
                },
                Some((_, frame)) = incoming.recv() => control.on_frame(&frame),
                Some(event) = relay_events.recv() => control.on_relay_stream(event),
                Some(request) = tap_requests.recv() => control.on_tap_request(request),
                Some(request) = ingress_requests.recv() => control.on_ingress_request(request),
                update = control.updates.next() => control.on_update(update),
                _ = tick.tick(), if !control.is_idle => control.on_tick(),
                _ = idle_ticks.tick(), if control.is_idle => control.on_tick(),
                _ = step.tick(), if !control.paced.is_empty() => control.on_pacing_step(),
                Ok(()) = stop.changed() => control.on_stop(),
            }
            control.drain_log();
            control.is_idle = control.is_idle && !control.needs_ticks();
        }
    }

    /// Handles all applied commands, then notifies the sessions.
    fn drain_log(&mut self) {
        while let Some(update) = self.updates.try_next() {
            self.on_update(update);
        }
        self.flush_notifications();
        self.route_data_tracks();
        self.update_scenes();
        let gauges = NodeGauges {
            rooms: self.rooms().count(),
            participants: self.sessions.len(),
            tracks: self
                .index
                .keys
                .values()
                .filter(|key| !self.index.origins.contains_key(key))
                .count(),
            subscriptions: self.notifications.subscriptions,
        };
        self.gauges.send_if_modified(|old| std::mem::replace(old, gauges) != gauges);
    }

    /// Publishes the set of open rooms to chat.
    fn publish_open_rooms(&self) {
        self.calls.replace_all(self.rooms().rooms().map(|room| room.name).collect());
    }

    /// The rooms, never ahead of the events that were handled.
    fn rooms(&self) -> &state_rooms::Rooms {
        &self.updates.state().rooms
    }

    fn submit(&self, command: &RoomCommand, then: Continuation) {
        let submitter = self.updates.submitter();
        match screening::sender_of(command) {
            Some(sender) => submitter.submit_from::<Rooms>(sender, command, then),
            None => submitter.submit::<Rooms>(command, then),
        }
    }

    /// Submits two commands that take effect together or not at all.
    fn submit_both(&self, commands: [RoomCommand; 2], then: Continuation) {
        let submitter = self.updates.submitter();
        match screening::sender_of(&commands[0]) {
            Some(sender) => {
                submitter.submit_from::<RoomTransactions>(sender, &commands.into(), then);
            }
            None => submitter.submit::<RoomTransactions>(&commands.into(), then),
        }
    }

    fn now(&self) -> LogTime {
        self.log.now()
    }

    /// Disconnects every session; clients reconnect when a node answers again.
    fn on_stop(&mut self) {
        let sessions: Vec<ParticipantSid> = self.sessions.keys().cloned().collect();
        for sid in sessions {
            self.end_session(&sid, LeaveReason::ServerShutdown, true);
        }
    }

    /// Ends a session's local half and has the log forget its participant.
    fn end_session(&mut self, sid: &ParticipantSid, reason: LeaveReason, rejoin: bool) {
        if !self.drain.keeps(sid, reason) {
            self.submit_for(sid, self.leave_action(reason), Continuation::None);
        }
        self.drop_session(sid, Some(Leave { reason, rejoin }));
    }

    /// Forgets a session's local half: its peer is closed and its socket is notified.
    fn drop_session(&mut self, sid: &ParticipantSid, leave: Option<Leave>) {
        if let Some(leave) = leave {
            self.notify(sid, SessionEvent::Leave(leave));
        }
        self.remember_undated(sid);
        let Some(session) = self.sessions.remove(sid) else {
            return;
        };
        if let Some(negotiated_at) = session.negotiated_at.filter(|_| !session.has_connected) {
            self.reachability.on_given_up(self.now().since(negotiated_at));
        }
        self.index.peers.remove(&session.peer);
        for former in &session.former_sids {
            self.index.former_sids.remove(former);
        }
        self.index.shard_loads.entry(session.shard).and_modify(|load| *load -= 1);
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

#[cfg(test)]
mod tests;
