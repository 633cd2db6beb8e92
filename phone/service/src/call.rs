//! The task of one call: its row in the log, its participant, and its end.
//!
//! `inbound` and `outbound` bring a call into its room, and then [`PhoneCall::attend`] serves
//! both alike.

use std::{
    collections::{BTreeMap, hash_map::Entry},
    convert::Infallible,
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};

use cluster_http::{Error, rate_limit::TokenBucket};
use phone_core::{
    call::{Call, LocalEnd},
    diagnosis::{Awaited, CallFacts, Symptom},
    flow::AddressGuard,
    message::Headers,
    rtp::Keystroke,
    sdp::{MasterKey, Negotiator},
};
use platform_runtime::spawn;
use proto::id::{Identity, RoomName};
use sfu_shard::api::TapBurst;
use state_calls::agents::{Outcome, Status};
use state_telephony::{
    sip_calls::{CallOutcome, Direction, SipCall, SipCallCommand, SipCalls},
    trunks::PinDigest,
};
use tokio::{
    net::UdpSocket,
    sync::{mpsc, oneshot, watch},
    task::JoinHandle,
    time::{Instant, interval},
};

use crate::{
    SipError,
    audio::{AudioChannels, AudioSettings, AudioTask, CallEvent, EventSender},
    ending::Ending,
    findings::report_trunk,
    inbox::Inbox,
    line::{Line, LineCommand, LineTask, TransferOrder},
    member::{Member, RoomWake},
    options::{CallOptions, carrier_attributes},
    party::is_shown_in,
    service::{Phone, count_dropped},
    traces::MediaMeter,
};

const EVENTS_MAX: usize = 64;
/// Bursts of the room's packets that wait for the audio.
const BURSTS_MAX: usize = 256;
/// Keys that a telephone may send into its room.
const KEYS_PER_SECOND: u32 = 20;
/// How often a ringing call says so again (RFC 3261 section 13.3.1.1).
const RING_EVERY: Duration = Duration::from_mins(1);
/// How long a telephone stays alone after its agent has failed for good. The back end has this long
/// to send somebody else.
const ABANDONED_FOR_MAX: Duration = Duration::from_secs(15);
/// How long a telephone stays in a room whose audio it cannot decrypt. An agent has this long to
/// bring some that it can hear.
const ENCRYPTED_FOR_MAX: Duration = Duration::from_secs(15);
/// The resolution of a call's deadlines.
pub(crate) const CHECK_EVERY: Duration = Duration::from_millis(250);
pub(crate) const STATUS: &str = "sip.callStatus";

/// How the API reaches a call of this node.
pub(crate) struct CallHandle {
    /// Its participant.
    pub(crate) seat: Option<(RoomName, Identity)>,
    pub(crate) transfers: mpsc::Sender<TransferOrder>,
}

/// The port of a call that is about to begin.
pub(crate) struct MediaPort {
    socket: UdpSocket,
    guard: AddressGuard,
}

impl MediaPort {
    pub(crate) fn bind(
        phone: &Phone,
        end: &LocalEnd,
        options: &CallOptions,
    ) -> std::io::Result<(Self, Negotiator)> {
        let socket = phone.ports.bind(&phone.config, phone.node.media_bind)?;
        let address = SocketAddr::new(end.address.ip(), socket.local_addr()?.port());
        let session_id = rand::random::<u32>() >> 1;
        let negotiator =
            Negotiator::new(address, options.media.clone(), session_id, MasterKey(rand::random()));
        Ok((Self { socket, guard: end.guard }, negotiator))
    }
}

/// A call of this node.
pub(crate) struct PhoneCall {
    pub(crate) phone: Arc<Phone>,
    pub(crate) record: SipCall,
    /// Its row exists, so its end must be stored.
    is_recorded: bool,
    /// It has come by a trunk that takes anybody's calls.
    pub(crate) may_be_of_scanner: bool,
    pub(crate) options: CallOptions,
    pub(crate) line: Line,
    pub(crate) audio: watch::Sender<AudioSettings>,
    audio_task: JoinHandle<CallOutcome>,
    meter: MediaMeter,
    pub(crate) packets: mpsc::Sender<TapBurst>,
    pub(crate) keystrokes: mpsc::Sender<Vec<Keystroke>>,
    pub(crate) events: mpsc::Receiver<CallEvent>,
    transfers: mpsc::Receiver<TransferOrder>,
    pub(crate) member: Option<Member>,
    key_budget: TokenBucket,
    /// Since when it rings, or waits for a PIN or for a host.
    pub(crate) waiting_since: Instant,
    pub(crate) awaited: Option<Awaited>,
    rang_at: Instant,
    /// We have sent the answer to an incoming call.
    pub(crate) is_answering: bool,
    answered_at: Option<Instant>,
    /// See [`Self::is_abandoned`].
    abandoned_at: Option<Instant>,
    /// See [`Self::has_only_encrypted_audio`].
    encrypted_since: Option<Instant>,
    /// The keys to send when an outgoing call is answered.
    pub(crate) extension: Vec<Keystroke>,
    /// The request that waits for the answer to an outgoing call.
    pub(crate) awaiting_answer: Option<oneshot::Sender<Result<(), SipError>>>,
    /// What the attributes must not show.
    pub(crate) hidden_numbers: Vec<String>,
    pub(crate) status: &'static str,
    /// The PIN of a meeting, if the caller has come by one.
    pub(crate) meeting_pin: Option<PinDigest>,
    /// Those of the far end's INVITE or answer.
    pub(crate) remote_headers: Headers,
    /// What the room has asked to send with the BYE.
    pub(crate) parting_headers: Headers,
}

/// What wakes a call.
enum Wake {
    Line,
    Audio,
    Event(CallEvent),
    Transfer(TransferOrder),
    Room(RoomWake),
    Check,
}

impl PhoneCall {
    /// Starts its audio. `None`: this node has a call with the record's id.
    pub(crate) fn new(
        phone: &Arc<Phone>,
        record: SipCall,
        call_id: &str,
        options: CallOptions,
        call: Call,
        inbox: Inbox,
        port: MediaPort,
    ) -> Option<(Self, LineTask)> {
        let (transfer_sender, transfers) = mpsc::channel(1);
        match phone.calls.lock().entry(record.id.clone()) {
            Entry::Occupied(_) => return None,
            Entry::Vacant(place) => {
                place.insert(CallHandle { seat: None, transfers: transfer_sender })
            }
        };
        metrics::gauge!("stoa_sip_calls").increment(1);
        let meter = phone.traces.begin_call(&record.id, call_id);

        let discards_early_media =
            record.direction == Direction::Outbound && !phone.config.early_media;
        let (audio, settings) =
            watch::channel(AudioSettings { discards_early_media, ..AudioSettings::default() });
        let (event_sender, events) = EventSender::channel(EVENTS_MAX);
        let (packets, tapped) = mpsc::channel(BURSTS_MAX);
        let (keystrokes, pressed) = mpsc::channel(EVENTS_MAX);
        let (line, task) =
            Line::new(phone, &record.id, call, inbox, audio.clone(), event_sender.clone());
        let channels = AudioChannels {
            settings,
            packets: tapped,
            keystrokes: pressed,
            events: event_sender,
            meter: meter.clone(),
        };
        let audio_task =
            spawn::task(AudioTask::new(Arc::clone(phone), port.socket, port.guard, channels).run());

        let now = Instant::now();
        let call = Self {
            phone: Arc::clone(phone),
            record,
            is_recorded: false,
            may_be_of_scanner: false,
            options,
            line,
            audio,
            audio_task,
            meter,
            packets,
            keystrokes,
            events,
            transfers,
            member: None,
            key_budget: TokenBucket::full(now, KEYS_PER_SECOND),
            waiting_since: now,
            awaited: None,
            rang_at: now,
            is_answering: false,
            answered_at: None,
            abandoned_at: None,
            encrypted_since: None,
            extension: Vec::new(),
            awaiting_answer: None,
            hidden_numbers: Vec::new(),
            status: "",
            meeting_pin: None,
            remote_headers: Vec::new(),
            parting_headers: Vec::new(),
        };
        Some((call, task))
    }

    /// Stores its row, within the cluster's limits. If the outcome is unknown, the call does not
    /// begin, and [`crate::orphans`] removes the row.
    pub(crate) async fn record(&mut self) -> Result<(), Error> {
        let call = Box::new(self.record.clone());
        let command = SipCallCommand::Begin { call, limits: self.phone.limits() };
        self.phone.submit_within_limits(&command).await?;
        self.is_recorded = true;
        tracing::info!(call = self.record.id, direction = ?self.record.direction, trunk = self.record.trunk, "call began");
        Ok(())
    }

    /// Serves a call whose participant is in its room, until it ends.
    pub(crate) async fn attend(&mut self) -> Result<Infallible, Ending> {
        let mut settings = self.audio.subscribe();
        let mut checks = interval(CHECK_EVERY);
        self.line.progress.mark_changed();
        settings.mark_changed();
        loop {
            let wake = tokio::select! {
                Ok(()) = self.line.progress.changed() => Wake::Line,
                Ok(()) = settings.changed() => Wake::Audio,
                Some(event) = self.events.recv() => Wake::Event(event),
                Some(order) = self.transfers.recv() => Wake::Transfer(order),
                wake = Member::next(&mut self.member) => Wake::Room(wake),
                _ = checks.tick() => Wake::Check,
            };
            match wake {
                Wake::Line => self.on_progress().await?,
                Wake::Audio => self.follow_hold().await,
                Wake::Event(event) => self.on_event(event).await?,
                Wake::Transfer(mut order) => {
                    order.headers.extend(self.mapped_headers());
                    self.line.command(LineCommand::Transfer(order)).await;
                }
                Wake::Room(wake) => self.on_room(wake).await?,
                Wake::Check => {
                    self.follow_hold().await;
                    self.check_deadlines().await?;
                }
            }
            self.answer_if_audible().await;
        }
    }

    async fn on_progress(&mut self) -> Result<(), Ending> {
        let progress = self.line.progress.borrow_and_update().clone();
        if progress.answered.is_some() {
            self.note_answer();
        }
        if let Some(end) = progress.end {
            return Err(Ending::of_line(end));
        }

        match progress.answered {
            Some(headers) if !self.is_listening() => {
                self.listen().await;
                if self.record.direction == Direction::Outbound {
                    self.remote_headers.clone_from(&headers);
                    self.replace_calls_on_answer().await;
                }
                let extension = std::mem::take(&mut self.extension);
                let status = if extension.is_empty() { "active" } else { "automation" };
                self.set_status(status, self.attributes_of(&headers)).await;
                if !extension.is_empty() {
                    let _ = self.keystrokes.send(extension).await;
                }
                if let Some(waiting) = self.awaiting_answer.take() {
                    let _ = waiting.send(Ok(()));
                }
            }
            None if progress.is_ringing => self.set_status("ringing", BTreeMap::new()).await,
            Some(_) | None => {}
        }
        Ok(())
    }

    pub(crate) fn note_answer(&mut self) {
        if self.answered_at.is_none() {
            self.answered_at = Some(Instant::now());
            self.audio.send_modify(|audio| audio.media_timeout = Some(self.options.media_timeout));
        }
    }

    async fn on_event(&mut self, event: CallEvent) -> Result<(), Ending> {
        match event {
            CallEvent::Key(key) => {
                match self.key_budget.take(Instant::now(), KEYS_PER_SECOND, KEYS_PER_SECOND) {
                    Ok(()) => self.publish_key(key).await,
                    Err(_) => count_dropped("key"),
                }
            }
            CallEvent::KeysSent => self.set_status("active", BTreeMap::new()).await,
            CallEvent::MediaTimeout => return Err(Ending::media_timeout()),
        }
        Ok(())
    }

    /// An incoming call rings until there is something to hear, so that no greeting is lost.
    async fn answer_if_audible(&mut self) {
        if self.record.direction == Direction::Inbound
            && !self.is_answering
            && self.has_audio_to_hear()
        {
            self.answer().await;
        }
    }

    pub(crate) async fn answer(&mut self) {
        self.is_answering = true;
        self.awaited = None;
        let headers = [self.options.headers.clone(), self.mapped_headers()].concat();
        self.line.command(LineCommand::Answer(headers)).await;
    }

    pub(crate) async fn check_deadlines(&mut self) -> Result<(), Ending> {
        let ceiling = Duration::from_secs(self.phone.config.call_max_s.into());
        let lasts_max = self.options.lasts_max.map_or(ceiling, |own| own.min(ceiling));
        if self.answered_at.is_some_and(|at| at.elapsed() >= lasts_max) {
            return Err(Ending::too_long());
        }
        let is_waiting =
            self.member.is_none() || (self.answered_at.is_none() && !self.is_answering);
        if is_waiting && self.waiting_since.elapsed() >= self.options.rings_for {
            return Err(match self.record.direction {
                Direction::Inbound => Ending::not_taken(self.options.unanswered_status),
                Direction::Outbound => Ending::unanswered(),
            });
        }
        self.abandoned_at =
            self.is_abandoned().then(|| self.abandoned_at.unwrap_or_else(Instant::now));
        if self.abandoned_at.is_some_and(|at| at.elapsed() >= ABANDONED_FOR_MAX) {
            return Err(Ending::abandoned());
        }
        self.encrypted_since = self
            .has_only_encrypted_audio()
            .then(|| self.encrypted_since.unwrap_or_else(Instant::now));
        if self.encrypted_since.is_some_and(|at| at.elapsed() >= ENCRYPTED_FOR_MAX) {
            return Err(Ending::encrypted());
        }
        if self.rang_at.elapsed() >= RING_EVERY {
            self.rang_at = Instant::now();
            self.line.command(LineCommand::Ring).await;
        }
        Ok(())
    }

    /// Whether the last agent has failed during this call, none will follow, and nothing else is
    /// there to hear. An agent that left in good order may have parked the call, and in a meeting
    /// it is usual to wait alone.
    fn is_abandoned(&self) -> bool {
        let Some(placement) = &self.record.placement else { return false };
        let room = &placement.room;
        let state = self.phone.log.state();
        let statuses = || state.agents.jobs_of(room).map(|job| &job.status);
        let ends = statuses().filter_map(|status| match status {
            Status::Ended { outcome, at, .. } => Some((*at, matches!(outcome, Outcome::Failed(_)))),
            _ => None,
        });

        ends.max().is_some_and(|(at, has_failed)| has_failed && at >= self.record.began_at)
            && statuses().all(|status| matches!(status, Status::Ended { .. }))
            && self.answered_at.is_some()
            && self.member.is_some()
            && self.meeting_pin.is_none()
            && state.admissions.of(room).is_none()
            && state.rooms.keepers(room) == 1
            && !self.has_audio_to_hear()
    }

    /// The attributes for the headers of the far end, without those that show a hidden number.
    pub(crate) fn attributes_of(&self, headers: &[(String, String)]) -> BTreeMap<String, String> {
        // The guests of a meeting need not know the account at the carrier.
        let is_shown = self.phone.config.carrier_attributes && self.meeting_pin.is_none();
        let mut attributes = carrier_attributes(if is_shown { headers } else { &[] });
        attributes.extend(self.options.attributes_of(headers));
        attributes.retain(|_, value| !self.shows_hidden_number(value));
        attributes
    }

    pub(crate) fn shows_hidden_number(&self, value: &str) -> bool {
        self.hidden_numbers.iter().any(|number| is_shown_in(value, number))
    }

    /// The attributes that every call has.
    pub(crate) fn own_attributes(&self, full_id: &str, host: &str) -> BTreeMap<String, String> {
        let SipCall { id, trunk, from, to, direction, placement, .. } = &self.record;
        let (theirs, ours) = if *direction == Direction::Inbound { (from, to) } else { (to, from) };
        let rule = placement.as_ref().map_or("", |placement| &placement.rule);
        let full_id = if self.shows_hidden_number(full_id) { "" } else { full_id };
        let mut pairs: Vec<(&str, &str)> = vec![
            ("sip.callID", id),
            ("sip.callIDFull", full_id),
            ("sip.trunkID", trunk),
            ("sip.ruleID", rule),
            (STATUS, self.status),
        ];
        if self.hidden_numbers.is_empty() {
            pairs.extend([
                ("sip.phoneNumber", theirs.as_str()),
                ("sip.trunkPhoneNumber", ours),
                ("sip.hostname", host),
            ]);
        }
        let given = pairs.into_iter().filter(|(_, value)| !value.is_empty());
        given.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    fn mapped_headers(&self) -> Headers {
        self.member
            .as_ref()
            .map(|member| self.options.headers_of(&member.attributes))
            .unwrap_or_default()
    }

    fn facts(&self) -> CallFacts {
        let signalling = self.phone.traces.of_call(&self.record.id).facts();
        CallFacts { signalling, media: self.meter.facts(), awaited: self.awaited }
    }

    /// Tells the health whether an inbound call that a rule has placed came to a conversation.
    fn report_rule(&self, is_heard: bool, symptom: &Symptom, cause: &str) {
        let Some(placement) = &self.record.placement else { return };
        let is_decided =
            matches!(symptom, Symptom::Stated(_)) || self.awaited == Some(Awaited::Admission);
        if is_heard {
            self.phone.inbound_failures.clear(&placement.rule);
        } else if !is_decided && !self.may_be_of_scanner {
            self.phone.inbound_failures.add(&placement.rule, cause);
        }
    }

    /// Hangs up, leaves the room and stores the outcome.
    pub(crate) async fn finish(mut self, ending: Ending) {
        let is_outbound = self.record.direction == Direction::Outbound;
        let cause = self.facts().cause_of(&ending.symptom);
        let ending = if is_outbound { ending.for_outbound() } else { ending };
        let headers = [self.mapped_headers(), self.parting_headers.clone()].concat();
        self.line.command(LineCommand::HangUp(ending.status.code, headers)).await;
        // It must not hear or be heard while the log is slow.
        drop(std::mem::replace(&mut self.keystrokes, mpsc::channel(1).0));
        let audio = (&mut self.audio_task).await.unwrap_or_default();
        self.leave(ending.reason).await;

        let is_answered = self.line.progress.borrow().answered.is_some();
        let status = if is_answered || self.is_answering { 200 } else { ending.status.code };
        if is_outbound {
            report_trunk(&self.record.trunk, ending.reason, &cause);
        } else {
            self.report_rule(is_answered && audio.packets_received > 0, &ending.symptom, &cause);
        }
        if self.is_recorded {
            let SipCall { id, direction, .. } = &self.record;
            log_end(&self.record, status, &cause);
            let direction = if *direction == Direction::Inbound { "inbound" } else { "outbound" };
            let outcome = if is_answered { "answered" } else { "unanswered" };
            metrics::counter!("stoa_sip_calls_total", "direction" => direction, "outcome" => outcome).increment(1);

            let outcome = CallOutcome { cause: cause.clone(), status, ..audio };
            let end = SipCallCommand::End { id: id.clone(), outcome };
            // Another node may have ended it, if this one was out of reach.
            let _ = self.phone.log.submit_until_applied::<SipCalls>(&end).await;
        }
        // Only now, so that the back end can dial the same number again at once.
        if let Some(waiting) = self.awaiting_answer.take() {
            let failure = SipError::call_failed(ending.status, cause);
            let _ = waiting.send(if is_answered { Ok(()) } else { Err(failure) });
        }
    }
}

impl Drop for PhoneCall {
    fn drop(&mut self) {
        self.phone.traces.end_call(&self.record.id, self.is_recorded);
        self.phone.calls.lock().remove(&self.record.id);
        metrics::gauge!("stoa_sip_calls").decrement(1);
    }
}

/// The log outlasts the list of calls, so its line has what a call is looked up by.
pub(crate) fn log_end(call: &SipCall, status: u16, cause: &str) {
    let room = call.placement.as_ref().map(|seat| seat.room.as_str());
    let identity = call.placement.as_ref().map(|seat| seat.identity.as_str());
    tracing::info!(call = call.id, trunk = call.trunk, room, identity, status, cause, "call ended");
}

/// Runs `steps` unless the node stops first.
pub(crate) async fn until_ended(
    phone: &Phone,
    steps: impl Future<Output = Result<Infallible, Ending>>,
) -> Ending {
    tokio::select! {
        Err(ending) = steps => ending,
        () = phone.hang_up.cancelled() => Ending::node_stops(),
    }
}
