//! Tests of subscriptions and the outbox.

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};
use core::{cell::Cell, time::Duration};

use proptest::prelude::*;
use proto::{
    error::ErrorCode,
    id::NodeId,
    im::{ClientKey, ConversationId, Credential, UserId},
    level::Level,
    store::{Batch, Direction, ScanControl, View, space},
    time::LogTime,
};
use state_machine::{
    Domain as _, Machine, Transaction, encode,
    jobs::{Jobs, Leased as _},
    testing::Replica,
};

use super::{
    Ack, CallbackCommand, Callbacks, Kind, SUBSCRIPTIONS_MAX, SubscriptionId, Terms, backlog,
    front, oldest, report, skip_lost_numbers,
};
use crate::{
    domain::Chat,
    model,
    model::{
        Actor, ChatAction, Content,
        command::{AccountAction, Send},
    },
    test_domains::TEST_DOMAINS,
};

const DAY: Duration = Duration::from_hours(24);

fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

fn terms(name: &str, events_max: u32) -> Terms {
    let kinds = [Kind::MessageSent].into();
    Terms { name: name.into(), url_digest: 1, kinds, keep_for: DAY, events_max }
}

/// A message of ada; the same number is the same message.
fn message(to: &str, number: u128) -> model::ChatCommand {
    let send = Send {
        conversation: ConversationId::between(&user("ada"), &user(to)).unwrap(),
        key: ClientKey(number.to_be_bytes()),
        content: Content::Text { text: "hello".into() },
        options: Default::default(),
    };
    model::ChatCommand {
        actor: Actor::Backend { user: Some(user("ada")) },
        action: ChatAction::Send(Box::new(send)),
    }
}

fn with_users() -> Replica {
    let mut replica = Replica::new(TEST_DOMAINS);
    for name in ["ada", "bob", "cy"] {
        let (key, credential) = (ClientKey::default(), Credential::External);
        let action = AccountAction::Create {
            key,
            credential,
            profile: Box::default(),
            rules: Default::default(),
        };
        let action = ChatAction::Account { user: user(name), action };
        replica
            .apply::<Chat>(&model::ChatCommand { actor: Actor::Backend { user: None }, action })
            .unwrap();
    }
    replica
}

fn subscribe(replica: &mut Replica, terms: Terms) -> SubscriptionId {
    replica.apply::<Callbacks>(&CallbackCommand::Subscribe(terms.clone())).unwrap();
    replica.machine.state().callbacks.named(&terms.name).unwrap().id
}

fn claim(replica: &mut Replica, id: SubscriptionId) {
    let job = replica.machine.state().callbacks.get(id).unwrap().job();
    replica.apply::<Jobs>(&Jobs::claim(job, NodeId(1), None)).unwrap();
}

fn own_rows(rows: &dyn View) -> usize {
    let mut count = 0;
    rows.scan_prefix(&[space::DOMAINS, Callbacks::TAG], Direction::Up, &mut |_, _| {
        count += 1;
        ScanControl::Continue
    });
    count
}

/// Counts the reads of this domain's rows.
struct Watched<'a>(&'a dyn View, Cell<usize>);

impl Watched<'_> {
    fn note(&self, key: &[u8]) {
        self.1.set(self.1.get() + usize::from(key.starts_with(&[space::DOMAINS, Callbacks::TAG])));
    }
}

impl View for Watched<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.note(key);
        self.0.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        self.note(from);
        self.0.scan(from, to, direction, visit);
    }
}

/// The rows that a send writes at a level, and how many of this domain it reads.
fn cost(replica: &mut Replica, level: Level) -> (Batch, usize) {
    let (rows, mut batch) = (Watched(&replica.rows, Cell::new(0)), Batch::new());
    let command = encode::<Chat>(&message("bob", 1)).unwrap();
    replica.machine.apply(&rows, replica.at, level, &command, &mut batch).unwrap();
    (batch, rows.1.get())
}

#[test]
fn without_a_subscription_to_it_a_send_reads_and_writes_as_many_rows_as_before() {
    let mut replica = with_users();
    let before = cost(&mut replica, Level::JOBS);
    assert_eq!(cost(&mut replica, Level::NOTIFY), before);
    subscribe(&mut replica, Terms { kinds: [Kind::LoggedIn].into(), ..terms("logins", 10) });
    assert_eq!(cost(&mut replica, Level::NOTIFY), before);
    subscribe(&mut replica, terms("messages", 10));
    assert_eq!(cost(&mut replica, Level::NOTIFY).0.len(), before.0.len() + 4);
}

#[test]
fn a_repeated_send_is_one_event_and_a_restored_replica_has_the_subscriptions() {
    let mut replica = with_users();
    let id = subscribe(&mut replica, terms("a", 10));
    let state = replica.machine.state().clone();
    replica.machine = Machine::restore(TEST_DOMAINS, &replica.rows).unwrap();
    assert_eq!(*replica.machine.state(), state);
    for _ in 0..2 {
        let command = CallbackCommand::WithContext {
            command: Box::new(message("bob", 1)),
            context: "7".into(),
        };
        replica.apply::<Callbacks>(&command).unwrap();
    }
    let entries = front(&replica.rows, id, "c:ada:bob", 10).entries;
    assert!(entries.len() == 1 && entries[0].payload.fields.contains(r#""context":"7""#));
}

#[test]
fn after_a_restore_new_events_have_new_numbers_and_those_that_wait_keep_theirs() {
    let mut replica = with_users();
    let id = subscribe(&mut replica, terms("a", 10));
    replica.apply::<Chat>(&message("bob", 1)).unwrap();
    for (number, level, now) in [(2, Level::STORE, 5), (3, Level::MAX, 7), (4, Level::MAX, 6)] {
        replica.rows.write(skip_lost_numbers(&replica.rows, level, LogTime(now)));
        replica.apply::<Chat>(&message("bob", number)).unwrap();
    }
    let entries = front(&replica.rows, id, "c:ada:bob", 10).entries;
    let numbers: Vec<_> = entries.iter().map(|entry| (entry.previous, entry.number)).collect();
    assert_eq!(numbers, [(None, 1), (Some(1), 2), (Some(2), 7_003), (Some(7_003), 7_004)]);

    let ack = Ack { queue: "c:ada:bob".into(), position: 4 };
    replica.apply::<Callbacks>(&CallbackCommand::Acknowledge(id, vec![ack])).unwrap();
    replica.apply::<Chat>(&message("bob", 5)).unwrap();
    assert_eq!(oldest(&replica.rows, id).map(|entry| entry.number), Some(7_005));
}

#[test]
fn other_domains_report_by_user_and_make_no_fields_that_nobody_wants() {
    let mut replica = Replica::new(TEST_DOMAINS);
    let id = subscribe(&mut replica, Terms { kinds: [Kind::FileStored].into(), ..terms("a", 10) });
    let (mut state, mut batch) = (replica.machine.state().clone(), Batch::new());
    let mut tx = Transaction::new(
        TEST_DOMAINS,
        &replica.rows,
        LogTime(1),
        Level::MAX,
        &mut state,
        &mut batch,
    );
    report(&mut tx, Kind::FileDeleted, None, || panic!("not subscribed"));
    report(&mut tx, Kind::FileStored, Some(&user("ada")), || serde_json::json!({ "file": "f" }));
    assert_eq!(
        front(&tx, id, "user:ada", 10).entries[0].payload.fields,
        r#"{"file":"f","user":"ada"}"#
    );
}

#[test]
fn events_expire_and_an_address_that_no_node_has_is_unsubscribed_but_not_after_an_outage() {
    let mut replica = with_users();
    let (held, orphan) =
        (subscribe(&mut replica, terms("held", 10)), subscribe(&mut replica, terms("orphan", 10)));
    claim(&mut replica, held);
    replica.at = replica.at + 3 * DAY;
    replica.apply::<Chat>(&message("bob", 1)).unwrap();
    replica.tick(&[1]);
    assert_eq!(backlog(&replica.rows, orphan).waiting, 1);
    replica.at = replica.at + DAY;
    replica.tick(&[1]);
    assert_eq!(replica.machine.state().callbacks.get(orphan), None);
    let counts = backlog(&replica.rows, held);
    assert_eq!((counts.waiting, counts.dropped), (0, 1));
}

#[test]
fn a_removed_subscription_leaves_no_rows_and_its_name_starts_anew() {
    let mut replica = with_users();
    let old = subscribe(&mut replica, terms("a", 2_000));
    (0..1_001).for_each(|number| drop(replica.apply::<Chat>(&message("bob", number)).unwrap()));
    replica.apply::<Callbacks>(&CallbackCommand::Unsubscribe(old)).unwrap();
    assert_ne!(subscribe(&mut replica, terms("a", 2_000)), old);
    assert_eq!([(); 3].map(|()| replica.tick(&[1])), [1, 1, 0]);
    assert_eq!(own_rows(&replica.rows), 1);
}

#[test]
fn subscriptions_are_bounded_and_only_another_url_ends_a_pause() {
    let mut replica = Replica::new(TEST_DOMAINS);
    let ids: Vec<_> = (0..SUBSCRIPTIONS_MAX)
        .map(|n| subscribe(&mut replica, terms(&format!("{n}"), 1)))
        .collect();
    let refused = replica.apply::<Callbacks>(&CallbackCommand::Subscribe(terms("more", 1)));
    assert_eq!(refused.unwrap_err().code, ErrorCode::TooMany);
    replica.apply::<Callbacks>(&CallbackCommand::SetPaused(ids[0], true)).unwrap();
    for (url_digest, is_paused) in [(1, true), (2, false)] {
        assert_eq!(subscribe(&mut replica, Terms { url_digest, ..terms("0", 5) }), ids[0]);
        assert_eq!(replica.machine.state().callbacks.all()[0].is_paused, is_paused);
    }
}

/// A conversation as its back end sees it.
#[derive(Default)]
struct Seen {
    /// The numbers of all its events.
    numbers: Vec<u64>,
    /// How many were received, or told to be missing.
    accounted: usize,
    /// Made for a request, and perhaps applied late or twice.
    ack: Option<Ack>,
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn dropped_and_previous_account_for_every_event(steps in prop::collection::vec((0..4_u8, 0..2_usize), 0..80)) {
        let mut replica = with_users();
        let id = subscribe(&mut replica, terms("a", 4));
        let (mut seen, mut sent) = ([Seen::default(), Seen::default()], 0);
        for (step, which) in steps {
            let (peer, seen) = (["bob", "cy"][which], &mut seen[which]);
            let queue: String = format!("c:ada:{peer}");
            match (step, seen.ack.clone()) {
                (2, _) => {
                    let front = front(&replica.rows, id, &queue, 3);
                    for (index, entry) in (seen.accounted + usize::try_from(front.dropped)?..).zip(&front.entries) {
                        prop_assert_eq!(entry.number, seen.numbers[index]);
                        prop_assert_eq!(entry.previous, index.checked_sub(1).map(|before| seen.numbers[before]));
                        seen.ack = Some(Ack { queue: queue.clone(), position: entry.position });
                    }
                }
                (3, Some(ack)) => {
                    seen.accounted = usize::try_from(ack.position)?;
                    replica.apply::<Callbacks>(&CallbackCommand::Acknowledge(id, vec![ack])).unwrap();
                }
                _ => {
                    sent += 1;
                    seen.numbers.push(sent);
                    replica.apply::<Chat>(&message(peer, sent.into())).unwrap();
                }
            }
            let counts = backlog(&replica.rows, id);
            prop_assert!(counts.waiting <= 4 && counts.waiting + counts.delivered + counts.dropped == sent);
            prop_assert_eq!(super::waiting(&replica.rows, id, 0, 10).len() as u64, counts.waiting);
        }
    }
}
