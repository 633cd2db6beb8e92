//! `livekit.SIP` in the server API: its encodings and its grants. `api` does the work.
//!
//! Codemap: `methods`; `openapi` their list.

mod methods;
mod openapi;

use std::{ops::Deref, sync::Arc};

use cluster_http::{
    audit_targets,
    endpoint::{Anonymous, Endpoint},
    twirp::{AuditTargets, Call, Outcome, Service, TwirpError},
};
use futures_util::future::BoxFuture;
use livekit_protocol as pb;
use rooms_routes::{AutoEgresses, RoomsApi};

use crate::service::PhoneService;

/// The methods that wait while a telephone rings, which has a limit of its own.
pub(crate) const RINGING_PATHS: [&str; 2] =
    ["/twirp/livekit.SIP/CreateSIPParticipant", "/twirp/livekit.SIP/TransferSIPParticipant"];

/// `livekit.SIP`.
#[derive(Clone)]
pub(crate) struct SipService {
    pub(crate) api: RoomsApi,
    pub(crate) egresses: Arc<dyn AutoEgresses>,
    /// `None`: the telephone is off on this node.
    pub(crate) phone: Option<PhoneService>,
}

impl Service for SipService {
    fn name(&self) -> &'static str {
        "livekit.SIP"
    }

    fn methods(&self) -> &'static [Endpoint<Anonymous>] {
        openapi::SIP_SERVICE
    }

    fn audit_targets(&self, call: &Call<'_>) -> Result<AuditTargets, TwirpError> {
        Ok(match call.method {
            "UpdateSIPInboundTrunk" => {
                audit_targets!(call as pb::UpdateSipInboundTrunkRequest: "trunk" = sip_trunk_id)
            }
            "UpdateSIPOutboundTrunk" => {
                audit_targets!(call as pb::UpdateSipOutboundTrunkRequest: "trunk" = sip_trunk_id)
            }
            "DeleteSIPTrunk" => {
                audit_targets!(call as pb::DeleteSipTrunkRequest: "trunk" = sip_trunk_id)
            }
            "UpdateSIPDispatchRule" => audit_targets!(call as pb::UpdateSipDispatchRuleRequest:
                "rule" = sip_dispatch_rule_id),
            "DeleteSIPDispatchRule" => audit_targets!(call as pb::DeleteSipDispatchRuleRequest:
                "rule" = sip_dispatch_rule_id),
            "CreateSIPParticipant" => audit_targets!(call as pb::CreateSipParticipantRequest:
                "room" = room_name, "trunk" = sip_trunk_id),
            "TransferSIPParticipant" => audit_targets!(call as pb::TransferSipParticipantRequest:
                "room" = room_name, "identity" = participant_identity),
            _ => Vec::new(),
        })
    }

    fn call<'a>(&'a self, call: &'a Call<'a>) -> BoxFuture<'a, Outcome> {
        Box::pin(async move { Rpc { service: self, call }.call_sip().await })
    }
}

/// A call, with the service that carries it out.
struct Rpc<'a> {
    service: &'a SipService,
    call: &'a Call<'a>,
}

impl<'a> Deref for Rpc<'a> {
    type Target = Call<'a>;

    fn deref(&self) -> &Call<'a> {
        self.call
    }
}
