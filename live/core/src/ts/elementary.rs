//! One elementary stream, from its transport packets to its frames.

use std::sync::Arc;

use bytes::Bytes;
use proto::media::MediaKind;

use super::{
    DroppedTrack, Output, TsError,
    audio::{AudioReader, Framing},
    continuity::{Continuity, ContinuityCounter},
    latm::LatmReader,
    opus,
    packet::Packet,
    pes::{Pes, PesAssembler, PesReader},
    tables::{StreamEntry, StreamType},
    video::VideoReader,
};
use crate::{
    media::{
        AudioCodec, AudioConfig, Demuxed, LegacyAudio, LegacyCodec, Time, Unit, VideoCodec,
        VideoConfig,
    },
    nal::NalCodec,
};

/// The payloads of packets without stuffing: alone, behind flags, and behind a clock reference.
const FULL_PAYLOAD_BYTES: [usize; 3] = [184, 182, 176];
/// After a full packet more of its picture may follow, so the pause must last this long, in
/// microseconds. Tracks that are further apart are not kept in step anyway.
const UNSTUFFED_PAUSE_US: u64 = 3_000_000;

/// The video or the audio of a program.
#[derive(Clone, Debug)]
pub(super) struct ElementaryStream {
    pub(super) entry: StreamEntry,
    counter: ContinuityCounter,
    pes: PesReader,
    reader: Reader,
    /// Its latest packet was.
    is_scrambled: bool,
    /// Its latest packet was filled up, as only the last of a PES packet needs to be.
    is_stuffed: bool,
}

#[derive(Clone, Debug)]
enum Reader {
    Video(Box<VideoReader>),
    Audio(PesAssembler, AudioTrack),
}

#[derive(Clone, Debug)]
enum AudioTrack {
    Framed(AudioReader),
    /// The transcoder finds the frames. A packet without a timestamp repeats the latest.
    Legacy {
        codec: LegacyCodec,
        pts: Option<Time>,
    },
}

impl ElementaryStream {
    /// Announces the track, so that the live stream begins with both although a muxer holds audio
    /// back. `None`: the stream's type is not carried.
    pub(super) fn open(entry: StreamEntry, output: &mut Output) -> Option<Self> {
        let record = Bytes::new;
        let video = |codec, nal_codec| {
            let config = VideoConfig { codec, record: record(), width: 0, height: 0 };
            let reader = Reader::Video(Box::new(VideoReader::new(nal_codec)));
            (MediaKind::Video, reader, Demuxed::Unit(Unit::Video(Arc::new(config))))
        };
        let audio = |track, announcement| {
            (MediaKind::Audio, Reader::Audio(PesAssembler::default(), track), announcement)
        };
        let framed = |codec, framing| {
            let config = AudioConfig { codec, record: record(), rate_hz: 0, channels: 0 };
            let announcement = Demuxed::Unit(Unit::Audio(Arc::new(config)));
            audio(AudioTrack::Framed(AudioReader::new(framing)), announcement)
        };
        let (kind, reader, announcement) = match entry.stream_type {
            StreamType::H264 => video(VideoCodec::H264, NalCodec::H264),
            StreamType::Hevc => video(VideoCodec::Hevc, NalCodec::Hevc),
            StreamType::Aac => framed(AudioCodec::Aac, Framing::Adts(None)),
            StreamType::Latm => framed(AudioCodec::Aac, Framing::Latm(LatmReader::default())),
            StreamType::Opus { channels } => {
                framed(AudioCodec::Opus, Framing::Opus(Arc::new(opus::config(channels))))
            }
            StreamType::Legacy(codec) => {
                let announcement = Demuxed::LegacyAudio(LegacyAudio::announcement(codec));
                audio(AudioTrack::Legacy { codec, pts: None }, announcement)
            }
            StreamType::Unsupported(..) | StreamType::Unnamed | StreamType::Data => return None,
        };

        output.demuxed.push_back(announcement);
        Some(Self {
            entry,
            counter: ContinuityCounter::default(),
            pes: PesReader::new(kind),
            reader,
            is_scrambled: false,
            is_stuffed: false,
        })
    }

    pub(super) fn handle_packet(
        &mut self,
        packet: &Packet<'_>,
        output: &mut Output,
    ) -> Result<(), TsError> {
        self.is_scrambled = packet.is_scrambled;
        if packet.is_scrambled {
            self.discard(output);
            return Ok(());
        }

        let continuity = self.counter.check(packet);
        if continuity == Continuity::Duplicate {
            output.losses.duplicates += 1;
            return Ok(());
        }
        if continuity == Continuity::Gap || self.pes.would_break(packet.is_unit_start) {
            output.losses.gaps += 1;
            self.discard(output);
        }

        self.is_stuffed = !FULL_PAYLOAD_BYTES.contains(&packet.payload.len());
        let Some(part) = self.pes.read(packet.payload, packet.is_unit_start) else {
            output.losses.gaps += 1;
            self.discard(output);
            return Ok(());
        };
        match &mut self.reader {
            Reader::Video(video) => video.read(&part, output),
            Reader::Audio(assembler, track) => assembler.push(&part, |pes| track.read(pes, output)),
        }
    }

    /// An unknown number of packets is lost, which the counter misses if it is a multiple of 16.
    pub(super) fn handle_loss(&mut self, output: &mut Output) {
        self.counter.restart();
        self.discard(output);
    }

    /// Many segmenters begin their counters anew with each segment.
    pub(super) const fn end_segment(&mut self) {
        self.counter.restart();
    }

    /// Nothing of this stream has come while the other one went on for so many microseconds.
    pub(super) fn on_pause(&mut self, pause_us: u64, output: &mut Output) {
        if let Reader::Video(video) = &mut self.reader
            && (self.is_stuffed || pause_us >= UNSTUFFED_PAUSE_US)
            && !self.pes.would_break(true)
        {
            video.on_pause(output);
        }
    }

    /// Passes on what came last.
    pub(super) fn finish(&mut self, output: &mut Output) {
        if self.pes.would_break(true) {
            output.losses.gaps += 1;
            self.discard(output);
        }
        self.pes.finish();
        match &mut self.reader {
            Reader::Video(video) => video.finish(output),
            Reader::Audio(assembler, track) => {
                assembler.take().into_iter().for_each(|pes| track.read(pes, output));
            }
        }
    }

    /// Why nothing of it is passed on, although its codec is carried.
    pub(super) fn dropped(&self) -> Option<DroppedTrack> {
        match &self.reader {
            _ if self.is_scrambled => Some(DroppedTrack::Scrambled),
            Reader::Video(video) if video.lacks_keyframes() => Some(DroppedTrack::NoKeyframe),
            Reader::Audio(_, AudioTrack::Framed(audio)) if audio.is_unreadable() => {
                Some(DroppedTrack::UnreadableAudio)
            }
            Reader::Video(_) | Reader::Audio(..) => None,
        }
    }

    /// Drops the frame in progress, and those that will depend on it.
    fn discard(&mut self, output: &mut Output) {
        self.pes.skip();
        match &mut self.reader {
            Reader::Video(video) => video.on_gap(output),
            Reader::Audio(assembler, track) => {
                output.losses.frames_dropped += u64::from(assembler.take().is_some());
                track.on_gap();
            }
        }
    }
}

impl AudioTrack {
    fn on_gap(&mut self) {
        match self {
            Self::Framed(audio) => audio.on_gap(),
            Self::Legacy { pts, .. } => *pts = None,
        }
    }

    fn read(&mut self, pes: Pes, output: &mut Output) {
        match self {
            Self::Framed(audio) => audio.read(&pes, output),
            Self::Legacy { codec, pts } => {
                *pts = pes.timestamps.map(|times| output.clock.unwrap_times(times).1).or(*pts);
                let audio = pts.map(|pts| LegacyAudio { codec: *codec, pts, data: pes.data });
                output.demuxed.extend(audio.map(Demuxed::LegacyAudio));
            }
        }
    }
}
