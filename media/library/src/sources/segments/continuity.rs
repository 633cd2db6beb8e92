//! Whether segments play whole when they are put one after the other. Pure.

use std::collections::BTreeMap;

use media_model::{Fault, FaultKind};

use super::{mp4::decode_times, without_bom};

/// The highest number of a track whose times are followed, which bounds the memory.
const TRACK_MAX: u32 = 0xFFFF;

/// Follows the segments of one source.
#[derive(Default)]
pub(super) struct Continuity {
    /// The decode time at which the latest segment of each MP4 track began.
    starts: BTreeMap<u32, i64>,
}

impl Continuity {
    /// Checks the next segment. Times may go back in MPEG-TS, where FFmpeg mends them.
    pub(super) fn check(&mut self, segment: &[u8]) -> Result<(), Fault> {
        if is_page(segment) {
            let message = "a segment of the source is empty, or holds text instead of media";
            return Err(Fault::new(FaultKind::Truncated, message));
        }

        let mut times = decode_times(segment);
        times.retain(|(track, _)| *track <= TRACK_MAX);
        let goes_back =
            |(track, time): &(u32, i64)| self.starts.get(track).is_some_and(|start| time <= start);
        if times.iter().any(goes_back) {
            let message = "the timestamps of the source's MP4 segments go back";
            return Err(Fault::new(FaultKind::Unsupported, message));
        }
        // Reversed, so that the first fragment of each track stays.
        self.starts.extend(times.into_iter().rev());
        Ok(())
    }
}

/// Whether an answer is empty, or text other than subtitles. All media has bytes of zero.
pub(super) fn is_page(answer: &[u8]) -> bool {
    !answer.contains(&0) && !without_bom(&String::from_utf8_lossy(answer)).starts_with("WEBVTT")
}

#[cfg(test)]
mod tests {
    use super::{Continuity, FaultKind};
    use crate::sources::segments::mp4::boxed;

    fn fragment(track: u8, time: i64) -> Vec<u8> {
        let header = boxed(b"tfhd", &[0, 0, 0, 0, 0, 0, 0, track]).unwrap();
        let mut body = vec![1, 0, 0, 0];
        body.extend(time.to_be_bytes());
        let content = [header, boxed(b"tfdt", &body).unwrap()].concat();
        boxed(b"moof", &boxed(b"traf", &content).unwrap()).unwrap()
    }

    #[test]
    fn the_times_of_each_track_must_rise() {
        let mut continuity = Continuity::default();
        for (track, time) in [(1, 0), (2, -1_024), (1, 90_000), (2, 48_000)] {
            continuity.check(&fragment(track, time)).unwrap();
        }
        assert_eq!(continuity.check(&fragment(1, 0)).unwrap_err().kind, FaultKind::Unsupported);
    }

    #[test]
    fn an_empty_answer_or_an_error_page_is_no_segment() {
        let mut continuity = Continuity::default();
        continuity.check(&[0x47, 0x40, 0x00, 0x10]).unwrap();
        assert_eq!(continuity.check(b"<p>Ung\xfcltig").unwrap_err().kind, FaultKind::Truncated);
        for answer in ["", "<html>Not found</html>"] {
            assert_eq!(continuity.check(answer.as_bytes()).unwrap_err().kind, FaultKind::Truncated);
        }
    }
}
