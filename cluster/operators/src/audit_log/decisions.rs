//! What a request to the REST API decides, as its body tells it.
//!
//! Fields are chosen by name, alike on all routes, so a new route is covered if it uses the usual
//! names. No other field's value is kept: it may be a secret, or content.

use serde_json::{Map, Value};

/// Fields whose values are switches, numbers, ids, or one of a few words. Entries name them in this
/// order, so that a long list cannot push a decision out.
const DECISIONS: &[&str] = &[
    "who",
    "user",
    "identity",
    "accept",
    "accountsOnly",
    "admitted",
    "alone",
    "audioOnly",
    "backup",
    "cancel",
    "chat",
    "clear",
    "coversRecordings",
    "deleteMessage",
    "disabled",
    "discardKeys",
    "download",
    "enabled",
    "guest",
    "learner",
    "liveOnly",
    "locked",
    "muted",
    "on",
    "onAir",
    "open",
    "out",
    "pinned",
    "remove",
    "restricted",
    "unban",
    "unblock",
    "unfollow",
    "unpin",
    "waitingRoom",
    "role",
    "verdict",
    "status",
    "how",
    "kind",
    "layout",
    "onStop",
    "scheme",
    "devices",
    "until",
    "banUntil",
    "mutedUntil",
    "forMs",
    "validFor",
    "expiresAt",
    "ttlSeconds",
    "uses",
    "retentionMs",
    "deleteWithinMs",
    "editWithinMs",
    "recallWithinMs",
    "requestLivesMs",
    "id",
    "node",
    "room",
    "peerRoom",
    "peerIdentity",
    "stream",
    "category",
    "conversation",
    "seq",
    "users",
    "members",
    "drawers",
    "ids",
    "seqs",
    "recordings",
];
/// Fields of which only the number of items is kept. An object counts as one.
const COUNTED: &[&str] =
    &["accounts", "friends", "groups", "inputs", "messages", "recording", "targets", "titles"];
/// The settings of API keys and applications. On other routes, some of these names are content.
const SETTINGS: &[&str] = &[
    "application",
    "cluster",
    "grants",
    "overlapSeconds",
    "suspended",
    "signUp",
    "subAppId",
    "adopt",
];
/// How the route of a transfer ends. On other routes, `to` is a phone number.
const TRANSFER: &str = "/owner";
/// Parts of the routes whose bodies are files or credentials.
const UNREAD_ROUTES: [&str; 8] = [
    "/uploads",
    "/original",
    "/cover",
    "/subtitles/",
    "/chapters",
    "/slide",
    "/v1/console/",
    "/v1/operators",
];

/// The most bytes of a list's items. The others are counted.
const LIST_BYTES_MAX: usize = 200;
/// The longest word that is taken for the name of a field.
const NAME_BYTES_MAX: usize = 32;

/// Whether an action's body may tell a decision.
pub(super) fn are_in_body(action: &str) -> bool {
    action.contains(" /v1/") && !UNREAD_ROUTES.iter().any(|part| action.contains(part))
}

/// The decisions in a body, as names and values.
pub(super) fn of_body(action: &str, body: &Map<String, Value>) -> Vec<(String, String)> {
    // Handlers take names in any case, and with underscores.
    let fields: Vec<(String, &Value)> =
        body.iter().map(|(name, value)| (name.replace(['_', '-'], ""), value)).collect();
    let field = |wanted: &str| {
        let found = fields.iter().filter(|(name, _)| name.eq_ignore_ascii_case(wanted));
        found.map(|(_, value)| *value).collect::<Vec<_>>()
    };

    if action.contains(" /v1/keys") || action.contains(" /v1/applications") {
        return of_settings(action, &field);
    }

    let mut decisions = Vec::new();
    for name in action.ends_with(TRANSFER).then_some(&"to").into_iter().chain(DECISIONS) {
        let values = field(name).into_iter().filter_map(shown);
        decisions.extend(values.map(|value| ((*name).to_owned(), value)));
    }
    for name in COUNTED {
        let counts = field(name).into_iter().filter_map(count);
        decisions.extend(counts.map(|count| ((*name).to_owned(), count.to_string())));
    }
    let accounts = field("accounts").into_iter().filter_map(Value::as_array).flatten();
    let users = Vec::from_iter(accounts.filter_map(|account| scalar(account.get("user")?)));
    if !users.is_empty() {
        decisions.push(("users".to_owned(), listed(users)));
    }
    for (name, value) in field("rules").into_iter().filter_map(Value::as_object).flatten() {
        let value = shown(value).filter(|_| is_name(name));
        decisions.extend(value.map(|value| (format!("rules.{name}"), value)));
    }

    // Of the other fields that an update sets, only the names are kept.
    if action.starts_with("PATCH ") {
        let mut told =
            DECISIONS.iter().chain(COUNTED).map(|name| name.to_lowercase()).collect::<Vec<_>>();
        told.push("rules".to_owned());
        let names = fields.iter().map(|(name, _)| name.as_str());
        let others = names.filter(|name| is_name(name) && !told.contains(&name.to_lowercase()));
        decisions.push(("sets".to_owned(), listed(others.map(str::to_owned).collect())));
    }
    decisions
}

/// What is set of an API key or an application. Of webhooks, whose URLs may hold credentials, only
/// the number is kept.
fn of_settings<'a>(action: &str, field: &dyn Fn(&str) -> Vec<&'a Value>) -> Vec<(String, String)> {
    let mut decisions = Vec::new();
    let mut keep = |name: &str, value: Option<String>| {
        decisions.extend(value.map(|value| (name.to_owned(), value)));
    };

    // What is created is named as the paths of its later changes name it.
    let created = if action.contains(" /v1/keys") { "key" } else { "application" };
    for name in field("name") {
        keep(created, scalar(name));
    }
    for name in SETTINGS {
        for value in field(name) {
            keep(name, shown(value));
        }
    }
    for (name, value) in field("limits").into_iter().filter_map(Value::as_object).flatten() {
        let maximum = if value.is_null() { Some("none".to_owned()) } else { scalar(value) };
        keep(&format!("limits.{name}"), maximum.filter(|_| is_name(name)));
    }
    for urls in field("webhookUrls") {
        keep("webhookUrls", count(urls).map(|count| count.to_string()));
    }
    decisions
}

fn shown(value: &Value) -> Option<String> {
    let Value::Array(items) = value else { return scalar(value) };
    let texts: Option<Vec<String>> = items.iter().map(scalar).collect();
    Some(texts.map_or_else(|| items.len().to_string(), listed))
}

fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        // A URL in the wrong field may hold a key.
        Value::String(text) if !text.contains("://") => Some(text.clone()),
        Value::Null | Value::String(_) | Value::Array(_) | Value::Object(_) => None,
    }
}

fn count(value: &Value) -> Option<usize> {
    value.as_array().map(Vec::len).or_else(|| value.is_object().then_some(1))
}

/// Items with commas between them, and at the end the number of those that did not fit.
fn listed(mut items: Vec<String>) -> String {
    let mut bytes = 0;
    let fitting = items.iter().take_while(|item| {
        bytes += item.len() + 1;
        bytes <= LIST_BYTES_MAX
    });
    let fitting = fitting.count();

    let left_out = items.len() - fitting;
    items.truncate(fitting);
    if left_out > 0 {
        items.push(format!("+{left_out}"));
    }
    items.join(",")
}

fn is_name(word: &str) -> bool {
    word.len() <= NAME_BYTES_MAX
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::of_body;

    fn told(action: &str, body: &Value) -> String {
        let decisions = of_body(action, body.as_object().unwrap()).into_iter();
        decisions.map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn decisions_are_kept_in_any_spelling_and_content_is_not() {
        let body = json!({
            "Waiting_Room": "true", "notice": "private words", "to": "+4912345",
            "targets": ["rtmp://example.org/live/key"], "stream": "rtmp://example.org/live/key",
            "rules": { "historyBeforeJoin": false },
        });
        let expected = "waitingRoom=true targets=1 rules.historyBeforeJoin=false sets=notice,to";
        assert_eq!(told("PATCH /v1/anything", &body), expected);
    }

    #[test]
    fn the_settings_of_an_application_are_kept_without_its_webhooks_urls() {
        let body = json!({
            "name": "shop", "limits": { "participants": 5, "stored_bytes": null }, "sign_up": true,
            "webhookUrls": ["https://shop.example.org/?token=private"], "secret": "private",
        });
        let expected = "application=shop signUp=true limits.participants=5 \
                        limits.stored_bytes=none webhookUrls=1";
        assert_eq!(told("POST /v1/applications", &body), expected);
    }

    #[test]
    fn an_import_names_its_accounts_without_their_passwords() {
        let accounts = json!([{ "user": "ada", "password": "private" }, { "user": "eve" }]);
        let told = told("POST /v1/accounts/import", &json!({ "accounts": accounts }));
        assert_eq!(told, "accounts=2 users=ada,eve");
    }

    #[test]
    fn a_long_list_ends_with_the_number_of_the_rest() {
        let users: Vec<String> = (100..200).map(|number| format!("pupil-{number}")).collect();
        let told = told("POST /v1/anything", &json!({ "users": users }));
        assert!(told.starts_with("users=pupil-100,") && told.ends_with(",pupil-119,+80"), "{told}");
    }
}
