//! What work in the background goes through, so that it does not delay a write to the log.
//!
//! Every acknowledgement waits for an `fdatasync`, and that waits for whatever the disk was given
//! before it. Syncing a gigabyte at once, or deleting one, takes the disk for about half a second.
//! So both are done in steps, between which the log has its turn. See decision 20.
//!
//! Codemap: `paced_writer` writes a file in steps; `freeing` removes one in steps; `priority` lets
//! computations yield the processor; `temporary_space` counts the bytes that will come back.

mod freeing;
mod paced_writer;
mod priority;
mod temporary_space;

use std::fs::File;

pub use self::{
    freeing::{
        FREE_STEP_BYTES, ScratchFile, keep_whole, open, remove_dir_all, remove_file, rename,
        wait_until_freed,
    },
    paced_writer::PacedWriter,
    priority::{lower_priority, with_low_priority},
    temporary_space::{count_as_temporary, temporary_bytes},
};

/// Whether a file is on a disk of this machine. Others gain nothing by steps, and some file systems
/// over buckets upload a whole file at each sync.
#[cfg(target_os = "linux")]
fn is_local(file: &File) -> bool {
    /// FUSE, NFS, CIFS and SMB 2, from statfs(2).
    const REMOTE_MAGICS: [u32; 4] = [0x6573_5546, 0x6969, 0xff53_4d42, 0xfe53_4d42];

    let magic = rustix::fs::fstatfs(file).ok().and_then(|system| u32::try_from(system.f_type).ok());
    magic.is_some_and(|magic| !REMOTE_MAGICS.contains(&magic))
}

#[cfg(not(target_os = "linux"))]
fn is_local(_file: &File) -> bool {
    true
}
