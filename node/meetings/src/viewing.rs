//! What the short links of streams and recordings give to their holders.

use axum::{Json, extract::State};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints},
};
use im_server::rest::ChatCaller;
use live_core::url_signing;
use media_library::{AssetRecord, api::LibraryJson, playback::AssetShare};
use media_model::{asset::AssetState, unit::Timestamp};
use proto::error::{ErrorCode, NodeError};
use schemars::JsonSchema;
use serde::Serialize;
use state_calls::owned_rooms::{self, LinkCode, OwnedSource};
use state_machine::owned_room_table;
use state_streams::stream_sessions;

use crate::{
    Meetings,
    access::{is_withheld, share_of_recording, share_of_stream},
    recordings::{self, PAGE_RECORDINGS, RoomRecordingPart},
    short_link::ShortLink,
    stream_recordings::began_at,
};

/// How long the URLs of a link last, in seconds. They end with the link in any case.
const SIGNED_FOR_S: u64 = 24 * 60 * 60;
/// The same beyond a recording's duration, if they are for an account, whose end they outlast.
const SIGNED_FOR_ACCOUNT_S: u64 = 10 * 60;

// The codes are in the bodies, which no proxy logs.
const OPEN_STREAM: Endpoint<Anonymous> = Endpoint::post(
    "/v1/stream-links/open",
    Anonymous::proof_in_handler("the code of a short link"),
    "Exchanges the code of a stream's short link for the signature that plays the stream, and for \
     its replays. They last a day, or until the link ends.",
)
.names_in_token()
.errors(&[ErrorCode::NotFound]);
const OPEN_RECORDING: Endpoint<Anonymous> = Endpoint::post(
    "/v1/recording-links/open",
    Anonymous::proof_in_handler("the code of a short link"),
    "Exchanges the code of a recording's link for its URLs, which last a day, or until the link \
     ends or changes. A link for accounts only is refused with `NotPermitted`.",
)
.names_in_token()
.errors(&[
    ErrorCode::NotFound,
    ErrorCode::NotPermitted,
    ErrorCode::AssetNotReady,
    ErrorCode::AssetWithheld,
]);
const OPEN_RECORDING_AS_ACCOUNT: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/recording-links/open/verified",
    ChatCaller::USER.and_in_handler("the code of a recording's link"),
    "Opens a recording's link as an account. The URLs of a link for accounts only last ten minutes \
     more than the recording does.",
)
.names_in_handler()
.query(&["as"])
.errors(&[ErrorCode::NotFound, ErrorCode::AssetNotReady, ErrorCode::AssetWithheld]);

/// What a stream's short link leads to.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OpenedStreamLink {
    /// The stream's name.
    stream: String,
    pub(crate) title: String,
    /// The query that signs the URLs of the live stream.
    signature: String,
    /// Its 20 newest recordings, the newest first.
    replays: Vec<StreamReplay>,
    /// Whether a newer recording does not play yet.
    preparing: bool,
}

/// A recording of a stream.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct StreamReplay {
    started_at: Timestamp,
    duration_seconds: u64,
    /// The signed path of the player's page.
    player: String,
}

/// What a recording's link leads to.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OpenedRecordingLink {
    /// The title of its room or stream.
    pub(crate) title: String,
    started_at: Timestamp,
    duration_seconds: u64,
    /// When the link ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<Timestamp>,
    /// One for each asset, the first one first. They have files if the link allows downloads.
    parts: Vec<RoomRecordingPart>,
}

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default()
        .serve(OPEN_STREAM, open_stream)
        .serve(OPEN_RECORDING, open_recording)
        .serve(OPEN_RECORDING_AS_ACCOUNT, open_recording_as_account)
}

async fn open_stream(
    State(meetings): State<Meetings>,
    request: ApiRequest<Anonymous, LibraryJson<ShortLink>>,
) -> Result<Json<OpenedStreamLink>, Error> {
    let attempt = |code| stream_of(&meetings, code);
    request.body()?.open(&meetings, request.address(), attempt).await
}

async fn open_recording(
    State(meetings): State<Meetings>,
    request: ApiRequest<Anonymous, LibraryJson<ShortLink>>,
) -> Result<Json<OpenedRecordingLink>, Error> {
    let attempt = |code| recording_of(&meetings, code, None);
    request.body()?.open(&meetings, request.address(), attempt).await
}

async fn open_recording_as_account(
    State(meetings): State<Meetings>,
    request: ApiRequest<ChatCaller, LibraryJson<ShortLink>>,
) -> Result<Json<OpenedRecordingLink>, Error> {
    let attempt = |code| recording_of(&meetings, code, Some(&request.caller));
    request.body()?.open(&meetings, request.address(), attempt).await
}

pub(crate) async fn stream_of(
    meetings: &Meetings,
    code: LinkCode,
) -> Result<OpenedStreamLink, Error> {
    let policy = meetings.owner_policy();
    let found = meetings.log().read(move |rows| {
        let name = owned_rooms::stream_of_code(rows, code)?;
        let own = owned_rooms::open_stream(rows, policy, name.as_str())?;
        let session = stream_sessions::session(rows, name.as_str());
        Some((own.link?, own, session, is_withheld(rows, name.as_str())))
    });
    let (link, own, session, is_withheld) = found.await?.ok_or_else(no_such_link)?;
    check_application(meetings, own.stream.as_str())?;
    // The registry may be a moment behind the rows, and would refuse the signature.
    let names = vec![own.stream.clone()];
    meetings.load_streams(Some(names.clone())).await?;

    let mut records = meetings.recordings_of_streams(&names, None, PAGE_RECORDINGS).await?;
    records.retain(|record| !is_withheld && !record.asset.is_withheld());
    let is_unfinished = |it: &AssetRecord| {
        let has_tasks = it.asset.publication.as_ref().is_some_and(|it| !it.tasks.is_empty());
        has_tasks || matches!(it.asset.state, AssetState::Uploading | AssetState::Preparing)
    };
    let is_awaited = |session| meetings.awaited_recording(&own, session, records.iter()).is_some();
    let preparing = records.iter().any(is_unfinished) || session.as_ref().is_some_and(is_awaited);

    let share = share_of_stream(&link);
    let ready = records.iter().filter(|record| record.asset.state == AssetState::Ready);
    let ready = ready.filter(|record| record.asset.is_published());
    let replays = ready.map(|record| replay(meetings, record, &share)).collect::<Result<_, _>>()?;
    // By the clock with which the registry checks it.
    let until_s = live_origin::clock::unix_s() + SIGNED_FOR_S;
    Ok(OpenedStreamLink {
        signature: url_signing::sign(&link.signing_key(), own.stream.as_str(), until_s),
        stream: own.stream.to_string(),
        title: own.title,
        replays,
        preparing,
    })
}

fn replay(
    meetings: &Meetings,
    record: &AssetRecord,
    share: &AssetShare,
) -> Result<StreamReplay, Error> {
    Ok(StreamReplay {
        started_at: began_at(record),
        duration_seconds: recordings::duration_s(&record.asset),
        player: meetings.playback.shared_urls(record, share, SIGNED_FOR_S)?.embed,
    })
}

pub(crate) async fn recording_of(
    meetings: &Meetings,
    code: LinkCode,
    account: Option<&ChatCaller>,
) -> Result<OpenedRecordingLink, Error> {
    let policy = meetings.owner_policy();
    let now = meetings.log().now();
    let found = meetings.log().read(move |rows| {
        let link = owned_rooms::recording_link_of_code(rows, code)?;
        let title = match &link.source {
            OwnedSource::Room(room) => owned_room_table::stored_title(rows, room)?,
            OwnedSource::Stream(stream) => owned_rooms::stream(rows, stream.as_str())?.title,
        };
        let holds = link.holds(rows, policy, now) && !is_withheld(rows, link.source.name());
        holds.then_some((link, title))
    });
    let (link, title) = found.await?.ok_or_else(no_such_link)?;
    check_application(meetings, link.source.name())?;

    match account {
        _ if !link.limits.needs_account => {}
        Some(account) if account.reach.require(link.owner.as_str()).is_ok() => {}
        Some(_) => return Err(no_such_link().into()),
        None => {
            let message = "this link is for accounts only; sign in, and open it as an account";
            return Err(NodeError::new(ErrorCode::NotPermitted, message).into());
        }
    }

    let recorded = meetings.find_recording(link.owner.clone(), &link.recording).await?;
    let started_at = recorded.began_at();
    let records = meetings.ready_assets(recorded).await?;
    let duration_seconds = records.iter().map(|it| recordings::duration_s(&it.asset)).sum();
    let for_account_s = SIGNED_FOR_ACCOUNT_S + duration_seconds;
    let seconds = if link.limits.needs_account { for_account_s } else { SIGNED_FOR_S };

    let share = share_of_recording(&link);
    let mut parts = Vec::new();
    for record in &records {
        parts.push(meetings.playback.shared_urls(record, &share, seconds)?.into());
    }
    let expires_at = link.limits.expires_at.map(Timestamp::from);
    Ok(OpenedRecordingLink { title, started_at, duration_seconds, expires_at, parts })
}

/// Refuses the name of an application that is suspended, or was removed.
fn check_application(meetings: &Meetings, name: &str) -> Result<(), NodeError> {
    let state = meetings.log().state();
    let application = state.applications.owner(name);
    if application.is_some_and(|own| own.has_ended(|key| meetings.context.keys.contains(key))) {
        return Err(no_such_link());
    }
    meetings.log().require_active(name)
}

fn no_such_link() -> NodeError {
    NodeError::new(ErrorCode::NotFound, "nothing has this link, or no longer")
}
