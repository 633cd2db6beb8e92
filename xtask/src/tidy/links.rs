//! Links between Markdown pages: each leads somewhere, and each page of the manual is in the
//! contents.

use std::collections::BTreeMap;

use super::File;

const CONTENTS: &str = "docs/SUMMARY.md";
const MANUAL: &str = "docs/";

/// Links to a file or a heading that does not exist.
pub(crate) fn dangling(files: &[File]) -> Vec<String> {
    let pages = pages(files);
    let mut broken = Vec::new();

    for (page, text) in &pages {
        for link in links(text) {
            let (path, anchor) = resolve(page, link);
            let has_file = files.iter().any(|file| is_within(&file.path, &path));
            let has_heading = match (anchor, pages.get(path.as_str())) {
                (Some(anchor), Some(text)) => anchors(text).any(|known| known == anchor),
                _ => true,
            };
            if !has_file || !has_heading {
                broken.push(format!("{page}: the link to {link} leads nowhere"));
            }
        }
    }
    broken
}

/// Pages of the manual that its contents do not list, so that the book lacks them.
pub(crate) fn unlisted(files: &[File]) -> Vec<String> {
    let mut pages = pages(files);
    let contents = pages.remove(CONTENTS).unwrap_or_default();
    for link in links(contents) {
        let (path, _) = resolve(CONTENTS, link);
        pages.remove(path.as_str());
    }

    let lost = pages.into_keys().filter(|page| page.starts_with(MANUAL));
    lost.map(|page| format!("{page} is not in {CONTENTS}")).collect()
}

/// The text of each page, by its path. Those of released versions stay as they were.
fn pages(files: &[File]) -> BTreeMap<&str, &str> {
    let is_page = |path: &str| path.ends_with(".md") && !path.starts_with("tests/released/");
    let pages = files.iter().filter(|file| is_page(&file.path));
    pages.filter_map(|file| Some((file.path.as_str(), file.text.as_deref()?))).collect()
}

/// The lines outside fenced code blocks.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    let mut is_code = false;
    text.lines().filter(move |line| {
        is_code ^= line.trim_start().starts_with("```");
        !is_code
    })
}

/// The targets of a page's links within the repository.
fn links(text: &str) -> impl Iterator<Item = &str> {
    let spans = prose(text).flat_map(|line| line.split('`').step_by(2));
    let targets = spans.flat_map(|span| span.split("](").skip(1));
    let targets = targets.filter_map(|rest| Some(rest.split_once(')')?.0));
    targets.filter(|target| !target.contains(':'))
}

/// The path from the root that a link on `page` names, and its anchor.
fn resolve<'a>(page: &str, link: &'a str) -> (String, Option<&'a str>) {
    let (relative, anchor) = match link.split_once('#') {
        Some((relative, anchor)) => (relative, Some(anchor)),
        None => (link, None),
    };
    if relative.is_empty() {
        return (page.to_owned(), anchor);
    }

    let mut segments: Vec<&str> = page.split('/').collect();
    segments.pop();
    for segment in relative.split('/') {
        match segment {
            "" | "." => {}
            ".." => drop(segments.pop()),
            name => segments.push(name),
        }
    }
    (segments.join("/"), anchor)
}

/// The anchors of a page's headings, as GitHub makes them.
pub(super) fn anchors(text: &str) -> impl Iterator<Item = String> {
    let headings = prose(text).filter_map(|line| line.strip_prefix('#'));
    headings.map(|heading| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.replace(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter), "")
    })
}

/// Whether a file is `path`, or lies below it.
fn is_within(file: &str, path: &str) -> bool {
    file.strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
