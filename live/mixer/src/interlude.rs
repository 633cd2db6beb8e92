//! What stands in for a room in which nobody publishes any more, as while its host visits a
//! breakout room. A black picture would be taken for a broken recording.

use std::time::Duration;

use ffmpeg_next::frame::Video as Decoded;
use live_core::mix::Scene;
use proto::{
    egress::{Colour, EgressSpec, Layout},
    time::Instant,
};

/// A whiteboard that ended longer before the last track was closed, and did not leave with it.
const LEFT_TOGETHER_WITHIN: Duration = Duration::from_secs(2);

/// The picture of an emptied room. It is never a camera or a screen: their sender may have been
/// removed for what they show.
#[derive(Clone, Copy)]
pub(crate) enum Still<'a> {
    /// The whiteboard's last frame.
    Board(&'a Decoded),
    PauseSign,
}

/// Follows the scene, to choose a [`Still`].
#[derive(Default)]
pub(crate) struct Interlude {
    /// When the whiteboard ended, and its last frame.
    last_board: Option<(Instant, Decoded)>,
    has_tiles: bool,
    has_had_tiles: bool,
    is_wanted: bool,
}

impl Interlude {
    /// Takes the last frame of a whiteboard whose track has ended.
    pub(crate) fn keep_board(&mut self, now: Instant, frame: Decoded) {
        self.last_board = Some((now, frame));
    }

    /// Takes a new arrangement.
    pub(crate) fn arrange(&mut self, now: Instant, scene: &Scene, spec: &EgressSpec) {
        if self.has_tiles {
            self.last_board.take_if(|(ended_at, _)| now.since(*ended_at) > LEFT_TOGETHER_WITHIN);
        }
        self.has_tiles = !scene.tiles.is_empty();
        self.has_had_tiles |= self.has_tiles;

        // Who chose boxes or a background has said what an empty canvas looks like.
        let has_boxes =
            matches!(spec.layout, Layout::Custom(_) | Layout::Single { identity: Some(_) });
        let has_background =
            spec.canvas.backdrop.is_some() || spec.canvas.background != Colour::default();
        self.is_wanted = !has_boxes && !has_background;
    }

    /// `None`: the canvas shows its tiles, or its background.
    pub(crate) fn still(&self) -> Option<Still<'_>> {
        let board = self.last_board.as_ref().map(|(_, frame)| Still::Board(frame));
        let has_emptied = self.has_had_tiles && !self.has_tiles;
        (self.is_wanted && has_emptied).then(|| board.unwrap_or(Still::PauseSign))
    }
}
