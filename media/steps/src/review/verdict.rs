//! From labels to a verdict, and from the verdicts of snapshots to a report. Pure.

use std::{cmp::Ordering, collections::BTreeMap};

use media_model::{
    review::{Finding, ReviewReport, ScoredLabel, Verdict},
    unit::Seconds,
};

use crate::review::config::{Rule, comparable};

/// The findings of one report, and so the snapshots that are kept.
pub(crate) const FINDINGS_MAX: usize = 12;

/// What the classifier and the rules make of one image.
#[derive(Clone, Debug, PartialEq)]
pub struct Classification {
    /// The most severe that a rule gives.
    pub verdict: Verdict,
    /// The label that gave the verdict, as its rule names it; `None` if the image passes.
    pub offence: Option<ScoredLabel>,
    /// The answer's labels that have a rule, with the highest score first.
    pub labels: Vec<ScoredLabel>,
}

/// Applies rules to the labels of an answer. `None`: no rule names any of them.
pub(crate) fn judge(rules: &[Rule], labels: &[ScoredLabel]) -> Option<Classification> {
    let rules: BTreeMap<_, _> = rules.iter().map(|rule| (comparable(&rule.label), rule)).collect();
    let mut judged = Vec::new();
    for ScoredLabel { label, score } in labels {
        if let Some(rule) = rules.get(&comparable(label)) {
            let named = ScoredLabel { label: rule.label.clone(), score: rounded(*score) };
            judged.push((verdict_of(rule, *score), named));
        }
    }

    let (verdict, worst) = judged
        .iter()
        .max_by(|one, other| by_severity((one.0, one.1.score), (other.0, other.1.score)))?
        .clone();
    let offence = (verdict != Verdict::Pass).then_some(worst);
    let labels = judged.into_iter().map(|(_, label)| label).collect();
    Some(Classification { verdict, offence, labels })
}

fn verdict_of(rule: &Rule, score: f64) -> Verdict {
    let reaches = |threshold: Option<f64>| threshold.is_some_and(|least| score >= least);
    if reaches(rule.block) {
        Verdict::Block
    } else if reaches(rule.mark) {
        Verdict::Mark
    } else {
        Verdict::Pass
    }
}

fn rounded(score: f64) -> f64 {
    (score * 1e4).round() / 1e4
}

fn by_severity(one: (Verdict, f64), other: (Verdict, f64)) -> Ordering {
    one.0.cmp(&other.0).then(one.1.total_cmp(&other.1))
}

/// A snapshot that the classifier has seen.
#[derive(Debug)]
pub(crate) struct Snapshot {
    pub(crate) at: Seconds,
    /// Its name, if it is kept as evidence.
    pub(crate) name: String,
    pub(crate) verdict: Verdict,
    pub(crate) offence: Option<ScoredLabel>,
}

/// The report on a video's snapshots, which are in the order of their times.
pub(crate) fn report(snapshots: &[Snapshot]) -> ReviewReport {
    let label = |snapshot: &Snapshot| snapshot.offence.as_ref().map(|it| it.label.clone());
    let runs = snapshots.chunk_by(|one, next| label(one) == label(next));
    let mut findings: Vec<Finding> = runs.filter_map(finding).collect();

    findings
        .sort_by(|one, other| by_severity((other.verdict, other.score), (one.verdict, one.score)));
    findings.truncate(FINDINGS_MAX);
    findings.sort_by(|one, other| one.at.0.total_cmp(&other.at.0));

    let offending = snapshots.iter().filter(|snapshot| snapshot.offence.is_some()).count();
    ReviewReport {
        verdict: snapshots.iter().map(|snapshot| snapshot.verdict).max().unwrap_or_default(),
        snapshots: u32::try_from(snapshots.len()).unwrap_or(u32::MAX),
        offending: u32::try_from(offending).unwrap_or(u32::MAX),
        findings,
    }
}

/// `None`: the snapshots pass.
fn finding(run: &[Snapshot]) -> Option<Finding> {
    let severity = |snapshot: &Snapshot| {
        (snapshot.verdict, snapshot.offence.as_ref().map_or(0.0, |offence| offence.score))
    };
    let worst = run.iter().max_by(|one, other| by_severity(severity(one), severity(other)))?;
    let ScoredLabel { label, score } = worst.offence.clone()?;
    Some(Finding {
        at: run.first()?.at,
        end: run.last()?.at,
        verdict: worst.verdict,
        label,
        score,
        evidence: worst.name.clone(),
    })
}
