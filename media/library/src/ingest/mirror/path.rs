//! The path of a request, in the one form that all its spellings share. Pure.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use crate::{api::id::AssetIds, versions::mirrored_asset_ids};

/// The longest path; object stores have the same limit.
const BYTES_MAX: usize = 1_024;
/// All but the unreserved characters of RFC 3986, and the slash.
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~').remove(b'/');

/// What a request is to be given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    Hls,
    Dash,
    /// The file as the old server has it.
    File,
}

/// A path below the old server's folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MirrorPath(String);

impl MirrorPath {
    /// Reads a path as it is in a URL, without the first slash. `None`: it could leave the folder,
    /// or is one of many names that servers take for the same file.
    #[must_use]
    pub fn parse(escaped: &str) -> Option<Self> {
        let path = percent_decode_str(escaped).decode_utf8().ok()?;
        let is_plain = |segment: &str| {
            !segment.trim_matches(['.', ' ']).is_empty()
                && !segment.contains(|it: char| it.is_control() || it == '\\' || it == ';')
        };
        (path.len() <= BYTES_MAX && path.split('/').all(is_plain)).then(|| Self(path.into()))
    }

    /// As it is in a URL.
    #[must_use]
    pub fn escaped(&self) -> String {
        utf8_percent_encode(&self.0, ESCAPED).to_string()
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    /// `None`: it is no video, but a segment, an image or a page.
    pub(crate) fn form(&self) -> Option<Form> {
        match self.0.rsplit_once('.')?.1.to_ascii_lowercase().as_str() {
            "m3u8" => Some(Form::Hls),
            "mpd" => Some(Form::Dash),
            "mp4" | "m4v" | "mov" | "webm" | "mkv" | "flv" | "mp3" | "m4a" => Some(Form::File),
            _ => None,
        }
    }

    /// The ids of its assets, whatever the old server is called.
    pub(crate) fn asset_ids(&self) -> AssetIds {
        mirrored_asset_ids(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::{Form, MirrorPath};

    #[test]
    fn every_spelling_of_a_path_names_the_same_asset() {
        let [one, other] = ["talks/Caf%C3%A9%201.MP4", "talks%2f%43af%c3%a9 1.MP4"]
            .map(|escaped| MirrorPath::parse(escaped).unwrap());
        assert!(one.asset_ids().in_order().eq(other.asset_ids().in_order()));
        assert_eq!(one.form(), Some(Form::File));
        assert_eq!(other.escaped(), "talks/Caf%C3%A9%201.MP4");
        assert_eq!(MirrorPath::parse("a%3Fb%23%2541.ts").unwrap().escaped(), "a%3Fb%23%2541.ts");
    }

    #[test]
    fn no_path_leaves_the_folder_or_is_an_alias() {
        let long = "a".repeat(1_025);
        for wrong in
            ["", "/a", "a//b", "../a", "a/%2e%2e/b", "./a", "a%5Cb", "a;b", "a%0A", "%FF", &long]
        {
            assert_eq!(MirrorPath::parse(wrong), None, "{wrong}");
        }
    }
}
