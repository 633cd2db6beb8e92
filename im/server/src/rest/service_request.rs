//! Extractors for services in other crates, whose state provides [`Chat`].

use std::{collections::BTreeMap, net::IpAddr};

use axum::{
    extract::{FromRef, FromRequest, FromRequestParts, Request},
    http::request::Parts,
};
use im_core::wire::{normalise, pb};
use platform_http::{
    Error, client_address,
    endpoint::Right,
    idempotency::Name,
    rest::{encode, idempotency_key, object, query_of},
};
use proto::im::UserId;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::{
    handle::{ChatCaller, caller},
    repetition::Repetition,
    service::acting_user,
};
use crate::{
    Chat,
    rest::message::{parse, parse_over},
};

/// A JSON request without a token. The handler limits its rate.
pub struct OpenRestRequest {
    /// Its head.
    pub parts: Parts,
    fields: Map<String, Value>,
}

impl OpenRestRequest {
    /// The body as a message of the schema.
    ///
    /// # Errors
    /// A wrong type or a misspelt field is refused by name.
    pub fn body<T: pb::Json + DeserializeOwned>(&self) -> Result<T, Error> {
        parse(T::NAME, self.fields.clone())
    }

    /// The client's address.
    #[must_use]
    pub fn address(&self) -> IpAddr {
        client_address::address(&self.parts.extensions)
    }
}

impl<S: Send + Sync> FromRequest<S> for OpenRestRequest {
    type Rejection = Error;

    async fn from_request(request: Request, _: &S) -> Result<Self, Error> {
        let (parts, fields, _) = object(request).await?;
        Ok(Self { parts, fields })
    }
}

/// A JSON request of a chat user or a back end, authenticated and within its rate limit.
pub struct ChatRestRequest {
    /// Who sent it.
    pub caller: ChatCaller,
    /// Its head.
    pub parts: Parts,
    fields: Map<String, Value>,
}

impl ChatRestRequest {
    /// The body as a message of the schema.
    ///
    /// # Errors
    /// A wrong type or a misspelt field is refused by name.
    pub fn body<T: pb::Json + DeserializeOwned>(&self) -> Result<T, Error> {
        parse(T::NAME, self.fields.clone())
    }

    /// The body as a change of `present`: absent fields stay.
    ///
    /// # Errors
    /// As [`Self::body`].
    pub fn body_over<T: pb::Json + DeserializeOwned>(&self, present: &T) -> Result<T, Error> {
        parse_over(present, self.fields.clone())
    }

    /// The object in a field of the body, as a change of `present`. `None` if it is absent or
    /// empty.
    ///
    /// # Errors
    /// As [`Self::body`].
    pub fn object_over<T: pb::Json + DeserializeOwned>(
        &self,
        (message, field): (&str, &str),
        present: &T,
    ) -> Result<Option<T>, Error> {
        let mut fields = self.fields.clone();
        normalise::rename(message, &mut fields);
        match fields.remove(field) {
            Some(Value::Object(given)) if !given.is_empty() => parse_over(present, given).map(Some),
            _ => Ok(None),
        }
    }

    /// The query parameters that are `known`.
    ///
    /// # Errors
    /// Another parameter looks misspelt.
    pub fn query(&self, known: &[&str]) -> Result<BTreeMap<String, String>, Error> {
        Ok(query_of(self.parts.uri.query(), known)?.into_iter().collect())
    }

    /// A digest of the caller and its `Idempotency-Key`, if it sent one.
    ///
    /// # Errors
    /// The key is empty or too long.
    pub fn idempotency_key(&self) -> Result<Option<[u8; 32]>, Error> {
        self.caller.idempotency_key(&self.parts)
    }

    pub(super) fn repetition<'a>(&self, chat: &'a Chat) -> Result<Repetition<'a>, Error> {
        Repetition::of(chat, &self.caller, &self.parts, &encode(&self.fields)?)
    }
}

impl<S: Send + Sync> FromRequest<S> for ChatRestRequest
where
    Chat: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request(request: Request, state: &S) -> Result<Self, Error> {
        let (parts, fields, _) = object(request).await?;
        let caller = caller(&Chat::from_ref(state), &parts).await?;
        Ok(Self { caller, parts, fields })
    }
}

impl ChatCaller {
    /// Any user or back end. Most routes add [`Right::and_in_handler`] to it.
    pub const TOKEN: Right<Self> = Right::new("the token of a user or a back end", |_, _| Ok(()));
    /// A user acts, whom [`Self::acting_user`] returns.
    pub const USER: Right<Self> =
        Right::new("a user's token, or a back end's with the parameter as", |caller, _| {
            caller.acting_user().map(drop)
        });
    /// Back ends and administrators.
    pub const BACKEND: Right<Self> = Right::new("imAdmin", |caller, _| caller.backend_only());

    /// The user of the token, or the one whom a back end names.
    ///
    /// # Errors
    /// A back end names none.
    pub fn acting_user(&self) -> Result<UserId, Error> {
        acting_user(self)
    }

    /// A digest of the caller and its `Idempotency-Key`, if it sent one.
    ///
    /// # Errors
    /// The key is empty or too long.
    pub fn idempotency_key(&self, parts: &Parts) -> Result<Option<Name>, Error> {
        idempotency_key(&self.name(), &parts.headers)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for ChatCaller
where
    Chat: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        caller(&Chat::from_ref(state), parts).await
    }
}
