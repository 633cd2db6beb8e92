//! The section `[media.review]`.

use std::{collections::BTreeSet, fmt, ops::RangeInclusive};

use media_model::FieldError;
use platform_outbound::HttpUrl;
use serde::{Deserialize, Serialize};

const RULES_MAX: usize = 1_024;
/// Keeps a report within its size.
const LABEL_BYTES_MAX: usize = 64;
const TIMEOUT_S: RangeInclusive<u64> = 1..=600;
const CONCURRENCY: RangeInclusive<usize> = 1..=32;

/// The section `[media.review]`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The whole URL that snapshots are posted to, such as `http://gpu:8000/classify`. One that
    /// ends with `/moderations` gets requests of the moderations API; any other gets the bytes of
    /// a JPEG. Empty means that there is no classifier.
    pub server_url: HttpUrl,
    /// The bearer token for that server.
    pub server_key: String,
    /// The model that a moderations server is asked for. If it is empty, requests name none.
    pub server_model: String,
    /// How long the server may take for one snapshot, from 1 to 600 seconds.
    pub timeout_s: u64,
    /// How many snapshots of one video are sent at once, from 1 to 32.
    pub concurrency: usize,
    /// What happens to new assets: `ignore` leaves their review to tasks, `review` starts one when
    /// they are ready, and `hold` also keeps them from viewers until they have passed.
    pub new_assets: NewAssets,
    /// What the classifier's labels mean. At least one rule needs a threshold.
    pub rules: Vec<Rule>,
}

/// What happens to new assets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NewAssets {
    /// They are reviewed only by the tasks that callers start.
    #[default]
    Ignore,
    /// They play at once, and are reviewed.
    Review,
    /// They play when they have passed.
    Hold,
}

/// An entry of `[[media.review.rules]]`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Rule {
    /// A label of the classifier, of at most 64 bytes; case does not matter. A rule without a
    /// threshold names a harmless one.
    pub label: String,
    /// The score from which a snapshot is marked, above 0 and at most 1.
    pub mark: Option<f64>,
    /// The score from which a snapshot is blocked, above 0 and at most 1.
    pub block: Option<f64>,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        within("timeout_s", &self.timeout_s, &TIMEOUT_S)?;
        within("concurrency", &self.concurrency, &CONCURRENCY)?;
        if self.server_key.contains(char::is_control) {
            return Err(FieldError::new("server_key", "it has a line break or control character"));
        }
        self.check_rules()?;

        if self.server_url.is_empty() {
            // Assets may be held for people to decide.
            if self.new_assets == NewAssets::Review {
                return Err(FieldError::new("new_assets", "review needs a server_url"));
            }
            return Ok(());
        }

        if self.rules.iter().all(|rule| rule.mark.is_none() && rule.block.is_none()) {
            let cause = "none has mark or block, so everything would pass";
            return Err(FieldError::new("rules", cause));
        }
        Ok(())
    }

    fn check_rules(&self) -> Result<(), FieldError> {
        if self.rules.len() > RULES_MAX {
            return Err(FieldError::new("rules", format_args!("at most {RULES_MAX}")));
        }

        let mut labels = BTreeSet::new();
        for (index, rule) in self.rules.iter().enumerate() {
            let place = format!("rules[{index}]");
            rule.check().map_err(|error| error.within(&place))?;
            if !labels.insert(comparable(&rule.label)) {
                return Err(FieldError::new("label", "an earlier rule has it").within(&place));
            }
        }
        Ok(())
    }
}

impl Rule {
    fn check(&self) -> Result<(), FieldError> {
        let is_plain = !self.label.trim().is_empty() && !self.label.contains(char::is_control);
        if !is_plain || self.label.len() > LABEL_BYTES_MAX {
            let cause = format!("one line of 1 to {LABEL_BYTES_MAX} bytes is expected");
            return Err(FieldError::new("label", cause));
        }

        for (key, threshold) in [("mark", self.mark), ("block", self.block)] {
            if !threshold.is_none_or(|score| score > 0.0 && score <= 1.0) {
                return Err(FieldError::new(key, "a score above 0 and at most 1 is expected"));
            }
        }
        if self.mark.zip(self.block).is_some_and(|(mark, block)| mark > block) {
            return Err(FieldError::new("mark", "it is above block"));
        }
        Ok(())
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server_url: HttpUrl::default(),
            server_key: String::new(),
            server_model: String::new(),
            timeout_s: 30,
            concurrency: 2,
            new_assets: NewAssets::Ignore,
            rules: Vec::new(),
        }
    }
}

/// Omits the key, and the URL, which may hold one.
impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config").field("new_assets", &self.new_assets).finish_non_exhaustive()
    }
}

/// A label in the form in which rules and answers are compared.
pub(crate) fn comparable(label: &str) -> String {
    label.trim().to_lowercase()
}

fn within<T: PartialOrd + fmt::Display>(
    key: &str,
    value: &T,
    range: &RangeInclusive<T>,
) -> Result<(), FieldError> {
    if range.contains(value) {
        return Ok(());
    }
    Err(FieldError::new(key, format_args!("it is from {} to {}", range.start(), range.end())))
}
