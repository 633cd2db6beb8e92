//! The phone numbers of accounts: one for each account, and one account for each.

use alloc::vec::Vec;

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, Reject, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{
    Digest, Dispatch, Origin,
    codes::{self, Proof, Purpose, Verified},
    messages,
    rows::{self, Number, table},
};
use crate::{ChatRows, oidc_bindings};

/// Most messages that are erased with an account: more than its limits admit while they are kept.
const ERASED_MAX: usize = 1_000;

/// By user.
const PHONES: Table<Phone> = table(Number::Phones);
/// By number.
const OWNERS: Table<UserId> = table(Number::Owners);

/// The number of an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Phone {
    pub number: Digest,
    /// Its last six digits.
    pub suffix: Digest,
    /// The number, sealed.
    pub sealed: Vec<u8>,
    /// When the account got it.
    pub since: LogTime,
}

/// A number that an account is to get.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewPhone {
    pub number: Digest,
    /// Its last six digits.
    pub suffix: Digest,
    /// The number, sealed.
    pub sealed: Vec<u8>,
    /// The fingerprint of the secret.
    pub secret: Digest,
}

/// A change of an account's number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Binding {
    /// The account.
    pub user: UserId,
    /// The new number.
    pub phone: NewPhone,
    /// Why the change is allowed.
    pub authority: Authority,
}

/// Why a change of an account's number is allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Authority {
    /// A back end asks for it.
    Backend,
    /// The user has codes.
    Codes {
        /// The one sent to the new number.
        new: Option<Proof>,
        /// The one sent to the present number.
        old: Option<Proof>,
    },
}

/// The number of an account.
#[must_use]
pub fn of_user(rows: &dyn View, user: &UserId) -> Option<Phone> {
    PHONES.get(rows, user.as_str().as_bytes())
}

/// The account of a number.
#[must_use]
pub fn owner(rows: &dyn View, number: Digest) -> Option<UserId> {
    OWNERS.get(rows, &number.0)
}

/// Under another secret every number would look new, and its owner would get a second account.
pub(super) fn check_secret(rows: &dyn View, secret: Digest) -> Result<(), NodeError> {
    let totals = rows::totals(rows);
    if totals.phones == 0 || totals.secret == secret {
        return Ok(());
    }
    let message = "sms.secret is not the one that the numbers of accounts are stored under";
    Err(NodeError::new(ErrorCode::SmsNotConfigured, message))
}

/// The fingerprint of the secret that the numbers of accounts are stored under, if there are any.
#[must_use]
pub fn stored_secret(rows: &dyn View) -> Option<Digest> {
    let totals = rows::totals(rows);
    (totals.phones > 0).then_some(totals.secret)
}

pub(super) fn bind(tx: &mut Transaction<'_>, binding: Binding) -> Result<(), NodeError> {
    let Binding { user, phone, authority } = binding;
    check_secret(tx, phone.secret)?;
    check_account(tx, &user)?;
    let present = of_user(tx, &user);
    if present.as_ref().is_some_and(|present| present.number == phone.number) {
        return Ok(());
    }
    let new = match authority {
        Authority::Backend => None,
        Authority::Codes { new, .. } => {
            oidc_bindings::check_unbound(tx, &user)?;
            Some(verify(tx, phone.number, Purpose::Bind, new)?)
        }
    };
    let old = verify_present(tx, present.as_ref(), &authority)?;
    // Only who has the phone learns that its number has an account.
    if owner(tx, phone.number).is_some() {
        return Err(ErrorCode::PhoneNumberTaken.into());
    }
    new.into_iter().chain(old).for_each(|code| code.consume(tx));
    remove(tx, &user);
    insert(tx, &user, phone);
    Ok(())
}

pub(super) fn unbind(
    tx: &mut Transaction<'_>,
    user: &UserId,
    authority: &Authority,
) -> Result<(), NodeError> {
    let present = of_user(tx, user);
    verify_present(tx, present.as_ref(), authority)?.into_iter().for_each(|code| code.consume(tx));
    remove(tx, user);
    Ok(())
}

/// Removes a deleted account's number, with its codes and the messages that Stoa sent to it. Limits
/// and an opt-out stay.
pub(super) fn forget_account(tx: &mut Transaction<'_>, user: &UserId) {
    let Some(phone) = remove(tx, user) else { return };
    codes::forget(tx, phone.number);
    for message in messages::page(tx, Some(phone.suffix), None, ERASED_MAX) {
        if message.to.number == phone.number && message.origin == Origin::Account {
            messages::remove(tx, &message);
        }
    }
}

/// Removes the messages to an erased person's number, those of back ends too.
pub(crate) fn erase_messages(tx: &mut Transaction<'_>, phone: &Phone) {
    for message in messages::page(tx, Some(phone.suffix), None, ERASED_MAX) {
        if message.to.number == phone.number {
            messages::remove(tx, &message);
        }
    }
}

/// Whether [`repeat`] reads this row of the later backup.
pub(super) fn shows_withdrawals(row: &[u8]) -> bool {
    row.starts_with(&PHONES.prefix())
        || row.starts_with(&rows::TOTALS.prefix())
        || state_machine::chat_table::is_account_row(row)
}

/// Gives the accounts that have a number the one that they have in a `later` backup, or none.
/// Returns how many have lost theirs. A deleted account comes back disabled, and keeps its number.
pub(super) fn repeat(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let number_of = |view: &dyn View, user: &UserId| of_user(view, user).map(|it| it.number);
    let mut users = OWNERS.list(tx, &[], usize::MAX);
    users.retain(|user| {
        ChatRows(later).account(user).is_some_and(|it| it.state != AccountState::Deleted)
            && number_of(later, user) != number_of(&*tx, user)
    });

    // All go first, since a number may have passed from one of these accounts to another.
    for user in &users {
        remove(tx, user);
    }
    let secret = rows::totals(later).secret;
    for user in &users {
        if let Some(Phone { number, suffix, sealed, .. }) = of_user(later, user)
            && owner(tx, number).is_none()
            && check_secret(tx, secret).is_ok()
        {
            insert(tx, user, NewPhone { number, suffix, sealed, secret });
        }
    }
    users.len()
}

pub(super) fn insert(tx: &mut Transaction<'_>, user: &UserId, phone: NewPhone) {
    let NewPhone { number, suffix, sealed, secret } = phone;
    PHONES.put(tx, user.as_str().as_bytes(), &Phone { number, suffix, sealed, since: tx.at });
    OWNERS.put(tx, &number.0, user);
    rows::update_totals(tx, |totals| (totals.phones, totals.secret) = (totals.phones + 1, secret));
    Dispatch::ensure(tx);
}

fn remove(tx: &mut Transaction<'_>, user: &UserId) -> Option<Phone> {
    let phone = of_user(tx, user)?;
    PHONES.remove(tx, user.as_str().as_bytes());
    OWNERS.remove(tx, &phone.number.0);
    rows::update_totals(tx, |totals| totals.phones = totals.phones.saturating_sub(1));
    Some(phone)
}

fn verify_present(
    tx: &mut Transaction<'_>,
    present: Option<&Phone>,
    authority: &Authority,
) -> Result<Option<Verified>, NodeError> {
    let (Some(present), Authority::Codes { old, .. }) = (present, authority) else {
        return Ok(None);
    };
    let message = "the code for the account's present number is missing, wrong, expired or used";
    let verified = verify(tx, present.number, Purpose::Confirm, *old);
    verified.map(Some).map_err(|error| NodeError::new(error.code, message))
}

fn verify(
    tx: &mut Transaction<'_>,
    number: Digest,
    purpose: Purpose,
    proof: Option<Proof>,
) -> Result<Verified, NodeError> {
    codes::verify(tx, number, purpose, proof.ok_or(ErrorCode::CodeWrong)?)
}

fn check_account(tx: &Transaction<'_>, user: &UserId) -> Result<(), NodeError> {
    match ChatRows(tx).account(user) {
        Some(account) if account.state != AccountState::Deleted => Ok(()),
        _ => Err(Reject::AccountNotFound { user: user.clone() }.into()),
    }
}
