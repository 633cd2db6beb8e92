//! Carries the SEI cues of a recording's pieces into the video that was encoded from them.
//!
//! FFmpeg cannot: it passes on only type 5, and drops and repeats that with the frames.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{BufWriter, Write as _},
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
};

use bytes::BytesMut;
use live_core::{
    flv,
    media::{Frame, Unit, VideoCodec, VideoConfig},
    mp4::{FileDemuxer as _, UnplayableFile},
    sei::UserData,
};
use media_model::{Fault, FaultKind, step::Container};
use media_package::{Demuxer, PackageError, Track};
use platform_runtime::spawn;

use crate::{
    input::{BOUNDS, Packaging, Source, examine, index},
    number::whole,
    plan::{
        assembly::NO_METADATA, command::FfmpegCommand, container::Format, part::Part, video::Rate,
    },
    work::StepWork,
};

/// The encoded video with the cues, in a format that can be written frame by frame.
const VIDEO_FILE: &str = "cued-video";
const RESULT_FILE: &str = "cued";

/// Whether its video is of a codec that has SEI.
pub(super) fn has_sei(source: &Source) -> bool {
    source.video().is_some_and(|video| ["h264", "hevc"].contains(&&*video.codec))
}

/// A copy of `joined`, which has `parts` in H.264 at `rate`, in which each of their cues stands
/// once, at the frame nearest in time. `None`: they have no cues.
pub(super) async fn carry(
    parts: &[Part<'_>],
    joined: &Source,
    rate: Rate,
    work: &StepWork<'_>,
) -> Result<Option<Source>, Fault> {
    let result = write_copy(parts, joined, rate, work).await;

    // Each is as large as the video, and the step goes on even if the disk had no room for them.
    let _ = tokio::fs::remove_file(work.workspace.path(VIDEO_FILE)).await;
    if result.is_err() {
        let _ = tokio::fs::remove_file(work.workspace.path(RESULT_FILE)).await;
    }
    result
}

async fn write_copy(
    parts: &[Part<'_>],
    joined: &Source,
    rate: Rate,
    work: &StepWork<'_>,
) -> Result<Option<Source>, Fault> {
    let workspace = work.workspace;
    let mut pieces = Vec::new();
    let mut first_frame = 0;
    for Part { source, seconds, .. } in parts {
        let frames = rate.frames(*seconds);
        if has_sei(source) {
            pieces.push(Piece { path: workspace.path(&source.name), first_frame, frames });
        }
        first_frame += frames;
    }

    let from = workspace.path(&joined.name);
    let to = workspace.path(VIDEO_FILE);
    let cancel = workspace.cancel().clone();
    let sandbox = workspace.sandbox().clone();
    let writing = spawn::blocking(move || {
        // As a worker, it must leave the disk's reserve to the log and the recordings.
        let may_go_on = || {
            if cancel.is_cancelled() { Err(Fault::cancelled()) } else { sandbox.require_room() }
        };
        let is_needed = has_cues(&pieces, &|| cancel.is_cancelled())?;
        if is_needed {
            write_video(&from, Cues::new(pieces, rate), &to, &may_go_on)?;
        }
        Ok::<_, Fault>(is_needed)
    });
    if !writing.await.map_err(|error| Fault::new(FaultKind::WorkerDied, error))?? {
        return Ok(None);
    }

    let mut command = FfmpegCommand::default();
    let video = command.own_input(&format!("{BOUNDS} -f flv -i {VIDEO_FILE}"));
    let audio = command.input(joined, "");
    let muxer = Format::of(Container::Mp4).muxer;
    command.output(format_args!("-map {video}:v -map {audio}:a? -c copy {NO_METADATA}"));
    command.output(format_args!("{muxer} {RESULT_FILE}"));
    workspace.run(&command.program(0.0, 1.0..1.0)).await?;

    let result = examine(workspace, RESULT_FILE).await?;
    match result.traits.packaging {
        Packaging::Refused(error) => Err(error.into()),
        Packaging::Exact | Packaging::Mistimed => Ok(Some(result)),
    }
}

/// A piece, and the frames of the joined video that show it.
struct Piece {
    path: PathBuf,
    first_frame: u32,
    frames: u32,
}

fn has_cues(pieces: &[Piece], is_cancelled: &dyn Fn() -> bool) -> Result<bool, Fault> {
    for piece in pieces {
        let mut video = Video::open(&piece.path)?;
        while let Some(frame) = video.next_frame()? {
            if is_cancelled() {
                return Err(Fault::cancelled());
            }
            if UserData::of(video.config.codec, &frame.data).bytes() > 0 {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn write_video(
    joined: &Path,
    mut cues: Cues,
    path: &Path,
    may_go_on: &dyn Fn() -> Result<(), Fault>,
) -> Result<(), Fault> {
    let mut video = Video::open(joined)?;
    let mut file = BufWriter::new(File::create(path)?);
    let mut tags = BytesMut::from(flv::header(false, true));
    flv::put_tag(&mut tags, &Unit::Video(video.config.clone().into()), flv::Context::default());

    while let Some(mut frame) = video.next_frame()? {
        may_go_on()?;
        let number = video.number(frame.pts.0, cues.rate);
        cues.take(number)?.add_to(VideoCodec::H264, &mut frame);
        flv::put_tag(&mut tags, &Unit::Frame(frame), flv::Context::default());
        file.write_all(&tags)?;
        tags.clear();
    }
    Ok(file.flush()?)
}

/// The cues of the pieces, read only as far as they are asked for: there may be one in each frame.
struct Cues {
    rate: Rate,
    /// The last one first.
    unread: Vec<Piece>,
    open: Option<(Piece, Video)>,
    /// No cue that is still unread belongs to an earlier frame of the joined video.
    read_until: u32,
    /// By the frame of the joined video.
    waiting: BTreeMap<u32, UserData>,
}

impl Cues {
    fn new(mut pieces: Vec<Piece>, rate: Rate) -> Self {
        pieces.reverse();
        Self { rate, unread: pieces, open: None, read_until: 0, waiting: BTreeMap::new() }
    }

    /// Those of the joined video's frame that is displayed as the `number`th.
    fn take(&mut self, number: u32) -> Result<UserData, Fault> {
        while self.read_until <= number {
            let Some((piece, video)) = &mut self.open else {
                let Some(piece) = self.unread.pop() else { break };
                let video = Video::open(&piece.path)?;
                self.open = Some((piece, video));
                continue;
            };
            let Some(frame) = video.next_frame()? else {
                self.open = None;
                continue;
            };

            let place = |us| piece.first_frame + video.number(us, self.rate).min(piece.frames - 1);
            // No frame is displayed before it is decoded.
            self.read_until = place(frame.dts.0);
            let cues = UserData::of(video.config.codec, &frame.data);
            if cues.bytes() > 0 {
                self.waiting.entry(place(frame.pts.0)).or_default().append(cues);
            }
        }
        Ok(self.waiting.remove(&number).unwrap_or_default())
    }
}

/// The video of an MP4, in decoding order.
struct Video {
    file: File,
    config: VideoConfig,
    demuxer: Demuxer,
}

impl Video {
    fn open(path: &Path) -> Result<Self, Fault> {
        let file = File::open(path)?;
        let tracks = index(&file)??.into_iter().filter(Track::is_video).collect();
        let mut units = Vec::new();
        let demuxer =
            Demuxer::of_tracks(tracks, file.metadata()?.len(), &mut units).map_err(unreadable)?;
        let Some(Unit::Video(config)) = units.pop() else {
            return Err(PackageError::Unsupported("the coding of the video").into());
        };
        Ok(Self { file, config: (*config).clone(), demuxer })
    }

    fn next_frame(&mut self) -> Result<Option<Frame>, Fault> {
        let Some(range) = self.demuxer.wanted() else { return Ok(None) };
        let mut bytes = vec![0; usize::try_from(range.end - range.start).unwrap_or_default()];
        self.file.read_exact_at(&mut bytes, range.start)?;

        let mut units = Vec::new();
        self.demuxer.feed(bytes.into(), &mut units).map_err(unreadable)?;
        Ok(if let Some(Unit::Frame(frame)) = units.pop() { Some(frame) } else { None })
    }

    /// The frame at `rate` that is nearest to a time of the demuxer, in microseconds.
    fn number(&self, us: u64, rate: Rate) -> u32 {
        whole(us.saturating_sub(self.demuxer.lead().0) as f64 / 1e6 * rate.per_second())
    }
}

fn unreadable(UnplayableFile(cause): UnplayableFile) -> Fault {
    Fault::new(FaultKind::Unsupported, cause)
}
