//! The list of calls, and the messages of each.

use axum::{Json, extract::State};
use cluster_http::{
    ApiState, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
};
use platform_auth::KeyGrant;
use proto::error::{ErrorCode, NodeError};
use rooms_routes::RoomsApi;
use schemars::JsonSchema;
use serde::Serialize;
use state_telephony::sip_calls::{self, CallOutcome, Direction, EndedCall, SipCall};

use crate::{
    PhoneService, dial_in,
    peers::Question,
    refusals::{KeptRefusal, RefusedSipCall, merged},
    registration_states::SipRegistrationState,
    service::Phone,
    traces::{FailedHangUp, SipTrace},
};

const SIP_ADMIN: Right<ApiCaller> = Right::new("sip.admin or nodeAdmin", |caller, _| {
    if KeyGrant::SipAdmin.is_claimed_by(&caller.token) {
        return Ok(());
    }
    caller.require_node_admin().map_err(|_| Error::GrantMissing("sip.admin"))
});

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/sip/calls",
    SIP_ADMIN,
    "Lists the telephone calls under way, the last that have ended, and the last that were refused \
     with their cause. An application's key is refused.",
);
const TRACE: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/sip/traces/{id}",
    SIP_ADMIN,
    "Returns the last SIP messages of a listed call, refusal or registration, without \
     credentials, and the figures of a call's audio. An application's key is refused.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::SipDisabled]);

/// Longer than the id of any call, refusal or registration.
const ID_BYTES_MAX: usize = 64;

/// The telephone calls of the cluster, the latest first.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SipCallList {
    /// Whether the node that was asked has a telephone. Without one, the lists are empty.
    enabled: bool,
    /// Those under way.
    calls: Vec<SipCallSummary>,
    /// The last 100 that have ended.
    ended: Vec<SipCallSummary>,
    /// The last 100 kinds of incoming calls that were refused. A node forgets its own when it
    /// stops.
    refused: Vec<RefusedSipCall>,
    /// The accounts of `sip.registrations`.
    registrations: Vec<SipRegistrationState>,
    /// The nodes whose refusals are missing.
    unreached_nodes: Vec<u16>,
}

/// A telephone call. Times are in milliseconds since 1970.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SipCallSummary {
    id: String,
    node: u16,
    /// `inbound` or `outbound`.
    direction: &'static str,
    /// Empty for a trunk that came with the request.
    trunk: String,
    /// The dispatch rule of an inbound call.
    rule: String,
    from: String,
    to: String,
    /// Empty until a PIN has chosen it.
    room: String,
    identity: String,
    began_at: u64,
    answered_at: Option<u64>,
    /// Only of a call that has ended.
    end: Option<SipCallEnd>,
}

/// How a telephone call went.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SipCallEnd {
    at: u64,
    /// Why it ended, as a sentence. Until its node stops, also that its BYE has failed.
    cause: String,
    /// The final response to its INVITE.
    status: u16,
    /// Empty if no audio was agreed.
    codec: String,
    /// Whether its audio was SRTP.
    encrypted: bool,
    /// The packets of the far end that came.
    packets_received: u64,
    /// Those that did not.
    packets_lost: u64,
}

/// The state of the routes.
#[derive(Clone)]
pub(crate) struct SipApi {
    pub(crate) api: RoomsApi,
    pub(crate) phone: Option<PhoneService>,
}

impl axum::extract::FromRef<SipApi> for ApiState {
    fn from_ref(state: &SipApi) -> Self {
        Self::clone(&state.api)
    }
}

/// The telephone's REST API, which a node without one serves too.
pub(crate) fn endpoints(api: RoomsApi, phone: Option<PhoneService>) -> Endpoints<()> {
    let own = Endpoints::default().serve(LIST, list).serve(TRACE, trace);
    dial_in::endpoints(own).with_state(SipApi { api, phone })
}

async fn list(
    State(state): State<SipApi>,
    _: ApiRequest<ApiCaller>,
) -> Result<Json<SipCallList>, Error> {
    let Some(PhoneService(phone, _)) = &state.phone else {
        return Ok(Json(SipCallList::default()));
    };
    let (mut calls, ended) =
        phone.log.read(|rows| (sip_calls::current(rows), sip_calls::ended(rows))).await?;
    calls.sort_by_key(|call| std::cmp::Reverse(call.began_at));

    let ((theirs, unreached_nodes), registrations, ended) = tokio::join!(
        phone.ask_others::<Vec<KeptRefusal>>(Question::Refusals),
        registrations(phone),
        with_failed_hang_ups(phone, ended)
    );
    let mut refused = phone.refusals.list();
    refused.extend(theirs.into_iter().flatten());
    let refused = merged(refused);

    Ok(Json(SipCallList {
        enabled: true,
        calls: calls.into_iter().map(summary).collect(),
        ended: ended.into_iter().rev().map(summary_of_ended).collect(),
        refused: refused.into_iter().map(|refusal| phone.listed_refusal(refusal)).collect(),
        registrations,
        unreached_nodes,
    }))
}

impl Phone {
    /// The id of a refusal or a registration. It is keyed, because it may stand in the
    /// logs of proxies, and numbers are easy to try.
    pub(crate) fn trace_id(&self, prefix: &str, node: u16, parts: &[&str]) -> String {
        let text = parts.join("\n");
        let mac = self.secret.mac("sip trace", &[&node.to_be_bytes(), text.as_bytes()]);
        format!("{prefix}{}", hex::encode(mac.get(..8).unwrap_or_default()))
    }

    /// `None`: this node has no call, refusal or registration with this id.
    pub(crate) fn show_trace(&self, id: &str) -> Option<SipTrace> {
        let other = || self.trace_of_refusal(id).or_else(|| self.registration_states.trace(id));
        self.traces.show_call(id).or_else(|| other().map(|trace| trace.show()))
    }
}

async fn registrations(phone: &Phone) -> Vec<SipRegistrationState> {
    let mut states = phone.registration_states.list();
    let (theirs, _) = phone.ask_others::<Vec<SipRegistrationState>>(Question::Registrations).await;
    states.extend(theirs.into_iter().flatten());
    states
}

async fn with_failed_hang_ups(phone: &Phone, mut ended: Vec<EndedCall>) -> Vec<EndedCall> {
    let (theirs, _) = phone.ask_others::<Vec<FailedHangUp>>(Question::FailedHangUps).await;
    for failure in theirs.into_iter().flatten().chain(phone.traces.failed_hang_ups()) {
        if let Some(EndedCall { outcome, .. }) =
            ended.iter_mut().rfind(|ended| ended.call.id == failure.call)
        {
            outcome.cause = format!("{}; {}", outcome.cause, failure.cause);
        }
    }
    ended
}

async fn trace(
    State(state): State<SipApi>,
    PathParameters(id): PathParameters<String>,
    _: ApiRequest<ApiCaller>,
) -> Result<Json<SipTrace>, Error> {
    let PhoneService(phone, _) = state.phone.as_ref().ok_or_else(crate::service::disabled)?;
    let found = if id.len() > ID_BYTES_MAX {
        None
    } else if id.starts_with("SCL_") {
        trace_of_call(phone, id).await?
    } else {
        trace_at_any_node(phone, id).await
    };

    let text = "id: /v1/sip/calls lists no such call, refusal or registration";
    Ok(Json(found.ok_or_else(|| NodeError::new(ErrorCode::NotFound, text))?))
}

/// The row decides, so the messages go with it when its application is deleted.
async fn trace_of_call(phone: &Phone, id: String) -> Result<Option<SipTrace>, Error> {
    let wanted = id.clone();
    let reading = phone.log.read(move |rows| {
        let ended = sip_calls::ended(rows).into_iter().rev().map(|ended| ended.call);
        sip_calls::current(rows).into_iter().chain(ended).find(|call| call.id == wanted)
    });
    let Some(SipCall { node, .. }) = reading.await? else { return Ok(None) };

    let answer = if node == phone.log.node() {
        Some(phone.show_trace(&id))
    } else {
        phone.ask(node, Question::Trace(id)).await
    };
    Ok(Some(answer.map_or_else(|| SipTrace::missing(vec![node.0]), Option::unwrap_or_default)))
}

async fn trace_at_any_node(phone: &Phone, id: String) -> Option<SipTrace> {
    if let Some(own) = phone.show_trace(&id) {
        return Some(own);
    }
    let (answers, unreached) = phone.ask_others::<Option<SipTrace>>(Question::Trace(id)).await;
    let missing = (!unreached.is_empty()).then(|| SipTrace::missing(unreached));
    answers.into_iter().flatten().next().or(missing)
}

fn summary(call: SipCall) -> SipCallSummary {
    let SipCall { id, node, direction, trunk, from, to, placement, began_at, answered_at, .. } =
        call;
    let place = placement.map(|it| (it.rule, it.room.to_string(), it.identity.to_string()));
    let (rule, room, identity) = place.unwrap_or_default();
    SipCallSummary {
        id,
        node: node.0,
        direction: if direction == Direction::Inbound { "inbound" } else { "outbound" },
        trunk,
        rule,
        from,
        to,
        room,
        identity,
        began_at: began_at.0,
        answered_at: answered_at.map(|at| at.0),
        end: None,
    }
}

fn summary_of_ended(EndedCall { call, ended_at, outcome }: EndedCall) -> SipCallSummary {
    let CallOutcome {
        cause,
        status,
        codec,
        is_encrypted: encrypted,
        packets_received,
        packets_lost,
    } = outcome;
    let end = SipCallEnd {
        at: ended_at.0,
        cause,
        status,
        codec,
        encrypted,
        packets_received,
        packets_lost,
    };
    SipCallSummary { end: Some(end), ..summary(call) }
}
