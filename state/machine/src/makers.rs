//! Which user has made an egress or an ingress with a participant's token. What back ends make has
//! no maker.

use alloc::{string::String, vec::Vec};

use proto::{id::Identity, store::View, time::LogTime};
use serde::{Deserialize, Serialize};

use crate::{Table, Transaction, key};

/// The tag of the domain of participants' egresses.
pub const EGRESSES_TAG: u8 = 41;
/// The tag of the domain of participants' ingresses.
pub const INGRESSES_TAG: u8 = 42;

/// The makers of the egresses that are kept.
pub const EGRESS_MAKERS: Makers = Makers::with_tag(EGRESSES_TAG);
/// The makers of ingresses.
pub const INGRESS_MAKERS: Makers = Makers::with_tag(INGRESSES_TAG);

/// One person in all meetings. Each API key has identities of its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// The API key that signed their token.
    pub api_key: String,
    /// The identity in it.
    pub identity: Identity,
}

/// Through whom the maker of an ingress came, if Stoa has signed their token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MakerLineage {
    /// As in [`Derivation`](crate::standings::Derivation).
    pub seen: LogTime,
    /// The same.
    pub overruled: Option<LogTime>,
    /// The same.
    pub sources: Vec<Identity>,
}

impl User {
    fn key(&self) -> Vec<u8> {
        key(&[&self.api_key, self.identity.as_str()])
    }
}

/// The makers of one kind of things, which are named by ids.
pub struct Makers {
    /// By id.
    users: Table<User>,
    /// By user and id.
    ids: Table<String>,
    /// By id.
    lineages: Table<MakerLineage>,
}

impl Makers {
    const fn with_tag(tag: u8) -> Self {
        Self {
            users: Table::with_tag(tag, 0),
            ids: Table::with_tag(tag, 1),
            lineages: Table::with_tag(tag, 2),
        }
    }

    /// The user who made it; `None`: a back end did.
    pub fn maker_of(&self, rows: &dyn View, id: &str) -> Option<User> {
        self.users.get(rows, id.as_bytes())
    }

    /// The ids of what a user has made, as many as a user's share allows.
    pub fn made_by(&self, rows: &dyn View, user: &User) -> Vec<String> {
        self.ids.list(rows, &user.key(), usize::MAX)
    }

    /// Notes who made it.
    pub fn record(&self, tx: &mut Transaction<'_>, id: &str, user: &User) {
        self.users.put(tx, id.as_bytes(), user);
        self.ids.put(tx, &[user.key().as_slice(), id.as_bytes()].concat(), &id.into());
    }

    pub(crate) fn lineage_of(&self, rows: &dyn View, id: &str) -> Option<MakerLineage> {
        self.lineages.get(rows, id.as_bytes())
    }

    /// Notes through whom its maker came.
    pub fn record_lineage(&self, tx: &mut Transaction<'_>, id: &str, lineage: &MakerLineage) {
        self.lineages.put(tx, id.as_bytes(), lineage);
    }

    /// Forgets its maker.
    pub fn forget(&self, tx: &mut Transaction<'_>, id: &str) {
        let Some(user) = self.maker_of(tx, id) else { return };
        self.users.remove(tx, id.as_bytes());
        self.lineages.remove(tx, id.as_bytes());
        self.ids.remove(tx, &[user.key().as_slice(), id.as_bytes()].concat());
    }
}
