//! Comparing this node's disk with the rows, and doing its share of the repairs.

use std::{collections::BTreeSet, future::ready, io, pin::pin, sync::Arc, time::Duration};

use futures_util::{StreamExt as _, stream};
use proto::backoff::Backoff;
use state_cluster::objects::{self, ObjectId, Record};
use tokio::time::{Instant, sleep};

use super::{
    TICK, orphans,
    repair::{self, Outcome},
};
use crate::{
    PAGE_ROWS, Volume,
    placement::{ClusterView, Repair},
};

/// Disk and rows are compared this often, whatever happens.
const SWEEP_EVERY: Duration = Duration::from_hours(24);
/// The delay after a sweep that left work.
const RETRIES: Backoff = Backoff::new(TICK, Duration::from_mins(5));
/// Repairs that one sweep collects. The next one follows at once if there are more.
const REPAIRS_MAX: usize = 50_000;
/// Repairs that run at once.
const CONCURRENT_REPAIRS_MAX: usize = 4;

/// What a sweep was planned for. When it changes, another is due.
struct Circumstances {
    view: ClusterView,
    requests: u64,
}

impl Circumstances {
    fn of(volume: &Volume) -> Self {
        Self { requests: volume.agenda.requests(), view: volume.view() }
    }

    fn have_changed(&self, volume: &Volume) -> bool {
        self.has_cluster_changed(volume) || volume.agenda.requests() != self.requests
    }

    fn has_cluster_changed(&self, volume: &Volume) -> bool {
        let mut now = Self::of(volume);
        // Links come and go, and matter only to work that waits for them.
        if !volume.agenda.wants_nodes() {
            now.view.reachable.clone_from(&self.view.reachable);
        }
        now.view != self.view
    }
}

/// Sweeps now, when circumstances change, and daily; with a back-off while work is left. Never
/// ends.
pub(super) async fn run(volume: &Arc<Volume>) {
    volume.agenda.begin();
    let mut back_off = TICK;

    loop {
        let circumstances = Circumstances::of(volume);
        let is_done = sweep(volume, &circumstances).await.unwrap_or_else(|error| {
            tracing::debug!(%error, "stored objects were not compared with their rows");
            volume.agenda.wait_for_nodes();
            false
        });
        back_off = if is_done { TICK } else { RETRIES.after(back_off) };
        let mut due = Instant::now() + if is_done { SWEEP_EVERY } else { back_off };

        while Instant::now() < due {
            sleep(TICK).await;
            if !check_suspects(volume).await {
                due = due.min(Instant::now() + back_off);
            }
            if circumstances.have_changed(volume) {
                back_off = TICK;
                break;
            }
        }
    }
}

/// Says whether nothing is left to do.
async fn sweep(volume: &Arc<Volume>, circumstances: &Circumstances) -> io::Result<bool> {
    // Its rows may be wrong, or its writes would hang.
    if let Some(reason) = volume.reason_to_stand_aside() {
        return Err(io::Error::other(reason));
    }

    volume.node.log.linearizable().await.map_err(io::Error::other)?;
    volume.agenda.on_sweep();
    if volume.stamp_folder().await? {
        orphans::sweep(volume).await?;
    }

    let planned = compare(volume, &circumstances.view).await?;
    let with = |wanted: Repair| -> BTreeSet<ObjectId> {
        planned.iter().filter(|(_, repair)| *repair == wanted).map(|(id, _)| id.clone()).collect()
    };
    volume.agenda.on_compared(
        circumstances.requests,
        with(Repair::Refetch),
        &with(Repair::Discard),
    );

    let has_more = planned.len() >= REPAIRS_MAX;
    let ids = planned.into_iter().map(|(id, _)| id).collect();
    // Copying can take hours, and a removal must not wait for it. Other requests do wait, because
    // each repair that unlists a copy makes one.
    let is_outdated = || circumstances.has_cluster_changed(volume) || volume.agenda.is_checking();
    let is_done = repair_all(volume, ids, is_outdated).await;
    if has_more && is_done {
        volume.agenda.request_sweep();
    }
    Ok(is_done)
}

/// The objects that need something of this node. Spare copies and moves between regions come last,
/// and give way to more urgent work when the list is full. What cannot be done now is left out: it
/// would fill the list of every sweep.
async fn compare(volume: &Volume, view: &ClusterView) -> io::Result<Vec<(ObjectId, Repair)>> {
    let collection = volume.collection;
    let mut urgent = Vec::new();
    let mut unhurried = Vec::new();
    let mut after = None;

    loop {
        let look = volume
            .node
            .log
            .read(move |rows| objects::page(rows, collection, after.as_ref(), PAGE_ROWS));
        let page = look.await.map_err(io::Error::other)?;
        let has_copies = volume.folder.has_copies(&page.objects).await?;

        for (object, has_copy) in page.objects.into_iter().zip(has_copies) {
            match view.plan(&object, has_copy) {
                Some(Repair::Spread) if view.targets(0, object.nodes()).is_empty() => {
                    volume.agenda.wait_for_nodes();
                }
                Some(Repair::Relocate) if view.relocation_targets(&object).is_empty() => {
                    volume.agenda.wait_for_nodes();
                }
                Some(Repair::MoveToBucket) if volume.writable_bucket().is_none() => {}
                Some(Repair::Discard | Repair::Relocate) if unhurried.len() >= REPAIRS_MAX => {}
                Some(repair @ (Repair::Discard | Repair::Relocate)) => {
                    unhurried.push((object.id, repair));
                }
                Some(repair) => urgent.push((object.id, repair)),
                None => {}
            }
        }

        after = page.next;
        if after.is_none() || urgent.len() >= REPAIRS_MAX {
            urgent.append(&mut unhurried);
            return Ok(urgent);
        }
    }
}

/// Verifies and mends the objects that were reported. Says whether nothing is left to do.
async fn check_suspects(volume: &Arc<Volume>) -> bool {
    let suspects = volume.agenda.take_suspects();
    // Its rows may be wrong. Asking tries the disk, which an idle node must not do.
    if !suspects.is_empty() && volume.reason_to_stand_aside().is_some() {
        for id in &suspects {
            volume.agenda.suspect(id);
        }
        return false;
    }

    for id in &suspects {
        if let Ok(Record::Stored(object)) = volume.record(id).await {
            volume.verify_object(&object, u64::MAX).await;
        }
    }
    repair_all(volume, suspects.into_iter().collect(), || false).await
}

/// Says whether all were mended, or need no further attempt.
async fn repair_all(
    volume: &Arc<Volume>,
    ids: Vec<ObjectId>,
    is_outdated: impl Fn() -> bool + Send + Sync,
) -> bool {
    let mut left = ids.len();
    let repairs = stream::iter(ids).take_while(|_| ready(!is_outdated()));
    let repairs = repairs.map(|id| repair::mend(Arc::clone(volume), id));
    let mut outcomes = pin!(repairs.buffer_unordered(CONCURRENT_REPAIRS_MAX));

    let mut lost = Vec::new();
    while let Some(outcome) = outcomes.next().await {
        match outcome {
            Outcome::Done => left -= 1,
            Outcome::Later => {}
            Outcome::Lost(object) => lost.push(object),
        }
    }

    if !lost.is_empty() && volume.reason_to_stand_aside().is_some() {
        return false;
    }
    match repair::record_losses(volume, &lost).await {
        Ok(()) => left == lost.len(),
        Err(error) => {
            tracing::debug!(%error, "lost objects were not recorded");
            false
        }
    }
}
