//! Answers of the classifier that reviews snapshots.

use media_steps::review::{LABELS_MAX, read_answer};

/// The body of an answer.
///
/// # Panics
/// What is read has no labels or too many, a score out of range, or the wrong order.
pub fn answer(data: &[u8]) {
    let Ok(labels) = read_answer(data) else { return };
    assert!((1..=LABELS_MAX).contains(&labels.len()));
    assert!(labels.iter().all(|label| (0.0..=1.0).contains(&label.score)));
    assert!(labels.is_sorted_by(|one, next| one.score >= next.score));
}
