//! The job that removes all that a deleted application owns.
//!
//! It works in *rounds*, and ends with the first that finds nothing. So it needs no checkpoint: the
//! node that takes it over begins another round.
//!
//! | a round removes | by |
//! |---|---|
//! | groups, with their messages | dismissing them |
//! | private conversations, and the rows of all other parts | a pass of [`ApplicationSweeps`] |
//! | recordings and screenshots, also from the bucket | [`Recordings`] |
//! | accounts, with their files, reports, push targets and owned rooms | erasing them |
//!
//! Accounts come last. Each batch of erasures reads every message that is left in the cluster, and
//! has the nodes purge their files of all that was removed before it.

use std::{sync::Arc, time::Duration};

use cluster_log::{
    LogClient, SubmitError,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use futures_util::{FutureExt as _, future::BoxFuture};
use live_origin::record::Recordings;
use platform_runtime::conditions::Condition;
use proto::{
    application::ApplicationState,
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    level::Rule,
    store::View,
    time::LogTime,
};
use state_chat::{
    domain::Chat,
    erasures,
    erasures::{ErasureCommand, Erasures},
    model::{
        Actor, Answer, ChatAction, ChatCommand, Query, QueryKind, command::GroupAction,
        query::PageOf,
    },
};
use state_machine::{
    application_sweep::{ApplicationSweeps, SweepCommand, SweepCursor},
    applications::{ApplicationCommand, Applications, DeleteApplication},
};
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep},
};

/// Rounds of one attempt. The second removes what the erasures have left, and the third is the
/// usual last one.
const ROUNDS_MAX: usize = 6;
/// In this time the nodes react to a round, for example by hanging up.
const ROUND_PAUSE: Duration = Duration::from_secs(2);
/// After each step, others have the rows and the log for so many times as long as it took.
const PAUSE_FACTOR: u32 = 3;
/// A step that has waited for a new leader has loaded nothing.
const PAUSE_MAX: Duration = Duration::from_millis(100);
/// How often the job looks whether a batch is gone.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// A batch that takes longer fails the attempt, so that operators hear of it.
const BATCH_WITHIN: Duration = Duration::from_mins(10);
/// Dismissed groups that wait for housekeeping at once. Other customers' expiries wait behind them.
const GROUPS_MAX: usize = 16;
/// Erasures that wait at once. One scan serves 256, so other customers' share the same scan.
const ERASURES_MAX: usize = 100;

const BACKEND: Actor = Actor::Backend { user: None };

const DELETION_STUCK: Condition = Condition::new(
    "applicationDeletionStuck",
    "Mend the cause, if the text names one. The deletion goes on by itself.",
    "/docs/operating/applications.html#if-it-does-not-work",
);

/// Something of chat that one command deletes, and that the cluster then removes in the background.
struct ChatKind {
    /// In the plural, for the finding.
    name: &'static str,
    /// The next few ids after one, of any owner.
    following: fn(&dyn View, &str) -> Vec<ChatEntry>,
    delete: fn(&LogClient, &str) -> Deletion,
}

struct ChatEntry {
    id: String,
    is_gone: bool,
}

/// The command is in the queue before this is awaited, so a batch shares one write to the disks.
type Deletion = BoxFuture<'static, Result<(), NodeError>>;

const GROUPS: ChatKind = ChatKind { name: "groups", following: groups_after, delete: dismiss };
const ACCOUNTS: ChatKind = ChatKind { name: "accounts", following: accounts_after, delete: erase };

/// Runs the jobs of deleted applications on this node.
pub(crate) fn run_deletions(log: &LogClient, recordings: Recordings) {
    Runner::start(log, Arc::new(Deleter { recordings, turn: Semaphore::new(1) }));
}

struct Deleter {
    recordings: Recordings,
    /// The jobs take their rounds in turn, so that many load the cluster no more than one.
    turn: Semaphore,
}

impl Worker for Deleter {
    type Kind = DeleteApplication;

    async fn run(&self, attempt: Attempt<DeleteApplication>) -> AttemptEnd<DeleteApplication> {
        let Attempt { name, log, cancel, .. } = &attempt;
        let application = ApplicationName::from(name.as_str());
        match cancel.run_until_cancelled(self.delete(log, &application)).await {
            Some(Ok(())) => {
                DELETION_STUCK.clear(name);
                AttemptEnd::Done(())
            }
            Some(Err(NodeError { message, .. })) => {
                let text = format_args!("The application {name} is not deleted yet: {message}");
                DELETION_STUCK.occurred(name, text);
                AttemptEnd::Retry(message)
            }
            None => AttemptEnd::Release,
        }
    }
}

impl Deleter {
    async fn delete(
        &self,
        log: &LogClient,
        application: &ApplicationName,
    ) -> Result<(), NodeError> {
        // An earlier attempt may have been lost after its last command.
        let state =
            log.state().applications.get(application.as_str()).map(|own| own.administration.state);
        if state != Some(ApplicationState::Deleting) {
            return Ok(());
        }

        let mut found = "";
        for _ in 0..ROUNDS_MAX {
            let Some(kind) = self.round(log, application).await? else {
                // Without the rule, the last command would remove the application's usage.
                log.until_rule(Rule::UsageOutlastsDeletion).await;
                let finish = ApplicationCommand::FinishDeletion(application.clone());
                log.submit_until_applied::<Applications>(&finish).await?;
                tracing::info!(%application, "the application is deleted, with all its data");
                return Ok(());
            };
            found = kind;
            sleep(ROUND_PAUSE).await;
        }
        Err(NodeError::new(ErrorCode::StillInUse, format!("data stays or comes back in {found}")))
    }

    /// Returns a kind of data that the application had.
    async fn round(
        &self,
        log: &LogClient,
        application: &ApplicationName,
    ) -> Result<Option<&'static str>, NodeError> {
        let _turn = self.turn.acquire().await;
        let groups = GROUPS.delete_all(log, application).await?;
        let rows = sweep(log, application).await?;
        let recordings = self.delete_recordings(application).await?;
        let accounts = ACCOUNTS.delete_all(log, application).await?;
        Ok(groups.or(rows).or(recordings).or(accounts))
    }

    async fn delete_recordings(
        &self,
        application: &ApplicationName,
    ) -> Result<Option<&'static str>, NodeError> {
        let failed = |error| NodeError::new(ErrorCode::StorageUnavailable, error);
        let mut after = String::new();
        while let Some(last) =
            self.recordings.delete_page_of(application, &after).await.map_err(failed)?
        {
            after = last;
            sleep(PAUSE_MAX).await;
        }
        Ok((!after.is_empty()).then_some("recordings"))
    }
}

impl ChatKind {
    /// Returns its name if the application had any.
    async fn delete_all(
        &self,
        log: &LogClient,
        application: &ApplicationName,
    ) -> Result<Option<&'static str>, NodeError> {
        let mut found = None;
        for prefix in application.prefixes() {
            let mut batch = self.batch(log, &prefix, &prefix).await?;
            let mut after = prefix.clone();
            while let Some(last) = batch.last() {
                let left = batch.iter().filter(|entry| !entry.is_gone);
                let deletions: Vec<Deletion> =
                    left.map(|own| (self.delete)(log, &own.id)).collect();
                if !deletions.is_empty() {
                    found = Some(self.name);
                    for deletion in deletions {
                        deletion.await?;
                    }
                    self.until_gone(log, &prefix, &after).await?;
                }

                after.clone_from(&last.id);
                batch = self.batch(log, &prefix, &after).await?;
            }
        }
        Ok(found)
    }

    async fn until_gone(
        &self,
        log: &LogClient,
        prefix: &str,
        after: &str,
    ) -> Result<(), NodeError> {
        let deadline = Instant::now() + BATCH_WITHIN;
        while !self.batch(log, prefix, after).await?.iter().all(|entry| entry.is_gone) {
            if Instant::now() > deadline {
                let message = format!("removing the {} after {after} takes too long", self.name);
                return Err(NodeError::new(ErrorCode::StillInUse, message));
            }
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    async fn batch(
        &self,
        log: &LogClient,
        prefix: &str,
        after: &str,
    ) -> Result<Vec<ChatEntry>, NodeError> {
        let (following, after) = (self.following, after.to_owned());
        let mut batch = log.read(move |rows| following(rows, &after)).await?;
        batch.retain(|entry| entry.id.starts_with(prefix));
        Ok(batch)
    }
}

/// Makes one pass, and returns a domain that had rows of the application.
async fn sweep(
    log: &LogClient,
    application: &ApplicationName,
) -> Result<Option<&'static str>, NodeError> {
    let mut found = None;
    let mut next = Some(SweepCursor::default());
    while let Some(from) = next {
        let began_at = Instant::now();
        let command = SweepCommand { application: application.clone(), from };
        let outcome = log.submit_until_applied::<ApplicationSweeps>(&command).await?;
        (found, next) = (found.or(outcome.found_in), outcome.next);
        sleep((began_at.elapsed() * PAUSE_FACTOR).min(PAUSE_MAX)).await;
    }
    Ok(found)
}

fn groups_after(rows: &dyn View, after: &str) -> Vec<ChatEntry> {
    let page = PageOf { after: after.parse().ok(), limit: GROUPS_MAX };
    let (Some(Answer::Groups(groups)), Some(Answer::NextDue(next_due))) =
        (ask(rows, QueryKind::Groups(page)), ask(rows, QueryKind::NextDue))
    else {
        return Vec::new();
    };

    // The task that forgets a group is due from its dismissal until it is done.
    let is_forgotten = |dismissed_at| next_due.is_none_or(|due| due > dismissed_at);
    let entries = groups.rows.into_iter().map(|(id, group)| ChatEntry {
        id: id.to_string(),
        is_gone: group.dismissed_at.is_some_and(is_forgotten),
    });
    entries.collect()
}

fn accounts_after(rows: &dyn View, after: &str) -> Vec<ChatEntry> {
    let page = PageOf { after: after.parse().ok(), limit: ERASURES_MAX };
    let Some(Answer::Accounts(accounts)) = ask(rows, QueryKind::Accounts(page)) else {
        return Vec::new();
    };

    let entries = accounts.rows.into_iter().map(|(user, _)| ChatEntry {
        id: user.to_string(),
        is_gone: erasures::of_user(rows, &user).is_some_and(|own| own.erased_at.is_some()),
    });
    entries.collect()
}

fn ask(rows: &dyn View, kind: QueryKind) -> Option<Answer> {
    state_chat::query(rows, LogTime(0), &Query { viewer: None, kind }).ok()
}

fn dismiss(log: &LogClient, id: &str) -> Deletion {
    let Ok(group) = id.parse() else { return unreadable(id) };
    let action = ChatAction::Group { group, action: GroupAction::Dismiss };
    let submitted = log.submit::<Chat>(&ChatCommand { actor: BACKEND, action });
    Box::pin(submitted.map(|outcome| match outcome {
        // It was dismissed before, perhaps with its community.
        Ok(_) | Err(SubmitError::Rejected(_)) => Ok(()),
        Err(error) => Err(error.into()),
    }))
}

fn erase(log: &LogClient, id: &str) -> Deletion {
    let Ok(user) = id.parse() else { return unreadable(id) };
    let submitted = log.submit::<Erasures>(&ErasureCommand::Erase { actor: BACKEND, user });
    Box::pin(submitted.map(|outcome| outcome.map(drop).map_err(Into::into)))
}

fn unreadable(id: &str) -> Deletion {
    let error = NodeError::new(ErrorCode::Internal, format!("{id:?} is no id"));
    Box::pin(std::future::ready(Err(error)))
}
