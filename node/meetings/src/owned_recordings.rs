//! All recordings of an account, of its rooms and its streams, and the links by which it hands them
//! out.

use std::{slice, time::Duration};

use axum::{Json, extract::State, http::StatusCode};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters, Right},
};
use im_server::rest::ChatCaller;
use media_library::{AssetRecord, api::LibraryJson};
use media_model::{
    asset::{AssetSource, AssetState},
    unit::Timestamp,
};
use proto::{
    error::{ErrorCode, NodeError},
    id::{EgressId, RoomName, StreamName},
    im::UserId,
    store::View,
    time::LogTime,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_calls::owned_rooms::{
    self, HostedRecording, LinkLimits, OwnedRoomAction, OwnedRoomCommand, OwnedSource, OwnedStream,
    RecordingLink, no_such_recording,
};
use state_machine::owned_room_table;
use state_streams::stream_sessions::{self, Session};

use crate::{
    Meetings,
    recordings::{self, PAGE_RECORDINGS, RoomRecording, RoomRecordingState, RoomRecordingUrls},
    rooms::link_origin,
    stream_recordings::began_at,
    streams::new_link,
};

/// A broadcast's asset is in the library so long after its end: the recorder waits 30 s for the
/// encoder, and the file is then stored.
const ASSET_ARRIVES_WITHIN: Duration = Duration::from_secs(60);

const LINK: &str = "/v1/owned-recordings/{id}/link";
const OWNER: Right<ChatCaller> = ChatCaller::USER.and_in_handler("to own its room or stream");

const LIST: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/owned-recordings",
    ChatCaller::USER,
    "Lists the recordings of a user's rooms and streams, the newest first. `of` is the name of one \
     room or stream, and `title` a part of a title.",
)
.names_in_handler()
.query(&["as", "after", "of", "title"]);
const PLAY: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/owned-recordings/{id}/play",
    OWNER,
    "Returns URLs of a recording, which last ten minutes more than it does.",
)
.names_in_handler()
.query(&["as"])
.errors(&[ErrorCode::NotFound, ErrorCode::AssetNotReady, ErrorCode::AssetWithheld]);
const DELETE: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/owned-recordings/{id}",
    OWNER,
    "Deletes a recording that has stopped, with its link, its files and its assets.",
)
.names_in_handler()
.query(&["as"])
.errors(&[ErrorCode::NotFound, ErrorCode::NotPermitted]);
const SHARE: Endpoint<ChatCaller> = Endpoint::put(
    LINK,
    OWNER,
    "Makes the link of a recording, or changes its limits; absent fields are unchanged. A change \
     keeps the link, and ends the URLs that it has given.",
)
.names_in_handler()
.query(&["as"])
.errors(&[ErrorCode::NotFound, ErrorCode::ChatNotPermitted, ErrorCode::TooMany]);
const REVOKE: Endpoint<ChatCaller> =
    Endpoint::delete(LINK, OWNER, "Ends the link of a recording, with the URLs that it has given.")
        .names_in_handler()
        .query(&["as"])
        .errors(&[ErrorCode::NotFound]);

/// What the holder of a recording's link may do.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
struct RecordingLinkLimits {
    /// When the link ends. Without it, the link lasts until it is revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<Timestamp>,
    /// It opens only for a signed-in account, which must be of the owner's application.
    accounts_only: bool,
    /// It gives the recording as a file too, and not only as a stream.
    download: bool,
}

/// The link of a recording.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "RecordingLink")]
struct RecordingLinkBody {
    code: String,
    /// The link, at the address that the request was sent to.
    url: String,
    #[serde(flatten)]
    limits: RecordingLinkLimits,
}

/// A recording of an owned room or stream.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct OwnedRecording {
    #[serde(flatten)]
    recording: RoomRecording,
    /// The title of its room or stream.
    title: String,
    /// The name of its room, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<String>,
    /// The name of its stream, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    stream: Option<String>,
    /// Its link, also one that has expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<RecordingLinkBody>,
}

/// A page of an account's recordings.
#[derive(Serialize, JsonSchema)]
struct OwnedRecordingList {
    recordings: Vec<OwnedRecording>,
    /// The `after` of the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// One recording of an account.
pub(crate) enum Recorded {
    InRoom(RoomName, HostedRecording),
    OfStream(StreamName, Box<AssetRecord>),
}

/// The rooms and streams whose recordings a list has.
struct Sources {
    /// With their titles.
    rooms: Vec<(RoomName, String)>,
    /// With their latest sessions.
    streams: Vec<(OwnedStream, Option<Session>)>,
}

impl From<LinkLimits> for RecordingLinkLimits {
    fn from(limits: LinkLimits) -> Self {
        Self {
            expires_at: limits.expires_at.map(Timestamp::from),
            accounts_only: limits.needs_account,
            download: limits.allows_download,
        }
    }
}

impl Recorded {
    fn source(&self) -> OwnedSource {
        match self {
            Self::InRoom(room, _) => OwnedSource::Room(room.clone()),
            Self::OfStream(stream, _) => OwnedSource::Stream(stream.clone()),
        }
    }

    /// Its place in a list. That of an asset is the time by which the library searches.
    fn listed_at(&self) -> Timestamp {
        match self {
            Self::InRoom(_, hosted) => hosted.began_at.into(),
            Self::OfStream(_, record) => record.asset.created_at,
        }
    }

    pub(crate) fn began_at(&self) -> Timestamp {
        match self {
            Self::InRoom(_, hosted) => hosted.began_at.into(),
            Self::OfStream(_, record) => began_at(record),
        }
    }
}

impl Sources {
    fn read(rows: &dyn View, owner: &UserId, is_wanted: &dyn Fn(&str, &str) -> bool) -> Self {
        let titled = |room: RoomName| {
            let title = owned_room_table::stored_title(rows, &room)?;
            is_wanted(room.as_str(), &title).then_some((room, title))
        };
        let rooms = owned_room_table::names_of_owner(rows, owner).into_iter().filter_map(titled);

        let with_session = |own: OwnedStream| {
            let session = stream_sessions::session(rows, own.stream.as_str());
            is_wanted(own.stream.as_str(), &own.title).then_some((own, session))
        };
        let streams = owned_rooms::streams_of_owner(rows, owner).into_iter();
        Self { rooms: rooms.collect(), streams: streams.filter_map(with_session).collect() }
    }

    fn title(&self, name: &str) -> String {
        let rooms = self.rooms.iter().map(|(room, title)| (room.as_str(), title));
        let streams = self.streams.iter().map(|(own, _)| (own.stream.as_str(), &own.title));
        let found = rooms.chain(streams).find(|(source, _)| *source == name);
        found.map(|(_, title)| title.clone()).unwrap_or_default()
    }
}

impl Meetings {
    /// The recording of an account that has this id. An owner who is suspended still has it.
    pub(crate) async fn find_recording(&self, owner: UserId, id: &str) -> Result<Recorded, Error> {
        let asset = self.record_of(id).await?.filter(|it| it.asset.source == AssetSource::Live);
        let egress = EgressId::from(id);

        let found = self.log().read(move |rows| match asset {
            Some(record) => {
                let own = owned_rooms::stream(rows, record.asset.stream.as_deref()?)?;
                (own.owner == owner).then(|| Recorded::OfStream(own.stream, Box::new(record)))
            }
            None => owned_room_table::names_of_owner(rows, &owner).into_iter().find_map(|room| {
                let hosted = owned_rooms::recording(rows, &room, &egress)?;
                Some(Recorded::InRoom(room, hosted))
            }),
        });
        Ok(found.await?.ok_or_else(no_such_recording)?)
    }

    /// The assets of a recording that play, the first one first.
    pub(crate) async fn ready_assets(&self, recorded: Recorded) -> Result<Vec<AssetRecord>, Error> {
        let mut records = Vec::new();
        match recorded {
            Recorded::OfStream(_, record) => records.push(*record),
            Recorded::InRoom(_, hosted) => {
                for asset in self.assets_of(slice::from_ref(&hosted)).await? {
                    records.extend(self.record_of(&asset.id).await?);
                }
            }
        }

        records.retain(|record| record.asset.state == AssetState::Ready);
        if records.is_empty() {
            let message = "the library has nothing of this recording that plays";
            return Err(NodeError::new(ErrorCode::AssetNotReady, message).into());
        }
        Ok(records)
    }

    /// How far the recording of a stream's latest session is, while the library has no asset of it.
    pub(crate) fn awaited_recording<'a>(
        &self,
        own: &OwnedStream,
        session: &Session,
        mut assets: impl Iterator<Item = &'a AssetRecord>,
    ) -> Option<RoomRecordingState> {
        // An asset that is open, or was made since, is this session's.
        let has_asset = assets.any(|AssetRecord { asset, .. }| {
            let is_new = LogTime::from(asset.created_at) >= session.started_at;
            asset.stream.as_deref() == Some(own.stream.as_str())
                && (is_new || asset.state == AssetState::Uploading)
        });
        if has_asset || !own.is_recorded {
            return None;
        }

        let Some(ended_at) = session.end_reason().and_then(|_| session.stopped_at()) else {
            return Some(RoomRecordingState::Recording);
        };
        let may_arrive = self.log().log_time() < ended_at + ASSET_ARRIVES_WITHIN;
        may_arrive.then_some(RoomRecordingState::Preparing)
    }
}

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(PLAY, play)
        .serve(DELETE, delete)
        .serve(SHARE, share)
        .serve(REVOKE, revoke)
}

async fn list(
    State(meetings): State<Meetings>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedRecordingList>, Error> {
    let owner = request.caller.acting_user()?;
    let mut query = request.query()?;
    let before = recordings::cursor(query.remove("after"))?.map(Timestamp);
    let of = query.remove("of").filter(|name| !name.is_empty());
    let part = query.remove("title").unwrap_or_default().trim().to_lowercase();

    let is_wanted = move |name: &str, title: &str| {
        of.as_deref().is_none_or(|of| of == name) && title.to_lowercase().contains(&part)
    };
    let sources = meetings.log().read(move |rows| Sources::read(rows, &owner, &is_wanted)).await?;
    let mut found = newest(&meetings, &sources, before).await?;
    let has_more = found.len() > PAGE_RECORDINGS;
    found.truncate(PAGE_RECORDINGS);
    let next = found.last().filter(|_| has_more).map(|last| last.listed_at().0.to_string());

    let mut listed = if before.is_none() { awaited(&meetings, &sources, &found) } else { vec![] };
    listed.extend(describe(&meetings, &sources, &found).await?);
    if let Some(origin) = link_origin(&request) {
        let ids: Vec<String> = listed.iter().map(|one| one.recording.id.clone()).collect();
        let links = meetings.log().read(move |rows| {
            ids.iter().map(|id| owned_rooms::recording_link(rows, id)).collect::<Vec<_>>()
        });
        for (one, link) in listed.iter_mut().zip(links.await?) {
            one.link = link.map(|link| link_body(&origin, &link));
        }
    }
    Ok(Json(OwnedRecordingList { recordings: listed, next }))
}

/// The newest recordings before a time: one more than a page, if there are so many.
async fn newest(
    meetings: &Meetings,
    sources: &Sources,
    before: Option<Timestamp>,
) -> Result<Vec<Recorded>, Error> {
    let rooms: Vec<RoomName> = sources.rooms.iter().map(|(room, _)| room.clone()).collect();
    let of_rooms = meetings.log().read(move |rows| {
        let mut found = Vec::new();
        for room in rooms {
            let hosted = owned_rooms::recordings(rows, &room).into_iter();
            found.extend(hosted.map(|hosted| Recorded::InRoom(room.clone(), hosted)));
        }
        found
    });
    let mut found = of_rooms.await?;
    found.retain(|one| before.is_none_or(|before| one.listed_at() < before));

    let streams: Vec<_> = sources.streams.iter().map(|(own, _)| own.stream.clone()).collect();
    for record in meetings.recordings_of_streams(&streams, before, PAGE_RECORDINGS + 1).await? {
        let stream = record.asset.stream.as_deref().unwrap_or_default().into();
        found.push(Recorded::OfStream(stream, Box::new(record)));
    }
    found.sort_by_key(|one| std::cmp::Reverse(one.listed_at()));
    Ok(found)
}

/// The broadcasts that the library does not have yet, under the ids of their sessions.
fn awaited(meetings: &Meetings, sources: &Sources, found: &[Recorded]) -> Vec<OwnedRecording> {
    let assets = found.iter().filter_map(|one| match one {
        Recorded::OfStream(_, record) => Some(&**record),
        Recorded::InRoom(..) => None,
    });
    let awaited = |(own, session): &(OwnedStream, Option<Session>)| {
        let session = session.as_ref()?;
        let recording = RoomRecording {
            id: session.id.clone(),
            state: meetings.awaited_recording(own, session, assets.clone())?,
            started_at: session.started_at.into(),
            duration_seconds: 0,
            expires_at: None,
        };
        Some(entry(sources, &OwnedSource::Stream(own.stream.clone()), recording))
    };
    sources.streams.iter().filter_map(awaited).collect()
}

async fn describe(
    meetings: &Meetings,
    sources: &Sources,
    found: &[Recorded],
) -> Result<Vec<OwnedRecording>, Error> {
    let hosted = found.iter().filter_map(|one| match one {
        Recorded::InRoom(_, hosted) => Some(hosted.clone()),
        Recorded::OfStream(..) => None,
    });
    let assets = meetings.assets_of(&hosted.collect::<Vec<_>>()).await?;

    let described = found.iter().map(|one| {
        let recording = match one {
            Recorded::InRoom(_, hosted) => recordings::describe(meetings, hosted, &assets),
            Recorded::OfStream(stream, record) => describe_asset(meetings, stream, record),
        };
        entry(sources, &one.source(), recording)
    });
    Ok(described.collect())
}

fn describe_asset(meetings: &Meetings, stream: &StreamName, record: &AssetRecord) -> RoomRecording {
    let state = match record.asset.state {
        AssetState::Uploading if meetings.registry.has_publisher(stream) => {
            RoomRecordingState::Recording
        }
        AssetState::Uploading | AssetState::Preparing => RoomRecordingState::Preparing,
        AssetState::Ready => RoomRecordingState::Ready,
        AssetState::Failed => RoomRecordingState::Unavailable,
    };
    RoomRecording {
        id: record.asset.id.clone(),
        state,
        started_at: began_at(record),
        duration_seconds: recordings::duration_s(&record.asset),
        expires_at: record.asset.expires_at,
    }
}

fn entry(sources: &Sources, source: &OwnedSource, recording: RoomRecording) -> OwnedRecording {
    let name = source.name();
    let is_of_room = matches!(source, OwnedSource::Room(_));
    OwnedRecording {
        recording,
        title: sources.title(name),
        room: is_of_room.then(|| name.to_owned()),
        stream: (!is_of_room).then(|| name.to_owned()),
        link: None,
    }
}

async fn play(
    State(meetings): State<Meetings>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<RoomRecordingUrls>, Error> {
    let recorded = meetings.find_recording(request.caller.acting_user()?, &id).await?;
    recordings::own_urls(&meetings, recorded).await
}

async fn delete(
    State(meetings): State<Meetings>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<StatusCode, Error> {
    let owner = request.caller.acting_user()?;
    match meetings.find_recording(owner.clone(), &id).await? {
        Recorded::InRoom(room, hosted) => {
            let discard = OwnedRoomAction::DiscardRecording(hosted.egress);
            meetings.change(&request.caller, &room, discard).await?;
        }
        Recorded::OfStream(_, record) if record.asset.state == AssetState::Uploading => {
            let message = "the recording is not finished; stop it, and wait for a minute";
            return Err(NodeError::new(ErrorCode::NotPermitted, message).into());
        }
        Recorded::OfStream(_, record) => {
            if link_of(&meetings, &id).await?.is_some() {
                let revoke = OwnedRoomCommand::RevokeRecordingLink { owner, recording: id };
                meetings.submit(&revoke).await?;
            }
            meetings.delete_stream_recording(*record).await?;
        }
    }
    Ok(StatusCode::NO_CONTENT)
}

async fn share(
    State(meetings): State<Meetings>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller, LibraryJson<RecordingLinkLimits>>,
) -> Result<Json<RecordingLinkBody>, Error> {
    let owner = request.caller.acting_user()?;
    let origin = link_origin(&request).ok_or(Error::GrantMissing("nodeAdmin"))?;
    let source = meetings.find_recording(owner.clone(), &id).await?.source();

    let present = link_of(&meetings, &id).await?.map(|link| link.limits.into()).unwrap_or_default();
    let wanted = request.body_over(&present)?;
    let has_passed = wanted.expires_at.is_some_and(|end| end <= meetings.context.now());
    if has_passed && wanted.expires_at != present.expires_at {
        return Err(Error::field(
            "expiresAt",
            "the time has passed; revoke the link to end it now",
        ));
    }

    let limits = LinkLimits {
        expires_at: wanted.expires_at.map(LogTime::from),
        needs_account: wanted.accounts_only,
        allows_download: wanted.download,
    };
    let new = RecordingLink { recording: id.clone(), source, owner, link: new_link(), limits };
    let command = OwnedRoomCommand::ShareRecording(new);
    meetings.submit_for(request.caller.provenance(), &command).await?;

    let link = link_of(&meetings, &id).await?.ok_or_else(no_such_recording)?;
    Ok(Json(link_body(&origin, &link)))
}

async fn revoke(
    State(meetings): State<Meetings>,
    PathParameters(recording): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<StatusCode, Error> {
    let owner = request.caller.acting_user()?;
    meetings.submit(&OwnedRoomCommand::RevokeRecordingLink { owner, recording }).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn link_of(meetings: &Meetings, id: &str) -> Result<Option<RecordingLink>, NodeError> {
    let id = id.to_owned();
    meetings.log().read(move |rows| owned_rooms::recording_link(rows, &id)).await
}

fn link_body(origin: &str, link: &RecordingLink) -> RecordingLinkBody {
    let code = link.link.code.to_string();
    RecordingLinkBody { url: format!("{origin}/r/{code}"), code, limits: link.limits.into() }
}
