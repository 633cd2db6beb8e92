//! Recording events.

use proto::{
    egress::Thumbnails,
    recorded_file::{RecordedFile, RecordingSource},
};

/// What happens to recordings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A file begins.
    FileOpened {
        /// The recording's source.
        subject: RecordingSource,
    },
    /// A file is finished and can be had.
    FileClosed(RecordedFile),
    /// A screenshot was saved, as a JPEG.
    Screenshot(RecordedFile),
    /// A finished file is in the store.
    Stored {
        /// What it was called when it was finished: where that name was taken it got another.
        was: String,
        /// The file, at a location such as `s3://bucket/folder/name`; without source, length and
        /// times if this process did not record it.
        file: RecordedFile,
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
