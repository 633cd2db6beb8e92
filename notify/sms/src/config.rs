//! The section `[sms]`, as the operator writes it.

use std::fmt;

use notify_carriers::CarrierConfig;
use serde::{Deserialize, Serialize};
use state_machine::sms::Kind;

use crate::setup::Setup;

/// The section `[sms]`. Prices and budgets share one unit of the operator's choice.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// Protects numbers, texts and codes; at least 32 bytes. It must never change.
    pub secret: SecretText,
    /// The countries that may be sent to, by ISO 3166-1 alpha-2; `*` stands for all.
    pub countries: Vec<String>,
    /// The country of numbers that are written without a country code.
    pub default_country: String,
    /// What all countries together may cost in a day.
    pub daily_budget: f64,
    /// Budgets of single countries.
    pub budgets: Vec<BudgetConfig>,
    /// The same text goes to a number once in this many seconds; 0 for no limit.
    pub repeat_after_s: u32,
    /// Words that no text may contain, in any case.
    pub forbidden_words: Vec<String>,
    /// Marketing leaves from the first hour until the second, in the recipient's country.
    pub marketing_hours: [u8; 2],
    /// Seconds that a chat message stays unread before an SMS tells of it; 0 for never.
    pub last_resort_after_s: u32,
    /// Verification codes.
    pub codes: CodesConfig,
    /// The carriers.
    pub carriers: Vec<CarrierConfig>,
    /// What each carrier takes, and its prices. One without a route takes everything at price 1.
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
    /// Whether anybody may request codes.
    pub enabled: bool,
    /// The host of the login page, for the last line that lets browsers fill a code in (WebOTP).
    pub host: String,
    /// Seconds that a code is valid, `1..=3600`.
    pub valid_s: u32,
    /// Seconds without a receipt after which a code is sent once more, `1..=3600`.
    pub fallback_after_s: u32,
    /// Seconds between two codes for a number; 0 for no limit.
    pub resend_after_s: u32,
    /// Codes for a number in an hour.
    pub number_per_hour: u32,
    /// Codes for a number in a day.
    pub number_per_day: u32,
    /// Codes requested from an IPv4 address or an IPv6 /64 in ten minutes.
    pub address_per_10_minutes: u32,
    /// The same in a day.
    pub address_per_day: u32,
    /// Codes in an hour for numbers that differ only in their last four digits.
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

/// One table of `[[sms.budgets]]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BudgetConfig {
    /// The country.
    pub country: String,
    /// What it may cost in a day.
    pub daily: f64,
}

/// One table of `[[sms.routes]]`. Of a carrier's routes, the first that matches applies.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RouteConfig {
    /// The carrier's name.
    pub carrier: String,
    /// The countries; none for all.
    pub countries: Vec<String>,
    /// The kinds of message; none for all.
    pub kinds: Vec<Kind>,
    /// The lowest is tried first; among equals the cheapest, then the first carrier in the list.
    pub priority: i32,
    /// What one part costs.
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
    Carrier(#[from] notify_carriers::ConfigError),
}

pub(crate) fn require(
    holds: bool,
    key: &'static str,
    problem: impl Into<String>,
) -> Result<(), ConfigError> {
    if holds { Ok(()) } else { Err(ConfigError::Key { key, problem: problem.into() }) }
}
