//! Tests of what node 4 waits for. It has replaced node 1, and reaches the nodes 2 and 3.

use state_cluster::objects::Collection;

use super::*;
use crate::{
    census::Amount,
    placement::{ClusterView, RegionMap},
};

const FILES: Collection = Collection::Files;
const MINUTE: Duration = Duration::from_mins(1);

type Reports = BTreeMap<NodeId, NodeReport>;

fn nodes<T: FromIterator<NodeId>>(ids: &[u16]) -> T {
    ids.iter().copied().map(NodeId).collect()
}

fn view() -> ClusterView {
    ClusterView {
        own: NodeId(4),
        copies: 2,
        members: nodes(&[1, 2, 3, 4]),
        reachable: nodes(&[2, 3, 4]),
        absent: nodes(&[1]),
        leaving: BTreeSet::new(),
        regions: RegionMap::default(),
    }
}

fn reports(ids: &[u16], report: &NodeReport) -> Reports {
    ids.iter().map(|id| (NodeId(*id), report.clone())).collect()
}

fn backlog_of(amount: Amount, listed: &[u16], view: ClusterView, reports: &Reports) -> Backlog {
    let listed: Vec<NodeId> = nodes(listed);
    let mut backlog = Backlog::default();
    backlog.add_lacking(FILES, view, [(listed.as_slice(), amount)].into_iter(), reports);
    backlog
}

fn is_awaited(listed: &[u16], view: ClusterView, reports: &Reports) -> bool {
    backlog_of(Amount { objects: 1, bytes: 1_000 }, listed, view, reports).objects() > 0
}

#[test]
fn a_copy_is_awaited_if_its_node_was_replaced_or_it_was_never_made() {
    let none = Reports::new();
    assert!(is_awaited(&[1, 2], view(), &none));
    assert!(is_awaited(&[2], view(), &none));
    assert!(!is_awaited(&[2, 3], view(), &none));

    let merely_down = ClusterView { absent: BTreeSet::new(), ..view() };
    assert!(!is_awaited(&[1, 2], merely_down, &none));
}

#[test]
fn a_copy_that_cannot_be_made_is_not_awaited() {
    let none = Reports::new();
    assert!(!is_awaited(&[1], view(), &none), "no copy is in reach");
    assert!(!is_awaited(&[1, 2, 3, 4], ClusterView { copies: 4, ..view() }, &none), "no node");

    let full = NodeReport { room_bytes: [(FILES, 999)].into(), ..NodeReport::default() };
    assert!(is_awaited(&[1, 2], view(), &reports(&[4], &full)));
    assert!(!is_awaited(&[1, 2], view(), &reports(&[3, 4], &full)));

    let sick = NodeReport { stands_aside: [FILES].into(), ..NodeReport::default() };
    assert!(is_awaited(&[1, 2], view(), &reports(&[2], &sick)));
    assert!(!is_awaited(&[1, 2], view(), &reports(&[3, 4], &sick)));
}

#[test]
fn a_third_copy_is_awaited_once_all_nodes_want_it() {
    let wanting = |copies| NodeReport { copies: [(FILES, copies)].into(), ..NodeReport::default() };
    let view = ClusterView { copies: 3, ..view() };

    assert!(!is_awaited(&[2, 3], view.clone(), &reports(&[2], &wanting(2))));
    assert!(is_awaited(&[2, 3], view, &reports(&[2, 3], &wanting(3))));
}

#[test]
fn listed_copies_are_awaited_until_their_node_has_found_them() {
    let awaited = |report: NodeReport| {
        let mut backlog = Backlog::default();
        backlog.add_unconfirmed(&report, 10);
        backlog.objects()
    };
    let checking = NodeReport { checking: true, ..NodeReport::default() };

    assert_eq!(awaited(checking.clone()), 10);
    assert_eq!(awaited(NodeReport { missing: 3, ..NodeReport::default() }), 3);
    assert_eq!(awaited(NodeReport { stands_aside: [FILES].into(), ..checking }), 0);
}

#[test]
fn of_nodes_that_start_together_at_most_half_wait() {
    let starting = NodeReport { awaits: Some(0), ..NodeReport::default() };
    let waiting = |ids: &[u16]| -> Vec<u16> {
        let may = |id: &u16| may_wait(NodeId(*id), &nodes(ids), &reports(ids, &starting));
        ids.iter().copied().filter(may).collect()
    };

    assert!(waiting(&[1]).is_empty());
    assert_eq!(waiting(&[1, 2]), [2]);
    assert_eq!(waiting(&[1, 2, 3]), [3]);
    assert_eq!(waiting(&[1, 2, 3, 4, 5]), [4, 5]);
    assert!(may_wait(NodeId(1), &nodes(&[1, 2, 3]), &reports(&[2, 3], &NodeReport::default())));
}

#[test]
fn the_last_sound_node_does_not_wait() {
    let sick = NodeReport { stands_aside: [FILES].into(), ..NodeReport::default() };
    assert!(may_wait(NodeId(4), &nodes(&[2, 3, 4]), &reports(&[2], &sick)));
    assert!(!may_wait(NodeId(4), &nodes(&[2, 3, 4]), &reports(&[2, 3], &sick)));
}

#[tokio::test(start_paused = true)]
async fn patience_ends_only_without_progress_and_later_for_huge_objects() {
    let backlog =
        |objects, bytes| backlog_of(Amount { objects, bytes }, &[2], view(), &Reports::new());
    let start = Instant::now();
    let mut patience = Patience::new(start);
    let mut is_over =
        |backlog: Backlog, minutes| patience.is_over(&backlog, start + MINUTE * minutes);

    assert!(!is_over(backlog(3, 0), 0));
    assert!(!is_over(backlog(2, 0), 20));
    assert!(!is_over(backlog(2, 0), 34));
    assert!(!is_over(backlog(2, 60_000_000_000), 100));
    assert!(is_over(backlog(2, 0), 100));
}
