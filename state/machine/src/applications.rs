//! The domain of applications.
//!
//! The terms of an application come from a section of the leader's configuration, or, if it is
//! *stored*, from operators' commands. Its state always comes from those:
//!
//! ```text
//! Active <--> Suspended --> Deleting --> Deleted
//! ```
//!
//! One that has left the configuration may be deleted without being suspended first. Once its keys
//! have left too, it is [withdrawn](crate::withdrawals), and counts as suspended.

use alloc::{format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    application::{ApplicationState, Limit},
    egress::{Egress, EgressState},
    error::{ErrorCode, NodeError},
    id::{ApplicationName, RoomName},
    level::Rule,
    room::{RoomEvent, event::EventKind},
    store::View,
};
use serde::{Deserialize, Serialize};

use crate::{
    Domain, Growth, State, Transaction,
    api_key_table::Seed,
    api_keys, application_limits,
    application_table::{self, Application, ApplicationTable, ApplicationTerms},
    jobs::{self, JobKind, JobPolicy, Jobs},
    usage_table, withdrawals,
};

/// Most applications, the removed ones included.
pub const APPLICATIONS_MAX: usize = 256;
/// Most prefixes, those of deleted applications included. Each takes about 200 bytes of memory.
const PREFIXES_MAX: usize = 10_000;

/// A change of an application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ApplicationCommand {
    /// Adds it, or if it exists only the keys. Any node does that.
    Add(ApplicationName, ApplicationTerms),
    /// Changes it, if it exists. Only the leader does that, so that differing nodes do not take
    /// turns.
    Update(ApplicationName, ApplicationTerms),
    /// Drops one that was removed, with its usage. Its names and keys become ordinary ones.
    /// [`Self::Delete`] replaces this from `Rule::ApplicationStates` on.
    Forget(ApplicationName),
    /// It has so many streams, which only the nodes know.
    CountStreams(ApplicationName, u64),
    /// Makes a stored one. With `adopts`, one that has left the configuration becomes that.
    Create { name: ApplicationName, adopts: bool, settings: ApplicationChange },
    /// Changes a stored one.
    Change(ApplicationName, ApplicationChange),
    /// Suspends it, or with `false` resumes it.
    Suspend(ApplicationName, bool),
    /// Gives it another seed, which ends its links.
    RotateSeed(ApplicationName, Seed),
    /// Begins to delete one that is suspended or removed, and revokes its stored keys.
    Delete(ApplicationName),
    /// The data of one that is being deleted is gone.
    FinishDeletion(ApplicationName),
}

/// Settings of a stored application. What is absent stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplicationChange {
    /// `None` lifts a limit.
    pub limits: Vec<(Limit, Option<u64>)>,
    pub allows_sign_up: Option<bool>,
    /// 0 removes it.
    pub sub_app_id: Option<u64>,
    /// Sealed.
    pub webhook_urls: Option<Vec<u8>>,
}

/// The job that removes all that an application owns. It is named as the application.
pub struct DeleteApplication;

impl JobKind for DeleteApplication {
    const KIND: &'static str = "delete_application";
    type Spec = ();
    type Checkpoint = ();
    type Output = ();
}

/// Applications. An event says that their terms have changed.
pub struct Applications;

impl Domain for Applications {
    const TAG: u8 = application_table::TAG;
    const TRACE_NAME: &'static str = "state::applications::Applications";
    type Command = ApplicationCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: ApplicationCommand) -> Result<(), NodeError> {
        match command {
            ApplicationCommand::Add(name, terms) => add(tx, name, terms)?,
            ApplicationCommand::Update(name, terms) => update(tx, &name, terms)?,
            ApplicationCommand::Forget(name) => forget(tx, &name)?,
            ApplicationCommand::CountStreams(name, streams) => {
                application_limits::announce(tx, &name, Limit::Streams, streams);
                return Ok(());
            }
            ApplicationCommand::Create { name, adopts, settings } => {
                create(tx, name, adopts, settings)?;
            }
            ApplicationCommand::Change(name, settings) => change(tx, &name, settings)?,
            ApplicationCommand::Suspend(name, is_suspended) => suspend(tx, &name, is_suspended)?,
            ApplicationCommand::RotateSeed(name, seed) => {
                let mut application = living(tx, &name)?;
                application.administration.seed = Some(seed);
                application_table::put(tx, application);
            }
            ApplicationCommand::Delete(name) => delete(tx, &name)?,
            ApplicationCommand::FinishDeletion(name) => finish_deletion(tx, &name)?,
        }
        withdrawals::follow_applications(tx);
        tx.emit::<Self>(vec![()]);
        Ok(())
    }

    fn follow(tx: &mut Transaction<'_>, events: &[RoomEvent]) {
        let is_join = |event: &&RoomEvent| matches!(event.kind, EventKind::ParticipantJoined(..));
        if let Some(join) = events.iter().find(is_join) {
            announce_count(tx, &join.room, Limit::Participants, State::participants_of);
        }
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        application_table::is_application_row(key)
    }

    /// An application that was deleted comes back suspended.
    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let mut changes = Vec::new();
        for later in ApplicationTable::read(later).all_with_deleted() {
            let name = &later.name;
            let Ok(mut application) = living(tx, name) else { continue };
            let own = &mut application.administration;
            if own.state == ApplicationState::Active && !later.is_active() {
                own.state = ApplicationState::Suspended;
                changes.push(format!("the application {name} is suspended"));
            }
            if later.administration.seed.is_some() && own.seed != later.administration.seed {
                own.seed = later.administration.seed;
                changes.push(format!("the application {name} keeps its later seed"));
            }
            application_table::put(tx, application);
        }
        changes
    }

    fn follow_egress(tx: &mut Transaction<'_>, egress: &Egress) {
        if egress.state == EgressState::Starting {
            announce_count(tx, &egress.room, Limit::Egresses, State::egresses_of);
        }
    }
}

impl Growth for ApplicationCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

fn add(
    tx: &mut Transaction<'_>,
    name: ApplicationName,
    terms: ApplicationTerms,
) -> Result<(), NodeError> {
    let applications = &tx.state().applications;
    if let Some(mut known) = applications.get(name.as_str()).cloned() {
        known.terms.keys.extend(terms.keys);
        application_table::put(tx, known);
        return Ok(());
    }

    check_room(tx)?;
    application_table::put(tx, Application::new(name, terms));
    Ok(())
}

fn check_room(tx: &Transaction<'_>) -> Result<(), NodeError> {
    let applications = &tx.state().applications;
    let message = if applications.all().count() >= APPLICATIONS_MAX {
        format!("the cluster has {APPLICATIONS_MAX} applications already")
    } else if applications.all_with_deleted().count() >= PREFIXES_MAX {
        format!("the cluster has had {PREFIXES_MAX} applications, whose prefixes stay taken")
    } else {
        return Ok(());
    };
    Err(NodeError::new(ErrorCode::TooMany, message))
}

fn update(
    tx: &mut Transaction<'_>,
    name: &ApplicationName,
    terms: ApplicationTerms,
) -> Result<(), NodeError> {
    let application = existing(tx, name)?;
    // The leader may have read its configuration before an operator's command.
    if !application.administration.is_stored && !application.administration.state.is_final() {
        put_with_terms(tx, application, terms);
    }
    Ok(())
}

fn put_with_terms(tx: &mut Transaction<'_>, mut application: Application, terms: ApplicationTerms) {
    let before = core::mem::replace(&mut application.terms, terms).limits;
    let limits = &application.terms.limits;
    application.announced.retain(|(limit, _), _| before.get(limit) == limits.get(limit));

    let name = application.name.clone();
    application_table::put(tx, application);
    application_limits::read_meters(tx, &name);
}

fn create(
    tx: &mut Transaction<'_>,
    name: ApplicationName,
    adopts: bool,
    settings: ApplicationChange,
) -> Result<(), NodeError> {
    let mut application = match tx.state().applications.get(name.as_str()) {
        None => {
            check_room(tx)?;
            Application::new(name, ApplicationTerms::default())
        }
        Some(known) if known.administration.state.is_final() => {
            let message = format!("name: {name} was deleted, and its prefix is never used again");
            return Err(NodeError::new(ErrorCode::NameTaken, message));
        }
        Some(known) if adopts && known.terms.is_removed => known.clone(),
        Some(_) => {
            let message = format!("name: the application {name} exists");
            return Err(NodeError::new(ErrorCode::NameTaken, message));
        }
    };

    application.administration.is_stored = true;
    application.terms.is_removed = false;
    put_with_settings(tx, application, settings)
}

fn change(
    tx: &mut Transaction<'_>,
    name: &ApplicationName,
    settings: ApplicationChange,
) -> Result<(), NodeError> {
    let application = living(tx, name)?;
    if !application.administration.is_stored {
        let message = format!("its settings come from [applications.{name}]; change them there");
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
    }
    put_with_settings(tx, application, settings)
}

fn put_with_settings(
    tx: &mut Transaction<'_>,
    mut application: Application,
    settings: ApplicationChange,
) -> Result<(), NodeError> {
    let mut terms = application.terms.clone();
    if let Some(id) = settings.sub_app_id {
        let has_it = |other: &Application| other.terms.sub_app_id == Some(id);
        if tx.state().applications.all().any(|any| any.name != application.name && has_it(any)) {
            let message = "subAppId: another application has it";
            return Err(NodeError::new(ErrorCode::MalformedRequest, message));
        }
        terms.sub_app_id = Some(id).filter(|id| *id != 0);
    }

    for (limit, maximum) in settings.limits {
        match maximum {
            Some(maximum) => terms.limits.insert(limit, maximum),
            None => terms.limits.remove(&limit),
        };
    }
    terms.allows_sign_up = settings.allows_sign_up.unwrap_or(terms.allows_sign_up);
    if let Some(urls) = settings.webhook_urls {
        application.administration.webhook_urls = urls;
    }
    put_with_terms(tx, application, terms);
    Ok(())
}

fn suspend(
    tx: &mut Transaction<'_>,
    name: &ApplicationName,
    is_suspended: bool,
) -> Result<(), NodeError> {
    let mut application = living(tx, name)?;
    application.administration.state =
        if is_suspended { ApplicationState::Suspended } else { ApplicationState::Active };
    application_table::put(tx, application);
    tx.wake_leader();
    Ok(())
}

fn delete(tx: &mut Transaction<'_>, name: &ApplicationName) -> Result<(), NodeError> {
    let mut application = existing(tx, name)?;
    if application.administration.state.is_final() {
        return Ok(());
    }
    if application.is_active() && !application.terms.is_removed {
        let message = "the application is in use; suspend it first";
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
    }

    queue_deletion(tx, name)?;
    application.administration.state = ApplicationState::Deleting;
    application.administration.webhook_urls.clear();
    application.terms.allows_sign_up = false;
    application_table::put(tx, application);
    api_keys::revoke_all_of(tx, name);
    tx.wake_leader();
    Ok(())
}

fn queue_deletion(tx: &mut Transaction<'_>, name: &ApplicationName) -> Result<(), NodeError> {
    // Every attempt reads all tables, so one that cannot succeed is not repeated often.
    let policy = JobPolicy {
        backoff_max: Duration::from_mins(5),
        keep_for: Duration::ZERO,
        ..JobPolicy::default()
    };
    Jobs::apply(tx, jobs::create::<DeleteApplication>(name.as_str(), &(), policy)).map(drop)
}

fn finish_deletion(tx: &mut Transaction<'_>, name: &ApplicationName) -> Result<(), NodeError> {
    let before = existing(tx, name)?;
    if before.administration.state != ApplicationState::Deleting {
        return Ok(());
    }

    // The keys of files stay confined to it, and so refused.
    let terms =
        ApplicationTerms { keys: before.terms.keys, is_removed: true, ..Default::default() };
    let mut deleted = Application::new(before.name, terms);
    deleted.administration.state = ApplicationState::Deleted;
    application_table::put(tx, deleted);
    if tx.level.has(Rule::UsageOutlastsDeletion) {
        usage_table::close(tx, name);
    } else {
        usage_table::remove_all(tx, name);
    }
    Ok(())
}

fn forget(tx: &mut Transaction<'_>, name: &ApplicationName) -> Result<(), NodeError> {
    if !existing(tx, name)?.terms.is_removed {
        let message = format!("remove [applications.{name}] from every node's configuration first");
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
    }
    if tx.level.has(Rule::ApplicationStates) {
        let message = "the feature level has just been raised; ask again";
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message));
    }
    application_table::remove(tx, name);
    usage_table::remove_all(tx, name);
    Ok(())
}

/// The application of this name, unless it is deleted or being deleted.
pub(crate) fn living(
    tx: &Transaction<'_>,
    name: &ApplicationName,
) -> Result<Application, NodeError> {
    let application = existing(tx, name)?;
    if application.administration.state.is_final() {
        let message = format!("the application {name} was deleted");
        return Err(NodeError::new(ErrorCode::NotFound, message));
    }
    Ok(application)
}

fn existing(tx: &Transaction<'_>, name: &ApplicationName) -> Result<Application, NodeError> {
    let application = tx.state().applications.get(name.as_str()).cloned();
    application.ok_or_else(|| NodeError::new(ErrorCode::NotFound, "there is no such application"))
}

fn announce_count(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    limit: Limit,
    count: fn(&State, &ApplicationName) -> u64,
) {
    let owner = tx.state().applications.owner(room.as_str());
    if let Some(owner) = owner.filter(|owner| owner.terms.limits.contains_key(&limit)) {
        let name = owner.name.clone();
        let used = count(tx.state(), &name);
        application_limits::announce(tx, &name, limit, used);
    }
}
