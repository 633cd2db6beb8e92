//! Accounts, profiles, logins and friends.

use alloc::{
    borrow::ToOwned as _,
    string::{String, ToString as _},
};

use proto::im::{
    Device, DeviceId, UserId,
    account::{
        Account, AccountState, Allowed, ContactRules, CustomField, FriendRule, Platform, Profile,
        Visibility,
    },
};
use proto_chat as pb;

use super::unless_zero;
use crate::model::relation::{Friend, FriendGroups, FriendRequest};

/// An account.
#[must_use]
pub fn account(user: &str, account: &Account) -> pb::Account {
    let state = match account.state {
        AccountState::Active => pb::AccountState::Active,
        AccountState::Disabled => pb::AccountState::Disabled,
        AccountState::Deleted => pb::AccountState::Deleted,
    };
    pb::Account {
        user: user.to_owned(),
        state: state.into(),
        created_at: account.created_at.0,
        rules: Some(rules(account.rules)),
        listed: false,
    }
}

fn rules(rules: ContactRules) -> pb::ContactRules {
    let allowed = |allowed| match allowed {
        Allowed::Anyone => pb::Allowed::Anyone,
        Allowed::Friends => pb::Allowed::Friends,
        Allowed::Nobody => pb::Allowed::Nobody,
    };
    let friends = match rules.friends {
        FriendRule::Approval => pb::FriendRule::Approval,
        FriendRule::Anyone => pb::FriendRule::Anyone,
        FriendRule::Nobody => pb::FriendRule::Nobody,
    };
    pb::ContactRules {
        friends: unless_zero(friends.into()),
        messages: unless_zero(allowed(rules.messages).into()),
        invitations: unless_zero(allowed(rules.invitations).into()),
    }
}

/// A profile, with all fields that it is given.
#[must_use]
pub fn profile(user: &str, profile: &Profile) -> pb::Profile {
    let field = |field: &CustomField| {
        let visibility = match field.visibility {
            Visibility::Public => pb::Visibility::Public,
            Visibility::Friends => pb::Visibility::Friends,
            Visibility::Private => pb::Visibility::Private,
        };
        pb::CustomField {
            value: unless_zero(field.value.clone()),
            visibility: unless_zero(visibility.into()),
        }
    };
    pb::Profile {
        user: user.to_owned(),
        name: profile.name.clone(),
        avatar: profile.avatar.clone(),
        about: profile.about.clone(),
        gender: profile.gender.into(),
        birthday: profile.birthday,
        custom: profile.custom.iter().map(|(key, value)| (key.clone(), field(value))).collect(),
        version: profile.version,
    }
}

/// A login, without its secrets.
pub(crate) fn device(id: &DeviceId, device: &Device) -> pb::Device {
    pb::Device {
        id: id.to_string(),
        session: device.session.to_string(),
        platform: platform(device.platform).into(),
        name: device.name.clone(),
        since: device.since.0,
        refreshed_at: device.refreshed_at.0,
        expires_at: device.expires_at.0,
    }
}

const fn platform(platform: Platform) -> pb::Platform {
    match platform {
        Platform::Web => pb::Platform::Web,
        Platform::Ios => pb::Platform::Ios,
        Platform::Android => pb::Platform::Android,
        Platform::Windows => pb::Platform::Windows,
        Platform::Mac => pb::Platform::Mac,
        Platform::Linux => pb::Platform::Linux,
        Platform::Other => pb::Platform::Other,
    }
}

/// A friend. Its row may still name friend groups that are no longer among `groups`.
pub(crate) fn friend(user: &UserId, friend: &Friend, groups: &FriendGroups) -> pb::Friend {
    let numbers = friend.groups.iter().filter(|number| groups.names.contains_key(number));
    pb::Friend {
        user: user.to_string(),
        remark: friend.remark.clone(),
        groups: numbers.map(|number| u32::from(*number)).collect(),
        since: friend.since.0,
        source: friend.source.clone(),
    }
}

pub(crate) fn friend_request(user: &UserId, request: &FriendRequest) -> pb::FriendRequestInfo {
    pb::FriendRequestInfo {
        user: user.to_string(),
        message: request.message.clone(),
        source: request.source.clone(),
        remark: request.remark.clone(),
        at: request.at.0,
        expires_at: request.expires_at.0,
    }
}

pub(crate) fn friend_groups(groups: &FriendGroups) -> pb::FriendGroups {
    let one = |(number, name): (&u16, &String)| pb::FriendGroup {
        number: (*number).into(),
        name: name.clone(),
    };
    pb::FriendGroups { groups: groups.names.iter().map(one).collect() }
}
