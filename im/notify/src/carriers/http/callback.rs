//! The requests in which HTTP carriers bring receipts and inbound texts.

use aws_lc_rs::{constant_time::verify_slices_are_equal, hmac};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::Value;
use url::{Url, form_urlencoded};

use super::{Api, document, is_listed, lookup, member, template::Escape};
use crate::carriers::{
    Inbound, Protocol, Receipt, ReceiptState, Report,
    message::{field, international, receipt_cause},
};

const BODY_BYTES_MAX: usize = 256 * 1024;
const CALLBACK_REPORTS_MAX: usize = 1000;

/// A request to a carrier's callback route, as it arrived.
#[derive(Clone, Copy, Default)]
pub struct CallbackRequest<'a> {
    /// The query, still encoded, without the `?`.
    pub query: &'a str,
    /// The body, JSON or a form; empty for `GET`. At most 256 KiB.
    pub body: &'a [u8],
    /// The value of [`Self::SIGNATURE_HEADER`]; empty if there is none.
    pub signature: &'a str,
}

impl CallbackRequest<'_> {
    /// The header with Twilio's signature.
    pub const SIGNATURE_HEADER: &'static str = "x-twilio-signature";
}

/// Why a callback is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallbackError {
    /// It does not prove that it comes from the carrier.
    #[error("the callback's token or signature is missing or wrong")]
    Forged,
    /// It is too large, or has none of the configured fields.
    #[error("the callback holds no readable receipt or inbound text, or too many")]
    Malformed,
}

impl Api {
    /// Where the receipt of one message is to go.
    pub(super) fn callback_url(&self, id: &str) -> String {
        let (url, id) = (&self.config.callback_url, Escape::Percent.apply(id));
        if self.is_twilio() {
            return format!("{url}?reference={id}");
        }
        format!("{url}?reference={id}&token={}", self.config.callback_secret)
    }

    pub(crate) fn parse_callback(
        &self,
        request: &CallbackRequest<'_>,
    ) -> Result<Vec<Report>, CallbackError> {
        if request.body.len() > BODY_BYTES_MAX {
            return Err(CallbackError::Malformed);
        }
        let query: Value = form_urlencoded::parse(request.query.as_bytes()).collect();
        if !self.is_authentic(request, &query) {
            return Err(CallbackError::Forged);
        }
        let body = document(request.body).ok_or(CallbackError::Malformed)?;
        let items = match member(&body, &self.config.http.callback_list_field).unwrap_or(&body) {
            Value::Array(items) => items.as_slice(),
            single => std::slice::from_ref(single),
        };
        let reports = Vec::from_iter(items.iter().filter_map(|item| self.report(item, &query)));
        let is_unreadable = reports.is_empty() && !items.is_empty();
        if is_unreadable || reports.len() > CALLBACK_REPORTS_MAX {
            return Err(CallbackError::Malformed);
        }
        Ok(reports)
    }

    fn is_authentic(&self, request: &CallbackRequest<'_>, query: &Value) -> bool {
        if self.config.callback_url.is_empty() {
            return false;
        }
        if self.is_twilio() {
            return self.is_signed(request);
        }
        let (token, secret) = (lookup(query, "token"), &self.config.callback_secret);
        verify_slices_are_equal(token.as_bytes(), secret.as_bytes()).is_ok()
    }

    /// Twilio signs the address and the form's sorted names and values with HMAC-SHA-1.
    fn is_signed(&self, request: &CallbackRequest<'_>) -> bool {
        let Ok(signature) = STANDARD.decode(request.signature.trim()) else { return false };
        let mut form = Vec::from_iter(form_urlencoded::parse(request.body));
        form.sort();
        let form = String::from_iter(form.into_iter().flat_map(<[_; 2]>::from));
        let query = if request.query.is_empty() { "" } else { &format!("?{}", request.query) };
        let secret = self.config.password.as_bytes();
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret);
        // For HTTPS it drops the port from what it signs.
        let url = &self.config.callback_url;
        [Some(url.clone()), without_port(url)].into_iter().flatten().any(|url| {
            hmac::verify(&key, format!("{url}{query}{form}").as_bytes(), &signature).is_ok()
        })
    }

    /// A field is taken from the item, or else from the query.
    fn report(&self, item: &Value, query: &Value) -> Option<Report> {
        let http = &self.config.http;
        let value =
            |name: &str| lookup(if member(item, name).is_some() { item } else { query }, name);
        let (state, to) = (field(&value(&http.receipt_state_field)), value(&http.to_field));
        let has_text = member(item, &http.text_field).or_else(|| member(query, &http.text_field));
        let from = international(&value(&http.from_field));
        let is_inbound = state.is_empty() || state.eq_ignore_ascii_case("received");
        if is_inbound {
            let inbound = Inbound { from, to: international(&to), text: value(&http.text_field) };
            return (has_text.is_some() && !inbound.from.is_empty())
                .then_some(Report::Inbound(inbound));
        }
        let reference = field(&lookup(query, "reference"));
        let ids = [field(&value(&http.receipt_id_field)), reference.clone()];
        Some(Report::Receipt(Receipt {
            id: ids.into_iter().find(|id| !id.is_empty())?,
            reference,
            to: international(&to),
            state: self.receipt_state(&state, &value(&http.receipt_duration_field)),
            cause: receipt_cause(self.name_state(&state), &value(&http.receipt_error_field)),
        }))
    }

    fn receipt_state(&self, state: &str, duration: &str) -> ReceiptState {
        let http = &self.config.http;
        let is_delivered = is_listed(&http.delivered_states, state);

        if is_delivered && self.config.makes_calls() {
            let whole_seconds = duration.trim().split('.').next();
            ReceiptState::Answered { seconds: whole_seconds.and_then(|digits| digits.parse().ok()) }
        } else if is_delivered {
            ReceiptState::Delivered
        } else if is_listed(&http.busy_states, state) {
            ReceiptState::Busy
        } else if is_listed(&http.no_answer_states, state) {
            ReceiptState::NoAnswer
        } else if is_listed(&http.failed_states, state) {
            ReceiptState::Failed
        } else {
            ReceiptState::Pending
        }
    }

    /// Kannel's states are numbers, which tell an operator nothing.
    fn name_state<'a>(&self, state: &'a str) -> &'a str {
        match (self.config.protocol, state) {
            (Some(Protocol::Kannel), "1") => "delivered",
            (Some(Protocol::Kannel), "2") => "undelivered",
            (Some(Protocol::Kannel), "16") => "refused by the SMSC",
            _ => state,
        }
    }
}

fn without_port(url: &str) -> Option<String> {
    let mut url = Url::parse(url).ok()?;
    url.set_port(None).ok()?;
    Some(url.into())
}
