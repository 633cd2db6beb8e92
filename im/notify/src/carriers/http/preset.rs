//! The templates behind `protocol = "twilio"` and `"kannel"`.

use crate::carriers::{BodyFormat, CarrierConfig, HttpConfig, Protocol};

/// The configuration, with its preset written out.
pub(super) fn expand(config: &CarrierConfig) -> CarrierConfig {
    match config.protocol {
        Some(Protocol::Twilio) if config.makes_calls() => twilio_calls(config.clone()),
        Some(Protocol::Twilio) => twilio(config.clone()),
        Some(Protocol::Kannel) => kannel(config.clone()),
        _ => config.clone(),
    }
}

fn twilio(mut config: CarrierConfig) -> CarrierConfig {
    let base = config.url.trim().trim_end_matches('/').trim_end_matches("/2010-04-01");
    if !base.ends_with("/Messages.json") {
        config.url = format!("{base}/2010-04-01/Accounts/{{username}}/Messages.json");
    }
    let is_service = config.sender.starts_with("MG") && config.sender.len() == 34;
    let sender = if is_service { "MessagingServiceSid" } else { "From" };
    let callback = if config.callback_url.is_empty() { "" } else { "&StatusCallback={callback}" };
    // Invalid, not a valid phone number, unsubscribed, not mobile.
    config.number_errors.extend(texts(&["21211", "21217", "21610", "21614"]));
    config.http = HttpConfig {
        basic_auth: true,
        body: format!("To={{to}}&{sender}={{from}}&Body={{text}}{callback}"),
        body_format: BodyFormat::Form,
        id_field: "sid".into(),
        error_field: "code".into(),
        receipt_id_field: "MessageSid".into(),
        receipt_state_field: "MessageStatus".into(),
        receipt_error_field: "ErrorCode".into(),
        delivered_states: texts(&["delivered", "read"]),
        failed_states: texts(&["undelivered", "failed", "canceled"]),
        to_field: "To".into(),
        from_field: "From".into(),
        text_field: "Body".into(),
        ..HttpConfig::default()
    };
    config
}

fn twilio_calls(mut config: CarrierConfig) -> CarrierConfig {
    let base = config.url.trim().trim_end_matches('/').trim_end_matches("/2010-04-01");
    if !base.ends_with("/Calls.json") {
        config.url = format!("{base}/2010-04-01/Accounts/{{username}}/Calls.json");
    }

    // Without `StatusCallbackEvent`, Twilio reports only the end of a call.
    let callback = if config.callback_url.is_empty() { "" } else { "&StatusCallback={callback}" };
    let call = "To={to}&From={from}&Twiml={twiml}&Timeout={ring_s}&TimeLimit={time_limit_s}";
    // Invalid, unreachable, or blocked for its risk of fraud: no other carrier should dial it.
    config.number_errors.extend(texts(&["13223", "13224", "21211", "21214", "21216", "21217"]));
    config.http = HttpConfig {
        basic_auth: true,
        body: format!("{call}{callback}"),
        body_format: BodyFormat::Form,
        id_field: "sid".into(),
        error_field: "code".into(),
        receipt_id_field: "CallSid".into(),
        receipt_state_field: "CallStatus".into(),
        receipt_error_field: "ErrorCode".into(),
        receipt_duration_field: "CallDuration".into(),
        delivered_states: texts(&["completed"]),
        busy_states: texts(&["busy"]),
        no_answer_states: texts(&["no-answer"]),
        failed_states: texts(&["failed", "canceled"]),
        to_field: "To".into(),
        ..HttpConfig::default()
    };
    config
}

fn kannel(mut config: CarrierConfig) -> CarrierConfig {
    let base = config.url.trim().trim_end_matches('/').trim_end_matches("/cgi-bin/sendsms");
    // Kannel puts the kind of report for `%d`: 1 delivered, 2 failed, 16 refused by the SMSC.
    let receipts = "&dlr-mask=19&dlr-url={callback}%26status%3D%25d";
    let receipts = if config.callback_url.is_empty() { "" } else { receipts };
    config.url = format!(
        "{base}/cgi-bin/sendsms?username={{username}}&password={{password}}&from={{from}}&to={{to}}\
         &charset=UTF-8&coding={{coding}}&text={{text}}{receipts}"
    );
    config.http = HttpConfig {
        receipt_state_field: "status".into(),
        delivered_states: texts(&["1"]),
        failed_states: texts(&["2", "16"]),
        to_field: "to".into(),
        from_field: "from".into(),
        text_field: "text".into(),
        ..HttpConfig::default()
    };
    config
}

fn texts(texts: &[&str]) -> Vec<String> {
    texts.iter().copied().map(str::to_owned).collect()
}
