//! The endpoints of an operator's own session: `/v1/console`.

use std::net::IpAddr;

use axum::{extract::State, http::request::Parts};
use cluster_http::{
    Error, client_address,
    endpoint::{Anonymous, ApiCaller, ApiRequest, Endpoint, Endpoints, Right, Unread},
    rate_limit::network_of,
};
use cluster_log::Freshness;
use platform_http::{
    oidc::{Provider, Purpose, Ticket},
    protojson::{ProtoJson, pb},
};
use proto::error::{ErrorCode, NodeError};
use state_cluster::operators::{
    self, Credential, NAME_BYTES_MAX, Operator, OperatorCommand, Operators,
};
use tokio::time::Instant;

use crate::{
    AuditNote, Shared,
    accounts::{hash, stored_name},
    audit_log,
    oidc::{self, Person},
    session::{self, SignedIn},
};

/// A session is a write, and the console is needed most when nothing can be written.
const NO_QUORUM: &str = "signing in needs a quorum, which this node does not reach: paste a token from `stoa token --identity NAME --grants nodes` instead";
/// Wrong passwords a minute for one name from one network.
const FAILURES_PER_NAME_AND_NETWORK_MAX: u32 = 5;
/// Wrong passwords a minute for one name. It is higher, so that one network cannot lock an operator
/// out.
const FAILURES_PER_NAME_MAX: u32 = 30;
/// Requests a minute from one network that cost a hash, or a request to the provider.
const ATTEMPTS_PER_NETWORK_MAX: u32 = 60;

const SESSION: &str = "/v1/console/session";

/// For these routes the middleware gives `nodeAdmin` to a session of any role. Handlers call
/// [`own_session`], which refuses the other tokens that have it.
const OWN_SESSION: Right<ApiCaller> =
    Right::<ApiCaller>::new("an operator's token", |caller, _| caller.require_node_admin())
        .and_in_handler("a session behind it");

const METHODS: Endpoint<Anonymous> =
    Endpoint::get("/v1/console/sign-in", Anonymous::PUBLIC, "Tells how operators can sign in.");
const SIGN_IN: Endpoint<Anonymous> = Endpoint::post(
    SESSION,
    Anonymous::proof_in_handler("the operator's password"),
    "Signs an operator in by password.",
)
.errors(&[ErrorCode::PasswordWrong, ErrorCode::SignInRefused, ErrorCode::NameTooLong]);
const OIDC_START: Endpoint<Anonymous> = Endpoint::post(
    "/v1/console/oidc/start",
    Anonymous::PUBLIC,
    "Starts an operator's sign-in at the identity provider.",
)
.errors(&[ErrorCode::UnsupportedRequest, ErrorCode::ProviderFailed]);
const OIDC_FINISH: Endpoint<Anonymous> = Endpoint::post(
    "/v1/console/oidc/finish",
    Anonymous::proof_in_handler("the ticket, and the provider's code"),
    "Signs in an operator who is back from the identity provider. Any node takes it.",
)
.errors(&[ErrorCode::UnsupportedRequest, ErrorCode::SignInRefused, ErrorCode::ProviderFailed]);
const SHOW: Endpoint<ApiCaller> =
    Endpoint::get(SESSION, OWN_SESSION, "Returns the operator of a session.");
const SIGN_OUT: Endpoint<ApiCaller> = Endpoint::delete(SESSION, OWN_SESSION, "Ends a session.");
const SET_PASSWORD: Endpoint<ApiCaller> = Endpoint::put(
    "/v1/console/password",
    OWN_SESSION,
    "Changes an operator's own password, and ends its other sessions.",
)
.errors(&[ErrorCode::PasswordWrong, ErrorCode::PasswordWeak, ErrorCode::OperatorSessionEnded]);

pub(crate) fn endpoints() -> Endpoints<Shared> {
    Endpoints::default()
        .serve(METHODS, methods)
        .serve(SIGN_IN, sign_in)
        .serve(OIDC_START, start_oidc)
        .serve(OIDC_FINISH, finish_oidc)
        .serve(SHOW, show)
        .serve(SIGN_OUT, sign_out)
        .serve(SET_PASSWORD, set_password)
}

async fn methods(
    State(shared): State<Shared>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<ProtoJson<pb::OperatorSignInMethods>, Error> {
    let network = network_of(request.address());
    shared.attempts.minute(Instant::now(), format!("page {network}"), ATTEMPTS_PER_NETWORK_MAX)?;

    let password = shared.api.log.read(operators::has_any_password).await?;
    let provider = shared.provider.as_ref().map(Provider::label).unwrap_or_default();
    let had_operator = shared.api.log.read(operators::check_never_had_one).await?.is_err();
    Ok(ProtoJson(pb::OperatorSignInMethods { password, provider, had_operator }))
}

async fn sign_in(
    State(shared): State<Shared>,
    request: ApiRequest<Anonymous, ProtoJson<pb::OperatorSignIn>>,
) -> Result<ProtoJson<pb::OperatorSession>, Error> {
    let typed = request.required_body()?;
    let network = count_attempt(&shared, &request.parts)?;
    let name = stored_name(&typed.name);
    if name.len() > NAME_BYTES_MAX {
        return Err(Error::NameTooLong { what: "name", limit: NAME_BYTES_MAX });
    }

    if shared.api.log.try_catch_up().await == Freshness::NoLeader {
        return Err(
            NodeError { message: NO_QUORUM.to_owned(), ..ErrorCode::NoLeader.into() }.into()
        );
    }
    let wanted = name.clone();
    let known = shared.api.log.read(move |rows| operators::find(rows, &wanted)).await?;
    // An unknown name stays out of the audit log: it may be a password in the wrong field.
    if known.is_some() {
        AuditNote::set_actor(&request.parts.extensions, audit_log::anonymous_actor(name.clone()));
    }

    let hash = check_password(&shared, network, &name, known, typed.password).await?;
    let session =
        session::begin(&shared, name, Credential::Password(hash), None, &request.parts).await?;
    Ok(ProtoJson(session))
}

async fn start_oidc(
    State(shared): State<Shared>,
    request: ApiRequest<Anonymous, ProtoJson<pb::OidcStart>>,
) -> Result<ProtoJson<pb::OidcStarted>, Error> {
    let start = request.required_body()?;
    count_attempt(&shared, &request.parts)?;

    let (ticket, secret) = Ticket::issue(Purpose::Operator, &start.redirect_url)?;
    let url = provider(&shared)?.authorization_url(&ticket).await?;
    Ok(ProtoJson(pb::OidcStarted { url: url.into(), ticket: secret }))
}

async fn finish_oidc(
    State(shared): State<Shared>,
    request: ApiRequest<Anonymous, ProtoJson<pb::OidcFinish>>,
) -> Result<ProtoJson<pb::OperatorSession>, Error> {
    let finish = request.required_body()?;
    count_attempt(&shared, &request.parts)?;

    let ticket =
        Ticket::presented(Purpose::Operator, &finish.ticket, &finish.redirect_url, &finish.state)?;
    let now_s = shared.api.clock.now().as_secs();
    let config = shared.oidc.get();
    let redeemed = provider(&shared)?.redeem(&ticket, &finish.code, now_s).await?;
    let person = Person::redeemed(redeemed, &config)?;
    let name = stored_name(&person.name);
    AuditNote::set_actor(&request.parts.extensions, audit_log::anonymous_actor(name.clone()));

    if person.has_withheld_groups && config.groups.highest(|_| true) > person.role {
        check_needs_no_groups(&shared, &person).await?;
    }
    let Some(role) = person.role else {
        // A role that the provider has taken away must not live on in earlier sessions.
        oidc::demote(&shared, person.credential, None).await?;
        let message = format!("{name} has no role in this console: {}", person.grounds);
        return Err(NodeError::new(ErrorCode::SignInRefused, message).into());
    };
    let vouched = Some((role, person.claims));
    Ok(ProtoJson(session::begin(&shared, name, person.credential, vouched, &request.parts).await?))
}

/// Fails the sign-in of somebody whose groups are unknown, unless `users` gives them a role that is
/// no lower than the one they have. They keep that role and their sessions.
async fn check_needs_no_groups(shared: &Shared, person: &Person) -> Result<(), Error> {
    let all = shared.api.log.read(operators::all).await?;
    let known = all.iter().find(|operator| operator.credential == person.credential);
    if person.role.is_some() && person.role >= known.map(|operator| operator.role) {
        return Ok(());
    }
    Err(platform_http::oidc::withheld_groups(&person.claims.groups_claim))
}

async fn show(
    State(shared): State<Shared>,
    request: ApiRequest<ApiCaller, Unread>,
) -> Result<ProtoJson<pb::OperatorSession>, Error> {
    Ok(ProtoJson(own_session(&request.parts)?.to_wire(shared.api.log.log_time())))
}

async fn sign_out(
    State(shared): State<Shared>,
    request: ApiRequest<ApiCaller, Unread>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let SignedIn { operator, digest } = own_session(&request.parts)?;
    shared.api.submit::<Operators>(&OperatorCommand::SignOut(operator.name, digest)).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn set_password(
    State(shared): State<Shared>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::OperatorPassword>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let typed = request.body()?;
    let SignedIn { operator, digest } = own_session(&request.parts)?;
    let name = operator.name.clone();
    let network = count_attempt(&shared, &request.parts)?;
    check_password(&shared, network, &name, Some(operator), typed.old_password).await?;

    let password_hash = hash(&shared, typed.password).await?;
    let command = OperatorCommand::SetOwnPassword { name, digest, password_hash };
    shared.api.submit::<Operators>(&command).await?;
    Ok(ProtoJson(pb::Done {}))
}

fn own_session(parts: &Parts) -> Result<SignedIn, Error> {
    let signed_in = parts.extensions.get::<SignedIn>().cloned();
    signed_in.ok_or(Error::GrantMissing("an operator's session"))
}

fn provider(shared: &Shared) -> Result<&Provider, Error> {
    shared.provider.as_ref().ok_or(Error::Unsupported("operators.oidc is not configured"))
}

/// Counts a request against its client's network, which it returns.
pub(crate) fn count_attempt(shared: &Shared, parts: &Parts) -> Result<IpAddr, Error> {
    let network = network_of(client_address::address(&parts.extensions));
    let bucket = format!("network {network}");
    shared.attempts.minute(Instant::now(), bucket, ATTEMPTS_PER_NETWORK_MAX)?;
    Ok(network)
}

/// Checks a password, and returns its hash. An unknown name takes as long, and is limited alike.
async fn check_password(
    shared: &Shared,
    network: IpAddr,
    name: &str,
    operator: Option<Operator>,
    password: String,
) -> Result<String, Error> {
    let hash = operator.and_then(|operator| match operator.credential {
        Credential::Password(hash) => Some(hash),
        Credential::Provider { .. } => None,
    });
    let verify = async {
        let _place = shared.hasher.place_for(network).await?;
        shared.hasher.verify(password, hash.clone()).await
    };

    let is_wrong: fn(&Error) -> bool = |error| *error == Error::PasswordWrong;
    let attempts = &shared.attempts;
    let of_name =
        attempts.count_failure(format!("name {name}"), FAILURES_PER_NAME_MAX, is_wrong, verify);
    let pair = format!("pair {network} {name}");
    attempts.count_failure(pair, FAILURES_PER_NAME_AND_NETWORK_MAX, is_wrong, of_name).await?;

    hash.ok_or(Error::PasswordWrong)
}
