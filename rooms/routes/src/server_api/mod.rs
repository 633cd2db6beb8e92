//! The services of LiveKit's server API that are about rooms. Grants are checked here, before a
//! call reaches the log or the control loop.
//!
//! Codemap: `room` and `agent_dispatch` the methods; `perform_rpc` the call of a participant's
//! method; `deduplicate` idempotency for `SendData`; `audit_log` what a call is about; `openapi`
//! the lists of methods.

mod agent_dispatch;
mod audit_log;
mod deduplicate;
mod openapi;
mod perform_rpc;
mod room;

use std::ops::Deref;

use cluster_http::{
    Caller, Error,
    endpoint::{Anonymous, Endpoint},
    twirp::{AuditTargets, Call, Outcome, Service, TwirpError},
};
use futures_util::future::BoxFuture;

use self::deduplicate::RecentNonces;
use crate::state::CallState;

/// `livekit.RoomService`.
pub(crate) struct RoomService {
    shared: CallState,
    nonces: RecentNonces,
}

impl RoomService {
    pub(crate) fn new(shared: CallState) -> Self {
        Self { shared, nonces: RecentNonces::default() }
    }
}

impl Service for RoomService {
    fn name(&self) -> &'static str {
        "livekit.RoomService"
    }

    fn methods(&self) -> &'static [Endpoint<Anonymous>] {
        openapi::ROOM_SERVICE
    }

    /// One only writes, data must not wait for the leader, and `PerformRpc` catches up by itself.
    fn catches_up(&self, method: &str) -> bool {
        !matches!(method, "CreateRoom" | "SendData" | "PerformRpc")
    }

    fn audit_targets(&self, call: &Call<'_>) -> Result<AuditTargets, TwirpError> {
        audit_log::targets(call)
    }

    fn call<'a>(&'a self, call: &'a Call<'a>) -> BoxFuture<'a, Outcome> {
        Box::pin(async move { Rpc { shared: &self.shared, call }.call_room(&self.nonces).await })
    }
}

/// `livekit.AgentDispatchService`.
pub(crate) struct AgentDispatchService(pub(crate) CallState);

impl Service for AgentDispatchService {
    fn name(&self) -> &'static str {
        "livekit.AgentDispatchService"
    }

    fn methods(&self) -> &'static [Endpoint<Anonymous>] {
        openapi::AGENT_DISPATCH_SERVICE
    }

    /// That one only writes.
    fn catches_up(&self, method: &str) -> bool {
        method != "CreateDispatch"
    }

    fn admit(&self, caller: &Caller) -> Result<(), Error> {
        caller.refuse_co_host("manage agents, which would outlast the role")
    }

    fn audit_targets(&self, call: &Call<'_>) -> Result<AuditTargets, TwirpError> {
        audit_log::targets(call)
    }

    fn call<'a>(&'a self, call: &'a Call<'a>) -> BoxFuture<'a, Outcome> {
        Box::pin(async move { Rpc { shared: &self.0, call }.call_agent_dispatch().await })
    }
}

/// A call, with the state that carries it out.
struct Rpc<'a> {
    shared: &'a CallState,
    call: &'a Call<'a>,
}

impl<'a> Deref for Rpc<'a> {
    type Target = Call<'a>;

    fn deref(&self) -> &Call<'a> {
        self.call
    }
}
