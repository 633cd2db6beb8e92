//! A file as a live stream: the frames of its video and its first audio track, in decoding order.

use std::{ops::Range, sync::Arc};

use bytes::Bytes;
use live_core::{
    aac, h264,
    media::{Frame, Time, Unit, VideoCodec, VideoConfig},
    mp4::{FileDemuxer, UnplayableFile},
    orientation::Orientation,
    rtp::opus_config,
};
use proto::media::MediaKind;

use crate::{Indexer, Media, PackageError, RangeReader as _, Track, index::Sample};

/// Frames of all tracks: more than three hours at 30 a second with audio, 32 MiB in memory. A node
/// plays many files at once, so the limits are below those of the library.
const SAMPLES_MAX: usize = 1 << 20;
/// The largest index; that of so many frames is smaller.
const INDEX_BYTES_MAX: u64 = 24 << 20;
pub(crate) const FRAME_BYTES_MAX: u32 = 4 << 20;

/// Reads the index of a file, and then one frame after the other.
#[derive(Debug)]
pub struct Demuxer {
    /// `None`: the index is read.
    indexer: Option<Indexer>,
    file_bytes: u64,
    cursors: Vec<TrackCursor>,
    /// How much later everything is presented: a stream shows no frame before it is decoded.
    lead: Time,
    /// The moment at which the stream begins.
    from: Time,
    left_out: Option<UnplayableFile>,
}

#[derive(Debug)]
struct TrackCursor {
    track: Track,
    /// The position of its next sample.
    next: usize,
}

impl Demuxer {
    /// For a file of this size.
    #[must_use]
    pub fn open(file_bytes: u64) -> Box<dyn FileDemuxer> {
        Self::open_at(file_bytes, Time(0))
    }

    /// As [`Self::open`], for a stream that begins with the last key frame before a moment.
    #[must_use]
    pub fn open_at(file_bytes: u64, from: Time) -> Box<dyn FileDemuxer> {
        let indexer = Some(Indexer::new(file_bytes).with_samples_max(SAMPLES_MAX));
        Box::new(Self {
            indexer,
            file_bytes,
            cursors: Vec::new(),
            lead: Time(0),
            from,
            left_out: None,
        })
    }

    /// For tracks that an [`Indexer`] has found within its own, wider limits. It appends their
    /// configurations.
    ///
    /// # Errors
    /// The file is damaged, a frame is too large, or a codec is not that of a stream.
    pub fn of_tracks(
        tracks: Vec<Track>,
        file_bytes: u64,
        units: &mut Vec<Unit>,
    ) -> Result<Self, UnplayableFile> {
        let mut demuxer = Self {
            indexer: None,
            file_bytes,
            cursors: Vec::new(),
            lead: Time(0),
            from: Time(0),
            left_out: None,
        };
        demuxer.begin(tracks, units)?;
        Ok(demuxer)
    }

    /// How much later its frames are presented than the file says.
    #[must_use]
    pub const fn lead(&self) -> Time {
        self.lead
    }

    /// Chooses the tracks, and appends their configurations.
    fn begin(&mut self, tracks: Vec<Track>, units: &mut Vec<Unit>) -> Result<(), UnplayableFile> {
        for track in tracks {
            if self.cursors.iter().any(|chosen| chosen.track.is_video() == track.is_video()) {
                continue;
            }
            if track.samples.iter().any(|sample| sample.bytes > FRAME_BYTES_MAX) {
                return Err(PackageError::TooLarge("the size of a frame").into());
            }
            // Frames that overlap would make a flood of a small file.
            let bytes: u64 = track.samples.iter().map(|sample| u64::from(sample.bytes)).sum();
            if bytes > self.file_bytes {
                return Err(PackageError::Damaged("sample table").into());
            }
            check_orientation(&track)?;
            let unplayable = || UnplayableFile(format!("{} cannot be played", track.codec()));
            units.push(config(&track).ok_or_else(unplayable)?);

            let earliest = track.samples.iter().map(|sample| sample.delay).min().unwrap_or(0);
            let lead = Time::from_ticks(earliest.min(0).unsigned_abs().into(), track.timescale);
            self.lead = self.lead.max(lead);
            self.cursors.push(TrackCursor { track, next: 0 });
        }
        if self.from > Time(0) {
            self.seek();
        }
        Ok(())
    }

    /// Moves the video to its last key frame before `from`, and the audio to that frame.
    fn seek(&mut self) {
        let mut from = self.from;
        for is_video in [true, false] {
            let is_meant = |cursor: &&mut TrackCursor| cursor.track.is_video() == is_video;
            let Some(TrackCursor { track, next }) = self.cursors.iter_mut().find(is_meant) else {
                continue;
            };
            let time = |sample: &Sample| {
                Time::from_ticks(sample.time.max(0).unsigned_abs(), track.timescale)
            };
            *next = track.samples.iter().rposition(|it| it.is_key && time(it) <= from).unwrap_or(0);
            from = track.samples.get(*next).map_or(from, time);
        }
    }

    /// The frame that is decoded next, without its data, with its cursor's place and its sample.
    fn upcoming(&self) -> Option<(Frame, usize, Sample)> {
        let heads = self.cursors.iter().enumerate().filter_map(|(place, cursor)| {
            let sample = *cursor.track.samples.get(cursor.next)?;
            Some((self.frame(&cursor.track, sample), place, sample))
        });
        heads.min_by_key(|(frame, ..)| frame.dts)
    }

    fn frame(&self, track: &Track, sample: Sample) -> Frame {
        let time = |ticks: i64| Time::from_ticks(ticks.max(0).unsigned_abs(), track.timescale);
        let pts = Time(time(sample.shown()).0.saturating_add(self.lead.0));
        let (kind, dts) = if track.is_video() {
            (MediaKind::Video, time(sample.time))
        } else {
            (MediaKind::Audio, pts)
        };
        // Rounding may leave it a microsecond early.
        let pts = pts.max(dts);
        Frame { kind, dts, pts, keyframe: sample.is_key, data: Bytes::new() }
    }
}

impl FileDemuxer for Demuxer {
    fn wanted(&self) -> Option<Range<u64>> {
        if let Some(indexer) = &self.indexer {
            return indexer.wanted();
        }
        let (_, _, sample) = self.upcoming()?;
        Some(sample.offset..sample.offset + u64::from(sample.bytes))
    }

    fn feed(&mut self, bytes: Bytes, units: &mut Vec<Unit>) -> Result<(), UnplayableFile> {
        if let Some(mut indexer) = self.indexer.take() {
            indexer.feed(&bytes)?;
            let Some(wanted) = indexer.wanted() else {
                self.left_out = indexer.left_out().map(UnplayableFile);
                return self.begin(indexer.finish()?, units);
            };
            if wanted.end - wanted.start > INDEX_BYTES_MAX {
                return Err(PackageError::TooLarge("the size of its index").into());
            }
            self.indexer = Some(indexer);
        } else if let Some((frame, place, _)) = self.upcoming()
            && let Some(cursor) = self.cursors.get_mut(place)
        {
            cursor.next += 1;
            units.push(Unit::Frame(Frame { data: oriented(&cursor.track, bytes), ..frame }));
        }
        Ok(())
    }

    fn left_out(&self) -> Option<&UnplayableFile> {
        self.left_out.as_ref()
    }
}

impl From<PackageError> for UnplayableFile {
    fn from(error: PackageError) -> Self {
        Self(error.to_string())
    }
}

/// The configuration of a track. `None`: streams have no such codec.
pub(crate) fn config(track: &Track) -> Option<Unit> {
    let config = match (track.media(), &track.entry.name) {
        (Media::Video { width, height }, _) => {
            return Some(Unit::Video(Arc::new(video_config(track, width, height)?)));
        }
        (Media::Audio { channels: 1 | 2, .. }, b"Opus") => opus_config(),
        (Media::Audio { .. }, _) => {
            aac::read_config(Bytes::copy_from_slice(track.entry.aac_record()?))?
        }
    };
    Some(Unit::Audio(Arc::new(config)))
}

/// A sample as a stream carries it: it declares the rotation of its track's matrix.
pub(crate) fn oriented(track: &Track, sample: Bytes) -> Bytes {
    let codec = match &track.entry.name {
        b"avc1" | b"avc3" => VideoCodec::H264,
        b"hvc1" | b"hev1" => VideoCodec::Hevc,
        _ => return sample,
    };
    orientation(track).declare(codec, sample)
}

/// Refuses a track that is turned by its matrix, if a stream would show it as it is stored.
pub(crate) fn check_orientation(track: &Track) -> Result<(), UnplayableFile> {
    if matches!(&track.entry.name, b"av01" | b"vp09") && orientation(track) != Orientation::UPRIGHT
    {
        let cause = "a stream cannot declare the rotation of AV1 or VP9: encode the video upright";
        return Err(UnplayableFile(cause.to_owned()));
    }
    Ok(())
}

fn orientation(track: &Track) -> Orientation {
    let numbers = track.matrix.as_chunks::<4>().0.first_chunk::<9>();
    numbers.map(|it| Orientation::from_matrix(it.map(i32::from_be_bytes))).unwrap_or_default()
}

fn video_config(track: &Track, width: u32, height: u32) -> Option<VideoConfig> {
    let entry = &track.entry;
    // The NAL units of a stream are behind lengths of four bytes (ISO/IEC 14496-15 5.3.3, 8.3.3).
    let has_long_lengths =
        |record: &[u8], at: usize| record.get(at).is_some_and(|byte| byte & 3 == 3);
    let (codec, record) = match &entry.name {
        b"avc1" | b"avc3" => {
            let record = entry.visual_box(b"avcC").filter(|it| has_long_lengths(it, 4))?;
            return h264::read_config(Bytes::copy_from_slice(record));
        }
        b"hvc1" | b"hev1" => {
            (VideoCodec::Hevc, entry.visual_box(b"hvcC").filter(|it| has_long_lengths(it, 21))?)
        }
        b"av01" => (VideoCodec::Av1, entry.visual_box(b"av1C")?),
        // The box has a version and flags before the record.
        b"vp09" => (VideoCodec::Vp9, entry.visual_box(b"vpcC")?.get(4..)?),
        _ => return None,
    };
    Some(VideoConfig { codec, record: Bytes::copy_from_slice(record), width, height })
}
