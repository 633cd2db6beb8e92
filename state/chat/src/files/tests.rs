//! Tests of the quota, expiry, and the references that chat's commands make and end.

use alloc::{boxed::Box, collections::BTreeSet, format, string::ToString as _, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::ErrorCode,
    id::NodeId,
    im,
    im::{ClientKey, ConversationId, Credential, Sequence, Settings, UserId},
    level::Level,
    store::{Batch, space},
};
use state_machine::testing::Replica;

use super::*;
use crate::{
    domain::Chat,
    model,
    model::{
        Actor, ChatAction, ChatReply, Content, GroupKind, MessageOptions,
        command::{
            AccountAction, GroupAction, GroupChange, ImportedMessage, MessageAction, NewGroup,
            ProfileChange, Send,
        },
        message,
        message::RemovalReason,
    },
    test_domains::TEST_DOMAINS,
};

const HOUR: Duration = Duration::from_hours(1);
const ONE: FileId = FileId([1; 16]);
const TWO: FileId = FileId([2; 16]);

fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

fn private() -> ConversationId {
    "c:ada:bob".parse().unwrap()
}

fn content(file: FileId) -> Content {
    let url = Address::original(file).to_string();
    Content::File { file: message::File { url, ..message::File::default() } }
}

fn avatar_change(name: &str, avatar: &str) -> ChatAction {
    let change = ProfileChange { avatar: Some(avatar.into()), ..ProfileChange::default() };
    ChatAction::Account { user: user(name), action: AccountAction::UpdateProfile(Box::new(change)) }
}

fn custom(data: &str) -> Content {
    Content::Custom { kind: "album".into(), data: data.into(), summary: String::new() }
}

/// Ada and Bob, whose files have at most 60 bytes, and 100 together.
struct World {
    replica: Replica,
    level: Level,
    keys: u8,
}

impl World {
    fn new() -> Self {
        let mut world = Self { replica: Replica::new(TEST_DOMAINS), level: Level::MAX, keys: 0 };
        for name in ["ada", "bob"] {
            let action = AccountAction::Create {
                key: ClientKey::default(),
                credential: Credential::External,
                profile: Box::default(),
                rules: im::account::ContactRules::default(),
            };
            world.chat(None, ChatAction::Account { user: user(name), action });
        }
        world
    }

    /// With Ada's stored file `ONE`.
    fn with_file() -> Self {
        let mut world = Self::new();
        world.upload(ONE);
        world
    }

    fn chat(&mut self, name: Option<&str>, action: ChatAction) -> ChatReply {
        let actor = Actor::Backend { user: name.map(user) };
        self.replica.apply_at::<Chat>(self.level, &model::ChatCommand { actor, action }).unwrap()
    }

    fn files(&mut self, command: &FileCommand) -> Result<File, ErrorCode> {
        let applied = self.replica.apply_at::<Files>(self.level, command);
        applied.map(Option::unwrap).map_err(|error| error.code)
    }

    fn create(&mut self, id: FileId, length: Option<u64>) -> Result<File, ErrorCode> {
        self.files(&FileCommand::Create(Box::new(NewFile {
            id,
            owner: Some(user("ada")),
            name: "a".into(),
            upload: Upload { node: NodeId(1), length, metadata: String::new() },
            lifetimes: Lifetimes { unused: 2 * HOUR, unreferenced: HOUR },
            uses_bucket: true,
            file_bytes_max: 60,
            quota_bytes: 100,
        })))
    }

    fn store(&mut self, file: FileId, by: u16) -> Result<File, ErrorCode> {
        let part =
            Part { variant: Variant::Original, mime: "a/b".into(), bytes: 8, sha256: [0; 32] };
        let (parts, nodes) = (vec![part], vec![NodeId(1), NodeId(2)]);
        let stored = Box::new(Stored { uploaded_bytes: 10, parts, media: Media::default(), nodes });
        self.files(&FileCommand::Store { file, by: NodeId(by), name: "a".into(), stored })
    }

    fn upload(&mut self, id: FileId) {
        self.create(id, Some(10)).unwrap();
        self.store(id, 1).unwrap();
    }

    fn send(&mut self, name: &str, to: ConversationId, content: Content, ttl: Option<Duration>) {
        self.keys += 1;
        let (key, options) =
            (ClientKey([self.keys; 16]), MessageOptions { ttl, ..Default::default() });
        let send = ChatAction::Send(Box::new(Send { conversation: to, key, content, options }));
        // The repetition must count for nothing.
        self.chat(Some(name), send.clone());
        self.chat(Some(name), send);
    }

    fn change(&mut self, seq: u64, action: MessageAction) {
        self.chat(
            None,
            ChatAction::Message { conversation: private(), seq: Sequence(seq), action },
        );
    }

    /// Its sender recalls a message, however old it is.
    fn recall(&mut self, seq: u64) {
        let settings = Settings { recall_within: 1_000 * HOUR, ..Settings::default() };
        self.chat(None, ChatAction::Configure(settings));

        let message = crate::ChatRows(&self.replica.rows).message(&private(), Sequence(seq));
        let sender = message.and_then(|message| message.sender).unwrap();
        let action = MessageAction::Withdraw { how: RemovalReason::Recalled };
        let recall = ChatAction::Message { conversation: private(), seq: Sequence(seq), action };
        self.chat(Some(sender.as_str()), recall);
    }

    fn set_avatar(&mut self, name: &str, avatar: &str) {
        self.chat(Some(name), avatar_change(name, avatar));
    }

    fn wait(&mut self, time: Duration) {
        self.replica.at = self.replica.at + time;
        while self.replica.tick(&[1]) > 0 {}
    }

    fn references(&self, id: FileId) -> Option<u32> {
        get(&self.replica.rows, id).map(|file| file.references)
    }

    /// Checks that `ONE` is free, outlasts that by an hour, and at last leaves only the sum and
    /// the state of the backfill.
    fn check_ends(&mut self) {
        self.wait(Duration::ZERO);
        self.wait(HOUR - Duration::from_millis(1));
        assert_eq!(self.references(ONE), Some(0));
        self.wait(Duration::from_millis(1));
        assert_eq!(self.references(ONE), None);
        self.wait(TOMBSTONE_FOR);
        let files = trash(&self.replica.rows, 9);
        assert!(files.contains(&ONE));
        self.replica.apply::<Files>(&FileCommand::Purged { files }).unwrap();
        assert_eq!((self.rows().len(), usage(&self.replica.rows, None)), (2, Usage::default()));
    }

    fn rows(&self) -> Vec<&[u8]> {
        let keys = self.replica.rows.iter().map(|(key, _)| key);
        keys.filter(|key| key.starts_with(&[space::DOMAINS, Files::TAG])).collect()
    }
}

/// Has Ada's file `ONE` sent in three hours, which is longer than an unused file is kept.
fn with_scheduled_file() -> World {
    let mut world = World::with_file();
    let (key, options) = (ClientKey([9; 16]), MessageOptions::default());
    let send = Box::new(Send { conversation: private(), key, content: content(ONE), options });
    world.chat(Some("ada"), ChatAction::Schedule { send, at: world.replica.at + 3 * HOUR });
    world
}

#[test]
fn a_scheduled_message_holds_its_file_and_hands_it_to_the_message() {
    let mut world = with_scheduled_file();
    for wait in [2 * HOUR, HOUR] {
        world.wait(wait);
        assert_eq!(world.references(ONE), Some(1));
    }

    world.recall(1);
    world.check_ends();
}

#[test]
fn a_cancelled_message_releases_its_file() {
    let mut world = with_scheduled_file();
    world.wait(2 * HOUR);
    world.chat(Some("ada"), ChatAction::CancelScheduled(ClientKey([9; 16])));
    world.check_ends();
}

#[test]
fn the_quota_is_charged_at_creation_and_once() {
    let mut world = World::new();
    assert_eq!(world.create(ONE, Some(61)), Err(ErrorCode::FileTooLarge));
    assert_eq!(world.create(ONE, Some(60)).unwrap(), world.create(ONE, Some(60)).unwrap());
    assert_eq!(world.create(TWO, Some(41)), Err(ErrorCode::FileQuotaExceeded));
    assert_eq!(world.create(TWO, None).unwrap().charged_bytes, 40);
    let set_length = |length| FileCommand::SetLength { file: TWO, length };
    assert_eq!(world.files(&set_length(41)), Err(ErrorCode::FileTooLarge));
    world.files(&set_length(5)).unwrap();
    world.store(ONE, 1).unwrap();
    let used = usage(&world.replica.rows, Some(&user("ada")));
    assert_eq!(used, Usage { bytes: 13, files: 2, uploads: 1 });
}

#[test]
fn an_account_has_a_limited_number_of_incomplete_uploads() {
    let mut world = World::new();
    let mut create = |number: u64| world.create(FileId(u128::from(number).to_be_bytes()), Some(0));
    assert!((0..UPLOADS_MAX).all(|number| create(number).is_ok()));
    assert_eq!(create(UPLOADS_MAX), Err(ErrorCode::FileQuotaExceeded));
}

#[test]
fn what_is_never_completed_or_never_sent_ends() {
    let mut world = World::with_file();
    world.create(TWO, Some(10)).unwrap();
    world.send("ada", private(), content(TWO), None);
    world.wait(2 * HOUR);
    assert_eq!((world.references(ONE), world.references(TWO)), (None, None));
    let tombstones = [ONE, TWO].map(|id| tombstone(&world.replica.rows, id));
    assert_eq!(tombstones, [Some(Tombstone::Deleted), Some(Tombstone::UploadExpired)]);
    assert_eq!(world.create(TWO, Some(10)), Err(ErrorCode::FileNotFound));
    world.wait(TOMBSTONE_FOR);
    assert_eq!(tombstone(&world.replica.rows, TWO), None);
}

#[test]
fn a_message_may_come_before_its_upload_is_complete() {
    let mut world = World::new();
    world.create(ONE, Some(10)).unwrap();
    world.send("ada", private(), content(ONE), None);
    assert_eq!(world.store(ONE, 1).unwrap().expires_at, None);
}

#[test]
fn a_forwarded_file_stays_until_its_last_message_is_recalled() {
    let mut world = World::with_file();
    world.send("ada", private(), content(ONE), None);
    world.send("bob", private(), content(ONE), None);
    world.change(2, MessageAction::Pin { on: true });
    assert_eq!(world.references(ONE), Some(2));
    world.recall(1);
    world.change(1, MessageAction::Withdraw { how: RemovalReason::Deleted });
    world.wait(100 * HOUR);
    assert_eq!(world.references(ONE), Some(1));
    world.recall(2);
    world.check_ends();
}

#[test]
fn a_moderator_deletes_a_file_with_the_last_message_that_holds_it() {
    let mut world = World::with_file();
    world.send("bob", private(), content(ONE), None);
    world.send("ada", private(), content(ONE), None);

    world.change(1, MessageAction::Withdraw { how: RemovalReason::Deleted });
    assert_eq!(world.references(ONE), Some(1));
    world.change(2, MessageAction::Withdraw { how: RemovalReason::Deleted });
    assert_eq!(tombstone(&world.replica.rows, ONE), Some(Tombstone::Deleted));
}

#[test]
fn a_moderator_does_not_delete_the_file_of_another_user_that_a_message_names() {
    let mut world = World::with_file();
    world.send("bob", private(), content(ONE), None);
    world.change(1, MessageAction::Withdraw { how: RemovalReason::Deleted });
    world.check_ends();
}

#[test]
fn an_edited_message_holds_the_files_that_its_history_shows() {
    let mut world = World::with_file();
    world.upload(TWO);
    world.send("ada", private(), content(ONE), None);
    for file in [TWO, ONE, TWO] {
        world.change(1, MessageAction::Edit { content: Box::new(content(file)) });
    }
    assert_eq!((world.references(ONE), world.references(TWO)), (Some(1), Some(1)));
    world.recall(1);
    world.check_ends();
}

#[test]
fn an_expired_message_releases_its_file_and_its_uploaded_poster() {
    let mut world = World::with_file();
    let file = message::File { url: "https://example.org/a.mp4".into(), ..Default::default() };
    let preview = message::Preview { thumbnail: format!("stoa:{ONE}#hash"), ..Default::default() };
    world.send("ada", private(), Content::Video { file, preview, duration_ms: 1 }, Some(9 * HOUR));
    world.wait(9 * HOUR);
    world.check_ends();
}

#[test]
fn a_text_holds_all_its_files_until_it_is_recalled() {
    let mut world = World::with_file();
    world.upload(TWO);
    let file = message::File { url: format!("stoa:{ONE}"), ..Default::default() };
    let preview = message::Preview { thumbnail: format!("stoa:{TWO}"), ..Default::default() };
    let elsewhere = message::File { url: "https://example.org/a.png".into(), ..Default::default() };
    let attachments = [
        message::Attachment::File { file },
        message::Attachment::Image { file: elsewhere, preview },
    ];
    let content = Content::TextWithFiles { text: "both".into(), attachments: attachments.into() };

    world.send("ada", private(), content, None);
    assert_eq!((world.references(ONE), world.references(TWO)), (Some(1), Some(1)));
    world.recall(1);
    assert_eq!((world.references(ONE), world.references(TWO)), (Some(0), Some(0)));
}

#[test]
fn retention_releases_imported_messages_in_bounded_steps() {
    let mut world = World::with_file();
    let message = |number| ImportedMessage {
        sender: user("bob"),
        key: ClientKey([number; 16]),
        at: world.replica.at,
        content: content(ONE),
        options: MessageOptions::default(),
    };
    let import = ChatAction::ImportMessages {
        conversation: private(),
        messages: (0..150).map(message).collect(),
    };
    world.chat(None, import.clone());
    world.chat(None, import);
    world.wait(5 * HOUR);
    world.send("ada", private(), content(ONE), None);
    assert_eq!(world.references(ONE), Some(151));
    world.chat(
        None,
        ChatAction::Configure(Settings { retention: Some(4 * HOUR), ..Settings::default() }),
    );
    world.wait(Duration::ZERO);
    assert_eq!(world.references(ONE), Some(1));
    world.wait(4 * HOUR);
    world.check_ends();
}

#[test]
fn a_dismissed_group_releases_its_files() {
    let mut world = World::with_file();
    let group = |action| ChatAction::Group { group: "team".parse().unwrap(), action };
    let (key, info) = (ClientKey::default(), model::group::GroupInfo::default());
    let new =
        NewGroup { key, kind: GroupKind::Public, info, rules: None, members: BTreeSet::new() };
    world.chat(Some("ada"), group(GroupAction::Create(Box::new(new))));
    world.send("ada", "g:team".parse().unwrap(), content(ONE), None);
    world.chat(None, group(GroupAction::Dismiss));
    world.check_ends();
}

#[test]
fn a_deleted_account_releases_its_own_messages_for_good() {
    let mut world = World::with_file();
    world.send("ada", private(), content(ONE), None);
    world.send("bob", private(), content(ONE), None);
    world.chat(None, ChatAction::Account { user: user("ada"), action: AccountAction::Delete });
    world.wait(9 * HOUR);
    world.change(1, MessageAction::Pin { on: true });
    assert_eq!(world.references(ONE), Some(1));
    world.recall(2);
    world.check_ends();
}

#[test]
fn an_avatar_is_held_until_it_is_replaced_or_its_account_is_deleted() {
    let mut world = World::with_file();
    world.set_avatar("ada", &format!("stoa:{ONE}"));
    world.set_avatar("ada", &format!("stoa:{ONE}/small"));
    world.set_avatar("bob", &format!("/v1/files/{ONE}/a.jpg?until=1&sig=2"));
    world.wait(100 * HOUR);
    assert_eq!(world.references(ONE), Some(2));

    world.set_avatar("ada", "https://example.org/ada.jpg");
    assert_eq!(world.references(ONE), Some(1));
    world.chat(None, ChatAction::Account { user: user("bob"), action: AccountAction::Delete });
    world.check_ends();
}

#[test]
fn a_group_holds_its_avatar_and_custom_fields_until_it_is_dismissed() {
    let mut world = World::with_file();
    let group = |action| ChatAction::Group { group: "team".parse().unwrap(), action };
    let info = model::group::GroupInfo { avatar: format!("stoa:{ONE}"), ..Default::default() };
    let key = ClientKey::default();
    let new =
        NewGroup { key, kind: GroupKind::Public, info, rules: None, members: BTreeSet::new() };
    world.chat(Some("ada"), group(GroupAction::Create(Box::new(new))));
    assert_eq!(world.references(ONE), Some(1));

    let custom = [("banner".into(), Some(ONE.to_string()))].into();
    let change = GroupChange { avatar: Some(String::new()), custom, ..GroupChange::default() };
    world.chat(Some("ada"), group(GroupAction::Update(Box::new(change))));
    world.wait(100 * HOUR);
    assert_eq!(world.references(ONE), Some(1));

    world.chat(None, group(GroupAction::Dismiss));
    world.check_ends();
}

#[test]
fn custom_and_merged_messages_hold_the_files_whose_ids_they_contain() {
    let mut world = World::with_file();
    let text = format!("[image] stoa:{ONE}");
    let item = message::MergedItem { sender: "ada".into(), at: world.replica.at, text };
    let contents = [
        custom(&format!(r#"{{"id":"{ONE}","again":"stoa:{ONE}","unknown":"{TWO}"}}"#)),
        custom(&format!("url=%2Fv1%2Ffiles%2F{ONE}%2Fa.jpg")),
        custom(&format!("\n {ONE}2\x01x")),
        Content::Merged { title: "Earlier".into(), items: vec![item] },
    ];
    for content in contents {
        world.send("ada", private(), content, None);
    }
    world.wait(100 * HOUR);
    assert_eq!(world.references(ONE), Some(4));

    (1..=4).for_each(|seq| world.recall(seq));
    world.check_ends();
}

#[test]
fn below_level_4_avatars_and_custom_messages_hold_nothing() {
    let mut world = World::with_file();
    let send = Send {
        conversation: private(),
        key: ClientKey([1; 16]),
        content: custom(&ONE.to_string()),
        options: MessageOptions::default(),
    };
    for action in [avatar_change("ada", &format!("stoa:{ONE}")), ChatAction::Send(Box::new(send))] {
        let actor = Actor::Backend { user: Some(user("ada")) };
        let command = state_machine::encode::<Chat>(&model::ChatCommand { actor, action }).unwrap();
        let Replica { machine, rows, at } = &mut world.replica;
        let mut batch = Batch::new();
        machine.apply(&*rows, *at, Level::LIBRARY, &command, &mut batch).unwrap();
        assert!(!batch.is_empty());
        rows.write(batch);
    }
    assert_eq!(world.references(ONE), Some(0));
}

#[test]
fn messages_without_uploaded_files_write_no_row() {
    let mut world = World::new();
    world.send("ada", private(), Content::Text { text: format!("stoa:{ONE}") }, None);
    world.send("ada", private(), content(ONE), None);
    world.recall(1);
    assert!(world.rows().is_empty() && !is_used(&world.replica.rows));
}

#[test]
fn only_the_node_that_has_an_upload_completes_it() {
    let mut world = World::new();
    world.create(ONE, Some(10)).unwrap();
    for to in [2, 3] {
        world.files(&FileCommand::Move { file: ONE, from: NodeId(1), to: NodeId(to) }).unwrap();
    }
    assert_eq!(world.store(ONE, 1), Err(ErrorCode::UploadLocked));
    world.store(ONE, 2).unwrap();
    let copied = FileCommand::Copied { file: ONE, to: NodeId(3), lost: vec![NodeId(1)] };
    world.files(&copied).unwrap();
    assert_eq!(world.files(&copied).unwrap().stored().unwrap().nodes, [NodeId(2), NodeId(3)]);
}

#[test]
fn listings_have_the_newest_first() {
    let mut world = World::with_file();
    world.wait(HOUR);
    world.upload(TWO);
    let (rows, ada) = (&world.replica.rows, user("ada"));
    for owner in [None, Some(&ada)] {
        let first = list(rows, owner, None, 1).remove(0);
        let rest = list(rows, owner, Some(Position::of(&first)), 9);
        assert_eq!((first.id, rest.iter().map(|file| file.id).collect()), (TWO, vec![ONE]));
    }
    assert_eq!(list(rows, Some(&user("bob")), None, 9), []);
}

impl World {
    fn may_read(&self, name: &str) -> bool {
        may_read(&self.replica.rows, &user(name), &get(&self.replica.rows, ONE).unwrap())
    }
}

#[test]
fn files_that_were_sent_at_an_earlier_level_keep_their_readers_and_close_to_others() {
    let mut world = World::new();
    world.level = Level(6);
    world.upload(ONE);
    world.upload(TWO);
    world.send("ada", private(), content(ONE), None);
    world.send("ada", private(), content(TWO), None);
    world.set_avatar("ada", &Address::original(TWO).to_string());
    assert!(world.may_read("eve"));

    world.level = Level::MAX;
    world.wait(Duration::ZERO);
    assert_eq!(["ada", "bob", "eve"].map(|name| world.may_read(name)), [true, true, false]);
    let rows = &world.replica.rows;
    assert!(may_read(rows, &user("eve"), &get(rows, TWO).unwrap()), "it is an avatar");
}

#[test]
fn a_file_of_very_many_messages_opens_to_their_readers_until_the_last_is_gone() {
    let mut world = World::with_file();
    for _ in 0..120 {
        world.send("ada", private(), content(ONE), Some(HOUR));
    }
    assert_eq!(["bob", "eve"].map(|name| world.may_read(name)), [true, false]);

    world.wait(HOUR);
    assert_eq!(["ada", "bob"].map(|name| world.may_read(name)), [true, false]);
    assert_eq!(link_generation(&world.replica.rows, ONE), 101, "only once 100 are left");
}

#[test]
fn a_message_that_goes_revises_the_others_with_its_file_unless_they_are_too_many() {
    for (others, expected) in [(100, (1, 101)), (101, (0, 1))] {
        let mut world = World::with_file();
        for _ in 0..=others {
            world.send("ada", private(), content(ONE), None);
        }
        world.recall(1);
        world.wait(Duration::ZERO);

        let rows = &world.replica.rows;
        let messages = (1..=others + 1)
            .filter_map(|seq| crate::ChatRows(rows).message(&private(), Sequence(seq)));
        let revised = messages.filter(|message| message.revision > 0).count();
        assert_eq!((link_generation(rows, ONE), revised), expected);
    }
}
