//! A voter that comes back with an empty folder, and first hears from a deposed leader.

use std::{
    collections::BTreeMap,
    fs,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use cluster_mesh::{
    Connect, ConnectionClass, Incoming, LinkError, MemoryNetwork, Peers, Stream, Transport,
};
use cluster_raft::{Config, LinkConfig, Role, Start};
use futures_util::future::BoxFuture;
use proto::id::NodeId;
use tokio::sync::watch;

use crate::{
    harness::{Site, agree, check, run, write},
    integrity::until,
};

/// A node asks the leader at each request that it refuses, so these are several refusals.
const ENOUGH_QUESTIONS: u64 = 12;

/// Links that list no peers, so that only the question to the leader protects their node. The first
/// question is lost.
struct UnlistedNetwork {
    network: MemoryNetwork,
    questions: Arc<AtomicU64>,
}

struct UnlistedLinks {
    links: Arc<dyn Transport>,
    no_peers: watch::Sender<Peers>,
    questions: Arc<AtomicU64>,
}

impl Connect for UnlistedNetwork {
    fn connect(&self, node: NodeId) -> (Arc<dyn Transport>, Incoming) {
        let (links, incoming) = self.network.connect(node);
        let links = UnlistedLinks {
            links: Arc::new(links),
            no_peers: watch::Sender::default(),
            questions: Arc::clone(&self.questions),
        };
        (Arc::new(links), incoming)
    }
}

impl Transport for UnlistedLinks {
    fn open(
        &self,
        node: NodeId,
        class: ConnectionClass,
    ) -> BoxFuture<'_, Result<Stream, LinkError>> {
        if self.questions.fetch_add(1, Ordering::Relaxed) == 0 {
            return Box::pin(async move { Err(LinkError::UnknownNode(node)) });
        }
        self.links.open(node, class)
    }

    fn set_nodes(&self, _: BTreeMap<NodeId, String>) {}

    fn peers(&self) -> watch::Receiver<Peers> {
        self.no_peers.subscribe()
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        self.links.close()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_voter_does_not_follow_a_deposed_leader() {
    let site = Site::new();
    let network = MemoryNetwork::default();
    let config =
        |id, start| Config { link: LinkConfig::Memory(network.clone()), ..site.config(id, start) };
    let mut nodes = vec![run(config(1, Start::Bootstrap)).await];
    for id in 2..=3 {
        nodes.push(run(config(id, Start::Join)).await);
        nodes[0].handle.add(NodeId(id), site.member(id), Role::Voter).await.unwrap();
    }
    agree(&[&nodes[0], &nodes[1], &nodes[2]]).await;

    // Cut off, it stays raft's leader and goes on sending heartbeats.
    let old_leader = nodes[0].leader(|leader| leader.is_some()).await.unwrap();
    network.cut_off(old_leader, true);
    let deposed = nodes.remove(usize::from(old_leader.0) - 1);
    let wiped = nodes.remove(0);
    let witness = nodes.remove(0);
    wiped.leader(|leader| leader.is_some_and(|leader| leader != old_leader)).await;
    let written = write(wiped.clone(), "new".into(), 3).await;
    assert!(!written.is_empty());

    let id = wiped.handle.node().0;
    network.cut_off(witness.handle.node(), true);
    wiped.kill().await;
    fs::remove_dir_all(site.path(id)).unwrap();
    let questions = Arc::new(AtomicU64::new(0));
    let links = UnlistedNetwork { network: network.clone(), questions: Arc::clone(&questions) };
    let link = LinkConfig::Through(Arc::new(links));
    let empty = run(Config { link, ..config(id, Start::Join) }).await;
    network.cut_off(old_leader, false);

    let follows = || empty.handle.status().term > 0;
    let has_decided = || follows() || questions.load(Ordering::Relaxed) >= ENOUGH_QUESTIONS;
    until("its answers", has_decided).await;
    assert!(!follows(), "it follows a deposed leader");

    empty.kill().await;
    network.cut_off(witness.handle.node(), false);
    let back = run(config(id, Start::Join)).await;
    let has_recovered =
        || back.list().len() >= written.len() && back.handle.reason_to_stand_aside().is_none();
    until("the recovery", has_recovered).await;
    check(&agree(&[&deposed, &back, &witness]).await, &written);
}
