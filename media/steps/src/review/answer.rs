//! The labels in a classifier's answer. Pure.

use std::collections::BTreeMap;

use media_model::review::ScoredLabel;
use serde::Deserialize;

/// The labels of one answer. ImageNet-21k has 21 843.
pub const LABELS_MAX: usize = 32_768;

/// Why an answer has no labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AnswerError {
    /// It is not of a known form.
    #[error("answers neither a list of labels with scores nor one result of a moderation")]
    Form,
    /// It is empty, or none of its categories applies to images.
    #[error("answers no labels for an image")]
    Empty,
    /// It has more than [`LABELS_MAX`].
    #[error("answers more than {LABELS_MAX} labels")]
    TooMany,
    /// Thresholds mean nothing for logits or percentages.
    #[error("answers a score that is not from 0 to 1")]
    Score,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Answer {
    Labels(Vec<ScoredLabel>),
    /// Servers that take batches answer one list for each image.
    Batch([Vec<ScoredLabel>; 1]),
    Moderation {
        results: [Moderation; 1],
    },
}

#[derive(Deserialize)]
struct Moderation {
    flagged: Option<bool>,
    category_scores: BTreeMap<String, Option<f64>>,
    category_applied_input_types: Option<BTreeMap<String, Vec<String>>>,
}

/// Reads the answer about one image. The labels come with the highest score first.
///
/// # Errors
/// Every [`AnswerError`].
pub fn read_answer(body: &[u8]) -> Result<Vec<ScoredLabel>, AnswerError> {
    let mut labels = match serde_json::from_slice(body).map_err(|_| AnswerError::Form)? {
        Answer::Labels(labels) | Answer::Batch([labels]) => labels,
        Answer::Moderation { results: [moderation] } => moderation.labels(),
    };

    if labels.is_empty() {
        return Err(AnswerError::Empty);
    }
    if labels.len() > LABELS_MAX {
        return Err(AnswerError::TooMany);
    }
    if !labels.iter().all(|label| (0.0..=1.0).contains(&label.score)) {
        return Err(AnswerError::Score);
    }

    labels.sort_by(|one, other| other.score.total_cmp(&one.score));
    Ok(labels)
}

impl Moderation {
    fn labels(self) -> Vec<ScoredLabel> {
        // A category for texts alone scores 0 for every image, which would look like a pass.
        let applies_to_images = |category: &String| {
            let types = self.category_applied_input_types.as_ref();
            let types = types.and_then(|types| types.get(category));
            types.is_none_or(|types| types.iter().any(|kind| kind == "image"))
        };
        let scores = self.category_scores.into_iter();
        let scores = scores.filter(|(category, _)| applies_to_images(category));
        let mut labels: Vec<_> = scores
            .filter_map(|(label, score)| Some(ScoredLabel { label, score: score? }))
            .collect();

        if let Some(flagged) = self.flagged.filter(|_| !labels.is_empty()) {
            labels.push(ScoredLabel { label: "flagged".into(), score: u8::from(flagged).into() });
        }
        labels
    }
}
