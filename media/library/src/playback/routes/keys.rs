//! Keys for HLS, and ClearKey licences (W3C Encrypted Media Extensions, section 9.1).

use std::sync::Arc;

use axum::{
    extract::{RawQuery, State},
    response::{IntoResponse as _, Response},
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use bytes::Bytes;
use media_package::{ContentKey, KeyId};
use proto::error::{ErrorCode, NodeError};
use serde::Deserialize;
use serde_json::json;

use super::Viewer;
use crate::{
    api::Error,
    playback::{Playback, access::parameter, keys::KeySet, selection},
};

#[derive(Deserialize)]
struct LicenceRequest {
    kids: Vec<String>,
}

/// The key with the `id` of the query, or else the first.
pub(super) async fn key(
    State(playback): State<Playback>,
    viewer: Viewer,
    RawQuery(query): RawQuery,
) -> Result<Response, Error> {
    let requested_id = query.as_deref().and_then(|query| parameter(query, "id"));
    let keys = keys(&playback, &viewer).await?;
    let key =
        keys.given_out().find(|key| requested_id.is_none_or(|id| KeyId::parse(id) == Some(key.id)));
    Ok(key.ok_or_else(unknown)?.secret.to_vec().into_response())
}

pub(super) async fn licence(
    State(playback): State<Playback>,
    viewer: Viewer,
    body: Bytes,
) -> Result<Response, Error> {
    let request: LicenceRequest = serde_json::from_slice(&body)
        .map_err(|_| Error::field("kids", "a list of key ids in base64url is expected"))?;
    let entry = |key: &ContentKey| {
        let id = URL_SAFE_NO_PAD.encode(key.id.0);
        let is_asked =
            request.kids.iter().any(|requested_id| requested_id.trim_end_matches('=') == id);
        is_asked
            .then(|| json!({ "kty": "oct", "kid": id, "k": URL_SAFE_NO_PAD.encode(key.secret) }))
    };
    let entries: Vec<_> = keys(&playback, &viewer).await?.given_out().filter_map(entry).collect();
    if entries.is_empty() {
        return Err(unknown());
    }
    Ok(crate::api::json(&json!({ "keys": entries, "type": "temporary" })))
}

async fn keys(playback: &Playback, viewer: &Viewer) -> Result<Arc<KeySet>, Error> {
    playback.keys(&viewer.record, &selection::streamed(&viewer.record)).await
}

fn unknown() -> Error {
    NodeError::new(ErrorCode::NotFound, "the cluster gives out no such key for this asset").into()
}
