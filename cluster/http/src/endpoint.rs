//! The callers that all parts share, with their rights. Chat and the library have their own.
//!
//! [`platform_http::endpoint`] shows how a route is declared.

use std::ops::Deref;

use axum::{
    extract::{FromRef, FromRequestParts},
    http::request::Parts,
};
pub use platform_http::endpoint::*;
use proto::id::RoomName;

use crate::{
    ApiState, Caller, Error,
    rest::{admit_within, per_identity},
};

/// The bearer of an API key's token, within its rate limit. Dereferences to the [`Caller`].
#[derive(Clone)]
pub struct ApiCaller {
    caller: Caller,
    api: ApiState,
}

impl ApiCaller {
    /// Any valid token. Most routes add [`Right::and_in_handler`] to it.
    pub const TOKEN: Right<Self> = Right::new("a token", |_, _| Ok(()));
    /// See [`Caller::require_node_admin`].
    pub const NODE_ADMIN: Right<Self> =
        Right::new("nodeAdmin", |caller, _| caller.require_node_admin());
    /// See [`Caller::require_record_all`].
    pub const RECORD_ALL: Right<Self> =
        Right::new("roomRecord for all rooms", |caller, _| caller.require_record_all());
    /// See [`Caller::require_room_access`].
    pub const ROOM_ACCESS: Right<Self> =
        Right::new("roomJoin or roomAdmin for the room", |caller, parts| {
            caller.require_room_access(&Self::room_in_path(parts)?)
        });
    /// See [`Caller::require_room_admin`].
    pub const ROOM_ADMIN: Right<Self> = Right::new("roomAdmin for the room", |caller, parts| {
        caller.require_room_admin(&Self::room_in_path(parts)?)
    });
    /// See [`Caller::require_host`].
    pub const ROOM_HOST: Right<Self> =
        Right::new("roomAdmin in a token that names the room", |caller, parts| {
            caller.require_host(&Self::room_in_path(parts)?)
        });
    /// See [`Caller::require_egress`].
    pub const ROOM_EGRESS: Right<Self> = Right::new(
        "roomRecord or roomAdmin for the room, or roomRecord for all rooms",
        |caller, parts| caller.require_egress(&Self::room_in_path(parts)?),
    );
    /// See [`Caller::require_ingress`].
    pub const ROOM_INGRESS: Right<Self> = Right::new(
        "ingressAdmin or roomAdmin for the room, or ingressAdmin or roomRecord for all rooms",
        |caller, parts| caller.require_ingress(Some(&Self::room_in_path(parts)?)),
    );

    /// The `{room}` of a request, for the check of a right.
    ///
    /// # Errors
    /// As [`path_parameter`].
    pub fn room_in_path(parts: &Parts) -> Result<RoomName, Error> {
        path_parameter(parts, "room").map(RoomName::from)
    }

    /// For the check of a right that depends on the keys or on the rooms.
    #[must_use]
    pub const fn api(&self) -> &ApiState {
        &self.api
    }

    fn admit(api: ApiState, parts: &Parts) -> Result<Self, Error> {
        let own_limit = parts.extensions.get::<RouteRateLimit>();
        let limit = own_limit.map_or(per_identity as RateLimit, |limit| limit.0);
        Ok(Self { caller: admit_within(&api, parts, limit)?, api })
    }
}

impl RateLimitedCaller for ApiCaller {}

impl Deref for ApiCaller {
    type Target = Caller;

    fn deref(&self) -> &Caller {
        &self.caller
    }
}

impl<S: Sync> FromRequestParts<S> for ApiCaller
where
    ApiState: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        Self::admit(ApiState::from_ref(state), parts)
    }
}

/// The rights of routes that have no rate limit, and the [`Authenticator`](crate::Authenticator) of
/// their state.
impl Caller {
    /// See [`Self::require_node_admin`].
    pub const NODE_ADMIN: Right<Self> =
        Right::new("nodeAdmin", |caller, _| caller.require_node_admin());
    /// See [`Self::require_record_all`].
    pub const RECORD_ALL: Right<Self> =
        Right::new("roomRecord for all rooms", |caller, _| caller.require_record_all());
}
