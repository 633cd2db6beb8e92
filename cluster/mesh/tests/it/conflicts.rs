//! Tests of links with clones and with nodes of other clusters.

use std::{
    collections::BTreeMap,
    net::{SocketAddr, UdpSocket},
    time::Duration,
};

use cluster_mesh::{
    LinkConflict, PinnedKeys, QuicTransport, Transport,
    pki::{Authority, Identity},
};
use proto::{cluster::ClusterId, id::NodeId, level::Level};
use tokio::time::{interval, timeout};

fn listen(authority: &Authority, id: u16) -> QuicTransport {
    let (certificate, key) = authority.issue(NodeId(id)).unwrap();
    let identity = Identity::from_pem(&authority.certificate, &certificate, &key).unwrap();
    let address = ([127, 0, 0, 1], 0).into();
    QuicTransport::listen(NodeId(id), address, &identity, Level::BASE..=Level::MAX).unwrap().0
}

fn table(first: SocketAddr, second: SocketAddr) -> BTreeMap<NodeId, String> {
    BTreeMap::from([(NodeId(1), first.to_string()), (NodeId(2), second.to_string())])
}

async fn until(what: &str, is_so: impl Fn() -> bool) {
    let mut ticks = interval(Duration::from_millis(20));
    let waited = timeout(Duration::from_secs(30), async {
        while !is_so() {
            ticks.tick().await;
        }
    });
    waited.await.expect(what);
}

#[tokio::test]
async fn a_clone_is_refused_while_the_original_lives_and_both_ends_say_so() {
    let authority = Authority::generate().unwrap();
    let [first, original, clone] = [1, 2, 2].map(|id| listen(&authority, id));
    let nodes = table(first.address().unwrap(), original.address().unwrap());
    first.set_nodes(nodes.clone());
    original.set_nodes(nodes.clone());
    until("a link", || first.remote_address(NodeId(2)).is_some()).await;

    clone.set_nodes(nodes);
    let duplicate = LinkConflict::Duplicate { node: NodeId(2), address: clone.address().unwrap() };
    until("the clone is named", || first.conflicts() == [duplicate]).await;
    let refused = LinkConflict::RefusedAsDuplicate { by: NodeId(1) };
    until("the clone knows", || clone.conflicts() == [refused]).await;
    assert_eq!(first.remote_address(NodeId(2)), original.address());
    assert_eq!(original.conflicts(), []);

    original.close().await;
    until("the clone takes over", || first.remote_address(NodeId(2)) == clone.address()).await;
}

#[tokio::test]
async fn nodes_with_the_data_of_two_clusters_get_no_link() {
    let authority = Authority::generate().unwrap();
    let [first, second] = [1, 2].map(|id| listen(&authority, id));
    let nodes = table(first.address().unwrap(), second.address().unwrap());
    for (node, cluster) in [(&first, 1), (&second, 2)] {
        node.require_cluster(ClusterId([cluster; 16]));
        node.set_nodes(nodes.clone());
    }

    let other = LinkConflict::OtherCluster { node: NodeId(2), address: second.address().unwrap() };
    until("the other cluster is named", || first.conflicts() == [other]).await;
    assert!(first.peers().borrow().is_empty() && second.peers().borrow().is_empty());
}

#[tokio::test]
async fn a_node_without_links_notices_a_member_that_calls_it() {
    let free = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let (alone, _incoming) = QuicTransport::unbound(NodeId(1), Level::BASE..=Level::MAX);
    alone.set_nodes(BTreeMap::from([(NodeId(1), free.to_string())]));
    let early_caller = alone.watch_for_callers(free);
    let caller = listen(&Authority::generate().unwrap(), 2);
    let address = caller.address().unwrap();
    caller.set_nodes(table(free, address));

    let called = LinkConflict::UnknownCaller { address };
    until("the caller is named", || alone.conflicts() == [called]).await;
    assert_eq!(early_caller.await, Ok(address));
}

#[tokio::test]
async fn a_restored_cluster_that_has_grown_again_notices_a_node_of_the_old_one() {
    let authority = Authority::generate().unwrap();
    let [first, second] = [1, 2].map(|id| listen(&authority, id));
    first.expect_old_cluster();
    first.set_nodes(table(first.address().unwrap(), second.address().unwrap()));
    let old = listen(&Authority::generate().unwrap(), 2);
    let address = old.address().unwrap();
    old.set_nodes(table(first.address().unwrap(), address));

    let called = LinkConflict::OldCluster { address };
    until("the old node is named", || first.conflicts() == [called]).await;
}

fn keys_of(nodes: [&QuicTransport; 2]) -> PinnedKeys {
    (1..).map(NodeId).zip(nodes.map(|node| vec![node.public_key().unwrap()])).collect()
}

#[tokio::test]
async fn a_new_certificate_in_a_members_name_neither_keeps_nor_gets_a_link() {
    let authority = Authority::generate().unwrap();
    let [first, member, impostor] = [1, 2, 2].map(|id| listen(&authority, id));
    let nodes = table(first.address().unwrap(), impostor.address().unwrap());
    first.set_nodes(nodes.clone());
    impostor.set_nodes(nodes.clone());
    until("a link without pins", || first.remote_address(NodeId(2)).is_some()).await;

    first.pin_keys(keys_of([&first, &member]));
    let is_refused = |by: &QuicTransport, node| {
        by.last_error(NodeId(node)).is_some_and(|reason| reason.contains("its key is not"))
    };
    until("the impostor's calls are refused", || is_refused(&impostor, 1)).await;
    until("its answers are refused", || is_refused(&first, 2)).await;
    assert_eq!(first.remote_address(NodeId(2)), None);
    assert_eq!(first.probe(&nodes[&NodeId(2)]).await, []);

    member.set_nodes(nodes);
    until("the member links", || first.remote_address(NodeId(2)) == member.address()).await;
}

#[tokio::test]
async fn keys_from_before_a_nodes_own_admission_do_not_keep_it_from_its_leader() {
    let authority = Authority::generate().unwrap();
    let [leader, joiner, former_leader] = [1, 2, 1].map(|id| listen(&authority, id));
    joiner.pin_keys([(NodeId(1), vec![former_leader.public_key().unwrap()])].into());
    leader.set_nodes(table(leader.address().unwrap(), joiner.address().unwrap()));
    until("a link", || joiner.remote_address(NodeId(1)).is_some()).await;
}
