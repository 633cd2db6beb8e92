//! The tags of a playlist and their attribute lists (RFC 8216, 4.1 and 4.2).

/// A line like `#EXT-X-KEY:METHOD=NONE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tag<'a> {
    /// The name, without its `#`.
    pub name: &'a str,
    /// What follows the colon; empty if there is none.
    pub value: &'a str,
}

impl<'a> Tag<'a> {
    /// Reads a line, which the caller has trimmed. `None`: it is a URI, a comment or empty.
    #[must_use]
    pub fn read(line: &'a str) -> Option<Self> {
        let tag = line.strip_prefix('#').filter(|tag| tag.starts_with("EXT"))?;
        let (name, value) = tag.split_once(':').unwrap_or((tag, ""));
        Some(Self { name, value })
    }

    /// The value of an attribute without its quotes, as a lenient player reads it.
    #[must_use]
    pub fn attribute(self, wanted: &str) -> Option<&'a str> {
        let mut attributes = self.items().filter_map(|item| item.split_once('='));
        let (_, value) = attributes.find(|(name, _)| name.trim() == wanted)?;
        Some(value.trim().trim_matches('"'))
    }

    /// The parts of the value between its commas, of which those in quotes do not count.
    pub fn items(self) -> impl Iterator<Item = &'a str> {
        let mut is_quoted = false;
        self.value.split(move |letter| {
            is_quoted ^= letter == '"';
            letter == ',' && !is_quoted
        })
    }

    /// The duration that an `EXTINF` tag states, in seconds. It is finite, but may be negative.
    #[must_use]
    pub fn duration_s(self) -> Option<f64> {
        let seconds: f64 = self.value.split(',').next()?.trim().parse().ok()?;
        seconds.is_finite().then_some(seconds)
    }
}

#[cfg(test)]
mod tests {
    use super::Tag;

    #[test]
    fn only_a_line_that_begins_with_ext_is_a_tag() {
        assert_eq!(Tag::read("#EXT-X-GAP"), Some(Tag { name: "EXT-X-GAP", value: "" }));
        assert_eq!(Tag::read("#EXT-X-A:b:c"), Some(Tag { name: "EXT-X-A", value: "b:c" }));
        for line in ["", "a.ts", "# EXTINF:2", "#extinf:2", " #EXTINF:2"] {
            assert_eq!(Tag::read(line), None, "{line}");
        }
    }

    #[test]
    fn an_attribute_is_found_by_its_whole_name_and_never_within_quotes() {
        let tag = Tag::read(r#"#EXT-X-A:XB=1,URI="u?x,B=2", B = 3 ,stray,C="",B=4"#).unwrap();
        let values = ["URI", "B", "C", "stray"].map(|name| tag.attribute(name));
        assert_eq!(values, [Some("u?x,B=2"), Some("3"), Some(""), None]);
    }

    #[test]
    fn a_duration_is_the_finite_number_before_the_title() {
        let lines = ["#EXTINF: 2.5 ,a,b", "#EXTINF:4", "#EXTINF:inf,", "#EXTINF:,1"];
        let durations = lines.map(|line| Tag::read(line).unwrap().duration_s());
        assert_eq!(durations, [Some(2.5), Some(4.0), None, None]);
    }
}
