//! The two simulated nodes: each a forwarding core and its end of the link.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use proto::{
    id::{ShardId, TrackKey},
    media::{Codec, Encoding, MediaKind, Quality, RtpTime, SeqNo, Source},
    time::Instant,
    unit::Bitrate,
};
use sfu_core::{
    Core, CoreConfig, CoreInput, CoreOutput, Encodings, FrameInfo, LinkId, Packet, SlotId,
    SubscriberId, Track,
};
use sfu_relay::{
    Alias, Endpoint, Import, KeyframePart, Link, Priority, Received, RelayedPacket, RequestKind,
    Secret, VERSION,
};
use sfu_rtp::outbound::{ForwardedExtensions, SharedContent};

/// A camera's encodings, in kbit/s.
const VIDEO_KBPS: [usize; 3] = [150, 500, 1_700];
/// A key frame is so many times as large as the others.
const KEYFRAME_FACTOR: usize = 4;
const PAYLOAD_MAX: usize = 1_150;

/// The address of both nodes; nothing is sent to it.
pub(super) fn address() -> SocketAddr {
    ([192, 0, 2, 1], 1).into()
}

/// Each participant has two tracks: an even one for audio and the next for video.
pub(super) const fn is_audio(track: u32) -> bool {
    track.is_multiple_of(2)
}

fn key(track: u32) -> TrackKey {
    TrackKey(track.into())
}

fn node(tracks: u32, home: bool) -> Option<(Core, Link)> {
    let mut core = Core::new(CoreConfig::default());
    for track in 0..tracks {
        let encoding =
            |quality| Some(Encoding { quality, width: 0, height: 0, bitrate: Bitrate::ZERO });
        let (kind, source, encodings) = if is_audio(track) {
            (MediaKind::Audio, Source::Microphone, [None; 3])
        } else {
            (MediaKind::Video, Source::Camera, Quality::ALL.map(encoding))
        };
        let spec = Track { kind, source, encodings, muted: false, home };
        core.handle_input(Instant(0), CoreInput::AddTrack { track: key(track), spec });
    }
    let secret = Secret::new(&[7; Secret::LEN])?;
    let endpoint = Endpoint { secret, is_initiator: home, version: VERSION, shard: ShardId(0) };
    Some((core, Link::new(&endpoint, ShardId(0), &[address()])?))
}

/// A payload's first byte says whether a viewer can start with it.
fn packet(now: Instant, media: &RelayedPacket) -> Packet {
    let payload = &media.content.payload;
    Packet {
        arrived_at: now,
        seq: media.seq,
        time: media.time,
        marker: media.marker,
        codec: media.codec,
        payload_len: u16::try_from(payload.len()).unwrap_or(u16::MAX),
        frame: FrameInfo::Opaque { keyframe: payload.first() == Some(&1) },
        audio_level: None,
        sender_clock: None,
    }
}

#[derive(Clone, Copy, Default)]
struct Encoder {
    seq: u64,
    needs_keyframe: bool,
}

/// The node of the publishers.
pub(super) struct Origin {
    core: Core,
    pub(super) link: Link,
    tracks: u32,
    encoders: Vec<[Encoder; 3]>,
}

impl Origin {
    pub(super) fn new(tracks: u32) -> Option<Self> {
        let (core, link) = node(tracks, true)?;
        Some(Self { core, link, tracks, encoders: vec![Default::default(); tracks as usize] })
    }

    /// One millisecond. RTP time counts milliseconds, too.
    pub(super) fn step(&mut self, now: Instant, ms: u32) {
        self.drive(now, CoreInput::Timeout);
        for track in 0..self.tracks {
            let phase = ms + track * 7;
            if is_audio(track) && phase.is_multiple_of(20) {
                self.capture(now, RtpTime(ms), track, Quality::Low, 80);
            } else if !is_audio(track) && phase.is_multiple_of(33) {
                for (quality, kbps) in Quality::ALL.into_iter().zip(VIDEO_KBPS) {
                    self.capture(now, RtpTime(ms), track, quality, kbps * 33 / 8);
                }
            }
            if ms.is_multiple_of(100) {
                self.refresh(key(track));
            }
        }
        self.link.on_time(now);
        while let Some(change) = self.link.exports.poll_change(now) {
            let (track, demand) = (change.track, change.demand);
            self.drive(now, CoreInput::LinkDemand { link: LinkId(0), track, demand });
            for quality in (demand.map_or(Encodings::NONE, |d| d.encodings) - change.before).iter()
            {
                self.drive(now, CoreInput::LinkKeyframeRequest { track, quality });
            }
        }
    }

    pub(super) fn on_request(&mut self, now: Instant, alias: Alias, request: RequestKind) {
        let track = key(alias.0);
        match request {
            RequestKind::Demand(revision, demand) => {
                let priority = if is_audio(alias.0) { Priority::Audio } else { Priority::Camera };
                self.link.exports.set_demand(track, alias, revision, demand, priority);
                self.refresh(track);
            }
            RequestKind::Stop => self.link.exports.stop(alias),
            RequestKind::Keyframe(quality) => {
                if let Some(quality) = self.link.exports.keyframe_for(now, track, quality) {
                    self.drive(now, CoreInput::LinkKeyframeRequest { track, quality });
                }
            }
        }
    }

    fn refresh(&mut self, track: TrackKey) {
        self.link.exports.set_source(track, self.core.availability(track).unwrap_or_default());
    }

    fn capture(&mut self, now: Instant, time: RtpTime, track: u32, quality: Quality, bytes: usize) {
        let Some(encoder) = self.encoder(key(track), quality) else { return };
        let is_key = std::mem::take(&mut encoder.needs_keyframe);
        let bytes = if is_key { bytes * KEYFRAME_FACTOR } else { bytes };
        let count = bytes.div_ceil(PAYLOAD_MAX);
        let seqs = encoder.seq + 1..=encoder.seq + count as u64;
        encoder.seq = *seqs.end();
        for seq in seqs.clone() {
            let starts = is_audio(track) || (is_key && seq == *seqs.start());
            let payload = vec![u8::from(starts); bytes / count].into();
            let media = RelayedPacket {
                quality,
                seq: SeqNo(seq),
                time,
                marker: seq == *seqs.end(),
                codec: if is_audio(track) { Codec::Opus } else { Codec::H264 },
                keyframe: if starts && is_key { KeyframePart::First } else { KeyframePart::None },
                age_ms: 0,
                sender_clock: None,
                content: Arc::new(SharedContent {
                    payload,
                    extensions: ForwardedExtensions::default(),
                }),
            };
            let (track, packet) = (key(track), &packet(now, &media));
            if self.drive(now, CoreInput::Rtp { track, quality, packet }) {
                self.link.send(now, track, media);
            }
        }
    }

    fn encoder(&mut self, track: TrackKey, quality: Quality) -> Option<&mut Encoder> {
        self.encoders.get_mut(usize::try_from(track.0).ok()?)?.get_mut(quality.index())
    }

    /// Returns whether the input is a packet for the link.
    fn drive(&mut self, now: Instant, input: CoreInput<'_>) -> bool {
        self.core.handle_input(now, input);
        let mut is_relayed = false;
        loop {
            match self.core.poll_output() {
                CoreOutput::Timeout(..) => return is_relayed,
                CoreOutput::Relay { .. } => is_relayed = true,
                CoreOutput::RequestKeyframe { track, quality } => {
                    if let Some(encoder) = self.encoder(track, quality) {
                        encoder.needs_keyframe = true;
                    }
                }
                _ => {}
            }
        }
    }
}

/// A packet that reached a viewer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Delivery {
    pub(super) quality: Quality,
    /// The viewer's sequence number.
    pub(super) seq: u64,
    pub(super) captured_at: Duration,
    pub(super) at: Duration,
}

/// The node of the viewers, who want everything at full size.
pub(super) struct Edge {
    core: Core,
    pub(super) link: Link,
    imports: Vec<Import>,
    pub(super) requests: Vec<(Alias, RequestKind)>,
    /// By track.
    pub(super) deliveries: Vec<Vec<Delivery>>,
}

impl Edge {
    pub(super) fn new(tracks: u32) -> Option<Self> {
        let (core, link) = node(tracks, false)?;
        let (imports, deliveries) = (0..tracks).map(|_| (Import::default(), Vec::new())).unzip();
        Some(Self { core, link, imports, requests: Vec::new(), deliveries })
    }

    pub(super) fn subscribe(&mut self, now: Instant, track: u32) {
        let (subscriber, slot) = (SubscriberId(track), SlotId(track));
        self.drive(now, CoreInput::AddSubscriber { subscriber });
        self.drive(now, CoreInput::Subscribe { subscriber, slot, track: key(track) });
    }

    pub(super) fn step(&mut self, now: Instant) {
        self.drive(now, CoreInput::Timeout);
        self.link.on_time(now);
        for (alias, import) in (0..).map(Alias).zip(&mut self.imports) {
            self.requests.extend(import.poll_request(now).map(|request| (alias, request)));
        }
    }

    pub(super) fn receive(&mut self, now: Instant, datagram: &mut [u8]) {
        match self.link.receive(now, address(), datagram) {
            Ok(Received::Media(Alias(track), media)) => {
                let Some(import) = self.import(key(track)) else { return };
                for media in import.on_media(now, media).into_iter().chain(import.poll_held(now)) {
                    self.forward(now, track, &media);
                }
            }
            Ok(Received::Status(statuses)) => {
                for status in statuses {
                    let (track, available) =
                        (key(status.alias.0), status.available.unwrap_or_default());
                    self.import(track).into_iter().for_each(|i| i.on_status(now, &status));
                    self.drive(now, CoreInput::Available { track, available });
                }
            }
            Ok(Received::Data(..) | Received::Nothing) | Err(_) => {}
        }
    }

    fn forward(&mut self, now: Instant, track: u32, media: &RelayedPacket) {
        let (quality, packet) = (media.quality, &packet(now, media));
        let seq = self.drive(now, CoreInput::Rtp { track: key(track), quality, packet });
        let captured_at = Duration::from_millis(media.time.0.into());
        let at = now.since(Instant(0));
        if let Some(deliveries) = self.deliveries.get_mut(track as usize) {
            deliveries.extend(seq.map(|seq| Delivery { quality, seq, captured_at, at }));
        }
    }

    fn import(&mut self, track: TrackKey) -> Option<&mut Import> {
        self.imports.get_mut(usize::try_from(track.0).ok()?)
    }

    /// Returns the viewer's sequence number if the input is a packet for it.
    fn drive(&mut self, now: Instant, input: CoreInput<'_>) -> Option<u64> {
        self.core.handle_input(now, input);
        let mut seq = None;
        loop {
            match self.core.poll_output() {
                CoreOutput::Timeout(..) => return seq,
                CoreOutput::Forward(forward) => seq = Some(forward.seq.0),
                CoreOutput::Demand { track, demand } => self.import(track)?.set_demand(now, demand),
                CoreOutput::RequestKeyframe { track, quality } => {
                    let alias = Alias(u32::try_from(track.0).ok()?);
                    self.requests.push((alias, RequestKind::Keyframe(quality)));
                }
                CoreOutput::ReplayGop { slot, quality, .. } => {
                    self.core
                        .handle_input(now, CoreInput::CachedGop { slot, quality, packets: &[] });
                }
                _ => {}
            }
        }
    }
}
