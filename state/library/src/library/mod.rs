//! The media library: assets, their files, categories and events.
//!
//! Rows hold the API's descriptions of media as JSON text, beside the typed fields that rules and
//! search need. Every file retains a blob. Search is not replicated: each node keeps an index in
//! memory, and follows the [`journal`].
//!
//! Codemap: `model` rows and commands; `draft` a list of changes, checked in memory; `rows` tables
//! and queries; `categories` their tree; `events` what back ends are told; `statistics` how
//! much was played; `lost_files` assets whose bytes are lost; `reviews` held and blocked assets;
//! `publications` whether viewers get one yet; `replacements` a new video under an old id;
//! `json` an asset in the API's form; `event_queue` events that consumers confirm; `time_shift`
//! the recorded files that assets withhold; `viewers` whose URLs are revoked; `retired_ids` those
//! of deleted assets; `restore` what viewers do not get back from an older backup;
//! `shown_streams` whose bans cover the assets of tasks.

mod categories;
mod draft;
mod event_queue;
mod events;
mod json;
mod lost_files;
mod model;
#[cfg(test)]
mod publication_tests;
mod publications;
mod replacements;
mod restore;
mod retired_ids;
mod reviews;
mod rows;
mod shown_streams;
mod statistics;
#[cfg(test)]
mod tests;
mod time_shift;
mod viewers;

use alloc::{string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    level::Level,
    store::View,
};
use serde::{Serialize, de::DeserializeOwned};
use state_machine::{
    Domain, Growth, Table, Tick, Transaction,
    application_sweep::{ROWS_EACH, Sweep, first_text},
    blobs::{BlobCommand, Blobs},
    losses::Loss,
    reservations::{self, UploadKey},
    restore::report,
};

pub(crate) use self::events::record_event;
pub use self::{
    categories::{CATEGORIES_MAX, DEPTH_MAX, categories},
    event_queue::{EVENT_LEASE, EventQueue, QueueAction, UNCONFIRMED_MAX, event_queue},
    events::{EVENTS_MAX, events, newest_event},
    lost_files::OwnerSearch,
    model::{
        Asset, AssetAction, Category, Change, Details, Field, File, LibraryCommand, LibraryEvent,
        NewAsset, NewFile, Probe, RecordedEvent, Stage, Usage,
    },
    publications::{
        Publication, PublicationChange, PublicationPlan, PublishWhen, RecordedSpan, RecordedStart,
        TaskOutcome,
    },
    replacements::SPENT_KEPT_FOR,
    retired_ids::is_retired,
    reviews::{Judgement, Review, ReviewChange, ReviewState, Verdict},
    rows::{
        asset, assets, file, files, journal, preparing, recordings, revision, total_bytes, usage,
    },
    shown_streams::shown_streams,
    statistics::{AssetPlays, DAYS_MAX, PlayReport, Plays, played_assets, plays},
    time_shift::{deleted_files, is_closed, withheld_files},
    viewers::{VIEWER_URL_AGE_MAX, viewer_revoked_at},
};
use self::{draft::Drafts, rows::Deadline};

/// Most assets of a cluster.
pub const ASSETS_MAX: u64 = 2_000_000;
/// Most files of one asset.
pub const FILES_MAX: u32 = 4_096;
/// Most changes in one command.
pub const CHANGES_MAX: usize = 4_096;
/// An asset that waits for its original expires this long after its last change.
pub const UPLOAD_IDLE_MAX: Duration = Duration::from_hours(48);
/// Assets and files that one [`LibraryCommand::Expire`] deletes, but at least one asset.
const EXPIRE_ROWS_MAX: u32 = 256;

/// The domain.
pub struct Library;

impl Domain for Library {
    const TAG: u8 = 15;
    const TRACE_NAME: &'static str = "state::library::Library";
    type Command = LibraryCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = LibraryEvent;

    fn level(command: &LibraryCommand) -> Level {
        command.level()
    }

    fn apply(tx: &mut Transaction<'_>, command: LibraryCommand) -> Result<(), NodeError> {
        match command {
            LibraryCommand::Change(changes) => Drafts::of(tx, changes)?.write(tx)?,
            LibraryCommand::PutCategory { library, id, name, parent, version } => {
                let category = Category { id, name, parent, assets: 0, version: 1 };
                categories::put(tx, &library, category, version)?;
            }
            LibraryCommand::DeleteCategory { library, id, version } => {
                categories::delete(tx, &library, &id, version)?;
            }
            LibraryCommand::Announce { library, subject, event, field, json } => {
                record_event(tx, &library, &subject, &event, &field, &json);
            }
            LibraryCommand::Expire => {
                expire_assets(tx);
                events::expire(tx);
                statistics::expire(tx);
            }
            LibraryCommand::CountPlays(report) => statistics::add(tx, report),
            LibraryCommand::EventQueue { library, action } => {
                event_queue::apply(tx, &library, action)?;
            }
            LibraryCommand::Reserve { asset, bytes } => reserve(tx, &asset, bytes)?,
            LibraryCommand::RevokeViewer { library, viewer } => {
                viewers::revoke(tx, &library, viewer)?;
            }
        }
        Ok(())
    }

    fn follow_loss(tx: &mut Transaction<'_>, loss: &Loss) {
        lost_files::review_losses(tx, &loss.assets);
    }

    fn due(tick: &Tick<'_>) -> Vec<LibraryCommand> {
        let has_expired = rows::next_deadline(tick.rows).is_some_and(|next| next.at <= tick.now);
        let is_due = has_expired
            || events::is_due(tick.rows, tick.now)
            || statistics::is_due(tick.rows, tick.now);
        if is_due { vec![LibraryCommand::Expire] } else { Vec::new() }
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        viewers::is_revocation_row(key) || rows::is_asset_row(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let revoked = viewers::repeat_revocations(tx, later);
        [report("revoked viewers of assets stay so", revoked), restore::withhold(tx, later)]
            .concat()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let library = sweep.application.library();
        sweep.visit(tx, &rows::ASSETS, |tx, _, stored| {
            // The row lacks the review and the publication.
            let own = (stored.spec.library == library).then(|| asset(tx, &stored.id));
            let Some(own) = own.flatten() else { return 0 };
            draft::delete(tx, &own, "asset_deleted");
            let _cannot_fail = Blobs::apply(tx, BlobCommand::EndUpload { asset: own.id });
            (2 + own.files as usize) * ROWS_EACH
        });

        remove_by_library(tx, sweep, &categories::CATEGORIES);
        events::sweep(tx, sweep);
        event_queue::sweep(tx, sweep);
        statistics::sweep(tx, sweep);
        time_shift::sweep(tx, sweep);
        viewers::sweep(tx, sweep);
    }
}

impl Growth for LibraryCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Change(changes) => changes.iter().any(|change| change.action.adds_data()),
            Self::PutCategory { .. } => true,
            Self::DeleteCategory { .. }
            | Self::Announce { .. }
            | Self::Expire
            | Self::CountPlays(_)
            | Self::EventQueue { .. }
            | Self::RevokeViewer { .. }
            | Self::Reserve { .. } => false,
        }
    }
}

impl Growth for AssetAction {
    fn adds_data(&self) -> bool {
        use Field::{Category, Context, Cover, Description, Encryption, ExpiresAt, Name, Tags};
        match self {
            Self::Create(_) | Self::Set(Name(_) | Description(_) | Tags(_) | Context(_)) => true,
            Self::Set(Category(_) | ExpiresAt(_) | Cover(_) | Encryption(_))
            | Self::RequireVersion(_)
            | Self::RequireStage(_)
            | Self::EditFile { .. }
            | Self::Touch
            | Self::AddFile(_)
            | Self::DescribeFile { .. }
            | Self::RemoveFile(_)
            | Self::Uploaded
            | Self::Ready { .. }
            | Self::Fail(_)
            | Self::Delete
            | Self::Review(_)
            | Self::ShowStreams(_)
            | Self::Publication(_) => false,
        }
    }
}

fn reserve(tx: &mut Transaction<'_>, id: &str, bytes: u64) -> Result<(), NodeError> {
    let asset = asset(tx, id).ok_or(ErrorCode::AssetNotFound)?;
    if asset.stage != Stage::Uploading {
        return Err(NodeError::new(ErrorCode::AssetNotReady, "the asset waits for no original"));
    }

    let upload = UploadKey { owner: &asset.spec.library, id };
    if bytes == 0 {
        reservations::release(tx, upload);
    } else {
        let permit = reservations::permit(tx.state(), tx, upload, bytes, tx.at)?;
        reservations::reserve(tx, upload, bytes, permit);
    }
    Ok(())
}

fn expire_assets(tx: &mut Transaction<'_>) {
    let mut deleted = 0;
    while deleted < EXPIRE_ROWS_MAX
        && let Some(Deadline { at, asset: id }) = rows::next_deadline(tx)
        && at <= tx.at
        && let Some(expired) = asset(tx, &id)
    {
        deleted += 1 + expired.files;
        draft::delete(tx, &expired, "asset_expired");
        replacements::follow_deletion(tx, &expired);
    }
    if deleted >= EXPIRE_ROWS_MAX {
        tx.wake_leader();
    }
}

/// A step of a sweep, for a table whose keys begin with the library.
fn remove_by_library<V: Serialize + DeserializeOwned>(
    tx: &mut Transaction<'_>,
    sweep: &mut Sweep<'_>,
    table: &Table<V>,
) {
    let library = sweep.application.library();
    sweep.visit(tx, table, |tx, key, _| {
        let is_own = first_text(key) == library;
        if is_own {
            table.remove(tx, key);
        }
        usize::from(is_own)
    });
}
