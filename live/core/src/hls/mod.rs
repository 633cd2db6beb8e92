//! Low-Latency HLS packaging (RFC 8216, draft-pantos-hls-rfc8216bis).
//!
//! A [`Segmenter`] holds the last minute of one stream as [segments](SEGMENT) made of parts. A file
//! name is never reused for other bytes, even after a restart, so any cache may keep a file; a
//! playlist is a pure function of the state. [`LiveEdge::availability`] decides whether a playlist
//! request must block. [`ViewerEstimate`] counts viewers. A [`Follower`] keeps a rendition in step
//! with its source. [`read_playlist`] reads the playlists of other servers, which a pull follows
//! with a [`PlaylistReader`] and a [`Pacer`]. [`Tag`] is for every reader of playlists, and
//! [`PlaylistWriter`] for every writer.
//!
//! Segments start with key frames as long as these arrive in time. Parts are offered while a frame
//! arrives at least every [`STEP_US_MAX`] microseconds; sparser frames cannot be cut into
//! conforming parts.

mod follower;
mod frame_rate;
mod pacer;
mod playlist;
mod playlist_reader;
mod query;
mod read;
mod resource;
mod segment;
mod segmenter;
mod still_picture;
mod tag;
mod viewer_estimate;
mod writer;

use std::time::Duration;

pub use self::{
    follower::Follower,
    pacer::Pacer,
    playlist::Variant,
    playlist_reader::PlaylistReader,
    query::{Availability, BlockingReload, LiveEdge, PROPAGATED_BYTES_MAX, Query, QueryError},
    read::{MediaPlaylist, MediaSegment, Playlist, PlaylistError, read_playlist},
    resource::{Key, Resource},
    segmenter::{File, Segmenter},
    tag::Tag,
    viewer_estimate::ViewerEstimate,
    writer::{Alternative, Decimal, KeyInfo, Line, PlaylistWriter, StreamInfo},
};

/// How long segments are by default.
pub const SEGMENT: Duration = Duration::from_secs(2);
/// The longest a part lasts, in microseconds. Shorter ones cost requests, and 200 ms are too short
/// for real networks.
pub const PART_US: u64 = 350_000;
/// The shortest, but for the last of a segment: 85 % (rfc8216bis 4.4.4.9).
pub const PART_US_MIN: u64 = PART_US * 85 / 100;
/// Frames at most this far apart can always be cut into such parts.
pub const STEP_US_MAX: u64 = PART_US - PART_US_MIN;
/// How long files are kept when no playlist names them any more, in microseconds.
pub const RETIRED_US: u64 = 15_000_000;

/// HLS settings of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Segments are at least about this long.
    pub segment: Duration,
    /// Longest distance of key frames that is followed; with longer ones, some segments begin
    /// without.
    pub segment_max: Duration,
    /// How far back viewers can go.
    pub window: Duration,
    /// Most bytes that are kept.
    pub bytes_max: usize,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            segment: SEGMENT,
            segment_max: Duration::from_secs(10),
            window: Duration::from_secs(60),
            bytes_max: 64 * 1024 * 1024,
        }
    }
}

/// A duration in microseconds.
fn us(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
