//! Tests of dispatches and the life of jobs.

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    grant::ParticipantKind,
    id::{NodeId, RoomName},
    media::{MediaKind, Source},
    room::{
        LeaveReason, Participant, Publication, RoomSettings,
        command::{ParticipantAction, RoomAction},
    },
    store::{Direction, ScanControl, View as _, space},
};
use state_machine::{Domain as _, Machine, testing::Replica};
use state_registry::DOMAINS;

use super::{
    ATTEMPTS_MAX, AgentCommand, Agents, DISPATCH_BYTES_OF_MEETING_MAX, DISPATCHES_OF_ROOM_MAX,
    DispatchSpec, JOBS_OF_MEETING_MAX, JOBS_OF_ROOM_MAX, Job, JobAction, JobType, Opening, Outcome,
    Pool, RestartPolicy, Status, WorkerSocket,
};

const ROOM: &str = "hall";
const WORKER: &str = "AW_1";

/// One room and its agents.
struct Hall {
    replica: Replica,
    joins: u32,
}

impl Default for Hall {
    fn default() -> Self {
        Self { replica: Replica::new(DOMAINS), joins: 0 }
    }
}

impl Hall {
    /// Ada is in the room, and so is the unnamed agent `bot` of a worker at node 1.
    fn talking(restart_policy: RestartPolicy) -> Self {
        let mut hall = Self::default();
        hall.add_pool("", JobType::Room);
        hall.ensure(vec![DispatchSpec { restart_policy, ..DispatchSpec::default() }]).unwrap();
        hall.join("ada");
        hall.assign();
        hall.join("bot");
        hall
    }

    /// Applies a command, and checks that a restart of the node would lose nothing.
    fn apply(&mut self, command: &AgentCommand) -> Result<(), NodeError> {
        let result = self.replica.apply::<Agents>(command);
        let restored = Machine::restore(DOMAINS, &self.replica.rows).unwrap();
        assert_eq!(restored.state().agents, self.replica.machine.state().agents);
        result
    }

    fn add_pool(&mut self, name: &str, job_type: JobType) {
        self.apply(&AgentCommand::AddPool(pool(name, job_type))).unwrap();
    }

    fn ensure(&mut self, specs: Vec<DispatchSpec>) -> Result<(), NodeError> {
        let settings = RoomSettings::default();
        let opening = Some(Opening { sid: "RM_1".into(), settings, playout_delay: None });
        self.apply(&AgentCommand::EnsureDispatches { room: ROOM.into(), opening, specs })
    }

    fn join(&mut self, identity: &str) {
        self.joins += 1;
        let mut participant =
            Participant::new(format!("PA_{}", self.joins).into(), identity.into());
        if identity == "bot" {
            participant.kind = ParticipantKind::Agent;
        }
        if identity == "callee" {
            participant.kind = ParticipantKind::Sip;
        }
        if identity == "caller" {
            participant.kind = ParticipantKind::Sip;
            participant.attributes.insert("sip.ruleID".into(), "SDR_1".into());
        }
        let create = Some(RoomSettings::default());
        let join = RoomAction::Join {
            room_sid: "RM_1".into(),
            create,
            participant: Box::new(participant),
        };
        self.replica.room(ROOM, join).unwrap();
    }

    fn act(&mut self, identity: &str, action: ParticipantAction) {
        let action = RoomAction::Participant { identity: identity.into(), sid: None, action };
        self.replica.room(ROOM, action).unwrap();
    }

    fn leave(&mut self, identity: &str, reason: LeaveReason) {
        self.act(identity, ParticipantAction::Leave { reason });
    }

    fn change(&mut self, action: JobAction) {
        self.apply(&AgentCommand::Job(self.job().key, action)).unwrap();
    }

    fn assign(&mut self) {
        let identity = "bot".into();
        self.change(JobAction::Assign { worker: WORKER.into(), node: NodeId(1), identity });
    }

    fn fail(&mut self) {
        let outcome = Outcome::Failed("crash".into());
        self.change(JobAction::Finish { worker: WORKER.into(), outcome });
    }

    fn pass(&mut self, seconds: u64) {
        self.replica.at = self.replica.at + Duration::from_secs(seconds);
        self.replica.tick(&[1]);
    }

    fn jobs(&self) -> Vec<Job> {
        self.replica.machine.state().agents.jobs().cloned().collect()
    }

    fn job(&self) -> Job {
        let [job] = self.jobs().try_into().unwrap();
        job
    }

    fn agent_names(&self) -> Vec<String> {
        let mut names: Vec<_> = self.jobs().into_iter().map(|job| job.pool.agent_name).collect();
        names.sort();
        names
    }

    fn has(&self, identity: &str) -> bool {
        self.replica.machine.state().rooms.participant(&ROOM.into(), &identity.into()).is_some()
    }

    fn has_ended(&self) -> bool {
        matches!(self.job().status, Status::Ended { .. })
    }
}

fn pool(name: &str, job_type: JobType) -> Pool {
    Pool { agent_name: name.into(), deployment: String::new(), namespace: String::new(), job_type }
}

fn named(name: &str) -> DispatchSpec {
    DispatchSpec { agent_name: name.into(), ..DispatchSpec::default() }
}

#[test]
fn rooms_write_nothing_of_agents_without_an_unnamed_worker() {
    let rows = |hall: &Hall| {
        let mut count = 0;
        hall.replica.rows.scan_prefix(
            &[space::DOMAINS, Agents::TAG],
            Direction::Up,
            &mut |_, _| {
                count += 1;
                ScanControl::Continue
            },
        );
        count
    };
    let mut hall = Hall::default();
    hall.join("ada");
    assert_eq!(rows(&hall), 0);

    hall.add_pool("tutor", JobType::Room);
    hall.join("ben");
    assert_eq!(rows(&hall), 1, "the pool alone");
}

#[test]
fn a_late_worker_finds_the_open_room_once_for_each_namespace() {
    let mut hall = Hall::default();
    hall.join("ada");
    hall.add_pool("", JobType::Room);
    hall.add_pool("", JobType::Room);
    assert!(hall.job().is_waiting());

    let other = Pool { namespace: "other".into(), ..pool("", JobType::Room) };
    hall.apply(&AgentCommand::AddPool(other)).unwrap();
    assert_eq!(hall.jobs().len(), 2);
}

#[test]
fn a_list_replaces_the_unnamed_agent_and_later_lists_add_what_is_missing() {
    let mut hall = Hall::default();
    for name in ["", "tutor", "scribe"] {
        hall.add_pool(name, JobType::Room);
    }
    hall.ensure(vec![named("tutor")]).unwrap();
    hall.join("ada");
    assert_eq!(hall.agent_names(), ["tutor"]);

    hall.ensure(vec![named("tutor"), named("scribe")]).unwrap();
    assert_eq!(hall.agent_names(), ["scribe", "tutor"]);
}

#[test]
fn a_dispatch_outlasts_its_pool() {
    let mut hall = Hall::default();
    hall.add_pool("tutor", JobType::Room);
    hall.ensure(vec![named("tutor")]).unwrap();
    hall.apply(&AgentCommand::RemovePool(pool("tutor", JobType::Room))).unwrap();
    assert_eq!(hall.jobs(), []);
    let state = hall.replica.machine.state();
    assert_eq!(state.agents.unserved(&state.applications).count(), 1);

    hall.add_pool("tutor", JobType::Room);
    assert!(hall.job().is_waiting());
}

#[test]
fn a_refused_list_opens_no_room() {
    let mut hall = Hall::default();
    let staged = DispatchSpec { deployment: "a b".into(), ..named("tutor") };
    let large = DispatchSpec { metadata: "x".repeat(400 << 10), ..named("tutor") };
    for (specs, code) in [
        (vec![named("tutor"); DISPATCHES_OF_ROOM_MAX + 1], ErrorCode::TooMany),
        (vec![staged], ErrorCode::MalformedRequest),
        (vec![large; 2], ErrorCode::FieldLength),
    ] {
        assert_eq!(hall.ensure(specs).unwrap_err().code, code);
    }
    assert_eq!(hall.replica.machine.state().rooms.count(), 0);
    assert!(hall.replica.machine.state().agents.is_empty());
}

#[test]
fn each_person_gets_one_participant_job_and_one_publisher_job() {
    let mut hall = Hall::default();
    hall.add_pool("", JobType::Participant);
    hall.add_pool("", JobType::Publisher);
    for identity in ["ada", "ben", "bot"] {
        hall.join(identity);
    }
    assert_eq!(hall.jobs().len(), 2);

    for sid in ["TR_1", "TR_2"] {
        let track = Publication::new(sid.into(), MediaKind::Audio, Source::Unknown);
        hall.act("ada", ParticipantAction::Publish { publication: Box::new(track) });
    }
    assert_eq!(hall.jobs().len(), 3);

    hall.leave("ada", LeaveReason::ClientInitiated);
    assert_eq!(hall.job().participant, Some("ben".into()));
}

#[test]
fn a_room_has_a_limit_of_jobs() {
    let mut hall = Hall::default();
    hall.add_pool("", JobType::Participant);
    hall.ensure(vec![named(""); DISPATCHES_OF_ROOM_MAX]).unwrap();
    for person in 0..=JOBS_OF_ROOM_MAX / DISPATCHES_OF_ROOM_MAX {
        hall.join(&format!("person {person}"));
    }
    assert_eq!(hall.jobs().len(), JOBS_OF_ROOM_MAX);
}

/// Opens a room with these dispatches.
fn dispatch_to(hall: &mut Hall, room: RoomName, specs: Vec<DispatchSpec>) -> Result<(), ErrorCode> {
    let settings = RoomSettings::default();
    let opening = Some(Opening { sid: "RM_1".into(), settings, playout_delay: None });
    let command = AgentCommand::EnsureDispatches { room, opening, specs };
    hall.replica.apply::<Agents>(&command).map_err(|error| error.code)
}

/// The short name counts with the meeting, and lets the room open without being listed.
fn breakout(number: usize) -> RoomName {
    format!("{ROOM}~breakout-{number}").into()
}

#[test]
fn a_meeting_has_a_limit_of_jobs_and_leaves_others_theirs() {
    let mut hall = Hall::default();
    for number in 0..JOBS_OF_ROOM_MAX / DISPATCHES_OF_ROOM_MAX {
        let namespace = format!("{number}");
        hall.apply(&AgentCommand::AddPool(Pool { namespace, ..pool("", JobType::Room) })).unwrap();
    }
    let specs = || vec![named(""); DISPATCHES_OF_ROOM_MAX];
    for number in 0..=JOBS_OF_MEETING_MAX / JOBS_OF_ROOM_MAX {
        dispatch_to(&mut hall, breakout(number), specs()).unwrap();
    }
    assert_eq!(hall.jobs().len(), JOBS_OF_MEETING_MAX);

    dispatch_to(&mut hall, "yard".into(), specs()).unwrap();
    assert_eq!(hall.jobs().len(), JOBS_OF_MEETING_MAX + JOBS_OF_ROOM_MAX);
}

#[test]
fn the_dispatches_of_a_meeting_share_their_bytes() {
    let mut hall = Hall::default();
    let bytes = 512 << 10;
    let large = || vec![DispatchSpec { metadata: "m".repeat(bytes), ..named("tutor") }];
    for number in 0..DISPATCH_BYTES_OF_MEETING_MAX / bytes {
        dispatch_to(&mut hall, breakout(number), large()).unwrap();
    }
    assert_eq!(dispatch_to(&mut hall, ROOM.into(), large()), Err(ErrorCode::TooMany));
    dispatch_to(&mut hall, ROOM.into(), vec![named("tutor")]).unwrap();
    dispatch_to(&mut hall, "yard".into(), large()).unwrap();
}

#[test]
fn the_first_worker_to_accept_keeps_the_job() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    let before = hall.job();
    let worker = String::from("AW_2");
    let identity = "other".into();
    hall.change(JobAction::Assign { worker: worker.clone(), node: NodeId(2), identity });
    hall.change(JobAction::Reattach { worker: worker.clone(), node: NodeId(2) });
    hall.change(JobAction::Finish { worker, outcome: Outcome::Succeeded });
    assert_eq!(hall.job(), before);
}

#[test]
fn a_failed_job_loses_its_participant_and_starts_again_a_limited_number_of_times() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    let first = hall.job();
    hall.fail();
    assert!(!hall.has("bot"));
    assert_ne!(hall.job().key, first.key);
    assert_eq!(hall.job().status, Status::Waiting { not_before: hall.replica.at });

    for failures in 1..ATTEMPTS_MAX {
        assert_eq!((hall.job().failures, hall.job().last_error.as_str()), (failures, "crash"));
        hall.assign();
        hall.fail();
    }
    assert!(hall.has_ended());
}

#[test]
fn the_policy_never_allows_no_second_job() {
    let mut hall = Hall::talking(RestartPolicy::Never);
    hall.fail();
    hall.leave("ada", LeaveReason::ClientInitiated);
    hall.join("ada");
    assert!(hall.has_ended());
}

#[test]
fn a_job_that_never_reached_its_worker_waits_again_whatever_its_policy() {
    let mut hall = Hall::default();
    hall.add_pool("", JobType::Room);
    hall.ensure(vec![DispatchSpec { restart_policy: RestartPolicy::Never, ..named("") }]).unwrap();
    let waiting = hall.job();
    hall.assign();
    hall.change(JobAction::Release { worker: WORKER.into() });
    assert_eq!(hall.job(), waiting);
}

#[test]
fn an_agent_that_a_moderator_removed_stays_away() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    hall.leave("bot", LeaveReason::Removed);
    hall.leave("ada", LeaveReason::ClientInitiated);
    hall.join("ada");
    assert!(hall.has_ended());
}

#[test]
fn an_agent_that_does_not_join_or_does_not_come_back_is_replaced() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    hall.leave("bot", LeaveReason::SignalLost);
    hall.pass(29);
    hall.join("bot");
    hall.pass(100);
    assert_eq!(hall.job().failures, 0);

    hall.leave("bot", LeaveReason::NodeLost);
    hall.pass(30);
    assert_eq!(hall.job().failures, 1);

    hall.assign();
    hall.pass(59);
    assert_eq!(hall.job().failures, 1);
    hall.pass(1);
    assert_eq!(hall.job().failures, 2);
}

#[test]
fn an_agent_that_goes_with_its_worker_is_replaced_at_once() {
    for reason in [LeaveReason::SignalLost, LeaveReason::ClientInitiated] {
        let mut hall = Hall::talking(RestartPolicy::OnFailure);
        hall.change(JobAction::Detach { worker: WORKER.into(), by_worker: true });
        hall.pass(5);
        assert!(hall.job().running().is_some());

        hall.leave("bot", reason);
        hall.pass(0);
        assert_eq!(hall.job().last_error, "the worker is gone");
    }
}

#[test]
fn a_job_outlives_the_node_of_its_worker() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    assert_eq!((hall.replica.tick(&[2]), hall.replica.tick(&[2])), (1, 0));
    assert_eq!(hall.job().running().unwrap().socket, WorkerSocket::Dropped);

    hall.change(JobAction::Reattach { worker: "AW_2".into(), node: NodeId(2) });
    hall.change(JobAction::Detach { worker: WORKER.into(), by_worker: true });
    let assignment = hall.job().running().cloned().unwrap();
    assert_eq!((assignment.node, assignment.socket), (NodeId(2), WorkerSocket::Open));
}

#[test]
fn a_person_who_reloads_gets_a_new_agent_whenever_the_old_one_leaves() {
    for is_back_first in [false, true] {
        let mut hall = Hall::talking(RestartPolicy::OnFailure);
        hall.leave("ada", LeaveReason::ClientInitiated);
        if is_back_first {
            hall.join("ada");
        }
        hall.leave("bot", LeaveReason::ClientInitiated);
        if !is_back_first {
            assert!(hall.has_ended());
            hall.join("ada");
        }
        assert!(hall.job().is_waiting());
    }
}

#[test]
fn an_agent_whose_session_closed_with_a_hang_up_is_replaced_when_the_person_is_back() {
    let session = ("lk.agent.state", "listening");
    for (attributes, reason, is_replaced) in [
        (vec![session], LeaveReason::ClientInitiated, true),
        (vec![session], LeaveReason::SignalLost, false),
        (vec![session, ("stoa.agent.stays", "true")], LeaveReason::ClientInitiated, false),
        (vec![], LeaveReason::ClientInitiated, false),
    ] {
        let mut hall = Hall::talking(RestartPolicy::OnFailure);
        let attributes =
            attributes.iter().map(|&(name, value)| (name.into(), value.into())).collect();
        let update =
            ParticipantAction::Update { name: None, metadata: None, attributes, by_self: false };
        hall.act("bot", update);
        hall.leave("ada", reason);
        hall.join("ada");
        hall.pass(0);
        assert_eq!((hall.job().is_waiting(), hall.has("bot")), (is_replaced, !is_replaced));
    }
}

#[test]
fn the_next_caller_gets_a_new_agent_however_the_person_before_has_left() {
    for reason in [LeaveReason::Removed, LeaveReason::Moved, LeaveReason::MediaFailed] {
        let mut hall = Hall::talking(RestartPolicy::OnFailure);
        let attributes = [("lk.agent.state".into(), "listening".into())].into();
        let update =
            ParticipantAction::Update { name: None, metadata: None, attributes, by_self: false };
        hall.act("bot", update);
        hall.leave("ada", reason);
        hall.join("caller");
        hall.pass(0);
        assert!(hall.job().is_waiting() && !hall.has("bot"), "{reason:?}");
    }
}

#[test]
fn no_order_of_events_starts_an_agent_again_that_may_have_dialled() {
    for order in 0..5_u32.pow(4) {
        let mut hall = Hall::talking(RestartPolicy::OnFailure);
        let attributes = [("lk.agent.state".into(), "listening".into())].into();
        let update =
            ParticipantAction::Update { name: None, metadata: None, attributes, by_self: false };
        hall.act("bot", update);
        hall.leave("ada", LeaveReason::ClientInitiated);
        let first = hall.job().key;
        hall.join("callee");

        for event in [1, 5, 25, 125].map(|place| order / place % 5) {
            match event {
                0 if hall.has("callee") => hall.leave("callee", LeaveReason::UserRejected),
                1 if hall.has("callee") => hall.leave("callee", LeaveReason::ClientInitiated),
                2 if hall.has("bot") => hall.leave("bot", LeaveReason::ClientInitiated),
                3 => hall.fail(),
                4 => hall.join("ada"),
                _ => hall.join("callee"),
            }
            hall.pass(0);
            assert_eq!(hall.job().key, first, "order {order}");
        }
    }
}

#[test]
fn an_agent_that_hangs_up_stays_away() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    hall.leave("ada", LeaveReason::ClientInitiated);
    hall.join("ada");
    hall.pass(31);
    hall.leave("bot", LeaveReason::ClientInitiated);
    hall.join("ben");
    assert!(hall.has_ended());
}

#[test]
fn the_agent_of_a_deleted_dispatch_is_removed_and_not_replaced() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    let delete = AgentCommand::DeleteDispatch { room: ROOM.into(), id: hall.job().dispatch };
    hall.apply(&delete).unwrap();
    assert_eq!(hall.apply(&delete).unwrap_err().code, ErrorCode::DispatchNotFound);
    assert!(hall.has("bot"));

    hall.pass(3);
    hall.ensure(vec![named("")]).unwrap();
    hall.join("ben");
    assert!(!hall.has("bot"));
    assert_eq!(hall.jobs(), []);
}

#[test]
fn dispatches_and_jobs_end_with_their_room() {
    let mut hall = Hall::talking(RestartPolicy::OnFailure);
    hall.replica.room(ROOM, RoomAction::Close).unwrap();
    hall.apply(&AgentCommand::RemovePool(pool("", JobType::Room))).unwrap();
    assert_eq!(hall.jobs(), []);
    assert!(hall.replica.machine.state().agents.is_empty());
}

#[test]
fn a_dispatch_whose_job_was_rejected_gives_way_to_a_new_one() {
    let mut hall = Hall::default();
    hall.add_pool("subtitles", JobType::Room);
    hall.join("ada");
    let dispatch = |hall: &mut Hall, number: usize| {
        let (id, spec) = (format!("AD_{number}"), named("subtitles"));
        hall.apply(&AgentCommand::CreateDispatch { room: ROOM.into(), opening: None, id, spec })
    };
    dispatch(&mut hall, 0).unwrap();
    hall.assign();

    for number in 1..DISPATCHES_OF_ROOM_MAX + 8 {
        dispatch(&mut hall, number).unwrap();
        let waiting = hall.jobs().into_iter().find(Job::is_waiting).unwrap();
        let outcome = Outcome::Cancelled("rejected".into());
        let reject = JobAction::Finish { worker: WORKER.into(), outcome };
        hall.apply(&AgentCommand::Job(waiting.key, reject)).unwrap();
    }
    let dispatches = hall.replica.machine.state().agents.dispatches(&ROOM.into()).to_vec();
    assert_eq!([&dispatches[0].id, &dispatches[1].id], ["AD_0", "AD_9"]);
    assert_eq!([dispatches.len(), hall.jobs().len()], [DISPATCHES_OF_ROOM_MAX; 2]);

    for number in 1..DISPATCHES_OF_ROOM_MAX {
        dispatch(&mut hall, 100 + number).unwrap();
    }
    let refusal = dispatch(&mut hall, 200).unwrap_err();
    assert_eq!(refusal.code, ErrorCode::TooMany, "those that wait or run keep their places");
}
