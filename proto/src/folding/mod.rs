//! How search compares texts, on the server and in the native client's store.
//!
//! `web/im/src/folding.ts` has the same rules, and all three searches are tested with
//! `tests/conformance/search-vectors.json`.
//!
//! Codemap: `forms` which characters count as one; `marks` what people leave out; `terms` what a
//! query asks for.

mod forms;
mod marks;
mod terms;

pub use self::{
    forms::folded,
    marks::without_marks,
    terms::{TERMS_MAX, has_terms, searchable, terms_of},
};

/// Names the rules, for whoever stores folded text: what has another version must be folded again.
/// Raise the first number with every change of them, and when `icu_properties` learns a new version
/// of Unicode. The second is the version of the standard library's cases.
pub const VERSION: (u8, u8) = (3, char::UNICODE_VERSION.0);
