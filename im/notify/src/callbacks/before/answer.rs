//! A back end's answer to a before-callback. Pure.

use im_core::wire::pb::{self, Json as _};
use live_core::back_end::Grant;
use platform_http::protojson::normalise::{self, Transport};
use proto::error::{ErrorCode, NodeError};
use reqwest::StatusCode;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Map, Value};

use crate::callbacks::client::Failure;

/// The longest code of a refusal.
const CODE_BYTES_MAX: usize = 64;
/// The longest message of a refusal.
const MESSAGE_BYTES_MAX: usize = 300;
/// The values of `code` and `message` with which many back ends wrap a success.
const SUCCESS_WORDS: [&str; 5] = ["", "0", "200", "ok", "success"];

/// What a back end decided.
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// The request passes, with these changes.
    Allow(Box<Changes>),
    /// It is refused.
    Refuse(NodeError),
}

/// The fields that an answer replaces.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Changes {
    pub(super) content: Option<pb::Content>,
    /// The given ones only.
    pub(super) options: Option<Map<String, Value>>,
    pub(super) name: Option<String>,
    pub(super) avatar: Option<String>,
    pub(super) about: Option<String>,
    pub(super) notice: Option<String>,
    pub(super) text: Option<String>,
    pub(super) users: Option<Vec<String>>,
    /// The terms for a publisher or viewer.
    pub(super) grant: Grant,
    /// Why the answer may have been meant as a refusal.
    pub(super) ambiguity: Option<Ambiguity>,
}

/// What an answer that may be a refusal means at an address that fails closed.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Ambiguity {
    /// It has a refusal's `code` or `message` but no `allow`, or no field at all. Serializers that
    /// omit `false` write refusals so. As failures, five would open the breaker for all users.
    Refusal(NodeError),
    /// It is a failure, for this reason.
    Failure(&'static str),
    /// It has no body. That approves only with the status 204: with 200, it is what a script sends
    /// that has ended early.
    Empty,
}

/// Reads only `allow`. Unlike a map, it fails if the key comes twice.
#[derive(Deserialize)]
struct SingleAllow {
    #[serde(rename = "allow")]
    _allow: Option<IgnoredAny>,
}

impl Changes {
    /// The name of one that is present.
    pub(super) fn any(&self) -> Option<&'static str> {
        let present = [
            ("content", self.content.is_some()),
            ("options", self.options.is_some()),
            ("name", self.name.is_some()),
            ("avatar", self.avatar.is_some()),
            ("about", self.about.is_some()),
            ("notice", self.notice.is_some()),
            ("text", self.text.is_some()),
            ("users", self.users.is_some()),
        ];
        present.into_iter().find_map(|(name, is_present)| is_present.then_some(name))
    }
}

impl Answer {
    /// Reads the body of a 2xx answer.
    ///
    /// # Errors
    /// It is no JSON object, or does not say what to do.
    pub fn parse(body: &[u8]) -> Result<Self, Failure> {
        Self::parse_with(body, |fields| changes(fields).map_err(|error| error.to_string()))
    }

    /// As [`Self::parse`], with another reader of an answer that allows.
    pub(super) fn parse_with(
        body: &[u8],
        changes: impl FnOnce(Map<String, Value>) -> Result<Changes, String>,
    ) -> Result<Self, Failure> {
        let body = trimmed(body);
        if body.is_empty() {
            let changes = Changes { ambiguity: Some(Ambiguity::Empty), ..Changes::default() };
            return Ok(Self::Allow(Box::new(changes)));
        }
        // The parser's error would quote the body.
        let fields: Map<String, Value> = serde_json::from_slice(body)
            .map_err(|_| Failure("the answer is not a JSON object".to_owned()))?;
        // A mistake in another field must not let a refused request pass.
        if says_no(&fields) {
            return Ok(Self::Refuse(refusal(&fields)));
        }
        let invalid = |error| Failure(format!("the answer is invalid: {error}"));
        let ambiguity = ambiguity(body, &fields);
        let changes = changes(fields).map_err(invalid)?;
        Ok(Self::Allow(Box::new(Changes { ambiguity, ..changes })))
    }

    /// Reads an answer whose status is not 2xx. A refusal is about one request, and so must not
    /// count towards the breaker, which would refuse everybody.
    ///
    /// # Errors
    /// The back end is broken or busy, and has not refused.
    pub(super) fn of_error_status(status: StatusCode, body: &[u8]) -> Result<Self, Failure> {
        let fields: Map<String, Value> = serde_json::from_slice(trimmed(body)).unwrap_or_default();
        if says_no(&fields) {
            return Ok(Self::Refuse(refusal(&fields)));
        }

        // Any other body may be a framework's error page, which is not for the client.
        let cause = format!("the answer has the status {status}");
        let is_busy = matches!(status, StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS);
        if status.is_client_error() && !is_busy {
            let code = ErrorCode::CallbackRefused;
            return Ok(Self::Refuse(NodeError::new(code, format!("{}: {cause}", code.text()))));
        }
        Err(Failure(cause))
    }
}

/// A body without its byte order mark and the white space around it.
fn trimmed(body: &[u8]) -> &[u8] {
    body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body).trim_ascii()
}

fn says_no(fields: &Map<String, Value>) -> bool {
    fields.get("allow").is_some_and(|allow| *allow == false || *allow == "false")
}

/// Why an answer that does not refuse may be a refusal all the same.
fn ambiguity(body: &[u8], fields: &Map<String, Value>) -> Option<Ambiguity> {
    if serde_json::from_slice::<SingleAllow>(body).is_err() {
        return Some(Ambiguity::Failure("it has allow twice"));
    }

    let may_refuse = |name: &str| fields.get(name).is_some_and(|value| !is_success_word(value));
    match fields.get("allow") {
        None | Some(Value::Null) if may_refuse("code") || may_refuse("message") => {
            Some(Ambiguity::Refusal(refusal(fields)))
        }
        None if fields.is_empty() => {
            let code = ErrorCode::CallbackRefused;
            let message = format!("{}: the answer lacks allow", code.text());
            Some(Ambiguity::Refusal(NodeError::new(code, message)))
        }
        Some(Value::Null) => Some(Ambiguity::Failure("allow is null")),
        Some(_) | None => None,
    }
}

fn is_success_word(value: &Value) -> bool {
    let is_listed = |text: &str| SUCCESS_WORDS.iter().any(|word| text.eq_ignore_ascii_case(word));
    match value {
        Value::Null => true,
        Value::String(text) => is_listed(text),
        other => is_listed(&other.to_string()),
    }
}

fn refusal(fields: &Map<String, Value>) -> NodeError {
    let text = |name: &str, bytes_max: usize| {
        let mut text = match fields.get(name)? {
            Value::String(text) => text.clone(),
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        text.truncate(text.floor_char_boundary(bytes_max));
        Some(text).filter(|text| !text.is_empty())
    };
    let code = ErrorCode::CallbackRefused;
    let message = text("message", MESSAGE_BYTES_MAX).unwrap_or_else(|| code.text().to_owned());
    match text("code", CODE_BYTES_MAX) {
        Some(own) => NodeError::new(code, format!("{own}: {message}")),
        None => NodeError::new(code, message),
    }
}

fn changes(mut fields: Map<String, Value>) -> Result<Changes, cluster_http::error::FieldError> {
    let shape = pb::CallbackAnswer::shape();
    let ignored = normalise::normalise_fields(shape, &mut fields, Transport::Rest)?;
    // Without `allow`, an unknown key may be another product's way to refuse.
    if let Some(key) = ignored.first().filter(|_| !fields.contains_key("allow")) {
        return Err(normalise::no_field(shape, key));
    }
    let mut options = fields.get("options").and_then(Value::as_object).cloned();
    let has_users = fields.contains_key("users");
    let pb::CallbackAnswer { content, data, name, avatar, about, notice, text, users, .. } =
        normalise::typed(fields)?;
    if let Some(data) = data {
        options.get_or_insert_default().insert("data".to_owned(), data.into());
    }
    Ok(Changes {
        content,
        options,
        name,
        avatar,
        about,
        notice,
        text,
        users: has_users.then_some(users),
        grant: Grant::default(),
        ambiguity: None,
    })
}

#[cfg(test)]
mod tests {
    use super::{Ambiguity, Answer, StatusCode};

    fn parse(body: &str) -> Result<Answer, String> {
        Answer::parse(body.as_bytes()).map_err(|failure| failure.0)
    }

    #[test]
    fn an_answer_without_a_body_is_marked_as_empty() {
        for body in ["", " \n"] {
            let Ok(Answer::Allow(changes)) = parse(body) else { panic!("{body}") };
            assert_eq!(changes.ambiguity, Some(Ambiguity::Empty), "{body}");
        }
    }

    #[test]
    fn a_client_error_refuses_unless_it_means_busy_and_only_a_refusals_words_are_passed_on() {
        let read = |status: u16, body: &str| match Answer::of_error_status(
            StatusCode::from_u16(status).unwrap(),
            body.as_bytes(),
        ) {
            Ok(Answer::Refuse(refusal)) => Some(refusal.message),
            Ok(Answer::Allow(_)) => panic!("{status} {body} allows"),
            Err(_) => None,
        };

        for status in [403, 429, 500] {
            assert_eq!(read(status, r#"{"allow":false,"message":"unpaid"}"#).unwrap(), "unpaid");
        }
        let message = read(404, r#"{"allow":true,"message":"no table tickets"}"#).unwrap();
        assert!(message.ends_with("404 Not Found") && !message.contains("tickets"), "{message}");
        for status in [302, 408, 429, 503] {
            assert_eq!(read(status, r#"{"allow":true}"#), None, "{status}");
        }
    }

    #[test]
    fn a_yes_allows_also_beside_unknown_keys() {
        for body in ["\u{feff}{\"allow\":true}", r#"{"allow":true,"id":"CB_1"}"#] {
            assert_eq!(parse(body), Ok(Answer::Allow(Box::default())), "{body}");
        }
    }

    #[test]
    fn a_refusal_holds_whatever_else_is_wrong_and_is_cut_to_size() {
        let body =
            format!(r#"{{"allow":false,"code":7,"message":"{}","contnet":[]}}"#, "é".repeat(200));
        let Ok(Answer::Refuse(error)) = parse(&body) else { panic!("not refused") };
        assert_eq!(error.message, format!("7: {}", "é".repeat(150)));
    }

    #[test]
    fn what_may_be_a_refusal_is_ambiguous_unless_it_says_allow() {
        for (body, is_ambiguous) in [
            (r#"{"code":"E42","message":"no ads"}"#, true),
            (r#"{"code":403}"#, true),
            ("{}", true),
            (r#"{"message":"no ads","name":"x"}"#, true),
            (r#"{"code":0,"message":"no ads"}"#, true),
            (r#"{"code":1,"message":"ok"}"#, true),
            (r#"{"code":0,"message":"ok"}"#, false),
            (r#"{"code":"200","message":"Success"}"#, false),
            (r#"{"allow":null}"#, true),
            (r#"{"allow":false,"allow":true}"#, true),
            (r#"{"allow":true,"code":0,"message":"ok"}"#, false),
            (r#"{"code":"","message":null,"name":"x"}"#, false),
        ] {
            let Ok(Answer::Allow(changes)) = parse(body) else { panic!("{body}") };
            assert_eq!(changes.ambiguity.is_some(), is_ambiguous, "{body}");
        }
    }

    #[test]
    fn an_unclear_answer_is_a_failure_that_names_the_field() {
        for (body, expected) in [
            ("OK", "not a JSON object"),
            ("[]", "not a JSON object"),
            (r#"{"alow":false}"#, "alow"),
            (r#"{"errCode":1}"#, "errCode"),
            (r#"{"allow":0}"#, "allow"),
            (r#"{"allow":true,"content":{"text":"plain"}}"#, "content.text"),
        ] {
            let failure = parse(body).unwrap_err();
            assert!(failure.contains(expected), "{body}: {failure}");
        }
    }
}
