//! Changes to the frames: watermarks, hidden boxes, subtitles, and other proportions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};

use crate::{
    location::MediaInput,
    unit::{Colour, Length, Seconds},
};

/// What is changed in the frames.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct PictureFilters {
    /// Boxes, faces, number plates, logos or burnt-in subtitles to hide, in the input's frame.
    #[serde(serialize_with = "with_methods")]
    pub erase: Vec<ErasedBox>,
    /// Makes a wide video upright.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upright: Option<Upright>,
    /// Corrections.
    pub enhance: Enhancement,
    /// Subtitles to burn in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subtitles: Option<BurntSubtitles>,
    /// Up to 10.
    pub watermarks: Vec<Watermark>,
}

impl PictureFilters {
    /// Whether it looks for burnt-in subtitles, which needs the text engine.
    #[must_use]
    pub fn finds_text(&self) -> bool {
        self.erase.iter().any(|erased| erased.subtitles)
    }
}

/// A task shows the method of each box, also where it is the default.
fn with_methods<S: Serializer>(boxes: &[ErasedBox], serializer: S) -> Result<S::Ok, S::Error> {
    let resolve = |erased: &ErasedBox| ErasedBox { method: Some(erased.method()), ..*erased };
    serializer.collect_seq(boxes.iter().map(resolve))
}

/// An image, a text or an SVG drawing on the frames; exactly one of the three.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Watermark {
    /// A watermark template, which the other fields override.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<u32>,
    /// A PNG or JPEG.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image: Option<MediaInput>,
    /// A small one, inline.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_base64: Option<String>,
    /// Plain text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// A document without references to others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub svg: Option<String>,
    /// Where `x` and `y` are measured from; absent: top left.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub corner: Option<Corner>,
    /// The distance from the corner's side.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub x: Option<Length>,
    /// The distance from the corner's top or bottom.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub y: Option<Length>,
    /// Of an image or drawing; absent: in proportion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub width: Option<Length>,
    /// Of an image or drawing; absent: in proportion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub height: Option<Length>,
    /// Of a text.
    pub font: Font,
    /// From 0 to 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub opacity: Option<f64>,
    /// When it appears.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start: Option<Seconds>,
    /// When it disappears.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<Seconds>,
}

/// A corner of the frame.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Corner {
    /// Top left.
    TopLeft,
    /// Top right.
    TopRight,
    /// Bottom left.
    BottomLeft,
    /// Bottom right.
    BottomRight,
}

/// How text is drawn.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Font {
    /// The name of an installed font.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub family: Option<String>,
    /// Its height.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size: Option<Length>,
    /// Absent: white.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub colour: Option<Colour>,
    /// From 0 to 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub opacity: Option<f64>,
}

/// Subtitles in the frames.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct BurntSubtitles {
    /// WebVTT, SRT or ASS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<MediaInput>,
    /// Of a transcode, in place of a file: the language of subtitles that the steps before it have
    /// made, or that the asset offers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub track: Option<String>,
    /// Without a file: the input's subtitle stream, counted from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<u32>,
    /// How they are drawn.
    pub font: Font,
}

/// A box that is hidden, or the faces, number plates, logos or subtitles that are found.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ErasedBox {
    /// From the left.
    pub x: Length,
    /// From the top.
    pub y: Length,
    /// Its width.
    pub width: Length,
    /// Its height.
    pub height: Length,
    /// Hides only the faces whose middle is in the box; without `width` and `height`, all. Faces
    /// that are turned away, tilted, covered or small are not found.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub faces: bool,
    /// The height of the smallest face to look for, of the frame's shorter side; absent: 6%.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub face_size_min: Option<Length>,
    /// Hides only the number plates whose middle is in the box; without `width` and `height`, all.
    /// It needs the model of `media.plate_model`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub plates: bool,
    /// Hides only the static logos that are found in the box; without `width` and `height`, all.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub logos: bool,
    /// Hides only the burnt-in subtitles whose middle is in the box, while they are shown; without
    /// `width` and `height`, all.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub subtitles: bool,
    /// How it is hidden; absent: `fill` for logos and subtitles, and otherwise `blur`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<EraseMethod>,
    /// From when.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start: Option<Seconds>,
    /// Until when.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<Seconds>,
}

impl ErasedBox {
    /// Whether it hides what is found, and not the box itself.
    #[must_use]
    pub const fn is_search(&self) -> bool {
        self.faces || self.plates || self.logos || self.subtitles
    }

    /// The given method, or else the default for what it hides.
    #[must_use]
    pub const fn method(&self) -> EraseMethod {
        match self.method {
            Some(method) => method,
            None if self.logos || self.subtitles => EraseMethod::Fill,
            None => EraseMethod::Blur,
        }
    }
}

/// Where a step found something, and erased it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ErasedArea {
    /// What was there.
    pub kind: ErasedKind,
    /// Pixels from the left of the input's upright frame.
    pub x: u32,
    /// Pixels from its top.
    pub y: u32,
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// When it was first erased.
    pub start: Seconds,
    /// When it was last erased.
    pub end: Seconds,
    /// How often the logo appeared, or how many cues there were. The box encloses all of them.
    pub count: u32,
}

/// What was found and erased.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum ErasedKind {
    /// One static logo.
    Logo,
    /// Burnt-in subtitles.
    Subtitles,
}

/// How a box is hidden.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum EraseMethod {
    /// Blurred.
    #[default]
    Blur,
    /// As large squares.
    Mosaic,
    /// Filled from its surroundings.
    Fill,
}

/// A wide video in an upright frame.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Upright {
    /// Width to height; absent: `9:16`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ratio: Option<String>,
    /// How blurred the video behind it is; 0: black bars.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blur: Option<u32>,
    /// Shows only the middle, without bars.
    pub crop: bool,
    /// Crops, and moves with faces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follow: Option<FaceFollowing>,
    /// How gently it moves, from 0 to 1; absent: 0.5.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub smoothing: Option<f64>,
}

/// What a crop moves with.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum FaceFollowing {
    /// The main face.
    Face,
    /// The same, but a scene with two faces far apart shows one above the other.
    TwoFaces,
}

/// Corrections of the picture.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Enhancement {
    /// Removes noise.
    pub denoise: bool,
    /// Of `denoise`; absent: `weak`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub denoise_strength: Option<Strength>,
    /// Sharpens edges.
    pub sharpen: bool,
    /// Raises contrast and saturation a little.
    pub colours: bool,
    /// Enlarges the frames, and lets renditions be that large. It invents no detail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upscale: Option<Upscale>,
}

/// How much noise is removed. A stronger filter also takes more of the signal.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Strength {
    /// For slight noise.
    Weak,
    /// For obvious noise.
    Medium,
    /// For heavy noise.
    Strong,
}

/// How much frames are enlarged; at most one of the two. The encoding's own sides come first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Upscale {
    /// Of each side, from 1 to 4; absent: 2.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub factor: Option<f64>,
    /// In pixels. Frames that are higher keep their size.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
}
