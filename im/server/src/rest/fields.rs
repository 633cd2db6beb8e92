//! The fields of chat's requests that a query string can hold.

use std::{collections::BTreeMap, sync::LazyLock};

use platform_http::protojson::pb::JSON_SCHEMAS;
use serde_json::{Map, Value};

use super::routes::Route;

/// How a field is written in a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// `true` or `false`.
    Flag,
    /// Values with commas between them.
    List,
    /// One string or number.
    Text,
}

type Fields = BTreeMap<String, BTreeMap<String, Kind>>;

/// By message and field.
static FIELDS: LazyLock<Fields> = LazyLock::new(fields);

/// What kind of field it is; `None`: the message has no such field, or one that no query can hold.
pub(super) fn kind(message: &str, field: &str) -> Option<Kind> {
    FIELDS.get(message)?.get(field).copied()
}

/// Names of the fields of a route's request that its path does not hold: parameters of the query
/// where the route is a query.
pub(super) fn parameters(route: &Route) -> Vec<&'static str> {
    let fields = FIELDS.get(route.request);
    let in_path = |name: &str| route.path.contains(&format!("{{{name}}}"));
    let names = fields.into_iter().flatten().map(|(name, _)| name.as_str());
    names.filter(|name| !in_path(name) && *name != route.fixed).collect()
}

fn fields() -> Fields {
    let schemas: Map<String, Value> = serde_json::from_str(JSON_SCHEMAS).unwrap_or_default();
    let of_message = |schema: &Value| {
        let properties = schema.get("properties").and_then(Value::as_object);
        let properties = properties.into_iter().flatten();
        properties.filter_map(|(name, schema)| Some((name.clone(), kind_of(schema)?))).collect()
    };
    schemas.iter().map(|(name, schema)| (name.clone(), of_message(schema))).collect()
}

fn kind_of(schema: &Value) -> Option<Kind> {
    match schema.get("type")?.as_str()? {
        "boolean" => Some(Kind::Flag),
        "array" => schema.get("items")?.get("type").map(|_| Kind::List),
        "string" | "integer" => Some(Kind::Text),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Kind, kind};

    #[test]
    fn fields_are_written_as_their_type_asks() {
        assert_eq!(kind("Pull", "down"), Some(Kind::Flag));
        assert_eq!(kind("Pull", "from"), Some(Kind::Text));
        assert_eq!(kind("ProfileGet", "users"), Some(Kind::List));
        assert_eq!(kind("Send", "content"), None);
        assert_eq!(kind("Pull", "nothing"), None);
    }
}
