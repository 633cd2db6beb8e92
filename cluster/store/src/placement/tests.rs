//! Tests of the rules, as node 1 of the members 1 to 4 applies them.

use state_cluster::objects::{Collection, ObjectId};

use super::*;

fn nodes<T: FromIterator<NodeId>>(ids: &[u16]) -> T {
    ids.iter().copied().map(NodeId).collect()
}

fn view() -> ClusterView {
    ClusterView {
        own: NodeId(1),
        copies: 2,
        members: nodes(&[1, 2, 3, 4]),
        reachable: nodes(&[1, 2, 3, 4]),
        absent: BTreeSet::new(),
        leaving: BTreeSet::new(),
        regions: RegionMap::default(),
    }
}

/// The members are in the regions that the letters name; `?` is not known.
fn in_regions(letters: &str) -> ClusterView {
    let regions = (1..).map(NodeId).zip(letters.chars()).filter(|(_, letter)| *letter != '?');
    let regions = regions.map(|(node, letter)| (node, letter.to_string())).collect();
    ClusterView { regions: RegionMap::new(regions), ..view() }
}

fn object(listed: &[u16]) -> Object {
    Object {
        id: ObjectId::new(Collection::Library, 0),
        parts: Vec::new(),
        place: Place::Disks(nodes(listed)),
        is_in_use: true,
        is_lost: false,
    }
}

#[test]
fn a_node_works_towards_two_copies() {
    for (has_copy, listed, expected) in [
        (true, &[1, 2][..], None),
        (false, &[2], None),
        (false, &[1, 2], Some(Repair::Refetch)),
        (true, &[1], Some(Repair::Spread)),
        (true, &[2], Some(Repair::Adopt)),
        (true, &[2, 3], Some(Repair::Discard)),
    ] {
        assert_eq!(view().plan(&object(listed), has_copy), expected, "{has_copy} {listed:?}");
    }
}

#[test]
fn a_removed_node_holds_nothing_although_it_is_reachable() {
    let view = ClusterView { members: nodes(&[1, 2, 3]), ..view() };

    assert_eq!(view.plan(&object(&[1, 4]), true), Some(Repair::Spread));
    assert_eq!(view.plan(&object(&[1, 2, 4]), true), Some(Repair::Relist));
    assert_eq!(view.plan(&object(&[4]), false), Some(Repair::Search));
    assert_eq!(view.health(&nodes::<Vec<_>>(&[1, 4])), Health::UnderReplicated);
    assert_eq!(view.health(&nodes::<Vec<_>>(&[4])), Health::Unavailable);
    assert_eq!(view.targets(0, &[]), nodes::<Vec<_>>(&[2, 3]));
}

#[test]
fn a_removed_node_changes_nothing() {
    let view = ClusterView { members: nodes(&[2, 3, 4]), ..view() };
    assert_eq!(view.plan(&object(&[2, 3]), true), None);
    assert_eq!(view.plan(&object(&[1]), true), None);
}

#[test]
fn a_node_that_is_down_lacks_at_once_and_is_replaced_only_when_absent() {
    let down = ClusterView { reachable: nodes(&[1, 3, 4]), ..view() };
    assert_eq!(down.health(&nodes::<Vec<_>>(&[1, 2])), Health::UnderReplicated);
    assert_eq!(down.plan(&object(&[1, 2]), true), None);

    let absent = ClusterView { absent: nodes(&[2]), ..down };
    assert_eq!(absent.plan(&object(&[1, 2]), true), Some(Repair::Spread));
    // It is a member, and may come back with the only copy.
    assert_eq!(absent.plan(&object(&[2]), false), None);
}

#[test]
fn a_leaving_node_stays_listed_until_the_others_have_their_copies() {
    let view = ClusterView { leaving: nodes(&[1]), ..view() };
    assert_eq!(view.plan(&object(&[1]), true), Some(Repair::Spread));
    assert_eq!(view.replaced_by(&object(&[1]), NodeId(2)), []);
    assert!(!view.has_enough(&nodes::<Vec<_>>(&[1, 2])));

    assert_eq!(view.plan(&object(&[1, 2]), true), Some(Repair::Spread));
    assert_eq!(view.replaced_by(&object(&[1, 2]), NodeId(3)), [NodeId(1)]);
    assert!(view.has_enough(&nodes::<Vec<_>>(&[1, 2, 3])));
    assert_eq!(view.plan(&object(&[2, 3]), true), None);
}

#[test]
fn copies_on_nodes_that_are_down_are_no_hand_over() {
    let view = ClusterView { leaving: nodes(&[1]), reachable: nodes(&[1, 4]), ..view() };
    assert!(!view.has_enough(&nodes::<Vec<_>>(&[1, 2, 3])));
}

#[test]
fn the_last_two_nodes_become_one_with_a_single_copy() {
    let view = ClusterView { members: nodes(&[1, 2]), leaving: nodes(&[2]), ..view() };
    assert!(view.has_enough(&nodes::<Vec<_>>(&[1, 2])));
    assert!(!view.has_enough(&nodes::<Vec<_>>(&[2])));
    assert_eq!(view.plan(&object(&[1, 2]), true), Some(Repair::Relist));
    assert_eq!(view.replaced_by(&object(&[1, 2]), NodeId(1)), [NodeId(2)]);

    let alone = ClusterView { members: nodes(&[1]), leaving: BTreeSet::new(), ..view };
    assert_eq!(alone.health(&nodes::<Vec<_>>(&[1])), Health::Whole);
}

#[test]
fn any_copy_of_a_lost_object_is_adopted() {
    let lost = Object { is_lost: true, ..object(&[2]) };
    assert_eq!(view().plan(&lost, false), None);
    assert_eq!(view().plan(&lost, true), Some(Repair::Adopt));
}

#[test]
fn two_holders_choose_the_same_target() {
    let listed: Vec<NodeId> = nodes(&[1, 3]);
    let other = ClusterView { own: NodeId(3), ..view() };
    for seed in 0..4 {
        assert_eq!(view().targets(seed, &listed), other.targets(seed, &listed));
    }
}

#[test]
fn a_copy_goes_to_another_region_then_to_an_unknown_one_and_last_to_the_same() {
    for seed in 0..4 {
        assert_eq!(in_regions("aa?b").targets(seed, &[]), nodes::<Vec<_>>(&[4, 3, 2]));
    }
}

#[test]
fn the_region_of_a_leaving_or_absent_holder_is_free_for_its_replacement() {
    let listed: Vec<NodeId> = nodes(&[1, 3]);
    let leaving = ClusterView { leaving: nodes(&[3]), ..in_regions("aabb") };
    let absent =
        ClusterView { absent: nodes(&[3]), reachable: nodes(&[1, 2, 4]), ..in_regions("aabb") };

    for seed in 0..2 {
        assert_eq!(leaving.targets(seed, &listed), nodes::<Vec<_>>(&[4, 2]));
        assert_eq!(absent.targets(seed, &listed), nodes::<Vec<_>>(&[4, 2]));
    }
}

#[test]
fn the_later_of_two_copies_in_one_region_moves_if_another_region_is_known() {
    for (regions, listed, expected) in [
        ("aabb", &[2, 1][..], Some(Repair::Relocate)),
        ("aabb", &[1, 2], None),
        ("aabb", &[3, 1], None),
        ("aabc", &[2, 3, 1], None),
        ("aaaa", &[2, 1], None),
        ("aa??", &[2, 1], None),
        ("a?bb", &[2, 1], None),
    ] {
        assert_eq!(
            in_regions(regions).plan(&object(listed), true),
            expected,
            "{regions} {listed:?}"
        );
    }
    assert_eq!(in_regions("aaab").relocation_targets(&object(&[2, 1])), [NodeId(4)]);
}

#[test]
fn while_the_other_region_is_down_copies_are_counted_but_stay() {
    let down = ClusterView { reachable: nodes(&[1, 2, 3]), ..in_regions("aaab") };
    assert!(down.shares_a_region(&nodes::<Vec<_>>(&[2, 1])));
    assert_eq!(down.relocation_targets(&object(&[2, 1])), []);
    assert_eq!(down.plan(&object(&[4, 1]), true), None);
}

#[test]
fn three_copies_in_two_regions_are_where_they_belong() {
    let view = ClusterView { copies: 3, ..in_regions("aabb") };
    assert!(!view.shares_a_region(&nodes::<Vec<_>>(&[2, 3, 1])));
    assert_eq!(view.plan(&object(&[2, 3, 1]), true), None);
}
