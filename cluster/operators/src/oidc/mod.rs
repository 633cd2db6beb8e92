//! The roles of those who sign in at the identity provider. `platform-http` has the protocol.
//!
//! Codemap: `person` the name and role that claims give; `roles` what a changed configuration takes
//! away.

mod person;
mod roles;
#[cfg(test)]
mod tests;

pub(crate) use self::{
    person::Person,
    roles::{allowed_role, demote, demote_outdated},
};
