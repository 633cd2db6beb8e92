//! Data tracks: named streams of application frames, which are sent once and may be lost.

use alloc::string::String;

use serde::{Deserialize, Serialize};

use crate::id::{DataTrackId, TrackSid};

/// Most data tracks that one participant may publish at once.
pub const DATA_TRACKS_MAX: usize = 64;
/// Most data tracks of a room: a quarter of the handles, so that a free one is soon found.
pub const ROOM_DATA_TRACKS_MAX: usize = 16_384;
/// Most data tracks that one participant receives, and most that it may decide on one by one.
pub const DATA_SUBSCRIPTIONS_MAX: usize = 1_024;
/// Longest name of a custom encoding, in bytes.
pub const ENCODING_NAME_BYTES_MAX: usize = 32;

/// A published data track.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataTrack {
    /// Its name for clients: `DTR_` and 12 characters.
    pub sid: TrackSid,
    /// Its name for media threads.
    pub id: DataTrackId,
    /// The handle in the packets that subscribers get. It is set on apply and is unique in the
    /// room, so a packet is rewritten once for all, and a subscriber can go on at any node.
    pub subscriber_handle: u16,
    /// What its publisher chose.
    pub spec: DataTrackSpec,
}

/// What a publisher says of a data track.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataTrackSpec {
    /// The handle in the publisher's packets; unique among its tracks, and never 0.
    pub handle: u16,
    /// Its name; unique among the publisher's tracks.
    pub name: String,
    /// End-to-end encryption as the client numbers it. Opaque here.
    pub encryption: i32,
    /// The encoding of its frames, if they are typed.
    pub frame_encoding: Option<DataEncoding>,
    /// The schema of its frames, whose definition is a data blob of the publisher.
    pub schema: Option<DataSchema>,
}

/// The encoding of frames or of a schema. Opaque here.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataEncoding {
    /// One that clients know by this number.
    WellKnown(i32),
    /// The application's own; at most [`ENCODING_NAME_BYTES_MAX`].
    Custom(String),
}

/// Names the schema of a data track's frames.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataSchema {
    pub name: String,
    /// The language of its definition.
    pub encoding: Option<DataEncoding>,
}
