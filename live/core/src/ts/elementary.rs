//! MPEG-TS elementary stream: reassembles PES packets into video or audio frames.

use std::{collections::VecDeque, sync::Arc};

use bytes::{Buf as _, Bytes, BytesMut};
use proto::media::MediaKind;

use super::{BYTES_MAX, HZ, ProgramClock, TsError, apart};
use crate::{
    aac, h264,
    media::{AudioConfig, Frame, Time, Unit, VideoConfig},
};

/// Samples in a frame of AAC.
const AAC_SAMPLES: u64 = 1_024;

/// The type of an elementary stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// H.264.
    Video,
    /// AAC behind ADTS headers.
    Audio,
}

impl Kind {
    /// Its `stream_type` (table 2-34).
    pub(super) const fn stream_type(self) -> u8 {
        match self {
            Self::Video => 0x1B,
            Self::Audio => 0x0F,
        }
    }
}

/// One elementary stream of a program.
#[derive(Clone, Debug)]
pub(super) struct ElementaryStream {
    pub(super) kind: Kind,
    /// What came since the last beginning.
    packet: BytesMut,
    sets: h264::Config,
    video: Option<VideoConfig>,
    audio: Option<AudioConfig>,
}

impl ElementaryStream {
    pub(super) fn new(kind: Kind) -> Self {
        let sets = h264::Config { length_bytes: 4, sps: Vec::new(), pps: Vec::new() };
        Self { kind, packet: BytesMut::new(), sets, video: None, audio: None }
    }

    /// Takes what a transport packet holds of it.
    pub(super) fn take(
        &mut self,
        bytes: &[u8],
        begins: bool,
        clock: &mut ProgramClock,
        units: &mut VecDeque<Unit>,
    ) -> Result<(), TsError> {
        if begins {
            self.finish(clock, units)?;
        } else if self.packet.is_empty() {
            // The beginning was missed.
            return Ok(());
        }
        if self.packet.len() + bytes.len() > BYTES_MAX {
            return Err(TsError::TooLong);
        }
        self.packet.extend_from_slice(bytes);
        Ok(())
    }

    /// Takes a whole segment of audio that has no packets and begins at `ticks`.
    pub(super) fn take_packed(
        &mut self,
        ticks: u64,
        audio: Bytes,
        clock: &mut ProgramClock,
        units: &mut VecDeque<Unit>,
    ) {
        self.read_audio(clock.extend(ticks), audio, units);
    }

    /// What came is whole.
    pub(super) fn finish(
        &mut self,
        clock: &mut ProgramClock,
        units: &mut VecDeque<Unit>,
    ) -> Result<(), TsError> {
        let packet = self.packet.split().freeze();
        let Some((pts, dts, data)) = (!packet.is_empty()).then(|| read_pes(packet)).flatten()
        else {
            return Ok(());
        };
        let at = clock.extend(dts);
        let later = u64::try_from(apart(dts, pts)).unwrap_or(0);
        match self.kind {
            Kind::Video => self.read_video(at, at + later, &data, units),
            Kind::Audio => self.read_audio(at, data, units),
        }
        Ok(())
    }

    fn read_video(&mut self, dts: u64, pts: u64, stream: &[u8], units: &mut VecDeque<Unit>) {
        let (mut data, mut keyframe) = (BytesMut::with_capacity(stream.len() + 64), false);
        for nal in h264::annex_b(stream) {
            match h264::nal_type(nal) {
                h264::SPS | h264::PPS => self.sets.update_parameter_set(nal),
                h264::AUD => {}
                kind => {
                    keyframe |= kind == h264::IDR;
                    h264::push(&mut data, nal);
                }
            }
        }
        let config = (!self.sets.pps.is_empty()).then(|| self.sets.write()).flatten();
        let config = config.and_then(h264::read_config);
        if config.is_some() && config != self.video {
            units.extend(config.clone().map(|config| Unit::Video(Arc::new(config))));
            self.video = config;
        }
        if self.video.is_some() && !data.is_empty() {
            let dts = Time::from_ticks(dts, HZ);
            let pts = Time::from_ticks(pts, HZ).max(dts);
            let (kind, data) = (MediaKind::Video, data.freeze());
            units.push_back(Unit::Frame(Frame { kind, dts, pts, keyframe, data }));
        }
    }

    fn read_audio(&mut self, begins: u64, mut stream: Bytes, units: &mut VecDeque<Unit>) {
        let begins = Time::from_ticks(begins, HZ);
        let mut frames = 0;
        while let Some((rate_hz, channels, head, len)) = aac::read_adts(&stream) {
            let config = aac::config(rate_hz, channels);
            if config.is_some() && config != self.audio {
                units.extend(config.clone().map(|config| Unit::Audio(Arc::new(config))));
                self.audio = config;
            }
            let mut data = stream.split_to(len);
            data.advance(head);
            let at = begins.0 + Time::from_ticks(frames * AAC_SAMPLES, rate_hz).0;
            frames += 1;
            if self.audio.is_some() && !data.is_empty() {
                let (kind, at) = (MediaKind::Audio, Time(at));
                units.push_back(Unit::Frame(Frame {
                    kind,
                    dts: at,
                    pts: at,
                    keyframe: true,
                    data,
                }));
            }
        }
    }
}

/// PTS and DTS in ticks, and the payload of a PES packet (2.4.3.6). `None`: it has no timestamp.
fn read_pes(mut packet: Bytes) -> Option<(u64, u64, Bytes)> {
    let [0, 0, 1, _, _, _, _, flags, more] = *packet.first_chunk::<9>()? else { return None };
    let times = packet.get(9..9 + usize::from(more))?;
    let pts = time(times.get(..5)?).filter(|_| flags & 0x80 != 0)?;
    let dts = times.get(5..10).filter(|_| flags & 0x40 != 0).and_then(time);
    packet.advance(9 + usize::from(more));
    Some((pts, dts.unwrap_or(pts), packet))
}

/// 33 bits in five bytes.
fn time(bytes: &[u8]) -> Option<u64> {
    let [a, b, c, d, e] = bytes.first_chunk::<5>()?.map(u64::from);
    Some((a >> 1 & 7) << 30 | b << 22 | (c >> 1) << 15 | d << 7 | e >> 1)
}
