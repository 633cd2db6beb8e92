//! A session's requests as commands and queries, and the node's replies as responses.

use futures_util::future::BoxFuture;
use im_core::{
    requests::{self, ChatRequest, RequestActor, output},
    resume_buffer::ResumeBuffer,
    wire::pb::{client_frame::Body, server_frame::Body as ServerBody},
};
use platform_http::Error;
use proto::im::{Command, Query, command::Actor};

use crate::chat::{Chat, Pending};

pub(super) type ResponseFuture = BoxFuture<'static, (u32, ServerBody)>;

/// What a request asks of the node: a change, a query, or one after the other.
pub(super) struct NodeRequest {
    pub(super) change: Option<Command>,
    pub(super) then: Option<Query>,
    pub(super) about: String,
}

pub(super) fn asking(
    chat: &Chat,
    mailbox: &ResumeBuffer,
    body: Body,
) -> Result<NodeRequest, Error> {
    let owner = &mailbox.owner;
    let key = chat.mint.key(chat.shared.clock.now());
    let asker = RequestActor { user: &owner.user, key };
    let asked = requests::read(body, &asker)?.ok_or(Error::Unsupported("this request"))?;
    let ChatRequest { action, ask, about } = asked;
    let (user, session, epoch) = (owner.user.clone(), owner.login, owner.epoch);
    let change = action.map(|action| {
        let actor = Actor::User { user, session, epoch };
        Command { actor, action }
    });
    let then = ask.map(|kind| Query { viewer: Some(owner.user.clone()), kind });
    Ok(NodeRequest { change, then, about })
}

/// The answer to what was put into the node's queue. Requests of a session keep their order.
pub(super) fn answering(
    chat: &Chat,
    rid: u32,
    pending: Pending,
    then: Option<Query>,
    about: String,
) -> ResponseFuture {
    let chat = chat.clone();
    match (pending, then) {
        // Most are, and it is far smaller than the others.
        (Pending::Change(reply), None) => Box::pin(async move {
            let reply = chat.reply(reply).await;
            (rid, response(reply.map(|reply| output::reply(reply, &about))))
        }),
        (pending, then) => {
            Box::pin(async move { (rid, response(complete(&chat, pending, then, &about).await)) })
        }
    }
}

/// The answer to a query, with all that any node has acknowledged before it. A query that follows a
/// change needs no catching up, because the change was applied here.
pub(super) fn querying(chat: &Chat, rid: u32, query: Query, about: String) -> ResponseFuture {
    let chat = chat.clone();
    let answer = async move {
        chat.catch_up().await?;
        let pending = chat.start_query(query).await?;
        complete(&chat, pending, None, &about).await
    };
    Box::pin(async move { (rid, response(answer.await)) })
}

fn response(result: Result<ServerBody, Error>) -> ServerBody {
    result.unwrap_or_else(|error| ServerBody::Error(output::error(&error)))
}

/// Waits for the node's reply and converts it to a response.
async fn complete(
    chat: &Chat,
    pending: Pending,
    then: Option<Query>,
    about: &str,
) -> Result<ServerBody, Error> {
    let level = chat.shared.log.level();
    let response = match pending {
        Pending::Question(answer) => output::answer(&*chat.answer(answer).await?, about, level),
        Pending::Change(reply) => {
            let reply = chat.reply(reply).await?;
            match then {
                None => Some(output::reply(reply, about)),
                Some(query) => output::completed(&*chat.query(query).await?, &reply, about, level),
            }
        }
    };
    Ok(chat.links.add_to(response.ok_or(Error::Internal)?))
}
