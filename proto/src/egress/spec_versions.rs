//! Versioned encoding of egress specs, so that those of earlier releases stay readable.

use alloc::{boxed::Box, string::String, vec::Vec};

use serde::{Deserialize, Serialize};

use super::{
    export::Exports,
    layout::{Layout, Region},
    recording::{PassthroughSource, Recording, Screenshots},
    selection::Selection,
    spec::{
        AudioCoding, AudioMixing, AudioSpec, Canvas, Colour, EgressSpec, EgressWebhook, Logo,
        Target, VideoSpec,
    },
};
use crate::id::Identity;

/// What followed the layout in the first specs.
type Rest = Box<(Option<VideoSpec>, AudioSpec, CanvasV1, Vec<Target>)>;

/// A spec. The first ones began with their layout: its number says what follows. Variants are
/// append-only.
#[derive(Serialize, Deserialize)]
pub(super) enum SpecVersion {
    Grid(Rest),
    Speaker(Rest),
    Screen(Rest),
    Single(Option<Identity>, Rest),
    Custom(Vec<Region>, Rest),
    V2(Box<SpecV2>),
    /// One whose canvas has images. Each spec is written in the earliest form that holds it,
    /// because the replay of a log must give the same rows in every release.
    WithImages(Box<SpecV2>, CanvasImages),
    /// One in which any of the [`Level4Fields`] differs from its default.
    Level4(Box<SpecV2>, CanvasImages, Level4Fields),
    /// The same of an egress that joins a show.
    JoinsShow(Box<SpecV2>, CanvasImages, Level4Fields),
}

/// A spec's audio options, selection, exports and webhooks.
#[derive(Serialize, Deserialize)]
pub(super) struct Level4Fields {
    audio_coding: AudioCoding,
    audio_mixing: AudioMixing,
    selection: Option<Selection>,
    exports: Box<Exports>,
    webhooks: Vec<EgressWebhook>,
}

/// A spec since egresses are recorded.
#[derive(Serialize, Deserialize)]
pub(super) struct SpecV2 {
    layout: Layout,
    video: Option<VideoSpec>,
    audio: AudioSpec,
    canvas: CanvasV1,
    targets: Vec<Target>,
    recording: Option<Recording>,
    screenshots: Option<Screenshots>,
    passthrough: Option<PassthroughSource>,
}

/// A canvas without images.
#[derive(Serialize, Deserialize)]
pub(super) struct CanvasV1 {
    background: Colour,
    names: bool,
    watermark: String,
}

/// What images a canvas has.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct CanvasImages {
    backdrop: Option<String>,
    logo: Option<Logo>,
}

impl From<EgressSpec> for SpecVersion {
    fn from(spec: EgressSpec) -> Self {
        let has_level_4_fields = spec.joins_show
            || spec.audio_coding != AudioCoding::Aac
            || spec.audio_mixing != AudioMixing::Together
            || spec.selection.is_some()
            || !spec.exports.is_empty()
            || !spec.webhooks.is_empty();
        let EgressSpec {
            layout,
            video,
            audio,
            canvas,
            targets,
            recording,
            screenshots,
            passthrough,
            audio_coding,
            audio_mixing,
            selection,
            exports,
            webhooks,
            joins_show,
        } = spec;
        let Canvas { background, backdrop, names, watermark, logo } = canvas;
        let canvas = CanvasV1 { background, names, watermark };
        let kept =
            SpecV2 { layout, video, audio, canvas, targets, recording, screenshots, passthrough };
        if has_level_4_fields {
            let fields = Level4Fields { audio_coding, audio_mixing, selection, exports, webhooks };
            let version = if joins_show { Self::JoinsShow } else { Self::Level4 };
            return version(Box::new(kept), CanvasImages { backdrop, logo }, fields);
        }
        if backdrop.is_none() && logo.is_none() {
            return Self::V2(Box::new(kept));
        }
        Self::WithImages(Box::new(kept), CanvasImages { backdrop, logo })
    }
}

impl From<SpecVersion> for EgressSpec {
    fn from(stored: SpecVersion) -> Self {
        let joins_show = matches!(stored, SpecVersion::JoinsShow(..));
        let (layout, rest) = match stored {
            SpecVersion::Grid(rest) => (Layout::Grid, rest),
            SpecVersion::Speaker(rest) => (Layout::Speaker, rest),
            SpecVersion::Screen(rest) => (Layout::Screen, rest),
            SpecVersion::Single(identity, rest) => (Layout::Single { identity }, rest),
            SpecVersion::Custom(regions, rest) => (Layout::Custom(regions), rest),
            SpecVersion::V2(kept) => return kept.with(CanvasImages::default()),
            SpecVersion::WithImages(kept, images) => return kept.with(images),
            SpecVersion::Level4(kept, images, fields)
            | SpecVersion::JoinsShow(kept, images, fields) => {
                let Level4Fields { audio_coding, audio_mixing, selection, exports, webhooks } =
                    fields;
                let rest = Self { joins_show, ..kept.with(images) };
                return Self { audio_coding, audio_mixing, selection, exports, webhooks, ..rest };
            }
        };
        let (video, audio, canvas, targets) = *rest;
        let canvas = canvas.with(CanvasImages::default());
        Self { layout, video, audio, canvas, targets, ..Self::default() }
    }
}

impl SpecV2 {
    fn with(self, images: CanvasImages) -> EgressSpec {
        let Self { layout, video, audio, canvas, targets, recording, screenshots, passthrough } =
            self;
        let canvas = canvas.with(images);
        EgressSpec {
            layout,
            video,
            audio,
            canvas,
            targets,
            recording,
            screenshots,
            passthrough,
            ..EgressSpec::default()
        }
    }
}

impl CanvasV1 {
    fn with(self, CanvasImages { backdrop, logo }: CanvasImages) -> Canvas {
        let Self { background, names, watermark } = self;
        Canvas { background, backdrop, names, watermark, logo }
    }
}
