//! Chooses the requests to send, and hands each response to the part that asked.
//!
//! No part queues requests. Each looks at what it still lacks, so that a request that is lost with
//! its socket is simply made again.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use prost::Message as _;

use crate::{
    ChatCore, ThreadId,
    error::code,
    ids::Cmid,
    link::{RateClass, Urgency, frame_of},
    pb,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
    requests::AppRequest,
};

/// After a refusal that may pass, at least this long goes by.
const RETRY_AFTER_MIN: Duration = Duration::from_millis(200);
/// After an error with an unknown outcome and no time of its own.
const RETRY_AFTER_UNKNOWN: Duration = Duration::from_secs(1);
/// What is still wanted after a final refusal is asked for again this much later.
const RETRY_AFTER_REFUSAL: Duration = Duration::from_secs(30);
/// The frame around a request: its id, a tag and a length.
const FRAME_OVERHEAD_BYTES: usize = 16;

/// A line of work that has one request in flight at a time, and that can be paused.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    /// Sync, lists and single conversations, so that an older state never follows a newer one.
    State,
    /// Only paused: the next sync.
    Sync,
    /// Only paused: the next page of a list.
    Lists,
    /// Only paused: fetching a conversation again.
    Refresh(String),
    History(String),
    Revisions(String),
    Replies(ThreadId),
    /// The unread counts of a conversation's threads.
    Threads(String),
    /// The search for a conversation's first new message.
    FirstNew(String),
    Send(String),
    /// Only paused: the wait for the push of a message that was sent.
    Echo(Cmid),
    /// Only paused: the next attempt of an upload.
    Upload(Cmid),
    /// A waiting change, by its key.
    Change(Cmid),
    Unsynced(String),
    Delivered,
    Profiles,
    Group(String),
    Presence,
    OwnPresence,
    LiveChat(String),
    App(u64),
}

impl Lane {
    /// The conversation whose messages or threads it fetches.
    pub(crate) const fn history_of(&self) -> Option<&String> {
        match self {
            Self::History(id) | Self::Revisions(id) | Self::Threads(id) | Self::FirstNew(id) => {
                Some(id)
            }
            Self::Replies(thread) => Some(&thread.conversation),
            _ => None,
        }
    }
}

/// Why a request was made: what its response is needed for.
#[derive(Debug)]
pub(crate) enum Purpose {
    Sync {
        from_now: bool,
    },
    List(Request),
    Refresh(String),
    Pull(pb::Pull),
    Revisions(pb::RevisionsGet),
    Replies {
        thread: ThreadId,
        known_head: u64,
    },
    ThreadState {
        thread: ThreadId,
        known_revision: u64,
    },
    ThreadList {
        conversation: String,
        known_revision: u64,
    },
    FirstNew(String),
    Send(Cmid),
    Change(Cmid),
    Read(pb::Read),
    Settings(pb::ConversationSet),
    Delivered(Vec<pb::Delivered>),
    Profiles(Vec<String>),
    Group(String),
    Presence(Vec<String>),
    OwnPresence(pb::PresenceSet),
    LiveJoin(String),
    App(AppRequest),
    /// Nothing depends on it.
    None,
}

/// Why a request has no result.
#[derive(Clone, Debug)]
pub(crate) enum RequestError {
    /// It had no effect, and may succeed later.
    Deferred,
    /// It may have had its effect.
    Unknown,
    /// It would fail again.
    Refused(pb::Error),
}

impl RequestError {
    pub(crate) const fn is_final(&self) -> bool {
        matches!(self, Self::Refused(_))
    }

    pub(crate) const fn has_code(&self, code: u32) -> bool {
        matches!(self, Self::Refused(error) if error.code == code)
    }
}

pub(crate) type RequestResult = Result<Response, RequestError>;

/// The requests in flight, and the lanes that wait.
#[derive(Debug, Default)]
pub(crate) struct Dispatcher {
    in_flight: BTreeMap<u32, (Lane, Purpose)>,
    busy: BTreeSet<Lane>,
    paused_until: BTreeMap<Lane, Duration>,
}

impl Dispatcher {
    pub(crate) fn is_busy(&self, lane: &Lane) -> bool {
        self.busy.contains(lane)
    }

    pub(crate) fn purposes(&self) -> impl Iterator<Item = &Purpose> {
        self.in_flight.values().map(|(_, purpose)| purpose)
    }

    /// Drops the responses that are in flight in some lanes. What is still lacking is asked for
    /// again.
    pub(crate) fn ignore_responses(&mut self, is_outdated: impl Fn(&Lane) -> bool) {
        let outdated = self.in_flight.values_mut().filter(|(lane, _)| is_outdated(lane));
        outdated.for_each(|(_, purpose)| *purpose = Purpose::None);
    }

    pub(crate) fn end_pause(&mut self, lane: &Lane) {
        self.paused_until.remove(lane);
    }

    pub(crate) fn end_pauses(&mut self) {
        self.paused_until.clear();
    }
}

impl ChatCore {
    /// Starts every request that may go now, the most urgent first.
    pub(crate) fn dispatch(&mut self) {
        let now = self.timer.now.uptime;
        self.dispatcher.paused_until.retain(|_, until| *until > now);
        self.expire_typing();
        self.expire_mutes();
        self.release_change_callers();

        if !self.link.is_online() {
            self.abandon_requests();
            return self.dispatch_app_requests();
        }

        self.dispatch_outbox();
        self.dispatch_changes();
        self.dispatch_app_requests();
        self.dispatch_unsynced();
        self.dispatch_shown_history();
        self.dispatch_state();
        self.dispatch_threads();
        self.dispatch_live_chats();
        self.dispatch_people();
        self.dispatch_new_messages();
        self.dispatch_background_history();
        self.dispatch_delivered();
    }

    /// Whether a lane is neither busy nor paused.
    pub(crate) fn is_idle(&mut self, lane: &Lane) -> bool {
        let until = self.dispatcher.paused_until.get(lane);
        !self.dispatcher.is_busy(lane) && until.is_none_or(|until| self.timer.is_due(*until))
    }

    /// Whether the socket takes a request now.
    pub(crate) fn allows(&mut self, class: RateClass, urgency: Urgency) -> bool {
        self.link.allows(&mut self.timer, class, urgency)
    }

    /// Whether a request may start in a lane now.
    pub(crate) fn may_start(&mut self, lane: &Lane, class: RateClass, urgency: Urgency) -> bool {
        self.is_idle(lane) && self.allows(class, urgency)
    }

    pub(crate) fn pause(&mut self, lane: Lane, duration: Duration) {
        let until = self.dispatcher.paused_until.entry(lane).or_default();
        *until = self.timer.after(duration).max(*until);
    }

    /// Whether a request with this `as_of` may name messages by their numbers now. The server
    /// checks any `as_of` but 0.
    pub(crate) const fn may_name_messages(&self, as_of: u64) -> bool {
        as_of > 0 || self.sync.has_confirmed_seqs()
    }

    pub(crate) fn start(&mut self, lane: Lane, request: Request, purpose: Purpose) {
        self.start_frame(lane, frame_of(request), purpose);
    }

    /// Starts a request that has a key or an `as_of`.
    pub(crate) fn start_frame(&mut self, lane: Lane, frame: pb::ClientFrame, purpose: Purpose) {
        // The server would close the socket, and the next one too.
        let limit = self.link.limits().map_or(0, |limits| limits.frame_bytes);
        let bytes = frame.encoded_len();
        if limit > 0 && u32::try_from(bytes + FRAME_OVERHEAD_BYTES).is_ok_and(|all| all > limit) {
            let error = pb::Error {
                code: code::REQUEST_TOO_LARGE,
                name: "RequestTooLarge".to_owned(),
                message: format!("the request has {bytes} bytes, and a frame at most {limit}"),
                ..pb::Error::default()
            };
            self.on_error(lane, purpose, error);
            // Whatever waited behind it can go at once.
            self.timer.wake_at = Some(self.timer.now.uptime);
            return;
        }

        let rid = self.link.request(&self.timer, frame, &mut self.out);
        self.dispatcher.busy.insert(lane.clone());
        self.dispatcher.in_flight.insert(rid, (lane, purpose));
    }

    pub(crate) fn on_response(&mut self, rid: u32, body: Option<Response>) {
        let Some((lane, purpose)) = self.dispatcher.in_flight.remove(&rid) else { return };
        self.dispatcher.busy.remove(&lane);

        match body {
            Some(Response::Error(error)) => self.on_error(lane, purpose, error),
            Some(response) => self.complete(purpose, Ok(response)),
            None => self.on_error(lane, purpose, pb::Error { unknown: true, ..Default::default() }),
        }
    }

    fn on_error(&mut self, lane: Lane, purpose: Purpose, error: pb::Error) {
        let retry_after = error.retry_after_ms.map(|ms| Duration::from_millis(ms.into()));
        let (pause, error) = match retry_after {
            _ if error.unknown => {
                (retry_after.unwrap_or(RETRY_AFTER_UNKNOWN), RequestError::Unknown)
            }
            Some(after) => (after, RequestError::Deferred),
            None => (RETRY_AFTER_REFUSAL, RequestError::Refused(error)),
        };

        // The shared lane must not stand still for one of its users, nor an outbox for a message
        // that has left the queue.
        let paused = match &purpose {
            Purpose::Sync { .. } => Some(Lane::Sync),
            Purpose::List(_) => Some(Lane::Lists),
            Purpose::Refresh(_)
            | Purpose::Send(_)
            | Purpose::Change(_)
            | Purpose::Read(_)
            | Purpose::Settings(_)
                if error.is_final() =>
            {
                None
            }
            // A live chat's next token must not wait because the one before was refused.
            Purpose::None if error.is_final() && matches!(lane, Lane::LiveChat(_)) => None,
            _ => Some(lane),
        };
        if let Some(lane) = paused {
            self.pause(lane, pause.max(RETRY_AFTER_MIN));
        }
        self.complete(purpose, Err(error));
    }

    /// The socket is gone, and with it every response.
    fn abandon_requests(&mut self) {
        self.dispatcher.busy.clear();
        for (_, purpose) in std::mem::take(&mut self.dispatcher.in_flight).into_values() {
            self.complete(purpose, Err(RequestError::Unknown));
        }

        self.people.on_disconnected(&mut self.out);
        self.live_chats.on_disconnected(&mut self.out);
    }

    fn complete(&mut self, purpose: Purpose, result: RequestResult) {
        match purpose {
            Purpose::Sync { from_now } => self.on_synced(from_now, result),
            Purpose::List(request) => self.on_list_page(&request, result),
            Purpose::Refresh(conversation) => self.on_refreshed(&conversation, result),
            Purpose::Pull(pull) => self.on_pulled(&pull, result),
            Purpose::Revisions(request) => self.on_revisions(&request, result),
            Purpose::Replies { thread, known_head } => self.on_replies(&thread, known_head, result),
            Purpose::ThreadState { thread, known_revision } => {
                self.on_thread_state(&thread, known_revision, result);
            }
            Purpose::ThreadList { conversation, known_revision } => {
                self.on_thread_list(&conversation, known_revision, result);
            }
            Purpose::FirstNew(conversation) => self.on_first_new(&conversation, result),
            Purpose::Send(cmid) => self.on_sent(cmid, result),
            Purpose::Change(key) => self.on_change_answered(key, result),
            Purpose::Read(read) => self.on_read(&read, result),
            Purpose::Settings(settings) => self.on_settings_stored(settings, result),
            Purpose::Delivered(receipts) => self.on_delivered(receipts, &result),
            Purpose::Profiles(users) => self.on_profiles(&users, result),
            Purpose::Group(group) => self.on_group(&group, result),
            Purpose::Presence(users) => self.on_subscribed(users, result),
            Purpose::OwnPresence(presence) => self.people.on_own_presence(presence, &result),
            Purpose::LiveJoin(room) => self.on_live_joined(&room, result),
            Purpose::App(request) => self.on_app_response(request, result),
            Purpose::None => {}
        }
    }
}
