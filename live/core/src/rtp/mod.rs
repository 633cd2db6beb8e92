//! RTP depacketization and packetization.
//!
//! One [`Receiver`] takes all encodings of a track; one [`SenderClocks`] is shared by all tracks of
//! one sender, so that its audio and video play in sync. The loop:
//!
//! ```
//! # use live_core::{rtp::{Receiver, ReceiverEvent, SenderClocks}, worker_protocol::Packet};
//! # use proto::time::Instant;
//! # fn take(now: Instant, receiver: &mut Receiver, clocks: &mut SenderClocks, packet: &Packet) {
//! receiver.push(now, clocks, packet);
//! while let Some(received) = receiver.poll(now) {
//!     match received {
//!         // A decoder for this, from the next frame on.
//!         ReceiverEvent::Video { .. } | ReceiverEvent::Audio { .. } => {}
//!         // Pass it on with its timestamps, or decode it and show or play it at `play_at`.
//!         ReceiverEvent::Frame { .. } => {}
//!         // Conceal audio; video resumes at a key frame.
//!         ReceiverEvent::Lost { .. } => {}
//!         // Ask the node.
//!         ReceiverEvent::NeedKeyframe { .. } => {}
//!     }
//! }
//! // Without another packet: call `poll` again at `receiver.next_at()`.
//! # }
//! ```
//!
//! In the other direction, a [`Packetizer`] makes packets of the units of a stream, for viewers
//! over WebRTC.
//!
//! Codemap: `receiver` encoding selection and frame output; `jitter_buffer` reordering and loss;
//! `depacketizer` payloads into frames, codec by codec; `clock` timestamps and playout times;
//! `packetizer` frames into payloads.

mod clock;
mod depacketizer;
mod jitter_buffer;
mod packetizer;
mod receiver;
#[cfg(test)]
mod tests;

pub use clock::SenderClocks;
pub use depacketizer::opus_config;
pub use packetizer::{PacketizedPayload, Packetizer};
pub use receiver::{Receiver, ReceiverEvent};
