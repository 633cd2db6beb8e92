//! One elementary stream, from its transport packets to its frames.

use std::sync::Arc;

use bytes::Bytes;
use proto::media::MediaKind;

use super::{
    DroppedTrack, Output, TsError,
    access_unit::AccessUnitReader,
    adts::AdtsReader,
    continuity::{Continuity, ContinuityCounter},
    packet::Packet,
    pes::{Pes, PesAssembler},
    tables::{StreamEntry, StreamType},
    video::VideoReader,
};
use crate::media::{
    AudioCodec, AudioConfig, Demuxed, LegacyAudio, LegacyCodec, Time, Unit, VideoCodec, VideoConfig,
};

/// The video or the audio of a program.
#[derive(Clone, Debug)]
pub(super) struct ElementaryStream {
    pub(super) entry: StreamEntry,
    counter: ContinuityCounter,
    assembler: PesAssembler,
    reader: Reader,
    /// Its latest packet was.
    is_scrambled: bool,
}

#[derive(Clone, Debug)]
enum Reader {
    Video(VideoReader),
    Aac(AdtsReader),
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
        let video = |codec, access_units| {
            let config = VideoConfig { codec, record: record(), width: 0, height: 0 };
            let reader = Reader::Video(VideoReader::new(access_units));
            (MediaKind::Video, reader, Demuxed::Unit(Unit::Video(Arc::new(config))))
        };
        let (kind, reader, announcement) = match entry.stream_type {
            StreamType::H264 => video(VideoCodec::H264, AccessUnitReader::h264()),
            StreamType::Hevc => video(VideoCodec::Hevc, AccessUnitReader::hevc()),
            StreamType::Aac => {
                let codec = AudioCodec::Aac;
                let config = AudioConfig { codec, record: record(), rate_hz: 0, channels: 0 };
                let reader = Reader::Aac(AdtsReader::default());
                (MediaKind::Audio, reader, Demuxed::Unit(Unit::Audio(Arc::new(config))))
            }
            StreamType::Legacy(codec) => {
                let announcement = Demuxed::LegacyAudio(LegacyAudio::announcement(codec));
                (MediaKind::Audio, Reader::Legacy { codec, pts: None }, announcement)
            }
            StreamType::Unsupported(..) | StreamType::Unnamed | StreamType::Data => return None,
        };

        output.demuxed.push_back(announcement);
        let assembler = PesAssembler::new(kind);
        Some(Self {
            entry,
            counter: ContinuityCounter::default(),
            assembler,
            reader,
            is_scrambled: false,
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
        if continuity == Continuity::Gap || self.assembler.would_break(packet.is_unit_start) {
            output.losses.gaps += 1;
            self.discard(output);
        }

        let on_whole = |pes| self.reader.read(pes, output);
        if !self.assembler.push(packet.payload, packet.is_unit_start, on_whole)? {
            output.losses.gaps += 1;
            self.discard(output);
        }
        Ok(())
    }

    /// An unknown number of packets is lost, which the counter misses if it is a multiple of 16.
    pub(super) fn handle_loss(&mut self, output: &mut Output) {
        self.counter.restart();
        self.discard(output);
    }

    /// Passes on what came last. Many segmenters begin their counters anew after that.
    pub(super) fn finish(&mut self, output: &mut Output) {
        self.counter.restart();
        if self.assembler.would_break(true) {
            output.losses.gaps += 1;
            self.discard(output);
        }
        if let Some(pes) = self.assembler.finish() {
            self.reader.read(pes, output);
        }
    }

    /// Why nothing of it is passed on, although its codec is carried.
    pub(super) const fn dropped(&self) -> Option<DroppedTrack> {
        match &self.reader {
            _ if self.is_scrambled => Some(DroppedTrack::Scrambled),
            Reader::Video(video) if video.lacks_keyframes() => Some(DroppedTrack::NoKeyframe),
            Reader::Aac(aac) if aac.is_unreadable() => Some(DroppedTrack::UnreadableAudio),
            Reader::Video(_) | Reader::Aac(_) | Reader::Legacy { .. } => None,
        }
    }

    /// Drops the frame in progress, and those that will depend on it.
    fn discard(&mut self, output: &mut Output) {
        output.losses.frames_dropped += u64::from(self.assembler.discard());
        match &mut self.reader {
            Reader::Video(video) => video.on_gap(),
            Reader::Aac(aac) => aac.on_gap(),
            Reader::Legacy { pts, .. } => *pts = None,
        }
    }
}

impl Reader {
    fn read(&mut self, pes: Pes, output: &mut Output) {
        match self {
            Self::Video(video) => video.read(&pes, output),
            Self::Aac(aac) => aac.read(pes, output),
            Self::Legacy { codec, pts } => {
                *pts = pes.timestamps.map(|times| output.clock.unwrap_times(times).1).or(*pts);
                let audio = pts.map(|pts| LegacyAudio { codec: *codec, pts, data: pes.data });
                output.demuxed.extend(audio.map(Demuxed::LegacyAudio));
            }
        }
    }
}
