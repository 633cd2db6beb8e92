//! The stretches of a video in which anybody appears.

use std::ops::Range;

use media_model::Fault;
use media_steps::{Decoding, StepWork};
use media_vision::objects::{self, Detector, Subject};

use crate::scenes::number::SECOND;

/// The time between two frames that are searched.
const SAMPLE_MS: u32 = SECOND / 2;
/// The least score of a person.
const SCORE_MIN: f64 = 4.0;
/// What is kept before somebody is first seen, and after they are last.
const MARGIN_MS: u32 = SECOND;
/// A detector loses people for a moment, so stretches that are closer than this are one.
const GAP_MS_MIN: u32 = 2 * SECOND;

/// The times of the frames that show somebody, in order.
pub(crate) async fn scan(work: &StepWork<'_>, share: Range<f64>) -> Result<Vec<u32>, Fault> {
    let detector = Detector::find(work.workspace.sandbox(), Subject::People)?;
    let video = work.source.require_video()?;
    let longer = video.width.max(video.height).max(objects::SIDE_MAX);
    let [width, height] =
        [video.width, video.height].map(|side| (side * objects::SIDE_MAX / longer).max(1));

    let mut decoding = Decoding::whole(work.source);
    let rate = SECOND / SAMPLE_MS;
    decoding.video(&format!("fps={rate}:start_time=0:round=up,scale={width}:{height}"))?;
    let format = objects::PIXEL_FORMAT;
    decoding.output(&format!("-fps_mode cfr -pix_fmt {format} -f rawvideo pipe:1"));
    let samples = detector.run(work.workspace, &decoding.program(share), width, height).await?;

    let seen = samples.iter().map(|found| found.iter().any(|person| person.score >= SCORE_MIN));
    let timed = (0..).map(|sample| sample * SAMPLE_MS).zip(seen);
    Ok(timed.filter_map(|(time, is_seen)| is_seen.then_some(time)).collect())
}

/// The stretches around these times, each as long as `length_ms_min` if the video is. Of more than
/// `count_max`, the closest ones are joined, so that no sighting is left out.
pub(crate) fn stretches(
    times: &[u32],
    end: u32,
    length_ms_min: u32,
    count_max: usize,
) -> Vec<Range<u32>> {
    let visits = times.iter().map(|time| {
        time.saturating_sub(MARGIN_MS).min(end)..time.saturating_add(MARGIN_MS).min(end)
    });
    let lengthened = joined(visits, GAP_MS_MIN).into_iter().map(|visit| {
        let length = (visit.end - visit.start).max(length_ms_min).min(end);
        let start = visit.start.min(end - length);
        start..start + length
    });
    let stretches = joined(lengthened, GAP_MS_MIN);

    let neighbours = stretches.iter().zip(stretches.iter().skip(1));
    let mut gaps: Vec<u32> = neighbours.map(|(one, next)| next.start - one.end).collect();
    gaps.sort_unstable_by(|one, other| other.cmp(one));
    match gaps.get(count_max.saturating_sub(1)) {
        Some(surplus) => joined(stretches.into_iter(), surplus + 1),
        None => stretches,
    }
}

/// Joins stretches, in the order of their starts, that are closer than `gap_ms_min`.
fn joined(stretches: impl Iterator<Item = Range<u32>>, gap_ms_min: u32) -> Vec<Range<u32>> {
    let mut joined = Vec::<Range<u32>>::new();
    for stretch in stretches {
        match joined.last_mut() {
            Some(last) if stretch.start < last.end.saturating_add(gap_ms_min) => {
                last.end = last.end.max(stretch.end);
            }
            _ => joined.push(stretch),
        }
    }
    joined
}

#[cfg(test)]
mod tests {
    use super::stretches;

    #[test]
    fn a_visit_has_margins_and_outlasts_a_moment_in_which_nobody_is_seen() {
        let times = [0, 500, 3_500, 20_000, 59_500];
        let wanted = [0..4_500, 19_000..21_000, 58_500..60_000];

        assert_eq!(stretches(&times, 60_000, 1_000, 200), wanted);
        assert_eq!(stretches(&[], 60_000, 1_000, 200), []);
    }

    #[test]
    fn a_short_visit_is_lengthened_within_the_video() {
        let wanted = [19_000..29_000, 50_000..60_000];
        assert_eq!(stretches(&[20_000, 59_500], 60_000, 10_000, 200), wanted);
    }

    #[test]
    fn of_too_many_visits_the_closest_are_joined_and_none_is_lost() {
        let wanted = [9_000..21_000, 49_000..51_000];
        assert_eq!(stretches(&[10_000, 20_000, 50_000], 60_000, 1_000, 2), wanted);
    }
}
