//! Test fixture and command builders.

use alloc::{boxed::Box, collections::BTreeSet, string::String, vec::Vec};

use proto::{
    im::{
        ClientKey, ConversationId, Credential, GroupId, Reject, Sequence, UserId,
        account::{ContactRules, Profile},
    },
    level::Level,
    store::{Batch, Direction, Memory},
    time::LogTime,
};
use proto_chat as pb;

use crate::{
    apply_at_level, check_invariants,
    model::{
        Actor, Answer, ChatAction, ChatCommand, ChatEvent, ChatReply, CommandOutput, Content,
        GroupKind, Message, MessageOptions, Query, QueryKind, Response,
        command::{
            AccountAction, ConversationAction, GroupAction, MessageAction, NewGroup,
            RelationAction, Send,
        },
        group::GroupInfo,
        query::SyncFrom,
    },
    query, to_wire,
};

pub(super) const START: LogTime = LogTime(1_700_000_000_000);

pub(super) fn user(id: &str) -> UserId {
    id.parse().unwrap()
}

pub(super) fn group(id: &str) -> GroupId {
    id.parse().unwrap()
}

pub(super) fn key(number: u8) -> ClientKey {
    ClientKey([number; 16])
}

pub(super) fn text(text: &str) -> Content {
    Content::Text { text: text.into() }
}

pub(super) fn between(one: &str, other: &str) -> ConversationId {
    ConversationId::between(&user(one), &user(other)).unwrap()
}

pub(super) fn of_group(id: &str) -> ConversationId {
    ConversationId::Group(group(id))
}

pub(super) fn users<const N: usize>(ids: [&str; N]) -> BTreeSet<UserId> {
    ids.iter().map(|id| user(id)).collect()
}

pub(super) fn by(id: &str) -> Actor {
    Actor::User { user: user(id), session: None, epoch: None }
}

pub(super) const BACKEND: Actor = Actor::Backend { user: None };

pub(super) fn create(id: &str) -> ChatCommand {
    let action = AccountAction::Create {
        key: key(0),
        credential: Credential::External,
        profile: Box::new(Profile::default()),
        rules: ContactRules::default(),
    };
    ChatCommand { actor: BACKEND, action: ChatAction::Account { user: user(id), action } }
}

pub(super) fn new_group(kind: GroupKind, members: BTreeSet<UserId>) -> GroupAction {
    GroupAction::Create(Box::new(NewGroup {
        key: key(0),
        kind,
        info: GroupInfo::default(),
        rules: None,
        members,
    }))
}

/// Rows, a clock, and a counter for keys.
#[derive(Clone, Debug)]
pub(super) struct World {
    pub(super) rows: Memory,
    pub(super) at: LogTime,
    pub(super) level: Level,
    pub(super) events: Vec<ChatEvent>,
    keys: u64,
}

impl World {
    pub(super) fn new() -> Self {
        Self { rows: Memory::default(), at: START, level: Level::MAX, events: Vec::new(), keys: 0 }
    }

    /// A world with accounts.
    pub(super) fn of<const N: usize>(ids: [&str; N]) -> Self {
        let mut world = Self::new();
        for id in ids {
            world.run(&create(id)).unwrap();
        }
        world.events.clear();
        world
    }

    /// Applies a command. A refusal must have written nothing.
    pub(super) fn run(&mut self, command: &ChatCommand) -> Result<CommandOutput, Reject> {
        let mut batch = Batch::new();
        let result = apply_at_level(&self.rows, self.at, self.level, command, &mut batch);
        if result.is_err() {
            assert!(batch.is_empty(), "a refusal wrote rows");
        }
        self.rows.write(batch);
        if let Ok(outcome) = &result {
            self.events.extend(outcome.events.iter().cloned());
        }
        assert_eq!(check_invariants(&self.rows), Ok(()), "after {command:?}");
        result
    }

    pub(super) fn act(&mut self, actor: Actor, action: ChatAction) -> Result<ChatReply, Reject> {
        self.run(&ChatCommand { actor, action }).map(|outcome| outcome.reply)
    }

    pub(super) fn later(&mut self, millis: u64) {
        self.at.0 += millis;
    }

    pub(super) fn account(&mut self, id: &str, action: AccountAction) -> Result<ChatReply, Reject> {
        self.act(BACKEND, ChatAction::Account { user: user(id), action })
    }

    pub(super) fn relate(
        &mut self,
        id: &str,
        peer: &str,
        action: RelationAction,
    ) -> Result<ChatReply, Reject> {
        self.act(by(id), ChatAction::Relation { peer: user(peer), action })
    }

    pub(super) fn befriend(&mut self, one: &str, other: &str) {
        let action = RelationAction::Befriend { source: String::new() };
        let actor = Actor::Backend { user: Some(user(one)) };
        self.act(actor, ChatAction::Relation { peer: user(other), action }).unwrap();
    }

    pub(super) fn on_group(
        &mut self,
        id: &str,
        name: &str,
        action: GroupAction,
    ) -> Result<ChatReply, Reject> {
        self.act(by(id), ChatAction::Group { group: group(name), action })
    }

    pub(super) fn send_all(
        &mut self,
        id: &str,
        conversation: &ConversationId,
        content: Content,
        options: MessageOptions,
    ) -> Result<ChatReply, Reject> {
        self.keys += 1;
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&self.keys.to_be_bytes());
        bytes[15] = 1;
        let (conversation, key) = (conversation.clone(), ClientKey(bytes));
        let send = Send { conversation, key, content, options };
        self.act(by(id), ChatAction::Send(Box::new(send)))
    }

    /// Sends words; returns their sequence number.
    pub(super) fn say(
        &mut self,
        id: &str,
        conversation: &ConversationId,
        words: &str,
    ) -> Result<Sequence, Reject> {
        match self.send_all(id, conversation, text(words), MessageOptions::default())? {
            ChatReply::Sent { seq, duplicate: false, .. } => Ok(seq),
            reply => panic!("{reply:?}"),
        }
    }

    pub(super) fn on_message(
        &mut self,
        id: &str,
        conversation: &ConversationId,
        seq: u64,
        action: MessageAction,
    ) -> Result<ChatReply, Reject> {
        let conversation = conversation.clone();
        self.act(by(id), ChatAction::Message { conversation, seq: Sequence(seq), action })
    }

    pub(super) fn on_conversation(
        &mut self,
        id: &str,
        conversation: &ConversationId,
        action: ConversationAction,
    ) -> Result<ChatReply, Reject> {
        self.act(by(id), ChatAction::Conversation { conversation: conversation.clone(), action })
    }

    pub(super) fn read(&mut self, id: &str, conversation: &ConversationId, seq: u64) {
        let action = ConversationAction::Read { seq: Sequence(seq) };
        self.on_conversation(id, conversation, action).unwrap();
    }

    /// Housekeeping until nothing is due.
    pub(super) fn keep_house(&mut self) {
        for _ in 0..1_000 {
            let action = ChatAction::Expire { rows: 20 };
            match self.act(BACKEND, action).unwrap() {
                ChatReply::Expired { rows: 0 } => return,
                ChatReply::Expired { .. } => {}
                reply => panic!("{reply:?}"),
            }
        }
        panic!("housekeeping does not end");
    }

    pub(super) fn ask(&self, viewer: Option<&str>, kind: QueryKind) -> Result<Answer, Reject> {
        query(&self.rows, self.at, &Query { viewer: viewer.map(user), kind })
    }

    /// What a client gets.
    pub(super) fn respond(
        &self,
        viewer: Option<&str>,
        kind: QueryKind,
    ) -> Result<Response, Reject> {
        self.ask(viewer, kind).map(|answer| answer.into_response().unwrap())
    }

    pub(super) fn view(&self, id: &str, conversation: &ConversationId) -> pb::Conversation {
        match self.respond(Some(id), QueryKind::Conversation(user(id), conversation.clone())) {
            Ok(Response::Conversation(view)) => view,
            other => panic!("{other:?}"),
        }
    }

    pub(super) fn unread(&self, id: &str, conversation: &ConversationId) -> u64 {
        self.view(id, conversation).unread
    }

    /// All messages visible to a viewer, ascending, in their stored form.
    pub(super) fn history(&self, id: Option<&str>, conversation: &ConversationId) -> Vec<Message> {
        let (mut all, mut from) = (Vec::new(), Some(Sequence(1)));
        while let Some(start) = from {
            let ask = QueryKind::History {
                conversation: conversation.clone(),
                from: start,
                direction: Direction::Up,
                limit: 3,
            };
            let Ok(Response::Messages(page)) = self.respond(id, ask) else {
                panic!("no history");
            };
            for shown in page.messages {
                let one = QueryKind::Message(conversation.clone(), Sequence(shown.seq));
                let Ok(Answer::Message(message)) = self.ask(id, one) else { panic!("{shown:?}") };
                assert_eq!(to_wire::message(&message), shown);
                all.push(*message);
            }
            from = page.next.map(Sequence);
        }
        all
    }

    pub(super) fn message(&self, conversation: &ConversationId, seq: u64) -> Message {
        match self.ask(None, QueryKind::Message(conversation.clone(), Sequence(seq))) {
            Ok(Answer::Message(message)) => *message,
            other => panic!("{other:?}"),
        }
    }

    pub(super) fn sync(&self, from: SyncFrom) -> pb::Synced {
        match self.respond(None, QueryKind::Sync(Box::new(from))) {
            Ok(Response::Synced(answer)) => answer,
            other => panic!("{other:?}"),
        }
    }
}
