//! The replicated log, and the state after its last entry, which is the truth of a run.

use std::collections::BTreeMap;

use cluster_http::Error;
use im_core::requests::{self, ChatRequest, FrameGuard, RequestActor, output};
use proto::{
    im::{
        ClientKey, Credential, UserId,
        account::{ContactRules, Settings},
    },
    level::Level,
    store::{Batch, Memory},
    time::LogTime,
};
use sdk_core::{
    Now,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};
use state_chat::{
    TraceScope, TraceSearch,
    model::{
        Actor, Answer, ChatAction, ChatCommand, ChatEvent, Entity, Query, QueryKind,
        command::AccountAction,
    },
    to_wire,
};

use crate::Violation;

/// So many traces are removed by one entry. It is small, so that an erasure takes several.
const TRACES_PER_ENTRY: usize = 4;

/// What a command changed.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) batch: Batch,
    pub(super) events: Vec<ChatEvent>,
}

/// All commands so far.
#[derive(Debug, Default)]
pub(crate) struct Log {
    pub(super) entries: Vec<Entry>,
    rows: Memory,
    /// By the key of each request that has arrived, how often it caused an event.
    pub(crate) effects: BTreeMap<[u8; 16], u32>,
}

impl Log {
    /// Three accounts, a group whose new members see no history, and one whose members see all.
    pub(super) fn with_accounts(now: Now) -> Result<Self, Violation> {
        let mut log = Self::default();
        for user in ["ada", "bob", "cy"] {
            let action = AccountAction::Create {
                key: ClientKey([0; 16]),
                credential: Credential::External,
                profile: Box::default(),
                rules: ContactRules::default(),
            };
            log.append_as_backend(now, ChatAction::Account { user: user.parse()?, action })?;
        }

        for (id, kind) in [("team", pb::GroupKind::Private), ("open", pb::GroupKind::Community)] {
            let create = pb::GroupCreate {
                id: id.to_owned(),
                name: id.to_uppercase(),
                kind: kind.into(),
                members: vec!["ada".to_owned(), "bob".to_owned()],
                ..pb::GroupCreate::default()
            };
            log.execute(now, &"cy".parse()?, Request::GroupCreate(create))?;
        }
        Ok(log)
    }

    /// Answers a user's query from the newest state.
    pub(crate) fn query(&self, now: Now, user: &str, body: Request) -> Result<Response, Violation> {
        let user = user.parse()?;
        Ok(query(&self.rows, now, &user, parse(&user, body)?)
            .unwrap_or_else(|error| refusal(&error)))
    }

    /// Every message that was ever stored, as it was sent, with its conversation.
    pub(crate) fn messages(&self) -> impl Iterator<Item = (String, pb::Message)> {
        self.entries.iter().flat_map(|entry| &entry.events).filter_map(|event| match event {
            ChatEvent::Message { conversation, message } => {
                Some((conversation.to_string(), to_wire::message(message)))
            }
            _ => None,
        })
    }

    /// Whether either of two users has ever blocked the other. A client keeps the read marks that
    /// it knew before a block, and hears of none that moved while it lasted.
    pub(crate) fn had_block(&self, one: &str, other: &str) -> bool {
        self.entries.iter().flat_map(|entry| &entry.events).any(|event| {
            let ChatEvent::Changed { user, entity: Entity::Block(peer), .. } = event else {
                return false;
            };
            let pair = [user.as_str(), peer.as_str()];
            pair == [one, other] || pair == [other, one]
        })
    }

    /// Appends a user's command, and returns its response.
    pub(super) fn execute(
        &mut self,
        now: Now,
        user: &UserId,
        body: Request,
    ) -> Result<Response, Error> {
        self.execute_guarded(now, user, body, FrameGuard::default())
    }

    /// [`Self::execute`] with the key and the `as_of` of its frame.
    pub(super) fn execute_guarded(
        &mut self,
        now: Now,
        user: &UserId,
        body: Request,
        guard: FrameGuard,
    ) -> Result<Response, Error> {
        // The server keeps no key of a read mark, which only moves forward.
        let counted_key = guard.key.filter(|_| !matches!(body, Request::Read(_)));
        let ChatRequest { action, subject, .. } = parse(user, body)?.guarded(guard);
        let actor = Actor::User { user: user.clone(), session: None, epoch: None };
        let reply =
            self.append(now, &ChatCommand { actor, action: action.ok_or(Error::Internal)? });

        if let Some(key) = counted_key {
            let has_events = self.entries.last().is_some_and(|entry| !entry.events.is_empty());
            *self.effects.entry(key.0).or_default() += u32::from(reply.is_ok() && has_events);
        }
        Ok(output::reply(reply?, &subject))
    }

    /// Removes all that a user has left so far.
    pub(super) fn erase(&mut self, now: Now, user: &UserId) {
        let at = LogTime(now.unix_ms);
        let authors = BTreeMap::from([(user.clone(), at)]);
        let search = TraceSearch { group: None, authors: &authors, scope: TraceScope::All };

        let mut next = Some(Vec::new());
        while let Some(from) = next {
            let page = state_chat::find_traces(&self.rows, search, &from, TRACES_PER_ENTRY);
            let traces: Vec<_> = page.traces.into_iter().map(|trace| (trace, at)).collect();

            let mut batch = Batch::new();
            let events = state_chat::remove_traces(&self.rows, at, Level::MAX, &traces, &mut batch);
            self.rows.write(batch.clone());
            self.entries.push(Entry { batch, events });
            next = page.next;
        }
    }

    /// When housekeeping has work, in Unix milliseconds.
    pub(super) fn next_due(&self, now: Now) -> Option<u64> {
        let query = Query { viewer: None, kind: QueryKind::NextDue };
        match state_chat::query(&self.rows, LogTime(now.unix_ms), &query) {
            Ok(Answer::NextDue(due)) => due.map(|due| due.0),
            _ => None,
        }
    }

    pub(super) fn keep_house(&mut self, now: Now) -> Result<(), Error> {
        while self.next_due(now).is_some_and(|due| due <= now.unix_ms) {
            self.append_as_backend(now, ChatAction::Expire { rows: u32::MAX })?;
        }
        Ok(())
    }

    pub(super) fn configure(&mut self, now: Now, settings: Settings) -> Result<(), Error> {
        self.append_as_backend(now, ChatAction::Configure(settings))?;
        self.keep_house(now)
    }

    fn append_as_backend(&mut self, now: Now, action: ChatAction) -> Result<(), Error> {
        self.append(now, &ChatCommand { actor: Actor::Backend { user: None }, action }).map(drop)
    }

    fn append(
        &mut self,
        now: Now,
        command: &ChatCommand,
    ) -> Result<state_chat::model::ChatReply, Error> {
        let mut batch = Batch::new();
        let output = state_chat::apply(&self.rows, LogTime(now.unix_ms), command, &mut batch)?;
        self.rows.write(batch.clone());
        self.entries.push(Entry { batch, events: output.events });
        Ok(output.reply)
    }
}

pub(super) fn parse(user: &UserId, body: Request) -> Result<ChatRequest, Error> {
    let actor = RequestActor { user, key: ClientKey([0; 16]), application: None };
    requests::read(body, &actor)?.ok_or(Error::Unsupported("this request"))
}

pub(super) fn query(
    rows: &Memory,
    now: Now,
    user: &UserId,
    request: ChatRequest,
) -> Result<Response, Error> {
    let query = Query { viewer: Some(user.clone()), kind: request.ask.ok_or(Error::Internal)? };
    let answer = state_chat::query(rows, LogTime(now.unix_ms), &query)?;
    answer.into_response().ok_or(Error::Internal)
}

pub(super) fn refusal(error: &Error) -> Response {
    Response::Error(output::error(error))
}
