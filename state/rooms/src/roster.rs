//! Room roster: members by identity, with derived indexes and counts.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use proto::{
    grant::ParticipantKind,
    id::{Identity, NodeId, ParticipantSid, TrackSid},
    room::{DataTrack, Participant, Publication, Reject},
};
use serde::{Deserialize, Serialize, Serializer};

use crate::{
    data_track::DataDemand,
    shared::{SharedMap, SharedSet, TrackedMap},
    size,
};

/// One session with what the room remembers about it alone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Member {
    /// The state visible to other participants.
    pub(crate) participant: Participant,
    /// Tracks whose subscription is the opposite of `auto_subscribe`, published or not.
    /// At most [`crate::EXCEPTIONS_MAX`]; a track is forgotten when it ends.
    pub(crate) exceptions: BTreeSet<TrackSid>,
    /// The data tracks that it asks for; stored by [`crate::extension`].
    #[serde(skip)]
    pub(crate) data_demand: DataDemand,
}

impl Member {
    /// A member that has asked for nothing yet.
    pub(crate) fn new(participant: Participant) -> Self {
        Self { participant, exceptions: BTreeSet::new(), data_demand: DataDemand::default() }
    }

    /// Whether it has made a choice about any single track.
    fn is_chooser(&self) -> bool {
        !self.exceptions.is_empty() || !self.data_demand.choices.is_empty()
    }
}

/// How many of each kind are in a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct MemberCounts {
    /// Those that count towards the room's size.
    pub(crate) participants: u32,
    /// Those with at least one publication.
    pub(crate) publishers: u32,
    pub(crate) recorders: u32,
    /// Those for whom the room stays open.
    pub(crate) keepers: u32,
    /// The bytes that all use beyond their allowances.
    pub(crate) shared_bytes: usize,
}

/// The members of a room. What is derived (owners of tracks, counts) follows every change and is
/// not serialised.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "BTreeMap<Identity, Member>")]
pub(crate) struct Roster {
    members: TrackedMap<Identity, Member>,
    owners: SharedMap<TrackSid, Identity>,
    data_owners: SharedMap<TrackSid, Identity>,
    /// The members that the end of a track may change. An index by track would multiply the memory
    /// that clients can fill with exceptions.
    choosers: SharedSet<Identity>,
    /// The identity of each session. A set of pairs, as no rule makes sids unique.
    sessions: SharedSet<(ParticipantSid, Identity)>,
    /// The number of members on each node that has any.
    hosts: SharedMap<NodeId, usize>,
    counts: MemberCounts,
}

impl Roster {
    pub(crate) fn counts(&self) -> MemberCounts {
        self.counts
    }

    pub(crate) fn len(&self) -> usize {
        self.members.len()
    }

    /// Every member with its key, by identity.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Identity, &Member)> {
        self.members.iter()
    }

    /// Who has joined, left or changed since [`Roster::forget_changes`].
    pub(crate) fn changed(&self) -> impl Iterator<Item = &Identity> {
        self.members.changed()
    }

    pub(crate) fn forget_changes(&mut self) {
        self.members.forget_changes();
    }

    pub(crate) fn participants(&self) -> impl Iterator<Item = &Participant> {
        self.members.values().map(|member| &member.participant)
    }

    pub(crate) fn member(&self, identity: &Identity) -> Option<&Member> {
        self.members.get(identity)
    }

    pub(crate) fn participant(&self, identity: &Identity) -> Option<&Participant> {
        self.member(identity).map(|member| &member.participant)
    }

    /// The member's participant; refuses when it is absent, or present with another session than
    /// `sid`.
    pub(crate) fn session(
        &self,
        identity: &Identity,
        sid: Option<&ParticipantSid>,
    ) -> Result<&Participant, Reject> {
        self.participant(identity)
            .filter(|participant| sid.is_none_or(|sid| *sid == participant.sid))
            .ok_or_else(|| not_found(identity))
    }

    /// Whose session this is.
    pub(crate) fn identity_of(&self, sid: &ParticipantSid) -> Option<&Identity> {
        let first = (sid.clone(), Identity::from(""));
        let (found, identity) = self.sessions.range(first..).next()?;
        (found == sid).then_some(identity)
    }

    /// The nodes that host members, and how many each.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = (NodeId, usize)> {
        self.hosts.iter().map(|(node, members)| (*node, *members))
    }

    /// The publisher of `track`.
    pub(crate) fn owner(&self, track: &TrackSid) -> Option<&Identity> {
        self.owners.get(track)
    }

    /// Every published track with its owner, by sid.
    pub(crate) fn owners(&self) -> &SharedMap<TrackSid, Identity> {
        &self.owners
    }

    /// A published track with its owner.
    pub(crate) fn track(&self, sid: &TrackSid) -> Option<(&Participant, &Publication)> {
        let participant = self.participant(self.owner(sid)?)?;
        Some((participant, participant.publications.get(sid)?))
    }

    /// A data track with its owner.
    pub(crate) fn data_track(&self, sid: &TrackSid) -> Option<(&Participant, &DataTrack)> {
        let participant = self.participant(self.data_owners.get(sid)?)?;
        Some((participant, participant.data_tracks.get(sid)?))
    }

    /// Every data track with its owner, by sid.
    pub(crate) fn data_tracks(&self) -> impl Iterator<Item = (&Participant, &DataTrack)> {
        self.data_owners.keys().filter_map(|sid| self.data_track(sid))
    }

    /// Adds a member whose identity is not in the roster.
    pub(crate) fn insert(&mut self, member: Member) {
        self.insert_as(member.participant.identity.clone(), member);
    }

    fn insert_as(&mut self, identity: Identity, member: Member) {
        self.counts.add(&member);
        self.count_hosted(member.participant.node, 1);
        self.sessions.insert((member.participant.sid.clone(), identity.clone()));
        for track in member.participant.publications.keys() {
            self.owners.insert(track.clone(), identity.clone());
        }
        if member.is_chooser() {
            self.choosers.insert(identity.clone());
        }
        self.members.insert(identity, member);
    }

    /// Removes a member, and all subscription exceptions for its tracks.
    pub(crate) fn remove(&mut self, identity: &Identity) -> Option<Participant> {
        let member = self.members.remove(identity)?;
        self.counts.subtract(&member);
        self.count_hosted(member.participant.node, -1);
        self.sessions.remove(&(member.participant.sid.clone(), identity.clone()));
        self.choosers.remove(identity);

        let participant = member.participant;
        for track in participant.publications.keys() {
            self.forget(track);
        }
        self.forget_data_tracks(&participant.data_tracks.keys().cloned().collect::<Vec<_>>());
        Some(participant)
    }

    /// Changes a participant, raises its version and returns it as it is then.
    ///
    /// `change` leaves identity, sid and the set of publications alone.
    pub(crate) fn change(
        &mut self,
        identity: &Identity,
        change: impl FnOnce(&mut Participant),
    ) -> Result<Participant, Reject> {
        self.edit(identity, |Member { participant, .. }| {
            change(participant);
            participant.version = participant.version.wrapping_add(1);
            participant.clone()
        })
    }

    /// Gives a participant another track; its version stays.
    pub(crate) fn insert_track(
        &mut self,
        identity: &Identity,
        publication: Publication,
    ) -> Result<(), Reject> {
        let sid = publication.sid.clone();
        self.edit(identity, |member| {
            member.participant.publications.insert(sid.clone(), publication)
        })?;
        self.owners.insert(sid, identity.clone());
        Ok(())
    }

    /// Takes a track from a participant, if it has it; its version stays. All subscription
    /// exceptions for it are removed.
    pub(crate) fn remove_track(
        &mut self,
        identity: &Identity,
        track: &TrackSid,
    ) -> Option<Publication> {
        let publication =
            self.edit(identity, |member| member.participant.publications.remove(track)).ok()?;
        if publication.is_some() {
            self.forget(track);
        }
        publication
    }

    /// Changes what a member wants against its `auto_subscribe`.
    pub(crate) fn change_exceptions(
        &mut self,
        identity: &Identity,
        change: impl FnOnce(&mut BTreeSet<TrackSid>),
    ) -> Result<(), Reject> {
        self.edit(identity, |member| change(&mut member.exceptions))
    }

    /// Gives a participant another data track; its version stays.
    pub(crate) fn insert_data_track(
        &mut self,
        identity: &Identity,
        track: DataTrack,
    ) -> Result<(), Reject> {
        let sid = track.sid.clone();
        self.edit(identity, |member| member.participant.data_tracks.insert(sid.clone(), track))?;
        self.data_owners.insert(sid, identity.clone());
        Ok(())
    }

    /// Takes data tracks from their owner, and from every demand; its version stays.
    pub(crate) fn remove_data_tracks(&mut self, identity: &Identity, tracks: &[TrackSid]) {
        let removed = self.edit(identity, |member| {
            member.participant.data_tracks.retain(|sid, _| !tracks.contains(sid));
        });
        if removed.is_ok() {
            self.forget_data_tracks(tracks);
        }
    }

    /// Replaces the data tracks that a member asks for.
    pub(crate) fn set_data_demand(
        &mut self,
        identity: &Identity,
        demand: DataDemand,
    ) -> Result<(), Reject> {
        self.edit(identity, |member| member.data_demand = demand)
    }

    /// Changes a member, and keeps the counts and the choosers in step.
    fn edit<T>(
        &mut self,
        identity: &Identity,
        edit: impl FnOnce(&mut Member) -> T,
    ) -> Result<T, Reject> {
        let member = self.members.get_mut(identity).ok_or_else(|| not_found(identity))?;
        self.counts.subtract(member);
        let old_host = member.participant.node;
        let output = edit(member);
        let new_host = member.participant.node;
        self.counts.add(member);

        if member.is_chooser() {
            self.choosers.insert(identity.clone());
        } else {
            self.choosers.remove(identity);
        }
        if new_host != old_host {
            self.count_hosted(old_host, -1);
            self.count_hosted(new_host, 1);
        }
        Ok(output)
    }

    fn count_hosted(&mut self, node: NodeId, change: isize) {
        match self.hosts.get(&node).unwrap_or(&0).saturating_add_signed(change) {
            0 => self.hosts.remove(&node),
            members => self.hosts.insert(node, members),
        };
    }

    /// Changes the choosers that are concerned. The others are neither copied nor written.
    fn edit_choosers<T>(
        &mut self,
        is_concerned: impl Fn(&Member) -> bool,
        edit: impl Fn(&mut Member) -> T,
    ) {
        for identity in self.choosers.clone().iter() {
            if self.member(identity).is_some_and(&is_concerned) {
                // Only an absent member is refused.
                let _ = self.edit(identity, &edit);
            }
        }
    }

    fn forget_data_tracks(&mut self, tracks: &[TrackSid]) {
        for track in tracks {
            self.data_owners.remove(track);
            self.edit_choosers(
                |member| member.data_demand.choices.contains_key(track),
                |member| member.data_demand.choices.remove(track),
            );
        }
    }

    fn forget(&mut self, track: &TrackSid) {
        self.owners.remove(track);
        self.edit_choosers(
            |member| member.exceptions.contains(track),
            |member| member.exceptions.remove(track),
        );
    }
}

impl MemberCounts {
    pub(crate) fn add(&mut self, member: &Member) {
        let participant = &member.participant;
        self.shared_bytes += size::shared_bytes(member);
        self.participants += u32::from(participant.counts());
        self.publishers += u32::from(participant.is_publisher());
        self.recorders += u32::from(records(participant));
        self.keepers += u32::from(participant.keeps_open());
    }

    fn subtract(&mut self, member: &Member) {
        let participant = &member.participant;
        self.shared_bytes -= size::shared_bytes(member);
        self.participants -= u32::from(participant.counts());
        self.publishers -= u32::from(participant.is_publisher());
        self.recorders -= u32::from(records(participant));
        self.keepers -= u32::from(participant.keeps_open());
    }
}

impl From<BTreeMap<Identity, Member>> for Roster {
    fn from(members: BTreeMap<Identity, Member>) -> Self {
        let mut roster = Self::default();
        for (identity, member) in members {
            roster.insert_as(identity, member);
        }
        roster
    }
}

impl Serialize for Roster {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.members.iter())
    }
}

/// Whether a participant records the room.
fn records(participant: &Participant) -> bool {
    participant.permission.recorder || participant.kind == ParticipantKind::Egress
}

fn not_found(identity: &Identity) -> Reject {
    Reject::ParticipantNotFound { identity: identity.clone() }
}
