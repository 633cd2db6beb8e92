//! Services that are down, changes of holder, and overload.

use proto::im::Sequence;
use state_chat::{
    model::{ChatEvent, GroupKind, MessageOptions, command::ConversationAction},
    push,
    push::Kind,
};

use super::{
    rules::{NONE, PRIVATE, TEAM},
    world::{World, user},
};
use crate::push::holder::WAITING_MAX;

#[test]
fn a_provider_is_down_for_ten_minutes_others_go_on_and_then_each_device_gets_one_push() {
    let mut world = World::new();
    let members: Vec<String> = (0..100).map(|number| format!("m{number}")).collect();
    for name in &members {
        world.enroll(name);
        world.register(name, "phone", Kind::Apns);
    }
    world.create_group(GroupKind::Community, &members);
    world.down.insert(Kind::Apns);
    for minute in 0..10 {
        world.send("ada", TEAM, &format!("minute {minute}"));
        world.send("ada", PRIVATE, "others go on");
        assert_eq!(world.pass(60), ["alert Message others go on"]);
        if minute == 5 {
            world.take_over();
        }
    }
    assert!(world.turned_away < members.len(), "{} requests", world.turned_away);
    assert!(!push::has_working_target(&world.rows, &user("m0"), world.now));
    world.read_all("m0", TEAM);
    world.down.clear();
    assert_eq!(world.pass(400), ["alert Message minute 9"; 99]);
    assert!(world.accepted.iter().all(|push| push.badge == Some(10)));
    assert_eq!(push::retries(&world.rows, None, 1), []);
}

#[test]
fn a_device_that_missed_several_conversations_gets_one_summary() {
    let mut world = World::new();
    world.create_group(GroupKind::Private, &["bob".into()]);
    world.down.insert(Kind::Fcm);
    world.send("ada", PRIVATE, "one");
    world.pass(5);
    world.send("ada", TEAM, "two");
    world.pass(5);
    world.down.clear();
    assert_eq!(world.pass(60), ["alert Summary"]);
    let summary = world.accepted[0].collapse.clone();
    for (conversation, badge, closed) in [(PRIVATE, 1, vec![]), (TEAM, 0, vec![summary])] {
        world.read_all("bob", conversation);
        assert_eq!(world.pass(5), ["withdraw"]);
        assert_eq!((world.accepted[0].badge, &world.accepted[0].closed), (Some(badge), &closed));
    }
}

#[test]
fn the_next_holder_sends_what_was_not_claimed_repeats_silently_what_was_and_leaves_the_settled() {
    let mut world = World::new();
    world.send("ada", PRIVATE, "not claimed");
    world.take_over();
    assert_eq!(world.pass(5), ["alert Message not claimed"]);
    world.take_over();
    assert_eq!(world.pass(5), NONE);
    world.is_cut_off = true;
    world.send("ada", PRIVATE, "claimed");
    assert_eq!(world.pass(5), ["alert Message claimed"]);
    let collapse = world.accepted[0].collapse.clone();
    world.take_over();
    assert_eq!(world.pass(5), ["replace Message claimed"]);
    assert_eq!(world.accepted[0].collapse, collapse);
}

#[test]
fn the_next_holder_withdraws_what_its_predecessor_pushed_and_nothing_that_came_later_unpushed() {
    let mut world = World::new();
    world.send("ada", PRIVATE, "pushed");
    world.pass(5);
    let collapse = world.accepted[0].collapse.clone();
    world.take_over();
    world.read_all("bob", PRIVATE);
    assert_eq!(world.pass(5), ["withdraw"]);
    assert_eq!((&world.accepted[0].collapse, world.accepted[0].badge), (&collapse, Some(0)));
    world.send("ada", PRIVATE, "read at once");
    world.read_all("bob", PRIVATE);
    assert_eq!(world.pass(5), NONE);
}

#[test]
fn the_next_holder_withdraws_a_reply_whose_thread_is_read_after_its_conversation() {
    let mut world = World::new();
    world.send("bob", PRIVATE, "root");
    let root = Sequence(1);
    let reply = MessageOptions { thread: Some(root), ..MessageOptions::default() };
    world.send_with("ada", PRIVATE, "reply", reply);
    assert_eq!(world.pass(5), ["alert Message reply"]);

    world.take_over();
    world.read_all("bob", PRIVATE);
    assert_eq!(world.pass(5), NONE);
    world.change("bob", PRIVATE, ConversationAction::ReadThread { root, seq: Sequence(2) });
    assert_eq!(world.pass(5), ["withdraw"]);
}

#[test]
fn a_round_beyond_the_limit_is_found_by_a_scan() {
    let mut world = World::new();
    world.pass(1);
    let users = (0..WAITING_MAX).map(|number| user(&format!("m{number}"))).collect();
    world
        .holder
        .handle_chat(ChatEvent::Joined { group: "team".parse().unwrap(), users }, world.now);
    world.send("ada", PRIVATE, "late");
    assert_eq!(world.holder.status().rounds_waiting, WAITING_MAX + 1);
    assert_eq!(world.pass(5), NONE);
    assert_eq!(world.pass(10), ["alert Message late"]);
}
