//! Tests of the choice of workers.

use std::time::Duration;

use proto::{id::NodeId, time::LogTime};
use state_calls::agents::{Job, JobKey, JobType, Pool, Status};
use tokio::time::Instant;

use super::{OFFER_VALID_FOR, OFFERS_OF_WORKER_MAX, Scheduler};
use crate::agent_workers::worker::Worker;

fn pool(name: &str) -> Pool {
    Pool {
        agent_name: name.to_owned(),
        deployment: String::new(),
        namespace: String::new(),
        job_type: JobType::Room,
    }
}

fn worker(id: &str, load: f32) -> Worker {
    Worker {
        id: id.to_owned(),
        node: NodeId(1),
        pool: pool("tutor"),
        version: String::new(),
        registered_at: LogTime(0),
        load,
        is_full: false,
        jobs: 0,
    }
}

fn job(number: usize) -> Job {
    Job {
        key: JobKey { room: "hall".into(), id: format!("AJ_{number}") },
        dispatch: "AD_1".to_owned(),
        pool: pool("tutor"),
        participant: None,
        created_at: LogTime(0),
        failures: 0,
        last_error: String::new(),
        deserted_at: None,
        status: Status::Waiting { not_before: LogTime(0) },
    }
}

/// The ids of the workers that are asked.
fn plan(scheduler: &mut Scheduler, now: Instant, jobs: &[Job], workers: &[Worker]) -> Vec<String> {
    let jobs: Vec<&Job> = jobs.iter().collect();
    let workers: Vec<&Worker> = workers.iter().collect();
    let offers = scheduler.plan(now, &jobs, &workers);
    offers.into_iter().map(|(_, worker)| worker.id.clone()).collect()
}

#[test]
fn a_job_goes_to_the_least_loaded_worker_of_its_pool_that_is_not_full() {
    let workers = [
        Worker { pool: pool("scribe"), ..worker("other", 0.0) },
        Worker { is_full: true, ..worker("draining", 0.0) },
        worker("busy", 0.5),
        worker("idle", 0.1),
    ];
    assert_eq!(plan(&mut Scheduler::default(), Instant::now(), &[job(0)], &workers), ["idle"]);
}

#[test]
fn a_burst_is_shared_by_free_capacity_before_any_load_shows_it() {
    let mut scheduler = Scheduler::default();
    let now = Instant::now();
    let workers = [worker("a", 0.0), worker("b", 0.5), worker("c", 0.75)];

    let asked: Vec<String> =
        (0..70).flat_map(|number| plan(&mut scheduler, now, &[job(number)], &workers)).collect();
    let share = |id: &str| asked.iter().filter(|asked| *asked == id).count();
    assert_eq!([share("a"), share("b"), share("c")], [40, 20, 10]);
}

#[test]
fn each_worker_is_asked_once_and_again_after_a_pause() {
    let mut scheduler = Scheduler::default();
    let now = Instant::now();
    let jobs = [job(0)];
    let workers = [worker("a", 0.0), worker("b", 0.1), worker("late", 0.9)];

    for id in ["a", "b"] {
        assert_eq!(plan(&mut scheduler, now, &jobs, &workers[..2]), [id]);
        assert!(plan(&mut scheduler, now, &jobs, &workers[..2]).is_empty());
        scheduler.handle_declined(&jobs[0].key, id);
    }
    assert!(plan(&mut scheduler, now, &jobs, &workers[..2]).is_empty());
    assert_eq!(plan(&mut scheduler, now, &jobs, &workers), ["late"]);

    scheduler.handle_declined(&jobs[0].key, "late");
    assert_eq!(plan(&mut scheduler, now + Duration::from_secs(1), &jobs, &workers), ["a"]);
}

#[test]
fn an_offer_moves_on_when_its_worker_is_silent_or_gone() {
    let mut scheduler = Scheduler::default();
    let now = Instant::now();
    let jobs = [job(0)];
    let workers = [worker("a", 0.0), worker("b", 0.1), worker("c", 0.2)];

    assert_eq!(plan(&mut scheduler, now, &jobs, &workers), ["a"]);
    assert_eq!(plan(&mut scheduler, now, &jobs, &workers[1..]), ["b"]);
    assert_eq!(plan(&mut scheduler, now + OFFER_VALID_FOR, &jobs, &workers[1..]), ["c"]);
}

#[test]
fn a_worker_has_a_limit_of_open_offers() {
    let mut scheduler = Scheduler::default();
    let now = Instant::now();
    let jobs: Vec<Job> = (0..2 * OFFERS_OF_WORKER_MAX).map(job).collect();
    let workers = [worker("a", 0.0)];

    assert_eq!(plan(&mut scheduler, now, &jobs, &workers).len(), OFFERS_OF_WORKER_MAX);
    assert_eq!(plan(&mut scheduler, now, &jobs[2..], &workers).len(), 2);
}
