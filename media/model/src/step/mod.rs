//! The kinds of steps, and their parameters. An absent parameter follows the input.

mod dub;
mod edit;
mod encoding;
mod images;
mod picture;
mod review;
mod scenes;
mod subtitles;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::{
    dub::*, edit::*, encoding::*, images::*, picture::*, review::*, scenes::*, subtitles::*,
};
use crate::{FieldError, inspection::Inspect, json};

/// What a step does.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum StepKind {
    /// Reads the container and streams.
    Probe,
    /// Makes a new asset playable, and chooses its cover.
    Prepare,
    /// Makes one file in another format.
    Transcode,
    /// Makes the renditions of adaptive streaming.
    Adaptive,
    /// Takes frames as images.
    Snapshots,
    /// Makes thumbnails for a player's time line.
    Sprites,
    /// Makes an animated image.
    Preview,
    /// Clips and joins.
    Edit,
    /// Writes down speech, and translates it.
    Subtitles,
    /// Translates subtitles into one language.
    Translate,
    /// Looks for faults.
    Inspect,
    /// Makes a title, a summary, keywords and chapters of what is said.
    Summary,
    /// Divides a video into parts, by shots or topics.
    Split,
    /// Finds the best passages, and joins them to a reel.
    Highlights,
    /// Has a classifier look at snapshots.
    Review,
    /// Speaks subtitles into an audio track.
    Dub,
}

/// A step with all its parameters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Step {
    /// See [`StepKind::Probe`].
    Probe,
    /// See [`StepKind::Prepare`].
    Prepare,
    /// See [`StepKind::Transcode`].
    Transcode(Box<Transcode>),
    /// See [`StepKind::Adaptive`].
    Adaptive(Box<Adaptive>),
    /// See [`StepKind::Snapshots`].
    Snapshots(Snapshots),
    /// See [`StepKind::Sprites`].
    Sprites(Sprites),
    /// See [`StepKind::Preview`].
    Preview(Preview),
    /// See [`StepKind::Edit`].
    Edit(Box<Edit>),
    /// See [`StepKind::Subtitles`].
    Subtitles(Transcribe),
    /// See [`StepKind::Translate`].
    Translate(Translate),
    /// See [`StepKind::Inspect`].
    Inspect(Inspect),
    /// See [`StepKind::Summary`].
    Summary(Summarize),
    /// See [`StepKind::Split`].
    Split(Split),
    /// See [`StepKind::Highlights`].
    Highlights(Highlights),
    /// See [`StepKind::Review`].
    Review(Review),
    /// See [`StepKind::Dub`].
    Dub(Dub),
}

impl Step {
    /// Reads the parameters of a kind from a JSON object. Their ranges are not checked.
    ///
    /// # Errors
    /// The first field that is wrong.
    pub fn read(kind: StepKind, parameters: &Value) -> Result<Self, FieldError> {
        #[derive(Deserialize)]
        struct Nothing {}
        match kind {
            StepKind::Probe => json::read(parameters).map(|Nothing {}| Self::Probe),
            StepKind::Prepare => json::read(parameters).map(|Nothing {}| Self::Prepare),
            StepKind::Transcode => json::read(parameters).map(Self::Transcode),
            StepKind::Adaptive => json::read(parameters).map(Self::Adaptive),
            StepKind::Snapshots => json::read(parameters).map(Self::Snapshots),
            StepKind::Sprites => json::read(parameters).map(Self::Sprites),
            StepKind::Preview => json::read(parameters).map(Self::Preview),
            StepKind::Edit => json::read(parameters).map(Self::Edit),
            StepKind::Subtitles => json::read(parameters).map(Self::Subtitles),
            StepKind::Translate => json::read(parameters).map(Self::Translate),
            StepKind::Inspect => json::read(parameters).map(Self::Inspect),
            StepKind::Summary => json::read(parameters).map(Self::Summary),
            StepKind::Split => json::read(parameters).map(Self::Split),
            StepKind::Highlights => json::read(parameters).map(Self::Highlights),
            StepKind::Review => json::read(parameters).map(Self::Review),
            StepKind::Dub => json::read(parameters).map(Self::Dub),
        }
    }

    /// Whether it looks for faces, to hide or to follow them.
    #[must_use]
    pub fn finds_faces(&self) -> bool {
        let picture = match self {
            Self::Transcode(transcode) => &transcode.picture,
            Self::Adaptive(adaptive) => &adaptive.picture,
            _ => return false,
        };
        let follows = picture.upright.as_ref().is_some_and(|upright| upright.follow.is_some());
        follows || picture.erase.iter().any(|erased| erased.faces)
    }

    /// Whether it looks for number plates.
    #[must_use]
    pub fn finds_plates(&self) -> bool {
        let picture = match self {
            Self::Transcode(transcode) => &transcode.picture,
            Self::Adaptive(adaptive) => &adaptive.picture,
            _ => return false,
        };
        picture.erase.iter().any(|erased| erased.plates)
    }

    /// Whether it looks for people.
    #[must_use]
    pub fn finds_people(&self) -> bool {
        matches!(self, Self::Split(split) if split.by == Some(SplitBy::People))
    }

    /// Whether it reads or looks for text in the picture.
    #[must_use]
    pub fn finds_text(&self) -> bool {
        let picture = Some(TranscriptSource::Picture);
        match self {
            Self::Transcode(transcode) => transcode.picture.finds_text(),
            Self::Adaptive(adaptive) => adaptive.picture.finds_text(),
            Self::Subtitles(transcribe) => transcribe.source == picture,
            Self::Summary(summarize) => summarize.slides || summarize.source == picture,
            _ => false,
        }
    }

    /// Whether it makes a dub, or takes a track by its language.
    #[must_use]
    pub fn concerns_tracks(&self) -> bool {
        match self {
            Self::Dub(_) => true,
            Self::Transcode(transcode) => transcode.names_track(),
            _ => false,
        }
    }

    /// Whether its snapshot becomes the asset's cover.
    #[must_use]
    pub const fn sets_cover(&self) -> bool {
        matches!(self, Self::Snapshots(snapshots) if snapshots.cover)
    }

    /// Its kind.
    #[must_use]
    pub const fn kind(&self) -> StepKind {
        match self {
            Self::Probe => StepKind::Probe,
            Self::Prepare => StepKind::Prepare,
            Self::Transcode(_) => StepKind::Transcode,
            Self::Adaptive(_) => StepKind::Adaptive,
            Self::Snapshots(_) => StepKind::Snapshots,
            Self::Sprites(_) => StepKind::Sprites,
            Self::Preview(_) => StepKind::Preview,
            Self::Edit(_) => StepKind::Edit,
            Self::Subtitles(_) => StepKind::Subtitles,
            Self::Translate(_) => StepKind::Translate,
            Self::Inspect(_) => StepKind::Inspect,
            Self::Summary(_) => StepKind::Summary,
            Self::Split(_) => StepKind::Split,
            Self::Highlights(_) => StepKind::Highlights,
            Self::Review(_) => StepKind::Review,
            Self::Dub(_) => StepKind::Dub,
        }
    }
}
