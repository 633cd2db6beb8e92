//! Requests about scheduled messages.

use cluster_http::Error;
use state_chat::model::{ChatAction, QueryKind};

use super::{ChatRequest, ParseResult, RequestActor, parse, text, time};
use crate::wire::pb::{self, client_frame::Body};

pub(super) fn read(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    Ok(match body {
        Body::Schedule(pb::Schedule { send, at }) => {
            let send = send.ok_or_else(|| Error::field("send", "this is missing"))?;
            let send = Box::new(parse::read_send(send, actor)?);
            // A forgotten time would send the message at once.
            if at == 0 {
                return Err(Error::field("at", "this is missing"));
            }
            ChatRequest::change(ChatAction::Schedule { send, at: time::timestamp("at", at)? })
        }
        Body::ScheduledList(_) => ChatRequest::query(QueryKind::Scheduled(actor.user.clone())),
        Body::ScheduledCancel(cancel) => {
            ChatRequest::change(ChatAction::CancelScheduled(text::key("cmid", &cancel.cmid)?))
        }
        _ => return Err(Error::Unsupported("this request")),
    })
}
