//! Replay of the logs of all domains: one that rises through levels 2 to 5, and one of level 6.
//! `5/README.md` and `6/README.md` have their origin.

use std::collections::BTreeSet;

use proto::level::Level;
use state_machine::{Domain as _, application_sweep::ApplicationSweeps};
use state_registry::DOMAINS;

use super::{Entry, Replica};

const LEVELS_2_TO_5: &[u8] = include_bytes!("5/log.bin");
const LEVEL_6: &[u8] = include_bytes!("6/log.bin");
/// Commands between two restores.
const RESTORE_EVERY: usize = 41;

/// The entries of each level, in the order in which they were applied.
fn decode(log: &[u8]) -> Vec<(Level, Vec<Entry>)> {
    postcard::from_bytes(log).unwrap()
}

fn domain_name(entry: &Entry) -> &'static str {
    DOMAINS.iter().find(|domain| domain.tag == entry.command[0]).unwrap().trace_name
}

/// Whether a forwarded session shares its sid with another, so that the rows do not say which of
/// them is forwarded. Level 6's log draws its sids from a few values, but nodes mint unique ones.
fn forwards_shared_sid(replica: &Replica) -> bool {
    let rooms = &replica.machine.state().rooms;
    let (forwarded, sessions): (Vec<_>, Vec<_>) = rooms
        .names()
        .flat_map(|room| rooms.participants(room))
        .partition(|who| who.kind.is_forwarded());
    forwarded.iter().any(|shown| sessions.iter().filter(|who| who.sid == shown.sid).count() > 1)
}

/// Compares the rows after each entry. The entries of each level count from 0.
fn replay(log: &[u8], restores_before: fn(usize) -> bool) {
    let mut replica = Replica::default();
    for (level, entries) in decode(log) {
        for (index, entry) in entries.iter().enumerate() {
            if restores_before(index) && !forwards_shared_sid(&replica) {
                replica.restore();
            }
            replica.apply(entry, level);
            assert_eq!(
                replica.hash,
                entry.hash,
                "entry {index} of level {level}, for {}: {}",
                domain_name(entry),
                entry.command.escape_ascii()
            );
        }
    }
}

/// Which of the first `released` domains have no accepted command at the last level of a log.
/// Later domains follow them in [`DOMAINS`].
fn missing_domains(log: &[u8], last_level: Level, released: usize) -> Vec<&'static str> {
    let (level, entries) = decode(log).pop().unwrap();
    assert_eq!(level, last_level);

    let accepted: BTreeSet<_> =
        entries.iter().filter(|entry| entry.is_accepted).map(domain_name).collect();
    let names = DOMAINS.iter().take(released).map(|domain| domain.trace_name);
    names.filter(|name| !accepted.contains(name)).collect()
}

#[test]
fn the_logs_hold_accepted_commands_of_the_released_domains() {
    assert_eq!(missing_domains(LEVELS_2_TO_5, Level(5), 50), [""; 0]);
    assert_eq!(missing_domains(LEVEL_6, Level(6), 56), [ApplicationSweeps::TRACE_NAME]);
}

#[test]
fn levels_2_to_5_write_the_rows_of_the_released_program() {
    replay(LEVELS_2_TO_5, |_| false);
}

#[test]
fn a_restored_replica_writes_the_same_rows_at_levels_2_to_5() {
    replay(LEVELS_2_TO_5, |index| index.is_multiple_of(RESTORE_EVERY));
}

#[test]
fn level_6_writes_the_rows_of_the_released_program() {
    replay(LEVEL_6, |_| false);
}

#[test]
fn a_restored_replica_writes_the_same_rows_at_level_6() {
    replay(LEVEL_6, |index| index.is_multiple_of(RESTORE_EVERY));
}
