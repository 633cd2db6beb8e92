//! Integrity: nothing on a node's disk is trusted for being there.
//!
//! A node's data is its log, its snapshot and its rows. The rows can be made of the other two, and
//! those of the rows. So one damaged part is mended from the others, and failing that from the
//! peers. What cannot be mended without a loss is refused. See decision 18.
//!
//! Codemap: `folder` the checks of a start; `checkup` asking the other voters; `disk` a full or
//! hung disk; `upkeep` the scrub, and giving space back. What they find is in [`crate::condition`].

pub(crate) mod checkup;
pub(crate) mod disk;
pub(crate) mod folder;
pub(crate) mod upkeep;
