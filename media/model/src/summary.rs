//! What a video is about, and its chapters.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::unit::Seconds;

/// What a language model made of a video's transcript. Its texts are plain, and not to be trusted.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Summary {
    /// Of its texts, as a BCP 47 tag; `und`: unknown.
    pub language: String,
    /// Up to 100 characters.
    pub title: String,
    /// Up to 2000 characters.
    pub summary: String,
    /// Up to 10, of up to 40 characters.
    pub keywords: Vec<String>,
    /// In order, from the video's start to its end.
    pub chapters: Vec<Chapter>,
    /// Whether chapters or their summaries were left out to fit into a task. The step's report
    /// file has all.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub abridged: bool,
}

/// A part of a video with one topic.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Chapter {
    /// Where it begins.
    pub start: Seconds,
    /// Where the next one begins, or the video ends.
    pub end: Seconds,
    /// Up to 100 characters.
    pub title: String,
    /// Up to 500 characters.
    pub summary: String,
}

impl Summary {
    /// The same within `bytes_max` of JSON: without the summaries of its chapters if need be, and
    /// then without its last chapters.
    #[must_use]
    pub fn abridged(mut self, bytes_max: usize) -> Self {
        fn bytes(value: &impl Serialize) -> usize {
            serde_json::to_vec(value).map_or(0, |json| json.len())
        }
        if bytes(&self) <= bytes_max {
            return self;
        }
        self.abridged = true;
        let mut chapters = std::mem::take(&mut self.chapters);
        let mut sum = bytes(&self);
        chapters.retain_mut(|chapter| {
            chapter.summary.clear();
            sum += bytes(chapter) + 1;
            sum <= bytes_max
        });
        Self { chapters, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::{Chapter, Summary};

    #[test]
    fn a_long_summary_loses_the_texts_of_its_chapters_and_then_chapters() {
        let chapter = Chapter { summary: "a".repeat(500), ..Chapter::default() };
        let whole = Summary { chapters: vec![chapter; 100], ..Summary::default() };
        assert_eq!(whole.clone().abridged(60_000), whole);
        let shorter = whole.clone().abridged(10_000);
        assert_eq!((shorter.abridged, shorter.chapters.len()), (true, 100));
        let shortest = whole.abridged(1_000);
        assert!(serde_json::to_vec(&shortest).unwrap().len() <= 1_000);
        assert!(!shortest.chapters.is_empty());
    }
}
