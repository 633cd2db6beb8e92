//! The job that one node holds: it claims what is due, submits it, and records what carriers say.
//!
//! Codemap: `plan` what to do with the queue, pure; `last_resort` the same for unread chat
//! messages; `links` the carriers' links and their load; `recorder` reports on their way to the
//! log.

mod last_resort;
mod links;
mod plan;
mod recorder;

use std::{sync::Arc, time::Duration};

use cluster_log::{
    LogClient, Subscription, Update,
    jobs::{Attempt, AttemptEnd, Worker},
};
use proto::{error::NodeError, time::LogTime};
use state_chat::sms::{Dispatch, Output, Sms as Domain, SmsCommand, SmsEvent, Status};
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;

use self::links::Links;
use crate::sms::{Sms, setup::Setup};

/// How often the holder looks at the clock, its links and the configuration.
const TICK: Duration = Duration::from_millis(100);

/// The present by both clocks. They differ only after a clock that ran ahead was corrected.
#[derive(Clone, Copy, Debug)]
struct Now {
    /// For the times in rows.
    log: LogTime,
    /// For the hour of the day.
    wall: LogTime,
}

pub(crate) struct DispatchWorker(pub(crate) Sms);

impl Worker for DispatchWorker {
    type Kind = Dispatch;

    fn can_run(&self, _: &str, (): &()) -> bool {
        self.0.current_setup().is_some()
    }

    async fn run(&self, attempt: Attempt<Dispatch>) -> AttemptEnd<Dispatch> {
        let Attempt { epoch, cancel, log, .. } = attempt;
        let Some(setup) = self.0.current_setup() else { return AttemptEnd::Release };
        let (recorder, recording) = recorder::start(log.clone());
        let holder = Holder {
            sms: &self.0,
            updates: log.subscribe(),
            links: Links::connect(&setup, recorder),
            queue_due_at: Some(LogTime(0)),
            unread_due_at: Some(LogTime(0)),
            log,
            epoch,
            setup,
        };
        match tokio::join!(holder.run(&cancel), recording).0 {
            Ok(()) => AttemptEnd::Release,
            Err(error) => AttemptEnd::Retry(error.message),
        }
    }
}

/// One lease of the job.
struct Holder<'a> {
    sms: &'a Sms,
    log: LogClient,
    epoch: u64,
    setup: Arc<Setup>,
    updates: Subscription<Domain>,
    links: Links,
    /// When the queue is read next; `None` until something happens.
    queue_due_at: Option<LogTime>,
    /// The same for unread chat messages.
    unread_due_at: Option<LogTime>,
}

impl Holder<'_> {
    async fn run(mut self, cancel: &CancellationToken) -> Result<(), NodeError> {
        let served = self.serve(cancel).await;
        self.links.close().await;
        served
    }

    /// A claim is never abandoned halfway: its messages would count as possibly sent.
    async fn serve(&mut self, cancel: &CancellationToken) -> Result<(), NodeError> {
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !cancel.is_cancelled() && self.follow_reload() {
            while let Some(update) = self.updates.try_next() {
                self.on_update(&update);
            }
            self.publish_links().await?;
            if self.unread_due_at.is_some_and(|at| at <= self.log.log_time()) {
                self.remind().await?;
            }
            if self.queue_due_at.is_some_and(|at| at <= self.log.log_time()) {
                self.dispatch().await?;
            }
            tokio::select! {
                update = self.updates.next() => self.on_update(&update),
                () = self.links.submission_ended() => self.queue_due_at = Some(LogTime(0)),
                _ = ticks.tick() => {}
                () = cancel.cancelled() => {}
            }
        }
        Ok(())
    }

    /// Takes over a reloaded configuration. `false` if that needs new links, and so a new lease.
    fn follow_reload(&mut self) -> bool {
        let Some(setup) = self.sms.current_setup() else { return false };
        if Arc::ptr_eq(&setup, &self.setup) {
            return true;
        }
        let [old, new] = [&self.setup, &setup].map(|it| it.carriers.iter().map(|it| it.sources()));
        let is_same = old.eq(new) && setup.keys.fingerprint() == self.setup.keys.fingerprint();
        self.setup = setup;
        (self.queue_due_at, self.unread_due_at) = (Some(LogTime(0)), Some(LogTime(0)));
        is_same
    }

    fn on_update(&mut self, update: &Update<Domain>) {
        let has = |event| match update {
            Update::Events { events, .. } => events.contains(&event),
            Update::Gap | Update::Done(..) => true,
        };
        if has(SmsEvent::Changed(Status::Waiting)) {
            self.queue_due_at = Some(LogTime(0));
        }
        if has(SmsEvent::Unread) {
            self.unread_due_at.get_or_insert(LogTime(0));
        }
    }

    async fn publish_links(&mut self) -> Result<(), NodeError> {
        for (carrier, link) in self.links.take_changes() {
            self.submit(&SmsCommand::SetLink { epoch: self.epoch, carrier, link }).await?;
            self.queue_due_at = Some(LogTime(0));
        }
        Ok(())
    }

    async fn dispatch(&mut self) -> Result<(), NodeError> {
        let setup = Arc::clone(&self.setup);
        let loads = self.links.loads();
        let now = self.now();
        // A refused read is repeated at the next tick.
        let read = self.log.read(move |rows| plan::plan(rows, now, &setup, loads));
        let Ok(plan::Plan { steps, due_at }) = read.await else { return Ok(()) };
        // Marketing waits for an hour of the day, so the wait is measured by the wall clock.
        self.queue_due_at = due_at.map(|at| self.log.log_time_at(now.wall + at.since(now.log)));
        if steps.is_empty() {
            return Ok(());
        }
        let (decisions, submissions): (Vec<_>, Vec<_>) = steps.into_iter().unzip();
        let command = SmsCommand::Decide { epoch: self.epoch, decisions };
        let Output::Claimed(grants) = self.submit(&command).await? else { return Ok(()) };
        let granted = submissions.into_iter().zip(grants).filter(|(_, is_granted)| *is_granted);
        granted.filter_map(|(outgoing, _)| outgoing).for_each(|it| self.links.submit(it));
        self.queue_due_at = Some(LogTime(0));
        Ok(())
    }

    async fn remind(&mut self) -> Result<(), NodeError> {
        let setup = Arc::clone(&self.setup);
        let now = self.now();
        let read = self.log.read(move |rows| last_resort::judge(rows, now, &setup));
        let Ok((verdicts, due_at)) = read.await else { return Ok(()) };
        self.unread_due_at = due_at;
        if !verdicts.is_empty() {
            self.submit(&SmsCommand::Remind(verdicts)).await?;
            self.unread_due_at = Some(LogTime(0));
        }
        Ok(())
    }

    fn now(&self) -> Now {
        Now { log: self.log.log_time(), wall: self.log.now() }
    }

    fn submit(&self, command: &SmsCommand) -> impl Future<Output = Result<Output, NodeError>> {
        let log = self.log.clone();
        async move { Ok(log.submit_until_applied::<Domain>(command).await?) }
    }
}
