//! When the provider is asked again about a person, and with which refresh token.
//!
//! An account has one token, that of its latest login. The provider's refusal may be about the
//! person, so all logins of the account run out.

use alloc::vec::Vec;
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
    level::Rule,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{OidcBindings, change, of_user};
use crate::{ChatRows, model::command::AccountAction};

/// How long the provider's word holds.
pub const RECHECK_EVERY: Duration = Duration::from_hours(1);
/// How long a node has for a recheck, and so the pause after one that got no answer.
pub const RECHECK_RETRY_AFTER: Duration = Duration::from_mins(5);

/// By user.
const RECHECKS: Table<Recheck> = Table::of::<OidcBindings>(2);
/// By time and user.
const DEADLINES: Table<(LogTime, UserId)> = Table::of::<OidcBindings>(3);
/// One row: the number of rechecks that have no token.
const TOKENLESS: Table<u32> = Table::of::<OidcBindings>(4);
/// By user: when the provider last vouched for the person.
const CONFIRMATIONS: Table<LogTime> = Table::of::<OidcBindings>(5);

/// The next question to the provider about an account's person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recheck {
    /// The provider's refresh token, sealed. `None` if there is none to ask with.
    pub sealed_token: Option<Vec<u8>>,
    /// The time of the login that began it, which tells it from a later one.
    pub since: LogTime,
    due_at: LogTime,
}

/// A step in the life of a [`Recheck`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecheckStep {
    /// A login has brought this token, or none.
    Begin { sealed_token: Option<Vec<u8>> },
    /// A node is about to ask. It is rejected unless the recheck is due, so that two nodes never
    /// present one token: a provider that rotates them would take that for theft.
    Claim,
    /// The logins go on, and the next question is asked with this token.
    Renew { since: LogTime, sealed_token: Option<Vec<u8>> },
    /// The provider has refused the token, or vouched too long ago: all logins run out.
    Refuse { since: LogTime },
    /// The logins have ended in another way.
    Forget { since: LogTime },
    /// As [`Self::Renew`], but the provider has left open whether the person is still admitted.
    RenewUnconfirmed { since: LogTime, sealed_token: Vec<u8> },
}

/// At most `limit` accounts whose recheck is due.
#[must_use]
pub fn due(rows: &dyn View, now: LogTime, limit: usize) -> Vec<UserId> {
    DEADLINES.due(rows, now, limit).into_iter().map(|(_, user)| user).collect()
}

/// The recheck of an account.
#[must_use]
pub fn of_account(rows: &dyn View, user: &UserId) -> Option<Recheck> {
    RECHECKS.get(rows, user.as_str().as_bytes())
}

/// When the provider last vouched for an account's person. A recheck from before
/// [`Rule::OidcConfirmations`] counts from its first question under that rule.
#[must_use]
pub fn confirmed_at(rows: &dyn View, user: &UserId) -> Option<LogTime> {
    CONFIRMATIONS.get(rows, user.as_str().as_bytes())
}

/// The number of accounts about which the provider cannot be asked.
#[must_use]
pub fn tokenless(rows: &dyn View) -> u32 {
    TOKENLESS.get(rows, &[]).unwrap_or(0)
}

pub(super) fn apply(
    tx: &mut Transaction<'_>,
    user: &UserId,
    step: RecheckStep,
) -> Result<(), NodeError> {
    let stored = of_account(tx, user);
    let due_at = tx.at + RECHECK_EVERY;
    let is_confirmation = matches!(
        step,
        RecheckStep::Begin { .. } | RecheckStep::Renew { sealed_token: Some(_), .. }
    );
    let next = match (step, stored) {
        (RecheckStep::Begin { sealed_token }, _) if of_user(tx, user).is_some() => {
            Some(Recheck { sealed_token, since: tx.at, due_at })
        }
        (RecheckStep::Claim, Some(stored)) if stored.due_at <= tx.at => {
            Some(Recheck { due_at: tx.at + RECHECK_RETRY_AFTER, ..stored })
        }
        (RecheckStep::Renew { since, sealed_token }, Some(stored)) if stored.since == since => {
            Some(Recheck { sealed_token, since, due_at })
        }
        (RecheckStep::RenewUnconfirmed { since, sealed_token }, Some(stored))
            if stored.since == since =>
        {
            Some(Recheck { sealed_token: Some(sealed_token), since, due_at })
        }
        (RecheckStep::Refuse { since }, Some(stored)) if stored.since == since => {
            expire_logins(tx, user)?;
            None
        }
        (RecheckStep::Forget { since }, Some(stored)) if stored.since == since => None,
        // Another node, a newer login or the account's deletion has come first.
        _ => return Err(ErrorCode::SessionEnded.into()),
    };
    set(tx, user, next.as_ref());

    if next.is_some()
        && tx.level.has(Rule::OidcConfirmations)
        && (is_confirmation || confirmed_at(tx, user).is_none())
    {
        let now = tx.at;
        CONFIRMATIONS.put(tx, user.as_str().as_bytes(), &now);
    }
    Ok(())
}

/// Lets the logins run out now, as after `session_h`. Revoking them would end the account's
/// meetings, and providers also refuse tokens of people in good standing: old or spent ones.
fn expire_logins(tx: &mut Transaction<'_>, user: &UserId) -> Result<(), NodeError> {
    for (device, login) in ChatRows(tx).logins(user) {
        if login.expires_at > tx.at {
            let action = AccountAction::Refresh {
                device,
                session: login.session,
                presented: login.refresh,
                next: login.refresh,
                expires_at: tx.at,
            };
            change(tx, user, action)?;
        }
    }
    Ok(())
}

/// Replaces or removes the recheck of an account.
pub(super) fn set(tx: &mut Transaction<'_>, user: &UserId, next: Option<&Recheck>) {
    let key = user.as_str().as_bytes();
    let deadline_key = |recheck: &Recheck| [&recheck.due_at.0.to_be_bytes(), key].concat();

    if let Some(former) = of_account(tx, user) {
        RECHECKS.remove(tx, key);
        DEADLINES.remove(tx, &deadline_key(&former));
        if former.sealed_token.is_none() {
            TOKENLESS.add(tx, &[], -1);
        }
    }
    if next.is_none() && confirmed_at(tx, user).is_some() {
        CONFIRMATIONS.remove(tx, key);
    }
    if let Some(next) = next {
        RECHECKS.put(tx, key, next);
        DEADLINES.put(tx, &deadline_key(next), &(next.due_at, user.clone()));
        if next.sealed_token.is_none() {
            TOKENLESS.add(tx, &[], 1);
        }
    }
}
