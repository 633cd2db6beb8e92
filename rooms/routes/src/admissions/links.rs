//! Invite links, and the knock by which their bearers and others ask to come in.

use std::{net::IpAddr, ops::RangeInclusive};

use axum::{
    extract::{FromRequestParts, State},
    http::request::Parts,
};
use cluster_http::{
    Caller, Error,
    client_address::address,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
    own_url,
    rate_limit::network_of,
};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use platform_auth::{
    AuthError, KeyGrant, Token,
    invite_link::{self, Role, VALID_S_DEFAULT, VALID_S_MAX},
    lineage::{AccountSource, Lineage},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::ErrorCode,
    id::{Identity, RoomName},
    room::{
        self,
        command::{RevokedTokens, RoomAction},
        model::NAME_BYTES_MAX,
    },
};
use state_calls::admissions::{
    AdmissionAction, AdmissionVerdict, HostingAction, is_guest_of_link, knocking_identity,
};
use state_machine::{endings::Provenance, rooms::Rooms};
use tokio::time::Instant;

use super::{HOST, require_host};
use crate::{RoomsApi, api::admission::passes_as_host};

/// A shorter secret could be guessed.
const DEVICE_BYTES: RangeInclusive<usize> = 16..=256;
/// An address may knock this many times for each request of a user: a whole class may share it.
const KNOCKS_PER_REST_REQUEST: u32 = 5;

const KNOCKER: Right<Knocker> = Right::new("a token for the room", |_: &Knocker, _| Ok(()))
    .and_in_handler("that it is an invite link's, or has roomJoin");

const CREATE: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/rooms/{room}/invite-links",
    HOST,
    "Makes a link for any number of guests, or of hosts. A link lasts one day, or `validFor` \
     seconds up to 30 days.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::NameTooLong, ErrorCode::NotPermitted]);
const REVOKE: Endpoint<ApiCaller> = Endpoint::delete(
    "/v1/rooms/{room}/invite-links/{role}",
    HOST,
    "Revokes all guests' links of a room, or all hosts' links.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::NotPermitted]);
const KNOCK: Endpoint<Knocker> = Endpoint::post(
    "/v1/rooms/{room}/knock",
    KNOCKER,
    "Asks to come into a room. For the token of an invite link, it returns a room token.",
)
.names_in_path()
.errors(&[ErrorCode::NameTooLong, ErrorCode::RoomFull]);

/// The bearer of a token that names a room, which may be an invite link's. All bearers of a link
/// are one caller, so knocks are limited by their address.
struct Knocker(Caller);

impl FromRequestParts<RoomsApi> for Knocker {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, api: &RoomsApi) -> Result<Self, Error> {
        let caller = api.authenticator.for_knock().authenticate(parts)?;
        caller.grant.room.as_ref().ok_or(Error::GrantMissing("room"))?;

        let bucket = format!("knock {}", network_of(address(&parts.extensions)));
        let per_second = api.limiter.limits.get().rest_user_per_second;
        let per_second = per_second.saturating_mul(KNOCKS_PER_REST_REQUEST);
        api.rest_limiter.second(Instant::now(), bucket, per_second)?;
        Ok(Self(caller))
    }
}

/// The knock of a user whose login has been checked.
pub struct AccountKnock<'a> {
    /// The token of the invite link, which has not been checked.
    pub link: &'a str,
    /// The account's id.
    pub user: &'a str,
    /// What the token ends with. `None`: a back end knocks for a name without an account.
    pub account: Option<AccountSource>,
    /// The API keys and the operator behind the login, with which the token ends too.
    pub makers: Provenance,
    /// The account's display name.
    pub name: &'a str,
    /// They leave the waiting room.
    pub cancel: bool,
    /// Where the request came from.
    pub address: IpAddr,
}

/// A knock of which it is settled whose it is.
struct Knock {
    identity: Identity,
    /// Without one, the name in the token counts.
    name: Option<String>,
    /// The account behind a verified name.
    account: Option<AccountSource>,
    /// The makers of that account's login.
    makers: Provenance,
    cancel: bool,
    drop_role: bool,
    address: IpAddr,
}

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints.serve(CREATE, create).serve(REVOKE, revoke).serve(KNOCK, knock)
}

async fn create(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::InviteLinkSpec>>,
) -> Result<ProtoJson<pb::InviteLink>, Error> {
    let caller = &request.caller;
    require_host(&api, caller, &room).await?;
    let state = api.log.state();
    let meeting = state.meeting(&room).main_room();
    let link = sign_link(&api, caller, &room, request.body()?, state.owned_rooms.title(meeting))?;

    let page = own_url("http", &request.parts.headers);
    let room = utf8_percent_encode(meeting.as_str(), NON_ALPHANUMERIC);
    let url = format!("{page}/?room={room}#token={}", link.token);
    Ok(ProtoJson(pb::InviteLink { url, ..link }))
}

/// Makes a link, without its URL, for a caller who has passed [`require_host`].
///
/// # Errors
/// A field is not valid, or the caller may not make such a link.
pub fn sign_link(
    api: &RoomsApi,
    caller: &Caller,
    room: &RoomName,
    spec: pb::InviteLinkSpec,
    title: Option<&str>,
) -> Result<pb::InviteLink, Error> {
    // Otherwise the link would fail only in the hands of a guest.
    api.keys.require_grant(&caller.key, KeyGrant::RoomJoin)?;
    check_name("the room's name", room.as_str())?;
    let pb::InviteLinkSpec { role, valid_for } = spec;
    let role = if role.is_empty() { Role::Guest } else { role_named(&role)? };
    if role == Role::Host {
        caller.refuse_co_host("make a link for hosts")?;
    }
    let valid_s = valid_for.map_or(VALID_S_DEFAULT, u64::from);
    if !(1..=VALID_S_MAX).contains(&valid_s) {
        return Err(Error::field("validFor", format!("1 to {VALID_S_MAX} seconds are allowed")));
    }

    let state = api.log.state();
    let meeting = state.meeting(room);
    let room = meeting.main_room();
    let now_s = api.clock.now().as_secs();
    let is_in_call = caller.identity.as_ref().is_some_and(|maker| meeting.contains(maker));
    if !is_in_call && has_lost_link(api, room, caller) {
        return Err(AuthError::LinkEnded.into());
    }
    let expires_at = (now_s + valid_s).min(invite_link::latest_expiry_s(caller, is_in_call));
    let link = role.link(room.as_str(), issue_time_s(api, room, role), expires_at);
    let link = link.with_lineage(&api.authenticator.lineage_from(caller)?);
    let token = sign(api, caller, invite_link::with_title(link, title), Provenance::default())?;
    Ok(pb::InviteLink { url: String::new(), token, expires_at })
}

/// Whether a link or a person that a host came by has ended since. A host who was in the call then
/// keeps their token, but must not turn it into a new link where nobody sees them.
fn has_lost_link(api: &RoomsApi, room: &RoomName, host: &Caller) -> bool {
    let Some(lineage) = host.token.lineage() else { return false };
    let state = api.log.state();
    let mut standings = lineage.sources.iter().filter_map(|source| state.standing(room, source));
    standings.any(|standing| standing.ended_at > Some(lineage.seen))
}

async fn revoke(
    State(api): State<RoomsApi>,
    PathParameters((room, role)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let role = role_named(&role)?;
    if role == Role::Host {
        request.caller.refuse_co_host("revoke the hosts' links")?;
    }

    api.log.linearizable().await?;
    let room = api.log.state().meeting(&room).main_room().clone();
    let issued_before_s = issue_time_s(&api, &room, role) + 1;
    let tokens = RevokedTokens { issued_before_s, undated_until_s: 0 };
    let action = RoomAction::Revoke { identity: role.link_identity(), tokens };
    api.submit::<Rooms>(&room::RoomCommand { room, action }).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn knock(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<Knocker, ProtoJson<pb::DoorKnock>>,
) -> Result<ProtoJson<pb::DoorAnswer>, Error> {
    let Knocker(caller) = &request.caller;
    let pb::DoorKnock { name, device, cancel, drop_role } = request.body()?;
    check_name("name", &name)?;
    let role = Role::of(caller);
    let identity = match role {
        Some(role) => {
            check_link_lasts(&api, caller)?;
            bearer_of_device(role, &room, &device)?
        }
        None => {
            caller.require_room_join()?;
            caller.identity.clone().ok_or(Error::IdentityMissing)?
        }
    };
    let may_rename = caller.grant.permission.can_update_metadata && !identity.is_verified();
    let name = Some(name).filter(|name| (role.is_some() || may_rename) && !name.trim().is_empty());

    let makers = Provenance::default();
    let address = request.address();
    let knock = Knock { identity, name, account: None, makers, cancel, drop_role, address };
    answer_knock(&api, caller, room, knock).await.map(ProtoJson)
}

/// Answers the bearer of a link who is signed in. They get the account's name, and an identity that
/// says so.
///
/// # Errors
/// The link is none into `room`, or has ended; the waiting room is full.
pub async fn knock_as_account(
    api: &RoomsApi,
    room: RoomName,
    knock: AccountKnock<'_>,
) -> Result<pb::DoorAnswer, Error> {
    let AccountKnock { link, user, account, makers, name, cancel, address } = knock;
    let link = api.authenticator.for_knock().verify(link)?;
    let no_link = || Error::field("link", "the token of an invite link is expected");
    let role = Role::of(&link).ok_or_else(no_link)?;
    if link.grant.room.as_ref() != Some(&room) {
        return Err(Error::WrongRoom);
    }
    link.reach().require(room.as_str())?;
    check_link_lasts(api, &link)?;

    let state = api.log.state();
    let level = api.log.level();
    let entered = room.clone();
    let user = user.to_owned();
    let identity = api
        .log
        .read(move |rows| knocking_identity(&state, rows, level, role.name(), &entered, &user))
        .await?;
    let name = name.get(..name.floor_char_boundary(NAME_BYTES_MAX)).map(str::to_owned);
    // A co-host's role is the account's, so no other user of the device could inherit it.
    let knock = Knock { identity, name, account, makers, cancel, drop_role: false, address };
    answer_knock(api, &link, room, knock).await
}

async fn answer_knock(
    api: &RoomsApi,
    caller: &Caller,
    room: RoomName,
    knock: Knock,
) -> Result<pb::DoorAnswer, Error> {
    let Knock { identity, name, account, makers, cancel, drop_role, address } = knock;
    let is_named = name.is_some();
    let name = name.unwrap_or_else(|| caller.grant.name.clone());

    let role = Role::of(caller);
    let is_host = role.map_or_else(|| passes_as_host(&caller.grant), |role| role == Role::Host);
    // Before admission is checked, so that a removal in between ends the new token.
    let lineage = role.map(|_| lineage_of_bearer(api, caller, &room, &identity)).transpose()?;
    let mut decision = api.check_admission(&room, &identity, is_host).await?;
    if drop_role && !cancel && is_co_host_by_link(api, &room, &identity) {
        let action = HostingAction::SetCoHost { identity: identity.clone(), is_co_host: false };
        api.change_hosting(&room, action).await?;
        decision = api.check_admission(&room, &identity, role == Some(Role::Host)).await?;
    }
    if is_named
        && !cancel
        && matches!(decision.verdict, AdmissionVerdict::Wait { until: Some(_) })
        && api.waiting_name(&room, &identity).await?.is_some_and(|listed| listed != name)
    {
        // A renewed place keeps its name, so another name takes a new place.
        api.change_admission(&room, AdmissionAction::Withdraw(identity.clone())).await?;
        decision = api.check_admission(&room, &identity, is_host).await?;
    }
    let mut answer = pb::DoorAnswer {
        identity: identity.to_string(),
        awaits_host: decision.verdict == AdmissionVerdict::AwaitHost,
        ended: api.log.state().meeting(&room).is_ended_for_all(),
        meeting: api.log.state().meeting_number(&room).unwrap_or(0),
        ..pb::DoorAnswer::default()
    };
    if cancel {
        if matches!(decision.verdict, AdmissionVerdict::Wait { until: Some(_) }) {
            api.change_admission(&room, AdmissionAction::Withdraw(identity)).await?;
        }
        return Ok(pb::DoorAnswer { state: "cancelled".to_owned(), ..answer });
    }

    let is_undecided = !decision.is_admitted && decision.verdict != AdmissionVerdict::Denied;
    let is_removed = role.is_some() && is_undecided && was_removed(api, &room, &identity);
    let verdict = if is_removed { AdmissionVerdict::Removed } else { decision.verdict };
    api.keep_waiting(&room, &identity, &name, verdict, address).await?;

    if let Some(role) = role.filter(|_| verdict == AdmissionVerdict::Enter) {
        let revoked = api.log.state().revoked_tokens(&room, &identity);
        let now_s = api.clock.now().as_secs();
        let mut token = role.bearer_token(caller, &room, &identity, revoked, now_s);
        let name = decision.fixed_name.unwrap_or(name);
        token.name = (!name.is_empty()).then_some(name);
        let token = token.with_lineage(&Lineage { account, ..lineage.unwrap_or_default() });
        answer.token = sign(api, caller, token, makers)?;
    }
    let assigned =
        breakout_of(api, &room, &identity).filter(|_| verdict == AdmissionVerdict::Enter);
    answer.assigned = assigned.unwrap_or_default();
    Ok(pb::DoorAnswer { state: state_name(verdict).to_owned(), ..answer })
}

/// The breakout room to which somebody is assigned, unless it has ended.
fn breakout_of(api: &RoomsApi, room: &RoomName, identity: &Identity) -> Option<String> {
    let state = api.log.state();
    let assigned = state.standing(room, identity)?.breakout.as_ref()?;
    state.meeting(room).has_breakout(assigned).then(|| assigned.to_string())
}

fn is_co_host_by_link(api: &RoomsApi, room: &RoomName, identity: &Identity) -> bool {
    is_guest_of_link(identity) && api.log.state().host_roles(room, identity).is_co_host
}

/// The lineage of the token that a link gives. If the link holds only because its maker is spared,
/// the ending still counts against the token, which would otherwise outlast the room.
fn lineage_of_bearer(
    api: &RoomsApi,
    link: &Caller,
    room: &RoomName,
    bearer: &Identity,
) -> Result<Lineage, Error> {
    let mut lineage = api.authenticator.lineage_from(link)?;
    if let Some(of_link) = link.token.lineage().filter(|_| has_lost_link(api, room, link)) {
        lineage.seen = of_link.seen;
        lineage.overruled = api.log.state().standing(room, bearer).and_then(|own| own.ended_at);
    }
    Ok(lineage)
}

/// Other tokens get a minute more, by which a link could outlast its revocation.
fn check_link_lasts(api: &RoomsApi, link: &Caller) -> Result<(), Error> {
    if api.clock.now().as_secs() >= link.expires_at_s {
        return Err(AuthError::Expired.into());
    }
    Ok(())
}

fn bearer_of_device(role: Role, room: &RoomName, device: &str) -> Result<Identity, Error> {
    if !DEVICE_BYTES.contains(&device.len()) {
        return Err(Error::field("device", "a random secret of 16 to 256 bytes is expected"));
    }
    Ok(role.bearer_identity(room, device))
}

/// Whether the server API or the console removed somebody since the room opened. That only revokes
/// tokens, and a link would give a new one at once.
fn was_removed(api: &RoomsApi, room: &RoomName, identity: &Identity) -> bool {
    let state = api.log.state();
    let Some(opened_at) = state.rooms.room(room).map(|room| room.created_at) else { return false };
    let ended_at = state.standing(room, identity).and_then(|standing| standing.ended_at);
    ended_at >= Some(opened_at)
        || state.rooms.revoked_tokens(room, identity).issued_before_s > opened_at.as_secs()
}

/// The date of a link that is made now. It lies behind the last revocation, which reaches into the
/// next second.
fn issue_time_s(api: &RoomsApi, room: &RoomName, role: Role) -> u64 {
    let revoked = api.log.state().rooms.revoked_tokens(room, &role.link_identity());
    api.clock.now().as_secs().max(revoked.issued_before_s)
}

/// Signs with the caller's key, so that a link allows no more than that key may sign. The token
/// ends with the caller's makers, and with the `others`.
fn sign(
    api: &RoomsApi,
    caller: &Caller,
    token: Token,
    others: Provenance,
) -> Result<String, Error> {
    let token = if others.is_empty() {
        api.authenticator.vouch_as(token, caller)
    } else {
        api.authenticator.vouch(token, &api.authenticator.provenance(caller).and(others))
    };

    let key = caller.key.as_str();
    api.keys.sign(Some(key), &token).map_err(|error| match error {
        platform_auth::SignError::NotPermitted(grant) => {
            AuthError::KeyNotPermitted { key: key.to_owned(), grant }.into()
        }
        platform_auth::SignError::UnknownKey => AuthError::UnknownKey.into(),
        platform_auth::SignError::Encoding => Error::Internal,
    })
}

fn role_named(name: &str) -> Result<Role, Error> {
    Role::named(name).ok_or_else(|| Error::field("role", "guest or host is expected"))
}

const fn check_name(what: &'static str, name: &str) -> Result<(), Error> {
    if name.len() > NAME_BYTES_MAX {
        return Err(Error::NameTooLong { what, limit: NAME_BYTES_MAX });
    }
    Ok(())
}

const fn state_name(verdict: AdmissionVerdict) -> &'static str {
    match verdict {
        AdmissionVerdict::Enter => "admitted",
        AdmissionVerdict::Wait { .. } | AdmissionVerdict::AwaitHost => "waiting",
        AdmissionVerdict::Locked => "locked",
        AdmissionVerdict::Denied => "denied",
        AdmissionVerdict::Removed => "removed",
    }
}
