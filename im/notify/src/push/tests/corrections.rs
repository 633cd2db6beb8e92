//! Notifications and badges after changes that are no news.

use std::{cell::Cell, time::Duration};

use proto::{
    im::{Sequence, account::Settings},
    store::{Direction, ScanControl, View},
    time::LogTime,
};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use state_chat::{
    ChatRows,
    domain::Chat,
    model::{
        Actor, Answer, ChatAction, ChatCommand, Content, GroupKind, MessageOptions, Query,
        QueryKind, Response,
        command::{ConversationAction, GroupAction, MessageAction, RelationAction, SettingsChange},
        message::RemovalReason,
    },
    push::Kind,
};

use super::{
    rules::{NONE, PRIVATE, TEAM, connect, mentioning, with_group},
    world::{World, user},
};

const RECALL: MessageAction = MessageAction::Withdraw { how: RemovalReason::Recalled };

fn by_backend(world: &mut World, action: ChatAction) {
    world.apply::<Chat>(&ChatCommand { actor: Actor::Backend { user: None }, action });
}

fn on_message(world: &mut World, conversation: &str, seq: u64, action: MessageAction) {
    let conversation = conversation.parse().unwrap();
    by_backend(world, ChatAction::Message { conversation, seq: Sequence(seq), action });
}

fn edit(text: &str) -> MessageAction {
    MessageAction::Edit { content: Box::new(Content::Text { text: text.into() }) }
}

fn mute_until(end: LogTime) -> ConversationAction {
    ConversationAction::Update(Box::new(SettingsChange {
        muted_until: Some(end),
        ..Default::default()
    }))
}

fn hide_message(seq: u64) -> ConversationAction {
    ConversationAction::HideMessages { seqs: [Sequence(seq)].into() }
}

fn head(world: &World, conversation: &str) -> u64 {
    ChatRows(&world.rows).head(&conversation.parse().unwrap()).unwrap().head.0
}

/// The next pushes, each with the count of its notification and its badge.
fn pushes(world: &mut World, seconds: u64) -> Vec<String> {
    let lines = world.pass(seconds).into_iter().zip(&world.accepted);
    let with_numbers = |(line, push): (String, &crate::providers::Notification)| {
        let count = push.action.alert().map_or(0, |alert| alert.count);
        format!("{line} {count}/{}", push.badge.unwrap())
    };
    lines.map(with_numbers).collect()
}

/// Bob's phone shows the third of three private messages.
fn with_three_messages(kind: Kind) -> World {
    let mut world = with_group(GroupKind::Private);
    world.register("bob", "phone", kind);
    ["one", "two", "three"].iter().for_each(|text| world.send("ada", PRIVATE, text));
    assert_eq!(pushes(&mut world, 5), ["alert Message three 3/3"]);
    world
}

/// Bob has a message from each of so many users. Returns the senders and their conversations.
fn with_many_conversations(world: &mut World, count: usize) -> Vec<(String, String)> {
    let mut conversations = Vec::new();
    for number in 0..count {
        let peer = format!("peer{number}");
        let conversation = format!("c:bob:{peer}");
        world.enroll(&peer);
        world.send(&peer, &conversation, "hello");
        conversations.push((peer, conversation));
    }
    conversations
}

#[test]
fn each_edit_of_the_shown_message_replaces_it_and_other_changes_of_messages_cost_nothing() {
    for kind in [Kind::Fcm, Kind::Apns, Kind::WebPush] {
        let mut world = with_three_messages(kind);
        let mut ids = vec![world.accepted[0].id];
        for text in ["four", "five"] {
            on_message(&mut world, PRIVATE, 3, edit(text));
            assert_eq!(pushes(&mut world, 5), [format!("replace Message {text} 3/3")]);
            assert!(!ids.contains(&world.accepted[0].id));
            ids.push(world.accepted[0].id);
        }

        on_message(&mut world, PRIVATE, 2, edit("not shown"));
        on_message(&mut world, PRIVATE, 3, MessageAction::Pin { on: true });
        assert_eq!(world.holder.status().rounds_waiting, 0);
    }
}

#[test]
fn an_edited_mention_stays_a_mention() {
    let mut world = with_group(GroupKind::Meeting);
    world.send_with("ada", TEAM, "you", mentioning("bob"));
    world.pass(5);
    let seq = head(&world, TEAM);
    on_message(&mut world, TEAM, seq, edit("you all"));
    assert_eq!(world.pass(5), ["replace Mention you all"]);
}

#[test]
fn what_the_user_does_on_another_device_corrects_notification_and_badge_with_one_push() {
    let draft = SettingsChange { draft: Some("well".into()), ..Default::default() };
    for (action, expected) in [
        (ConversationAction::Read { seq: Sequence(1) }, &["replace Message three 2/2"][..]),
        (ConversationAction::Read { seq: Sequence(3) }, &["withdraw 0/0"]),
        (hide_message(2), &["replace Message three 2/2"]),
        (hide_message(3), &["withdraw 0/2"]),
        (ConversationAction::Hide { clear: false }, &["withdraw 0/0"]),
        (ConversationAction::Clear, &["withdraw 0/0"]),
        (mute_until(LogTime(u64::MAX)), &["badge 0/0"]),
        (ConversationAction::Update(Box::new(draft)), &[]),
        (ConversationAction::Delivered { seq: Sequence(3) }, &[]),
    ] {
        let mut world = with_three_messages(Kind::Fcm);
        world.change("bob", PRIVATE, action.clone());
        assert_eq!(pushes(&mut world, 10), expected, "{action:?}");
    }
}

#[test]
fn hiding_or_clearing_a_reply_prevents_its_push_or_withdraws_it() {
    let reply = MessageOptions { thread: Some(Sequence(1)), ..MessageOptions::default() };
    let with_reply = || {
        let mut world = World::new();
        world.send("bob", PRIVATE, "root");
        world.send_with("ada", PRIVATE, "reply", reply.clone());
        world
    };
    let hide = ConversationAction::Hide { clear: false };
    for action in [hide_message(2), hide, ConversationAction::Clear] {
        let mut world = with_reply();
        world.change("bob", PRIVATE, action.clone());
        assert_eq!(world.pass(10), NONE, "{action:?}");

        let mut world = with_reply();
        assert_eq!(world.pass(5), ["alert Message reply"]);
        world.change("bob", PRIVATE, action.clone());
        assert_eq!(world.pass(10), ["withdraw"], "{action:?}");
    }
}

#[test]
fn the_badge_rises_when_a_mute_is_lifted_or_runs_out() {
    let mut world = with_three_messages(Kind::Apns);
    world.change("bob", PRIVATE, mute_until(LogTime(u64::MAX)));
    world.pass(5);
    world.change("bob", PRIVATE, mute_until(LogTime(0)));
    assert_eq!(pushes(&mut world, 5), ["badge 0/3"]);

    world.change("bob", PRIVATE, mute_until(world.now + Duration::from_mins(1)));
    world.send("ada", PRIVATE, "four");
    assert_eq!(pushes(&mut world, 55), ["badge 0/0"]);
    assert_eq!(pushes(&mut world, 10), ["badge 0/4"]);
}

#[test]
fn a_dismissed_group_loses_its_notification() {
    let mut world = with_three_messages(Kind::Fcm);
    world.send("ada", TEAM, "last words");
    assert_eq!(pushes(&mut world, 5), ["alert Message last words 1/4"]);
    let action = GroupAction::Dismiss;
    by_backend(&mut world, ChatAction::Group { group: "team".parse().unwrap(), action });
    by_backend(&mut world, ChatAction::Expire { rows: 1_000 });
    assert_eq!(pushes(&mut world, 10), ["withdraw 0/3"]);
}

#[test]
fn messages_that_retention_removes_lose_their_notification() {
    let mut world = with_three_messages(Kind::Fcm);
    let retention = Some(Duration::from_mins(1));
    by_backend(&mut world, ChatAction::Configure(Settings { retention, ..Settings::default() }));
    by_backend(&mut world, ChatAction::Expire { rows: 1_000 });
    world.pass(120);
    by_backend(&mut world, ChatAction::Expire { rows: 1_000 });
    assert_eq!(pushes(&mut world, 10), ["withdraw 0/0"]);
}

#[test]
fn a_message_without_a_push_raises_no_badge_but_lowers_one_that_counted_it() {
    let mut world = with_group(GroupKind::Private);
    world.send("ada", TEAM, "one");
    world.pass(5);
    let no_push = MessageOptions { no_push: true, ..MessageOptions::default() };
    world.send_with("ada", PRIVATE, "unannounced", no_push);
    assert_eq!(world.pass(10), NONE);

    world.send_with("ada", TEAM, "you", mentioning("bob"));
    assert_eq!(pushes(&mut world, 5), ["alert Mention you 2/3"]);
    world.send("bob", PRIVATE, "answered on the laptop");
    assert_eq!(pushes(&mut world, 10), ["badge 0/2"]);
}

#[test]
fn a_badge_that_the_connected_app_has_set_is_not_taken_for_known() {
    let mut world = with_three_messages(Kind::Fcm);
    connect(&mut world, "phone", Duration::MAX);
    world.send("ada", TEAM, "counted by the app");
    assert_eq!(world.pass(5), NONE);
    world.connected.clear();
    world.read_all("bob", TEAM);
    assert_eq!(pushes(&mut world, 10), ["badge 0/3"]);
}

#[test]
fn the_review_of_two_devices_that_take_no_push_ends() {
    let mut world = with_three_messages(Kind::Fcm);
    world.register("bob", "tablet", Kind::Fcm);
    connect(&mut world, "phone", Duration::MAX);
    world.send("ada", TEAM, "for the tablet");
    assert_eq!(world.pass(5), ["alert Message for the tablet"]);

    // The first change concerns only the phone, so the devices' pushes are half a second apart.
    connect(&mut world, "tablet", Duration::MAX);
    let draft = SettingsChange { draft: Some("well".into()), ..Default::default() };
    world.change("bob", PRIVATE, ConversationAction::Update(Box::new(draft)));
    world.now.0 += 500;
    world.read_all("bob", TEAM);
    assert_eq!(world.pass(10), NONE);
    assert_eq!(world.holder.status().rounds_waiting, 0);
}

/// Rows that count how many of them are read.
struct CountingView<'a>(&'a dyn View, Cell<usize>);

impl View for CountingView<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.1.set(self.1.get() + 1);
        self.0.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        self.0.scan(from, to, direction, &mut |key, row| {
            self.1.set(self.1.get() + 1);
            visit(key, row)
        });
    }
}

#[test]
fn a_badge_reads_only_the_conversations_that_changed() {
    let mut world = with_group(GroupKind::Private);
    with_many_conversations(&mut world, 300);
    world.pass(5);
    world.send("ada", PRIVATE, "one");
    world.send("ada", TEAM, "two");

    let rows = CountingView(&world.rows, Cell::new(0));
    let badge = world.holder.unread.lock().badge(ChatRows(&rows), &user("bob"), world.now);
    // Three rows for each. The group has two more: whether it is a channel, and bob's last message.
    assert_eq!((badge.count, rows.1.get()), (302, 8));

    // A block takes the group's message off the kept counts.
    world.act("bob", ChatAction::Relation { peer: user("ada"), action: RelationAction::Block });
    let badge = world.holder.unread.lock().badge(ChatRows(&world.rows), &user("bob"), world.now);
    assert_eq!(badge.count, 301);
}

#[test]
fn after_random_changes_the_last_badge_is_the_unread_total() {
    for seed in 0..6 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut world = with_group(GroupKind::Private);
        // Every group message is pushed at once, so no badge waits for one.
        world.holder.policy.group_interval = Duration::ZERO;
        let mut conversations = with_many_conversations(&mut world, 20);
        conversations.truncate(2);
        conversations.push(("ada".into(), TEAM.into()));
        world.send("ada", TEAM, "hello");

        let mut badge = None;
        for step in 0..150 {
            let (peer, id) = &conversations[random.random_range(0..conversations.len())];
            let seq = head(&world, id).saturating_sub(random.random_range(0..3)).max(1);
            match random.random_range(0..10) {
                0 => world.change("bob", id, ConversationAction::Read { seq: Sequence(seq) }),
                1 => world.change("bob", id, hide_message(seq)),
                2 => world.change("bob", id, mute_until(world.now + Duration::from_secs(30))),
                3 => world.change("bob", id, ConversationAction::Hide { clear: false }),
                4 => world.send("bob", id, "an answer"),
                5 => on_message(&mut world, id, seq, RECALL),
                _ => world.send(peer, id, "more"),
            }
            world.pass(7);
            badge = world.accepted.last().map_or(badge, |push| push.badge);

            let query = Query { viewer: None, kind: QueryKind::Unread(user("bob")) };
            let Ok(Answer::Response(Response::Unread(total))) =
                state_chat::query(&world.rows, world.now, &query)
            else {
                panic!("no total");
            };
            assert_eq!(badge.map(u64::from), Some(total.badge), "seed {seed}, step {step}");
        }
    }
}
