//! Endpoints of breakout rooms: `/v1/rooms/{room}/breakouts`. `{room}` is the main room or one of
//! its breakout rooms, because a participant's token names the room that it is in.

use std::time::Duration;

use axum::extract::State;
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
};
use futures_util::future::join_all;
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::ErrorCode,
    id::{Identity, RoomName},
    room::Participant,
};
use rooms_signal::node_api::AdminCall;
use state_calls::admissions::{
    self, AdmissionAction, BREAKOUT_TIMER_MAX, BREAKOUTS_MAX, Breakout, HostingAction,
    RoomAdmission,
};

use super::{HOST, call_unless_gone, overtaking_moves, person, require_host};
use crate::RoomsApi;

/// Moves that are under way at once. More could fill the queue of the node's requests.
const MOVES_AT_ONCE: usize = 32;

const ALL: &str = "/v1/rooms/{room}/breakouts";

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    ALL,
    ApiCaller::ROOM_ACCESS,
    "Lists the breakout rooms of a room, and for hosts who is in each.",
)
.names_in_path();
const OPEN: Endpoint<ApiCaller> =
    Endpoint::put(ALL, HOST, "Gives an open room its breakout rooms.").names_in_path().errors(&[
        ErrorCode::AdmissionDenied,
        ErrorCode::NotPermitted,
        ErrorCode::RoomExists,
        ErrorCode::TooMany,
    ]);
const CLOSE: Endpoint<ApiCaller> = Endpoint::delete(
    ALL,
    HOST,
    "Moves everybody back into the main room, and ends the breakout rooms.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied]);
const MOVE: Endpoint<ApiCaller> = Endpoint::put(
    "/v1/rooms/{room}/breakouts/participants/{identity}",
    ApiCaller::ROOM_ACCESS
        .and_in_handler("roomAdmin, except between one's own breakout room and the main room"),
    "Assigns a participant to a breakout room or the main room, and moves them there.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::FieldLength]);
const SET_TIMER: Endpoint<ApiCaller> =
    Endpoint::patch(ALL, HOST, "Sets, extends or ends the timer of the breakout rooms.")
        .names_in_path()
        .errors(&[ErrorCode::AdmissionDenied, ErrorCode::RoomNotFound]);
const BROADCAST: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/rooms/{room}/breakouts/messages",
    HOST,
    "Shows a message in all breakout rooms, in place of the last one.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::FieldLength, ErrorCode::RoomNotFound]);
const CALL_FOR_HELP: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/rooms/{room}/breakouts/help",
    ApiCaller::ROOM_ACCESS.and_in_handler("to be in that breakout room, except with roomAdmin"),
    "Calls the hosts into a breakout room, or ends that call.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::RoomNotFound]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints
        .serve(LIST, list)
        .serve(OPEN, open)
        .serve(CLOSE, close)
        .serve(MOVE, assign)
        .serve(SET_TIMER, set_timer)
        .serve(BROADCAST, broadcast)
        .serve(CALL_FOR_HELP, call_for_help)
}

async fn list(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Breakouts>, Error> {
    api.log.linearizable().await?;
    describe(&api, &request.caller, &room).await
}

async fn open(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BreakoutsSpec>>,
) -> Result<ProtoJson<pb::Breakouts>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let pb::BreakoutsSpec { titles, closes_in } = request.body()?;
    if titles.len() > BREAKOUTS_MAX {
        return Err(Error::TooMany { what: "titles", limit: BREAKOUTS_MAX });
    }

    let timer = timer_of(closes_in)?;

    let main = api.log.state().meeting(&room).main_room().clone();
    let named = |title| Breakout { room: main.breakout(rand::random()), title };
    let breakouts = titles.into_iter().map(named).collect();
    api.change_admission(&room, AdmissionAction::OpenBreakouts(breakouts)).await?;
    if timer.is_some() {
        api.change_hosting(&room, HostingAction::SetTimer(timer)).await?;
    }
    describe(&api, &request.caller, &room).await
}

async fn set_timer(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BreakoutsChange>>,
) -> Result<ProtoJson<pb::Breakouts>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let pb::BreakoutsChange { closes_in } = request.body()?;
    let timer = timer_of(closes_in.ok_or(Error::Malformed("closesIn is expected"))?)?;

    api.change_hosting(&room, HostingAction::SetTimer(timer)).await?;
    describe(&api, &request.caller, &room).await
}

fn timer_of(closes_in_s: u32) -> Result<Option<Duration>, Error> {
    let timer = Duration::from_secs(closes_in_s.into());
    if timer > BREAKOUT_TIMER_MAX {
        let most_s = BREAKOUT_TIMER_MAX.as_secs();
        return Err(Error::field("closesIn", format!("at most {most_s} seconds are allowed")));
    }
    Ok((!timer.is_zero()).then_some(timer))
}

async fn broadcast(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BreakoutMessageSpec>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let pb::BreakoutMessageSpec { text } = request.body()?;
    api.change_hosting(&room, HostingAction::Broadcast(text.trim().to_owned())).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn call_for_help(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BreakoutHelp>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let caller = &request.caller;
    let pb::BreakoutHelp { room: named, cancel } = request.body()?;
    let breakout = if named.is_empty() { room.clone() } else { RoomName::from(named) };

    let is_inside = |who: &Identity| api.log.state().rooms.participant(&breakout, who).is_some();
    if breakout != room || !caller.identity.as_ref().is_some_and(is_inside) {
        require_host(&api, caller, &room).await?;
    }
    let action = HostingAction::CallForHelp { breakout, is_calling: !cancel };
    api.change_hosting(&room, action).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn assign(
    State(api): State<RoomsApi>,
    PathParameters((room, identity)): PathParameters<(RoomName, Identity)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BreakoutMove>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let caller = &request.caller;
    let pb::BreakoutMove { room: destination } = request.body()?;
    let destination = RoomName::from(destination);

    api.log.linearizable().await?;
    let admission = api.log.state().meeting(&room).to_admission();
    if caller.grant.room_admin {
        require_host(&api, caller, &room).await?;
        let action = AdmissionAction::Assign {
            identity: identity.clone(),
            destination: destination.clone(),
        };
        api.change_admission(&room, action).await?;
    } else if caller.identity.as_ref() != Some(&identity) {
        return Err(Error::GrantMissing("roomAdmin"));
    } else if destination == admission.room && destination != room {
        api.change_hosting(&room, HostingAction::StepOut(identity.clone())).await?;
    } else if assignment(&api, &admission, &identity).await?.as_ref() != Some(&destination) {
        return Err(Error::GrantMissing("roomAdmin"));
    }

    // A second tab would otherwise stay in the former room.
    let move_from = |room: &RoomName, who: &Participant| {
        (*room != destination && !who.kind.is_forwarded()).then(|| {
            overtaking_moves::Step::Call(AdminCall::MoveParticipant {
                room: room.clone(),
                identity: identity.clone(),
                destination: destination.clone(),
            })
        })
    };
    overtaking_moves::call_wherever(&api, &admission.room, &identity, &move_from).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn close(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    api.log.linearizable().await?;
    let admission = api.log.state().meeting(&room).to_admission();

    // The command deals with whoever is left, also after a failed move. Batches keep it small.
    let _ = move_back(&api, &admission).await;
    api.change_admission(&admission.room, AdmissionAction::CloseBreakouts).await?;
    Ok(ProtoJson(pb::Done {}))
}

/// Moves the people of all breakout rooms into the main room.
async fn move_back(api: &RoomsApi, admission: &RoomAdmission) -> Result<(), Error> {
    let state = api.log.state();
    let mut people: Vec<(&RoomName, &Identity)> = Vec::new();
    for Breakout { room, .. } in &admission.breakouts {
        let present = state.rooms.participants(room).filter(|who| who.is_person());
        people.extend(present.map(|who| (room, &who.identity)));
    }

    for batch in people.chunks(MOVES_AT_ONCE) {
        let mut moves = Vec::new();
        for (room, identity) in batch {
            let call = AdminCall::MoveParticipant {
                room: (*room).clone(),
                identity: (*identity).clone(),
                destination: admission.room.clone(),
            };
            moves.push(call_unless_gone(api, call));
        }
        join_all(moves).await.into_iter().collect::<Result<(), Error>>()?;
    }
    Ok(())
}

async fn describe(
    api: &RoomsApi,
    caller: &Caller,
    room: &RoomName,
) -> Result<ProtoJson<pb::Breakouts>, Error> {
    let admission = api.log.state().meeting(room).to_admission();
    let assigned = match &caller.identity {
        Some(identity) => assignment(api, &admission, identity).await?,
        None => None,
    };

    let state = api.log.state();
    let session = state.meeting(room).breakout_session();
    let described = |room: &RoomName, title: &str| {
        let present = state.rooms.participants(room).filter(|_| caller.grant.room_admin);
        let present = present.filter(|who| who.is_person() && who.counts());
        let participants = present.map(|who| person(&who.identity, &who.name)).collect();
        pb::BreakoutRoom {
            room: room.to_string(),
            title: title.to_owned(),
            participants,
            needs_help: session.calling.contains(room),
        }
    };
    let left = session.ends_at.map(|at| at.since(api.log.log_time()));
    let (message, message_at) = session.message.clone().unwrap_or_default();
    Ok(ProtoJson(pb::Breakouts {
        main: Some(described(&admission.room, "")),
        rooms: admission.breakouts.iter().map(|one| described(&one.room, &one.title)).collect(),
        assigned: assigned.map(|room| room.to_string()).unwrap_or_default(),
        closes_in_ms: left.map(|left| u32::try_from(left.as_millis()).unwrap_or(u32::MAX)),
        message,
        message_at: message_at.0,
    }))
}

/// The breakout room that somebody is assigned to, if it has not ended.
async fn assignment(
    api: &RoomsApi,
    admission: &RoomAdmission,
    identity: &Identity,
) -> Result<Option<RoomName>, Error> {
    if admission.breakouts.is_empty() {
        return Ok(None);
    }
    let admission = admission.clone();
    let identity = identity.clone();
    let assigned = api.log.read(move |rows| {
        let assigned = admissions::visitor(rows, &admission, &identity).breakout;
        assigned.filter(|assigned| admission.rooms().any(|room| room == assigned))
    });
    Ok(assigned.await?)
}
