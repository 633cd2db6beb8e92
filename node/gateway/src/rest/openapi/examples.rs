//! The examples of the main operations, which a scenario in tests/e2e/api.test.mjs runs in order.
//!
//! Each entry of `examples.json` has these members:
//!
//! - `operation`: the operation's id.
//! - `first`: the earlier operations whose examples make what this one names.
//! - `token`: the arguments of `stoa token` that make the request's token, if it needs one.
//! - `path`: the request's path and query.
//! - `body`: the request's JSON; or `file`: the name of a file that is its body.
//! - `status` and `response`: the response, with some of its fields and some items of its lists.
//! - `varies`: the names of the response's fields that differ from run to run. The scenario
//!   compares only their types.
//! - `keeps`: a field of the response, such as a new id, whose real text the scenario puts into
//!   later examples in place of the shown text.

use serde::Deserialize;
use serde_json::{Value, json};

const EXAMPLES: &str = include_str!("examples.json");

/// A request, and the response to it.
#[derive(Deserialize)]
pub(super) struct Example {
    /// The operation's id.
    pub(super) operation: String,
    #[serde(default)]
    first: Vec<String>,
    token: Option<String>,
    path: String,
    body: Option<Value>,
    file: Option<String>,
    status: u16,
    response: Option<Value>,
}

impl Example {
    /// All examples. A test asserts that the file can be read.
    pub(super) fn all() -> Vec<Self> {
        serde_json::from_str(EXAMPLES).unwrap_or_default()
    }

    /// Puts the bodies where OpenAPI has their examples, and the rest into `x-example`.
    pub(super) fn add_to(&self, operation: &mut Value) {
        let mut extension =
            json!({ "path": self.path, "status": self.status, "first": self.first });
        for (name, text) in [("token", &self.token), ("file", &self.file)] {
            if let Some(text) = text {
                insert(&mut extension, name, text.as_str().into());
            }
        }
        insert(operation, "x-example", extension);

        let exact = format!("/responses/{}", self.status);
        let response = if operation.pointer(&exact).is_some() { &*exact } else { "/responses/2XX" };
        for (place, body) in [("/requestBody", &self.body), (response, &self.response)] {
            let content = operation.pointer_mut(&format!("{place}/content/application~1json"));
            if let (Some(content), Some(body)) = (content, body) {
                insert(content, "example", body.clone());
            }
        }
    }
}

fn insert(object: &mut Value, name: &str, member: Value) {
    if let Value::Object(members) = object {
        members.insert(name.to_owned(), member);
    }
}
