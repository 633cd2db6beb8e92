//! Files on disk or in an S3 bucket, their downloads, and resumable uploads.
//!
//! It knows bytes and names, and nothing of who may have them or of what they show: recordings and
//! chat bring their own routes, rights and rows.
//!
//! Codemap: [`disk`] local files and free space; [`Bucket`] S3; [`RangeRequest`] partial and
//! conditional responses; [`tus`] uploads; [`permissions`] who else may read files; [`Hashed`]
//! checksums of what passes; [`checked`] verified ranges.

mod bucket;
pub mod checked;
pub mod disk;
mod download;
mod hashed;
pub mod permissions;
pub mod tus;

pub use self::{
    bucket::{
        Addressing, Bucket, Creation, ForeignBucket, KeptVersions, LEASE_READ_EVERY, LeaseState,
        Listed, ListingPage, NodeRole, OwnCluster, Ownership, Presence, S3,
    },
    download::RangeRequest,
    hashed::Hashed,
};
