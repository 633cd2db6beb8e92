//! The keys that egresses write in the bucket of `live.store`. Unlike the names of recordings, they
//! may have folders and any characters. Pure.

use proto::recorded_file::is_name;

const EXTENSIONS: [&str; 7] = ["mp4", "ogg", "webm", "mp3", "m3u8", "m4s", "jpeg"];

/// Whether an egress may have written this key. Unless the store has a folder of its own, the
/// bucket's folders may belong to other programs.
pub(crate) fn is_export(key: &str, has_own_folder: bool) -> bool {
    has_extension(key, &EXTENSIONS) && (has_own_folder || !key.contains('/'))
}

/// Whether only the lack of such a folder keeps this key from counting as an export.
pub(crate) fn is_skipped(key: &str, has_own_folder: bool) -> bool {
    is_export(key, true) && !is_export(key, has_own_folder)
}

/// Whether a running egress may write this key again and again.
pub(crate) fn is_rewritten(key: &str) -> bool {
    has_extension(key, &["m3u8", "jpeg"])
}

/// A key as a path segment or a query value. It is not percent-encoded, because proxies decode
/// `%2F`, and the command of 0.3.0 puts a cursor into its query as it is.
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
    use super::{decode, encode, is_export, is_skipped};

    #[test]
    fn only_media_files_in_folders_of_a_shared_bucket_count_as_skipped() {
        assert!(is_skipped("shop/a.mp4", false) && !is_skipped("shop/a.mp4", true));
        assert!(!is_skipped("a.mp4", false) && !is_skipped("shop/notes.txt", false));
    }

    #[test]
    fn exports_have_folders_and_any_characters() {
        for key in ["talks/one.mp4", "a b+#ü.mp3", "shop/a.m3u8", "a_00000.m4s", "~61.jpeg"] {
            assert!(is_export(key, true), "{key}");
            assert_eq!(decode(&encode(key)), key);
        }
        assert!(!is_export(".stoa-cluster", true) && !is_export("talks/notes.txt", true));
        assert!(is_export("a b.mp3", false) && !is_export("scans/passport.jpeg", false));
        assert_eq!([encode("talk.mp4"), encode("a/b")], ["talk.mp4", "~612f62"]);
    }
}
