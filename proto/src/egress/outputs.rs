//! Egress outputs: recording files and thumbnails.

use alloc::{string::String, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::{id::NodeId, time::LogTime};

/// Most files that are remembered of one egress: six days at 90 minutes each. The oldest are
/// forgotten first.
pub const FILES_MAX: usize = 100;
/// An ended egress is waited for this long until all its files are where they stay.
pub const FINALIZE_TIMEOUT: Duration = Duration::from_mins(5);

/// The outputs of an egress so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EgressOutputs {
    /// Finished files, in the order in which they were reported; at most [`FILES_MAX`].
    pub files: Vec<File>,
    /// Thumbnails that were taken, as far as nodes that ended with the egress have counted them.
    pub thumbnails: Thumbnails,
    /// What an ended egress waits for before its end is announced.
    pub waits: Option<PendingOutput>,
}

/// A finished file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// What it is called.
    pub name: String,
    /// Its length in bytes.
    pub bytes: u64,
    /// When it began.
    pub began_at: LogTime,
    /// Its length in milliseconds.
    pub duration_ms: u32,
    /// Its URL on the node that has it (only a path if that node has no public address), or in
    /// object storage.
    pub location: String,
    /// Whether its upload is still pending.
    pub is_uploading: bool,
}

/// A summary of the thumbnails taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thumbnails {
    /// The count.
    pub count: u32,
    /// When the first was taken.
    pub first_at: LogTime,
    /// When the last was taken.
    pub last_at: LogTime,
}

/// What an ended egress waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PendingOutput {
    /// This node, which made it last, finishes its files.
    Files(NodeId),
    /// Files are being uploaded.
    Store,
}

impl Thumbnails {
    /// These and `later` ones. Those that are not later have been counted.
    #[must_use]
    pub fn and(self, later: Self) -> Self {
        if later.count == 0 || self.count > 0 && later.first_at <= self.last_at {
            return self;
        }
        let first_at = if self.count == 0 { later.first_at } else { self.first_at };
        Self { count: self.count.saturating_add(later.count), first_at, last_at: later.last_at }
    }
}
