//! Copying the objects that a location of backups lacks, through any node.

use std::{collections::BTreeMap, fmt, time::Duration};

use cluster_store::{Part, PartName};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use reqwest::Method;
use tokio::time::{Instant, sleep};

use super::{
    download::{Cause, pieces, request},
    encoding::Encoded,
    reader::SharedFile,
    rows::Inventory,
    writer::Writer,
};
use crate::{
    client::{ANSWER_WITHIN, Client},
    commands::storage,
    output::{Progress, megabytes, quantity},
};

/// Objects that are copied at once.
const CONCURRENT_MAX: usize = 4;
/// Attempts for one object while nodes fail.
const ATTEMPTS_MAX: usize = 3;
/// The pause between them, which lets a node set a damaged copy aside.
const AGAIN_AFTER: Duration = Duration::from_secs(2);
/// After so many objects that failed, a round stops: the cluster is down, or refuses them all.
const FAILURES_MAX: usize = 20;
/// How long a backup waits for finished recordings to enter the store, and how often it looks.
const SAVED_WITHIN: Duration = Duration::from_secs(30);
const SAVED_LOOK_EVERY: Duration = Duration::from_millis(300);

/// What a backup has copied.
#[derive(Default)]
pub(super) struct Copied {
    pub(super) files: usize,
    bytes: u64,
}

/// A part that could not be copied.
pub(super) struct Fault {
    name: PartName,
    cause: Cause,
}

impl Copied {
    pub(super) const fn add(&mut self, bytes: u64) {
        self.files += 1;
        self.bytes += bytes;
    }
}

impl Fault {
    /// Whether newer rows, or another attempt, may do without this fault.
    pub(super) const fn may_pass(&self) -> bool {
        !matches!(self.cause, Cause::Lost)
    }
}

/// Gives the nodes a moment to take their finished recordings into the store, and says whether
/// some have not.
pub(super) async fn has_unsaved_recordings(target: &Client) -> anyhow::Result<bool> {
    let deadline = Instant::now() + SAVED_WITHIN;
    // Busy nodes finish files all the time, and each has none waiting now and then.
    let mut fewest: BTreeMap<u16, u64> = BTreeMap::new();

    loop {
        for node in storage::status(target).await?.nodes {
            let unsaved = node.report.map_or(0, |report| report.unsaved);
            let known = fewest.entry(node.node).or_insert(unsaved);
            *known = unsaved.min(*known);
        }

        let has_unsaved = fewest.values().any(|unsaved| *unsaved > 0);
        if !has_unsaved || Instant::now() >= deadline {
            return Ok(has_unsaved);
        }
        sleep(SAVED_LOOK_EVERY).await;
    }
}

/// Copies the parts of an inventory that are not in the location, and returns those that still are
/// not.
///
/// # Errors
/// The location cannot be written.
pub(super) async fn missing(
    target: &Client,
    writer: &Writer<'_>,
    inventory: &Inventory,
    copied: &mut Copied,
) -> anyhow::Result<Vec<Fault>> {
    let is_there = |part: &Part, name: &PartName| {
        writer.has(&SharedFile::of_part(name, part, writer.encoder.encoding()), part.bytes)
    };
    let wanted: Vec<_> =
        inventory.parts().filter(|(_, part, name)| !is_there(part, name)).collect();
    let progress = Progress::default();
    let mut faults = Vec::new();
    let mut failures = 0;

    let copies = stream::iter(&wanted).map(|(_, part, name)| copy(target, writer, name, part));
    let mut results = copies.buffered(CONCURRENT_MAX);
    for (done, (_, part, name)) in wanted.iter().enumerate() {
        progress.update(&format!("{done} of {} new files copied", wanted.len()));
        let result = if failures < FAILURES_MAX {
            results.try_next().await?
        } else {
            Some(Err(Cause::Skipped))
        };

        match result.unwrap_or(Err(Cause::Skipped)) {
            Ok(()) => {
                copied.add(part.bytes);
                failures = 0;
            }
            Err(cause) => {
                failures += usize::from(matches!(cause, Cause::Failed(_)));
                faults.push(Fault { name: name.clone(), cause });
            }
        }
    }
    Ok(faults)
}

/// The outer error is of the location, and ends the backup.
async fn copy(
    target: &Client,
    writer: &Writer<'_>,
    name: &PartName,
    part: &Part,
) -> anyhow::Result<Result<(), Cause>> {
    let mut result = attempt(target, writer, name, part).await?;
    for _ in 1..ATTEMPTS_MAX {
        match result {
            Err(Cause::Damaged) => {
                let path = format!("/v1/storage/scrub?object={}", name.object);
                // If the nodes do not hear of it, the next attempt shows the same fault.
                let _unheard = target.ask(Method::POST, &path, None, Some(ANSWER_WITHIN)).await;
            }
            Err(Cause::Failed(_)) => {}
            _ => break,
        }
        sleep(AGAIN_AFTER).await;
        result = attempt(target, writer, name, part).await?;
    }
    Ok(result)
}

async fn attempt(
    target: &Client,
    writer: &Writer<'_>,
    name: &PartName,
    part: &Part,
) -> anyhow::Result<Result<(), Cause>> {
    let pieces = match request(target, &format!("/v1/storage/objects/{name}")).await {
        Ok(answer) => pieces(answer),
        Err(cause) => return Ok(Err(cause)),
    };

    let file = SharedFile::of_part(name, part, writer.encoder.encoding());
    let judge =
        |arrived: &Encoded| (arrived.content == part.sha256).then_some(()).ok_or(Cause::Damaged);
    writer.store(&file, pieces, judge).await
}

impl fmt::Display for Copied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", quantity(self.files, "file"), megabytes(self.bytes))
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {}: {}", self.name, self.name.object.collection().name(), self.cause)
    }
}
