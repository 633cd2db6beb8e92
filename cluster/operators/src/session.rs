//! Sessions: their tokens, their beginning, and their look-up.

use aws_lc_rs::digest::{SHA256, digest};
use axum::http::request::Parts;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use cluster_http::Error;
use platform_http::protojson::pb;
use proto::{error::ErrorCode, time::LogTime};
use state_cluster::operators::{
    self, Credential, Operator, OperatorCommand, ProviderClaims, Role, SessionDigest, SignIn,
};

use crate::{AuditNote, Shared, accounts, audit_log, oidc::allowed_role};

/// What the tokens of sessions begin with. The operator's name, a dot and the secret follow.
pub(crate) const TOKEN_PREFIX: &str = "stoa_op_";

/// A valid session. The middleware adds it to the extensions of its requests.
#[derive(Clone)]
pub(crate) struct SignedIn {
    pub(crate) operator: Operator,
    pub(crate) digest: SessionDigest,
}

impl SignedIn {
    /// The session without its token.
    pub(crate) fn to_wire(&self, now: LogTime) -> pb::OperatorSession {
        let session = self.operator.session(&self.digest, now);
        pb::OperatorSession {
            token: String::new(),
            operator: Some(accounts::to_wire(&self.operator, now)),
            expires_at: session.map_or(0, |session| session.expires_at.0),
        }
    }
}

/// Begins a session for somebody whose credential was checked; `vouched` is what a provider says.
pub(crate) async fn begin(
    shared: &Shared,
    name: String,
    credential: Credential,
    vouched: Option<(Role, ProviderClaims)>,
    request: &Parts,
) -> Result<pb::OperatorSession, Error> {
    let secret = random_secret();
    let digest = sha256(&secret);
    let (role, claims) = vouched.unzip();
    let sign_in = SignIn { name, credential, role, digest, lifetime: shared.session_lifetime };
    let command = match claims {
        Some(claims) => OperatorCommand::SignInAtProvider(sign_in, claims),
        None => OperatorCommand::SignIn(sign_in),
    };
    let operator = accounts::submit_addition(shared, &command).await?;
    AuditNote::set_actor(&request.extensions, audit_log::operator_actor(&operator));

    let token = format!("{TOKEN_PREFIX}{}.{secret}", URL_SAFE_NO_PAD.encode(&operator.name));
    let session = SignedIn { operator, digest }.to_wire(shared.api.log.log_time());
    Ok(pb::OperatorSession { token, ..session })
}

/// The session of a token, and the second from which its operator's rights are unbroken.
pub(crate) async fn find(shared: &Shared, token: &str) -> Result<(SignedIn, u64), Error> {
    let (name, digest) = parse(token).ok_or(ErrorCode::OperatorSessionEnded)?;
    let log = &shared.api.log;

    // Another node may just have begun or ended it. Without a majority the node goes by what it
    // knows: nothing can have been changed, or this node can change nothing, and the console is
    // needed most then.
    log.try_catch_up().await;

    // Before the row: a loss of rights between the two then ends the session, and goes not unseen.
    let rights_since_s = log.state().operators.rights_since_s(&name);
    let rights_since_s = rights_since_s.ok_or(ErrorCode::OperatorSessionEnded)?;

    let config = shared.oidc.get();
    let read = log.read(move |rows| {
        let operator = operators::find(rows, &name);
        operator.filter(|operator| allowed_role(&config, rows, operator) >= Some(operator.role))
    });
    let operator = read.await?;

    let operator = operator.filter(|operator| operator.session(&digest, log.log_time()).is_some());
    let operator = operator.ok_or(ErrorCode::OperatorSessionEnded)?;
    Ok((SignedIn { operator, digest }, rights_since_s))
}

fn parse(token: &str) -> Option<(String, SessionDigest)> {
    let (name, secret) = token.strip_prefix(TOKEN_PREFIX)?.split_once('.')?;
    let name = String::from_utf8(URL_SAFE_NO_PAD.decode(name).ok()?).ok()?;
    (name.len() <= operators::NAME_BYTES_MAX).then(|| (name, sha256(secret)))
}

/// 256 random bits as text for URLs.
fn random_secret() -> String {
    URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>())
}

fn sha256(text: &str) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes.copy_from_slice(digest(&SHA256, text.as_bytes()).as_ref());
    bytes
}
