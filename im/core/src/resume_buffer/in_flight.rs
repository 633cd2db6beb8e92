//! In-flight command of a chat session, tracked until its reply.

use std::sync::{Arc, atomic::Ordering};

use cluster_http::Error;
use state_chat::model::ChatReply;

use super::ResumeBuffer;
use crate::{
    requests::{RequestError, output},
    wire::pb::server_frame::Body,
};

/// Reply handle of a session's command: the reply goes into the resume buffer. Dropping it reports
/// an unknown outcome.
#[derive(Debug)]
pub struct InFlight {
    resume_buffer: Arc<ResumeBuffer>,
    /// A later socket restarts its request ids.
    socket: u64,
    rid: u32,
    subject: String,
    is_answered: bool,
}

impl InFlight {
    /// Counts a request of one of the session's sockets, with the `subject` that its response
    /// repeats.
    pub fn new(
        resume_buffer: &Arc<ResumeBuffer>,
        (socket, rid): (u64, u32),
        subject: String,
    ) -> Self {
        resume_buffer.in_flight.fetch_add(1, Ordering::Relaxed);
        Self { resume_buffer: Arc::clone(resume_buffer), socket, rid, subject, is_answered: false }
    }

    /// Puts the answer in, and wakes the session if nothing else has woken it.
    pub fn answer(mut self, reply: Result<ChatReply, RequestError>) {
        self.send_reply(reply);
    }

    fn send_reply(&mut self, reply: Result<ChatReply, RequestError>) {
        if std::mem::replace(&mut self.is_answered, true) {
            return;
        }
        // Counted before the session wakes, which then reads on.
        self.resume_buffer.in_flight.fetch_sub(1, Ordering::Relaxed);
        let body = match reply {
            Ok(reply) => output::reply(reply, &self.subject),
            Err(refused) => Body::Error(output::error(&Error::from(refused))),
        };
        let is_first = self.resume_buffer.put_answer_for(self.socket, self.rid, body);
        // A later socket gets no answer, but may wait for fewer to be in flight.
        if is_first || self.resume_buffer.socket() != self.socket {
            self.resume_buffer.wake.notify_one();
        }
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.send_reply(Err(RequestError::Unknown));
    }
}
