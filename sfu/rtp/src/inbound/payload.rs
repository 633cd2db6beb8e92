//! Negotiated RTP payload types of one connection.

use proto::media::MediaKind;

/// The meaning of a payload type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Payload {
    /// Audio or video.
    Media {
        kind: MediaKind,
        /// Ticks of its clock in a second.
        clock_hz: u32,
        /// Whether the peer answers NACKs.
        nack_support: NackSupport,
    },
    /// A retransmission with its own sequence number (RFC 4588).
    Rtx {
        /// The payload type it had.
        original: u8,
    },
    /// Audio that repeats earlier packets (RFC 2198).
    Red {
        /// The payload type of the packets in it.
        primary: u8,
    },
    /// FEC for other packets.
    Fec,
}

/// Whether a peer answers generic NACK (RFC 4585 section 6.2.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NackSupport {
    /// It does not.
    #[default]
    Never,
    /// Not signalled in its SDP. Chromium retransmits audio when the answer asks for it, but never
    /// offers to: NACKs are sent until they go unanswered.
    Unsignalled,
    /// Signalled in its SDP.
    Signalled,
}

/// The payload types of one connection.
#[derive(Clone, Debug)]
pub struct PayloadTypes([Option<Payload>; 128]);

impl Default for PayloadTypes {
    fn default() -> Self {
        Self([None; 128])
    }
}

impl PayloadTypes {
    /// Says what a type means; types above 127 do not exist.
    pub fn set(&mut self, payload_type: u8, payload: Payload) {
        if let Some(place) = self.0.get_mut(usize::from(payload_type)) {
            *place = Some(payload);
        }
    }

    /// What a type means, if it was agreed on.
    #[must_use]
    pub fn get(&self, payload_type: u8) -> Option<Payload> {
        self.0.get(usize::from(payload_type)).copied().flatten()
    }

    /// Kind, clock rate and NACK support of a media payload type; `None` for wrappers.
    pub(super) fn media(&self, payload_type: u8) -> Option<(MediaKind, u32, NackSupport)> {
        match self.get(payload_type)? {
            Payload::Media { kind, clock_hz, nack_support } => Some((kind, clock_hz, nack_support)),
            Payload::Rtx { .. } | Payload::Red { .. } | Payload::Fec => None,
        }
    }
}
