//! Segments of fragmented MP4 as a live stream: the frames of the video and of one audio track.

use bytes::Bytes;
use live_core::{
    media::{Frame, Time, Unit},
    mp4::{SegmentDemuxer, UnplayableFile},
};
use proto::media::MediaKind;

use crate::{
    PackageError, Track,
    demux::{FRAME_BYTES_MAX, check_orientation, config, oriented},
    index::SegmentIndexer,
};

/// Time 0 of the source, in microseconds: one period of MPEG-TS's clock, as in its demuxer. That
/// leaves room for frames that are decoded before 0.
const ORIGIN_US: i128 = (1 << 33) * 1_000_000 / 90_000;

struct Demuxer {
    indexer: SegmentIndexer,
    /// One for each of the indexer's tracks; `None`: it is not played.
    tracks: Vec<Option<PlayedTrack>>,
    /// The configurations, until the first segment.
    configs: Vec<Unit>,
    left_out: Option<UnplayableFile>,
}

struct PlayedTrack {
    kind: MediaKind,
    /// By how many ticks all frames are decoded earlier, so that none is shown before that.
    lead: i64,
}

/// Makes the demuxer of an initialization segment.
pub(crate) fn open(init: &[u8]) -> Result<Box<dyn SegmentDemuxer>, UnplayableFile> {
    let indexer = SegmentIndexer::new(init)?;
    let mut tracks: Vec<Option<PlayedTrack>> = Vec::new();
    let mut configs = Vec::new();
    let mut unplayable = Vec::new();
    for (track, _) in indexer.tracks() {
        let kind = if track.is_video() { MediaKind::Video } else { MediaKind::Audio };
        let is_first = tracks.iter().flatten().all(|played| played.kind != kind);
        let config = config(track).filter(|_| is_first);
        match &config {
            Some(_) => {
                check_orientation(track)?;
                unplayable.retain(|(other, _)| *other != kind);
            }
            None if is_first => unplayable.push((kind, track.codec().to_owned())),
            None => {}
        }
        tracks.push(config.is_some().then_some(PlayedTrack { kind, lead: 0 }));
        configs.extend(config);
    }

    let left_out = unplayable.first().map(|(_, codec)| format!("{codec} cannot be played"));
    let left_out = left_out.or_else(|| indexer.left_out()).map(UnplayableFile);
    if configs.is_empty() {
        let empty = PackageError::Unsupported("segments without video or audio that browsers play");
        return Err(left_out.unwrap_or_else(|| empty.into()));
    }
    Ok(Box::new(Demuxer { indexer, tracks, configs, left_out }))
}

impl SegmentDemuxer for Demuxer {
    fn read(&mut self, segment: &[u8], units: &mut Vec<Unit>) -> Result<(), UnplayableFile> {
        self.indexer.read(segment)?;

        let mut frames = Vec::new();
        for ((track, shift), played) in self.indexer.tracks().zip(&mut self.tracks) {
            if let Some(played) = played {
                played.read(track, shift, segment, &mut frames)?;
            }
        }
        frames.sort_by_key(|frame| frame.dts);

        units.append(&mut self.configs);
        units.extend(frames.into_iter().map(Unit::Frame));
        Ok(())
    }

    fn left_out(&self) -> Option<&UnplayableFile> {
        self.left_out.as_ref()
    }
}

impl PlayedTrack {
    fn read(
        &mut self,
        track: &Track,
        shift: i64,
        segment: &[u8],
        frames: &mut Vec<Frame>,
    ) -> Result<(), PackageError> {
        const DAMAGED: PackageError = PackageError::Damaged("fragment");

        if track.samples.iter().any(|sample| sample.bytes > FRAME_BYTES_MAX) {
            return Err(PackageError::TooLarge("the size of a frame"));
        }
        // Frames that overlap would make a flood of a small segment.
        let bytes: u64 = track.samples.iter().map(|sample| u64::from(sample.bytes)).sum();
        if bytes > segment.len() as u64 {
            return Err(DAMAGED);
        }

        let leads = track.samples.iter().map(|sample| -i64::from(sample.delay));
        self.lead = leads.fold(self.lead, i64::max);
        let time = |ticks: i64| {
            let us =
                (i128::from(ticks) + i128::from(shift)) * 1_000_000 / i128::from(track.timescale);
            u64::try_from(ORIGIN_US + us).map(Time).map_err(|_| DAMAGED)
        };
        for sample in &track.samples {
            let rest = usize::try_from(sample.offset).ok().and_then(|at| segment.get(at..));
            let data = rest.and_then(|rest| rest.get(..sample.bytes as usize)).ok_or(DAMAGED)?;
            frames.push(Frame {
                kind: self.kind,
                dts: time(sample.time - self.lead)?,
                pts: time(sample.shown())?,
                keyframe: sample.is_key,
                // A copy, or a frame in a stream's cache would keep its whole segment in memory.
                data: oriented(track, Bytes::copy_from_slice(data)),
            });
        }
        Ok(())
    }
}
