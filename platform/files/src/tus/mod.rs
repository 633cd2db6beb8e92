//! Resumable uploads by [tus 1.0.0](https://tus.io/protocols/resumable-upload), with the extensions
//! creation, creation-with-upload, creation-defer-length, expiration, termination and checksum.
//!
//! [`Creation`] and [`Chunk`] read requests, [`Progress`] and [`describe`] write responses, and
//! [`Uploads`] keeps the bytes. The caller keeps each upload's length, owner and expiry.

mod error;
mod request;
mod response;
#[cfg(test)]
mod tests;
mod uploads;

pub use self::{
    error::Error,
    request::{Algorithm, Checksum, Chunk, Creation, Metadata, check_version, method},
    response::{Progress, describe, with_version},
    uploads::{Bounds, Uploads, Writer},
};

const VERSION: &str = "1.0.0";

/// The header that every request but `OPTIONS` must have, and its value.
pub const REQUIRED: &[(&str, &str)] = &[("Tus-Resumable", VERSION)];
