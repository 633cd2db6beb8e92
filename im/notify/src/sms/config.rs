//! The section `[sms]`, as the operator writes it.

use std::fmt;

use serde::{Deserialize, Serialize};
use state_chat::sms::Kind;

use crate::{carriers::CarrierConfig, sms::setup::Setup};

/// The section `[sms]`. Prices and budgets share one unit of the operator's choice.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The secret that protects stored numbers, texts and codes, of at least 32 bytes. It is
    /// required with a carrier, except in development mode. The cluster keeps the first one, and
    /// goes on with it if the setting changes.
    pub secret: SecretText,
    /// The countries that may be sent to, as ISO 3166-1 alpha-2 codes, or `["*"]` for all. They
    /// are required with a carrier. `US` is not all of +1, nor `RU` all of +7.
    pub countries: Vec<String>,
    /// The country of numbers that are written without a country code.
    pub default_country: String,
    /// What all countries together may cost in a UTC day. The log warns when half of it is spent.
    pub daily_budget: f64,
    /// The daily budgets of single countries.
    pub budgets: Vec<BudgetConfig>,
    /// The seconds before the same text may go to the same number again. 0 means no limit.
    pub repeat_after_s: u32,
    /// Words that no text may contain, in upper or lower case.
    pub forbidden_words: Vec<String>,
    /// The two hours of the day between which marketing may leave. A message waits until they hold
    /// in all of the recipient's country.
    pub marketing_hours: [u8; 2],
    /// The seconds that a chat message stays unread before an SMS tells of it, for users who have
    /// asked for that and have no working push target. 0 means never.
    pub last_resort_after_s: u32,
    /// Verification codes. Each limit on their number is from 1 to 10000, and the limits of an
    /// address do not apply to back ends. An address is an IPv4 address or an IPv6 /64; set
    /// `behind_proxy` behind a proxy, or all users share one.
    pub codes: CodesConfig,
    /// [Voice messages](../chat/voice.md), which need a carrier with the channel `voice`. The
    /// limits are on calls with codes, hold beside those of `sms.codes`, and are from 1 to 10000.
    pub voice: VoiceConfig,
    /// The [carriers](../chat/sms-carriers.md) that deliver the messages, at most 32.
    pub carriers: Vec<CarrierConfig>,
    /// What each carrier takes, and at what price. A carrier's first matching route applies, and a
    /// carrier without routes takes everything at a price of one.
    pub routes: Vec<RouteConfig>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            secret: SecretText::default(),
            countries: Vec::new(),
            default_country: String::new(),
            daily_budget: 1000.0,
            budgets: Vec::new(),
            repeat_after_s: 30,
            forbidden_words: Vec::new(),
            marketing_hours: [9, 20],
            last_resort_after_s: 900,
            codes: CodesConfig::default(),
            voice: VoiceConfig::default(),
            carriers: Vec::new(),
            routes: Vec::new(),
        }
    }
}

impl Config {
    /// Checks the section, and the files that it names. It may lack the secret, as with `--dev`.
    ///
    /// # Errors
    /// Names the key and the cause.
    pub fn check(&self) -> Result<(), ConfigError> {
        Setup::new(self, true).map(drop)
    }

    /// Checks what only `--dev` may omit.
    ///
    /// # Errors
    /// There is a carrier and no secret.
    pub fn require_secret(&self) -> Result<(), ConfigError> {
        let problem = "is missing: set 32 or more random characters, the same on every node";
        require(self.carriers.is_empty() || !self.secret.0.is_empty(), "secret", problem)
    }
}

/// A text that `Debug` does not show.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SecretText(pub String);

impl fmt::Debug for SecretText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}

/// The section `[sms.codes]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct CodesConfig {
    /// Whether anybody may request a code.
    pub enabled: bool,
    /// The host of your login page. It adds the line `@HOST #CODE` to the text, by which browsers
    /// fill the code in (WebOTP).
    pub host: String,
    /// The seconds for which a code is valid, from 1 to 3600.
    pub valid_s: u32,
    /// The seconds without a receipt after which a code is sent once more, from 1 to 3600.
    pub fallback_after_s: u32,
    /// The least time between two codes for one number, at most 86400 seconds. 0 means no limit.
    pub resend_after_s: u32,
    /// The most codes for one number in an hour.
    pub number_per_hour: u32,
    /// The most codes for one number in a day.
    pub number_per_day: u32,
    /// The most codes that one address may request in ten minutes.
    pub address_per_10_minutes: u32,
    /// The most codes that one address may request in a day.
    pub address_per_day: u32,
    /// The most codes in an hour for numbers that differ only in their last four digits.
    pub prefix_per_hour: u32,
}

impl Default for CodesConfig {
    fn default() -> Self {
        Self {
            enabled: true,
            host: String::new(),
            valid_s: 300,
            fallback_after_s: 20,
            resend_after_s: 30,
            number_per_hour: 5,
            number_per_day: 10,
            address_per_10_minutes: 5,
            address_per_day: 20,
            prefix_per_hour: 20,
        }
    }
}

/// The section `[sms.voice]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct VoiceConfig {
    /// Whether users may ask for their code in a call.
    pub call_on_request: bool,
    /// Whether a code is read out as soon as its SMS has failed.
    pub call_on_failure: bool,
    /// The seconds after which a code is read out if it is neither delivered nor entered, at most
    /// 3600. 0 means never.
    pub call_after_s: u32,
    /// Whether a code is read out at once if its number is a fixed line, or no carrier has a route
    /// for its SMS.
    pub call_without_sms: bool,
    /// The beginnings of numbers that are never called, such as `"+49 137"`.
    pub blocked_prefixes: Vec<String>,
    /// No call is made that would take a day's spending above this share of a budget, from 0 to
    /// 100. The rest is left for SMS.
    pub budget_percent: u8,
    /// The least time between two calls to one number, at most 86400 seconds. 0 means no limit.
    pub call_again_after_s: u32,
    /// The most calls to one number in a day.
    pub number_per_day: u32,
    /// The most calls that one address may cause in a day.
    pub address_per_day: u32,
    /// The most calls in an hour to numbers that differ only in their last four digits.
    pub prefix_per_hour: u32,
}

impl Default for VoiceConfig {
    fn default() -> Self {
        Self {
            call_on_request: true,
            call_on_failure: true,
            call_after_s: 60,
            call_without_sms: true,
            blocked_prefixes: Vec::new(),
            budget_percent: 80,
            call_again_after_s: 60,
            number_per_day: 3,
            address_per_day: 5,
            prefix_per_hour: 10,
        }
    }
}

/// One table of `[[sms.budgets]]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BudgetConfig {
    /// The country's ISO 3166-1 alpha-2 code.
    pub country: String,
    /// What messages to that country may cost in a UTC day.
    pub daily: f64,
}

/// One table of `[[sms.routes]]`. Of a carrier's routes, the first that matches applies.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RouteConfig {
    /// The name of the carrier. It is required.
    pub carrier: String,
    /// The countries that the route takes. Empty means all.
    pub countries: Vec<String>,
    /// The kinds of message that the route takes, out of `code`, `notice` and `marketing`. Empty
    /// means all.
    pub kinds: Vec<Kind>,
    /// The route with the lowest priority is tried first. Among equals it is the cheapest, and
    /// then the first carrier in the list.
    pub priority: i32,
    /// What one part of an SMS costs, or one call.
    pub price: f64,
}

impl Default for RouteConfig {
    fn default() -> Self {
        let (countries, kinds) = (Vec::new(), Vec::new());
        Self { carrier: String::new(), countries, kinds, priority: 0, price: 1.0 }
    }
}

/// Why the section is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A key of the section.
    #[error("sms.{key} {problem}")]
    Key {
        /// Its path within the section.
        key: &'static str,
        /// What is wrong with it.
        problem: String,
    },
    /// A carrier's table.
    #[error(transparent)]
    Carrier(#[from] crate::carriers::ConfigError),
}

pub(crate) fn require(
    holds: bool,
    key: &'static str,
    problem: impl Into<String>,
) -> Result<(), ConfigError> {
    if holds { Ok(()) } else { Err(ConfigError::Key { key, problem: problem.into() }) }
}
