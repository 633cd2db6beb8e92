//! One peer connection: str0m for ICE and DTLS, our RTP engine for media, and the shard's state for
//! both. Hot path: receiving and writing media, which str0m never sees.

use std::{
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant as StdInstant},
};

use proto::{
    id::TrackKey,
    media::{Codec, Quality, Ssrc},
    time::Instant,
    unit::Bitrate,
};
use sfu_rtp::session::{self, RtpSession};
use str0m::{
    Candidate, Event, IceConnectionState, Input, Output, Rtc,
    net::{Protocol, Receive},
};

use super::{
    config::ConnectionDefaults, connection_quality::PathHistory, data::Channels,
    downlink::Downlink, incoming::Incoming, keys::Keys, negotiation::Negotiation,
    simulcast_ssrcs::SimulcastSsrcs, unnominated::DtlsPath, uplink::Uplink,
};
use crate::{
    api::{Pc, PeerConfig},
    clock::{Clock, Now},
    error::Error,
    metrics::{DropReason, ShardMetrics},
    sdp::Credentials,
    stun,
    udp::{FiveTuple, SendBuffer},
};

/// Deadlines of str0m served at once at most; it asks for the past when it has more to do.
const SERVED_MAX: usize = 64;

/// STUN requests kept while the client's answer is pending.
const EARLY_PACKETS_MAX: usize = 16;

/// The longest STUN request that is kept; a browser's has about 100 bytes.
const EARLY_BYTES_MAX: usize = 512;

/// A client from which nothing came for so long by its path has left it.
const PATH_LEFT_AFTER: Duration = Duration::from_millis(500);

/// Errors of the library that are survived in a row; more are a broken connection.
const ERRORS_MAX: u32 = 64;

/// Where a connection puts what comes out of it.
pub(crate) struct Sink<'a> {
    pub(crate) now: Now,
    pub(crate) outbox: &'a mut SendBuffer,
    pub(crate) incoming: &'a mut Incoming,
    pub(crate) events: &'a mut Vec<(usize, ConnectionEvent)>,
    pub(crate) counters: &'a ShardMetrics,
}

/// An event from a connection to its shard.
#[derive(Debug)]
pub(crate) enum ConnectionEvent {
    /// It came up.
    Up,
    /// Its path was lost.
    Down,
    /// The client closed it.
    Closed,
    /// The client needs a key frame of a track it receives.
    Keyframe(TrackKey),
    /// The client's bandwidth estimate.
    Estimate(Bitrate),
    /// A data message came; it waits with the connection.
    Message,
    /// A message came on the channel of data tracks.
    DataTrackPacket(Vec<u8>),
    /// The first packet of an encoding came.
    Started(TrackKey, Quality, Codec),
    /// The SSRCs of its simulcast encodings changed.
    SimulcastSsrcs(String),
}

/// A packet that came before the answer that explains it.
#[derive(Debug)]
pub(crate) struct EarlyPacket {
    pub(crate) tcp: bool,
    pub(crate) source: SocketAddr,
    pub(crate) local: SocketAddr,
    pub(crate) bytes: Box<[u8]>,
}

/// One connection.
pub(crate) struct Connection {
    /// Boxed: media never touches its 10 kB, which would spread connections over many pages.
    pub(super) rtc: Box<Rtc>,
    pub(super) session: RtpSession,
    pub(super) keys: Arc<Keys>,
    pub(super) slot: usize,
    /// Index of the peer it belongs to.
    pub(crate) owner: usize,
    pub(crate) pc: Pc,
    pub(super) credentials: Credentials,
    pub(super) generation: u8,
    pub(super) uplink: Uplink,
    pub(super) simulcast: SimulcastSsrcs,
    pub(super) is_migrated: bool,
    pub(super) downlink: Downlink,
    pub(super) channels: Channels,
    pub(super) negotiation: Negotiation,
    /// A description of the client was taken.
    pub(super) answered: bool,
    pub(super) early_packets: Vec<EarlyPacket>,
    pub(super) link: LinkState,
}

/// State of the connection's network path.
#[derive(Clone, Copy, Debug)]
pub(super) struct LinkState {
    pub(super) up: bool,
    /// It was up once.
    is_known: bool,
    /// Since when it is up or down.
    pub(super) since: Instant,
    /// Where media is sent: the source of the client's own authenticated packets.
    pub(super) route: Option<FiveTuple>,
    /// When anything last came from there.
    route_heard_at: Instant,
    /// The path that the client chose last.
    nominated: Option<FiveTuple>,
    pub(super) dtls_path: DtlsPath,
    /// ICE was restarted, and no check was answered since.
    pub(super) is_restarted: bool,
    heard_at: Instant,
    /// The latest time str0m has seen; it must not go back.
    fed: StdInstant,
    /// When str0m, and when our engine want to be called.
    deadline: StdInstant,
    pub(super) media_at: Option<Instant>,
    errors: u32,
}

impl Connection {
    pub(crate) fn new(
        seat: &ConnectionDefaults,
        slot: usize,
        owner: usize,
        pc: Pc,
        config: &PeerConfig,
        now: Now,
    ) -> Self {
        let credentials = seat.credentials(slot, 0);
        let (mut rtc, keys) = seat.build(&config.codecs, &credentials, now.std);
        let media = session::RtpSessionConfig {
            ssrc: Ssrc(*rtc.direct_api().new_ssrc()),
            ntp_at_zero: seat.ntp_at_zero,
            start: seat.bwe_start,
        };
        Self {
            rtc: Box::new(rtc),
            session: RtpSession::new(media, now.us),
            keys,
            slot,
            owner,
            pc,
            credentials,
            generation: 0,
            uplink: Uplink::default(),
            simulcast: SimulcastSsrcs::default(),
            is_migrated: false,
            downlink: Downlink::default(),
            channels: Channels::new(&seat.waker),
            negotiation: Negotiation::Stable,
            answered: false,
            early_packets: Vec::new(),
            link: LinkState {
                up: false,
                is_known: false,
                since: now.us,
                route: None,
                route_heard_at: now.us,
                nominated: None,
                dtls_path: DtlsPath::Unknown,
                is_restarted: false,
                heard_at: now.us,
                fed: now.std,
                deadline: now.std,
                media_at: None,
                errors: 0,
            },
        }
    }

    /// A description of the client was taken.
    pub(super) fn on_remote_description(&mut self, now: Instant) {
        if !self.answered {
            self.answered = true;
            self.link.since = now;
        }
    }

    /// Whether str0m still works for it.
    pub(crate) fn is_alive(&self) -> bool {
        self.rtc.is_alive()
    }

    /// When the connection has something to do again.
    pub(crate) fn deadline(&self, clock: Clock) -> StdInstant {
        let media = self.link.media_at.map(|at| clock.std_at(at));
        media.map_or(self.link.deadline, |at| at.min(self.link.deadline))
    }

    /// When anything last came from the client.
    pub(crate) fn heard_at(&self) -> Instant {
        self.link.heard_at
    }

    /// How the path is; `None` before the client described itself.
    pub(crate) fn path(&self) -> Option<PathHistory> {
        let LinkState { is_known, since, heard_at, .. } = self.link;
        let path = if is_known {
            PathHistory::Known { heard_at }
        } else {
            PathHistory::Connecting { since }
        };
        self.answered.then_some(path)
    }

    /// Whether a STUN request with this fragment is for this connection.
    pub(crate) fn owns(&self, ufrag: &str) -> bool {
        let restart = match &self.negotiation {
            Negotiation::Offered { restart, .. } => restart.as_ref(),
            Negotiation::Stable => None,
        };
        self.credentials.ufrag == ufrag || restart.is_some_and(|restart| restart.ufrag == ufrag)
    }

    /// Keeps a request that came before the answer to the shard's offer; `false` when the answer is
    /// not awaited.
    pub(crate) fn hold(
        &mut self,
        tcp: bool,
        (source, local): (SocketAddr, SocketAddr),
        bytes: &[u8],
        counters: &ShardMetrics,
    ) -> bool {
        let early = match &self.negotiation {
            Negotiation::Offered { restart: Some(new), .. } => {
                stun::local_ufrag(bytes) == Some(new.ufrag.as_str())
            }
            Negotiation::Offered { restart: None, .. } | Negotiation::Stable => !self.answered,
        };
        if early && self.early_packets.len() < EARLY_PACKETS_MAX && bytes.len() <= EARLY_BYTES_MAX {
            self.early_packets.push(EarlyPacket { tcp, source, local, bytes: bytes.into() });
        } else if early {
            counters.drop_one(DropReason::EarlyStun);
        }
        early
    }

    /// Whether a STUN request carries this connection's password: only then is its address
    /// believed.
    pub(crate) fn accepts(
        &self,
        tcp: bool,
        (source, local): (SocketAddr, SocketAddr),
        bytes: &[u8],
        now: Now,
    ) -> bool {
        let proto = if tcp { Protocol::Tcp } else { Protocol::Udp };
        Receive::new(proto, source, local, bytes)
            .is_ok_and(|receive| self.rtc.accepts(&Input::Receive(now.std, receive)))
    }

    /// Takes a datagram of the client: media is for our engine, the rest for str0m.
    pub(crate) fn receive(
        &mut self,
        tcp: bool,
        (source, local): (SocketAddr, SocketAddr),
        bytes: &mut [u8],
        sink: &mut Sink<'_>,
    ) -> Result<(), Error> {
        self.link.heard_at = sink.now.us;
        let way = FiveTuple { tcp, source: local, destination: source };
        if self.link.route == Some(way) {
            self.link.route_heard_at = sink.now.us;
        }
        // RFC 7983 section 7.
        if matches!(bytes.first(), Some(128..=191)) {
            self.on_media(way, bytes, sink);
            return Ok(());
        }
        if matches!(bytes.first(), Some(20..=63)) {
            self.on_dtls_record(way);
        }
        if stun::nominates(bytes) {
            self.on_nomination(way, bytes, sink.now);
        }
        let proto = if tcp { Protocol::Tcp } else { Protocol::Udp };
        let Ok(receive) = Receive::new(proto, source, local, bytes) else {
            sink.counters.drop_one(DropReason::Malformed);
            return Ok(());
        };
        let result = self.rtc.handle_input(Input::Receive(sink.now.std, receive));
        self.survive(result, sink.counters)?;
        self.link.deadline = self.drain(sink)?;
        Ok(())
    }

    /// The client nominated a path. A receive-only client would otherwise reveal the move only by
    /// its next report, which can take seconds. Old ICE stacks nominate every path they try
    /// (aggressive nomination), so a path is accepted when nominated twice in a row. The client
    /// must also have left the old path: an eavesdropper can replay a request from elsewhere.
    fn on_nomination(&mut self, way: FiveTuple, bytes: &[u8], now: Now) {
        let has_left = now.us.since(self.link.route_heard_at) >= PATH_LEFT_AFTER;
        let is_news = self.link.up && self.link.route != Some(way) && has_left;
        if is_news && !self.accepts(way.tcp, (way.destination, way.source), bytes, now) {
            return;
        }
        if self.link.nominated.replace(way) == Some(way) && is_news {
            self.link.route = Some(way);
        }
    }

    /// Does what is due.
    pub(crate) fn flush_due(&mut self, sink: &mut Sink<'_>) -> Result<(), Error> {
        if self.link.deadline <= sink.now.std {
            self.flush(sink)
        } else {
            self.flush_media(sink);
            Ok(())
        }
    }

    /// Moves the connection's time on, and drains it.
    pub(crate) fn flush(&mut self, sink: &mut Sink<'_>) -> Result<(), Error> {
        let mut at = self.feed(sink.now.std);
        for _ in 0..SERVED_MAX {
            let result = self.rtc.handle_input(Input::Timeout(at));
            self.survive(result, sink.counters)?;
            let next = self.drain(sink)?;
            self.link.deadline = next;
            if next > sink.now.std {
                break;
            }
            // A deadline that has passed still moves time on, or str0m would ask for it for ever.
            at = self.feed(next.max(self.link.fed + Duration::from_micros(1)));
        }
        self.flush_media(sink);
        Ok(())
    }

    /// The time to hand to str0m: it ignores calls that go back in time.
    fn feed(&mut self, at: StdInstant) -> StdInstant {
        self.link.fed = self.link.fed.max(at);
        self.link.fed
    }

    /// A packet that str0m rejects must not end the connection: it is untrusted input.
    fn survive(
        &mut self,
        result: Result<(), str0m::RtcError>,
        counters: &ShardMetrics,
    ) -> Result<(), Error> {
        match result {
            Ok(()) => {
                self.link.errors = 0;
                Ok(())
            }
            Err(error) if !self.rtc.is_alive() || self.link.errors >= ERRORS_MAX => {
                Err(Error::Transport(error))
            }
            Err(error) => {
                tracing::debug!(%error, "str0m rejected a packet");
                counters.drop_one(DropReason::Malformed);
                self.link.errors += 1;
                Ok(())
            }
        }
    }

    /// Takes everything out of str0m; returns when it wants to be called again.
    fn drain(&mut self, sink: &mut Sink<'_>) -> Result<StdInstant, Error> {
        loop {
            match self.rtc.poll_output() {
                Ok(Output::Timeout(at)) => {
                    self.send_diverted(sink);
                    return Ok(at);
                }
                Ok(Output::Transmit(transmit)) => {
                    let way = FiveTuple {
                        tcp: transmit.proto != Protocol::Udp,
                        source: transmit.source,
                        destination: transmit.destination,
                    };
                    // Until the client sends media, ours goes where the handshake goes.
                    if matches!(transmit.contents.first(), Some(20..=63)) {
                        self.link.route.get_or_insert(way);
                    }
                    // After a restart the former path may be gone, and a receive-only client sends
                    // little: the first answer to a check (RFC 8489 section 5) shows the new one.
                    if self.link.is_restarted && transmit.contents.starts_with(&[1, 1]) {
                        (self.link.route, self.link.is_restarted) = (Some(way), false);
                    }
                    sink.outbox.push(way, &transmit.contents);
                }
                Ok(Output::Event(event)) => self.on_event(event, sink),
                Err(error) => self.survive(Err(error), sink.counters)?,
            }
        }
    }

    fn on_event(&mut self, event: Event, sink: &mut Sink<'_>) {
        match event {
            Event::Connected => {
                // The client's certificate was checked; from here on the keys are those of the
                // client.
                if let Some((opener, sealer)) = self.keys.take() {
                    self.session.set_keys(opener, sealer);
                }
                self.on_path(self.session.is_secure(), sink);
            }
            Event::IceConnectionStateChange(state) => match state {
                IceConnectionState::Connected | IceConnectionState::Completed => {
                    self.end_diversion(sink);
                    self.on_path(self.session.is_secure(), sink);
                }
                IceConnectionState::Disconnected => self.on_path(false, sink),
                IceConnectionState::New | IceConnectionState::Checking => {}
            },
            Event::ChannelOpen(id, label) => {
                self.channels.on_open(id, &label);
                self.channels.flush(&mut self.rtc, sink.now.us, sink.counters);
            }
            Event::ChannelClose(id) => self.channels.on_close(id),
            Event::ChannelBufferedAmountLow(_) => {
                self.channels.flush(&mut self.rtc, sink.now.us, sink.counters);
            }
            Event::ChannelData(data) => self.on_message(data, sink),
            Event::Closed => sink.events.push((self.slot, ConnectionEvent::Closed)),
            _ => {}
        }
    }

    fn on_path(&mut self, up: bool, sink: &mut Sink<'_>) {
        if self.link.up == up {
            return;
        }
        (self.link.up, self.link.since) = (up, sink.now.us);
        self.link.is_known |= up;
        let happening = if up { ConnectionEvent::Up } else { ConnectionEvent::Down };
        sink.events.push((self.slot, happening));
    }

    /// Adds a candidate of the client.
    pub(crate) fn add_candidate(&mut self, text: &str, sink: &mut Sink<'_>) -> Result<(), Error> {
        let candidate = Candidate::from_sdp_string(text).map_err(|_| Error::Candidate)?;
        self.rtc.add_remote_candidate(candidate);
        self.flush(sink)
    }

    /// Closes the connection and notifies the client.
    pub(crate) fn close(&mut self, sink: &mut Sink<'_>) -> Result<(), Error> {
        if !self.rtc.is_alive() {
            return Ok(());
        }
        self.rtc.close().map_err(Error::Transport)?;
        self.flush(sink)
    }
}
