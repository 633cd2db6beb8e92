//! Resumable uploads by tus. An upload has its asset's id. It grows at the node that created it,
//! and other nodes pass its chunks there; if that node is lost, it begins again at another.
//!
//! Codemap: `rest` the routes; `metadata` what a client says of the file; `chunks` from creation
//! to the last byte; `upkeep` expiry and leftovers; `signed` uploads without a token, with their
//! `signature`.

mod chunks;
mod metadata;
mod rest;
mod signature;
mod signed;
mod upkeep;

pub(crate) use self::{chunks::serve_peers, rest::endpoints, upkeep::keep_tidy};

/// The path at which uploads are created.
const ALL: &str = "/v1/assets/uploads";
