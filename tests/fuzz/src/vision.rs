//! What the worker that reads text in the picture prints.

use media_vision::text::{Purpose, Search};

/// The worker's log.
///
/// # Panics
/// A cue is empty, or overlaps the next.
pub fn text_log(data: &[u8]) {
    let log = String::from_utf8_lossy(data);
    for purpose in [Purpose::ReadSubtitles, Purpose::LocateSubtitles, Purpose::ReadSlides] {
        let found = Search::new(purpose, 640, 360, None).read_log(&log);
        drop((found.overlays(), found.slides()));

        let cues = found.subtitles();
        assert!(cues.iter().all(|cue| cue.time.start < cue.time.end));
        assert!(cues.is_sorted_by(|one, next| one.time.end <= next.time.start));
    }
}
