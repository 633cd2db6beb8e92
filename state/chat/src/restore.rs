//! The rights that accounts have lost between an older backup and a later one.

use alloc::vec::Vec;

use proto::{
    im::{Account, AccountState, UserId, command::AccountAction},
    store::{Batch, Overlay, View},
};

use crate::{
    key::{self, Key, table},
    tx,
};

/// Whether a row is an account or its credential.
#[must_use]
pub fn is_account_row(key: &[u8]) -> bool {
    matches!(key, [proto::store::space::IM, table::ACCOUNT | table::CREDENTIAL, ..])
}

/// All accounts.
#[must_use]
pub fn accounts(rows: &dyn View) -> Vec<(UserId, Account)> {
    tx::rows(rows, &Key::of(table::ACCOUNT).bytes(), usize::MAX, |rest| rest.user())
}

/// The actions that take from a user in `rows` what their `account` in the `later` rows lacks. A
/// change of state comes first. A deleted account is only disabled, so that its data comes back.
#[must_use]
pub fn withdrawals(
    rows: &dyn View,
    later: &dyn View,
    user: &UserId,
    account: &Account,
) -> Vec<AccountAction> {
    let own = tx::read(rows, &key::account(user));
    let Some(own) = own.filter(|own| own.state != AccountState::Deleted) else { return Vec::new() };

    let mut actions = Vec::new();
    if own.state == AccountState::Active && account.state != AccountState::Active {
        actions.push(AccountAction::SetState { state: AccountState::Disabled });
    } else if own.epoch < account.epoch {
        actions.push(AccountAction::RevokeAll);
    } else {
        let ended = own.sessions.iter().filter(|session| !account.sessions.contains(session));
        actions.extend(ended.map(|session| AccountAction::Logout { session: *session }));
    }

    if let Some(credential) = tx::read(later, &key::credential(user))
        && tx::read(rows, &key::credential(user)).as_ref() != Some(&credential)
    {
        actions.push(AccountAction::SetCredential { credential, keep_only: None });
    }
    actions
}

/// Raises the epoch of an account to at least `epoch`, so that no revoked epoch comes again.
pub fn raise_epoch(rows: &dyn View, user: &UserId, epoch: u32, batch: &mut Batch) {
    let account = tx::read(&Overlay { base: rows, batch }, &key::account(user));
    if let Some(account) = account.filter(|account| account.epoch < epoch) {
        batch.put(key::account(user).into_bytes(), tx::encode(&Account { epoch, ..account }));
    }
}
