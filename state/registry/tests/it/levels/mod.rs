//! Replay of a log that the released program recorded, at each level and across a raise.

mod all_domains;
mod room_rows;

use std::collections::{BTreeMap, BTreeSet};

use proto::{
    level::Level,
    room,
    store::{Batch, Memory, View as _},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_chat::{domain::Chat, model};
use state_machine::{Applied, Domain, Machine, egress::Egresses, ingress::Ingresses, rooms::Rooms};
use state_registry::DOMAINS;

/// The number of variants that each enum of commands has at level 0.
const VARIANTS: [(&str, u8); 12] = [
    ("room", 7),
    ("participant", 10),
    ("egress", 10),
    ("ingress", 4),
    ("chat", 14),
    ("account", 10),
    ("relation", 11),
    ("friend group", 3),
    ("group", 21),
    ("message", 4),
    ("conversation", 6),
    ("live chat", 4),
];
/// The hash of the rows' hashes after each command, with the whole log applied at level 1.
const LEVEL_1_HASH: u32 = 0xda4e_9c97;
/// Commands between two restores.
const RESTORE_EVERY: usize = 17;

/// A command, and what the released program made of it.
#[derive(Deserialize)]
struct Entry {
    at: LogTime,
    command: Vec<u8>,
    is_accepted: bool,
    /// [`Replica::hash`] after it.
    hash: u32,
}

fn log() -> Vec<Entry> {
    postcard::from_bytes(include_bytes!("0/log.bin")).unwrap()
}

fn fnv1a(bytes: &[u8]) -> u32 {
    bytes.iter().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193))
}

struct Replica {
    machine: Machine,
    rows: Memory,
    /// The sum of the hashes of all rows.
    hash: u32,
}

impl Default for Replica {
    fn default() -> Self {
        Self { machine: Machine::new(DOMAINS), rows: Memory::default(), hash: 0 }
    }
}

impl Replica {
    fn apply(&mut self, entry: &Entry, level: Level) -> Applied {
        let mut batch = Batch::new();
        let applied = self.machine.apply(&self.rows, entry.at, level, &entry.command, &mut batch);
        for (key, row) in batch.clone() {
            let hash =
                |row: Option<Vec<u8>>| row.map_or(0, |row| fnv1a(&[&key[..], &row].join(&0xff)));
            self.hash = self.hash.wrapping_sub(hash(self.rows.get(&key))).wrapping_add(hash(row));
        }
        self.rows.write(batch);
        applied.unwrap()
    }

    fn restore(&mut self) {
        self.machine = Machine::restore(DOMAINS, &self.rows).unwrap();
    }
}

fn is_accepted(applied: &Applied) -> bool {
    fn by<D: Domain>(applied: &Applied) -> bool {
        matches!(applied.result.downcast_ref::<Result<D::Output, D::Reject>>(), Some(Ok(_)))
    }
    by::<Rooms>(applied)
        || by::<Chat>(applied)
        || by::<Egresses>(applied)
        || by::<Ingresses>(applied)
}

/// Decodes a command, which this program must encode as it was.
fn decode<D: Domain>(bytes: &[u8]) -> D::Command {
    let command = postcard::from_bytes(&bytes[1..]).unwrap();
    // Older encodings of egress specs are only read. The rows pin the one that is written.
    if D::TAG != Egresses::TAG {
        assert_eq!(state_machine::encode::<D>(&command).unwrap(), bytes);
    }
    command
}

fn variant(action: &impl Serialize) -> u8 {
    postcard::to_vec(action).unwrap()[0]
}

/// The variant of a command's action, and of the action within that.
fn variants(bytes: &[u8]) -> Vec<(&'static str, u8)> {
    match bytes[0] {
        Rooms::TAG => {
            let outer = decode::<Rooms>(bytes).action;
            let mut found = vec![("room", variant(&outer))];
            if let room::command::RoomAction::Participant { action, .. } = &outer {
                found.push(("participant", variant(action)));
            }
            found
        }
        Chat::TAG => {
            let outer = decode::<Chat>(bytes).action;
            let inner = match &outer {
                model::ChatAction::Account { action, .. } => Some(("account", variant(action))),
                model::ChatAction::Relation { action, .. } => Some(("relation", variant(action))),
                model::ChatAction::FriendGroup(action) => Some(("friend group", variant(action))),
                model::ChatAction::Group { action, .. } => Some(("group", variant(action))),
                model::ChatAction::Message { action, .. } => Some(("message", variant(action))),
                model::ChatAction::Conversation { action, .. } => {
                    Some(("conversation", variant(action)))
                }
                model::ChatAction::Live { action, .. } => Some(("live chat", variant(action))),
                _ => None,
            };
            inner.into_iter().chain([("chat", variant(&outer))]).collect()
        }
        Egresses::TAG => vec![("egress", variant(&decode::<Egresses>(bytes).action))],
        Ingresses::TAG => vec![("ingress", variant(&decode::<Ingresses>(bytes).action))],
        tag => panic!("level 0 has no domain {tag}"),
    }
}

#[test]
fn the_log_holds_an_accepted_command_of_every_variant() {
    let mut seen: BTreeMap<&str, BTreeSet<u8>> = BTreeMap::new();
    for entry in log().iter().filter(|entry| entry.is_accepted) {
        for (name, variant) in variants(&entry.command) {
            seen.entry(name).or_default().insert(variant);
        }
    }
    assert_eq!(seen, VARIANTS.map(|(name, count)| (name, (0..count).collect())).into());
}

#[test]
fn level_0_writes_the_rows_of_the_released_program() {
    for restores in [false, true] {
        let mut replica = Replica::default();
        for (index, entry) in log().iter().enumerate() {
            if restores && index % RESTORE_EVERY == 0 {
                replica.restore();
            }
            let applied = replica.apply(entry, Level::BASE);
            assert_eq!(
                (is_accepted(&applied), replica.hash),
                (entry.is_accepted, entry.hash),
                "entry {index}: {:?}",
                variants(&entry.command)
            );
        }
    }
}

#[test]
fn level_1_writes_rows_of_its_own() {
    let (log, mut replica) = (log(), Replica::default());
    let mut hashes = Vec::new();
    for entry in &log {
        replica.apply(entry, Level::JOBS);
        hashes.extend(replica.hash.to_be_bytes());
    }
    assert_ne!(replica.hash, log.last().unwrap().hash);
    assert_eq!(fnv1a(&hashes), LEVEL_1_HASH, "a released level must keep its rules and rows");
}

#[test]
fn a_restored_replica_keeps_step_across_a_raise() {
    let log = log();
    for raise in [log.len() / 4, log.len() / 2] {
        let (mut running, mut restored) = (Replica::default(), Replica::default());
        for (index, entry) in log.iter().enumerate() {
            let level = if index < raise { Level::BASE } else { Level::JOBS };
            if index == raise || index % RESTORE_EVERY == 0 {
                restored.restore();
            }
            let [one, other] = [&mut running, &mut restored].map(|replica| {
                let due: Vec<_> =
                    replica.machine.state().rooms.due(entry.at, level).cloned().collect();
                (due, is_accepted(&replica.apply(entry, level)), replica.hash)
            });
            assert_eq!(one, other, "entry {index}, raised at {raise}");
        }
        assert_eq!(state_chat::check_invariants(&running.rows), Ok(()));
    }
}
