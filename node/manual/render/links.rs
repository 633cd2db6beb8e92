//! Where the links of Markdown pages lead in the book. All addresses in it are relative, so that it
//! works under any path prefix.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    contents::{CONTENTS, Contents},
    in_repository,
};

/// How pages name what `cargo xtask up` serves beside the book. The reader's own node has it too.
const OWN_NODE: &str = "http://127.0.0.1:7880/docs/";

/// Translates links, and collects the files that they bring into the book.
pub(super) struct Links {
    pages: BTreeSet<String>,
    /// The paths of linked pictures, by their addresses.
    pub(super) images: BTreeMap<String, String>,
    /// The same of other linked files, such as a proxy's configuration. Each is shown on a page.
    pub(super) listings: BTreeMap<String, String>,
}

/// What becomes of a link.
pub(super) enum Destination {
    Href(String),
    /// A path in the repository that the book can only name.
    Source(String),
}

impl Links {
    pub(super) fn new(contents: &Contents) -> Self {
        let pages = contents.pages().map(|chapter| chapter.path.clone());
        let pages = pages.chain([CONTENTS.to_owned()]).collect();
        Self { pages, images: BTreeMap::new(), listings: BTreeMap::new() }
    }

    /// Where a link of the Markdown file `page` leads.
    pub(super) fn follow(&mut self, page: &str, link: &str) -> Destination {
        let root = root_of(&address(page));
        if is_url(link) || link.starts_with('#') {
            return Destination::Href(href_of_url(&root, link));
        }

        let (relative, anchor) = link.split_at(link.find('#').unwrap_or(link.len()));
        let path = resolve(page, relative);
        let file = in_repository(&path);
        if self.pages.contains(&path) {
            return Destination::Href(format!("{root}{}{anchor}", address(&path)));
        }
        if !file.exists() {
            return Destination::Href(link.to_owned());
        }
        // A folder may hold what was installed or generated there, such as keys. With Rust in the
        // book, the program would be linked again after edits of crates that it does not use.
        if file.is_dir() || path.ends_with(".rs") {
            return Destination::Source(path);
        }

        let is_image = [".png", ".jpg", ".svg"].iter().any(|ending| path.ends_with(ending));
        let (files, address) = if is_image {
            (&mut self.images, address(&path))
        } else {
            (&mut self.listings, format!("source/{path}.html"))
        };
        let href = format!("{root}{address}");
        files.insert(address, path);
        Destination::Href(href)
    }
}

/// The address of a page or picture below `/docs/`, from its path in the repository.
pub(super) fn address(path: &str) -> String {
    if path == "README.md" {
        return "index.html".to_owned();
    }
    let path = path.strip_prefix("docs/").unwrap_or(path);
    match path.strip_suffix(".md") {
        Some(stem) => format!("{}.html", stem.to_lowercase()),
        None => path.to_owned(),
    }
}

/// The way from an address up to the book's root, such as `../`.
pub(super) fn root_of(address: &str) -> String {
    "../".repeat(address.matches('/').count())
}

pub(super) fn is_url(link: &str) -> bool {
    link.contains(':')
}

/// A URL as it is, unless it names the node's own `/docs/`.
pub(super) fn href_of_url(root: &str, url: &str) -> String {
    url.strip_prefix(OWN_NODE).map_or_else(|| url.to_owned(), |rest| format!("{root}{rest}"))
}

/// The path from the repository's root that a relative link on `page` names.
pub(super) fn resolve(page: &str, relative: &str) -> String {
    let mut segments: Vec<&str> = page.split('/').collect();
    segments.pop();

    for segment in relative.split('/') {
        match segment {
            "" | "." => {}
            ".." => drop(segments.pop()),
            name => segments.push(name),
        }
    }
    segments.join("/")
}
