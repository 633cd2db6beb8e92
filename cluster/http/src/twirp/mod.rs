//! What the services of LiveKit's server API share: `POST /twirp/livekit.<Service>/<Method>`, in
//! JSON and protobuf.
//!
//! The gateway authenticates a request, counts it, catches up with the log, and passes it as a
//! [`Call`] to the [`Service`] of its name. The service checks the grants.
//!
//! Codemap: `body` the two encodings; `spelling` the extra JSON fields; `error` the error format;
//! `openapi` how a method is listed.

mod body;
mod error;
mod openapi;
mod spelling;

use axum::{http::request::Parts, response::Response};
use futures_util::future::BoxFuture;
use proto::{
    id::{Identity, RoomName, TrackSid},
    room::model::NAME_BYTES_MAX,
};

pub use self::{
    body::Form,
    error::{TwirpCode, TwirpError},
    openapi::method,
    spelling::Shape,
};
use crate::{
    Caller, Error,
    endpoint::{Anonymous, Endpoint},
};

/// The response to a call.
pub type Outcome = Result<Response, TwirpError>;

/// The ids and the decisions in a call's body by their names, for the audit log.
pub type AuditTargets = Vec<(&'static str, String)>;

/// A service of the server API.
pub trait Service: Send + Sync + 'static {
    /// Its name in paths, such as `livekit.Egress`.
    fn name(&self) -> &'static str;

    /// Its methods, for the OpenAPI document.
    fn methods(&self) -> &'static [Endpoint<Anonymous>];

    /// Whether the node catches up with the log before a method. Behind a load balancer, a back end
    /// asks one node about what it has just made at another.
    fn catches_up(&self, _method: &str) -> bool {
        true
    }

    /// Checks what all its methods ask of a caller.
    ///
    /// # Errors
    /// The caller may use none of them.
    fn admit(&self, _caller: &Caller) -> Result<(), Error> {
        Ok(())
    }

    /// What a call is about. Its path names only the method.
    ///
    /// # Errors
    /// The body cannot be read.
    fn audit_targets(&self, call: &Call<'_>) -> Result<AuditTargets, TwirpError>;

    /// Carries a call out.
    fn call<'a>(&'a self, call: &'a Call<'a>) -> BoxFuture<'a, Outcome>;
}

/// One authenticated call.
pub struct Call<'a> {
    /// The bearer of its token.
    pub caller: Caller,
    /// The method's name, such as `CreateRoom`.
    pub method: &'a str,
    /// How the body is written, and so the response.
    pub form: Form,
    /// The head of the request.
    pub parts: &'a Parts,
    /// The body as it came.
    pub body: &'a [u8],
}

impl Call<'_> {
    /// The room that a moderator names.
    ///
    /// # Errors
    /// The name is invalid, or the token is not good for that room.
    pub fn administered(&self, room: &str) -> Result<RoomName, TwirpError> {
        let room = room_name(room)?;
        self.caller.require_room_admin(&room)?;
        Ok(room)
    }
}

/// Reads the body of a call as a message, and makes [`AuditTargets`] of these of its fields.
#[macro_export]
macro_rules! audit_targets {
    ($call:ident as $message:ty: $($target:literal = $field:ident),+) => {{
        let message: $message = $call.form.read($call.body)?;
        vec![$(($target, format!("{}", message.$field))),+]
    }};
}

/// Reads the name of a room.
///
/// # Errors
/// It is empty or too long.
pub fn room_name(text: &str) -> Result<RoomName, TwirpError> {
    name(text, "the room's name").map(RoomName::from)
}

/// Reads the identity of a participant.
///
/// # Errors
/// It is empty or too long.
pub fn identity(text: &str) -> Result<Identity, TwirpError> {
    name(text, "the participant's identity").map(Identity::from)
}

/// Reads the sid of a track.
///
/// # Errors
/// It is empty or too long.
pub fn track_sid(text: &str) -> Result<TrackSid, TwirpError> {
    name(text, "the track's sid").map(TrackSid::from)
}

fn name<'a>(text: &'a str, what: &'static str) -> Result<&'a str, TwirpError> {
    if text.is_empty() {
        return Err(TwirpError::invalid(&format!("{what} is required")));
    }
    if text.len() > NAME_BYTES_MAX {
        return Err(Error::NameTooLong { what, limit: NAME_BYTES_MAX }.into());
    }
    Ok(text)
}
