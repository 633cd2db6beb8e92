//! An outgoing call. Its row and its participant exist before its INVITE leaves, and nothing ever
//! sends that INVITE again.

use std::{convert::Infallible, sync::Arc, time::Duration};

use cluster_http::Error;
use livekit_protocol as pb;
use phone_core::{
    address::{Uri, quoted},
    call::{Call, Invitation, RedirectFilter},
    digest::Credentials,
    flow::Flow,
    rtp::Keystroke,
};
use proto::{
    error::{ErrorCode, NodeError},
    grant::Grant,
    id::ParticipantSid,
    room::LeaveReason,
};
use state_calls::agents::id_from;
use state_telephony::sip_calls::{
    CallOutcome, Direction, Placement, SipCall, SipCallCommand, SipCalls,
};
use tokio::{sync::oneshot, time::Instant};

use crate::{
    SipError,
    attributes::is_own_attribute,
    audio::Signal,
    call::{MediaPort, PhoneCall, log_end, until_ended},
    ending::Ending,
    findings::report_trunk,
    line::LineTask,
    options::CallOptions,
    service::{Phone, random_token},
};

/// A request to dial that has been checked.
pub(crate) struct DialOrder {
    pub(crate) request: pb::CreateSipParticipantRequest,
    pub(crate) trunk: pb::SipOutboundTrunkInfo,
    pub(crate) options: CallOptions,
    pub(crate) placement: Placement,
    /// Our number.
    pub(crate) from: String,
    /// The URI in `From`. Without a host, it gets our address.
    pub(crate) caller: Uri,
    /// The number at the trunk's host.
    pub(crate) callee: Uri,
    /// What the INVITE's first line has in place of `callee`.
    pub(crate) request_uri: Option<String>,
    /// The trunk's first server, and those that are tried after it.
    pub(crate) flow: Flow,
    pub(crate) spares: Vec<Flow>,
    pub(crate) extension: Vec<Keystroke>,
}

/// Dials. The call goes on if this future is dropped.
pub(crate) async fn dial(
    phone: &Arc<Phone>,
    order: DialOrder,
) -> Result<pb::SipParticipantInfo, SipError> {
    let (mut call, line, grant) = prepare(phone, &order)?;
    let DialOrder { request, placement, .. } = order;
    let sip_call_id = call.record.id.clone();
    let (join_sender, joined) = oneshot::channel();
    let (answer_sender, answered) = oneshot::channel();
    call.awaiting_answer = Some(answer_sender);

    let shared = Arc::clone(phone);
    let seat = placement.clone();
    phone.spawn_dialog(async move {
        let ending =
            until_ended(&shared, call.make_outgoing(line, &seat, grant, join_sender)).await;
        call.finish(ending).await;
    });

    let sid = joined.await.map_err(|_| Error::Draining)??;
    if request.wait_until_answered {
        answered.await.map_err(|_| Error::Draining)??;
    }
    Ok(pb::SipParticipantInfo {
        participant_id: sid.to_string(),
        participant_identity: placement.identity.to_string(),
        room_name: placement.room.to_string(),
        sip_call_id,
    })
}

pub(crate) fn row_of(
    phone: &Phone,
    trunk: &pb::SipOutboundTrunkInfo,
    from: String,
    callee: &Uri,
    placement: Placement,
) -> SipCall {
    SipCall {
        id: id_from("SCL_", rand::random()),
        node: phone.log.node(),
        direction: Direction::Outbound,
        trunk: trunk.sip_trunk_id.clone(),
        from,
        to: callee.user.clone(),
        placement: Some(placement),
        moved_from: None,
        began_at: phone.log.log_time(),
        answered_at: None,
        hang_up: None,
    }
}

/// Puts a call into the history whose INVITE could not leave.
pub(crate) async fn store_unreached(phone: &Phone, call: SipCall, failure: &SipError) {
    let status = failure.status.as_ref().map_or(0, |status| status.code);
    let cause = failure.error.to_string();
    let id = call.id.clone();
    log_end(&call, status, &cause);
    report_trunk(&call.trunk, LeaveReason::SipTrunkFailure, &cause);

    let begin = SipCallCommand::Begin { call: Box::new(call), limits: phone.limits() };
    if phone.submit_within_limits(&begin).await.is_err() {
        return;
    }
    phone.traces.begin_call(&id, &id);
    phone.traces.of_call(&id).note(&cause);
    phone.traces.end_call(&id, true);

    let outcome = CallOutcome { cause, status, ..CallOutcome::default() };
    let _ = phone.log.submit_until_applied::<SipCalls>(&SipCallCommand::End { id, outcome }).await;
}

fn prepare(phone: &Arc<Phone>, order: &DialOrder) -> Result<(PhoneCall, LineTask, Grant), Error> {
    let DialOrder { request, trunk, options, flow, spares, callee, .. } = order;
    let tag = random_token();
    let inbox = phone.open_inbox(&tag).ok_or(Error::Overloaded)?;
    let end = phone.local_end(flow, tag);
    let (port, negotiator) = MediaPort::bind(phone, &end, options)
        .map_err(|error| NodeError::new(ErrorCode::SipLimitReached, error))?;
    let invitation = invitation(order, end.address.ip().to_string());
    let full_id = invitation.call_id.clone();
    let record = row_of(phone, trunk, order.from.clone(), callee, order.placement.clone());
    let redirects = redirect_filter(phone, &record.id, &invitation);
    let dialog = Call::outgoing(end, negotiator, invitation, flow.clone(), spares, Duration::ZERO)
        .with_redirects(redirects);

    let (mut call, line) =
        PhoneCall::new(phone, record, &full_id, options.clone(), dialog, inbox, port)
            .ok_or(Error::Internal)?;
    call.record.hang_up = line.stored_hang_up();
    call.extension.clone_from(&order.extension);
    call.status = "dialing";
    if request.hide_phone_number {
        call.hidden_numbers = vec![order.from.clone(), callee.user.clone()];
    }
    #[expect(deprecated, reason = "the SDKs still send it")]
    let plays_ringback = request.play_dialtone
        || request.play_ringtone
        || request.dialtone() != pb::SipDialtone::Disabled;
    call.audio.send_modify(|audio| audio.to_room = plays_ringback.then_some(Signal::RINGBACK));

    let name = match request.participant_name.as_str() {
        "" if request.hide_phone_number => "Phone".to_owned(),
        "" => format!("Phone {}", callee.user),
        given => given.to_owned(),
    };
    // A request may pass on the attributes of an earlier call.
    let attributes = request
        .participant_attributes
        .clone()
        .into_iter()
        .filter(|(key, _)| !is_own_attribute(key))
        .chain(call.own_attributes(&full_id, &callee.host));
    let grant = Grant {
        name,
        metadata: request.participant_metadata.clone(),
        attributes: attributes.collect(),
        ..Grant::default()
    };
    Ok((call, line, grant))
}

fn redirect_filter(phone: &Arc<Phone>, id: &str, invitation: &Invitation) -> RedirectFilter {
    let phone = Arc::clone(phone);
    let id = id.to_owned();
    let dialled = Uri::parse(&invitation.uri).unwrap_or_default();
    Box::new(move |uri| {
        let is_allowed = phone.node.reloaded.get().allows_redirect(&dialled, uri);
        if !is_allowed {
            let text = "a redirect was not followed: sip.outbound_prefixes must allow its number";
            phone.traces.of_call(&id).note(text);
        }
        is_allowed
    })
}

fn invitation(order: &DialOrder, own_host: String) -> Invitation {
    let DialOrder { request, trunk, callee, options, .. } = order;
    let mut caller = order.caller.clone();
    if caller.host.is_empty() {
        caller.host = own_host;
    }
    let in_header = request.sip_from_header.as_ref().map(|header| &header.display_name);
    let given = in_header.filter(|name| !name.is_empty()).or(request.display_name.as_ref());
    let name = match given.unwrap_or(&caller.user).as_str() {
        "" => String::new(),
        name => format!("{} ", quoted(name)),
    };
    let user =
        if request.to_user_override.is_empty() { &callee.user } else { &request.to_user_override };
    let to = Uri { user: user.clone(), port: callee.port, ..callee.address_of_record() };
    let credentials = Credentials {
        username: trunk.auth_username.clone(),
        password: trunk.auth_password.clone(),
    };

    Invitation {
        call_id: random_token(),
        uri: order.request_uri.clone().unwrap_or_else(|| callee.to_sip()),
        from: format!("{name}<{}>", caller.to_sip()),
        to: format!("<{}>", to.to_sip()),
        headers: options.headers.clone(),
        credentials: Some(credentials).filter(|it| !it.username.is_empty()),
    }
}

impl PhoneCall {
    async fn make_outgoing(
        &mut self,
        line: LineTask,
        placement: &Placement,
        grant: Grant,
        joined: oneshot::Sender<Result<ParticipantSid, Error>>,
    ) -> Result<Infallible, Ending> {
        let entered = self.enter_as_callee(placement, grant).await;
        let refusal = entered.as_ref().err().map(Ending::refused);
        let _ = joined.send(entered);
        if let Some(ending) = refusal {
            return Err(ending);
        }

        self.waiting_since = Instant::now();
        line.start();
        self.attend().await
    }

    /// It passes the lock and the waiting room, but no decision about the person.
    async fn enter_as_callee(
        &mut self,
        placement: &Placement,
        grant: Grant,
    ) -> Result<ParticipantSid, Error> {
        // The host may have decided at another node.
        self.phone.log.try_catch_up().await;
        let grant = self.apply_decisions(placement, grant).await?;
        self.record().await?;
        let sid = self.join(placement, grant, None).await?;
        self.apply_decisions_inside().await?;

        let id = self.record.id.clone();
        let command = SipCallCommand::Dial { id, limits: self.phone.limits() };
        self.phone.submit_within_limits(&command).await?;
        Ok(sid)
    }
}
