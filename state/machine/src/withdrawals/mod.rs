//! The API keys and applications that have left the files of all nodes.
//!
//! Deleting a line withdraws a right, as a revocation or a suspension does. But the line may be
//! missing by mistake, so a withdrawal is lifted when the line returns, and deletes nothing at
//! first:
//!
//! | moment | an API key | an application |
//! |---|---|---|
//! | it has left | all that came from it is refused, and its egresses stop | is suspended |
//! | after [`GRACE`] | all that it has made is deleted | stays so |
//! | it returns | what is left works again, unless the key has changed | is active again |
//!
//! Nothing reads this table by itself. Credentials ask [`Provenance::has_ended`] or
//! [`is_suspended`], and an application's names ask [`Application::is_active`].
//!
//! [`Provenance::has_ended`]: crate::endings::Provenance::has_ended

pub mod restore;

use alloc::{collections::BTreeMap, string::String, sync::Arc, vec, vec::Vec};
use core::time::Duration;

use proto::{id::ApplicationName, level::Rule, store::View, time::LogTime};
use serde::{Deserialize, Serialize};

use crate::{
    State, Table, Transaction,
    api_key_table::{ApiKeyTable, Fingerprint},
    application_table::{self, Application},
    applications::Applications,
    endings::{self, Endings, Maker, Thing},
    table::encode,
};

/// How long the things of a withdrawn API key are kept, so that a mistake can be undone.
pub const GRACE: Duration = Duration::from_mins(10);

/// By subject.
const WITHDRAWALS: Table<Withdrawal> = Table::of::<Endings>(3);

/// Whose right is withdrawn. The encoding is stored.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Subject {
    Key(String),
    Application(ApplicationName),
}

/// The stored row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Withdrawal {
    subject: Subject,
    /// When a key's things are deleted. `None`: that has begun, or the subject is no key.
    deletes_at: Option<LogTime>,
    /// The fingerprints that the nodes last reported for a key.
    fingerprints: Vec<Fingerprint>,
}

/// The withdrawn API keys by name, in memory. A clone shares them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WithdrawnKeys(Arc<BTreeMap<String, Withdrawal>>);

impl WithdrawnKeys {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let of_key = |row: Withdrawal| match row.subject.clone() {
            Subject::Key(name) => Some((name, row)),
            Subject::Application(_) => None,
        };
        let all = WITHDRAWALS.list(rows, &[], usize::MAX);
        Self(Arc::new(all.into_iter().filter_map(of_key).collect()))
    }

    /// Whether the key of this name is withdrawn.
    #[must_use]
    pub fn contains(&self, key: &str) -> bool {
        self.0.contains_key(key)
    }

    /// The names of all.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }

    /// The names of the keys whose things are not deleted yet, each with the time of that.
    pub fn in_grace(&self) -> impl Iterator<Item = (&str, LogTime)> {
        self.0.iter().filter_map(|(name, row)| Some((name.as_str(), row.deletes_at?)))
    }

    /// Whether a key is withdrawn, and its things are not deleted yet.
    pub(crate) fn is_in_grace(&self, key: &str) -> bool {
        self.0.get(key).is_some_and(|row| row.deletes_at.is_some())
    }
}

/// Whether a thing must not be used, because an API key behind it is withdrawn.
#[must_use]
pub fn is_suspended(rows: &dyn View, thing: &Thing) -> bool {
    let is_withdrawn = |key: &str| has_row(rows, &Subject::Key(key.into()));
    endings::provenance_of(rows, thing).keys().any(is_withdrawn)
}

/// Whether the rows say that an application is withdrawn.
pub(crate) fn has_application(rows: &dyn View, name: &ApplicationName) -> bool {
    has_row(rows, &Subject::Application(name.clone()))
}

fn has_row(rows: &dyn View, subject: &Subject) -> bool {
    WITHDRAWALS.get(rows, &encode(subject)).is_some()
}

/// Whether [`settle`] has something to do.
pub(crate) fn is_due(state: &State, now: LogTime) -> bool {
    state.withdrawn_keys.in_grace().any(|(_, deletes_at)| deletes_at <= now)
        || state.applications.all().any(|own| own.is_withdrawn != has_left(state, own))
}

/// Deletes the things of the keys whose grace is over.
pub(crate) fn settle(tx: &mut Transaction<'_>) {
    let withdrawn = tx.state().withdrawn_keys.clone();
    for (name, row) in withdrawn.0.iter() {
        if row.deletes_at.is_some_and(|deletes_at| deletes_at <= tx.at) {
            set_key(tx, name, Some(Withdrawal { deletes_at: None, ..row.clone() }));
            endings::end(tx, &Maker::Key(name.clone()));
        }
    }
}

/// Follows a command that may have changed which keys the cluster has. `before` has the keys as
/// they were.
pub(crate) fn follow_keys(tx: &mut Transaction<'_>, before: &ApiKeyTable) {
    if !tx.level.has(Rule::RemovalWithdraws) {
        return;
    }
    let after = tx.state().api_keys.clone();
    let is_known = |name: &str| after.get(name).is_some() || after.is_in_files(name);

    let withdrawn = tx.state().withdrawn_keys.clone();
    for (name, row) in withdrawn.0.iter().filter(|(name, _)| is_known(name)) {
        set_key(tx, name, None);
        // Whoever has replaced a leaked secret must not bring back what was made with it.
        let is_unchanged = after.fingerprints(name).any(|own| row.fingerprints.contains(&own));
        if !is_unchanged {
            endings::end(tx, &Maker::Key(name.clone()));
        }
    }

    for name in before.nodes().values().flat_map(|node| node.keys.keys()) {
        if !is_known(name) && !tx.state().withdrawn_keys.contains(name) {
            withdraw_key(tx, name, before.fingerprints(name).collect());
        }
    }
    follow_applications(tx);
}

fn withdraw_key(tx: &mut Transaction<'_>, name: &str, fingerprints: Vec<Fingerprint>) {
    let subject = Subject::Key(name.into());
    let deletes_at = Some(tx.at + GRACE);
    set_key(tx, name, Some(Withdrawal { subject, deletes_at, fingerprints }));
    tx.emit::<Endings>(vec![()]);

    // An egress shows a call to the outside, and cannot pause.
    let egresses = tx.state().egresses.egresses().filter(|egress| egress.runs());
    let running: Vec<Thing> = egresses.map(|egress| Thing::Egress(egress.id.clone())).collect();
    for thing in running {
        if is_suspended(tx, &thing) {
            endings::end_thing(tx, &thing);
        }
    }
}

fn set_key(tx: &mut Transaction<'_>, name: &str, row: Option<Withdrawal>) {
    let key = encode(&Subject::Key(name.into()));
    if let Some(row) = row {
        WITHDRAWALS.put(tx, &key, &row);
        Arc::make_mut(&mut tx.state_mut().withdrawn_keys.0).insert(name.into(), row);
    } else {
        WITHDRAWALS.remove(tx, &key);
        Arc::make_mut(&mut tx.state_mut().withdrawn_keys.0).remove(name);
    }
}

/// Follows a command that may have changed which applications have left the files.
pub(crate) fn follow_applications(tx: &mut Transaction<'_>) {
    if !tx.level.has(Rule::RemovalWithdraws) {
        return;
    }
    let applications = tx.state().applications.clone();
    for application in applications.all() {
        let is_withdrawn = has_left(tx.state(), application);
        if is_withdrawn == application.is_withdrawn {
            continue;
        }

        let subject = Subject::Application(application.name.clone());
        let key = encode(&subject);
        if is_withdrawn {
            let row = Withdrawal { subject, deletes_at: None, fingerprints: Vec::new() };
            WITHDRAWALS.put(tx, &key, &row);
        } else {
            WITHDRAWALS.remove(tx, &key);
        }
        application_table::put(tx, Application { is_withdrawn, ..application.clone() });
        tx.emit::<Applications>(vec![()]);
        tx.wake_leader();
    }
}

/// Whether the leader lacks an application's section, and no node accepts any of its keys. A
/// deleted application is shut out by its state.
fn has_left(state: &State, application: &Application) -> bool {
    let keys = &state.api_keys;
    let is_accepted = |name: &str| {
        keys.get(name).map_or_else(|| keys.is_in_files(name), |stored| stored.secrets.is_some())
    };
    !application.administration.state.is_final()
        && !keys.nodes().is_empty()
        && application.has_ended(is_accepted)
}
