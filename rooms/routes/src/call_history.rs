//! Endpoints of the history of calls: `/v1/history/calls`. They also answer without a majority,
//! which is when operators look.

use axum::{extract::State, http::request::Parts};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
    rest::query_of,
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::ErrorCode,
    id::{Identity, RoomName},
    room::Device,
    store::View,
    time::LogTime,
};
use state_calls::call_history::{self, Call, CallFilter, Finding, Sample, Session, Stay};

use crate::RoomsApi;

const LIMIT_DEFAULT: usize = 50;
const LIMIT_MAX: usize = 200;
const WORDS_BYTES_MAX: usize = 256;

/// See [`permitted_room`].
const READER: Right<ApiCaller> = Right::new(
    "nodeAdmin, or roomAdmin for a room or an application in a token without roomJoin",
    |caller, _| permitted_room(caller).map(drop),
);

const LIST_CALLS: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/history/calls",
    READER,
    "Lists past and current calls, the newest first. `application` selects the calls in one \
     application's rooms.",
)
.names_in_handler()
.query(&["room", "identity", "words", "application", "limit", "after"]);
const SHOW_CALL: Endpoint<ApiCaller> =
    Endpoint::get("/v1/history/calls/{call}", READER, "Returns the call of a room's sid.")
        .names_in_handler()
        .errors(&[ErrorCode::NotFound]);
const LIST_SESSIONS: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/history/calls/{call}/sessions",
    READER,
    "Lists who took part in a call, with devices, nodes, findings and reasons for leaving.",
)
.names_in_handler()
.query(&["identity", "limit", "after"])
.errors(&[ErrorCode::NotFound]);
const SHOW_SESSION: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/history/calls/{call}/sessions/{participant}",
    READER,
    "Returns the session of a participant's sid, with its loss, delay, bitrate and freezes over \
     time.",
)
.names_in_handler()
.errors(&[ErrorCode::NotFound]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints
        .serve(LIST_CALLS, list_calls)
        .serve(SHOW_CALL, show_call)
        .serve(LIST_SESSIONS, list_sessions)
        .serve(SHOW_SESSION, show_session)
}

async fn list_calls(
    State(api): State<RoomsApi>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::HistoryCalls>, Error> {
    let own_room = permitted_room(&request.caller)?;
    let Query { room, identity, words, application, limit, after } =
        Query::of(&request.parts, LIST_CALLS.operation.query)?;
    if own_room.is_some() && room.is_some() && own_room != room {
        return Err(Error::WrongRoom);
    }
    room.iter().try_for_each(|room| request.caller.reach().require(room.as_str()))?;

    let state = api.log.state();
    let application = match application {
        Some(name) => {
            Some(request.caller.named_application(&state.applications, &name)?.name.clone())
        }
        None => request.caller.application.clone(),
    };
    let filter = CallFilter { room: own_room.or(room), identity, words, application };

    let read = api.log.read(move |rows| {
        (call_history::calls(rows, &filter, after, limit), call_history::settings(rows))
    });
    let (page, settings) = read.await?;

    Ok(ProtoJson(pb::HistoryCalls {
        calls: page.items.iter().map(|call| call_to_wire(&state, call)).collect(),
        next: cursor(page.next),
        retention_days: settings.retention_days.into(),
    }))
}

async fn show_call(
    State(api): State<RoomsApi>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::HistoryCall>, Error> {
    let state = api.log.state();
    read_call(&api, &request.caller, id, move |_, call| Some(call_to_wire(&state, call))).await
}

async fn list_sessions(
    State(api): State<RoomsApi>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::HistorySessions>, Error> {
    let Query { identity, limit, after, .. } =
        Query::of(&request.parts, LIST_SESSIONS.operation.query)?;

    let look = move |rows: &dyn View, call: &Call| {
        let page = call_history::sessions(rows, call, identity.as_ref(), after, limit);
        let sessions = page.items.iter().map(|(session, series)| session_to_wire(session, series));
        Some(pb::HistorySessions { sessions: sessions.collect(), next: cursor(page.next) })
    };
    read_call(&api, &request.caller, id, look).await
}

async fn show_session(
    State(api): State<RoomsApi>,
    PathParameters((id, participant)): PathParameters<(String, String)>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::HistorySession>, Error> {
    let look = move |rows: &dyn View, call: &Call| {
        let (session, series) = call_history::session(rows, call, &participant)?;
        let samples = series.iter().map(sample_to_wire).collect();
        Some(pb::HistorySession { samples, ..session_to_wire(&session, &series) })
    };
    read_call(&api, &request.caller, id, look).await
}

/// The one room whose history a caller may read; `None` for all rooms.
///
/// The host of a call may not: the room's name may have served other people before.
fn permitted_room(caller: &Caller) -> Result<Option<RoomName>, Error> {
    let grant = &caller.grant;
    let is_confined = grant.room.is_some() || caller.application.is_some();
    match caller.require_node_admin() {
        Ok(()) => Ok(None),
        Err(_) if grant.room_admin && !grant.room_join && is_confined => Ok(grant.room.clone()),
        Err(refusal) => Err(refusal),
    }
}

/// Looks at a call. One of another room than `own_room` appears not to exist.
async fn read_call<T: Send + 'static>(
    api: &RoomsApi,
    caller: &Caller,
    id: String,
    look: impl FnOnce(&dyn View, &Call) -> Option<T> + Send + 'static,
) -> Result<ProtoJson<T>, Error> {
    let own_room = permitted_room(caller)?;
    let reach = caller.reach();
    let found = api.log.read(move |rows| {
        let call = call_history::call(rows, &id)?;
        let is_permitted =
            own_room.is_none_or(|room| room == call.room) && reach.includes(call.room.as_str());
        if is_permitted { look(rows, &call) } else { None }
    });
    found.await?.map(ProtoJson).ok_or(Error::NotFound)
}

/// The parameters of a list. An empty one counts as absent.
struct Query {
    room: Option<RoomName>,
    identity: Option<Identity>,
    words: Option<String>,
    application: Option<String>,
    limit: usize,
    after: Option<u64>,
}

impl Query {
    fn of(parts: &Parts, names: &[&str]) -> Result<Self, Error> {
        let pairs = query_of(parts.uri.query(), names)?;
        let text = |name: &str| {
            let found = pairs.iter().find(|(given, value)| given == name && !value.is_empty());
            found.map(|(_, value)| value.as_str())
        };

        let limit = text("limit").map_or(Ok(LIMIT_DEFAULT), str::parse::<usize>).ok();
        let limit = limit.filter(|limit| (1..=LIMIT_MAX).contains(limit));
        let limit = limit
            .ok_or_else(|| Error::field("limit", format!("it must be from 1 to {LIMIT_MAX}")))?;

        let after = text("after").map(str::parse::<u64>).transpose();
        let after = after.map_err(|_| Error::field("after", "it must be the next of a page"))?;

        let words = text("words").map(String::from);
        if words.as_ref().is_some_and(|words| words.len() > WORDS_BYTES_MAX) {
            return Err(Error::field("words", format!("it has at most {WORDS_BYTES_MAX} bytes")));
        }

        let room = text("room").map(RoomName::from);
        let identity = text("identity").map(Identity::from);
        let application = text("application").map(String::from);
        Ok(Self { room, identity, words, application, limit, after })
    }
}

fn cursor(next: Option<u64>) -> String {
    next.map(|next| next.to_string()).unwrap_or_default()
}

/// 0 is left out of the JSON.
fn time_to_wire(time: Option<LogTime>) -> u64 {
    time.map_or(0, |time| time.0)
}

fn call_to_wire(state: &state_machine::State, call: &Call) -> pb::HistoryCall {
    pb::HistoryCall {
        id: call.id.to_string(),
        room: call.room.to_string(),
        title: state.owned_rooms.title(&call.room).unwrap_or_default().to_owned(),
        started_at: call.started_at.0,
        ended_at: time_to_wire(call.ended_at),
        participant_count: call.participants,
        peak_session_count: call.peak,
        session_count: call.sessions,
        troubled_session_count: call.troubled_sessions,
        nodes: call.nodes.iter().map(|node| node.0.into()).collect(),
    }
}

/// A session without its samples.
fn session_to_wire(session: &Session, series: &[Sample]) -> pb::HistorySession {
    pb::HistorySession {
        id: session.id.to_string(),
        identity: session.identity.to_string(),
        name: session.name.clone(),
        kind: session.kind_name().to_owned(),
        device: Some(device_to_wire(session.device.clone())),
        joined_at: session.joined_at.0,
        connected_at: time_to_wire(session.connected_at),
        left_at: time_to_wire(session.departure.map(|departure| departure.at)),
        leave_reason: session.leave_reason().unwrap_or_default().to_owned(),
        stays: session.stays.iter().map(stay_to_wire).collect(),
        mean: Sample::mean(series).as_ref().map(sample_to_wire),
        findings: call_history::findings(session, series).iter().map(finding_to_wire).collect(),
        samples: Vec::new(),
    }
}

fn device_to_wire(device: Device) -> pb::HistoryDevice {
    let Device { sdk, sdk_version, os, os_version, browser, browser_version, model, network } =
        device;
    pb::HistoryDevice { sdk, sdk_version, os, os_version, browser, browser_version, model, network }
}

fn stay_to_wire(stay: &Stay) -> pb::HistoryStay {
    let fate = stay.fate.name().to_owned();
    pb::HistoryStay { node: stay.node.0.into(), since: stay.since.0, fate }
}

const fn sample_to_wire(sample: &Sample) -> pb::HistorySample {
    pb::HistorySample {
        at: sample.at.0,
        duration_ms: sample.duration_ms,
        up_loss_permille: sample.up_loss_permille,
        down_loss_permille: sample.down_loss_permille,
        up_kbps: sample.up_kbps,
        down_kbps: sample.down_kbps,
        round_trip_ms: sample.round_trip_ms,
        frozen_ms: sample.frozen_ms,
    }
}

fn finding_to_wire(finding: &Finding) -> pb::HistoryFinding {
    pb::HistoryFinding {
        kind: finding.kind.name().to_owned(),
        value: finding.kind.value(),
        from: finding.from.0,
        until: time_to_wire(finding.until),
    }
}
