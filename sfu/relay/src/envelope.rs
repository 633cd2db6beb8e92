//! The header and encryption of every datagram between nodes. Hot path.
//!
//! | bytes | content |
//! |---|---|
//! | 0 | bits `11`, with which no client's packet begins (RFC 7983), and the version |
//! | 1 | kind of the body |
//! | 2-3, 4-7 | packet number on the link: its low 16 bits, where SRTP has them, and 32 more |
//! | 8-11 | link id, in the place of the SSRC |
//! | 12.. | the body, encrypted with AES-128-GCM (RFC 7714), and a tag of 16 bytes |
//!
//! All links of two nodes share one key for each direction. Their ids differ, and so do the nonces.

use std::{fmt, net::SocketAddr};

use proto::{id::ShardId, media::SeqNo};
use sfu_rtp::srtp::{self, Opener, Profile, Sealer};

use crate::reader::Reader;

/// The newest version of the formats. Two nodes speak the lower of theirs.
pub const VERSION: u8 = 1;

/// The oldest version that is understood.
pub const VERSION_MIN: u8 = 1;

const PREFIX: u8 = 0b1100_0000;
const HEADER_LEN: usize = 12;
const PROFILE: Profile = Profile::AeadAes128Gcm;

/// Whether a datagram claims to come from another node.
#[must_use]
pub fn is_relay(datagram: &[u8]) -> bool {
    datagram.first().is_some_and(|first| *first >= PREFIX)
}

/// The link that a datagram claims to belong to.
#[must_use]
pub fn link_id(datagram: &[u8]) -> Option<u32> {
    Reader(datagram.get(8..)?).u32()
}

/// Why a datagram was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// It names another link: of an earlier introduction, or of another cluster.
    UnknownLink,
    /// It fails authentication.
    Forged,
    /// It came before, or is older than the replay window.
    Replayed,
    /// It is truncated, of another version, or has an unreadable body.
    Malformed,
}

/// Where datagrams are written.
pub trait Transmit {
    /// Bytes of earlier datagrams, to which the next is appended.
    fn bytes(&mut self) -> &mut Vec<u8>;
    /// What was appended from `start` on is one datagram.
    fn cut(&mut self, start: usize, to: SocketAddr);
}

/// The random bytes from which two nodes derive keys and link ids.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret {
    material: [u8; PROFILE.material_len()],
    first_id: u32,
}

impl Secret {
    /// Its length in bytes.
    pub const LEN: usize = PROFILE.material_len() + 4;

    /// `None` unless there are [`Self::LEN`] bytes.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader(bytes);
        let secret = Self { material: reader.array()?, first_id: reader.u32()? };
        reader.0.is_empty().then_some(secret)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Secret").finish_non_exhaustive()
    }
}

/// One shard's side of the links to another node.
#[derive(Clone, Debug)]
pub struct Endpoint {
    /// The two nodes' secret.
    pub secret: Secret,
    /// True at exactly one of them.
    pub is_initiator: bool,
    /// The version that they speak.
    pub version: u8,
    pub shard: ShardId,
}

impl Endpoint {
    /// The other node's shard that sends to this one under a link id.
    #[must_use]
    pub fn sender_of(&self, id: u32) -> Option<ShardId> {
        let [_, _, from, _] = (id ^ self.secret.first_id).to_be_bytes();
        (id == self.id(!self.is_initiator, ShardId(from), self.shard)).then_some(ShardId(from))
    }

    fn id(&self, from_initiator: bool, from: ShardId, to: ShardId) -> u32 {
        self.secret.first_id ^ u32::from_be_bytes([0, u8::from(from_initiator), from.0, to.0])
    }
}

/// The keys and ids of one link.
#[derive(Debug)]
pub(crate) struct Envelope {
    opener: Opener,
    sealer: Sealer,
    first_byte: u8,
    inbound_id: u32,
    outbound_id: u32,
}

impl Envelope {
    /// `None` if the version is not understood.
    pub(crate) fn new(local: &Endpoint, remote: ShardId) -> Option<Self> {
        let keys = srtp::derive(PROFILE, &local.secret.material, local.is_initiator);
        let (opener, sealer) = keys.ok()?;
        (VERSION_MIN..=VERSION).contains(&local.version).then(|| Self {
            opener,
            sealer,
            first_byte: PREFIX | local.version,
            inbound_id: local.id(!local.is_initiator, remote, local.shard),
            outbound_id: local.id(local.is_initiator, local.shard, remote),
        })
    }

    /// Writes a datagram, whose number must be new. Returns its length.
    pub(crate) fn seal(
        &self,
        kind: u8,
        number: u64,
        to: SocketAddr,
        out: &mut impl Transmit,
        body: impl FnOnce(&mut Vec<u8>),
    ) -> usize {
        let bytes = out.bytes();
        let start = bytes.len();
        let [_, _, a, b, c, d, high, low] = number.to_be_bytes();
        bytes.extend([self.first_byte, kind, high, low, a, b, c, d]);
        bytes.extend(self.outbound_id.to_be_bytes());
        body(bytes);
        if self.sealer.seal_rtp(bytes, start, HEADER_LEN, SeqNo(number)).is_err() {
            // All 48 bits are used up.
            bytes.truncate(start);
            return 0;
        }
        let len = bytes.len() - start;
        out.cut(start, to);
        len
    }

    /// Decrypts a datagram in place. Returns its kind, number and body.
    pub(crate) fn open<'a>(&self, datagram: &'a mut [u8]) -> Result<(u8, u64, &'a [u8]), Refusal> {
        let header: [u8; HEADER_LEN] = *datagram.first_chunk().ok_or(Refusal::Malformed)?;
        let [first, kind, high, low, a, b, c, d, id @ ..] = header;
        if u32::from_be_bytes(id) != self.inbound_id {
            return Err(Refusal::UnknownLink);
        }
        if first != self.first_byte {
            return Err(Refusal::Malformed);
        }
        let number = u64::from_be_bytes([0, 0, a, b, c, d, high, low]);
        let end = self.opener.open_rtp(datagram, HEADER_LEN, SeqNo(number));
        let body = end.ok().and_then(|end| datagram.get(HEADER_LEN..end));
        Ok((kind, number, body.ok_or(Refusal::Forged)?))
    }
}
