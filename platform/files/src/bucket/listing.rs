//! Takes the keys that `object_store` cannot name out of a listing. Pure.
//!
//! S3 allows any key. The library fails a whole page for one with an empty, `.` or `..` segment or
//! a control character, and lists one with a slash at either end under another key's name.

use std::borrow::Cow;

use object_store::path::Path as Key;

/// A page of `ListObjectsV2` that the library can read.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ListingPage {
    /// The page without the entries of unusable keys.
    pub xml: String,
    /// Those keys, except the markers of folders, which end with a slash.
    pub skipped_keys: Vec<String>,
}

impl ListingPage {
    /// Filters a store's answer. Whatever is no entry stays as it is, for the library to judge.
    #[must_use]
    pub fn filter(xml: &str) -> Self {
        let mut page = Self::default();
        // A key cannot imitate these tags, because its `<` is escaped.
        for piece in xml.split_inclusive("</Contents>") {
            let (before, entry) = piece.split_once("<Contents>").unwrap_or((piece, ""));
            let Some(key) = unusable_key(entry) else {
                page.xml.push_str(piece);
                continue;
            };

            page.xml.push_str(before);
            if !key.ends_with('/') {
                page.skipped_keys.push(key.into_owned());
            }
        }
        page
    }
}

fn unusable_key(entry: &str) -> Option<Cow<'_, str>> {
    let (escaped, _) = entry.split_once("<Key>")?.1.split_once("</Key>")?;
    let Ok(key) = quick_xml::escape::unescape(escaped) else { return Some(escaped.into()) };
    let is_usable = Key::parse(&key).is_ok_and(|parsed| parsed.as_ref() == key);
    (!is_usable).then_some(key)
}

#[cfg(test)]
mod tests {
    use super::ListingPage;

    fn page(keys: &[&str]) -> String {
        let entry = |key| format!("<Contents><Key>{key}</Key><Size>1</Size></Contents>");
        let entries: String = keys.iter().map(entry).collect();
        format!("<Result>{entries}<NextContinuationToken>t</NextContinuationToken></Result>")
    }

    #[test]
    fn odd_keys_are_skipped_and_the_rest_of_the_page_stays() {
        let usable = ["in/a.mp4", "in/100% ü+?#.mp4", "in/&lt;/Contents&gt;", "in/...mp4"];
        let odd = ["in//a", "/in/a", "in/./a", "in/../a", "in/&#x1;", "in/&#0;", "in/a\tb"];

        let filtered = ListingPage::filter(&page(&[&odd[..], &["in/"], &usable].concat()));

        assert_eq!(filtered.xml, page(&usable));
        assert_eq!(filtered.skipped_keys.len(), odd.len());
        assert_eq!(ListingPage::filter(&page(&odd)).xml, page(&[]));
    }
}
