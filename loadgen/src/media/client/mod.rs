//! Media client: one participant's WebRTC connection, with its sender and playout models.

mod factory;
mod faulty_client;
mod sender;
mod socket;

use std::{
    collections::{BTreeMap, HashSet},
    net::{IpAddr, SocketAddr},
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result};
use mio::{Registry, Token};
use str0m::{
    Candidate, Event, IceConnectionState, Input, Output, Rtc,
    change::{SdpAnswer, SdpOffer, SdpPendingOffer},
    channel::{ChannelConfig, ChannelId, Reliability},
    media::{Direction, KeyframeRequestKind, MediaKind, Mid, Simulcast, SimulcastLayer},
    net::{Protocol, Receive},
    rtp::{RtpPacket, Ssrc, Vp8Descriptor},
};

pub(crate) use self::{
    factory::{RID_ID, RtcFactory, TRANSPORT_SEQ_ID},
    sender::VP8,
    socket::Buffers,
};
use self::{faulty_client::FaultInjector, sender::MediaSender, socket::Socket};
use super::{
    playout::{AudioReceiver, PacketInfo, VideoReceiver},
    server::message,
    stats::Stats,
    test_media::{Encoding, Mark, RIDS},
};
use crate::clock;

/// Names of our tracks in offers and in signalling.
pub(crate) const CAMERA: &str = "camera";
pub(crate) const MICROPHONE: &str = "microphone";

/// The channel on which nothing is lost, as clients of rooms name it.
const RELIABLE: &str = "_reliable";
const LOSSY: &str = "_lossy";

/// One moment of the thread that works for a client.
pub(crate) struct Tick<'a> {
    pub(super) now: Instant,
    /// The same, since the program began.
    pub(super) at: Duration,
    /// Tells our media from others'.
    pub(super) run: u32,
    pub(super) stats: &'a mut Stats,
}

impl<'a> Tick<'a> {
    /// A moment that is now.
    pub(super) fn begin(run: u32, stats: &'a mut Stats) -> Self {
        let now = clock::instant();
        Self { now, at: clock::since_beginning(now), run, stats }
    }

    /// Time has passed.
    fn refresh(&mut self) {
        self.now = clock::instant();
        self.at = clock::since_beginning(self.now);
    }
}

/// Numbers of receiving media sections.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Sections {
    pub(crate) audio: usize,
    pub(crate) video: usize,
}

/// A client's configuration.
#[derive(Clone, Debug)]
pub(crate) struct Setup {
    /// When they set out, since the program began.
    pub(crate) began: Duration,
    /// Their address as servers see it.
    pub(crate) ip: IpAddr,
    /// Staggers the clients' schedules.
    pub(crate) number: u32,
    /// Their camera, the smallest encoding first; empty: none.
    pub(crate) camera: Vec<Encoding>,
    /// Whose turn to speak it is, and of how many; `None`: no microphone.
    pub(crate) microphone: Option<(u32, u32)>,
    /// What they expect to receive.
    pub(crate) sections: Sections,
    /// With channels for messages.
    pub(crate) has_channels: bool,
    /// How often they write a message, and how long after coming first.
    pub(crate) writes: Option<(Duration, Duration)>,
    /// They lie about what they send and about what came.
    pub(crate) lies: bool,
}

/// One participant's client.
pub(crate) struct Client {
    socket: Socket,
    peer: Peer,
    /// When the thread will look after them by itself.
    pub(super) queued: Duration,
}

impl Client {
    /// Creates a client and its offer, unless the server offers.
    pub(crate) fn new(
        setup: Setup,
        kit: &RtcFactory,
        (registry, token): (&Registry, Token),
        now: Instant,
    ) -> Result<(Self, Option<String>)> {
        let mut socket = Socket::open(setup.ip)?;
        socket.register(registry, token)?;
        let mut peer = Peer::new(kit.build(now), &setup);
        let candidate = Candidate::host(socket.local, "udp")?;
        peer.rtc.add_local_candidate(candidate).context("the address is of no use")?;
        let offer = peer.first_offer(&setup);
        Ok((Self { socket, peer, queued: Duration::MAX }, offer))
    }

    /// An offer with places for more, or one that only gives the server an occasion to answer.
    pub(crate) fn offer(&mut self, more: Sections) -> Option<String> {
        self.peer.offer(more)
    }

    /// Takes the answer to the last offer.
    pub(crate) fn on_answer(&mut self, sdp: &str) -> Result<()> {
        let answer = SdpAnswer::from_sdp_string(sdp)?;
        let pending = self.peer.pending.take().context("nothing was offered")?;
        self.peer.is_moved = true;
        Ok(self.peer.rtc.sdp_api().accept_answer(pending, answer)?)
    }

    /// Answers the server's offer.
    pub(crate) fn on_offer(&mut self, sdp: &str) -> Result<String> {
        let offer = SdpOffer::from_sdp_string(sdp)?;
        self.peer.is_moved = true;
        Ok(self.peer.rtc.sdp_api().accept_offer(offer)?.to_sdp_string())
    }

    /// Sends only the subscribed encodings, listed smallest first.
    pub(crate) fn want(&mut self, at: Duration, wanted: [bool; 3]) {
        self.peer.sender.want(at, wanted);
    }

    /// Times the switch of every camera to an encoding.
    pub(crate) fn await_layer(&mut self, layer: u8, turn: &mut Tick<'_>) {
        for stream in self.peer.streams.values_mut() {
            if let Stream::Video(camera) = stream {
                camera.await_layer(turn.at, layer, turn.stats);
            }
        }
    }

    /// Reads what came.
    pub(crate) fn receive(&mut self, buffers: &mut Buffers, turn: &mut Tick<'_>) {
        while let Some((has_more, datagrams)) = self.socket.read(buffers) {
            turn.refresh();
            for (source, datagram) in datagrams {
                self.peer.receive(&self.socket, (source, datagram), turn);
            }
            if !has_more {
                return;
            }
        }
    }

    /// Does what is due.
    pub(crate) fn attend(&mut self, turn: &mut Tick<'_>) {
        self.peer.attend(&self.socket, turn);
    }

    /// When something will be due.
    pub(crate) fn due(&self) -> Duration {
        self.peer.due()
    }

    /// Sums up what was seen and heard. Freezes from `from` on count.
    pub(crate) fn sum_up(&mut self, from: Duration, turn: &mut Tick<'_>) {
        for stream in std::mem::take(&mut self.peer.streams).values_mut() {
            if let Stream::Video(camera) = stream {
                camera.end(turn.at, from, turn.stats);
            }
        }
    }

    /// Sums up the cameras that the server's description no longer lists. Their publishers have
    /// left or rejoined, so they would count as frozen for the rest of the run.
    pub(crate) fn sum_up_unlisted(&mut self, sdp: &str, from: Duration, turn: &mut Tick<'_>) {
        let ssrc_of = |line: &str| line.strip_prefix("a=ssrc:")?.split_once(' ')?.0.parse().ok();
        let listed: HashSet<u32> = sdp.lines().filter_map(ssrc_of).collect();

        self.peer.streams.retain(|ssrc, stream| match stream {
            Stream::Video(camera) if !listed.contains(ssrc) => {
                camera.end(turn.at, from, turn.stats);
                false
            }
            Stream::Video(_) | Stream::Audio(_) => true,
        });
    }

    /// Leaves.
    pub(crate) fn leave(&mut self, turn: &mut Tick<'_>) {
        self.peer.end(turn, false);
    }
}

/// Connection progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Coming,
    Here,
    Gone,
}

/// What is received from one source.
enum Stream {
    Video(Box<VideoReceiver>),
    Audio(AudioReceiver),
}

/// A client's outgoing data messages.
#[derive(Debug)]
struct Chat {
    channel: Option<ChannelId>,
    writes: Option<(Duration, Duration)>,
    next: Duration,
}

/// The connection and all that hangs on it.
struct Peer {
    rtc: Rtc,
    pending: Option<SdpPendingOffer>,
    /// A section on which we receive.
    inbound: Option<Mid>,
    sender: MediaSender,
    streams: BTreeMap<u32, Stream>,
    chat: Chat,
    liar: Option<FaultInjector>,
    stage: Stage,
    number: u32,
    began: Duration,
    has_seen: bool,
    /// Something was changed that the library has to act on.
    is_moved: bool,
    /// When the library wants to be called.
    timeout: Duration,
}

impl Peer {
    fn new(rtc: Rtc, setup: &Setup) -> Self {
        Self {
            rtc,
            pending: None,
            inbound: None,
            sender: MediaSender::new(setup.lies),
            streams: BTreeMap::new(),
            chat: Chat { channel: None, writes: setup.writes, next: Duration::MAX },
            liar: setup.lies.then(|| FaultInjector::new(setup.number)),
            stage: Stage::Coming,
            number: setup.number,
            began: setup.began,
            has_seen: false,
            is_moved: false,
            timeout: Duration::MAX,
        }
    }

    fn first_offer(&mut self, setup: &Setup) -> Option<String> {
        let mut api = self.rtc.sdp_api();
        let mut send = |kind, name: &str, simulcast| {
            let (stream, track) = (Some("loadgen".to_owned()), Some(name.to_owned()));
            api.add_media(kind, Direction::SendOnly, stream, track, simulcast)
        };
        if let Some(turn) = setup.microphone {
            self.sender.microphone = Some((send(MediaKind::Audio, MICROPHONE, None), turn));
        }
        if !setup.camera.is_empty() {
            let simulcast = (setup.camera.len() > 1).then(|| {
                let mut simulcast = Simulcast::new();
                let rids = RIDS.iter().take(setup.camera.len());
                rids.for_each(|rid| simulcast.add_send_layer(SimulcastLayer::new(rid)));
                simulcast
            });
            let mid = send(MediaKind::Video, CAMERA, simulcast);
            self.sender.camera = Some((mid, setup.camera.clone()));
        }
        if setup.has_channels {
            for (label, ordered) in [(RELIABLE, true), (LOSSY, false)] {
                let once = Reliability::MaxRetransmits { retransmits: 0 };
                let reliability = if ordered { Reliability::Reliable } else { once };
                let label = label.to_owned();
                let config =
                    ChannelConfig { label, ordered, reliability, ..ChannelConfig::default() };
                api.add_channel_with_config(config);
            }
        }
        receive(&mut api, setup.sections, &mut self.inbound);
        let (offer, pending) = api.apply()?;
        self.pending = Some(pending);
        Some(offer.to_sdp_string())
    }

    fn offer(&mut self, more: Sections) -> Option<String> {
        let mut api = self.rtc.sdp_api();
        receive(&mut api, more, &mut self.inbound);
        if more == Sections::default() {
            // There and back again: an offer that changes nothing.
            api.set_direction(self.inbound?, Direction::Inactive);
            api.set_direction(self.inbound?, Direction::RecvOnly);
        }
        let (offer, pending) = api.apply()?;
        self.pending = Some(pending);
        self.is_moved = true;
        Some(offer.to_sdp_string())
    }

    fn due(&self) -> Duration {
        match self.stage {
            Stage::Gone => Duration::MAX,
            Stage::Coming | Stage::Here if self.is_moved => Duration::ZERO,
            Stage::Coming | Stage::Here => self.timeout.min(self.sender.due()).min(self.chat.next),
        }
    }

    fn attend(&mut self, socket: &Socket, turn: &mut Tick<'_>) {
        if self.stage == Stage::Gone || self.due() > turn.at {
            return;
        }
        self.is_moved = false;
        self.sender.play(&mut self.rtc, turn);
        self.write(turn);
        for (ssrc, stream) in &mut self.streams {
            let Stream::Video(camera) = stream else { continue };
            if camera.wants_key(turn.at)
                && let Some(stream) = self.rtc.direct_api().stream_rx(&Ssrc::from(*ssrc))
            {
                stream.request_keyframe(KeyframeRequestKind::Pli);
            }
        }
        if self.rtc.handle_input(Input::Timeout(turn.now)).is_err() {
            return self.end(turn, true);
        }
        self.drain(socket, turn);
    }

    /// Writes a message when it is time.
    fn write(&mut self, turn: &mut Tick<'_>) {
        let (Some(channel), Some((every, _))) = (self.chat.channel, self.chat.writes) else {
            return;
        };
        if self.chat.next > turn.at {
            return;
        }
        self.chat.next = turn.at + every;
        let words = message::write(turn.run, turn.at);
        let sent = self.rtc.channel(channel).map(|mut channel| channel.write(true, &words));
        match sent {
            Some(Ok(true)) => turn.stats.written += 1,
            Some(Ok(false) | Err(_)) | None => turn.stats.generator.unsent += 1,
        }
    }

    fn receive(
        &mut self,
        socket: &Socket,
        (source, datagram): (SocketAddr, &[u8]),
        turn: &mut Tick<'_>,
    ) {
        turn.stats.received.count(datagram.len());
        let received = Receive::new(Protocol::Udp, source, socket.local, datagram);
        let Ok(received) = received else { return };
        let is_denied = self.liar.as_mut().is_some_and(|liar| liar.reports_lost(datagram));
        if self.stage == Stage::Gone || is_denied {
            return;
        }
        if self.rtc.handle_input(Input::Receive(turn.now, received)).is_err() {
            return self.end(turn, true);
        }
        self.drain(socket, turn);
    }

    fn drain(&mut self, socket: &Socket, turn: &mut Tick<'_>) {
        while self.stage != Stage::Gone {
            match self.rtc.poll_output() {
                Ok(Output::Timeout(at)) => {
                    self.timeout = clock::since_beginning(at);
                    return;
                }
                Ok(Output::Transmit(transmit)) => {
                    turn.stats.sent.count(transmit.contents.len());
                    let sent = socket.send(transmit.destination, &transmit.contents);
                    turn.stats.generator.unsent += u64::from(!sent);
                    let liar = self.liar.as_mut();
                    if let Some(old) = liar.and_then(|liar| liar.replay(&transmit.contents)) {
                        socket.send(transmit.destination, old);
                    }
                }
                Ok(Output::Event(event)) => self.on_event(event, turn),
                Err(_) => self.end(turn, true),
            }
        }
    }

    fn on_event(&mut self, event: Event, turn: &mut Tick<'_>) {
        match event {
            Event::Connected if self.stage == Stage::Coming => {
                self.stage = Stage::Here;
                turn.stats.participants.came += 1;
                turn.stats.latencies.join.record(turn.at.saturating_sub(self.began));
                self.sender.begin(&mut self.rtc, turn.at, self.number);
            }
            Event::IceConnectionStateChange(IceConnectionState::Disconnected) => {
                self.end(turn, true);
            }
            Event::RtpPacket(packet) => self.on_packet(&packet, turn),
            Event::KeyframeRequest(request) => self.sender.refresh(request.rid),
            Event::ChannelOpen(id, label) if label == RELIABLE => {
                self.chat.channel = Some(id);
                self.chat.next =
                    self.chat.writes.map_or(Duration::MAX, |(_, first)| turn.at + first);
            }
            Event::ChannelData(data) => {
                if let Some(sent_at) = message::sent_at(turn.run, &data.data) {
                    turn.stats.latencies.message.record(turn.at.saturating_sub(sent_at));
                }
            }
            _ => {}
        }
    }

    fn on_packet(&mut self, packet: &RtpPacket, turn: &mut Tick<'_>) {
        let ssrc = packet.header.ssrc;
        if !self.streams.contains_key(&ssrc) {
            let mid = self.rtc.direct_api().stream_rx(&ssrc).map(|stream| stream.mid());
            let Some(media) = mid.and_then(|mid| self.rtc.media(mid)) else { return };
            let stream = match media.kind() {
                MediaKind::Audio => Stream::Audio(AudioReceiver::new(turn.at)),
                MediaKind::Video => Stream::Video(Box::new(VideoReceiver::new(turn.at))),
            };
            self.streams.insert(*ssrc, stream);
        }
        let (seq, payload) = (*packet.seq_no, &*packet.payload);
        turn.stats.payload_bytes += payload.len() as u64;
        // In ticks: a video clock has 90 in a millisecond, that of Opus 48.
        let made = |in_a_ms| Duration::from_micros(packet.time.numer() * 1_000 / in_a_ms);
        match self.streams.get_mut(&ssrc) {
            Some(Stream::Video(camera)) => {
                let head = Vp8Descriptor::parse(payload);
                let ends = packet.header.marker;
                let mark = if ends { Mark::read(turn.run, payload) } else { None };
                let starts_key = head.is_ok_and(|head| head.starts_keyframe(payload));
                let piece = PacketInfo { starts_key, ends, made: made(90), mark };
                let is_seen = camera.on_piece(turn.at, seq, piece, turn.stats);
                if is_seen && !std::mem::replace(&mut self.has_seen, true) {
                    turn.stats.latencies.first_frame.record(turn.at.saturating_sub(self.began));
                }
            }
            Some(Stream::Audio(speaker)) => {
                let mark = Mark::read(turn.run, payload);
                speaker.on_audio(turn.at, (seq, made(48)), mark, turn.stats);
            }
            None => {}
        }
    }

    /// It is over; `is_lost`: against their will.
    fn end(&mut self, turn: &mut Tick<'_>, is_lost: bool) {
        if self.stage == Stage::Here {
            turn.stats.participants.went += 1;
            turn.stats.participants.lost += u64::from(is_lost);
        }
        self.stage = Stage::Gone;
    }
}

/// Adds places for media of others.
fn receive(api: &mut str0m::change::SdpApi<'_>, more: Sections, inbound: &mut Option<Mid>) {
    for (kind, count) in [(MediaKind::Audio, more.audio), (MediaKind::Video, more.video)] {
        for _ in 0..count {
            let mid = api.add_media(kind, Direction::RecvOnly, None, None, None);
            inbound.get_or_insert(mid);
        }
    }
}
