//! Join tokens, the ids given to nodes that are on their way into the cluster, which learners
//! may get a vote, and the members' public keys.

#[cfg(test)]
mod tests;

use alloc::{collections::BTreeMap, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    level::{Level, Rule},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Transaction,
    endings::{self, Thing},
    restore::report,
    withdrawal_table,
};

/// Most tokens. Spent ones stay until their room is needed, so that a refusal can say why.
pub const TOKENS_MAX: usize = 256;
/// Most unfinished joins.
pub const ADMISSIONS_MAX: usize = 64;
/// Most public keys of a node. It has several only while its admission is retried.
const KEYS_MAX: usize = 4;

/// By id.
const TOKENS: Table<Token> = Table::of::<Joins>(0);
/// By address: a later node at an address supersedes an earlier one.
const ADMISSIONS: Table<Admission> = Table::of::<Joins>(1);
/// One row: the id that was given last.
const LAST_ID: Table<NodeId> = Table::of::<Joins>(2);
/// By id: the learners that get a vote when one is free.
const STANDBYS: Table<NodeId> = Table::of::<Joins>(3);
/// By id: the nodes that have joined without the CA's key, and never vote.
const NON_VOTERS: Table<NodeId> = Table::of::<Joins>(4);
/// By id: the public keys with which a node may link, the newest last.
const KEYS: Table<(NodeId, Vec<PublicKey>)> = Table::of::<Joins>(5);

/// A node's public key, as a DER `SubjectPublicKeyInfo` (RFC 5280, 4.1).
pub type PublicKey = Vec<u8>;

/// What identifies a token without revealing it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenDigest {
    /// Its public id.
    pub id: [u8; 4],
    /// SHA-256 of its secret, or the public key of a token that signs.
    pub hash: [u8; 32],
}

/// A join token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Token {
    pub digest: TokenDigest,
    /// Its expiry; `None` is never.
    pub expires_at: Option<LogTime>,
    /// How many more nodes it admits; `None` is any number.
    pub uses_left: Option<u32>,
}

impl Token {
    /// Whether it admits a further node.
    #[must_use]
    pub fn is_usable(&self, now: LogTime) -> bool {
        !self.is_expired(now) && self.uses_left != Some(0)
    }

    fn is_expired(&self, now: LogTime) -> bool {
        self.expires_at.is_some_and(|at| at <= now)
    }
}

/// A new node's claim to an id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// Its token; `None` if it has proved the shared secret.
    pub token: Option<TokenDigest>,
    /// SHA-256 of a random value on its disk, by which a retry is recognised.
    pub attempt: [u8; 32],
    /// Its mesh address.
    pub address: String,
    /// Its URL for clients.
    pub http: String,
}

/// A node that has an id and no vote yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Admission {
    pub node: NodeId,
    /// What it was given for.
    pub claim: Claim,
}

/// A command about tokens or joins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JoinCommand {
    /// Stores a token.
    Create(Token),
    /// Deletes the token with an id.
    Revoke([u8; 4]),
    /// Uses a token and assigns an id. The same claim again gets the same id.
    Admit {
        claim: Claim,
        /// The highest id that a member ever had.
        above: NodeId,
    },
    /// Forgets an admission, because the node has its role or was removed.
    Finish(NodeId),
    /// [`Self::Admit`] for a node that never votes.
    AdmitLearner {
        claim: Claim,
        /// The highest id that a member ever had.
        above: NodeId,
    },
    /// Makes a learner a standby, which gets a vote when one is free.
    StandBy(NodeId),
    /// Forgets a standby.
    StandDown(NodeId),
    /// [`Self::Admit`] or [`Self::AdmitLearner`], which also pins the node's key.
    AdmitWithKey {
        claim: Claim,
        /// The highest id that a member ever had.
        above: NodeId,
        never_votes: bool,
        key: PublicKey,
    },
    /// Makes this the only key of a node. Each node submits it for itself.
    PinKey { node: NodeId, key: PublicKey },
}

/// Why a command changed nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Reject {
    /// No token has this id and secret.
    #[error("the token is unknown or was revoked")]
    Unknown,
    /// Its time is over.
    #[error("the token has expired")]
    Expired,
    /// It has no use left.
    #[error("the token was already used")]
    Used,
    /// [`TOKENS_MAX`] is reached.
    #[error("the cluster has {TOKENS_MAX} valid join tokens already")]
    TooManyTokens,
    /// [`ADMISSIONS_MAX`] is reached.
    #[error("{ADMISSIONS_MAX} nodes have not finished joining: start or remove them")]
    TooManyAdmissions,
    /// The highest id was given out.
    #[error("no node id is left")]
    NoIdLeft,
}

impl From<Reject> for NodeError {
    fn from(reject: Reject) -> Self {
        let code = match reject {
            Reject::Unknown | Reject::Expired | Reject::Used => ErrorCode::NotFound,
            Reject::TooManyTokens | Reject::TooManyAdmissions | Reject::NoIdLeft => {
                ErrorCode::TooMany
            }
        };
        Self::new(code, reject)
    }
}

/// The join domain.
pub struct Joins;

impl Domain for Joins {
    const TAG: u8 = 9;
    const TRACE_NAME: &'static str = "state::joins::Joins";
    type Command = JoinCommand;
    /// The id of an admitted node.
    type Output = Option<NodeId>;
    type Reject = Reject;
    /// The pinned keys have changed.
    type Event = ();

    fn level(command: &JoinCommand) -> Level {
        match command {
            JoinCommand::AdmitWithKey { .. } | JoinCommand::PinKey { .. } => {
                Rule::PinnedKeys.level()
            }
            _ => Level::FLOOR,
        }
    }

    fn apply(tx: &mut Transaction<'_>, command: JoinCommand) -> Result<Option<NodeId>, Reject> {
        match command {
            JoinCommand::Create(token) => create(tx, &token)?,
            JoinCommand::Revoke(id) => {
                TOKENS.get(tx, &id).ok_or(Reject::Unknown)?;
                remove(tx, id);
            }
            JoinCommand::Admit { claim, above } => return admit(tx, claim, above).map(Some),
            JoinCommand::AdmitLearner { claim, above } => {
                let node = admit(tx, claim, above)?;
                NON_VOTERS.put(tx, &node.0.to_be_bytes(), &node);
                return Ok(Some(node));
            }
            JoinCommand::AdmitWithKey { claim, above, never_votes, key } => {
                let node = admit(tx, claim, above)?;
                if never_votes {
                    NON_VOTERS.put(tx, &node.0.to_be_bytes(), &node);
                }
                add_key(tx, node, key);
                return Ok(Some(node));
            }
            JoinCommand::PinKey { node, key } => set_keys(tx, node, vec![key]),
            JoinCommand::StandBy(node) => STANDBYS.put(tx, &node.0.to_be_bytes(), &node),
            JoinCommand::StandDown(node) => STANDBYS.remove(tx, &node.0.to_be_bytes()),
            JoinCommand::Finish(node) => {
                if let Some(done) = admissions(tx).iter().find(|admission| admission.node == node) {
                    ADMISSIONS.remove(tx, done.claim.address.as_bytes());
                }
            }
        }
        Ok(None)
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        key.starts_with(&TOKENS.prefix())
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let mut ended = tokens(tx);
        ended.retain(|token| TOKENS.get(later, &token.digest.id).as_ref() != Some(token));
        ended.iter().for_each(|token| remove(tx, token.digest.id));
        report("join tokens that were used or revoked are removed", ended.len())
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::JoinToken(id) = thing {
            remove(tx, *id);
        }
    }
}

impl Growth for JoinCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Every token, by id.
#[must_use]
pub fn tokens(rows: &dyn View) -> Vec<Token> {
    TOKENS.list(rows, &[], TOKENS_MAX)
}

/// The unfinished joins.
#[must_use]
pub fn admissions(rows: &dyn View) -> Vec<Admission> {
    ADMISSIONS.list(rows, &[], ADMISSIONS_MAX)
}

/// The learners that get a vote when one is free.
#[must_use]
pub fn standbys(rows: &dyn View) -> Vec<NodeId> {
    STANDBYS.list(rows, &[], u16::MAX.into())
}

/// Whether a node has joined as one that never votes.
#[must_use]
pub fn never_votes(rows: &dyn View, node: NodeId) -> bool {
    NON_VOTERS.get(rows, &node.0.to_be_bytes()).is_some()
}

/// The public keys with which each node may link. A node that has pinned none is missing.
#[must_use]
pub fn pinned_keys(rows: &dyn View) -> BTreeMap<NodeId, Vec<PublicKey>> {
    KEYS.list(rows, &[], u16::MAX.into()).into_iter().collect()
}

/// Checks a claim's token, and returns the id that the same claim got before.
///
/// # Errors
/// The token does not admit this node.
pub fn check(rows: &dyn View, now: LogTime, claim: &Claim) -> Result<Option<NodeId>, Reject> {
    let earlier = ADMISSIONS.get(rows, claim.address.as_bytes());
    let earlier = earlier.filter(|earlier| earlier.claim == *claim).map(|earlier| earlier.node);
    let Some(digest) = claim.token else { return Ok(earlier) };
    match TOKENS.get(rows, &digest.id).filter(|token| token.digest == digest) {
        None => Err(Reject::Unknown),
        Some(_) if withdrawal_table::is_suspended(rows, &Thing::JoinToken(digest.id)) => {
            Err(Reject::Unknown)
        }
        Some(token) if token.uses_left == Some(0) && earlier.is_none() => Err(Reject::Used),
        Some(token) if token.is_expired(now) => Err(Reject::Expired),
        Some(_) => Ok(earlier),
    }
}

fn create(tx: &mut Transaction<'_>, token: &Token) -> Result<(), Reject> {
    let all = tokens(tx);
    if all.iter().any(|known| known.digest == token.digest) {
        return Ok(());
    }
    if all.len() >= TOKENS_MAX {
        let spent = all.iter().filter(|known| !known.is_usable(tx.at));
        let oldest = spent.min_by_key(|known| known.expires_at).ok_or(Reject::TooManyTokens)?;
        remove(tx, oldest.digest.id);
    }
    TOKENS.put(tx, &token.digest.id, token);
    endings::note(tx, &Thing::JoinToken(token.digest.id));
    Ok(())
}

/// Keeps the keys of earlier tries, because any of their answers may be the one that has arrived.
fn add_key(tx: &mut Transaction<'_>, node: NodeId, key: PublicKey) {
    let mut keys = KEYS.get(tx, &node.0.to_be_bytes()).map_or_else(Vec::new, |(_, keys)| keys);
    if keys.len() >= KEYS_MAX {
        keys.remove(0);
    }
    keys.push(key);
    set_keys(tx, node, keys);
}

fn set_keys(tx: &mut Transaction<'_>, node: NodeId, keys: Vec<PublicKey>) {
    KEYS.put(tx, &node.0.to_be_bytes(), &(node, keys));
    tx.emit::<Joins>(vec![()]);
}

fn remove(tx: &mut Transaction<'_>, id: [u8; 4]) {
    TOKENS.remove(tx, &id);
    endings::forget(tx, &Thing::JoinToken(id));
}

fn admit(tx: &mut Transaction<'_>, claim: Claim, above: NodeId) -> Result<NodeId, Reject> {
    if let Some(node) = check(tx, tx.at, &claim)? {
        return Ok(node);
    }
    let others = admissions(tx).into_iter().filter(|other| other.claim.address != claim.address);
    if others.count() >= ADMISSIONS_MAX {
        return Err(Reject::TooManyAdmissions);
    }
    let last = LAST_ID.get(tx, &[]).map_or(above, |last| last.max(above));
    let node = NodeId(last.0.checked_add(1).ok_or(Reject::NoIdLeft)?);
    if let Some(token) = claim.token.and_then(|digest| TOKENS.get(tx, &digest.id)) {
        let uses_left = token.uses_left.map(|uses| uses.saturating_sub(1));
        TOKENS.put(tx, &token.digest.id, &Token { uses_left, ..token });
    }
    LAST_ID.put(tx, &[], &node);
    let admission = Admission { node, claim };
    ADMISSIONS.put(tx, admission.claim.address.as_bytes(), &admission);
    Ok(node)
}
