//! Twirp `SIP` service: trunks, dispatch rules, and telephone calls.

use cluster_http::{
    Error,
    twirp::{Call, Outcome, TwirpCode, TwirpError, identity, room_name},
};
use livekit_protocol::{self as pb, update_sip_dispatch_rule_request::Action};
use platform_auth::KeyGrant;
use prost::Message;
use proto::{error::NodeError, room::Reject};
use rooms_routes::EgressMaker;
use serde::Serialize;

use super::Rpc;
use crate::{
    api::{Described, SipError},
    service::PhoneService,
};

impl Rpc<'_> {
    /// Reads the body for the call's method, and does it.
    pub(super) async fn call_sip(&self) -> Outcome {
        let Call { method, form, body, .. } = *self.call;
        match method {
            "CreateSIPInboundTrunk" => {
                self.create_trunk(form.read::<pb::CreateSipInboundTrunkRequest>(body)?.trunk).await
            }
            "CreateSIPOutboundTrunk" => {
                self.create_trunk(form.read::<pb::CreateSipOutboundTrunkRequest>(body)?.trunk).await
            }
            "CreateSIPDispatchRule" => self.create_dispatch_rule(form.read(body)?).await,
            "UpdateSIPInboundTrunk" => {
                self.write(self.sip_admin()?.update_inbound_trunk(form.read(body)?).await)
            }
            "UpdateSIPOutboundTrunk" => {
                self.write(self.sip_admin()?.update_outbound_trunk(form.read(body)?).await)
            }
            "UpdateSIPDispatchRule" => self.update_dispatch_rule(form.read(body)?).await,
            "GetSIPInboundTrunk" => self.inbound_trunk(form.read(body)?).await,
            "GetSIPOutboundTrunk" => self.outbound_trunk(form.read(body)?).await,
            "ListSIPInboundTrunk" => self.inbound_trunks(form.read(body)?).await,
            "ListSIPOutboundTrunk" => self.outbound_trunks(form.read(body)?).await,
            "ListSIPTrunk" => self.trunks(form.read(body)?).await,
            "ListSIPDispatchRule" => self.dispatch_rules(form.read(body)?).await,
            "DeleteSIPTrunk" => self.delete_trunk(form.read(body)?).await,
            "DeleteSIPDispatchRule" => self.delete_dispatch_rule(form.read(body)?).await,
            "CreateSIPParticipant" => self.dial(form.read(body)?).await,
            "TransferSIPParticipant" => self.transfer(form.read(body)?).await,
            _ => Err(TwirpError::bad_route("there is no such method")),
        }
    }

    async fn create_trunk<T: Described + Serialize>(&self, trunk: Option<T>) -> Outcome {
        let phone = self.sip_admin()?;
        self.write(phone.create(trunk.ok_or_else(|| Error::field("trunk", "is missing"))?).await)
    }

    async fn create_dispatch_rule(&self, request: pb::CreateSipDispatchRuleRequest) -> Outcome {
        let phone = self.sip_admin()?;
        #[expect(deprecated, reason = "the SDKs still send the flat form of a rule")]
        let config =
            request.dispatch_rule.as_ref().map_or(&request.room_config, |it| &it.room_config);
        let maker = self.egress_maker(config.as_ref()).await?;
        self.write(phone.create_rule(request, maker).await)
    }

    async fn update_dispatch_rule(&self, request: pb::UpdateSipDispatchRuleRequest) -> Outcome {
        let phone = self.sip_admin()?;
        let config = match &request.action {
            Some(Action::Replace(rule)) => rule.room_config.clone(),
            // It would have the rule's egress record other rooms.
            Some(Action::Update(update)) if update.rule.is_some() => {
                let id = &request.sip_dispatch_rule_id;
                phone.get::<pb::SipDispatchRuleInfo>(id).await?.room_config
            }
            Some(Action::Update(_)) | None => None,
        };
        let maker = self.egress_maker(config.as_ref()).await?;
        let is_operator = self.caller.token.lineage().is_some_and(|it| it.operator.is_some());
        self.write(phone.update_rule(request, maker, is_operator).await)
    }

    /// Checks the egress of a rule as `CreateRoom` would, so that no call is the first to find its
    /// faults.
    async fn egress_maker(
        &self,
        config: Option<&pb::RoomConfiguration>,
    ) -> Result<EgressMaker, TwirpError> {
        if let Some(wanted) = config.and_then(|config| config.egress.as_ref()) {
            self.caller.check_not_withheld(KeyGrant::RoomRecord).map_err(Error::from)?;
            let any_room = self.caller.reach().prefix() + "call";
            self.service.egresses.check(&self.caller, &any_room.into(), wanted).await?;
        }
        let provenance = self.service.api.authenticator.provenance(&self.caller);
        Ok(EgressMaker { api_key: self.caller.key.clone(), provenance })
    }

    async fn inbound_trunk(&self, request: pb::GetSipInboundTrunkRequest) -> Outcome {
        let trunk = Some(self.sip_admin()?.get(&request.sip_trunk_id).await?);
        self.form.write(&pb::GetSipInboundTrunkResponse { trunk })
    }

    async fn outbound_trunk(&self, request: pb::GetSipOutboundTrunkRequest) -> Outcome {
        let trunk = Some(self.sip_admin()?.get(&request.sip_trunk_id).await?);
        self.form.write(&pb::GetSipOutboundTrunkResponse { trunk })
    }

    async fn inbound_trunks(&self, request: pb::ListSipInboundTrunkRequest) -> Outcome {
        let items = self.sip_admin()?.inbound_trunks(request).await?;
        self.form.write(&pb::ListSipInboundTrunkResponse { items })
    }

    async fn outbound_trunks(&self, request: pb::ListSipOutboundTrunkRequest) -> Outcome {
        let items = self.sip_admin()?.outbound_trunks(request).await?;
        self.form.write(&pb::ListSipOutboundTrunkResponse { items })
    }

    async fn trunks(&self, request: pb::ListSipTrunkRequest) -> Outcome {
        let items = self.sip_admin()?.trunks(request.page).await?;
        self.form.write(&pb::ListSipTrunkResponse { items })
    }

    async fn dispatch_rules(&self, request: pb::ListSipDispatchRuleRequest) -> Outcome {
        let items = self.sip_admin()?.rules(request).await?;
        self.form.write(&pb::ListSipDispatchRuleResponse { items })
    }

    async fn delete_trunk(&self, request: pb::DeleteSipTrunkRequest) -> Outcome {
        self.write(self.sip_admin()?.delete_trunk(&request.sip_trunk_id).await)
    }

    async fn delete_dispatch_rule(&self, request: pb::DeleteSipDispatchRuleRequest) -> Outcome {
        let id = &request.sip_dispatch_rule_id;
        self.write(self.sip_admin()?.delete::<pb::SipDispatchRuleInfo>(id).await)
    }

    async fn dial(&self, request: pb::CreateSipParticipantRequest) -> Outcome {
        let phone = self.phone(KeyGrant::SipCall, "sip.call")?;
        self.caller.require_reach(&room_name(&request.room_name)?)?;
        self.form.write(&phone.dial(request).await.map_err(failure)?)
    }

    async fn transfer(&self, request: pb::TransferSipParticipantRequest) -> Outcome {
        let phone = self.phone(KeyGrant::SipCall, "sip.call")?;
        let room = self.administered(&request.room_name)?;
        let identity = identity(&request.participant_identity)?;
        let log = &self.service.api.log;
        let host =
            log.state().rooms.participant(&room, &identity).map(|participant| participant.node);
        let host = host.ok_or_else(|| NodeError::from(Reject::ParticipantNotFound { identity }))?;
        if host != log.node() {
            return self.service.api.forward_call(host, self.call).await;
        }
        self.form.write(&phone.transfer(request).await.map_err(failure)?)
    }

    fn sip_admin(&self) -> Result<PhoneService, Error> {
        self.phone(KeyGrant::SipAdmin, "sip.admin")
    }

    fn phone(&self, grant: KeyGrant, claim: &'static str) -> Result<PhoneService, Error> {
        self.caller.check_not_withheld(grant)?;
        if !grant.is_claimed_by(&self.caller.token) {
            return Err(Error::GrantMissing(claim));
        }
        let phone = self.service.phone.as_ref().ok_or_else(crate::service::disabled)?;
        Ok(phone.within(self.caller.reach()))
    }

    fn write<M: Message + Serialize>(&self, result: Result<M, Error>) -> Outcome {
        self.form.write(&result?)
    }
}

/// The SDKs raise their `SipCallError` for these entries of `meta`.
fn failure(SipError { error, status, transfer }: SipError) -> TwirpError {
    let cause = error.to_string();
    let mut failure = TwirpError::from(error);
    // That error prints `meta`, and not the message.
    if status.is_some() || transfer.is_some() {
        failure.meta.insert("sip_cause", cause);
    }
    if let Some(status) = status {
        failure.code = match status.code {
            480 | 486 | 600 => TwirpCode::ResourceExhausted,
            404 | 410 | 604 => TwirpCode::NotFound,
            401 | 403 | 407 | 603 => TwirpCode::PermissionDenied,
            408 | 504 => TwirpCode::DeadlineExceeded,
            400 | 484 => TwirpCode::InvalidArgument,
            _ => TwirpCode::FailedPrecondition,
        };
        failure.meta.insert("sip_status_code", status.code.to_string());
        failure.meta.insert("sip_status", status.reason);
    }
    if let Some((id, reason)) = transfer.map(|boxed| *boxed) {
        failure.meta.insert("sip_transfer_id", id);
        failure.meta.insert("sip_transfer_reason", reason.to_owned());
    }
    failure
}
