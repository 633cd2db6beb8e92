//! Finds the frames of AAC and Opus in their byte stream, wherever PES packets cut it.

use std::{collections::VecDeque, sync::Arc};

use bytes::{Buf as _, Bytes, BytesMut};
use proto::media::MediaKind;

use super::{Output, adts, latm::LatmReader, opus, pes::Pes};
use crate::media::{AudioConfig, Frame, Time, Unit};

/// Audio that was readable is reported as dropped when more bytes in a row had no frame: 4 s at
/// 128 kbit/s.
pub(super) const SKIPPED_BYTES_MAX: usize = 64 * 1024;

/// How the frames of a stream are marked.
#[derive(Clone, Debug)]
pub(super) enum Framing {
    /// With the configuration of the latest header.
    Adts(Option<Arc<AudioConfig>>),
    Latm(LatmReader),
    Opus(Arc<AudioConfig>),
}

/// What some bytes begin with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FrameStart {
    /// A frame of this length, with its header.
    Whole(usize),
    /// A frame, or what may be one, that is longer than the bytes.
    Cut,
    No,
}

/// One packet for the decoder.
#[derive(Clone, Debug)]
pub(super) struct AudioPacket {
    pub(super) config: Arc<AudioConfig>,
    /// How long it lasts, at the configuration's rate.
    pub(super) samples: u64,
    pub(super) data: Bytes,
}

/// Turns the PES packets of an audio stream into units.
#[derive(Clone, Debug)]
pub(super) struct AudioReader {
    framing: Framing,
    /// The beginning of a frame that goes on in the next packet.
    buffer: BytesMut,
    /// The packets in `buffer`: the count of its bytes that came before each, and its timestamp.
    packets: VecDeque<(usize, Option<Time>)>,
    /// The latest timestamp, and the samples that have come since.
    stamped_at: Option<Time>,
    samples_since: u64,
    sent_config: Option<Arc<AudioConfig>>,
    /// It is not known where the next frame begins.
    is_searching: bool,
    has_skipped: bool,
    /// Since the last frame that could be read.
    skipped_bytes: usize,
}

impl AudioReader {
    pub(super) fn new(framing: Framing) -> Self {
        Self {
            framing,
            buffer: BytesMut::new(),
            packets: VecDeque::new(),
            stamped_at: None,
            samples_since: 0,
            sent_config: None,
            is_searching: false,
            has_skipped: false,
            skipped_bytes: 0,
        }
    }

    pub(super) fn read(&mut self, pes: &Pes, output: &mut Output) {
        let timestamp = pes.timestamps.map(|times| output.clock.unwrap_times(times).1);
        self.packets.push_back((self.buffer.len(), timestamp));
        self.buffer.extend_from_slice(&pes.data);

        // The bytes that are done with.
        let mut consumed = 0;
        while !self.buffer.is_empty() {
            match self.frame_start() {
                FrameStart::Whole(len) => {
                    self.is_searching = false;
                    self.take_timestamp(consumed);
                    let frame = self.buffer.split_to(len).freeze();
                    self.read_frame(&frame, output);
                    consumed += len;
                }
                FrameStart::Cut => break,
                FrameStart::No => {
                    output.losses.frames_dropped += u64::from(!self.is_searching);
                    self.is_searching = true;
                    self.has_skipped = true;
                    self.skipped_bytes += 1;
                    self.buffer.advance(1);
                    consumed += 1;
                }
            }
        }

        self.forget_packets(consumed);
        self.packets.iter_mut().for_each(|(at, _)| *at = at.saturating_sub(consumed));
    }

    /// Forgets what the next packet does not continue.
    pub(super) fn on_gap(&mut self) {
        self.buffer.clear();
        self.packets.clear();
        self.stamped_at = None;
    }

    /// Whether data has come, and never a frame, or none for long.
    pub(super) const fn is_unreadable(&self) -> bool {
        (self.has_skipped && self.sent_config.is_none()) || self.skipped_bytes > SKIPPED_BYTES_MAX
    }

    fn frame_start(&self) -> FrameStart {
        let start = self.framing.frame_start(&self.buffer);
        // Within other data, only the next header proves that this is one.
        if self.is_searching
            && let FrameStart::Whole(len) = start
            && self.framing.frame_start(self.buffer.get(len..).unwrap_or_default())
                == FrameStart::No
        {
            return FrameStart::No;
        }
        start
    }

    /// A timestamp is that of the first frame that begins in its packet.
    fn take_timestamp(&mut self, frame_at: usize) {
        self.forget_packets(frame_at);
        if let Some(at) = self.packets.front_mut().and_then(|(_, timestamp)| timestamp.take()) {
            self.stamped_at = Some(at);
            self.samples_since = 0;
        }
    }

    /// Removes the packets that end before a place.
    fn forget_packets(&mut self, place: usize) {
        while self.packets.get(1).is_some_and(|(at, _)| *at <= place) {
            self.packets.pop_front();
        }
    }

    fn read_frame(&mut self, frame: &Bytes, output: &mut Output) {
        let (single, several) = match &mut self.framing {
            Framing::Adts(config) => (adts::read(frame, config), Vec::new()),
            Framing::Latm(reader) => (None, reader.read(frame).unwrap_or_default()),
            Framing::Opus(config) => (opus::read(frame, config), Vec::new()),
        };
        if single.is_none() && several.is_empty() {
            output.losses.frames_dropped += 1;
            self.skipped_bytes += frame.len();
            // LATM states its configuration only now and then. The frames before it take time too.
            self.stamped_at = None;
            self.has_skipped |= !matches!(&self.framing, Framing::Latm(it) if it.awaits_config());
        }
        for packet in single.into_iter().chain(several) {
            self.push_packet(packet, output);
        }
    }

    fn push_packet(&mut self, packet: AudioPacket, output: &mut Output) {
        let AudioPacket { config, samples, data } = packet;
        self.skipped_bytes = 0;
        if self.sent_config.as_ref() != Some(&config) {
            // The samples so far were counted at another rate.
            self.stamped_at = self.next_time();
            self.samples_since = 0;
            output.push(Unit::Audio(Arc::clone(&config)));
            self.sent_config = Some(config);
        }
        let Some(at) = self.next_time() else {
            output.losses.frames_dropped += 1;
            return;
        };

        self.samples_since += samples;
        let frame = Frame { kind: MediaKind::Audio, dts: at, pts: at, keyframe: true, data };
        output.push(Unit::Frame(frame));
    }

    fn next_time(&self) -> Option<Time> {
        let rate_hz = self.sent_config.as_ref().map_or(1, |config| config.rate_hz);
        let since = Time::from_ticks(self.samples_since, rate_hz);
        Some(Time(self.stamped_at?.0.saturating_add(since.0)))
    }
}

impl Framing {
    fn frame_start(&self, bytes: &[u8]) -> FrameStart {
        match self {
            Self::Adts(_) => adts::frame_start(bytes),
            Self::Latm(_) => LatmReader::frame_start(bytes),
            Self::Opus(_) => opus::frame_start(bytes),
        }
    }
}

/// Whether the bytes, as far as there are any, begin with the bits of `sync` that `mask` selects.
pub(super) fn may_begin_with(bytes: &[u8], sync: u16, mask: u16) -> bool {
    let expected = sync.to_be_bytes().into_iter().zip(mask.to_be_bytes());
    bytes.iter().zip(expected).all(|(byte, (sync, mask))| byte & mask == sync)
}
