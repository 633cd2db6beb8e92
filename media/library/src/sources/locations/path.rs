//! Paths within a bucket or folder. Pure.

use std::fmt;

/// The longest key of S3.
const PATH_BYTES_MAX: usize = 1_024;
/// The longest name of most file systems.
const NAME_BYTES_MAX: usize = 255;
/// Most names in a path.
pub(super) const DEPTH_MAX: usize = 32;

/// A path that stays within its location: plain names, and none for the location itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct InnerPath(Vec<String>);

impl InnerPath {
    /// The error is the rest of a sentence.
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        let names: Vec<&str> = text.split('/').filter(|name| !matches!(*name, "" | ".")).collect();
        if text.len() > PATH_BYTES_MAX || names.iter().any(|name| name.len() > NAME_BYTES_MAX) {
            Err("is longer than 1024 bytes, or has a name longer than 255")
        } else if names.len() > DEPTH_MAX {
            Err("has more than 32 parts")
        } else if names.contains(&"..") {
            Err("must not contain ..")
        } else if text.contains(char::is_control) {
            Err("must not contain control characters")
        } else {
            Ok(Self(names.into_iter().map(String::from).collect()))
        }
    }

    pub(super) fn names(&self) -> &[String] {
        &self.0
    }

    /// `None` if that is no path that callers could name.
    pub(super) fn join(&self, name: &str) -> Option<Self> {
        Self::parse(&format!("{self}/{name}")).ok()
    }
}

impl fmt::Display for InnerPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join("/"))
    }
}

#[cfg(test)]
mod tests {
    use super::InnerPath;

    #[test]
    fn a_path_is_tidied_and_cannot_leave() {
        assert_eq!(InnerPath::parse("/a//./b c/..d/").unwrap().to_string(), "a/b c/..d");
        for text in ["..", "a/../../b", "a\0b", &"a/".repeat(33), &"a".repeat(256)] {
            assert!(InnerPath::parse(text).is_err(), "{text}");
        }
    }
}
