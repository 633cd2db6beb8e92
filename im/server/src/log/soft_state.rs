//! Soft state of chat between nodes: presence, typing and live chat, over the mesh.

use std::time::Duration;

use cluster_mesh::{Channel, Mesh, Peers};
use im_core::wire::PeerMessage;
use proto::id::NodeId;
use tokio::sync::mpsc;

use crate::queue::NodeEvent;

/// Interval for checking whether the voter set changed.
const QUORUM_EVERY: Duration = Duration::from_secs(1);

pub(super) fn send(mesh: &Mesh, message: &PeerMessage) {
    let to: Vec<NodeId> = match message.to {
        Some(node) => vec![node],
        None => mesh.peers().borrow().keys().copied().collect(),
    };
    for node in to {
        // Anything a slow link drops is announced again.
        if mesh.send(node, Channel::ChatSoftState, message.frame.clone()).is_err() {
            metrics::counter!("stoa_im_node_messages_lost_total").increment(1);
        }
    }
}

/// Passes on the soft state of other nodes, and when they come and go.
pub(super) async fn receive(
    mesh: Mesh,
    voters: impl Fn() -> Vec<NodeId>,
    notices: mpsc::Sender<NodeEvent>,
) {
    let (mut peers, mut frames) = (mesh.peers(), mesh.subscribe_channel(Channel::ChatSoftState));
    let mut known = Peers::new();
    let mut had_quorum = true;
    let me = mesh.node();
    let mut quorum_event = move |voters: Vec<NodeId>, peers: &Peers| {
        let has = has_quorum(voters.into_iter(), me, peers);
        (std::mem::replace(&mut had_quorum, has) != has).then_some(NodeEvent::Quorum(has))
    };
    // The voter set changes too, though seldom.
    let mut again = tokio::time::interval(QUORUM_EVERY);
    again.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    // The only voter gets another only over a link.
    let mut is_alone = false;
    loop {
        let news = tokio::select! {
            // Links first: what a node says is worth nothing before it is there.
            biased;
            changed = peers.changed() => match changed {
                Ok(()) => {
                    is_alone = false;
                    let mut news = link_events(&mut known, peers.borrow_and_update().clone());
                    news.extend(quorum_event(voters(), &known));
                    news
                }
                Err(_) => return,
            },
            _ = again.tick(), if !is_alone => {
                let voters = voters();
                is_alone = known.is_empty() && voters == [me];
                quorum_event(voters, &known).into_iter().collect()
            }
            frame = frames.recv() => match frame {
                Some((from, frame)) => vec![NodeEvent::FromPeer { from, frame }],
                None => return,
            },
        };
        for notice in news {
            if notices.send(notice).await.is_err() {
                return;
            }
        }
    }
}

/// Whether a node and those it has links to are a majority of the voters.
fn has_quorum(voters: impl Iterator<Item = NodeId>, me: NodeId, peers: &Peers) -> bool {
    let (mut all, mut reached) = (0, 0);
    for node in voters {
        all += 1;
        reached += u32::from(node == me || peers.contains_key(&node));
    }
    reached * 2 > all || all == 0
}

/// A node with a new link may have restarted, so it gets the full state again.
fn link_events(known: &mut Peers, seen: Peers) -> Vec<NodeEvent> {
    let gone = known.keys().filter(|node| !seen.contains_key(node));
    let mut news: Vec<NodeEvent> = gone.map(|node| NodeEvent::NodeDown(*node)).collect();
    let came = seen.iter().filter(|(node, link)| known.get(node) != Some(link));
    news.extend(came.map(|(node, _)| NodeEvent::NodeUp(*node)));
    *known = seen;
    news
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proto::id::NodeId;

    use super::{has_quorum, link_events};
    use crate::queue::NodeEvent::{NodeDown, NodeUp};

    #[test]
    fn a_quorum_is_a_majority_of_those_who_vote() {
        let ids = |ids: &[u16]| ids.iter().map(|id| NodeId(*id)).collect::<Vec<_>>().into_iter();
        let linked = |to: &[u16]| ids(to).map(|node| (node, 1)).collect();
        assert!(has_quorum(ids(&[0]), NodeId(0), &linked(&[])));
        assert!(has_quorum(ids(&[1, 2, 3]), NodeId(1), &linked(&[3])));
        assert!(!has_quorum(ids(&[1, 2, 3]), NodeId(1), &linked(&[])));
        assert!(!has_quorum(ids(&[1, 2]), NodeId(1), &linked(&[])));
        // A learner counts only the other nodes.
        assert!(has_quorum(ids(&[1, 2, 3]), NodeId(4), &linked(&[1, 2])));
        assert!(!has_quorum(ids(&[1, 2, 3]), NodeId(4), &linked(&[1, 5, 6])));
        // A node that waits to join does not know who votes.
        assert!(has_quorum(ids(&[]), NodeId(4), &linked(&[])));
    }

    #[test]
    fn a_node_whose_link_is_another_one_is_told_as_one_that_came() {
        let (one, two, three) = (NodeId(1), NodeId(2), NodeId(3));
        let mut known = BTreeMap::new();
        let news = link_events(&mut known, BTreeMap::from([(one, 1), (two, 2)]));
        assert!(matches!(news[..], [NodeUp(NodeId(1)), NodeUp(NodeId(2))]), "{news:?}");
        let news = link_events(&mut known, BTreeMap::from([(two, 4), (three, 3)]));
        let expected = [NodeDown(NodeId(1)), NodeUp(NodeId(2)), NodeUp(NodeId(3))];
        assert_eq!(format!("{news:?}"), format!("{expected:?}"));
        assert!(link_events(&mut known, BTreeMap::from([(two, 4), (three, 3)])).is_empty());
    }
}
