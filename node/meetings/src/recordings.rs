//! The recordings that hosts have started: a room's owner gets all of them, and another host those
//! of the meeting that they are in. They play from the library.

use std::collections::BTreeMap;

use axum::{Json, extract::State, http::StatusCode};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
};
use im_server::rest::ChatCaller;
use media_library::{
    Search, Term,
    api::{Scope, invalid},
};
use media_model::{
    asset::{Asset, AssetSource, AssetState, PlaybackUrls},
    unit::Timestamp,
};
use proto::{
    error::{ErrorCode, NodeError},
    id::{EgressId, RoomName},
    room::Reject,
};
use schemars::JsonSchema;
use serde::Serialize;
use state_calls::owned_rooms::{self, HostedRecording, OwnedRoomAction, RECORDING_ARRIVES_WITHIN};

use crate::{Meetings, host_shares, owned_recordings::Recorded, rooms::OWNER};

/// The recordings on one page: as many streams as one search of the library takes.
pub(crate) const PAGE_RECORDINGS: usize = 20;
/// The assets that one search of the library returns.
const SEARCHED_ASSETS_MAX: usize = 200;
/// How long URLs last beyond the recording's duration, in seconds.
const SIGNED_FOR_S: u64 = 10 * 60;

const HOST: Right<ApiCaller> = ApiCaller::ROOM_HOST.and_in_handler("to be in its meeting");

const LIST_OWN: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/owned-rooms/{room}/recordings",
    OWNER,
    "Lists the recordings of all meetings in an owned room, the newest first.",
)
.names_in_path()
.query(&["as", "after"])
.errors(&[ErrorCode::RoomNotFound]);
const PLAY_OWN: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/owned-rooms/{room}/recordings/{id}/play",
    OWNER,
    "Returns URLs of a recording, which last ten minutes more than it does.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::RoomNotFound, ErrorCode::AssetNotReady, ErrorCode::AssetWithheld]);
const DELETE_OWN: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/owned-rooms/{room}/recordings/{id}",
    OWNER,
    "Deletes a recording that has stopped, with its files and its assets.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::RoomNotFound, ErrorCode::NotFound, ErrorCode::NotPermitted]);
const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/rooms/{room}/recordings",
    HOST,
    "Lists what hosts have recorded since the room opened, the newest first.",
)
.names_in_path()
.query(&["after"])
.errors(&[ErrorCode::ParticipantNotFound, ErrorCode::NotPermitted]);
const PLAY: Endpoint<ApiCaller> =
    Endpoint::get("/v1/rooms/{room}/recordings/{id}/play", HOST, PLAY_OWN.operation.summary)
        .names_in_path()
        .errors(&[
            ErrorCode::ParticipantNotFound,
            ErrorCode::NotPermitted,
            ErrorCode::AssetNotReady,
            ErrorCode::AssetWithheld,
        ]);

/// How far a recording is.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) enum RoomRecordingState {
    /// It goes on.
    Recording,
    /// It has stopped, and does not play yet.
    Preparing,
    /// It plays.
    Ready,
    /// The library does not have it: it has failed, has expired or was deleted there.
    Unavailable,
}

/// What one egress has recorded, or one broadcast of an owned stream.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RoomRecording {
    /// The id of the egress. That of a broadcast changes when the library gets its first file.
    pub(crate) id: String,
    pub(crate) state: RoomRecordingState,
    pub(crate) started_at: Timestamp,
    /// The length of what plays, in seconds.
    pub(crate) duration_seconds: u64,
    /// When the library deletes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) expires_at: Option<Timestamp>,
}

/// A page of recordings.
#[derive(Serialize, JsonSchema)]
struct RoomRecordingList {
    recordings: Vec<RoomRecording>,
    /// The `after` of the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// The signed paths of a recording.
#[derive(Serialize, JsonSchema)]
pub(crate) struct RoomRecordingUrls {
    /// One for each asset, the first one first. A very long or a resumed recording has several.
    parts: Vec<RoomRecordingPart>,
}

/// The signed paths of one asset.
#[derive(Serialize, JsonSchema)]
pub(crate) struct RoomRecordingPart {
    /// The asset's name.
    name: String,
    /// The player's page.
    player: String,
    /// The whole file, unless the asset is encrypted, or its link allows no download.
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<String>,
}

impl From<PlaybackUrls> for RoomRecordingPart {
    fn from(urls: PlaybackUrls) -> Self {
        Self { name: urls.name, player: urls.embed, file: urls.mp4 }
    }
}

impl Meetings {
    /// The assets of at most [`PAGE_RECORDINGS`] recordings, the oldest first. The context of each
    /// is the id of its egress.
    pub(crate) async fn assets_of(
        &self,
        recordings: &[HostedRecording],
    ) -> Result<Vec<Asset>, Error> {
        let mut by_library: BTreeMap<String, (Scope, Vec<&HostedRecording>)> = BTreeMap::new();
        for one in recordings {
            let scope = self.context.scope_of_stream(one.stream.as_str(), &one.api_key);
            by_library
                .entry(scope.library.clone())
                .or_insert_with(|| (scope, Vec::new()))
                .1
                .push(one);
        }

        let mut assets = Vec::new();
        for (scope, of_library) in by_library.into_values() {
            let streams =
                of_library.iter().map(|one| Term::Stream(one.stream.to_string())).collect();
            let mut search = Search::read([]).map_err(invalid)?;
            search.require_any(streams).map_err(invalid)?;
            search.require_any(vec![Term::Source(AssetSource::Call)]).map_err(invalid)?;
            search.set_page(0, SEARCHED_ASSETS_MAX).map_err(invalid)?;

            // Egresses can follow each other on one stream.
            let mut found = self.library.search(&scope, search).await?.assets;
            found.retain(|asset| of_library.iter().any(|one| one.egress.as_str() == asset.context));
            assets.extend(found);
        }
        assets.sort_by_key(|asset| asset.created_at);
        Ok(assets)
    }
}

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default()
        .serve(LIST_OWN, list_own)
        .serve(PLAY_OWN, play_own)
        .serve(DELETE_OWN, delete_own)
        .serve(LIST, list)
        .serve(PLAY, play)
}

async fn list_own(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<RoomRecordingList>, Error> {
    let recordings = of_owner(&meetings, &request.caller, room).await?;
    page(&meetings, recordings, request.query()?.remove("after")).await
}

async fn play_own(
    State(meetings): State<Meetings>,
    PathParameters((room, id)): PathParameters<(RoomName, EgressId)>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<RoomRecordingUrls>, Error> {
    let recordings = of_owner(&meetings, &request.caller, room.clone()).await?;
    own_urls(&meetings, Recorded::InRoom(room, with_id(recordings, &id)?)).await
}

async fn delete_own(
    State(meetings): State<Meetings>,
    PathParameters((room, id)): PathParameters<(RoomName, EgressId)>,
    request: ApiRequest<ChatCaller>,
) -> Result<StatusCode, Error> {
    meetings.change(&request.caller, &room, OwnedRoomAction::DiscardRecording(id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn list(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<Json<RoomRecordingList>, Error> {
    let recordings = of_host(&meetings, &request.caller, &room).await?;
    page(&meetings, recordings, request.query()?.remove("after")).await
}

async fn play(
    State(meetings): State<Meetings>,
    PathParameters((room, id)): PathParameters<(RoomName, EgressId)>,
    request: ApiRequest<ApiCaller>,
) -> Result<Json<RoomRecordingUrls>, Error> {
    let recording = with_id(of_host(&meetings, &request.caller, &room).await?, &id)?;
    let host = request.caller.identity.as_ref().ok_or(Error::IdentityMissing)?;
    let share = host_shares::of_host(&meetings.context, &meetings.log().state(), &room, host);
    let share = share.ok_or_else(|| {
        NodeError::new(ErrorCode::NotPermitted, "join the call with a host's token first")
    })?;

    let mut parts = Vec::new();
    for record in meetings.ready_assets(Recorded::InRoom(room, recording)).await? {
        let seconds = SIGNED_FOR_S + duration_s(&record.asset);
        parts.push(meetings.playback.shared_urls(&record, &share, seconds)?.into());
    }
    Ok(Json(RoomRecordingUrls { parts }))
}

/// An owner whose room is suspended still has what was recorded in it.
async fn of_owner(
    meetings: &Meetings,
    caller: &ChatCaller,
    room: RoomName,
) -> Result<Vec<HostedRecording>, Error> {
    meetings.find(caller, &room).await?;
    Ok(meetings.log().read(move |rows| owned_rooms::recordings(rows, &room)).await?)
}

/// A token alone is not enough: that of last week's host may hold still, and nobody sees them.
async fn of_host(
    meetings: &Meetings,
    host: &Caller,
    room: &RoomName,
) -> Result<Vec<HostedRecording>, Error> {
    host.refuse_co_host("get recordings")?;
    let identity = host.identity.clone().ok_or(Error::IdentityMissing)?;
    let state = meetings.log().state();
    let meeting = state.meeting(room);
    let Some(opened_at) = meeting.opened_at().filter(|_| meeting.contains(&identity)) else {
        return Err(NodeError::from(Reject::ParticipantNotFound { identity }).into());
    };

    let room = meeting.main_room().clone();
    let mut all = meetings.log().read(move |rows| owned_rooms::recordings(rows, &room)).await?;
    all.retain(|recording| recording.began_at >= opened_at);
    Ok(all)
}

async fn page(
    meetings: &Meetings,
    mut recordings: Vec<HostedRecording>,
    after: Option<String>,
) -> Result<Json<RoomRecordingList>, Error> {
    if let Some(before_ms) = cursor(after)? {
        recordings.retain(|recording| recording.began_at.0 < before_ms);
    }
    let has_more = recordings.len() > PAGE_RECORDINGS;
    recordings.truncate(PAGE_RECORDINGS);
    let next = recordings.last().filter(|_| has_more).map(|last| last.began_at.0.to_string());

    let assets = meetings.assets_of(&recordings).await?;
    let recordings = recordings.iter().map(|one| describe(meetings, one, &assets)).collect();
    Ok(Json(RoomRecordingList { recordings, next }))
}

pub(crate) fn describe(
    meetings: &Meetings,
    recording: &HostedRecording,
    assets: &[Asset],
) -> RoomRecording {
    let id = recording.egress.as_str();
    let own: Vec<&Asset> = assets.iter().filter(|asset| asset.context == id).collect();
    let has = |state: AssetState| own.iter().any(|asset| asset.state == state);

    let replicated = meetings.log().state();
    let egress = replicated.egresses.egress(&recording.egress);
    let is_running = egress.is_some_and(|egress| egress.runs() && egress.spec.recording.is_some());
    let may_arrive = egress.is_some_and(|egress| {
        let has_output =
            egress.runs() || egress.outputs.waits.is_some() || !recording.files.is_empty();
        has_output && meetings.log().log_time() < egress.since + RECORDING_ARRIVES_WITHIN
    });

    let state = if is_running {
        RoomRecordingState::Recording
    } else if has(AssetState::Uploading)
        || has(AssetState::Preparing)
        || (own.is_empty() && may_arrive)
    {
        RoomRecordingState::Preparing
    } else if has(AssetState::Ready) {
        RoomRecordingState::Ready
    } else {
        RoomRecordingState::Unavailable
    };
    RoomRecording {
        id: id.to_owned(),
        state,
        started_at: recording.began_at.into(),
        duration_seconds: own.iter().map(|asset| duration_s(asset)).sum(),
        expires_at: own.iter().filter_map(|asset| asset.expires_at).min(),
    }
}

/// The time before which a page begins, in milliseconds since 1970.
pub(crate) fn cursor(after: Option<String>) -> Result<Option<u64>, Error> {
    let before_ms = after.filter(|after| !after.is_empty()).map(|after| after.parse());
    before_ms.transpose().map_err(|_| Error::field("after", "it must be the next of a page"))
}

fn with_id(recordings: Vec<HostedRecording>, id: &EgressId) -> Result<HostedRecording, Error> {
    recordings.into_iter().find(|recording| recording.egress == *id).ok_or(Error::NotFound)
}

/// The URLs for an owner.
pub(crate) async fn own_urls(
    meetings: &Meetings,
    recorded: Recorded,
) -> Result<Json<RoomRecordingUrls>, Error> {
    let mut parts = Vec::new();
    for record in meetings.ready_assets(recorded).await? {
        let urls = meetings.playback.own_urls(&record, SIGNED_FOR_S + duration_s(&record.asset))?;
        parts.push(urls.into());
    }
    Ok(Json(RoomRecordingUrls { parts }))
}

pub(crate) fn duration_s(asset: &Asset) -> u64 {
    asset.info.as_ref().map_or(0, |info| info.duration.duration().as_secs())
}
