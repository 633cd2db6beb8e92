//! What the cluster keeps of the configurations that its nodes have run with. Pure.
//!
//! Stored values are sealed under secrets of the configuration. The cluster keeps each such secret
//! under its master key, so those values still open after the secret has been changed or removed.
//! A kept secret only opens: it signs and verifies nothing.

use serde::{Deserialize, Serialize};
use state_machine::{State, api_key_table::SealedSetting};

use crate::vault::{MasterKey, Sealed};

/// A setting that outlasts its configuration. It is stored as JSON, so the names must stay.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeptSetting {
    /// The secret that a section has had.
    Secret(SealingSecret, String),
    /// An API key of the files.
    ApiKey {
        /// The key's name.
        name: String,
        /// The secret that it has had.
        secret: String,
    },
    /// The name of a key that was the only one to operate the cluster. It keeps that right when
    /// other keys are added.
    OnlyOperatingKey(String),
}

/// A secret of the configuration that seals stored values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SealingSecret {
    /// `chat.secret`.
    Chat,
    /// `library.secret`.
    Library,
    /// `sms.secret`.
    Sms,
    /// `sip.secret`.
    Sip,
}

impl SealingSecret {
    /// Its key in the configuration.
    pub(crate) const fn key(self) -> &'static str {
        match self {
            Self::Chat => "chat.secret",
            Self::Library => "library.secret",
            Self::Sms => "sms.secret",
            Self::Sip => "sip.secret",
        }
    }
}

impl std::fmt::Debug for KeptSetting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("KeptSetting(..)")
    }
}

impl KeptSetting {
    /// The setting as a row. `None`: the system has no randomness.
    pub(crate) fn seal(&self, master: &MasterKey) -> Option<SealedSetting> {
        let json = serde_json::to_string(self).ok()?;
        let sealed = master.seal(Sealed::Setting, &json).ok()?;
        Some(SealedSetting { fingerprint: master.fingerprint_of(&json), sealed })
    }
}

/// The settings that the cluster stores, the oldest first. A locked node opens none.
pub(crate) fn stored(state: &State, master: Option<&MasterKey>) -> Vec<KeptSetting> {
    let open = |row: &SealedSetting| {
        serde_json::from_str(&master?.open(Sealed::Setting, &row.sealed)?).ok()
    };
    state.api_keys.settings().iter().filter_map(open).collect()
}

/// The secrets that a section has had, in the order of `settings`.
pub(crate) fn secrets_of(
    settings: &[KeptSetting],
    section: SealingSecret,
) -> impl Iterator<Item = &String> {
    settings.iter().filter_map(move |setting| match setting {
        KeptSetting::Secret(own, secret) if *own == section => Some(secret),
        KeptSetting::Secret(..) | KeptSetting::ApiKey { .. } | KeptSetting::OnlyOperatingKey(_) => {
            None
        }
    })
}

/// The names and secrets that keys of the files have had. Those of an application's revoked keys
/// are left out, because what they have sealed has ended with them.
pub(crate) fn api_secrets(settings: &[KeptSetting], state: &State) -> Vec<(String, String)> {
    let has_ended = |name: &str| {
        let stored = state.api_keys.get(name);
        stored.is_some_and(|key| key.secrets.is_none() && key.application.is_some())
    };
    let pair = |setting: &KeptSetting| match setting {
        KeptSetting::ApiKey { name, secret } => {
            (!has_ended(name)).then(|| (name.clone(), secret.clone()))
        }
        KeptSetting::Secret(..) | KeptSetting::OnlyOperatingKey(_) => None,
    };
    settings.iter().filter_map(pair).collect()
}
