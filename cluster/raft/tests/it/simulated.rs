//! Tests on a paused clock and a network in memory: long links, wrong clocks, and rollbacks.

use std::{collections::BTreeMap, fs, sync::Arc, time::Duration};

use cluster_mesh::{
    Connect, ConnectionClass, Incoming, LinkError, MemoryNetwork, Peers, Stream, Transport,
};
use cluster_raft::{Config, DataFault, LinkConfig, Role, Start, TimeSource};
use futures_util::future::BoxFuture;
use platform_runtime::conditions;
use proto::{id::NodeId, time::LogTime};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, duplex},
    sync::watch,
    time::{Instant, sleep},
};

use crate::{
    harness::{Node, Site, agree, check, copy_dir, run, write},
    integrity::until,
};

const DAY: Duration = Duration::from_hours(24);

/// A network on which every answer arrives late.
#[derive(Clone)]
struct Links {
    network: MemoryNetwork,
    round_trip: Duration,
}

struct LateAnswers(Arc<dyn Transport>, NodeId, Duration);

impl Connect for Links {
    fn connect(&self, node: NodeId) -> (Arc<dyn Transport>, Incoming) {
        let (transport, incoming) = self.network.connect(node);
        (Arc::new(LateAnswers(Arc::new(transport), node, self.round_trip)), incoming)
    }
}

impl Transport for LateAnswers {
    fn open(&self, to: NodeId, lane: ConnectionClass) -> BoxFuture<'_, Result<Stream, LinkError>> {
        Box::pin(async move {
            let stream = self.0.open(to, lane).await?;
            let Some(delay) = Some(self.2).filter(|delay| !delay.is_zero() && to != self.1) else {
                return Ok(stream);
            };

            let Stream { writing, mut reading } = stream;
            let (mut near, far) = duplex(1 << 16);
            tokio::spawn(async move {
                let mut chunk = vec![0; 1 << 16];
                while let Ok(length @ 1..) = reading.read(&mut chunk).await {
                    sleep(delay).await;
                    near.write_all(&chunk[..length]).await?;
                }
                std::io::Result::Ok(())
            });
            Ok(Stream { writing, reading: Box::new(far) })
        })
    }

    fn set_nodes(&self, _: BTreeMap<NodeId, String>) {}

    fn peers(&self) -> watch::Receiver<Peers> {
        self.0.peers()
    }

    fn round_trip(&self, _: NodeId) -> Option<Duration> {
        Some(self.2)
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        self.0.close()
    }
}

struct World {
    site: Site,
    links: Links,
    origin: Instant,
}

impl World {
    const TIME_AT_ORIGIN: LogTime = LogTime(1_800_000_000_000);

    fn new(round_trip: Duration) -> Self {
        Arc::new(conditions::Board::default()).use_on_this_thread();
        let links = Links { network: MemoryNetwork::default(), round_trip };
        Self { site: Site::new(), links, origin: Instant::now() }
    }

    fn config(&self, id: u16, clock_ahead: Duration) -> Config {
        let (origin, time_at_origin) = (self.origin, Self::TIME_AT_ORIGIN + clock_ahead);
        Config {
            link: LinkConfig::Through(Arc::new(self.links.clone())),
            time: TimeSource::Runtime { origin, time_at_origin },
            ..self.site.config(id, if id == 1 { Start::Bootstrap } else { Start::Join })
        }
    }

    async fn run(&self, id: u16) -> Node {
        run(self.config(id, Duration::ZERO)).await
    }

    /// Starts a node that loses every election to one with the usual timing.
    async fn run_reluctant(&self, id: u16) -> Node {
        let mut config = self.config(id, Duration::ZERO);
        config.timing.election = (Duration::from_secs(4), Duration::from_secs(5));
        run(config).await
    }

    async fn cluster(&self) -> [Node; 3] {
        let nodes = [self.run(1).await, self.run(2).await, self.run(3).await];
        for id in [2, 3] {
            nodes[0].handle.add(NodeId(id), self.site.member(id), Role::Voter).await.unwrap();
        }
        assert_eq!(write(nodes[0].clone(), "first".into(), 1).await.len(), 1);
        agree(&nodes.each_ref()).await;
        nodes
    }

    /// How far a node's log time is ahead of the true time, in whole hours.
    fn hours_ahead(&self, node: &Node) -> u64 {
        let ahead = node.handle.log_time().since(Self::TIME_AT_ORIGIN + self.origin.elapsed());
        (ahead.as_secs() + 1_800) / 3_600
    }
}

async fn stop_all(nodes: impl IntoIterator<Item = Node>) {
    for node in nodes {
        node.stop().await;
    }
}

/// The findings of all nodes about their clocks.
fn clock_findings() -> Vec<&'static str> {
    let names = conditions::current().into_iter().map(|(condition, _)| condition.name);
    names.filter(|name| *name != "diskSlow").collect()
}

fn kinds(node: &Node) -> Vec<&'static str> {
    node.handle.faults().iter().map(DataFault::kind).collect()
}

#[tokio::test(start_paused = true)]
async fn voters_whose_answers_take_longer_than_an_election_timeout_replace_their_leader() {
    let world = World::new(Duration::from_millis(300));
    let [first, second, third] = world.cluster().await;
    first.kill().await;

    let written = write(second.clone(), "far".into(), 5).await;
    assert_eq!(written.len(), 5);
    check(&agree(&[&second, &third]).await, &written);
}

#[tokio::test(start_paused = true)]
async fn a_leader_whose_clock_is_ahead_from_its_start_dates_nothing_ahead() {
    let world = World::new(Duration::ZERO);
    stop_all(world.cluster().await).await;

    let (wrong, right) = (run(world.config(1, DAY)).await, world.run_reluctant(2).await);
    assert_eq!(write(wrong.clone(), "after the cut".into(), 1).await.len(), 1);
    agree(&[&wrong, &right]).await;
    assert_eq!(right.handle.leader(), Some(NodeId(1)));
    assert_eq!(world.hours_ahead(&right), 0);
    assert_eq!(clock_findings(), ["clockWrong"]);
}

#[tokio::test(start_paused = true)]
async fn time_that_all_clocks_took_ahead_is_reported_and_any_node_sets_it_back() {
    let world = World::new(Duration::ZERO);
    stop_all(world.cluster().await).await;
    // To the nodes, this is a week for which they were switched off.
    let ahead = [run(world.config(1, 7 * DAY)).await, run(world.config(2, 7 * DAY)).await];
    let mut written = write(ahead[0].clone(), "next week".into(), 1).await;
    agree(&ahead.each_ref()).await;
    assert_eq!(world.hours_ahead(&ahead[1]), 7 * 24);
    stop_all(ahead).await;

    let (first, second) = (world.run(1).await, world.run_reluctant(2).await);
    written.extend(write(first.clone(), "still ahead".into(), 1).await);
    until("the finding of both nodes", || clock_findings() == ["timeAhead"; 2]).await;
    assert!(second.handle.reset_log_time().await.unwrap() > 6 * DAY);
    assert_eq!(second.handle.reset_log_time().await.unwrap(), Duration::ZERO);

    // The third node learns of the jump and of the reset from the log.
    let third = world.run(3).await;
    written.extend(write(third.clone(), "today".into(), 1).await);
    assert_eq!(written.len(), 3);
    check(&agree(&[&first, &second, &third]).await, &written);
    for node in [&first, &second, &third] {
        assert_eq!(world.hours_ahead(node), 0);
    }
    until("the end of the finding", || clock_findings().is_empty()).await;
}

/// Nodes 2 and 3 write with node 1, go back to their data from before, and write again. Each time
/// they elect node 2, `elections` times in all. Then node 1 returns.
async fn roll_back_a_majority(elections: [u32; 2], writes: [u32; 2]) {
    let world = World::new(Duration::ZERO);
    stop_all(world.cluster().await).await;
    let old = |id: u16| world.site.dir.path().join(format!("old-{id}"));
    for id in [2, 3] {
        copy_dir(&world.site.path(id), &old(id));
    }
    let elect = async |times| {
        for _ in 1..times {
            let pair = [world.run(2).await, world.run_reluctant(3).await];
            pair[0].leader(|leader| leader == Some(NodeId(2))).await;
            agree(&pair.each_ref()).await;
            stop_all(pair).await;
        }
        let pair = [world.run(2).await, world.run_reluctant(3).await];
        pair[0].leader(|leader| leader == Some(NodeId(2))).await;
        pair
    };

    let [second, third] = elect(elections[0]).await;
    let keeper = world.run(1).await;
    let lost = write(second.clone(), "lost".into(), writes[0]).await;
    agree(&[&keeper, &second, &third]).await;
    stop_all([keeper, second, third]).await;

    for id in [2, 3] {
        fs::remove_dir_all(world.site.path(id)).unwrap();
        copy_dir(&old(id), &world.site.path(id));
    }
    let [second, third] = elect(elections[1]).await;
    let mut new = write(second.clone(), "new".into(), writes[1]).await;

    let keeper = world.run(1).await;
    until("the finding", || kinds(&keeper) == ["lost_by_cluster"]).await;
    until("the marker", || world.site.path(1).join("recovering").exists()).await;
    assert!(keeper.handle.scrub().await.is_ok());
    new.extend(write(third.clone(), "goes on".into(), 1).await);

    assert_eq!([lost.len(), new.len() - 1], writes.map(|count| count as usize));
    check(&keeper.list(), &lost);
    check(&agree(&[&second, &third]).await, &new);
    assert!([keeper, second, third].iter().all(|node| !*node.handle.failed().borrow()));
}

#[tokio::test(start_paused = true)]
async fn the_last_copy_is_kept_if_the_same_node_wins_the_same_term_again() {
    roll_back_a_majority([1, 1], [3, 6]).await;
    roll_back_a_majority([1, 1], [6, 0]).await;
}

#[tokio::test(start_paused = true)]
async fn the_last_copy_is_kept_if_the_new_history_has_an_earlier_or_a_later_term() {
    roll_back_a_majority([3, 1], [3, 3]).await;
    roll_back_a_majority([1, 2], [3, 6]).await;
}
