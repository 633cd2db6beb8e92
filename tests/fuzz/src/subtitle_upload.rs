//! Subtitle files that callers upload: WebVTT, SRT, ASS and TTML, in any encoding, and lists of
//! chapters.

use media_model::subtitles::{CueList, EncodingHints, to_chapters, to_webvtt};

/// What is accepted is WebVTT that is accepted again.
///
/// # Panics
/// It is not.
pub fn subtitle_upload(data: &[u8]) {
    if let Ok(webvtt) = to_webvtt(data, EncodingHints::default()) {
        assert!(webvtt.starts_with("WEBVTT"));
        assert!(to_webvtt(webvtt.as_bytes(), EncodingHints::default()).is_ok());

        let mut excerpt = CueList::default();
        excerpt.append(&CueList::read(&webvtt).unwrap_or_default(), 500..60_000, 100);
        assert!(excerpt.into_webvtt().is_none_or(|webvtt| webvtt.starts_with("WEBVTT")));
    }
    if let Ok(chapters) = to_chapters(data, EncodingHints::default(), Some(3_600_000)) {
        assert!(chapters.webvtt.starts_with("WEBVTT"));
    }
}
