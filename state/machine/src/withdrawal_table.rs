//! The rows of [withdrawn](crate::withdrawals) API keys and applications, and their copy in memory.

use alloc::{collections::BTreeMap, string::String, sync::Arc, vec, vec::Vec};

use proto::{
    id::{ApplicationName, IngressId},
    store::View,
};
use serde::{Deserialize, Serialize};
use state_rooms::shared::SharedSet;

use crate::{
    Table, Transaction,
    api_key_table::Fingerprint,
    endings::{self, Endings, Maker, Provenance, Thing},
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

    tx.domains.iter().for_each(|domain| (domain.follow_pause)(tx, thing));
}

/// Withdraws a key, whose fingerprints the nodes last reported so.
pub(crate) fn withdraw_key(tx: &mut Transaction<'_>, name: &str, fingerprints: Vec<Fingerprint>) {
    let maker = Maker::Key(name.into());
    // An egress shows a call to the outside, and cannot pause. What it has recorded is kept.
    endings::end_egresses_of(tx, &maker);

    let has_things = endings::has_things(tx, &maker);
    let subject = Subject::Key(name.into());
    set_key(tx, name, Some(Withdrawal { subject, fingerprints, has_things }));
    tx.emit::<Endings>(vec![()]);
}

/// Lifts the withdrawal of a key.
pub(crate) fn lift_key(tx: &mut Transaction<'_>, name: &str) {
    set_key(tx, name, None);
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

/// Stores whether an application is withdrawn.
pub(crate) fn set_application(
    tx: &mut Transaction<'_>,
    name: &ApplicationName,
    is_withdrawn: bool,
) {
    let subject = Subject::Application(name.clone());
    let key = encode(&subject);
    if is_withdrawn {
        let row = Withdrawal { subject, fingerprints: Vec::new(), has_things: false };
        WITHDRAWALS.put(tx, &key, &row);
    } else {
        WITHDRAWALS.remove(tx, &key);
    }
}
