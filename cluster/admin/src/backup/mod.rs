//! Backups: of the rows alone in one file, or of rows and bytes in a folder or a bucket.
//!
//! ```text
//! rows/TIME.backup            the rows of one backup
//! rows/TIME.uploaded          the recordings of the bucket that it has
//! rows/TIME.files             the files that it needs, if it is compressed or encrypted
//! rows/TIME.manifest          whose it is, how new, and the checksums of those three
//! rows/TIME.damaged           the shared files that a check found damaged, until they are mended
//! COLLECTION/stored/XX/NAME   the objects, laid out as on a node and shared by all backups
//! uploaded/KEY                the recordings of the bucket, shared likewise
//! ```
//!
//! Codemap: the commands are `create`, `list`, `check`, `prune` and `restore`, with its
//! `restore_mark` and what it repeats of a `later` one. `places` is what the cluster knows of its
//! locations, `retention` which backups stay, and `leftovers` what a bucket hides.
//! `rows`, `fetch` and `uploaded` ask the node, for each file by a `download`; `uploaded_list` is
//! what a backup has of the bucket. A restore puts files back by `to_bucket`, and writes the
//! `rosters` of closed groups. A `receipt` tells a cluster from its clone. `catalog` the backups of
//! a location; `manifest` what each says of itself; `position` which may follow which; `contents`
//! one backup, opened. `writer` and `reader` move single files through their `encoding`, to and
//! from a `location`, under its `lock`, by way of a `local_file`.
//!
//! The commands that pass over all rows return boxed futures, so that they are compiled here, with
//! optimisation, and not with the command line.

mod catalog;
mod check;
mod contents;
mod create;
mod download;
mod encoding;
mod fetch;
mod later;
mod leftovers;
mod list;
mod local_file;
mod location;
mod lock;
mod manifest;
mod places;
mod position;
mod prune;
mod reader;
mod receipt;
mod restore;
mod restore_mark;
mod retention;
mod rosters;
mod rows;
#[cfg(test)]
mod tests;
mod to_bucket;
mod uploaded;
mod uploaded_list;
mod writer;

use std::io::Write as _;

use platform_telemetry::logging::Escaped;

pub use self::{
    check::check,
    create::{Options, write_file, write_to},
    encoding::{Encoder, Identities},
    list::{list_backups, list_locations},
    places::forget,
    restore::{Restoration, restore},
    restore_mark::refuse_unfinished_restore,
    retention::Retention,
};
use crate::output::say;

/// Faults that are printed one by one.
const FAULTS_SHOWN_MAX: usize = 20;

/// What an unconfirmed backup means, whenever it is made or read.
const UNCONFIRMED: &str = "no leader has confirmed this backup: it has what one node knew, and may lack writes that were acknowledged before it was made";

fn show_faults(faults: &[String]) -> anyhow::Result<()> {
    faults.iter().take(FAULTS_SHOWN_MAX).try_for_each(|fault| say(fault))?;
    match faults.len().saturating_sub(FAULTS_SHOWN_MAX) {
        0 => Ok(()),
        more => say(&format!("and {more} more")),
    }
}

fn warn(text: &str) {
    let _closed = writeln!(std::io::stderr(), "warning: {}", Escaped(text));
}
