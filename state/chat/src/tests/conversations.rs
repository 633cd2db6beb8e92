//! Tests of cursors, unread counts, receipts, settings and the conversation list.

use alloc::{boxed::Box, vec::Vec};

use proto::{
    im::{ConversationId, Reject, Sequence},
    store::Direction,
    time::LogTime,
};
use proto_chat as pb;

use super::make::{World, between, new_group, of_group, text, user, users};
use crate::model::{
    GroupKind, MessageOptions, QueryKind, Response,
    command::{ConversationAction, GroupAction, MessageAction, SettingsChange},
    message::RemovalReason,
    query::{ListCursor, PageOf},
};

fn pin(world: &mut World, id: &str, peer: &str) {
    let change = SettingsChange { pinned: Some(true), ..SettingsChange::default() };
    let action = ConversationAction::Update(Box::new(change));
    world.on_conversation(id, &between(id, peer), action).unwrap();
}

/// A page of two conversations, and the cursor after it.
fn page(
    world: &World,
    id: &str,
    after: Option<ListCursor>,
) -> (Vec<ConversationId>, Option<ListCursor>) {
    let ask = QueryKind::Conversations(user(id), PageOf { after, limit: 2 });
    let Ok(Response::Conversations(page)) = world.respond(Some(id), ask) else { panic!("no list") };
    (page.conversations.iter().map(|one| one.id.parse().unwrap()).collect(), page.next.parse().ok())
}

fn list(world: &World, id: &str) -> Vec<ConversationId> {
    let (mut all, mut after) = page(world, id, None);
    while after.is_some() {
        let (more, next) = page(world, id, after);
        all.extend(more);
        after = next;
    }
    all
}

#[test]
fn unread_is_what_others_said_since_one_read_or_wrote() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    for _ in 0..3 {
        world.say("ada", &talk, "x").unwrap();
    }
    assert_eq!((world.unread("ada", &talk), world.unread("bob", &talk)), (0, 3));
    world.read("bob", &talk, 2);
    assert_eq!(world.unread("bob", &talk), 1);
    world.read("bob", &talk, 1);
    assert_eq!(world.unread("bob", &talk), 1, "a cursor does not go back");
    world.say("bob", &talk, "x").unwrap();
    assert_eq!((world.unread("ada", &talk), world.unread("bob", &talk)), (1, 0));
    let quiet = MessageOptions { no_unread: true, ..MessageOptions::default() };
    world.send_all("bob", &talk, text("quiet"), quiet).unwrap();
    assert_eq!(world.unread("ada", &talk), 1);
    let beyond = ConversationAction::Read { seq: Sequence(9) };
    let result = world.on_conversation("ada", &talk, beyond);
    assert_eq!(result, Err(Reject::MessageNotFound { seq: Sequence(9) }));
}

#[test]
fn each_kind_of_group_counts_and_shows_what_it_should() {
    for (kind, counts, sees_before) in [
        (GroupKind::Private, true, false),
        (GroupKind::Public, true, false),
        (GroupKind::Meeting, false, true),
        (GroupKind::Community, true, true),
    ] {
        let mut world = World::of(["ada", "bob", "cyd"]);
        world.on_group("ada", "club", new_group(kind, users(["bob"]))).unwrap();
        let talk = of_group("club");
        world.say("ada", &talk, "before").unwrap();
        let invite = GroupAction::Invite { users: users(["cyd"]) };
        world.on_group("ada", "club", invite).unwrap();
        assert_eq!(world.unread("cyd", &talk), 0, "{kind:?}: nothing before one came");
        world.say("ada", &talk, "after").unwrap();
        assert_eq!(world.unread("bob", &talk), if counts { 2 } else { 0 }, "{kind:?}");
        assert_eq!(world.unread("cyd", &talk), u64::from(counts), "{kind:?}");
        let seen = world.history(Some("cyd"), &talk);
        let said = seen.iter().filter(|message| message.sender.is_some()).count();
        assert_eq!(said, if sees_before { 2 } else { 1 }, "{kind:?}");
    }
}

#[test]
fn a_newcomer_to_an_open_history_is_in_no_receipt_of_earlier_messages() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    world.on_group("ada", "club", new_group(GroupKind::Meeting, users(["bob"]))).unwrap();
    let talk = of_group("club");
    for _ in 1..=5 {
        world.say("ada", &talk, "before").unwrap();
        world.later(1);
    }
    world.on_group("ada", "club", GroupAction::Invite { users: users(["cyd"]) }).unwrap();
    for _ in 6..=9 {
        world.say("ada", &talk, "after").unwrap();
    }
    world.read("bob", &talk, 9);
    world.read("cyd", &talk, 8);
    assert_eq!(world.history(Some("cyd"), &talk).len(), 9);

    let readers = |seq| match world.respond(None, QueryKind::Receipts(talk.clone(), Sequence(seq)))
    {
        Ok(Response::Receipts(receipts)) => (receipts.read.join(" "), receipts.unread.join(" ")),
        other => panic!("{other:?}"),
    };
    assert_eq!(readers(5), ("bob".into(), "".into()));
    assert_eq!(readers(6), ("bob cyd".into(), "".into()));
    assert_eq!(readers(9), ("bob".into(), "cyd".into()));

    let all = QueryKind::Cursors(talk.clone(), PageOf { after: None, limit: 10 });
    let Ok(Response::Cursors(cursors)) = world.respond(None, all) else { panic!("no cursors") };
    let firsts: Vec<u64> = cursors.cursors.iter().map(|cursor| cursor.visible_from).collect();
    assert_eq!(firsts, [0, 0, 6]);
}

#[test]
fn receipts_come_from_cursors() {
    let mut world = World::of(["ada", "bob", "cyd", "dan"]);
    let members = users(["bob", "cyd", "dan"]);
    world.on_group("ada", "club", new_group(GroupKind::Meeting, members)).unwrap();
    let talk = of_group("club");
    world.say("ada", &talk, "x").unwrap();
    world.read("bob", &talk, 1);
    let delivered = ConversationAction::Delivered { seq: Sequence(1) };
    world.on_conversation("cyd", &talk, delivered).unwrap();
    let Ok(Response::Receipts(receipts)) =
        world.respond(Some("ada"), QueryKind::Receipts(talk.clone(), Sequence(1)))
    else {
        panic!("no receipts");
    };
    assert_eq!(receipts.read, ["bob"]);
    assert_eq!(receipts.delivered, ["cyd"]);
    assert_eq!(receipts.unread, ["dan"]);
    let private = between("ada", "bob");
    world.say("ada", &private, "x").unwrap();
    world.read("bob", &private, 1);
    assert_eq!(world.view("ada", &private).peer_read, 1);
}

#[test]
fn the_list_has_pinned_ones_first_then_the_latest_and_pages_meet() {
    let mut world = World::of(["ada", "b1", "b2", "b3", "b4", "b5"]);
    for peer in ["b1", "b2", "b3", "b4", "b5"] {
        world.later(1);
        world.say(peer, &between("ada", peer), "x").unwrap();
    }
    pin(&mut world, "ada", "b2");
    world.later(1);
    world.say("b1", &between("ada", "b1"), "x").unwrap();
    let order = list(&world, "ada");
    assert_eq!(order, ["b2", "b1", "b5", "b4", "b3"].map(|peer| between("ada", peer)));
}

#[test]
fn a_hidden_conversation_comes_back_with_the_next_message() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    world.say("bob", &talk, "x").unwrap();
    pin(&mut world, "ada", "bob");
    let hide = ConversationAction::Hide { clear: true };
    world.on_conversation("ada", &talk, hide).unwrap();
    assert!(list(&world, "ada").is_empty() && list(&world, "bob").len() == 1);
    world.say("bob", &talk, "y").unwrap();
    assert_eq!(list(&world, "ada").len(), 1);
    assert_eq!(world.history(Some("ada"), &talk).len(), 1, "what was cleared stays so");
    assert_eq!(world.history(Some("bob"), &talk).len(), 2);
}

#[test]
fn what_one_deletes_for_itself_others_still_see() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    for words in ["a", "b", "c"] {
        world.say("ada", &talk, words).unwrap();
    }
    let hide = ConversationAction::HideMessages { seqs: [Sequence(1), Sequence(3)].into() };
    world.on_conversation("bob", &talk, hide).unwrap();
    let seen = |id| world.history(Some(id), &talk).iter().map(|m| m.seq.0).collect::<Vec<_>>();
    assert_eq!((seen("ada"), seen("bob")), ([1, 2, 3].into(), [2].into()));
    assert!(world.view("bob", &talk).last.is_none() && world.view("ada", &talk).last.is_some());
    let one = world.ask(Some("bob"), QueryKind::Message(talk.clone(), Sequence(1)));
    assert_eq!(one, Err(Reject::MessageNotFound { seq: Sequence(1) }));
}

#[test]
fn what_can_no_longer_be_read_is_not_unread() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    for _ in 0..5 {
        world.say("ada", &talk, "x").unwrap();
    }
    let ttl = Some(core::time::Duration::from_secs(1));
    let short = MessageOptions { ttl, ..MessageOptions::default() };
    world.send_all("ada", &talk, text("short"), short).unwrap();
    for (seq, how) in
        [(1, RemovalReason::Recalled), (1, RemovalReason::Deleted), (2, RemovalReason::Deleted)]
    {
        world.on_message("ada", &talk, seq, MessageAction::Withdraw { how }).unwrap();
    }
    assert_eq!(world.unread("bob", &talk), 4);
    // One of them is gone for all members already.
    let hide = ConversationAction::HideMessages { seqs: [Sequence(2), Sequence(3)].into() };
    world.on_conversation("bob", &talk, hide).unwrap();
    assert_eq!(world.unread("bob", &talk), 3);
    world.later(2_000);
    world.keep_house();
    assert_eq!(world.unread("bob", &talk), 2);
    let total = pb::Unread { messages: 2, badge: 2, conversations: 1, thread_unread: 0 };
    assert_eq!(
        world.respond(Some("bob"), QueryKind::Unread(user("bob"))),
        Ok(Response::Unread(total))
    );
    world.read("bob", &talk, 4);
    assert_eq!(world.unread("bob", &talk), 1);
}

#[test]
fn a_conversation_that_moves_up_meanwhile_comes_with_the_next_page() {
    let mut world = World::of(["ada", "b1", "b2", "b3", "b4"]);
    for peer in ["b1", "b2", "b3", "b4"] {
        world.later(1);
        world.say(peer, &between("ada", peer), "x").unwrap();
    }
    let (_, after) = page(&world, "ada", None);
    world.later(1);
    world.say("b1", &between("ada", "b1"), "news").unwrap();
    let (seen, _) = page(&world, "ada", after);
    assert_eq!(seen, ["b1", "b2"].map(|peer| between("ada", peer)));
}

#[test]
fn history_goes_both_ways_without_gaps() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    for _ in 0..7 {
        world.say("ada", &talk, "x").unwrap();
    }
    let page = |from: u64, direction| {
        let (conversation, from) = (talk.clone(), Sequence(from));
        let ask = QueryKind::History { conversation, from, direction, limit: 3 };
        match world.respond(Some("bob"), ask) {
            Ok(Response::Messages(page)) => {
                let seqs: Vec<u64> = page.messages.iter().map(|message| message.seq).collect();
                (seqs, page.next)
            }
            other => panic!("{other:?}"),
        }
    };
    let up = [(1, Some(4)), (4, Some(7)), (7, None)].map(|(from, next)| {
        (page(from, Direction::Up), (from..=7).take(3).collect::<Vec<_>>(), next)
    });
    for (found, seqs, next) in up {
        assert_eq!(found, (seqs, next));
    }
    assert_eq!(page(0, Direction::Down), ([7, 6, 5].into(), Some(4)));
    assert_eq!(page(2, Direction::Down), ([2, 1].into(), None));
    assert_eq!(page(u64::MAX, Direction::Up), (Vec::new(), None));
    assert_eq!(page(u64::MAX, Direction::Down).1, Some(4));
    let stranger = QueryKind::History {
        conversation: talk.clone(),
        from: Sequence(1),
        direction: Direction::Up,
        limit: 9,
    };
    assert_eq!(world.ask(Some("eve"), stranger), Err(Reject::ConversationNotFound));
}

#[test]
fn the_badge_leaves_muted_conversations_out() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    for peer in ["bob", "cyd"] {
        world.say(peer, &between("ada", peer), "x").unwrap();
    }
    let muted_until = Some(LogTime(u64::MAX));
    let change = SettingsChange { muted_until, ..SettingsChange::default() };
    let action = ConversationAction::Update(Box::new(change));
    world.on_conversation("ada", &between("ada", "bob"), action).unwrap();
    let total = pb::Unread { messages: 2, badge: 1, conversations: 2, thread_unread: 0 };
    assert_eq!(
        world.respond(Some("ada"), QueryKind::Unread(user("ada"))),
        Ok(Response::Unread(total))
    );
}
