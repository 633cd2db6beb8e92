//! The step `review`: snapshots over a video's whole length, each shown to the classifier.

use std::ops::RangeInclusive;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use media_model::{
    Fault, FaultKind, FieldError,
    asset::FileRole,
    info::VideoStream,
    review::ReviewReport,
    step::{Review, Snapshots, Step},
    task::{Template, TemplateKind},
    unit::{Position, Seconds, Timestamp},
};
use tokio::io::AsyncReadExt as _;

use crate::{
    MadeFile, StepWork,
    review::{
        Classification, Classifier,
        verdict::{self, Snapshot},
    },
};

const INTERVAL_S: RangeInclusive<f64> = 0.1..=600.0;
const INTERVAL_S_DEFAULT: f64 = 2.0;
/// A video that would get fewer at the default interval gets so many. Its first frame, which is
/// often black, must not pass it alone.
const SNAPSHOTS_MIN: f64 = 3.0;
/// The snapshots of one step. A long video gets a longer interval.
const SNAPSHOTS_MAX: f64 = 1_000.0;
/// The long side of a snapshot. Classifiers work on 224 to 512 pixels, and people must be able to
/// judge the evidence.
const SIDE_MAX: u32 = 768;
/// Noise of that size takes less than 1 MiB.
const SNAPSHOT_BYTES_MAX: u64 = 4 << 20;

/// Checks the parameters of a step.
///
/// # Errors
/// Names the field, and the cause.
pub fn check(review: &Review) -> Result<(), FieldError> {
    if review.interval.is_none_or(|interval| INTERVAL_S.contains(&interval.0)) {
        return Ok(());
    }
    let (least, most) = INTERVAL_S.into_inner();
    Err(FieldError::new("interval", format_args!("it is from {least} to {most} seconds")))
}

/// The built-in `review` templates.
#[must_use]
pub fn presets() -> Vec<Template> {
    vec![Template {
        kind: TemplateKind::Review,
        number: 10,
        name: "Review".into(),
        description: "A snapshot every two seconds".into(),
        preset: true,
        parameters: serde_json::Map::new(),
        created_at: Timestamp(0),
        updated_at: Timestamp(0),
    }]
}

/// Reviews a video or an image. The files are the evidence of the report's findings.
///
/// # Errors
/// The input has no picture or cannot be decoded, or the classifier fails on any snapshot.
pub async fn run(
    classifier: &Classifier,
    review: &Review,
    work: &StepWork<'_>,
) -> Result<(ReviewReport, Vec<MadeFile>), Fault> {
    classifier.require()?;
    let sampling = sampling(review, work.source.require_video()?, work.source.duration());
    let work = StepWork { export: None, ..*work };
    let mut files = crate::run(&Step::Snapshots(sampling), &work).await?.files;
    if files.is_empty() {
        return Err(Fault::new(FaultKind::NoVideo, "the input has no frame to review"));
    }

    for file in &mut files {
        file.role = FileRole::Evidence;
        file.name = format!("evidence-{}.jpg", file.at.unwrap_or_default().duration().as_millis());
    }

    let requests: Vec<_> = files.iter().map(|file| classify(classifier, file)).collect();
    let snapshots = stream::iter(requests).buffered(classifier.concurrency()).try_collect();
    let snapshots = work.workspace.cancel().run_until_cancelled(snapshots).await;
    let snapshots: Vec<Snapshot> = snapshots.ok_or_else(Fault::cancelled)??;

    let report = verdict::report(&snapshots);
    files.retain(|file| report.findings.iter().any(|finding| finding.evidence == file.name));
    Ok((report, files))
}

/// The snapshots to take of a video that lasts `duration_s`.
pub(crate) fn sampling(review: &Review, video: &VideoStream, duration_s: f64) -> Snapshots {
    let wanted_s = review.interval.map_or_else(|| usual_interval_s(duration_s), |it| it.0);
    let least_s = (duration_s / SNAPSHOTS_MAX * 1e3).ceil() / 1e3;
    let is_large = video.width.max(video.height) > SIDE_MAX;
    Snapshots {
        interval: Some(Position::At(Seconds(wanted_s.max(least_s)))),
        width: is_large.then_some(SIDE_MAX),
        follow_orientation: true,
        ..Snapshots::default()
    }
}

fn usual_interval_s(duration_s: f64) -> f64 {
    if duration_s > INTERVAL_S_DEFAULT * (SNAPSHOTS_MIN - 1.0) {
        return INTERVAL_S_DEFAULT;
    }
    ((duration_s / SNAPSHOTS_MIN * 1e3).ceil() / 1e3).max(*INTERVAL_S.start())
}

async fn classify(classifier: &Classifier, file: &MadeFile) -> Result<Snapshot, Fault> {
    let mut jpeg = Vec::new();
    let opened = tokio::fs::File::open(&file.path).await?;
    opened.take(SNAPSHOT_BYTES_MAX + 1).read_to_end(&mut jpeg).await?;
    if jpeg.len() as u64 > SNAPSHOT_BYTES_MAX {
        return Err(Fault::new(FaultKind::TooLarge, "a snapshot is too large for the classifier"));
    }

    let Classification { verdict, offence, .. } = classifier.classify(&jpeg).await?;
    Ok(Snapshot { at: file.at.unwrap_or_default(), name: file.name.clone(), verdict, offence })
}
