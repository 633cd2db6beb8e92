//! The section `[library.mirror]`.

use media_model::FieldError;
use platform_outbound::HttpUrl;
use serde::{Deserialize, Serialize};
use url::Url;

/// The section `[library.mirror]`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The old server's folder, such as `https://old.example.org/vod`. Viewers see it, so it must
    /// have no password or query. A private address needs `library.private_networks`. Empty turns
    /// the mirror off.
    pub url: HttpUrl,
    /// The API key whose library gets the videos. Empty means the shared library.
    pub key: String,
    /// The id of the category that the videos go into. Empty means none.
    pub category: String,
    /// The id of the orchestration that starts when a video is ready. 0 means none.
    pub orchestration: u32,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        let is_plain = |url: &Url| {
            (url.username(), url.password()) == ("", None)
                && (url.query(), url.fragment()) == (None, None)
        };
        if self.url.get().is_none_or(is_plain) {
            return Ok(());
        }
        let cause = "must be like https://host/folder, without password or query: viewers see it";
        Err(FieldError::new("url", cause))
    }

    /// The URL of a path at the old server.
    pub(crate) fn url_of(&self, escaped_path: &str) -> String {
        format!("{}/{escaped_path}", self.url.base())
    }
}
