//! The keys that sign the URLs which hosts get for the recordings of their meeting.
//!
//! Each host has a key of their own, which exists only while they are a host in that meeting. So
//! whatever takes them out of the call also ends their URLs, and nothing needs to be stored.

use media_library::{api::MediaContext, playback::AssetShare};
use media_model::asset::{Asset, AssetSource};
use proto::{
    error::NodeError,
    id::{EgressId, Identity, RoomName},
};
use state_calls::owned_rooms;
use state_machine::State;

/// The share of one host. `None`: they are not in the meeting with a host's token.
pub(crate) fn of_host(
    context: &MediaContext,
    state: &State,
    room: &RoomName,
    host: &Identity,
) -> Option<AssetShare> {
    let meeting = state.meeting(room);
    let standing = meeting.standing(host).filter(|own| own.roles.by_token)?;
    let opened_at = meeting.opened_at().filter(|_| meeting.contains(host))?;

    // A host who is removed and admitted again gets another key.
    let removed_at = standing.ended_at.unwrap_or_default();
    let parts: [&[u8]; 4] = [
        meeting.main_room().as_str().as_bytes(),
        host.as_str().as_bytes(),
        &opened_at.0.to_be_bytes(),
        &removed_at.0.to_be_bytes(),
    ];
    let key = context.access.get().links.secrets.current.mac("recording of a host", &parts);
    Some(AssetShare { key: hex::encode(key), allows_download: true })
}

/// The shares of all who are hosts now in the meeting whose recording an asset is.
pub(crate) async fn of_asset(
    context: &MediaContext,
    asset: &Asset,
) -> Result<Vec<AssetShare>, NodeError> {
    let Some(meeting) = meeting_of(context, asset).await? else { return Ok(Vec::new()) };
    let state = context.log.state();
    let hosts = state.standings.of_meeting(&meeting).filter(|(_, own)| own.roles.by_token);
    Ok(hosts.filter_map(|(host, _)| of_host(context, &state, &meeting, host)).collect())
}

/// The main room in which an asset was recorded, unless that has closed since.
async fn meeting_of(context: &MediaContext, asset: &Asset) -> Result<Option<RoomName>, NodeError> {
    if asset.source != AssetSource::Call {
        return Ok(None);
    }
    let state = context.log.state();
    let egress = EgressId::from(asset.context.as_str());
    if let Some(kept) = state.egresses.egress(&egress) {
        return Ok(Some(kept.room.main_room().into()));
    }

    // An egress is forgotten an hour after its end, and few meetings last that long.
    let may_have_host = |room: &&RoomName| state.standings.has_meeting(room);
    let rooms: Vec<RoomName> =
        state.rooms.open_since(asset.created_at.into()).filter(may_have_host).cloned().collect();
    let found = context.log.read(move |rows| {
        rooms.into_iter().find(|room| owned_rooms::recording(rows, room, &egress).is_some())
    });
    found.await
}
