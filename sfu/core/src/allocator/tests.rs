//! Tests of bandwidth allocation.

use alloc::vec::Vec;

use proptest::prelude::*;

use super::*;

fn demand(
    slot: u32,
    class: u64,
    kbps: &[u64],
    previous: PreviousAllocation,
    ready: bool,
) -> Demand {
    let mut steps = LayerSteps::default();
    for (nth, kbps) in kbps.iter().enumerate() {
        let quality = Quality::ALL[nth.min(2)];
        steps.push(LayerStep { quality, temporal: 7, rate: Bitrate::from_kbps(*kbps) });
    }
    let desired = Bitrate::ZERO;
    Demand {
        slot,
        class,
        pixels: 0,
        steps,
        previous,
        ready,
        in_grace_period: false,
        holds: false,
        desired,
        step: None,
        upgrade_pending: false,
        short: false,
        overshoots: false,
    }
}

const LADDER: [u64; 3] = [100, 300, 900];

fn check(budget_kbps: u64, demands: &[Demand], expect: &[Option<usize>]) {
    let mut demands = demands.to_vec();
    allocate(Some(Bitrate::from_kbps(budget_kbps)), &mut demands);
    demands.sort_by_key(|demand| demand.slot);
    let rungs: Vec<_> = demands.iter().map(|demand| demand.step).collect();
    assert_eq!(rungs, expect);
}

#[test]
fn everybody_gets_the_smallest_before_anybody_gets_more() {
    let demands = [0, 1, 2].map(|slot| demand(slot, 0, &LADDER, PreviousAllocation::Fresh, false));
    check(320, &demands, &[Some(0), Some(0), Some(0)]);
    check(600, &demands, &[Some(1), Some(0), Some(0)]);
    check(1_100, &demands, &[Some(1), Some(1), Some(1)]);
}

#[test]
fn the_lowest_class_is_paused_first() {
    let demands =
        [0, 1].map(|slot| demand(slot, u64::from(slot), &LADDER, PreviousAllocation::At(1), false));
    check(150, &demands, &[None, Some(0)]);
}

#[test]
fn a_large_wish_that_does_not_fit_pauses_lower_classes_but_not_its_own() {
    let large = demand(0, 1, &[500], PreviousAllocation::Fresh, false);
    let equal = demand(1, 1, &LADDER, PreviousAllocation::At(0), false);
    let lower = demand(2, 0, &LADDER, PreviousAllocation::At(0), false);
    check(250, &[large, equal, lower], &[None, Some(0), None]);
}

#[test]
fn the_smallest_is_kept_for_a_while_although_it_does_not_fit() {
    let impatient = demand(0, 0, &[500], PreviousAllocation::At(0), false);
    let patient = Demand { in_grace_period: true, ..impatient };
    check(250, &[patient], &[Some(0)]);
    check(250, &[impatient], &[None]);
    check(250, &[Demand { previous: PreviousAllocation::Starved, ..patient }], &[None]);
    check(250, &[impatient.never_paused()], &[Some(0)]);
    check(
        250,
        &[Demand { previous: PreviousAllocation::Starved, ..impatient }.never_paused()],
        &[Some(0)],
    );
}

#[test]
fn what_is_held_stays_while_it_fits_and_more_waits_for_headroom() {
    let held = |ready| [demand(0, 0, &LADDER, PreviousAllocation::At(1), ready)];
    check(301, &held(false), &[Some(1)]);
    check(299, &held(false), &[Some(0)]);
    check(950, &held(true), &[Some(1)]);
    check(1_010, &held(false), &[Some(1)]);
    check(1_010, &held(true), &[Some(2)]);
}

#[test]
fn what_is_held_stays_for_a_while_although_a_little_is_missing() {
    let falls = demand(0, 0, &LADDER, PreviousAllocation::At(2), false);
    let holds = Demand { holds: true, ..falls };
    check(800, &[holds], &[Some(2)]);
    check(800, &[falls], &[Some(1)]);
    check(700, &[holds], &[Some(1)]);
    check(800, &[Demand { previous: PreviousAllocation::At(1), ..holds }], &[Some(1)]);
}

fn any_demand() -> impl Strategy<Value = Demand> {
    let held = prop_oneof![
        Just(PreviousAllocation::Fresh),
        Just(PreviousAllocation::Starved),
        (0..3_usize).prop_map(PreviousAllocation::At)
    ];
    (0..3_u64, prop::collection::vec(1..2_000_u64, 1..6), held, any::<bool>())
        .prop_map(|(class, kbps, held, ready)| demand(0, class, &kbps, held, ready))
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_sum_never_exceeds_the_budget_and_no_class_flows_over_a_paused_higher_one(
        budget in 0..5_000_u64, mut demands in prop::collection::vec(any_demand(), 0..12),
    ) {
        for (slot, demand) in (0..).zip(&mut demands) {
            demand.slot = slot;
        }
        let budget = Bitrate::from_kbps(budget);
        allocate(Some(budget), &mut demands);
        let sum: Bitrate = demands.iter().map(Demand::granted).sum();
        prop_assert!(sum <= budget);
        let paused = demands.iter().filter(|demand| demand.step.is_none()).map(|demand| demand.class).max();
        if let Some(class) = paused {
            prop_assert!(demands.iter().all(|demand| demand.step.is_none() || demand.class >= class));
        }
    }
}
