//! The endpoints that disconnect and ban. They need `roomRecord` for all rooms, like pulls.

use axum::{
    Json,
    extract::{FromRef, State},
    http::{StatusCode, request::Parts},
};
use cluster_http::{
    ApiState, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
    rest::pairs,
};
use live_origin::{StreamRegistry, registry::ViewerInquiry};
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    store::View,
    time::LogTime,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};
use state_streams::stream_bans::{self, Ban, StreamBanCommand, Target, Viewer};

use super::{BanTerms, StreamControl, UNTIL_LIFTED};
use crate::{
    inspection::{Inspector, parse_viewer_id},
    request::{check_stream_name, optional_fields, subscriber, unknown},
    withholding::withholds_recordings,
};

const PUBLISHER: &str = "/v1/streams/{stream}/publisher";
const STREAM_BAN: &str = "/v1/streams/{stream}/ban";
const VIEWERS: &str = "/v1/streams/{stream}/viewers";
const VIEWER_BAN: &str = "/v1/streams/{stream}/viewers/ban";
const BANS: &str = "/v1/stream-bans";

/// The parameters that select viewers.
const VIEWER_QUERY: &[&str] = &["viewer", "address"];
const LIST_QUERY: &[&str] = &["stream", "cursor", "limit"];
/// Bans in a page, unless `limit` says otherwise, and the most that it may say.
const PAGE_USUAL: usize = 100;
const PAGE_MAX: usize = 1_000;

const DISCONNECT_PUBLISHER: Endpoint<ApiCaller> = Endpoint::delete(
    PUBLISHER,
    ApiCaller::RECORD_ALL,
    "Disconnects a stream's publisher. The response is 404 if the stream has no publisher, and 409 \
     if an egress makes the stream. A pull connects again by itself.",
)
.names_in_path()
.errors(&[ErrorCode::StreamNotFound]);
const BAN_STREAM: Endpoint<ApiCaller> = Endpoint::put(
    STREAM_BAN,
    ApiCaller::RECORD_ALL,
    "Ends a stream, refuses its publishers, and closes its recordings to viewers. A later PUT \
     changes only the fields that it has.",
)
.names_in_path();
const SHOW_STREAM_BAN: Endpoint<ApiCaller> =
    Endpoint::get(STREAM_BAN, ApiCaller::RECORD_ALL, "Reads a stream's ban.").names_in_path();
const LIFT_STREAM_BAN: Endpoint<ApiCaller> =
    Endpoint::delete(STREAM_BAN, ApiCaller::RECORD_ALL, "Lifts a stream's ban.").names_in_path();
const DISCONNECT_VIEWERS: Endpoint<ApiCaller> = Endpoint::delete(
    VIEWERS,
    ApiCaller::RECORD_ALL,
    "Disconnects some viewers, or all. An IPv6 `address` stands for its /64 network. With `id`, \
     the response is 404 if that viewer has gone.",
)
.names_in_path()
.query(&["viewer", "address", "id"])
.errors(&[ErrorCode::NotFound]);
const BAN_VIEWER: Endpoint<ApiCaller> = Endpoint::put(
    VIEWER_BAN,
    ApiCaller::RECORD_ALL,
    "Disconnects a viewer, and refuses it. A later PUT changes only the fields that it has.",
)
.names_in_path()
.query(VIEWER_QUERY);
const SHOW_VIEWER_BAN: Endpoint<ApiCaller> =
    Endpoint::get(VIEWER_BAN, ApiCaller::RECORD_ALL, "Reads a viewer's ban.")
        .names_in_path()
        .query(VIEWER_QUERY);
const LIFT_VIEWER_BAN: Endpoint<ApiCaller> =
    Endpoint::delete(VIEWER_BAN, ApiCaller::RECORD_ALL, "Lifts a viewer's ban.")
        .names_in_path()
        .query(VIEWER_QUERY);
const LIST: Endpoint<ApiCaller> = Endpoint::get(
    BANS,
    ApiCaller::RECORD_ALL,
    "Lists the bans of streams and viewers. `stream` narrows the list to one stream. A page has \
     100 bans, or up to 1000 with `limit`. Send `next` as `cursor` for the next page.",
)
.names_in_handler()
.query(LIST_QUERY);

/// The endpoints of one node.
pub(crate) fn endpoints(
    api: &ApiState,
    registry: &StreamRegistry,
    inspector: &Inspector,
) -> Endpoints<()> {
    Endpoints::default()
        .serve(DISCONNECT_PUBLISHER, disconnect_publisher)
        .serve(BAN_STREAM, ban::<false>)
        .serve(SHOW_STREAM_BAN, show::<false>)
        .serve(LIFT_STREAM_BAN, lift::<false>)
        .serve(DISCONNECT_VIEWERS, disconnect_viewers)
        .serve(BAN_VIEWER, ban::<true>)
        .serve(SHOW_VIEWER_BAN, show::<true>)
        .serve(LIFT_VIEWER_BAN, lift::<true>)
        .serve(LIST, list)
        .with_state(ControlApi {
            api: api.clone(),
            control: StreamControl::new(&api.log, registry),
            inspector: inspector.clone(),
        })
}

#[derive(Clone)]
struct ControlApi {
    api: ApiState,
    control: StreamControl,
    inspector: Inspector,
}

impl FromRef<ControlApi> for ApiState {
    fn from_ref(state: &ControlApi) -> Self {
        state.api.clone()
    }
}

/// The parameters of a request, of which none is ignored.
struct StrictQuery(Vec<(String, String)>);

/// The terms of a ban.
#[derive(Default, JsonSchema)]
#[schemars(rename_all = "camelCase", transform = optional_fields)]
struct StreamBanSpec {
    /// The end, in milliseconds since 1970. Without it, the ban lasts until it is lifted.
    until: Option<u64>,
    /// A note of at most 2048 bytes, which clients do not see.
    reason: Option<String>,
    /// For a stream's ban: whether its viewers lose its recordings too, by time shift and in the
    /// library. The default is true.
    covers_recordings: Option<bool>,
}

/// A ban of a stream, or of some of its viewers.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = optional_fields)]
struct StreamBan {
    /// The stream's name.
    #[schemars(with = "String")]
    stream: StreamName,
    /// The label of the viewers who may not play it.
    #[serde(skip_serializing_if = "Option::is_none")]
    viewer: Option<String>,
    /// The IPv4 address or IPv6 network of the viewers who may not play it.
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<String>,
    /// A note of at most 2048 bytes, which clients do not see.
    reason: String,
    /// The beginning, in milliseconds since 1970.
    created_at: u64,
    /// The end, in milliseconds since 1970. It is in the year 9999 if the ban lasts until it is
    /// lifted.
    until: u64,
    /// For a stream's ban: whether its viewers lose its recorded past too.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    covers_recordings: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(transform = optional_fields)]
struct StreamBanList {
    bans: Vec<StreamBan>,
    /// The cursor of the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

async fn disconnect_publisher(
    State(ControlApi { control, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller>,
) -> Result<StatusCode, Error> {
    let query = StrictQuery::of(&request.parts)?;
    check_body_is_empty(&request.fields)?;
    control.disconnect_publisher(&query.target(stream, false)?.stream).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn disconnect_viewers(
    State(ControlApi { control, inspector, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller>,
) -> Result<StatusCode, Error> {
    let query = StrictQuery::of(&request.parts)?;
    check_body_is_empty(&request.fields)?;
    check_stream_name(stream.as_str())?;

    if let Some(id) = query.parameter("id") {
        if query.0.len() > 1 {
            return Err(Error::Malformed("the query may have one viewer, one address or one id"));
        }
        let id =
            parse_viewer_id(id).ok_or_else(|| Error::field("id", "is not that of a viewer"))?;
        disconnect_one(&inspector, stream, id).await?;
        return Ok(StatusCode::NO_CONTENT);
    }

    let command = match query.viewer()? {
        None => StreamBanCommand::DisconnectAudience(stream),
        viewer => StreamBanCommand::Disconnect(Target { stream, viewer }),
    };
    control.submit(&command).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// One connection is at one server, so it needs no entry in the log.
async fn disconnect_one(
    inspector: &Inspector,
    stream: StreamName,
    id: u64,
) -> Result<(), NodeError> {
    let answers = inspector.inquire(&ViewerInquiry::Disconnect { stream, id }).await;
    let mut answers = answers.iter().map(|(_, answer)| answer.as_ref());

    if answers.clone().flatten().any(|answer| !answer.viewers.is_empty()) {
        Ok(())
    } else if answers.all(|answer| answer.is_some_and(|answer| answer.is_complete)) {
        Err(NodeError::new(ErrorCode::NotFound, "the stream has no such viewer"))
    } else {
        let message = "a node or an edge that may have the viewer does not answer";
        Err(NodeError::new(ErrorCode::OutcomeUnknown, message))
    }
}

async fn ban<const IS_FOR_VIEWER: bool>(
    State(ControlApi { api, control, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller, Json<StreamBanSpec>>,
) -> Result<Json<StreamBan>, Error> {
    let target = StrictQuery::of(&request.parts)?.target(stream, IS_FOR_VIEWER)?;
    let StreamBanSpec { until, reason, covers_recordings } = StreamBanSpec::read(request.fields)?;
    if IS_FOR_VIEWER && covers_recordings.is_some() {
        return Err(Error::field("coversRecordings", "a viewer's ban always does"));
    }
    let terms = BanTerms { until: until.map(LogTime), reason, covers_recordings };
    let ban = control.ban_or_amend(target, terms).await?;
    Ok(Json(api.log.read(move |rows| StreamBan::read(rows, ban)).await?))
}

async fn show<const IS_FOR_VIEWER: bool>(
    State(ControlApi { api, control, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller>,
) -> Result<Json<StreamBan>, Error> {
    let query = StrictQuery::of(&request.parts)?;
    let ban = control.find(query.target(stream, IS_FOR_VIEWER)?).await?;
    let ban = ban.ok_or_else(stream_bans::not_banned)?;
    Ok(Json(api.log.read(move |rows| StreamBan::read(rows, ban)).await?))
}

async fn lift<const IS_FOR_VIEWER: bool>(
    State(ControlApi { control, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller>,
) -> Result<Json<StreamBan>, Error> {
    let query = StrictQuery::of(&request.parts)?;
    check_body_is_empty(&request.fields)?;
    Ok(Json(control.lift(query.target(stream, IS_FOR_VIEWER)?).await?.into()))
}

async fn list(
    State(ControlApi { api, .. }): State<ControlApi>,
    request: ApiRequest<ApiCaller>,
) -> Result<Json<StreamBanList>, Error> {
    let query = StrictQuery::of(&request.parts)?;
    query.check(LIST_QUERY)?;
    let stream = query.parameter("stream").map(StreamName::from);
    let from = decode_cursor(query.parameter("cursor").unwrap_or_default());
    let from = from.ok_or_else(|| Error::field("cursor", "is not the next of a page"))?;
    let limit = query.parameter("limit").map_or(Some(PAGE_USUAL), |text| text.parse().ok());
    let limit = limit.filter(|limit| (1..=PAGE_MAX).contains(limit));
    let limit = limit.ok_or_else(|| Error::field("limit", format!("must be 1 to {PAGE_MAX}")))?;

    let reach = request.caller.reach();
    stream.iter().try_for_each(|stream| reach.require(stream.as_str()))?;

    api.log.linearizable().await?;
    let list = api.log.read(move |rows| {
        let page = match &stream {
            Some(_) => stream_bans::page(rows, stream.as_ref(), &from, limit + 1),
            None => stream_bans::page_with_prefix(rows, &reach.prefix(), &from, limit + 1),
        };
        let next = page.get(limit).map(|ban| encode_cursor(&ban.target.key()));
        let bans = page.into_iter().take(limit).map(|ban| StreamBan::read(rows, ban)).collect();
        StreamBanList { bans, next }
    });
    Ok(Json(list.await?))
}

impl StrictQuery {
    fn of(parts: &Parts) -> Result<Self, Error> {
        let mut query = pairs(parts.uri.query())?;
        query.retain(|(name, _)| name != "access_token");
        Ok(Self(query))
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(own, _)| own == name).map(|(_, value)| value.as_str())
    }

    /// Unknown parameters are refused: a misspelt selection would disconnect everybody.
    fn check(&self, known: &[&str]) -> Result<(), Error> {
        match self.0.iter().find(|(name, _)| !known.contains(&name.as_str())) {
            Some((name, _)) => Err(unknown(name, "there is no such parameter")),
            None => Ok(()),
        }
    }

    fn target(&self, stream: StreamName, is_for_viewer: bool) -> Result<Target, Error> {
        check_stream_name(stream.as_str())?;
        if !is_for_viewer {
            self.check(&[])?;
            return Ok(Target::stream(stream));
        }

        let viewer = self.viewer()?.ok_or(Error::Malformed("the query needs viewer or address"))?;
        Ok(Target { stream, viewer: Some(viewer) })
    }

    /// The viewers that the query selects; `None`: it selects none.
    fn viewer(&self) -> Result<Option<Viewer>, Error> {
        self.check(VIEWER_QUERY)?;
        match self.0.as_slice() {
            [] => Ok(None),
            [(name, label)] if name == "viewer" => Ok(Some(Viewer::Label(label.clone()))),
            [(_, address)] => Ok(Some(Viewer::Address(subscriber(address)?.to_string()))),
            _ => Err(Error::Malformed("the query may have one viewer or one address")),
        }
    }
}

/// A selection in the body is refused, like a misspelt one in the query.
fn check_body_is_empty(fields: &Map<String, Value>) -> Result<(), Error> {
    let first = fields.keys().next();
    first.map_or(Ok(()), |name| Err(unknown(name, "this request takes no body")))
}

impl StreamBanSpec {
    fn read(fields: Map<String, Value>) -> Result<Self, Error> {
        let mut spec = Self::default();
        for (name, value) in fields {
            match (name.as_str(), value) {
                ("until" | "reason" | "coversRecordings", Value::Null) => {}
                ("until", value) => {
                    let ms = value.as_u64().or_else(|| value.as_str()?.parse().ok());
                    let wrong = || Error::field("until", "must be milliseconds since 1970");
                    spec.until = Some(ms.filter(|ms| *ms <= UNTIL_LIFTED.0).ok_or_else(wrong)?);
                }
                ("reason", Value::String(text)) => spec.reason = Some(text),
                ("reason", _) => return Err(Error::field("reason", "must be a text")),
                ("coversRecordings", Value::Bool(covers)) => spec.covers_recordings = Some(covers),
                ("coversRecordings", _) => {
                    return Err(Error::field(&name, "must be true or false"));
                }
                _ => {
                    let cause = "there is no such field beside until, reason and coversRecordings";
                    return Err(unknown(&name, cause));
                }
            }
        }
        Ok(spec)
    }
}

impl StreamBan {
    /// A ban that is in force.
    fn read(rows: &dyn View, ban: Ban) -> Self {
        let Target { stream, viewer } = &ban.target;
        let covers_recordings = viewer.is_none() && withholds_recordings(rows, stream.clone());
        Self { covers_recordings, ..Self::from(ban) }
    }
}

impl From<Ban> for StreamBan {
    fn from(Ban { target, reason, created_at, until }: Ban) -> Self {
        let (viewer, address) = match target.viewer {
            Some(Viewer::Label(label)) => (Some(label), None),
            Some(Viewer::Address(address)) => (None, Some(address)),
            None => (None, None),
        };
        Self {
            stream: target.stream,
            viewer,
            address,
            reason,
            created_at: created_at.0,
            until: until.0,
            covers_recordings: false,
        }
    }
}

fn encode_cursor(key: &[u8]) -> String {
    key.iter()
        .flat_map(|byte| [byte >> 4, byte & 0xf])
        .filter_map(|digit| char::from_digit(digit.into(), 16))
        .collect()
}

fn decode_cursor(text: &str) -> Option<Vec<u8>> {
    let byte = |at| u8::from_str_radix(text.get(at..at + 2)?, 16).ok();
    (0..text.len()).step_by(2).map(byte).collect()
}
