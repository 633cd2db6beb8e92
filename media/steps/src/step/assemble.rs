//! Makes one file of parts, with few inputs open at a time.

use std::ops::Range;

use media_model::{Fault, FaultKind};

use crate::{
    input::{DURATION_S_MAX, SLACK_S, Source, examine, is_far_shorter, name_missing_feature},
    plan::{
        assembly::{Target, Track, concat_list},
        command::FfmpegCommand,
        container::Format,
        part::{Part, limit},
        picture::Picture,
    },
    work::StepWork,
};

/// The inputs that one process decodes. Each holds its reference frames.
const PARTS_MAX: usize = 8;
const LIST_FILE: &str = "pieces";
/// Where the progress stands when the pieces are made.
const PIECES_SHARE: f64 = 0.8;

/// The last command of a video, which lacks only its muxer.
#[derive(Debug)]
pub(super) struct Assembly {
    pub(super) command: FfmpegCommand,
    pub(super) seconds: f64,
    pub(super) share: Range<f64>,
    /// Whether a much shorter result means that the input lacks data.
    pub(super) knows_seconds: bool,
    /// The seconds at which the command stops writing, although its input may go on.
    limit: Option<f64>,
}

impl Assembly {
    /// Of a single part, whose frames may keep their times.
    pub(super) fn convert(
        target: &Target,
        part: &Part<'_>,
        picture: &Picture<'_>,
    ) -> Result<Self, Fault> {
        let source = part.source;
        let keeps_all = (target.video != Track::Absent) == source.video().is_some()
            && (target.audio != Track::Absent) == source.audio().is_some();
        Ok(Self {
            command: target.convert(part, picture)?,
            seconds: part.seconds,
            share: 0.0..1.0,
            knows_seconds: keeps_all,
            limit: (!part.is_cut).then(|| limit(part)),
        })
    }

    /// Of parts that are encoded by one process.
    pub(super) fn join(target: &Target, parts: &[(Part<'_>, &Picture<'_>)]) -> Result<Self, Fault> {
        let seconds = total(parts.iter().map(|(part, _)| target.seconds(part)))?;
        let command = target.join(parts)?;
        Ok(Self { command, seconds, share: 0.0..1.0, knows_seconds: true, limit: None })
    }

    /// Of any number of parts. If need be it first writes pieces that can be joined by copying.
    pub(super) async fn of(
        target: &Target,
        parts: &[Part<'_>],
        work: &StepWork<'_>,
    ) -> Result<Self, Fault> {
        let unchanged = Picture::default();
        let step = |target: &Target, parts: &[Part<'_>]| match parts {
            [part] if target.copies() => {
                let mut step = Self::convert(target, part, &unchanged)?;
                // Otherwise an edit list hides the frames from the key frame to the start.
                step.command.output("-avoid_negative_ts make_zero");
                Ok(step)
            }
            _ => Self::join(target, &parts.iter().map(|it| (*it, &unchanged)).collect::<Vec<_>>()),
        };
        let may_change = parts.iter().any(|part| !part.source.has_fixed_audio_format());
        let groups = parts.chunks(if target.copies() || may_change { 1 } else { PARTS_MAX });
        if groups.len() == 1 {
            return step(target, parts);
        }
        let seconds = total(parts.iter().map(|part| target.seconds(part)))?;
        let (of_pieces, mut pieces, mut done) = (target.in_pieces(), Vec::new(), 0.0);
        for (index, group) in groups.enumerate() {
            let (mut piece, file) = (step(&of_pieces, group)?, format!("piece{index}"));
            piece.command.output(format_args!("{} {file}", of_pieces.piece_muxer()));
            let share = done..done + piece.seconds / seconds * PIECES_SHARE;
            done = share.end;
            work.workspace.run(&piece.command.program(piece.seconds, share)).await?;
            pieces.push((file, (!target.copies()).then_some(piece.seconds)));
        }
        work.write(LIST_FILE, concat_list(&pieces)).await?;
        let command = target.concatenate(LIST_FILE);
        Ok(Self { command, seconds, share: PIECES_SHARE..1.0, knows_seconds: false, limit: None })
    }

    /// Encodes without reordered frames if the first frame of `original` is made to last long.
    /// Decoding would begin that much before time 0, and FFmpeg plays such segments as much too
    /// late.
    pub(super) fn keep_frames_in_order(&mut self, original: &Source) {
        if original.traits.video_delay > SLACK_S {
            self.command.output("-bf 0");
        }
    }

    /// Writes the file, and probes it.
    pub(super) async fn write(
        mut self,
        format: Format,
        file: &str,
        work: &StepWork<'_>,
    ) -> Result<Source, Fault> {
        self.command.output(format_args!("{} {file}", format.muxer));
        self.run(work).await?;
        let result = examine(work.workspace, file).await?;
        self.check_length(result.info.duration.0)?;
        Ok(result)
    }

    /// Runs the command, once it has its muxer.
    pub(super) async fn run(&self, work: &StepWork<'_>) -> Result<(), Fault> {
        let program = self.command.program(self.seconds, self.share.clone());
        work.workspace.run(&program).await.map(drop).map_err(name_missing_feature)
    }

    pub(super) fn check_length(&self, seconds: f64) -> Result<(), Fault> {
        self.limit.map_or(Ok(()), |limit| check_limit(seconds, limit))?;
        if self.knows_seconds { check_length(seconds, self.seconds) } else { Ok(()) }
    }
}

/// FFmpeg takes the end of a cut-off file for the end of the video, and succeeds.
pub(super) fn check_length(seconds: f64, expected: f64) -> Result<(), Fault> {
    if is_far_shorter(seconds, expected) {
        let cause = format!("the input ends after {seconds:.1} of {expected:.1} s");
        return Err(Fault::new(FaultKind::Truncated, cause));
    }
    Ok(())
}

/// FFmpeg also succeeds when it stops at the limit that it was given, amid its input.
pub(super) fn check_limit(seconds: f64, limit: f64) -> Result<(), Fault> {
    if seconds > limit - 1.0 {
        let cause = format!("the input goes on beyond {limit:.1} s, against its timestamps");
        return Err(Fault::new(FaultKind::Truncated, cause));
    }
    Ok(())
}

fn total(seconds: impl Iterator<Item = f64>) -> Result<f64, Fault> {
    let too_long = format!("the result would last more than {} hours", DURATION_S_MAX / 3_600.0);
    let total = Some(seconds.sum()).filter(|total| *total <= DURATION_S_MAX);
    total.ok_or_else(|| Fault::new(FaultKind::TooLong, too_long))
}
