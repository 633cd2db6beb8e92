//! The endpoints that disconnect and ban. They need `roomRecord` for all rooms, like pulls.

use axum::{
    Json,
    extract::{FromRequest, Request, State},
    http::StatusCode,
};
use live_origin::{StreamRegistry, registry::ViewerInquiry};
use platform_http::{
    ApiState, Error,
    rest::{Endpoints, Operation, PathParameters, admit, object, pairs},
};
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    store::View,
    time::LogTime,
};
use serde::Serialize;
use serde_json::{Map, Value, json};
use state_streams::stream_bans::{self, Ban, StreamBanCommand, Target, Viewer};

use super::{BanTerms, StreamControl};
use crate::{
    inspection::{Inspector, parse_viewer_id},
    request::{check_stream_name, subscriber, unknown},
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
/// The latest end of a ban: the year 9999, in milliseconds since 1970.
const UNTIL_MAX: u64 = 253_402_300_799_999;

/// The endpoints of one node.
pub(crate) fn endpoints(
    api: &ApiState,
    registry: &StreamRegistry,
    inspector: &Inspector,
) -> Endpoints<()> {
    let action = |path, summary| Operation::new(("DELETE", path), None, "", summary);
    let put =
        |path, summary| Operation::new(("PUT", path), Some("StreamBanSpec"), "StreamBan", summary);
    let other = |route, summary| Operation::new(route, None, "StreamBan", summary);
    let of_viewers = |operation| Operation { query: VIEWER_QUERY, ..operation };
    let disconnection = action(VIEWERS, "Disconnects some viewers, or all.");
    let summary = "Lists the bans of streams and viewers.";
    let listing = Operation::new(("GET", BANS), None, "StreamBanList", summary);

    Endpoints::default()
        .route(action(PUBLISHER, "Disconnects a stream's publisher."), disconnect_publisher)
        .route(put(STREAM_BAN, "Ends a stream, and refuses its publishers."), ban::<false>)
        .route(other(("GET", STREAM_BAN), "Reads a stream's ban."), show::<false>)
        .route(other(("DELETE", STREAM_BAN), "Lifts a stream's ban."), lift::<false>)
        .route(
            Operation { query: &["viewer", "address", "id"], ..disconnection },
            disconnect_viewers,
        )
        .route(of_viewers(put(VIEWER_BAN, "Disconnects a viewer, and refuses it.")), ban::<true>)
        .route(of_viewers(other(("GET", VIEWER_BAN), "Reads a viewer's ban.")), show::<true>)
        .route(of_viewers(other(("DELETE", VIEWER_BAN), "Lifts a viewer's ban.")), lift::<true>)
        .route(Operation { query: LIST_QUERY, ..listing }, list)
        .with_schemas(schemas)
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

/// The request of a back end that manages all streams.
struct ControlRequest {
    query: Vec<(String, String)>,
    fields: Map<String, Value>,
}

/// A ban as the API shows it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct StreamBan {
    stream: StreamName,
    #[serde(skip_serializing_if = "Option::is_none")]
    viewer: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<String>,
    reason: String,
    created_at: u64,
    until: u64,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    covers_recordings: bool,
}

#[derive(Serialize)]
struct StreamBanList {
    bans: Vec<StreamBan>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

async fn disconnect_publisher(
    State(ControlApi { control, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ControlRequest,
) -> Result<StatusCode, Error> {
    request.check_body_is_empty()?;
    control.disconnect_publisher(&request.target(stream, false)?.stream).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn disconnect_viewers(
    State(ControlApi { control, inspector, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ControlRequest,
) -> Result<StatusCode, Error> {
    request.check_body_is_empty()?;
    check_stream_name(stream.as_str())?;

    if let Some(id) = request.parameter("id") {
        if request.query.len() > 1 {
            return Err(Error::Malformed("the query may have one viewer, one address or one id"));
        }
        let id =
            parse_viewer_id(id).ok_or_else(|| Error::field("id", "is not that of a viewer"))?;
        disconnect_one(&inspector, stream, id).await?;
        return Ok(StatusCode::NO_CONTENT);
    }

    let command = match request.viewer()? {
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
    request: ControlRequest,
) -> Result<Json<StreamBan>, Error> {
    let target = request.target(stream, IS_FOR_VIEWER)?;
    let terms = request.terms()?;
    if IS_FOR_VIEWER && terms.covers_recordings.is_some() {
        return Err(Error::field("coversRecordings", "a viewer's ban always does"));
    }
    let ban = control.ban_or_amend(target, terms).await?;
    Ok(Json(api.log.read(move |rows| StreamBan::read(rows, ban)).await?))
}

async fn show<const IS_FOR_VIEWER: bool>(
    State(ControlApi { api, control, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ControlRequest,
) -> Result<Json<StreamBan>, Error> {
    let ban = control.find(request.target(stream, IS_FOR_VIEWER)?).await?;
    let ban = ban.ok_or_else(stream_bans::not_banned)?;
    Ok(Json(api.log.read(move |rows| StreamBan::read(rows, ban)).await?))
}

async fn lift<const IS_FOR_VIEWER: bool>(
    State(ControlApi { control, .. }): State<ControlApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ControlRequest,
) -> Result<Json<StreamBan>, Error> {
    request.check_body_is_empty()?;
    Ok(Json(control.lift(request.target(stream, IS_FOR_VIEWER)?).await?.into()))
}

async fn list(
    State(ControlApi { api, .. }): State<ControlApi>,
    request: ControlRequest,
) -> Result<Json<StreamBanList>, Error> {
    request.check_query(LIST_QUERY)?;
    let stream = request.parameter("stream").map(StreamName::from);
    let from = decode_cursor(request.parameter("cursor").unwrap_or_default());
    let from = from.ok_or_else(|| Error::field("cursor", "is not the next of a page"))?;
    let limit = request.parameter("limit").map_or(Some(PAGE_USUAL), |text| text.parse().ok());
    let limit = limit.filter(|limit| (1..=PAGE_MAX).contains(limit));
    let limit = limit.ok_or_else(|| Error::field("limit", format!("must be 1 to {PAGE_MAX}")))?;

    api.log.linearizable().await?;
    let list = api.log.read(move |rows| {
        let page = stream_bans::page(rows, stream.as_ref(), &from, limit + 1);
        let next = page.get(limit).map(|ban| encode_cursor(&ban.target.key()));
        let bans = page.into_iter().take(limit).map(|ban| StreamBan::read(rows, ban)).collect();
        StreamBanList { bans, next }
    });
    Ok(Json(list.await?))
}

impl FromRequest<ControlApi> for ControlRequest {
    type Rejection = Error;

    async fn from_request(request: Request, state: &ControlApi) -> Result<Self, Error> {
        let (parts, fields, _) = object(request).await?;
        admit(&state.api, &parts)?.require_record_all()?;

        let mut query = pairs(parts.uri.query())?;
        query.retain(|(name, _)| name != "access_token");
        Ok(Self { query, fields })
    }
}

impl ControlRequest {
    fn parameter(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(own, _)| own == name).map(|(_, value)| value.as_str())
    }

    /// Unknown parameters are refused: a misspelt selection would disconnect everybody.
    fn check_query(&self, known: &[&str]) -> Result<(), Error> {
        match self.query.iter().find(|(name, _)| !known.contains(&name.as_str())) {
            Some((name, _)) => Err(unknown(name, "there is no such parameter")),
            None => Ok(()),
        }
    }

    /// For the same reason, a selection in the body is refused.
    fn check_body_is_empty(&self) -> Result<(), Error> {
        let first = self.fields.keys().next();
        first.map_or(Ok(()), |name| Err(unknown(name, "this request takes no body")))
    }

    fn target(&self, stream: StreamName, is_for_viewer: bool) -> Result<Target, Error> {
        check_stream_name(stream.as_str())?;
        if !is_for_viewer {
            self.check_query(&[])?;
            return Ok(Target::stream(stream));
        }

        let viewer = self.viewer()?.ok_or(Error::Malformed("the query needs viewer or address"))?;
        Ok(Target { stream, viewer: Some(viewer) })
    }

    /// The viewers that the query selects; `None`: it selects none.
    fn viewer(&self) -> Result<Option<Viewer>, Error> {
        self.check_query(VIEWER_QUERY)?;
        match self.query.as_slice() {
            [] => Ok(None),
            [(name, label)] if name == "viewer" => Ok(Some(Viewer::Label(label.clone()))),
            [(_, address)] => Ok(Some(Viewer::Address(subscriber(address)?.to_string()))),
            _ => Err(Error::Malformed("the query may have one viewer or one address")),
        }
    }

    fn terms(self) -> Result<BanTerms, Error> {
        let mut until = None;
        let mut reason = None;
        let mut covers_recordings = None;
        for (name, value) in self.fields {
            match (name.as_str(), value) {
                ("until" | "reason" | "coversRecordings", Value::Null) => {}
                ("until", value) => {
                    let ms = value.as_u64().or_else(|| value.as_str()?.parse().ok());
                    let wrong = || Error::field("until", "must be milliseconds since 1970");
                    until = Some(LogTime(ms.filter(|ms| *ms <= UNTIL_MAX).ok_or_else(wrong)?));
                }
                ("reason", Value::String(text)) => reason = Some(text),
                ("reason", _) => return Err(Error::field("reason", "must be a text")),
                ("coversRecordings", Value::Bool(covers)) => covers_recordings = Some(covers),
                ("coversRecordings", _) => {
                    return Err(Error::field(&name, "must be true or false"));
                }
                _ => {
                    let cause = "there is no such field beside until, reason and coversRecordings";
                    return Err(unknown(&name, cause));
                }
            }
        }
        Ok(BanTerms { until, reason, covers_recordings })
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

fn schemas() -> Map<String, Value> {
    let text = |description: &str| json!({ "type": "string", "description": description });
    let time = |description: &str| json!({ "type": "integer", "description": description });
    let reason = text("A note of at most 2048 bytes, which clients do not see.");
    let covers_recordings = json!({
        "type": "boolean",
        "description": "For a stream's ban: whether its viewers lose its recorded past too.",
    });

    let spec = json!({
        "until": time("The end, in milliseconds since 1970. The default is in seven days."),
        "reason": reason,
        "coversRecordings": covers_recordings,
    });
    let ban = json!({
        "stream": text("The stream's name."),
        "viewer": text("The label of the viewers who may not play it."),
        "address": text("The IPv4 address or IPv6 network of the viewers who may not play it."),
        "reason": reason,
        "createdAt": time("The beginning, in milliseconds since 1970."),
        "until": time("The end, in milliseconds since 1970."),
        "coversRecordings": covers_recordings,
    });
    let list = json!({
        "bans": { "type": "array", "items": { "$ref": "#/components/schemas/StreamBan" } },
        "next": text("The cursor of the next page, if there is one."),
    });

    let schema = |(name, properties): (&str, Value)| {
        (name.to_owned(), json!({ "type": "object", "properties": properties }))
    };
    [("StreamBanSpec", spec), ("StreamBan", ban), ("StreamBanList", list)]
        .into_iter()
        .map(schema)
        .collect()
}
