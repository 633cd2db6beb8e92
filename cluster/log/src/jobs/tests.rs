//! Tests of the job runner, on the runtime's paused clock.

use std::{sync::Arc, time::Duration};

use proto::{error::ErrorCode, id::NodeId};
use state_machine::jobs::{self, Job, JobId, JobKind, JobPolicy, Jobs, Leased as _};
use tokio::sync::{mpsc, oneshot};

use super::{Attempt, AttemptEnd, JobQueue, Runner, Worker};
use crate::{
    LogClient,
    tests::{pass, start},
};

/// A worker that hands its attempts to the test, and panics if the test drops one.
struct Count(mpsc::Sender<Begun>);

type Begun = (Attempt<Count>, oneshot::Sender<AttemptEnd<Count>>);

impl JobKind for Count {
    const KIND: &'static str = "count";
    type Spec = u32;
    type Checkpoint = u32;
    type Output = u32;
}

impl Worker for Count {
    type Kind = Self;

    fn can_run(&self, name: &str, _: &u32) -> bool {
        name == "sheep"
    }

    async fn run(&self, attempt: Attempt<Self>) -> AttemptEnd<Self> {
        let (cancel, (end, ended)) = (attempt.cancel.clone(), oneshot::channel());
        self.0.send((attempt, end)).await.unwrap();
        cancel.run_until_cancelled(ended).await.map_or(AttemptEnd::Release, Result::unwrap)
    }
}

async fn soon<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(60), future).await.unwrap()
}

fn put(log: &LogClient, name: &str) {
    drop(log.submit::<Jobs>(&jobs::put::<Count>(name, &7, JobPolicy::default())));
}

fn job(log: &LogClient, name: &str) -> Job {
    log.state().jobs.get(&JobId::of::<Count>(name)).unwrap().clone()
}

fn run(log: &LogClient) -> (Runner, mpsc::Receiver<Begun>) {
    let (sender, attempts) = mpsc::channel(8);
    put(log, "sheep");
    (Runner::start(log, Arc::new(Count(sender))), attempts)
}

#[tokio::test(start_paused = true)]
async fn a_job_whose_worker_panicked_is_finished_from_its_checkpoint() {
    let (_, log) = start();
    let (_, mut attempts) = run(&log);
    put(&log, "goats");
    let (first, end) = soon(attempts.recv()).await.unwrap();
    first.save(&3).await.unwrap();
    drop(end);
    let (second, end) = soon(attempts.recv()).await.unwrap();
    assert_eq!((second.spec, second.checkpoint), (7, Some(3)));
    assert!(first.save(&4).await.is_err());
    let mut changes = log.subscribe::<Jobs>();
    assert!(end.send(AttemptEnd::Done(7)).is_ok());
    soon(changes.next()).await;
    assert_eq!(job(&log, "sheep").output::<Count>(), Some(7));
    assert_eq!(job(&log, "goats").attempts, 0, "this node cannot run it");
}

#[tokio::test(start_paused = true)]
async fn a_node_that_is_cut_off_stops_and_goes_on_under_a_new_epoch() {
    let (memory, log) = start();
    let (runner, mut attempts) = run(&log);
    let (first, _end) = soon(attempts.recv()).await.unwrap();
    memory.set_has_leader(false);
    soon(first.cancel.cancelled()).await;
    memory.set_has_leader(true);
    let (second, _end) = soon(attempts.recv()).await.unwrap();
    assert!(second.epoch > first.epoch);
    soon(runner.stop()).await;
    assert!(second.cancel.is_cancelled());
    assert_eq!(job(&log, "sheep").lease(), None);
}

#[tokio::test(start_paused = true)]
async fn a_runner_that_was_idle_takes_a_job_and_stops_it_when_cut_off() {
    let (memory, log) = start();
    let (sender, mut attempts) = mpsc::channel(8);
    let _runner = Runner::start(&log, Arc::new(Count(sender)));
    pass(Duration::from_secs(60)).await;

    put(&log, "sheep");
    let (attempt, _end) = soon(attempts.recv()).await.unwrap();
    memory.set_has_leader(false);
    soon(attempt.cancel.cancelled()).await;
}

#[tokio::test(start_paused = true)]
async fn leases_of_a_dead_node_and_of_an_earlier_process_are_claimed_again() {
    for holder in [NodeId(1), NodeId(2)] {
        let (_, log) = start();
        put(&log, "sheep");
        log.submit::<Jobs>(&Jobs::claim(JobId::of::<Count>("sheep"), holder, None)).await.unwrap();
        let (attempt, _end) = soon(run(&log).1.recv()).await.unwrap();
        assert_eq!(attempt.epoch, 2);
        log.submit::<Jobs>(&jobs::remove::<Count>("sheep")).await.unwrap();
        soon(attempt.cancel.cancelled()).await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_file_of_saved_jobs_stays_until_the_cluster_has_them() {
    let (memory, log) = start();
    let (sender, mut attempts) = mpsc::channel(8);
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("counts.json");
    std::fs::write(&file, "{}").unwrap();
    let saved = vec![("sheep".to_owned(), 7), ("goats".to_owned(), 1)];

    memory.set_has_leader(false);
    let queue = JobQueue::start_with_import(&log, Arc::new(Count(sender)), file.clone(), saved);
    let removal = jobs::remove::<Count>("goats");
    assert_eq!(queue.submit(&removal).await.unwrap_err().code, ErrorCode::NoLeader);
    assert!(file.exists());

    memory.set_has_leader(true);
    assert!(queue.submit(&removal).await.unwrap().is_some(), "a removal follows the import");
    assert!(!file.exists());
    assert_eq!(queue.count(), 1);
    assert_eq!(queue.job("sheep").unwrap().policy.prefer, Some(NodeId(1)));
    let _running = soon(attempts.recv()).await.unwrap();
}
