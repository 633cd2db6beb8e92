//! Files in chat: a row for each, the quota, and what holds them. The bytes are on the
//! nodes' disks or in S3.
//!
//! A file is charged to its owner when its upload is created, so concurrent uploads cannot exceed
//! the quota. It is deleted some time after no message or profile holds it.
//!
//! [`state_machine::chat_files`] has the rows and the commands, which the store of files uses too.
//!
//! Codemap: `references` the messages that hold files; `profiles` the avatars that do; `scan`
//! finds ids in an application's data, and `named` in a command; `evidence` the files of reports;
//! `archives` those of exports; `readers` who gets links.

pub mod archives;
pub mod evidence;
mod named;
mod profiles;
mod readers;
mod references;
mod scan;
mod scheduled;
#[cfg(test)]
mod tests;

use alloc::{
    boxed::Box,
    collections::BTreeSet,
    format,
    string::{String, ToString as _},
    vec,
    vec::Vec,
};
use core::{any::Any, time::Duration};

use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    im::UserId,
    level::Rule,
};
use serde_json::json;
pub use state_machine::chat_files::{
    Address, FILES, File, FileCommand, FileEvent, FileId, FileIdInvalid, Lifetimes, Media,
    NODES_MAX, NewFile, Part, Position, Stage, Stored, Thumbnail, Tombstone, Upload, Usage,
    Variant, by_id, get, is_used, list, tombstone, trash, usage,
};
use state_machine::{
    Domain, Tick, Transaction,
    chat_files::{
        self,
        rows::{self, EXPIRIES, TOMBSTONES, TRASH},
    },
    erasure_table, losses, reservations,
    reservations::UploadKey,
};

pub use self::{
    evidence::is_withheld,
    named::{NamedFile, named_by_action, named_by_new_account},
    readers::{link_generation, may_read},
    references::named_in,
};
use crate::{
    callbacks::{self, Kind},
    domain::ChatChange,
};

/// Most files of one account, whatever their size.
pub const FILES_MAX: u64 = 100_000;
/// Most incomplete uploads of one account.
pub const UPLOADS_MAX: u64 = 100;
/// The longest name of a file, as in most file systems.
pub const NAME_BYTES_MAX: usize = 255;
/// Files that one [`FileCommand::Expire`] deletes, and messages that it releases.
const EXPIRE_MAX: usize = 100;
/// How long a file that is gone is told apart from one that this log never had.
const TOMBSTONE_FOR: Duration = Duration::from_hours(7 * 24);

/// The domain of files.
pub struct Files;

impl Domain for Files {
    const TAG: u8 = chat_files::TAG;
    const TRACE_NAME: &'static str = "state::files::Files";
    type Command = FileCommand;
    /// The file that the command names, as it is afterwards or was before its deletion.
    type Output = Option<File>;
    type Reject = NodeError;
    type Event = FileEvent;

    fn apply(tx: &mut Transaction<'_>, command: FileCommand) -> Result<Option<File>, NodeError> {
        let file = match command {
            FileCommand::Create(new) => create(tx, *new)?,
            FileCommand::SetLength { file, length } => set_length(tx, file, length)?,
            FileCommand::Move { file, from, to } => move_upload(tx, file, from, to)?,
            FileCommand::Store { file, by, name, stored } => store(tx, file, by, name, stored)?,
            FileCommand::Copied { file, to, lost } => record_copy(tx, file, to, &lost)?,
            FileCommand::Delete { file } => {
                let file = existing(tx, file)?;
                evidence::discard(tx, &file);
                file
            }
            FileCommand::Purged { files } => {
                files.iter().for_each(|file| TRASH.remove(tx, &file.0));
                return Ok(None);
            }
            FileCommand::Expire => {
                references::release_queued(tx, EXPIRE_MAX);
                readers::backfill(tx);
                readers::refresh(tx);
                expire(tx);
                return Ok(None);
            }
        };
        Ok(Some(file))
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        references::follow(tx, change);
        if tx.level.has(Rule::FilesHeldAnywhere) {
            profiles::follow(tx, change);
            // After `references`: a message that was just sent holds its files already.
            scheduled::follow(tx, change);
        }
    }

    /// Their files go whoever holds them.
    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, _: &[u8]) -> Option<Vec<u8>> {
        let mut owned = people.iter().map(|user| list(tx, Some(user), None, EXPIRE_MAX));
        let files = owned.find(|files| !files.is_empty())?;
        files.iter().for_each(|file| delete(tx, file, Tombstone::Deleted));
        Some(Vec::new())
    }

    fn due(tick: &Tick<'_>) -> Vec<FileCommand> {
        let is_due = EXPIRIES.has_due(tick.rows, tick.now)
            || references::is_due(tick.rows)
            || readers::is_due(tick.rows, tick.level);
        if is_due { vec![FileCommand::Expire] } else { vec![] }
    }
}

fn existing(tx: &Transaction<'_>, id: FileId) -> Result<File, NodeError> {
    get(tx, id).ok_or_else(|| ErrorCode::FileNotFound.into())
}

fn create(tx: &mut Transaction<'_>, new: NewFile) -> Result<File, NodeError> {
    if let Some(file) = get(tx, new.id) {
        return Ok(file);
    }
    if tombstone(tx, new.id).is_some() {
        return Err(ErrorCode::FileNotFound.into());
    }
    let wanted = charge(tx, &new)?;
    let charged_bytes = reserve(tx, new.owner.as_ref(), new.id, new.upload.length, wanted)?;
    let NewFile { id, owner, name, upload, lifetimes, uses_bucket, .. } = new;
    let file = File {
        id,
        owner,
        name,
        created_at: tx.at,
        charged_bytes,
        references: 0,
        expires_at: Some(tx.at + lifetimes.unused),
        lifetimes,
        uses_bucket,
        stage: Stage::Uploading(upload),
    };
    readers::before_create(tx);
    rows::insert(tx, &file);
    Ok(file)
}

/// What a new upload takes of the quota. Without a length, that is the most it may become.
fn charge(tx: &Transaction<'_>, new: &NewFile) -> Result<u64, NodeError> {
    let wanted = new.upload.length.unwrap_or(new.file_bytes_max);
    if wanted > new.file_bytes_max {
        let message = format!("the file has {wanted} bytes, and may have {}", new.file_bytes_max);
        return Err(NodeError::new(ErrorCode::FileTooLarge, message));
    }
    let Some(owner) = &new.owner else { return Ok(wanted) };
    let used = usage(tx, Some(owner));
    let left = new.quota_bytes.saturating_sub(used.bytes);
    let message = if used.uploads >= UPLOADS_MAX {
        format!("the account has {UPLOADS_MAX} incomplete uploads; complete or delete one")
    } else if used.files >= FILES_MAX {
        format!("the account has {FILES_MAX} files")
    } else if new.upload.length.unwrap_or(1) > left {
        format!("{left} of the account's {} bytes are left", new.quota_bytes)
    } else {
        return Ok(wanted.min(left));
    };
    Err(NodeError::new(ErrorCode::FileQuotaExceeded, message))
}

/// Holds up to `wanted` bytes of the limit of the owner's application, and returns how many.
fn reserve(
    tx: &mut Transaction<'_>,
    owner: Option<&UserId>,
    id: FileId,
    length: Option<u64>,
    wanted: u64,
) -> Result<u64, NodeError> {
    let owner = owner.filter(|_| tx.level.has(Rule::UploadReservations));
    let Some(owner) = owner else { return Ok(wanted) };

    let upload = UploadKey { owner: owner.as_str(), id: &id.to_string() };
    let permit = reservations::permit(tx.state(), tx, upload, length.unwrap_or(0), tx.at)?;
    Ok(reservations::reserve(tx, upload, wanted, permit))
}

fn set_length(tx: &mut Transaction<'_>, id: FileId, length: u64) -> Result<File, NodeError> {
    let file = existing(tx, id)?;
    let Some(upload) = file.upload().filter(|upload| upload.length.is_none()) else {
        return Ok(file);
    };
    if length > file.charged_bytes {
        let message = format!("the file has {length} bytes, and may have {}", file.charged_bytes);
        return Err(NodeError::new(ErrorCode::FileTooLarge, message));
    }
    reserve(tx, file.owner.as_ref(), id, Some(length), length)?;
    Ok(rows::update(tx, &file, |file| {
        file.stage = Stage::Uploading(Upload { length: Some(length), ..upload.clone() });
        file.charged_bytes = length;
    }))
}

fn move_upload(
    tx: &mut Transaction<'_>,
    id: FileId,
    from: NodeId,
    to: NodeId,
) -> Result<File, NodeError> {
    let file = existing(tx, id)?;
    let Some(upload) = file.upload().filter(|upload| upload.node == from) else { return Ok(file) };
    let stage = Stage::Uploading(Upload { node: to, ..upload.clone() });
    Ok(rows::update(tx, &file, |file| file.stage = stage))
}

fn store(
    tx: &mut Transaction<'_>,
    id: FileId,
    by: NodeId,
    name: String,
    stored: Box<Stored>,
) -> Result<File, NodeError> {
    let file = existing(tx, id)?;
    let Some(upload) = file.upload() else { return Ok(file) };
    if upload.node != by {
        return Err(NodeError::new(ErrorCode::UploadLocked, "another node has taken over"));
    }
    let (bytes, now) = (stored.part(Variant::Original).map_or(0, |part| part.bytes), tx.at);
    let file = rows::update(tx, &file, |file| {
        file.charged_bytes = file.charged_bytes.min(bytes);
        file.expires_at = (file.references == 0).then(|| now + file.lifetimes.unused);
        file.name = name;
        file.stage = Stage::Stored(stored);
    });
    if let Some(owner) = &file.owner {
        let upload = UploadKey { owner: owner.as_str(), id: &id.to_string() };
        reservations::settle(tx, upload, file.charged_bytes);
    }
    report(tx, Kind::FileStored, &file);
    tx.emit::<Files>(vec![FileEvent::Stored(id)]);
    Ok(file)
}

fn record_copy(
    tx: &mut Transaction<'_>,
    id: FileId,
    to: NodeId,
    lost: &[NodeId],
) -> Result<File, NodeError> {
    let file = existing(tx, id)?;
    tx.emit::<Files>(vec![FileEvent::Copied]);
    Ok(rows::update(tx, &file, |file| {
        if let Stage::Stored(stored) = &mut file.stage
            && !stored.nodes.is_empty()
        {
            stored.nodes.retain(|node| *node != to && !lost.contains(node));
            stored.nodes.push(to);
            stored.nodes.drain(..stored.nodes.len().saturating_sub(NODES_MAX));
        }
    }))
}

/// Messages that hold the file keep their rows, which then name nothing.
fn delete(tx: &mut Transaction<'_>, file: &File, tombstone: Tombstone) {
    report(tx, Kind::FileDeleted, file);
    destroy(tx, file, tombstone);
}

/// As [`delete`], without telling back ends.
fn destroy(tx: &mut Transaction<'_>, file: &File, tombstone: Tombstone) {
    rows::remove(tx, file);
    readers::forget(tx, file.id);
    let id = &file.id.to_string();
    losses::forget(tx, id);
    if let Some(owner) = file.owner.as_ref().filter(|_| file.upload().is_some()) {
        reservations::release(tx, UploadKey { owner: owner.as_str(), id });
    }
    if file.uses_bucket {
        TRASH.put(tx, &file.id.0, &file.id);
    }
    TOMBSTONES.put(tx, &file.id.0, &tombstone);
    // Otherwise it stays for good, so that a node deletes its copy however long it was away.
    if !is_of_erased(tx, file) {
        let until = tx.at + TOMBSTONE_FOR;
        EXPIRIES.put(tx, &rows::expiry_key(until, file.id), &(until, file.id));
    }
    tx.emit::<Files>(vec![FileEvent::Gone(file.id, tombstone)]);
}

/// Whether a file's owner is erased, or is being erased.
fn is_of_erased(tx: &Transaction<'_>, file: &File) -> bool {
    let owner = file.owner.as_ref().filter(|_| tx.level.has(Rule::Erasure));
    owner.is_some_and(|owner| erasure_table::of_user(tx, owner).is_some())
}

/// Tells back ends about a file, but not about an upload that never became one.
fn report(tx: &mut Transaction<'_>, kind: Kind, file: &File) {
    let Some(Part { mime, bytes, .. }) = file.original() else { return };
    callbacks::report(
        tx,
        kind,
        file.owner.as_ref(),
        || json!({ "file": file.id.to_string(), "name": file.name, "mime": mime, "bytes": bytes }),
    );
}

fn expire(tx: &mut Transaction<'_>) {
    for (at, id) in EXPIRIES.due(tx, tx.at, EXPIRE_MAX) {
        match get(tx, id) {
            Some(file) if file.stored().is_some() => evidence::discard(tx, &file),
            Some(upload) => delete(tx, &upload, Tombstone::UploadExpired),
            None => {
                TOMBSTONES.remove(tx, &id.0);
                EXPIRIES.remove(tx, &rows::expiry_key(at, id));
            }
        }
    }
}
