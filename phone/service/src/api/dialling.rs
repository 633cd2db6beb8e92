//! `CreateSIPParticipant` and `TransferSIPParticipant`, the two methods that cost money.

use std::time::Duration;

use cluster_http::Error;
use livekit_protocol::{self as pb, SipTransferReason, SipTransferStatus};
use phone_core::{
    address::Uri,
    call::TransferFailure,
    flow::{Flow, Transport},
    message::Status,
    rtp::{Keystroke, QUEUED_KEYS_MAX},
};
use platform_outbound::ResolveError;
use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    room::model::NAME_BYTES_MAX,
};
use state_calls::agents::id_from;
use state_telephony::{
    sip_calls::{Placement, SipCallCommand},
    trunks::PhoneNumber,
};
use tokio::sync::oneshot;

use super::{Described as _, SipError, check_text, trunks::carrier_of, unsupported};
use crate::{
    PhoneService,
    line::TransferOrder,
    options::{CallOptions, checked_headers, ringing_timeout},
    outbound::{self, DialOrder},
    traces::Trace,
};

const TRANSFER_RINGS_FOR: Duration = Duration::from_secs(30);

impl PhoneService {
    /// Dials a number into a room.
    ///
    /// # Errors
    /// The request is not valid or over a limit, the room refuses, or the call that it waits for
    /// fails.
    pub async fn dial(
        &self,
        request: pb::CreateSipParticipantRequest,
    ) -> Result<pb::SipParticipantInfo, SipError> {
        if !self.0.is_serving() {
            return Err(Error::Draining.into());
        }
        check_request(&request)?;
        let trunk = self.trunk_of(&request).await?;
        let options = CallOptions::of_outbound_trunk(&trunk)?.with_request(&request)?;
        let callee =
            Uri { user: number("sip_call_to", &request.sip_call_to)?, ..carrier_of(&trunk)? };
        self.check_allowed(&callee.user)?;
        if !request.to_user_override.is_empty() {
            // Some carriers route by that header.
            self.check_allowed(&request.to_user_override)?;
        }
        let own =
            Some(&request.sip_number).filter(|it| !it.is_empty()).or_else(|| trunk.numbers.first());
        let from = number("sip_number", own.map_or("", |own| own))?;
        let caller = caller_of(&request, &trunk, &from, &callee)?;
        let extension = Keystroke::parse_all(&request.dtmf).map_err(|wrong| {
            Error::field("dtmf", format!("has {wrong:?}, and may have 0-9, *, #, A-D and w"))
        })?;

        let identity = match request.participant_identity.as_str() {
            "" if request.hide_phone_number => {
                format!("sip_{}", self.0.hidden_number(&callee.user, &request.room_name))
            }
            "" => format!("sip_{}", callee.user),
            given => given.to_owned(),
        };
        let room = request.room_name.as_str().into();
        let placement = Placement { rule: String::new(), room, identity: identity.into() };
        let request_uri = request.sip_request_uri.as_ref().map(|it| self.request_uri(it, &callee));
        let request_uri = request_uri.transpose()?;
        let (flow, spares) = match self.reach(&callee).await {
            Ok(servers) => servers,
            Err(failure) => {
                let call = outbound::row_of(&self.0, &trunk, from, &callee, placement);
                outbound::store_unreached(&self.0, call, &failure).await;
                return Err(failure);
            }
        };
        let order = DialOrder {
            request,
            trunk,
            options,
            placement,
            from,
            caller,
            callee,
            request_uri,
            flow,
            spares,
            extension,
        };
        outbound::dial(&self.0, order).await
    }

    /// Transfers a call of this node.
    ///
    /// # Errors
    /// The request is not valid or over a limit, the participant is no call, or the transfer fails.
    pub async fn transfer(
        &self,
        request: pb::TransferSipParticipantRequest,
    ) -> Result<pb::TransferSipParticipantResponse, SipError> {
        let target = self.transfer_target(&request.transfer_to)?;
        let headers = checked_headers(&request.headers)?;
        let within = ringing_timeout(request.ringing_timeout)?.unwrap_or(TRANSFER_RINGS_FOR);
        let seat =
            Some((RoomName::from(request.room_name), Identity::from(request.participant_identity)));
        let found = self
            .0
            .calls
            .lock()
            .iter()
            .find(|(_, call)| call.seat == seat)
            .map(|(id, call)| (id.clone(), call.transfers.clone()));
        let (id, transfers) =
            found.ok_or_else(|| Error::field("participant_identity", "is no telephone call"))?;

        let limits = self.0.limits();
        let trace = self.0.traces.of_call(&id);
        self.0.submit_within_limits(&SipCallCommand::Transfer { id, limits }).await?;
        let (result, outcome) = oneshot::channel();
        #[expect(deprecated, reason = "the SDKs still send it")]
        let plays_ringback =
            request.play_dialtone || request.dialtone != i32::from(pb::SipDialtone::Disabled);
        let order = TransferOrder { target, headers, within, plays_ringback, result };
        let _ = transfers.send(order).await;
        transfer_response(outcome.await.unwrap_or(Err(TransferFailure::CallEnded)), &trace)
    }

    async fn trunk_of(
        &self,
        request: &pb::CreateSipParticipantRequest,
    ) -> Result<pb::SipOutboundTrunkInfo, Error> {
        let id = &request.sip_trunk_id;
        match request.trunk.clone() {
            Some(_) if !id.is_empty() => {
                Err(Error::field("trunk", "cannot stand beside sip_trunk_id"))
            }
            None if id.is_empty() => Err(Error::field("sip_trunk_id", "is missing")),
            None => {
                match self.0.describe(&self.entry(id, pb::SipOutboundTrunkInfo::is_kind).await?) {
                    (trunk, true) => Ok(trunk),
                    (_, false) => {
                        let text = format!(
                            "the password of {id} was set under another sip.secret or ended by a \
                             restore; set it again"
                        );
                        Err(NodeError::new(ErrorCode::PreconditionFailed, text).into())
                    }
                }
            }
            Some(inline) => Ok(pb::SipOutboundTrunkInfo {
                address: inline.hostname,
                transport: inline.transport,
                auth_username: inline.auth_username,
                auth_password: inline.auth_password,
                headers_to_attributes: inline.headers_to_attributes,
                attributes_to_headers: inline.attributes_to_headers,
                from_host: inline.from_host,
                ..pb::SipOutboundTrunkInfo::default()
            }),
        }
    }

    async fn reach(&self, carrier: &Uri) -> Result<(Flow, Vec<Flow>), SipError> {
        let unreachable = |cause: &dyn std::fmt::Display| {
            SipError::call_failed(Status::new(503), format!("the trunk cannot be reached: {cause}"))
        };
        let servers = self.0.locate(carrier).await.map_err(|error| match error {
            ResolveError::Private(_) => {
                let text = "the trunk is on this machine or a private network; sip.private_networks allows that";
                NodeError::new(ErrorCode::SipDestinationRefused, text).into()
            }
            ResolveError::Unknown(_) => unreachable(&error),
        })?;
        self.0.first_and_spares(&servers).await.map_err(|error| unreachable(&error))
    }

    fn check_allowed(&self, number: &str) -> Result<(), Error> {
        if self.0.node.reloaded.get().allows_number(number) {
            return Ok(());
        }
        let text = "the number begins with none of sip.outbound_prefixes";
        Err(NodeError::new(ErrorCode::SipDestinationRefused, text).into())
    }

    /// The URI for the first line of the INVITE, which goes to the trunk all the same.
    fn request_uri(&self, given: &pb::SipRequestDest, callee: &Uri) -> Result<String, Error> {
        const FIELD: &str = "sip_request_uri";

        let written = match &given.uri {
            None => return Err(Error::field(FIELD, "must have raw or values")),
            Some(pb::sip_request_dest::Uri::Raw(raw)) => raw.trim().to_owned(),
            Some(pb::sip_request_dest::Uri::Values(values)) => {
                uri_of_values(FIELD, values, callee)?.to_sip()
            }
        };
        check_text(FIELD, &written, 1, 512)?;
        self.dialled_uri(FIELD, written.trim_start_matches('<').trim_end_matches('>'))
    }

    /// Checks a URI that a request has us dial, or has the carrier dial.
    fn dialled_uri(&self, field: &str, written: &str) -> Result<String, Error> {
        let is_foreign = |c: char| c.is_whitespace() || c.is_control() || "<>\"".contains(c);
        let uri = Uri::parse(written).filter(|_| !written.contains(is_foreign));
        let uri = uri.ok_or_else(|| Error::field(field, "must be a tel: or sip: URI"))?;
        self.check_allowed(&uri.user)?;

        let has_escapes = written.split('@').next().is_some_and(|user| user.contains('%'));
        let config = self.0.node.reloaded.get();
        let is_limited = !config.outbound_prefixes.is_empty();
        if !config.allows_uri(&uri) || (has_escapes && is_limited) {
            let text = "with sip.outbound_prefixes, a number may have no parameters or escapes";
            return Err(NodeError::new(ErrorCode::SipDestinationRefused, text).into());
        }
        Ok(written.to_owned())
    }

    /// A `sip:` or `tel:` URI, of which a bare number is the short form.
    fn transfer_target(&self, written: &str) -> Result<String, Error> {
        check_text("transfer_to", written, 1, 512)?;
        let written = written.trim().trim_start_matches('<').trim_end_matches('>');
        let target = match written.split_once(':') {
            None => format!("tel:{}", number("transfer_to", written)?),
            Some(("tel", rest)) if !rest.contains(';') => {
                format!("tel:{}", number("transfer_to", rest)?)
            }
            Some(_) => written.to_owned(),
        };
        self.dialled_uri("transfer_to", &target)
    }
}

/// The URI in `From`: our number at the trunk's `from_host`, unless `sip_from_header` has another.
fn caller_of(
    request: &pb::CreateSipParticipantRequest,
    trunk: &pb::SipOutboundTrunkInfo,
    from: &str,
    callee: &Uri,
) -> Result<Uri, Error> {
    const FIELD: &str = "sip_from_header";

    // A carrier that wants `user=phone` wants it of both numbers.
    let host = trunk.from_host.clone();
    let usual = Uri { user: from.to_owned(), host, ..callee.address_of_record() };
    let Some(header) = &request.sip_from_header else { return Ok(usual) };
    check_text(FIELD, &header.display_name, 0, 128)?;

    let uri = match &header.uri {
        None => usual,
        Some(pb::sip_named_dest::Uri::Values(values)) => uri_of_values(FIELD, values, &usual)?,
        Some(pb::sip_named_dest::Uri::Raw(raw)) => {
            let written = raw.trim().trim_start_matches('<').trim_end_matches('>');
            let is_plain = written.starts_with("sip:") && !written.contains(['?', '>', ' ']);
            let uri = Uri::parse(written).filter(|_| is_plain);
            uri.ok_or_else(|| Error::field(FIELD, "must be a sip: URI without headers"))?
        }
    };
    check_text(FIELD, &uri.to_sip(), 1, 512)?;
    Ok(uri)
}

/// Parts that `values` leaves out are those of `usual`.
fn uri_of_values(field: &str, values: &pb::SipUri, usual: &Uri) -> Result<Uri, Error> {
    let mut uri = usual.clone();
    if !values.user.is_empty() {
        uri.user.clone_from(&values.user);
    }
    if let Some(host) = [&values.host, &values.ip].into_iter().find(|host| !host.is_empty()) {
        if !host.chars().all(|c| c.is_ascii_alphanumeric() || "-.:".contains(c)) {
            return Err(Error::field(field, "must have a host name or an IP address as its host"));
        }
        uri.host.clone_from(host);
        uri.port = None;
    }
    if values.port != 0 {
        let port = u16::try_from(values.port);
        uri.port = Some(port.map_err(|_| Error::field(field, "has no valid port"))?);
    }
    uri.transport = match values.transport() {
        pb::SipTransport::Auto => uri.transport,
        pb::SipTransport::Udp => Some(Transport::Udp),
        pb::SipTransport::Tcp => Some(Transport::Tcp),
        pb::SipTransport::Tls => Some(Transport::Tls),
    };
    Ok(uri)
}

fn check_request(request: &pb::CreateSipParticipantRequest) -> Result<(), Error> {
    // LiveKit refuses it too, beside the `sip_call_to` that it requires.
    if request.sip_to_header.is_some() {
        return Err(unsupported("sip_to_header"));
    }
    check_text("room_name", &request.room_name, 1, NAME_BYTES_MAX)?;
    check_text("participant_identity", &request.participant_identity, 0, NAME_BYTES_MAX)?;
    check_text("to_user_override", &request.to_user_override, 0, 64)?;
    check_text("display_name", request.display_name.as_deref().unwrap_or_default(), 0, 128)?;
    check_text("dtmf", &request.dtmf, 0, QUEUED_KEYS_MAX)
}

/// A number as it is dialled: with its plus, and without punctuation.
fn number(field: &str, written: &str) -> Result<String, Error> {
    let written = written.trim();
    check_text(field, written, 1, 64)?;
    if written.contains(['@', ':']) {
        return Err(Error::field(field, "must be a number or a user name, and no URI"));
    }
    let plain = PhoneNumber::new(written);
    let plus = if written.starts_with('+') && !plain.as_str().starts_with('+') { "+" } else { "" };
    Ok(format!("{plus}{}", plain.as_str()))
}

fn transfer_response(
    outcome: Result<(), TransferFailure>,
    trace: &Trace,
) -> Result<pb::TransferSipParticipantResponse, SipError> {
    let transfer_id = id_from("STR_", rand::random());
    let respond =
        |status: SipTransferStatus, reason: SipTransferReason| pb::TransferSipParticipantResponse {
            transfer_id: transfer_id.clone(),
            status: status.into(),
            reason: reason.into(),
            sip_status: (reason == SipTransferReason::StrCompleted)
                .then(|| pb::SipStatus { code: 200, status: "OK".into() }),
        };
    let (reason, status, text) = match outcome {
        Ok(()) => {
            return Ok(respond(
                SipTransferStatus::StsTransferSuccessful,
                SipTransferReason::StrCompleted,
            ));
        }
        // LiveKit reports this one failure without an error.
        Err(TransferFailure::CallEnded) => {
            return Ok(respond(
                SipTransferStatus::StsTransferFailed,
                SipTransferReason::StrCallEnded,
            ));
        }
        Err(TransferFailure::NotNow) => {
            let text = "the call is not answered yet, or another transfer of it is under way";
            return Err(NodeError::new(ErrorCode::SipCallExists, text).into());
        }
        Err(TransferFailure::Refused(status)) => {
            let text = format!("the transfer was refused with {}", trace.explain(&status));
            (SipTransferReason::StrRejected, Some(status), text)
        }
        Err(TransferFailure::TimedOut) => (
            SipTransferReason::StrRingingTimeout,
            Some(Status::new(408)),
            "nobody answered the transfer in time".into(),
        ),
        Err(TransferFailure::Unreported) => (
            SipTransferReason::StrSubscriptionTerminated,
            None,
            "the carrier did not report how the transfer ended".into(),
        ),
    };
    let error = NodeError::new(ErrorCode::SipCallFailed, text).into();
    Err(SipError { error, status, transfer: Some(Box::new((transfer_id, reason.as_str_name()))) })
}
