//! The API keys and applications that have left the files of all nodes.
//!
//! Deleting a line withdraws a right, as a revocation or a suspension does. But the line may be
//! missing by mistake, for any length of time. So a withdrawal deletes nothing, and is lifted when
//! the line returns. Only a revocation deletes what a key has made.
//!
//! | subject | while it is withdrawn | it is lifted |
//! |---|---|---|
//! | an API key | what came from it is refused or paused, and its egresses stop | when it returns unchanged |
//! | an application | it is suspended | when its section or one of its keys returns |
//!
//! Credentials ask [`Provenance::has_ended`] or [`is_suspended`], running work asks
//! [`WithdrawnKeys::has_paused`], and an application's names ask [`Application::is_active`].

pub mod restore;

use alloc::{collections::BTreeMap, string::String, sync::Arc, vec, vec::Vec};

use proto::{
    id::{ApplicationName, IngressId},
    level::Rule,
    store::View,
};
use serde::{Deserialize, Serialize};
use state_rooms::shared::SharedSet;

use crate::{
    State, Table, Transaction,
    api_key_table::{ApiKeyTable, Fingerprint},
    application_table::{self, Application},
    applications::Applications,
    endings::{self, Endings, Maker, Provenance, Thing},
    ingress::{self, UrlJob},
    jobs::{JobId, JobKind as _, Jobs},
    table::encode,
};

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
    /// The fingerprints that the nodes last reported for a key.
    fingerprints: Vec<Fingerprint>,
    /// Whether a key has left stored things behind.
    has_things: bool,
}

impl Withdrawal {
    /// Whether a key of the same name with this fingerprint lifts it. Whoever has replaced a leaked
    /// secret must not bring back what was made with it.
    fn is_lifted_by(&self, fingerprint: Fingerprint) -> bool {
        !self.has_things || self.fingerprints.contains(&fingerprint)
    }
}

/// The withdrawn API keys and their paused things, in memory. A clone shares them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WithdrawnKeys {
    by_name: Arc<BTreeMap<String, Withdrawal>>,
    /// The encodings of their things that [can pause](Thing::can_pause).
    paused: SharedSet<Vec<u8>>,
}

impl WithdrawnKeys {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let of_key = |row: Withdrawal| match row.subject.clone() {
            Subject::Key(name) => Some((name, row)),
            Subject::Application(_) => None,
        };
        let all = WITHDRAWALS.list(rows, &[], usize::MAX);
        let by_name: BTreeMap<_, _> = all.into_iter().filter_map(of_key).collect();

        let mut paused = SharedSet::default();
        for name in by_name.keys() {
            let things = endings::pausing_things_of(rows, &Maker::Key(name.clone()));
            paused.extend(things.iter().map(encode));
        }
        Self { by_name: Arc::new(by_name), paused }
    }

    /// Whether the key of this name is withdrawn.
    #[must_use]
    pub fn contains(&self, key: &str) -> bool {
        self.by_name.contains_key(key)
    }

    /// The names of all.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.by_name.keys()
    }

    /// The names of those that have left stored things behind.
    pub fn with_things(&self) -> impl Iterator<Item = &String> {
        self.by_name.iter().filter(|(_, row)| row.has_things).map(|(name, _)| name)
    }

    /// Whether both have the same keys. Unlike `==`, it does not compare their things.
    #[must_use]
    pub fn has_same_keys(&self, other: &Self) -> bool {
        self.by_name == other.by_name
    }

    /// Whether a key of the files stays withdrawn, because it has changed since it left them.
    #[must_use]
    pub fn refuses(&self, key: &str, fingerprint: Fingerprint) -> bool {
        self.by_name.get(key).is_some_and(|row| !row.is_lifted_by(fingerprint))
    }

    /// Whether an ingress, a job or a scheduled message came from a withdrawn key. `thing` is not
    /// called while nothing is paused.
    pub fn has_paused(&self, thing: impl FnOnce() -> Thing) -> bool {
        !self.paused.is_empty() && self.paused.contains(&encode(&thing()))
    }

    /// The same for an ingress.
    #[must_use]
    pub fn has_paused_ingress(&self, id: &IngressId) -> bool {
        self.has_paused(|| Thing::Ingress(id.clone()))
    }

    /// The same for a job. The pull of an ingress's URL pauses with that ingress.
    #[must_use]
    pub fn has_paused_job(&self, id: &JobId) -> bool {
        self.has_paused(|| {
            if id.kind == UrlJob::KIND {
                Thing::Ingress(id.name.as_str().into())
            } else {
                id.thing()
            }
        })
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

/// Whether an application had left the files before the level rose, and is not withdrawn yet.
pub(crate) fn is_due(state: &State) -> bool {
    state.applications.all().any(|own| own.is_withdrawn != has_left(state, own))
}

/// Pauses or resumes a thing whose makers have changed, or are withdrawn or back.
pub(crate) fn follow_makers(tx: &mut Transaction<'_>, thing: &Thing, makers: &Provenance) {
    let withdrawn = &tx.state().withdrawn_keys;
    let must_pause = thing.can_pause() && makers.keys().any(|key| withdrawn.contains(key));
    if must_pause == withdrawn.has_paused(|| thing.clone()) {
        return;
    }

    let paused = &mut tx.state_mut().withdrawn_keys.paused;
    if must_pause {
        paused.insert(encode(thing));
    } else {
        paused.remove(&encode(thing));
    }

    if let Thing::Ingress(id) = thing {
        ingress::announce_pause_or_resume(tx, id);
    } else if let Thing::Job { kind, name } = thing {
        tx.emit::<Jobs>(vec![JobId { kind: kind.clone(), name: name.clone() }]);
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

    let withdrawn = Arc::clone(&tx.state().withdrawn_keys.by_name);
    for (name, row) in withdrawn.iter() {
        if after.get(name).is_some() || after.fingerprints(name).any(|own| row.is_lifted_by(own)) {
            set_key(tx, name, None);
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
    let maker = Maker::Key(name.into());
    // An egress shows a call to the outside, and cannot pause. What it has recorded is kept.
    endings::end_egresses_of(tx, &maker);

    let has_things = endings::has_things(tx, &maker);
    let subject = Subject::Key(name.into());
    set_key(tx, name, Some(Withdrawal { subject, fingerprints, has_things }));
    tx.emit::<Endings>(vec![()]);
}

fn set_key(tx: &mut Transaction<'_>, name: &str, row: Option<Withdrawal>) {
    let key = encode(&Subject::Key(name.into()));
    if let Some(row) = row {
        WITHDRAWALS.put(tx, &key, &row);
        Arc::make_mut(&mut tx.state_mut().withdrawn_keys.by_name).insert(name.into(), row);
    } else {
        WITHDRAWALS.remove(tx, &key);
        Arc::make_mut(&mut tx.state_mut().withdrawn_keys.by_name).remove(name);
    }

    for thing in endings::pausing_things_of(tx, &Maker::Key(name.into())) {
        let makers = endings::provenance_of(tx, &thing);
        follow_makers(tx, &thing, &makers);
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
            let row = Withdrawal { subject, fingerprints: Vec::new(), has_things: false };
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
