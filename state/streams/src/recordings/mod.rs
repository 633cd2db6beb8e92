//! The catalog of recordings and screenshots: a blob for each name.
//!
//! A recorder's file is a [`Part`] from its first fragment on, so that the cluster knows what is
//! missing when its writer dies. Two nodes may deliver a part, its writer and its mirror. The
//! catalog lists it once, in the longer version. Apart from that no file ever replaces another.
//!
//! Codemap: `model` rows, commands and events; `rows` tables and queries; `parts` files that are
//! being recorded; `uploads` the way to S3; `in_bucket` what expires there; `egress_files` the
//! results of egresses.

mod egress_files;
mod in_bucket;
mod model;
mod parts;
mod rows;
#[cfg(test)]
mod tests;
mod uploads;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    egress::File,
    error::NodeError,
    level::{Level, Rule},
    store::View,
};
use state_machine::{
    Domain, Growth, Tick, Transaction, application_sweep::Sweep, blobs, egress::finish_export,
    losses,
};

pub use self::{
    in_bucket::{BucketFile, expired_in_bucket},
    model::{
        CatalogEntry, FileKind, FileVersion, NewFile, Outcome, Part, PartHeader, PartState,
        RecordingCommand, RecordingEvent, SavedVersion, Upload,
    },
    rows::{
        check_room, check_room_for_part, expired, fingerprint, get, list, open_parts, part,
        pending_uploads, screenshots_of,
    },
};

/// Most recordings in the catalog, and most screenshots. Further files stay on their nodes.
pub const FILES_MAX: u64 = 500_000;
/// Most screenshots of one stream: a day of one a second, or eleven days at the usual interval.
pub const STREAM_SCREENSHOTS_MAX: u64 = 100_000;
/// Most parts that are open at once. Further ones have no mirror.
pub const OPEN_PARTS_MAX: u64 = 4_096;
/// Rows that one command expires or forgets.
const EXPIRE_MAX: usize = 200;
/// The highest number that is appended to a name that is taken. After it comes the file's id.
const NAME_NUMBER_MAX: u32 = 1_000;
/// The longest name that file systems take.
const NAME_BYTES_MAX: usize = 255;
/// A name with a number or an id still fits.
const STEM_BYTES_MAX: usize = 230;

/// The domain of recordings.
pub struct Recordings;

impl Domain for Recordings {
    const TAG: u8 = 18;
    const TRACE_NAME: &'static str = "state::recordings::Recordings";
    type Command = RecordingCommand;
    type Output = Outcome;
    type Reject = NodeError;
    type Event = RecordingEvent;

    fn level(command: &RecordingCommand) -> Level {
        match command {
            RecordingCommand::UploadedToExpire { .. } | RecordingCommand::LeftBucket(_) => {
                Rule::BucketRetention.level()
            }
            _ => Level::FLOOR,
        }
    }

    fn apply(tx: &mut Transaction<'_>, command: RecordingCommand) -> Result<Outcome, NodeError> {
        Ok(match command {
            RecordingCommand::Open(header) if tx.state().applications.is_deleted(&header.name) => {
                Outcome::Unchanged
            }
            RecordingCommand::Open(header) => parts::open(tx, *header)?,
            RecordingCommand::Add(new) => add(tx, &new)?,
            RecordingCommand::Abandon { id } => parts::abandon(tx, id),
            RecordingCommand::Discard { id } => parts::discard(tx, id),
            RecordingCommand::Remove { id, name } => remove(tx, id, &name),
            RecordingCommand::Expire { kind, before, only_uploaded } => {
                for name in expired(tx, kind, before, only_uploaded, EXPIRE_MAX) {
                    if let Some(entry) = get(tx, &name) {
                        delete(tx, &entry);
                    }
                }
                Outcome::Done
            }
            RecordingCommand::ClaimUpload { file, node, instead_of } => {
                uploads::claim(tx, &file, node, instead_of)
            }
            RecordingCommand::Rename { file, to } => uploads::rename(tx, &file, &to),
            RecordingCommand::Uploaded { file, .. }
            | RecordingCommand::UploadedToExpire { file, .. }
                if tx.state().applications.is_deleted(&file.name) =>
            {
                Outcome::Deleted
            }
            RecordingCommand::Uploaded { file, location, keep } => {
                uploads::finish(tx, &file, location, keep)
            }
            RecordingCommand::UploadedToExpire { file, location, keep } => {
                uploads::finish_to_expire(tx, &file, location, keep)
            }
            RecordingCommand::LeftBucket(file) => {
                in_bucket::forget(tx, &file);
                Outcome::Done
            }
            RecordingCommand::Exported { egress, result } => {
                let pieces = result.as_ref().map(|made| made.pieces.clone()).unwrap_or_default();
                if finish_export(tx, egress, result) {
                    pieces.iter().for_each(|piece| remove_exported(tx, piece));
                }
                Outcome::Done
            }
            RecordingCommand::Forget => {
                for id in rows::outdated_parts(tx, tx.at, EXPIRE_MAX) {
                    rows::remove_part(tx, id);
                }
                Outcome::Done
            }
        })
    }

    fn due(tick: &Tick<'_>) -> Vec<RecordingCommand> {
        let is_due = !rows::outdated_parts(tick.rows, tick.now, 1).is_empty();
        if is_due { vec![RecordingCommand::Forget] } else { vec![] }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        // The files are left to the job, because each may be in a bucket too.
        sweep.remove_owned(
            tx,
            &rows::PARTS,
            |part| &part.header.name,
            |tx, _, part| rows::remove_part(tx, part.header.id),
        );
        in_bucket::sweep(tx, sweep);
    }
}

impl Growth for RecordingCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

fn add(tx: &mut Transaction<'_>, new: &NewFile) -> Result<Outcome, NodeError> {
    let entry = &new.entry;
    // An open part was promised its place.
    if !new.is_part || part(tx, entry.id).is_none() {
        check_room(tx, &entry.file.name)?;
    }

    // This reference ends below, so that a blob which no entry has taken goes at once.
    blobs::retain(tx, &entry.blob)?;
    let outcome = if tx.state().applications.is_deleted(&entry.file.name) {
        Outcome::Deleted
    } else if new.is_part {
        parts::add(tx, new)
    } else {
        // An operator may bring back a file that was deleted, under the same id.
        rows::remove_part(tx, entry.id);
        let name = free_name(tx, &entry.file.name, entry);
        if is_lost(tx, &name, entry.id)
            && let Some(lost) = get(tx, &name)
        {
            delete(tx, &lost);
        }
        if get(tx, &name).is_none() {
            insert(tx, new, &name, entry.upload);
        }
        Outcome::Listed(name)
    };
    blobs::release(tx, &entry.blob);
    Ok(outcome)
}

/// Lists a new file under a name that is free.
fn insert(tx: &mut Transaction<'_>, new: &NewFile, name: &str, upload: Upload) {
    let mut entry = CatalogEntry { upload, ..new.entry.clone() };
    entry.file.name = name.into();

    // `add` holds a reference to the blob, so this cannot fail.
    let _ = blobs::retain(tx, &entry.blob);
    rows::insert(tx, &entry);
    egress_files::list(tx, &entry, &new.location_prefix);
    if let Upload::Pending { node: Some(node), .. } = upload {
        tx.emit::<Recordings>(vec![RecordingEvent::UploadDue(node)]);
    }
}

/// Deletes a piece of an egress's recording that an export has, unless it has grown since.
fn remove_exported(tx: &mut Transaction<'_>, piece: &File) {
    if let Some(entry) = get(tx, &piece.name).filter(|entry| entry.file.bytes == piece.bytes) {
        remove(tx, entry.id, &piece.name);
    }
}

fn remove(tx: &mut Transaction<'_>, id: u64, name: &str) -> Outcome {
    let Some(entry) = get(tx, name).filter(|entry| entry.id == id) else {
        return Outcome::Unchanged;
    };
    delete(tx, &entry);
    parts::note_deleted(tx, &entry);
    egress_files::change(tx, &entry, |file| file.is_uploading = false);
    Outcome::Done
}

fn delete(tx: &mut Transaction<'_>, entry: &CatalogEntry) {
    rows::remove(tx, entry);
    blobs::release(tx, &entry.blob);
}

/// Whether the file `id` is listed under this name with bytes that are lost. Any version that is
/// delivered then takes its place.
fn is_lost(rows: &dyn View, name: &str, id: u64) -> bool {
    get(rows, name).is_some_and(|entry| entry.id == id && losses::is_lost(rows, &entry.blob))
}

/// The first of `show.mp4`, `show-2.mp4` and so on that is free, or that `entry` has already.
fn free_name(tx: &Transaction<'_>, wish: &str, entry: &CatalogEntry) -> String {
    let id = entry.id;
    let (stem, ending) = wish.rsplit_once('.').unwrap_or((wish, "mp4"));
    let stem = stem.get(..STEM_BYTES_MAX).unwrap_or(stem);
    let numbered = (2..=NAME_NUMBER_MAX).map(|number| format!("{stem}-{number}.{ending}"));

    let own = Some(String::from(wish)).filter(|wish| wish.len() <= NAME_BYTES_MAX);
    let mut names = own.into_iter().chain(numbered);
    let free = names.find(|name| match get(tx, name) {
        Some(holder) => holder.id == id,
        None => !egress_files::lists_another(tx, entry, name),
    });
    free.unwrap_or_else(|| format!("{stem}-{id:016x}.{ending}"))
}
