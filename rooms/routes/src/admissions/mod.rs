//! Endpoints of admission to a room: its lock, its waiting room, and the hosts' decisions about
//! people. `links` has the way in for guests, `breakouts` the breakout rooms, and `hosting` the
//! other tools of hosts.

mod breakouts;
mod hosting;
mod links;
mod overtaking_moves;

use axum::extract::State;
use cluster_http::{
    Caller, Error, LowerRole,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::ErrorCode,
    grant::ParticipantKind,
    id::{Identity, RoomName},
    room::Participant,
};
use rooms_signal::node_api::AdminCall;
use state_calls::admissions::{
    self, AdmissionAction, AdmissionVerdict, RulesChange, VisitorStatus,
};
use state_machine::meeting::Whereabouts;

pub use self::links::{AccountKnock, knock_as_account, sign_link};
use self::overtaking_moves::Step;
use crate::RoomsApi;

/// Most people in the list of those who are kept out. Hosts' pages ask for it every few seconds.
const DENIED_LISTED_MAX: usize = 500;

const ADMISSION: &str = "/v1/rooms/{room}/admission";
const VISITOR: &str = "/v1/rooms/{room}/visitors/{identity}";

/// See [`require_host`].
const HOST: Right<ApiCaller> = ApiCaller::ROOM_ADMIN.and_in_handler("not to be kept out of it");

const SHOW: Endpoint<ApiCaller> = Endpoint::get(
    ADMISSION,
    HOST,
    "Returns a room's lock, waiting room and rules, who waits and who is kept out.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied]);
const CHANGE: Endpoint<ApiCaller> = Endpoint::patch(
    ADMISSION,
    HOST,
    "Locks or unlocks a room, or turns its waiting room or its rules on or off.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::TooMany]);
const DECIDE: Endpoint<ApiCaller> = Endpoint::patch(
    VISITOR,
    HOST,
    "Admits a person, keeps them out, takes their right to send sound, or makes them a co-host.",
)
.names_in_path()
.errors(&[
    ErrorCode::AdmissionDenied,
    ErrorCode::NotPermitted,
    ErrorCode::ParticipantForwarded,
    ErrorCode::ParticipantNotFound,
    ErrorCode::TooMany,
]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    let endpoints = endpoints.serve(SHOW, show).serve(CHANGE, change).serve(DECIDE, decide);
    hosting::endpoints(breakouts::endpoints(links::endpoints(endpoints)))
}

async fn show(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::RoomDoor>, Error> {
    require_host(&api, &request.caller, &room).await?;
    api.log.linearizable().await?;
    describe(&api, &room).await
}

async fn change(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::DoorChange>>,
) -> Result<ProtoJson<pb::RoomDoor>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let change: pb::DoorChange = request.body()?;
    let pb::DoorChange { locked, waiting_room, .. } = change;
    let rules = RulesChange {
        only_hosts_share: change.only_hosts_share,
        only_hosts_write: change.only_hosts_write,
        only_hosts_draw: change.only_hosts_draw,
        muted_on_entry: change.muted_on_entry,
        wait_for_host: change.wait_for_host,
    };
    let has_rules = rules != RulesChange::default();
    if locked.is_none() && waiting_room.is_none() && !has_rules {
        return Err(Error::Malformed("locked or waitingRoom is expected, or a rule"));
    }

    if locked.is_some() || waiting_room.is_some() {
        api.change_admission(&room, AdmissionAction::Set { locked, waiting_room }).await?;
    }
    if has_rules {
        hosting::set_rules(&api, &room, rules).await?;
    }
    describe(&api, &room).await
}

async fn decide(
    State(api): State<RoomsApi>,
    PathParameters((room, identity)): PathParameters<(RoomName, Identity)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::VisitorChange>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let pb::VisitorChange { admitted, muted, co_host } = request.body()?;
    if admitted.is_none() && muted.is_none() && co_host.is_none() {
        return Err(Error::Malformed("admitted or muted is expected, or coHost"));
    }

    if admitted == Some(false) || muted == Some(true) {
        hosting::check_outranks(&api, &request.caller, &room, &identity).await?;
    }
    if muted == Some(true) && admitted != Some(false) {
        check_can_be_muted(&api, &room, &identity)?;
    }
    if let Some(is_co_host) = co_host {
        if is_co_host && LowerRole::is_of(&request.parts) {
            return Err(Error::GrantMissing("the role admin"));
        }
        if is_co_host && is_telephone(&api, &room, &identity) {
            return Err(Error::field("coHost", "a telephone cannot be a co-host"));
        }
        hosting::set_co_host(&api, &request.caller, &room, &identity, is_co_host).await?;
    }
    if admitted.is_none() && muted.is_none() {
        return Ok(ProtoJson(pb::Done {}));
    }

    // The decision is stored first, so that the person cannot rejoin between the two steps.
    api.change_admission(
        &room,
        AdmissionAction::Decide { identity: identity.clone(), admitted, muted },
    )
    .await?;

    let enforce = |room: &RoomName, who: &Participant| enforcement(room, who, admitted, muted);
    overtaking_moves::call_wherever(&api, &room, &identity, &enforce).await?;

    Ok(ProtoJson(pb::Done {}))
}

/// The tracks of somebody who is forwarded from outside the meeting belong to another room's hosts.
fn check_can_be_muted(api: &RoomsApi, room: &RoomName, identity: &Identity) -> Result<(), Error> {
    if api.log.state().meeting(room).whereabouts(identity) == Whereabouts::Forwarded {
        return Err(Error::Refused(ErrorCode::ParticipantForwarded.into()));
    }
    Ok(())
}

/// The step that carries out a decision about somebody who is in a room, if it takes one.
fn enforcement(
    room: &RoomName,
    participant: &Participant,
    admitted: Option<bool>,
    muted: Option<bool>,
) -> Option<Step> {
    let room = room.clone();
    if admitted == Some(false) {
        let identity = participant.identity.clone();
        return Some(Step::Call(AdminCall::RemoveParticipant {
            room,
            identity,
            revoke_before_s: None,
        }));
    }

    let muted = muted.filter(|_| !participant.kind.is_forwarded())?;
    let change = if muted { admissions::without_sound } else { admissions::with_sound };
    Some(Step::Permit(room, change(&participant.permission)))
}

/// Admits an administrator of a room who is not kept out of it. A host may be kept out by a
/// decision from before the cluster had standings.
///
/// # Errors
/// The token lacks `roomAdmin` for the room, or its bearer is kept out.
pub async fn require_host(api: &RoomsApi, caller: &Caller, room: &RoomName) -> Result<(), Error> {
    caller.require_room_admin(room)?;
    let Some(identity) = caller.identity.as_ref().filter(|_| caller.grant.room_join) else {
        return Ok(());
    };
    // A host whose role was not noted at the join has no badge and no protection yet.
    if !caller.is_co_host() && api.log.state().meeting(room).contains(identity) {
        api.note_role(caller).await;
    }

    match api.check_admission(room, identity, true).await?.verdict {
        AdmissionVerdict::Denied | AdmissionVerdict::Removed => {
            Err(Error::Refused(ErrorCode::AdmissionDenied.into()))
        }
        AdmissionVerdict::Enter
        | AdmissionVerdict::Wait { .. }
        | AdmissionVerdict::AwaitHost
        | AdmissionVerdict::Locked => Ok(()),
    }
}

/// It has none of a host's controls, and would pass the lock by a number that anybody can show.
fn is_telephone(api: &RoomsApi, room: &RoomName, identity: &Identity) -> bool {
    let state = api.log.state();
    state.meeting(room).session(identity).is_some_and(|who| who.kind == ParticipantKind::Sip)
}

async fn describe(api: &RoomsApi, room: &RoomName) -> Result<ProtoJson<pb::RoomDoor>, Error> {
    let admission = api.log.state().meeting(room).to_admission();
    let rules = api.log.state().meeting(room).rules();
    let now = api.log.log_time();
    let described = api.log.read(move |rows| {
        let waiting = admissions::waiting(rows, now, &admission).into_iter();
        let mut denied = admissions::visitors(rows, &admission);
        denied.retain(|who| matches!(who.status, VisitorStatus::Denied | VisitorStatus::Removed));
        pb::RoomDoor {
            locked: admission.locked,
            waiting_room: admission.waiting_room,
            only_hosts_share: rules.only_hosts_share,
            only_hosts_write: rules.only_hosts_write,
            only_hosts_draw: rules.only_hosts_draw,
            muted_on_entry: rules.muted_on_entry,
            wait_for_host: rules.wait_for_host,
            waiting: waiting.map(|who| person(&who.identity, &who.name)).collect(),
            denied: denied
                .iter()
                .take(DENIED_LISTED_MAX)
                .map(|who| person(&who.identity, &who.name))
                .collect(),
        }
    });
    Ok(ProtoJson(described.await?))
}

fn person(identity: &Identity, name: &str) -> pb::DoorVisitor {
    pb::DoorVisitor { identity: identity.to_string(), name: name.to_owned() }
}

/// Makes a call about a participant, who may leave at any time.
async fn call_unless_gone(api: &RoomsApi, call: AdminCall) -> Result<(), Error> {
    match api.rooms.call(call).await {
        Err(error) if error.code != ErrorCode::ParticipantNotFound => Err(error.into()),
        Ok(_) | Err(_) => Ok(()),
    }
}
