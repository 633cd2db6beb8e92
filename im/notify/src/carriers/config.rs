//! One table of `[[sms.carriers]]`, as the operator writes it.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};

/// How to reach one carrier. `Debug` shows only name and protocol.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CarrierConfig {
    /// The carrier's name in routes, statistics and the path of its callback. It is required, and
    /// has 1 to 32 letters, digits, `-` or `_`.
    pub name: String,
    /// One of `smpp`, `cmpp2`, `cmpp3`, `twilio`, `kannel` and `http`. It is required.
    pub protocol: Option<Protocol>,
    /// `sms`, or `voice` for a carrier that [reads messages out](../chat/voice.md) in calls. Only
    /// the protocols `twilio` and `http` make calls.
    pub channel: Channel,
    /// The carrier's address, which is required. It is `smpp://HOST:PORT`, `smpps://`, `cmpp://`
    /// or `cmpps://` for those protocols, the base URL for `twilio` and `kannel`, and a
    /// template for `http`.
    pub url: String,
    /// The system id of SMPP, the source address of CMPP, Twilio's account SID, or a user name.
    #[serde(deserialize_with = "text")]
    pub username: String,
    /// The password, shared secret or auth token.
    #[serde(deserialize_with = "text")]
    pub password: String,
    /// The sender that phones show: a number, a short code or a name of at most 11 characters.
    /// Twilio also takes the SID of a messaging service.
    #[serde(deserialize_with = "text")]
    pub sender: String,
    /// How many parts are sent, or calls started, in a second, from 1 to 100000.
    pub rate: u32,
    /// How many submissions may await their answer at once, from 1 to 256.
    pub window: u16,
    /// The seconds to wait for a connection or an answer, from 1 to 120.
    pub timeout_s: u32,
    /// The seconds of silence before the link is probed with `enquire_link` or `ACTIVE_TEST`, from
    /// 1 to 600.
    pub keepalive_s: u32,
    /// The back-off after refused credentials, from 1 to 600 seconds. It doubles up to 10 minutes.
    /// After other failures the back-off is 1 to 30 seconds.
    pub rebind_s: u32,
    /// A PEM file with the certificate authorities to trust instead of the system's.
    pub ca_file: String,
    /// More of the carrier's error codes that blame the number.
    #[serde(deserialize_with = "texts")]
    pub number_errors: Vec<String>,
    /// More of the carrier's error codes that mean "slow down".
    #[serde(deserialize_with = "texts")]
    pub retry_errors: Vec<String>,
    /// The public URL for receipts and replies, `https://HOST/v1/sms/carriers/NAME/callback`,
    /// without a query. HTTP carriers send no receipts without it.
    pub callback_url: String,
    /// What callbacks must carry as `token` in their query: at least 16 letters, digits, `-` or
    /// `_`. Twilio signs with the password instead.
    #[serde(deserialize_with = "text")]
    pub callback_secret: String,
    /// Settings of a carrier with the protocol `smpp`.
    pub smpp: SmppConfig,
    /// Settings of a carrier with the protocol `cmpp2` or `cmpp3`.
    pub cmpp: CmppConfig,
    /// Settings of a carrier with the protocol `http`. A *field* is a JSON pointer such as
    /// `/data/id`, or the name of a top-level JSON member, a form field or a query parameter.
    pub http: HttpConfig,
    /// Settings of a carrier with the channel `voice`.
    pub voice: VoiceConfig,
}

impl Default for CarrierConfig {
    fn default() -> Self {
        Self {
            name: String::new(),
            protocol: None,
            channel: Channel::Sms,
            url: String::new(),
            username: String::new(),
            password: String::new(),
            sender: String::new(),
            rate: 20,
            window: 10,
            timeout_s: 10,
            keepalive_s: 30,
            rebind_s: 60,
            ca_file: String::new(),
            number_errors: Vec::new(),
            retry_errors: Vec::new(),
            callback_url: String::new(),
            callback_secret: String::new(),
            smpp: SmppConfig::default(),
            cmpp: CmppConfig::default(),
            http: HttpConfig::default(),
            voice: VoiceConfig::default(),
        }
    }
}

impl fmt::Debug for CarrierConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut config = f.debug_struct("CarrierConfig");
        config.field("name", &self.name).field("protocol", &self.protocol).finish_non_exhaustive()
    }
}

/// A protocol, or a preset of `http`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Protocol {
    /// SMPP 3.4, as a transceiver.
    Smpp,
    /// CMPP 2.0.
    Cmpp2,
    /// CMPP 3.0.
    Cmpp3,
    /// Twilio's Messages and Calls APIs, and their imitations.
    Twilio,
    /// Kannel's `sendsms`.
    Kannel,
    /// Any HTTP API, by [`HttpConfig`].
    Http,
}

impl Protocol {
    /// Its name in the configuration.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Smpp => "smpp",
            Self::Cmpp2 => "cmpp2",
            Self::Cmpp3 => "cmpp3",
            Self::Twilio => "twilio",
            Self::Kannel => "kannel",
            Self::Http => "http",
        }
    }
}

/// What a carrier does with a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Channel {
    /// It sends it as a text.
    Sms,
    /// It reads it out in a call.
    Voice,
}

/// How calls are made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct VoiceConfig {
    /// How often the text is read out in one call, from 1 to 5.
    pub repeat: u8,
    /// The seconds for which the phone rings, from 5 to 600.
    pub ring_s: u32,
    /// The seconds after which the carrier ends an answered call, from 10 to 600. This bounds what
    /// a call can cost.
    pub time_limit_s: u32,
}

impl Default for VoiceConfig {
    fn default() -> Self {
        Self { repeat: 2, ring_s: 30, time_limit_s: 90 }
    }
}

/// What differs between SMSCs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SmppConfig {
    /// The `system_type` that the carrier has assigned, of at most 12 characters.
    #[serde(deserialize_with = "text")]
    pub system_type: String,
    /// How a text of several parts is submitted: `udh` gives each part a user data header, `sar`
    /// gives it the three `sar_*` TLVs, and `payload` sends the text whole for the carrier to
    /// split.
    pub long_texts: LongTexts,
    /// How texts within the GSM alphabet are encoded: `gsm`, `latin1` or `ucs2`. Try another if
    /// `@` or `_` arrive wrong. All other texts are UCS-2.
    pub alphabet: Alphabet,
}

/// How a text of several parts is submitted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LongTexts {
    /// Each part with a user data header.
    #[default]
    Udh,
    /// Each part with the three `sar_*` TLVs.
    Sar,
    /// Whole, in the TLV `message_payload`; the SMSC splits it.
    Payload,
}

/// The encoding of texts within the GSM alphabet; all others are UCS-2.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Alphabet {
    /// GSM 03.38, one septet a byte, with `data_coding` 0.
    #[default]
    Gsm,
    /// ISO 8859-1 with `data_coding` 3, for SMSCs that read 0 as something else.
    Latin1,
    /// Always UCS-2.
    Ucs2,
}

/// What differs between CMPP gateways.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CmppConfig {
    /// The `Service_Id` that the carrier has assigned, of at most 10 characters.
    #[serde(deserialize_with = "text")]
    pub service_id: String,
    /// The enterprise code (`Msg_src`), if it differs from the user name.
    #[serde(deserialize_with = "text")]
    pub enterprise_code: String,
}

/// An HTTP API. A *field* is a JSON pointer such as `/data/id`, or the name of a top-level JSON
/// member, a form field or a query parameter.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct HttpConfig {
    /// One of `GET`, `POST` and `PUT`. Empty means `POST` if there is a body, and otherwise `GET`.
    pub method: String,
    /// The request's headers, as templates of the form `Name: value`.
    pub headers: Vec<String>,
    /// Whether username and password are sent as Basic authentication.
    pub basic_auth: bool,
    /// The template of the request's body. Like the URL and the headers, it takes `{to}`,
    /// `{to_digits}`, `{from}`, `{text}`, `{id}`, `{callback}`, `{username}`, `{password}`,
    /// `{template}`, `{signature}`, `{param.1}` and `{coding}`, each escaped for its place. Calls
    /// also have `{language}`, `{twiml}`, `{ring_s}` and `{time_limit_s}`.
    pub body: String,
    /// The body's content type and escaping: `json` or `form`.
    pub body_format: BodyFormat,
    /// The response's field with the carrier's id.
    pub id_field: String,
    /// The response's field with the error code.
    pub error_field: String,
    /// The values of the error field that mean success, for APIs that refuse with status 200.
    #[serde(deserialize_with = "texts")]
    pub success_codes: Vec<String>,
    /// A pointer to the array in a callback that holds several reports.
    pub callback_list_field: String,
    /// A receipt's field with the carrier's id.
    pub receipt_id_field: String,
    /// A receipt's field with the state.
    pub receipt_state_field: String,
    /// A receipt's field with the error code.
    pub receipt_error_field: String,
    /// The states that mean that the message was delivered, or the call answered.
    #[serde(deserialize_with = "texts")]
    pub delivered_states: Vec<String>,
    /// The states that mean that the message has failed. A state in no list means that it is
    /// pending.
    #[serde(deserialize_with = "texts")]
    pub failed_states: Vec<String>,
    /// The states that mean that a call found the line busy.
    #[serde(deserialize_with = "texts")]
    pub busy_states: Vec<String>,
    /// The states that mean that nobody answered a call.
    #[serde(deserialize_with = "texts")]
    pub no_answer_states: Vec<String>,
    /// A receipt's field with the seconds that a call lasted.
    pub receipt_duration_field: String,
    /// A callback's field with the recipient.
    pub to_field: String,
    /// A reply's field with the number of the phone that sent it.
    pub from_field: String,
    /// A reply's field with the text.
    pub text_field: String,
}

impl fmt::Debug for HttpConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpConfig").finish_non_exhaustive()
    }
}

/// The format of a request's body.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BodyFormat {
    /// `application/json`; placeholders stand inside strings.
    #[default]
    Json,
    /// `application/x-www-form-urlencoded`.
    Form,
}

/// Why a carrier's table is invalid. It never shows a value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("SMS carrier {carrier:?}: {key} {problem}")]
pub struct ConfigError {
    /// The carrier's name.
    pub carrier: String,
    /// The key within its table.
    pub key: &'static str,
    /// What is wrong with it.
    pub problem: String,
}

impl CarrierConfig {
    pub(crate) fn makes_calls(&self) -> bool {
        self.channel == Channel::Voice
    }

    pub(crate) fn error(&self, key: &'static str, problem: impl Into<String>) -> ConfigError {
        ConfigError { carrier: self.name.clone(), key, problem: problem.into() }
    }

    pub(crate) fn require(
        &self,
        holds: bool,
        key: &'static str,
        problem: &str,
    ) -> Result<(), ConfigError> {
        if holds { Ok(()) } else { Err(self.error(key, problem)) }
    }

    /// Checks that a value fits a PDU's field.
    pub(crate) fn require_ascii(
        &self,
        key: &'static str,
        value: &str,
        length_max: usize,
    ) -> Result<(), ConfigError> {
        let fits = value.len() <= length_max && value.chars().all(|c| matches!(c, ' '..='~'));
        self.require(fits, key, &format!("must have at most {length_max} ASCII characters"))
    }
}

/// Whether a text can stand in a URL without escapes.
pub(crate) fn is_url_safe(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
}

/// Account names, short codes and error codes are often written without quotes.
#[derive(Deserialize)]
#[serde(untagged, expecting = "expected a string or a whole number")]
enum Text {
    String(String),
    Number(i64),
}

impl From<Text> for String {
    fn from(text: Text) -> Self {
        match text {
            Text::String(text) => text,
            Text::Number(number) => number.to_string(),
        }
    }
}

fn text<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Text::deserialize(from).map(String::from)
}

fn texts<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<String>, D::Error> {
    Ok(Vec::<Text>::deserialize(from)?.into_iter().map(String::from).collect())
}
