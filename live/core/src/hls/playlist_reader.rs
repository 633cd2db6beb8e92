//! Playlist reader for HLS pulls: finds new segments and paces their frames.

use std::time::Duration;

use proto::{media::MediaKind, time::Instant};

use super::MediaPlaylist;
use crate::media::Time;

/// It begins so many segments before the newest.
const BEHIND: usize = 2;
/// Most new segments at once. A reader that is further behind restarts near the live edge.
const NEW_MAX: usize = 16;
/// A cache's copy of a playlist lacks at most so many of the newest segments.
const STALE_MAX: usize = 3;
/// Initial buffering delay, which gives the next segment time to arrive. Frames may be this late
/// without rebuffering.
const AHEAD: Duration = Duration::from_secs(1);
/// Nothing waits longer than this, or than two of the longest segments, whatever its time says.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// The read position in a pulled HLS stream.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlaylistReader {
    /// The number of the next segment.
    next: Option<u64>,
    /// Pacing anchor: when a frame was forwarded, and its timestamp.
    pace: Option<(Instant, Time)>,
    /// The timestamp that sets the pace, and the last one of each track.
    leading: Time,
    last_video: Time,
    last_audio: Time,
    /// Since when all frames have been more than [`WAIT_MAX`] behind the leading timestamp.
    far_behind_since: Option<Time>,
    /// The longest segment.
    target: Duration,
    /// Whether a playlist that has ended is read from its first segment.
    plays_whole: bool,
    /// Whether `next` is still that of an earlier reader.
    is_resuming: bool,
}

impl PlaylistReader {
    /// A reader that plays a playlist that has ended from its beginning.
    #[must_use]
    pub fn playing_whole() -> Self {
        Self { plays_whole: true, ..Self::default() }
    }

    /// Repeats no segment before the number `next`, which an earlier reader has reached. It begins
    /// near the live edge all the same, because a delay would never be made up for.
    pub const fn resume(&mut self, next: Option<u64>) {
        self.next = next;
        self.is_resuming = true;
    }

    /// Sets the duration of the longest segment, which bounds how long a frame may wait.
    pub const fn set_target(&mut self, target: Duration) {
        self.target = target;
    }

    /// Takes a playlist, and returns which of its segments are new. Sequence numbers that decrease
    /// by more than a cache explains mean that the server restarted.
    pub fn take<'m>(&mut self, media: &'m MediaPlaylist) -> &'m [String] {
        let count = media.segments.len();
        if count == 0 && self.next.is_some() {
            return &[];
        }

        let end = media.first.saturating_add(count as u64);
        let lacking = self.next.and_then(|next| usize::try_from(next.checked_sub(end)?).ok());
        // The playlist of a server that has just restarted is short.
        if lacking.is_some_and(|lacking| lacking <= STALE_MAX && lacking < count) {
            return &[];
        }

        let new_max = if std::mem::take(&mut self.is_resuming) { BEHIND } else { NEW_MAX };
        let new = self.next.replace(end).and_then(|next| end.checked_sub(next));
        let new = new.and_then(|new| usize::try_from(new).ok()).filter(|new| *new <= new_max);
        let first = if self.plays_whole && media.ended { count } else { BEHIND };
        let known = count.saturating_sub(new.unwrap_or(first));
        media.segments.get(known..).unwrap_or_default()
    }

    /// When to forward a frame of another rendition, so that it keeps to this one's pace and
    /// catches up if it is late. `None`: there is no pace yet, or the timestamps are unrelated.
    #[must_use]
    pub fn due_beside(&self, now: Instant, time: Time) -> Option<Instant> {
        let (at, first) = self.pace?;
        let due = i128::from(at.0) + i128::from(time.0) - i128::from(first.0);
        let is_near = due.abs_diff(i128::from(now.0)) <= WAIT_MAX.max(self.target * 2).as_micros();
        is_near.then_some(u64::try_from(due).map_or(now, Instant))
    }

    /// When to forward a frame with this timestamp, for real-time pacing. The leading track sets
    /// the pace: a frame that trails it, as a slide does, is not late.
    pub fn due(&mut self, now: Instant, kind: MediaKind, time: Time) -> Instant {
        let last = match kind {
            MediaKind::Video => &mut self.last_video,
            MediaKind::Audio => &mut self.last_audio,
        };
        let has_stepped_back = time < std::mem::replace(last, time);
        let takes_lead = self.has_gone_on_alone(time) || has_stepped_back;
        let time = if takes_lead { time } else { time.max(self.leading) };
        self.leading = time;

        let pace = self.pace.filter(|(_, first)| Duration::from_micros(first.since(time)) <= AHEAD);
        let due = pace.map(|(at, first)| at + Duration::from_micros(time.since(first)));
        let wait_max = WAIT_MAX.max(self.target * 2);
        let is_near = |due: &Instant| now.since(*due) <= AHEAD && due.since(now) <= wait_max;
        due.filter(is_near).unwrap_or_else(|| {
            let (due, _) = *self.pace.insert((now + AHEAD, time));
            due
        })
    }

    /// Notes a frame, and says whether frames have been far behind the lead for [`AHEAD`]. Then the
    /// lead is from before a restart of the clock, and would let all that follows through unpaced.
    fn has_gone_on_alone(&mut self, time: Time) -> bool {
        let is_far_behind = Duration::from_micros(self.leading.since(time)) > WAIT_MAX;
        self.far_behind_since = is_far_behind.then(|| self.far_behind_since.unwrap_or(time));
        self.far_behind_since.is_some_and(|since| Duration::from_micros(time.since(since)) >= AHEAD)
    }
}
