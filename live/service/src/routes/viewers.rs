//! Viewer endpoints: a token for a room's live chat, and promotion into the call by a host.
//!
//! A viewer asks in the live chat and a host responds here. The response is broadcast in the live
//! chat, but only the viewer it names can use it; see `viewer_tokens`.

use axum::{
    extract::{Path, State},
    http::header,
};
use cluster_http::{
    Caller, Error,
    endpoint::{Anonymous, ApiCaller, ApiRequest, Endpoint, Endpoints, Right},
    has_claim,
    rate_limit::Limits,
};
use platform_auth::{
    AuthError, Claims, SignError, Token, WATCHES_CLAIM,
    viewing::{self, Viewing},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    egress::{Egress, EgressState},
    error::ErrorCode,
    id::{RoomName, StreamName},
    room::model::NAME_BYTES_MAX,
    time::LogTime,
};
use serde_json::json;
use state_streams::{stream_bans, stream_details};
use tokio::time::Instant;

use crate::{
    routes::{LiveApi, audience::AudienceState, viewer_tokens as tokens},
    stream_api::StreamClient,
};

/// How long after its expiry a pass still gives its identity to the next one.
const IDENTITY_KEPT_MS: u64 = 30 * 86_400_000;

const PASS: &str = "/v1/streams/{stream}/pass";
const INVITATIONS: &str = "/v1/rooms/{room}/invitations";
const INVITATION: &str = "/v1/rooms/{room}/invitations/{identity}";
const ACCEPTANCE: &str = "/v1/rooms/{room}/invitations/accept";
const AUDIENCE: &str = "/v1/rooms/{room}/audience";

/// See [`require_presence`].
const PRESENT: Right<ApiCaller> = Right::new(
    "roomJoin, roomAdmin or roomRecord in a token that names the room, or a viewer's pass",
    |caller, parts| require_presence(caller, &ApiCaller::room_in_path(parts)?),
);

const ISSUE_PASS: Endpoint<Anonymous> = Endpoint::post(
    PASS,
    Anonymous::proof_in_handler("what playing the stream needs, such as its signed URL"),
    "Issues a live chat token (pass) to an authorized viewer of a stream that has a chat. \
     Sending an earlier pass as the token keeps the identity.",
)
.names_in_path()
.query(&["txSecret", "txTime"])
.errors(&[ErrorCode::StreamDenied, ErrorCode::NotFound, ErrorCode::NameTooLong]);
const INVITE: Endpoint<ApiCaller> = Endpoint::post(
    INVITATIONS,
    ApiCaller::ROOM_HOST.and_in_handler("not to be kept out of it"),
    "Invites a viewer into the room through the live chat.",
)
.names_in_path()
.rate_limit(per_viewer)
.errors(&[ErrorCode::AdmissionDenied]);
const DECLINE: Endpoint<ApiCaller> =
    Endpoint::delete(INVITATION, ApiCaller::ROOM_HOST, "Declines a viewer's request to join.")
        .names_in_path()
        .rate_limit(per_viewer);
const ACCEPT: Endpoint<ApiCaller> = Endpoint::post(
    ACCEPTANCE,
    ApiCaller::TOKEN.and_in_handler("that it is the invited viewer's pass"),
    "Exchanges an invitation for a room token.",
)
.names_in_path()
.rate_limit(per_viewer)
.errors(&[ErrorCode::StreamDenied]);
const SHOW_AUDIENCE: Endpoint<ApiCaller> = Endpoint::get(
    AUDIENCE,
    PRESENT,
    "Returns the room's live status, start time and viewer count, and whether it is recorded.",
)
.names_in_path()
.rate_limit(per_viewer);

pub(super) fn endpoints(endpoints: Endpoints<AudienceState>) -> Endpoints<AudienceState> {
    endpoints
        .serve(ISSUE_PASS, chat_token)
        .serve(INVITE, invite)
        .serve(DECLINE, decline)
        .serve(ACCEPT, accept)
        .serve(SHOW_AUDIENCE, audience)
}

pub(crate) fn sign(api: &LiveApi, key: Option<&str>, token: &Token) -> Result<String, Error> {
    api.keys.sign(key, token).map_err(|error| match error {
        SignError::NotPermitted(grant) => {
            AuthError::KeyNotPermitted { key: key.unwrap_or_default().to_owned(), grant }.into()
        }
        SignError::UnknownKey | SignError::Encoding => {
            // No finding: the request fails, and its client is told.
            tracing::error!(%error, "a viewer's token cannot be signed");
            Error::Internal
        }
    })
}

/// Pages poll these endpoints, which must not use up their other requests.
fn per_viewer(caller: &Claims, limits: &Limits) -> (String, u32) {
    let identity = caller.identity.as_ref().map_or("", |who| who.as_str());
    (format!("audience {} {identity}", caller.rate_limit_owner()), limits.rest_user_per_second)
}

async fn chat_token(
    State(AudienceState { api, chats }): State<AudienceState>,
    Path(stream): Path<String>,
    request: ApiRequest<Anonymous, ProtoJson<pb::PassAsk>>,
) -> Result<ProtoJson<pb::Pass>, Error> {
    let asked = request.required_body()?;
    let parts = &request.parts;
    let address = request.address();
    let limit = api.limiter.limits.get().rest_user_per_second;
    api.rest_limiter.second(Instant::now(), format!("pass {address}"), limit)?;
    if asked.name.len() > NAME_BYTES_MAX {
        return Err(Error::NameTooLong { what: "name", limit: NAME_BYTES_MAX });
    }
    if !chats.rooms_have_chat() {
        return Err(Error::NotFound);
    }
    let referer = parts.headers.get(header::REFERER).and_then(|value| value.to_str().ok());
    let query = parts.uri.query().unwrap_or_default();
    let watcher = StreamClient { app: None, query, referer, address };
    let viewer = api.admit_viewer(&StreamName::from(stream), &watcher).await?;
    if viewer.broadcast.is_none() {
        let stream = viewer.viewing.stream.clone();
        let details =
            api.log.read(move |rows| stream_details::details(rows, stream.as_str())).await?;
        details.filter(|details| details.has_chat).ok_or(Error::NotFound)?;
    } else {
        require_no_ban(&api, viewer.viewing.clone(), true).await?;
    }

    // An expired pass still says who its viewer is, or a ban would end with the pass.
    let credentials = api.authenticator.credentials(&parts.headers, None);
    let long_ago = LogTime(api.clock.now().0.saturating_sub(IDENTITY_KEPT_MS));
    let before = credentials.verify().or_else(|_| credentials.verify_at(long_ago)).ok();
    let now_s = api.clock.now().as_secs();
    let fresh = format!("viewer-{:016x}", rand::random::<u64>());
    let room = &viewer.shown_chat;
    let token = tokens::chat_token(before.as_deref(), fresh, &asked.name, room, now_s);
    let mut token = api.bind_to_viewer(token, &viewer)?;
    if let Some(egress) = &viewer.broadcast {
        token = viewing::bind_to_broadcast(token, &egress.id);
    }

    let of_cluster = api.signer_across_owners(room, &viewer);
    let key = of_cluster.as_deref().or_else(|| Some(&viewer.broadcast.as_ref()?.account));
    Ok(ProtoJson(pb::Pass {
        token: sign(&api, key, &token)?,
        identity: token.sub,
        room: room.to_string(),
        expires_at: token.exp.unwrap_or_default(),
    }))
}

async fn invite(
    State(AudienceState { api, chats }): State<AudienceState>,
    Path(room): Path<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::Invite>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    rooms_routes::require_host(&api.rooms, &request.caller, &room).await?;
    let pb::Invite { identity } = request.body()?;
    if identity.is_empty() {
        return Err(Error::IdentityMissing);
    }
    let now_s = api.clock.now().as_secs();
    let revoked = api.log.state().revoked_tokens(&room, &identity.as_str().into());
    let invitation = tokens::invitation(&identity, &room, revoked, now_s);
    let invitation = invitation.with_lineage(&api.authenticator.lineage_from(&request.caller)?);
    let invitation = api.authenticator.vouch_as(invitation, &request.caller);
    let invitation = sign(&api, Some(&request.caller.key), &invitation)?;
    api.rooms.admit_invited(&room, &identity).await?;
    let response = json!({ "identity": identity, "invitation": invitation });
    chats.signal(&room, "stoa.invited", &response).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn decline(
    State(AudienceState { chats, .. }): State<AudienceState>,
    Path((room, identity)): Path<(RoomName, String)>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    chats.signal(&room, "stoa.declined", &json!({ "identity": identity })).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn accept(
    State(api): State<LiveApi>,
    Path(room): Path<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::InvitationAccept>>,
) -> Result<ProtoJson<pb::Admission>, Error> {
    let pb::InvitationAccept { invitation } = request.body()?;
    let now_s = api.clock.now().as_secs();
    let invitation = api.authenticator.verify(&invitation)?;
    let (pass, room) = pass_for_call(&api, &request.caller, room).await?;
    let token = tokens::admission(&pass, &invitation, &room, now_s)?;
    let token = api.authenticator.vouch_as(token, &invitation);
    let expires_at = token.exp.unwrap_or_default();
    Ok(ProtoJson(pb::Admission { token: sign(&api, Some(&invitation.key), &token)?, expires_at }))
}

/// A pass and the room in its path, both with the call's real name. A viewer who is banned from
/// the stream gets neither.
async fn pass_for_call(
    api: &LiveApi,
    caller: &Caller,
    named: RoomName,
) -> Result<(Claims, RoomName), Error> {
    let mut pass = caller.0.clone();
    let Some(of_pass) = Viewing::of(&api.keys, &pass) else {
        return Ok((pass, named));
    };
    caller.require_room(&named)?;

    let chat = of_pass.chat.clone();
    let is_for_call = viewing::broadcast_of(&pass).is_some();
    require_no_ban(api, of_pass, is_for_call).await?;
    pass.grant.room = Some(chat.clone());
    Ok((pass, chat))
}

async fn require_no_ban(api: &LiveApi, viewing: Viewing, is_for_call: bool) -> Result<(), Error> {
    let Viewing { stream, access, .. } = viewing;
    let is_banned =
        api.log.read(move |rows| stream_bans::is_pass_banned(rows, &stream, &access, is_for_call));
    if is_banned.await? {
        return Err(ErrorCode::StreamDenied.into());
    }
    Ok(())
}

async fn audience(
    State(api): State<LiveApi>,
    Path(room): Path<RoomName>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Audience>, Error> {
    let egresses = api.egresses(Some(&room));
    let has_recorder = api.log.state().rooms.room(&room).is_some_and(|room| room.recording);
    let not_live = pb::Audience {
        mixing_disabled: api.config.is_mixing_disabled,
        on_air: egresses.iter().any(Egress::is_on_air),
        recording: has_recorder || egresses.iter().any(records),
        pushed: egresses.iter().any(|egress| egress.runs() && !egress.spec.targets.is_empty()),
        ..pb::Audience::default()
    };

    let is_out = |egress: &Egress| {
        let is_pushed = !egress.spec.ends_with_room() && !egress.spec.targets.is_empty();
        (egress.is_broadcast() || is_pushed)
            && matches!(egress.state, EgressState::Live | EgressState::Interrupted)
    };
    let Some(egress) = egresses.into_iter().rev().find(is_out) else {
        return Ok(ProtoJson(not_live));
    };
    let origin = api.config.origin.as_ref();
    let viewers = origin.map_or([0; 4], |origin| origin.cluster_viewers(&egress.stream));
    let viewers = viewers.into_iter().fold(0, u32::saturating_add);
    Ok(ProtoJson(pb::Audience { live: true, since: egress.created_at.0, viewers, ..not_live }))
}

/// Admits those who take part in a room, run it, record it or watch it.
fn require_presence(caller: &Caller, room: &RoomName) -> Result<(), Error> {
    let grant = &caller.grant;
    if !grant.room_join
        && !grant.room_admin
        && !grant.room_record
        && !has_claim(caller, WATCHES_CLAIM)
    {
        return Err(Error::GrantMissing("roomJoin"));
    }
    caller.require_room(room)
}

/// Whether an egress keeps what it gets, or is about to.
fn records(egress: &Egress) -> bool {
    let spec = &egress.spec;
    let keeps = spec.recording.is_some() || spec.screenshots.is_some() || !spec.exports.is_empty();
    egress.runs() && keeps
}
