//! Access tokens for a Google service account, by a signed assertion (RFC 7523).

use std::time::Duration;

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use platform_outbound::HttpUrl;
use proto::time::LogTime;
use serde::Deserialize;
use serde_json::json;
use tokio::sync::Mutex;
use url::{Url, form_urlencoded::Serializer};

use super::answer::ALARM;
use crate::providers::{
    ConfigError, Report,
    config::{self, invalid},
    http::{Answer, Client, Failure, Request},
};

const KEY: &str = "fcm.service_account_file";
const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";
const GRANT_TYPE: &str = "urn:ietf:params:oauth:grant-type:jwt-bearer";
/// How long an assertion is valid, and at most a token.
const VALID_FOR: Duration = Duration::from_hours(1);
/// How long a failure answers for all pushes, so that they do not each ask.
const FAILURE_KEPT_FOR: Duration = Duration::from_secs(15);

/// A service account, and its access token.
pub(crate) struct Account {
    pub(crate) project_id: String,
    email: String,
    key: EncodingKey,
    key_id: Option<String>,
    token_url: Url,
    /// Locked while a token is fetched.
    grant: Mutex<Option<Grant>>,
}

struct Grant {
    token: Result<String, Report>,
    until: LogTime,
}

/// The file that Google's console hands out.
#[derive(Deserialize)]
struct KeyFile {
    project_id: String,
    client_email: String,
    private_key: String,
    private_key_id: Option<String>,
    token_uri: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct TokenResponse {
    access_token: String,
    expires_in: Option<u64>,
    error: String,
    error_description: String,
}

impl Account {
    pub(crate) fn read(path: &str) -> Result<Self, ConfigError> {
        let cause = "is not a service account's key: JSON with project_id, client_email, \
                     private_key and token_uri";
        let file: KeyFile =
            serde_json::from_str(&config::read(KEY, path)?).map_err(|_| invalid(KEY, cause))?;
        let unusable = || invalid(KEY, "has a private_key that is not an RSA key in PEM");
        let account = Self {
            key: EncodingKey::from_rsa_pem(file.private_key.as_bytes()).map_err(|_| unusable())?,
            token_url: (file.token_uri.parse().ok())
                .and_then(|url: HttpUrl| url.get().cloned())
                .ok_or_else(|| invalid(KEY, "has a token_uri that is not an http or https URL"))?,
            project_id: file.project_id,
            email: file.client_email,
            key_id: file.private_key_id,
            grant: Mutex::default(),
        };
        account.request(LogTime(0)).ok_or_else(unusable)?;
        Ok(account)
    }

    /// The access token, or the report for a push that has none.
    pub(crate) async fn token(&self, client: &Client, now: LogTime) -> Result<String, Report> {
        let mut grant = self.grant.lock().await;
        if let Some(grant) = grant.as_ref().filter(|grant| now < grant.until) {
            return grant.token.clone();
        }
        grant.insert(self.fetch(client, now).await).token.clone()
    }

    /// Forgets a token that was refused, unless another push has replaced it already.
    pub(crate) async fn forget(&self, refused: &str) {
        self.grant.lock().await.take_if(|grant| grant.token.as_deref() == Ok(refused));
    }

    /// Forgets a failure, so that the next push asks again.
    pub(crate) async fn forget_failure(&self) {
        self.grant.lock().await.take_if(|grant| grant.token.is_err());
    }

    async fn fetch(&self, client: &Client, now: LogTime) -> Grant {
        let answer = async { client.post(self.request(now).ok_or(Failure::Invalid)?, now).await };
        match answer.await.map_err(Report::from).and_then(|answer| granted(&answer)) {
            // 55 of 60 minutes.
            Ok((token, valid_for)) => Grant { token: Ok(token), until: now + valid_for * 11 / 12 },
            Err(report) => Grant { token: Err(report), until: now + FAILURE_KEPT_FOR },
        }
    }

    fn request(&self, now: LogTime) -> Option<Request> {
        let header = Header { kid: self.key_id.clone(), ..Header::new(Algorithm::RS256) };
        let claims = json!({
            "iss": self.email,
            "scope": SCOPE,
            "aud": self.token_url.as_str(),
            "iat": now.as_secs(),
            "exp": (now + VALID_FOR).as_secs(),
        });
        let assertion = jsonwebtoken::encode(&header, &claims, &self.key).ok()?;
        let pairs = [("grant_type", GRANT_TYPE), ("assertion", &assertion)];
        Some(Request {
            url: self.token_url.clone(),
            headers: vec![("content-type", "application/x-www-form-urlencoded".to_owned())],
            body: Serializer::new(String::new()).extend_pairs(pairs).finish().into_bytes(),
        })
    }
}

/// The token and how long it is valid.
pub(crate) fn granted(answer: &Answer) -> Result<(String, Duration), Report> {
    let body: TokenResponse = serde_json::from_slice(&answer.body).unwrap_or_default();
    let reason = format!("no access token: {} {}", body.error, body.error_description);
    match answer.status {
        200 if !body.access_token.is_empty() => {
            let valid_for = body.expires_in.map_or(VALID_FOR, Duration::from_secs);
            Ok((body.access_token, valid_for.min(VALID_FOR)))
        }
        408 | 429 | 500..=599 => Err(answer.report(answer.later(), &reason)),
        _ => Err(answer.report(ALARM, &reason)),
    }
}
