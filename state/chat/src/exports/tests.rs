//! Tests of who may ask, of attempts that follow each other, and of an export's end.

use proto::im::{ClientKey, Credential, account::ContactRules};
use state_machine::{
    jobs::{AttemptReport, Leased as _},
    testing::Replica,
};

use super::*;
use crate::{
    domain::Chat,
    files,
    files::{Media, Tombstone},
    model,
    model::{Actor, ChatAction, command::AccountAction},
    test_domains::DOMAINS,
};

const FIRST: FileId = FileId([1; 16]);
const SECOND: FileId = FileId([2; 16]);
const HOUR: Duration = Duration::from_hours(1);

fn of_ada(requester: Requester) -> ExportId {
    ExportId { user: "ada".parse().unwrap(), requester }
}

/// Ada, and one of her exports.
struct World {
    replica: Replica,
    id: ExportId,
}

impl World {
    fn requested(requester: Requester) -> Self {
        let mut world = Self { replica: Replica::new(DOMAINS), id: of_ada(requester) };
        assert_eq!(world.request(), Err(ErrorCode::AccountNotFound));

        world.change_account(AccountAction::Create {
            key: ClientKey::default(),
            credential: Credential::External,
            profile: Box::default(),
            rules: ContactRules::default(),
        });
        world.request().unwrap();
        world
    }

    /// With the file `FIRST`, an hour after the request.
    fn ready(requester: Requester) -> Self {
        let mut world = Self::requested(requester);
        let epoch = world.claim(1);
        world.begin(epoch, FIRST).unwrap();
        world.pass(HOUR);
        world.finish(FIRST).unwrap();
        world
    }

    fn change_account(&mut self, action: AccountAction) {
        let action = ChatAction::Account { user: self.id.user.clone(), action };
        let command = model::ChatCommand { actor: Actor::Backend { user: None }, action };
        self.replica.apply::<Chat>(&command).unwrap();
    }

    fn apply(&mut self, command: &ExportCommand) -> Result<(), ErrorCode> {
        self.replica.apply::<Exports>(command).map_err(|error| error.code)
    }

    fn request(&mut self) -> Result<(), ErrorCode> {
        self.apply(&ExportCommand::Request(self.id.clone()))
    }

    fn job(&self) -> Option<&Job> {
        self.id.job(self.replica.machine.state())
    }

    /// Returns the epoch.
    fn claim(&mut self, node: u16) -> u64 {
        let job = self.job().unwrap();
        let claim = Jobs::claim(job.id.clone(), NodeId(node), job.lease().map(|lease| lease.epoch));
        self.replica.apply::<Jobs>(&claim).unwrap();
        self.job().and_then(Job::lease).unwrap().epoch
    }

    fn begin(&mut self, epoch: u64, file: FileId) -> Result<(), ErrorCode> {
        self.apply(&ExportCommand::Begin { id: self.id.clone(), epoch, file, uses_bucket: false })
    }

    fn finish(&mut self, file: FileId) -> Result<(), ErrorCode> {
        let nodes = vec![NodeId(1)];
        let stored =
            Stored { uploaded_bytes: 9, parts: Vec::new(), media: Media::default(), nodes };
        self.apply(&ExportCommand::Finish { id: self.id.clone(), file, stored: Box::new(stored) })
    }

    fn pass(&mut self, time: Duration) {
        self.replica.at = self.replica.at + time;
        self.replica.tick(&[1, 2]);
    }

    fn stage(&self) -> Option<Stage> {
        get(&self.replica.rows, &self.id).map(|export| export.stage)
    }

    fn is_deleted(&self, file: FileId) -> bool {
        files::tombstone(&self.replica.rows, file) == Some(Tombstone::Deleted)
    }

    fn assert_nothing_is_left(&self) {
        assert_eq!(self.stage(), None);
        assert_eq!(self.job(), None);
        assert!(self.is_deleted(FIRST));
        assert_eq!(files::usage(&self.replica.rows, None), files::Usage::default());
        assert_eq!(EXPIRIES.list(&self.replica.rows, &[], 1), []);
    }
}

#[test]
fn a_user_asks_once_a_day_and_a_back_end_at_any_time() {
    let mut world = World::ready(Requester::User);
    let refusal =
        world.replica.apply::<Exports>(&ExportCommand::Request(world.id.clone())).unwrap_err();
    assert_eq!((refusal.code, refusal.retry), (ErrorCode::RateLimited, Retry::After(23 * HOUR)));

    world.apply(&ExportCommand::Request(of_ada(Requester::Backend))).unwrap();
    assert_eq!(world.stage(), Some(Stage::Ready(FIRST)));
    world.pass(23 * HOUR);
    world.request().unwrap();
    assert!(world.is_deleted(FIRST));

    let mut world = World::ready(Requester::Backend);
    world.request().unwrap();
    assert_eq!(world.stage(), Some(Stage::Requested));
    assert!(world.is_deleted(FIRST));
    assert_eq!(world.job().unwrap().lease(), None);
}

#[test]
fn a_request_is_repeated_without_effect_until_its_job_has_failed() {
    let mut world = World::requested(Requester::User);
    let epoch = world.claim(1);
    world.begin(epoch, FIRST).unwrap();
    world.request().unwrap();
    assert_eq!(world.stage(), Some(Stage::Writing(FIRST)));

    let action =
        jobs::JobAction::Report { epoch, report: AttemptReport::Finished(Err("no room".into())) };
    let failure = jobs::JobCommand { job: world.job().unwrap().id.clone(), action };
    world.replica.apply::<Jobs>(&failure).unwrap();
    world.request().unwrap();
    assert_eq!(world.stage(), Some(Stage::Requested));
    assert!(world.is_deleted(FIRST));
}

#[test]
fn a_node_that_has_lost_the_job_neither_begins_nor_finishes() {
    let mut world = World::requested(Requester::Backend);
    let lost = world.claim(1);
    world.begin(lost, FIRST).unwrap();
    let epoch = world.claim(2);
    world.begin(epoch, SECOND).unwrap();

    assert!(world.is_deleted(FIRST));
    assert_eq!(world.begin(lost, FileId([3; 16])), Err(ErrorCode::NotFound));
    assert_eq!(world.finish(FIRST), Err(ErrorCode::NotFound));
    for _ in 0..2 {
        world.finish(SECOND).unwrap();
    }
    assert_eq!(world.stage(), Some(Stage::Ready(SECOND)));
}

#[test]
fn the_file_is_in_no_list_and_lasts_a_day_from_when_it_is_ready() {
    let mut world = World::ready(Requester::User);
    assert_eq!(files::list(&world.replica.rows, None, None, 10), []);

    world.pass(23 * HOUR);
    assert!(files::get(&world.replica.rows, FIRST).is_some());
    world.pass(HOUR);
    world.assert_nothing_is_left();
}

#[test]
fn an_export_ends_with_its_account() {
    let mut writing = World::requested(Requester::Backend);
    let epoch = writing.claim(1);
    writing.begin(epoch, FIRST).unwrap();

    for mut world in [writing, World::ready(Requester::User)] {
        world.change_account(AccountAction::Delete);
        assert_eq!(world.finish(FIRST), Err(ErrorCode::NotFound));
        assert_eq!(world.request(), Err(ErrorCode::AccountNotFound));
        world.assert_nothing_is_left();
    }
}
