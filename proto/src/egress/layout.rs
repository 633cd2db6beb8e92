//! Layouts of composited video.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::{id::Identity, media::Source};

/// Maximum number of video tiles in a layout.
pub const REGIONS_MAX: usize = 25;

/// How the canvas is divided among the participants of a room.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Layout {
    /// Equal tiles, as many as there are videos, at most [`REGIONS_MAX`].
    #[default]
    Grid,
    /// The active speaker is large, the others are in a strip.
    Speaker,
    /// A shared screen is large, participants are in a strip; like `Grid` without a screen share.
    Screen,
    /// One participant fills the canvas: the named one, or the active speaker.
    Single {
        /// The participant.
        identity: Option<Identity>,
    },
    /// Boxes as given, at most [`REGIONS_MAX`].
    Custom(Vec<Region>),
}

/// One box of a custom layout, in hundredths of a percent of the canvas (0..=10000), so that it
/// fits any size.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Region {
    /// Left edge.
    pub x: u16,
    /// Upper edge.
    pub y: u16,
    pub width: u16,
    pub height: u16,
    /// Larger lies on top.
    pub z: u8,
    /// How the video fills the box.
    pub fit: Fit,
    /// The participant shown; `None`: the next one without a box of its own, in order of joining.
    pub identity: Option<Identity>,
    /// Which of its video sources; `Unknown`: the camera, or whatever there is.
    pub source: Source,
}

/// How a video fills a box of another shape.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Fit {
    /// Fills the box; what stands out is cut off.
    #[default]
    Cover,
    /// Is seen whole; the rest of the box shows the background.
    Contain,
}
