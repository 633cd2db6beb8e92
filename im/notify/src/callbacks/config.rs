//! The section `[callbacks]`, as it is written and as it is used.

use std::{collections::BTreeSet, ops::RangeInclusive, time::Duration};

use aws_lc_rs::digest::{SHA256, digest};
use im_server::review::ReviewKind;
use platform_outbound::HttpUrl;
use serde::{Deserialize, Serialize};
use state_chat::callbacks::{
    Kind as EventKind, SUBSCRIPTIONS_MAX, SUBSCRIPTIONS_OF_APPLICATIONS_MAX, Terms, application_of,
};
use url::Url;

/// The longest name of an address.
const NAME_BYTES_MAX: usize = 64;

/// The section `[callbacks]`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The name of the API key whose secret signs the requests. Empty means the first key by name
    /// that belongs to no application.
    pub api_key: String,
    /// The addresses that are asked before a request, and may refuse or rewrite it.
    before: Vec<BeforeSection>,
    /// The addresses that are told after an event: at most 8, and 56 of applications.
    after: Vec<AfterSection>,
}

/// `[[callbacks.before]]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct BeforeSection {
    /// A name of 1 to 64 letters, digits, `-` or `_` that is unique in this list.
    name: String,
    /// The [application](../operating/applications.md) whose users, rooms and streams it hears of,
    /// and whose first key signs. Empty means the whole cluster.
    application: String,
    /// The HTTP or HTTPS URL, which is required. Redirects are not followed.
    url: HttpUrl,
    /// The kinds of request that it is asked about, out of `message`, `edit`, `live_message`,
    /// `group`, `friend`, `account`, `file`, `caption`, `publish` and `play`. At least one is
    /// required, and each kind has one address at most, beside one for each application.
    kinds: Vec<String>,
    /// How long the node waits for the answer, from 100 to 5000 milliseconds.
    timeout_ms: u32,
    /// What happens if the back end is down, too slow or answers nonsense: `closed` refuses the
    /// request with `CallbackUnavailable` and a time to retry. `open` lets it pass unreviewed, and
    /// so suits only a callback that guards nothing.
    on_failure: String,
}

impl Default for BeforeSection {
    fn default() -> Self {
        Self {
            name: "default".to_owned(),
            application: String::new(),
            url: HttpUrl::default(),
            kinds: Vec::new(),
            timeout_ms: 2_000,
            on_failure: OnFailure::Closed.name().to_owned(),
        }
    }
}

/// `[[callbacks.after]]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct AfterSection {
    /// A name of 1 to 64 letters, digits, `-` or `_` that is unique in this list. The backlog of
    /// undelivered events belongs to the name.
    name: String,
    /// The [application](../operating/applications.md) whose users, rooms and streams it hears of,
    /// and whose first key signs. Empty means the whole cluster.
    application: String,
    /// The HTTP or HTTPS URL, which is required. Redirects are not followed.
    url: HttpUrl,
    /// The names of the events that it gets. Empty means all but the frequent ones, and `["*"]`
    /// means all.
    events: Vec<String>,
    /// The seconds after which an undelivered event is dropped, from 1 to 604800.
    keep_s: u32,
    /// The most undelivered events, from 1 to 1000000. Beyond that the oldest are dropped.
    keep_events: u32,
}

impl Default for AfterSection {
    fn default() -> Self {
        Self {
            name: "default".to_owned(),
            application: String::new(),
            url: HttpUrl::default(),
            events: Vec::new(),
            keep_s: 86_400,
            keep_events: 100_000,
        }
    }
}

/// Why the section is invalid.
#[derive(Debug, thiserror::Error)]
#[error("callbacks.{key} {cause}")]
pub struct ConfigError {
    key: String,
    cause: String,
}

impl ConfigError {
    pub(crate) fn new(key: &str, cause: impl Into<String>) -> Self {
        Self { key: key.to_owned(), cause: cause.into() }
    }

    fn within(self, list: &str, index: usize) -> Self {
        Self { key: format!("{list}[{index}].{}", self.key), ..self }
    }
}

/// What becomes of a request that could not be reviewed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnFailure {
    /// It passes.
    Open,
    /// It is refused.
    Closed,
}

impl OnFailure {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Closed => "closed",
        }
    }
}

/// A checked `[[callbacks.before]]`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct BeforeAddress {
    pub(crate) name: String,
    pub(crate) url: Url,
    pub(crate) kinds: Vec<ReviewKind>,
    pub(crate) timeout: Duration,
    pub(crate) on_failure: OnFailure,
}

/// A checked `[[callbacks.after]]`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct AfterAddress {
    pub(crate) url: Url,
    pub(crate) terms: Terms,
}

/// A checked [`Config`].
pub(crate) struct Addresses {
    pub(crate) before: Vec<BeforeAddress>,
    pub(crate) after: Vec<AfterAddress>,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key and the cause.
    pub fn check(&self) -> Result<(), ConfigError> {
        self.addresses().map(drop)
    }

    /// The applications that its addresses name.
    pub fn applications(&self) -> impl Iterator<Item = &str> {
        let before = self.before.iter().map(|one| one.application.as_str());
        let after = self.after.iter().map(|one| one.application.as_str());
        before.chain(after).filter(|name| !name.is_empty())
    }

    pub(crate) fn addresses(&self) -> Result<Addresses, ConfigError> {
        let before = check_all("before", &self.before, BeforeSection::check)?;
        let after = check_all("after", &self.after, AfterSection::check)?;
        unique("before", "name", before.iter().map(|one| one.name.as_str()))?;
        for owner in before.iter().map(|one| application_of(&one.name)) {
            let own = before.iter().filter(|one| application_of(&one.name) == owner);
            unique("before", "kind", own.flat_map(|one| &one.kinds).map(|kind| kind.name()))?;
        }
        unique("after", "name", after.iter().map(|one| one.terms.name.as_str()))?;

        let of_applications = self.after.iter().filter(|one| !one.application.is_empty()).count();
        if of_applications > SUBSCRIPTIONS_OF_APPLICATIONS_MAX {
            let limit = SUBSCRIPTIONS_OF_APPLICATIONS_MAX;
            return Err(ConfigError::new(
                "after",
                format!("has more than {limit} addresses of applications"),
            ));
        }
        if after.len() - of_applications > SUBSCRIPTIONS_MAX {
            return Err(ConfigError::new(
                "after",
                format!("has more than {SUBSCRIPTIONS_MAX} addresses"),
            ));
        }
        Ok(Addresses { before, after })
    }
}

impl BeforeSection {
    fn check(&self) -> Result<BeforeAddress, ConfigError> {
        let kind = |name: &String| named("kinds", name, &ReviewKind::ALL, ReviewKind::name);
        let kinds: Vec<_> = self.kinds.iter().map(kind).collect::<Result<_, _>>()?;
        if kinds.is_empty() {
            let known = ReviewKind::ALL.map(ReviewKind::name).join(", ");
            return Err(ConfigError::new("kinds", format!("is empty; known are {known}")));
        }
        let policies = [OnFailure::Open, OnFailure::Closed];
        let on_failure = match self.on_failure.as_str() {
            "" => OnFailure::Closed,
            name => named("on_failure", name, &policies, OnFailure::name)?,
        };
        Ok(BeforeAddress {
            name: qualified(&self.application, checked_name(&self.name)?),
            url: required(&self.url)?,
            kinds,
            timeout: Duration::from_millis(
                within("timeout_ms", self.timeout_ms, 100..=5_000)?.into(),
            ),
            on_failure,
        })
    }
}

impl AfterSection {
    fn check(&self) -> Result<AfterAddress, ConfigError> {
        let url = required(&self.url)?;
        let hash = digest(&SHA256, url.as_str().as_bytes());
        let terms = Terms {
            name: qualified(&self.application, checked_name(&self.name)?),
            url_digest: u64::from_be_bytes(
                hash.as_ref().first_chunk().copied().unwrap_or_default(),
            ),
            kinds: self.kinds()?,
            keep_for: Duration::from_secs(within("keep_s", self.keep_s, 1..=604_800)?.into()),
            events_max: within("keep_events", self.keep_events, 1..=1_000_000)?,
        };
        Ok(AfterAddress { url, terms })
    }

    fn kinds(&self) -> Result<BTreeSet<EventKind>, ConfigError> {
        if self.events.is_empty() {
            return Ok(EventKind::ALL.iter().copied().filter(|kind| kind.is_default()).collect());
        }
        if self.events.iter().any(|name| name.trim() == "*") {
            return Ok(EventKind::ALL.iter().copied().collect());
        }
        self.events
            .iter()
            .map(|name| named("events", name, EventKind::ALL, EventKind::name))
            .collect()
    }
}

fn required(url: &HttpUrl) -> Result<Url, ConfigError> {
    url.get().cloned().ok_or_else(|| ConfigError::new("url", "is missing"))
}

fn check_all<S, T>(
    list: &str,
    sections: &[S],
    check: fn(&S) -> Result<T, ConfigError>,
) -> Result<Vec<T>, ConfigError> {
    let one = |(index, section)| check(section).map_err(|error| error.within(list, index));
    sections.iter().enumerate().map(one).collect()
}

fn unique<'a>(
    list: &str,
    what: &str,
    mut names: impl Iterator<Item = &'a str>,
) -> Result<(), ConfigError> {
    let mut seen = BTreeSet::new();
    match names.find(|name| !seen.insert(*name)) {
        Some(name) => Err(ConfigError::new(list, format!("has the {what} {name:?} twice"))),
        None => Ok(()),
    }
}

/// The name of an address, as [`application_of`] reads it.
fn qualified(application: &str, name: String) -> String {
    if application.is_empty() { name } else { format!("{application}:{name}") }
}

fn checked_name(name: &str) -> Result<String, ConfigError> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed) {
        return Ok(name.to_owned());
    }
    Err(ConfigError::new("name", format!("must be 1 to {NAME_BYTES_MAX} letters, digits, - or _")))
}

fn named<T: Copy>(
    key: &str,
    given: &str,
    known: &[T],
    name: fn(T) -> &'static str,
) -> Result<T, ConfigError> {
    let found = known.iter().copied().find(|one| name(*one).eq_ignore_ascii_case(given.trim()));
    found.ok_or_else(|| {
        let known: Vec<_> = known.iter().copied().map(name).collect();
        ConfigError::new(key, format!("names {given:?}; known are {}", known.join(", ")))
    })
}

fn within(key: &str, value: u32, range: RangeInclusive<u32>) -> Result<u32, ConfigError> {
    if range.contains(&value) {
        return Ok(value);
    }
    Err(ConfigError::new(
        key,
        format!("is {value}, allowed are {} to {}", range.start(), range.end()),
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{Config, EventKind, OnFailure, ReviewKind};

    const URL: &str = "https://user:secret@example.com/hook";

    fn read(section: Value) -> Config {
        serde_json::from_value(section).unwrap()
    }

    #[test]
    fn names_may_have_capitals_and_frequent_events_are_off_by_default() {
        let before = json!({ "url": URL, "kinds": [" Message"], "on_failure": "CLOSED" });
        let config = read(json!({ "before": [before], "after": [{ "url": URL }] }));
        let addresses = config.addresses().unwrap();
        assert_eq!(addresses.before[0].kinds, [ReviewKind::Message]);
        assert_eq!(addresses.before[0].on_failure, OnFailure::Closed);
        let kinds = &addresses.after[0].terms.kinds;
        assert!(
            kinds.contains(&EventKind::MessageSent) && !kinds.contains(&EventKind::MessagesRead)
        );
        assert!(!format!("{config:?}").contains("secret"));
    }

    #[test]
    fn every_kind_fails_closed_by_default() {
        for kind in ReviewKind::ALL {
            let config = read(json!({ "before": [{ "url": URL, "kinds": [kind.name()] }] }));
            assert_eq!(config.addresses().unwrap().before[0].on_failure, OnFailure::Closed);
        }
    }

    #[test]
    fn an_error_names_key_and_cause_but_no_url() {
        let edit = |name: &str| json!({ "name": name, "url": URL, "kinds": ["edit"] });
        for (section, expected) in [
            (json!({ "before": [{ "url": URL }] }), "before[0].kinds is empty; known are message,"),
            (json!({ "before": [{ "url": URL, "kinds": ["mesage"] }] }), "kinds names \"mesage\""),
            (
                json!({ "before": [{ "url": URL, "kinds": ["edit"], "timeout_ms": 2 }] }),
                "timeout_ms is 2",
            ),
            (json!({ "before": [edit("a"), edit("b")] }), "before has the kind \"edit\" twice"),
            (json!({ "after": [{ "name": "secret" }] }), "after[0].url is missing"),
            (
                json!({ "after": [{ "url": URL }, { "url": URL }] }),
                "has the name \"default\" twice",
            ),
            (json!({ "after": [{ "url": URL, "name": "a b" }] }), "name must be"),
            (json!({ "after": [{ "url": URL, "keep_s": 86_400_000 }] }), "keep_s is 86400000"),
        ] {
            let error = read(section).check().unwrap_err().to_string();
            assert!(error.contains(expected) && !error.contains("secret"), "{error}");
        }
    }
}
