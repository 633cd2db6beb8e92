//! What a node submits by itself: its sections, the vault, the keys in its files, and their uses.

use std::{collections::BTreeMap, io, path::PathBuf, sync::Arc, time::Duration};

use cluster_log::Freshness;
use platform_runtime::{conditions::Condition, spawn};
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    level::Rule,
    time::LogTime,
};
use state_machine::{
    State,
    api_key_table::{self, NodeKeys, Vault},
    api_keys::{ApiKeyCommand, ApiKeys},
    application_table::ApplicationTerms,
    applications::{ApplicationCommand, Applications},
};
use tokio::time::{Instant, sleep, timeout};

use super::{Current, Registrar};
use crate::{
    keyring,
    vault::{self, MasterKey, Sealed},
    warnings,
};

/// How long a start or a reload waits for the cluster to have its applications.
const REGISTER_WITHIN: Duration = Duration::from_secs(2);
const RETRY_AFTER: Duration = Duration::from_millis(20);
/// How often a node looks for uses of keys to report.
const USES_EVERY: Duration = Duration::from_mins(1);
/// The stored time of a key's last use may be this old. Less costs more entries of the log.
const USE_EXACT_TO: Duration = Duration::from_mins(10);

const KEYS_DIFFER: Condition = Condition::new(
    "keysDiffer",
    "Give all nodes the same keys, and reload them. `stoa key revoke` ends a key on all nodes at once.",
    "/docs/operating/api-keys.html#if-it-does-not-work",
)
// Nodes are reloaded one after another.
.after(Duration::from_secs(10));
const KEYS_LOCKED: Condition = Condition::new(
    "keysLocked",
    "Add an API key that has operated this cluster, or the one of its backup, to this node's files, and reload.",
    "/docs/operating/api-keys.html#if-it-does-not-work",
);
const KEY_UNDECLARED: Condition = Condition::new(
    "keyUndeclared",
    "Declare the key in the files of all nodes, and reload them.",
    "/docs/operating/applications.html#if-it-does-not-work",
)
.critical();
const MASTER_KEY_UNSAVED: Condition = Condition::new(
    "masterKeyUnsaved",
    "Make the data folder writable. Until then, keep this node's API keys when you restart it.",
    "/docs/operating/api-keys.html#if-it-does-not-work",
);

impl Registrar {
    /// Waits a moment for the cluster to have what was configured.
    pub async fn registered(&self) {
        // Not a timeout, which would cut a long check short. Without a leader, `run` goes on.
        let give_up_at = Instant::now() + REGISTER_WITHIN;
        loop {
            self.submit_due().await;
            self.refresh();
            if self.due_applications().is_empty() || Instant::now() >= give_up_at {
                return;
            }
            sleep(RETRY_AFTER).await;
        }
    }

    /// Follows the cluster, and corrects it.
    pub async fn run(self) {
        let log = &self.0.log;
        let (mut applications, mut keys) =
            (log.subscribe::<Applications>(), log.subscribe::<ApiKeys>());
        let following = async {
            loop {
                self.refresh();
                tokio::select! {
                    _ = applications.next() => {}
                    _ = keys.next() => {}
                }
            }
        };
        let correcting = async {
            let mut ticks = log.idle_ticks();
            let mut uses_due_at = Instant::now() + USES_EVERY;
            let mut stored_uses = BTreeMap::new();
            loop {
                ticks.tick().await;
                // No event tells of a limit that is reached, or of a new month.
                self.refresh();
                self.submit_due().await;
                self.raise_findings();
                if Instant::now() >= uses_due_at {
                    uses_due_at = Instant::now() + USES_EVERY;
                    let uses = self.last_uses();
                    if uses != stored_uses && self.store_uses(&uses, USE_EXACT_TO).await {
                        stored_uses = uses;
                    }
                }
            }
        };
        tokio::select! {
            () = following => {}
            () = correcting => {}
        }
    }

    /// Writes the node's copy of the master key again if it is wrong or missing, and then returns
    /// its path and the result of that write.
    #[must_use]
    pub fn scrub_master_key(&self) -> Option<(PathBuf, io::Result<()>)> {
        // A key that is not saved yet is left to `save_master`, so that the two never both write.
        let saved = {
            let current = self.0.current.lock();
            let master = current.open_master(&self.0.log.state());
            master.filter(|master| Some(*master) == current.saved_master.as_ref()).cloned()
        };
        let data = &self.0.data;
        let master = saved.filter(|saved| MasterKey::read(data).as_ref() != Some(saved))?;
        Some((data.join(vault::FILE), master.write(data)))
    }

    /// The command that puts a new vault in place of one that no member can open.
    pub(crate) fn vault_replacement(&self) -> Result<ApiKeyCommand, NodeError> {
        let (log, state) = (&self.0.log, self.0.log.state());
        let may_be_open = |node: &NodeId| {
            *node != log.node()
                && state.api_keys.nodes().get(node).is_some_and(|own| !own.is_locked)
        };
        if let Some(NodeId(open)) = log.members().into_iter().find(may_be_open) {
            let message =
                format!("node {open} can open the stored keys; give this node its API keys");
            return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
        }

        let (vault, keys) = new_vault(&self.0.current.lock(), &self.0.log.state())?;
        Ok(ApiKeyCommand::ReplaceVault(vault, self.0.log.node(), keys))
    }

    async fn submit_due(&self) {
        let log = &self.0.log;
        if !log.has_leader() {
            return;
        }
        for command in self.due_applications() {
            if let Err(error) = self.submit(&command).await {
                tracing::debug!(%error, "an application was not registered; trying again");
                break;
            }
        }

        // The state of a node that joins or returns lacks the vault, or has an old report.
        if self.due_of_keys().is_some()
            && timeout(REGISTER_WITHIN, log.linearizable()).await.is_ok_and(|done| done.is_ok())
            && let Some(command) = self.due_of_keys()
        {
            // What fails is still due at the next tick.
            let _ = timeout(REGISTER_WITHIN, log.submit::<ApiKeys>(&command)).await;
            self.refresh();
        }
        self.save_master().await;

        if log.level().has(Rule::KeptSecrets)
            && let Some(command) = self.due_settings()
        {
            // What fails is still due at the next tick.
            let _ = timeout(REGISTER_WITHIN, log.submit::<ApiKeys>(&command)).await;
            self.refresh();
        }
    }

    /// The command that keeps the settings which so far only this node knows.
    fn due_settings(&self) -> Option<ApiKeyCommand> {
        let current = self.0.current.lock();
        let master = current.open_master(&self.0.log.state())?;
        let settings: Vec<_> = current.unsaved.iter().filter_map(|it| it.seal(master)).collect();
        (!settings.is_empty())
            .then(|| ApiKeyCommand::KeepSettings { master: master.fingerprint(), settings })
    }

    fn due_of_keys(&self) -> Option<ApiKeyCommand> {
        let (log, current) = (&self.0.log, self.0.current.lock());
        let (state, node) = (log.state(), log.node());
        if state.api_keys.vault().is_none() {
            // Only the leader, so that a node that joins with wrong keys locks nobody out.
            let (vault, keys) = log.is_leader().then(|| new_vault(&current, &state))?.ok()?;
            return Some(ApiKeyCommand::CreateVault(vault, node, keys));
        }

        let master = current.open_master(&state);
        let keys = current.files.fingerprints(&state);
        let reported = state.api_keys.nodes().get(&node);
        let wrapping = || current.files.wrapping_secrets(&state);
        let is_current = reported.is_some_and(|reported| {
            // A key that has been closed must lose its wrap.
            let wanted = wrapping().len();
            let has_other_wraps = master.is_some() && wanted > 0 && reported.wraps.len() != wanted;
            reported.keys == keys && reported.is_locked == master.is_none() && !has_other_wraps
        });
        if !is_current {
            let wraps = master.map(|master| master.wraps(&wrapping())).unwrap_or_default();
            let master = master.map(MasterKey::fingerprint);
            return Some(ApiKeyCommand::Report {
                node,
                keys: NodeKeys { keys, wraps, is_locked: master.is_none() },
                master,
            });
        }

        // Their wraps may be the only ones, until this node has the key and has reported its own.
        let has_wraps = master.is_some() && reported.is_some_and(|own| !own.wraps.is_empty());
        let members = log.members();
        let gone = state.api_keys.nodes().keys().filter(|node| !members.contains(node));
        let gone: Vec<NodeId> = gone.copied().collect();
        (log.is_leader() && has_wraps && !gone.is_empty())
            .then_some(ApiKeyCommand::ForgetNodes(gone))
    }

    async fn save_master(&self) {
        let unsaved = {
            let current = self.0.current.lock();
            let master = current.open_master(&self.0.log.state());
            master.filter(|master| Some(*master) != current.saved_master.as_ref()).cloned()
        };
        let Some(master) = unsaved else { return };

        let data = self.0.data.clone();
        let Ok(written) = spawn::blocking(move || master.write(&data).map(|()| master)).await
        else {
            return;
        };
        let failure = written.as_ref().err();
        let text =
            failure.map(|error| format!("The file {} cannot be written: {error}", vault::FILE));
        MASTER_KEY_UNSAVED.set(&self.0.log.node().0.to_string(), text);
        self.0.current.lock().saved_master = written.ok();
    }

    fn raise_findings(&self) {
        let log = &self.0.log;
        let (state, subject) = (log.state(), log.node().0.to_string());

        let members = log.members();
        let is_judge = log.is_leader() && members.len() > 1;
        KEYS_DIFFER.set(
            &subject,
            is_judge.then(|| warnings::of_differing_files(&state, &members)).flatten(),
        );

        let undeclared = self.files().undeclared.clone();
        let sentences =
            Vec::from_iter(undeclared.iter().map(|key| warnings::of_undeclared_key(key)));
        KEY_UNDECLARED.set(&subject, (!sentences.is_empty()).then(|| sentences.join(" ")));

        let is_open = self.0.current.lock().open_master(&state).is_some();
        let is_locked = state.api_keys.vault().is_some() && !is_open;
        let has_stored_keys = state.api_keys.all().any(|key| key.secrets.is_some());
        let locked = if has_stored_keys { KEYS_LOCKED.critical() } else { KEYS_LOCKED };
        let text = "None of this node's API keys opens the cluster's master key, so it refuses the stored keys and all earlier links";
        locked.set(&subject, is_locked.then_some(text));
    }

    /// Stores the `uses` of which the rows know nothing as close as `exact_to`. Of a key that is
    /// gone, the last use is stored exactly. Returns whether the rows have them now.
    pub(crate) async fn store_uses(
        &self,
        uses: &BTreeMap<String, LogTime>,
        exact_to: Duration,
    ) -> bool {
        let log = &self.0.log;
        if !log.has_leader() {
            return false;
        }
        let Ok(stored) = log.read(api_key_table::last_uses).await else { return false };

        let is_news = |(key, at): &(&String, &LogTime)| {
            let found = stored.binary_search_by(|(name, _)| name.cmp(key)).ok();
            let last = found.and_then(|index| stored.get(index)?.1);
            last.is_none_or(|last| {
                at.since(last) > exact_to || (last < **at && !self.0.keys.contains(key))
            })
        };
        let news = Vec::from_iter(uses.iter().filter(is_news).map(|(key, at)| (key.clone(), *at)));
        if news.is_empty() {
            return true;
        }
        let stored =
            timeout(REGISTER_WITHIN, log.submit::<ApiKeys>(&ApiKeyCommand::NoteUses(news))).await;
        stored.is_ok_and(|outcome| outcome.is_ok())
    }

    async fn submit(&self, command: &ApplicationCommand) -> Result<(), NodeError> {
        if let ApplicationCommand::Add(name, _) = command
            && !self.may_add(name.as_str()).await?
        {
            return Ok(());
        }
        let submitting = self.0.log.submit_screened::<Applications>(command);
        let submitted = timeout(REGISTER_WITHIN, submitting).await;
        Ok(submitted.map_err(|_| NodeError::from(ErrorCode::OutcomeUnknown))??)
    }

    /// Judges a section by the cluster's present rows, and records a conflict. The rows of a node
    /// that joins or returns say nothing before it has caught up.
    async fn may_add(&self, name: &str) -> Result<bool, NodeError> {
        let log = &self.0.log;
        if log.try_catch_up().await != Freshness::Current {
            return Err(NodeError::new(ErrorCode::NodeOverloaded, "this node has not caught up"));
        }
        if self.is_registered(name) {
            return Ok(true);
        }

        let files = self.files();
        let Some(section) = files.sections.get(name) else { return Ok(false) };
        let count = log.state().applications.all().count();
        let conflict = self.conflict(name, section.adopt, count).await?;

        let mut current = self.0.current.lock();
        let was_reloaded = !Arc::ptr_eq(&current.files, &files);
        if was_reloaded {
            return Ok(false);
        }
        let Some(cause) = conflict else { return Ok(true) };
        // Finding: configuration.
        tracing::warn!(application = name, %cause, "an application stays pending");
        current.conflicts.insert(name.to_owned(), cause);
        current.basis = None;
        self.0.refresh_locked(&mut current);
        Ok(false)
    }

    fn due_applications(&self) -> Vec<ApplicationCommand> {
        let Current { files, conflicts, .. } = &*self.0.current.lock();
        let state = self.0.log.state();
        let known = &state.applications;
        let is_known = |key: &String| crate::files::former_owner(&state, key).is_some();
        let new = files.sections.iter().filter(|(name, section)| {
            known.get(name).is_none() || !section.keys().iter().all(is_known)
        });
        let mut commands: Vec<ApplicationCommand> = new
            .filter(|(name, _)| !conflicts.contains_key(*name))
            .map(|(name, section)| ApplicationCommand::Add(name.as_str().into(), section.terms()))
            .collect();

        for application in known.all().filter(|_| self.0.log.is_leader()) {
            let administration = &application.administration;
            if administration.is_stored || administration.state.is_final() {
                continue;
            }
            let stored = &application.terms;
            let mut terms = match files.sections.get(application.name.as_str()) {
                Some(section) => section.terms(),
                None => {
                    ApplicationTerms { is_removed: true, allows_sign_up: false, ..stored.clone() }
                }
            };
            // Other nodes may have a key that this one lacks, so one leaves only for another owner.
            let is_unlisted = |key: &&String| files.keys.application_of(key).is_none();
            terms.keys.extend(stored.keys.iter().filter(is_unlisted).cloned());

            if terms != *stored {
                commands.push(ApplicationCommand::Update(application.name.clone(), terms));
            }
        }
        commands
    }
}

/// A vault with a new master key, which this node will get from its own wraps.
fn new_vault(current: &Current, state: &State) -> Result<(Vault, NodeKeys), NodeError> {
    let master = MasterKey::random();
    let wraps = master.wraps(&current.files.wrapping_secrets(state));
    if wraps.is_empty() {
        let message = "this node has no API key outside the applications in its files";
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
    }

    let vault = Vault {
        master: master.fingerprint(),
        seed: rand::random(),
        is_rotated: false,
        inherited: master
            .seal(Sealed::Inherited, &keyring::inheritance(&current.sealing_history))?,
    };
    Ok((vault, NodeKeys { keys: current.files.fingerprints(state), wraps, is_locked: false }))
}
