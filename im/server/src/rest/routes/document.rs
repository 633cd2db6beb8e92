//! What the OpenAPI document says of the table's routes beyond their declarations.

use cluster_http::endpoint::OperationSpec;
use serde_json::{Map, Value, json};

use super::Route;
use crate::rest::fields::{self, Kind};

/// Adds the query, which follows from the request's message, and makes the body optional.
pub(super) fn amend(spec: &OperationSpec, operation: &mut Map<String, Value>) {
    let is_same = |route: &&Route| (route.method, route.path) == (spec.method, spec.path);
    let Some(route) = super::all().find(is_same) else { return };

    if let Some(Value::Object(body)) = operation.get_mut("requestBody") {
        body.insert("required".to_owned(), false.into());
    }

    // Generated clients take their arguments in this order.
    let Some(Value::Array(parameters)) = operation.get_mut("parameters") else { return };
    if route.is_query() {
        let names = fields::parameters(route).into_iter();
        parameters.extend(names.filter_map(|name| field_parameter(route, name)));
        parameters.push(acting_parameter(route));
    } else {
        let after_path =
            parameters.partition_point(|known| known.get("in") == Some(&json!("path")));
        parameters.insert(after_path, acting_parameter(route));
        parameters.extend(callback_parameters());
    }
}

fn field_parameter(route: &Route, name: &str) -> Option<Value> {
    let plain = |kind: &str| {
        let schema = json!({ "type": kind });
        json!({ "name": name, "in": "query", "required": false, "schema": schema })
    };
    Some(match fields::kind(route.request, name)? {
        Kind::Flag => plain("boolean"),
        Kind::Text => plain("string"),
        Kind::List => json!({
            "name": name,
            "in": "query",
            "required": false,
            "schema": { "type": "array", "items": { "type": "string" } },
            "style": "form",
            "explode": false,
        }),
    })
}

fn acting_parameter(route: &Route) -> Value {
    let description = if route.needs_user {
        "The user on whose behalf a back end acts. Needed with its tokens, ignored with a user's \
         own."
    } else {
        "The user on whose behalf a back end acts, unless it acts as itself."
    };
    described("as", "string", description)
}

fn callback_parameters() -> [Value; 2] {
    let skip = "For back ends: the before-callback is not asked.";
    let context = "For back ends: up to 1000 characters that come back in callbacks.";
    [described("noCallbacks", "boolean", skip), described("context", "string", context)]
}

fn described(name: &str, kind: &str, description: &str) -> Value {
    json!({
        "name": name,
        "in": "query",
        "required": false,
        "schema": { "type": kind },
        "description": description,
    })
}
