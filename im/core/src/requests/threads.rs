//! Requests about threads, and threads in wire form.

use cluster_http::Error;
use proto::{im::Sequence, time::LogTime};
use state_chat::model::{
    ChatAction, QueryKind,
    command::ConversationAction,
    query::{Page, PageOf},
    thread::{ThreadListCursor, ThreadSummary, ThreadView},
};

use super::{ChatRequest, ParseResult, RequestActor, content, text};
use crate::wire::pb::{self, client_frame::Body};

pub(super) fn read(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    let user = actor.user.clone();
    Ok(match body {
        Body::ThreadList(list) => {
            let named = Some(&list.conversation).filter(|id| !id.is_empty());
            let conversation = named.map(|id| text::conversation(id)).transpose()?;
            let page = PageOf { after: read_place(&list.after)?, limit: text::limit(list.limit) };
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

/// Where a page begins: `at.seq.conversation` of the newest reply in the thread before it.
fn read_place(after: &str) -> Result<Option<ThreadListCursor>, Error> {
    if after.is_empty() {
        return Ok(None);
    }

    let read = || {
        let mut parts = after.splitn(3, '.');
        let last_at = LogTime(parts.next()?.parse().ok()?);
        let last_seq = Sequence(parts.next()?.parse().ok()?);
        Some(ThreadListCursor { last_at, last_seq, conversation: parts.next()?.parse().ok()? })
    };
    read().map(Some).ok_or(Error::Malformed("after is not from an earlier page"))
}

pub(super) fn write_page(page: &Page<ThreadListCursor, ThreadView>) -> pb::Threads {
    let next = page.rows.last().filter(|_| page.more).map(|(place, _)| {
        format!("{}.{}.{}", place.last_at.0, place.last_seq.0, place.conversation)
    });
    pb::Threads {
        threads: page.rows.iter().map(|(_, thread)| write(thread)).collect(),
        next: next.unwrap_or_default(),
    }
}

pub(super) fn write(thread: &ThreadView) -> pb::Thread {
    pb::Thread {
        conversation: thread.conversation.to_string(),
        root: thread.root.0,
        message: thread.message.as_deref().map(content::write_message),
        summary: thread.summary.as_ref().map(write_summary),
        read: thread.read.0,
        unread: thread.unread,
        following: thread.following,
        peer_read: thread.peer_read.0,
    }
}

pub(super) fn write_summary(summary: &ThreadSummary) -> pb::ThreadSummary {
    pb::ThreadSummary {
        replies: summary.replies,
        last_seq: summary.last_seq.0,
        last_at: summary.last_at.0,
        last_sender: summary.last_sender.to_string(),
    }
}
