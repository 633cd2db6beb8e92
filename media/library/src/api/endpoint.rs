//! The library's kind of typed endpoint: its bodies, and what its handlers ask of a request.

use std::marker::PhantomData;

use axum::Json;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Content, JsonBody, JsonChange, Reply, RequestBody},
    rest::idempotency_key,
};
use media_model::json;
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Map, Value};

use crate::api::{LibraryCaller, id, invalid, response};

/// A request body of the serde type `T`, read as leniently as [`json::read`] does.
#[derive(Debug)]
pub struct LibraryJson<T>(PhantomData<T>);

impl<T: JsonSchema + 'static> RequestBody for LibraryJson<T> {
    const CONTENT: Content = Content::json::<T>();
}

impl<T: JsonSchema + DeserializeOwned + 'static> JsonBody for LibraryJson<T> {
    type Value = T;

    fn read(fields: &Map<String, Value>) -> Result<T, Error> {
        json::read(&Value::Object(fields.clone())).map_err(invalid)
    }
}

/// A field that the body leaves out stays, and null resets one.
impl<T: JsonSchema + Serialize + DeserializeOwned + 'static> JsonChange for LibraryJson<T> {
    fn read_over(present: &T, fields: &Map<String, Value>) -> Result<T, Error> {
        let mut whole = serde_json::to_value(present).map_err(|_| Error::Internal)?;
        if let Some(kept) = whole.as_object_mut() {
            kept.retain(|field, _| !has_field(fields, field));
        }
        json::merge(&mut whole, &Value::Object(fields.clone()));
        json::read(&whole).map_err(invalid)
    }
}

/// What the library's handlers ask of a request.
pub trait LibraryRequestExt {
    /// Whether the body names a field, in any spelling and with any value.
    fn has_field(&self, field: &str) -> bool;

    /// The id of what the request creates: with an `Idempotency-Key`, the same for the same key,
    /// path and body.
    ///
    /// # Errors
    /// The key is empty or too long.
    fn new_id(&self, prefix: &str) -> Result<String, Error>;

    /// The same for an asset, which must not get the id of a deleted one.
    ///
    /// # Errors
    /// As [`Self::new_id`].
    fn new_asset_ids(&self) -> Result<id::AssetIds, Error>;

    /// A response that has URLs as somebody gave them. Those of inputs and callbacks may be signed,
    /// so a lower role sees only their hosts.
    fn reply_with_urls<T: Serialize + JsonSchema + 'static>(&self, body: &T) -> Reply<Json<T>>;
}

impl<B> LibraryRequestExt for ApiRequest<LibraryCaller, B> {
    fn has_field(&self, field: &str) -> bool {
        has_field(&self.fields, field)
    }

    fn new_id(&self, prefix: &str) -> Result<String, Error> {
        let derived = with_identity(self, |parts| id::derived(prefix, parts))?;
        Ok(derived.unwrap_or_else(|| id::random(prefix)))
    }

    fn new_asset_ids(&self) -> Result<id::AssetIds, Error> {
        Ok(with_identity(self, id::AssetIds::derived)?.unwrap_or_else(id::AssetIds::random))
    }

    fn reply_with_urls<T: Serialize + JsonSchema + 'static>(&self, body: &T) -> Reply<Json<T>> {
        Reply::encoded(if self.is_of_lower_role() {
            response::with_masked_urls(body)
        } else {
            response::json(body)
        })
    }
}

/// Calls `derive` with what a repetition of the request has too. `None`: it has no idempotency key.
fn with_identity<B, T>(
    request: &ApiRequest<LibraryCaller, B>,
    derive: impl FnOnce(&[&[u8]]) -> T,
) -> Result<Option<T>, Error> {
    let key = idempotency_key(&request.caller.scope().key, &request.parts.headers)?;
    let path = request.parts.uri.path().as_bytes();
    // A missing body gives the same id as an empty object.
    let body: &[u8] = if request.canonical.is_empty() { b"{}" } else { &request.canonical };
    Ok(key.map(|key| derive(&[&key, path, body])))
}

fn has_field(fields: &Map<String, Value>, field: &str) -> bool {
    fields.keys().any(|name| json::is_same_name(name, field))
}
