//! What the packager makes of an MP4. It is asked, so that its opinion is not guessed.

use std::{fs::File, io, ops::Range, os::unix::fs::FileExt as _, path::PathBuf};

use media_model::{Fault, FaultKind, info::MediaInfo};
use media_package::{Indexer, PackageError, RangeReader as _, Stream, Track};
use platform_runtime::spawn;

use super::{
    extents::{Extents, SLACK_S},
    traits::{FrameDurations, Packaging},
};

/// The video and the first audio of a file, as the packager presents them.
#[derive(Debug)]
pub(super) struct PackagedTracks {
    /// In seconds.
    extents: Result<[Option<Range<f64>>; 2], PackageError>,
    pub(super) frame_durations: FrameDurations,
}

impl PackagedTracks {
    /// Reads the index, but no samples.
    pub(super) async fn of_file(path: PathBuf) -> Result<Self, Fault> {
        let indexing = spawn::blocking(move || index(&File::open(path)?));
        let tracks = indexing.await.map_err(|error| Fault::new(FaultKind::WorkerDied, error))??;

        let video = tracks.iter().flatten().find(|track| track.is_video());
        let frame_durations = video.map(frame_durations).unwrap_or_default();
        let extents = tracks.map(|tracks| {
            let (video, audio): (Vec<_>, Vec<_>) = tracks.into_iter().partition(Track::is_video);
            [video, audio].map(|tracks| tracks.into_iter().next().map(extent))
        });
        Ok(Self { extents, frame_durations })
    }

    /// Compares them with the tracks that FFmpeg finds.
    pub(super) fn judge(&self, info: &MediaInfo, extents: &Extents) -> Packaging {
        let packaged = match &self.extents {
            Ok(packaged) => packaged,
            Err(error) => return Packaging::Refused(*error),
        };
        let video = info.video.first().map(|video| video.index);
        let audio = info.audio.iter().map(|audio| audio.index).min();

        let mut verdict = Packaging::Exact;
        for (index, packaged) in [video, audio].into_iter().zip(packaged) {
            let Some(track) = index.and_then(|index| extents.of(index)) else { continue };
            let Some(packaged) = packaged else {
                return Packaging::Refused(PackageError::Unsupported("the coding of a track"));
            };
            if (track.start - packaged.start).abs().max((track.end - packaged.end).abs()) > SLACK_S
            {
                verdict = Packaging::Mistimed;
            }
        }
        verdict
    }
}

/// The tracks of an MP4, or why the packager refuses it.
pub(crate) fn index(file: &File) -> io::Result<Result<Vec<Track>, PackageError>> {
    let mut indexer = Indexer::new(file.metadata()?.len());
    while let Some(range) = indexer.wanted() {
        let mut bytes =
            vec![0; usize::try_from(range.end - range.start).map_err(io::Error::other)?];
        file.read_exact_at(&mut bytes, range.start)?;
        if let Err(error) = indexer.feed(&bytes.into()) {
            return Ok(Err(error));
        }
    }
    Ok(indexer.finish())
}

fn frame_durations(video: &Track) -> FrameDurations {
    let seconds = video.sample_durations_ms().map(|ms| ms as f64 / 1_000.0);
    seconds.fold(FrameDurations::default(), |so_far, last| FrameDurations {
        longest: so_far.longest.max(last),
        last,
    })
}

fn extent(track: Track) -> Range<f64> {
    let stream = Stream::cut(track, u32::MAX);
    let start_ms = stream.segments().next().map_or(0, |(_, first)| stream.track.ms(first.start));
    start_ms as f64 / 1_000.0..stream.track.end_ms() as f64 / 1_000.0
}
