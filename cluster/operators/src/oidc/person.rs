//! The name and the role that follow from a provider's claims.

use cluster_http::Error;
use platform_http::oidc::{Claims, Identity, Redeemed, names_address};
use state_cluster::operators::{Credential, ProviderClaims, Role};

use crate::config::OidcConfig;

/// The most bytes that are kept of the groups of one person which give no role today.
const OTHER_GROUPS_BYTES_MAX: usize = 8_192;

/// Somebody whom the provider has vouched for.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Person {
    pub(crate) name: String,
    pub(crate) credential: Credential,
    pub(crate) role: Option<Role>,
    /// What the role follows from, beside the subject.
    pub(crate) claims: ProviderClaims,
    /// Whether the provider says that there are groups, and does not name them.
    pub(crate) has_withheld_groups: bool,
    /// The highest role that depends on claims which the provider has left out.
    pub(super) undecided_role: Option<Role>,
    /// What the role was decided by, for somebody who is refused and has to tell an admin.
    pub(crate) grounds: String,
}

impl Person {
    /// The person who has signed in. `config` is that after the latest reload.
    pub(crate) fn redeemed(redeemed: Redeemed, config: &OidcConfig) -> Result<Self, Error> {
        let person = person(&redeemed.claims, config);
        match redeemed.user_info_failure {
            // A role that is too low would be stored, and end the person's other sessions.
            Some(error) if person.role < person.undecided_role => Err(error),
            Some(_) | None => Ok(person),
        }
    }
}

/// The person of verified claims.
pub(super) fn person(claims: &Claims, config: &OidcConfig) -> Person {
    let identity = Identity::read(claims, &config.groups_claim);
    let grounds = identity.grounds(&config.groups_claim);
    let Identity { subject, email, tells_verification, groups, user_name, .. } = identity;

    let by_untold_group = config.groups.highest(|_| groups.is_none());
    let by_untold_address = config.users.highest(|user| !tells_verification && names_address(user));
    let kept = ProviderClaims {
        email: email.map(str::to_owned),
        groups_claim: config.groups_claim.clone(),
        groups: kept_groups(groups.unwrap_or_default(), config),
    };

    // People can choose their user name, and must not pass for the owner of an address by it.
    let unverified = || user_name.unwrap_or(subject).replace('@', "_");
    let name = email.map_or_else(unverified, str::to_owned);
    Person {
        name: name.replace(char::is_whitespace, "_"),
        credential: Credential::Provider {
            issuer: config.issuer.clone(),
            subject: subject.to_owned(),
        },
        role: config.role_of(subject, &kept),
        claims: kept,
        has_withheld_groups: identity.has_withheld_groups,
        undecided_role: by_untold_group.max(by_untold_address),
        grounds,
    }
}

/// The groups that give a role, and of the others as many as fit: a later configuration may name
/// them.
fn kept_groups(mut groups: Vec<String>, config: &OidcConfig) -> Vec<String> {
    groups.sort_unstable();
    groups.dedup();

    let mut other_bytes = 0;
    groups.retain(|group| {
        if config.groups.highest(|listed| listed == group).is_some() {
            return true;
        }
        other_bytes += group.len();
        other_bytes <= OTHER_GROUPS_BYTES_MAX
    });
    groups
}
