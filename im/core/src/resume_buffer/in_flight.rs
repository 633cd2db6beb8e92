//! In-flight command of a chat session, tracked until its reply.

use std::sync::{Arc, atomic::Ordering};

use platform_http::Error;
use proto::im::Reply;

use super::ResumeBuffer;
use crate::{
    node_api::RequestError,
    requests::output,
    send_queue::Item,
    wire::pb::{self, server_frame::Body},
};

/// Reply handle of a session's command: the reply goes into the resume buffer. Dropping it reports
/// an unknown outcome.
#[derive(Debug)]
pub struct InFlight {
    mailbox: Arc<ResumeBuffer>,
    /// A later socket restarts its request ids.
    socket: u64,
    rid: u32,
    about: String,
    is_answered: bool,
}

impl InFlight {
    /// Counts a request of one of the session's sockets, `about` what it said.
    pub fn new(mailbox: &Arc<ResumeBuffer>, (socket, rid): (u64, u32), about: String) -> Self {
        mailbox.in_flight.fetch_add(1, Ordering::Relaxed);
        Self { mailbox: Arc::clone(mailbox), socket, rid, about, is_answered: false }
    }

    /// Puts the answer in, and wakes the session if nothing else has woken it.
    pub(crate) fn answer(mut self, reply: Result<Reply, RequestError>) {
        self.send_reply(reply);
    }

    fn send_reply(&mut self, reply: Result<Reply, RequestError>) {
        if std::mem::replace(&mut self.is_answered, true) {
            return;
        }
        // Counted before the session wakes, which then reads on.
        self.mailbox.in_flight.fetch_sub(1, Ordering::Relaxed);
        let body = match reply {
            Ok(reply) => output::reply(reply, &self.about),
            Err(refused) => Body::Error(output::error(&Error::from(refused))),
        };
        let frame = pb::ServerFrame { rid: self.rid, push: 0, body: Some(body) };
        let is_first = self.mailbox.socket() == self.socket
            && self.mailbox.put(Item::Control(self.mailbox.codec.encode(&frame)));
        if is_first {
            self.mailbox.wake.notify_one();
        }
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.send_reply(Err(RequestError::Unknown));
    }
}
