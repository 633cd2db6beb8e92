//! A user's actions, as calls of the core.

use sdk_core::{
    Draft, ThreadId,
    ids::{self, Cmid},
    model::{Content, Message, SendOptions, SendState, SettingsChange},
    pb::{self, client_frame::Body as Request},
};

use super::{ALL, Device};
use crate::{
    Action, Chat, Nth, Violation, agenda::Agenda, environment::Environment, ledger::Promise,
};

/// A timeline grows by this many messages. It is small, so that short histories have pages.
const PAGE: usize = 3;

impl Device {
    /// An action is left out while the application does not run.
    pub(crate) fn act(
        &mut self,
        outside: &mut Environment,
        action: Action,
    ) -> Result<(), Violation> {
        if self.application.is_none() {
            return Ok(());
        }

        match action {
            Action::Open(chat) => self.screen.show_more(chat, None, PAGE),
            Action::OpenThread(chat, _) | Action::BeginThread(chat, _) => {
                if let Some(root) = self.target_of(action)?.and_then(|message| message.seq) {
                    self.screen.show_more(chat, Some(root), ALL);
                }
            }
            Action::ListThreads(chat) => {
                self.screen.thread_lists.entry(chat.to_owned()).or_default();
            }
            Action::Close(chat) => self.screen.close(chat),
            _ => {
                self.call_core(outside, action)?;
                return self.drive(outside);
            }
        }

        self.redraw(outside)
    }

    fn call_core(&mut self, outside: &mut Environment, action: Action) -> Result<(), Violation> {
        let target = self.target_of(action)?;
        let request = self.request_for(outside, action, target.as_ref())?;
        let seq = target.as_ref().and_then(|message| message.seq);
        let cmid = target.and_then(|message| ids::parse_cmid(&message.id).ok());

        let now = outside.agenda.now();
        let Some(application) = &mut self.application else { return Ok(()) };
        let core = &mut application.core;
        if let Some(request) = request {
            core.request(now, request)?;
        }

        if let Some((chat, options)) = send_of(action, seq) {
            let cmid = new_cmid(&mut outside.agenda);
            let word = outside.ledger.new_word();
            let draft = match action {
                Action::SendFile(_) => Draft::File { name: word.clone(), bytes: 1 },
                _ => Draft::Content(Content::Text { text: word.clone() }),
            };
            core.send(now, cmid, chat, draft, options)?;
            application.promise = Some(Promise::Send { chat, cmid, word });
        }

        match (action, seq, cmid) {
            (Action::Resend(_), _, Some(cmid)) => core.resend(now, cmid)?,
            (Action::Discard(_), _, Some(cmid)) => {
                // It is refused while the message is in flight.
                application.promise = core.discard(cmid).ok().map(|()| Promise::Discard(cmid));
            }
            (Action::Read(chat, _), Some(seq), _) => {
                core.mark_read(chat, Some(seq));
                application.promise = Some(Promise::Read { chat, seq });
            }
            (Action::ReadThread(chat, _), Some(root), _) => {
                let thread = ThreadId { conversation: chat.to_owned(), root };
                core.mark_thread_read(thread, None, self.store.thread(chat, root)?);
            }
            (Action::WriteDraft(chat), ..) => {
                let draft = Some(format!("draft {}", outside.agenda.unique()));
                core.change_settings(chat, SettingsChange { draft, ..SettingsChange::default() })?;
            }
            _ => {}
        }
        Ok(())
    }

    /// The message that an action is about.
    fn target_of(&self, action: Action) -> Result<Option<Message>, Violation> {
        match action {
            Action::Reply(chat, nth)
            | Action::Hide(chat, nth)
            | Action::React(chat, nth)
            | Action::Read(chat, nth) => self.find(chat, nth, |message| message.seq.is_some()),
            Action::Edit(chat, nth) | Action::Recall(chat, nth) => {
                self.find(chat, nth, |message| message.seq.is_some() && message.sender == self.user)
            }
            Action::BeginThread(chat, nth) => self.find(chat, nth, |message| {
                message.seq.is_some() && message.options.thread.is_none()
            }),
            Action::OpenThread(chat, nth) | Action::ReadThread(chat, nth) => {
                self.find(chat, nth, |message| message.thread.is_some())
            }
            Action::Resend(chat) => {
                self.find(chat, 0, |message| matches!(message.state, SendState::Failed { .. }))
            }
            Action::Discard(chat) => self.find(chat, 0, |message| message.seq.is_none()),
            _ => Ok(None),
        }
    }

    /// The request of an action that goes to the server as it is.
    fn request_for(
        &self,
        outside: &mut Environment,
        action: Action,
        target: Option<&Message>,
    ) -> Result<Option<Request>, Violation> {
        let group = |chat: Chat| ids::group_of(chat).map(String::from);
        let hide = |chat: Chat, clear| {
            let conversation = chat.to_owned();
            Request::ConversationHide(pb::ConversationHide {
                conversation,
                clear,
                keep_listed: clear,
            })
        };

        Ok(match action {
            Action::Schedule(chat, delay_ms) => {
                let send = Some(text_send(&mut outside.agenda, chat, outside.ledger.new_word()));
                let at = outside.agenda.now().unix_ms + delay_ms;
                Some(Request::Schedule(pb::Schedule { send, at }))
            }
            Action::Clear(chat) => Some(hide(chat, true)),
            Action::Unlist(chat) => Some(hide(chat, false)),
            Action::Leave(chat) => {
                group(chat).map(|group| Request::GroupLeave(pb::GroupLeave { group }))
            }
            Action::Invite(chat, user) => group(chat).map(|group| {
                Request::GroupInvite(pb::GroupInvite { group, users: vec![user.to_owned()] })
            }),
            Action::Block(user) => {
                let unblock = self.store.contacts()?.blocked.iter().any(|blocked| blocked == user);
                Some(Request::Block(pb::Block { user: user.to_owned(), unblock }))
            }
            Action::Rename => {
                let name = Some(format!("Name {}", outside.agenda.unique()));
                Some(Request::ProfileSet(pb::ProfileSet { name, ..pb::ProfileSet::default() }))
            }
            _ => target.and_then(|message| change_of(outside, action, message)),
        })
    }

    /// Looks among the messages of the conversation and of its open threads.
    fn find(
        &self,
        chat: Chat,
        nth: Nth,
        fits: impl Fn(&Message) -> bool,
    ) -> Result<Option<Message>, Violation> {
        let views =
            self.screen.timelines.iter().filter(|((id, root), _)| id == chat && root.is_some());
        let mut messages = self.store.timeline(chat, None, 10)?.messages;
        messages.extend(views.flat_map(|(_, view)| view.shown.messages.clone()));
        Ok(messages.into_iter().rev().filter(fits).nth(nth))
    }
}

pub(super) fn new_cmid(agenda: &mut Agenda) -> Cmid {
    u128::from(agenda.unique()).to_be_bytes()
}

pub(crate) fn text_send(agenda: &mut Agenda, chat: Chat, word: String) -> pb::Send {
    pb::Send {
        to: Some(pb::send::To::Conversation(chat.to_owned())),
        cmid: new_cmid(agenda).to_vec().into(),
        content: Some(text(word)),
        options: None,
    }
}

const fn text(text: String) -> pb::Content {
    pb::Content { kind: Some(pb::content::Kind::Text(pb::Text { text })) }
}

/// Where and how an action sends a message through the outbox, if it does.
fn send_of(action: Action, target: Option<u64>) -> Option<(Chat, SendOptions)> {
    let plain = SendOptions::default();
    match action {
        Action::Send(chat) | Action::SendFile(chat) => Some((chat, plain)),
        Action::SendExpiring(chat, ttl) => Some((chat, SendOptions { ttl_ms: Some(ttl), ..plain })),
        Action::Mention(chat, user) => {
            Some((chat, SendOptions { mentions: vec![user.to_owned()], ..plain }))
        }
        Action::Reply(chat, _) => Some((chat, SendOptions { thread: Some(target?), ..plain })),
        _ => None,
    }
}

fn change_of(outside: &mut Environment, action: Action, message: &Message) -> Option<Request> {
    let conversation = message.conversation.clone();
    let seq = message.seq?;
    Some(match action {
        Action::Edit(..) => {
            let content = Some(text(outside.ledger.new_word()));
            Request::Edit(pb::Edit { conversation, seq, content })
        }
        Action::Recall(..) => {
            Request::Withdraw(pb::Withdraw { conversation, seq, how: pb::GoneHow::Recalled.into() })
        }
        Action::Hide(..) => {
            Request::HideMessages(pb::HideMessages { conversation, seqs: vec![seq] })
        }
        Action::React(..) => {
            let remove = message.reactions.iter().any(|reaction| reaction.own);
            Request::React(pb::React { conversation, seq, reaction: "+".to_owned(), remove })
        }
        _ => return None,
    })
}
