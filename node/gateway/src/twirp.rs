//! LiveKit server API (Twirp): `POST /twirp/livekit.RoomService/<Method>`, `livekit.Egress`,
//! `livekit.Ingress`, `livekit.AgentDispatchService` and `livekit.SIP`, in JSON and protobuf.
//!
//! Grants are checked here, before a call reaches the node. [`room`], [`egress`], [`ingress`],
//! [`agent_dispatch`] and [`sip`] hold the methods, [`body`] the two encodings, `spelling` the
//! extra JSON fields, [`error`] the error format, [`deduplicate`] idempotency for `SendData`,
//! [`audit_log`] what a call is about.

mod agent_dispatch;
mod audit_log;
mod body;
mod deduplicate;
mod egress;
mod error;
mod ingress;
pub(crate) mod openapi;
mod perform_rpc;
mod room;
pub(crate) mod sip;
mod spelling;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use axum::{
    Router,
    extract::{Path, Request, State},
    http::Method,
    response::{IntoResponse, Response},
    routing::any,
};
use cluster_http::{Caller, Error, Names};
use cluster_log::Freshness;
use tokio::time::{Instant, timeout};

use self::{body::Form, deduplicate::RecentNonces, error::TwirpError, room::Rpc};
use crate::{GatewayState, catch_up};

/// Services of this API that other programs serve elsewhere in the field, and that are not part of
/// this one.
const SERVICES_ABSENT: [&str; 1] = ["livekit.Connector"];
const SERVICES: [&str; 5] = [
    "livekit.RoomService",
    "livekit.Egress",
    "livekit.Ingress",
    "livekit.AgentDispatchService",
    "livekit.SIP",
];

/// A participant may make this many calls for each REST request: a host mutes a room one by one.
const CALLS_PER_REST_REQUEST: u32 = 10;

/// The methods for which a node need not catch up with the log: two only write, data must not wait
/// for the leader, and `PerformRpc` insists on it by itself.
const WITHOUT_CATCH_UP: [&str; 4] = ["CreateRoom", "CreateDispatch", "SendData", "PerformRpc"];

/// What every call needs.
#[derive(Clone)]
struct Api {
    shared: GatewayState,
    nonces: Arc<RecentNonces>,
}

/// Routes of the server API.
pub(crate) fn router(shared: GatewayState) -> Router {
    let api = Api { shared, nonces: Arc::default() };
    Router::new().route("/twirp/{*path}", any(serve)).with_state(api)
}

async fn serve(State(api): State<Api>, Path(path): Path<String>, request: Request) -> Response {
    api.serve(&path, request).await.unwrap_or_else(|error| refuse(&path, error))
}

fn refuse(path: &str, error: TwirpError) -> Response {
    tracing::debug!(%path, code = ?error.code, %error, "server API call refused");
    error.into_response()
}

impl Api {
    /// Counts a call against its caller's rate limit. Each room has its own, so that a token for
    /// one room cannot use up the calls of its API key.
    fn count_call(&self, caller: &Caller) -> Result<(), Error> {
        let limits = self.shared.limiter.limits.get();
        let per_second = if caller.grant.room_join {
            limits.rest_user_per_second.saturating_mul(CALLS_PER_REST_REQUEST)
        } else {
            limits.rest_backend_per_second
        };
        let room = caller.grant.room.as_ref().map(|room| room.as_str());
        let name = format!("twirp {:?}", (&caller.key, room, caller.name()));
        self.shared.rest_limiter.second(Instant::now(), name, per_second)
    }

    async fn serve(&self, path: &str, request: Request) -> Result<Response, TwirpError> {
        if request.method() != Method::POST {
            return Err(TwirpError::bad_route("calls are made with POST"));
        }
        let (service, method) = path.split_once('/').unwrap_or((path, ""));
        if SERVICES_ABSENT.contains(&service) {
            let msg = format!("{service} is not part of this server; see docs/compatibility.md");
            return Err(TwirpError::unimplemented(&msg));
        }
        if !SERVICES.contains(&service) {
            return Err(TwirpError::bad_route("there is no such service"));
        }
        let (mut parts, body) = request.into_parts();
        parts.extensions.insert(Names::InHandler);
        let caller = self.shared.authenticator.authenticate(&parts)?;
        let form = Form::of(&parts.headers)?;
        let limit = self.shared.config.limits.body_bytes_max;
        let reading = cluster_http::body::read(body, limit);
        // The methods that wait for a telephone have no other timeout than this of their body.
        let body = if sip::RINGING_PATHS.iter().any(|ringing| ringing.ends_with(path)) {
            let patience = self.shared.config.limits.request_after_max;
            timeout(patience, reading).await.map_err(|_| Error::Overloaded)?
        } else {
            reading.await
        };
        let body = body.map_err(|cluster_http::body::TooLarge| Error::TooLarge { limit })?;
        audit_log::note_targets(&parts.extensions, method, form, &body);
        self.count_call(&caller)?;

        // Behind a load balancer, a back end asks one node about what it has just made at another.
        let freshness = if WITHOUT_CATCH_UP.contains(&method) {
            Freshness::Current
        } else {
            self.shared.log.catch_up_or_refuse().await?
        };
        // Catching up may have brought a revocation.
        self.shared.authenticator.check_not_revoked(&caller)?;

        if service == "livekit.AgentDispatchService" {
            caller.refuse_co_host("manage agents, which would outlast the role")?;
        }

        let rpc = Rpc { api: self, caller, form, headers: &parts.headers, parts: &parts };
        let answer = match service {
            "livekit.Egress" => rpc.call_egress(method, &body).await,
            "livekit.Ingress" => rpc.call_ingress(method, &body).await,
            "livekit.AgentDispatchService" => rpc.call_agent_dispatch(method, &body).await,
            "livekit.SIP" => rpc.call_sip(method, &body).await,
            _ => rpc.call(method, &body).await,
        };
        Ok(catch_up::mark(answer.unwrap_or_else(|error| refuse(path, error)), freshness))
    }
}
