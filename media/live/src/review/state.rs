//! What a task remembers of the classifier's answers, and how a stream's list shows that. Pure.

use media_model::{
    Fault,
    review::{ScoredLabel, Verdict},
};
use platform_http::protojson::pb;

use crate::LiveReviewState;

impl LiveReviewState {
    /// Takes a verdict, and returns whether it is news: the first, another than the last, or one
    /// after a failure.
    pub(crate) fn add_verdict(&mut self, verdict: Verdict, offence: Option<&ScoredLabel>) -> bool {
        let is_news = self.fault.take().is_some() || self.latest != Some(verdict);
        self.latest = Some(verdict);
        self.snapshots += 1;

        if self.verdict < Some(verdict) {
            self.verdict = Some(verdict);
            self.offence = offence.cloned();
        }
        is_news
    }

    /// Takes a failure, and returns whether it is the first in a row.
    pub(crate) fn add_fault(&mut self, fault: Fault) -> bool {
        self.failures += 1;
        self.fault.replace(Fault { log: Vec::new(), ..fault }).is_none()
    }

    /// `obstacle`: why the task does not review at the moment, if it cannot know that itself.
    pub(super) fn to_wire(&self, task: &str, obstacle: Option<&str>) -> pb::StreamReview {
        let fault = obstacle.or_else(|| self.fault.as_ref().map(|fault| fault.message.as_str()));
        let state = match (self.verdict, fault) {
            (Some(Verdict::Block), _) => "block",
            (Some(Verdict::Mark), _) => "mark",
            (Some(Verdict::Pass) | None, Some(_)) => "failing",
            (Some(Verdict::Pass), None) => "pass",
            (None, None) => "pending",
        };
        pb::StreamReview {
            state: state.into(),
            label: self.offence.as_ref().map(|it| it.label.clone()).unwrap_or_default(),
            fault: fault.unwrap_or_default().into(),
            task: task.into(),
        }
    }
}

/// Of a stream's reviews, the list shows the one that most needs attention.
pub(super) fn severity(review: &pb::StreamReview) -> Option<usize> {
    ["pass", "pending", "failing", "mark", "block"].iter().position(|state| *state == review.state)
}

#[cfg(test)]
mod tests {
    use media_model::FaultKind;

    use super::*;

    fn down() -> Fault {
        Fault::new(FaultKind::Unreachable, "down")
    }

    #[test]
    fn a_stream_never_shows_as_passed_while_nothing_reviews_it() {
        let mut state = LiveReviewState::default();
        assert_eq!(state.to_wire("", None).state, "pending");
        assert!(state.add_verdict(Verdict::Pass, None));
        assert!(!state.add_verdict(Verdict::Pass, None));
        assert_eq!(state.to_wire("", None).state, "pass");
        assert_eq!(state.to_wire("", Some("no node")).state, "failing");

        assert!(state.add_fault(down()));
        assert!(!state.add_fault(down()));
        assert_eq!(state.to_wire("", None).state, "failing");
        assert!(state.add_verdict(Verdict::Pass, None), "the classifier is back");
        assert_eq!((state.snapshots, state.failures), (3, 2));
    }

    #[test]
    fn a_mark_outlasts_harmless_snapshots_and_failures() {
        let mut state = LiveReviewState::default();
        let offence = ScoredLabel { label: "weapon".into(), score: 0.7 };
        assert!(state.add_verdict(Verdict::Mark, Some(&offence)));
        assert!(state.add_verdict(Verdict::Pass, None));
        state.add_fault(down());

        let pb::StreamReview { state, label, fault, .. } = state.to_wire("", None);
        assert_eq!([state, label, fault], ["mark", "weapon", "down"]);
    }
}
