//! The length of the manual's pages on topics. Words are counted as `wc -w` does, with the
//! examples. docs/capabilities.md says where each kind of fact belongs.

use super::File;

/// The folders of the pages on topics, and the words of one.
const TOPICS: [&str; 5] =
    ["docs/calls/", "docs/chat/", "docs/library/", "docs/operating/", "docs/streaming/"];
const TOPIC_WORDS_MAX: usize = 1_200;

/// The words of the whole manual. It has no budget, because one only compresses sentences.
pub(super) fn total(files: &[File]) -> usize {
    pages(files).map(|(_, words)| words).sum()
}

/// The pages on topics that are too long.
pub(super) fn long_topics(files: &[File]) -> Vec<String> {
    pages(files)
        .filter(|(path, _)| TOPICS.iter().any(|folder| path.starts_with(folder)))
        .filter(|(_, words)| *words > TOPIC_WORDS_MAX)
        .map(|(path, words)| format!("{path} has {words} words, of at most {TOPIC_WORDS_MAX}"))
        .collect()
}

/// The path of each page of the manual, and its words.
fn pages(files: &[File]) -> impl Iterator<Item = (&str, usize)> {
    let pages = files.iter().filter(|file| file.path.starts_with("docs/"));
    pages.filter(|file| file.path.ends_with(".md")).map(|File { path, text }| {
        (path.as_str(), text.as_deref().unwrap_or_default().split_whitespace().count())
    })
}
