//! The sections `[applications.NAME]`.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use platform_auth::{KeyGrant, KeyOwner, KeySettings};
use proto::{
    application::{Limit, NAME_BYTES_MAX},
    id::ApplicationName,
};
use serde::{Deserialize, Serialize};
use state_machine::{application_table::ApplicationTerms, applications::APPLICATIONS_MAX};

/// All sections, by name.
pub type ApplicationSections = BTreeMap<String, ApplicationConfig>;

/// A section `[applications.NAME]`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ApplicationConfig {
    /// The names of its API keys in the files. The first signs its webhooks and callbacks. Write
    /// `[]` if the cluster stores all its keys.
    keys: Option<Vec<String>>,
    /// The URLs that get the webhooks about its rooms, streams, library and limits.
    pub webhook_urls: Vec<String>,
    /// Whether anybody may create a chat account with its prefix and a password.
    sign_up: bool,
    /// The `SubAppId` by which a key outside the applications chooses its library in Tencent
    /// Cloud's API.
    sub_app_id: Option<u64>,
    /// Whether it takes over what has its prefix already. Without this, a new application is then
    /// refused.
    pub(crate) adopt: bool,
    /// What it may use. A limit that is not set does not apply, and 0 allows nothing.
    limits: ApplicationLimits,
}

/// A section `[applications.NAME.limits]`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
struct ApplicationLimits {
    /// The participants of all its rooms at once.
    participants: Option<u64>,
    /// Its pushed and pulled streams at once.
    streams: Option<u64>,
    /// Its egresses and mixes at once.
    egresses: Option<u64>,
    /// The bytes of its assets, recordings and chat files.
    stored_bytes: Option<u64>,
    /// The minutes of all its participants in a calendar month.
    participant_minutes_a_month: Option<u64>,
    /// The minutes of its telephone calls in a calendar month.
    telephone_minutes_a_month: Option<u64>,
    /// The minutes that its egresses mix in a calendar month.
    mixing_minutes_a_month: Option<u64>,
    /// The minutes that its library transcodes in a calendar month.
    transcoding_minutes_a_month: Option<u64>,
    /// The bytes to the viewers of its streams in a calendar month.
    viewer_bytes_a_month: Option<u64>,
    /// Its chat messages in a calendar month.
    messages_a_month: Option<u64>,
    /// The bytes played from its library in a calendar month.
    played_bytes_a_month: Option<u64>,
}

/// Why a section or a key is invalid.
#[derive(Debug, thiserror::Error)]
#[error("{setting}: {cause}")]
pub struct ConfigError {
    setting: String,
    cause: String,
}

impl ConfigError {
    pub(crate) fn of_application(name: &str, cause: String) -> Self {
        Self { setting: format!("applications.{name}"), cause }
    }

    pub(crate) fn of_key(name: &str, cause: String) -> Self {
        Self { setting: format!("keys.{name}"), cause }
    }
}

impl ApplicationConfig {
    pub(crate) fn keys(&self) -> &[String] {
        self.keys.as_deref().unwrap_or_default()
    }

    /// The part of the section that the cluster stores.
    pub(crate) fn terms(&self) -> ApplicationTerms {
        let own = &self.limits;
        let limits = [
            (Limit::Participants, own.participants),
            (Limit::Streams, own.streams),
            (Limit::Egresses, own.egresses),
            (Limit::StoredBytes, own.stored_bytes),
            (Limit::ParticipantMinutes, own.participant_minutes_a_month),
            (Limit::TelephoneMinutes, own.telephone_minutes_a_month),
            (Limit::MixingMinutes, own.mixing_minutes_a_month),
            (Limit::TranscodingMinutes, own.transcoding_minutes_a_month),
            (Limit::ViewerBytes, own.viewer_bytes_a_month),
            (Limit::Messages, own.messages_a_month),
            (Limit::PlayedBytes, own.played_bytes_a_month),
        ];
        ApplicationTerms {
            keys: self.keys().iter().cloned().collect(),
            limits: limits.into_iter().filter_map(|(limit, most)| Some((limit, most?))).collect(),
            allows_sign_up: self.sign_up,
            sub_app_id: self.sub_app_id,
            is_removed: false,
        }
    }
}

// The URLs may hold credentials.
impl fmt::Debug for ApplicationConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ApplicationConfig").field("keys", &self.keys).finish_non_exhaustive()
    }
}

/// The applications of the keys that the sections list, as if the cluster had them all.
#[must_use]
pub fn key_owners(sections: &ApplicationSections) -> BTreeMap<String, KeyOwner> {
    let mut owners = BTreeMap::new();
    for (name, section) in sections {
        for (place, key) in section.keys().iter().enumerate() {
            let application = name.as_str().into();
            let owner = KeyOwner {
                application,
                place: Some(place),
                is_registered: true,
                is_shut_out: false,
            };
            owners.insert(key.clone(), owner);
        }
    }
    owners
}

/// Checks the sections against each other and against the keys.
///
/// # Errors
/// The first fault.
pub fn check(sections: &ApplicationSections, keys: &KeySettings<'_>) -> Result<(), ConfigError> {
    let mut listed_keys = BTreeSet::new();
    let mut sub_app_ids = BTreeSet::from([0]);
    for (place, (name, section)) in sections.iter().enumerate() {
        let fault = |cause: String| Err(ConfigError::of_application(name, cause));
        if let Some(cause) = fault_of_name(name) {
            return fault(cause);
        }
        if place >= APPLICATIONS_MAX {
            return fault(format!("there are more than {APPLICATIONS_MAX} applications"));
        }
        if section.sub_app_id.is_some_and(|id| !sub_app_ids.insert(id)) {
            return fault("sub_app_id is 0, or that of another application".to_owned());
        }

        // A key that was added to the files and not listed here would see everything.
        if section.keys.is_none() {
            return fault(
                "keys must name at least one API key, or be [] for stored ones".to_owned(),
            );
        }
        for (index, key) in section.keys().iter().enumerate() {
            let repeated = (!listed_keys.insert(key)).then_some("is listed twice");
            if let Some(cause) = fault_of_key(key, keys).or(repeated) {
                // By its place, because somebody may have written the secret here.
                return fault(format!("keys[{index}] {cause}"));
            }
        }
        if listed_keys.len() == keys.secrets.len() {
            return fault(
                "one API key must stay outside all applications, to operate the cluster".to_owned(),
            );
        }
    }
    Ok(())
}

/// Why no application can be called so.
pub(crate) fn fault_of_name(name: &str) -> Option<String> {
    (!ApplicationName::from(name).is_valid()).then(|| {
        format!(
            "a name has up to {NAME_BYTES_MAX} small letters and digits with single hyphens between \
             them, and begins with a letter, but not with stoa-"
        )
    })
}

fn fault_of_key(key: &str, keys: &KeySettings<'_>) -> Option<&'static str> {
    let Some(secret) = keys.secrets.get(key) else {
        return Some("is not the name of a key in [keys]");
    };
    let application = |key: &str| keys.owners.get(key).map(|owner| &owner.application);
    let mut foreign =
        keys.secrets.iter().filter(|(other, _)| application(other) != application(key));
    let mut grants = keys.grants.get(key).into_iter().flatten();

    if foreign.any(|(_, other)| other == secret) {
        Some("has the same secret as a key outside this application")
    } else if grants.any(|grant| grant == KeyGrant::NodeAdmin.name()) {
        Some("has nodeAdmin in key_grants, which no application may sign")
    } else if keys.separate.iter().any(|separate| separate == key) {
        Some("is in library.separate_keys, and would lose that library; use a new key")
    } else {
        None
    }
}
