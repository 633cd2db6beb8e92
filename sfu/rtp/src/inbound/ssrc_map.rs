//! Mapping from SSRCs to encodings.

use proto::media::Ssrc;

use crate::packet::Extensions;

/// One encoding of one media section; the caller numbers them, densely.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EncodingId(pub u16);

/// The role of an SSRC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Original transmissions.
    Media,
    /// RTX (RFC 4588) or FEC.
    Repair,
}

/// The encoding and role of an SSRC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SsrcRoute {
    pub encoding: EncodingId,
    /// Media or repair stream.
    pub role: Role,
}

/// Resolves SSRCs to routes from the negotiated SDP.
pub trait SsrcResolver {
    /// The route of an SSRC, from the header of one of its packets. Called until there is one, and
    /// again after each negotiation.
    fn resolve(
        &mut self,
        ssrc: Ssrc,
        payload_type: u8,
        extensions: &Extensions<'_>,
    ) -> Option<SsrcRoute>;
}
