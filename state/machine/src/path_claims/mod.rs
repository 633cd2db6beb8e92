//! Path claims: which egress or export may write a path in a bucket or folder.
//!
//! A bucket replaces an object without a word. Asking it first is not enough: two nodes may ask at
//! once, a recording is written hours after its name is reported, and the node's keys may only be
//! allowed to write. So a writer claims the path in the log, which orders all claims. This is
//! `open` with `O_EXCL`, for files that the cluster cannot see.
//!
//! ```text
//!            claim by A                 claim by B, with `may_replace`
//!   free ----------------> held by A ----------------------------------> held by B
//!     ^                      |    claim by A: granted, and the claim is new again
//!     +----------------------+    claim by B: refused, and B tries another name
//!      expired or evicted
//! ```
//!
//! **Invariant:** a path has at most one holder, and passes from one to another only if the new
//! writer's caller asked to replace the file. A claim outlasts its writer, as the file does.
//!
//! For example, the exports of `mon/talk.mp4` and `tue/talk.mp4` both want `out/talk.mp4`. Monday's
//! claim is first in the log, and is granted. Tuesday's is refused, so it claims a name with a
//! suffix. If Monday's node dies, the next node claims as the same writer, and is granted the path.
//!
//! A file without a claim, such as another program's, is spared only if the writer can see it and
//! looks before it writes. The path of a deleted file is still held. A claim expires after
//! [`KEPT_FOR`], or is evicted once its account has made [`CLAIMS_OF_ACCOUNT_MAX`] later ones: a
//! full table must not stop a recording.
//!
//! Exports claim by a command. Egresses use `holder` and `assign` within the command that starts
//! them.
//!
//! The top folders in which egresses have claimed paths are remembered for good. They tell a backup
//! which folders of a shared bucket are this cluster's.

#[cfg(test)]
mod tests;

use alloc::{string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{error::NodeError, store::View, time::LogTime};
use serde::{Deserialize, Serialize};

use crate::{Domain, Growth, Table, Tick, Transaction, key};

/// How long a claim lasts. It covers an event that comes once a year.
pub const KEPT_FOR: Duration = Duration::from_hours(400 * 24);
/// Most claims of one account. No account evicts those of another.
pub const CLAIMS_OF_ACCOUNT_MAX: u64 = 100_000;
/// Most claims that one command expires.
const EXPIRIES_MAX: usize = 256;

/// By path.
const CLAIMS: Table<PathClaim> = Table::of::<PathClaims>(0);
/// The order of eviction: by account and serial number.
const BY_ACCOUNT: Table<(u64, PathHash)> = Table::of::<PathClaims>(1);
/// The order of expiry: by time and path.
const BY_EXPIRY: Table<(LogTime, PathHash)> = Table::of::<PathClaims>(2);
/// The top folders that egresses write to, by [`folder_key`].
const EGRESS_FOLDERS: Table<bool> = Table::of::<PathClaims>(3);
/// So much of a folder's hash is its key, which limits the rows without ever forgetting a folder.
/// A collision only puts another folder into the backups.
const FOLDER_KEY_BYTES: usize = 3;

/// The domain of path claims.
pub struct PathClaims;

/// Stands for a path in the log and in rows, because paths have the names of people in them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PathHash([u8; 16]);

/// An egress or an export that writes files.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PathWriter {
    /// Tells writers apart. It is the same in every attempt, on whichever node.
    pub id: String,
    /// The API key against whose limit the writer's claims count.
    pub account: String,
}

/// A change of the claims.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PathCommand {
    /// Claims all the paths, or none if one is refused.
    Claim {
        writer: PathWriter,
        paths: Vec<PathHash>,
        /// The paths at which the writer has seen a file. They are taken even without a holder.
        occupied: Vec<PathHash>,
        /// The writer's caller asked for exactly these paths, whoever holds them.
        may_replace: bool,
    },
    /// Frees the paths whose claims have expired.
    Expire,
}

/// The event that an account's limit has ended a claim early.
#[derive(Clone, Copy, Debug)]
pub struct ClaimEviction;

#[derive(Serialize, Deserialize)]
struct PathClaim {
    holder: PathWriter,
    may_replace: bool,
    /// Whether an egress has looked for an older file. What it finds from then on is its own.
    is_checked: bool,
    /// Counts the claims of the holder's account.
    serial: u64,
    expires_at: LogTime,
}

impl Domain for PathClaims {
    const TAG: u8 = 74;
    const TRACE_NAME: &'static str = "state::path_claims::PathClaims";
    type Command = PathCommand;
    /// `false`: the claim is refused.
    type Output = bool;
    type Reject = NodeError;
    type Event = ClaimEviction;

    fn apply(tx: &mut Transaction<'_>, command: PathCommand) -> Result<bool, NodeError> {
        match command {
            PathCommand::Claim { writer, paths, occupied, may_replace } => {
                let is_taken = |path: &PathHash| match holder(tx, *path) {
                    Some(id) => id != writer.id,
                    None => occupied.contains(path),
                };
                if paths.iter().any(is_taken) && !may_replace {
                    return Ok(false);
                }
                for path in paths {
                    assign(tx, path, &writer, may_replace);
                }
            }
            PathCommand::Expire => {
                for (_, path) in BY_EXPIRY.due(tx, tx.at, EXPIRIES_MAX) {
                    free(tx, path);
                }
            }
        }
        Ok(true)
    }

    fn due(tick: &Tick<'_>) -> Vec<PathCommand> {
        if BY_EXPIRY.has_due(tick.rows, tick.now) { vec![PathCommand::Expire] } else { Vec::new() }
    }
}

impl Growth for PathCommand {
    fn adds_data(&self) -> bool {
        match self {
            // A claim is a step of a task that was accepted before.
            Self::Claim { .. } | Self::Expire => false,
        }
    }
}

impl PathHash {
    /// The 128-bit FNV-1a hash of a path in the bucket or folder that is named `location`. It need
    /// not resist forgery: a collision only makes a free path look taken.
    #[must_use]
    pub fn new(location: &str, path: &str) -> Self {
        const OFFSET_BASIS: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
        const PRIME: u128 = (1 << 88) + 0x13b;

        let mix = |hash: u128, byte: u8| (hash ^ u128::from(byte)).wrapping_mul(PRIME);
        Self(key(&[location, path]).into_iter().fold(OFFSET_BASIS, mix).to_be_bytes())
    }
}

/// The id of the writer that holds a path; `None`: the path is free.
pub(crate) fn holder(rows: &dyn View, path: PathHash) -> Option<String> {
    CLAIMS.get(rows, &path.0).map(|claim| claim.holder.id)
}

/// Whether the caller of a path's holder has asked to replace whatever file is there.
pub fn is_replaceable(rows: &dyn View, path: PathHash) -> bool {
    CLAIMS.get(rows, &path.0).is_some_and(|claim| claim.may_replace)
}

/// Whether a writer holds a path, and has not yet looked for an older file there.
pub fn awaits_check(rows: &dyn View, path: PathHash, writer: &str) -> bool {
    CLAIMS.get(rows, &path.0).is_some_and(|claim| claim.holder.id == writer && !claim.is_checked)
}

/// Notes that a path's holder has looked for an older file. `false`: it has done so before, or this
/// writer does not hold the path.
pub(crate) fn mark_checked(tx: &mut Transaction<'_>, path: PathHash, writer: &str) -> bool {
    let unchecked = |claim: &PathClaim| claim.holder.id == writer && !claim.is_checked;
    let Some(claim) = CLAIMS.get(tx, &path.0).filter(unchecked) else { return false };
    CLAIMS.put(tx, &path.0, &PathClaim { is_checked: true, ..claim });
    true
}

/// Makes a writer the holder of a path. The caller has checked who holds it.
pub(crate) fn assign(
    tx: &mut Transaction<'_>,
    path: PathHash,
    writer: &PathWriter,
    may_replace: bool,
) {
    free(tx, path);

    // An account's serial numbers lie in a window as wide as its limit. Each claim moves the window
    // by one, so at most one claim falls out.
    let account = writer.account.as_str();
    let serial = BY_ACCOUNT.last(tx, &key(&[account]), None).map_or(0, |(last, _)| last + 1);
    if let Some(oldest) = serial.checked_sub(CLAIMS_OF_ACCOUNT_MAX)
        && let Some((_, evicted)) = BY_ACCOUNT.get(tx, &account_key(account, oldest))
    {
        free(tx, evicted);
        tx.emit::<PathClaims>(vec![ClaimEviction]);
    }

    let expires_at = tx.at + KEPT_FOR;
    let claim =
        PathClaim { holder: writer.clone(), may_replace, is_checked: false, serial, expires_at };
    CLAIMS.put(tx, &path.0, &claim);
    BY_ACCOUNT.put(tx, &account_key(account, serial), &(serial, path));
    BY_EXPIRY.put(tx, &expiry_key(expires_at, path), &(expires_at, path));
}

/// Remembers the top folder of a key that an egress will write.
pub(crate) fn note_egress_folder(tx: &mut Transaction<'_>, key: &str) {
    if let Some(folder) = folder_key(key) {
        EGRESS_FOLDERS.put(tx, &folder, &true);
    }
}

/// Whether an egress has written below the top folder of this key.
#[must_use]
pub fn is_in_egress_folder(rows: &dyn View, key: &str) -> bool {
    folder_key(key).is_some_and(|folder| EGRESS_FOLDERS.get(rows, &folder).is_some())
}

/// The bucket is no part of it, because a restore may fill another one.
fn folder_key(key: &str) -> Option<[u8; FOLDER_KEY_BYTES]> {
    let (folder, _) = key.split_once('/')?;
    PathHash::new("", folder).0.last_chunk().copied()
}

fn free(tx: &mut Transaction<'_>, path: PathHash) {
    let Some(claim) = CLAIMS.get(tx, &path.0) else { return };
    CLAIMS.remove(tx, &path.0);
    BY_ACCOUNT.remove(tx, &account_key(&claim.holder.account, claim.serial));
    BY_EXPIRY.remove(tx, &expiry_key(claim.expires_at, path));
}

fn account_key(account: &str, serial: u64) -> Vec<u8> {
    key(&[account]).into_iter().chain(serial.to_be_bytes()).collect()
}

fn expiry_key(expires_at: LogTime, path: PathHash) -> Vec<u8> {
    expires_at.0.to_be_bytes().into_iter().chain(path.0).collect()
}
