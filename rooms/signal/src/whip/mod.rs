//! The bodies of WHIP and WHEP (RFC 9725): offers, and the fragments of trickle ICE.
//!
//! Both parsers are pure and bounded. The endpoints are in `rooms-routes`.

// Not behind a feature, with which the crate and its users would be compiled twice.
#[doc(hidden)]
pub mod fixtures;
pub mod offer;
pub mod sdpfrag;
#[cfg(test)]
mod tests;
