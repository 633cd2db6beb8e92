//! The type of settings that name another server.

use std::{fmt, str::FromStr};

use reqwest::Url;
use serde::{Deserialize, Serialize};

/// A URL with `http://` or `https://`, or nothing. It may hold credentials, so neither its errors
/// nor `Debug` show it.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct HttpUrl {
    /// As it was written, without the blanks around it.
    text: String,
    url: Option<Url>,
}

/// A text is no [`HttpUrl`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("must be a URL such as \"https://example.org/path\" or \"http://10.0.0.5:8080\"")]
pub struct NoHttpUrl;

impl HttpUrl {
    /// For a default that is written in the source. One that is no URL counts as nothing.
    #[must_use]
    pub fn from_static(text: &'static str) -> Self {
        text.parse().unwrap_or_default()
    }

    /// `None`: nothing is set.
    #[must_use]
    pub const fn get(&self) -> Option<&Url> {
        self.url.as_ref()
    }

    /// Whether nothing is set.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.url.is_none()
    }

    /// The URL as it was written.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The URL as it was written, without a final slash, for a path to follow.
    #[must_use]
    pub fn base(&self) -> &str {
        self.text.trim_end_matches('/')
    }
}

impl FromStr for HttpUrl {
    type Err = NoHttpUrl;

    fn from_str(text: &str) -> Result<Self, NoHttpUrl> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(Self::default());
        }

        let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        Ok(Self { text: text.to_owned(), url: Some(url.ok_or(NoHttpUrl)?) })
    }
}

impl TryFrom<String> for HttpUrl {
    type Error = NoHttpUrl;

    fn try_from(text: String) -> Result<Self, NoHttpUrl> {
        text.parse()
    }
}

impl From<HttpUrl> for String {
    fn from(url: HttpUrl) -> Self {
        url.text
    }
}

impl fmt::Debug for HttpUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_empty() { "HttpUrl()" } else { "HttpUrl(..)" })
    }
}

#[cfg(test)]
mod tests {
    use super::{HttpUrl, NoHttpUrl};

    #[test]
    fn a_url_has_a_scheme_of_the_web_or_is_blank_and_is_never_shown() {
        let url: HttpUrl = " HTTP://me:hush@Collector:4318/\r\n".parse().unwrap();
        assert_eq!(url.base(), "HTTP://me:hush@Collector:4318");
        assert_eq!(url.get().unwrap().host_str(), Some("collector"));
        assert!(!format!("{url:?}").contains("hush"));
        assert!(" ".parse::<HttpUrl>().unwrap().is_empty());

        for wrong in ["collector:4318", "example.org", "grpc://collector:4317", "http://"] {
            assert_eq!(wrong.parse::<HttpUrl>(), Err(NoHttpUrl), "{wrong}");
        }
    }
}
