//! What this node does about one object, as `placement` decides.

use std::{io, sync::Arc};

use proto::{error::NodeError, id::NodeId};
use state_cluster::objects::{self, Collection, Object, ObjectId, Objects, Record};
use state_library::library::OwnerSearch;
use state_machine::{blobs, chat_files};

use crate::{
    Operation, PAGE_ROWS, Volume,
    peers::{self, Urgency},
    placement::{ClusterView, Repair},
};

/// Steps for one object in one go: a copy at a time, and one each to fetch and to list its own.
const STEPS_MAX: usize = blobs::NODES_MAX + 2;

/// How far an object has come.
pub(super) enum Outcome {
    /// This node can do no more for it until circumstances change.
    Done,
    /// It needs another attempt.
    Later,
    /// No node has a sound copy.
    Lost(Object),
}

/// Takes the steps that an object needs of this node.
pub(super) async fn mend(volume: Arc<Volume>, id: ObjectId) -> Outcome {
    for _ in 0..STEPS_MAX {
        match step(&volume, &id).await {
            Ok(Some(outcome)) => return outcome,
            Ok(None) => {}
            Err(_) if volume.record(&id).await == Ok(Record::Deleted) => return Outcome::Done,
            Err(error) => {
                volume.record_failure(&id, Operation::Copy, &error);
                volume.agenda.wait_for_nodes();
                return Outcome::Later;
            }
        }
    }
    Outcome::Later
}

/// Takes one step by the current row; `None`: another may follow.
async fn step(volume: &Arc<Volume>, id: &ObjectId) -> io::Result<Option<Outcome>> {
    if volume.reason_to_stand_aside().is_some() {
        return Ok(Some(Outcome::Later));
    }

    let Record::Stored(object) = volume.record(id).await.map_err(io::Error::other)? else {
        volume.agenda.set_missing(id, false);
        return Ok(Some(Outcome::Done));
    };
    let has_copy = volume.folder.has_copies(std::slice::from_ref(&object)).await? == [true];
    let view = volume.view();
    let repair = view.plan(&object, has_copy);
    volume.agenda.set_missing(id, repair == Some(Repair::Refetch));

    match repair {
        None => Ok(Some(Outcome::Done)),
        Some(Repair::Refetch) => refetch(volume, object).await,
        Some(Repair::Spread) => spread(volume, &view, &object).await,
        Some(Repair::Adopt) => {
            volume.take_copy(&object).await?;
            list_copy(volume, &view, &object, view.own).await.map(|()| None)
        }
        Some(Repair::Relist) => {
            let holder = view.holders(&object).first().copied().unwrap_or(view.own);
            list_copy(volume, &view, &object, holder).await.map(|()| None)
        }
        Some(Repair::Relocate) => relocate(volume, &view, &object).await,
        Some(Repair::Discard) => discard(volume, &view, &object).await.map(Some),
        Some(Repair::MoveToBucket) => move_to_bucket(volume, &object).await.map(Some),
        // The node that has it may be a removed one, which cannot list it.
        Some(Repair::Search) if volume.is_elsewhere(&object).await => {
            volume.take_copy(&object).await.map(|()| None)
        }
        Some(Repair::Search) => Ok(Some(Outcome::Lost(object))),
    }
}

/// Replaces this node's missing copy, or else has the row tell the truth.
async fn refetch(volume: &Arc<Volume>, object: Object) -> io::Result<Option<Outcome>> {
    let Err(error) = volume.take_copy(&object).await else { return Ok(None) };
    let stands_aside =
        error.kind() == io::ErrorKind::ResourceBusy || volume.reason_to_stand_aside().is_some();
    if stands_aside {
        return Err(error);
    }

    volume.record_failure(&object.id, Operation::Copy, &error);
    if object.nodes().len() == 1 {
        return Ok(Some(Outcome::Lost(object)));
    }
    let unlist = objects::ObjectCommand::Unlist { object: object.id, node: volume.node.id };
    volume.submit::<Objects>(&unlist).await.map(|()| None).map_err(io::Error::other)
}

async fn spread(
    volume: &Arc<Volume>,
    view: &ClusterView,
    object: &Object,
) -> io::Result<Option<Outcome>> {
    let mut targets = view.targets(object.id.shard(), object.nodes());
    if targets.is_empty() {
        volume.agenda.wait_for_nodes();
        return Ok(Some(Outcome::Done));
    }

    let target =
        peers::copy(volume, &mut targets, &object.id, &object.parts, Urgency::Repair).await?;
    // The copy may have taken long, and another holder may have changed the row.
    let Record::Stored(object) = volume.record(&object.id).await.map_err(io::Error::other)? else {
        return Ok(Some(Outcome::Done));
    };
    if !object.nodes().contains(&target) || object.is_lost {
        list_copy(volume, &volume.view(), &object, target).await?;
    }
    Ok(None)
}

/// Lists a copy in another region in place of this node's, which is then a spare one.
async fn relocate(
    volume: &Arc<Volume>,
    view: &ClusterView,
    object: &Object,
) -> io::Result<Option<Outcome>> {
    let mut targets = view.relocation_targets(object);
    if targets.is_empty() {
        volume.agenda.wait_for_nodes();
        return Ok(Some(Outcome::Done));
    }
    let target =
        peers::copy(volume, &mut targets, &object.id, &object.parts, Urgency::Repair).await?;

    // The copy may have taken long. With another row, or a target that leaves, it is replanned.
    let is_unchanged = volume.record(&object.id).await == Ok(Record::Stored(object.clone()));
    if is_unchanged && volume.view().stays(target) {
        submit_copied(volume, &object.id, target, vec![view.own]).await?;
    }
    Ok(None)
}

/// Adds a node to an object's row, in place of those whose copies it replaces.
async fn list_copy(
    volume: &Arc<Volume>,
    view: &ClusterView,
    object: &Object,
    to: NodeId,
) -> io::Result<()> {
    if object.is_lost {
        let found = objects::ObjectCommand::Found { object: object.id.clone(), node: to };
        return volume.submit::<Objects>(&found).await.map_err(io::Error::other);
    }

    let lost = view.replaced_by(object, to);
    // The leaving node's disk is erased next, and may have the only sound copy.
    if lost.iter().any(|node| view.leaving.contains(node)) {
        verify_holders(volume, view, object).await?;
    }

    submit_copied(volume, &object.id, to, lost).await
}

async fn submit_copied(
    volume: &Volume,
    id: &ObjectId,
    to: NodeId,
    lost: Vec<NodeId>,
) -> io::Result<()> {
    let listed = match id.file() {
        Some(file) => {
            volume.submit_for_file(&chat_files::FileCommand::Copied { file, to, lost }).await
        }
        None => {
            let copied = blobs::BlobCommand::Copied { id: id.to_string(), to, lost };
            volume.submit::<blobs::Blobs>(&copied).await
        }
    };
    listed.map_err(io::Error::other)
}

/// Has each holder in reach check its copy against the checksums, and replace a damaged one.
async fn verify_holders(
    volume: &Arc<Volume>,
    view: &ClusterView,
    object: &Object,
) -> io::Result<()> {
    for holder in view.holders(object).into_iter().filter(|holder| view.reachable.contains(holder))
    {
        if holder == view.own {
            volume.take_copy(object).await?;
        } else {
            peers::copy(volume, &mut vec![holder], &object.id, &object.parts, Urgency::Repair)
                .await?;
        }
    }
    Ok(())
}

/// Removes a spare copy, once it has been spare for long and every holder has verified its own.
async fn discard(volume: &Arc<Volume>, view: &ClusterView, object: &Object) -> io::Result<Outcome> {
    let is_due = || volume.agenda.spare_for(&object.id) >= volume.lost_after;
    let holders = view.holders(object);
    if !is_due() || !holders.iter().all(|holder| view.reachable.contains(holder)) {
        return Ok(Outcome::Later);
    }
    verify_holders(volume, view, object).await?;

    // Another node may have asked for this copy meanwhile, or a holder may be leaving.
    let _only_one = volume.locks.lock(&object.id).await;
    volume.node.log.linearizable().await.map_err(io::Error::other)?;
    let is_unchanged = volume.record(&object.id).await == Ok(Record::Stored(object.clone()));
    if !is_due() || !is_unchanged || volume.view().holders(object) != holders {
        return Ok(Outcome::Later);
    }

    volume.remove_unless_foreign(&object.id).await?;
    volume.agenda.forget_spare(&object.id);
    Ok(Outcome::Done)
}

/// The copy was left by a crash or a restore. Without a bucket it is served from here.
async fn move_to_bucket(volume: &Volume, object: &Object) -> io::Result<Outcome> {
    let Some(bucket) = volume.bucket() else { return Ok(Outcome::Done) };
    let is_damaged = volume.agenda.damaged_in_bucket().contains(&object.id);

    for part in &object.parts {
        match bucket.len(&object.id.part(part.variant).to_string()).await {
            Ok(bytes) if bytes == part.bytes && !is_damaged => {}
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ if !volume.verify(&object.id, part, u64::MAX).await? => return Ok(Outcome::Done),
            _ => volume.upload(&object.id, &[*part]).await.map_err(io::Error::other)?,
        }
    }
    volume.agenda.set_in_bucket(&object.id, true);
    volume.agenda.set_damaged_in_bucket(&object.id, false);
    volume.remove_unless_foreign(&object.id).await.map(|()| Outcome::Done)
}

/// Records that objects are lost, with the assets that need them.
pub(super) async fn record_losses(volume: &Volume, lost: &[Object]) -> Result<(), NodeError> {
    let mut search = OwnerSearch::new(lost.iter().map(|object| object.id.to_string()));
    let mut is_over = lost.is_empty() || volume.collection != Collection::Library;
    while !is_over {
        let advance = volume.node.log.read(move |rows| (search.advance(rows, PAGE_ROWS), search));
        (is_over, search) = advance.await?;
    }

    for object in lost {
        if !object.is_in_use {
            // Nobody would miss it, and nobody could delete it. Backups leave such blobs out.
            let abandon = blobs::BlobCommand::Abandon { id: object.id.to_string() };
            volume.submit::<blobs::Blobs>(&abandon).await?;
        }

        // Every node searches, and the first one's command is enough.
        if volume.record(&object.id).await? == Record::Stored(object.clone()) {
            // Finding: objectsLost.
            tracing::error!(object = %object.id, "no node has a sound copy of a stored object");
            let lose = objects::ObjectCommand::Lose {
                object: object.id.clone(),
                listed: object.nodes().to_vec(),
                assets: search.owners(object.id.as_str()),
            };
            volume.submit::<Objects>(&lose).await?;
        }
        volume.agenda.set_missing(&object.id, false);
    }
    Ok(())
}
