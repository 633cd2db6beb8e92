//! The text track of a stream on one node. Pure.
//!
//! A player at the live edge has played the speech before its caption exists. So a caption is not
//! timed as its speech was, but shown where such a player is when the next segment is listed.

use std::{collections::VecDeque, ops::Range, time::Duration};

use bytes::Bytes;

use crate::LiveCaption;

/// Times are those of the stream's segments.
const HEADER: &str = "WEBVTT\nX-TIMESTAMP-MAP=LOCAL:00:00:00.000,MPEGTS:0\n\n";
/// A player of Low-Latency HLS is at least this far behind the edge.
const HOLD_BACK: Duration = Duration::from_secs(1);
/// A caption that waits longer for those before it is shown for less time.
const HURRY_AFTER: Duration = Duration::from_secs(2);
/// One that would wait longer is left out.
const WAIT_MAX: Duration = Duration::from_secs(12);
const SHOWN_MIN: Duration = Duration::from_secs(1);
/// The files that are kept after they have left the playlist.
const RETIRED_MAX: usize = 16;
/// After so many segments without a request, nobody has watched.
const UNWATCHED_AFTER: usize = 4;

#[derive(Debug, Default)]
pub(super) struct Track {
    /// By the names of the stream's segments, oldest first. A file never changes.
    files: VecDeque<(String, Bytes)>,
    /// Those that last into the newest segment, or follow it.
    cues: Vec<(Range<Duration>, String)>,
    /// When the newest segment begins.
    newest: Duration,
    /// The task, and the number of its next caption.
    next: (String, u64),
}

impl Track {
    pub(super) fn file(&self, name: &str) -> Option<Bytes> {
        self.files.iter().rfind(|(known, _)| known == name).map(|(_, file)| file.clone())
    }

    /// Makes the files of the `listed` segments, of which the last has this `time`. `captions` are
    /// the latest of the `task`. Returns how many of them are left out.
    pub(super) fn advance(
        &mut self,
        listed: &[&str],
        time: &Range<Duration>,
        (task, captions): (&str, &[LiveCaption]),
    ) -> usize {
        let unknown = listed.iter().rev().take_while(|name| self.file(name).is_none()).count();
        let Some((last, skipped)) = listed.split_at(listed.len() - unknown).1.split_last() else {
            return 0;
        };
        let is_watched = unknown < listed.len() && unknown <= UNWATCHED_AFTER;
        // The next broadcast of the name may go on with the time line, but not with any segment.
        let has_restarted = time.start < self.newest || unknown == listed.len();
        self.cues.retain(|(shown, _)| shown.end > time.start && !has_restarted);
        self.newest = time.start;
        let from = if self.next.0 == task { self.next.1 } else { 0 };
        let new = captions.iter().filter(|caption| is_watched && caption.number >= from);
        let edge = time.end.saturating_sub(HOLD_BACK).max(time.start);
        let left_out = new.filter(|caption| !self.place(caption, edge)).count();
        self.next = (task.into(), captions.last().map_or(from, |last| last.number + 1));

        self.files.extend(skipped.iter().map(|name| ((*name).into(), HEADER.into())));
        let cues = self.cues.iter().map(|(shown, text)| media_speech::webvtt_cue(shown, text));
        self.files
            .push_back(((*last).into(), cues.fold(HEADER.to_owned(), |all, it| all + &it).into()));
        self.files.drain(..self.files.len().saturating_sub(listed.len() + RETIRED_MAX));
        left_out
    }

    /// Shows a caption from `edge` on, or after those before it. `false`: too many wait.
    fn place(&mut self, caption: &LiveCaption, edge: Duration) -> bool {
        let start = self.cues.last().map_or(edge, |(shown, _)| shown.end.max(edge));
        let waits = start.saturating_sub(edge);
        let spoken = caption.end.duration().saturating_sub(caption.start.duration());
        let shown = if waits > HURRY_AFTER { spoken * 3 / 4 } else { spoken };
        if waits <= WAIT_MAX {
            self.cues.push((start..start + shown.max(SHOWN_MIN), caption.text.clone()));
        }
        waits <= WAIT_MAX
    }
}

#[cfg(test)]
mod tests {
    use media_model::unit::Seconds;

    use super::{Duration, HEADER, LiveCaption, RETIRED_MAX, Track};

    /// Lists three segments up to the `last`, which begins at `start_s`, while the task has so many
    /// captions of 4 s. Returns its cues.
    fn advance(track: &mut Track, last: u64, start_s: u64, captions: u64) -> String {
        let names = [last - 2, last - 1, last].map(|number| number.to_string());
        let caption = |number| LiveCaption {
            number,
            end: Seconds(4.0),
            text: format!("<{number}"),
            ..LiveCaption::default()
        };
        let captions: Vec<_> = (0..captions).map(caption).collect();
        let time = Duration::from_secs(start_s)..Duration::from_secs(start_s + 2);
        track.advance(&names.each_ref().map(String::as_str), &time, ("LT_1", &captions));
        let file = String::from_utf8(track.file(&names[2]).unwrap().into()).unwrap();
        file.strip_prefix(HEADER).unwrap().replace("00:00:", "").replace('\n', " ")
    }

    #[test]
    fn a_caption_is_shown_at_the_edge_in_every_segment_that_it_lasts_into() {
        let mut track = Track::default();
        assert_eq!(advance(&mut track, 5, 10, 1), "", "it was said before anybody watched");
        let cue = "13.000 --> 17.000 &lt;1  ";
        assert_eq!(advance(&mut track, 6, 12, 2), cue);
        assert_eq!(advance(&mut track, 6, 12, 3), cue, "a file never changes");
        assert_eq!(advance(&mut track, 7, 14, 3), format!("{cue}17.000 --> 21.000 &lt;2  "));
        assert_eq!(advance(&mut track, 9, 18, 3), "17.000 --> 21.000 &lt;2  ");
        assert_eq!((track.file("8").unwrap(), track.file("10")), (HEADER.into(), None));
        assert_eq!(advance(&mut track, 10, 0, 4), "01.000 --> 05.000 &lt;3  ", "a new time line");
        assert_eq!(advance(&mut track, 20, 2, 4), "", "another broadcast");
    }

    #[test]
    fn a_burst_is_shown_faster_and_nothing_grows() {
        let mut track = Track::default();
        advance(&mut track, 5, 10, 0);
        assert!(advance(&mut track, 6, 12, 40).ends_with("23.000 --> 26.000 &lt;3  "));
        for last in 7..99 {
            advance(&mut track, last, last * 2, 40);
        }
        assert_eq!((track.files.len(), track.cues.len()), (3 + RETIRED_MAX, 0));
    }
}
