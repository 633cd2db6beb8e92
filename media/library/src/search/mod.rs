//! Search among the assets of a library.
//!
//! Each node keeps what searches compare in memory, from its first search on, and scans it. Words
//! match as substrings, so scripts without spaces need no dictionary.
//!
//! Codemap: `query` what is asked for; `term` its conditions; `index` the entries and their scan;
//! `recordings` what
//! time shift leaves out; `journal` how that and the index follow the rows.

mod index;
mod journal;
mod query;
pub(crate) mod recordings;
mod term;
#[cfg(test)]
mod tests;

use media_model::asset::Asset;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) use self::{
    index::{Candidates, Index},
    query::{Cursor, PARAMETERS, time},
};
pub use self::{
    query::Search,
    term::{AssetKind, Term},
};

/// A page of assets.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct AssetList {
    /// In the order asked for.
    pub assets: Vec<Asset>,
    /// The matches on all pages.
    pub total: usize,
    /// The `after` of the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

pub(crate) fn count_refusals(reason: &'static str) {
    metrics::counter!("stoa_library_refused_total", "reason" => reason).increment(1);
}
