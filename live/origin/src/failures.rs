//! What can be lastingly wrong with recordings and with the mixer, in whichever part notices it.

use platform_runtime::conditions::{Condition, MINUTE};

/// A recording has a gap, or is gone.
pub const RECORDING_FAILED: Condition = Condition::new(
    "recordingFailed",
    "Check the disk of the recordings, and the node's log.",
    "/docs/streaming/recording.html#if-it-does-not-work",
);

/// Finished recordings are not moved, copied or deleted as they should be.
pub const RECORDINGS_STUCK: Condition = Condition::new(
    "recordingsStuck",
    "Check the disk of the recordings. The node goes on trying.",
    "/docs/streaming/recording.html#if-it-does-not-work",
)
.after(MINUTE);

/// The program `stoa-mixer` does not start, or is of another version.
pub const MIXER_FAILING: Condition = Condition::new(
    "mixerFailing",
    "Install the package stoa-mixer, in the node's version.",
    "/docs/calls/egress.html#if-it-does-not-work",
);
