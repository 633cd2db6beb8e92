//! The `[otlp]` section of the configuration.

use platform_outbound::HttpUrl;
use reqwest::Url;
use serde::{Deserialize, Serialize};

/// The path of traces below a collector's base URL (OTLP specification, OTLP/HTTP Request).
const TRACES_PATH: &str = "/v1/traces";

/// Where traces go, and how many.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The collector's OTLP/HTTP URL, with or without `/v1/traces`. It may hold credentials. Empty
    /// turns traces off.
    pub endpoint: HttpUrl,
    /// The share of traces that is recorded, where 0 is none and 1 is all. A caller's
    /// `traceparent` overrides it.
    pub sample_ratio: f64,
    /// The value of the resource attribute `service.name`.
    pub service_name: String,
}

impl Default for Config {
    fn default() -> Self {
        Self { endpoint: HttpUrl::default(), sample_ratio: 0.01, service_name: "stoa".to_owned() }
    }
}

/// What is wrong with a [`Config`].
#[derive(Clone, Copy, Debug, PartialEq, thiserror::Error)]
pub enum ConfigError {
    /// The ratio is out of range.
    #[error("otlp.sample_ratio is {0}, allowed are 0 to 1")]
    SampleRatio(f64),
}

impl Config {
    /// Checks the values, without contacting the collector.
    ///
    /// # Errors
    /// [`ConfigError`].
    pub fn check(&self) -> Result<(), ConfigError> {
        if !(0.0..=1.0).contains(&self.sample_ratio) {
            return Err(ConfigError::SampleRatio(self.sample_ratio));
        }
        Ok(())
    }

    /// Where spans are posted; `None`: traces are off.
    pub(crate) fn url(&self) -> Option<Url> {
        let mut url = self.endpoint.get()?.clone();
        let base = url.path().trim_end_matches('/').trim_end_matches(TRACES_PATH);
        url.set_path(&format!("{base}{TRACES_PATH}"));
        Some(url)
    }
}

#[cfg(test)]
mod tests {
    use super::Config;

    fn url(endpoint: &str) -> Option<String> {
        Config { endpoint: endpoint.parse().unwrap(), ..Config::default() }.url().map(String::from)
    }

    #[test]
    fn an_endpoint_is_a_base_url_or_the_whole() {
        for (endpoint, expected) in [
            ("http://collector:4318", "http://collector:4318/v1/traces"),
            (" HTTP://Collector:4318/\r\n", "http://collector:4318/v1/traces"),
            ("http://[::1]:4318/v1/traces/", "http://[::1]:4318/v1/traces"),
            ("https://me:pw@example.com/otlp", "https://me:pw@example.com/otlp/v1/traces"),
        ] {
            assert_eq!(url(endpoint), Some(expected.to_owned()));
        }
        assert_eq!(url(" "), None);
    }

    #[test]
    fn percentages_are_refused() {
        for sample_ratio in [-0.1, 10.0, f64::NAN] {
            assert!(Config { sample_ratio, ..Config::default() }.check().is_err());
        }
    }
}
