//! Tests of the history of viewers.

use alloc::{string::String, vec, vec::Vec};

use proto::{id::NodeId, store::Batch, time::LogTime};
use state_machine::{table, testing::Replica};
use state_registry::DOMAINS;

use super::{
    COUNT, HOURS_MAX, MINUTE_MS, Minute, ROWS_MAX, StreamViewerCommand, StreamViewers, Viewing,
    count, history,
};
use crate::stream_sessions::ReportId;

fn flv(number: u32, peak_viewers: u32, watched_s: u32) -> Minute {
    let mut minute = Minute { number, peak_viewers, ..Minute::default() };
    minute.protocols[1] = Viewing { peak_viewers, watched_s, bytes: 1_000 };
    minute
}

fn report(replica: &mut Replica, node: u16, sequence: u64, minutes: Vec<(String, Minute)>) {
    let id = ReportId { node: NodeId(node), incarnation: 7, sequence };
    replica.apply::<StreamViewers>(&StreamViewerCommand::Report { id, minutes }).unwrap();
}

fn numbers(replica: &Replica, from_ms: u64, to_ms: u64) -> Vec<u32> {
    let minutes = history(&replica.rows, "show", &(LogTime(from_ms)..LogTime(to_ms)));
    minutes.iter().map(|minute| minute.number).collect()
}

#[test]
fn the_reports_of_nodes_add_up_once_and_share_their_peak() {
    let mut replica = Replica::new(DOMAINS);
    report(&mut replica, 1, 0, vec![("show".into(), flv(5, 3, 60))]);
    report(&mut replica, 2, 0, vec![("show".into(), flv(5, 2, 120))]);
    report(&mut replica, 2, 0, vec![("show".into(), flv(5, 2, 120))]);

    let minutes = history(&replica.rows, "show", &(LogTime(0)..LogTime(6 * MINUTE_MS)));
    let totals: Vec<Viewing> = minutes.iter().map(Minute::total).collect();
    assert_eq!(totals, [Viewing { peak_viewers: 3, watched_s: 180, bytes: 2_000 }]);
}

#[test]
fn a_history_has_the_minutes_that_overlap_its_time_in_order() {
    let mut replica = Replica::new(DOMAINS);
    let mut minutes = [61, 59, 60, 58, 62].map(|at| (String::from("show"), flv(at, 1, 1))).to_vec();
    minutes.push(("show2".into(), flv(57, 1, 1)));
    report(&mut replica, 1, 0, minutes);

    assert_eq!(numbers(&replica, 0, 100 * MINUTE_MS), [58, 59, 60, 61, 62]);
    assert_eq!(numbers(&replica, 59 * MINUTE_MS + 1, 62 * MINUTE_MS), [59, 60, 61]);
}

#[test]
fn an_hour_is_kept_for_thirty_days() {
    let mut replica = Replica::new(DOMAINS);
    report(&mut replica, 1, 0, vec![("show".into(), flv(59, 1, 1))]);
    let end_ms = (u64::from(HOURS_MAX) + 1) * 60 * MINUTE_MS;

    replica.at = LogTime(end_ms - 1);
    assert_eq!(replica.tick(&[1]), 0);
    replica.at = LogTime(end_ms);
    assert_eq!(replica.tick(&[1]), 1);
    assert_eq!(count(&replica.rows), 0);
    assert!(numbers(&replica, 0, 60 * MINUTE_MS).is_empty());
}

#[test]
fn the_oldest_rows_make_room() {
    let mut replica = Replica::new(DOMAINS);
    let mut nearly_full = Batch::new();
    nearly_full.put(COUNT.prefix().to_vec(), table::encode(&(ROWS_MAX - 1)));
    replica.rows.write(nearly_full);
    let own = [0, 120].map(|at| (String::from("show"), flv(at, 1, 1)));
    report(&mut replica, 1, 0, own.to_vec());

    assert_eq!(replica.tick(&[1]), 1);
    assert_eq!(replica.tick(&[1]), 0);
    assert_eq!(count(&replica.rows), ROWS_MAX);
    assert_eq!(numbers(&replica, 0, 200 * MINUTE_MS), [120]);
}
