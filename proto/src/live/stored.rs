//! Versioned encoding of egress specs, so that those of earlier releases stay readable.

use alloc::{boxed::Box, string::String, vec::Vec};

use serde::{Deserialize, Serialize};

use super::{
    keep::{Recording, Screenshots, Unmixed},
    layout::{Layout, Region},
    spec::{AudioSpec, Canvas, Colour, Logo, MixSpec, Target, VideoSpec},
};
use crate::id::Identity;

/// What followed the layout in the first specs.
type Rest = Box<(Option<VideoSpec>, AudioSpec, Plain, Vec<Target>)>;

/// A spec. The first ones began with their layout: its number says what follows. Variants are
/// append-only.
#[derive(Serialize, Deserialize)]
pub(super) enum Stored {
    Grid(Rest),
    Speaker(Rest),
    Screen(Rest),
    Single(Option<Identity>, Rest),
    Custom(Vec<Region>, Rest),
    Kept(Box<Kept>),
    /// One whose canvas has images. Others are written as before, so that earlier programs read
    /// them.
    Pictured(Box<Kept>, Pictures),
}

/// A spec since egresses are recorded.
#[derive(Serialize, Deserialize)]
pub(super) struct Kept {
    layout: Layout,
    video: Option<VideoSpec>,
    audio: AudioSpec,
    canvas: Plain,
    targets: Vec<Target>,
    recording: Option<Recording>,
    screenshots: Option<Screenshots>,
    unmixed: Option<Unmixed>,
}

/// A canvas without images.
#[derive(Serialize, Deserialize)]
pub(super) struct Plain {
    background: Colour,
    names: bool,
    watermark: String,
}

/// What images a canvas has.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Pictures {
    backdrop: Option<String>,
    logo: Option<Logo>,
}

impl From<MixSpec> for Stored {
    fn from(spec: MixSpec) -> Self {
        let MixSpec { layout, video, audio, canvas, targets, recording, screenshots, unmixed } =
            spec;
        let Canvas { background, backdrop, names, watermark, logo } = canvas;
        let canvas = Plain { background, names, watermark };
        let kept = Kept { layout, video, audio, canvas, targets, recording, screenshots, unmixed };
        if backdrop.is_none() && logo.is_none() {
            return Self::Kept(Box::new(kept));
        }
        Self::Pictured(Box::new(kept), Pictures { backdrop, logo })
    }
}

impl From<Stored> for MixSpec {
    fn from(stored: Stored) -> Self {
        let (layout, rest) = match stored {
            Stored::Grid(rest) => (Layout::Grid, rest),
            Stored::Speaker(rest) => (Layout::Speaker, rest),
            Stored::Screen(rest) => (Layout::Screen, rest),
            Stored::Single(identity, rest) => (Layout::Single { identity }, rest),
            Stored::Custom(regions, rest) => (Layout::Custom(regions), rest),
            Stored::Kept(kept) => return kept.with(Pictures::default()),
            Stored::Pictured(kept, pictures) => return kept.with(pictures),
        };
        let (video, audio, canvas, targets) = *rest;
        let canvas = canvas.with(Pictures::default());
        Self { layout, video, audio, canvas, targets, ..Self::default() }
    }
}

impl Kept {
    fn with(self, pictures: Pictures) -> MixSpec {
        let Self { layout, video, audio, canvas, targets, recording, screenshots, unmixed } = self;
        let canvas = canvas.with(pictures);
        MixSpec { layout, video, audio, canvas, targets, recording, screenshots, unmixed }
    }
}

impl Plain {
    fn with(self, Pictures { backdrop, logo }: Pictures) -> Canvas {
        let Self { background, names, watermark } = self;
        Canvas { background, backdrop, names, watermark, logo }
    }
}
