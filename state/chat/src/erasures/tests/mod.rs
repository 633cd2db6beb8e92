//! Tests of erasures, removals and purges. A person's words have [`MARK`] in them.

mod spammers;

use alloc::{boxed::Box, collections::BTreeSet, format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    im,
    im::{ClientKey, ConversationId, Credential, GroupId, Profile, Reject, Role, Sequence, UserId},
    level::Level,
    room,
    room::{LeaveReason, Participant, RoomSettings, command::ParticipantAction},
    store::Batch,
};
use state_machine::{
    Machine, encode, outbox,
    outbox::{Outbox, ReceiverId},
    testing::Replica,
};

use super::*;
use crate::{
    ChatRows,
    audience::{Person, Words},
    callbacks,
    callbacks::{Callbacks, Kind, Terms},
    domain::Chat,
    envelopes::{self, EnvelopeId, Envelopes},
    gifts::{self, Gift, Gifts},
    model,
    model::{
        Actor, Body, ChatAction, Content, GroupKind, MessageOptions,
        command::{AccountAction, GroupAction, GroupChange, MessageAction, NewGroup, Send},
        message::RemovalReason,
    },
    test_domains::DOMAINS,
};

const MARK: &str = "qwjzvxk";
const BACKEND: Actor = Actor::Backend { user: None };

fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

fn by(name: &str) -> Actor {
    Actor::User { user: user(name), session: None, epoch: None }
}

fn group(id: &str) -> GroupId {
    id.parse().unwrap()
}

fn conversation(id: &str) -> ConversationId {
    id.parse().unwrap()
}

fn text(words: &str) -> Content {
    Content::Text { text: words.into() }
}

/// Ada owns the public group `club`, in which Bob is an administrator and Zoe a member.
struct World {
    replica: Replica,
    sent: u128,
}

impl World {
    fn new() -> Self {
        let mut world = Self { replica: Replica::new(DOMAINS), sent: 0 };
        let kinds = Kind::ALL.iter().copied().collect();
        let keep_for = Duration::from_hours(24);
        let terms =
            Terms { name: "all".into(), url_digest: 1, kinds, keep_for, events_max: 10_000 };
        world.replica.apply::<Callbacks>(&callbacks::CallbackCommand::Subscribe(terms)).unwrap();

        for (id, name) in [("ada", "Ada"), ("bob", "Bob"), ("zoe", MARK)] {
            world.create_account(id, name).unwrap();
        }
        world.create_group("club", &["bob", "zoe"]);
        let promotion = GroupAction::SetRole { user: user("bob"), role: Role::Admin };
        world.in_group("ada", "club", promotion);
        world
    }

    fn chat(&mut self, actor: Actor, action: ChatAction) -> Result<model::ChatReply, Reject> {
        self.replica.at = self.replica.at + Duration::from_millis(1);
        self.replica.apply::<Chat>(&model::ChatCommand { actor, action })
    }

    fn create_account(&mut self, id: &str, name: &str) -> Result<model::ChatReply, Reject> {
        let action = AccountAction::Create {
            key: ClientKey::default(),
            credential: Credential::External,
            profile: Box::new(Profile { name: name.into(), ..Profile::default() }),
            rules: Default::default(),
        };
        self.chat(BACKEND, ChatAction::Account { user: user(id), action })
    }

    fn create_group(&mut self, id: &str, members: &[&str]) {
        let new = NewGroup {
            key: ClientKey::default(),
            kind: GroupKind::Public,
            info: Default::default(),
            rules: None,
            members: members.iter().copied().map(user).collect(),
        };
        self.in_group("ada", id, GroupAction::Create(Box::new(new)));
    }

    fn in_group(&mut self, name: &str, id: &str, action: GroupAction) {
        self.chat(by(name), ChatAction::Group { group: group(id), action }).unwrap();
    }

    /// The words are in the content and in the application's data.
    fn say(&mut self, name: &str, to: &str, words: &str) -> Sequence {
        self.sent += 1;
        let send = Send {
            conversation: conversation(to),
            key: ClientKey(self.sent.to_be_bytes()),
            content: text(words),
            options: MessageOptions { data: words.into(), ..MessageOptions::default() },
        };
        match self.chat(by(name), ChatAction::Send(Box::new(send))) {
            Ok(model::ChatReply::Sent { seq, .. }) => seq,
            other => panic!("{other:?}"),
        }
    }

    fn change(&mut self, name: &str, to: &str, seq: Sequence, action: MessageAction) {
        self.chat(by(name), ChatAction::Message { conversation: conversation(to), seq, action })
            .unwrap();
    }

    fn message(&self, to: &str, seq: Sequence) -> model::Message {
        ChatRows(&self.replica.rows).message(&conversation(to), seq).unwrap()
    }

    fn is_gone(&self, to: &str, seq: Sequence) -> bool {
        matches!(self.message(to, seq).body, Body::Gone { .. })
    }

    fn erase(&mut self, actor: Actor, name: &str) -> Result<Output, NodeError> {
        self.replica.apply::<Erasures>(&ErasureCommand::Erase { actor, user: user(name) })
    }

    fn remove(&mut self, actor: Actor, name: &str, id: Option<&str>) -> Result<(), ErrorCode> {
        let command =
            ErasureCommand::RemoveMessages { actor, user: user(name), group: id.map(group) };
        self.replica.apply::<Erasures>(&command).map(drop).map_err(|error| error.code)
    }

    /// Applies every command twice, as after a lost answer.
    fn complete(&mut self, mut round: Round) {
        loop {
            let Some(command) = round.step(&self.replica.rows, Level::MAX) else { continue };
            self.replica.apply::<Erasures>(&command).unwrap();
            let output = self.replica.apply::<Erasures>(&command).unwrap();
            let Some(next) = round.on_applied(&command, output) else { return };
            round = next;
        }
    }

    fn run_job(&mut self, id: Option<&str>) {
        while let Some(round) = Round::begin(&self.replica.rows, id.map(group).as_ref()) {
            self.complete(round);
        }
        crate::check_invariants(&self.replica.rows).unwrap();
    }

    fn join_call(&mut self, room: &str) {
        let participant = Participant::new(format!("PA_{room}").into(), "zoe".into());
        let action = room::command::RoomAction::Join {
            room_sid: format!("RM_{room}").into(),
            create: Some(RoomSettings::default()),
            participant: Box::new(Participant { name: MARK.into(), ..participant }),
        };
        self.replica.room(room, action).unwrap();
    }

    fn leave_call(&mut self, room: &str) {
        let action = ParticipantAction::Leave { reason: LeaveReason::ClientInitiated };
        let action =
            room::command::RoomAction::Participant { identity: "zoe".into(), sid: None, action };
        self.replica.room(room, action).unwrap();
    }

    /// The first bytes of the keys of the rows that have a word.
    fn tables_with(&self, word: &str) -> BTreeSet<String> {
        let has_word = |bytes: &[u8]| bytes.windows(word.len()).any(|part| part == word.as_bytes());
        let rows = self.replica.rows.iter().filter(|(key, row)| has_word(key) || has_word(row));
        rows.map(|(key, _)| format!("{}", key[..3].escape_ascii())).collect()
    }

    fn state_of(&self, name: &str) -> &'static str {
        of_user(&self.replica.rows, &user(name)).unwrap().state_name()
    }

    fn has_jobs(&self) -> bool {
        self.replica.machine.state().jobs.all().any(|job| job.id.kind == "remove_messages")
    }
}

/// Zoe leaves her words wherever chat and calls keep any.
fn world_with_traces() -> World {
    let mut world = World::new();
    let register = outbox::OutboxCommand::Register { receivers: vec![ReceiverId(1)], seed: 1 };
    world.replica.apply::<Outbox>(&register).unwrap();

    let edited = world.say("zoe", "c:ada:zoe", MARK);
    world.change("zoe", "c:ada:zoe", edited, MessageAction::Edit { content: text("later").into() });
    world.change("ada", "c:ada:zoe", edited, MessageAction::Pin { on: true });
    let of_ada = world.say("ada", "g:club", "kept");
    for (name, reaction) in [("zoe", MARK), ("zoe", "+1"), ("bob", "+1")] {
        let action = MessageAction::React { reaction: reaction.into(), on: true };
        world.change(name, "g:club", of_ada, action);
    }

    // Below the level, a recalled message kept its data.
    let seq = world.say("zoe", "g:club", MARK);
    let action = MessageAction::Withdraw { how: RemovalReason::Recalled };
    let action = ChatAction::Message { conversation: conversation("g:club"), seq, action };
    world
        .replica
        .apply_at::<Chat>(Level::STORE, &model::ChatCommand { actor: by("zoe"), action })
        .unwrap();

    world.in_group("ada", "club", GroupAction::SetRole { user: user("zoe"), role: Role::Admin });
    let notice = GroupChange { notice: Some(MARK.into()), ..GroupChange::default() };
    world.in_group("zoe", "club", GroupAction::Update(notice.into()));
    world.in_group("zoe", "club", GroupAction::Leave);
    world.in_group("zoe", "club", GroupAction::Join { message: MARK.into() });

    world.create_group("past", &["zoe"]);
    world.say("zoe", "g:past", MARK);
    world.in_group("ada", "past", GroupAction::Dismiss);

    // More than one command erases.
    for call in 0..=ROWS_MAX {
        world.join_call(&format!("call{call}"));
        world.leave_call(&format!("call{call}"));
    }
    world
}

#[test]
fn no_row_has_the_words_of_an_erased_person_and_others_keep_theirs() {
    let mut world = world_with_traces();
    world.erase(by("zoe"), "zoe").unwrap();
    assert_eq!(world.state_of("zoe"), "erasing");
    assert!(world.tables_with(MARK).len() >= 8, "{:?}", world.tables_with(MARK));

    world.run_job(None);
    assert_eq!(world.tables_with(MARK), BTreeSet::new());
    assert_eq!(world.state_of("zoe"), "erased");
    assert!(!world.has_jobs());

    let club = ChatRows(&world.replica.rows)
        .stored_messages(&conversation("g:club"), &(Sequence(1)..=Sequence(100)));
    let kept = club.iter().find(|message| message.body == Body::Content(text("kept"))).unwrap();
    assert_eq!(kept.reactions, [("+1".into(), 1)].into());
    assert!(!world.tables_with("Ada").is_empty());
}

/// Zoe gives a gift and an envelope in a call, where her id is her identity.
fn give(world: &mut World, id: &str) {
    let room: im::LiveChatId = "show".try_into().unwrap();
    let sender = Person::Guest("zoe".into());
    let words = Words { name: MARK.into(), text: MARK.into() };
    let terms = envelopes::Terms {
        sender: Some(sender.clone()),
        amount: 5,
        shares: 1,
        is_equal: false,
        admits_guests: false,
        lasts: Duration::from_hours(1),
    };
    let envelope = EnvelopeId { room: room.clone(), name: id.into() };
    let create = envelopes::EnvelopeCommand::Create(envelope, Box::new(terms), words.clone());
    world.replica.apply::<Envelopes>(&create).unwrap();

    let gift = Gift { id: id.into(), sender, kind: "rose".into(), price: 5, count: 1, words };
    world.replica.apply::<Gifts>(&gifts::GiftCommand::Add(room, vec![gift])).unwrap();
}

#[test]
fn gifts_and_envelopes_lose_their_words_and_late_ones_bring_none_back() {
    let mut world = World::new();
    give(&mut world, "early");
    world.erase(BACKEND, "zoe").unwrap();
    world.run_job(None);
    assert_eq!(world.tables_with(MARK), BTreeSet::new());

    give(&mut world, "late");
    assert_eq!(world.tables_with(MARK), BTreeSet::new());
}

#[test]
fn the_first_announcement_of_a_channel_goes_with_its_maker_and_not_with_the_owner() {
    let mut world = World::new();
    let town = NewGroup {
        key: ClientKey::default(),
        kind: GroupKind::Community,
        info: Default::default(),
        rules: None,
        members: [user("bob"), user("zoe")].into(),
    };
    world.in_group("ada", "town", GroupAction::Create(Box::new(town)));

    for (name, words) in [("bob", "of Bob"), ("zoe", MARK)] {
        world.in_group("ada", "town", GroupAction::SetRole { user: user(name), role: Role::Admin });
        let mut channel = model::command::NewChannel {
            key: ClientKey::default(),
            community: group("town"),
            info: Default::default(),
            is_private: false,
            members: BTreeSet::new(),
        };
        channel.info.notice.text = words.into();
        world.in_group(name, name, GroupAction::CreateChannel(Box::new(channel)));
    }

    world.erase(BACKEND, "zoe").unwrap();
    world.run_job(None);
    assert_eq!(world.tables_with(MARK), BTreeSet::new());

    world.erase(BACKEND, "ada").unwrap();
    world.run_job(None);
    assert!(!world.tables_with("of Bob").is_empty());
}

#[test]
fn only_the_person_and_the_back_end_erase_and_a_repetition_changes_nothing() {
    let mut world = World::new();
    let refusal = |refused: Result<Output, NodeError>| refused.unwrap_err().code;
    assert_eq!(refusal(world.erase(by("ada"), "zoe")), ErrorCode::ChatNotPermitted);
    assert_eq!(refusal(world.erase(BACKEND, "nobody")), ErrorCode::AccountNotFound);

    world.say("zoe", "g:club", MARK);
    world
        .chat(by("zoe"), ChatAction::Account { user: user("zoe"), action: AccountAction::Delete })
        .unwrap();
    assert!(world.erase(by("ada"), "zoe").is_err() && world.erase(by("zoe"), "zoe").is_err());
    assert!(!world.has_jobs());

    world.erase(BACKEND, "zoe").unwrap();
    world.run_job(None);
    assert_eq!(world.tables_with(MARK), BTreeSet::new());

    let before = world.replica.rows.clone();
    world.erase(BACKEND, "zoe").unwrap();
    assert_eq!(world.replica.rows, before);
    assert!(matches!(world.create_account("zoe", "Zoe"), Err(Reject::AccountExists { .. })));
}

#[test]
fn a_session_that_outlasts_the_erasure_goes_at_its_end() {
    let mut world = World::new();
    world.join_call("hall");
    world.erase(BACKEND, "zoe").unwrap();
    world.run_job(None);

    world.leave_call("hall");
    assert_eq!(world.tables_with(MARK), BTreeSet::new());
}

#[test]
fn clients_get_one_event_for_many_messages_and_a_command_names_no_others() {
    let mut world = World::new();
    let of_ada = world.say("ada", "g:club", "kept");
    for _ in 0..600 {
        world.say("zoe", "g:club", MARK);
    }
    world.erase(BACKEND, "zoe").unwrap();

    let mut round = Round::begin(&world.replica.rows, None).unwrap();
    let command =
        encode::<Erasures>(&round.step(&world.replica.rows, Level::MAX).unwrap()).unwrap();
    let Replica { machine, rows, at } = &mut world.replica;
    let applied = machine.apply(rows, *at, Level::MAX, &command, &mut Batch::new()).unwrap();
    let events =
        applied.events.iter().find_map(|them| them.events.downcast_ref::<Vec<model::ChatEvent>>());
    let [model::ChatEvent::MessagesChanged { messages, .. }] = events.unwrap().as_slice() else {
        panic!("{events:?}");
    };
    assert_eq!(messages.len(), 100);

    let kind = crate::TraceKind::Message(of_ada);
    let trace =
        |name| crate::Trace { user: user(name), conversation: conversation("g:club"), kind };
    let wrong =
        ErasureCommand::RemoveTraces { group: None, traces: vec![trace("zoe"), trace("ada")] };
    world.replica.apply::<Erasures>(&wrong).unwrap();
    world.run_job(None);
    assert!(!world.is_gone("g:club", of_ada));
    assert_eq!(world.tables_with(MARK), BTreeSet::new());
}

#[test]
fn a_removal_takes_what_was_written_in_its_group_up_to_its_last_request() {
    let mut world = World::new();
    let private = world.say("zoe", "c:ada:zoe", "spam");
    let first = world.say("zoe", "g:club", "spam");
    world.remove(by("bob"), "zoe", Some("club")).unwrap();
    let begun = Round::begin(&world.replica.rows, Some(&group("club"))).unwrap();

    let second = world.say("zoe", "g:club", "spam");
    world.remove(by("bob"), "zoe", Some("club")).unwrap();
    let later = world.say("zoe", "g:club", "sorry");
    world.complete(begun);
    assert!(world.has_jobs());

    world.run_job(Some("club"));
    assert_eq!([first, second, later].map(|seq| world.is_gone("g:club", seq)), [true, true, false]);
    assert!(!world.is_gone("c:ada:zoe", private) && !world.has_jobs());

    world.remove(BACKEND, "zoe", None).unwrap();
    world.run_job(None);
    assert!(world.is_gone("c:ada:zoe", private) && world.is_gone("g:club", later));
    assert_eq!(of_user(&world.replica.rows, &user("zoe")), None);
    world.say("zoe", "g:club", "still here");
}

#[test]
fn only_who_stands_above_a_user_removes_their_messages() {
    let mut world = World::new();
    let as_zoe = Actor::Backend { user: Some(user("zoe")) };
    let not_permitted = Err(ErrorCode::ChatNotPermitted);

    assert_eq!(world.remove(by("zoe"), "zoe", Some("club")), not_permitted);
    assert_eq!(world.remove(as_zoe, "bob", Some("club")), not_permitted);
    assert_eq!(world.remove(by("bob"), "ada", Some("club")), not_permitted);
    assert_eq!(world.remove(by("ada"), "zoe", None), not_permitted);
    assert_eq!(world.remove(BACKEND, "zoe", Some("none")), Err(ErrorCode::GroupNotFound));
    assert_eq!(world.remove(BACKEND, "nobody", None), Err(ErrorCode::AccountNotFound));
    assert!(!world.has_jobs());

    world.in_group("zoe", "club", GroupAction::Leave);
    assert_eq!(world.remove(by("bob"), "zoe", Some("club")), Ok(()));
    assert_eq!(world.remove(by("ada"), "bob", Some("club")), Ok(()));
}

#[test]
fn a_person_is_purged_when_every_member_has_compacted_since() {
    let mut world = World::new();
    for name in ["zoe", "bob"] {
        world.erase(BACKEND, name).unwrap();
        world.run_job(None);
    }
    let members = |ids: &[u16]| ids.iter().copied().map(NodeId).collect::<BTreeSet<_>>();
    let settle = |world: &mut World, ids: &[u16]| {
        world.replica.apply::<Erasures>(&ErasureCommand::Settle { members: members(ids) }).unwrap();
        assert!(!can_settle(&world.replica.rows, &members(ids)));
        [world.state_of("zoe"), world.state_of("bob")]
    };

    for (node, up_to) in [(1, 2), (2, 1), (1, 1)] {
        world
            .replica
            .apply::<Erasures>(&ErasureCommand::Purged { node: NodeId(node), up_to })
            .unwrap();
    }
    let rows = &world.replica.rows;
    let of_bob = of_user(rows, &user("bob")).unwrap();
    assert_eq!(nodes_awaited(rows, &of_bob, &members(&[1, 2, 3])), [NodeId(2), NodeId(3)]);
    assert_eq!([1, 2].map(|node| purge_owed_since(rows, NodeId(node)).is_some()), [false, true]);

    assert_eq!(settle(&mut world, &[1, 2, 3]), ["erased", "erased"]);
    assert_eq!(settle(&mut world, &[1, 2]), ["purged", "erased"]);
    assert_eq!(settle(&mut world, &[1]), ["purged", "purged"]);
    assert!(!is_purge_pending(&world.replica.rows));
}

#[test]
fn a_restore_erases_again_and_keeps_an_id_that_the_backup_does_not_know() {
    let mut world = world_with_traces();
    let people = [user("yan"), user("zoe")];
    let batch =
        erase_again(DOMAINS, &world.replica.rows, world.replica.at, &people, Default::default())
            .unwrap();
    world.replica.rows.write(batch);
    world.replica.machine = Machine::restore(DOMAINS, &world.replica.rows).unwrap();

    assert_eq!(world.tables_with(MARK), BTreeSet::new());
    assert_eq!([world.state_of("yan"), world.state_of("zoe")], ["erased", "erased"]);
    assert!(matches!(world.create_account("yan", "Yan"), Err(Reject::AccountExists { .. })));
    assert!(!world.has_jobs());
    crate::check_invariants(&world.replica.rows).unwrap();
}
