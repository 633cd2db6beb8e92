//! The last SIP messages of each call, refusal and registration, without credentials.
//!
//! A [`Trace`] has the messages of one `Call-ID`. It exists while something holds it, and the
//! transport adds to it whatever passes with that `Call-ID`. So no other part records anything, and
//! the holders' limits bound the memory:
//!
//! | holder | limit |
//! |---|---|
//! | a call under way, or one of the last that have ended | `sip.calls_max`, and [`ENDED_MAX`] |
//! | a refusal, or a challenge that awaits its answer | those of `refusals` and `challenges` |
//! | a registration | one for each account |
//!
//! Messages are personal data. They stay in this node's memory, out of the cluster's log and its
//! backups, and go after `sip.messages_kept_s`.

mod ladder;
mod media;

use std::{
    collections::{HashMap, VecDeque},
    sync::{Arc, Weak},
    time::Duration,
};

use cluster_log::LogClient;
use parking_lot::Mutex;
use phone_core::{
    diagnosis::SignallingFacts,
    flow::Flow,
    message::{Message, Status},
    redaction::{call_id_of, redact},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_telephony::sip_calls::ENDED_MAX;
use tokio::{sync::Notify, time::sleep};

use self::ladder::{Ladder, SipTraceEntry};
pub(crate) use self::{ladder::SipTraceKind, media::MediaMeter};

/// Expired messages are never shown, and leave the memory within this time.
const SWEEP_EVERY: Duration = Duration::from_mins(1);

/// The kept SIP messages of a call, a refusal or a registration.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SipTrace {
    /// The oldest first. Empty if they have expired, or their node has stopped since.
    entries: Vec<SipTraceEntry>,
    /// Only of a call that has had audio.
    media: Option<media::SipMediaFigures>,
    /// The nodes that may have the messages, and did not respond.
    unreached_nodes: Vec<u16>,
}

impl SipTrace {
    pub(crate) fn missing(unreached_nodes: Vec<u16>) -> Self {
        Self { unreached_nodes, ..Self::default() }
    }
}

/// A BYE that was refused, or never answered. It fails after the call's row has its outcome.
#[derive(Serialize, Deserialize)]
pub(crate) struct FailedHangUp {
    pub(crate) call: String,
    pub(crate) cause: String,
}

/// All traces of a node.
pub(crate) struct Traces {
    shared: Arc<Shared>,
    calls: Mutex<Calls>,
}

struct Shared {
    /// The clock.
    log: LogClient,
    kept_ms: u64,
    by_call_id: Mutex<HashMap<String, Weak<Recording>>>,
    opened: Notify,
}

#[derive(Default)]
struct Calls {
    by_id: HashMap<String, (Trace, MediaMeter)>,
    /// The ids of those that have ended, the oldest first.
    ended: VecDeque<String>,
}

/// Keeps the messages of one `Call-ID`. Cheap to clone. The default one keeps nothing.
#[derive(Clone, Default)]
pub(crate) struct Trace(Option<Arc<Recording>>);

struct Recording {
    shared: Arc<Shared>,
    call_id: String,
    ladder: Mutex<Ladder>,
    facts: Mutex<SignallingFacts>,
    /// Why the call's BYE has failed.
    hang_up_failure: Mutex<Option<String>>,
}

impl Traces {
    pub(crate) fn new(log: LogClient, kept_s: u32) -> Self {
        let kept_ms = u64::from(kept_s) * 1_000;
        let shared = Shared { log, kept_ms, by_call_id: Mutex::default(), opened: Notify::new() };
        Self { shared: Arc::new(shared), calls: Mutex::default() }
    }

    /// The trace of a `Call-ID`, which begins now unless it exists.
    pub(crate) fn open(&self, call_id: &str) -> Trace {
        let mut by_call_id = self.shared.by_call_id.lock();
        if let Some(recording) = by_call_id.get(call_id).and_then(Weak::upgrade) {
            return Trace(Some(recording));
        }

        let recording = Arc::new(Recording {
            shared: Arc::clone(&self.shared),
            call_id: call_id.to_owned(),
            ladder: Mutex::default(),
            facts: Mutex::default(),
            hang_up_failure: Mutex::default(),
        });
        by_call_id.insert(call_id.to_owned(), Arc::downgrade(&recording));
        self.shared.opened.notify_one();
        Trace(Some(recording))
    }

    /// The trace of a request that has just passed the transport, and may be its first message.
    pub(crate) fn open_with(&self, request: &Message, flow: &Flow) -> Trace {
        let is_recorded = self.find(request.call_id()).0.is_some();
        let trace = self.open(request.call_id());
        if !is_recorded {
            trace.record(SipTraceKind::Received, flow, &request.to_bytes());
        }
        trace
    }

    /// Takes every message that is sent or received.
    pub(crate) fn record(&self, kind: SipTraceKind, flow: &Flow, message: &[u8]) {
        if message.trim_ascii().is_empty() {
            return;
        }
        tracing::trace!(
            ?kind,
            peer = %flow.peer,
            transport = flow.transport.name(),
            text = redact(message, kind == SipTraceKind::Sent),
            "SIP message"
        );
        self.of_message(message).record(kind, flow, message);
    }

    pub(crate) fn of_message(&self, message: &[u8]) -> Trace {
        call_id_of(message).map(|call_id| self.find(call_id)).unwrap_or_default()
    }

    fn find(&self, call_id: &str) -> Trace {
        Trace(self.shared.by_call_id.lock().get(call_id).and_then(Weak::upgrade))
    }

    /// Keeps a call's messages under its id.
    pub(crate) fn begin_call(&self, id: &str, call_id: &str) -> MediaMeter {
        let trace = self.open(call_id);
        let meter = MediaMeter::default();
        let mut calls = self.calls.lock();
        // A repeated INVITE may begin a call again that has ended.
        calls.ended.retain(|ended| ended != id);
        calls.by_id.insert(id.to_owned(), (trace, meter.clone()));
        meter
    }

    /// Keeps them for as long as the history may list the call.
    pub(crate) fn end_call(&self, id: &str, is_in_history: bool) {
        let mut calls = self.calls.lock();
        if !is_in_history {
            calls.by_id.remove(id);
            return;
        }

        calls.ended.push_back(id.to_owned());
        if calls.ended.len() as u64 > ENDED_MAX
            && let Some(oldest) = calls.ended.pop_front()
        {
            calls.by_id.remove(&oldest);
        }
    }

    pub(crate) fn of_call(&self, id: &str) -> Trace {
        self.calls.lock().by_id.get(id).map(|(trace, _)| trace.clone()).unwrap_or_default()
    }

    /// Whether a call of this node has this `Call-ID`, or had it lately.
    pub(crate) fn has_call(&self, call_id: &str) -> bool {
        let calls = self.calls.lock();
        let mut recordings = calls.by_id.values().filter_map(|(trace, _)| trace.0.as_ref());
        recordings.any(|recording| recording.call_id == call_id)
    }

    pub(crate) fn failed_hang_ups(&self) -> Vec<FailedHangUp> {
        let calls = self.calls.lock();
        let failures = calls.by_id.iter().filter_map(|(id, (trace, _))| {
            let cause = trace.0.as_ref()?.hang_up_failure.lock().clone()?;
            Some(FailedHangUp { call: id.clone(), cause })
        });
        failures.collect()
    }

    /// `None`: this node has no such call.
    pub(crate) fn show_call(&self, id: &str) -> Option<SipTrace> {
        let (trace, meter) = self.calls.lock().by_id.get(id).cloned()?;
        let shown = trace.show();
        // The figures have addresses, and so expire with the last message.
        let is_over = self.calls.lock().ended.iter().any(|ended| ended == id);
        let has_expired = is_over && shown.entries.is_empty();
        Some(SipTrace { media: meter.figures().filter(|_| !has_expired), ..shown })
    }

    /// Removes expired messages from now on. It does not wake a node that has no trace.
    pub(crate) async fn keep_sweeping(&self) {
        loop {
            // Dropping the last holder of a recording takes the lock.
            let all: Vec<_> = self.shared.by_call_id.lock().values().cloned().collect();
            all.iter().filter_map(Weak::upgrade).for_each(|recording| recording.expire());

            if all.is_empty() {
                self.shared.opened.notified().await;
            }
            sleep(SWEEP_EVERY).await;
        }
    }
}

impl Trace {
    /// Adds a line of the node's own, such as why a message could not be delivered.
    pub(crate) fn note(&self, text: &str) {
        if let Some(recording) = &self.0 {
            recording.push(SipTraceEntry::note(recording.shared.log.now().0, text));
        }
    }

    pub(crate) fn note_connect_failure(&self, cause: &str) {
        self.note(cause);
        if let Some(recording) = &self.0 {
            recording.facts.lock().note_connect_failure(cause);
        }
    }

    pub(crate) fn note_hang_up_failure(&self, cause: &str) {
        self.note(cause);
        if let Some(recording) = &self.0 {
            *recording.hang_up_failure.lock() = Some(cause.to_owned());
        }
    }

    pub(crate) fn facts(&self) -> SignallingFacts {
        self.0.as_ref().map(|recording| recording.facts.lock().clone()).unwrap_or_default()
    }

    /// See [`SignallingFacts::explain`].
    pub(crate) fn explain(&self, status: &Status) -> String {
        self.facts().explain(status)
    }

    pub(crate) fn show(&self) -> SipTrace {
        let Some(recording) = &self.0 else { return SipTrace::default() };
        recording.expire();
        SipTrace { entries: recording.ladder.lock().entries(), ..SipTrace::default() }
    }

    fn record(&self, kind: SipTraceKind, flow: &Flow, message: &[u8]) {
        let Some(recording) = &self.0 else { return };
        match Message::parse(message) {
            Ok(sent) if kind == SipTraceKind::Sent => recording.facts.lock().note_sent(&sent, flow),
            Ok(received) => recording.facts.lock().note_received(&received),
            Err(_) => {}
        }

        let text = redact(message, kind == SipTraceKind::Sent);
        recording.push(SipTraceEntry::message(recording.shared.log.now().0, kind, flow, &text));
    }
}

impl Recording {
    fn push(&self, entry: SipTraceEntry) {
        if self.shared.kept_ms > 0 {
            self.ladder.lock().push(entry);
        }
    }

    fn expire(&self) {
        let oldest_kept = self.shared.log.now().0.saturating_sub(self.shared.kept_ms);
        self.ladder.lock().forget_before(oldest_kept);
    }
}

impl Drop for Recording {
    fn drop(&mut self) {
        let mut by_call_id = self.shared.by_call_id.lock();
        // Another recording may have taken its place already.
        if by_call_id.get(&self.call_id).is_some_and(|known| known.strong_count() == 0) {
            by_call_id.remove(&self.call_id);
        }
    }
}
