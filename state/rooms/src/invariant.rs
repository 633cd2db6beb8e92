//! Invariants that hold after every command. On a violation a replica must stop rather than spread
//! it.

use alloc::collections::BTreeMap;

use proto::{
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    room::{
        ParticipantState,
        data_track::{DATA_SUBSCRIPTIONS_MAX, DATA_TRACKS_MAX},
        model::PUBLICATIONS_MAX,
    },
};
use thiserror::Error;

use crate::{
    Rooms,
    limit::{EXCEPTIONS_MAX, MEMBERS_MAX, ROOMS_MAX},
    room::OpenRoom,
    roster::{Member, MemberCounts},
};

/// Most members of a room that a development build checks whole after every command.
const CHECKED_WHOLE_MAX: usize = 32;

/// An invariant that does not hold.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Violation {
    /// A map is larger than its limit.
    #[error("{entries} entries where {limit} are allowed")]
    Limit {
        /// How many there are.
        entries: usize,
        /// How many there may be.
        limit: usize,
    },
    /// A room is filed under another name than its own.
    #[error("room {room} is misfiled")]
    RoomMisfiled { room: RoomName },
    /// The expiry index does not say what the rooms say.
    #[error("the expiry of room {room} is misfiled")]
    ExpiryMisfiled {
        /// Which room, or the first one filed without reason.
        room: RoomName,
    },
    /// A participant is filed under another identity than its own, or is disconnected but present.
    #[error("participant {identity} is misfiled")]
    ParticipantMisfiled { identity: Identity },
    /// A track is filed under another sid or owner than its own, or under two owners.
    #[error("track {track} is misfiled")]
    TrackMisfiled { track: TrackSid },
    /// A participant publishes what it may not.
    #[error("track {track} is published without permission")]
    TrackForbidden { track: TrackSid },
    /// A forwarded participant has no session, or shows other tracks than its session has.
    #[error("the forwarding of participant {sid} is misfiled")]
    ForwardMisfiled { sid: ParticipantSid },
    /// The counts of a room are not those of its roster.
    #[error("the counts of room {room} are wrong")]
    Miscounted { room: RoomName },
}

impl Rooms {
    /// Checks everything that must hold. Costs time in proportion to the whole state.
    ///
    /// # Panics
    /// When an invariant is broken: the replica must not go on.
    pub fn check_invariants(&self) {
        let found = self.find_violation();
        assert!(found.is_ok(), "broken invariant: {found:?}");
        assert_eq!(self.find_forwards().as_ref(), Ok(&self.forwards), "broken invariant");
    }

    /// Checks the room that a command touched; of a large one, the members that it touched.
    pub(crate) fn check_room(&self, name: &RoomName) {
        let Some(room) = self.rooms.get(name) else { return };
        let found = if room.roster.len() <= CHECKED_WHOLE_MAX {
            self.find_broken_room(name, room)
        } else {
            room.roster.changed().try_for_each(|identity| {
                let member = room.roster.member(identity);
                member.map_or(Ok(()), |member| find_broken_member(room, identity, member))
            })
        };
        assert!(found.is_ok(), "broken invariant: {found:?}");
    }

    /// The first broken invariant, as an error.
    pub(crate) fn find_violation(&self) -> Result<(), Violation> {
        within(self.rooms.len(), ROOMS_MAX)?;
        for (at, room) in self.expiries.iter() {
            if self.rooms.get(room).and_then(OpenRoom::expires_at) != Some(*at) {
                return Err(Violation::ExpiryMisfiled { room: room.clone() });
            }
        }
        self.rooms.iter().try_for_each(|(name, room)| self.find_broken_room(name, room))
    }

    fn find_broken_room(&self, name: &RoomName, room: &OpenRoom) -> Result<(), Violation> {
        if room.name != *name {
            return Err(Violation::RoomMisfiled { room: name.clone() });
        }
        let is_filed = |at| self.expiries.contains(&(at, name.clone()));
        if !room.expires_at().is_none_or(is_filed) {
            return Err(Violation::ExpiryMisfiled { room: name.clone() });
        }
        within(room.roster.len(), MEMBERS_MAX)?;
        let mut counts = MemberCounts::default();
        let mut tracks = 0;
        let mut hosts = BTreeMap::new();
        for (identity, member) in room.roster.iter() {
            find_broken_member(room, identity, member)?;
            counts.add(member);
            *hosts.entry(member.participant.node).or_insert(0_usize) += 1;
            tracks += member.participant.publications.len();
        }
        if counts != room.roster.counts()
            || tracks != room.roster.owners().len()
            || !room.roster.hosts().eq(hosts)
        {
            return Err(Violation::Miscounted { room: name.clone() });
        }
        Ok(())
    }
}

fn find_broken_member(room: &OpenRoom, key: &Identity, member: &Member) -> Result<(), Violation> {
    let Member { participant, exceptions, data_demand } = member;
    within(data_demand.choices.len(), DATA_SUBSCRIPTIONS_MAX)?;
    within(participant.data_tracks.len(), DATA_TRACKS_MAX)?;
    within(exceptions.len(), EXCEPTIONS_MAX)?;
    within(participant.publications.len(), PUBLICATIONS_MAX)?;
    let is_gone = participant.state == ParticipantState::Disconnected;
    let is_filed =
        participant.identity == *key && room.roster.identity_of(&participant.sid).is_some();
    if !is_filed || is_gone || participant.joined_at < room.created_at {
        return Err(Violation::ParticipantMisfiled { identity: key.clone() });
    }
    for (track, publication) in &participant.publications {
        if publication.sid != *track || room.roster.owner(track) != Some(key) {
            return Err(Violation::TrackMisfiled { track: track.clone() });
        }
        if !participant.permission.allows_source(publication.source) {
            return Err(Violation::TrackForbidden { track: track.clone() });
        }
    }
    for track in participant.data_tracks.keys() {
        if room.roster.data_track(track).is_none_or(|(owner, _)| owner.identity != *key) {
            return Err(Violation::TrackMisfiled { track: track.clone() });
        }
        if !participant.permission.can_publish_data {
            return Err(Violation::TrackForbidden { track: track.clone() });
        }
    }
    Ok(())
}

fn within(entries: usize, limit: usize) -> Result<(), Violation> {
    if entries > limit { Err(Violation::Limit { entries, limit }) } else { Ok(()) }
}
