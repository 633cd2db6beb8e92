//! What a node's files say about keys and applications, and how that meets what the cluster stores.
//! Pure.
//!
//! The cluster has the last word: a stored or revoked key takes the place of a file's key of the
//! same name. And a configuration that lacks an application, by mistake or because it is older,
//! must not turn a customer's key into one that sees everything, so the cluster remembers whose key
//! it was.

use std::collections::BTreeMap;

use platform_auth::{KeyGrant, KeyGrants, KeyOwner, Keys, StoredSecrets, secret::Secret};
use proto::id::ApplicationName;
use state_machine::{
    State,
    api_key_table::{Fingerprint, StoredKey},
    application_table::Application,
};

use crate::{
    config::{ApplicationSections, key_owners},
    kept::KeptSetting,
    vault::{MasterKey, Sealed, fingerprint},
};

/// Stored keys come after all that a section can list.
const FIRST_STORED_PLACE: usize = 1 << 20;

/// What a node's configuration says about keys and applications.
#[derive(Clone, Default)]
pub struct KeyFiles {
    /// The sections `[applications.NAME]`.
    pub sections: ApplicationSections,
    /// The API keys, with the owners that the sections give them.
    pub keys: Keys,
    /// The keys for which `key_grants` says what they may sign.
    pub declared: Vec<String>,
    /// The keys that would let anybody in. A node does not accept their secrets.
    pub refused: Vec<String>,
    /// The keys that have no rights until they are declared. That depends on the cluster, so the
    /// registrar fills it in.
    pub undeclared: Vec<String>,
    /// The secrets that seal stored values, also those that are refused.
    pub sealing_secrets: Vec<KeptSetting>,
    /// The settings that name a key which signs, each with that key.
    pub signers: Vec<(&'static str, String)>,
    /// The applications that callbacks name.
    pub of_callbacks: Vec<String>,
    /// How many webhook addresses are left for stored applications.
    pub spare_webhooks: usize,
}

impl KeyFiles {
    /// Whether a node with these files and no copy of the master key would be locked in `state`.
    #[must_use]
    pub fn are_locked_out_of(&self, state: &State) -> bool {
        let secrets: Vec<String> = self.keys.lasting_secrets().into_values().collect();
        state.api_keys.vault().is_some()
            && MasterKey::unwrapped(&state.api_keys, &secrets).is_none()
    }

    /// The keys that a node accepts, unless they are [closed](Self::closed_keys). Without a
    /// `master` key, it accepts none that is stored.
    pub(crate) fn keys_in_force(&self, state: &State, master: Option<&MasterKey>) -> Keys {
        let mut stored: Vec<&StoredKey> = state.api_keys.all().collect();
        stored.sort_by_key(|key| key.created_at);
        let opened = stored.iter().map(|key| {
            (key.name.clone(), open(key, master).filter(|_| self.rival_owner(key).is_none()))
        });
        let keys = self.keys.with_stored(opened.collect());

        let listed = key_owners(&self.sections);
        let keys = keys.with_owners(|key| {
            let (application, place) = match (state.api_keys.get(key), listed.get(key)) {
                (Some(own), listed) => {
                    let age = stored.partition_point(|other| other.created_at < own.created_at);
                    let place = listed.and_then(|owner| owner.place);
                    (own.application.clone()?, place.or(Some(FIRST_STORED_PLACE + age)))
                }
                (None, Some(owner)) => (owner.application.clone(), owner.place),
                (None, None) => {
                    let former = former_owner(state, key)?;
                    (former.name.clone(), former.administration.is_stored.then_some(0))
                }
            };
            let known = state.applications.get(application.as_str());
            let is_shut_out = known.is_some_and(|known| !known.is_active());
            Some(KeyOwner { application, place, is_registered: known.is_some(), is_shut_out })
        });

        let retired = stored.iter().filter_map(|key| {
            let secret = master?.open(Sealed::Secret(&key.name), key.retired_secret.as_ref()?)?;
            Some((key.name.clone(), secret))
        });
        keys.with_retired(retired.collect())
    }

    /// The keys among `all` that a node must not accept. A refused key works again once the cluster
    /// has given it another secret.
    pub(crate) fn closed_keys(&self, state: &State, all: &Keys) -> Vec<String> {
        let refused = self.refused.iter().filter(|key| all.secret(key) == self.keys.secret(key));
        refused.chain(&self.undeclared).cloned().chain(self.changed_withdrawn_keys(state)).collect()
    }

    /// The withdrawn keys that these files have again, but with another secret or other grants.
    pub(crate) fn changed_withdrawn_keys(&self, state: &State) -> Vec<String> {
        let mut keys = self.fingerprints(state);
        keys.retain(|key, fingerprint| state.withdrawn_keys.refuses(key, *fingerprint));
        keys.into_keys().collect()
    }

    /// The application of a file's key, by its section or by the cluster's memory.
    pub(crate) fn owner_of(&self, state: &State, key: &str) -> Option<ApplicationName> {
        self.keys.application_of(key).or_else(|| Some(former_owner(state, key)?.name.clone()))
    }

    /// The application whose section lists a stored key that is not its own. Such a key is refused:
    /// whoever wrote the section believes it confined.
    pub(crate) fn rival_owner(&self, key: &StoredKey) -> Option<ApplicationName> {
        let listed = self.keys.application_of(&key.name).filter(|_| key.secrets.is_some());
        listed.filter(|listed| key.application.as_ref() != Some(listed))
    }

    /// The keys from which secrets are derived: those outside all applications, so that a new
    /// customer does not end the links and logins of the others. A secret that is no longer
    /// `in_force` may be in wrong hands.
    pub(crate) fn deriving_keys(&self, state: &State, in_force: &Keys) -> BTreeMap<String, String> {
        let mut unlisted = self.keys.lasting_secrets();
        unlisted.retain(|key, secret| {
            self.keys.application_of(key).is_none()
                && in_force.accepted_secrets(key, 0).contains(secret)
        });
        let mut outside = unlisted.clone();
        outside.retain(|key, _| former_owner(state, key).is_none());
        if outside.is_empty() { unlisted } else { outside }
    }

    /// The keys that count as the files have them, and belong to no application.
    pub(crate) fn outside_keys(&self, state: &State) -> Vec<String> {
        let mut names = self.keys.names();
        names
            .retain(|key| state.api_keys.get(key).is_none() && self.owner_of(state, key).is_none());
        names
    }

    /// Those of them with which the commands on a node operate the cluster.
    pub(crate) fn operating_keys(&self, state: &State) -> Vec<String> {
        let mut names = self.outside_keys(state);
        names.retain(|key| self.may_operate(key) && !self.is_closed(key));
        names
    }

    fn may_operate(&self, key: &str) -> bool {
        self.keys.require_grant(key, KeyGrant::NodeAdmin).is_ok()
    }

    fn is_closed(&self, key: &str) -> bool {
        self.refused.iter().chain(&self.undeclared).any(|closed| closed == key)
    }

    /// The secrets under which the master key is wrapped. A limited key gets no way to it, unless
    /// all are limited, and a closed key never does.
    pub(crate) fn wrapping_secrets(&self, state: &State) -> Vec<String> {
        let operating = self.operating_keys(state);
        let names = if operating.is_empty() { self.outside_keys(state) } else { operating };
        let open = names.iter().filter(|key| !self.is_closed(key));
        open.filter_map(|key| self.keys.secret(key)).collect()
    }

    /// What a node tells the others of the keys that count as its files have them.
    pub(crate) fn fingerprints(&self, state: &State) -> BTreeMap<String, Fingerprint> {
        let mut secrets = self.keys.lasting_secrets();
        secrets.retain(|key, _| state.api_keys.get(key).is_none());
        let with_fingerprint = |(key, secret): (String, String)| {
            let grants = self.keys.grants_of(&key).and_then(|grants| grants.names());
            let grants = grants.map_or_else(|| "all".to_owned(), |names| names.join(" "));
            (key, fingerprint(&Secret::from(secret), &[grants.as_bytes()]))
        };
        secrets.into_iter().map(with_fingerprint).collect()
    }

    /// The one key of the files that may operate the cluster, if there is no second one. A key that
    /// is refused or was rotated counts as a second one, because it shows whose the first is not.
    pub(crate) fn only_operating_key(&self, state: &State) -> Option<String> {
        let mut names = self.keys.names();
        names.retain(|key| {
            self.may_operate(key)
                && self.owner_of(state, key).is_none()
                && !state.api_keys.is_revoked(key)
        });
        <[String; 1]>::try_from(names).ok().map(|[only]| only)
    }

    /// Whether there are or were applications, beside which a key has only declared rights.
    pub(crate) fn has_applications(&self, state: &State) -> bool {
        !self.sections.is_empty() || state.applications.all_with_deleted().next().is_some()
    }

    /// The keys that would have all rights because nothing limits them.
    pub(crate) fn unlimited_keys(&self, state: &State) -> Vec<String> {
        let mut names = self.outside_keys(state);
        names.retain(|key| {
            self.may_operate(key) && !self.declared.contains(key) && !self.refused.contains(key)
        });
        names
    }

    /// Those of them that have no rights beside applications. The only key that can operate the
    /// cluster needs no declaration, and neither does one that has been the only one.
    pub(crate) fn keys_to_declare(&self, state: &State, kept: &[KeptSetting]) -> Vec<String> {
        let only = self.only_operating_key(state);
        let mut names = self.unlimited_keys(state);
        names.retain(|key| {
            only.as_ref() != Some(key)
                && !kept.contains(&KeptSetting::OnlyOperatingKey(key.clone()))
        });
        names
    }

    /// A sentence for each key that has no rights in a new cluster until it is declared.
    #[must_use]
    pub fn undeclared_in_new_cluster(&self) -> Vec<String> {
        if self.sections.is_empty() {
            return Vec::new();
        }
        let keys = self.keys_to_declare(&State::default(), &[]);
        keys.iter().map(|key| crate::warnings::of_undeclared_key(key)).collect()
    }
}

/// The application that the cluster knows a file's key from.
pub(crate) fn former_owner<'a>(state: &'a State, key: &str) -> Option<&'a Application> {
    state.applications.all_with_deleted().find(|application| application.terms.keys.contains(key))
}

/// `None`: it is revoked, or this node is locked.
pub(crate) fn open(key: &StoredKey, master: Option<&MasterKey>) -> Option<StoredSecrets> {
    let (master, sealed) = master.zip(key.secrets.as_ref())?;
    let open = |bytes: &[u8]| master.open(Sealed::Secret(&key.name), bytes);
    let previous = sealed.previous.iter();
    Some(StoredSecrets {
        first: open(&sealed.first)?,
        current: open(&sealed.current)?,
        previous: previous
            .filter_map(|(bytes, until)| Some((open(bytes)?, until.as_secs())))
            .collect(),
        grants: key.grants.as_deref().map_or(KeyGrants::All, KeyGrants::named),
    })
}
