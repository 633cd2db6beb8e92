//! What the manual promises about keys, seeds, operators and applications.
//!
//! A credential has *ties* to the state in which it was handed out, and holds while all of them do.
//! What ends for good is a counter, so that a tie to an earlier count never holds again.

use crate::{applications::keys::Key, harness::now_ms};

/// The owner of the names without a prefix.
pub(super) const CLUSTER: Owner = 0;
/// The application that the cluster stores.
pub(super) const SHOP: Owner = 1;
/// The application that has a section in the files.
pub(super) const BLOG: Owner = 2;
/// The harness's own key, which no step changes. It is the first of the files by name.
pub(super) const ROOT_KEY: KeyId = 0;

/// An overlap ends at a whole second of the log's time.
const OVERLAP_BLUR_MS: u64 = 2_000;
/// A participant without media is dropped, and a call stops ringing, some time after this.
const CALL_LASTS_MS: u64 = 20_000;

/// A place in [`Model::customers`].
pub(super) type Owner = usize;
/// A place in [`Model::keys`].
pub(super) type KeyId = usize;

#[derive(Default)]
pub(super) struct Model {
    pub(super) keys: Vec<ApiKey>,
    /// The keys of the files, as sections list them.
    pub(super) filed: Vec<KeyId>,
    /// The keys that the cluster stores, the oldest first.
    pub(super) stored: Vec<KeyId>,
    pub(super) customers: [Customer; 3],
    pub(super) operators: Vec<Operator>,
    /// The kits whose guest account was disabled or logged out everywhere.
    pub(super) revoked_guests: Vec<usize>,
    /// Counts the edge keys that were replaced.
    pub(super) edge_key: usize,
    /// Counts the steps after which a call may be over, though nobody has lost a right.
    pub(super) disturbances: usize,
}

pub(super) struct ApiKey {
    /// With its present secret.
    pub(super) key: Key,
    pub(super) owner: Owner,
    /// Counts its secrets.
    pub(super) secret: usize,
    /// Until when the secret before that is accepted, in milliseconds since 1970.
    pub(super) overlap_until_ms: Option<u64>,
    /// Counts how often its line in the files was changed or deleted, while that line counted.
    pub(super) line: usize,
    /// To a grant that none of the credentials has.
    pub(super) is_limited: bool,
    pub(super) is_revoked: bool,
}

#[derive(Default)]
pub(super) struct Customer {
    pub(super) standing: Standing,
    pub(super) seed: usize,
    pub(super) suspensions: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Standing {
    #[default]
    Active,
    Suspended,
    Deleted,
}

pub(super) struct Operator {
    /// `None`: it is removed.
    pub(super) role: Option<&'static str>,
    /// Counts its demotions and removals.
    pub(super) span: usize,
}

/// One thing that a credential depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tie {
    /// This secret of a key has signed it.
    Secret { key: KeyId, secret: usize },
    /// This key signs, with whichever secret, what it is exchanged for.
    Signer(KeyId),
    /// It outlasts a rotation of this key, but not a change of the key's line in the files.
    Line { key: KeyId, line: usize },
    /// This key has made it, and it ends when the key is revoked or leaves the files.
    Key(KeyId),
    /// This operator has made it.
    Operator { operator: usize, span: usize },
    /// It came from the guest account of the kit with this number.
    Guest(usize),
    /// It is signed with this seed.
    Seed { owner: Owner, seed: usize },
    /// It rests while this application is suspended.
    Active(Owner),
    /// It belongs to an open room, which a suspension closes for good.
    OpenRoom { owner: Owner, suspensions: usize },
    /// It belongs to a call, which soon ends by itself.
    Recent { disturbances: usize, until_ms: u64 },
    /// There has never been an operator.
    NoOperator,
    /// It is this edge key.
    EdgeKey(usize),
}

/// The weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Promise {
    Ended,
    /// It may have ended by itself.
    Nothing,
    Holds,
}

impl Model {
    /// The promise for a credential, and a tie that decides it.
    pub(super) fn promise(&self, ties: &[Tie]) -> (Promise, Option<Tie>) {
        let weakest = ties.iter().min_by_key(|tie| self.promise_of(**tie)).copied();
        (weakest.map_or(Promise::Holds, |tie| self.promise_of(tie)), weakest)
    }

    fn promise_of(&self, tie: Tie) -> Promise {
        let holds = match tie {
            Tie::Secret { key, .. } if !self.can_sign(key) => false,
            Tie::Secret { key, secret } => {
                let own = &self.keys[key];
                match own.overlap_until_ms.filter(|_| secret + 1 == own.secret) {
                    Some(until_ms) if now_ms().abs_diff(until_ms) < OVERLAP_BLUR_MS => {
                        return Promise::Nothing;
                    }
                    Some(until_ms) => now_ms() < until_ms,
                    None => secret == own.secret,
                }
            }
            Tie::Signer(key) => self.can_sign(key),
            Tie::Line { key, line } => !self.keys[key].is_revoked && self.keys[key].line == line,
            Tie::Key(key) => self.has_key(key),
            Tie::Operator { operator, span } => self.operators[operator].span == span,
            Tie::Guest(kit) => !self.revoked_guests.contains(&kit),
            Tie::Seed { owner, seed } => self.customers[owner].seed == seed,
            Tie::Active(owner) => self.is_active(owner),
            Tie::OpenRoom { owner, suspensions } => {
                self.customers[owner].suspensions == suspensions
            }
            Tie::Recent { disturbances, until_ms } => {
                let is_recent = now_ms() < until_ms && self.disturbances == disturbances;
                return if is_recent { Promise::Holds } else { Promise::Nothing };
            }
            Tie::NoOperator => self.operators.is_empty(),
            Tie::EdgeKey(count) => self.edge_key == count,
        };
        if holds { Promise::Holds } else { Promise::Ended }
    }

    pub(super) fn is_active(&self, owner: Owner) -> bool {
        self.customers[owner].standing == Standing::Active
    }

    /// Whether the nodes have a key, whatever it may sign.
    pub(super) fn has_key(&self, key: KeyId) -> bool {
        !self.keys[key].is_revoked && (self.filed.contains(&key) || self.stored.contains(&key))
    }

    pub(super) fn can_sign(&self, key: KeyId) -> bool {
        self.has_key(key) && !self.keys[key].is_limited && self.is_active(self.keys[key].owner)
    }

    /// The key with which Stoa signs for an owner's names: the first of its section, else its
    /// oldest stored one, else the cluster's.
    pub(super) fn signer(&self, owner: Owner) -> KeyId {
        let mut keys = self.filed.iter().chain(&self.stored).copied();
        keys.find(|key| self.keys[*key].owner == owner && self.can_sign(*key)).unwrap_or(ROOT_KEY)
    }

    pub(super) fn secret(&self, key: KeyId) -> Tie {
        Tie::Secret { key, secret: self.keys[key].secret }
    }

    pub(super) fn line(&self, key: KeyId) -> Tie {
        Tie::Line { key, line: self.keys[key].line }
    }

    pub(super) fn operator(&self, operator: usize) -> Tie {
        Tie::Operator { operator, span: self.operators[operator].span }
    }

    pub(super) const fn seed(&self, owner: Owner) -> Tie {
        Tie::Seed { owner, seed: self.customers[owner].seed }
    }

    pub(super) fn recent(&self) -> Tie {
        Tie::Recent { disturbances: self.disturbances, until_ms: now_ms() + CALL_LASTS_MS }
    }

    pub(super) fn call(&self, owner: Owner) -> [Tie; 2] {
        [self.recent(), Tie::OpenRoom { owner, suspensions: self.customers[owner].suspensions }]
    }

    pub(super) fn add_key(&mut self, key: Key, owner: Owner) -> KeyId {
        self.keys.push(ApiKey {
            key,
            owner,
            secret: 0,
            overlap_until_ms: None,
            line: 0,
            is_limited: false,
            is_revoked: false,
        });
        self.keys.len() - 1
    }

    /// A key of the files that a command has changed is the cluster's from then on.
    pub(super) fn store(&mut self, key: KeyId) {
        if !self.stored.contains(&key) {
            self.stored.push(key);
        }
    }
}

/// The name of an application.
pub(super) const fn name_of(owner: Owner) -> &'static str {
    ["the cluster", "shop", "blog"][owner]
}
