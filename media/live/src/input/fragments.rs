//! Turns a stream into fragmented MP4 for a worker. Unlike FLV, every version of FFmpeg reads all
//! codecs of a stream in it.

use std::collections::VecDeque;

use bytes::Bytes;
use live_core::{
    media::{Frame, Time, Unit},
    mp4::{Fragmenter, InterleavedUnit, Interleaver, Tracks},
    orientation::Orientation,
};
use media_model::info::{AudioStream, VideoStream};
use proto::media::MediaKind;

/// The length of a fragment in microseconds, which is added to the delay of a finding.
const FRAGMENT_US: u64 = 250_000;
/// A fragment is cut earlier at this size.
const FRAGMENT_BYTES_MAX: usize = 4 << 20;

/// The beginning of a worker's input, whose time 0 is `origin` in the stream.
#[derive(Debug)]
pub(crate) struct Head {
    pub(crate) tracks: Box<media_steps::inspect::Tracks>,
    pub(crate) origin: Time,
    pub(crate) bytes: Bytes,
}

/// A part of a worker's input.
#[derive(Debug)]
pub(crate) enum Piece {
    Head(Head),
    Fragment(Bytes),
}

impl Piece {
    pub(crate) const fn bytes(&self) -> &Bytes {
        let (Self::Head(Head { bytes, .. }) | Self::Fragment(bytes)) = self;
        bytes
    }
}

#[derive(Debug, Default)]
pub(crate) struct Fragments {
    order: Interleaver,
    tracks: Tracks,
    /// The next frame is the first with these tracks.
    is_new: bool,
    /// With the time at which its open fragment began.
    writer: Option<(Fragmenter, Time)>,
    pieces: VecDeque<Piece>,
}

impl Fragments {
    pub(crate) fn push(&mut self, unit: Unit) {
        self.order.push(unit);
        self.drain();
    }

    /// The stream has ended.
    pub(crate) fn finish(&mut self) {
        self.order.finish();
        self.drain();
        self.cut(None);
    }

    /// Drops the input so far. A new one begins with the next key frame.
    pub(crate) fn restart(&mut self) {
        self.writer = None;
        self.pieces.clear();
    }

    pub(crate) fn pop(&mut self) -> Option<Piece> {
        self.pieces.pop_front()
    }

    fn drain(&mut self) {
        while let Some(unit) = self.order.pop() {
            match unit {
                InterleavedUnit::Begin(tracks) => {
                    self.cut(None);
                    (self.tracks, self.is_new, self.writer) = (tracks, true, None);
                }
                InterleavedUnit::Frame(frame) => self.push_frame(&frame),
            }
        }
    }

    fn push_frame(&mut self, frame: &Frame) {
        let is_key =
            frame.keyframe && (frame.kind == MediaKind::Video || self.tracks.video.is_none());
        if self.writer.is_none()
            && (std::mem::take(&mut self.is_new) || is_key)
            && let Ok(head) = self.tracks.init_segment(0)
        {
            let orientation = self.tracks.orientation_at(frame, &self.order).unwrap_or_default();
            let (tracks, origin) = (Box::new(describe(&self.tracks, orientation)), frame.dts);
            self.pieces.push_back(Piece::Head(Head { tracks, origin, bytes: head.bytes }));
            self.writer = Some((Fragmenter::new(&self.tracks, origin), origin));
        }
        let is_due = |(writer, since): &(Fragmenter, Time)| {
            frame.dts.since(*since) >= FRAGMENT_US || writer.bytes() > FRAGMENT_BYTES_MAX
        };
        if self.writer.as_ref().is_some_and(is_due) {
            self.cut(Some(frame));
        }
        if let Some((writer, _)) = &mut self.writer {
            writer.push(frame);
        }
    }

    fn cut(&mut self, next: Option<&Frame>) {
        if let Some((writer, since)) = &mut self.writer {
            *since = next.map_or(*since, |next| next.dts);
            self.pieces.extend(writer.cut(next).map(|fragment| Piece::Fragment(fragment.bytes)));
        }
    }
}

/// The video, if there is one, is the first track. Its size is as FFmpeg's filters get it: upright.
fn describe(tracks: &Tracks, orientation: Orientation) -> media_steps::inspect::Tracks {
    media_steps::inspect::Tracks {
        container: "mov".into(),
        video: tracks.video.as_ref().map(|video| {
            let (width, height) = orientation.upright_size(video.display_size());
            VideoStream {
                codec: video.codec.name().into(),
                width,
                height,
                ..VideoStream::default()
            }
        }),
        audio: tracks.audio.as_ref().map(|audio| AudioStream {
            index: tracks.video.is_some().into(),
            codec: audio.codec.name().into(),
            sample_rate: audio.rate_hz,
            ..AudioStream::default()
        }),
    }
}
