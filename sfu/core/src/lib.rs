//! SFU forwarding core: fan-out, simulcast layer selection, RTP rewriting, bandwidth allocation. It
//! serves one shard and holds no payload.
//!
//! It is not a transport: it knows no socket, no cipher, no clock and no retransmission. It has no
//! std, so that time and randomness cannot leak in: the same inputs give the same outputs.
//!
//! The loop: hand in up to [`BURST_MAX`] packets ([`CoreInput::Rtp`]; each takes the next burst
//! index, from 0) or other inputs, then drain [`Core::poll_output`] until [`CoreOutput::Timeout`].
//! The forwards come subscriber by subscriber, each subscriber's in burst order, then relays, then
//! everything else. After the drain the burst is empty.
//!
//! ```
//! use proto::{id::TrackKey, media::{MediaKind, Source}, time::Instant};
//! use sfu_core::{CoreConfig, Core, CoreInput, CoreOutput, SlotId, SubscriberId, Track};
//! let mut core = Core::new(CoreConfig::default());
//! let (track, subscriber) = (TrackKey(1), SubscriberId(0));
//! let (kind, source) = (MediaKind::Video, Source::Camera);
//! let spec = Track { kind, source, encodings: [None; 3], muted: false, home: true };
//! for input in [
//!     CoreInput::AddTrack { track, spec },
//!     CoreInput::AddSubscriber { subscriber },
//!     CoreInput::Subscribe { subscriber, slot: SlotId(0), track },
//! ] {
//!     core.handle_input(Instant(0), input);
//!     while !matches!(core.poll_output(), CoreOutput::Timeout(..)) {}
//! }
//! ```
//!
//! Invariants: a subscriber never gets two packets with one sequence number on a slot; a gap in its
//! sequence is a packet the network lost or reordered, never one that came in order and was dropped
//! deliberately; what it gets starts with a key frame and changes encoding only at one; the rates
//! granted to a subscriber never exceed its budget.
//!
//! Codemap: [`input`] and [`output`] the contract; `engine` input handlers and output order;
//! `fanout` from a burst to the packets of each subscriber; `switcher` simulcast layer selection;
//! `rewrite` sequence numbers, timestamps and picture ids; `allocator` bandwidth allocation,
//! `reallocate` running it after a change; `probe_request` probes; `keyframe` key frame requests;
//! `gop_cache` starting without one; `filler` starting while muted; `speaker` active speakers;
//! `track_timeout` publishers that stopped; `rate` rate meters; `svc` spatial layers; `upstream`
//! and `encodings` demand and availability across links; `track`, `slot` and `table` state.
#![no_std]
extern crate alloc;

mod allocator;
mod encodings;
mod engine;
mod fanout;
mod filler;
mod gop_cache;
pub mod input;
mod keyframe;
pub mod output;
mod probe_request;
mod rate;
mod reallocate;
mod rewrite;
mod slot;
mod speaker;
mod svc;
mod switcher;
mod table;
mod track;
mod track_timeout;
mod upstream;

pub use encodings::{Availability, Encodings, LinkDemand};
pub use engine::{Core, CoreConfig, CoreStats};
pub use gop_cache::{GOP_AGE_MAX, replayed_time};
pub use input::{
    CoreInput, FrameInfo, Layer, LinkId, Packet, PictureId, SenderClock, SlotId, SubscriberId,
    Track, Vp8, Vp9,
};
pub use output::{CoreOutput, Forward, Rewrite, WakeReason};
pub use switcher::SWITCH_AFTER_MAX;

/// How many packets may be handed in before the outputs are drained.
pub const BURST_MAX: usize = 256;

#[cfg(test)]
mod tests;
