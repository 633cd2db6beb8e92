//! The kinds `publish` and `play`: the question about a stream's client, and the answer's terms.

use std::{sync::Arc, time::Duration};

use im_server::review::ReviewKind;
use live_core::{
    back_end::{Grant, Verdict},
    name_rules::check_targets,
    url_signing::{AccessRequest, Action, is_name},
};
use proto::{application::claimant, error::ErrorCode, id::StreamName};
use serde_json::{Map, Value, json};
use state_chat::callbacks::application_of;
use state_streams::stream_bans::LABEL_BYTES_MAX;

use super::{Answer, Before, Changes, address::Address};
use crate::callbacks::client::{Failure, Request, fields_of, fresh_id};

/// The longest lifetime: a year.
const LIFETIME_S_MAX: u64 = 365 * 86_400;
/// The longest referrer or application in a question. Clients choose them.
const CLIENT_TEXT_BYTES_MAX: usize = 1_024;

impl Before {
    pub(crate) fn reviews_clients(&self, action: Action) -> bool {
        self.reviews(kind_of(action))
    }

    pub(crate) async fn review_client(&self, client: &AccessRequest<'_>) -> Verdict {
        let mut terms: Option<Grant> = None;
        let mut has_failed_open = false;
        for address in self.addresses_for(kind_of(client.action), client.stream) {
            let renamed = terms.as_ref().and_then(|terms| terms.stream.clone());
            let stream = renamed.as_ref().map_or(client.stream, StreamName::as_str);
            match self.ask_about_client(&address, &AccessRequest { stream, ..*client }).await {
                Verdict::Allowed(grant) => terms = Some(combined(terms.unwrap_or_default(), grant)),
                Verdict::FailedOpen => has_failed_open = true,
                refusal => return refusal,
            }
        }
        // A client that is let in unasked is asked about again soon.
        let terms = terms.unwrap_or_default();
        if has_failed_open && terms == Grant::default() {
            Verdict::FailedOpen
        } else {
            Verdict::Allowed(Grant { is_provisional: has_failed_open, ..terms })
        }
    }

    async fn ask_about_client(&self, address: &Address, client: &AccessRequest<'_>) -> Verdict {
        let event = format!("before_{}", kind_of(client.action).name());
        let request = Request { id: fresh_id(), event, fields: question(client) };

        let mut grant = None;
        let parse = |body: &[u8]| Answer::parse_for_stream(client.action, body);
        let apply = |changes: Changes| {
            let is_renamed = changes.grant.stream.is_some();
            grant = Some(changes.grant);
            Ok(is_renamed)
        };
        let reviewed = address.review(&self.client, request, parse, apply).await;

        let renamed = grant.as_ref().and_then(|grant| grant.stream.as_ref());
        if let Some((stream, owner)) = renamed.zip(application_of(&address.config.name))
            && claimant(stream.as_str()) != Some(owner)
        {
            return Verdict::Refused(format!("the back end chose a stream outside {owner}"));
        }
        match reviewed {
            Ok(()) => grant.map_or(Verdict::FailedOpen, Verdict::Allowed),
            Err(error) if error.code == ErrorCode::CallbackRefused => {
                Verdict::Refused(error.message)
            }
            Err(_) => Verdict::FailedClosed,
        }
    }
}

impl Answer {
    /// As [`Self::parse`], for the answer about a stream's publisher or viewer.
    ///
    /// # Errors
    /// It is no JSON object, does not say what to do, or has an invalid term.
    pub fn parse_for_stream(action: Action, body: &[u8]) -> Result<Self, Failure> {
        Self::parse_with(body, |fields| terms(action, fields))
    }
}

/// The terms of an application's back end, under those of the cluster's.
fn combined(earlier: Grant, mut later: Grant) -> Grant {
    later.stream = later.stream.or(earlier.stream);
    later.lifetime = later.lifetime.into_iter().chain(earlier.lifetime).min();
    later.viewer = later.viewer.or(earlier.viewer);
    later.outputs.record = later.outputs.record.or(earlier.outputs.record);
    later.outputs.targets = later.outputs.targets.or(earlier.outputs.targets);
    later
}

const fn kind_of(action: Action) -> ReviewKind {
    match action {
        Action::Push => ReviewKind::Publish,
        Action::Play => ReviewKind::Play,
    }
}

fn question(client: &AccessRequest<'_>) -> Map<String, Value> {
    let [app, referer] = [client.app, client.referer].map(|text| {
        text.and_then(|text| text.get(..text.floor_char_boundary(CLIENT_TEXT_BYTES_MAX)))
    });
    fields_of(json!({
        "app": app,
        "stream": client.stream,
        "protocol": client.protocol.name(),
        "address": client.address.map(|address| address.to_canonical().to_string()),
        "query": client.unsigned_query(),
        "referer": referer,
    }))
}

/// Reads the fields of an answer that does not refuse.
fn terms(action: Action, fields: Map<String, Value>) -> Result<Changes, String> {
    let says_allow = fields.contains_key("allow");
    let mut grant = Grant::default();

    for (name, value) in fields {
        // Serializers write so what was not set.
        let is_unset = value.is_null() || value == "";
        match name.as_str() {
            "allow" if value.is_null() || value == true || value == "true" => {}
            "allow" => return Err("allow is neither true nor false".to_owned()),
            "stream" | "lifetime" | "viewer" | "record" | "targets" if is_unset => {}
            "stream" => {
                let stream = value.as_str().filter(|text| is_name(text));
                let rule = "stream must have 1 to 128 letters, digits, _, - and .";
                grant.stream = Some(stream.ok_or(rule)?.into());
            }
            "lifetime" => grant.lifetime = Some(lifetime(&value)?),
            "viewer" if action == Action::Play => grant.viewer = Some(label(value)?),
            "record" if action == Action::Push => {
                grant.outputs.record = Some(value.as_bool().ok_or("record must be true or false")?);
            }
            "targets" if action == Action::Push => grant.outputs.targets = Some(targets(value)?),
            "code" | "message" => {}
            // Ignoring it would admit the client without its limit.
            _ if name.replace('_', "").eq_ignore_ascii_case("lifetime") => {
                return Err("lifetime is misspelt".to_owned());
            }
            _ if says_allow => {}
            // Without `allow`, an unknown key may be another product's way to refuse.
            _ => {
                let name: String = name.chars().take(64).collect();
                return Err(format!("it has the unknown key {name:?}, and no allow"));
            }
        }
    }
    Ok(Changes { grant, ..Changes::default() })
}

/// Zero is invalid: back ends mean both "no time left" and "no limit" by it.
fn lifetime(value: &Value) -> Result<Duration, String> {
    let seconds = value.as_u64().or_else(|| value.as_str()?.parse().ok());
    let seconds = seconds.filter(|seconds| (1..=LIFETIME_S_MAX).contains(seconds));
    let rule = || format!("lifetime must be 1 to {LIFETIME_S_MAX} whole seconds");
    seconds.map(Duration::from_secs).ok_or_else(rule)
}

fn targets(value: Value) -> Result<Vec<String>, String> {
    // The parser's own message would quote a stream key.
    let urls: Vec<String> =
        serde_json::from_value(value).map_err(|_| "targets must be a list of URLs")?;
    check_targets(&urls)?;
    Ok(urls)
}

fn label(value: Value) -> Result<Arc<str>, String> {
    match value {
        Value::String(text) if text.len() <= LABEL_BYTES_MAX => Ok(text.into()),
        Value::Number(number) => Ok(number.to_string().into()),
        _ => Err(format!("viewer must be a text of at most {LABEL_BYTES_MAX} bytes")),
    }
}

#[cfg(test)]
mod tests {
    use super::{Action, Answer, Duration, Grant};

    fn grant(body: &str) -> Result<Grant, String> {
        match Answer::parse_for_stream(Action::Play, body.as_bytes()) {
            Ok(Answer::Allow(changes)) => Ok(changes.grant),
            Ok(Answer::Refuse(refusal)) => Err(refusal.message),
            Err(failure) => Err(failure.0),
        }
    }

    #[test]
    fn an_answer_names_stream_lifetime_and_viewer() {
        let expected = Grant {
            stream: Some("show".into()),
            lifetime: Some(Duration::from_secs(60)),
            viewer: Some("7".into()),
            ..Grant::default()
        };

        assert_eq!(grant(r#"{"stream":"show","lifetime":60,"viewer":7}"#), Ok(expected));
        assert_eq!(grant(r#"{"allow":true,"stream":"","name":"Ada"}"#), Ok(Grant::default()));
    }

    #[test]
    fn the_answer_about_a_publisher_switches_recording_and_forwarding() {
        let parse = |body: &str| Answer::parse_for_stream(Action::Push, body.as_bytes());
        let Ok(Answer::Allow(changes)) = parse(r#"{"record":true,"targets":["rtmp://a/b/c"]}"#)
        else {
            panic!("it does not allow")
        };
        assert_eq!(changes.grant.outputs.record, Some(true));
        assert_eq!(changes.grant.outputs.targets.unwrap(), ["rtmp://a/b/c"]);

        for body in [r#"{"record":1}"#, r#"{"targets":"hush"}"#, r#"{"targets":["a/b/hush"]}"#] {
            let Err(failure) = parse(body) else { panic!("{body} is taken") };
            assert!(failure.0.contains("must") && !failure.0.contains("hush"), "{}", failure.0);
        }
    }

    #[test]
    fn an_invalid_term_is_a_failure_that_names_it() {
        for (body, expected) in [
            (r#"{"stream":"show~backup"}"#, "stream must"),
            (r#"{"lifetime":0}"#, "lifetime must"),
            (r#"{"viewer":{"id":7}}"#, "viewer must"),
            (r#"{"allow":true,"lifeTime":60}"#, "misspelt"),
            (r#"{"allow":0}"#, "allow is"),
            (r#"{"allowed":false}"#, "allowed"),
            (r#"{"allow":false,"message":"unpaid","lifetime":0}"#, "unpaid"),
        ] {
            let failure = grant(body).unwrap_err();
            assert!(failure.contains(expected), "{body}: {failure}");
        }
    }
}
