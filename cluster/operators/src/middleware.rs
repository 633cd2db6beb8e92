//! The layer in front of all routes: it admits operators by their roles, and writes the audit log.

use axum::{
    extract::{Request, State},
    http::{HeaderValue, header, request::Parts},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use cluster_http::{
    Error, LowerRole, Maker, Provenance, client_address, handoff::Origin, rate_limit::network_of,
};
use platform_auth::{
    KeyGrant, Token, VideoGrant,
    lineage::{Lineage, OperatorSource},
};
use proto::error::{ErrorCode, NodeError};
use state_cluster::{audit_log::ActorKind, operators::Role};

use crate::{
    Shared,
    access::{self, Grants},
    audit_log::{self, Author, PendingEntry},
    session::{self, SignedIn},
};

/// How long the token that stands in for a session is valid. Handlers verify it when they begin,
/// some after they have read a body.
const STAND_IN_VALID_S: u64 = 60;

pub(crate) async fn handle(State(shared): State<Shared>, request: Request, next: Next) -> Response {
    let (mut parts, mut body) = request.into_parts();

    // The node that forwards a request has done all this.
    let is_forwarded = matches!(parts.extensions.get::<Origin>(), Some(Origin::Node));
    let Some(action) = access::action(&parts).filter(|_| !is_forwarded) else {
        return next.run(Request::from_parts(parts, body)).await;
    };

    let session = match session_token(&parts) {
        Some(token) => match session::find(&shared, token).await {
            Ok(session) => Some(session),
            Err(error) => return error.into_response(),
        },
        None => None,
    };

    let signed_in = session.as_ref().map(|(signed_in, _)| signed_in);
    let entry = match recorded_author(&shared, &parts, &action, signed_in) {
        Some(author) => Some(
            PendingEntry::begin(&shared.recorder, &mut parts, &mut body, &action, author).await,
        ),
        None => None,
    };

    let admitted = session.map(|(signed_in, rights_since_s)| {
        admit(&shared, &mut parts, &action, signed_in, rights_since_s)
    });
    let response = match admitted {
        Some(Err(error)) => error.into_response(),
        Some(Ok(())) | None => next.run(Request::from_parts(parts, body)).await,
    };

    if let Some(entry) = entry {
        entry.finish(&response);
    }
    response
}

/// A session's token is taken from the header only, which keeps it out of URLs and access logs.
fn session_token(parts: &Parts) -> Option<&str> {
    let (scheme, token) =
        parts.headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    let is_session =
        scheme.eq_ignore_ascii_case("bearer") && token.starts_with(session::TOKEN_PREFIX);
    is_session.then_some(token)
}

/// Who makes a request that belongs in the audit log.
fn recorded_author(
    shared: &Shared,
    parts: &Parts,
    action: &str,
    signed_in: Option<&SignedIn>,
) -> Option<Author> {
    if audit_log::is_sign_in(action) {
        let owner = network_of(client_address::address(&parts.extensions)).to_string();
        return Some(Author {
            actor: audit_log::anonymous_actor(String::new()),
            owner,
            user: None,
        });
    }
    let is_change = audit_log::is_change(action);
    if !is_change && !audit_log::is_private_read(action) {
        return None;
    }
    if let Some(SignedIn { operator, .. }) = signed_in {
        return Some(Author {
            actor: audit_log::operator_actor(operator),
            owner: operator.name.clone(),
            user: None,
        });
    }
    if audit_log::is_traffic(action) {
        return None;
    }

    // Back ends read for their users all day.
    let credentials = shared.api.authenticator.credentials(&parts.headers, parts.uri.query());
    let of_token = credentials.verify().ok().and_then(|caller| audit_log::token_author(&caller));
    let author = of_token.or_else(|| audit_log::user_author(action))?;
    (is_change || author.actor.kind == ActorKind::AdminToken).then_some(author)
}

/// Checks the role, and gives the request the token that its handler asks for.
fn admit(
    shared: &Shared,
    parts: &mut Parts,
    action: &str,
    signed_in: SignedIn,
    rights_since_s: u64,
) -> Result<(), Error> {
    let role = signed_in.operator.role;
    let (needed, grants) = access::needs_of(action);
    if role < needed {
        let message =
            format!("this needs the role {}, and yours is {}", needed.name(), role.name());
        return Err(NodeError::new(ErrorCode::RoleMissing, message).into());
    }

    if role < Role::Admin && access::acts_in_users_name(action, parts.uri.query()) {
        let message = "as: acting in a user's name needs the role admin";
        return Err(NodeError::new(ErrorCode::RoleMissing, message).into());
    }

    let expires_at_s = shared.api.clock.now().as_secs() + STAND_IN_VALID_S;
    let with = |grants| stand_in(&signed_in.operator.name, grants, rights_since_s, expires_at_s);
    let mut token = with(access::admin_grants(action));
    // The key decides whose library is shown, so all roles use the same.
    let key = shared.api.keys.signer_of(&token);
    if role < Role::Admin {
        token = with(grants);
        parts.extensions.insert(LowerRole);
    }
    // What the operator makes ends with the operator, and not with that key.
    let maker = Maker::Operator { name: signed_in.operator.name.clone(), since_s: rights_since_s };
    let token = shared.api.authenticator.vouch(token, &Provenance::default().with(maker));
    let token = shared.api.keys.sign(key.as_deref(), &token).map_err(|error| {
        let message = format!("operators need an API key that may sign every grant: {error}");
        NodeError::new(ErrorCode::KeyNotPermitted, message)
    })?;

    let bearer = HeaderValue::try_from(format!("Bearer {token}")).map_err(|_| Error::Internal)?;
    parts.headers.insert(header::AUTHORIZATION, bearer);
    parts.extensions.insert(signed_in);
    Ok(())
}

/// The token of one request. The identity gives each operator a rate limit of its own, and names it
/// in the log.
///
/// Its source is dated when the operator's present rights began, not by this node's clock. So it is
/// older than the next loss of rights and younger than the last, also within one second.
fn stand_in(name: &str, grants: Grants, rights_since_s: u64, expires_at_s: u64) -> Token {
    let has = |grant: KeyGrant| grants.contains(&grant).then_some(true);
    let video = VideoGrant {
        room_create: has(KeyGrant::RoomCreate),
        room_list: has(KeyGrant::RoomList),
        room_admin: has(KeyGrant::RoomAdmin),
        room_record: has(KeyGrant::RoomRecord),
        ..VideoGrant::default()
    };
    let mut token = Token {
        sub: name.to_owned(),
        exp: Some(expires_at_s),
        video: Some(video),
        ..Token::default()
    };

    // The name of a grant outside `video` is its claim, with the value after a colon.
    for grant in grants {
        if let Some((claim, right)) = grant.name().split_once(':') {
            token.other.insert(claim.to_owned(), right.into());
        } else if matches!(grant, KeyGrant::NodeAdmin | KeyGrant::ImAdmin) {
            token.other.insert(grant.name().to_owned(), true.into());
        }
    }

    if grants.contains(&KeyGrant::SipAdmin) {
        let sip = serde_json::json!({ "admin": true, "call": grants.contains(&KeyGrant::SipCall) });
        token.other.insert("sip".to_owned(), sip);
    }

    // The invite links that the operator makes inherit this.
    let operator = Some(OperatorSource { name: name.to_owned(), since_s: rights_since_s });
    token.with_lineage(&Lineage { operator, ..Lineage::default() })
}
