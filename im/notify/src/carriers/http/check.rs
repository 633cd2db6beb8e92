//! Finds the faults of an HTTP carrier's configuration before the first text does.

use reqwest::{Method, header::HeaderName};
use url::Url;

use super::{
    Api, preset,
    template::{Placeholder, Template},
};
use crate::carriers::{
    BodyFormat, CarrierConfig, ConfigError, Protocol, Submission, config::is_url_safe,
};

impl Api {
    pub(crate) fn new(config: &CarrierConfig) -> Result<Self, ConfigError> {
        if config.protocol != Some(Protocol::Http) {
            config.require(!config.username.is_empty(), "username", "is missing")?;
            config.require(!config.password.is_empty(), "password", "is missing")?;
        }
        let config = preset::expand(config);
        let template = |key, text| Template::parse(text).map_err(|why| config.error(key, why));
        let api = Self {
            method: method(&config)?,
            url: template("url", &config.url)?,
            headers: headers(&config)?,
            body: template("http.body", &config.http.body)?,
            config,
        };
        api.check_request()?;
        api.check_callback()?;
        Ok(api)
    }

    fn uses(&self, placeholder: Placeholder) -> bool {
        let headers = self.headers.iter().map(|(_, template)| template);
        headers.chain([&self.url, &self.body]).any(|template| template.uses(placeholder))
    }

    fn check_request(&self) -> Result<(), ConfigError> {
        let (config, http) = (&self.config, &self.config.http);
        let sample = self.request(&Submission::new("sample", "+15005550006", "sample"));
        let sample = sample
            .filter(|request| is_web_address(&request.url))
            .ok_or_else(|| config.error("url", "must be an http:// or https:// address"))?;
        let is_json = || serde_json::from_str::<serde_json::Value>(&sample.body).is_ok();
        config.require(
            http.body.is_empty() || http.body_format == BodyFormat::Form || is_json(),
            "http.body",
            "is not JSON: put placeholders inside strings, or set body_format = \"form\"",
        )?;
        let names_number = self.uses(Placeholder::To) || self.uses(Placeholder::ToDigits);
        config.require(names_number, "url", "or http.body must use {to} or {to_digits}")?;
        let is_for_calls = [
            Placeholder::Language,
            Placeholder::Twiml,
            Placeholder::RingSeconds,
            Placeholder::TimeLimitSeconds,
        ]
        .into_iter()
        .any(|placeholder| self.uses(placeholder));
        let problem = "must be voice for the placeholders of calls";
        config.require(config.makes_calls() || !is_for_calls, "channel", problem)?;
        let can_tell = http.success_codes.is_empty() || !http.error_field.is_empty();
        config.require(can_tell, "http.success_codes", "needs http.error_field")
    }

    fn check_callback(&self) -> Result<(), ConfigError> {
        let (config, http) = (&self.config, &self.config.http);
        if config.callback_url.is_empty() {
            let is_needed = self.uses(Placeholder::Callback) || !config.callback_secret.is_empty();
            return config.require(!is_needed, "callback_url", "is missing");
        }
        let is_address = Url::parse(&config.callback_url).is_ok_and(|url| is_web_address(&url))
            && !config.callback_url.contains(['?', '#', ' ']);
        let problem = "must be an http:// or https:// address without a query";
        config.require(is_address, "callback_url", problem)?;
        let secret = &config.callback_secret;
        config.require(
            self.is_twilio() || (secret.len() >= 16 && is_url_safe(secret)),
            "callback_secret",
            "must have at least 16 letters, digits, - or _",
        )?;
        let problem = "is needed to read receipts";
        config.require(
            !http.receipt_state_field.is_empty(),
            "http.receipt_state_field",
            problem,
        )?;
        config.require(!http.delivered_states.is_empty(), "http.delivered_states", problem)?;
        let is_identified = !http.receipt_id_field.is_empty() || self.uses(Placeholder::Callback);
        config.require(is_identified, "http.receipt_id_field", problem)
    }
}

fn is_web_address(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https") && url.has_host()
}

fn method(config: &CarrierConfig) -> Result<Method, ConfigError> {
    match (config.http.method.trim().to_ascii_uppercase().as_str(), config.http.body.is_empty()) {
        ("" | "GET", true) => Ok(Method::GET),
        ("" | "POST", _) => Ok(Method::POST),
        ("PUT", _) => Ok(Method::PUT),
        _ => Err(config.error("http.method", "must be POST, PUT, or GET without a body")),
    }
}

fn headers(config: &CarrierConfig) -> Result<Vec<(HeaderName, Template)>, ConfigError> {
    let header = |line: &String| {
        let malformed = || "must each read \"Name: value\"".to_owned();
        let line = Some(line.trim()).filter(|line| !line.contains(char::is_control));
        let (name, value) = line.and_then(|line| line.split_once(':')).ok_or_else(malformed)?;
        let name = HeaderName::try_from(name.trim()).map_err(|_| malformed())?;
        Ok((name, Template::parse(value.trim())?))
    };
    let headers = config.http.headers.iter().map(header).collect::<Result<_, String>>();
    headers.map_err(|problem| config.error("http.headers", problem))
}
