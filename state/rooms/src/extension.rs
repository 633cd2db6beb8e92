//! What rooms hold for later features, such as the playout delay and data tracks. Released
//! encodings have no place for it, so it follows the room or the member in its row, and only if
//! there is any.

use alloc::vec::Vec;

use proto::{
    id::{Identity, TrackSid},
    media::PlayoutDelay,
    room::{DataTrack, Reject},
};
use serde::{Deserialize, Serialize};

use crate::{
    data_track::DataDemand,
    room::OpenRoom,
    roster::{Member, Roster},
};

/// The fields of a room that its own encoding skips.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RoomExtension {
    playout_delay: Option<PlayoutDelay>,
    members: Vec<(Identity, MemberExtension)>,
}

/// The fields of a member that its own encoding skips.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MemberExtension {
    data_tracks: Vec<DataTrack>,
    data_demand: DataDemand,
    trailer_features: Vec<(TrackSid, Vec<i32>)>,
}

impl RoomExtension {
    /// `None` if the room's own encoding holds all of it.
    pub(crate) fn of(room: &OpenRoom) -> Option<Self> {
        let members = room.roster.iter().filter_map(|(identity, member)| {
            MemberExtension::of(member).map(|extension| (identity.clone(), extension))
        });
        let extension =
            Self { playout_delay: room.settings.playout_delay, members: members.collect() };
        (extension != Self::default()).then_some(extension)
    }

    /// Completes a room that was just read.
    pub(crate) fn restore(self, room: &mut OpenRoom) -> Result<(), Reject> {
        room.settings.playout_delay = self.playout_delay;
        self.members
            .into_iter()
            .try_for_each(|(identity, member)| member.restore(&identity, &mut room.roster))
    }
}

impl MemberExtension {
    /// `None` if the member's own encoding holds all of it.
    pub(crate) fn of(member: &Member) -> Option<Self> {
        let publications = member.participant.publications.values();
        let extension = Self {
            data_tracks: member.participant.data_tracks.values().cloned().collect(),
            data_demand: member.data_demand.clone(),
            trailer_features: publications
                .filter(|publication| !publication.trailer_features.is_empty())
                .map(|publication| (publication.sid.clone(), publication.trailer_features.clone()))
                .collect(),
        };
        (extension != Self::default()).then_some(extension)
    }

    /// Completes a member that was just read.
    pub(crate) fn restore(self, identity: &Identity, roster: &mut Roster) -> Result<(), Reject> {
        for track in self.data_tracks {
            roster.insert_data_track(identity, track)?;
        }
        for (sid, features) in self.trailer_features {
            let known = roster.session(identity, None)?.publications.get(&sid).cloned();
            let mut publication = known.ok_or(Reject::TrackNotFound { track: sid })?;
            publication.trailer_features = features;
            roster.insert_track(identity, publication)?;
        }
        roster.set_data_demand(identity, self.data_demand)
    }
}
