//! Links the faces of samples into tracks, by their places and sizes.

use media_sandbox::faces::Face;

/// A face that is not seen for longer has gone, in seconds.
pub(super) const UNSEEN_S_MAX: f64 = 2.0;
/// How far a face moves between two sightings, in its own sides.
const REACH: f64 = 1.5;
/// How much further after the longest gap.
const REACH_UNSEEN: f64 = 2.0;
/// The factor by which it grows or shrinks.
const GROWTH_MAX: f64 = 1.7;

/// The sightings of one face, each with the number of its sample; at least one, in order.
pub(crate) type Track = Vec<(usize, Face)>;

/// Every face is in one track, whose sightings are at most `gap_max` samples apart.
pub(super) fn link(samples: &[Vec<Face>], gap_max: usize) -> Vec<Track> {
    let (mut ended, mut open) = (Vec::new(), Vec::<Track>::new());
    for (now, faces) in samples.iter().enumerate() {
        let has_gone = |track: &mut Track| track.last().is_none_or(|(at, _)| now - at > gap_max);
        ended.extend(open.extract_if(.., has_gone));
        for face in faces {
            let candidates = open.iter_mut().filter_map(|track| {
                let (at, last) = track.last().filter(|(at, _)| *at < now)?;
                let reach = REACH + REACH_UNSEEN * (now - at) as f64 / gap_max as f64;
                Some((distance(last, face, reach)?, track))
            });
            match candidates.min_by(|one, other| one.0.total_cmp(&other.0)) {
                Some((_, track)) => track.push((now, *face)),
                None => open.push(vec![(now, *face)]),
            }
        }
    }
    ended.extend(open);
    ended
}

/// `None`: they are not the same face.
fn distance(one: &Face, other: &Face, reach: f64) -> Option<f64> {
    let ([x, y], [other_x, other_y]) = (one.middle, other.middle);
    let (small, large) = (one.side.min(other.side), one.side.max(other.side));
    let distance = (x - other_x).hypot(y - other_y);
    (distance <= reach * large && large <= GROWTH_MAX * small).then_some(distance)
}

/// The face at `share` of the way from one to another; beyond them outside of 0 to 1.
pub(super) fn between(from: &Face, to: &Face, share: f64) -> Face {
    let mix = |from: f64, to: f64| (to - from).mul_add(share, from);
    let ([x, y], [to_x, to_y]) = (from.middle, to.middle);
    Face { middle: [mix(x, to_x), mix(y, to_y)], ..*from }
}
