//! The rule for shaking video: the whole frame moves back and forth several times a second.
//!
//! `ffmpeg` reduces each frame to the mean luma of its columns and of its rows. The shift at which
//! such a profile best matches the last one is the frame's motion. A pan keeps its direction, and
//! an object that moves changes too little of a profile.

use crate::inspect::{
    catalogue::Kind,
    episodes::{Episodes, Verdict},
};

/// The values of one profile.
const SIDE: usize = 256;
/// The bytes of one frame: the profile of its columns, and that of its rows.
pub(crate) const FRAME_BYTES: usize = 2 * SIDE;
/// Frames that are measured in a second.
const RATE: u32 = 15;
/// The greatest shift that is found.
const REACH: usize = 16;
/// A shift counts if it leaves less than this share of the difference.
const RESIDUE_MAX: f64 = 0.7;
/// Reversals in a second from which a frame shakes.
const REVERSALS_MIN: f64 = 4.0;

/// The arguments that follow the input, for the video with this index.
pub(crate) fn arguments(index: u32) -> Vec<String> {
    let arguments = format!(
        "-max_error_rate 1 -map 0:{index} -vf fps={RATE}:start_time=0,\
         scale={SIDE}:{SIDE}:flags=area,format=gray,split[a][b];[a]scale={SIDE}:1:flags=area[x];\
         [b]transpose=cclock_flip,scale={SIDE}:1:flags=area[y];[x][y]hstack \
         -pix_fmt gray -f rawvideo pipe:1"
    );
    arguments.split(' ').map(Into::into).collect()
}

#[derive(Debug, Default)]
pub(crate) struct ShakeRule {
    axes: [Axis; 2],
    frames: u32,
}

#[derive(Debug, Default)]
struct Axis {
    /// The slopes of the last profile, which a change of brightness leaves alone.
    slopes: Vec<i16>,
    /// Whether the last motion went forward.
    is_forward: Option<bool>,
    /// In this second.
    reversals: f64,
}

impl ShakeRule {
    pub(crate) fn judge(&mut self, frame: &[u8; FRAME_BYTES], episodes: &mut Episodes) {
        let least = episodes.settings.threshold(Kind::Jitter) / 100.0 * SIDE as f64;
        for (axis, profile) in self.axes.iter_mut().zip(frame.chunks(SIDE)) {
            axis.follow(profile, least);
        }
        self.frames = self.frames.saturating_add(1);
        if self.frames.is_multiple_of(RATE) {
            let [x, y] = self.axes.each_mut().map(|axis| std::mem::take(&mut axis.reversals));
            let end = f64::from(self.frames / RATE);
            episodes.judge(
                Kind::Jitter,
                end - 1.0..end,
                Verdict::of(x.max(y) - REVERSALS_MIN, 2.0),
            );
        }
    }
}

impl Axis {
    /// Motion by less than `least` values is ignored.
    fn follow(&mut self, profile: &[u8], least: f64) {
        let pairs = profile.iter().zip(profile.iter().skip(2));
        let slopes = pairs.map(|(left, right)| i16::from(*right) - i16::from(*left)).collect();
        let last = std::mem::replace(&mut self.slopes, slopes);
        let middle = last.get(REACH..last.len().saturating_sub(REACH)).unwrap_or_default();
        let difference = |offset: usize| -> u32 {
            let pairs = middle.iter().zip(self.slopes.iter().skip(offset));
            pairs.map(|(was, is)| u32::from(was.abs_diff(*is))).sum()
        };
        let best = (0..=2 * REACH).min_by_key(|at| (difference(*at), at.abs_diff(REACH)));
        let offset = best.unwrap_or(REACH);
        let is_sure = f64::from(difference(offset)) < RESIDUE_MAX * f64::from(difference(REACH));
        if is_sure && offset.abs_diff(REACH) as f64 >= least {
            let is_forward = offset > REACH;
            let has_reversed = self.is_forward.replace(is_forward) == Some(!is_forward);
            self.reversals += f64::from(u8::from(has_reversed));
        }
    }
}
