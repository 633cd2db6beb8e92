//! The header `Idempotency-Key`, by which a repeated request takes effect once.
//!
//! A node remembers its responses for some minutes. The cluster remembers the requests that are
//! made in a user's name.

use axum::http::request::Parts;
use bytes::Bytes;
use cluster_http::{
    Error,
    idempotency::{self, Name},
    rest::{encode, idempotency_key},
};
use im_core::wire::pb;
use platform_http::protojson::ProtoJson;
use serde_json::{Map, Value};
use state_chat::{KeyedRequest, model::command::RequestKey};
use tokio::time::Instant;

use super::ChatCaller;
use crate::Chat;

/// What tells whether a request is a repetition. Without a key, it never is.
pub(super) struct Repetition<'a> {
    chat: &'a Chat,
    /// A digest of the caller and its key.
    pub(super) key: Option<Name>,
    /// A digest of the method, the path and the body.
    digest: Name,
    /// What the cluster remembers it by.
    pub(super) request: Option<KeyedRequest>,
}

impl<'a> Repetition<'a> {
    pub(super) fn of(
        chat: &'a Chat,
        caller: &ChatCaller,
        parts: &Parts,
        body: &[u8],
    ) -> Result<Self, Error> {
        let acting = caller.user.as_ref().map_or("", |user| user.as_str());
        let key = idempotency_key(&format!("{} {acting}", caller.name()), &parts.headers)?;
        let (method, path) = (parts.method.as_str(), parts.uri.path());
        let digest = idempotency::name(&[method.as_bytes(), path.as_bytes(), body]);

        let request = key.zip(caller.user.as_ref()).map(|(key, user)| {
            let digest = digest.first_chunk().copied().unwrap_or_default();
            let request = RequestKey { key: idempotency::key(&key), digest };
            KeyedRequest { user: user.clone(), request }
        });
        Ok(Self { chat, key, digest, request })
    }

    /// The same for a request whose body was read as JSON.
    pub(super) fn of_json(
        chat: &'a Chat,
        caller: &ChatCaller,
        parts: &Parts,
        fields: &Map<String, Value>,
    ) -> Result<Self, Error> {
        Self::of(chat, caller, parts, &encode(fields)?)
    }

    /// The response of the first time, if this node has it.
    pub(super) fn first_response(&self) -> Result<Option<Bytes>, Error> {
        let Some(key) = &self.key else { return Ok(None) };
        self.chat.replays.find(Instant::now(), key, &self.digest)
    }

    pub(super) fn keep(&self, response: Bytes) {
        if let Some(key) = self.key {
            self.chat.replays.keep(Instant::now(), key, self.digest, response);
        }
    }

    /// The response of the first time, or else what comes of `change`.
    pub(super) async fn respond<T: pb::Json>(
        &self,
        change: impl Future<Output = Result<ProtoJson<T>, Error>>,
    ) -> Result<ProtoJson<T>, Error> {
        if let Some(first) = self.first_response()? {
            return T::from_bytes(&first).map(ProtoJson).map_err(|_| Error::Internal);
        }

        let response = change.await?;
        if self.key.is_some() {
            self.keep(response.0.to_bytes().map_err(|_| Error::Internal)?.into());
        }
        Ok(response)
    }

    /// A command within its domain's variant `once`, if the cluster is to remember the request.
    pub(super) fn command<C>(&self, once: fn(KeyedRequest, Box<C>) -> C, command: C) -> C {
        match self.request.clone() {
            Some(request) => once(request, Box::new(command)),
            None => command,
        }
    }
}
