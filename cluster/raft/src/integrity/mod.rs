//! Integrity: nothing on a node's disk is trusted for being there.
//!
//! A node's data is its log, its snapshot and its rows. The rows can be made of the other two, and
//! those of the rows. So one damaged part is mended from the others, and failing that from the
//! peers. What cannot be mended without a loss is refused. See decision 18.
//!
//! Codemap: `folder` the checks of a start; `cluster_id` whose data it is; `recovery` a node that
//! has lost its log; `condition` what is wrong now, and `fault` its words; `checkup` what nodes ask
//! each other, and `sums` the comparison of their rows; `disk` a full or hung disk; `upkeep` the
//! scrub, and giving space back.

pub(crate) mod checkup;
pub(crate) mod cluster_id;
pub(crate) mod condition;
pub(crate) mod disk;
pub(crate) mod fault;
pub(crate) mod folder;
pub(crate) mod recovery;
pub(crate) mod sums;
pub(crate) mod upkeep;
