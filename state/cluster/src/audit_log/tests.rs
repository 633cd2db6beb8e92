//! Tests of the audit log.

use alloc::{string::String, vec::Vec};
use core::time::Duration;

use proto::{id::NodeId, store::Batch, time::LogTime};
use state_machine::{table, testing::Replica};
use state_registry::DOMAINS;

use super::{
    ActorKind, AuditActor, AuditCommand, AuditEntry, AuditFilter, AuditLog, AuditOutcome,
    AuditPosition, AuditShare, BY_SHARE, COUNTS, ENTRIES, ENTRIES_PER_OWNER_MIN,
    ENTRIES_PER_SHARE_MAX, EXPIRY_SLACK, Role, SCANNED_MAX, page,
};

const RETENTION: Duration = Duration::from_secs(100);

fn entry(at: u64, kind: ActorKind, status: u16) -> AuditEntry {
    AuditEntry {
        position: AuditPosition { at: LogTime(at), id: 1 },
        actor: AuditActor { kind, name: "night".into(), key: "backend".into() },
        address: "192.0.2.1".into(),
        node: NodeId(1),
        action: "DeleteRoom".into(),
        target: String::new(),
        status: Some(status),
    }
}

fn append(replica: &mut Replica, entries: impl IntoIterator<Item = AuditEntry>) -> u64 {
    let entries = entries.into_iter().collect();
    replica.apply::<AuditLog>(&AuditCommand::Append { entries, retention: RETENTION }).unwrap()
}

fn times(replica: &Replica, filter: &AuditFilter) -> Vec<u64> {
    let found = page(&replica.rows, replica.at, filter, 100, &|_| Vec::new()).entries;
    found.iter().map(|entry| entry.position.at.0).collect()
}

#[test]
fn a_repeated_batch_adds_nothing_and_filters_narrow_the_audit_log() {
    let mut replica = Replica::new(DOMAINS);
    let batch = [
        entry(1, ActorKind::AdminToken, 200),
        entry(2, ActorKind::BackEnd, 403),
        entry(3, ActorKind::BackEnd, 404),
    ];
    append(&mut replica, batch.clone());
    append(&mut replica, batch);
    assert_eq!(COUNTS.list(&replica.rows, &[], 9), [1, 1, 1]);

    let all = AuditFilter::default;
    for (filter, expected) in [
        (all(), &[3, 2, 1][..]),
        (AuditFilter { actor: "backend".into(), since: LogTime(2), ..all() }, &[3, 2]),
        (AuditFilter { actor: "nigh".into(), ..all() }, &[]),
        (AuditFilter { kind: "token".into(), ..all() }, &[1]),
        (AuditFilter { outcome: "denied".into(), text: "deleteroom".into(), ..all() }, &[2]),
        (AuditFilter { text: "create".into(), ..all() }, &[]),
    ] {
        assert_eq!(times(&replica, &filter), expected, "{filter:?}");
    }
}

#[test]
fn a_search_that_finds_nothing_for_long_goes_on_at_the_next_page() {
    let mut replica = Replica::new(DOMAINS);
    append(&mut replica, [entry(0, ActorKind::AdminToken, 200)]);
    append(&mut replica, (1..).take(SCANNED_MAX).map(|at| entry(at, ActorKind::Host, 200)));

    let filter = AuditFilter { kind: "token".into(), ..AuditFilter::default() };
    let first = page(&replica.rows, replica.at, &filter, 10, &|_| Vec::new());
    assert!(first.entries.is_empty() && first.next.is_some());

    let filter = AuditFilter { before: first.next, ..filter };
    let second = page(&replica.rows, replica.at, &filter, 10, &|_| Vec::new());
    assert_eq!((second.entries.len(), second.next), (1, None));
}

#[test]
fn a_full_share_loses_its_own_oldest_entry() {
    let mut replica = Replica::new(DOMAINS);
    append(&mut replica, [entry(1, ActorKind::AdminToken, 200), entry(2, ActorKind::BackEnd, 200)]);

    let mut full = Batch::new();
    let count = [&COUNTS.prefix()[..], &[AuditShare::BackEnds as u8]].concat();
    full.put(count, table::encode(&ENTRIES_PER_SHARE_MAX));
    replica.rows.write(full);

    assert_eq!(append(&mut replica, [entry(3, ActorKind::BackEnd, 200)]), 1);
    assert_eq!(times(&replica, &AuditFilter::default()), [3, 1]);
}

#[test]
fn a_meeting_that_fills_the_share_of_hosts_loses_only_its_own_entries() {
    let append_as = |replica: &mut Replica, owner: &str, times: core::ops::Range<u64>| {
        let entries = times.map(|at| (owner.into(), entry(at, ActorKind::Host, 200))).collect();
        replica
            .apply::<AuditLog>(&AuditCommand::AppendOwned { entries, retention: RETENTION })
            .unwrap()
    };
    let mut replica = Replica::new(DOMAINS);
    append_as(&mut replica, "quiet", 0..1);
    append_as(&mut replica, "flood", 1..u64::from(ENTRIES_PER_OWNER_MIN) + 2);

    let mut full = Batch::new();
    let count = [&COUNTS.prefix()[..], &[AuditShare::Hosts as u8]].concat();
    full.put(count, table::encode(&ENTRIES_PER_SHARE_MAX));
    replica.rows.write(full);
    assert_eq!(append_as(&mut replica, "flood", 15_000..15_002), 2);
    assert_eq!(append_as(&mut replica, "quiet", 16_000..16_001), 1);

    let before = Some(AuditPosition { at: LogTime(5), id: 0 });
    assert_eq!(times(&replica, &AuditFilter { before, ..AuditFilter::default() }), [4, 0]);

    replica.at = LogTime(16_000) + RETENTION + EXPIRY_SLACK;
    while replica.tick(&[1]) > 0 {}
    for number in 4..=7 {
        assert!(table::Table::<()>::of::<AuditLog>(number).list(&replica.rows, &[], 1).is_empty());
    }
}

#[test]
fn neither_a_lower_role_nor_a_throttled_request_takes_the_room_of_admins() {
    let share = |role, status| entry(1, ActorKind::Operator(role), status).share();

    let expected = [AuditShare::Viewers, AuditShare::Moderators, AuditShare::Admins];
    assert_eq!(Role::ALL.map(|role| share(role, 400)), expected);
    assert_eq!(share(Role::Admin, 429), AuditShare::Denials);
}

#[test]
fn a_request_that_the_node_gave_up_on_may_have_been_done() {
    let outcomes = [404, 503, 504].map(|status| entry(1, ActorKind::AdminToken, status).outcome());
    assert_eq!(outcomes, [AuditOutcome::Failed, AuditOutcome::Unknown, AuditOutcome::Unknown]);
}

#[test]
fn an_entry_is_hidden_at_the_end_of_its_retention_and_then_leaves_no_rows() {
    let mut replica = Replica::new(DOMAINS);
    append(&mut replica, [entry(0, ActorKind::AdminToken, 200)]);

    replica.at = LogTime(0) + RETENTION;
    assert!(times(&replica, &AuditFilter::default()).is_empty());
    assert_eq!(replica.tick(&[1]), 0);

    replica.at = replica.at + EXPIRY_SLACK;
    assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
    assert!(ENTRIES.list(&replica.rows, &[], 1).is_empty());
    assert!(BY_SHARE.list(&replica.rows, &[], 1).is_empty());
    assert!(COUNTS.list(&replica.rows, &[], 1).is_empty());
}
