//! The requests to the identity provider.

use std::{fmt, time::Duration};

use platform_runtime::conditions::{Condition, MINUTE};
use proto::error::{ErrorCode, NodeError};
use reqwest::{Client, RequestBuilder, header};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use tokio::sync::Semaphore;
use url::{Host, Url, form_urlencoded};

use crate::{
    Error,
    json::quoted,
    oidc::{
        Ticket,
        claims::{self, Claims, Expected},
    },
};

/// The time for one request. A sign-in makes four, within the gateway's 30 s.
const ANSWER_WITHIN: Duration = Duration::from_secs(6);
/// The largest answer.
const ANSWER_BYTES_MAX: usize = 1 << 20;
/// Requests to the provider at once. Anybody can cause them.
const REQUESTS_MAX: usize = 32;
/// The scope for a refresh token that outlasts the browser's session at the provider (OpenID
/// Connect Core 1.0 section 11).
const OFFLINE_ACCESS: &str = "offline_access";
/// The longest refresh token that is kept. Those of Microsoft Entra ID have about 2 kB.
const REFRESH_TOKEN_BYTES_MAX: usize = 16 << 10;
/// A refresh token that ends sooner is tied to the browser's session, so its refusal would say
/// nothing about the person.
const OFFLINE_LIFETIME_S_MIN: u64 = 86_400;

/// The error with which a provider refuses a code (RFC 6749 section 5.2).
const CODE_REFUSALS: &[&str] = &["invalid_grant"];
/// The errors with which providers refuse a refresh token. Zitadel and Dex say `invalid_request`,
/// and Microsoft Entra ID `interaction_required`. A needless refusal costs only a new login.
const REFRESH_REFUSALS: &[&str] = &[
    "invalid_grant",
    "invalid_request",
    "access_denied",
    "consent_required",
    "interaction_required",
    "login_required",
];

const PROVIDER_FAILING: Condition = Condition::new(
    "identityProviderFailing",
    "Check the provider, its issuer and the client's secret.",
    "/docs/operating/sso.html#if-it-does-not-work",
)
.after(MINUTE);

/// A provider, and how Stoa is registered there.
pub struct Registration {
    /// The section of the configuration, which errors name.
    pub section: &'static str,
    /// The provider's URL, exactly as it writes it into its tokens.
    pub issuer: String,
    pub client_id: String,
    /// Empty for a public client.
    pub client_secret: String,
    /// The provider's name for people; empty for the issuer's host.
    pub label: String,
    /// What is asked for besides `openid`.
    pub scopes: Vec<String>,
    /// Whether to ask for a refresh token, if the provider offers one.
    pub offline_access: bool,
}

/// What a provider has said of somebody who signed in.
pub struct Redeemed {
    /// Those of the verified ID token, and of the UserInfo endpoint.
    pub claims: Claims,
    /// Why the claims of that endpoint are missing. It matters only if they could have given more.
    pub user_info_failure: Option<Error>,
    /// A secret for [`Provider::refresh`], if the provider has granted offline access.
    pub refresh_token: Option<String>,
}

/// What a provider says to a refresh token.
pub enum Refreshed {
    /// The grant still holds.
    Granted {
        /// The one to present next time.
        refresh_token: String,
        /// What [`Provider::current_claims`] reads.
        tokens: FreshTokens,
    },
    /// The person is disabled or deleted, or the grant has ended in another way.
    Refused,
}

/// The tokens of a refresh, which tell what the provider says of the person today.
pub struct FreshTokens {
    id_token: Option<String>,
    access_token: String,
}

/// What a provider says of a person who signed in earlier.
pub struct CurrentClaims {
    /// At least the subject.
    pub claims: Claims,
    /// Whether they come from all sources that a sign-in has, so that a missing claim is a fact.
    pub is_complete: bool,
}

/// A configured provider.
pub struct Provider {
    config: Registration,
    client: Client,
    requests: Semaphore,
}

/// What is used of the provider's metadata (OpenID Connect Discovery 1.0 section 3).
#[derive(Deserialize)]
struct Metadata {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
    scopes_supported: Option<Vec<String>>,
    /// Only Microsoft Entra ID has it, in all its clouds.
    cloud_instance_name: Option<String>,
}

/// How a provider is asked for a refresh token.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OfflineRequest {
    /// By the scope and `prompt=consent`, as section 11 says.
    Standard,
    /// By the scope alone. With that prompt, Entra ID sends people to an admin at each sign-in.
    Entra,
    /// By `access_type=offline`. Google refuses the scope, and without the prompt gives a token
    /// only at a person's first sign-in.
    Google,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: Option<String>,
    refresh_token: Option<String>,
    /// Keycloak's, in seconds; 0 means no end.
    refresh_expires_in: Option<Value>,
}

#[derive(Deserialize)]
struct KeySet {
    keys: Vec<Value>,
}

impl Provider {
    /// The provider is not contacted.
    ///
    /// # Errors
    /// The system's certificates cannot be read.
    pub fn new(config: Registration) -> reqwest::Result<Self> {
        // The operator has named the provider, which often is in a private network.
        let builder = platform_outbound::client_builder().timeout(ANSWER_WITHIN);
        // A code can be sent only once, so it never goes over a connection that may be closing.
        let client = builder.pool_max_idle_per_host(0).build()?;
        Ok(Self { config, client, requests: Semaphore::new(REQUESTS_MAX) })
    }

    /// Its name on the sign-in page.
    #[must_use]
    pub fn label(&self) -> String {
        if !self.config.label.is_empty() {
            return self.config.label.clone();
        }
        let issuer = secure_url(&self.config.issuer);
        issuer.as_ref().and_then(Url::host_str).unwrap_or_default().to_owned()
    }

    /// Where the browser signs in.
    ///
    /// # Errors
    /// The provider's metadata cannot be fetched, or is unusable.
    pub async fn authorization_url(&self, ticket: &Ticket) -> Result<Url, Error> {
        let metadata = self.discover().await?;
        let mut url = endpoint(&metadata.authorization_endpoint)?;
        let mut scopes = vec!["openid"];
        scopes.extend(self.config.scopes.iter().map(String::as_str).filter(|it| *it != "openid"));

        if let Some(request) = self.offline_request(&metadata) {
            if request == OfflineRequest::Google {
                url.query_pairs_mut().append_pair("access_type", "offline");
            } else if !scopes.contains(&OFFLINE_ACCESS) {
                scopes.push(OFFLINE_ACCESS);
            }
            if request != OfflineRequest::Entra {
                url.query_pairs_mut().append_pair("prompt", "consent");
            }
        }

        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &self.config.client_id)
            .append_pair("redirect_uri", &ticket.redirect_url)
            .append_pair("scope", &scopes.join(" "))
            .append_pair("state", &ticket.state)
            .append_pair("nonce", &ticket.nonce)
            .append_pair("code_challenge", &ticket.code_challenge())
            .append_pair("code_challenge_method", "S256");
        Ok(url)
    }

    /// Exchanges the code that the browser came back with for the claims of the person who signed
    /// in. `now_s` is in seconds since 1970.
    ///
    /// # Errors
    /// The provider refuses the code, or gives no usable answer.
    pub async fn redeem(&self, ticket: &Ticket, code: &str, now_s: u64) -> Result<Redeemed, Error> {
        let metadata = self.discover().await?;
        let grant = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &ticket.redirect_url),
            ("code_verifier", &ticket.code_verifier),
        ];
        let request = self.token_request(&metadata, &grant)?;
        let tokens: Tokens = self.exchange("token endpoint", request, CODE_REFUSALS).await?;
        let request = self.client.get(endpoint(&metadata.jwks_uri)?);
        let key_set: KeySet = self.fetch("key set", request).await?;

        let Registration { issuer, client_id, .. } = &self.config;
        let expected = Expected { issuer, client_id, nonce: &ticket.nonce, now_s };
        let claims = claims::verify_id_token(&tokens.id_token, &key_set.keys, expected);
        let mut claims = claims.map_err(|fault| failure(format_args!("ID token {fault}")))?;
        PROVIDER_FAILING.clear("");

        let lifetime_s = tokens.refresh_expires_in.as_ref().and_then(Value::as_u64);
        let is_offline = self.offline_request(&metadata).is_some()
            && !lifetime_s.is_some_and(|seconds| (1..OFFLINE_LIFETIME_S_MIN).contains(&seconds));
        let refresh_token = tokens.refresh_token.filter(|token| is_offline && can_be_kept(token));

        let mut user_info_failure = None;
        // Many providers tell the address and the groups only there.
        if let (Some(url), Some(token)) = (&metadata.userinfo_endpoint, &tokens.access_token) {
            let request = self.client.get(endpoint(url)?).bearer_auth(token);
            match self.fetch::<Claims>("UserInfo endpoint", request).await {
                Ok(user_info) => claims::add_user_info(&mut claims, user_info),
                Err(error) => user_info_failure = Some(error),
            }
        }
        Ok(Redeemed { claims, user_info_failure, refresh_token })
    }

    /// Asks whether a person's grant still holds (RFC 6749 section 6).
    ///
    /// # Errors
    /// The provider is down, or objects to something other than the grant.
    pub async fn refresh(&self, token: String) -> Result<Refreshed, Error> {
        let grant = [("grant_type", "refresh_token"), ("refresh_token", token.as_str())];
        let request = self.token_request(&self.discover().await?, &grant)?;
        let answer: Value = match self.exchange("token endpoint", request, REFRESH_REFUSALS).await {
            Err(error) if error.code() == ErrorCode::SignInRefused => {
                return Ok(Refreshed::Refused);
            }
            answer => answer?,
        };
        let text = |name: &str| answer.get(name).and_then(Value::as_str).map(str::to_owned);
        let Some(access_token) = text("access_token") else {
            return Err(failure("token endpoint sent no access token"));
        };
        PROVIDER_FAILING.clear("");

        let refresh_token = text("refresh_token").filter(|next| can_be_kept(next)).unwrap_or(token);
        let tokens = FreshTokens { id_token: text("id_token"), access_token };
        Ok(Refreshed::Granted { refresh_token, tokens })
    }

    /// Reads the claims of a person whose grant was just refreshed. That answer need not have an ID
    /// token (OpenID Connect Core 1.0 section 12.2). What fails to be read is left out.
    pub async fn current_claims(&self, tokens: &FreshTokens, subject: &str) -> CurrentClaims {
        let mut claims = Claims::from_iter([("sub".to_owned(), Value::from(subject))]);
        let Ok(metadata) = self.discover().await else {
            return CurrentClaims { claims, is_complete: false };
        };

        let mut is_complete = false;
        if let Some(token) = &tokens.id_token
            && let Ok(url) = endpoint(&metadata.jwks_uri)
            && let Ok(key_set) = self.fetch::<KeySet>("key set", self.client.get(url)).await
            && let Some(verified) = claims::of_refreshed_id_token(token, &key_set.keys, subject)
        {
            claims = verified;
            is_complete = true;
        }
        if let Some(url) = &metadata.userinfo_endpoint {
            match self.user_info(url, &tokens.access_token).await {
                Ok(user_info) => claims::add_user_info(&mut claims, user_info),
                Err(_) => is_complete = false,
            }
        }
        CurrentClaims { claims, is_complete }
    }

    async fn user_info(&self, url: &str, access_token: &str) -> Result<Claims, Error> {
        let request = self.client.get(endpoint(url)?).bearer_auth(access_token);
        self.fetch("UserInfo endpoint", request).await
    }

    /// `None` if no refresh token is wanted, or the provider offers none that lasts.
    fn offline_request(&self, metadata: &Metadata) -> Option<OfflineRequest> {
        let mut scopes = metadata.scopes_supported.iter().flatten().chain(&self.config.scopes);
        if !self.config.offline_access {
            None
        } else if self.config.issuer == claims::GOOGLE_ISSUERS.0 {
            Some(OfflineRequest::Google)
        } else if metadata.cloud_instance_name.is_some() {
            Some(OfflineRequest::Entra)
        } else {
            scopes.any(|scope| scope == OFFLINE_ACCESS).then_some(OfflineRequest::Standard)
        }
    }

    async fn discover(&self) -> Result<Metadata, Error> {
        let issuer = &self.config.issuer;
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let metadata: Metadata = self.fetch("metadata", self.client.get(url)).await?;

        if metadata.issuer != *issuer {
            let named: String = metadata.issuer.chars().take(256).collect();
            let section = self.config.section;
            return Err(failure(format_args!("issuer is {named:?}, unlike {section}.issuer")));
        }
        Ok(metadata)
    }

    fn token_request(
        &self,
        metadata: &Metadata,
        grant: &[(&str, &str)],
    ) -> Result<RequestBuilder, Error> {
        let Registration { client_id, client_secret, .. } = &self.config;
        let mut request = self.client.post(endpoint(&metadata.token_endpoint)?);
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.extend_pairs(grant);

        let methods = metadata.token_endpoint_auth_methods_supported.as_ref();
        let takes_basic =
            methods.is_none_or(|all| all.iter().any(|it| it == "client_secret_basic"));
        if client_secret.is_empty() {
            form.append_pair("client_id", client_id);
        } else if takes_basic {
            // RFC 6749 section 2.3.1 has both encoded as in a form first.
            request =
                request.basic_auth(form_encoded(client_id), Some(form_encoded(client_secret)));
        } else {
            form.append_pair("client_id", client_id).append_pair("client_secret", client_secret);
        }

        let request = request.header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        Ok(request.body(form.finish()))
    }

    /// The JSON answer of the provider's `part`.
    async fn fetch<T: DeserializeOwned>(
        &self,
        part: &str,
        request: RequestBuilder,
    ) -> Result<T, Error> {
        self.exchange(part, request, &[]).await
    }

    /// As [`Self::fetch`], for a request that presents a grant. The errors in `refusals` are about
    /// that grant, and no failure of the provider.
    async fn exchange<T: DeserializeOwned>(
        &self,
        part: &str,
        request: RequestBuilder,
        refusals: &[&str],
    ) -> Result<T, Error> {
        let Ok(_permit) = self.requests.try_acquire() else {
            metrics::counter!("stoa_oidc_requests_refused_total").increment(1);
            return Err(Error::Overloaded);
        };
        let unreachable = |error: reqwest::Error| {
            let error = platform_outbound::root_cause(error);
            // Finding: identityProviderFailing.
            tracing::warn!(error, part, "no answer of the identity provider");
            failure(format_args!("{part} cannot be reached"))
        };

        let request = request.header(header::ACCEPT, "application/json");
        let response = request.send().await.map_err(unreachable)?;
        let status = response.status();
        let body = platform_outbound::read_body(response, ANSWER_BYTES_MAX).await;
        let Some(body) = body.map_err(unreachable)? else {
            return Err(failure(format_args!("{part} sent more than {ANSWER_BYTES_MAX} bytes")));
        };

        if !status.is_success() {
            return Err(refusal(part, status.as_u16(), &body, refusals));
        }
        // The parser's message could quote a token.
        serde_json::from_slice(&body)
            .map_err(|_| failure(format_args!("{part} did not send the JSON of OpenID Connect")))
    }
}

/// The error of a sign-in that depends on groups which the provider has withheld.
#[must_use]
pub fn withheld_groups(groups_claim: &str) -> Error {
    let message = format!(
        "the identity provider left out the claim {groups_claim:?}, as Microsoft Entra ID does for \
         more than 200 groups: have it send only the groups that are assigned to the application",
    );
    NodeError::new(ErrorCode::ProviderFailed, message).into()
}

/// A URL that secrets may be sent to: one of HTTPS, or one that does not leave this machine.
#[must_use]
pub fn secure_url(text: &str) -> Option<Url> {
    let url = Url::parse(text).ok()?;
    let is_local = match url.host()? {
        Host::Domain(name) => name == "localhost",
        Host::Ipv4(address) => address.is_loopback(),
        Host::Ipv6(address) => address.is_loopback(),
    };
    let is_secure = url.scheme() == "https" || (url.scheme() == "http" && is_local);
    is_secure.then_some(url)
}

fn can_be_kept(refresh_token: &str) -> bool {
    (1..=REFRESH_TOKEN_BYTES_MAX).contains(&refresh_token.len())
}

fn endpoint(url: &str) -> Result<Url, Error> {
    secure_url(url).ok_or_else(|| failure("metadata names an endpoint that is not HTTPS"))
}

/// A tilde, which generated secrets often have, stays. It is then read rightly both by providers
/// that decode and by those that do not.
pub(crate) fn form_encoded(text: &str) -> String {
    let encoded: String = form_urlencoded::byte_serialize(text.as_bytes()).collect();
    encoded.replace("%7E", "~")
}

/// The error for an answer with an error code of RFC 6749 section 5.2, or without one.
fn refusal(part: &str, status: u16, body: &[u8], refusals: &[&str]) -> Error {
    let answer: Value = serde_json::from_slice(body).unwrap_or_default();
    match answer.get("error").and_then(Value::as_str) {
        Some(code) if status < 500 && refusals.contains(&code) => {
            let message = "the provider's code is wrong, used or too old";
            NodeError::new(ErrorCode::SignInRefused, message).into()
        }
        // Keycloak's word for a person without the role for offline tokens.
        Some("not_allowed") => failure(format_args!(
            "{part} answered {status} \"not_allowed\": give people the role offline_access there"
        )),
        Some(code) => failure(format_args!("{part} answered {status} {:?}", quoted(code))),
        None => failure(format_args!("{part} answered {status}")),
    }
}

fn failure(fault: impl fmt::Display) -> Error {
    let message = format!("the identity provider's {fault}");
    tracing::warn!("{message}");
    PROVIDER_FAILING.occurred("", format_args!("Sign-ins keep failing: {message}"));
    NodeError::new(ErrorCode::ProviderFailed, message).into()
}
