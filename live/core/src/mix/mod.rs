//! Mixer logic: layout, audio levels and timing, without codecs, system clocks or pipes.
//!
//! [`MixParticipants`] tracks participants and the active speaker; [`Scene`] assigns their tiles;
//! [`Surface`] is the drawing target; [`AudioMix`] sums the audio; [`VideoClock`] and
//! [`AudioClock`] schedule the output on one timeline.

mod canvas;
mod clock;
mod layout;
mod people;
mod sound;

#[cfg(test)]
mod tests;

pub use canvas::{Cut, Mask, Picture, Plane, Sticker, Surface, View, place_logo};
pub use clock::{Pictures, Samples, Tick};
pub use layout::{Area, Scene, Tile, even, quality_for};
pub use people::{People, Person};
pub use sound::{RATE_HZ, Sample, Sound};
