//! HTTP carriers, sans IO: the request for a text, and the meaning of the response.

mod callback;
mod check;
mod preset;
mod template;

use std::sync::Arc;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use reqwest::{
    Method,
    header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue},
};
use serde_json::Value;
use url::Url;

pub use self::callback::{CallbackError, CallbackRequest};
use self::template::{Escape, Placeholder, Template};
use crate::carriers::{
    BodyFormat, CarrierConfig, Fault, Protocol, Submission,
    message::field,
    queue::{Answer, Part},
    speech,
    text::{Coding, count_parts},
};

/// A checked HTTP API.
pub(crate) struct Api {
    /// With its preset written out.
    config: CarrierConfig,
    method: Method,
    url: Template,
    headers: Vec<(HeaderName, Template)>,
    body: Template,
}

pub(crate) struct Request {
    pub(crate) method: Method,
    pub(crate) url: Url,
    pub(crate) headers: HeaderMap,
    pub(crate) body: String,
    /// [`Submission::id`].
    id: String,
}

impl Api {
    /// The one request for a text: the carrier splits it.
    pub(crate) fn split(&self, submission: &Submission) -> Result<Vec<Part<Arc<Request>>>, String> {
        let request = self.request(submission).ok_or("the text makes no valid HTTP request")?;
        Ok(vec![Part { request: Arc::new(request), cost: self.count_parts(&submission.text) }])
    }

    pub(crate) fn count_parts(&self, text: &str) -> usize {
        if self.config.makes_calls() { 1 } else { count_parts(text) }
    }

    fn request(&self, submission: &Submission) -> Option<Request> {
        let CarrierConfig { http, username, password, .. } = &self.config;
        let value = |placeholder| self.value(placeholder, submission);
        let (escape, content_type) = match http.body_format {
            BodyFormat::Json => (Escape::Json, "application/json"),
            BodyFormat::Form => (Escape::Percent, "application/x-www-form-urlencoded"),
        };
        let mut headers = HeaderMap::new();
        if !http.body.is_empty() {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
        }
        if http.basic_auth {
            let account = STANDARD.encode(format!("{username}:{password}"));
            headers.insert(AUTHORIZATION, format!("Basic {account}").try_into().ok()?);
        }
        for (name, template) in &self.headers {
            headers.insert(name, template.render(Escape::Header, value).try_into().ok()?);
        }
        Some(Request {
            method: self.method.clone(),
            url: Url::parse(&self.url.render(Escape::Percent, value)).ok()?,
            headers,
            body: self.body.render(escape, value),
            id: submission.id.clone(),
        })
    }

    fn value(&self, placeholder: Placeholder, submission: &Submission) -> String {
        let voice = &self.config.voice;
        match placeholder {
            Placeholder::To => format!("+{}", submission.digits()),
            Placeholder::ToDigits => submission.digits().to_owned(),
            Placeholder::From => submission.sender_or(&self.config.sender).to_owned(),
            Placeholder::Text if self.config.makes_calls() => speech::repeated(submission, voice),
            Placeholder::Text => submission.text.clone(),
            Placeholder::Language => submission.language.clone(),
            Placeholder::Twiml => speech::twiml(submission, voice),
            Placeholder::RingSeconds => voice.ring_s.to_string(),
            Placeholder::TimeLimitSeconds => voice.time_limit_s.to_string(),
            Placeholder::Id => submission.id.clone(),
            Placeholder::Callback => self.callback_url(&submission.id),
            Placeholder::Username => self.config.username.clone(),
            Placeholder::Password => self.config.password.clone(),
            Placeholder::Template => submission.template.clone(),
            Placeholder::Signature => submission.signature.clone(),
            Placeholder::Coding => match Coding::Gsm.or_ucs2(&submission.text) {
                Coding::Gsm | Coding::Latin1 => "0".to_owned(),
                Coding::Ucs2 => "2".to_owned(),
            },
            Placeholder::Parameter(index) => {
                submission.parameters.get(index).cloned().unwrap_or_default()
            }
        }
    }

    /// The cause names the error code, never the error text: that often quotes the number.
    pub(crate) fn read_response(&self, request: &Request, status: u16, body: &[u8]) -> Answer {
        let CarrierConfig { http, number_errors, retry_errors, .. } = &self.config;
        let body = document(body).unwrap_or_default();
        let code = field(&lookup(&body, &http.error_field));
        let cause = match code.as_str() {
            "" => format!("HTTP {status}"),
            code => format!("HTTP {status}, error {code}"),
        };
        let is_success = http.success_codes.is_empty() || is_listed(&http.success_codes, &code);
        match status {
            200..=299 if is_success => {
                let id = field(&lookup(&body, &http.id_field));
                Answer::Accepted { id: if id.is_empty() { request.id.clone() } else { id } }
            }
            _ if is_listed(number_errors, &code) => Answer::Refused { fault: Fault::Number, cause },
            _ if status == 429 || is_listed(retry_errors, &code) => Answer::Throttled { cause },
            408 | 503 => Answer::NotSent { cause },
            // A server may fail after it has taken the text, and so may a proxy in front of it.
            500.. => Answer::Missing { cause },
            200..=299 if code.is_empty() => Answer::Missing { cause: cause + " without a code" },
            _ => Answer::Refused { fault: Fault::Carrier, cause },
        }
    }

    fn is_twilio(&self) -> bool {
        self.config.protocol == Some(Protocol::Twilio)
    }
}

/// Reads JSON, or else a form as an object.
fn document(bytes: &[u8]) -> Option<Value> {
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes).trim_ascii();
    if matches!(bytes.first(), Some(b'{' | b'[')) {
        return serde_json::from_slice(bytes).ok();
    }
    Some(url::form_urlencoded::parse(bytes).collect())
}

/// The member of that name or at that pointer.
fn member<'a>(document: &'a Value, field: &str) -> Option<&'a Value> {
    match field.chars().next()? {
        '/' => document.pointer(field),
        _ => document.get(field),
    }
}

/// A field as text; empty if it is missing.
fn lookup(document: &Value, field: &str) -> String {
    match member(document, field) {
        Some(Value::String(text)) => text.clone(),
        Some(scalar @ (Value::Number(_) | Value::Bool(_))) => scalar.to_string(),
        Some(Value::Null | Value::Array(_) | Value::Object(_)) | None => String::new(),
    }
}

fn is_listed(list: &[String], code: &str) -> bool {
    list.iter().any(|listed| listed.trim().eq_ignore_ascii_case(code))
}
