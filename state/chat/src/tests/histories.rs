//! Tests of importing a conversation's history, and of repeating that.

use alloc::{boxed::Box, string::String, vec, vec::Vec};

use proto::{
    im::{ClientKey, ConversationId, Reject, Sequence, Settings},
    store::Batch,
    time::LogTime,
};
use proto_chat as pb;

use super::make::{
    BACKEND, START, World, between, create, group, key, of_group, text, user, users,
};
use crate::{
    ChatRows,
    message_import::SAME_TIME_MAX,
    model::{
        Body, ChatAction, ChatEvent, ChatReply, Content, GroupKind, MessageOptions, QueryKind,
        Response,
        command::{
            AccountAction, GroupAction, HistoryRow, ImportedMessage, MessageAction, MessageExtras,
            NewGroup, OldGroup,
        },
        event::ImportResult,
        group::GroupInfo,
        limit::{IMPORT_MAX, KEYS_KEPT},
        message::{Edit, RemovalReason},
    },
};

const DAY_MS: u64 = 86_400_000;

const fn day(number: u8) -> LogTime {
    LogTime(START.0 - 300 * DAY_MS + number as u64 * DAY_MS)
}

/// The row of a day, whose number is also its key.
fn row_with(number: u8, sender: &str, thread: Option<u64>, extras: MessageExtras) -> HistoryRow {
    let message = ImportedMessage {
        sender: user(sender),
        key: key(number),
        at: day(number),
        content: text(&alloc::format!("{number}")),
        options: MessageOptions { thread: thread.map(Sequence), ..MessageOptions::default() },
    };
    HistoryRow::Message(Box::new(message), extras)
}

fn row(number: u8, sender: &str) -> HistoryRow {
    row_with(number, sender, None, MessageExtras::default())
}

fn reply(number: u8, sender: &str, root: u64) -> HistoryRow {
    row_with(number, sender, Some(root), MessageExtras::default())
}

fn import_club(world: &mut World) -> ImportResult {
    import_club_as(world, GroupKind::Public)
}

fn import_club_as(world: &mut World, kind: GroupKind) -> ImportResult {
    let new = NewGroup {
        key: key(0),
        kind,
        info: GroupInfo::default(),
        rules: None,
        members: users(["bob", "late"]),
    };
    let groups =
        vec![OldGroup { group: group("club"), owner: user("ada"), new, created_at: day(0) }];
    match world.act(BACKEND, ChatAction::ImportGroups { groups }) {
        Ok(ChatReply::Imported(mut results)) => results.remove(0),
        other => panic!("{other:?}"),
    }
}

fn club() -> (World, ConversationId) {
    let mut world = World::of(["ada", "bob"]);
    import_club(&mut world);
    world.events.clear();
    (world, of_group("club"))
}

/// Each result as a sign and a number: `+` created, `=` exists, `?` has its place, `!` has none.
fn import(world: &mut World, conversation: &ConversationId, rows: &[HistoryRow]) -> String {
    let action =
        ChatAction::ImportHistory { conversation: conversation.clone(), rows: rows.to_vec() };
    let Ok(ChatReply::Imported(results)) = world.act(BACKEND, action) else { panic!("refused") };
    let sign = |result: &ImportResult| match result {
        ImportResult::Placed { seq, known: false } => alloc::format!("+{}", seq.0),
        ImportResult::Placed { seq, known: true } => alloc::format!("={}", seq.0),
        ImportResult::RefusedInPlace { seq, .. } => alloc::format!("?{}", seq.0),
        _ => "!".into(),
    };
    results.iter().map(sign).collect::<Vec<_>>().join(" ")
}

fn texts(world: &World, viewer: &str, conversation: &ConversationId) -> Vec<String> {
    let words = |message: crate::model::Message| match message.body {
        Body::Content(Content::Text { text }) => Some(text),
        _ => None,
    };
    world.history(Some(viewer), conversation).into_iter().filter_map(words).collect()
}

fn outlive_keys(world: &mut World) {
    world.later(3 * u64::try_from(KEYS_KEPT.as_millis()).unwrap());
    world.keep_house();
}

#[test]
fn a_refused_message_takes_its_place_later_even_in_a_conversation_that_is_in_use() {
    let (mut world, talk) = club();
    let first = [row(1, "bot"), row(2, "ada"), row(3, "bot")];
    assert_eq!(import(&mut world, &talk, &first), "?1 +2 ?3");
    assert_eq!(import(&mut world, &talk, &[row(4, "bob")]), "+4");
    assert_eq!(import(&mut world, &talk, &first), "?1 =2 ?3");
    world.say("bob", &talk, "new").unwrap();
    outlive_keys(&mut world);

    world.run(&create("bot")).unwrap();
    assert_eq!(import(&mut world, &talk, &first), "+1 =2 +3");
    assert_eq!(texts(&world, "ada", &talk), ["1", "2", "3", "4", "new"]);
    assert_eq!(world.unread("ada", &talk), 1);
    assert!(world.message(&talk, 1).revision > 0, "devices that have its place must fetch it");
}

#[test]
fn a_row_whose_time_was_wrong_has_its_place_before_the_next() {
    let (mut world, talk) = club();
    let unreadable = |number| HistoryRow::Unreadable { key: key(number), at: day(4) };
    let first = [row(1, "ada"), unreadable(2), unreadable(3), row(4, "ada")];
    assert_eq!(import(&mut world, &talk, &first), "+1 ?2 ?3 +4");
    assert_eq!(import(&mut world, &talk, &[row(3, "ada")]), "?3", "it would pass the place before");

    let mended = [1, 2, 3, 4].map(|number| row(number, "ada"));
    assert_eq!(import(&mut world, &talk, &mended), "=1 +2 +3 =4");
    assert_eq!(world.message(&talk, 2).at, day(2));
}

#[test]
fn a_row_that_is_too_early_gets_no_place_and_places_open_no_conversation() {
    let (mut world, talk) = club();
    assert_eq!(import(&mut world, &talk, &[row(5, "ada"), row(2, "ada"), row(3, "bot")]), "+1 ! !");

    let private = between("ada", "bob");
    assert_eq!(import(&mut world, &private, &[row(1, "bot")]), "!");
    let view = world.ask(Some("ada"), QueryKind::Conversation(user("ada"), private.clone()));
    assert_eq!(view, Err(Reject::ConversationNotFound));
    assert_eq!(import(&mut world, &private, &[row(1, "bot"), row(2, "bob")]), "?1 +2");
    assert_eq!(world.view("ada", &private).read, 2);
}

#[test]
fn a_thread_is_whole_after_its_root_and_a_reply_in_its_middle_came_late() {
    let (mut world, talk) = club();
    let rows = [row(1, "bot"), reply(2, "ada", 1), reply(3, "bot", 1), reply(4, "bob", 1)];
    assert_eq!(import(&mut world, &talk, &rows), "?1 +2 ?3 +4");
    assert_eq!(import(&mut world, &talk, &[reply(5, "bot", 1)]), "?5");
    let in_thread = MessageOptions { thread: Some(Sequence(1)), ..MessageOptions::default() };
    for words in ["deleted", "new"] {
        world.send_all("bob", &talk, text(words), in_thread.clone()).unwrap();
    }
    let delete = MessageAction::Withdraw { how: RemovalReason::Deleted };
    world.on_message("bob", &talk, 6, delete).unwrap();

    world.run(&create("bot")).unwrap();
    assert_eq!(import(&mut world, &talk, &rows), "+1 =2 +3 =4");
    assert_eq!(import(&mut world, &talk, &[reply(5, "bot", 1)]), "+5");
    let summary = world.message(&talk, 1).thread.unwrap();
    assert_eq!((summary.replies, summary.last_seq), (5, Sequence(7)));
    assert_eq!(world.view("ada", &talk).thread_unread, 1);
}

#[test]
fn edits_reactions_and_pins_come_with_their_message_or_not_at_all_and_tell_nobody() {
    let (mut world, talk) = club();
    let form = Edit { content: text("first"), until: day(2) };
    let extras = MessageExtras {
        earlier_forms: vec![form.clone()],
        reactions: [("+1".into(), users(["bob", "late"]))].into(),
        pinned: true,
    };
    let rows = [row_with(1, "ada", None, extras)];
    assert_eq!(import(&mut world, &talk, &rows), "?1");
    assert_eq!(
        world.respond(None, QueryKind::Pins(talk.clone())),
        Ok(Response::Sequences(pb::Sequences::default()))
    );

    world.run(&create("late")).unwrap();
    assert_eq!(import(&mut world, &talk, &rows), "+1");
    let message = world.message(&talk, 1);
    assert_eq!(
        (message.edited_at, message.reactions["+1"], message.pinned),
        (Some(day(2)), 2, true)
    );
    assert_eq!(ChatRows(&world.rows).edits(&talk, Sequence(1)), Ok(vec![form]));
    assert!(world.events.iter().all(|event| matches!(event, ChatEvent::Changed { .. })));
}

#[test]
fn an_import_brings_back_neither_a_removed_message_nor_an_erased_person() {
    let (mut world, talk) = club();
    assert_eq!(import(&mut world, &talk, &[row(1, "ada")]), "+1");
    let action = MessageAction::Withdraw { how: RemovalReason::Deleted };
    world.on_message("ada", &talk, 1, action).unwrap();
    world.account("bob", AccountAction::Delete).unwrap();
    outlive_keys(&mut world);
    assert_eq!(import(&mut world, &talk, &[row(1, "ada"), row(2, "bob")]), "=1 +2");

    let mut batch = Batch::new();
    crate::mark_erased(&user("bob"), &mut batch);
    world.rows.write(batch);
    let liked =
        MessageExtras { reactions: [("+1".into(), users(["bob"]))].into(), ..Default::default() };
    assert_eq!(
        import(&mut world, &talk, &[row(3, "bob"), row_with(4, "ada", None, liked)]),
        "?3 +4"
    );
    assert_eq!(texts(&world, "ada", &talk), ["2", "4"]);
    assert!(world.message(&talk, 4).reactions.is_empty());
}

#[test]
fn a_reply_whose_root_is_past_retention_is_an_ordinary_message() {
    let (mut world, talk) = club();
    let retention = Some(core::time::Duration::from_millis(200 * DAY_MS));
    world
        .act(BACKEND, ChatAction::Configure(Settings { retention, ..Settings::default() }))
        .unwrap();
    assert_eq!(import(&mut world, &talk, &[row(1, "ada"), row(2, "bot")]), "+1 ?2");
    world.keep_house();

    assert_eq!(import(&mut world, &talk, &[reply(200, "bob", 1)]), "+3");
    assert_eq!(world.message(&talk, 3).options.thread, None);
}

#[test]
fn a_repeated_group_gets_its_missing_members_until_it_is_used() {
    for is_used in [false, true] {
        let (mut world, talk) = club();
        import(&mut world, &talk, &[row(1, "ada")]);
        assert!(matches!(import_club(&mut world), ImportResult::ExistsWithout { .. }));
        if is_used {
            world.say("ada", &talk, "new").unwrap();
        }

        world.run(&create("late")).unwrap();
        assert_eq!(import_club(&mut world), ImportResult::Exists);
        assert_eq!(world.view("ada", &talk).members, if is_used { 2 } else { 3 });
        if !is_used {
            assert_eq!(texts(&world, "late", &talk), ["1"]);
        }
    }
}

#[test]
fn a_repeated_group_does_not_bring_back_a_member_who_left_without_a_notice() {
    let mut world = World::of(["ada", "bob"]);
    import_club_as(&mut world, GroupKind::Community);
    let remove = GroupAction::Remove { users: users(["bob"]), ban_until: None };
    world.on_group("ada", "club", remove).unwrap();

    assert_eq!(import_club_as(&mut world, GroupKind::Community), ImportResult::Exists);
    assert_eq!(world.view("ada", &of_group("club")).members, 1);
}

#[test]
fn a_message_that_looks_like_an_imported_one_is_use_of_a_group() {
    let (mut world, talk) = club();
    let quiet = MessageOptions { no_unread: true, ..MessageOptions::default() };
    world.send_all("bob", &talk, text("new"), quiet).unwrap();
    world.run(&create("late")).unwrap();

    assert_eq!(import_club(&mut world), ImportResult::Exists);
    assert_eq!(world.view("ada", &talk).members, 2);
}

#[test]
fn a_refused_row_whose_time_is_too_late_keeps_no_later_row_out() {
    let (mut world, talk) = club();
    let late = HistoryRow::Unreadable { key: key(2), at: day(200) };
    assert_eq!(import(&mut world, &talk, &[row(1, "ada"), late]), "+1 ?2");
    assert_eq!(import(&mut world, &talk, &[row(3, "bot"), row(4, "ada")]), "?3 +4");

    world.run(&create("bot")).unwrap();
    let mended = [row(1, "ada"), row(2, "ada"), row(3, "bot"), row(4, "ada")];
    assert_eq!(import(&mut world, &talk, &mended), "=1 +2 +3 =4");
}

#[test]
fn all_messages_of_one_time_are_found_again_and_one_too_many_is_refused() {
    let (mut world, talk) = club();
    let of_one_time = |number: usize| {
        let message = ImportedMessage {
            sender: user("ada"),
            key: ClientKey((number as u128).to_be_bytes()),
            at: day(1),
            content: text("same"),
            options: MessageOptions::default(),
        };
        HistoryRow::Message(Box::new(message), MessageExtras::default())
    };
    let rows: Vec<HistoryRow> = (1..=SAME_TIME_MAX).map(of_one_time).collect();
    for some in rows.chunks(IMPORT_MAX) {
        import(&mut world, &talk, some);
    }
    outlive_keys(&mut world);

    let again = [IMPORT_MAX + 1, SAME_TIME_MAX, SAME_TIME_MAX + 1].map(of_one_time);
    assert_eq!(import(&mut world, &talk, &again), "=501 =5000 !");
    assert_eq!(import(&mut world, &talk, &[row(2, "ada")]), "+5001");
}
