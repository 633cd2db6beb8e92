//! Work that no request waits for. For a collection it begins with the cluster's first object.
//!
//! Codemap: `sweep` compares disk and rows; `repair` mends one
//! object; `orphans` bytes without a row; `trash` deletion from S3; `scrub` checksums.

mod orphans;
mod repair;
mod scrub;
mod sweep;
mod trash;

use std::{sync::Arc, time::Duration};

use cluster_log::{Subscription, Update};
use platform_runtime::spawn;
use state_cluster::objects::{self, ObjectId, Record};
use state_machine::{Domain, blobs, chat_files};

pub(crate) use self::scrub::ScrubProgress;
use crate::{Store, Volume, census, placement::Repair, regions, stamps};

/// How soon a reason for work is noticed.
const TICK: Duration = Duration::from_secs(1);

/// What an event of the log means for the store.
enum Change {
    /// An object is complete.
    Stored(ObjectId),
    /// An object is deleted.
    Gone(ObjectId),
    /// An object has one copy less.
    Unlisted,
    /// At most the counts have changed.
    Other,
}

/// Starts the tasks.
pub(crate) fn start<F: crate::FileDomain>(store: &Store) {
    spawn(store, follow::<F>(store.clone(), store.0.node.log.subscribe(), file_change));
    start_others(store);
}

/// It is not generic, so that its tasks are compiled here and not in the caller.
fn start_others(store: &Store) {
    let node = Arc::clone(&store.0.node);
    spawn(store, follow::<blobs::Blobs>(store.clone(), node.log.subscribe(), blob_change));
    spawn(store, follow::<objects::Objects>(store.clone(), node.log.subscribe(), copy_change));

    for volume in store.volumes() {
        spawn(store, keep_volume(Arc::clone(volume)));
    }
    spawn(store, scrub::run(store.clone()));
    spawn(store, census::publish(store.clone()));
    spawn(store, regions::learn(store.clone()));
    spawn(store, stamps::run(store.clone()));

    // Requests need it until the node stops.
    spawn::task(async move { node.presence.follow(&node.mesh).await });
}

fn spawn(store: &Store, task: impl Future<Output = ()> + Send + 'static) {
    store.0.upkeep.spawn(spawn::boxed(store.0.stopping.clone().run_until_cancelled_owned(task)));
}

async fn keep_volume(volume: Arc<Volume>) {
    let collection = volume.collection;
    while volume.node.log.read(move |rows| objects::is_used(rows, collection)).await != Ok(true) {
        volume.agenda.until_event().await;
    }
    tokio::join!(sweep::run(&volume), trash::run(&volume));
}

async fn follow<D: Domain>(
    store: Store,
    mut updates: Subscription<D>,
    read: fn(D::Event) -> Change,
) {
    loop {
        let changes = match updates.next().await {
            Update::Events { events, .. } => events.into_iter().map(read).collect(),
            // Any event may have been skipped.
            _ => vec![Change::Unlisted],
        };

        store.0.census.invalidate();
        store.volumes().into_iter().for_each(|volume| volume.agenda.on_event());
        for change in changes {
            match change {
                Change::Stored(id) => check_new(store.volume(id.collection()), &id).await,
                Change::Gone(id) => store.volume(id.collection()).remove_copy(&id).await,
                Change::Unlisted => {
                    store.volumes().into_iter().for_each(|volume| volume.agenda.request_sweep());
                }
                Change::Other => {}
            }
        }
    }
}

/// A new object may have too few copies, two in one region, or one on a node that was removed while
/// it was written.
async fn check_new(volume: &Volume, id: &ObjectId) {
    let Ok(Record::Stored(object)) = volume.record(id).await else { return };
    let view = volume.view();
    match view.plan(&object, true) {
        Some(Repair::Spread) if view.targets(id.shard(), object.nodes()).is_empty() => {
            // The last sweep may have seen the absent node, and would take its return for no news.
            if !volume.agenda.wants_nodes() {
                volume.agenda.request_sweep();
            }
            volume.agenda.wait_for_nodes();
        }
        Some(Repair::Spread | Repair::Relist | Repair::Relocate) => volume.agenda.suspect(id),
        _ => {}
    }
}

fn file_change(event: chat_files::FileEvent) -> Change {
    match event {
        chat_files::FileEvent::Stored(file) => Change::Stored(file.into()),
        chat_files::FileEvent::Gone(file, _) => Change::Gone(file.into()),
        chat_files::FileEvent::Copied => Change::Other,
    }
}

fn blob_change(event: blobs::BlobEvent) -> Change {
    match event {
        blobs::BlobEvent::Stored(id) => id.parse().map_or(Change::Other, Change::Stored),
        blobs::BlobEvent::Gone(id) => id.parse().map_or(Change::Other, Change::Gone),
        blobs::BlobEvent::Copied | blobs::BlobEvent::Upload(_) => Change::Other,
    }
}

const fn copy_change(event: objects::ObjectEvent) -> Change {
    match event {
        objects::ObjectEvent::Found => Change::Other,
        objects::ObjectEvent::Unlisted => Change::Unlisted,
    }
}
