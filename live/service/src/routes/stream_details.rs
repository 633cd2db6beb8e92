//! Endpoints of the details of live streams: `/v1/streams/{stream}/details`.

use axum::{
    extract::State,
    http::{header, request::Parts},
};
use cluster_http::{
    Caller, Error,
    endpoint::{
        Anonymous, ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Reply, Right,
        Unread, path_parameter,
    },
    rate_limit::network_of,
    rest::query_of,
};
use live_core::url_signing::is_name;
use platform_http::protojson::{ProtoJson, pb};
use proto::{error::ErrorCode, id::StreamName, store::View, time::LogTime};
use reqwest::Url;
use state_streams::{
    stream_details::{self, StreamDetails, StreamDetailsCommand, StreamDetailsDomain},
    stream_sessions::{self, Session},
};
use tokio::time::Instant;

use crate::{
    routes::{LiveApi, api::viewing::Viewer, audience::AudienceState, viewer_tokens as tokens},
    stream_api::StreamClient,
};

const DETAILS: &str = "/v1/streams/{stream}/details";
/// Streams in a page of the list.
const PAGE_STREAMS: usize = 200;

/// See [`require_host`].
pub(crate) const HOST: Right<ApiCaller> = Right::new(
    "roomRecord for all rooms, or roomAdmin for the room stoa.stream.NAME",
    |caller, parts| require_host(caller, &StreamName::from(path_parameter(parts, "stream")?)),
);

const SHOW: Endpoint<Anonymous> = Endpoint::get(
    DETAILS,
    Anonymous::proof_in_handler("what playing the stream needs, such as its signed URL"),
    "Returns a stream's title, times and number of viewers to a client that may play it.",
)
.names_in_path()
.query(&["txSecret", "txTime"])
.errors(&[ErrorCode::StreamDenied]);
const PUT: Endpoint<ApiCaller> =
    Endpoint::put(DETAILS, HOST, "Writes a stream's details; absent fields are unchanged.")
        .names_in_path()
        .errors(&[ErrorCode::FieldLength, ErrorCode::TooMany]);
const REMOVE: Endpoint<ApiCaller> = Endpoint::delete(
    DETAILS,
    HOST,
    "Removes a stream's details with its chat, poster and reminders.",
)
.names_in_path();
const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/stream-details",
    ApiCaller::RECORD_ALL,
    "Lists the details of streams. A page has 200 streams.",
)
.names_in_handler()
.query(&["cursor"]);

pub(super) fn endpoints(endpoints: Endpoints<AudienceState>) -> Endpoints<AudienceState> {
    endpoints.serve(SHOW, show).serve(PUT, put).serve(REMOVE, remove).serve(LIST, list)
}

impl LiveApi {
    /// The title of a stream, which may be empty, for a client that may play it.
    pub(crate) async fn title_for_viewer(
        &self,
        stream: &StreamName,
        request: &Parts,
    ) -> Result<String, Error> {
        let name = self.admit_to_details(stream, request).await?.viewing.stream;
        let details = self.log.read(move |rows| stream_details::details(rows, name.as_str()));
        Ok(details.await?.map(|details| details.title).unwrap_or_default())
    }

    async fn admit_to_details(
        &self,
        stream: &StreamName,
        request: &Parts,
    ) -> Result<Viewer, Error> {
        let client = StreamClient::of(request);
        let limit = self.limiter.limits.get().rest_user_per_second;
        let bucket = format!("card {}", network_of(client.address));
        self.rest_limiter.second(Instant::now(), bucket, limit)?;
        self.admit_viewer(stream, &client).await
    }
}

/// Pages poll it, so it shows what this node has applied, without asking the leader.
async fn show(
    State(AudienceState { api, chats }): State<AudienceState>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Reply<ProtoJson<pb::StreamCard>>, Error> {
    let viewer = api.admit_to_details(&stream, &request.parts).await?;

    let name = viewer.viewing.stream.clone();
    let rows = api.log.read(move |rows| {
        (
            spec_of(rows, name.as_str()),
            stream_details::poster(rows, name.as_str()),
            stream_sessions::session(rows, name.as_str()),
        )
    });
    let (spec, poster, session) = rows.await?;

    let has_details = spec.is_some();
    let mut shown = describe(&api, &viewer, spec.unwrap_or_default(), session.as_ref());
    shown.poster = poster.unwrap_or_default();
    shown.chat &= chats.rooms_have_chat();
    if has_details && !shown.live {
        let room = stream_details::room_of(&stream);
        let token = tokens::reminder_token(&room, api.clock.now().as_secs());
        let token = api.bind_to_viewer(token, &viewer).ok();
        let key = api.signer_across_owners(&room, &viewer);
        // Where no key may sign for viewers, the page offers no reminder.
        let signed = token.and_then(|token| api.keys.sign(key.as_deref(), &token).ok());
        shown.reminder_token = signed.unwrap_or_default();
    }
    Ok(Reply::new(ProtoJson(shown)).with([(header::CACHE_CONTROL, "no-store")]))
}

fn describe(
    api: &LiveApi,
    viewer: &Viewer,
    spec: pb::StreamCardSpec,
    session: Option<&Session>,
) -> pb::StreamCard {
    let stream = &viewer.viewing.stream;
    let is_call = viewer.broadcast.is_some();
    let ended = session.filter(|session| session.end_reason().is_some());
    let origin = api.config.origin.as_ref();
    let viewers = origin.map_or([0; 4], |origin| origin.cluster_viewers(stream));

    pb::StreamCard {
        title: spec.title,
        description: spec.description,
        starts_at: spec.starts_at,
        chat: spec.chat || is_call,
        call: is_call,
        room: viewer.shown_chat.to_string(),
        live: session.is_some() && ended.is_none(),
        started_at: session.map_or(0, |session| session.started_at.0),
        ended_at: ended.and_then(Session::stopped_at).map_or(0, |at| at.0),
        viewers: viewers.into_iter().fold(0, u32::saturating_add),
        reminder_token: String::new(),
        gift_url: spec.gift_url,
        poster: String::new(),
    }
}

async fn put(
    State(AudienceState { api, chats }): State<AudienceState>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::StreamCardSpec>>,
) -> Result<ProtoJson<pb::StreamCardSpec>, Error> {
    api.log.linearizable().await?;
    api.log.require_active(stream.as_str())?;
    let name = stream.clone();
    let present = api.log.read(move |rows| spec_of(rows, name.as_str())).await?.unwrap_or_default();
    let pb::StreamCardSpec { title, description, starts_at, chat, gift_url } =
        request.body_over(&present)?;
    let gift_url = checked_gift_url(&gift_url)?;

    let room = stream_details::room_of(&stream);
    let starts_at = (starts_at > 0).then_some(LogTime(starts_at));
    let details = StreamDetails { stream, title, description, starts_at, has_chat: chat };
    let command = if gift_url == present.gift_url {
        StreamDetailsCommand::Put(details.clone())
    } else {
        StreamDetailsCommand::PutWithGiftUrl {
            details: details.clone(),
            gift_url: gift_url.clone(),
        }
    };
    api.submit::<StreamDetailsDomain>(&command).await?;

    if !chat {
        chats.end(&room).await?;
    }
    Ok(ProtoJson(to_wire(details, gift_url)))
}

/// The URL as a browser reads it. Viewers pay there, so it must be https, and must have no user
/// name that could pass for its host.
fn checked_gift_url(text: &str) -> Result<String, Error> {
    if text.trim().is_empty() {
        return Ok(String::new());
    }
    let is_safe = |url: &Url| {
        url.scheme() == "https" && url.username().is_empty() && url.password().is_none()
    };
    let url = Url::parse(text).ok().filter(is_safe);
    let wrong = || Error::field("giftUrl", "an https URL without a user name is expected");
    url.map(String::from).ok_or_else(wrong)
}

async fn remove(
    State(AudienceState { api, chats }): State<AudienceState>,
    PathParameters(stream): PathParameters<StreamName>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let room = stream_details::room_of(&stream);
    api.submit::<StreamDetailsDomain>(&StreamDetailsCommand::Remove(stream)).await?;
    chats.end(&room).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn list(
    State(api): State<LiveApi>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::StreamCards>, Error> {
    let cursor = query_of(request.parts.uri.query(), &["cursor"])?.pop();
    let from = cursor.map(|(_, from)| from).unwrap_or_default();
    let prefix = request.caller.reach().prefix();

    api.log.linearizable().await?;
    let cards = api.log.read(move |rows| {
        let page = stream_details::page(rows, &prefix, &from, PAGE_STREAMS + 1);
        let next = page.get(PAGE_STREAMS).map(|details| details.stream.to_string());
        let entry = |details: StreamDetails| (details.stream.to_string(), completed(rows, details));
        let cards = page.into_iter().take(PAGE_STREAMS).map(entry).collect();
        pb::StreamCards { cards, next: next.unwrap_or_default() }
    });
    Ok(ProtoJson(cards.await?))
}

/// Admits a back end and the hosts of this stream, if a stream can have the name.
fn require_host(caller: &Caller, stream: &StreamName) -> Result<(), Error> {
    let as_host = |_| caller.require_room_admin(&stream_details::room_of(stream));
    caller.require_record_all().or_else(as_host)?;

    let wrong = Error::Malformed("a stream's name has 1 to 128 letters, digits, _, - and .");
    is_name(stream.as_str()).then_some(()).ok_or(wrong)
}

fn spec_of(rows: &dyn View, stream: &str) -> Option<pb::StreamCardSpec> {
    stream_details::details(rows, stream).map(|details| completed(rows, details))
}

fn completed(rows: &dyn View, details: StreamDetails) -> pb::StreamCardSpec {
    let gift_url = stream_details::gift_url(rows, details.stream.as_str());
    to_wire(details, gift_url.unwrap_or_default())
}

fn to_wire(
    StreamDetails { title, description, starts_at, has_chat, .. }: StreamDetails,
    gift_url: String,
) -> pb::StreamCardSpec {
    let starts_at = starts_at.map_or(0, |at| at.0);
    pb::StreamCardSpec { title, description, starts_at, chat: has_chat, gift_url }
}
