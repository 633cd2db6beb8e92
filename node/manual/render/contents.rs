//! The table of contents: which pages the book has, and in which order.

use super::links::{is_url, resolve};

/// The page with the contents. Each `## heading` is a part, and each `- [title](link)` a chapter.
pub(super) const CONTENTS: &str = "docs/SUMMARY.md";

pub(super) struct Contents {
    pub(super) parts: Vec<Part>,
}

pub(super) struct Part {
    pub(super) title: String,
    pub(super) chapters: Vec<Chapter>,
}

pub(super) struct Chapter {
    pub(super) title: String,
    /// From the repository's root, or a URL.
    pub(super) path: String,
}

impl Contents {
    pub(super) fn parse(markdown: &str) -> Self {
        let mut parts: Vec<Part> = Vec::new();

        for line in markdown.lines() {
            if let Some(title) = line.strip_prefix("## ") {
                parts.push(Part { title: title.to_owned(), chapters: Vec::new() });
            } else if let (Some(part), Some(chapter)) = (parts.last_mut(), Chapter::parse(line)) {
                part.chapters.push(chapter);
            }
        }
        Self { parts }
    }

    /// The chapters that are Markdown, in the order of reading.
    pub(super) fn pages(&self) -> impl Iterator<Item = &Chapter> {
        let chapters = self.parts.iter().flat_map(|part| &part.chapters);
        chapters.filter(|chapter| !is_url(&chapter.path))
    }

    /// The title of the part that has a page.
    pub(super) fn part_of(&self, path: &str) -> &str {
        let has_page = |part: &&Part| part.chapters.iter().any(|chapter| chapter.path == path);
        self.parts.iter().find(has_page).map_or("", |part| &part.title)
    }
}

impl Chapter {
    fn parse(line: &str) -> Option<Self> {
        let (title, rest) = line.strip_prefix("- [")?.split_once("](")?;
        let (link, _) = rest.split_once(')')?;
        let path = if is_url(link) { link.to_owned() } else { resolve(CONTENTS, link) };
        Some(Self { title: title.to_owned(), path })
    }
}
