//! Tests of the raft adapter.

use std::sync::Arc;

use bytes::Bytes;
use cluster_mesh::MemoryNetwork;
use openraft::{
    RaftNetworkFactory, RaftNetworkV2, StorageError,
    async_runtime::watch::WatchReceiver,
    network::RPCOption,
    storage::RaftLogStorageExt,
    testing::log::{StoreBuilder, Suite},
};
use proto::{
    id::NodeId,
    level::Level,
    store::{Batch, View},
    time::LogTime,
};
use tempfile::TempDir;
use tokio::sync::{mpsc, watch};

use super::{
    log_store::LogStore,
    machine::{self, ApplierParts, MachineHost},
    network::Network,
    snapshot::Snapshots,
    types::{CommandBatch, RaftEntry, Types, log_id_of},
};
use crate::{
    Config, LinkConfig, Member, Role, Start, StateMachine, Unreadable,
    condition::{NodeCondition, recovery::Marker},
    level::{Incompatible, LevelOptions, LocalLevel, marked},
    log::{self, Log},
    pending_proposals::{BatchId, PendingProposals},
    store::{self, Store},
};

struct Nothing;

impl StateMachine for Nothing {
    type Outcome = ();

    fn restore(&mut self, _view: &dyn View) -> Result<(), Unreadable> {
        Ok(())
    }

    fn apply(
        &mut self,
        _view: &dyn View,
        _at: LogTime,
        _level: Level,
        _command: &[u8],
        _batch: &mut Batch,
    ) -> Result<(), Unreadable> {
        Ok(())
    }
}

struct RealStore;

impl StoreBuilder<Types, LogStore, MachineHost, TempDir> for RealStore {
    async fn build(&self) -> Result<(TempDir, LogStore, MachineHost), StorageError<Types>> {
        let dir = tempfile::tempdir().unwrap();
        let options = log::Options { segment_bytes: 16 << 10, recent_bytes: 1024 };
        let log = Log::open(&dir.path().join("log"), options).unwrap();
        let store = store::Options::default();
        let (store, _) = Store::open(&dir.path().join("store"), store).unwrap();
        let (events, _) = mpsc::channel(1);
        let transport = Arc::new(MemoryNetwork::default().connect(NodeId(0)).0);
        let path = dir.path().to_owned();
        let condition =
            Arc::new(NodeCondition::new(path.clone(), log, transport.clone(), Marker::Absent));
        let level = Arc::new(LocalLevel::new(LevelOptions::default(), path, transport));
        let surroundings = ApplierParts {
            store,
            snapshots: Snapshots::open(&dir.path().join("snapshot")).unwrap(),
            pending: Arc::new(PendingProposals::new(0, 0)),
            events,
            applied: watch::channel(None).0,
            live: Arc::default(),
            level: Arc::clone(&level),
            on_log_time: Box::new(|_| {}),
            condition: Arc::clone(&condition),
        };
        let (host, _) = machine::start(crate::TimeSource::Machine, Nothing, surroundings).unwrap();
        Ok((dir, LogStore::new(level, condition), host))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_log_and_the_machine_do_what_openraft_expects() {
    Suite::test_all(RealStore).await.unwrap();
}

#[test]
fn a_batch_reads_back_and_a_cut_one_does_not() {
    let origin = BatchId { node: 3, incarnation: 5, batch: 7 };
    let commands: [Bytes; 3] = [vec![1; 9].into(), vec![].into(), vec![2; 300].into()];
    let batch = CommandBatch::encode(origin, commands.iter());
    assert_eq!(
        CommandBatch::decode(&batch),
        Some((origin, commands.iter().map(|c| &c[..]).collect()))
    );
    let whole = [18, 31, 35, batch.len()];
    for length in 0..batch.len() {
        let decoded = CommandBatch::decode(&batch[..length]);
        assert_eq!(decoded.is_some(), whole.contains(&length), "cut to {length}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_of_voters_that_was_left_half_made_is_finished_and_evicts_no_node() {
    let (dir, network) = (tempfile::tempdir().unwrap(), MemoryNetwork::default());
    let mut nodes = Vec::new();
    for id in 1..=3 {
        let alone = Config::alone(NodeId(id), dir.path().join(id.to_string()));
        let start = if id == 1 { Start::Bootstrap } else { Start::Join };
        let config = Config { start, link: LinkConfig::Memory(network.clone()), ..alone };
        nodes.push(crate::start(config, Nothing).await.unwrap().0);
        if id > 1 {
            nodes[0].add(NodeId(id), Member::default(), Role::Voter).await.unwrap();
        }
    }
    // Simulates the caller dying: the change starts, but no task awaits the first entry to write
    // the second.
    let raft = &nodes[0].shared.raft;
    let third = std::collections::BTreeSet::from([3]);
    let mut change =
        Box::pin(raft.change_membership(openraft::ChangeMembers::RemoveVoters(third), true));
    assert!(futures_util::poll!(&mut change).is_pending());
    let wait = raft.wait(Some(std::time::Duration::from_secs(30)));
    let half = |voters: usize| {
        move |metrics: &openraft::RaftMetrics<Types>| {
            metrics.membership_config.membership().get_joint_config().len() == voters
        }
    };
    wait.metrics(half(2), "the first entry").await.unwrap();
    drop(change);
    wait.metrics(half(1), "the second entry").await.unwrap();
    let status = nodes[0].status();
    let roles: Vec<Role> = status.nodes.values().map(|(_, role)| *role).collect();
    assert_eq!((roles, status.joint), (vec![Role::Voter, Role::Voter, Role::Learner], None));
}

/// Commits a batch on a single node and returns why that stopped it.
async fn stopped_by(batch: CommandBatch) -> Option<Incompatible> {
    let dir = tempfile::tempdir().unwrap();
    let config = Config::alone(NodeId(1), dir.path().to_owned());
    let (node, _events) = crate::start(config, Nothing).await.unwrap();
    let applied = node.status().applied;
    node.shared.raft.client_write(batch).await.unwrap_err();
    assert_eq!(node.status().applied, applied);
    node.kill().await;
    node.incompatible()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_truncated_batch_and_a_raise_beyond_the_program_stop_the_node() {
    let truncated = stopped_by(CommandBatch { at: 0, batch: Bytes::from("cut") }).await;
    assert!(matches!(truncated, Some(Incompatible::Entry { .. })), "{truncated:?}");
    let (needed, highest) = (Level(Level::MAX.0 + 1), Level::MAX);
    assert_eq!(
        stopped_by(CommandBatch::raise(0, needed)).await,
        Some(Incompatible::Level { needed, highest })
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_is_marked_before_a_raise_is_committed() {
    let (dir, mut log, _host) = RealStore.build().await.unwrap();
    let payload = openraft::EntryPayload::Normal(CommandBatch::raise(0, Level::MAX));
    let entry = RaftEntry { log_id: log_id_of(log::EntryId::default()), payload };
    log.blocking_append([entry]).await.unwrap();
    assert_eq!(marked(dir.path()).unwrap(), Level::MAX);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_rows_most_voters_contradict_stops_and_takes_theirs_at_its_next_start() {
    let (dir, network) = (tempfile::tempdir().unwrap(), MemoryNetwork::default());
    let run = async |id: u16| {
        let alone = Config::alone(NodeId(id), dir.path().join(id.to_string()));
        let start = if id == 1 { Start::Bootstrap } else { Start::Join };
        let config = Config { start, link: LinkConfig::Memory(network.clone()), ..alone };
        crate::start(config, Nothing).await.unwrap().0
    };
    let nodes = [run(1).await, run(2).await, run(3).await];
    for id in [2, 3] {
        nodes[0].add(NodeId(id), Member::default(), Role::Voter).await.unwrap();
    }

    // The founder, because an empty one must not found another cluster.
    let mut stray = Batch::new();
    stray.put(b"rstray".to_vec(), vec![1]);
    nodes[0].shared.store.commit(stray).unwrap();
    let empty = CommandBatch::encode(BatchId { node: 9, incarnation: 1, batch: 1 }, [].iter());
    let leader = &nodes[usize::from(nodes[0].leader().unwrap().0) - 1];
    leader.shared.raft.client_write(CommandBatch { at: 0, batch: empty }).await.unwrap();
    let (mut failed, patience) = (nodes[0].failed(), std::time::Duration::from_secs(60));
    tokio::time::timeout(patience, failed.wait_for(|failed| *failed)).await.unwrap().unwrap();
    assert!(!*nodes[1].failed().borrow() && !*nodes[2].failed().borrow());

    nodes[0].shutdown().await.unwrap();
    let again = run(1).await;
    let caught_up = async { while again.linearizable().await.is_err() {} };
    tokio::time::timeout(patience, caught_up).await.unwrap();
    assert_eq!(again.read(|view| view.get(b"rstray")).unwrap(), None);
    assert_eq!(again.identity(), nodes[1].identity());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_panic_of_the_consensus_task_fails_the_node() {
    let dir = tempfile::tempdir().unwrap();
    let config = Config::alone(NodeId(1), dir.path().to_owned());
    let (node, _events) = crate::start(config, Nothing).await.unwrap();
    node.shared.raft.external_request(|_| panic!("a bug in raft")).await.unwrap();

    let (mut failed, patience) = (node.failed(), std::time::Duration::from_secs(30));
    tokio::time::timeout(patience, failed.wait_for(|failed| *failed)).await.unwrap().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_that_a_node_does_not_need_leaves_no_file() {
    let dir = tempfile::tempdir().unwrap();
    let network = MemoryNetwork::default();
    let run = async |id: u16, start| {
        let alone = Config::alone(NodeId(id), dir.path().join(id.to_string()));
        let config = Config { start, link: LinkConfig::Memory(network.clone()), ..alone };
        crate::start(config, Nothing).await.unwrap().0
    };
    let first = run(1, Start::Bootstrap).await;
    let second = run(2, Start::Join).await;
    let (meta, snapshot) = first.shared.snapshots.build(&first.shared.store).unwrap();
    first.add(NodeId(2), Member::default(), Role::Learner).await.unwrap();
    second.linearizable().await.unwrap();

    let vote = first.shared.raft.metrics().borrow_watched().vote;
    let mut clients = Network {
        timing: crate::Timing::default(),
        links: Arc::clone(&first.shared.links),
        metrics: Arc::default(),
        snapshots: first.shared.snapshots.clone(),
        condition: Arc::clone(&first.shared.upkeep.condition),
    };
    let mut client = clients.new_client(2, &Member::default()).await;
    let snapshot = openraft::Snapshot { meta, snapshot };
    let option = RPCOption::new(std::time::Duration::from_secs(30));
    client.full_snapshot(vote, snapshot, std::future::pending(), option).await.unwrap();

    for file in std::fs::read_dir(dir.path().join("2/snapshot")).unwrap() {
        assert_ne!(file.unwrap().path().extension(), Some("tmp".as_ref()));
    }
}
