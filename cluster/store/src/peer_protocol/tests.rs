//! Node 1 asks node 2, which is slow, and node 3, which answers at once.

use std::{future::pending, io, sync::Arc, time::Duration};

use cluster_mesh::{Channel, MemoryNetwork, Mesh};
use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::time::{Instant, sleep};

use crate::peer_protocol::{Exchange, Patience, Peers, serve, stalls::STALLED_AFTER};

const SLOW: NodeId = NodeId(2);
const QUICK: NodeId = NodeId(3);
const UNHEARD: Patience<'static> =
    Patience { silence_max: Duration::from_mins(1), heard_at: &|_| None };

struct Nodes {
    peers: Peers,
    asked: Arc<Mutex<Vec<NodeId>>>,
    _meshes: [Mesh; 2],
}

/// The slow node answers after a time, or never. A request says whether it wants a piece.
fn nodes(slow_for: Option<Duration>) -> Nodes {
    let network = MemoryNetwork::default();
    let asked = Arc::<Mutex<Vec<NodeId>>>::default();

    let meshes = [(SLOW, slow_for), (QUICK, Some(Duration::ZERO))].map(|(node, delay)| {
        let mesh = Mesh::in_memory(&network, node);
        let asked = Arc::clone(&asked);
        let answer = move |wants_piece: bool, exchange: Exchange| {
            asked.lock().push(node);
            async move {
                match delay {
                    Some(delay) => sleep(delay).await,
                    None => pending().await,
                }
                if wants_piece {
                    return exchange.reply_piece(Some(b"piece")).await;
                }
                exchange.reply_copied(Ok(())).await
            }
        };
        serve(&mesh, Channel::Blobs, |_| {}, answer);
        mesh
    });
    let peers = Peers::new(Mesh::in_memory(&network, NodeId(1)), Channel::Blobs);
    Nodes { peers, asked, _meshes: meshes }
}

#[tokio::test(start_paused = true)]
async fn a_copy_goes_past_a_node_that_hangs_and_the_next_one_does_not_ask_it() {
    let nodes = nodes(None);
    for _ in 0..2 {
        let mut targets = vec![SLOW, QUICK];
        assert_eq!(nodes.peers.copy(&mut targets, &false, UNHEARD).await.unwrap(), QUICK);
        assert_eq!(targets, [SLOW]);
    }
    assert_eq!(*nodes.asked.lock(), [SLOW, QUICK, QUICK]);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_keeps_fetching_is_waited_for() {
    let nodes = nodes(Some(10 * STALLED_AFTER));
    let fetching = Patience { heard_at: &|_| Some(Instant::now()), ..UNHEARD };

    assert_eq!(nodes.peers.copy(&mut vec![SLOW, QUICK], &false, fetching).await.unwrap(), SLOW);
    assert_eq!(*nodes.asked.lock(), [SLOW]);
}

#[tokio::test(start_paused = true)]
async fn a_copy_fails_if_the_only_node_hangs() {
    let nodes = nodes(None);
    let error = nodes.peers.copy(&mut vec![SLOW], &false, UNHEARD).await.unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::TimedOut);
}

#[tokio::test(start_paused = true)]
async fn a_read_goes_past_a_node_that_hangs_and_the_next_one_does_not_ask_it() {
    let nodes = nodes(None);
    for _ in 0..2 {
        assert_eq!(nodes.peers.read(vec![SLOW, QUICK], &true, 5).await.unwrap(), "piece");
    }
    assert_eq!(*nodes.asked.lock(), [SLOW, QUICK, QUICK]);
}
