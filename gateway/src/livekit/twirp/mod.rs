//! LiveKit server API (Twirp): `POST /twirp/livekit.RoomService/<Method>`, `livekit.Egress` and
//! `livekit.Ingress`, in JSON and protobuf.
//!
//! Grants are checked here, before a call reaches the node. [`room`], [`egress`] and [`ingress`]
//! hold the methods, [`body`] the two encodings, `spelling` the extra JSON fields, [`error`] the
//! error format, [`deduplicate`] idempotency for `SendData`.

mod body;
mod deduplicate;
mod egress;
mod error;
mod ingress;
mod room;
mod spelling;
#[cfg(test)]
mod tests;
pub(crate) mod unknown_enums;

use std::sync::Arc;

use axum::{
    Router,
    extract::{Path, Request, State},
    http::Method,
    response::{IntoResponse, Response},
    routing::any,
};
use proto::id::RoomName;

use self::{body::Form, deduplicate::RecentNonces, error::TwirpError, room::Caller};
use crate::{ApiState, auth::Claims, error::Error};

/// Services of this API that other programs serve elsewhere in the field, and that are not part of
/// this one.
const SERVICES_ABSENT: [&str; 3] =
    ["livekit.SIP", "livekit.AgentDispatchService", "livekit.Connector"];

/// What every call needs.
#[derive(Clone)]
struct Api {
    shared: ApiState,
    nonces: Arc<RecentNonces>,
}

/// Routes of the server API.
pub(crate) fn router(shared: ApiState) -> Router {
    let api = Api { shared, nonces: Arc::default() };
    Router::new().route("/twirp/{*path}", any(serve)).with_state(api)
}

async fn serve(State(api): State<Api>, Path(path): Path<String>, request: Request) -> Response {
    match api.serve(&path, request).await {
        Ok(response) => response,
        Err(error) => {
            tracing::debug!(%path, code = ?error.code, %error, "server API call refused");
            error.into_response()
        }
    }
}

impl Api {
    async fn serve(&self, path: &str, request: Request) -> Result<Response, TwirpError> {
        if request.method() != Method::POST {
            return Err(TwirpError::bad_route("calls are made with POST"));
        }
        let (service, method) = path.split_once('/').unwrap_or((path, ""));
        if SERVICES_ABSENT.contains(&service) {
            let msg = format!("{service} is not part of this server; see docs/compatibility.md");
            return Err(TwirpError::unimplemented(&msg));
        }
        if !matches!(service, "livekit.RoomService" | "livekit.Egress" | "livekit.Ingress") {
            return Err(TwirpError::bad_route("there is no such service"));
        }
        let claims = self.shared.authorize(request.headers(), request.uri().query())?;
        let form = Form::of(request.headers())?;
        let limit = self.shared.config.limits.body_bytes_max;
        let (parts, body) = request.into_parts();
        let body = crate::body::read(body, limit).await;
        let body = body.map_err(|crate::body::TooLarge| Error::TooLarge { limit })?;
        let rights = Rights { claims: &claims };
        let caller = Caller { api: self, rights, form, headers: &parts.headers };
        match service {
            "livekit.Egress" => caller.call_egress(method, &body).await,
            "livekit.Ingress" => caller.call_ingress(method, &body).await,
            _ => caller.call(method, &body).await,
        }
    }
}

/// What the caller's token allows.
struct Rights<'a> {
    claims: &'a Claims,
}

impl Rights<'_> {
    fn create(&self) -> Result<(), Error> {
        if self.claims.grant.room_create { Ok(()) } else { Err(Error::GrantMissing("roomCreate")) }
    }

    fn list(&self) -> Result<(), Error> {
        if self.claims.grant.room_list { Ok(()) } else { Err(Error::GrantMissing("roomList")) }
    }

    fn admin(&self, room: &RoomName) -> Result<(), Error> {
        if !self.claims.grant.room_admin {
            return Err(Error::GrantMissing("roomAdmin"));
        }
        match &self.claims.grant.room {
            Some(granted) if granted == room => Ok(()),
            Some(_) => Err(Error::WrongRoom),
            None if self.operates() => Ok(()),
            None => Err(Error::GrantMissing("room")),
        }
    }

    /// Operators' tokens that name no room are for every room.
    fn operates(&self) -> bool {
        self.claims.token.other.get("nodeAdmin").and_then(serde_json::Value::as_bool) == Some(true)
    }

    fn destination(&self, room: &RoomName) -> Result<(), Error> {
        match &self.claims.grant.destination_room {
            Some(granted) if granted == room => Ok(()),
            Some(_) => Err(Error::WrongRoom),
            None => Err(Error::GrantMissing("destinationRoom")),
        }
    }
}
