//! A session's requests as commands and queries, and the node's replies as responses.

use cluster_http::{Error, Provenance};
use futures_util::future::BoxFuture;
use im_core::{
    links::Links,
    requests::{self, ChatRequest, FrameGuard, RequestActor, output},
    resume_buffer::ResumeBuffer,
    wire::{
        Codec,
        pb::{client_frame::Body, server_frame::Body as ServerBody},
    },
};
use proto::{error::ErrorCode, time::LogTime};
use state_chat::model::{ChatAction, ChatCommand, Query, command::Actor};

use crate::{
    chat::{Chat, PendingReply},
    review::ReviewOptions,
};

pub(super) type ResponseFuture = BoxFuture<'static, (u32, ServerBody)>;

/// What a request asks of the node: a change, a query, or one after the other.
pub(super) struct NodeRequest {
    pub(super) change: Option<ChatCommand>,
    pub(super) then: Option<Query>,
    /// See [`ChatRequest::subject`].
    pub(super) subject: String,
}

/// Parses a frame's body on behalf of the session's user.
pub(super) fn parse_request(
    chat: &Chat,
    resume_buffer: &ResumeBuffer,
    opened_at: LogTime,
    guard: FrameGuard,
    body: Body,
) -> Result<NodeRequest, Error> {
    let owner = &resume_buffer.owner;
    // The id of a new group is made of it, and must be the same in a repetition.
    let key = guard.key.unwrap_or_else(|| chat.mint.key(chat.shared.clock.now()));
    let reach = chat.reach_of(&owner.user);
    let request_actor = RequestActor { user: &owner.user, key, application: reach.application() };
    let request = match resume_buffer.codec {
        Codec::Protobuf => requests::read_binary(body, &request_actor)?,
        Codec::Json => requests::read(body, &request_actor)?,
    };
    let request = request.ok_or(Error::Unsupported("this request"))?;
    chat.check_request(&reach, &request)?;
    let ChatRequest { action, ask, subject } = request.on_socket_since(opened_at).guarded(guard);
    let (user, session, epoch) = (owner.user.clone(), owner.login, owner.epoch);
    let change = action.map(|action| {
        let actor = Actor::User { user, session, epoch };
        ChatCommand { actor, action }
    });
    let then = ask.map(|kind| Query { viewer: Some(owner.user.clone()), kind });
    Ok(NodeRequest { change, then, subject })
}

/// Starts a change or a query, and returns its answer to come.
pub(super) async fn start(
    chat: &Chat,
    rid: u32,
    request: NodeRequest,
    provenance: &Provenance,
) -> Result<ResponseFuture, Error> {
    let NodeRequest { change, then, subject } = request;
    match (change, then) {
        (Some(change), then) => {
            let is_send = matches!(change.action.unguarded(), ChatAction::Send(_));
            let options = ReviewOptions::default().for_action(&change.action, provenance);
            let pending = chat.start_reviewed(change, options).await?;
            let answer = response_to_command(chat, rid, pending, then, subject, provenance);
            Ok(if is_send { answer } else { final_on_full_disk(answer) })
        }
        (None, Some(query)) => Ok(response_to_query(chat, rid, query, subject, provenance)),
        (None, None) => Err(Error::Internal),
    }
}

/// The answer to what was put into the node's queue. Changes of a session keep their order.
fn response_to_command(
    chat: &Chat,
    rid: u32,
    pending: PendingReply,
    then: Option<Query>,
    subject: String,
    provenance: &Provenance,
) -> ResponseFuture {
    let chat = chat.clone();
    match (pending, then) {
        // Most are, and it is far smaller than the others.
        (PendingReply::Change(reply), None) => Box::pin(async move {
            let reply = chat.reply(reply).await;
            (rid, response(reply.map(|reply| output::reply(reply, &subject))))
        }),
        (pending, then) => {
            let links = chat.links_for(provenance);
            Box::pin(async move {
                (rid, response(complete(&chat, pending, then, &subject, &links).await))
            })
        }
    }
}

/// The answer to a query, with all that any node has acknowledged before it. A query that follows a
/// change needs no catching up, because the change was applied here.
fn response_to_query(
    chat: &Chat,
    rid: u32,
    query: Query,
    subject: String,
    provenance: &Provenance,
) -> ResponseFuture {
    let (chat, links) = (chat.clone(), chat.links_for(provenance));
    let answer = async move {
        chat.catch_up().await?;
        let pending = chat.start_query(query).await?;
        complete(&chat, pending, None, &subject, &links).await
    };
    Box::pin(async move { (rid, response(answer.await)) })
}

/// Takes the retry from a refusal for full disks. Clients repeat a request ahead of their later
/// ones, which would hold up those that free space. Only messages wait apart, in an outbox.
fn final_on_full_disk(answer: ResponseFuture) -> ResponseFuture {
    Box::pin(async move {
        let (rid, mut body) = answer.await;
        if let ServerBody::Error(error) = &mut body
            && error.code == u32::from(ErrorCode::DiskFull.number())
        {
            error.retry_after_ms = None;
        }
        (rid, body)
    })
}

pub(super) fn response(result: Result<ServerBody, Error>) -> ServerBody {
    result.unwrap_or_else(|error| ServerBody::Error(output::error(&error)))
}

/// Waits for the node's reply and converts it to a response.
async fn complete(
    chat: &Chat,
    pending: PendingReply,
    then: Option<Query>,
    subject: &str,
    links: &Links,
) -> Result<ServerBody, Error> {
    let response = match pending {
        PendingReply::Question(answer) => chat.answer(answer).await?.into_response(),
        PendingReply::Change(reply) => {
            let reply = chat.reply(reply).await?;
            match then {
                None => Some(output::reply(reply, subject)),
                Some(query) => output::completed(*chat.query(query).await?, &reply),
            }
        }
    };
    Ok(links.add_to(response.ok_or(Error::Internal)?))
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use im_core::wire::pb;

    use super::{ServerBody, final_on_full_disk};

    #[test]
    fn only_a_refusal_for_full_disks_loses_its_retry() {
        let refusal = |code, retry_after_ms| {
            ServerBody::Error(pb::Error { code, retry_after_ms, ..pb::Error::default() })
        };

        for (code, retry_after_ms) in [(5005, None), (5001, Some(10_000))] {
            let answer = Box::pin(std::future::ready((7, refusal(code, Some(10_000)))));
            let answered = final_on_full_disk(answer).now_or_never();
            assert_eq!(answered, Some((7, refusal(code, retry_after_ms))));
        }
    }
}
