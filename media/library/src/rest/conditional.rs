//! Entity tags, and the fields that a patch removes.

use axum::http::{HeaderMap, header};
use cluster_http::endpoint::{Reply, ResponseBody};
use media_model::json::{self, is_same_name};
use proto::error::ErrorCode;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::api::{Error, invalid};

/// A response with a version as its entity tag.
pub(super) fn with_version<R: ResponseBody>(version: u64, body: R) -> Reply<R> {
    Reply::new(body).with([(header::ETAG, format!("\"{version}\""))])
}

/// The version that a change must still find, if the request has an `If-Match`.
pub(super) fn required_version(headers: &HeaderMap, version: u64) -> Result<Option<u64>, Error> {
    let lines = headers.get_all(header::IF_MATCH).iter();
    let tags = lines.flat_map(|line| line.to_str().unwrap_or_default().split(','));
    // Proxies that compress make tags weak.
    let tags: Vec<&str> =
        tags.map(|tag| tag.trim().trim_start_matches("W/").trim_matches('"')).collect();
    if tags.is_empty() || tags.contains(&"*") {
        Ok(None)
    } else if tags.contains(&version.to_string().as_str()) {
        Ok(Some(version))
    } else {
        Err(ErrorCode::VersionChanged.into())
    }
}

/// Reads a merge patch of optional texts and of `tags`, with `null` as the empty value.
pub(super) fn patch<T: DeserializeOwned>(mut fields: Value) -> Result<T, Error> {
    let removed = fields.as_object_mut().into_iter().flatten().filter(|(_, it)| it.is_null());
    for (name, value) in removed {
        *value = if is_same_name(name, "tags") { json!([]) } else { json!("") };
    }
    json::read(&fields).map_err(invalid)
}
