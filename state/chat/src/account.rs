//! Account lifecycle: creation, disabling and deletion.

use alloc::vec::Vec;

use proto::{
    im::{
        Account, AccountState, Credential, Reject, UserId,
        account::{CREDENTIAL_BYTES_MAX, ContactRules, NewAccount, Profile},
        id::ClientKey,
        reject::Part,
    },
    level::Rule,
};

use crate::{
    actor::{VerifiedActor, existing},
    check,
    expiry::{self, ExpiryTask},
    key, listing,
    model::{
        ChatEvent, ChatReply, Entity,
        command::{AccountAction, Keep},
        event::{ImportResult, SessionEnd},
        limit::IMPORT_MAX,
    },
    profile, session,
    tx::Tx,
};

/// Applies an action to an account.
pub(crate) fn act(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    user: &UserId,
    action: &AccountAction,
) -> Result<ChatReply, Reject> {
    actor.only(user)?;
    if !actor.backend {
        listing::check_own_action(tx, user, action)?;
    }
    match action {
        AccountAction::Create { key, credential, profile, rules } => {
            actor.backend_only()?;
            let made = create(tx, user, *key, (credential, profile, *rules))?;
            debug_assert!(made || tx.account(user).is_some_and(|account| account.key == *key));
            Ok(ChatReply::Done)
        }
        AccountAction::SetState { state } => {
            actor.backend_only()?;
            set_state(tx, user, *state)
        }
        AccountAction::Delete => delete(tx, user),
        AccountAction::SetCredential { credential, keep_only } => {
            actor.backend_only()?;
            set_credential(tx, user, credential, *keep_only)
        }
        AccountAction::SetRules { rules } => set_rules(tx, user, *rules),
        AccountAction::UpdateProfile(change) => profile::update(tx, user, change),
        AccountAction::ChangeRules(change) => {
            let rules = change.applied_to(existing(tx, user)?.rules);
            set_rules(tx, user, rules)
        }
        AccountAction::UpdateProfileKeeping { change, kept } => {
            let present = tx.read(&key::profile(user)).unwrap_or_default();
            profile::update(tx, user, &change.completed(kept, &present))
        }
        AccountAction::Login(login) => {
            actor.backend_only()?;
            session::login(tx, user, login)
        }
        AccountAction::Refresh { device, session, presented, next, expires_at } => {
            actor.backend_only()?;
            let change = session::Refresh {
                session: *session,
                presented: *presented,
                next: *next,
                expires_at: *expires_at,
            };
            session::refresh(tx, user, device, &change)
        }
        AccountAction::Logout { session } => session::logout(tx, user, *session),
        AccountAction::RevokeAll => {
            let mut account = existing(tx, user)?;
            revoke(tx, user, &mut account, Keep::Nothing, SessionEnd::Revoked);
            tx.put(key::account(user), &account);
            Ok(ChatReply::Done)
        }
    }
}

/// Makes several accounts.
pub(crate) fn import(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    accounts: &[NewAccount],
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    check::within(Part::List, accounts.len(), IMPORT_MAX)?;
    let make = |new: &NewAccount| {
        // The id of a deleted account is refused below.
        let exists = |known: Account| {
            known.state != AccountState::Deleted || !tx.level.has(Rule::ImportRefusesUsedIds)
        };
        if tx.account(&new.user).is_some_and(exists) {
            return ImportResult::Exists;
        }
        let what = (&new.credential, &new.profile, new.rules);
        match create(tx, &new.user, ClientKey::default(), what) {
            Ok(_) => ImportResult::Created,
            Err(reject) => ImportResult::Refused(reject),
        }
    };
    Ok(ChatReply::Imported(accounts.iter().map(make).collect::<Vec<_>>()))
}

/// Makes an account; `false` if the same request made it before.
fn create(
    tx: &mut Tx<'_>,
    user: &UserId,
    key: ClientKey,
    (credential, first, rules): (&Credential, &Profile, ContactRules),
) -> Result<bool, Reject> {
    if let Some(account) = tx.account(user) {
        let same = account.key == key && account.state != AccountState::Deleted;
        return if same { Ok(false) } else { Err(Reject::AccountExists { user: user.clone() }) };
    }
    check_credential(credential)?;
    profile::check(first)?;
    let account = Account { created_at: tx.at, key, rules, ..Account::default() };
    tx.put(key::account(user), &account);
    tx.put(key::credential(user), credential);
    tx.put(key::profile(user), &Profile { version: 1, ..first.clone() });
    tx.changed(user, Entity::Account);
    tx.changed(user, Entity::Profile);
    Ok(true)
}

fn check_credential(credential: &Credential) -> Result<(), Reject> {
    match credential {
        Credential::Password(hash) => {
            check::filled(Part::Credential, hash.len(), CREDENTIAL_BYTES_MAX)
        }
        Credential::External => Ok(()),
    }
}

fn set_state(tx: &mut Tx<'_>, user: &UserId, state: AccountState) -> Result<ChatReply, Reject> {
    let mut account = existing(tx, user)?;
    if state == AccountState::Deleted {
        return Err(Reject::NotPermitted);
    }
    if account.state == state {
        return Ok(ChatReply::Done);
    }
    account.state = state;
    if state == AccountState::Disabled {
        revoke(tx, user, &mut account, Keep::Nothing, SessionEnd::Disabled);
    } else {
        emit_state(tx, user, &account);
    }
    tx.put(key::account(user), &account);
    tx.changed(user, Entity::Account);
    Ok(ChatReply::Done)
}

/// The account ends at once; what others hold about it is removed by housekeeping.
fn delete(tx: &mut Tx<'_>, user: &UserId) -> Result<ChatReply, Reject> {
    let mut account = existing(tx, user)?;
    account.state = AccountState::Deleted;
    revoke(tx, user, &mut account, Keep::Nothing, SessionEnd::Deleted);
    tx.put(key::account(user), &account);
    tx.remove(key::credential(user));
    tx.remove(key::profile(user));
    if tx.level.has(Rule::RosterImport) {
        tx.remove(key::listed_name(user));
    }
    profile::record_change(tx, user);
    expiry::schedule(tx, tx.at, &ExpiryTask::ForgetAccount(user.clone()));
    Ok(ChatReply::Done)
}

fn set_credential(
    tx: &mut Tx<'_>,
    user: &UserId,
    credential: &Credential,
    keep_only: Option<Keep>,
) -> Result<ChatReply, Reject> {
    let mut account = existing(tx, user)?;
    check_credential(credential)?;
    tx.put(key::credential(user), credential);
    if let Some(keep) = keep_only {
        revoke(tx, user, &mut account, keep, SessionEnd::Revoked);
        tx.put(key::account(user), &account);
    }
    Ok(ChatReply::Done)
}

fn set_rules(tx: &mut Tx<'_>, user: &UserId, rules: ContactRules) -> Result<ChatReply, Reject> {
    let account = existing(tx, user)?;
    if account.rules != rules {
        tx.put(key::account(user), &Account { rules, ..account });
        tx.changed(user, Entity::Account);
    }
    Ok(ChatReply::Done)
}

/// Voids all tokens and ends logins. The caller writes the account.
fn revoke(tx: &mut Tx<'_>, user: &UserId, account: &mut Account, keep: Keep, why: SessionEnd) {
    account.epoch = account.epoch.wrapping_add(1);
    // Back ends sign tokens without an epoch; those are judged by their issue time.
    if tx.level.has(Rule::SignedTokensEnd) {
        let now = tx.at;
        match account.state {
            AccountState::Active | AccountState::Disabled => {
                tx.put(key::tokens_revoked(user), &now);
            }
            AccountState::Deleted => tx.remove(key::tokens_revoked(user)),
        }
    }
    emit_state(tx, user, account);
    session::end_all(tx, user, account, keep, why);
}

fn emit_state(tx: &mut Tx<'_>, user: &UserId, account: &Account) {
    let (state, epoch) = (account.state, account.epoch);
    tx.emit(ChatEvent::AccountChanged { user: user.clone(), state, epoch });
}
