//! All stored bytes as one kind of object, and the list of those that are lost.
//!
//! Chat's files have their rows in [`state_machine::chat_files`], the library's files and
//! recordings in [`state_machine::blobs`]. This module shows both alike, so that one store keeps,
//! counts, checks and backs up all of them.
//!
//! An object is lost when no member of the cluster has a sound copy. That is recorded, so that
//! every node answers alike, and it is undone as soon as a node reports a copy.
//!
//! Codemap: `model` ids, objects and commands; `rows` queries across the domains.

mod model;
mod rows;
#[cfg(test)]
mod tests;

use alloc::{string::String, vec, vec::Vec};

use proto::{error::NodeError, id::NodeId};
pub use state_machine::losses::{Loss, is_lost, losses};
use state_machine::{
    Domain, Growth, Transaction, blobs, chat_files,
    losses::{LOSSES, TAG, forget},
};

pub use self::{
    model::{
        Collection, Object, ObjectCommand, ObjectEvent, ObjectId, ObjectIdInvalid, Part, PartName,
        Record,
    },
    rows::{Page, is_used, page, record, row_prefixes, trash},
};

/// The domain of losses.
pub struct Objects;

impl Domain for Objects {
    const TAG: u8 = TAG;
    const TRACE_NAME: &'static str = "state::objects::Objects";
    type Command = ObjectCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ObjectEvent;

    fn apply(tx: &mut Transaction<'_>, command: ObjectCommand) -> Result<(), NodeError> {
        match command {
            ObjectCommand::Unlist { object, node } => unlist(tx, &object, node),
            ObjectCommand::Lose { object, listed, assets } => lose(tx, &object, &listed, assets),
            ObjectCommand::Found { object, node } => recover(tx, &object, node),
        }
        Ok(())
    }
}

impl Growth for ObjectCommand {
    fn adds_data(&self) -> bool {
        // Its bytes were accepted before.
        false
    }
}

/// The last node stays listed, because a file that lists no node is one in S3.
fn unlist(tx: &mut Transaction<'_>, id: &ObjectId, node: NodeId) {
    let Record::Stored(object) = record(tx, id) else { return };
    if !object.nodes().contains(&node) || object.nodes().len() == 1 {
        return;
    }

    let others = object.nodes().iter().copied().filter(|listed| *listed != node);
    set_nodes(tx, id, others.collect());
    tx.emit::<Objects>(vec![ObjectEvent::Unlisted]);
}

fn lose(tx: &mut Transaction<'_>, id: &ObjectId, listed: &[NodeId], assets: Vec<String>) {
    let Record::Stored(object) = record(tx, id) else { return };
    // With other nodes in the row, a copy was reported after the search.
    if object.is_lost || object.nodes() != listed {
        return;
    }

    let loss = Loss { object: id.as_str().into(), since: tx.at, assets };
    LOSSES.put(tx, id.as_str().as_bytes(), &loss);
    tell_followers(tx, &loss);
    tx.emit::<Objects>(vec![ObjectEvent::Unlisted]);
}

fn recover(tx: &mut Transaction<'_>, id: &ObjectId, node: NodeId) {
    let Some(loss) = forget(tx, id.as_str()) else { return };
    set_nodes(tx, id, vec![node]);
    tell_followers(tx, &loss);
    tx.emit::<Objects>(vec![ObjectEvent::Found]);
}

fn tell_followers(tx: &mut Transaction<'_>, loss: &Loss) {
    for domain in tx.domains {
        (domain.follow_loss)(tx, loss);
    }
}

fn set_nodes(tx: &mut Transaction<'_>, id: &ObjectId, nodes: Vec<NodeId>) {
    match id.file() {
        Some(file) => chat_files::set_nodes(tx, file, nodes),
        None => blobs::set_nodes(tx, id.as_str(), nodes),
    }
}
