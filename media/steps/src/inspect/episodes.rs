//! Joins the verdicts on single samples and packets into findings with a start and an end.

use std::{
    collections::{BTreeMap, VecDeque},
    ops::Range,
};

use media_model::{
    inspection::{Finding, Severity},
    unit::Seconds,
};

use crate::inspect::{catalogue::Kind, settings::Settings};

/// Marks that are at most this many seconds apart are one finding.
const MARKS_APART_S_MAX: f64 = 2.0;
/// A fault ends when its samples have been unsure for longer, in seconds.
const UNSURE_S_MAX: f64 = 1.0;
/// The codes that are followed at once. Further ones are not reported while these are shown.
pub(crate) const CODES_MAX: usize = 16;
/// Covers the rounding of times to milliseconds.
const TOLERANCE_S: f64 = 0.01;

/// What one sample says of one fault.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Verdict {
    Holds(Evidence),
    /// Near the threshold, or hidden by another fault: it begins nothing, and ends nothing at once.
    Unsure,
    Clear,
}

/// What is known of a fault beside its time.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Evidence {
    /// From 0 to 100.
    pub(crate) confidence: f64,
    pub(crate) area: Option<[u32; 4]>,
    /// Follows the check's description; may be empty.
    pub(crate) detail: String,
}

impl Evidence {
    pub(crate) fn certain(detail: impl Into<String>) -> Self {
        Self { confidence: 100.0, area: None, detail: detail.into() }
    }
}

impl Verdict {
    /// The verdict on a value that is `excess` beyond its threshold. It is certain from `scale`
    /// beyond, and unsure down to `scale` short of it.
    pub(crate) fn of(excess: f64, scale: f64) -> Self {
        if excess >= 0.0 {
            let confidence = 60.0 + 40.0 * (excess / scale).min(1.0);
            Self::Holds(Evidence { confidence, area: None, detail: String::new() })
        } else if excess >= -scale {
            Self::Unsure
        } else {
            Self::Clear
        }
    }

    pub(crate) const fn holds(&self) -> bool {
        matches!(self, Self::Holds(_))
    }

    /// The same, but unsure where another fault explains the sample.
    pub(crate) fn unless(self, is_explained: bool) -> Self {
        if is_explained { Self::Unsure } else { self }
    }
}

#[derive(Debug)]
struct Episode {
    time: Range<f64>,
    /// With the mean confidence of all samples, and the area that covers all.
    evidence: Evidence,
    samples: f64,
    is_announced: bool,
}

/// What tells faults apart that go on at once: the kind, and the text of a code.
type Key = (Kind, Option<String>);

/// The faults that go on, and the findings that were not taken yet.
#[derive(Debug)]
pub(crate) struct Episodes {
    pub(crate) settings: Settings,
    open: BTreeMap<Key, Episode>,
    findings: VecDeque<Finding>,
}

impl Episodes {
    pub(crate) const fn new(settings: Settings) -> Self {
        Self { settings, open: BTreeMap::new(), findings: VecDeque::new() }
    }

    /// Takes the verdict on the sample that covers `time`.
    pub(crate) fn judge(&mut self, kind: Kind, time: Range<f64>, verdict: Verdict) {
        match verdict {
            Verdict::Holds(evidence) => self.extend((kind, None), time, evidence),
            Verdict::Unsure => self.close_before(kind, time.start + TOLERANCE_S - UNSURE_S_MAX),
            Verdict::Clear => self.close(kind),
        }
    }

    /// Takes one occurrence of a fault that may come in bursts.
    pub(crate) fn mark(&mut self, kind: Kind, time: Range<f64>, detail: impl Into<String>) {
        self.expire(kind, time.start);
        self.extend((kind, None), time, Evidence::certain(detail));
    }

    /// Takes a code that is read in the sample that covers `time`.
    pub(crate) fn sight(&mut self, kind: Kind, text: &str, time: Range<f64>, evidence: Evidence) {
        let key = (kind, Some(text.to_owned()));
        let codes = self.open.keys().filter(|(_, text)| text.is_some()).count();
        if codes < CODES_MAX || self.open.contains_key(&key) {
            self.extend(key, time, evidence);
        }
    }

    /// Ends the codes that were last read before `time`.
    pub(crate) fn close_codes_before(&mut self, time: f64) {
        self.close_if(|(_, text), episode| text.is_some() && episode.time.end + TOLERANCE_S < time);
    }

    /// Ends a burst whose last mark is long before `now`.
    pub(crate) fn expire(&mut self, kind: Kind, now: f64) {
        self.close_before(kind, now - MARKS_APART_S_MAX);
    }

    /// Takes a fact that is complete, with another severity than its check's if there is one.
    pub(crate) fn note(
        &mut self,
        kind: Kind,
        time: Range<f64>,
        severity: Option<Severity>,
        detail: impl Into<String>,
    ) {
        if self.settings.is_on(kind) {
            let evidence = Evidence::certain(detail);
            let found = finding(&(kind, None), time.start, Some(time.end), &evidence);
            let severity = severity.unwrap_or(found.severity);
            self.findings.push_back(Finding { severity, ..found });
        }
    }

    pub(crate) fn is_open(&self, kind: Kind) -> bool {
        self.open.contains_key(&(kind, None))
    }

    pub(crate) fn close(&mut self, kind: Kind) {
        self.close_if(|(open, _), _| *open == kind);
    }

    /// Forgets a fault that goes on.
    pub(crate) fn discard(&mut self, kind: Kind) {
        self.open.remove(&(kind, None));
    }

    pub(crate) fn close_all(&mut self) {
        self.close_if(|_, _| true);
    }

    pub(crate) fn poll(&mut self) -> Option<Finding> {
        self.findings.pop_front()
    }

    fn close_before(&mut self, kind: Kind, time: f64) {
        self.close_if(|(open, _), episode| *open == kind && episode.time.end < time);
    }

    fn close_if(&mut self, has_ended: impl Fn(&Key, &Episode) -> bool) {
        for (key, episode) in self.open.extract_if(.., |key, episode| has_ended(key, episode)) {
            if let Episode { time, evidence, is_announced: true, .. } = episode {
                self.findings.push_back(finding(&key, time.start, Some(time.end), &evidence));
            }
        }
    }

    fn extend(&mut self, key: Key, time: Range<f64>, evidence: Evidence) {
        let kind = key.0;
        if !self.settings.is_on(kind) {
            return;
        }
        let (confidence, area, end) = (evidence.confidence, evidence.area, time.end);
        let begun = Episode { time, evidence, samples: 0.0, is_announced: false };
        let episode = self.open.entry(key.clone()).or_insert(begun);
        episode.time.end = episode.time.end.max(end);
        episode.samples += 1.0;
        episode.evidence.confidence += (confidence - episode.evidence.confidence) / episode.samples;
        episode.evidence.area = episode.evidence.area.zip(area).map(covering);
        let lasts = episode.time.end - episode.time.start + TOLERANCE_S;
        if !episode.is_announced && lasts >= self.settings.duration_min(kind) {
            episode.is_announced = true;
            self.findings.push_back(finding(&key, episode.time.start, None, &episode.evidence));
        }
    }
}

fn covering((one, other): ([u32; 4], [u32; 4])) -> [u32; 4] {
    let ([left, top, right, bottom], [x1, y1, x2, y2]) = (one, other);
    [left.min(x1), top.min(y1), right.max(x2), bottom.max(y2)]
}

fn finding((kind, text): &Key, start: f64, end: Option<f64>, evidence: &Evidence) -> Finding {
    let seconds = |time: f64| Seconds((time * 1_000.0).round().max(0.0).abs() / 1_000.0);
    let rule = kind.rule();
    Finding {
        name: kind.name().into(),
        group: rule.group,
        category: rule.category.map(Into::into),
        severity: rule.severity,
        start: seconds(start),
        end: end.map(seconds),
        confidence: percent(evidence.confidence),
        area: evidence.area,
        text: text.clone(),
        description: match evidence.detail.as_str() {
            "" => kind.description().into(),
            detail => format!("{}: {detail}", kind.description()),
        },
    }
}

#[expect(clippy::cast_possible_truncation, reason = "it is clamped")]
pub(crate) fn percent(value: f64) -> u8 {
    value.round().clamp(0.0, 100.0) as u8
}
