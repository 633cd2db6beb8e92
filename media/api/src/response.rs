//! JSON responses, and their schemas for the OpenAPI document.

use axum::{
    Json,
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use schemars::{
    Schema, SchemaGenerator,
    generate::SchemaSettings,
    transform::{RecursiveTransform, ReplaceBoolSchemas},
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
        return platform_http::Error::Internal.into_response();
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

/// 201 with a body.
pub fn created(body: &impl Serialize) -> Response {
    (StatusCode::CREATED, Json(body)).into_response()
}

/// The generator that [`schemas!`](crate::schemas) uses.
#[must_use]
pub fn schema_generator() -> SchemaGenerator {
    let mut settings = SchemaSettings::draft2020_12();
    settings.definitions_path = "/components/schemas".into();

    // Generators of clients refuse `true` as the schema that allows everything.
    let mut as_objects = ReplaceBoolSchemas::default();
    as_objects.skip_additional_properties = true;
    let settings = settings.with_transform(as_objects);
    settings.with_transform(RecursiveTransform(constants_as_enum)).into_generator()
}

/// Each documented variant is a `const` in a `oneOf`, of which generated clients read only the
/// first. They become one `enum`, with their meanings in its description.
fn constants_as_enum(schema: &mut Schema) {
    let Some(Value::Array(variants)) = schema.get_mut("oneOf") else { return };
    let constants: Vec<Value> = variants
        .extract_if(.., |variant| variant.get("const").is_some_and(Value::is_string))
        .collect();
    if constants.is_empty() {
        return;
    }

    let text = |variant: &Value, key: &str| {
        variant.get(key).and_then(Value::as_str).unwrap_or_default().to_owned()
    };
    let names: Vec<String> = constants.iter().map(|variant| text(variant, "const")).collect();
    let meaning =
        |variant| format!("\n- `{}`: {}", text(variant, "const"), text(variant, "description"));
    let meanings: String = constants.iter().map(meaning).collect();
    if !variants.is_empty() {
        let merged =
            serde_json::json!({ "type": "string", "enum": names, "description": meanings });
        variants.insert(0, merged);
        return;
    }

    let description = text(schema.as_value(), "description") + "\n" + &meanings;
    schema.remove("oneOf");
    schema.insert("type".to_owned(), "string".into());
    schema.insert("enum".to_owned(), names.into());
    schema.insert("description".to_owned(), description.into());
}

/// The argument of [`Endpoints::with_schemas`](crate::Endpoints::with_schemas) for these types and
/// all that they hold. Their names must differ from those of the chat schema.
#[macro_export]
macro_rules! schemas {
    ($($body:ty),+ $(,)?) => {
        || {
            let mut generator = $crate::schema_generator();
            $(generator.subschema_for::<$body>();)+
            generator.take_definitions(true)
        }
    };
}
