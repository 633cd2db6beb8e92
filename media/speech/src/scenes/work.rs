//! What the steps get, and what they give.

use media_model::{
    audience::AudienceTimeline,
    passage::{HighlightSignal, Passage},
};
use media_steps::{MadeFile, StepWork};

use crate::{Speech, Words};

/// What the steps work with.
#[derive(Clone, Copy, Debug)]
pub struct SceneWork<'a> {
    /// The video, the workspace, and the names of an export.
    pub video: &'a StepWork<'a>,
    /// The node's engines, which it may lack.
    pub speech: &'a Speech,
    /// The asset's subtitles if it has some, else the video's speech.
    pub words: Words<'a>,
    /// What the viewers did, if the video is the recording of a live stream.
    pub audience: Option<&'a AudienceTimeline>,
}

/// A passage with its files in the workspace. The caller stores them, and says where they are.
#[derive(Clone, Debug, Default)]
pub struct MadePassage {
    /// Without `video` and `cover`.
    pub passage: Passage,
    /// An MP4, or an M4A of audio alone.
    pub video: Option<MadeFile>,
    /// A JPEG.
    pub cover: Option<MadeFile>,
}

/// What a step found and made.
#[derive(Clone, Debug, Default)]
pub struct MadeScenes {
    /// In the order of time.
    pub passages: Vec<MadePassage>,
    /// The highlights in one video.
    pub reel: Option<MadePassage>,
    /// The signals that were there to find highlights by.
    pub signals: Vec<HighlightSignal>,
    /// Further files of the input, such as its chapters.
    pub files: Vec<MadeFile>,
    /// The name of the JSON report, which the caller writes once it knows where the files are.
    pub report_name: String,
    /// What the step left out or did not find.
    pub warnings: Vec<String>,
}
