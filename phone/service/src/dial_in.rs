//! Dialling in to meetings: the PINs that hosts make, and where they lead.
//!
//! A PIN is a link in digits. That of a room's owner stands for the room's short link, and any
//! other for a guests' invite link of its maker. So whatever ends the link ends the PIN.

use axum::{Json, extract::State, response::NoContent};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
};
use livekit_protocol::{self as lk, sip_dispatch_rule::Rule};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    time::LogTime,
};
use rooms_routes::{require_host, sign_link};
use schemars::JsonSchema;
use serde::Serialize;
use state_calls::owned_rooms::{self, owner_identity};
use state_machine::standing_table::is_login;
use state_telephony::{
    meeting_pins::{
        self, MakerDigest, MeetingPin, MeetingPinCommand, MeetingPins, PINS_OF_MEETING_MAX,
    },
    trunks::PinDigest,
};

use crate::{routes::SipApi, service::Phone};

/// The PIN alone finds its meeting, so a guess is tried against all PINs of the cluster.
pub(crate) const PIN_DIGITS: usize = 12;
const SEALED_FOR: &str = "sip meeting pin";
/// Agents take a call without `sip.ruleID` for an outbound one.
const RULE_ID: &str = "meeting";

const PATH: &str = "/v1/rooms/{room}/dial-in";
const HOST: Right<ApiCaller> = ApiCaller::ROOM_ADMIN.and_in_handler("not to be kept out of it");

const SHOW: Endpoint<ApiCaller> = Endpoint::get(
    PATH,
    HOST,
    "Returns the telephone numbers of meetings, and the caller's own PIN for this one.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied]);
const MAKE: Endpoint<ApiCaller> = Endpoint::post(
    PATH,
    HOST,
    "Makes a PIN with which guests dial in, in place of the caller's earlier one.",
)
.names_in_path()
.errors(&[
    ErrorCode::AdmissionDenied,
    ErrorCode::NameTooLong,
    ErrorCode::SipDisabled,
    ErrorCode::SipOverlap,
    ErrorCode::TooMany,
]);
const END: Endpoint<ApiCaller> =
    Endpoint::delete(PATH, HOST, "Ends the caller's own PIN. Those who have dialled in stay.")
        .names_in_path()
        .errors(&[ErrorCode::AdmissionDenied, ErrorCode::SipDisabled]);

/// How guests reach a meeting by telephone.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct DialIn {
    /// The numbers to call, from `sip.meeting_numbers`. Without any, nobody can dial in.
    numbers: Vec<String>,
    /// The digits to enter, followed by `#`. Missing if the caller has no PIN that holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pin: Option<String>,
    /// When the PIN expires, in seconds since 1970. Missing if it lasts as a short link does.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<u64>,
}

/// A PIN whose link holds.
struct ValidPin {
    digits: String,
    expires_at_s: Option<u64>,
}

pub(crate) fn endpoints(endpoints: Endpoints<SipApi>) -> Endpoints<SipApi> {
    endpoints.serve(SHOW, show).serve(MAKE, make).serve(END, end)
}

async fn show(
    State(state): State<SipApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<Json<DialIn>, Error> {
    require_host(&state.api, &request.caller, &room).await?;
    let Ok(phone) = phone_of_meetings(&state) else { return Ok(Json(DialIn::default())) };
    phone.log.linearizable().await?;

    let meeting = phone.log.state().meeting(&room).main_room().clone();
    let maker = phone.maker_digest(&request.caller);
    let own = phone.log.read(move |rows| meeting_pins::of_maker(rows, &meeting, &maker)).await?;
    Ok(Json(phone.dial_in(own.as_ref()).await?))
}

async fn make(
    State(state): State<SipApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::InviteLinkSpec>>,
) -> Result<Json<DialIn>, Error> {
    let caller = &request.caller;
    require_host(&state.api, caller, &room).await?;
    let phone = phone_of_meetings(&state)?;
    let spec: pb::InviteLinkSpec = request.body()?;
    if !["", "guest"].contains(&spec.role.as_str()) {
        return Err(Error::field("role", "a caller can only be a guest"));
    }
    phone.log.linearizable().await?;

    let meeting = phone.log.state().meeting(&room).main_room().clone();
    let is_lasting = spec.valid_for.is_none() && phone.is_owner(caller, &meeting);
    let (link, expires_at) = if is_lasting {
        (phone.short_link_code(&meeting).await?.ok_or_else(owned_rooms::no_such_room)?, None)
    } else {
        let link = sign_link(&state.api, caller, &room, spec, None)?;
        let expires_at = phone.log.log_time_at(LogTime(link.expires_at.saturating_mul(1_000)));
        (link.token, Some(expires_at))
    };

    let digits: String = (0..PIN_DIGITS).map(|_| rand::random_range('0'..='9')).collect();
    let sealed = phone.secret.seal(SEALED_FOR, format!("{digits} {link}").as_bytes());
    let pin = MeetingPin {
        digest: phone.pin_digest(&digits).ok_or(Error::Internal)?,
        meeting,
        maker: phone.maker_digest(caller),
        expires_at,
        sealed: sealed.ok_or(Error::Internal)?,
    };
    let ended = phone.pins_to_evict(&pin.meeting).await?;
    let command = MeetingPinCommand::Put { pin: pin.clone(), ended };
    let provenance = state.api.authenticator.provenance(caller);
    state.api.submit_for::<MeetingPins>(&provenance, &command).await.inspect_err(count_refusal)?;
    Ok(Json(phone.dial_in(Some(&pin)).await?))
}

async fn end(
    State(state): State<SipApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<NoContent, Error> {
    require_host(&state.api, &request.caller, &room).await?;
    let phone = phone_of_meetings(&state)?;

    let meeting = phone.log.state().meeting(&room).main_room().clone();
    let maker = phone.maker_digest(&request.caller);
    state.api.submit::<MeetingPins>(&MeetingPinCommand::Delete { meeting, maker }).await?;
    Ok(NoContent)
}

fn phone_of_meetings(state: &SipApi) -> Result<&Phone, Error> {
    let phone = state.phone.as_ref().map(|service| &*service.0);
    let text = "meetings have no telephone number; sip.meeting_numbers gives them one";
    phone
        .filter(|phone| !phone.config.meeting_numbers.is_empty())
        .ok_or_else(|| NodeError::new(ErrorCode::SipDisabled, text).into())
}

fn count_refusal(error: &Error) {
    if error.code() == ErrorCode::TooMany {
        metrics::counter!("stoa_doors_refused_total").increment(1);
    }
}

/// The rule that a meeting's PIN amounts to. Guests need not know each other's numbers.
pub(crate) fn rule_of_meeting(meeting: &RoomName) -> lk::SipDispatchRuleInfo {
    let direct = lk::SipDispatchRuleDirect { room_name: meeting.to_string(), pin: String::new() };
    lk::SipDispatchRuleInfo {
        sip_dispatch_rule_id: RULE_ID.to_owned(),
        rule: Some(lk::SipDispatchRule { rule: Some(Rule::DispatchRuleDirect(direct)) }),
        hide_phone_number: true,
        ..lk::SipDispatchRuleInfo::default()
    }
}

impl Phone {
    /// The meeting that a PIN leads into now.
    pub(crate) async fn meeting_of_pin(
        &self,
        digest: PinDigest,
    ) -> Result<Option<RoomName>, Error> {
        // It may have been made or ended at another node.
        self.log.linearizable().await?;
        let found = self.log.read(move |rows| {
            meeting_pins::find(rows, &digest).filter(|_| !meeting_pins::is_suspended(rows, &digest))
        });
        let Some(pin) = found.await? else { return Ok(None) };
        Ok(self.open_if_valid(&pin).await?.map(|_| pin.meeting))
    }

    async fn dial_in(&self, own: Option<&MeetingPin>) -> Result<DialIn, Error> {
        let mut dial_in =
            DialIn { numbers: self.config.meeting_numbers.clone(), ..DialIn::default() };
        if let Some(own) = own
            && let Some(ValidPin { digits, expires_at_s }) = self.open_if_valid(own).await?
        {
            dial_in.pin = Some(digits);
            dial_in.expires_at = expires_at_s;
        }
        Ok(dial_in)
    }

    async fn open_if_valid(&self, pin: &MeetingPin) -> Result<Option<ValidPin>, Error> {
        let opened = self.unseal(SEALED_FOR, &pin.sealed);
        let opened = opened.and_then(|bytes| String::from_utf8(bytes).ok());
        let Some((digits, link)) = opened.as_deref().and_then(|text| text.split_once(' ')) else {
            return Ok(None);
        };

        let valid = |expires_at_s| ValidPin { digits: digits.to_owned(), expires_at_s };
        if pin.expires_at.is_none() {
            let code = self.short_link_code(&pin.meeting).await?;
            return Ok(code.filter(|code| code == link).map(|_| valid(None)));
        }

        let verified = self.node.api.authenticator.for_knock().verify(link).ok();
        // Verification alone would allow a minute more.
        let current = verified.filter(|claims| self.log.now().as_secs() < claims.expires_at_s);
        Ok(current.map(|claims| valid(Some(claims.expires_at_s))))
    }

    /// `None` unless the meeting has a short link that works.
    async fn short_link_code(&self, meeting: &RoomName) -> Result<Option<String>, Error> {
        if self.log.state().owned_rooms.get(meeting.as_str()).is_none_or(|own| own.is_suspended) {
            return Ok(None);
        }
        let meeting = meeting.clone();
        let room = self.log.read(move |rows| owned_rooms::get(rows, &meeting)).await?;
        Ok(room.map(|room| room.code.to_string()))
    }

    /// The PINs of a full meeting whose links have ended. Otherwise they stay, because a link holds
    /// again when its maker is back in the call.
    async fn pins_to_evict(&self, meeting: &RoomName) -> Result<Vec<PinDigest>, Error> {
        let meeting = meeting.clone();
        let pins = self.log.read(move |rows| meeting_pins::of_meeting(rows, &meeting)).await?;
        let mut ended = Vec::new();
        if pins.len() >= PINS_OF_MEETING_MAX {
            for pin in pins.iter().filter(|pin| pin.expires_at.is_some()) {
                if self.open_if_valid(pin).await?.is_none() {
                    ended.push(pin.digest);
                }
            }
        }
        Ok(ended)
    }

    /// Whether the caller has the token that a login of the room's owner gives.
    fn is_owner(&self, caller: &Caller, meeting: &RoomName) -> bool {
        let state = self.log.state();
        let owner = state.owned_rooms.get(meeting.as_str()).map(|own| owner_identity(&own.owner));
        let source = caller.token.lineage().and_then(|mut lineage| lineage.sources.pop());
        owner.is_some() && owner == caller.identity && source.is_some_and(|it| is_login(&it))
    }

    fn maker_digest(&self, maker: &Caller) -> MakerDigest {
        let identity = maker.identity.as_ref().map_or("", Identity::as_str);
        self.lookup_digest("sip pin maker", identity)
    }
}
