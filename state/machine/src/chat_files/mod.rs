//! The rows and commands of chat's files, whose bytes the cluster's store keeps. Their domain is
//! `state_chat::files`.
//!
//! Codemap: `address` how messages name files; `model` rows and commands; [`rows`] tables and
//! queries.

mod address;
mod model;
pub mod rows;

use alloc::vec::Vec;

use proto::id::NodeId;

pub use self::{
    address::{Address, FileId, FileIdInvalid, Thumbnail, Variant},
    model::{
        File, FileCommand, FileEvent, Lifetimes, Media, NewFile, Part, Stage, Stored, Tombstone,
        Upload, Usage,
    },
    rows::{FILES, Position, by_id, get, is_used, list, tombstone, trash, usage},
};
use crate::{Growth, Transaction};

/// The tag of their domain.
pub const TAG: u8 = 12;
/// Most nodes that a row lists; the earliest make room.
pub const NODES_MAX: usize = 4;

impl Growth for FileCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create(_) => true,
            Self::SetLength { .. }
            | Self::Move { .. }
            | Self::Store { .. }
            | Self::Copied { .. }
            | Self::Delete { .. }
            | Self::Purged { .. }
            | Self::Expire => false,
        }
    }
}

/// Replaces the nodes that a file's row lists.
pub fn set_nodes(tx: &mut Transaction<'_>, id: FileId, nodes: Vec<NodeId>) {
    let Some(file) = get(tx, id) else { return };
    rows::update(tx, &file, |file| {
        if let Stage::Stored(stored) = &mut file.stage {
            stored.nodes = nodes;
        }
    });
}
