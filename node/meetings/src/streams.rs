//! The routes by which an account makes and changes its streams, and a back end lists and deletes
//! them.

use axum::{
    Json,
    extract::State,
    http::{StatusCode, header, uri::Authority},
};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters, Right},
    idempotency,
};
use im_server::rest::ChatCaller;
use media_library::api::LibraryJson;
use media_model::unit::Timestamp;
use platform_auth::stream_keys;
use proto::{error::ErrorCode, id::StreamName, ingress::StreamKey, store::View};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_calls::owned_rooms::{
    self, LinkCode, NewStream, OwnedRoomCommand, OwnedStream, OwnedStreamAction,
    OwnedStreamCommand, OwnerPolicy, STREAMS_OF_ACCOUNT_MAX, SecretLink, no_such_stream,
};
use state_streams::{
    stream_details::{
        self, StreamDetails, StreamDetailsCommand, StreamDetailsDomain, TITLE_BYTES_MAX,
    },
    stream_sessions,
};
use tokio::time::Instant;

use crate::{
    Meetings,
    rooms::{CREATIONS_PER_MINUTE_MAX, link_origin, one_line},
};

/// The streams on one page of a back end's list.
const PAGE_STREAMS: usize = 100;

const ALL: &str = "/v1/owned-streams";
const ONE: &str = "/v1/owned-streams/{stream}";

const OWNER: Right<ChatCaller> = ChatCaller::USER.and_in_handler("to own the stream");
pub(crate) const OWNER_OR_BACKEND: Right<ChatCaller> =
    ChatCaller::TOKEN.and_in_handler("for a user to own the stream");

const LIST: Endpoint<ChatCaller> = Endpoint::get(
    ALL,
    ChatCaller::TOKEN,
    "Lists a user's streams, the newest first, or for a back end those of all accounts.",
)
.names_in_handler()
.query(&["as", "after"]);
const CREATE: Endpoint<ChatCaller> = Endpoint::post(
    ALL,
    ChatCaller::USER,
    "Makes a stream with a key for its encoder and a short link for its viewers.",
)
.names_in_handler()
.query(&["as"])
.idempotency_key()
.errors(&[ErrorCode::ChatNotPermitted, ErrorCode::FieldLength, ErrorCode::TooMany]);
const SHOW: Endpoint<ChatCaller> = Endpoint::get(ONE, OWNER_OR_BACKEND, "Returns an owned stream.")
    .names_in_path()
    .query(&["as"])
    .errors(&[ErrorCode::NotFound]);
const EDIT: Endpoint<ChatCaller> = Endpoint::patch(
    ONE,
    OWNER,
    "Changes a stream's title, or whether it is recorded, also while it is live.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::NotFound, ErrorCode::FieldLength]);
const DELETE: Endpoint<ChatCaller> = Endpoint::delete(
    ONE,
    OWNER_OR_BACKEND,
    "Ends a stream's broadcast, and deletes the stream with its key, its link and its recordings.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::NotFound]);
const REPLACE_KEY: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/owned-streams/{stream}/key",
    OWNER,
    "Gives a stream a new key. The old one ends, with a running broadcast.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::NotFound]);
const REPLACE_LINK: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/owned-streams/{stream}/link",
    OWNER,
    "Gives a stream a new short link. The old one ends, and its viewers are disconnected.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::NotFound]);

/// What an owner says of a stream.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct OwnedStreamSpec {
    /// Up to 100 characters. A new stream needs one.
    title: Option<String>,
    /// Whether it is recorded whenever it is live. A new stream is not, unless this says so.
    record: Option<bool>,
}

/// A stream that an account owns. Only the owner gets its key and its link, and a back end that
/// acts as the owner. Either is absent once it has ended with the API key or operator that made it.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "OwnedStream")]
struct OwnedStreamBody {
    /// Its name in the other APIs.
    stream: String,
    /// The account.
    owner: String,
    title: String,
    /// Whether it is recorded whenever it is live.
    record: bool,
    /// The encoder's server, unless RTMP is off.
    #[serde(skip_serializing_if = "Option::is_none")]
    server: Option<String>,
    /// The encoder's stream key. It is also absent, but still works, after the API key that
    /// encrypted it was removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    stream_key: Option<String>,
    /// The code of its short link.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
    /// The short link, at the address that the request was sent to.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
    created_at: Timestamp,
    /// The owner is disabled or may own no streams, so its key and its link do not work.
    suspended: bool,
    /// Whether an encoder sends it just now.
    live: bool,
    /// Its viewers on all nodes.
    viewers: u32,
}

/// Owned streams.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct OwnedStreamList {
    streams: Vec<OwnedStreamBody>,
    /// Whether the user may own streams; false in the list of all accounts.
    may_own: bool,
    /// How many streams an account may own.
    streams_max: usize,
    /// The `after` of the next page of the list of all accounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// A stream, with what other rows say of it.
struct StreamStatus {
    own: OwnedStream,
    is_suspended: bool,
    is_live: bool,
}

/// Where a caller who may have keys and links reaches this node.
struct OwnAddresses {
    origin: String,
    rtmp_server: Option<String>,
}

impl StreamStatus {
    fn read(rows: &dyn View, policy: OwnerPolicy, own: OwnedStream) -> Self {
        let session = stream_sessions::session(rows, own.stream.as_str());
        Self {
            is_suspended: !owned_rooms::may_own(rows, policy, &own.owner),
            is_live: session.is_some_and(|session| session.end_reason().is_none()),
            own,
        }
    }
}

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(CREATE, create)
        .serve(SHOW, show)
        .serve(EDIT, edit)
        .serve(DELETE, delete)
        .serve(REPLACE_KEY, replace_key)
        .serve(REPLACE_LINK, replace_link)
}

/// A link that nobody has seen.
pub(crate) fn new_link() -> SecretLink {
    SecretLink { code: LinkCode::from_random(rand::random()), secret: rand::random() }
}

async fn list(
    State(meetings): State<Meetings>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedStreamList>, Error> {
    let after = request.query()?.remove("after").unwrap_or_default();
    let user = request.caller.user.clone();
    let prefix = request.caller.reach.prefix();
    let policy = meetings.owner_policy();
    let found = meetings.log().read(move |rows| {
        let may_own = user.as_ref().is_some_and(|user| owned_rooms::may_own(rows, policy, user));
        let streams = match &user {
            Some(user) => owned_rooms::streams_of_owner(rows, user),
            None => owned_rooms::streams(rows, &prefix, &after, PAGE_STREAMS),
        };
        let statuses = streams.into_iter().map(|own| StreamStatus::read(rows, policy, own));
        (statuses.collect::<Vec<_>>(), may_own)
    });
    let (streams, may_own) = found.await?;

    let next = streams.get(PAGE_STREAMS - 1).map(|last| last.own.stream.to_string());
    let addresses = own_addresses(&meetings, &request);
    let body = |status| describe(&meetings, status, addresses.as_ref());
    let streams = streams.into_iter().map(body).collect();
    Ok(Json(OwnedStreamList { streams, may_own, streams_max: STREAMS_OF_ACCOUNT_MAX, next }))
}

async fn create(
    State(meetings): State<Meetings>,
    request: ApiRequest<ChatCaller, LibraryJson<OwnedStreamSpec>>,
) -> Result<Json<OwnedStreamBody>, Error> {
    let owner = request.caller.acting_user()?;
    let OwnedStreamSpec { title, record } = request.body()?;
    let bucket = format!("new streams of {owner}");
    meetings.context.api.rest_limiter.minute(Instant::now(), bucket, CREATIONS_PER_MINUTE_MAX)?;

    // The stream is found by this afterwards, so a request without a key gets a random one.
    let key = request.caller.idempotency_key(&request.parts)?;
    let digest = Some(key.map_or_else(rand::random, |key| idempotency::name(&[b"stream", &key])));
    meetings.publish_policy().await?;
    let new = NewStream {
        owner: owner.clone(),
        name_bits: rand::random(),
        title: one_line(&title.unwrap_or_default()),
        key: new_key(&meetings)?,
        link: new_link(),
        is_recorded: record.unwrap_or(false),
        request: digest,
    };
    let command = OwnedRoomCommand::Stream(OwnedStreamCommand::Create(new));
    meetings.submit_for(request.caller.provenance(), &command).await?;

    let own = meetings.log().read(move |rows| owned_rooms::streams_of_owner(rows, &owner)).await?;
    let made = own.into_iter().find(|own| own.request == digest).ok_or_else(no_such_stream)?;
    meetings.load_streams(Some(vec![made.stream.clone()])).await?;
    publish_title(&meetings, &made.stream).await?;
    answer(&meetings, &request.caller, made.stream, own_addresses(&meetings, &request)).await
}

async fn show(
    State(meetings): State<Meetings>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedStreamBody>, Error> {
    answer(&meetings, &request.caller, stream, own_addresses(&meetings, &request)).await
}

async fn edit(
    State(meetings): State<Meetings>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ChatCaller, LibraryJson<OwnedStreamSpec>>,
) -> Result<Json<OwnedStreamBody>, Error> {
    let OwnedStreamSpec { title, record } = request.body()?;
    let title = title.as_deref().map(one_line);
    let action = OwnedStreamAction::Edit { title, is_recorded: record };
    change(&meetings, &request.caller, &stream, action).await?;

    publish_title(&meetings, &stream).await?;
    answer(&meetings, &request.caller, stream, own_addresses(&meetings, &request)).await
}

async fn delete(
    State(meetings): State<Meetings>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ChatCaller>,
) -> Result<StatusCode, Error> {
    change(&meetings, &request.caller, &stream, OwnedStreamAction::Delete).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn replace_key(
    State(meetings): State<Meetings>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedStreamBody>, Error> {
    let action = OwnedStreamAction::ReplaceKey(new_key(&meetings)?);
    change(&meetings, &request.caller, &stream, action).await?;
    answer(&meetings, &request.caller, stream, own_addresses(&meetings, &request)).await
}

async fn replace_link(
    State(meetings): State<Meetings>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedStreamBody>, Error> {
    change(&meetings, &request.caller, &stream, OwnedStreamAction::ReplaceLink(new_link())).await?;
    answer(&meetings, &request.caller, stream, own_addresses(&meetings, &request)).await
}

/// Changes a stream in the name of the caller's user. It holds at this node on return.
pub(crate) async fn change(
    meetings: &Meetings,
    caller: &ChatCaller,
    stream: &StreamName,
    action: OwnedStreamAction,
) -> Result<(), Error> {
    let user = caller.user.clone();
    let command = OwnedStreamCommand::Change { stream: stream.clone(), user, action };
    meetings.submit_for(caller.provenance(), &OwnedRoomCommand::Stream(command)).await?;
    Ok(meetings.load_streams(Some(vec![stream.clone()])).await?)
}

/// Copies a stream's title into its details, where the watch page, the console and the library read
/// it.
async fn publish_title(meetings: &Meetings, stream: &StreamName) -> Result<(), Error> {
    let name = stream.clone();
    let changed = meetings.log().read(move |rows| {
        let mut title = owned_rooms::stream(rows, name.as_str())?.title;
        title.truncate(title.floor_char_boundary(TITLE_BYTES_MAX));
        match stream_details::details(rows, name.as_str()) {
            Some(present) if present.title == title => None,
            Some(present) => Some(StreamDetails { title, ..present }),
            None => {
                // The stream works without details, if back ends have used them all up.
                stream_details::check_fits(rows, name.as_str()).ok()?;
                Some(StreamDetails {
                    stream: name,
                    title,
                    description: String::new(),
                    starts_at: None,
                    has_chat: false,
                })
            }
        }
    });

    if let Some(details) = changed.await? {
        let put = StreamDetailsCommand::Put(details);
        meetings.context.api.submit::<StreamDetailsDomain>(&put).await?;
    }
    Ok(())
}

/// A random key, as it is stored.
pub(crate) fn new_key(meetings: &Meetings) -> Result<StreamKey, Error> {
    let key = StreamKey(format!("{:032x}", rand::random::<u128>()));
    stream_keys::seal_key(&meetings.context.keys, "", &key).ok_or(Error::Internal)
}

fn own_addresses<B>(
    meetings: &Meetings,
    request: &ApiRequest<ChatCaller, B>,
) -> Option<OwnAddresses> {
    let host = request.parts.headers.get(header::HOST);
    let authority = host.and_then(|host| Authority::try_from(host.as_bytes()).ok());
    let host = authority.as_ref().map_or("localhost", Authority::host);
    let rtmp_server = meetings.rtmp_port.map(|port| format!("rtmp://{host}:{port}/live"));
    Some(OwnAddresses { origin: link_origin(request)?, rtmp_server })
}

async fn answer(
    meetings: &Meetings,
    caller: &ChatCaller,
    stream: StreamName,
    addresses: Option<OwnAddresses>,
) -> Result<Json<OwnedStreamBody>, Error> {
    let user = caller.user.clone();
    let policy = meetings.owner_policy();
    let found = meetings.log().read(move |rows| {
        let own = owned_rooms::stream(rows, stream.as_str())?;
        user.is_none_or(|user| user == own.owner).then(|| StreamStatus::read(rows, policy, own))
    });
    let status = found.await?.ok_or_else(no_such_stream)?;
    Ok(Json(describe(meetings, status, addresses.as_ref())))
}

fn describe(
    meetings: &Meetings,
    StreamStatus { own, is_suspended, is_live }: StreamStatus,
    addresses: Option<&OwnAddresses>,
) -> OwnedStreamBody {
    let key = addresses.and(own.key.as_ref());
    let link = addresses.zip(own.link);
    let viewers = meetings.registry.cluster_viewers(own.stream.as_str()).0;

    OwnedStreamBody {
        stream: own.stream.to_string(),
        owner: own.owner.to_string(),
        record: own.is_recorded,
        server: addresses.and_then(|addresses| addresses.rtmp_server.clone()),
        stream_key: key.and_then(|key| stream_keys::open_key(&meetings.context.keys, key)),
        code: link.map(|(_, link)| link.code.to_string()),
        url: link.map(|(addresses, link)| format!("{}/s/{}", addresses.origin, link.code)),
        created_at: own.created_at.into(),
        suspended: is_suspended,
        live: is_live,
        viewers: viewers.into_iter().fold(0, u32::saturating_add),
        title: own.title,
    }
}
