//! FLV tag body parser.

use std::sync::Arc;

use bytes::{Buf, Bytes, BytesMut};
use proto::media::MediaKind;

use super::{
    audio::{self, AudioTag},
    video::{self, VideoTag},
};
use crate::{
    aac,
    amf::{self, Value},
    h264, hevc,
    ingest::TimestampUnwrapper,
    media::{
        AudioCodec, AudioConfig, Demuxed, Frame, LegacyAudio, LegacyCodec, PcmFormat, Time, Unit,
        VideoCodec, VideoConfig,
    },
    nal::{NalCodec, NalRole},
    orientation::Orientation,
};

/// A publisher that has sent so many tags of audio that cannot be passed on, and no video, has
/// nothing else.
const UNSUPPORTED_AUDIO_TAGS_MAX: u32 = 100;
/// Largest script data forwarded to players, in bytes.
const DATA_BYTES_MAX: usize = 16 * 1024;
/// Largest width or height accepted from metadata.
const SIDE_MAX: f64 = 16_384.0;
/// A lower composition time offset is not from reordered frames, and is ignored.
const OFFSET_MS_MIN: i32 = -1_000;

/// Why a tag could not be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FlvError {
    /// The tag ends too early.
    #[error("truncated FLV tag")]
    Short,
    /// Longer than [`super::TAG_BYTES_MAX`].
    #[error("a tag of {0} bytes is too long")]
    TooLong(usize),
    /// What came is not FLV.
    #[error("this is not FLV")]
    NotFlv,
    /// Unsupported video codec: an FLV codec id or a FourCC.
    #[error("the video codec {0:#x} is not supported: send H.264, HEVC, AV1, VP9 or VP8")]
    VideoCodec(u32),
    /// Unsupported audio codec: an FLV codec id or a FourCC.
    #[error("the audio codec {0:#x} is not supported: send AAC, Opus, MP3 or G.711")]
    AudioCodec(u32),
    /// The configuration record of a codec cannot be read.
    #[error("malformed codec configuration record")]
    Config,
    /// The metadata has a rotation that the frames cannot declare.
    #[error("the video's rotation is ignored: turn the pixels, or send H.264 or HEVC")]
    Rotation,
}

/// Reads the tags of one publisher, in order. Times are the publisher's own: they go on where
/// timestamps wrap, and jump where those do.
#[derive(Clone, Debug, Default)]
pub struct Reader {
    clock: TimestampUnwrapper<32>,
    /// Bytes before each NAL unit of H.264, where they are not 4.
    length_bytes: Option<u8>,
    /// The lowest composition time offset so far; at most 0.
    lowest_offset_ms: i32,
    has_video: bool,
    /// Audio that cannot be passed on, and how many tags of it came.
    left_out: Option<(FlvError, u32)>,
    /// What metadata said, for codecs whose records we do not read.
    size: (u32, u32),
    orientation: Orientation,
    /// Whether the latest frame could not declare that.
    is_rotation_lost: bool,
    /// What it said of G.711.
    pcm: Option<PcmFormat>,
}

impl Reader {
    /// Reads the body of an audio or video tag. `None`: there is nothing in it for us. A
    /// configuration with an empty record says that frames will come, and their configuration
    /// before them.
    ///
    /// # Errors
    /// It is malformed, or of a video codec that is not supported. Audio that is not supported is
    /// left out, as long as there is video.
    pub fn read(
        &mut self,
        kind: MediaKind,
        timestamp: u32,
        body: Bytes,
    ) -> Result<Option<Demuxed>, FlvError> {
        match kind {
            MediaKind::Video => Ok(self.read_video(timestamp, body)?.map(Demuxed::Unit)),
            MediaKind::Audio => self.read_audio(timestamp, body),
        }
    }

    fn read_video(&mut self, timestamp: u32, body: Bytes) -> Result<Option<Unit>, FlvError> {
        Ok(match video::read(body)? {
            Some(VideoTag::Config { codec, record }) => Some(self.video_config(codec, record)?),
            Some(VideoTag::Frame { codec, keyframe, offset_ms, offset_us, data }) => {
                let data = match self.length_bytes.filter(|_| codec == VideoCodec::H264) {
                    Some(length_bytes) => h264::relength(&data, length_bytes).freeze(),
                    None => without_start_codes(codec, data),
                };
                self.is_rotation_lost = self.orientation.is_lost_in(codec);
                let data = self.orientation.declare(codec, data);
                let keyframe = keyframe || begins_keyframe(codec, &data);
                self.frame(MediaKind::Video, timestamp, offset_us, data).map(|mut frame| {
                    self.apply_offset(&mut frame, offset_ms);
                    frame.keyframe = keyframe;
                    Unit::Frame(frame)
                })
            }
            None => None,
        })
    }

    /// No frame may be shown before it is decoded, so negative offsets move the decoding earlier.
    fn apply_offset(&mut self, frame: &mut Frame, offset_ms: i32) {
        let offset_ms = if offset_ms < OFFSET_MS_MIN { 0 } else { offset_ms };
        self.lowest_offset_ms = self.lowest_offset_ms.min(offset_ms);
        let stated = frame.dts;
        let moved = |by_ms: i32| Time(stated.0.saturating_add_signed(i64::from(by_ms) * 1_000));
        frame.pts = moved(offset_ms);
        frame.dts = moved(self.lowest_offset_ms);
    }

    fn read_audio(&mut self, timestamp: u32, body: Bytes) -> Result<Option<Demuxed>, FlvError> {
        let kind = MediaKind::Audio;
        Ok(match audio::read(body, self.pcm) {
            Ok(Some(AudioTag::Config { codec, record })) => {
                Some(Demuxed::Unit(audio_config(codec, record)?))
            }
            Ok(Some(AudioTag::Frame { offset_us, data })) => {
                self.frame(kind, timestamp, offset_us, data).map(Unit::Frame).map(Demuxed::Unit)
            }
            Ok(Some(AudioTag::Legacy { codec, data })) => {
                let frame = self.frame(kind, timestamp, 0, data);
                let audio = frame.map(|Frame { pts, data, .. }| LegacyAudio { codec, pts, data });
                audio.map(Demuxed::LegacyAudio)
            }
            Ok(None) => None,
            Err(error @ FlvError::AudioCodec(_)) => {
                self.drop_audio(error)?;
                None
            }
            Err(error) => return Err(error),
        })
    }

    /// Why the publisher's audio, or else its rotation, is not passed on, if it is not.
    #[must_use]
    pub fn left_out(&self) -> Option<FlvError> {
        let of_audio = self.left_out.map(|(error, _)| error);
        of_audio.or_else(|| self.is_rotation_lost.then_some(FlvError::Rotation))
    }

    fn drop_audio(&mut self, error: FlvError) -> Result<(), FlvError> {
        let (_, tags) = self.left_out.get_or_insert((error, 0));
        *tags = tags.saturating_add(1);
        if *tags > UNSUPPORTED_AUDIO_TAGS_MAX && !self.has_video { Err(error) } else { Ok(()) }
    }

    /// Reads a script tag or RTMP data message. Stream metadata is consumed, and regenerated for
    /// players by [`super::metadata`]; other data is forwarded. Audio that needs transcoding has
    /// no configuration, so the metadata announces it.
    pub fn read_script(&mut self, body: &[u8]) -> Option<Demuxed> {
        let mut values = amf::read_all(body).ok()?;
        if values.first().and_then(Value::as_text) == Some("@setDataFrame") {
            values.remove(0);
        }
        match values.first().and_then(Value::as_text)? {
            "onMetaData" => {
                self.read_metadata(&values);
                let announcement = self.read_legacy_audio(&values).map(LegacyAudio::announcement);
                return announcement.map(Demuxed::LegacyAudio);
            }
            // Rights of Flash players to read pixels.
            "|RtmpSampleAccess" => {}
            _ if body.len() <= DATA_BYTES_MAX => {
                return Some(Unit::Data(amf::write_all(&values)).into());
            }
            _ => {}
        }
        None
    }

    fn read_metadata(&mut self, values: &[Value]) {
        let side = |name| {
            let side = values.iter().find_map(|value| value.field(name))?.as_number()?;
            (1.0..=SIDE_MAX).contains(&side).then_some(side)
        };
        if let (Some(width), Some(height)) = (side("width"), side("height")) {
            self.size = (whole(width), whole(height));
        }
        self.orientation = stated_orientation(values).unwrap_or_default();
    }

    /// The codec that metadata names, if it needs transcoding.
    fn read_legacy_audio(&mut self, values: &[Value]) -> Option<LegacyCodec> {
        let field = |name| values.iter().find_map(|value| value.field(name));
        let number = |name| field(name).and_then(Value::as_number).map(whole);
        let codec = audio::legacy_codec(number("audiocodecid")?, PcmFormat::TELEPHONE)?;

        let channels = if field("stereo") == Some(&Value::Bool(true)) { 2 } else { 1 };
        let pcm = number("audiosamplerate").and_then(|rate_hz| PcmFormat::new(rate_hz, channels));
        self.pcm = pcm.filter(|_| codec != LegacyCodec::Mpeg);
        Some(codec)
    }

    fn video_config(&mut self, codec: VideoCodec, record: Bytes) -> Result<Unit, FlvError> {
        self.has_video = true;
        let (mut width, mut height) = self.size;
        let mut record = record;
        match codec {
            VideoCodec::H264 if !record.is_empty() => {
                let config = h264::Config::read(&record).ok_or(FlvError::Config)?;
                if let Some(sps) = config.sps.first().and_then(|sps| h264::Sps::read(sps)) {
                    (width, height) = (sps.width, sps.height);
                }
                self.length_bytes = Some(config.length_bytes).filter(|length| *length != 4);
                if self.length_bytes.is_some() {
                    let ours = h264::Config { length_bytes: 4, ..config };
                    record = ours.write().ok_or(FlvError::Config)?;
                }
            }
            // With the version and flags of the MP4 box before it, as newer encoders send it, or
            // without.
            VideoCodec::Vp9 if record.len() >= 12 && record.starts_with(&[1, 0, 0, 0]) => {
                record.advance(4);
            }
            VideoCodec::Vp8 => record.clear(),
            VideoCodec::H264 | VideoCodec::Hevc | VideoCodec::Av1 | VideoCodec::Vp9 => {}
        }
        Ok(Unit::Video(Arc::new(VideoConfig { codec, record, width, height })))
    }

    fn frame(&mut self, kind: MediaKind, at: u32, offset_us: u64, data: Bytes) -> Option<Frame> {
        let ms = self.clock.extend(at.into());
        let at = Time(Time::from_ms(ms).0.saturating_add(offset_us));
        (!data.is_empty()).then_some(Frame { kind, dts: at, pts: at, keyframe: true, data })
    }
}

/// The clockwise rotation in metadata. No specification has it, so it may be a number or a text.
fn stated_orientation(values: &[Value]) -> Option<Orientation> {
    let field = |name| values.iter().find_map(|value| value.field(name));
    let stated = field("rotate").or_else(|| field("rotation"))?;
    let degrees = stated.as_number().or_else(|| stated.as_text()?.parse().ok())?;
    Orientation::from_degrees(whole(degrees.rem_euclid(360.0)).try_into().ok()?)
}

/// Some encoders send H.264 or HEVC in the format of annex B. Read as a length, its start code
/// would give a NAL unit of one byte, which none of these types can be, and none of HEVC.
fn without_start_codes(codec: VideoCodec, frame: Bytes) -> Bytes {
    let is_annex_b = |nal: &[u8]| match NalCodec::of(codec) {
        Some(NalCodec::H264) => matches!(h264::nal_type(nal), h264::SLICE | h264::IDR..=h264::AUD),
        Some(NalCodec::Hevc) => true,
        None => false,
    };
    if !frame.strip_prefix(b"\0\0\0\x01").is_some_and(is_annex_b) {
        return frame;
    }
    let mut converted = BytesMut::with_capacity(frame.len());
    h264::annex_b(&frame).for_each(|nal| h264::push(&mut converted, nal));
    converted.freeze()
}

/// Whether a frame has the first slice of an IDR picture, or of any IRAP picture in HEVC. Not every
/// encoder marks those in its tags.
fn begins_keyframe(codec: VideoCodec, frame: &[u8]) -> bool {
    let Some(codec) = NalCodec::of(codec) else { return false };
    let is_key = |nal: &[u8]| match codec {
        NalCodec::H264 => h264::nal_type(nal) == h264::IDR,
        NalCodec::Hevc => hevc::is_random_access(nal),
    };
    let is_first = |nal: &[u8]| codec.role(nal) == NalRole::Slice { is_first: true };
    h264::nals(frame).any(|nal| is_key(nal) && is_first(nal))
}

fn audio_config(codec: AudioCodec, record: Bytes) -> Result<Unit, FlvError> {
    let config = match codec {
        // Encoders that pass AAC on with its own headers learn with the first frame what they must
        // say here.
        _ if record.is_empty() => Some(AudioConfig { codec, record, rate_hz: 0, channels: 0 }),
        AudioCodec::Aac => aac::read_config(record),
        // Magic, version, channels (RFC 7845 5.1). Opus is always decoded at 48 kHz.
        AudioCodec::Opus => match record.get(..10) {
            Some([b'O', b'p', b'u', b's', b'H', b'e', b'a', b'd', _, channels @ 1..=8]) => {
                Some(AudioConfig { codec, rate_hz: 48_000, channels: *channels, record })
            }
            _ => None,
        },
    };
    config.map(|config| Unit::Audio(Arc::new(config))).ok_or(FlvError::Config)
}

#[expect(clippy::cast_possible_truncation, reason = "it saturates, and callers check the range")]
const fn whole(number: f64) -> u32 {
    number as u32
}

/// What "ModEx" packets say before the packet itself (Enhanced RTMP v2).
pub(super) struct ModEx {
    /// The type of the packet itself.
    pub(super) packet_type: u8,
    /// Microseconds after the timestamp.
    pub(super) offset_us: u64,
}

/// Reads modifiers until there is none.
pub(super) fn read_mod_ex(body: &mut Bytes, packet_type: u8) -> Result<ModEx, FlvError> {
    let mut modified = ModEx { packet_type, offset_us: 0 };
    while modified.packet_type == 7 {
        let mut len = usize::from(body.try_get_u8().map_err(|_| FlvError::Short)?) + 1;
        if len == 256 {
            len = usize::from(body.try_get_u16().map_err(|_| FlvError::Short)?) + 1;
        }
        if body.len() <= len {
            return Err(FlvError::Short);
        }
        let data = body.split_to(len);
        let kinds = body.get_u8();
        if let (0, [a, b, c, ..]) = (kinds >> 4, &data[..]) {
            modified.offset_us =
                u64::from(u32::from_be_bytes([0, *a, *b, *c])).min(999_999) / 1_000;
        }
        modified.packet_type = kinds & 0xF;
    }
    Ok(modified)
}

/// The one of several tracks that we take.
pub(super) struct SelectedTrack {
    pub(super) fourcc: [u8; 4],
    pub(super) packet_type: u8,
}

/// Finds track 0 of a packet with several and leaves its body. `None`: it is not there.
pub(super) fn one_track(body: &mut Bytes) -> Result<Option<SelectedTrack>, FlvError> {
    let kinds = body.try_get_u8().map_err(|_| FlvError::Short)?;
    let (several, codecs_differ) = match kinds >> 4 {
        0 => (false, false),
        1 => (true, false),
        _ => (true, true),
    };
    let letters = |body: &mut Bytes| body.try_get_u32().map_err(|_| FlvError::Short);
    let mut fourcc = if codecs_differ { 0 } else { letters(body)? };
    while !body.is_empty() {
        if codecs_differ {
            fourcc = letters(body)?;
        }
        let id = body.try_get_u8().map_err(|_| FlvError::Short)?;
        let len = if several {
            let len = body.try_get_uint(3).map_err(|_| FlvError::Short)?;
            usize::try_from(len).ok().filter(|len| *len <= body.len()).ok_or(FlvError::Short)?
        } else {
            body.len()
        };
        let track = body.split_to(len);
        if id == 0 {
            *body = track;
            return Ok(Some(SelectedTrack {
                fourcc: fourcc.to_be_bytes(),
                packet_type: kinds & 0xF,
            }));
        }
    }
    Ok(None)
}
