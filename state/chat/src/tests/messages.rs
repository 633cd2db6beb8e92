//! Tests of sending and changing messages.

use alloc::{boxed::Box, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::im::{
    Reject, Sequence,
    account::{Allowed, ContactRules},
};

use super::make::{World, between, by, key, new_group, of_group, text, user, users};
use crate::{
    model::{
        Body, ChatAction, ChatEvent, ChatReply, Content, GroupKind, MessageOptions, QueryKind,
        Response,
        command::{AccountAction, GroupAction, MessageAction, RelationAction, Send},
        limit::{CONTENT_BYTES_MAX, PINS_MAX, REACTIONS_PER_USER_MAX},
        message::{File, Mentions, Preview, RemovalReason},
    },
    to_wire,
};

fn withdraw(how: RemovalReason) -> MessageAction {
    MessageAction::Withdraw { how }
}

fn edit(words: &str) -> MessageAction {
    MessageAction::Edit { content: Box::new(text(words)) }
}

fn react(reaction: &str, on: bool) -> MessageAction {
    MessageAction::React { reaction: reaction.into(), on }
}

fn club(kind: GroupKind) -> World {
    let mut world = World::of(["ada", "bob", "cyd"]);
    world.on_group("ada", "club", new_group(kind, users(["bob", "cyd"]))).unwrap();
    world
}

#[test]
fn the_tables_that_a_store_keeps_in_segments_are_those_of_messages_and_cursors() {
    use crate::key::table::{
        CHANGE, CHANGE_HEAD, CHANGED_AT, DONE, HEAD, MEMBER, MESSAGE, PEER_MOVED, SENDER_INDEX,
    };

    let tables =
        [MESSAGE, DONE, HEAD, MEMBER, CHANGE_HEAD, CHANGE, CHANGED_AT, PEER_MOVED, SENDER_INDEX];
    assert_eq!(proto::store::MESSAGE_TABLES, tables);
}

#[test]
fn a_key_is_one_message_for_a_week_however_often_it_is_sent() {
    let mut world = World::of(["ada", "bob"]);
    let conversation = between("ada", "bob");
    let send = |world: &mut World, words: &str| {
        let (conversation, content) = (conversation.clone(), text(words));
        let options = MessageOptions::default();
        let send = Send { conversation, key: key(7), content, options };
        world.act(by("ada"), ChatAction::Send(Box::new(send)))
    };
    let at = world.at;
    let seq = Sequence(1);
    assert_eq!(send(&mut world, "hi"), Ok(ChatReply::Sent { seq, at, duplicate: false }));
    for _ in 0..7 {
        world.later(24 * 3_600_000);
        world.keep_house();
        assert_eq!(send(&mut world, "hi"), Ok(ChatReply::Sent { seq, at, duplicate: true }));
    }
    // Even when it may no longer be sent: the answer was lost, not the message.
    world.relate("bob", "ada", RelationAction::Block).unwrap();
    assert_eq!(send(&mut world, "hi"), Ok(ChatReply::Sent { seq, at, duplicate: true }));
    world.relate("bob", "ada", RelationAction::Unblock).unwrap();
    world.later(8 * 24 * 3_600_000);
    world.keep_house();
    let sent = send(&mut world, "hi");
    assert!(matches!(sent, Ok(ChatReply::Sent { seq: Sequence(2), duplicate: false, .. })));
}

#[test]
fn who_may_write_to_whom() {
    let mut world = World::of(["ada", "bob"]);
    let conversation = between("ada", "bob");
    let rule = |world: &mut World, messages| {
        let rules = ContactRules { messages, ..ContactRules::default() };
        world.account("bob", AccountAction::SetRules { rules }).unwrap();
        world.say("ada", &conversation, "hi").map(|_| ())
    };
    let refused = Err(Reject::ContactRefused { user: user("bob") });
    assert_eq!(rule(&mut world, Allowed::Nobody), refused);
    assert_eq!(rule(&mut world, Allowed::Friends), refused);
    world.befriend("ada", "bob");
    assert_eq!(rule(&mut world, Allowed::Friends), Ok(()));
    world.relate("bob", "ada", RelationAction::Block).unwrap();
    assert_eq!(rule(&mut world, Allowed::Anyone), Err(Reject::Blocked));
    let nobody = world.say("ada", &between("ada", "eve"), "hi");
    assert_eq!(nobody, Err(Reject::AccountNotFound { user: user("eve") }));
    let others = world.say("ada", &between("bob", "eve"), "hi");
    assert_eq!(others, Err(Reject::ConversationNotFound));
}

#[test]
fn content_is_checked() {
    let mut world = World::of(["ada", "bob"]);
    let conversation = between("ada", "bob");
    let file = |url: &str| File { url: url.into(), ..File::default() };
    let long = "x".repeat(CONTENT_BYTES_MAX + 1);
    let place =
        |latitude_e6| Content::Location { latitude_e6, longitude_e6: 0, title: String::new() };
    let custom =
        |kind: &str| Content::Custom { kind: kind.into(), data: vec![1], summary: String::new() };
    let rows = [
        (text(""), false),
        (text(&long), false),
        (text(&long[1..]), true),
        (Content::File { file: file("") }, false),
        (Content::Image { file: file("https://x"), preview: Preview::default() }, true),
        (Content::Voice { file: file("https://x"), duration_ms: 1 }, true),
        (place(90_000_001), false),
        (place(i32::MIN), false),
        (place(-90_000_000), true),
        (custom(""), false),
        (custom("gift"), true),
        (Content::Merged { title: "t".into(), items: vec![] }, false),
        (Content::Tip(crate::model::message::SystemMessage::Left { user: user("bob") }), false),
    ];
    for (content, good) in rows {
        let sent = world.send_all("ada", &conversation, content.clone(), MessageOptions::default());
        assert_eq!(sent.is_ok(), good, "{content:?}");
    }
    let ttl = Some(Duration::ZERO);
    let options = MessageOptions { ttl, ..MessageOptions::default() };
    assert!(world.send_all("ada", &conversation, text("x"), options).is_err());
    let reply_to = Some(Sequence(99));
    let options = MessageOptions { reply_to, ..MessageOptions::default() };
    let sent = world.send_all("ada", &conversation, text("x"), options);
    assert_eq!(sent, Err(Reject::MessageNotFound { seq: Sequence(99) }));
}

#[test]
fn a_sender_recalls_for_two_minutes_and_an_administrator_always() {
    let mut world = club(GroupKind::Public);
    let conversation = of_group("club");
    for _ in 0..3 {
        world.say("bob", &conversation, "oops").unwrap();
    }
    let first = world.view("bob", &conversation).head - 2;
    let recall = || withdraw(RemovalReason::Recalled);
    assert!(world.on_message("bob", &conversation, first, recall()).is_ok());
    let cyd = world.on_message("cyd", &conversation, first + 1, recall());
    assert_eq!(cyd, Err(Reject::NotPermitted));
    world.later(121_000);
    let late = world.on_message("bob", &conversation, first + 1, recall());
    assert_eq!(late, Err(Reject::TooLate));
    assert!(world.on_message("ada", &conversation, first + 1, recall()).is_ok());
    assert!(
        world.on_message("bob", &conversation, first + 2, withdraw(RemovalReason::Deleted)).is_ok()
    );
    let message = world.message(&conversation, first);
    assert!(matches!(message.body, Body::Gone { how: RemovalReason::Recalled, .. }));
    let gone = Err(Reject::MessageNotFound { seq: Sequence(first) });
    assert_eq!(world.on_message("bob", &conversation, first, edit("again")), gone);
    assert_eq!(world.on_message("cyd", &conversation, first, react("+", true)), gone);
}

#[test]
fn an_edit_keeps_what_was_said_before() {
    let mut world = World::of(["ada", "bob"]);
    let conversation = between("ada", "bob");
    world.say("ada", &conversation, "one").unwrap();
    let reply = world.on_message("ada", &conversation, 1, edit("two"));
    assert_eq!(reply, Ok(ChatReply::Revised { revision: 1 }));
    let again = world.on_message("ada", &conversation, 1, edit("two"));
    assert_eq!(again, Ok(ChatReply::Revised { revision: 1 }), "nothing more happens");
    world.on_message("ada", &conversation, 1, edit("three")).unwrap();
    assert_eq!(world.on_message("bob", &conversation, 1, edit("x")), Err(Reject::NotPermitted));
    let Ok(Response::Edits(edits)) =
        world.respond(Some("bob"), QueryKind::Edits(conversation.clone(), Sequence(1)))
    else {
        panic!("no edits");
    };
    let before: Vec<_> = edits.edits.into_iter().map(|edit| edit.content.unwrap()).collect();
    assert_eq!(before, ["one", "two"].map(|words| to_wire::content(&text(words))));
    assert_eq!(world.message(&conversation, 1).body, Body::Content(text("three")));
    // A device that knows revision 1 receives the message once, as it is.
    let revisions = QueryKind::Revisions { conversation: conversation.clone(), after: 1, limit: 9 };
    let Ok(Response::Revisions(page)) = world.respond(Some("bob"), revisions) else {
        panic!("no revisions");
    };
    assert_eq!(page.messages.len(), 1);
    world.relate("bob", "ada", RelationAction::Block).unwrap();
    assert_eq!(world.on_message("ada", &conversation, 1, edit("rude")), Err(Reject::Blocked));
}

#[test]
fn a_page_of_revisions_moves_on_even_if_the_viewer_sees_none_of_it() {
    let mut world = World::of(["ada", "bob"]);
    let conversation = between("ada", "bob");
    for seq in 1..=3 {
        world.say("ada", &conversation, "x").unwrap();
        world.on_message("ada", &conversation, seq, MessageAction::Pin { on: true }).unwrap();
    }
    let clear = crate::model::command::ConversationAction::Clear;
    world.on_conversation("bob", &conversation, clear).unwrap();

    for (after, expected) in [(0, (2, true)), (2, (3, false)), (3, (3, false))] {
        let ask = QueryKind::Revisions { conversation: conversation.clone(), after, limit: 2 };
        let Ok(Response::Revisions(page)) = world.respond(Some("bob"), ask) else {
            panic!("no page")
        };
        assert!(page.messages.is_empty());
        assert_eq!((page.revision, page.more), expected);
    }
}

#[test]
fn reactions_are_counted_once_for_each_user() {
    let mut world = club(GroupKind::Meeting);
    let conversation = of_group("club");
    world.say("ada", &conversation, "like me").unwrap();
    for id in ["bob", "bob", "cyd"] {
        world.on_message(id, &conversation, 1, react("+1", true)).unwrap();
    }
    world.on_message("cyd", &conversation, 1, react("-1", true)).unwrap();
    world.on_message("cyd", &conversation, 1, react("-1", false)).unwrap();
    let message = world.message(&conversation, 1);
    assert_eq!(message.reactions, [("+1".into(), 2)].into());
    for index in 0..REACTIONS_PER_USER_MAX {
        let on = world.on_message("ada", &conversation, 1, react(&std::format!("r{index}"), true));
        assert!(on.is_ok());
    }
    let more = world.on_message("ada", &conversation, 1, react("more", true));
    assert!(matches!(more, Err(Reject::TooMany { .. })));
    let zero = world.on_message("ada", &conversation, 1, react("a\0b", true));
    assert_eq!(zero, Err(Reject::ContentInvalid));
    world.on_message("ada", &conversation, 1, withdraw(RemovalReason::Deleted)).unwrap();
    world.keep_house();
    assert!(world.message(&conversation, 1).reactions.is_empty());
}

#[test]
fn pins_are_the_administrators_and_few() {
    let mut world = club(GroupKind::Meeting);
    let conversation = of_group("club");
    for _ in 0..=PINS_MAX {
        world.say("ada", &conversation, "important").unwrap();
    }
    let pin = |on| MessageAction::Pin { on };
    assert_eq!(world.on_message("bob", &conversation, 1, pin(true)), Err(Reject::NotPermitted));
    for seq in 1..=PINS_MAX as u64 {
        world.on_message("ada", &conversation, seq, pin(true)).unwrap();
    }
    let last = PINS_MAX as u64 + 1;
    let full = world.on_message("ada", &conversation, last, pin(true));
    assert!(matches!(full, Err(Reject::TooMany { .. })));
    world.on_message("ada", &conversation, 1, pin(false)).unwrap();
    world.on_message("ada", &conversation, last, pin(true)).unwrap();
    let Ok(Response::Sequences(pins)) = world.respond(Some("bob"), QueryKind::Pins(conversation))
    else {
        panic!("no pins");
    };
    assert_eq!(pins.seqs.len(), PINS_MAX);
}

#[test]
fn mentions_are_found_until_they_are_read() {
    let mut world = club(GroupKind::Public);
    let conversation = of_group("club");
    let mention = |all: bool, ids: &[&str]| MessageOptions {
        mentions: Mentions { all, users: ids.iter().map(|id| user(id)).collect() },
        ..MessageOptions::default()
    };
    let all = world.send_all("bob", &conversation, text("all"), mention(true, &[]));
    assert_eq!(all, Err(Reject::NotPermitted));
    world.send_all("ada", &conversation, text("all"), mention(true, &[])).unwrap();
    world.send_all("ada", &conversation, text("cyd"), mention(false, &["cyd"])).unwrap();
    let head = world.view("cyd", &conversation).head;
    let found = |world: &World, id: &str| match world
        .respond(Some(id), QueryKind::Mentions(user(id), conversation.clone()))
    {
        Ok(Response::Sequences(found)) => found.seqs.len(),
        other => panic!("{other:?}"),
    };
    assert_eq!((found(&world, "bob"), found(&world, "cyd"), found(&world, "ada")), (1, 2, 0));
    world.read("cyd", &conversation, head - 1);
    assert_eq!(found(&world, "cyd"), 1);
}

#[test]
fn who_is_muted_or_outside_cannot_write() {
    let mut world = club(GroupKind::Public);
    let conversation = of_group("club");
    let until = proto::time::LogTime(world.at.0 + 1_000);
    let mute = GroupAction::Mute { user: user("bob"), until };
    world.on_group("ada", "club", mute).unwrap();
    assert_eq!(world.say("bob", &conversation, "x"), Err(Reject::Muted { until }));
    world.later(1_000);
    assert!(world.say("bob", &conversation, "x").is_ok());
    world.on_group("ada", "club", GroupAction::MuteAll { on: true }).unwrap();
    assert!(matches!(world.say("bob", &conversation, "x"), Err(Reject::Muted { .. })));
    assert!(world.say("ada", &conversation, "order!").is_ok());
    world.run(&super::make::create("dan")).unwrap();
    assert_eq!(world.say("dan", &conversation, "x"), Err(Reject::NotMember { user: user("dan") }));
    let last = world.events.iter().rev().find_map(|event| match event {
        ChatEvent::Message { message, .. } => Some(message.sender.clone()),
        _ => None,
    });
    assert_eq!(last, Some(Some(user("ada"))));
}
