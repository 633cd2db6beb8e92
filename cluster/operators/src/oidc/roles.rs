//! Holds the roles of those who have signed in at the provider against today's configuration.

use std::time::Duration;

use cluster_http::Error;
use proto::{error::ErrorCode, store::View};
use state_cluster::operators::{
    self, Credential, Operator, OperatorCommand, Operators, ProviderClaims, Role,
};

use crate::{Shared, config::OidcConfig};

/// The pause between attempts while the cluster has no majority.
const RETRY_AFTER: Duration = Duration::from_secs(2);

/// The role that the configuration still allows an operator.
pub(crate) fn allowed_role(
    config: &OidcConfig,
    rows: &dyn View,
    operator: &Operator,
) -> Option<Role> {
    let Credential::Provider { issuer, subject } = &operator.credential else {
        return Some(operator.role);
    };
    if *issuer != config.issuer {
        return None;
    }
    if let Some(claims) = operators::provider_claims(rows, &operator.name) {
        return config.role_of(subject, &claims);
    }

    // An old row has no claims. A name with an @ was a verified address, and any group may have
    // given the role.
    let email = Some(operator.name.clone()).filter(|name| name.contains('@'));
    let claims = ProviderClaims { email, ..ProviderClaims::default() };
    config.role_of(subject, &claims).max(config.groups.highest(|_| true))
}

/// Demotes all whose role the configuration does not give, which also ends what they have derived.
/// Their sessions do not wait for it: each request is held against the configuration.
pub(crate) async fn demote_outdated(shared: Shared) {
    while let Err(error) = try_demote_outdated(&shared).await {
        tracing::debug!(%error, "the roles of the identity provider are not checked yet");
        tokio::time::sleep(RETRY_AFTER).await;
    }
}

async fn try_demote_outdated(shared: &Shared) -> Result<(), Error> {
    let log = &shared.api.log;
    if outdated(shared).await?.is_empty() {
        return Ok(());
    }

    // Somebody may have signed in again since the rows that this node has.
    log.linearizable().await?;
    // One node that lacks the section must not end what the others' operators have made.
    if shared.provider.is_none() && !log.is_single_node() {
        return Ok(());
    }
    for (operator, role) in outdated(shared).await? {
        if demote(shared, operator.credential, role).await? {
            let role = role.map_or("none", Role::name);
            tracing::info!(operator = operator.name, role, "operators.oidc gives a lower role");
        }
    }
    Ok(())
}

/// The operators who have more than they may, each with the role that it may have.
async fn outdated(shared: &Shared) -> Result<Vec<(Operator, Option<Role>)>, Error> {
    let config = shared.oidc.get();
    let read = shared.api.log.read(move |rows| {
        let with_roles = operators::all(rows).into_iter().filter_map(|operator| {
            let role = allowed_role(&config, rows, &operator);
            let has_anything = operator.role > Role::Viewer || !operator.sessions.is_empty();
            (has_anything && role < Some(operator.role)).then_some((operator, role))
        });
        with_roles.collect::<Vec<_>>()
    });
    Ok(read.await?)
}

/// Ends the sessions of the operator with this credential, and leaves it at most this role. Returns
/// whether that changed anything.
pub(crate) async fn demote(
    shared: &Shared,
    credential: Credential,
    role: Option<Role>,
) -> Result<bool, Error> {
    // Without a session the lowest role opens nothing, and the next sign-in sets the role.
    let command = OperatorCommand::Demote(credential, role.unwrap_or(Role::Viewer));
    match shared.api.submit::<Operators>(&command).await {
        Ok(_) => Ok(true),
        Err(error) if error.code() == ErrorCode::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}
