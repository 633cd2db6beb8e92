//! The people who operate the cluster, with their roles and sessions.
//!
//! An operator's sessions are part of its row, so whatever removes or changes the operator ends
//! them in the same write. Rows hold digests of sessions and hashes of passwords, never a secret.

mod rights;
#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    level::{Level, Rule},
    store::View,
};
use serde::{Deserialize, Serialize};
pub use state_machine::operator_table::{
    Credential, OPERATORS_MAX, Operator, Role, Session, SessionDigest, all, find,
};
use state_machine::{
    Domain, Growth, Table, Transaction, check_length, operator_table, operator_table::OPERATORS,
};

/// Most sessions of one operator. A further one ends the oldest.
pub const SESSIONS_MAX: usize = 16;
/// The longest name, which is that of an e-mail address (RFC 5321 section 4.5.3.1.3).
pub const NAME_BYTES_MAX: usize = 254;

/// By name. An operator who last signed in before level 5 has none.
const PROVIDER_CLAIMS: Table<ProviderClaims> = Table::of::<Operators>(2);
/// One row without a key, from the first removal of an operator on.
const HAS_REMOVED: Table<bool> = Table::of::<Operators>(3);

/// What an administrator changes; `None` leaves a field as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub role: Option<Role>,
    /// Whether the operator is kept from signing in.
    pub is_disabled: Option<bool>,
    /// The hash of a new password.
    pub password_hash: Option<String>,
}

impl Change {
    /// Whether an admin is none after it, or cannot sign in.
    #[must_use]
    pub fn ends_admin_rights(&self) -> bool {
        self.is_disabled == Some(true) || self.role.is_some_and(|role| role < Role::Admin)
    }
}

/// A sign-in whose credential a node has checked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignIn {
    /// The operator. One whom a provider has vouched for before keeps its first name.
    pub name: String,
    /// What was checked. A password that was changed meanwhile is refused.
    pub credential: Credential,
    /// The role that a provider gives. With it, an unknown operator is added.
    pub role: Option<Role>,
    /// The new session.
    pub digest: SessionDigest,
    /// How long it lasts.
    pub lifetime: Duration,
}

/// What an identity provider said of an operator at its latest sign-in. With the subject, it tells
/// the role that a changed configuration gives.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderClaims {
    /// The verified e-mail address.
    pub email: Option<String>,
    /// The name of the claim that `groups` were read from.
    pub groups_claim: String,
    /// The person's groups.
    pub groups: Vec<String>,
}

/// A command about operators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperatorCommand {
    /// Adds an operator who signs in by password.
    Add {
        name: String,
        role: Role,
        /// The hash of its password.
        password_hash: String,
    },
    /// Changes an operator. Any difference ends its sessions.
    Change(String, Change),
    /// Removes an operator.
    Remove(String),
    /// Begins a session.
    SignIn(SignIn),
    /// Ends a session.
    SignOut(String, SessionDigest),
    /// Ends all sessions of the operator with this credential. It is rejected if there are none.
    SignOutEverywhere(Credential),
    /// Changes an operator's password from one of its sessions, and ends the others.
    SetOwnPassword {
        /// The operator.
        name: String,
        /// The session that stays.
        digest: SessionDigest,
        /// The hash of the new password.
        password_hash: String,
    },
    /// Begins a session, and keeps what the provider has said.
    SignInAtProvider(SignIn, ProviderClaims),
    /// Lowers the operator with this credential to at most this role, and ends its sessions. It is
    /// rejected if that changes nothing.
    Demote(Credential, Role),
    /// Adds an admin who signs in by password. It is rejected if there has ever been an operator.
    AddFirst {
        name: String,
        /// The hash of its password.
        password_hash: String,
    },
    /// As [`Self::Change`], but it is rejected if no admin would be left.
    ChangeKeepingAdmin(String, Change),
    /// As [`Self::Remove`], but it is rejected if no admin would be left.
    RemoveKeepingAdmin(String),
}

/// An operator was removed, disabled or demoted, which ends the invite links that it has made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RightsLost;

/// The domain of operators.
pub struct Operators;

impl Domain for Operators {
    const TAG: u8 = operator_table::TAG;
    const TRACE_NAME: &'static str = "state::operators::Operators";
    type Command = OperatorCommand;
    /// The operator after the command, or before its removal.
    type Output = Operator;
    type Reject = NodeError;
    type Event = RightsLost;

    fn level(command: &OperatorCommand) -> Level {
        match command {
            OperatorCommand::ChangeKeepingAdmin(..) | OperatorCommand::RemoveKeepingAdmin(_) => {
                Rule::LastAdminStays.level()
            }
            _ => Level::FLOOR,
        }
    }

    fn apply(tx: &mut Transaction<'_>, command: OperatorCommand) -> Result<Operator, NodeError> {
        let operator = match command {
            OperatorCommand::Add { name, role, password_hash } => {
                new_operator(tx, name, role, Credential::Password(password_hash))?
            }
            OperatorCommand::Change(name, change) => changed(existing(tx, &name)?, change)?,
            OperatorCommand::Remove(name) => {
                let operator = existing(tx, &name)?;
                remove(tx, &operator);
                return Ok(operator);
            }
            OperatorCommand::SignIn(sign_in) => signed_in(tx, sign_in)?,
            OperatorCommand::SignOut(name, digest) => {
                let mut operator = existing(tx, &name)?;
                operator.sessions.retain(|session| session.digest != digest);
                operator
            }
            OperatorCommand::SignOutEverywhere(credential) => {
                let operator = with_credential(tx, &credential);
                let operator = operator.filter(|operator| !operator.sessions.is_empty());
                Operator { sessions: Vec::new(), ..operator.ok_or(ErrorCode::NotFound)? }
            }
            OperatorCommand::SetOwnPassword { name, digest, password_hash } => {
                let operator = existing(tx, &name)?;
                let own = operator.session(&digest, tx.at).copied();
                let own = own.ok_or(ErrorCode::OperatorSessionEnded)?;

                let change = Change { password_hash: Some(password_hash), ..Change::default() };
                Operator { sessions: [own].into(), ..changed(operator, change)? }
            }
            OperatorCommand::SignInAtProvider(sign_in, claims) => {
                let operator = signed_in(tx, sign_in)?;
                PROVIDER_CLAIMS.put(tx, operator.name.as_bytes(), &claims);
                operator
            }
            OperatorCommand::Demote(credential, role) => {
                let operator = with_credential(tx, &credential)
                    .filter(|operator| operator.role > role || !operator.sessions.is_empty())
                    .ok_or(ErrorCode::NotFound)?;
                Operator { role: operator.role.min(role), sessions: Vec::new(), ..operator }
            }
            OperatorCommand::AddFirst { name, password_hash } => {
                check_never_had_one(tx)?;
                new_operator(tx, name, Role::Admin, Credential::Password(password_hash))?
            }
            OperatorCommand::ChangeKeepingAdmin(name, change) => {
                if change.ends_admin_rights() {
                    check_is_not_last_admin(tx, &name)?;
                }
                changed(existing(tx, &name)?, change)?
            }
            OperatorCommand::RemoveKeepingAdmin(name) => {
                check_is_not_last_admin(tx, &name)?;
                return Self::apply(tx, OperatorCommand::Remove(name));
            }
        };

        save(tx, &operator);
        Ok(operator)
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        key.starts_with(&OPERATORS.prefix()) || key.starts_with(&operator_table::LOSSES.prefix())
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        all(tx).iter().filter_map(|operator| rights::repeat_losses(tx, operator, later)).collect()
    }
}

impl Growth for OperatorCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// What the identity provider last said of the operator of this name.
#[must_use]
pub fn provider_claims(rows: &dyn View, name: &str) -> Option<ProviderClaims> {
    PROVIDER_CLAIMS.get(rows, name.as_bytes())
}

/// Whether any operator signs in by password.
#[must_use]
pub fn has_any_password(rows: &dyn View) -> bool {
    all(rows).iter().any(|operator| matches!(operator.credential, Credential::Password(_)))
}

/// Checks that the cluster has no operator, and has removed none since [`Rule::SetupLink`].
///
/// # Errors
/// It has, or has had one.
pub fn check_never_had_one(rows: &dyn View) -> Result<(), NodeError> {
    if OPERATORS.list(rows, &[], 1).is_empty() && HAS_REMOVED.get(rows, &[]).is_none() {
        return Ok(());
    }
    let message = "the first operator has been made already: sign in, or run `stoa operator add`";
    Err(NodeError::new(ErrorCode::SignInRefused, message))
}

/// Checks that the operator of this name is not the only admin who can sign in.
///
/// # Errors
/// It is.
pub fn check_is_not_last_admin(rows: &dyn View, name: &str) -> Result<(), NodeError> {
    let mut admins = all(rows);
    admins.retain(|operator| operator.role == Role::Admin && !operator.is_disabled);
    if !matches!(admins.as_slice(), [only] if only.name == name) {
        return Ok(());
    }
    let message = format!("{name} is the last admin who can sign in; add another admin first");
    Err(NodeError::new(ErrorCode::PreconditionFailed, message))
}

fn save(tx: &mut Transaction<'_>, operator: &Operator) {
    let has_lost_rights = find(tx, &operator.name).is_some_and(|before| {
        operator.role < before.role || (operator.is_disabled && !before.is_disabled)
    });
    if has_lost_rights {
        rights::note_loss(tx, operator);
    }
    OPERATORS.put(tx, operator.name.as_bytes(), operator);
    operator_table::refresh(tx, &operator.name);
}

fn remove(tx: &mut Transaction<'_>, operator: &Operator) {
    rights::note_loss(tx, operator);
    if provider_claims(tx, &operator.name).is_some() {
        PROVIDER_CLAIMS.remove(tx, operator.name.as_bytes());
    }
    if tx.level.has(Rule::SetupLink) {
        HAS_REMOVED.put(tx, &[], &true);
    }
    OPERATORS.remove(tx, operator.name.as_bytes());
    operator_table::refresh(tx, &operator.name);
}

fn with_credential(rows: &dyn View, credential: &Credential) -> Option<Operator> {
    all(rows).into_iter().find(|operator| operator.credential == *credential)
}

fn existing(rows: &dyn View, name: &str) -> Result<Operator, NodeError> {
    find(rows, name).ok_or_else(|| NodeError::new(ErrorCode::NotFound, "there is no such operator"))
}

fn new_operator(
    tx: &Transaction<'_>,
    name: String,
    role: Role,
    credential: Credential,
) -> Result<Operator, NodeError> {
    check_name(&name)?;
    if find(tx, &name).is_some() {
        let message = format!("another operator has the name {name}");
        return Err(NodeError::new(ErrorCode::OperatorExists, message));
    }
    if all(tx).len() >= OPERATORS_MAX {
        let message = format!("there are {OPERATORS_MAX} operators");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    Ok(Operator {
        name,
        role,
        credential,
        is_disabled: false,
        created_at: tx.at,
        signed_in_at: None,
        sessions: Vec::new(),
    })
}

fn check_name(name: &str) -> Result<(), NodeError> {
    check_length("name", name, 1, NAME_BYTES_MAX)?;

    // Clients would take a name of dots in a path for a folder.
    let is_dots = name.bytes().all(|byte| byte == b'.');
    if is_dots || name.chars().any(|letter| letter.is_control() || letter.is_whitespace()) {
        let message = "name: it may have no spaces or control characters, and not only dots";
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    }
    Ok(())
}

fn changed(before: Operator, change: Change) -> Result<Operator, NodeError> {
    let is_of_provider = matches!(before.credential, Credential::Provider { .. });
    if is_of_provider && (change.role.is_some() || change.password_hash.is_some()) {
        let message = "role, password: those of this operator come from the identity provider";
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    }

    let mut after = before.clone();
    after.role = change.role.unwrap_or(before.role);
    after.is_disabled = change.is_disabled.unwrap_or(before.is_disabled);
    if let Some(hash) = change.password_hash {
        after.credential = Credential::Password(hash);
    }

    if after != before {
        after.sessions.clear();
    }
    Ok(after)
}

fn signed_in(tx: &Transaction<'_>, sign_in: SignIn) -> Result<Operator, NodeError> {
    let SignIn { name, credential, role, digest, lifetime } = sign_in;
    let known = match &credential {
        Credential::Password(_) => find(tx, &name).filter(|known| known.credential == credential),
        // Not by name: people can change theirs at the provider, and would shed a disablement.
        Credential::Provider { .. } => with_credential(tx, &credential),
    };
    let mut operator = match (known, role) {
        (Some(known), _) => known,
        (None, Some(role)) => new_operator(tx, name, role, credential)?,
        (None, None) => return Err(ErrorCode::PasswordWrong.into()),
    };
    if operator.is_disabled {
        return Err(NodeError::new(ErrorCode::SignInRefused, "the operator is disabled"));
    }

    if let Some(role) = role.filter(|role| *role != operator.role) {
        operator.role = role;
        operator.sessions.clear();
    }

    operator.sessions.retain(|session| tx.at < session.expires_at && session.digest != digest);
    if operator.sessions.len() >= SESSIONS_MAX {
        operator.sessions.remove(0);
    }
    operator.sessions.push(Session { digest, expires_at: tx.at + lifetime });
    operator.signed_in_at = Some(tx.at);
    Ok(operator)
}
