//! The accounts of people who log in at an OpenID provider: one for each issuer and subject.
//!
//! A binding is made only together with its account, so nobody comes by an existing account through
//! a name or an address at the provider. It ends with the account.

pub mod rechecks;
#[cfg(test)]
mod tests;

use alloc::{boxed::Box, string::String, vec::Vec};
use core::any::Any;

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, ClientKey, Credential, Profile, Reject, UserId, account::ContactRules},
    level::{Level, Rule},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, Table, Transaction, key};

use self::rechecks::RecheckStep;
use crate::{
    ChatRows,
    domain::{Chat, ChatChange},
    model::{
        Actor, ChatAction, ChatCommand, ChatEvent, ChatReply,
        command::{AccountAction, Login},
        limit::NAME_BYTES_MAX,
    },
};

/// By user.
const BINDINGS: Table<OidcBinding> = Table::of::<OidcBindings>(0);
/// By issuer and subject.
const OWNERS: Table<UserId> = Table::of::<OidcBindings>(1);

/// A person at a provider. Only both fields together name one for good (OpenID Connect Core 1.0
/// section 5.7).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OidcSubject {
    pub issuer: String,
    pub subject: String,
}

impl OidcSubject {
    fn key(&self) -> Vec<u8> {
        key(&[&self.issuer, &self.subject])
    }
}

/// Whom an account belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OidcBinding {
    pub person: OidcSubject,
    /// When the account was made.
    pub since: LogTime,
}

/// A command about bindings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OidcCommand {
    /// Logs in somebody whom the provider has vouched for. It is rejected with `AccountExists` if
    /// `user` neither is that person's account nor can become it.
    LogIn {
        person: OidcSubject,
        /// The account, which the login's refresh token names.
        user: UserId,
        login: Login,
        /// What a new account is made with.
        sign_up: Option<(ClientKey, Box<Profile>)>,
    },
    /// Changes when and how the provider is asked again about an account's person.
    Recheck { user: UserId, step: RecheckStep },
}

/// The domain of bindings.
pub struct OidcBindings;

impl Domain for OidcBindings {
    const TAG: u8 = 62;
    const TRACE_NAME: &'static str = "state::oidc_bindings::OidcBindings";
    type Command = OidcCommand;
    /// After a login, the epoch of the account's tokens; otherwise 0.
    type Output = u32;
    type Reject = NodeError;
    type Event = ();

    fn level(command: &OidcCommand) -> Level {
        match command {
            OidcCommand::Recheck { step: RecheckStep::RenewUnconfirmed { .. }, .. } => {
                Rule::OidcConfirmations.level()
            }
            _ => Level::FLOOR,
        }
    }

    fn apply(tx: &mut Transaction<'_>, command: OidcCommand) -> Result<u32, NodeError> {
        let (person, user, login, sign_up) = match command {
            OidcCommand::LogIn { person, user, login, sign_up } => (person, user, login, sign_up),
            OidcCommand::Recheck { user, step } => {
                return rechecks::apply(tx, &user, step).map(|()| 0);
            }
        };
        // Chat checks this only after the account would have been made.
        if login.name.len() > NAME_BYTES_MAX {
            return Err(ErrorCode::FieldLength.into());
        }

        match (owner(tx, &person), sign_up) {
            (Some(owner), _) if owner == user => {}
            (None, Some((key, profile))) if ChatRows(tx).account(&user).is_none() => {
                let credential = Credential::External;
                let rules = ContactRules::default();
                change(tx, &user, AccountAction::Create { key, credential, profile, rules })?;
                OWNERS.put(tx, &person.key(), &user);
                BINDINGS.put(tx, user.as_str().as_bytes(), &OidcBinding { person, since: tx.at });
            }
            _ => return Err(Reject::AccountExists { user }.into()),
        }

        match change(tx, &user, AccountAction::Login(Box::new(login)))? {
            ChatReply::LoggedIn { epoch, .. } => Ok(epoch),
            _ => Err(ErrorCode::Internal.into()),
        }
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        for event in &change.events {
            if let ChatEvent::AccountChanged { user, state: AccountState::Deleted, .. } = event
                && let Some(binding) = of_user(tx, user)
            {
                BINDINGS.remove(tx, user.as_str().as_bytes());
                OWNERS.remove(tx, &binding.person.key());
                rechecks::set(tx, user, None);
            }
        }
    }
}

impl Growth for OidcCommand {
    fn adds_data(&self) -> bool {
        matches!(self, Self::LogIn { sign_up: Some(_), .. })
    }
}

/// The binding of an account.
#[must_use]
pub fn of_user(rows: &dyn View, user: &UserId) -> Option<OidcBinding> {
    BINDINGS.get(rows, user.as_str().as_bytes())
}

/// The account of a person.
#[must_use]
pub fn owner(rows: &dyn View, person: &OidcSubject) -> Option<UserId> {
    OWNERS.get(rows, &person.key())
}

/// Checks that a user may add a password or a phone number. With either, somebody whom the provider
/// no longer admits could go on logging in.
///
/// # Errors
/// The account is bound to a provider.
pub fn check_unbound(rows: &dyn View, user: &UserId) -> Result<(), NodeError> {
    if of_user(rows, user).is_none() {
        return Ok(());
    }
    let message = "the account logs in at the identity provider, so only a back end can give it a \
                   password or a phone number";
    Err(NodeError::new(ErrorCode::ChatNotPermitted, message))
}

fn change(
    tx: &mut Transaction<'_>,
    user: &UserId,
    action: AccountAction,
) -> Result<ChatReply, Reject> {
    let action = ChatAction::Account { user: user.clone(), action };
    Chat::apply(tx, ChatCommand { actor: Actor::Backend { user: None }, action })
}
