//! The setup link, which makes a cluster's first operator.
//!
//! Nothing is stored of a link, so that a package can print one before its node has ever run. It is
//! signed with an API key that could add operators anyway. It is no JWT, so no other route takes
//! it. That it works once is the log's rule: only a cluster that has never had an operator takes
//! it.

use std::time::Duration;

use axum::extract::State;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints},
};
use platform_auth::{
    KeyGrant, Keys, Token,
    secret::{Secret, Secrets},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::error::{ErrorCode, NodeError};
use state_cluster::operators::{self, Credential, OperatorCommand, Operators};

use crate::{
    AuditNote, Shared,
    accounts::{hash, stored_name},
    audit_log, session,
    sign_in::count_attempt,
};

/// How long a setup link works.
pub const SETUP_LINK_LIFETIME: Duration = Duration::from_hours(24);
/// Separates the links' signatures from all others of their key.
const PURPOSE: &str = "setup link";

const CHECK: Endpoint<Anonymous> = Endpoint::post(
    "/v1/console/setup/check",
    Anonymous::proof_in_handler("the secret of a setup link"),
    "Tells whether a setup link still works.",
)
.errors(&[ErrorCode::SignInRefused, ErrorCode::TokenExpired, ErrorCode::TokenForged]);
const SET_UP: Endpoint<Anonymous> = Endpoint::post(
    "/v1/console/setup",
    Anonymous::proof_in_handler("the secret of a setup link"),
    "Makes the cluster's first operator, an admin, and signs it in.",
)
.errors(&[
    ErrorCode::SignInRefused,
    ErrorCode::TokenExpired,
    ErrorCode::TokenForged,
    ErrorCode::PasswordWeak,
    ErrorCode::FieldLength,
]);

pub(crate) fn endpoints() -> Endpoints<Shared> {
    Endpoints::default().serve(CHECK, check).serve(SET_UP, set_up)
}

/// The secret of a link that is made at `now_s`, in seconds since 1970: the key, the expiry and
/// their signature. `None`: no key may sign `nodeAdmin`.
#[must_use]
pub fn setup_secret(keys: &Keys, now_s: u64) -> Option<String> {
    let admin = Token { other: [("nodeAdmin".to_owned(), true.into())].into(), ..Token::default() };
    let key = keys.signer_of(&admin)?;
    let expiry = (now_s + SETUP_LINK_LIFETIME.as_secs()).to_string();
    let signature = signing_secret(keys, &key)?.mac(PURPOSE, &[expiry.as_bytes()]);
    Some(format!("{}.{expiry}.{}", URL_SAFE_NO_PAD.encode(key), URL_SAFE_NO_PAD.encode(signature)))
}

async fn check(
    State(shared): State<Shared>,
    request: ApiRequest<Anonymous, ProtoJson<pb::SetupLink>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let link = request.required_body()?;
    count_attempt(&shared, &request.parts)?;
    check_link(&shared, &link.secret).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn set_up(
    State(shared): State<Shared>,
    request: ApiRequest<Anonymous, ProtoJson<pb::FirstOperator>>,
) -> Result<ProtoJson<pb::OperatorSession>, Error> {
    let typed = request.required_body()?;
    count_attempt(&shared, &request.parts)?;
    check_link(&shared, &typed.secret).await?;

    let name = stored_name(&typed.name);
    let password_hash = hash(&shared, typed.password).await?;
    let credential = Credential::Password(password_hash.clone());
    let command = OperatorCommand::AddFirst { name: name.clone(), password_hash };
    let operator = shared.api.submit::<Operators>(&command).await?;
    AuditNote::set_actor(&request.parts.extensions, audit_log::operator_actor(&operator));

    Ok(ProtoJson(session::begin(&shared, name, credential, None, &request.parts).await?))
}

async fn check_link(shared: &Shared, secret: &str) -> Result<(), Error> {
    // First, because a fresh link would not help then.
    shared.api.log.read(operators::check_never_had_one).await??;

    let refusal = |code, fault: &str| {
        let message = format!("the setup link {fault}: `stoa operator setup-link` prints another");
        Err(NodeError::new(code, message).into())
    };
    match signed_expiry_s(&shared.api.keys, secret) {
        None => refusal(ErrorCode::TokenForged, "is not whole, or not of this cluster's keys"),
        Some(expiry_s) if expiry_s <= shared.api.clock.now().as_secs() => {
            refusal(ErrorCode::TokenExpired, "has expired")
        }
        Some(_) => Ok(()),
    }
}

/// When a link expires, if one of the keys has signed that.
fn signed_expiry_s(keys: &Keys, secret: &str) -> Option<u64> {
    let (key, rest) = secret.split_once('.')?;
    let (expiry, signature) = rest.split_once('.')?;
    let key = String::from_utf8(URL_SAFE_NO_PAD.decode(key).ok()?).ok()?;
    let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;

    let secrets = Secrets { current: signing_secret(keys, &key)?, earlier: Vec::new() };
    expiry.parse().ok().filter(|_| secrets.verify(PURPOSE, &[expiry.as_bytes()], &signature))
}

fn signing_secret(keys: &Keys, key: &str) -> Option<Secret> {
    keys.require_grant(key, KeyGrant::NodeAdmin).ok()?;
    keys.secret(key).map(Secret::from)
}
