//! The way past a command that makes the state machine panic.
//!
//! A node cannot tell whether the others panic too, so it stops, and the operator names the command
//! to every node. A named command is not run at all: what a node does with it depends neither on
//! its program nor on the damage that caused the panic. Each node notes the skip in a row, and
//! purges its log past the entry, so that no node replays it later.

use std::{
    fmt,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    str::FromStr,
};

use proto::store::{Batch, View, space};

/// Commands that were skipped; the index and the checksum follow.
const SKIPPED_PREFIX: &[u8] = &[space::CLUSTER, b's'];

/// A command in the log, written `INDEX:CHECKSUM`. With the checksum, a mistyped or forgotten name
/// skips no other command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommandName {
    /// The index of its entry.
    pub index: u64,
    /// The CRC-32 of its bytes.
    pub checksum: u32,
}

impl CommandName {
    pub(crate) fn of(index: u64, command: &[u8]) -> Self {
        Self { index, checksum: crc32fast::hash(command) }
    }

    /// The row that notes that the command was skipped.
    pub(crate) fn skipped_row(self) -> Batch {
        let mut batch = Batch::new();
        batch.put(self.key(), Vec::new());
        batch
    }

    pub(crate) fn was_skipped(self, view: &dyn View) -> bool {
        view.get(&self.key()).is_some()
    }

    fn key(self) -> Vec<u8> {
        [SKIPPED_PREFIX, &self.index.to_be_bytes(), &self.checksum.to_be_bytes()].concat()
    }
}

impl fmt::Display for CommandName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{:08x}", self.index, self.checksum)
    }
}

impl FromStr for CommandName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let name = text.split_once(':').and_then(|(index, checksum)| {
            let checksum = u32::from_str_radix(checksum, 16).ok()?;
            Some(Self { index: index.parse().ok()?, checksum })
        });
        name.ok_or("expected INDEX:CHECKSUM, as the node printed it when it stopped")
    }
}

/// Runs the state machine, and returns the message of its panic as an error.
pub(crate) fn catch_panic<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(run)).map_err(|thrown| {
        let formatted = thrown.downcast_ref::<String>().cloned();
        let message = formatted.or_else(|| thrown.downcast_ref::<&str>().map(ToString::to_string));
        // The store throws a value of its own over unreadable rows, and catches that itself.
        message.unwrap_or_else(|| resume_unwind(thrown))
    })
}
