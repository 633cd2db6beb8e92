//! One attempt at a recording: its session with a browser, and its conclusion.
//!
//! Codemap: `session` browser, encoder and state machine; `output` the live stream, pushes and
//! pieces; `pieces` files and their storage; `report` checkpoints and events; `conclusion` asset
//! and export.

mod conclusion;
mod output;
mod pieces;
mod report;
mod session;

use std::{convert::Infallible, time::Duration};

use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use media_model::{Fault, FaultKind};
use state_machine::{
    endings::Provenance,
    jobs::{Job, JobStatus},
};
use tokio::sync::mpsc;

use self::session::Session;
use crate::pages::{
    PageAction, PageState,
    browser::Programs,
    host::{Call, Host, Reply, Room},
    job::{PageJob, Row},
};

/// A recording that no node has had room for this long is ended by any.
const QUEUED_MAX: Duration = Duration::from_secs(60);
/// A recording that is starting or busy takes no call.
const STOP_AGAIN_AFTER: Duration = Duration::from_millis(250);
/// Calls, and reports, that wait for one recording.
const WAITING_MAX: usize = 64;

impl Worker for Host {
    type Kind = PageJob;

    fn can_run(&self, id: &str, _: &String) -> bool {
        let Some(job) = self.job(id) else { return false };
        let JobStatus::Queued { not_before } = job.status else { return true };
        let has_room = || {
            self.places.available_permits() > 0
                && Programs::find(&self.config, &self.parts.sandbox).is_ok()
        };
        not_before + QUEUED_MAX <= self.context.log.log_time()
            || Row::of(&job).is_none_or(|row| row.page.state.has_ended())
            || has_room()
    }

    fn works_for(&self, job: &Job) -> Option<String> {
        Row::of(job).filter(|row| !row.page.state.has_ended()).map(|row| row.scope.library)
    }

    async fn run(&self, attempt: Attempt<PageJob>) -> AttemptEnd<PageJob> {
        let Some(mut row) = Row::decode(attempt.checkpoint.as_ref().unwrap_or(&attempt.spec))
        else {
            return AttemptEnd::GiveUp("the recording cannot be read".into());
        };
        row.page.node = Some(self.context.log.node().0);
        if !row.page.state.has_ended() && row.provenance.has_ended(&self.context.log.state()) {
            row.page.state = PageState::Ending;
        }
        if !row.page.state.has_ended() {
            if let Err(fault) = self.record(&attempt, &mut row).await {
                (row.page.state, row.page.fault) = (PageState::Ending, Some(fault));
            }
            if !row.page.state.has_ended() {
                return AttemptEnd::Release;
            }
        }
        match attempt.cancel.run_until_cancelled(self.conclude(&attempt, row)).await {
            Some(Ok(row)) => AttemptEnd::Done(row.encode()),
            Some(Err(error)) => AttemptEnd::Retry(error.message),
            None => AttemptEnd::Release,
        }
    }
}

impl Host {
    /// Records until the state is `ending`, or until another node is to go on.
    async fn record(&self, attempt: &Attempt<PageJob>, row: &mut Row) -> Result<(), Fault> {
        let programs = Programs::find(&self.config, &self.parts.sandbox);
        let (Ok(_place), Ok(programs)) = (self.places.try_acquire(), programs) else {
            return match self.roomiest().await {
                (_, Room::Free(1..)) => Ok(()),
                _ => Err(Fault::new(FaultKind::Unreachable, "no node has room for the page")),
            };
        };
        let (calls, called) = mpsc::channel(WAITING_MAX);
        let (reports, reported) = mpsc::channel(WAITING_MAX);
        let session = Session::start(self, programs, row.clone(), attempt.epoch, reports)?;
        let _listed = Listed::new(self, &attempt.name, calls);
        let reporting = self.report_all(attempt, row.announced, reported);
        let recording = async { tokio::join!(session.run(called, &attempt.cancel), reporting) };
        let (last, announced) = tokio::select! {
            ended = recording => ended,
            never = self.stop_with_makers(&attempt.name, row.provenance.clone()) => match never {},
        };
        *row = Row { announced, ..last };
        Ok(())
    }

    /// Stops a recording of this node when one of its makers ends.
    async fn stop_with_makers(&self, id: &str, provenance: Provenance) -> Infallible {
        self.context.log.watch_ending(provenance).ended().await;
        while matches!(self.call(id, Call::Act(PageAction::Stop)).await, Reply::Absent) {
            tokio::time::sleep(STOP_AGAIN_AFTER).await;
        }
        std::future::pending().await
    }
}

/// A recording's entry among those that run here.
struct Listed<'a>(&'a Host, &'a str);

impl<'a> Listed<'a> {
    fn new(host: &'a Host, id: &'a str, calls: crate::pages::host::Calls) -> Self {
        host.running().insert(id.to_owned(), calls);
        metrics::gauge!("stoa_pages_active").increment(1.0);
        Self(host, id)
    }
}

impl Drop for Listed<'_> {
    fn drop(&mut self) {
        self.0.running().remove(self.1);
        metrics::gauge!("stoa_pages_active").decrement(1.0);
    }
}
