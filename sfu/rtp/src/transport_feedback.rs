//! Numbers of transport-layer feedback (RFC 4585 section 6.2).

/// The RTCP packet type.
pub(crate) const TRANSPORT_FEEDBACK: u8 = 205;
/// The format of a generic NACK.
pub(crate) const NACK: u8 = 1;
/// The format of TWCC feedback.
pub(crate) const TWCC: u8 = 15;
