//! Where a device is reached, and the validation of what clients register.

use std::{fmt, str::FromStr, time::Duration};

use aws_lc_rs::agreement::{ECDH_P256, ParsedPublicKey, UnparsedPublicKey};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use proto::backoff::Backoff;
use url::Url;

use crate::providers::{Action, http};

/// Longest endpoint or token, in bytes (UnifiedPush allows endpoints of 1 000).
const ADDRESS_BYTES_MAX: usize = 1_000;
/// Longest URL of a page, in bytes.
const PAGE_BYTES_MAX: usize = 200;
/// Longest APNs token, in hexadecimal digits. Apple's have 64 and may grow to 100 bytes.
const APNS_DIGITS_MAX: usize = 200;

/// The kinds of targets that clients register.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A browser's subscription.
    WebPush,
    /// An endpoint of a UnifiedPush distributor.
    UnifiedPush,
    /// An Apple device.
    Apns,
    /// An Android device with Google's services.
    Fcm,
    /// A token that the operator's webhook knows what to do with.
    Webhook(Vendor),
}

/// Whose token the webhook is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Vendor {
    /// Anybody else's.
    Other,
    /// Huawei Push Kit.
    Huawei,
    /// Mi Push.
    Xiaomi,
    /// OPPO Push.
    Oppo,
    /// vivo Push.
    Vivo,
    /// Honor Push.
    Honor,
    /// Flyme Push.
    Meizu,
}

/// The clients of the push services. One may be down while the others work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Provider {
    /// RFC 8030, to any host.
    WebPush,
    /// Apple's service.
    Apns,
    /// Google's service.
    Fcm,
    /// The operator's own sender.
    Webhook,
}

/// Which of Apple's services issued a token.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Environment {
    /// The App Store and TestFlight.
    #[default]
    Production,
    /// Development builds.
    Sandbox,
}

/// A target as a client describes it. Fields that its kind does not have are ignored.
#[derive(Clone, Copy)]
pub struct Registration<'a> {
    pub kind: Kind,
    /// The endpoint's URL, or the token.
    pub address: &'a str,
    /// Web Push and UnifiedPush: the receiver's public key, in base64 of either alphabet.
    pub p256dh: &'a str,
    /// Web Push and UnifiedPush: the authentication secret, likewise.
    pub auth: &'a str,
    /// Web Push, optional: the URL of the page that a click opens.
    pub page: &'a str,
    /// APNs, optional: the token of PushKit, for calls.
    pub voip_token: &'a str,
    /// APNs, optional: the bundle id.
    pub topic: &'a str,
    /// APNs: a wrong guess is corrected at the first push.
    pub environment: Environment,
}

/// A validated target. Store all of its fields. `Debug` shows only [`Self::hint`].
#[derive(Clone, PartialEq, Eq)]
pub enum Target {
    /// A browser.
    WebPush(Subscription),
    /// An app behind a UnifiedPush distributor.
    UnifiedPush(Subscription),
    /// An Apple device.
    Apns(ApnsTarget),
    /// A registration token of FCM.
    Fcm(String),
    /// A token for the webhook.
    Webhook(Vendor, String),
}

/// A push subscription (RFC 8030, 4) with its keys (RFC 8291, 2).
#[derive(Clone, PartialEq, Eq)]
pub struct Subscription {
    /// The push resource's URL.
    pub endpoint: String,
    /// An uncompressed point of P-256.
    pub p256dh: [u8; 65],
    /// The authentication secret.
    pub auth: [u8; 16],
    /// The URL of the page that a click opens, without a fragment; or empty.
    pub page: String,
}

/// An app on an Apple device.
#[derive(Clone, PartialEq, Eq)]
pub struct ApnsTarget {
    /// The device token, in lowercase hexadecimal.
    pub token: String,
    /// The token for VoIP pushes, likewise; or empty.
    pub voip_token: String,
    /// The bundle id.
    pub topic: String,
    /// Where the tokens are valid.
    pub environment: Environment,
}

/// Why a registration is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    /// No provider serves its kind.
    #[error("push of the kind {} is not configured", .0.name())]
    NotConfigured(Kind),
    /// A field is invalid.
    #[error("{field} {cause}")]
    Invalid {
        /// The field of [`Registration`].
        field: &'static str,
        /// What is wrong, as the rest of a sentence.
        cause: &'static str,
    },
}

impl Kind {
    /// Every kind.
    pub const ALL: [Self; 11] = [
        Self::WebPush,
        Self::UnifiedPush,
        Self::Apns,
        Self::Fcm,
        Self::Webhook(Vendor::Other),
        Self::Webhook(Vendor::Huawei),
        Self::Webhook(Vendor::Xiaomi),
        Self::Webhook(Vendor::Oppo),
        Self::Webhook(Vendor::Vivo),
        Self::Webhook(Vendor::Honor),
        Self::Webhook(Vendor::Meizu),
    ];

    /// Its name in metrics and for the webhook.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::WebPush => "web_push",
            Self::UnifiedPush => "unified_push",
            Self::Apns => "apns",
            Self::Fcm => "fcm",
            Self::Webhook(Vendor::Other) => "webhook",
            Self::Webhook(Vendor::Huawei) => "huawei",
            Self::Webhook(Vendor::Xiaomi) => "xiaomi",
            Self::Webhook(Vendor::Oppo) => "oppo",
            Self::Webhook(Vendor::Vivo) => "vivo",
            Self::Webhook(Vendor::Honor) => "honor",
            Self::Webhook(Vendor::Meizu) => "meizu",
        }
    }

    /// Who serves it.
    #[must_use]
    pub const fn provider(self) -> Provider {
        match self {
            Self::WebPush | Self::UnifiedPush => Provider::WebPush,
            Self::Apns => Provider::Apns,
            Self::Fcm => Provider::Fcm,
            Self::Webhook(_) => Provider::Webhook,
        }
    }

    /// Whether its devices can do that. Browsers end subscriptions whose pushes show nothing.
    #[must_use]
    pub const fn supports(self, action: &Action) -> bool {
        !matches!(self, Self::WebPush) || action.alert().is_some()
    }
}

impl FromStr for Kind {
    type Err = TargetError;

    fn from_str(name: &str) -> Result<Self, TargetError> {
        let found = Self::ALL.into_iter().find(|kind| kind.name().eq_ignore_ascii_case(name));
        found.ok_or_else(|| invalid("kind", "is not a kind of push target"))
    }
}

impl Provider {
    /// How long to wait after `failures` (from 1) in a row: doubling, up to five minutes. The
    /// caller adds jitter.
    #[must_use]
    pub fn backoff(self, failures: u32) -> Duration {
        // Google asks for ten seconds before the first retry.
        let first = Duration::from_secs(if self == Self::Fcm { 10 } else { 1 });
        Backoff::new(first, Duration::from_mins(5)).delay(failures.saturating_sub(1))
    }
}

impl Target {
    /// Its kind.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        match self {
            Self::WebPush(_) => Kind::WebPush,
            Self::UnifiedPush(_) => Kind::UnifiedPush,
            Self::Apns(_) => Kind::Apns,
            Self::Fcm(_) => Kind::Fcm,
            Self::Webhook(vendor, _) => Kind::Webhook(*vendor),
        }
    }

    /// The endpoint or token. It is a right to disturb: never log or list it.
    #[must_use]
    pub fn address(&self) -> &str {
        match self {
            Self::WebPush(to) | Self::UnifiedPush(to) => &to.endpoint,
            Self::Apns(ApnsTarget { token, .. }) | Self::Fcm(token) | Self::Webhook(_, token) => {
                token
            }
        }
    }

    /// What operators may see of the address: an endpoint's host, and at most six last characters.
    #[must_use]
    pub fn hint(&self) -> String {
        let address = self.address();
        let tail = address.get(address.len() - (address.len() / 4).min(6)..).unwrap_or_default();
        let url = Url::parse(address).ok().filter(|_| self.kind().provider() == Provider::WebPush);
        match url.as_ref().and_then(Url::host_str) {
            Some(host) => format!("{host}/…{tail}"),
            None => format!("…{tail}"),
        }
    }
}

impl fmt::Debug for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Target({} {})", self.kind().name(), self.hint())
    }
}

impl<'a> Registration<'a> {
    /// One with only an address.
    #[must_use]
    pub const fn new(kind: Kind, address: &'a str) -> Self {
        let environment = Environment::Production;
        Self {
            kind,
            address,
            p256dh: "",
            auth: "",
            page: "",
            voip_token: "",
            topic: "",
            environment,
        }
    }

    /// Validates it against the configured apps and the address guard.
    ///
    /// # Errors
    /// [`TargetError::Invalid`].
    pub fn parse(
        &self,
        bundle_ids: &[String],
        private_networks: bool,
    ) -> Result<Target, TargetError> {
        Ok(match self.kind {
            Kind::WebPush => Target::WebPush(self.subscription(private_networks)?),
            Kind::UnifiedPush => Target::UnifiedPush(self.subscription(private_networks)?),
            Kind::Apns => Target::Apns(self.apns(bundle_ids)?),
            Kind::Fcm => Target::Fcm(self.token()?),
            Kind::Webhook(vendor) => Target::Webhook(vendor, self.token()?),
        })
    }

    fn token(&self) -> Result<String, TargetError> {
        let token = self.address.trim();
        let cause = match token.len() {
            0 => "is missing",
            bytes if bytes > ADDRESS_BYTES_MAX => "is longer than 1000 bytes",
            _ if !token.bytes().all(|byte| byte.is_ascii_graphic()) => "is not printable ASCII",
            _ => return Ok(token.to_owned()),
        };
        Err(invalid("address", cause))
    }

    fn subscription(&self, private_networks: bool) -> Result<Subscription, TargetError> {
        let endpoint = self.token()?;
        let url = Url::parse(&endpoint).map_err(|_| invalid("address", "is not a URL"))?;
        http::check_url(&url, private_networks).map_err(|cause| invalid("address", cause))?;
        let p256dh = base64_bytes(self.p256dh).filter(is_public_key);
        Ok(Subscription {
            endpoint,
            p256dh: p256dh
                .ok_or_else(|| invalid("p256dh", "is not an uncompressed P-256 key in base64"))?,
            auth: base64_bytes(self.auth)
                .ok_or_else(|| invalid("auth", "is not 16 bytes in base64"))?,
            page: self.page()?,
        })
    }

    fn page(&self) -> Result<String, TargetError> {
        if self.page.trim().is_empty() {
            return Ok(String::new());
        }
        let url = Url::parse(self.page).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let mut url = url.ok_or_else(|| invalid("page", "is not an http or https URL"))?;
        url.set_fragment(None);
        let page = Some(String::from(url)).filter(|page| page.len() <= PAGE_BYTES_MAX);
        page.ok_or_else(|| invalid("page", "is longer than 200 bytes"))
    }

    fn apns(&self, bundle_ids: &[String]) -> Result<ApnsTarget, TargetError> {
        let wanted = self.topic.trim();
        let topic =
            bundle_ids.iter().find(|id| wanted.is_empty() || id.eq_ignore_ascii_case(wanted));
        Ok(ApnsTarget {
            token: device_token("address", self.address)?,
            voip_token: match self.voip_token.trim() {
                "" => String::new(),
                token => device_token("voip_token", token)?,
            },
            topic: topic.ok_or_else(|| invalid("topic", "is not in push.apns.bundle_ids"))?.clone(),
            environment: self.environment,
        })
    }
}

/// Also reads the form in which iOS prints data: `<740f4707 bebcf74f ..>`.
fn device_token(field: &'static str, text: &str) -> Result<String, TargetError> {
    let token = text.trim().replace([' ', '<', '>'], "").to_ascii_lowercase();
    let is_token = (64..=APNS_DIGITS_MAX).contains(&token.len())
        && token.len().is_multiple_of(2)
        && token.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_token.then_some(token).ok_or_else(|| invalid(field, "is not 32 to 100 bytes in hexadecimal"))
}

/// Exactly `N` bytes in base64 of either alphabet, with or without padding.
pub(crate) fn base64_bytes<const N: usize>(text: &str) -> Option<[u8; N]> {
    let text = text.trim().trim_end_matches('=').replace('+', "-").replace('/', "_");
    URL_SAFE_NO_PAD.decode(text).ok()?.try_into().ok()
}

const fn invalid(field: &'static str, cause: &'static str) -> TargetError {
    TargetError::Invalid { field, cause }
}

/// Whether the bytes are an uncompressed point on P-256.
fn is_public_key(bytes: &[u8; 65]) -> bool {
    matches!(bytes, [4, ..])
        && ParsedPublicKey::try_from(UnparsedPublicKey::new(&ECDH_P256, bytes)).is_ok()
}
