//! JSON responses, and their schemas for the OpenAPI document.

use axum::{
    Json,
    response::{IntoResponse as _, Response},
};
use serde::Serialize;
use serde_json::Value;

/// 200 with a body.
pub fn json(body: &impl Serialize) -> Response {
    Json(body).into_response()
}

/// 200 with a body in which each URL has only its scheme and host.
pub(crate) fn with_masked_urls(body: &impl Serialize) -> Response {
    let Ok(mut body) = serde_json::to_value(body) else {
        return cluster_http::Error::Internal.into_response();
    };
    mask_urls(&mut body);
    json(&body)
}

fn mask_urls(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(mask_urls),
        Value::Array(items) => items.iter_mut().for_each(mask_urls),
        // The message of a fault may quote a URL. What follows one may be a part of it.
        Value::String(text) => {
            if let Some((before, rest)) = text.split_once("://") {
                let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
                let host = authority.rsplit('@').next().unwrap_or_default();
                *text = format!("{before}://{host}/***");
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// The argument of [`Endpoints::with_schemas`](crate::api::Endpoints::with_schemas) for types that
/// no route names, and all that they hold. Their names must differ from those of the chat schema.
#[macro_export]
macro_rules! schemas {
    ($($body:ty),+ $(,)?) => {
        || {
            let mut generator = $crate::api::schema_generator();
            $(generator.subschema_for::<$body>();)+
            generator.take_definitions(true)
        }
    };
}
pub use schemas;
