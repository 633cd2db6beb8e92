//! Keeps the cluster's applications in step with the configuration, and this node's keys with both.
//!
//! A configuration that lacks an application, by mistake or because it is older, must not turn a
//! customer's key into one that sees everything. So the cluster remembers whose key it was.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;
use platform_auth::{KeyOwner, Keys, Reloadable};
use platform_log::{Freshness, LogClient};
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    level::Rule,
};
use state_machine::{
    application_table::{ApplicationTable, ApplicationTerms},
    applications::{APPLICATIONS_MAX, ApplicationCommand, Applications},
};
use tokio::time::{Instant, sleep, timeout};

use crate::{
    adoption,
    config::{ApplicationSections, ConfigError, key_owners},
};

/// How long a start or a reload waits for the cluster to have its applications.
const REGISTER_WITHIN: Duration = Duration::from_secs(2);
const RETRY_AFTER: Duration = Duration::from_millis(20);

/// The only writer of a node's API keys. Cheap to clone.
#[derive(Clone)]
pub struct Registrar {
    log: LogClient,
    /// The keys in force.
    keys: Keys,
    configured: Arc<Mutex<Configured>>,
    warnings: Reloadable<Vec<String>>,
}

#[derive(Default)]
struct Configured {
    sections: Arc<ApplicationSections>,
    keys: Keys,
    /// Why sections cannot be registered. Finding out may read all accounts, so it is not
    /// repeated.
    conflicts: BTreeMap<String, String>,
}

impl Registrar {
    /// One that sets `keys`, once it is configured.
    #[must_use]
    pub fn new(log: &LogClient, keys: &Keys) -> Self {
        Self {
            log: log.clone(),
            keys: keys.clone(),
            configured: Arc::default(),
            warnings: Reloadable::default(),
        }
    }

    /// Sentences for operators: which applications are pending or removed, and which keys are left.
    #[must_use]
    pub const fn warnings(&self) -> &Reloadable<Vec<String>> {
        &self.warnings
    }

    /// Whether the cluster knows a key as an application's, whatever the sections say.
    #[must_use]
    pub fn is_confined(&self, key: &str) -> bool {
        self.log.state().applications.all().any(|any| any.terms.keys.contains(key))
    }

    /// Checks the sections of a reload. A node that cannot catch up goes by what it has stored.
    ///
    /// # Errors
    /// The prefix of a new application is in use and not adopted, or there is no room for it.
    pub async fn check(&self, sections: &ApplicationSections) -> Result<(), ConfigError> {
        if sections.keys().any(|name| !self.is_registered(name)) {
            self.log.try_catch_up().await;
        }

        let known = self.log.state().applications.clone();
        let new = sections.iter().filter(|(name, _)| known.get(name).is_none());
        for (count, (name, section)) in (known.all().count()..).zip(new) {
            let fault = |cause: String| ConfigError { name: name.clone(), cause };
            let conflict = self.conflict(name, section.adopt, count).await;
            if let Some(cause) = conflict.map_err(|error| fault(error.message))? {
                return Err(fault(cause));
            }
        }
        Ok(())
    }

    /// Why a new application cannot be added to `count` others.
    async fn conflict(
        &self,
        name: &str,
        adopts: bool,
        count: usize,
    ) -> Result<Option<String>, NodeError> {
        let application: ApplicationName = name.into();
        let cause = if count >= APPLICATIONS_MAX {
            Some(format!("the cluster has {count} applications; forget removed ones"))
        } else if adopts {
            adoption::crossing_membership(&self.log, &application).await?.map(|(user, group)| {
                format!(
                    "{user} is in the group {group}, and only one of them would be adopted; \
                     remove that member first"
                )
            })
        } else {
            let state = self.log.state();
            let found =
                self.log.read(move |rows| adoption::name_in_use(rows, &state, &application));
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

    fn is_registered(&self, name: &str) -> bool {
        self.log.state().applications.get(name).is_some()
    }

    /// Checks that the operator has a key left among `keys`.
    ///
    /// # Errors
    /// Each key that the sections do not list has been an application's.
    pub fn check_outside_key<'a>(
        &self,
        sections: &ApplicationSections,
        keys: impl Iterator<Item = &'a str>,
    ) -> Result<(), ConfigError> {
        let known = &self.log.state().applications;
        let listed = key_owners(sections);
        let mut verdict = Ok(());
        for key in keys.filter(|key| !listed.contains_key(*key)) {
            let Some(former) = known.all().find(|any| any.terms.keys.contains(key)) else {
                return Ok(());
            };
            let cause = format!(
                "the key {key} stays confined to it; add one with a new name, to operate the cluster"
            );
            verdict = Err(ConfigError { name: former.name.to_string(), cause });
        }
        verdict
    }

    /// Puts sections and the configured keys into force on this node.
    pub fn configure(&self, sections: &ApplicationSections, keys: Keys) {
        let sections = Arc::new(sections.clone());
        *self.configured.lock() = Configured { sections, keys, conflicts: BTreeMap::new() };
        self.set_keys();
    }

    /// Waits a moment for the cluster to have what was configured.
    pub async fn registered(&self) {
        // Not a timeout, which would cut a long check short. Without a leader, `run` goes on.
        let give_up_at = Instant::now() + REGISTER_WITHIN;
        while !self.due_commands().is_empty() && Instant::now() < give_up_at {
            self.submit_due().await;
            sleep(RETRY_AFTER).await;
        }
        self.set_keys();
    }

    /// Follows the cluster, and corrects it.
    pub async fn run(self) {
        let mut changes = self.log.subscribe::<Applications>();
        let following = async {
            loop {
                self.set_keys();
                changes.next().await;
            }
        };
        let correcting = async {
            let mut ticks = self.log.idle_ticks();
            loop {
                ticks.tick().await;
                self.submit_due().await;
            }
        };
        tokio::select! {
            () = following => {}
            () = correcting => {}
        }
    }

    fn set_keys(&self) {
        let mut configured = self.configured.lock();
        let known = &self.log.state().applications;
        configured.conflicts.retain(|name, _| known.get(name).is_none());
        let listed = key_owners(&configured.sections);

        self.keys.set(&configured.keys.with_owners(|key| {
            if let Some(owner) = listed.get(key) {
                let is_registered = known.get(owner.application.as_str()).is_some();
                return Some(KeyOwner { is_registered, ..owner.clone() });
            }
            let former = known.all().find(|application| application.terms.keys.contains(key))?;
            Some(KeyOwner {
                application: former.name.clone(),
                is_first: false,
                is_registered: true,
            })
        }));

        let warnings = configured.warnings(known);
        if warnings != *self.warnings.get() {
            self.warnings.set(warnings);
        }
    }

    async fn submit_due(&self) {
        if !self.log.level().has(Rule::Applications) || !self.log.has_leader() {
            return;
        }
        for command in self.due_commands() {
            if let Err(error) = self.submit(&command).await {
                tracing::debug!(%error, "an application was not registered; trying again");
                return;
            }
        }
    }

    async fn submit(&self, command: &ApplicationCommand) -> Result<(), NodeError> {
        if let ApplicationCommand::Add(name, _) = command
            && !self.may_add(name.as_str()).await?
        {
            return Ok(());
        }
        let submitting = self.log.submit_screened::<Applications>(command);
        let submitted = timeout(REGISTER_WITHIN, submitting).await;
        Ok(submitted.map_err(|_| NodeError::from(ErrorCode::OutcomeUnknown))??)
    }

    /// Judges a section by the cluster's present rows, and records a conflict. The rows of a node
    /// that joins or returns say nothing before it has caught up.
    async fn may_add(&self, name: &str) -> Result<bool, NodeError> {
        if self.log.try_catch_up().await != Freshness::Current {
            return Err(NodeError::new(ErrorCode::NodeOverloaded, "this node has not caught up"));
        }
        if self.is_registered(name) {
            return Ok(true);
        }

        let sections = Arc::clone(&self.configured.lock().sections);
        let Some(section) = sections.get(name) else { return Ok(false) };
        let count = self.log.state().applications.all().count();
        let conflict = self.conflict(name, section.adopt, count).await?;

        let mut configured = self.configured.lock();
        let was_reloaded = !Arc::ptr_eq(&configured.sections, &sections);
        if was_reloaded {
            return Ok(false);
        }
        let Some(cause) = conflict else { return Ok(true) };
        // Finding: configuration.
        tracing::warn!(application = name, %cause, "an application stays pending");
        configured.conflicts.insert(name.to_owned(), cause);
        drop(configured);
        self.set_keys();
        Ok(false)
    }

    fn due_commands(&self) -> Vec<ApplicationCommand> {
        let Configured { sections, keys, conflicts } = &*self.configured.lock();
        let known = &self.log.state().applications;
        let is_known = |key: &String| known.all().any(|any| any.terms.keys.contains(key));
        let new = sections.iter().filter(|(name, section)| {
            known.get(name).is_none() || !section.keys.iter().all(is_known)
        });
        let mut commands: Vec<ApplicationCommand> = new
            .filter(|(name, _)| !conflicts.contains_key(*name))
            .map(|(name, section)| ApplicationCommand::Add(name.as_str().into(), section.terms()))
            .collect();

        for application in known.all().filter(|_| self.log.is_leader()) {
            let stored = &application.terms;
            let mut terms = match sections.get(application.name.as_str()) {
                Some(section) => section.terms(),
                None => {
                    ApplicationTerms { is_removed: true, allows_sign_up: false, ..stored.clone() }
                }
            };
            // Other nodes may have a key that this one lacks, so one leaves only for another owner.
            let is_unlisted = |key: &&String| keys.application_of(key).is_none();
            terms.keys.extend(stored.keys.iter().filter(is_unlisted).cloned());

            if terms != *stored {
                commands.push(ApplicationCommand::Update(application.name.clone(), terms));
            }
        }
        commands
    }
}

impl Configured {
    fn warnings(&self, known: &ApplicationTable) -> Vec<String> {
        let mut warnings = Vec::new();
        for name in self.sections.keys().filter(|name| known.get(name).is_none()) {
            let cause = match self.conflicts.get(name) {
                Some(conflict) => format!("{conflict}. Then reload"),
                None => "it needs feature level 5, and this node in step with a leader".to_owned(),
            };
            warnings.push(format!(
                "The application {name} is pending, and its keys are refused: {cause}."
            ));
        }

        let is_left_over =
            |key: &&String| self.keys.contains(key) && self.keys.application_of(key).is_none();
        for application in known.all() {
            let name = &application.name;
            if application.terms.is_removed && self.sections.contains_key(name.as_str()) {
                warnings.push(format!(
                    "The application {name} counts as removed, because the leader lacks its \
                     section. Give [applications.{name}] to all nodes or to none, and reload them."
                ));
            }
            warnings.extend(application.terms.keys.iter().filter(is_left_over).map(|key| {
                format!(
                    "The API key {key} stays confined to the application {name}. List it in \
                     [applications.{name}], or remove it from the keys."
                )
            }));
        }
        warnings
    }
}
