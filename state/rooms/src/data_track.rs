//! Data tracks: their publication, and who receives them. Every node derives from this where their
//! packets go, so nodes exchange no demand.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec,
    vec::Vec,
};

use proto::{
    id::{Identity, RoomName, TrackSid},
    room::{
        DataTrack, Participant, Reject,
        command::DataTrackAction,
        data_track::{DATA_SUBSCRIPTIONS_MAX, DATA_TRACKS_MAX, ROOM_DATA_TRACKS_MAX},
        event::EventKind,
    },
};
use serde::{Deserialize, Serialize};

use crate::{Rooms, limit, room::OpenRoom, roster::Member};

/// The data tracks that a member asks for. Permissions decide which of them it gets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DataDemand {
    /// Whether it wants the tracks that `choices` does not name.
    pub(crate) wants_all: bool,
    /// At most [`DATA_SUBSCRIPTIONS_MAX`]; a track is forgotten when it ends.
    pub(crate) choices: BTreeMap<TrackSid, bool>,
}

/// A participant that receives a data track.
#[derive(Clone, Copy, Debug)]
pub struct DataSubscription<'a> {
    /// The receiver.
    pub subscriber: &'a Participant,
    /// The track's owner.
    pub publisher: &'a Participant,
    pub track: &'a DataTrack,
}

impl Rooms {
    /// Every data track of a room with its owner, by sid.
    pub fn data_tracks(&self, room: &RoomName) -> impl Iterator<Item = (&Participant, &DataTrack)> {
        self.rooms.get(room).into_iter().flat_map(|room| room.roster.data_tracks())
    }

    /// Who receives which data track of a room, by the subscriber's identity.
    pub fn data_subscriptions(
        &self,
        room: &RoomName,
    ) -> impl Iterator<Item = DataSubscription<'_>> {
        self.rooms.get(room).into_iter().flat_map(|room| {
            room.roster.iter().flat_map(move |(_, member)| room.data_subscriptions_of(member))
        })
    }
}

impl OpenRoom {
    /// Applies an action of a participant that is in the room.
    pub(crate) fn act_on_data_tracks(
        &mut self,
        identity: &Identity,
        action: &DataTrackAction,
    ) -> Result<Vec<EventKind>, Reject> {
        match action {
            DataTrackAction::Publish(track) => self.publish_data_track(identity, track),
            DataTrackAction::Unpublish { handle } => self.unpublish_data_track(identity, *handle),
            DataTrackAction::SetSubscribed(choices) => {
                let mut demand = self.data_demand(identity);
                let known = choices.iter().filter(|(sid, _)| self.roster.data_track(sid).is_some());
                demand.choices.extend(known.map(|(sid, is_wanted)| (sid.clone(), *is_wanted)));
                // What follows from `wants_all` must not use up the limit.
                demand.choices.retain(|_, is_wanted| *is_wanted != demand.wants_all);
                self.set_data_demand(identity, demand)
            }
            DataTrackAction::SubscribeToAll => {
                let choices = self.data_demand(identity).choices;
                self.set_data_demand(identity, DataDemand { wants_all: true, choices })
            }
        }
    }

    fn publish_data_track(
        &mut self,
        identity: &Identity,
        track: &DataTrack,
    ) -> Result<Vec<EventKind>, Reject> {
        match self.roster.data_track(&track.sid) {
            Some((owner, _)) if owner.identity == *identity => return Ok(Vec::new()),
            Some(_) => return Err(Reject::TrackSidTaken { track: track.sid.clone() }),
            None => {}
        }
        limit::check_data_track(track)?;
        check_publisher(self.roster.session(identity, None)?, track)?;

        let subscriber_handle = self.free_handle(track)?;
        self.roster
            .insert_data_track(identity, DataTrack { subscriber_handle, ..track.clone() })?;
        Ok(vec![EventKind::ParticipantChanged(self.roster.change(identity, |_| {})?)])
    }

    /// The search starts at the track's random id, so that a handle is seldom used again while
    /// packets of its former track are in flight.
    fn free_handle(&self, track: &DataTrack) -> Result<u16, Reject> {
        let taken: BTreeSet<u16> =
            self.roster.data_tracks().map(|(_, other)| other.subscriber_handle).collect();
        let [.., high, low] = track.id.0.to_be_bytes();
        let first = u16::from_be_bytes([high, low]);

        let mut candidates = (0..=u16::MAX).map(|step| first.wrapping_add(step));
        let free = candidates.find(|handle| *handle != 0 && !taken.contains(handle));
        free.filter(|_| taken.len() < ROOM_DATA_TRACKS_MAX)
            .ok_or(Reject::TooManyDataTracks { limit: ROOM_DATA_TRACKS_MAX })
    }

    fn unpublish_data_track(
        &mut self,
        identity: &Identity,
        handle: u16,
    ) -> Result<Vec<EventKind>, Reject> {
        let mut tracks = self.roster.session(identity, None)?.data_tracks.values();
        let found = tracks.find(|track| track.spec.handle == handle);
        let Some(sid) = found.map(|track| track.sid.clone()) else {
            return Ok(Vec::new());
        };
        self.roster.remove_data_tracks(identity, &[sid]);
        Ok(vec![EventKind::ParticipantChanged(self.roster.change(identity, |_| {})?)])
    }

    fn data_demand(&self, identity: &Identity) -> DataDemand {
        self.roster.member(identity).map(|member| member.data_demand.clone()).unwrap_or_default()
    }

    fn set_data_demand(
        &mut self,
        identity: &Identity,
        demand: DataDemand,
    ) -> Result<Vec<EventKind>, Reject> {
        limit::check_list(demand.choices.len(), DATA_SUBSCRIPTIONS_MAX)?;
        if demand == self.data_demand(identity) {
            return Ok(Vec::new());
        }
        self.roster.set_data_demand(identity, demand)?;
        let subscriber = identity.clone();
        Ok(vec![EventKind::SubscriptionsChanged { subscriber, tracks: Vec::new() }])
    }

    /// Takes time in proportion to what the member asks for, not to the room's tracks.
    fn data_subscriptions_of<'a>(
        &'a self,
        member: &'a Member,
    ) -> impl Iterator<Item = DataSubscription<'a>> {
        let DataDemand { wants_all, choices } = &member.data_demand;
        let subscriber = &member.participant;

        let chosen = choices.iter().filter(|(_, is_wanted)| **is_wanted);
        let chosen = chosen.filter_map(|(sid, _)| self.roster.data_track(sid));
        let others = wants_all.then(|| self.roster.data_tracks()).into_iter().flatten();
        let others = others.filter(move |(_, track)| !choices.contains_key(&track.sid));
        chosen
            .chain(others)
            .map(move |(publisher, track)| DataSubscription { subscriber, publisher, track })
            .filter(DataSubscription::is_permitted)
            .take(DATA_SUBSCRIPTIONS_MAX)
    }
}

impl DataSubscription<'_> {
    /// A subscription names its publisher, so there is none to a hidden one.
    fn is_permitted(&self) -> bool {
        self.subscriber.permission.can_subscribe
            && self.subscriber.identity != self.publisher.identity
            && !self.publisher.permission.hidden
            && self.publisher.audience.admits(&self.subscriber.identity, &self.track.sid)
    }
}

/// Refuses when `publisher` may not add `track` to its own.
fn check_publisher(publisher: &Participant, track: &DataTrack) -> Result<(), Reject> {
    if !publisher.permission.can_publish_data {
        return Err(Reject::PublishDataNotPermitted);
    }
    if publisher.data_tracks.len() >= DATA_TRACKS_MAX {
        return Err(Reject::TooManyTracks { limit: DATA_TRACKS_MAX });
    }
    let clashes = |other: &&DataTrack| {
        other.spec.handle == track.spec.handle || other.spec.name == track.spec.name
    };
    match publisher.data_tracks.values().find(clashes) {
        Some(other) => Err(Reject::DataTrackExists { track: other.sid.clone() }),
        None => Ok(()),
    }
}
