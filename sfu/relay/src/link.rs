//! One link: both directions between a shard of this node and a shard of another. Hot path.

use std::{mem, net::SocketAddr, time::Duration};

use bytes::Bytes;
use proto::{
    id::{DataTrackId, ShardId, TrackKey},
    time::Instant,
};

use crate::{
    data_track::{DataQueue, Fragment, Reassembly},
    envelope::{Endpoint, Envelope, Refusal, Transmit},
    estimator::Estimator,
    exports::Exports,
    media::{Alias, KeyframePart, RelayedPacket},
    message::{ControlPacket, DATA_TRACK, Echo, ITEMS_MAX, MEDIA, ReceiverTotals, Status},
    path::Path,
    receiver::Receiver,
    sender::{Queued, Sender},
    stats::LinkStats,
};

/// How often shedding is reconsidered and old packets are dropped.
const TICK: Duration = Duration::from_millis(50);

/// Video that waits longer in the pacer starts shedding, if the load exceeds the budget.
const BACKLOG_MAX: Duration = Duration::from_millis(30);

/// The last media packet is suspected lost when it is unreported this long beyond a round trip.
const TAIL_PROBE_AFTER: Duration = Duration::from_millis(30);
const TAIL_PROBES_MAX: u8 = 4;

/// Body length of the padding that probes for bandwidth.
const PROBE_LEN: usize = 1_150;

/// What a datagram brought for the caller.
#[derive(Debug)]
pub enum Received {
    /// A packet of an imported track. Redundancy may deliver it twice.
    Media(Alias, RelayedPacket),
    /// The state of imported tracks at their origin.
    Status(Vec<Status>),
    /// A packet of a data track.
    Data(DataTrackId, Bytes),
    /// Nothing: it was for the link itself.
    Nothing,
}

/// The newest media packet, until a report covers it.
#[derive(Clone, Copy, Debug)]
struct Tail {
    number: u64,
    probe_at: Instant,
    probes: u8,
}

/// A link. After inputs, and at [`Self::due_at`], call [`Self::on_time`], drain
/// [`Exports::poll_change`], and call [`Self::transmit`].
#[derive(Debug)]
pub struct Link {
    /// The tracks that it sends.
    pub exports: Exports,
    envelope: Envelope,
    path: Path,
    receiver: Receiver,
    sender: Sender,
    estimator: Estimator,
    data: DataQueue,
    reassembly: Reassembly,
    /// Echoes to answer and aliases to release, [`ITEMS_MAX`] each; the other side repeats both.
    echoes: Vec<(SocketAddr, Echo)>,
    releases: Vec<Alias>,
    tail: Option<Tail>,
    tick_at: Instant,
    stats: LinkStats,
}

impl Link {
    /// A link to a shard with these candidate addresses; `None` if the version is not understood.
    ///
    /// There must never be a second one for the same secret and shards: it would repeat nonces.
    #[must_use]
    pub fn new(local: &Endpoint, remote: ShardId, candidates: &[SocketAddr]) -> Option<Self> {
        Some(Self {
            exports: Exports::default(),
            envelope: Envelope::new(local, remote)?,
            path: Path::new(candidates),
            receiver: Receiver::new(),
            sender: Sender::default(),
            estimator: Estimator::default(),
            data: DataQueue::default(),
            reassembly: Reassembly::default(),
            echoes: Vec::new(),
            releases: Vec::new(),
            tail: None,
            tick_at: Instant(0),
            stats: LinkStats::default(),
        })
    }

    /// Decrypts a datagram in place and handles it.
    ///
    /// # Errors
    /// Why it was refused.
    pub fn receive(
        &mut self,
        now: Instant,
        source: SocketAddr,
        datagram: &mut [u8],
    ) -> Result<Received, Refusal> {
        let len = datagram.len();
        let (kind, number, body) = self.envelope.open(datagram)?;
        if !self.receiver.accept(now, number, len) {
            return Err(Refusal::Replayed);
        }
        self.stats.packets_received += 1;
        self.stats.bytes_received += len as u64;
        if kind == MEDIA {
            self.receiver.elicit_report(now);
            let (alias, media) = RelayedPacket::read(body).ok_or(Refusal::Malformed)?;
            return Ok(Received::Media(alias, media));
        }
        if kind == DATA_TRACK {
            self.path.on_use(now);
            self.receiver.elicit_report(now);
            let whole = self.reassembly.push(Fragment::read(body).ok_or(Refusal::Malformed)?);
            return Ok(whole.map_or(Received::Nothing, |(id, packet)| Received::Data(id, packet)));
        }
        match ControlPacket::read(kind, body).ok_or(Refusal::Malformed)? {
            ControlPacket::Status(statuses) => {
                self.path.on_use(now);
                return Ok(Received::Status(statuses));
            }
            ControlPacket::Padding(_) => self.receiver.elicit_report(now),
            ControlPacket::Report(report, missing) => self.on_report(now, report, &missing),
            ControlPacket::Echo(_) if self.echoes.len() >= ITEMS_MAX => self.stats.dropped += 1,
            ControlPacket::Echo(echo) => {
                self.path.on_echo(source);
                self.echoes.push((source, echo));
            }
            ControlPacket::EchoReply(echo) => self.path.on_reply(now, echo),
            ControlPacket::Release(aliases) => {
                aliases.into_iter().for_each(|a| self.exports.stop(a));
            }
        }
        Ok(Received::Nothing)
    }

    /// Queues a packet of an exported track.
    pub fn send(&mut self, now: Instant, track: TrackKey, mut media: RelayedPacket) {
        let starts = media.keyframe == KeyframePart::First;
        let Some(alias) = self.exports.admit(track, &mut media) else { return };
        let packet = Queued { track, alias, media, queued_at: now, is_copy: false };
        // Audio cannot wait for a retransmission, and a key frame is held up without its first
        // packet.
        if self.estimator.is_lossy() && (starts || packet.media.is_audio()) {
            self.sender.push(Queued { is_copy: true, ..packet.clone() }, false);
        }
        self.sender.push(packet, false);
    }

    /// Queues a packet of a data track, of at most 65 535 bytes.
    pub fn send_data(&mut self, now: Instant, track: DataTrackId, packet: Bytes) {
        self.path.on_use(now);
        self.data.push(now, track, packet);
    }

    /// Notes that a track was requested of the other node. If the path is broken, nothing arrives
    /// that would end the link's idleness.
    pub fn expect_media(&mut self, now: Instant) {
        self.path.on_use(now);
    }

    /// Tells the other side to stop a track that is not imported here.
    pub fn release(&mut self, alias: Alias) {
        if self.releases.len() < ITEMS_MAX && !self.releases.contains(&alias) {
            self.releases.push(alias);
        }
    }

    /// Sheds or restores encodings, and drops old packets.
    pub fn on_time(&mut self, now: Instant) {
        if now < self.tick_at {
            return;
        }
        self.tick_at = now + TICK;
        if self.exports.tracks().next().is_some() {
            self.path.on_use(now);
        }

        let is_behind = self.sender.backlog(now) > Some(BACKLOG_MAX);
        match self.estimator.budget() {
            Some(budget) if is_behind || self.estimator.is_draining() => {
                self.exports.shed(now, budget);
            }
            budget => self.exports.restore(now, budget),
        }
        if self.estimator.capacity().is_some() {
            self.exports.follow_speakers();
            let is_short = is_behind || self.exports.shed_count() > 0 || !self.data.is_empty();
            self.estimator.on_time(now, is_short && self.is_up() == Some(true));
        }
        self.exports.repeat_statuses(now);
        self.data.expire(now);
        self.sender.expire(now, |packet| self.exports.is_sent(packet.track, packet.media.quality));
    }

    /// Writes the datagrams that are due.
    pub fn transmit(&mut self, now: Instant, out: &mut impl Transmit) {
        for (to, echo) in mem::take(&mut self.echoes) {
            self.write(now, to, &ControlPacket::EchoReply(echo), out);
        }
        for (to, echo) in self.path.poll_echoes(now) {
            self.write(now, to, &ControlPacket::Echo(echo), out);
        }
        let Some(to) = self.path.selected else {
            if self.is_up() == Some(false) {
                self.exports.statuses.clear();
            }
            return;
        };
        while let Some(report) = self.receiver.poll_report(now) {
            self.write(now, to, &report, out);
        }
        if !self.releases.is_empty() {
            let release = ControlPacket::Release(mem::take(&mut self.releases));
            self.write(now, to, &release, out);
        }
        while !self.exports.statuses.is_empty() {
            let due = std::iter::from_fn(|| self.exports.statuses.pop_first()).take(ITEMS_MAX);
            let statuses = ControlPacket::Status(due.map(|(_, status)| status).collect());
            self.write(now, to, &statuses, out);
        }
        self.transmit_media(now, to, out);
    }

    /// When something is due without an input.
    #[must_use]
    pub fn due_at(&self, now: Instant) -> Instant {
        let is_paced = self.estimator.is_probing()
            || self.sender.backlog(now).is_some()
            || !self.data.is_empty();
        let deadlines = [
            self.receiver.report_at,
            self.tail.map(|tail| tail.probe_at),
            is_paced.then_some(self.sender.free_at),
            self.exports.tracks().next().map(|_| self.tick_at),
        ];
        let deadlines = deadlines.into_iter().flatten().filter(|_| self.path.selected.is_some());
        deadlines.fold(self.path.echo_at, Instant::min)
    }

    /// Whether the other shard answers; `None` while the first echoes are under way.
    #[must_use]
    pub fn is_up(&self) -> Option<bool> {
        self.path.is_up()
    }

    /// The statistics, with the counts since the last call.
    pub fn take_stats(&mut self) -> LinkStats {
        let counts = mem::take(&mut self.stats);
        let dropped = mem::take(&mut self.sender.dropped) + mem::take(&mut self.receiver.overflows);
        LinkStats {
            dropped: counts.dropped + dropped + mem::take(&mut self.data.dropped),
            round_trip: self.path.round_trip,
            estimate: self.estimator.capacity(),
            shed: self.exports.shed_count(),
            up: u64::from(self.is_up() == Some(true)),
            down: u64::from(self.is_up() == Some(false)),
            ..counts
        }
    }

    fn on_report(&mut self, now: Instant, report: ReceiverTotals, missing: &[(u64, u16)]) {
        self.path.on_report();
        self.tail.take_if(|tail| tail.number <= report.newest);
        if let Some(sent_at) = self.sender.sent_at(report.newest) {
            self.estimator.on_report(now, sent_at, report);
        }
        let end = self.sender.newest + 1;
        for number in missing.iter().flat_map(|(first, n)| (*first..end).take(usize::from(*n))) {
            let Some(packet) = self.sender.take(number) else { continue };
            self.stats.lost += 1;
            if packet.is_fresh(now) && self.exports.is_sent(packet.track, packet.media.quality) {
                self.stats.retransmitted += 1;
                self.sender.push(packet, true);
            }
        }
    }

    fn transmit_media(&mut self, now: Instant, to: SocketAddr, out: &mut impl Transmit) {
        let probe_at = now + self.path.round_trip.unwrap_or_default() + TAIL_PROBE_AFTER;
        while let Some((packet, padding)) = self.sender.pop(now) {
            let number = self.sender.newest + 1;
            let body = |bytes: &mut Vec<u8>| packet.media.write(packet.alias, padding, bytes);
            let len = self.envelope.seal(MEDIA, number, to, out, body);
            self.on_sent(now, len, Some(packet));
            self.tail = Some(Tail { number, probe_at, probes: 1 });
        }
        self.transmit_data(now, to, out);
        if let Some(tail) = self.tail.take_if(|tail| tail.probe_at <= now) {
            self.write(now, to, &ControlPacket::Padding(0), out);
            let next = Tail { probe_at, probes: tail.probes + 1, ..tail };
            self.tail = (tail.probes < TAIL_PROBES_MAX).then_some(next);
        }
        while self.estimator.is_probing() && self.sender.free_at <= now {
            self.write(now, to, &ControlPacket::Padding(PROBE_LEN), out);
        }
    }

    /// Data tracks get the sending time that media has left.
    fn transmit_data(&mut self, now: Instant, to: SocketAddr, out: &mut impl Transmit) {
        while self.sender.free_at <= now {
            let number = self.sender.newest + 1;
            let sent = self.data.send_next(|fragment| {
                self.envelope.seal(DATA_TRACK, number, to, out, |body| fragment.write(body))
            });
            let Some(len) = sent else { return };
            self.on_sent(now, len, None);
        }
    }

    fn write(
        &mut self,
        now: Instant,
        to: SocketAddr,
        message: &ControlPacket,
        out: &mut impl Transmit,
    ) {
        let number = self.sender.newest + 1;
        let len = self.envelope.seal(message.kind(), number, to, out, |out| message.write(out));
        self.on_sent(now, len, None);
    }

    fn on_sent(&mut self, now: Instant, len: usize, packet: Option<Queued>) {
        self.stats.packets_sent += 1;
        self.stats.bytes_sent += len as u64;
        self.sender.on_sent(now, len, self.estimator.pacing_rate(), packet);
    }
}
