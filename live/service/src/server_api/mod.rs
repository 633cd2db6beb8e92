//! The services of LiveKit's server API that are about streams. They share their logic with the
//! REST routes, in [`LiveApi`].
//!
//! Codemap: `egress` and `ingress` the methods; `audit_log` what a call is about; `openapi` the
//! lists of methods.

mod audit_log;
mod egress;
mod ingress;
mod openapi;

use std::{
    ops::Deref,
    sync::{Arc, Weak},
};

use cluster_http::{
    endpoint::{Anonymous, Endpoint},
    twirp::{AuditTargets, Call, Outcome, Service, TwirpError},
};
use futures_util::future::BoxFuture;

use crate::{routes::LiveApi, web_egress::WebEgresses};

/// `livekit.Egress`.
pub(crate) struct EgressService {
    pub(crate) api: LiveApi,
    /// Records web pages for as long as it exists.
    pub(crate) web: Option<Weak<dyn WebEgresses>>,
}

impl Service for EgressService {
    fn name(&self) -> &'static str {
        "livekit.Egress"
    }

    fn methods(&self) -> &'static [Endpoint<Anonymous>] {
        openapi::EGRESS_SERVICE
    }

    fn audit_targets(&self, call: &Call<'_>) -> Result<AuditTargets, TwirpError> {
        audit_log::targets(call)
    }

    fn call<'a>(&'a self, call: &'a Call<'a>) -> BoxFuture<'a, Outcome> {
        let web = self.web.as_ref().and_then(Weak::upgrade);
        Box::pin(async move { Rpc { api: &self.api, web, call }.call_egress().await })
    }
}

/// `livekit.Ingress`.
pub(crate) struct IngressService(pub(crate) LiveApi);

impl Service for IngressService {
    fn name(&self) -> &'static str {
        "livekit.Ingress"
    }

    fn methods(&self) -> &'static [Endpoint<Anonymous>] {
        openapi::INGRESS_SERVICE
    }

    fn audit_targets(&self, call: &Call<'_>) -> Result<AuditTargets, TwirpError> {
        audit_log::targets(call)
    }

    fn call<'a>(&'a self, call: &'a Call<'a>) -> BoxFuture<'a, Outcome> {
        Box::pin(async move { Rpc { api: &self.0, web: None, call }.call_ingress().await })
    }
}

/// A call, with the state that carries it out.
struct Rpc<'a> {
    api: &'a LiveApi,
    /// What records web pages, if this node does.
    web: Option<Arc<dyn WebEgresses>>,
    call: &'a Call<'a>,
}

impl<'a> Deref for Rpc<'a> {
    type Target = Call<'a>;

    fn deref(&self) -> &Call<'a> {
        self.call
    }
}
