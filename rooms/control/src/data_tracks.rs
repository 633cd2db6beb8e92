//! Data tracks: the requests of sessions, and the routes that follow from a room's state. Packets
//! never pass through here.
//!
//! Subscriptions are replicated, so every node works out by itself which of its shards and which
//! other nodes need a track. It tells its shards and sessions what differs from the last time.

use std::collections::{BTreeMap, BTreeSet};

use proto::{
    id::{DataTrackId, ParticipantSid, RoomName, ShardId, TrackSid},
    room::{
        DataTrack, Participant,
        command::{DataTrackAction, ParticipantAction},
    },
};
use rooms_signal::node_api::{DataTrackMessage, ReceivedDataTrack, SessionEvent};
use sfu_shard::{
    api::{DataRoute, DataSource, ShardCommand},
    data_track::entry_shard,
};
use state_rooms::DataSubscription;

use super::{Continuation, Control, mint, session::LocalParticipant};

/// Rooms with more participants are routed once a tick instead of after each change.
const PROMPT_PARTICIPANTS_MAX: usize = 48;

/// What shards and sessions know of data tracks.
#[derive(Debug, Default)]
pub(super) struct DataTracks {
    rooms: BTreeMap<RoomName, Routing>,
    /// Rooms whose routing may be out of date.
    stale: BTreeSet<RoomName>,
    /// The same for rooms that wait for the tick.
    deferred: BTreeSet<RoomName>,
}

/// This node's part in the data tracks of one room.
#[derive(Debug, Default)]
struct Routing {
    routes: BTreeMap<(ShardId, DataTrackId), DataRoute>,
    received: BTreeMap<ParticipantSid, Vec<ReceivedDataTrack>>,
}

impl DataTracks {
    /// Notes that a room or its local sessions have changed.
    pub(super) fn touch(&mut self, room: &RoomName) {
        self.stale.insert(room.clone());
    }

    /// Notes that any room may have changed.
    pub(super) fn touch_all(&mut self) {
        self.stale.extend(self.rooms.keys().cloned());
    }
}

impl Routing {
    fn route(&mut self, shard: ShardId, track: &DataTrack) -> &mut DataRoute {
        self.routes.entry((shard, track.id)).or_default()
    }
}

impl Control {
    pub(super) fn on_data_track_message(
        &mut self,
        sid: &ParticipantSid,
        message: DataTrackMessage,
    ) {
        let session = sid.clone();
        let (action, then) = match message {
            DataTrackMessage::Publish { sid, spec } => {
                let handle = spec.handle;
                let sid = sid.unwrap_or_else(mint::data_track_sid);
                let id = mint::data_track_id();
                let track = Box::new(DataTrack { sid, id, subscriber_handle: 0, spec: *spec });
                (DataTrackAction::Publish(track), Continuation::DataTrack { session, handle })
            }
            DataTrackMessage::Unpublish { handle } => {
                (DataTrackAction::Unpublish { handle }, Continuation::DataTrack { session, handle })
            }
            DataTrackMessage::SetSubscribed(choices) => {
                let choices = self.of_known_data_tracks(sid, choices);
                if choices.is_empty() {
                    return;
                }
                // A client waits for the handle even if nothing changes, as when it has
                // unsubscribed and subscribed again in one batch of the log.
                let mut received = self.received_data_tracks(sid).iter();
                if received.any(|track| choices.get(&track.sid) == Some(&true)) {
                    self.repeat_received_data_tracks(sid);
                }
                (DataTrackAction::SetSubscribed(choices), Continuation::DataSubscription)
            }
            DataTrackMessage::SubscribeToAll => {
                (DataTrackAction::SubscribeToAll, Continuation::DataSubscription)
            }
        };
        self.submit_for(sid, ParticipantAction::DataTracks(action), then);
    }

    /// A session has learnt its room's tracks from this node, so other sids are not worth an entry
    /// in the log.
    fn of_known_data_tracks(
        &self,
        sid: &ParticipantSid,
        mut choices: BTreeMap<TrackSid, bool>,
    ) -> BTreeMap<TrackSid, bool> {
        let Some(session) = self.sessions.get(sid) else { return BTreeMap::new() };
        let tracks = self.rooms().data_tracks(&session.room);
        tracks.filter_map(|(_, track)| choices.remove_entry(&track.sid)).collect()
    }

    /// Tells a session again which data tracks it receives, if there are any.
    pub(super) fn repeat_received_data_tracks(&mut self, sid: &ParticipantSid) {
        let received = self.received_data_tracks(sid).to_vec();
        if !received.is_empty() {
            self.notify(sid, SessionEvent::DataTracksReceived(received));
        }
    }

    fn received_data_tracks(&self, sid: &ParticipantSid) -> &[ReceivedDataTrack] {
        let session = self.sessions.get(sid);
        let routing = session.and_then(|session| self.data_tracks.rooms.get(&session.room));
        routing.and_then(|routing| routing.received.get(sid)).map_or(&[], Vec::as_slice)
    }

    /// Routes the small rooms that have changed; large ones wait for the tick.
    pub(super) fn route_data_tracks(&mut self) {
        for room in std::mem::take(&mut self.data_tracks.stale) {
            let has_tracks = self.rooms().data_tracks(&room).next().is_some();
            let is_needed = has_tracks && self.index.rooms.contains_key(&room);
            if !is_needed && !self.data_tracks.rooms.contains_key(&room) {
                continue;
            }
            if self.rooms().participants(&room).nth(PROMPT_PARTICIPANTS_MAX).is_some() {
                self.data_tracks.deferred.insert(room);
            } else {
                self.route_room(room);
            }
        }
    }

    /// Routes the rooms that have waited for the tick.
    pub(super) fn route_deferred_data_tracks(&mut self) {
        for room in std::mem::take(&mut self.data_tracks.deferred) {
            self.route_room(room);
        }
    }

    fn route_room(&mut self, room: RoomName) {
        let before = self.data_tracks.rooms.remove(&room).unwrap_or_default();
        let mut routing = self.plan_routing(&room);

        // What a full queue refuses is tried again: a subscriber that has lost its right must not
        // keep its route.
        for key in differing(&before.routes, &routing.routes) {
            let (shard, track) = key;
            let route = routing.routes.get(&key).cloned().map(Box::new);
            if !self.try_shard(shard, ShardCommand::RouteDataTrack { track, route }) {
                routing.routes.remove(&key);
                routing.routes.extend(before.routes.get(&key).map(|route| (key, route.clone())));
                self.data_tracks.deferred.insert(room.clone());
            }
        }
        for sid in differing(&before.received, &routing.received) {
            let received = routing.received.get(&sid).cloned().unwrap_or_default();
            self.notify(&sid, SessionEvent::DataTracksReceived(received));
        }

        if !routing.routes.is_empty() || !routing.received.is_empty() {
            self.data_tracks.rooms.insert(room, routing);
        }
    }

    fn plan_routing(&self, room: &RoomName) -> Routing {
        let mut routing = Routing::default();
        for (publisher, track) in self.rooms().data_tracks(room) {
            if let Some(session) = self.hosted_session(publisher) {
                routing.route(session.shard, track).source = Some(DataSource {
                    peer: session.peer,
                    handle: track.spec.handle,
                    subscriber_handle: track.subscriber_handle,
                });
            }
        }
        for subscription in self.rooms().data_subscriptions(room) {
            self.plan_subscription(&mut routing, subscription);
        }
        routing
    }

    fn plan_subscription(&self, routing: &mut Routing, subscription: DataSubscription<'_>) {
        let DataSubscription { subscriber, publisher, track } = subscription;
        let home = self.hosted_session(publisher).map(|session| session.shard);
        let Some(session) = self.hosted_session(subscriber) else {
            if let Some(home) = home.filter(|_| subscriber.node != self.log.node()) {
                add_once(&mut routing.route(home, track).nodes, subscriber.node);
            }
            return;
        };

        routing.route(session.shard, track).subscribers.push(session.peer);
        let entry = home.unwrap_or_else(|| entry_shard(track.id, self.shards.len()));
        if entry != session.shard {
            add_once(&mut routing.route(entry, track).shards, session.shard);
        }
        routing.received.entry(session.sid.clone()).or_default().push(ReceivedDataTrack {
            handle: track.subscriber_handle,
            sid: track.sid.clone(),
            publisher: publisher.sid.clone(),
            identity: publisher.identity.clone(),
        });
    }

    /// The session of a participant that this node hosts.
    fn hosted_session(&self, participant: &Participant) -> Option<&LocalParticipant> {
        self.sessions.get(&participant.sid).filter(|_| participant.node == self.log.node())
    }
}

/// The keys that only one of two maps has, or whose values differ.
fn differing<K: Clone + Ord, V: PartialEq>(old: &BTreeMap<K, V>, new: &BTreeMap<K, V>) -> Vec<K> {
    let gone = old.keys().filter(|key| !new.contains_key(*key));
    let changed = new.iter().filter(|(key, value)| old.get(*key) != Some(*value));
    gone.chain(changed.map(|(key, _)| key)).cloned().collect()
}

fn add_once<T: PartialEq>(list: &mut Vec<T>, item: T) {
    if !list.contains(&item) {
        list.push(item);
    }
}
