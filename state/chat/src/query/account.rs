//! Account queries.

use alloc::vec::Vec;

use proto::im::{
    Account, AccountState, Profile, Reject, UserId, account::DeviceInfo, reject::Part,
};

use super::Reader;
use crate::{
    actor, check,
    key::{self, Key, table},
    model::{
        Answer, QueryKind,
        limit::PAGE_MAX,
        query::{Access, ProfileView},
    },
    profile::{self, Relationship},
    session,
};

pub(super) fn answer(reader: &Reader<'_>, ask: &QueryKind) -> Result<Answer, Reject> {
    match ask {
        QueryKind::Account(user) => {
            reader.only(user)?;
            account(reader, user).map(Answer::Account)
        }
        QueryKind::Credential(user) => {
            reader.backend_only()?;
            let account = account(reader, user)?;
            let credential = reader.read(&key::credential(user));
            let credential = credential.ok_or_else(|| not_found(user))?;
            Ok(Answer::Credential(credential, account.state, account.epoch))
        }
        QueryKind::Access { user, session, epoch, issued_at_s } => {
            reader.backend_only()?;
            let account: Option<Account> = reader.read(&key::account(user));
            // A token with neither an epoch nor a date counts as older than every revocation.
            let is_revoked = epoch.is_none()
                && reader.read(&key::tokens_revoked(user)).is_some_and(|revoked_at| {
                    issued_at_s.is_none_or(|issued_at_s| issued_at_s < revoked_at.as_secs())
                });
            let good = account.as_ref().is_some_and(|account| {
                let holds = actor::check_access(account, *session, *epoch).is_ok();
                account.state == AccountState::Active && holds && !is_revoked
            });
            let state = account.as_ref().map(|account| account.state);
            let epoch = account.map_or(0, |account| account.epoch);
            Ok(Answer::Access(Access { state, epoch, good }))
        }
        QueryKind::Devices(user) => {
            reader.only(user)?;
            Ok(Answer::Devices(devices(reader, user)))
        }
        QueryKind::Accounts(page) => {
            reader.backend_only()?;
            let prefix = Key::of(table::ACCOUNT).bytes();
            let after = page.after.as_ref().map(UserId::as_str);
            Ok(Answer::Accounts(reader.page(&prefix, after, page.limit, |rest| rest.user())))
        }
        QueryKind::Counts(user) => {
            reader.only(user)?;
            Ok(Answer::Counts(reader.read(&key::account_counts(user)).unwrap_or_default()))
        }
        QueryKind::Profiles(users) => {
            check::within(Part::List, users.len(), PAGE_MAX)?;
            Ok(Answer::Profiles(users.iter().filter_map(|user| shown(reader, user)).collect()))
        }
        _ => Err(Reject::NotPermitted),
    }
}

fn not_found(user: &UserId) -> Reject {
    Reject::AccountNotFound { user: user.clone() }
}

fn account(reader: &Reader<'_>, user: &UserId) -> Result<Account, Reject> {
    reader.read(&key::account(user)).ok_or_else(|| not_found(user))
}

/// Logins without their secrets.
pub(super) fn devices(reader: &Reader<'_>, user: &UserId) -> Vec<DeviceInfo> {
    let info = |(device, row): (_, proto::im::Device)| DeviceInfo {
        device,
        session: row.session,
        platform: row.platform,
        name: row.name,
        since: row.since,
        refreshed_at: row.refreshed_at,
        expires_at: row.expires_at,
    };
    session::devices(reader.view, user).into_iter().map(info).collect()
}

/// A profile as the viewer may see it.
pub(super) fn shown(reader: &Reader<'_>, user: &UserId) -> Option<ProfileView> {
    let account: Account = reader.read(&key::account(user))?;
    let stored: Profile = reader.read(&key::profile(user)).unwrap_or_default();
    let closeness = match reader.viewer {
        None => Relationship::Owner,
        Some(viewer) if viewer == user => Relationship::Owner,
        // A friendship outlasts a block.
        Some(viewer) if reader.has_blocked(user, viewer) => Relationship::Stranger,
        Some(viewer) if reader.view.get(key::friend(user, viewer).bytes()).is_some() => {
            Relationship::Friend
        }
        Some(_) => Relationship::Stranger,
    };
    let profile = profile::shown_to(stored, closeness);
    Some(ProfileView { user: user.clone(), state: account.state, profile })
}
