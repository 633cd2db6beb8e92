//! Requests about threads.

use cluster_http::Error;
use proto::im::Sequence;
use state_chat::model::{ChatAction, QueryKind, command::ConversationAction};

use super::{ChatRequest, ParseResult, RequestActor, text};
use crate::wire::pb::client_frame::Body;

pub(super) fn read(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    let user = actor.user.clone();
    Ok(match body {
        Body::ThreadList(list) => {
            let named = Some(&list.conversation).filter(|id| !id.is_empty());
            let conversation = named.map(|id| text::conversation(id)).transpose()?;
            let page = text::page(&list.after, list.limit)?;
            ChatRequest::query(QueryKind::Threads(user, conversation, page))
        }
        Body::ThreadGet(get) => {
            let conversation = text::conversation(&get.conversation)?;
            ChatRequest::query(QueryKind::Thread(user, conversation, Sequence(get.root)))
        }
        Body::ThreadFollow(follow) => ChatRequest::change(ChatAction::Conversation {
            conversation: text::conversation(&follow.conversation)?,
            action: ConversationAction::FollowThread {
                root: Sequence(follow.root),
                on: !follow.unfollow,
            },
        }),
        _ => return Err(Error::Unsupported("this request")),
    })
}
