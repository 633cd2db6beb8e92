//! The manual as a book: the pages that `docs/SUMMARY.md` lists, as HTML with contents and search.
//!
//! `build.rs` renders them with `render/`, and adds the style and the scripts in `assets/`. A node
//! renders and compresses nothing. It sends these bytes from the program's file, so they take
//! memory only once they are read.
//!
//! `synonyms.txt` has the words that the search takes for one another. The search itself is
//! `web/src/manual`, which `cargo xtask pages` bundles into `bundle/`.
//!
//! Only `node` uses this crate, because whatever does is compiled again after each edit of a page.

#[cfg(test)]
mod tests;

/// A file of the book.
#[derive(Debug)]
pub struct File {
    /// Its address below `/docs/`.
    pub path: &'static str,
    /// Its `Content-Type`.
    pub media_type: &'static str,
    /// Changes with its bytes.
    pub hash: u64,
    /// Its bytes.
    pub plain: &'static [u8],
    /// The same in gzip, unless they are compressed already.
    pub gzip: Option<&'static [u8]>,
}

static FILES: &[File] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// The file at a path below `/docs/`. A page also answers without its ending, and with `.md`, by
/// which error messages and alerts name it. A folder, with its slash, has its first page.
#[must_use]
pub fn find(path: &str) -> Option<&'static File> {
    let index = format!("{path}index");
    let is_folder = path.is_empty() || path.ends_with('/');
    let stem = if is_folder { index.as_str() } else { path.strip_suffix(".md").unwrap_or(path) };
    FILES.iter().find(|file| file.path == path || file.path.strip_suffix(".html") == Some(stem))
}
