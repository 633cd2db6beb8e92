//! The application's own requests. They are not stored: each waits for the connection for a while,
//! and is repeated where its key or its kind makes that safe.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    ChatCore, Error, Now, Output, RequestId,
    dispatch::{Lane, Purpose, RequestError, RequestResult},
    ids::Cmid,
    link::{RateClass, Urgency, frame_of},
    model::Connection,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

const WAITING_MAX: usize = 512;
/// A request is not sent, or sent again, after this long.
pub(crate) const DEADLINE: Duration = Duration::from_secs(30);

/// The requests that are not in flight, in the order of their calls.
#[derive(Debug, Default)]
pub(crate) struct RequestQueue {
    waiting: BTreeMap<RequestId, AppRequest>,
    last_id: u64,
    /// By conversation, the time of this device's newest message. Its push may be still to come.
    sent_at: BTreeMap<String, u64>,
}

#[derive(Debug)]
pub(crate) struct AppRequest {
    id: RequestId,
    key: Cmid,
    as_of: u64,
    body: Request,
    deadline: Duration,
    /// Whether an earlier attempt may have had its effect.
    is_in_doubt: bool,
    /// The messages that must go first, by their client message ids.
    behind: Vec<Vec<u8>>,
    /// Whether `as_of` is the client's choice, and so grows to cover the messages in `behind`.
    covers_behind: bool,
    /// Whether it is a hiding that came after the pin that waits, and so must undo it.
    is_behind_pin: bool,
}

impl AppRequest {
    fn unpins(&self, conversation: &str) -> bool {
        unpinned_by(&self.body) == Some(conversation)
    }
}

impl RequestQueue {
    pub(crate) const fn new_id(&mut self) -> RequestId {
        self.last_id += 1;
        RequestId(self.last_id)
    }

    /// The server has stored a message of the outbox at this time.
    pub(crate) fn note_sent(&mut self, conversation: &str, cmid: Cmid, at: u64) {
        self.sent_at.insert(conversation.to_owned(), at);
        let open = self.waiting.values_mut().filter(|own| own.covers_behind);
        for request in open.filter(|own| own.behind.iter().any(|earlier| *earlier == cmid)) {
            request.as_of = request.as_of.max(at);
        }
    }

    /// The user has pinned or unpinned a conversation, after all the requests that wait.
    pub(crate) fn note_pin(&mut self, conversation: &str) {
        for request in self.waiting.values_mut().filter(|own| own.unpins(conversation)) {
            request.is_behind_pin = false;
        }
    }
}

impl ChatCore {
    /// Sends any request of the schema under a new `key`. [`Output::Response`] has its result. The
    /// views follow by the server's pushes, so they may show the effect a little later.
    ///
    /// # Errors
    /// [`Error::Invalid`] for a frame that belongs to the connection, and [`Error::Full`].
    pub fn request(&mut self, now: Now, key: Cmid, body: Request) -> Result<RequestId, Error> {
        self.request_as_of(now, key, 0, body)
    }

    /// [`Self::request`] with the `as_of` of its frame. With 0, a hiding covers the messages that
    /// the device knows or has queued, and spares later ones.
    ///
    /// # Errors
    /// Those of [`Self::request`].
    pub fn request_as_of(
        &mut self,
        now: Now,
        key: Cmid,
        as_of: u64,
        mut body: Request,
    ) -> Result<RequestId, Error> {
        self.timer.now = now;
        declare_presence(&mut body);
        fill_key(&mut body, key);
        if let Request::Connect(_) | Request::Batch(_) | Request::Ack(_) | Request::Renew(_) = body
        {
            return Err(Error::invalid("request", "the client sends this frame by itself"));
        }
        if self.requests.waiting.len() >= WAITING_MAX {
            return Err(Error::full("the queue of requests", WAITING_MAX));
        }

        let id = self.requests.new_id();
        let deadline = self.timer.after(DEADLINE);
        let behind = self.outbox.cmids_ahead_of(&body);
        let (as_of, covers_behind) = match &body {
            Request::ConversationHide(hide) if as_of == 0 => {
                (self.newest_known_at(&hide.conversation), true)
            }
            _ => (as_of, false),
        };
        let is_behind_pin = unpinned_by(&body).is_some_and(|id| self.unsynced.has_pin(id));

        let request = AppRequest {
            id,
            key,
            as_of,
            body,
            deadline,
            is_in_doubt: false,
            behind,
            covers_behind,
            is_behind_pin,
        };
        self.requests.waiting.insert(id, request);
        Ok(id)
    }

    /// The time of a conversation's newest message that the device knows; 0 if it knows none.
    fn newest_known_at(&self, conversation: &str) -> u64 {
        let active_at = match self.conversations.get(conversation) {
            // Until the server describes it, its place in the list is by the device's clock.
            Some(known) if known.is_local => known.state.last.as_ref().map_or(0, |last| last.at),
            Some(known) => known.state.active_at.max(known.state.at),
            None => 0,
        };
        active_at.max(self.requests.sent_at.get(conversation).copied().unwrap_or(0))
    }

    /// Whether an earlier hiding has no response yet, and would undo a pin that went now.
    pub(crate) fn is_pin_behind_hiding(&self, conversation: &str) -> bool {
        let in_flight = self.dispatcher.purposes().filter_map(|purpose| match purpose {
            Purpose::App(request) => Some(request),
            _ => None,
        });
        let mut unanswered = self.requests.waiting.values().chain(in_flight);
        unanswered.any(|request| request.unpins(conversation) && !request.is_behind_pin)
    }

    /// Whether an earlier message or pin still waits that would undo a request.
    fn must_wait(&self, request: &AppRequest) -> bool {
        // The settings of a conversation that has not begun do not go at all.
        let has_pin = |id| {
            self.unsynced.has_pin(id)
                && self.conversations.get(id).is_some_and(|known| !known.is_local)
        };
        request.behind.iter().any(|cmid| self.outbox.is_waiting(cmid))
            || (request.is_behind_pin && unpinned_by(&request.body).is_some_and(has_pin))
    }

    pub(crate) fn dispatch_app_requests(&mut self) {
        // None overtakes one that waits for a rate limit.
        let mut is_held = false;
        for (id, request) in std::mem::take(&mut self.requests.waiting) {
            if let Connection::Ended { reason } = self.link.connection() {
                self.give_up(&request, Error::Ended { reason });
            } else if self.timer.is_due(request.deadline) {
                self.give_up(&request, Error::Unreachable);
            } else if self.must_wait(&request) {
                // Others pass it, since a message may be stuck.
                self.requests.waiting.insert(id, request);
            } else if !is_held && self.may_start_app_request(&request) {
                self.start_app_request(request);
            } else {
                is_held = true;
                self.requests.waiting.insert(id, request);
            }
        }
    }

    pub(crate) fn on_app_response(&mut self, mut request: AppRequest, result: RequestResult) {
        match result {
            Ok(response) => {
                // The user waits to see its effect.
                self.dispatcher.end_pause(&Lane::Sync);
                self.respond(request.id, Ok(response));
            }
            // A repetition has the key of the first attempt, so its refusal is of that one too.
            Err(RequestError::Refused(error)) => {
                self.respond(request.id, Err(Error::Refused { failure: error.into() }));
            }
            Err(RequestError::Unknown) if is_live(&request.body) => {
                self.respond(request.id, Err(Error::OutcomeUnknown));
            }
            Err(error @ (RequestError::Deferred | RequestError::Unknown)) => {
                request.is_in_doubt |= matches!(error, RequestError::Unknown);
                self.requests.waiting.insert(request.id, request);
            }
        }
    }

    fn may_start_app_request(&mut self, request: &AppRequest) -> bool {
        let room = match &request.body {
            Request::LiveSend(pb::LiveSend { room, .. })
            | Request::LiveLike(pb::LiveLike { room, .. }) => Some(room),
            _ => None,
        };
        let class = RateClass::of(&request.body);

        !room.is_some_and(|room| self.is_joining_live_chat(room))
            && self.may_start(&Lane::App(request.id.0), class, Urgency::Foreground)
    }

    fn start_app_request(&mut self, mut request: AppRequest) {
        request.is_behind_pin = false;
        if let Request::Typing(_) | Request::LiveLike(_) = request.body {
            self.link.tell(&self.timer, request.body, &mut self.out);
            self.respond(request.id, Ok(Response::Done(pb::Done {})));
        } else {
            let frame = pb::ClientFrame {
                key: request.key.to_vec().into(),
                as_of: request.as_of,
                ..frame_of(request.body.clone())
            };
            self.start_frame(Lane::App(request.id.0), frame, Purpose::App(request));
        }
    }

    fn give_up(&mut self, request: &AppRequest, error: Error) {
        let error = if request.is_in_doubt { Error::OutcomeUnknown } else { error };
        self.respond(request.id, Err(error));
    }

    pub(crate) fn respond(&mut self, id: RequestId, result: Result<Response, Error>) {
        self.out.push(Output::Response { id, result: Box::new(result) });
    }
}

/// Tells the server that this client sends the rules that are zero, so that absent ones stay.
const fn declare_presence(request: &mut Request) {
    if let Request::GroupCreate(pb::GroupCreate { has_presence, .. })
    | Request::GroupRulesSet(pb::GroupRulesSet { has_presence, .. })
    | Request::ContactRulesSet(pb::ContactRulesSet { has_presence, .. }) = request
    {
        *has_presence = true;
    }
}

/// These requests have a key of their own.
fn fill_key(request: &mut Request, key: Cmid) {
    if let Request::GroupCreate(pb::GroupCreate { key: own, .. })
    | Request::GroupCount(pb::GroupCount { key: own, .. }) = request
        && own.is_empty()
    {
        *own = key.to_vec().into();
    }
}

/// The conversation that a request takes off the list, which also unpins it.
fn unpinned_by(request: &Request) -> Option<&str> {
    match request {
        Request::ConversationHide(hide) if !hide.keep_listed => Some(&hide.conversation),
        _ => None,
    }
}

/// Whether a request goes to a live chat, which remembers no keys.
const fn is_live(request: &Request) -> bool {
    matches!(request, Request::LiveSend(_))
}
