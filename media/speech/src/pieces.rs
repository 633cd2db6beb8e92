//! Cuts live audio at its pauses into pieces of a few seconds, and leaves silence out. Pure.

use std::{collections::VecDeque, time::Duration};

use crate::{
    pcm::BYTES_PER_MS,
    silence::{self, FRAME_MS, MARGIN_MS, SOUND_MS_MIN},
};

const FRAME_BYTES: usize = (FRAME_MS * BYTES_PER_MS) as usize;
/// A pause that ends any piece.
const PAUSE: usize = frames(700);
/// A pause that ends a piece of `ENOUGH`. An engine hears shorter pieces badly.
const BREATH: usize = frames(300);
const ENOUGH: usize = frames(2_500);
/// The longest piece, by which its first word is late.
const PIECE_MAX: usize = frames(5_000);
/// A piece without a pause ends at the quietest of its last frames.
const CUT_WITHIN: usize = frames(1_500);
/// The frames by which the noise is judged.
const HISTORY_MAX: usize = frames(20_000);

const fn frames(ms: u32) -> usize {
    (ms / FRAME_MS) as usize
}

/// Audio for one run of an engine.
#[derive(Debug)]
pub struct Piece {
    /// When it begins, after the first sample of its [`Cutter`].
    pub start: Duration,
    pub(crate) samples: Vec<u8>,
}

impl Piece {
    /// At most 5 s.
    #[must_use]
    pub fn duration(&self) -> Duration {
        Duration::from_millis(self.duration_ms().into())
    }

    pub(crate) fn duration_ms(&self) -> u32 {
        u32::try_from(self.samples.len()).unwrap_or(u32::MAX) / BYTES_PER_MS
    }
}

#[derive(Clone, Copy, Debug)]
struct Frame {
    level: u16,
    is_sound: bool,
}

/// Holds at most one piece, beside the bytes that it is given at once.
#[derive(Debug, Default)]
pub struct Cutter {
    /// When `samples` begin.
    start: Duration,
    /// Those of `frames`, and then less than a frame.
    samples: Vec<u8>,
    frames: Vec<Frame>,
    history: VecDeque<u16>,
}

impl Cutter {
    /// The output options with which `ffmpeg` writes what it takes.
    pub const FORMAT: &str = "-ar 16000 -ac 1 -f s16le";

    /// Takes the next bytes, and returns the pieces that they complete.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<Piece> {
        self.samples.extend_from_slice(bytes);
        let mut pieces = Vec::new();
        while let Some(frame) = self.samples.as_chunks::<FRAME_BYTES>().0.get(self.frames.len()) {
            let frame = self.judge(silence::level(frame));
            self.frames.push(frame);
            pieces.extend(self.due().and_then(|count| self.cut(count)));
        }
        pieces
    }

    /// The audio has ended.
    #[must_use]
    pub fn finish(mut self) -> Option<Piece> {
        self.cut(self.frames.len())
    }

    fn judge(&mut self, level: u16) -> Frame {
        if self.history.len() == HISTORY_MAX {
            self.history.pop_front();
        }
        self.history.push_back(level);
        Frame { level, is_sound: level >= silence::threshold(self.history.make_contiguous()) }
    }

    /// How many frames are to be cut off now.
    fn due(&self) -> Option<usize> {
        let (all, margin) = (self.frames.len(), frames(MARGIN_MS));
        let Some(quiet) = self.frames.iter().rev().position(|frame| frame.is_sound) else {
            return all.checked_sub(margin);
        };
        if quiet >= PAUSE || (quiet >= BREATH && all >= ENOUGH) {
            return Some(all - quiet + margin);
        }
        let last = self.frames.iter().enumerate().rev().take(CUT_WITHIN);
        (all >= PIECE_MAX).then(|| last.min_by_key(|(_, frame)| frame.level))?.map(|(at, _)| at + 1)
    }

    /// `None`: these frames have silence, or a click.
    fn cut(&mut self, count: usize) -> Option<Piece> {
        let sound = self.frames.drain(..count).filter(|frame| frame.is_sound).count();
        let samples = self.samples.drain(..count * FRAME_BYTES).collect();
        let piece = Piece { start: self.start, samples };
        self.start += piece.duration();
        (sound >= frames(SOUND_MS_MIN)).then_some(piece)
    }
}

#[cfg(test)]
mod tests {
    use super::{Cutter, PIECE_MAX};

    /// The pieces of runs of milliseconds and levels, as their starts and ends.
    fn pieces(runs: &[(usize, i16)]) -> Vec<(u128, u128)> {
        let run = |(ms, level): &(usize, i16)| level.to_le_bytes().repeat(ms * 16);
        let (mut cutter, mut pieces) = (Cutter::default(), Vec::new());
        for bytes in runs.iter().flat_map(run).collect::<Vec<_>>().chunks(4_099) {
            pieces.extend(cutter.push(bytes));
            assert!(cutter.frames.len() < PIECE_MAX);
        }
        pieces.extend(cutter.finish());
        pieces
            .iter()
            .map(|it| (it.start.as_millis(), (it.start + it.duration()).as_millis()))
            .collect()
    }

    #[test]
    fn silence_hiss_and_clicks_make_no_piece() {
        assert_eq!(pieces(&[(6_000, 0)]), []);
        assert_eq!(pieces(&[(6_000, 90), (40, 9_000), (2_000, 90)]), []);
    }

    #[test]
    fn a_pause_ends_a_piece_and_a_breath_only_a_long_one() {
        let (word, breath, pause) = ((1_000, 3_000), (400, 0), (3_000, 0));
        assert_eq!(pieces(&[pause, word, pause, word]), [(2_760, 4_240), (6_760, 8_000)]);
        assert_eq!(pieces(&[word, breath, word, breath, word]), [(0, 2_640), (2_640, 3_800)]);
    }

    #[test]
    fn speech_without_a_pause_is_cut_between_words_and_nothing_is_lost() {
        let found = pieces(&[(4_000, 3_000), (20, 400), (6_000, 3_000)]);
        assert_eq!(found, [(0, 4_020), (4_020, 9_020), (9_020, 10_020)]);
    }
}
