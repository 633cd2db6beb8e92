//! `SubAppId`, by which a key outside the applications chooses the library of one.

use media_library::api::{MediaContext, Scope};
use serde_json::Value;

use super::Failure;

/// The scope of a request. The field is ignored until an application has a `sub_app_id`, because
/// programs that were moved from the cloud still send theirs.
pub(super) fn scope(context: &MediaContext, key: &str, body: &[u8]) -> Result<Scope, Failure> {
    let of_key = context.scope(key);
    let state = context.log.state();
    let mut choices = state
        .applications
        .all()
        .filter(|application| {
            application.terms.sub_app_id.is_some()
                && (of_key.library.is_empty() || of_key.library == application.name.library())
        })
        .peekable();
    if choices.peek().is_none() {
        return Ok(of_key);
    }

    // The action says what is wrong with a body that is no JSON.
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    let wanted = match body.get("SubAppId") {
        None | Some(Value::Null) => Some(0),
        Some(Value::String(text)) => text.parse().ok(),
        Some(number) => number.as_u64(),
    };
    match choices.find(|application| application.terms.sub_app_id == wanted) {
        Some(chosen) if of_key.library.is_empty() => Ok(context.scope_of_application(&chosen.name)),
        Some(_) => Ok(of_key),
        None if wanted == Some(0) => Ok(of_key),
        None => {
            let cause = "SubAppId is that of no application that this key may use";
            Err(Failure::new("InvalidParameterValue.SubAppId", cause))
        }
    }
}
