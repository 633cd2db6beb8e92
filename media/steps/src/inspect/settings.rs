//! The checks that are on and their limits, from a template's parameters; the presets.

use std::collections::BTreeMap;

use media_model::{
    FieldError,
    inspection::{Check, CheckGroup, Inspect},
    json::is_same_name,
    live::check_seconds,
    task::{Template, TemplateKind},
    unit::Timestamp,
};
use serde_json::{Value, json};

use crate::inspect::catalogue::{Kind, Threshold, UNSUPPORTED};

/// Seconds between the frames that are measured.
const INTERVAL_S: f64 = 0.5;

/// Checked parameters.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    /// Seconds between the frames that are measured.
    pub(crate) interval: f64,
    checks: BTreeMap<Kind, Limits>,
}

#[derive(Clone, Copy, Debug)]
struct Limits {
    is_on: bool,
    duration_min: f64,
    threshold: f64,
}

impl Settings {
    pub(crate) fn new(inspect: &Inspect) -> Result<Self, FieldError> {
        check_seconds("interval", inspect.interval, 0.04, 60.0)?;
        let usual = |kind: &Kind| {
            let rule = kind.rule();
            let is_chosen = inspect.groups.is_empty() || inspect.groups.contains(&rule.group);
            let is_on = is_chosen && !inspect.only_listed && !rule.is_optional;
            let threshold = rule.threshold.map_or(0.0, |threshold| threshold.default);
            (*kind, Limits { is_on, duration_min: rule.duration_min, threshold })
        };
        let interval = inspect.interval.map_or(INTERVAL_S, |interval| interval.0);
        let mut settings = Self { interval, checks: Kind::ALL.iter().map(usual).collect() };
        if inspect.only_listed && !inspect.groups.is_empty() {
            return Err(FieldError::new("groups", "cannot be combined with onlyListed"));
        }
        if inspect.checks.len() > Kind::ALL.len() + UNSUPPORTED.len() {
            return Err(FieldError::new("checks", "has more entries than there are checks"));
        }
        for (index, check) in inspect.checks.iter().enumerate() {
            settings.adjust(check).map_err(|error| error.within(&format!("checks[{index}]")))?;
        }
        if !settings.checks.values().any(|limits| limits.is_on) {
            return Err(FieldError::new("checks", "no check is on"));
        }
        Ok(settings)
    }

    fn adjust(&mut self, check: &Check) -> Result<(), FieldError> {
        let (name, is_on) = (&check.name, check.enabled.unwrap_or(true));
        let Some((kind, limits)) =
            Kind::named(name).and_then(|kind| Some((kind, self.checks.get_mut(&kind)?)))
        else {
            return match UNSUPPORTED.iter().find(|known| is_same_name(known, name.trim())) {
                Some(_) if !is_on => Ok(()),
                Some(name) => Err(FieldError::new("name", format_args!("{name} is not supported"))),
                None => Err(FieldError::new("name", format_args!("there is no check {name:?}"))),
            };
        };
        limits.is_on = is_on;
        check_seconds("durationMin", check.duration_min, 0.0, 86_400.0)?;
        limits.duration_min = check.duration_min.map_or(limits.duration_min, |least| least.0);
        let Some(threshold) = check.threshold.filter(|_| is_on) else { return Ok(()) };
        let Some(Threshold { least, most, .. }) = kind.rule().threshold else {
            return Err(FieldError::new("threshold", format_args!("{} has none", kind.name())));
        };
        if !(least..=most).contains(&threshold) {
            let cause = format!("that of {} is from {least} to {most}", kind.name());
            return Err(FieldError::new("threshold", cause));
        }
        limits.threshold = threshold;
        Ok(())
    }

    pub(crate) fn is_on(&self, kind: Kind) -> bool {
        self.checks.get(&kind).is_some_and(|limits| limits.is_on)
    }

    /// Whether any check of the group is on.
    pub(crate) fn has(&self, group: CheckGroup) -> bool {
        self.checks.iter().any(|(kind, limits)| limits.is_on && kind.rule().group == group)
    }

    /// In seconds.
    pub(crate) fn duration_min(&self, kind: Kind) -> f64 {
        self.checks.get(&kind).map_or(0.0, |limits| limits.duration_min)
    }

    pub(crate) fn threshold(&self, kind: Kind) -> f64 {
        self.checks.get(&kind).map_or(0.0, |limits| limits.threshold)
    }
}

/// Checks names and ranges.
///
/// # Errors
/// The first field that is wrong, or that switches on a check which is not supported.
pub fn check(inspect: &Inspect) -> Result<(), FieldError> {
    Settings::new(inspect).map(drop)
}

/// The built-in `inspect` templates.
#[must_use]
pub fn presets() -> Vec<Template> {
    let preset = |number, name: &str, description: &str, parameters: Value| Template {
        kind: TemplateKind::Inspect,
        number,
        name: name.into(),
        description: description.into(),
        preset: true,
        parameters: parameters.as_object().cloned().unwrap_or_default(),
        created_at: Timestamp(0),
        updated_at: Timestamp(0),
    };
    let format = json!({ "groups": ["format"], "checks": [{ "name": "AudioOutOfPhase" }] });
    vec![
        preset(10, "All", "Picture, audio and format", json!({})),
        preset(20, "Format", "Container, timestamps and decoding", format),
        preset(30, "Score", "The score alone", json!({ "scoreOnly": true })),
        preset(40, "Content", "Picture and audio", json!({ "groups": ["picture", "audio"] })),
    ]
}
