//! Cuts videos and takes covers by the steps `edit` and `snapshots`, and writes chapters.

use std::ops::Range;

use media_model::{
    Fault, FaultKind,
    asset::FileRole,
    cue::{clock, escaped},
    step::{Clip, Container, Edit, Snapshots, Step},
    unit::Position,
};
use media_steps::{MadeFile, StepWork};

use crate::scenes::{
    MadePassage,
    names::Names,
    number::{length, milliseconds, seconds},
};

/// The longer side of a cover, as that of an asset's own.
const COVER_SIDE_MAX: u32 = 1_280;

/// Makes the files of a step, and advances its progress by the time that they show.
#[derive(Debug)]
pub(crate) struct FileMaker<'a> {
    work: &'a StepWork<'a>,
    names: Names<'a>,
    /// The duration of the input, in milliseconds.
    end: u32,
    progress: f64,
    progress_per_ms: f64,
    file_count: usize,
}

impl<'a> FileMaker<'a> {
    /// The rest of the progress is spread over videos of `total_ms`.
    pub(crate) fn new(work: &'a StepWork<'a>, names: Names<'a>, end: u32, total_ms: u32) -> Self {
        let progress = *work.workspace.progress().borrow();
        let progress_per_ms = (1.0 - progress) / f64::from(total_ms.max(1));
        Self { work, names, end, progress, progress_per_ms, file_count: 0 }
    }

    /// Gives each passage its video.
    pub(crate) async fn add_videos(&mut self, passages: &mut [MadePassage]) -> Result<(), Fault> {
        for (index, made) in passages.iter_mut().enumerate() {
            let time = milliseconds(made.passage.start)..milliseconds(made.passage.end);
            let name = self.names.passage(index, self.container().1)?;
            made.video = Some(self.join(&[time], name).await?);
        }
        Ok(())
    }

    /// Gives each passage the frame at its time as its cover.
    pub(crate) async fn add_covers(
        &mut self,
        passages: &mut [MadePassage],
        times: &[u32],
    ) -> Result<(), Fault> {
        let covers = self.covers(times).await?;
        for (index, (made, cover)) in passages.iter_mut().zip(covers).enumerate() {
            made.cover = Some(MadeFile { name: self.names.passage(index, "jpg")?, ..cover });
        }
        Ok(())
    }

    /// Gives a reel the video of its excerpts, and the frame at a time as its cover.
    pub(crate) async fn add_to_reel(
        &mut self,
        reel: &mut MadePassage,
        excerpts: &[Range<u32>],
        cover: Option<u32>,
    ) -> Result<(), Fault> {
        reel.video = Some(self.join(excerpts, self.names.reel(self.container().1)?).await?);

        let name = self.names.reel("jpg")?;
        let cover = self.covers(cover.as_slice()).await?.pop();
        reel.cover = cover.map(|cover| MadeFile { name, ..cover });
        Ok(())
    }

    fn container(&self) -> (Container, &'static str) {
        match self.work.source.video() {
            Some(_) => (Container::Mp4, "mp4"),
            None => (Container::M4a, "m4a"),
        }
    }

    async fn join(&mut self, times: &[Range<u32>], name: String) -> Result<MadeFile, Fault> {
        let clip = |time: &Range<u32>| Clip {
            input: None,
            start: Some(seconds(time.start)),
            end: (time.end < self.end).then(|| seconds(time.end)),
        };
        let clips = times.iter().map(clip).collect();
        let edit = Edit { clips, at_key_frames: false, container: self.container().0 };

        let share = self.progress_per_ms * f64::from(times.iter().map(length).sum::<u32>());
        let video = self.run(&Step::Edit(Box::new(edit)), share).await?.pop();
        let nothing = || Fault::new(FaultKind::WorkerDied, "the edit made no file");
        Ok(MadeFile { name, ..video.ok_or_else(nothing)? })
    }

    async fn covers(&mut self, times: &[u32]) -> Result<Vec<MadeFile>, Fault> {
        let Some(video) = self.work.source.video().filter(|_| !times.is_empty()) else {
            return Ok(Vec::new());
        };
        let snapshots = Snapshots {
            at: times.iter().map(|time| Position::At(seconds(*time))).collect(),
            width: (video.width.max(video.height) > COVER_SIDE_MAX).then_some(COVER_SIDE_MAX),
            follow_orientation: true,
            ..Snapshots::default()
        };

        let images = self.run(&Step::Snapshots(snapshots), 0.0).await?;
        Ok(images.into_iter().map(|image| MadeFile { role: FileRole::Cover, ..image }).collect())
    }

    /// Runs a step in a workspace of its own, because a step takes the whole progress and has fixed
    /// names for its files. Then moves its results here.
    async fn run(&mut self, step: &Step, share: f64) -> Result<Vec<MadeFile>, Fault> {
        let StepWork { workspace: outer, source, .. } = *self.work;
        let inner = outer.sandbox().workspace(outer.cancel().child_token())?;
        inner.admit(&outer.path(&source.name), &source.name)?;
        let mut progress = inner.progress().subscribe();
        let mut waiting_for = inner.waiting_for().subscribe();

        let work = StepWork { workspace: &inner, export: None, ..*self.work };
        let mut running = Box::pin(media_steps::run(step, &work));
        let mut files = loop {
            tokio::select! {
                outcome = &mut running => break outcome?.files,
                Ok(()) = progress.changed() => {
                    outer.progress().send_replace(self.progress + share * *progress.borrow());
                }
                Ok(()) = waiting_for.changed() => {
                    outer.waiting_for().send_replace(*waiting_for.borrow());
                }
            }
        };
        outer.waiting_for().send_replace(None);
        self.progress += share;

        for file in &mut files {
            let path = outer.path(format!("scene{}", self.file_count));
            self.file_count += 1;
            tokio::fs::rename(&file.path, &path).await?;
            file.path = path;
        }
        Ok(files)
    }
}

/// WebVTT whose cues are the titles of the passages.
pub(crate) async fn chapters(
    work: &StepWork<'_>,
    names: Names<'_>,
    passages: &[MadePassage],
) -> Result<MadeFile, Fault> {
    const FILE: &str = "parts.vtt";
    let cue = |MadePassage { passage, .. }: &MadePassage| {
        let title = escaped(&passage.title);
        let [start, end] = [passage.start, passage.end].map(|time| clock(milliseconds(time), '.'));
        format!("{start} --> {end}\n{title}\n\n")
    };
    let cues: String = passages.iter().map(cue).collect();

    work.write(FILE, format!("WEBVTT\n\n{cues}")).await?;
    Ok(work.made(FILE, names.document("vtt")?, FileRole::Chapters, "text/vtt"))
}
