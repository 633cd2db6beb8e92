//! Reply target for the result of a live chat message.

use std::sync::Arc;

use cluster_http::Error;
use tokio::sync::oneshot;

use super::LiveChatError;
use crate::{
    requests::output,
    resume_buffer::ResumeBuffer,
    wire::pb::{self, server_frame::Body},
};

/// The requester waiting for a message's result.
#[derive(Debug)]
pub(super) enum Waiter {
    /// A client.
    Client(Arc<ResumeBuffer>, u32),
    /// The back end.
    Caller(oneshot::Sender<Result<pb::LiveSent, LiveChatError>>),
}

impl Waiter {
    pub(super) fn reply(self, result: Result<pb::LiveSent, LiveChatError>) {
        match self {
            Self::Client(resume_buffer, rid) => {
                let refused =
                    |error: LiveChatError| Body::Error(output::error(&Error::from(error)));
                resume_buffer.answer(rid, result.map_or_else(refused, Body::LiveSent));
            }
            // The caller may be gone.
            Self::Caller(back) => drop(back.send(result)),
        }
    }
}
