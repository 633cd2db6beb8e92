//! Recording events.

use proto::{
    egress::Thumbnails,
    id::{EgressId, RoomName, StreamName},
};
use serde::{Deserialize, Serialize};

use super::RecordingFile;

/// What happens to recordings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A file begins.
    FileOpened {
        /// The recording's source.
        subject: RecordingSource,
    },
    /// A file is finished and can be had.
    FileClosed {
        /// The recording's source.
        subject: RecordingSource,
        /// The file.
        file: RecordingFile,
    },
    /// A screenshot was saved.
    Screenshot {
        /// The screenshot's source.
        subject: RecordingSource,
        /// The file, a JPEG.
        file: RecordingFile,
    },
    /// A finished file is in the store.
    Stored {
        /// The source, if this process recorded it.
        subject: RecordingSource,
        /// What it was called when it was finished: where that name was taken it got another.
        was: String,
        /// The file; without length and times if this process did not record it.
        file: RecordingFile,
        /// Where, such as `s3://bucket/folder/name`.
        location: String,
    },
    /// Nothing can be written; emitted once, until a file begins again. What is written stays.
    Failed {
        /// The recording's source.
        subject: RecordingSource,
        /// The operating system's error message.
        reason: String,
        /// Whether the disk is full.
        full: bool,
    },
    /// Recording of this source has ended on this node. Always its last event.
    Over {
        /// The recording's source.
        subject: RecordingSource,
        /// The screenshots that were taken.
        thumbnails: Thumbnails,
    },
}

/// The source of a recording.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordingSource {
    /// The stream; `None`: unknown.
    pub stream: Option<StreamName>,
    /// The egress, if any.
    pub mix: Option<EgressId>,
    /// The room of the egress.
    pub room: Option<RoomName>,
}
