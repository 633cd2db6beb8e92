//! Prepares a complete upload for keeping: finds its type, removes its metadata, and has a
//! sandboxed worker make thumbnails. It stores nothing and knows no users or limits of size.
//!
//! ```no_run
//! # async fn example() -> Result<(), im_server::files::intake::Error> {
//! let intake = im_server::files::intake::Intake::new(Some("/usr/bin/stoa-mixer".into()));
//! let prepared = intake.prepare("uploads/1".as_ref(), "uploads/1.parts".as_ref()).await?;
//! assert_eq!(prepared.media_type.mime(), "image/jpeg");
//! # Ok(())
//! # }
//! ```
//!
//! The node never decodes a pixel. The worker, `stoa-mixer thumb`, is one process for one file;
//! what it answers is checked like any upload, and if it fails the file has no thumbnails.
//!
//! Codemap: `queue` the queue and the steps; `prepared` the result; `worker` the process and its
//! answer; `disk` the blocking work.

mod disk;
mod error;
mod prepared;
mod queue;
#[cfg(test)]
mod tests;
mod worker;

pub use error::Error;
pub use prepared::{Prepared, Thumbnail, Variant};
pub use queue::Intake;
