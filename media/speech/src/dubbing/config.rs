//! The section `[media.voice]`.

use std::fmt;

use media_model::FieldError;
use platform_outbound::HttpUrl;
use serde::{Deserialize, Serialize};

/// The section `[media.voice]`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// A server with `POST /v1/audio/speech`, to use instead of the node's voices.
    pub server_url: HttpUrl,
    /// The bearer token for that server.
    pub server_key: String,
    /// The model that the server is asked for.
    pub server_model: String,
    /// Its voice for steps that name none.
    pub server_voice: String,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        if self.server_key.contains(char::is_control) {
            return Err(FieldError::new("server_key", "it has a line break or control character"));
        }
        Ok(())
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server_url: HttpUrl::default(),
            server_key: String::new(),
            server_model: "tts-1".into(),
            server_voice: "alloy".into(),
        }
    }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config").field("server_model", &self.server_model).finish_non_exhaustive()
    }
}
