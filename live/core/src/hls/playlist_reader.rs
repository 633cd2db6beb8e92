//! Playlist reader for HLS pulls: finds new segments.

use super::MediaPlaylist;

/// It begins so many segments before the newest.
const BEHIND: usize = 2;
/// Most new segments at once. A reader that is further behind restarts near the live edge.
const NEW_MAX: usize = 16;
/// A cache's copy of a playlist lacks at most so many of the newest segments.
const STALE_MAX: usize = 3;

/// The read position in a pulled HLS stream.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlaylistReader {
    /// The number of the next segment.
    next: Option<u64>,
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
}
