//! What an installation tells the operator while it runs.

use super::{Error, Pin};

/// Something that the operator may want to see.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// Another process is changing the folder.
    Waiting,
    /// An engine will be made of these files.
    Planned(&'a [&'a Pin]),
    /// So many bytes of a file are there.
    Progress(&'a Pin, u64),
    /// A download is tried again after this failure.
    Retrying(&'a Error),
    /// All files are there, and are being unpacked.
    Unpacking,
}

/// Receives the progress of a download.
pub type Report<'a> = &'a (dyn Fn(Event<'_>) + Sync);
