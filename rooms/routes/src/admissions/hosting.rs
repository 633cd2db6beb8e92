//! The hosts' tools beside admission: co-hosts, rules, names, stopping a camera or a shared screen,
//! and the end of a meeting for all.

use std::collections::BTreeSet;

use axum::extract::State;
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
};
use futures_util::future::join_all;
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::{ErrorCode, NodeError},
    grant::ParticipantKind,
    id::{Identity, RoomName},
    media::{Delivery, MediaKind, Source},
    room::{
        Participant, Publication, Reject, RoomCommand,
        command::{ParticipantAction, RoomAction},
    },
};
use rooms_signal::{livekit::data, node_api::AdminCall};
use serde_json::json;
use state_calls::admissions::{AdmissionVerdict, HostingAction, RulesChange};
use state_machine::rooms::Rooms;

use super::{
    HOST, call_unless_gone,
    overtaking_moves::{ATTEMPTS_MAX, TRACKS_RETURN_WITHIN, has_reached, is_arriving},
    require_host,
};
use crate::RoomsApi;

/// Mutes that are under way at once. More could fill the queue of the node's requests.
const MUTES_AT_ONCE: usize = 32;
/// The topic on which somebody learns who has stopped their camera or screen.
const STOPPED_TOPIC: &str = "stoa.track_stopped";

const SHOW: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/rooms/{room}/meeting",
    ApiCaller::ROOM_ACCESS,
    "Returns the rules of a meeting, and the hosts and co-hosts in its call.",
)
.names_in_path()
.errors(&[ErrorCode::ParticipantNotFound]);
const BEGIN: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/rooms/{room}/meeting",
    HOST,
    "Makes way for a new meeting: ends the last one if its other participants have all left.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied]);
const END: Endpoint<ApiCaller> = Endpoint::delete(
    "/v1/rooms/{room}/meeting",
    HOST,
    "Ends a meeting for all, with its recordings, streams and breakout rooms.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::NotPermitted]);
const STOP: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/rooms/{room}/visitors/{identity}/stop",
    HOST,
    "Stops a participant's camera or shared screen, and tells them who did.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::ParticipantNotFound]);
const RENAME: Endpoint<ApiCaller> = Endpoint::put(
    "/v1/rooms/{room}/visitors/{identity}/name",
    HOST,
    "Renames a participant, who keeps that name in all rooms of the meeting until it ends.",
)
.names_in_path()
.errors(&[
    ErrorCode::AdmissionDenied,
    ErrorCode::FieldLength,
    ErrorCode::NotPermitted,
    ErrorCode::ParticipantNotFound,
    ErrorCode::TooMany,
]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints
        .serve(SHOW, show)
        .serve(BEGIN, begin)
        .serve(END, end)
        .serve(STOP, stop)
        .serve(RENAME, rename)
}

async fn show(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::MeetingState>, Error> {
    api.log.linearizable().await?;
    api.authenticator.check_attendance(&request.caller)?;

    let state = api.log.state();
    let rules = state.meeting(&room).rules();
    let mut meeting = pb::MeetingState {
        hosts: Vec::new(),
        co_hosts: Vec::new(),
        only_hosts_share: rules.only_hosts_share,
        only_hosts_write: rules.only_hosts_write,
        only_hosts_draw: rules.only_hosts_draw,
        muted_on_entry: rules.muted_on_entry,
        wait_for_host: rules.wait_for_host,
    };
    for (identity, roles) in state.meeting(&room).present_hosts() {
        let list = if roles.by_token { &mut meeting.hosts } else { &mut meeting.co_hosts };
        list.push(identity.to_string());
    }
    Ok(ProtoJson(meeting))
}

async fn begin(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let host = request.caller.identity.clone();
    api.change_hosting(&room, HostingAction::EndIfAbandoned { host }).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn end(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let has_host = api.log.state().meeting(&room).present_hosts().any(|(_, roles)| roles.by_token);
    if has_host {
        request.caller.refuse_co_host("end the meeting while a host is in the call")?;
    }

    api.change_hosting(&room, HostingAction::EndForAll).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn rename(
    State(api): State<RoomsApi>,
    PathParameters((room, identity)): PathParameters<(RoomName, Identity)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::GivenName>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let pb::GivenName { name } = request.body()?;
    let name = name.trim().to_owned();
    if name.contains(char::is_control) {
        return Err(Error::field("name", "one line without control characters is expected"));
    }

    api.authenticator.check_outranks(&request.caller, &identity)?;
    if identity.is_verified() {
        let message = "the name is that of an account, and only the account can change it";
        return Err(NodeError::new(ErrorCode::NotPermitted, message).into());
    }
    api.change_hosting(&room, HostingAction::Rename { identity, name }).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn stop(
    State(api): State<RoomsApi>,
    PathParameters((room, identity)): PathParameters<(RoomName, Identity)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::TrackStop>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let caller = &request.caller;
    require_host(&api, caller, &room).await?;
    let pb::TrackStop { source } = request.body()?;
    let is_meant = match source.as_str() {
        "screen" => is_of_screen,
        "camera" => is_camera,
        _ => return Err(Error::field("source", "camera or screen is expected")),
    };

    let state = api.log.state();
    let meeting = state.meeting(&room);
    if meeting.session(&identity).is_none() {
        return Err(
            NodeError::from(Reject::ParticipantNotFound { identity: identity.clone() }).into()
        );
    }

    let host = caller.identity.as_ref().and_then(|host| meeting.session(host));
    let name = host.filter(|host| host.counts()).map(|host| &host.name);
    let notice = json!({ "source": source, "by": name }).to_string();
    for room in stop_tracks(&api, meeting.main_room(), &identity, is_meant).await? {
        let call = AdminCall::SendData {
            room,
            delivery: Delivery::Reliable,
            to: vec![identity.clone()],
            to_sids: Vec::new(),
            payload: data::from_server(STOPPED_TOPIC, notice.as_bytes()),
        };
        call_unless_gone(&api, call).await?;
    }
    Ok(ProtoJson(pb::Done {}))
}

/// Stops some of a person's tracks, wherever in the meeting a move takes them. Returns the rooms in
/// which one was running.
async fn stop_tracks(
    api: &RoomsApi,
    main_room: &RoomName,
    identity: &Identity,
    is_meant: fn(&Publication) -> bool,
) -> Result<BTreeSet<RoomName>, Error> {
    let mut rooms = BTreeSet::new();
    for attempt in 0..ATTEMPTS_MAX {
        let state = api.log.state();
        let sessions: Vec<(&RoomName, &Participant)> =
            state.meeting(main_room).sessions(identity).collect();

        let mut is_settled = true;
        for (room, who) in sessions {
            let tracks: Vec<&Publication> =
                who.publications.values().filter(|track| is_meant(track)).collect();
            is_settled &= !(attempt == 0 && tracks.is_empty() && is_arriving(api, who));
            for track in tracks {
                let is_stopped = has_reached(stop_track(api, room, identity, track).await)?;
                is_settled &= is_stopped;
                if is_stopped && (is_of_screen(track) || !track.muted) {
                    rooms.insert(room.clone());
                }
            }
        }
        if is_settled {
            return Ok(rooms);
        }
        tokio::time::sleep(TRACKS_RETURN_WITHIN).await;
    }
    Err(Error::Refused(ErrorCode::OutcomeUnknown.into()))
}

/// Ends a shared screen, so that its capture ends too, and mutes any other track. That includes
/// one that is muted already: a stalled RTMP pusher would unmute it unasked.
async fn stop_track(
    api: &RoomsApi,
    room: &RoomName,
    identity: &Identity,
    track: &Publication,
) -> Result<(), Error> {
    let room = room.clone();
    let identity = identity.clone();
    if is_of_screen(track) {
        let action = ParticipantAction::Unpublish { track: track.sid.clone() };
        let action = RoomAction::Participant { identity, sid: None, action };
        api.submit::<Rooms>(&RoomCommand { room, action }).await
    } else {
        let call = AdminCall::MuteTrack { room, identity, track: track.sid.clone(), muted: true };
        api.rooms.call(call).await.map(drop).map_err(Error::from)
    }
}

const fn is_of_screen(track: &Publication) -> bool {
    matches!(track.source, Source::ScreenShare | Source::ScreenShareAudio)
}

fn is_camera(track: &Publication) -> bool {
    track.kind == MediaKind::Video && !is_of_screen(track)
}

fn is_microphone(track: &Publication) -> bool {
    track.kind == MediaKind::Audio && !is_of_screen(track)
}

/// Changes rules. Turning on the mute on entry also mutes those who are inside.
pub(super) async fn set_rules(
    api: &RoomsApi,
    room: &RoomName,
    change: RulesChange,
) -> Result<(), Error> {
    let begins_muting = change.muted_on_entry == Some(true)
        && !api.log.state().meeting(room).rules().muted_on_entry;
    api.change_hosting(room, HostingAction::SetRules(change)).await?;
    if !begins_muting {
        return Ok(());
    }

    let state = api.log.state();
    let meeting = state.meeting(room);
    let mut speakers: BTreeSet<&Identity> = BTreeSet::new();
    for (room, who) in meeting.all_sessions() {
        // An encoder could never unmute.
        if who.kind == ParticipantKind::Standard
            && state.rules_for(room, &who.identity).muted_on_entry
            && (who.publications.values().any(is_microphone) || is_arriving(api, who))
        {
            speakers.insert(&who.identity);
        }
    }

    for batch in Vec::from_iter(speakers).chunks(MUTES_AT_ONCE) {
        let mut mutes = Vec::new();
        for identity in batch {
            mutes.push(stop_tracks(api, meeting.main_room(), identity, is_microphone));
        }
        join_all(mutes).await.into_iter().try_for_each(|muted| muted.map(drop))?;
    }
    Ok(())
}

/// Makes or unmakes a co-host. A co-host can only step down.
pub(super) async fn set_co_host(
    api: &RoomsApi,
    caller: &Caller,
    room: &RoomName,
    identity: &Identity,
    is_co_host: bool,
) -> Result<(), Error> {
    if is_co_host || caller.identity.as_ref() != Some(identity) {
        caller.refuse_co_host("make or unmake co-hosts")?;
    }
    let action = HostingAction::SetCoHost { identity: identity.clone(), is_co_host };
    api.change_hosting(room, action).await
}

/// As [`cluster_http::Authenticator::check_outranks`]. Somebody in the waiting room is no host.
pub(super) async fn check_outranks(
    api: &RoomsApi,
    caller: &Caller,
    room: &RoomName,
    other: &Identity,
) -> Result<(), Error> {
    let Err(refusal) = api.authenticator.check_outranks(caller, other) else { return Ok(()) };
    let verdict = api.check_admission(room, other, false).await?.verdict;
    if matches!(verdict, AdmissionVerdict::Wait { until: Some(_) }) { Ok(()) } else { Err(refusal) }
}
