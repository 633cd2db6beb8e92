//! The bytes that each application stores, which the leader adds up from the rows.
//!
//! No table has recordings or chat's files by application. They are read in pages, only after a
//! change, and the more seldom the longer that takes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use cluster_log::LogClient;
use proto::{error::NodeError, id::ApplicationName, recorded_file::RecordedFile, store::View};
use state_chat::{files, files::Position};
use state_library::library;
use state_machine::{
    application_table::ApplicationTable,
    blobs::{self, Blob},
    dates::day_of,
    usage::{Usage, UsageCommand},
    usage_table::{self, Meter, Period},
};
use state_streams::recordings::{self, FileKind};
use tokio::time::{Instant, sleep};

const MEASURE_EVERY: Duration = Duration::from_secs(30);
/// The pause after a measurement, as a multiple of its duration.
const PAUSE_FACTOR: u32 = 100;
/// Rows of one read, during which commands wait.
const PAGE_ROWS: usize = 256;

/// Bytes by application.
type Sizes = BTreeMap<Option<ApplicationName>, u64>;

/// The beginning of a SHA-256.
type ContentId = [u8; 8];

/// What the sizes of files and recordings depend on.
#[derive(PartialEq)]
struct Fingerprint {
    applications: Vec<ApplicationName>,
    files: files::Usage,
    recordings: Vec<u64>,
    library_bytes: u64,
}

pub(crate) async fn run(log: LogClient) {
    let mut scanned = None;
    let mut ticks = log.ticks(MEASURE_EVERY);
    loop {
        ticks.tick().await;
        if !log.is_leader() {
            continue;
        }

        let began_at = Instant::now();
        let changes = changed_sizes(&log, &mut scanned).await;
        let pause = began_at.elapsed() * PAUSE_FACTOR;
        if let Some(changes) = changes.ok().filter(|changes| !changes.is_empty()) {
            // What fails is measured again.
            let _ = log.submit::<Usage>(&UsageCommand::Stored(changes)).await;
        }
        sleep(pause).await;
    }
}

/// The sizes that differ from those in the log.
async fn changed_sizes(
    log: &LogClient,
    scanned: &mut Option<(Fingerprint, Sizes)>,
) -> Result<Sizes, NodeError> {
    let owners = log.state().applications.clone();
    let applications: Vec<ApplicationName> = owners.all().map(|owner| owner.name.clone()).collect();
    let fingerprint = log.read(|rows| Fingerprint {
        applications,
        files: files::usage(rows, None),
        recordings: recordings::fingerprint(rows),
        library_bytes: library::total_bytes(rows),
    });
    let fingerprint = fingerprint.await?;

    let mut sizes = match scanned.take() {
        Some((earlier, sizes)) if earlier == fingerprint => sizes,
        Some(_) | None => scan(log, &owners).await?,
    };
    *scanned = Some((fingerprint, sizes.clone()));

    let today = Period::Day(day_of(log.log_time()));
    let changes = log.read(move |rows| {
        add_libraries(rows, &owners, &mut sizes);
        sizes.retain(|owner, bytes| {
            let application = owner.as_ref().and_then(|name| owners.get(name.as_str()));
            // The usage of a deleted application takes no more readings.
            let is_deleted = application.is_some_and(|own| own.administration.state.is_final());
            let reading = usage_table::amounts(rows, owner.as_ref(), today).get(Meter::StoredBytes);
            !is_deleted && reading != *bytes
        });
        sizes
    });
    changes.await
}

/// The sizes of chat's files and of recordings.
async fn scan(log: &LogClient, owners: &ApplicationTable) -> Result<Sizes, NodeError> {
    let mut sizes = Sizes::new();
    let mut add = |name: &str, bytes: u64| {
        *sizes.entry(owners.owner_name(name).cloned()).or_default() += bytes;
    };

    let mut position = None;
    loop {
        let page = log.read(move |rows| files::list(rows, None, position, PAGE_ROWS)).await?;
        let Some(last) = page.last() else { break };
        position = Some(Position::of(last));
        for file in page.iter().filter(|file| file.upload().is_none()) {
            add(file.owner.as_ref().map_or("", |owner| owner.as_str()), file.charged_bytes);
        }
    }

    // A recording shares its bytes with its asset, and counts there.
    let mut of_library = None;
    for kind in FileKind::ALL {
        let mut position = Some(String::new());
        while let Some(after) = position {
            let page = log.read(move |rows| recordings_after(rows, kind, &after)).await?;
            position = page.last().map(|(last, _)| last.name.clone());
            if of_library.is_none() && !page.is_empty() {
                of_library = Some(contents_of_library(log).await?);
            }
            for (file, content) in page {
                if of_library.as_ref().zip(content).is_none_or(|(all, own)| !all.contains(&own)) {
                    add(&file.name, file.bytes);
                }
            }
        }
    }
    Ok(sizes)
}

fn recordings_after(
    rows: &dyn View,
    kind: FileKind,
    after: &str,
) -> Vec<(RecordedFile, Option<ContentId>)> {
    let entries = recordings::list(rows, kind, "", after, PAGE_ROWS).into_iter();
    entries
        .map(|entry| (entry.file, blobs::get(rows, &entry.blob).as_ref().and_then(content_id)))
        .collect()
}

async fn contents_of_library(log: &LogClient) -> Result<BTreeSet<ContentId>, NodeError> {
    let is_of_library =
        |blob: &&Blob| blob.references > 0 && !blob.id.starts_with(blobs::RECORDING_PREFIX);
    let mut contents = BTreeSet::new();
    let mut position = Some(String::new());
    while let Some(after) = position {
        let page = log.read(move |rows| blobs::list(rows, "", &after, PAGE_ROWS)).await?;
        position = page.last().map(|last| last.id.clone());
        contents.extend(page.iter().filter(is_of_library).filter_map(content_id));
    }
    Ok(contents)
}

fn content_id(blob: &Blob) -> Option<ContentId> {
    blob.sha256.first_chunk().copied()
}

/// Gives every application an entry, so that one that has deleted everything goes back to 0.
fn add_libraries(rows: &dyn View, owners: &ApplicationTable, sizes: &mut Sizes) {
    let mut rest = library::total_bytes(rows);
    for owner in owners.all() {
        let bytes: u64 =
            library::usage(rows, &owner.name.library()).iter().map(|of_key| of_key.bytes).sum();
        *sizes.entry(Some(owner.name.clone())).or_default() += bytes;
        rest = rest.saturating_sub(bytes);
    }
    *sizes.entry(None).or_default() += rest;
}
