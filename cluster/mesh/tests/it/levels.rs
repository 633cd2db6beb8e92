//! Tests of links between programs of different feature levels.

use std::{collections::BTreeMap, time::Duration};

use cluster_mesh::{
    ConnectionClass, QuicTransport, Transport,
    pki::{Authority, Identity},
};
use proto::{id::NodeId, level::Level};
use tokio::time::{interval, timeout};

#[tokio::test]
async fn a_raise_disconnects_only_the_older_program_and_keeps_it_out() {
    let authority = Authority::generate().unwrap();
    let nodes = [(1, 2), (2, 1), (3, 0)].map(|(id, highest)| {
        let (certificate, key) = authority.issue(NodeId(id)).unwrap();
        let identity = Identity::from_pem(&authority.certificate, &certificate, &key).unwrap();
        let (address, levels) = (([127, 0, 0, 1], 0).into(), Level::BASE..=Level(highest));
        QuicTransport::listen(NodeId(id), address, &identity, levels).unwrap()
    });
    let addresses = nodes.iter().map(|(node, _)| node.address().unwrap().to_string());
    let table: BTreeMap<_, _> = (1..).map(NodeId).zip(addresses).collect();
    nodes.iter().for_each(|(node, _)| node.set_nodes(table.clone()));
    let [(newest, _), _, (oldest, _)] = &nodes;
    let checks = async {
        newest.peers().wait_for(|peers| peers.len() == 2).await.unwrap();
        newest.require_level(Level(1));
        newest.peers().wait_for(|peers| peers.keys().eq([&NodeId(2)])).await.unwrap();
        let mut ticks = interval(Duration::from_millis(20));
        for (from, to) in [(newest, NodeId(3)), (oldest, NodeId(1))] {
            while !from.open(to, ConnectionClass::Main).await.is_err_and(|error| error.is_too_old())
            {
                ticks.tick().await;
            }
        }
    };
    timeout(Duration::from_secs(30), checks).await.unwrap();
}
