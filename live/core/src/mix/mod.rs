//! Mixer logic: layout, audio levels and timing, without codecs, system clocks or pipes.
//!
//! [`MixParticipants`] tracks participants and the active speaker; [`Scene`] assigns their tiles;
//! [`Surface`] is the drawing target; [`AudioMix`] sums the audio; [`VideoClock`] and
//! [`AudioClock`] schedule the output on one timeline.

mod audio;
mod canvas;
mod clock;
mod layout;
mod participants;

#[cfg(test)]
mod tests;

pub use audio::{AudioMix, Channel, RATE_HZ, Sample};
pub use canvas::{Crop, FrameView, ImageOverlay, Mask, Plane, Surface, VideoFrame, place_logo};
pub use clock::{AudioClock, Tick, VideoClock};
pub use layout::{Area, Scene, Tile, even, quality_for};
pub use participants::{MixParticipant, MixParticipants};
