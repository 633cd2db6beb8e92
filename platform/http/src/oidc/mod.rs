//! Sign-in at an OpenID provider: the authorization code flow (OpenID Connect Core 1.0 section 3.1)
//! with PKCE (RFC 7636).
//!
//! Nodes keep nothing between the start and the end of a sign-in. The browser keeps one secret, its
//! ticket, from which any node derives state, nonce and code verifier again. The provider's
//! metadata and keys are fetched for each sign-in, which is rare, so they are never stale.
//!
//! Codemap: `provider` the requests; `ticket` what binds their answers to one sign-in; `claims`
//! what is believed of them. What a person may do is for the caller to decide.

mod claims;
mod provider;
#[cfg(test)]
mod tests;
mod ticket;

pub use self::{
    claims::{Claims, Expected, Identity, names_address, names_person, verify_id_token},
    provider::{
        CurrentClaims, FreshTokens, Provider, Redeemed, Refreshed, Registration, secure_url,
        withheld_groups,
    },
    ticket::{Purpose, Ticket},
};
