//! The lines of a playlist and their attribute lists (RFC 8216, 4.1 and 4.2).

use live_core::hls::Tag;

use super::Violations;
use crate::inspect::catalogue::Kind;

/// Tags whose value is an attribute list.
const WITH_ATTRIBUTES: [&str; 9] = [
    "EXT-X-DATERANGE",
    "EXT-X-I-FRAME-STREAM-INF",
    "EXT-X-KEY",
    "EXT-X-MAP",
    "EXT-X-MEDIA",
    "EXT-X-SESSION-DATA",
    "EXT-X-SESSION-KEY",
    "EXT-X-START",
    "EXT-X-STREAM-INF",
];

/// A tag or a URI.
#[derive(Debug)]
pub(super) struct Line<'a> {
    /// From 1.
    pub(super) number: usize,
    /// Without `#`; empty for a URI.
    pub(super) tag: &'a str,
    pub(super) value: &'a str,
}

impl<'a> Line<'a> {
    pub(super) const fn is_uri(&self) -> bool {
        self.tag.is_empty()
    }

    /// The value of an attribute, without its quotes.
    pub(super) fn attribute(&self, wanted: &str) -> Option<&'a str> {
        self.as_tag().attribute(wanted)
    }

    pub(super) const fn as_tag(&self) -> Tag<'a> {
        Tag { name: self.tag, value: self.value }
    }

    fn has_attribute_list(&self) -> bool {
        let is_in_name = |it: char| it.is_ascii_uppercase() || it.is_ascii_digit() || it == '-';
        self.as_tag().items().all(|pair| {
            let Some((name, value)) = pair.split_once('=') else { return false };
            let is_value = match value.strip_prefix('"').and_then(|it| it.strip_suffix('"')) {
                Some(quoted) => !quoted.contains('"'),
                None => !value.is_empty() && !value.contains(['"', ' ']),
            };
            !name.is_empty() && name.chars().all(is_in_name) && is_value
        })
    }
}

/// The tags and URIs of a playlist, as a lenient player reads them.
pub(super) fn read<'a>(text: &'a str, violations: &mut Violations) -> Vec<Line<'a>> {
    let mut malformed = |line: Option<&Line<'_>>, cause| {
        violations.add(Kind::HLSBadM3u8Format, line, cause);
    };
    if text.starts_with('\u{feff}') {
        malformed(None, "it begins with a byte order mark");
    } else if text.lines().next() != Some("#EXTM3U") {
        malformed(None, "its first line is not #EXTM3U");
    }
    let mut lines = Vec::new();
    for (number, whole) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
        let (tag, value) = match Tag::read(whole.trim()) {
            Some(Tag { name, value }) => (name, value),
            None if whole.trim().is_empty() || whole.trim().starts_with('#') => continue,
            None => ("", whole.trim()),
        };
        let line = Line { number, tag, value };
        if whole.contains(|it: char| it.is_control() || it == char::REPLACEMENT_CHARACTER) {
            malformed(Some(&line), "it has a control character, or is not UTF-8");
        } else if WITH_ATTRIBUTES.contains(&tag) && !line.has_attribute_list() {
            malformed(Some(&line), "its attribute list is malformed");
        }
        lines.push(line);
    }
    lines
}

/// The second line with one of these tags, each of which a playlist may have once.
pub(super) fn repeated<'a>(lines: &'a [Line<'a>], tags: &[&str]) -> Option<&'a Line<'a>> {
    tags.iter().find_map(|tag| lines.iter().filter(|line| line.tag == *tag).nth(1))
}
