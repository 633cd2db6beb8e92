//! Keeps the cluster's applications in step with the configuration, and this node's keys with both.
//!
//! A configuration that lacks an application, by mistake or because it is older, must not turn a
//! customer's key into one that sees everything. So the cluster remembers whose key it was.

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;
use platform_auth::{KeyOwner, Keys};
use platform_log::LogClient;
use proto::level::Level;
use state_machine::{
    application_table::{ApplicationTable, ApplicationTerms},
    applications::{APPLICATIONS_MAX, ApplicationCommand, Applications},
};
use tokio::time::{sleep, timeout};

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
}

#[derive(Default)]
struct Configured {
    sections: ApplicationSections,
    keys: Keys,
}

impl Registrar {
    /// One that sets `keys`, once it is configured.
    #[must_use]
    pub fn new(log: &LogClient, keys: &Keys) -> Self {
        Self { log: log.clone(), keys: keys.clone(), configured: Arc::default() }
    }

    /// Checks sections against what this node has stored.
    ///
    /// # Errors
    /// The prefix of a new application is in use and not adopted, or there is no room for it.
    pub async fn check(&self, sections: &ApplicationSections) -> Result<(), ConfigError> {
        let known = self.log.state().applications.clone();
        let new = sections.iter().filter(|(name, _)| known.get(name).is_none());
        for (count, (name, section)) in (known.all().count()..).zip(new) {
            let fault = |cause: String| ConfigError { name: name.clone(), cause };
            if count >= APPLICATIONS_MAX {
                return Err(fault(format!(
                    "the cluster has {count} applications; forget removed ones"
                )));
            }

            if section.adopt {
                let crossing =
                    adoption::crossing_membership(&self.log, &name.as_str().into()).await;
                match crossing.map_err(|error| fault(error.message))? {
                    Some((user, group)) if self.log.state().applications.get(name).is_none() => {
                        return Err(fault(format!(
                            "{user} is in the group {group}, and only one of them would be \
                             adopted; remove that member first"
                        )));
                    }
                    Some(_) | None => continue,
                }
            }

            let state = self.log.state();
            let application = name.as_str().into();
            let found = self.log.read(move |rows| {
                // A node that is catching up may have got the application meanwhile.
                let found = adoption::name_in_use(rows, &state, &application);
                found.filter(|_| ApplicationTable::read(rows).get(application.as_str()).is_none())
            });
            let found = found.await.map_err(|error| fault(error.message))?;
            if let Some((kind, taken)) = found {
                return Err(fault(format!(
                    "the {kind} {taken:?} has this prefix already; choose another name, or set \
                     adopt = true"
                )));
            }
        }
        Ok(())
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

    /// Puts checked sections and the configured keys into force on this node.
    pub fn configure(&self, sections: &ApplicationSections, keys: Keys) {
        *self.configured.lock() = Configured { sections: sections.clone(), keys };
        self.set_keys();
    }

    /// Waits a moment for the cluster to have what was configured.
    pub async fn registered(&self) {
        let registering = async {
            while !self.due_commands().is_empty() {
                self.submit_due().await;
                sleep(RETRY_AFTER).await;
            }
        };
        // Without a leader, `run` goes on with it.
        let _ = timeout(REGISTER_WITHIN, registering).await;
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
        let configured = self.configured.lock();
        let known = &self.log.state().applications;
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
    }

    async fn submit_due(&self) {
        for command in self.due_commands() {
            if self.log.level() >= Level::RELEASE_0_4
                && let Err(error) = self.log.submit_screened::<Applications>(&command).await
            {
                tracing::debug!(%error, "an application was not registered; trying again");
                return;
            }
        }
    }

    fn due_commands(&self) -> Vec<ApplicationCommand> {
        let Configured { sections, keys } = &*self.configured.lock();
        let known = &self.log.state().applications;
        let is_known = |key: &String| known.all().any(|any| any.terms.keys.contains(key));
        let new = sections.iter().filter(|(name, section)| {
            known.get(name).is_none() || !section.keys.iter().all(is_known)
        });
        let mut commands: Vec<ApplicationCommand> = new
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
