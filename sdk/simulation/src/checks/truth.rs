//! What the server's newest state shows to a user.

use sdk_core::{
    model::Message,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use crate::{Rule, Violation, environment::Environment};

/// The most rows of a page. Only histories are longer.
const PAGE: u32 = 100;

pub(super) fn ask(
    outside: &Environment,
    user: &str,
    query: Request,
) -> Result<Response, Violation> {
    outside.server.log.query(outside.agenda.now(), user, query)
}

pub(super) fn unexpected(response: &Response) -> Violation {
    Rule::NoError.broken(format!("the server answers {response:?}"))
}

/// `None` if the user is not in it.
pub(super) fn conversation(
    outside: &Environment,
    user: &str,
    id: &str,
) -> Result<Option<pb::Conversation>, Violation> {
    let query = Request::ConversationGet(pb::ConversationGet { conversation: id.to_owned() });
    match ask(outside, user, query)? {
        Response::Conversation(conversation) => Ok(Some(conversation)),
        _ => Ok(None),
    }
}

pub(super) fn conversations(
    outside: &Environment,
    user: &str,
) -> Result<Vec<pb::Conversation>, Violation> {
    let query = pb::ConversationList { after: String::new(), limit: PAGE };
    match ask(outside, user, Request::ConversationList(query))? {
        Response::Conversations(page) => Ok(page.conversations),
        other => Err(unexpected(&other)),
    }
}

/// Empty if the user is not in the conversation.
pub(crate) fn threads(
    outside: &Environment,
    user: &str,
    id: &str,
) -> Result<Vec<pb::Thread>, Violation> {
    let query = pb::ThreadList { conversation: id.to_owned(), after: String::new(), limit: PAGE };
    match ask(outside, user, Request::ThreadList(query))? {
        Response::Threads(page) => Ok(page.threads),
        _ => Ok(Vec::new()),
    }
}

/// All messages that the user can see in a conversation, with the replies.
pub(super) fn history(
    outside: &Environment,
    user: &str,
    id: &str,
) -> Result<Vec<Message>, Violation> {
    let messages = stored_messages(outside, user, id)?.into_iter();
    Ok(messages.filter_map(|message| Message::from_history(user, id, message)).collect())
}

/// The same as the server sends them, with those that are deleted or expired.
pub(super) fn stored_messages(
    outside: &Environment,
    user: &str,
    id: &str,
) -> Result<Vec<pb::Message>, Violation> {
    let mut messages = Vec::new();
    let mut next = Some(1);
    while let Some(from) = next {
        let pull =
            pb::Pull { conversation: id.to_owned(), from, limit: PAGE, ..Default::default() };
        let Response::Messages(page) = ask(outside, user, Request::Pull(pull))? else { break };
        messages.extend(page.messages);
        next = page.next;
    }
    Ok(messages)
}

/// The messages of a conversation's timeline, or of a thread's.
pub(super) fn timeline(
    outside: &Environment,
    user: &str,
    id: &str,
    thread: Option<u64>,
) -> Result<Vec<Message>, Violation> {
    let mut messages = history(outside, user, id)?;
    messages.retain(|message| message.options.thread == thread);
    Ok(messages)
}
