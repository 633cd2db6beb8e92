//! One link by SMPP or CMPP, sans IO: connect, bind, keep alive, back off, unbind.
//!
//! Call one `handle_*`, drain [`Session::poll`], and sleep until [`Session::wakes_at`].

use std::{
    collections::{BTreeMap, HashMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use bytes::{Bytes, BytesMut};
use proto::backoff::Backoff;

use crate::carriers::{
    CarrierConfig, LinkStatus, Outcome, Report, Submission,
    queue::{Answer, CLOSED, Queue, Ticket},
    wire::{Codec, Incoming, PDU_BYTES_MAX, Reader, Replies, Request},
};

/// The delay before connecting again.
const RECONNECTS: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(30));
const REBIND_AFTER_MAX: Duration = Duration::from_secs(600);
/// How long texts under way may take once the link is to close.
pub(crate) const DRAIN_WITHIN: Duration = Duration::from_secs(2);
const UNBIND_WITHIN: Duration = Duration::from_secs(1);
/// SMPP 3.4, section 5.1.4.
const SEQUENCE_MAX: u32 = 0x7FFF_FFFF;

/// Names a report that awaits its reply.
pub(crate) type ReportId = u64;

/// What the driver is to do.
#[derive(Debug)]
pub(crate) enum Output {
    /// Connect, then call `handle_connected` or `handle_lost`.
    Connect,
    Send(Vec<u8>),
    /// Drop the connection, or the attempt.
    Disconnect,
    Outcome(Ticket, Outcome),
    /// Hand it over, then call `handle_ack`.
    Report(ReportId, Report),
    /// Count it.
    Fault(String),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    BackingOff {
        until: Duration,
    },
    Connecting {
        until: Duration,
    },
    Binding {
        until: Duration,
    },
    /// Bound; a keep-alive is due if nothing comes until then.
    Bound {
        until: Duration,
    },
    /// Bound; the connection is dead if nothing comes until then.
    Probing {
        until: Duration,
    },
    Unbinding {
        until: Duration,
    },
    Closed,
}

pub(crate) struct Session {
    codec: Arc<dyn Codec>,
    timeout: Duration,
    keepalive: Duration,
    rebind_after: Duration,
    state: State,
    status: LinkStatus,
    /// Failed attempts since the last bind.
    failures: u32,
    closes_at: Option<Duration>,
    queue: Queue<Bytes>,
    /// Less than one PDU between calls.
    received: BytesMut,
    /// By sequence number, with the deadline; at most a window.
    unanswered: BTreeMap<u32, (Ticket, Duration)>,
    /// Bounded by the driver, which declines at once what it cannot hand over.
    unacked: HashMap<ReportId, Replies>,
    last_sequence: u32,
    last_report: ReportId,
    reference: u8,
    outputs: VecDeque<Output>,
}

impl Session {
    pub(crate) fn new(codec: Arc<dyn Codec>, config: &CarrierConfig, reference: u8) -> Self {
        Self {
            codec,
            timeout: Duration::from_secs(config.timeout_s.into()),
            keepalive: Duration::from_secs(config.keepalive_s.into()),
            rebind_after: Duration::from_secs(config.rebind_s.into()),
            state: State::BackingOff { until: Duration::ZERO },
            status: LinkStatus::Connecting,
            failures: 0,
            closes_at: None,
            queue: Queue::new(config),
            received: BytesMut::new(),
            unanswered: BTreeMap::new(),
            unacked: HashMap::new(),
            last_sequence: 0,
            last_report: 0,
            reference,
            outputs: VecDeque::new(),
        }
    }

    pub(crate) const fn status(&self) -> &LinkStatus {
        &self.status
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.state == State::Closed
    }

    const fn is_bound(&self) -> bool {
        matches!(self.state, State::Bound { .. } | State::Probing { .. })
    }

    pub(crate) fn handle_submit(&mut self, now: Duration, ticket: Ticket, submission: &Submission) {
        if let LinkStatus::Down { cause } = &self.status {
            let outcome = Outcome::NotSent { cause: cause.clone() };
            return self.outputs.push_back(Output::Outcome(ticket, outcome));
        }
        let parts = self.codec.split(submission, self.reference);
        if parts.as_ref().is_ok_and(|parts| parts.len() > 1) {
            self.reference = self.reference.wrapping_add(1);
        }
        self.queue.push(now, ticket, submission, parts);
    }

    pub(crate) fn handle_connected(&mut self, now: Duration, at: jiff::Timestamp) {
        self.state = State::Binding { until: now + self.timeout };
        self.request(Request::Bind { at });
    }

    pub(crate) fn handle_bytes(&mut self, now: Duration, bytes: &[u8]) {
        self.received.extend_from_slice(bytes);
        while let Some(length) = Reader(&self.received).u32() {
            let length = usize::try_from(length).unwrap_or(usize::MAX);
            if !(self.codec.header_bytes()..=PDU_BYTES_MAX).contains(&length) {
                return self.handle_lost(now, "the carrier sent a PDU of an invalid length");
            }
            if self.received.len() < length {
                return;
            }
            let (sequence, incoming) = self.codec.decode(&self.received.split_to(length));
            self.on_pdu(now, sequence, incoming);
        }
    }

    /// The connection, or the attempt at one, has failed.
    pub(crate) fn handle_lost(&mut self, now: Duration, cause: &str) {
        self.disconnect(now, cause, RECONNECTS);
    }

    /// Replies to a report, unless its connection is gone: then the carrier repeats it.
    pub(crate) fn handle_ack(&mut self, id: ReportId, is_stored: bool) {
        if let Some(Replies { stored, later }) = self.unacked.remove(&id) {
            self.outputs.push_back(Output::Send(if is_stored { stored } else { later }));
        }
    }

    pub(crate) fn handle_close(&mut self, now: Duration) {
        self.closes_at = Some(now + DRAIN_WITHIN);
        self.queue.give_back_unstarted(CLOSED);
        if !self.is_bound() {
            self.handle_lost(now, CLOSED);
        }
    }

    pub(crate) fn poll(&mut self, now: Duration) -> Option<Output> {
        if self.outputs.is_empty() {
            self.on_time(now);
        }
        let outcome = |(ticket, outcome)| Output::Outcome(ticket, outcome);
        self.outputs.pop_front().or_else(|| self.queue.poll_outcome().map(outcome))
    }

    pub(crate) fn wakes_at(&self) -> Duration {
        let answers = self.unanswered.values().map(|&(_, until)| until);
        let closes_at = self.closes_at.filter(|_| self.is_bound());
        let deadlines = answers.chain(closes_at).chain(self.state.until());
        deadlines.fold(self.queue.wakes_at(self.is_bound()), Duration::min)
    }

    fn on_time(&mut self, now: Duration) {
        if self.state.until().is_some_and(|until| until <= now) {
            self.on_deadline(now);
        }
        if self.give_up_answers(now, now, "no answer from the carrier") {
            self.outputs.push_back(Output::Fault("a submission got no answer".into()));
            if matches!(self.state, State::Bound { .. }) {
                self.probe(now);
            }
        }
        self.queue.expire(now);
        if !self.is_bound() {
            return;
        }
        let is_drained = self.queue.is_empty() && self.unacked.is_empty();
        if self.closes_at.is_some_and(|at| at <= now || is_drained) {
            self.state = State::Unbinding { until: now + UNBIND_WITHIN };
            self.request(Request::Unbind);
            return;
        }
        while let Some((ticket, body)) = self.queue.poll_part(now) {
            let sequence = self.request(Request::Submit(&body));
            self.unanswered.insert(sequence, (ticket, now + self.timeout));
        }
    }

    fn on_deadline(&mut self, now: Duration) {
        match self.state {
            State::BackingOff { .. } => {
                self.state = State::Connecting { until: now + self.timeout };
                self.outputs.push_back(Output::Connect);
            }
            State::Connecting { .. } => self.handle_lost(now, "cannot connect: timed out"),
            State::Binding { .. } => self.handle_lost(now, "no answer to the bind"),
            State::Bound { .. } => self.probe(now),
            State::Probing { .. } => self.handle_lost(now, "no answer to the keep-alive"),
            State::Unbinding { .. } => self.handle_lost(now, CLOSED),
            State::Closed => {}
        }
    }

    fn on_pdu(&mut self, now: Duration, sequence: u32, incoming: Incoming) {
        let is_binding = matches!(self.state, State::Binding { .. });
        if self.is_bound() {
            self.state = State::Bound { until: now + self.keepalive };
        }
        match incoming {
            Incoming::Bound if is_binding => {
                self.state = State::Bound { until: now + self.keepalive };
                (self.status, self.failures) = (LinkStatus::Up, 0);
            }
            Incoming::BindRefused { cause, blames_account: true } if is_binding => {
                self.disconnect(now, &cause, Backoff::new(self.rebind_after, REBIND_AFTER_MAX));
            }
            Incoming::BindRefused { cause, .. } if is_binding => self.handle_lost(now, &cause),
            Incoming::Bound | Incoming::BindRefused { .. } => {
                self.fault("unexpected bind response");
            }
            Incoming::Answer(_) if is_binding => self.handle_lost(now, "bind refused"),
            Incoming::Answer(answer) => self.on_answer(now, sequence, answer),
            Incoming::Report(report, replies) => {
                self.last_report += 1;
                self.unacked.insert(self.last_report, replies);
                self.outputs.push_back(Output::Report(self.last_report, report));
            }
            Incoming::Other { reply } => self.outputs.extend(reply.map(Output::Send)),
            Incoming::Unbind { reply } => {
                self.outputs.push_back(Output::Send(reply));
                self.handle_lost(now, "the carrier unbound");
            }
            Incoming::Unbound => self.handle_lost(now, "the carrier unbound"),
            Incoming::Unreadable { reply } => {
                self.outputs.extend(reply.map(Output::Send));
                self.fault("unreadable PDU");
            }
        }
    }

    fn on_answer(&mut self, now: Duration, sequence: u32, answer: Answer) {
        let Some((ticket, _)) = self.unanswered.remove(&sequence) else {
            return self.fault("an answer came late, or to nothing");
        };
        // A carrier says this only if it has forgotten the bind.
        let is_unbound = matches!(answer, Answer::NotSent { .. });
        self.queue.handle_answer(now, ticket, answer);
        if is_unbound {
            self.handle_lost(now, "the carrier has forgotten the bind");
        }
    }

    /// Stops waiting for the answers that are due by `due`, and says whether there were any.
    fn give_up_answers(&mut self, now: Duration, due: Duration, cause: &str) -> bool {
        let before = self.unanswered.len();
        for (_, (ticket, _)) in self.unanswered.extract_if(.., |_, (_, until)| *until <= due) {
            self.queue.handle_answer(now, ticket, Answer::Missing { cause: cause.to_owned() });
        }
        self.unanswered.len() < before
    }

    fn disconnect(&mut self, now: Duration, cause: &str, backoff: Backoff) {
        self.outputs.push_back(Output::Disconnect);
        self.received.clear();
        self.unacked.clear();
        self.give_up_answers(now, Duration::MAX, cause);
        if self.closes_at.is_some() {
            self.queue.give_back_all(CLOSED);
            self.state = State::Closed;
            return;
        }
        self.fault(cause);
        let pause = backoff.delay(self.failures);
        if self.is_bound() {
            // One lost connection is routine: the queue waits for the next.
            self.status = LinkStatus::Connecting;
        } else {
            self.failures = self.failures.saturating_add(1);
            self.status = LinkStatus::Down { cause: cause.to_owned() };
            self.queue.give_back_unstarted(cause);
        }
        self.state = State::BackingOff { until: now + pause };
    }

    fn probe(&mut self, now: Duration) {
        self.state = State::Probing { until: now + self.timeout };
        self.request(Request::KeepAlive);
    }

    fn request(&mut self, request: Request<'_>) -> u32 {
        self.last_sequence = self.last_sequence % SEQUENCE_MAX + 1;
        self.outputs.push_back(Output::Send(self.codec.encode(self.last_sequence, request)));
        self.last_sequence
    }

    fn fault(&mut self, cause: &str) {
        self.outputs.push_back(Output::Fault(cause.to_owned()));
    }
}

impl State {
    const fn until(self) -> Option<Duration> {
        match self {
            Self::BackingOff { until }
            | Self::Connecting { until }
            | Self::Binding { until }
            | Self::Bound { until }
            | Self::Probing { until }
            | Self::Unbinding { until } => Some(until),
            Self::Closed => None,
        }
    }
}
