//! SRTP and SRTCP (RFC 3711, RFC 7714): in-place encryption and decryption.
//!
//! Hot path: keys are scheduled once, nothing is allocated per packet.

mod cipher;
mod replay;

use std::fmt;

use proto::media::SeqNo;
use thiserror::Error;

use self::{
    cipher::{Cipher, Prf},
    replay::Replays,
};
use crate::packet::be32;

/// Packet numbers a master key may be used for: 48 bits (RFC 3711 section 9.2). Beyond them a nonce
/// would come twice.
const INDEX_MAX: u64 = (1 << 48) - 1;

/// The same for SRTCP, whose index has 31 bits.
const RTCP_INDEX_MAX: u32 = (1 << 31) - 1;

/// The bytes of a compound RTCP packet that stay readable: header and SSRC.
const RTCP_CLEAR_LEN: usize = 8;

/// Set in the word after an SRTCP packet when it is encrypted.
const RTCP_IS_ENCRYPTED: u32 = 1 << 31;

/// How packets are protected, as negotiated by DTLS (RFC 5764 section 4.1.2, RFC 7714 section
/// 14.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Profile {
    /// AES-128 in counter mode with 80 bits of HMAC-SHA1.
    Aes128CmSha1_80,
    /// AES-128 in Galois/counter mode.
    AeadAes128Gcm,
    /// AES-256 in Galois/counter mode.
    AeadAes256Gcm,
}

impl Profile {
    const fn key_len(self) -> usize {
        match self {
            Self::Aes128CmSha1_80 | Self::AeadAes128Gcm => 16,
            Self::AeadAes256Gcm => 32,
        }
    }

    const fn salt_len(self) -> usize {
        match self {
            Self::Aes128CmSha1_80 => 14,
            Self::AeadAes128Gcm | Self::AeadAes256Gcm => 12,
        }
    }

    /// Bytes that the handshake has to export for both directions.
    #[must_use]
    pub const fn material_len(self) -> usize {
        2 * (self.key_len() + self.salt_len())
    }
}

/// Why no keys came of exported material: its length is not [`Profile::material_len`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("key material does not fit its profile")]
pub struct BadKeys;

/// Why a packet was neither sealed nor opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum SrtpError {
    /// It is shorter than what every packet of its kind has.
    #[error("the packet is too short")]
    Short,
    /// It was changed in transit, or sealed with another key or number.
    #[error("packet authentication failed")]
    Forged,
    /// It is a replay, or older than the replay window.
    #[error("duplicate packet")]
    Replayed,
    /// Its sequence number does not match the packet index: it could not be decrypted.
    #[error("sequence number does not match the packet index")]
    Misnumbered,
    /// All numbers of this key are used up.
    #[error("SRTP key is exhausted")]
    Exhausted,
}

/// Makes the keys of both directions from what the handshake exported: client key, server key,
/// client salt, server salt (RFC 5764 section 4.2).
///
/// # Errors
/// [`BadKeys`] when `material` has another length than the profile asks for.
pub fn derive(
    profile: Profile,
    material: &[u8],
    is_client: bool,
) -> Result<(Opener, Sealer), BadKeys> {
    if material.len() != profile.material_len() {
        return Err(BadKeys);
    }
    let (keys, salts) = material.split_at_checked(2 * profile.key_len()).ok_or(BadKeys)?;
    let (client_key, server_key) = keys.split_at_checked(profile.key_len()).ok_or(BadKeys)?;
    let (client_salt, server_salt) = salts.split_at_checked(profile.salt_len()).ok_or(BadKeys)?;
    let client = session_keys(profile, client_key, client_salt)?;
    let server = session_keys(profile, server_key, server_salt)?;
    let (ours, theirs) = if is_client { (client, server) } else { (server, client) };
    let opener = Opener { rtp: theirs.0, rtcp: theirs.1, replays: Replays::default() };
    Ok((opener, Sealer { rtp: ours.0, rtcp: ours.1, rtcp_index: 0 }))
}

/// The ciphers of SRTP and SRTCP, with labels 0..=2 and 3..=5 of RFC 3711 section 4.3.
fn session_keys(profile: Profile, key: &[u8], salt: &[u8]) -> Result<(Cipher, Cipher), BadKeys> {
    let prf = Prf::new(key, salt)?;
    Ok((Cipher::derive(profile, &prf, 0)?, Cipher::derive(profile, &prf, 3)?))
}

/// Protects what is sent on one connection.
pub struct Sealer {
    rtp: Cipher,
    rtcp: Cipher,
    /// Of the last SRTCP packet; the first has 1, as libsrtp counts.
    rtcp_index: u32,
}

impl Sealer {
    /// Bytes by which an RTP packet grows.
    #[must_use]
    pub const fn overhead(&self) -> usize {
        self.rtp.tag_len()
    }

    /// Encrypts the packet that lies in `buffer[start..]` and appends its tag.
    ///
    /// `index` is the sequence number extended by its rollovers; it must never come twice for one
    /// SSRC.
    ///
    /// # Errors
    /// [`SrtpError::Short`], [`SrtpError::Misnumbered`] and [`SrtpError::Exhausted`]; the packet is
    /// as it was.
    pub fn seal_rtp(
        &self,
        buffer: &mut Vec<u8>,
        start: usize,
        header_len: usize,
        index: SeqNo,
    ) -> Result<(), SrtpError> {
        let packet = buffer.get_mut(start..).ok_or(SrtpError::Short)?;
        let ssrc = be32(packet, 8).ok_or(SrtpError::Short)?;
        let [_, _, _, _, _, _, high, low] = index.0.to_be_bytes();
        if index.0 > INDEX_MAX {
            return Err(SrtpError::Exhausted);
        }
        if packet.get(2..4) != Some([high, low].as_slice()) {
            return Err(SrtpError::Misnumbered);
        }
        let tag = self.rtp.seal_rtp(packet, header_len, ssrc, index.0)?;
        buffer.extend_from_slice(tag.as_ref());
        Ok(())
    }

    /// Encrypts the compound packet that lies in `buffer[start..]`, under the next number of this
    /// connection.
    ///
    /// # Errors
    /// [`SrtpError::Short`] without a header, [`SrtpError::Exhausted`] after 2^31 packets.
    pub fn seal_rtcp(&mut self, buffer: &mut Vec<u8>, start: usize) -> Result<(), SrtpError> {
        let packet = buffer.get_mut(start..).ok_or(SrtpError::Short)?;
        let ssrc = be32(packet, 4).ok_or(SrtpError::Short)?;
        if self.rtcp_index >= RTCP_INDEX_MAX {
            return Err(SrtpError::Exhausted);
        }
        self.rtcp_index += 1;
        let word = (RTCP_IS_ENCRYPTED | self.rtcp_index).to_be_bytes();
        let tag = self.rtcp.seal_rtcp(packet, ssrc, self.rtcp_index, word)?;
        match &self.rtcp {
            Cipher::Gcm(_) => {
                buffer.extend_from_slice(tag.as_ref());
                buffer.extend_from_slice(&word);
            }
            Cipher::Counter(_) => {
                buffer.extend_from_slice(&word);
                buffer.extend_from_slice(tag.as_ref());
            }
        }
        Ok(())
    }
}

/// Opens what comes on one connection.
pub struct Opener {
    rtp: Cipher,
    rtcp: Cipher,
    replays: Replays,
}

impl Opener {
    /// Decrypts an RTP packet in place and returns where its payload ends.
    ///
    /// Whether the packet came before is not checked here: the caller knows the numbers of each
    /// SSRC.
    ///
    /// # Errors
    /// [`SrtpError::Short`] and [`SrtpError::Forged`]; the payload may then be overwritten.
    pub fn open_rtp(
        &self,
        packet: &mut [u8],
        header_len: usize,
        index: SeqNo,
    ) -> Result<usize, SrtpError> {
        let ssrc = be32(packet, 8).ok_or(SrtpError::Short)?;
        if index.0 > INDEX_MAX {
            return Err(SrtpError::Exhausted);
        }
        self.rtp.open_rtp(packet, header_len, ssrc, index.0)
    }

    /// Decrypts a compound RTCP packet in place and returns its length.
    ///
    /// # Errors
    /// [`SrtpError::Short`], [`SrtpError::Forged`], and [`SrtpError::Replayed`] when it came
    /// before.
    pub fn open_rtcp(&mut self, packet: &mut [u8]) -> Result<usize, SrtpError> {
        let ssrc = be32(packet, 4).ok_or(SrtpError::Short)?;
        let (end, word) = match &self.rtcp {
            Cipher::Gcm(_) => {
                packet.split_last_chunk::<4>().map(|(body, word)| (body.len(), *word))
            }
            Cipher::Counter(_) => packet
                .len()
                .checked_sub(self.rtcp.tag_len() + 4)
                .and_then(|at| be32(packet, at).map(|word| (at, word.to_be_bytes()))),
        }
        .ok_or(SrtpError::Short)?;
        let value = u32::from_be_bytes(word);
        let index = value & !RTCP_IS_ENCRYPTED;
        if !self.replays.is_new(ssrc, index) {
            return Err(SrtpError::Replayed);
        }
        let is_encrypted = value & RTCP_IS_ENCRYPTED != 0;
        let len = self.rtcp.open_rtcp(packet, end, is_encrypted, (ssrc, index, word))?;
        self.replays.note(ssrc, index);
        Ok(len)
    }
}

impl fmt::Debug for Sealer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sealer").field("rtcp_index", &self.rtcp_index).finish_non_exhaustive()
    }
}

impl fmt::Debug for Opener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opener").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
