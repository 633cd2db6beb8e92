//! Tests of the job domain.

use alloc::{string::ToString as _, vec::Vec};
use core::time::Duration;

use proptest::{prelude::*, test_runner::RngSeed};
use proto::{error::ErrorCode, id::NodeId, level::Level, time::LogTime};

use super::{
    AttemptReport, JOBS_OF_KIND_LEGACY_MAX, Job, JobAction, JobCommand, JobId, JobKind, JobPolicy,
    JobStatus, Jobs, Leased as _, VALUE_BYTES_MAX, create, put, remove,
};
use crate::{CORE_DOMAINS, Machine, testing::Replica};

struct Count;

impl JobKind for Count {
    const KIND: &'static str = "count";
    type Spec = u32;
    type Checkpoint = u32;
    type Output = u32;
}

fn id() -> JobId {
    JobId::of::<Count>("sheep")
}

impl Replica {
    fn with_job(policy: JobPolicy) -> Self {
        let mut replica = Self::new(CORE_DOMAINS);
        replica.apply::<Jobs>(&put::<Count>("sheep", &7, policy)).unwrap();
        replica
    }

    fn job(&self) -> Option<&Job> {
        self.machine.state().jobs.get(&id())
    }

    /// Returns the epoch, if the node holds the lease afterwards.
    fn claim(&mut self, node: u16) -> Option<u64> {
        self.apply::<Jobs>(&Jobs::claim(id(), NodeId(node), None)).unwrap();
        self.job()?.lease().filter(|lease| lease.node == NodeId(node)).map(|lease| lease.epoch)
    }

    fn report(&mut self, epoch: u64, report: AttemptReport) {
        self.apply::<Jobs>(&JobCommand { job: id(), action: JobAction::Report { epoch, report } })
            .unwrap();
    }
}

#[test]
fn a_lost_nodes_job_goes_on_from_its_checkpoint_and_that_node_is_fenced_off() {
    let mut replica = Replica::with_job(JobPolicy { failures_max: 1, ..JobPolicy::default() });
    let first = replica.claim(1).unwrap();
    assert_eq!(replica.claim(2), None);
    replica.report(first, AttemptReport::checkpoint::<Count>(&3));
    assert_eq!((replica.tick(&[2, 1]), replica.tick(&[2])), (0, 1));
    let second = replica.claim(2).unwrap();
    replica.report(first, AttemptReport::checkpoint::<Count>(&4));
    replica.report(first, AttemptReport::done::<Count>(&0));
    assert_eq!(replica.job().unwrap().checkpoint::<Count>(), Some(3));
    replica.report(second, AttemptReport::done::<Count>(&7));
    let job = replica.job().unwrap();
    assert_eq!((job.output::<Count>(), job.attempts, job.failures), (Some(7), 2, 0));
}

#[test]
fn the_backoff_doubles_up_to_its_limit_and_the_last_failure_is_the_result() {
    let backoff_max = Duration::from_secs(5);
    let mut replica =
        Replica::with_job(JobPolicy { failures_max: 5, backoff_max, ..JobPolicy::default() });
    let mut pauses = Vec::new();
    while let Some(epoch) = replica.claim(1) {
        replica.report(epoch, AttemptReport::Failed(epoch.to_string()));
        assert_eq!(replica.claim(1), None);
        if let JobStatus::Queued { not_before } = replica.job().unwrap().status {
            pauses.push(not_before.since(replica.at).as_secs());
            replica.at = not_before;
        }
    }
    assert_eq!(pauses, [1, 2, 4, 5]);
    assert_eq!(
        replica.job().unwrap().status,
        JobStatus::Finished { at: replica.at, result: Err("5".into()) }
    );
}

#[test]
fn a_back_off_from_before_a_reset_of_log_time_has_passed() {
    let mut replica = Replica::with_job(JobPolicy::default());
    replica.at = LogTime(0) + Duration::from_hours(24);
    let epoch = replica.claim(1).unwrap();
    replica.report(epoch, AttemptReport::Failed("no sheep".into()));
    assert_eq!(replica.claim(1), None);

    replica.at = LogTime(0);
    assert_eq!(replica.claim(1), Some(epoch + 1));
}

#[test]
fn a_deadline_fails_a_running_job_and_its_result_is_forgotten_later() {
    let policy = JobPolicy { deadline: Some(LogTime(100)), ..JobPolicy::default() };
    let mut replica = Replica::with_job(policy);
    replica.claim(1).unwrap();
    replica.at = LogTime(100);
    assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
    assert!(matches!(replica.job().unwrap().status, JobStatus::Finished { result: Err(_), .. }));
    replica.at = replica.at + policy.keep_for;
    replica.tick(&[1]);
    assert_eq!(replica.job(), None);
}

#[test]
fn only_a_put_of_another_spec_restarts_a_job() {
    let (mut replica, policy) = (Replica::with_job(JobPolicy::default()), JobPolicy::default());
    replica.claim(1).unwrap();
    for (command, spec) in [
        (put::<Count>("sheep", &7, policy), 7),
        (create::<Count>("sheep", &8, policy), 7),
        (put::<Count>("sheep", &8, policy), 8),
    ] {
        replica.apply::<Jobs>(&command).unwrap();
        let job = replica.job().unwrap();
        assert_eq!((job.spec::<Count>(), job.lease().is_some()), (Some(spec), spec == 7));
    }
}

#[test]
fn an_oversized_checkpoint_is_refused_and_an_oversized_output_fails_the_job() {
    let (mut replica, large) =
        (Replica::with_job(JobPolicy::default()), [0].repeat(VALUE_BYTES_MAX + 1));
    let epoch = replica.claim(1).unwrap();
    let action = JobAction::Report { epoch, report: AttemptReport::Checkpoint(large.clone()) };
    let refused = replica.apply::<Jobs>(&JobCommand { job: id(), action });
    assert_eq!(refused.unwrap_err().code, ErrorCode::RequestTooLarge);
    replica.report(epoch, AttemptReport::Finished(Ok(large)));
    assert!(matches!(replica.job().unwrap().status, JobStatus::Finished { result: Err(_), .. }));
}

#[test]
fn a_kind_outgrows_the_limit_of_released_programs_only_at_level_4() {
    let mut replica = Replica::new(CORE_DOMAINS);
    let numbered = |number: usize| put::<Count>(&number.to_string(), &7, JobPolicy::default());
    for number in 0..JOBS_OF_KIND_LEGACY_MAX {
        replica.apply_at::<Jobs>(Level::LIBRARY, &numbered(number)).unwrap();
    }

    let one_more = numbered(JOBS_OF_KIND_LEGACY_MAX);
    let refused = replica.apply_at::<Jobs>(Level::LIBRARY, &one_more);
    assert_eq!(refused.unwrap_err().code, ErrorCode::TooManyJobs);
    replica.apply_at::<Jobs>(Level::STORE, &one_more).unwrap();
}

#[test]
fn jobs_are_found_by_kind_and_holder_and_those_of_every_lost_node_are_released() {
    let mut replica = Replica::new(CORE_DOMAINS);
    for kind in ["a", "b"] {
        for node in [0, 1, 2, u16::MAX] {
            let job = JobId { kind: kind.into(), name: node.to_string() };
            let queue =
                JobCommand { job: job.clone(), ..put::<Count>("", &7, JobPolicy::default()) };
            replica.apply::<Jobs>(&queue).unwrap();
            replica.apply::<Jobs>(&Jobs::claim(job, NodeId(node), None)).unwrap();
        }
    }
    assert_eq!(replica.tick(&[1]), 6);

    let jobs = &replica.machine.state().jobs;
    let name = |job: &Job| job.id.name.clone();
    for kind in ["a", "b"] {
        assert_eq!(jobs.count(kind), 4);
        assert_eq!(jobs.queued(kind).map(name).collect::<Vec<_>>(), ["0", "2", "65535"]);
        assert_eq!(jobs.held_by(NodeId(1), kind).map(name).collect::<Vec<_>>(), ["1"]);
        assert_eq!(jobs.held_by(NodeId(0), kind).count(), 0);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(18), ..ProptestConfig::default() })]

    #[test]
    fn epochs_only_grow_and_commands_are_idempotent(steps in prop::collection::vec((0..8_u8, 0..3_u16), 1..80)) {
        let (mut replica, mut last) = (Replica::new(CORE_DOMAINS), 0_u64);
        for (kind, small) in steps {
            let epoch = last.saturating_sub(u64::from(small / 2));
            let report = |report| JobCommand { job: id(), action: JobAction::Report { epoch, report } };
            let command = match kind {
                0 => put::<Count>("sheep", &small.into(), JobPolicy::default()),
                1 => remove::<Count>("sheep"),
                2 | 3 => Jobs::claim(id(), NodeId(small), None),
                4 => Jobs::claim(id(), NodeId(small), Some(epoch)),
                5 => report(AttemptReport::Released),
                6 => report(AttemptReport::Failed("broken".into())),
                _ => report(AttemptReport::done::<Count>(&1)),
            };
            replica.at = replica.at + Duration::from_millis(600);
            let before = replica.apply::<Jobs>(&command).unwrap().and_then(|job| job.lease());
            if let Some(lease) = replica.job().and_then(Job::lease).filter(|lease| Some(*lease) != before) {
                prop_assert!(lease.epoch > last);
                last = lease.epoch;
            }
            let once = replica.rows.clone();
            replica.apply::<Jobs>(&command).unwrap();
            prop_assert_eq!(&replica.rows, &once);
            let restored = Machine::restore(CORE_DOMAINS, &once).unwrap();
            prop_assert_eq!(&restored.state().jobs, &replica.machine.state().jobs);
        }
    }
}
