//! Account commands.

use alloc::{boxed::Box, collections::BTreeMap, string::String};

use proto::{
    im::{
        account::{
            AccountState, ContactRules, Credential, CustomField, Platform, Profile, RefreshHash,
        },
        id::{ClientKey, DeviceId, SessionId},
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::ContactRulesChange;

/// An action on an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccountAction {
    /// Makes it. With an equal key again: nothing more happens. Back end only (the endpoint decides
    /// about sign-up).
    Create {
        /// The request's key.
        key: ClientKey,
        credential: Credential,
        /// Its first profile.
        profile: Box<Profile>,
        rules: ContactRules,
    },
    /// Switches it on or off; off ends all its logins. Back end only; `Deleted` is not a state to
    /// set.
    SetState {
        /// The new state.
        state: AccountState,
    },
    /// Deletes it. Its relations and memberships are removed by housekeeping, its messages stay.
    Delete,
    /// Changes its credential. Back end only (the endpoint has checked the old one).
    SetCredential {
        /// The new one.
        credential: Credential,
        /// Ends all logins but this one, and voids tokens; `None` leaves them.
        keep_only: Option<Keep>,
    },
    /// Replaces the rules of who may reach it.
    SetRules {
        /// The new rules.
        rules: ContactRules,
    },
    /// Changes its profile. Fields that are `None` stay.
    UpdateProfile(Box<ProfileChange>),
    /// Logs a device in, once the endpoint has checked the credential. Back end only.
    Login(Box<Login>),
    /// Gives a device a new refresh token for the present one. Back end only (the endpoint has
    /// hashed both).
    Refresh {
        device: DeviceId,
        /// The login.
        session: SessionId,
        /// The hash of the token that was presented.
        presented: RefreshHash,
        /// The hash of the new one.
        next: RefreshHash,
        /// When the new one ends.
        expires_at: LogTime,
    },
    /// Ends one login.
    Logout {
        /// The login.
        session: SessionId,
    },
    /// Ends all logins and voids all tokens.
    RevokeAll,
    /// Changes some rules of who may reach it.
    ChangeRules(ContactRulesChange),
    /// `UpdateProfile` in which some custom fields are given only in part.
    UpdateProfileKeeping {
        change: Box<ProfileChange>,
        /// The part of each of those fields that stays as it is.
        kept: BTreeMap<String, FieldPart>,
    },
}

/// A part of a custom field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FieldPart {
    /// Its value.
    Value,
    /// Who may see it.
    Visibility,
}

/// What lives on when all other logins end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Keep {
    /// Nothing.
    Nothing,
    /// This login. Tokens are void nevertheless: it refreshes.
    Session(SessionId),
}

/// A device logs in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    pub device: DeviceId,
    /// The new login.
    pub session: SessionId,
    /// What it runs on.
    pub platform: Platform,
    /// What its owner calls it.
    pub name: String,
    /// The hash of its refresh token.
    pub refresh: RefreshHash,
    /// When that ends.
    pub expires_at: LogTime,
}

/// A change of a profile. Fields that are `None` stay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProfileChange {
    /// Display name.
    pub name: Option<String>,
    /// Avatar URL.
    pub avatar: Option<String>,
    /// A description.
    pub about: Option<String>,
    /// Gender, as the application numbers it.
    pub gender: Option<u8>,
    /// Birthday as `YYYYMMDD`.
    pub birthday: Option<u32>,
    /// Fields to set, or to remove (`None`).
    pub custom: BTreeMap<String, Option<CustomField>>,
}

impl ProfileChange {
    /// The same change, with the `kept` parts of its custom fields taken from the present profile.
    #[must_use]
    pub fn completed(&self, kept: &BTreeMap<String, FieldPart>, present: &Profile) -> Self {
        let mut change = self.clone();
        for (key, part) in kept {
            let Some(Some(field)) = change.custom.get_mut(key) else { continue };
            match (part, present.custom.get(key)) {
                (FieldPart::Value, Some(stored)) => field.value.clone_from(&stored.value),
                (FieldPart::Value, None) => drop(change.custom.remove(key)),
                (FieldPart::Visibility, Some(stored)) => field.visibility = stored.visibility,
                (FieldPart::Visibility, None) => {}
            }
        }
        change
    }
}
