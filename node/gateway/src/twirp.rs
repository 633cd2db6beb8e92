//! The one route of the server API. It does what all calls need, and passes each to the
//! [`Service`] of a part.

use std::sync::Arc;

use axum::{
    Router,
    extract::{Path, Request, State},
    http::{Extensions, Method},
    response::{IntoResponse, Response},
    routing::any,
};
use cluster_http::{
    ApiState, Caller, Error, Names, body,
    part::Routes,
    twirp::{AuditTargets, Call, Form, Outcome, Service, TwirpError},
};
use cluster_log::Freshness;
use cluster_operators::AuditNote;
use tokio::time::{Instant, timeout};

use crate::catch_up;

/// Services of this API that other programs serve elsewhere in the field, and that are not part of
/// this one.
const SERVICES_ABSENT: [&str; 1] = ["livekit.Connector"];

/// A participant may make this many calls for each REST request: a host mutes a room one by one.
const CALLS_PER_REST_REQUEST: u32 = 10;

struct ServerApi {
    api: ApiState,
    services: Vec<Arc<dyn Service>>,
    untimed: Vec<&'static str>,
}

/// The route of the services of `routes`, with the descriptions of their methods.
pub(crate) fn routes(api: &ApiState, routes: &Routes) -> Routes {
    let services = routes.services.clone();
    let untimed = routes.untimed.clone();
    let methods: Vec<_> = services.iter().flat_map(|service| service.methods()).copied().collect();
    let state = Arc::new(ServerApi { api: api.clone(), services, untimed });
    let router = Router::new().route("/twirp/{*path}", any(serve)).with_state(state);
    Routes::default().with_protocol(router, &methods)
}

async fn serve(
    State(api): State<Arc<ServerApi>>,
    Path(path): Path<String>,
    request: Request,
) -> Response {
    api.serve(&path, request).await.unwrap_or_else(|error| refuse(&path, error))
}

fn refuse(path: &str, error: TwirpError) -> Response {
    tracing::debug!(%path, code = ?error.code, %error, "server API call refused");
    error.into_response()
}

impl ServerApi {
    async fn serve(&self, path: &str, request: Request) -> Outcome {
        let api = &self.api;
        if request.method() != Method::POST {
            return Err(TwirpError::bad_route("calls are made with POST"));
        }
        let (name, method) = path.split_once('/').unwrap_or((path, ""));
        if SERVICES_ABSENT.contains(&name) {
            let msg = format!("{name} is not part of this server; see docs/compatibility.md");
            return Err(TwirpError::unimplemented(&msg));
        }
        let service = self.services.iter().find(|service| service.name() == name);
        let service = service.ok_or_else(|| TwirpError::bad_route("there is no such service"))?;

        let (mut parts, body) = request.into_parts();
        parts.extensions.insert(Names::InHandler);
        let caller = api.authenticator.authenticate(&parts)?;
        let form = Form::of(&parts.headers)?;
        let limit = api.limits.body_bytes_max;
        let reading = body::read(body, limit);
        // The methods without a time limit have no other timeout than this of their body.
        let body = if self.untimed.iter().any(|untimed| untimed.ends_with(path)) {
            timeout(api.limits.request_after_max, reading).await.map_err(|_| Error::Overloaded)?
        } else {
            reading.await
        };
        let body = body.map_err(|body::TooLarge| Error::TooLarge { limit })?;
        let call = Call { caller, method, form, parts: &parts, body: &body };

        // The method itself reports a body that cannot be read.
        if AuditNote::is_wanted(&parts.extensions)
            && let Ok(targets) = service.audit_targets(&call)
        {
            note(&parts.extensions, &targets);
        }
        self.count_call(&call.caller)?;

        let freshness = if service.catches_up(method) {
            api.log.catch_up_or_refuse().await?
        } else {
            Freshness::Current
        };
        // Catching up may have brought a revocation.
        api.authenticator.check_not_revoked(&call.caller)?;
        service.admit(&call.caller)?;

        let answer = service.call(&call).await;
        Ok(catch_up::mark(answer.unwrap_or_else(|error| refuse(path, error)), freshness))
    }

    /// Counts a call against its caller's rate limit. Each room has its own, so that a token for
    /// one room cannot use up the calls of its API key.
    fn count_call(&self, caller: &Caller) -> Result<(), Error> {
        let limits = self.api.limiter.limits.get();
        let per_second = if caller.grant.room_join {
            limits.rest_user_per_second.saturating_mul(CALLS_PER_REST_REQUEST)
        } else {
            limits.rest_backend_per_second
        };
        let room = caller.grant.room.as_ref().map(|room| room.as_str());
        let name = format!("twirp {:?}", (&caller.key, room, caller.name()));
        self.api.rest_limiter.second(Instant::now(), name, per_second)
    }
}

fn note(request: &Extensions, targets: &AuditTargets) {
    for (name, value) in targets {
        AuditNote::add_targets(request, &[(name, value)]);
    }
}
