//! Keeps a node's keys in step with its files and the cluster, and the cluster with its files.
//!
//! One way is synchronous: whenever the files or the state have changed, `refresh` works out the
//! keys in force and the [`Keyring`] again. It runs before any request that has caught up with the
//! log, so a key works or is refused on every node as soon as its command is acknowledged. The
//! other way is a loop, in `upkeep`, which submits what the cluster lacks.

mod upkeep;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
};

use cluster_log::{CatchUpFollower, LogClient};
use parking_lot::Mutex;
use platform_auth::{KeyHistory, Keys, Reloadable};
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    time::LogTime,
};
use state_machine::{
    State, api_key_table::ApiKeyTable, application_table::ApplicationTable,
    applications::APPLICATIONS_MAX, dates::month_of, operator_table::OperatorTable,
    withdrawal_table::WithdrawnKeys,
};

use crate::{
    adoption,
    config::ConfigError,
    files::{self, KeyFiles},
    kept::{self, KeptSetting},
    keyring::Keyring,
    vault::MasterKey,
    warnings,
};

/// Puts a new [`Keyring`] into force. It must not call the [`Registrar`].
pub type KeyringFollower = Box<dyn Fn(&Keyring) + Send>;

/// The only writer of a node's API keys. Cheap to clone.
#[derive(Clone)]
pub struct Registrar(Arc<Shared>);

struct Shared {
    log: LogClient,
    /// The keys in force.
    keys: Keys,
    /// The node's data folder.
    data: PathBuf,
    warnings: Reloadable<Vec<String>>,
    current: Mutex<Current>,
}

#[derive(Default)]
struct Current {
    files: Arc<KeyFiles>,
    /// Why sections cannot be registered. Finding out may read all accounts, so it is not
    /// repeated.
    conflicts: BTreeMap<String, String>,
    history: KeyHistory,
    /// As `history`, with the keys that are closed.
    sealing_history: KeyHistory,
    /// The settings that the cluster keeps, the oldest first, and after them the `unsaved` ones.
    kept: Vec<KeptSetting>,
    /// The settings that this node has run with, and that the cluster does not keep yet.
    unsaved: Vec<KeptSetting>,
    /// The key that this node holds, which may not be the vault's.
    master: Option<MasterKey>,
    /// The key in the data folder.
    saved_master: Option<MasterKey>,
    keyring: Keyring,
    follower: Option<KeyringFollower>,
    /// When this node last accepted each key, also one that is gone.
    last_uses: BTreeMap<String, LogTime>,
    /// What the keys in force were worked out from; `None`: something else has changed.
    basis: Option<Basis>,
}

/// The parts of the state on which keys depend. They are shared, so comparing costs little.
struct Basis {
    api_keys: ApiKeyTable,
    applications: ApplicationTable,
    operators: OperatorTable,
    withdrawn_keys: WithdrawnKeys,
    /// Monthly limits begin again with it.
    month: u32,
}

impl Registrar {
    /// One that sets `keys`, once it is configured, for the node with this `data` folder.
    #[must_use]
    pub fn new(log: &LogClient, keys: &Keys, data: &Path) -> Self {
        let master = MasterKey::read(data);
        let shared = Arc::new(Shared {
            log: log.clone(),
            keys: keys.clone(),
            data: data.to_owned(),
            warnings: Reloadable::default(),
            current: Mutex::new(Current {
                saved_master: master.clone(),
                master,
                ..Current::default()
            }),
        });
        log.follow_catch_ups(Arc::<Shared>::downgrade(&shared));
        Self(shared)
    }

    /// Sentences for operators about applications and keys.
    #[must_use]
    pub fn warnings(&self) -> &Reloadable<Vec<String>> {
        &self.0.warnings
    }

    /// What the node signs and seals with just now.
    #[must_use]
    pub fn keyring(&self) -> Keyring {
        self.0.current.lock().keyring.clone()
    }

    /// Calls `follower` at once, and at every change of the keyring.
    pub fn set_follower(&self, follower: KeyringFollower) {
        let mut current = self.0.current.lock();
        follower(&current.keyring);
        current.follower = Some(follower);
    }

    /// Puts the files into force on this node, and from then on calls `follower`.
    pub fn configure(&self, files: KeyFiles, follower: Option<KeyringFollower>) {
        let mut current = self.0.current.lock();
        current.files = Arc::new(files);
        current.conflicts.clear();
        current.follower = None;
        current.basis = None;

        self.0.refresh_locked(&mut current);
        follower.iter().for_each(|follower| follower(&current.keyring));
        current.follower = follower;
    }

    /// Checks the files of a reload. A node that cannot catch up goes by what it has stored.
    ///
    /// # Errors
    /// A new application cannot be added, no key is left to operate the cluster, or a key beside
    /// applications is not declared.
    pub async fn check(&self, next: &KeyFiles) -> Result<(), ConfigError> {
        let log = &self.0.log;
        if next.sections.keys().any(|name| !self.is_registered(name)) {
            log.try_catch_up().await;
        }

        let state = log.state();
        let new = next.sections.iter().filter(|(name, _)| state.applications.get(name).is_none());
        for (count, (name, section)) in (state.applications.all().count()..).zip(new) {
            let fault = |cause: String| ConfigError::of_application(name, cause);
            let conflict = self.conflict(name, section.adopt, count).await;
            if let Some(cause) = conflict.map_err(|error| fault(error.message))? {
                return Err(fault(cause));
            }
        }
        check_outside_key(next, &state)?;
        check_signers(next, &state)?;
        check_stored_keys(next, &state)?;
        check_withdrawn_keys(next, &state)?;
        let kept = self.0.current.lock().kept.clone();
        check_declarations(&self.files(), next, &state, &kept)
    }

    /// Refuses the first application while a key of the files would lose its rights by it.
    pub(crate) fn check_first_application(&self) -> Result<(), NodeError> {
        let state = self.0.log.state();
        let current = self.0.current.lock();
        let keys = current.files.keys_to_declare(&state, &current.kept);
        match keys.first().filter(|_| !current.files.has_applications(&state)) {
            Some(key) => {
                let message = warnings::of_undeclared_key(key);
                Err(NodeError::new(ErrorCode::PreconditionFailed, message))
            }
            None => Ok(()),
        }
    }

    /// Why a new application cannot be added to `count` others.
    pub(crate) async fn conflict(
        &self,
        name: &str,
        adopts: bool,
        count: usize,
    ) -> Result<Option<String>, NodeError> {
        let log = &self.0.log;
        let application: ApplicationName = name.into();
        let cause = if count >= APPLICATIONS_MAX {
            Some(format!("the cluster has {count} applications; delete removed ones"))
        } else if adopts {
            adoption::crossing_membership(log, &application).await?.map(|(user, group)| {
                format!(
                    "{user} is in the group {group}, and only one of them would be adopted; \
                     remove that member first"
                )
            })
        } else {
            let state = log.state();
            let found = log.read(move |rows| adoption::name_in_use(rows, &state, &application));
            found.await?.map(|(kind, taken)| {
                format!(
                    "the {kind} {taken:?} has this prefix already; choose another name, or set \
                     adopt = true"
                )
            })
        };
        // Another node may have registered it meanwhile.
        Ok(cause.filter(|_| !self.is_registered(name)))
    }

    /// Brings the keys in force up to the state.
    pub(crate) fn refresh(&self) {
        self.0.on_caught_up();
    }

    pub(crate) fn files(&self) -> Arc<KeyFiles> {
        Arc::clone(&self.0.current.lock().files)
    }

    /// When this node last accepted each key.
    pub(crate) fn last_uses(&self) -> BTreeMap<String, LogTime> {
        let mut current = self.0.current.lock();
        current.note_uses(&self.0.keys);
        current.last_uses.clone()
    }

    /// The key of the vault.
    ///
    /// # Errors
    /// The vault is not made yet, or this node is locked.
    pub(crate) fn master(&self) -> Result<MasterKey, NodeError> {
        self.refresh();

        let state = self.0.log.state();
        if state.api_keys.vault().is_none() {
            let message = "the cluster is still making its master key";
            return Err(NodeError::new(ErrorCode::NodeOverloaded, message));
        }
        let message =
            "this node cannot open the stored keys; `stoa cluster status` says what to do";
        let master = self.0.current.lock().open_master(&state).cloned();
        master.ok_or_else(|| NodeError::new(ErrorCode::PreconditionFailed, message))
    }

    fn is_registered(&self, name: &str) -> bool {
        self.0.log.state().applications.get(name).is_some()
    }
}

impl CatchUpFollower for Shared {
    fn on_caught_up(&self) {
        self.refresh_locked(&mut self.current.lock());
    }
}

impl Shared {
    fn refresh_locked(&self, current: &mut Current) {
        // Read under the lock, so that an older state never follows a newer one.
        let (state, now) = (self.log.state(), self.log.log_time());
        let month = month_of(now);
        if current.basis.as_ref().is_some_and(|basis| basis.is_of(&state, month)) {
            return;
        }
        if let Some(before) = &current.basis {
            cluster_log::forget_limit_refusals(&before.applications, &state.applications);
        }
        current.basis = Some(Basis {
            api_keys: state.api_keys.clone(),
            applications: state.applications.clone(),
            operators: state.operators.clone(),
            withdrawn_keys: state.withdrawn_keys.clone(),
            month,
        });

        let files = Arc::clone(&current.files);
        current.conflicts.retain(|name, _| state.applications.get(name).is_none());
        if current.open_master(&state).is_none() {
            // Any key may try: one that was limited or revoked since then can still open a backup.
            let secrets: Vec<String> = files.keys.lasting_secrets().into_values().collect();
            if let Some(master) = MasterKey::unwrapped(&state.api_keys, &secrets) {
                current.master = Some(master);
            }
        }

        let master = current.open_master(&state).cloned();
        current.update_kept(&state, master.as_ref());
        current.update_undeclared(&state);
        let keys = current.update_keys(&state, master.as_ref());
        let keyring = Keyring::of_node(
            current.history.clone(),
            current.sealing_history.clone(),
            current.kept.clone(),
            master.as_ref(),
            &keys,
            &state,
            now,
        );
        // Before the keys, so that the first request with a new one can have its links signed.
        if keyring != current.keyring {
            current.follower.iter().for_each(|follower| follower(&keyring));
            current.keyring = keyring;
        }
        current.note_uses(&self.keys);
        self.keys.set(&keys);

        let warnings = [
            warnings::of_applications(&files, &current.conflicts, &state, &current.keyring),
            warnings::of_keys(&files, &state, master.as_ref()),
            warnings::of_withdrawn_keys(&files, &state),
            warnings::of_secrets(&files, &current.kept, &current.unsaved),
        ];
        let warnings = warnings.concat();
        if warnings != *self.warnings.get() {
            self.warnings.set(warnings);
        }
    }
}

impl Current {
    /// Joins what the cluster keeps and what this node has run with.
    fn update_kept(&mut self, state: &State, master: Option<&MasterKey>) {
        let only_key = self.files.only_operating_key(state).map(KeptSetting::OnlyOperatingKey);
        for setting in self.files.sealing_secrets.iter().chain(&only_key) {
            if !self.unsaved.contains(setting) {
                self.unsaved.push(setting.clone());
            }
        }

        let stored = kept::stored(state, master);
        self.unsaved.retain(|setting| !stored.contains(setting));
        self.kept = [stored, self.unsaved.clone()].concat();
    }

    fn update_undeclared(&mut self, state: &State) {
        let mut undeclared = Vec::new();
        if self.files.has_applications(state) {
            undeclared = self.files.keys_to_declare(state, &self.kept);
        }
        if undeclared != self.files.undeclared {
            Arc::make_mut(&mut self.files).undeclared = undeclared;
        }
    }

    /// Returns the keys in force, and notes those from which secrets are derived.
    fn update_keys(&mut self, state: &State, master: Option<&MasterKey>) -> Keys {
        let all = self.files.keys_in_force(state, master);
        let closed = self.files.closed_keys(state, &all);

        let mut deriving = self.files.deriving_keys(state, &all);
        self.sealing_history = self.sealing_history.with(&deriving);
        deriving.retain(|key, _| !closed.contains(key));
        self.history = self.history.with(&deriving);

        all.without(&closed).with_earlier_secrets(kept::api_secrets(&self.kept, state))
    }

    fn note_uses(&mut self, keys: &Keys) {
        for (key, at_s) in keys.last_uses() {
            self.last_uses.insert(key, LogTime(at_s * 1_000));
        }
    }

    /// The master key, if it opens the vault.
    fn open_master(&self, state: &State) -> Option<&MasterKey> {
        let vault = state.api_keys.vault()?;
        self.master.as_ref().filter(|master| master.opens(vault))
    }
}

impl Basis {
    fn is_of(&self, state: &State, month: u32) -> bool {
        self.month == month
            && self.api_keys == state.api_keys
            && self.applications == state.applications
            && self.operators == state.operators
            && self.withdrawn_keys.has_same_keys(&state.withdrawn_keys)
    }
}

/// Refuses files that leave the operator no key.
fn check_outside_key(next: &KeyFiles, state: &State) -> Result<(), ConfigError> {
    let unlisted =
        next.keys.names().into_iter().rfind(|key| next.keys.application_of(key).is_none());
    let Some(key) = unlisted.filter(|_| next.outside_keys(state).is_empty()) else { return Ok(()) };

    let remedy = "add one with a new name, to operate the cluster";
    Err(match files::former_owner(state, &key) {
        Some(former) => ConfigError::of_application(
            former.name.as_str(),
            format!("the key {key} stays confined to it; {remedy}"),
        ),
        None => {
            ConfigError::of_key(&key, format!("the cluster has revoked or stored it; {remedy}"))
        }
    })
}

/// Refuses a section that lists a stored key of another owner.
fn check_stored_keys(next: &KeyFiles, state: &State) -> Result<(), ConfigError> {
    let Some((key, rival)) =
        state.api_keys.all().find_map(|key| Some((key, next.rival_owner(key)?)))
    else {
        return Ok(());
    };
    let cause = format!(
        "the cluster stores the key {} for another owner; revoke it, and make a new key for {rival}",
        key.name
    );
    Err(ConfigError::of_application(rival.as_str(), cause))
}

/// Refuses a withdrawn key that returns changed.
fn check_withdrawn_keys(next: &KeyFiles, state: &State) -> Result<(), ConfigError> {
    let Some(key) = next.changed_withdrawn_keys(state).pop() else { return Ok(()) };
    let cause = "it had another secret or other grants when it left the files; put it back as it \
                 was, or give the new key another name";
    Err(ConfigError::of_key(&key, cause.to_owned()))
}

fn check_signers(next: &KeyFiles, state: &State) -> Result<(), ConfigError> {
    match next.signers.iter().find(|(_, key)| state.api_keys.is_revoked(key)) {
        Some((setting, key)) => {
            Err(ConfigError::of_key(key, format!("it is revoked, and {setting} names it")))
        }
        None => Ok(()),
    }
}

/// Refuses a reload by which an undeclared key would stand beside applications, gain all rights or
/// lose them. A key that is without rights already may stay so.
fn check_declarations(
    before: &KeyFiles,
    next: &KeyFiles,
    state: &State,
    kept: &[KeptSetting],
) -> Result<(), ConfigError> {
    if !next.has_applications(state) {
        return Ok(());
    }

    let without_rights = next.keys_to_declare(state, kept);
    let is_changed = |key: &String| {
        !before.keys.contains(key)
            || before.undeclared.contains(key) != without_rights.contains(key)
    };
    let Some(key) = next.unlimited_keys(state).into_iter().find(is_changed) else { return Ok(()) };
    let cause = format!(
        "beside applications it must be declared; list it in its application's keys, or give it \
         all rights with {key} = [\"all\"] below [key_grants]"
    );
    Err(ConfigError::of_key(&key, cause))
}
