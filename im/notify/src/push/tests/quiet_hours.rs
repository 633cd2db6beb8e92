//! Quiet hours in civil time, and the summary at their end.

use state_chat::{
    model::GroupKind,
    push::{QuietHours, QuietPeriod, Settings, SettingsChange},
};

use super::{
    rules::{NONE, PRIVATE, TEAM, mentioning},
    world::{World, time},
};
use crate::push::{is_quiet, quiet};

const BERLIN: &str = "Europe/Berlin";
const NEW_YORK: &str = "America/New_York";

fn hours(zone: &str, days: u8, start: u16, end: u16) -> QuietHours {
    QuietHours { time_zone: zone.into(), periods: vec![QuietPeriod { days, start, end }] }
}

fn nights(zone: &str) -> QuietHours {
    hours(zone, 0x7f, 22 * 60, 7 * 60)
}

/// Bob is in a group, and has quiet nights.
fn night(zone: &str, now: &str) -> World {
    let mut world = World::at(now);
    world.create_group(GroupKind::Private, &["bob".into()]);
    world.set("bob", SettingsChange { quiet_hours: Some(nights(zone)), ..Default::default() });
    world
}

#[test]
fn quiet_nights_in_berlin_and_new_york_span_both_changes_of_clocks_and_end_with_one_summary() {
    for (zone, start, end) in [
        (BERLIN, "2026-01-14T21:00Z", "2026-01-15T06:00Z"),
        (BERLIN, "2026-03-28T21:00Z", "2026-03-29T05:00Z"),
        (BERLIN, "2026-10-24T20:00Z", "2026-10-25T06:00Z"),
        (NEW_YORK, "2026-07-15T02:00Z", "2026-07-15T11:00Z"),
        (NEW_YORK, "2026-03-08T03:00Z", "2026-03-08T11:00Z"),
        (NEW_YORK, "2026-11-01T02:00Z", "2026-11-01T12:00Z"),
    ] {
        let settings = Settings { quiet_hours: nights(zone), ..Settings::default() };
        let (first, after) = (time(start).0, time(end).0);
        let quiet = [first - 1, first, after - 1, after].map(proto::time::LogTime);
        assert_eq!(quiet.map(|at| is_quiet(&settings, at)), [false, true, true, false], "{start}");

        let mut world = night(zone, start);
        for conversation in [PRIVATE, TEAM, PRIVATE] {
            world.send("ada", conversation, "asleep?");
            assert_eq!(world.pass(5), NONE, "{start}");
            world.now.0 += 2 * 3_600_000;
        }
        assert_eq!(world.pass_over(end), ["alert Summary"], "{end}");
        assert_eq!(world.accepted[0].action.alert().unwrap().count, 3);
        assert_eq!(world.pass(30), NONE);
    }
}

#[test]
fn a_period_belongs_to_the_day_of_its_start_and_periods_that_touch_are_one() {
    let fridays = hours(BERLIN, 1 << 4, 22 * 60, 7 * 60);
    assert!(quiet::interval(&fridays, time("2026-01-17T03:00Z")).is_some());
    assert_eq!(quiet::interval(&fridays, time("2026-01-16T03:00Z")), None);
    let long_weekend = hours(BERLIN, 0b111_1000, 0, 0);
    let whole = time("2026-01-14T23:00Z")..time("2026-01-18T23:00Z");
    assert_eq!(quiet::interval(&long_weekend, time("2026-01-15T03:00Z")), Some(whole));
    let into_the_gap = hours(BERLIN, 0x7f, 60, 150);
    let shortened = time("2026-03-29T00:00Z")..time("2026-03-29T01:30Z");
    assert_eq!(quiet::interval(&into_the_gap, time("2026-03-29T00:10Z")), Some(shortened));
}

#[test]
fn what_was_read_in_the_night_needs_no_summary() {
    let mut world = night(BERLIN, "2026-01-14T22:00Z");
    world.send("ada", PRIVATE, "asleep?");
    world.pass(5);
    world.read_all("bob", PRIVATE);
    assert_eq!(world.pass_over("2026-01-15T06:00Z"), NONE);
}

#[test]
fn a_mention_breaks_through_quiet_hours_only_if_the_user_says_so() {
    let mut world = night(BERLIN, "2026-01-14T22:00Z");
    world.send_with("ada", TEAM, "first", mentioning("bob"));
    assert_eq!(world.pass(5), NONE);
    world.read_all("bob", TEAM);
    world.set("bob", SettingsChange { mentions_when_quiet: Some(true), ..Default::default() });
    world.send_with("ada", TEAM, "second", mentioning("bob"));
    assert_eq!(world.pass(5), ["alert Mention second"]);
}

#[test]
fn the_next_holder_sends_the_summary_and_the_one_after_does_not_repeat_it() {
    let mut world = night(BERLIN, "2026-01-14T22:00Z");
    world.send("ada", PRIVATE, "asleep?");
    world.send("ada", TEAM, "anybody?");
    world.pass(30);
    world.take_over();
    assert_eq!(world.pass(30), NONE);
    assert_eq!(world.pass_over("2026-01-15T06:00Z"), ["alert Summary"]);
    world.take_over();
    assert_eq!(world.pass(30), NONE);
}
