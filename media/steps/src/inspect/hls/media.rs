//! Rules for a media playlist (RFC 8216, 4.3.2, 4.3.3 and 7).

use super::{
    Violations,
    tags::{Line, repeated},
};
use crate::inspect::catalogue::Kind;

const INVALID: Kind = Kind::HLSInvalidMediaM3u8;
const ONCE: [&str; 6] = [
    "EXT-X-VERSION",
    "EXT-X-TARGETDURATION",
    "EXT-X-MEDIA-SEQUENCE",
    "EXT-X-DISCONTINUITY-SEQUENCE",
    "EXT-X-PLAYLIST-TYPE",
    "EXT-X-ENDLIST",
];

/// A segment as its playlist describes it. Times are in seconds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Listed {
    pub(super) start: f64,
    pub(super) duration: f64,
    pub(super) is_discontinuous: bool,
}

/// Returns the segments, without those marked as gaps.
pub(super) fn judge(lines: &[Line<'_>], violations: &mut Violations) -> Vec<Listed> {
    let value = |tag: &str| lines.iter().find(|line| line.tag == tag).map(|line| line.value.trim());
    let target = value("EXT-X-TARGETDURATION").and_then(|it| it.parse::<u32>().ok());
    if target.is_none() {
        violations.add(INVALID, None, "EXT-X-TARGETDURATION is missing, or no integer");
    }
    if let Some(line) = repeated(lines, &ONCE) {
        violations.add(INVALID, Some(line), format_args!("{} is repeated", line.tag));
    }
    let version = value("EXT-X-VERSION").and_then(|it| it.parse().ok()).unwrap_or(1);
    if let Some(line) = lines.iter().find(|line| version_needed(line) > version) {
        let cause = format_args!("it needs EXT-X-VERSION {}", version_needed(line));
        violations.add(INVALID, Some(line), cause);
    }
    let is_whole = |line: &Line<'_>| line.tag != "EXTINF" || version_needed(line) == 1;
    if lines.iter().all(is_whole) {
        violations.add(Kind::HLSMediaM3u8Recommended, None, "durations with decimals");
    }
    if value("EXT-X-PLAYLIST-TYPE").is_none() {
        violations.add(Kind::HLSMediaM3u8Recommended, None, "EXT-X-PLAYLIST-TYPE");
    }
    segments(lines, target.map_or(f64::INFINITY, f64::from), violations)
}

fn segments(lines: &[Line<'_>], target: f64, violations: &mut Violations) -> Vec<Listed> {
    let (mut all, mut next) = (Vec::new(), Listed::default());
    let (mut duration, mut is_gap) = (None, false);
    for line in lines {
        let mut invalid = |cause: &str| violations.add(INVALID, Some(line), cause);
        match line.tag {
            "EXTINF" => {
                duration = line.as_tag().duration_s().filter(|seconds| *seconds >= 0.0);
                if duration.is_some_and(|seconds| seconds.round() > target) {
                    invalid("the segment is longer than EXT-X-TARGETDURATION");
                }
            }
            "EXT-X-DISCONTINUITY" => next.is_discontinuous = true,
            "EXT-X-GAP" => is_gap = true,
            "EXT-X-MEDIA-SEQUENCE" | "EXT-X-DISCONTINUITY-SEQUENCE" if !all.is_empty() => {
                invalid("a sequence number follows the first segment");
            }
            "EXT-X-MEDIA" | "EXT-X-I-FRAME-STREAM-INF" | "EXT-X-SESSION-KEY" => {
                invalid("the tag belongs in a multivariant playlist");
            }
            "" => {
                if duration.is_none() {
                    invalid("the segment has no valid EXTINF");
                }
                next.duration = duration.take().unwrap_or_default();
                let start = next.start + next.duration;
                if !std::mem::take(&mut is_gap) {
                    all.push(std::mem::take(&mut next));
                }
                next.start = start;
            }
            _ => {}
        }
    }
    all
}

fn version_needed(line: &Line<'_>) -> u32 {
    match line.tag {
        "EXT-X-MAP" => 5,
        "EXT-X-BYTERANGE" | "EXT-X-I-FRAMES-ONLY" => 4,
        "EXTINF" if line.value.split(',').next().is_some_and(|it| it.contains('.')) => 3,
        "EXT-X-KEY" if line.attribute("IV").is_some() => 2,
        _ => 1,
    }
}
