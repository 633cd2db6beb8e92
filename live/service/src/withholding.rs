//! Which bans keep more than the live stream from its viewers.

use proto::{id::StreamName, store::View};
use state_streams::stream_bans::{self, Target};

/// What the reason of a ban begins with that a review has made.
pub(crate) const REVIEW_REASON: &str = "review: ";

/// What a review has found, if the stream is banned for that.
#[must_use]
pub fn review_block(rows: &dyn View, stream: StreamName) -> Option<String> {
    let ban = stream_bans::find(rows, &Target::stream(stream))?;
    ban.reason.strip_prefix(REVIEW_REASON).map(String::from)
}

/// Whether a stream has a ban that keeps its recorded past from its viewers.
pub(crate) fn withholds_recordings(rows: &dyn View, stream: StreamName) -> bool {
    stream_bans::covers_recordings(rows, &Target::stream(stream.clone()))
        || review_block(rows, stream).is_some()
}
