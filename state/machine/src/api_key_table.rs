//! The rows of the cluster's API keys and of its vault, and their copy in memory.
//!
//! Every secret here is sealed under the *master key*, which is in no row. The state machine never
//! opens one; `applications::vault` does that on each node.

use alloc::{collections::BTreeMap, string::String, sync::Arc, vec::Vec};

use proto::{
    id::{ApplicationName, NodeId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{Table, Transaction};

/// The tag of the domain.
pub(crate) const TAG: u8 = 75;

/// By name.
const KEYS: Table<StoredKey> = Table::with_tag(TAG, 0);
/// One row.
const VAULT: Table<Vault> = Table::with_tag(TAG, 1);
/// By node.
const NODE_KEYS: Table<(NodeId, NodeKeys)> = Table::with_tag(TAG, 2);
/// By name, for the keys of files too: the name, and the time if the key was ever used. A key that
/// has left all files keeps its row, so that it can still be revoked.
pub(crate) const LAST_USES: Table<(String, Option<LogTime>)> = Table::with_tag(TAG, 3);
/// By position, the oldest first.
const SETTINGS: Table<SealedSetting> = Table::with_tag(TAG, 7);

/// Random bytes from which, with the master key, signing keys are derived. Alone they are no
/// secret.
pub type Seed = [u8; 32];
/// A MAC by which two secrets are compared without showing them.
pub type Fingerprint = [u8; 16];

/// An API key that the cluster stores. It takes the place of a file's key of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredKey {
    pub name: String,
    /// `None`: it belongs to the cluster, and reaches all applications.
    pub application: Option<ApplicationName>,
    /// The names of the grants that it may sign. `None`: all.
    pub grants: Option<Vec<String>>,
    /// `None`: it is revoked. Its name then stays taken.
    pub secrets: Option<KeySecrets>,
    /// The sealed first secret of a revoked key of the cluster. Operators' requests are signed
    /// with such a key, so their pulls and targets may be sealed under it.
    pub retired_secret: Option<Vec<u8>>,
    pub created_at: LogTime,
    /// The operator, or the identity of the token, that made it.
    pub created_by: String,
    /// When it was last rotated, or revoked.
    pub changed_at: Option<LogTime>,
}

/// The sealed secrets of a stored key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySecrets {
    /// The secret that it began with. What must outlast a rotation is tied to this one.
    pub first: Vec<u8>,
    pub current: Vec<u8>,
    /// Those before its rotations, the latest first, each with the time until which it is
    /// accepted.
    pub previous: Vec<(Vec<u8>, LogTime)>,
}

/// What belongs to the master key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vault {
    /// By this, a node knows that it has the right master key.
    pub master: Fingerprint,
    /// The seed of the cluster's own tokens and links.
    pub seed: Seed,
    /// Whether that seed has been rotated, which ends what was derived from the keys of files.
    pub is_rotated: bool,
    /// What the keys of files gave when the vault was made, sealed.
    pub inherited: Vec<u8>,
}

/// The keys in the files of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeKeys {
    /// By name. The fingerprint covers the secret and the grants.
    pub keys: BTreeMap<String, Fingerprint>,
    /// The master key, sealed under each of those that operate the cluster.
    pub wraps: Vec<Vec<u8>>,
    /// Whether the node lacks the master key.
    pub is_locked: bool,
}

/// A setting of a node's configuration that the cluster keeps, such as a secret that seals rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedSetting {
    /// The same for the same setting, whichever node has sealed it.
    pub fingerprint: Fingerprint,
    pub sealed: Vec<u8>,
}

/// The stored keys, the vault, and what the nodes have in their files. A clone shares them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApiKeyTable(Arc<Contents>);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Contents {
    keys: BTreeMap<String, Arc<StoredKey>>,
    vault: Option<Vault>,
    nodes: BTreeMap<NodeId, NodeKeys>,
    settings: Vec<SealedSetting>,
}

impl ApiKeyTable {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let keys = KEYS.list(rows, &[], usize::MAX).into_iter();
        Self(Arc::new(Contents {
            keys: keys.map(|key| (key.name.clone(), Arc::new(key))).collect(),
            vault: VAULT.get(rows, &[]),
            nodes: NODE_KEYS.list(rows, &[], usize::MAX).into_iter().collect(),
            settings: SETTINGS.list(rows, &[], usize::MAX),
        }))
    }

    /// All stored keys by name, the revoked ones too.
    pub fn all(&self) -> impl Iterator<Item = &StoredKey> {
        self.0.keys.values().map(Arc::as_ref)
    }

    /// The stored key of this name.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&StoredKey> {
        self.0.keys.get(name).map(Arc::as_ref)
    }

    /// Whether the key of this name is revoked, be it a stored one or a file's.
    #[must_use]
    pub fn is_revoked(&self, name: &str) -> bool {
        self.get(name).is_some_and(|key| key.secrets.is_none())
    }

    /// Whether any node has reported a key of this name in its files.
    #[must_use]
    pub fn is_in_files(&self, name: &str) -> bool {
        self.fingerprints(name).next().is_some()
    }

    /// The fingerprint of a file's key at each node that has it.
    pub(crate) fn fingerprints(&self, name: &str) -> impl Iterator<Item = Fingerprint> {
        self.0.nodes.values().filter_map(move |node| node.keys.get(name).copied())
    }

    /// The vault, which the first node to start makes.
    #[must_use]
    pub fn vault(&self) -> Option<&Vault> {
        self.0.vault.as_ref()
    }

    /// The kept settings, the oldest first.
    #[must_use]
    pub fn settings(&self) -> &[SealedSetting] {
        &self.0.settings
    }

    /// What each node has last reported.
    #[must_use]
    pub fn nodes(&self) -> &BTreeMap<NodeId, NodeKeys> {
        &self.0.nodes
    }
}

/// Whether a row is that of a stored key or of the vault.
pub(crate) fn is_key_or_vault(row: &[u8]) -> bool {
    row.starts_with(&KEYS.prefix()) || row.starts_with(&VAULT.prefix())
}

/// The name of every key that the cluster has known, with the time of its last use.
#[must_use]
pub fn last_uses(rows: &dyn View) -> Vec<(String, Option<LogTime>)> {
    LAST_USES.list(rows, &[], usize::MAX)
}

pub(crate) fn put_key(tx: &mut Transaction<'_>, key: StoredKey) {
    KEYS.put(tx, key.name.as_bytes(), &key);
    contents(tx).keys.insert(key.name.clone(), Arc::new(key));
}

pub(crate) fn put_vault(tx: &mut Transaction<'_>, vault: Vault) {
    VAULT.put(tx, &[], &vault);
    contents(tx).vault = Some(vault);
}

pub(crate) fn put_node(tx: &mut Transaction<'_>, node: NodeId, keys: NodeKeys) {
    NODE_KEYS.put(tx, &node.0.to_be_bytes(), &(node, keys.clone()));
    contents(tx).nodes.insert(node, keys);
}

pub(crate) fn push_setting(tx: &mut Transaction<'_>, setting: SealedSetting) {
    let position = tx.state().api_keys.settings().len() as u64;
    SETTINGS.put(tx, &position.to_be_bytes(), &setting);
    contents(tx).settings.push(setting);
}

pub(crate) fn remove_node(tx: &mut Transaction<'_>, node: NodeId) {
    NODE_KEYS.remove(tx, &node.0.to_be_bytes());
    contents(tx).nodes.remove(&node);
}

fn contents<'a>(tx: &'a mut Transaction<'_>) -> &'a mut Contents {
    Arc::make_mut(&mut tx.state_mut().api_keys.0)
}
