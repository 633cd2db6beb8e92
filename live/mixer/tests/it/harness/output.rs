//! Test viewer that decodes the mixer's output.

use ffmpeg_next::{
    Dictionary, Packet as Coded, codec, decoder,
    frame::{Audio as Block, Video as RawFrame},
};
use live_core::{
    h264,
    media::{Frame, Unit},
};
use proto::media::MediaKind;

/// Decodes a mixed stream, and checks its clock.
#[derive(Default)]
pub(crate) struct Viewer {
    video: Option<decoder::Video>,
    audio: Option<decoder::Audio>,
    sets: Vec<u8>,
    /// The latest frame.
    pub(crate) frame: Option<RawFrame>,
    /// The latest audio, left ear, at most a second.
    pub(crate) audio_part: Vec<f32>,
    /// The same audio for viewers over WebRTC.
    pub(crate) opus_audio: Vec<f32>,
    opus: Option<opus::Decoder>,
    /// Timestamps of the video and audio frames, in microseconds.
    pub(crate) frames: Vec<u64>,
    pub(crate) audio_frames: Vec<u64>,
    /// The latest layout SEI.
    pub(crate) layout: Option<serde_json::Value>,
}

impl Viewer {
    /// Takes a unit of the stream. Returns whether it was video or audio.
    pub(crate) fn take(&mut self, unit: &Unit) -> Option<MediaKind> {
        match unit {
            Unit::Video(config) => {
                self.sets.clear();
                let sets = h264::Config::read(&config.record).expect("a configuration");
                for set in sets.sps.iter().chain(&sets.pps) {
                    self.sets.extend([0, 0, 0, 1]);
                    self.sets.extend(set);
                }
                let context = codec::Context::new().decoder();
                self.video =
                    Some(context.open_as_with("h264", Dictionary::new()).unwrap().video().unwrap());
                None
            }
            Unit::Audio(config) => {
                assert_eq!((config.rate_hz, config.channels), (48_000, 2));
                let mut context = codec::Context::new().decoder();
                let options = Dictionary::from_iter([("ar", "48000"), ("ac", "2")]);
                context.set_packet_time_base((1, 48_000));
                self.audio = Some(context.open_as_with("aac", options).unwrap().audio().unwrap());
                None
            }
            Unit::Frame(frame) if frame.kind == MediaKind::Video => {
                self.see(frame);
                Some(MediaKind::Video)
            }
            Unit::Frame(frame) => {
                self.hear(frame);
                Some(MediaKind::Audio)
            }
            Unit::Data(_) => None,
        }
    }

    fn see(&mut self, frame: &Frame) {
        assert!(self.frames.last().is_none_or(|last| *last < frame.dts.0), "time goes on");
        assert_eq!(frame.pts, frame.dts, "no frame waits for another");
        self.frames.push(frame.pts.0);
        let mut stream = if frame.keyframe { self.sets.clone() } else { Vec::new() };
        for nal in h264::nals(&frame.data) {
            if h264::nal_type(nal) == h264::SEI {
                let text = nal.iter().position(|byte| *byte == b'{').unwrap();
                self.layout = Some(serde_json::from_slice(&nal[text..nal.len() - 1]).unwrap());
            }
            stream.extend([0, 0, 0, 1]);
            stream.extend(nal);
        }
        let video = self.video.as_mut().expect("the configuration comes first");
        video.send_packet(&Coded::copy(&stream)).expect("a picture");
        let mut video_frame = RawFrame::empty();
        while video.receive_frame(&mut video_frame).is_ok() {
            self.frame = Some(std::mem::replace(&mut video_frame, RawFrame::empty()));
        }
    }

    fn hear(&mut self, frame: &Frame) {
        self.audio_frames.push(frame.pts.0);
        let audio = self.audio.as_mut().expect("the configuration comes first");
        audio.send_packet(&Coded::copy(&frame.data)).expect("sound");
        let mut block = Block::empty();
        while audio.receive_frame(&mut block).is_ok() {
            self.audio_part.extend(block.plane::<f32>(0));
        }
        let over = self.audio_part.len().saturating_sub(48_000);
        self.audio_part.drain(..over);
    }

    /// Takes a frame of Opus.
    pub(crate) fn hear_opus(&mut self, frame: &Frame) {
        let opened = || opus::Decoder::new(48_000, opus::Channels::Mono).unwrap();
        let mut block = [0.0; 960];
        let opus = self.opus.get_or_insert_with(opened);
        assert_eq!(opus.decode_float(&frame.data, &mut block, false).unwrap(), 960);
        self.opus_audio.extend(block);
        let over = self.opus_audio.len().saturating_sub(48_000);
        self.opus_audio.drain(..over);
    }

    /// Luma, blue and red difference of a pixel of the latest frame.
    pub(crate) fn pixel(&self, x: usize, y: usize) -> Option<[u8; 3]> {
        let frame = self.frame.as_ref()?;
        let at = |plane: usize, shift: usize| {
            frame.data(plane)[(y >> shift) * frame.stride(plane) + (x >> shift)]
        };
        Some([at(0, 0), at(1, 1), at(2, 1)])
    }

    /// How loud a tone is at present.
    pub(crate) fn tone(&self, hertz: f32) -> f32 {
        loudness(&self.audio_part, hertz)
    }
}

/// How loud a tone is in the last fifth of a second, 0.0..=1.0 (one bin of a Fourier transform).
pub(crate) fn loudness(audio: &[f32], hertz: f32) -> f32 {
    let audio = &audio[audio.len().saturating_sub(9_600)..];
    let step = hertz / 48_000.0 * std::f32::consts::TAU;
    let (sin, cos) = audio.iter().enumerate().fold((0.0, 0.0), |(sin, cos), (at, value)| {
        let angle = at as f32 * step;
        (sin + value * angle.sin(), cos + value * angle.cos())
    });
    2.0 * (sin * sin + cos * cos).sqrt() / audio.len().max(1) as f32
}
