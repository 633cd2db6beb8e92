//! The section `[push]`.

use std::{fmt, ops::RangeInclusive};

use platform_outbound::HttpUrl;
use serde::{Deserialize, Serialize};
use url::Url;

use crate::providers::Preview;

/// The section `[push]`. All nodes should have the same.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The most that a notification reveals: `full` shows the text, `sender` only who wrote, and
    /// `none` only that something came. Users may choose less.
    pub preview: Preview,
    /// The milliseconds that a user has to read a message before it is pushed, at most 60000.
    pub delay_ms: u64,
    /// The seconds that a user has to read a message if another device was used within the last
    /// minute, at most 600.
    pub active_delay_s: u64,
    /// The least time between two updates of a group's unread notification, at most 3600 seconds.
    pub group_interval_s: u64,
    /// How long a notification is kept and retried for a device that is away, from 60 seconds to
    /// 28 days.
    pub ttl_s: u64,
    /// Whether Web Push endpoints may be on this machine, in private networks or without TLS. In
    /// development mode they always may.
    pub private_networks: bool,
    /// A PEM file of certificate authorities that are trusted beside the system's.
    pub ca_file: String,
    /// Web Push, for browsers and UnifiedPush.
    pub web: WebConfig,
    /// Apple's push service. It is in use once the key's file, id and team are set.
    pub apns: ApnsConfig,
    /// Google's Firebase Cloud Messaging. It is in use once a service account is named.
    pub fcm: FcmConfig,
    /// A sender of your own, which gets notifications by HTTP. It is in use once it has a URL.
    pub webhook: WebhookConfig,
}

/// The section `[push.web]`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WebConfig {
    /// Whether devices may subscribe by Web Push and UnifiedPush.
    pub enabled: bool,
    /// The private VAPID key, as 32 bytes in base64url. If it is empty, the cluster makes one and
    /// keeps it unsealed in its state. A new key ends all subscriptions.
    pub vapid_key: String,
    /// An e-mail address or https URL at which push services reach you (RFC 8292, 2.1). Empty
    /// means the origin of the page that subscribed.
    pub contact: String,
}

/// The section `[push.apns]`. In use if any of the key's three settings is made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ApnsConfig {
    /// The file of the signing key, as Apple hands it out: `AuthKey_KEYID.p8`. The nodes of a
    /// cluster share one token that is signed with it.
    pub key_file: String,
    /// The id of the signing key.
    pub key_id: String,
    /// The id of your developer team.
    pub team_id: String,
    /// The bundle ids of your apps. The first is the default `topic`.
    pub bundle_ids: Vec<String>,
    /// Whether notifications carry a `loc-key` such as `STOA_MESSAGE_TEXT`, with sender, text and
    /// count, in place of English phrases. The app must have the strings.
    pub localize: bool,
    /// The URL of the production service. Change it only for a proxy or a test.
    pub url: HttpUrl,
    /// The URL of the development service. Change it only for a proxy or a test.
    pub sandbox_url: HttpUrl,
}

/// The section `[push.fcm]`. In use if it names a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FcmConfig {
    /// The file with the JSON key of a service account.
    pub service_account_file: String,
    /// The URL of the service. Change it only for a proxy or a test.
    pub url: HttpUrl,
}

/// The section `[push.webhook]`. In use if it has a URL.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WebhookConfig {
    /// The URL that notifications are posted to. It may hold credentials.
    pub url: HttpUrl,
    /// The name of the API key whose secret signs the requests. Empty means the first key by name
    /// that belongs to no application.
    pub api_key: String,
}

/// A key of `[push]` is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// Its value is.
    #[error("push.{key} {cause}")]
    Invalid {
        /// The key, without `push.`.
        key: &'static str,
        /// What is wrong, as the rest of a sentence.
        cause: &'static str,
    },
    /// A number is out of its range.
    #[error("push.{key} must be from {} to {}", range.start(), range.end())]
    Range {
        /// The key, without `push.`.
        key: &'static str,
        /// Its range.
        range: RangeInclusive<u64>,
    },
    /// The file that it names cannot be read.
    #[error("push.{key} cannot be read: {cause}")]
    Unreadable {
        /// The key, without `push.`.
        key: &'static str,
        /// The system's error.
        cause: std::io::ErrorKind,
    },
}

impl Default for Config {
    fn default() -> Self {
        Self {
            preview: Preview::Full,
            delay_ms: 2_000,
            active_delay_s: 30,
            group_interval_s: 300,
            ttl_s: 86_400,
            private_networks: false,
            ca_file: String::new(),
            web: WebConfig::default(),
            apns: ApnsConfig::default(),
            fcm: FcmConfig::default(),
            webhook: WebhookConfig::default(),
        }
    }
}

impl Default for WebConfig {
    fn default() -> Self {
        Self { enabled: true, vapid_key: String::new(), contact: String::new() }
    }
}

impl Default for ApnsConfig {
    fn default() -> Self {
        Self {
            key_file: String::new(),
            key_id: String::new(),
            team_id: String::new(),
            bundle_ids: Vec::new(),
            localize: false,
            url: HttpUrl::from_static("https://api.push.apple.com"),
            sandbox_url: HttpUrl::from_static("https://api.sandbox.push.apple.com"),
        }
    }
}

impl Default for FcmConfig {
    fn default() -> Self {
        Self {
            service_account_file: String::new(),
            url: HttpUrl::from_static("https://fcm.googleapis.com"),
        }
    }
}

impl fmt::Debug for WebConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebConfig").field("enabled", &self.enabled).finish_non_exhaustive()
    }
}

impl fmt::Debug for WebhookConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebhookConfig").field("api_key", &self.api_key).finish_non_exhaustive()
    }
}

pub(crate) const fn invalid(key: &'static str, cause: &'static str) -> ConfigError {
    ConfigError::Invalid { key, cause }
}

/// The text of the file that `key` names, without a byte order mark.
pub(crate) fn read(key: &'static str, path: &str) -> Result<String, ConfigError> {
    let text = std::fs::read_to_string(path.trim());
    let text = text.map_err(|error| ConfigError::Unreadable { key, cause: error.kind() })?;
    Ok(text.trim_start_matches('\u{feff}').trim().to_owned())
}

pub(crate) fn required(key: &'static str, url: &HttpUrl) -> Result<Url, ConfigError> {
    url.get().cloned().ok_or_else(|| invalid(key, "is empty"))
}
