//! The keys that egresses write in the bucket of `live.store`. Unlike the names of recordings, they
//! may have folders and any characters. Pure.

use proto::{recorded_file::is_name, store::View};
use state_machine::path_claims::is_in_egress_folder;

const EXTENSIONS: [&str; 7] = ["mp4", "ogg", "webm", "mp3", "m3u8", "m4s", "jpeg"];

/// Whether a recording or an egress can have this key.
pub(crate) fn is_media(key: &str) -> bool {
    is_name(key) || has_extension(key, &EXTENSIONS)
}

/// Whether a media file counts as this cluster's. Unless the store has a folder of its own, the
/// bucket's folders may belong to other programs.
pub(crate) fn is_own(rows: &dyn View, key: &str, has_own_folder: bool) -> bool {
    has_own_folder || !key.contains('/') || is_in_egress_folder(rows, key)
}

/// Whether a running egress may write this key again and again.
pub(crate) fn is_rewritten(key: &str) -> bool {
    has_extension(key, &["m3u8", "jpeg"])
}

/// A key as a path segment or a query value. It is not percent-encoded, because proxies decode
/// `%2F`.
pub(crate) fn encode(key: &str) -> String {
    if is_name(key) { key.to_owned() } else { format!("~{}", hex::encode(key)) }
}

/// Reverses [`encode`]. Any other text is a key as it is.
pub(crate) fn decode(text: &str) -> String {
    let bytes = text.strip_prefix('~').and_then(|digits| hex::decode(digits).ok());
    bytes.and_then(|bytes| String::from_utf8(bytes).ok()).unwrap_or_else(|| text.to_owned())
}

fn has_extension(key: &str, extensions: &[&str]) -> bool {
    key.rsplit_once('.').is_some_and(|(_, extension)| extensions.contains(&extension))
}

#[cfg(test)]
mod tests {
    use super::{decode, encode, is_media};

    #[test]
    fn exports_have_folders_and_any_characters() {
        for key in ["talks/one.mp4", "a b+#ü.mp3", "shop/a.m3u8", "a_00000.m4s", "~61.jpeg"] {
            assert!(is_media(key), "{key}");
            assert_eq!(decode(&encode(key)), key);
        }
        assert!(!is_media(".stoa-cluster") && !is_media("talks/notes.txt"));
        assert_eq!([encode("talk.mp4"), encode("a/b")], ["talk.mp4", "~612f62"]);
    }
}
