//! GOP cache chunks: runs of units, serialised once for each output protocol.

use std::sync::{Arc, OnceLock};

use bytes::{Bytes, BytesMut};
use proto::media::MediaKind;

use crate::{
    flv::{self, Context},
    media::{AudioConfig, Time, Unit, VideoConfig},
    player_audio::PlayerAudio,
    rtmp,
};

/// Most bytes of script data in one chunk: it is incidental to the media.
const DATA_BYTES_MAX: usize = 64 * 1024;

type Put = fn(&mut BytesMut, &Unit, Context);

/// Serialised bytes for one output protocol.
#[derive(Debug, Default)]
struct WireBytes {
    any: OnceLock<Bytes>,
    /// Without audio that is not AAC, if there is such.
    aac: OnceLock<Option<Bytes>>,
}

/// Consecutive units. Immutable, shared by all viewers.
#[derive(Debug)]
pub struct Chunk {
    units: Vec<Unit>,
    /// The configurations in effect before this chunk, for viewers that start here.
    head: Option<Arc<Self>>,
    /// How frames are coded before the first configuration in it.
    context: Context,
    start: bool,
    is_slate: bool,
    until: Time,
    bytes: usize,
    flv: WireBytes,
    rtmp: WireBytes,
}

impl Chunk {
    fn new(units: Vec<Unit>, context: Context, head: Option<Arc<Self>>, start: bool) -> Self {
        let (mut until, mut bytes) = (context.at, 0);
        for unit in &units {
            match unit {
                Unit::Frame(frame) => {
                    until = until.max(frame.dts);
                    bytes += frame.data.len();
                }
                Unit::Data(values) => bytes += values.len(),
                Unit::Video(_) | Unit::Audio(_) => {}
            }
        }
        let (flv, rtmp) = (WireBytes::default(), WireBytes::default());
        Self { units, head, context, start, is_slate: false, until, bytes, flv, rtmp }
    }

    pub(super) fn of_slate(self, is_slate: bool) -> Self {
        Self { is_slate, ..self }
    }

    /// What is in it.
    #[must_use]
    pub fn units(&self) -> &[Unit] {
        &self.units
    }

    /// Its FLV tags, one after the other, each with the size of the one before.
    pub fn flv(&self, audio: PlayerAudio) -> &Bytes {
        self.written(&self.flv, audio, flv::put_tag)
    }

    /// Its RTMP messages in chunks, for any viewer whose connection follows [`mod@rtmp`]'s
    /// conventions.
    pub fn rtmp(&self, audio: PlayerAudio) -> &Bytes {
        self.written(&self.rtmp, audio, rtmp::put_message)
    }

    /// Whether decoding can begin here.
    #[must_use]
    pub const fn is_start(&self) -> bool {
        self.start
    }

    /// Whether it is part of a failover's slate, which stands in for the stream's own media.
    #[must_use]
    pub const fn is_slate(&self) -> bool {
        self.is_slate
    }

    fn written<'a>(&'a self, written: &'a WireBytes, audio: PlayerAudio, put: Put) -> &'a Bytes {
        let any = || written.any.get_or_init(|| self.write(put, PlayerAudio::Any).0);
        let aac = || {
            let (bytes, is_all) = self.write(put, PlayerAudio::Aac);
            (!is_all).then_some(bytes)
        };
        match audio {
            PlayerAudio::Any => any(),
            PlayerAudio::Aac => written.aac.get_or_init(aac).as_ref().unwrap_or_else(any),
        }
    }

    /// The bytes, and whether nothing was left out.
    fn write(&self, put: Put, audio: PlayerAudio) -> (Bytes, bool) {
        let mut out = BytesMut::with_capacity(self.bytes + 64 * self.units.len());
        let (mut context, mut is_all) = (self.context, true);
        for unit in &self.units {
            context = context.after(unit);
            let is_audio = match unit {
                Unit::Audio(_) => true,
                Unit::Video(_) | Unit::Data(_) => false,
                Unit::Frame(frame) => frame.kind == MediaKind::Audio,
            };
            if is_audio && !audio.has(context.audio) {
                is_all = false;
            } else {
                put(&mut out, unit, context);
            }
        }
        (out.freeze(), is_all)
    }

    pub(super) const fn head(&self) -> Option<&Arc<Self>> {
        self.head.as_ref()
    }

    /// How the stream was coded before this chunk, if decoding can begin here.
    pub(super) fn before(&self) -> Vec<Unit> {
        self.head.as_ref().map_or_else(Vec::new, |head| head.units.clone())
    }

    pub(super) const fn until(&self) -> Time {
        self.until
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }
}

/// The chunk that is being filled.
#[derive(Debug, Default)]
pub(super) struct OpenChunk {
    units: Vec<Unit>,
    video: Option<Arc<VideoConfig>>,
    audio: Option<Arc<AudioConfig>>,
    start: bool,
    from: Option<Time>,
    /// Bytes that are neither audio nor video.
    data_bytes: usize,
}

impl OpenChunk {
    /// An empty chunk after others that left the stream coded like this.
    pub(super) fn after(video: Option<Arc<VideoConfig>>, audio: Option<Arc<AudioConfig>>) -> Self {
        Self { video, audio, ..Self::default() }
    }

    /// Adds script data, up to the limit. A chunk without frames would never be delivered.
    pub(super) fn push_data(&mut self, values: Bytes) {
        self.data_bytes += values.len();
        if self.has_frames() && self.data_bytes <= DATA_BYTES_MAX {
            self.units.push(Unit::Data(values));
        }
    }

    pub(super) fn push(&mut self, unit: Unit) {
        if let Unit::Frame(frame) = &unit {
            self.from.get_or_insert(frame.dts);
        }
        self.units.push(unit);
    }

    /// The next unit is one that decoding can begin with, and the first that needs the
    /// configurations.
    pub(super) fn begin(&mut self) {
        self.start |= !self.has_frames();
    }

    pub(super) fn units(&self) -> &[Unit] {
        &self.units
    }

    /// Whether decoding can begin here.
    pub(super) const fn is_start(&self) -> bool {
        self.start
    }

    /// How the stream was coded before this chunk.
    pub(super) fn before(&self) -> Vec<Unit> {
        let video = self.video.clone().map(Unit::Video);
        video.into_iter().chain(self.audio.clone().map(Unit::Audio)).collect()
    }

    pub(super) const fn has_frames(&self) -> bool {
        self.from.is_some()
    }

    /// What was taken, when the stream is as far as this.
    pub(super) fn seal(&mut self, latest: Time) -> Option<Chunk> {
        if self.units.is_empty() {
            return None;
        }
        let open = std::mem::take(self);
        let mut context = Context { at: open.from.unwrap_or(latest), ..Context::default() };
        let before = open.before();
        for unit in &before {
            context = context.after(unit);
        }
        // A viewer that starts here gets all configurations at once, including those at the start
        // of the chunk: players determine the tracks before they read on.
        let says = open.units.iter().take_while(|unit| !matches!(unit, Unit::Frame(_)));
        let (mut video, mut audio) = (None, None);
        for unit in before.iter().chain(says) {
            match unit {
                Unit::Video(_) => video = Some(unit.clone()),
                Unit::Audio(_) => audio = Some(unit.clone()),
                Unit::Frame(_) | Unit::Data(_) => {}
            }
        }
        let head: Vec<Unit> = video.into_iter().chain(audio).collect();
        let head = (open.start && !before.is_empty())
            .then(|| Arc::new(Chunk::new(head, context, None, false)));
        Some(Chunk::new(open.units, context, head, open.start))
    }
}
