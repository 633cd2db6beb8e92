//! The rows of applications, and their copy in memory.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::String,
    sync::Arc,
    vec::Vec,
};

use proto::{
    application::{ApplicationState, Limit, USUAL_FILE_NAMES, claimant},
    id::ApplicationName,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    Table, Transaction,
    api_key_table::Seed,
    dates::{day_of, month_of},
    withdrawal_table,
};

/// The tag of the domain.
pub(crate) const TAG: u8 = 72;
/// The shares of a limit at which an event is sent, in percent.
const ANNOUNCED_SHARES: [u8; 2] = [80, 100];

/// By name.
const APPLICATIONS: Table<Application> = Table::with_tag(TAG, 0);
/// By name: when an application was last forgotten. Its links and other rows outlast it.
const FORGOTTEN: Table<LogTime> = Table::with_tag(TAG, 1);
/// By name. An application without a row has the default.
const ADMINISTRATION: Table<Administration> = Table::with_tag(TAG, 2);

/// What the configuration says of an application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplicationTerms {
    /// The names of all API keys that it has had. They stay confined to it when a configuration
    /// fails to list them.
    pub keys: BTreeSet<String>,
    /// What is absent is not limited.
    pub limits: BTreeMap<Limit, u64>,
    /// Whether people may make accounts with its prefix themselves.
    pub allows_sign_up: bool,
    /// The `SubAppId` that chooses it in Tencent Cloud's API.
    pub sub_app_id: Option<u64>,
    /// Whether it has left the configuration. Its names stay apart from all others.
    pub is_removed: bool,
}

/// What operators have decided about an application through the API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Administration {
    pub state: ApplicationState,
    /// Whether its terms come from the API. Sections of the configuration then change nothing.
    pub is_stored: bool,
    /// The addresses of its webhooks if it is stored, sealed: they may hold credentials.
    pub webhook_urls: Vec<u8>,
    /// The seed of its links, once that has been rotated.
    pub seed: Option<Seed>,
}

/// An application as the cluster knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Application {
    /// Its name.
    pub name: ApplicationName,
    /// Its settings.
    pub terms: ApplicationTerms,
    /// The limits that its meters have reached, each with the month of that reading.
    pub(crate) exhausted: BTreeMap<Limit, u32>,
    /// For a limit and a share of it, the [period](announcement_period) of the last event.
    pub(crate) announced: BTreeMap<(Limit, u8), u32>,
    /// It has a row of its own, because the encoding of this one is released.
    #[serde(skip)]
    pub administration: Administration,
    /// Whether its section and all its keys have left the files. [`withdrawal_table`] has the row.
    #[serde(skip)]
    pub is_withdrawn: bool,
}

impl Application {
    pub(crate) fn new(name: ApplicationName, terms: ApplicationTerms) -> Self {
        Self {
            name,
            terms,
            exhausted: BTreeMap::new(),
            announced: BTreeMap::new(),
            administration: Administration::default(),
            is_withdrawn: false,
        }
    }

    /// Its state, in which a withdrawal counts as a suspension.
    #[must_use]
    pub const fn state(&self) -> ApplicationState {
        if self.is_withdrawn { ApplicationState::Suspended } else { self.administration.state }
    }

    /// Whether it is neither suspended nor deleted.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.state() == ApplicationState::Active
    }

    /// Whether its customer is gone: it was removed, and the asking node has none of its keys. A
    /// leader with an older configuration so ends nothing on the other nodes.
    pub fn has_ended(&self, has_key: impl Fn(&str) -> bool) -> bool {
        self.terms.is_removed && !self.terms.keys.iter().any(|key| has_key(key))
    }

    /// The shares of a limit that `used` reaches, and that have had no event yet.
    pub fn unannounced_shares(
        &self,
        limit: Limit,
        used: u64,
        now: LogTime,
    ) -> impl Iterator<Item = u8> {
        // A limit of 0 switches something off, which is no news.
        let maximum = self.terms.limits.get(&limit).copied().filter(|maximum| *maximum > 0);
        let percent = maximum.map_or(0, |maximum| u128::from(used) * 100 / u128::from(maximum));
        let period = announcement_period(limit, now);
        ANNOUNCED_SHARES.into_iter().filter(move |share| {
            percent >= u128::from(*share) && self.announced.get(&(limit, *share)) != Some(&period)
        })
    }
}

/// The month or the day in which a share is announced once, however often a count crosses it.
pub(crate) fn announcement_period(limit: Limit, now: LogTime) -> u32 {
    if limit.is_monthly() { month_of(now) } else { day_of(now) }
}

/// All applications. A clone shares them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApplicationTable(Arc<BTreeMap<ApplicationName, Arc<Application>>>);

impl ApplicationTable {
    /// Reads it from the rows.
    #[must_use]
    pub fn read(rows: &dyn View) -> Self {
        let complete = |mut application: Application| {
            let name = application.name.clone();
            let administration = ADMINISTRATION.get(rows, name.as_str().as_bytes());
            application.administration = administration.unwrap_or_default();
            application.is_withdrawn = withdrawal_table::has_application(rows, &name);
            (name, Arc::new(application))
        };
        Self(Arc::new(APPLICATIONS.list(rows, &[], usize::MAX).into_iter().map(complete).collect()))
    }

    /// All of them but the deleted ones, by name.
    pub fn all(&self) -> impl Iterator<Item = &Application> {
        self.all_with_deleted().filter(|any| any.administration.state != ApplicationState::Deleted)
    }

    /// All that own a prefix, by name.
    pub fn all_with_deleted(&self) -> impl Iterator<Item = &Application> {
        self.0.values().map(Arc::as_ref)
    }

    /// Whether a name belongs to an application that is suspended or deleted.
    #[must_use]
    pub fn is_shut_out(&self, name: &str) -> bool {
        self.owner(name).is_some_and(|owner| !owner.is_active())
    }

    /// Whether a name belongs to an application that is deleted, or being deleted. What nodes
    /// report of it late is not stored, since the sweep may be over.
    #[must_use]
    pub fn is_deleted(&self, name: &str) -> bool {
        self.owner(name).is_some_and(|owner| owner.administration.state.is_final())
    }

    /// Whether any application is suspended or being deleted. Nothing of a deleted one is left.
    #[must_use]
    pub fn has_shut_out(&self) -> bool {
        self.all().any(|application| !application.is_active())
    }

    /// The application that is called so.
    #[must_use]
    pub fn get(&self, application: &str) -> Option<&Application> {
        self.0.get(application).map(Arc::as_ref)
    }

    /// The application that owns a name.
    #[must_use]
    pub fn owner(&self, name: &str) -> Option<&Application> {
        if self.0.is_empty() { None } else { self.get(claimant(name)?) }
    }

    /// What that application is called.
    #[must_use]
    pub fn owner_name(&self, name: &str) -> Option<&ApplicationName> {
        self.owner(name).map(|owner| &owner.name)
    }

    /// Whether two names belong to one application, or both to none.
    #[must_use]
    pub fn have_same_owner(&self, one: &str, other: &str) -> bool {
        self.owner_name(one) == self.owner_name(other)
    }

    /// The prefix that a new name inherits from this one; empty outside applications.
    #[must_use]
    pub fn prefix_of(&self, name: &str) -> String {
        self.owner_name(name).map(ApplicationName::prefix).unwrap_or_default()
    }

    /// A pattern for the recordings of a room or a stream, changed so that the files have the same
    /// owner as that `source`. An empty one stands for the node's.
    #[must_use]
    pub fn file_names(&self, source: &str, pattern: &str, input_name: &str) -> String {
        if let Some(owner) = self.owner_name(source) {
            let has_prefix = owner.owns(input_name) && input_name.starts_with(&owner.prefix());
            let inherits_prefix = has_prefix && pattern.starts_with("{inputName}");
            return if inherits_prefix { pattern.into() } else { owner.file_names(pattern) };
        }

        match pattern {
            "" if self.may_be_owned(input_name) => USUAL_FILE_NAMES.into(),
            _ if self.may_be_owned(&pattern.replace("{inputName}", input_name)) => {
                format!("_{pattern}")
            }
            _ => pattern.into(),
        }
    }

    /// Whether a pattern could give the name of an application's file.
    fn may_be_owned(&self, pattern: &str) -> bool {
        // The second file of one name gets this suffix.
        let name = format!("{pattern}-2");
        let Some(head) = claimant(&name).filter(|head| !head.contains('_')) else { return false };
        let Some((fixed, _)) = head.split_once('{') else { return self.get(head).is_some() };
        self.all_with_deleted().any(|application| application.name.as_str().starts_with(fixed))
    }
}

/// Whether a row is one of the two that an application has.
pub(crate) fn is_application_row(row: &[u8]) -> bool {
    row.starts_with(&APPLICATIONS.prefix()) || row.starts_with(&ADMINISTRATION.prefix())
}

/// Whether an application of this name was ever forgotten.
#[must_use]
pub fn was_forgotten(rows: &dyn View, name: &ApplicationName) -> bool {
    FORGOTTEN.get(rows, name.as_str().as_bytes()).is_some()
}

/// Writes an application, unless it is unchanged.
pub(crate) fn put(tx: &mut Transaction<'_>, application: Application) {
    let name = application.name.clone();
    let before = tx.state().applications.get(name.as_str());
    if before == Some(&application) {
        return;
    }

    let administration = before.map(|before| before.administration.clone()).unwrap_or_default();
    if administration != application.administration {
        ADMINISTRATION.put_or_remove(tx, name.as_str().as_bytes(), &application.administration);
    }
    APPLICATIONS.put(tx, name.as_str().as_bytes(), &application);
    Arc::make_mut(&mut tx.state_mut().applications.0).insert(name, Arc::new(application));
}

pub(crate) fn remove(tx: &mut Transaction<'_>, name: &ApplicationName) {
    let now = tx.at;
    FORGOTTEN.put(tx, name.as_str().as_bytes(), &now);
    APPLICATIONS.remove(tx, name.as_str().as_bytes());
    Arc::make_mut(&mut tx.state_mut().applications.0).remove(name);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recordings_have_the_owner_of_their_source() {
        let shop = Application::new("shop1".into(), ApplicationTerms::default());
        let rows = BTreeMap::from([(shop.name.clone(), Arc::new(shop))]);
        let table = ApplicationTable(Arc::new(rows));

        for (source, pattern, input, expected) in [
            ("shop1--hall", "talk", "", "shop1--talk"),
            ("shop1--hall", "{inputName}", "shop1--a", "{inputName}"),
            ("shop1--hall", "{inputName}", "blog--a", "shop1--{inputName}"),
            ("hall", "shop1--talk", "", "_shop1--talk"),
            ("hall", "_shop1--talk", "", "_shop1--talk"),
            ("hall", "shop1--", "", "_shop1--"),
            ("hall", "shop{number}--talk", "", "_shop{number}--talk"),
            ("hall", "{inputName}-talk", "shop1-", "_{inputName}-talk"),
            ("hall", "{inputName}--talk", "hall", "{inputName}--talk"),
            ("hall", "", "shop1--a", USUAL_FILE_NAMES),
            ("hall", "", "hall", ""),
        ] {
            assert_eq!(table.file_names(source, pattern, input), expected);
            assert_eq!(ApplicationTable::default().file_names(source, pattern, input), pattern);
        }
    }
}
