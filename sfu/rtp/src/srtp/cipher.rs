//! SRTP ciphers (AES-GCM, AES-CM with HMAC-SHA1) and key derivation.
//!
//! Hot path. Both build the nonce alike: SSRC and packet index, concatenated and XORed with the
//! salt (RFC 3711 section 4.1.1, RFC 7714 section 8.1); counter mode keeps two more bytes to count
//! blocks.

use aws_lc_rs::{
    aead::{self, AES_128_GCM, AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    cipher::{AES_128, AES_256, EncryptingKey, EncryptionContext, UnboundCipherKey},
    constant_time::verify_slices_are_equal,
    hmac,
    iv::FixedLength,
};

use super::{BadKeys, Profile, RTCP_CLEAR_LEN, SrtpError};

/// Bytes of HMAC-SHA1 that are sent.
const SHORT_TAG_LEN: usize = 10;

/// Bytes of the key of HMAC-SHA1.
const AUTH_KEY_LEN: usize = 20;

const GCM_TAG_LEN: usize = 16;

/// The SSRC and number of a packet, in the place they have in every nonce.
fn nonce_of(ssrc: u32, index: u64) -> u128 {
    (u128::from(ssrc) << 48) | u128::from(index)
}

/// A tag as it is appended to the packet.
pub(super) enum Tag {
    Gcm(aead::Tag),
    Short([u8; SHORT_TAG_LEN]),
}

impl AsRef<[u8]> for Tag {
    fn as_ref(&self) -> &[u8] {
        match self {
            Self::Gcm(tag) => tag.as_ref(),
            Self::Short(tag) => tag,
        }
    }
}

/// The key derivation of RFC 3711 section 4.3.1, with AES-256 by RFC 6188.
pub(super) struct Prf {
    key: EncryptingKey,
    /// 112 bits; shorter salts are followed by zeros (RFC 7714 section 11).
    salt: u128,
}

impl Prf {
    pub(super) fn new(key: &[u8], salt: &[u8]) -> Result<Self, BadKeys> {
        let algorithm = if key.len() == 32 { &AES_256 } else { &AES_128 };
        let key = UnboundCipherKey::new(algorithm, key).and_then(EncryptingKey::ctr);
        let mut padded = [0; 16];
        padded.get_mut(2..2 + salt.len()).ok_or(BadKeys)?.copy_from_slice(salt);
        Ok(Self { key: key.map_err(|_| BadKeys)?, salt: u128::from_be_bytes(padded) })
    }

    /// The first `N` bytes of the key stream for a label.
    pub(super) fn bytes<const N: usize>(&self, label: u8) -> Result<[u8; N], BadKeys> {
        let mut out = [0; N];
        let start = (self.salt ^ (u128::from(label) << 48)) << 16;
        let start = EncryptionContext::Iv128(FixedLength::from(start.to_be_bytes()));
        self.key.less_safe_encrypt(&mut out, start).map_err(|_| BadKeys)?;
        Ok(out)
    }

    fn salt<const N: usize>(&self, label: u8) -> Result<u128, BadKeys> {
        let bytes = self.bytes::<N>(label)?;
        Ok(bytes.iter().fold(0, |salt, byte| (salt << 8) | u128::from(*byte)))
    }
}

pub(super) enum Cipher {
    /// Not boxed: the library keeps the key behind a pointer already.
    Gcm(Gcm),
    Counter(Box<Counter>),
}

impl Cipher {
    /// The cipher whose key, authentication key and salt have `label` and the two after it.
    pub(super) fn derive(profile: Profile, prf: &Prf, label: u8) -> Result<Self, BadKeys> {
        match profile {
            Profile::AeadAes128Gcm => {
                Gcm::new(&prf.bytes::<16>(label)?, prf.salt::<12>(label + 2)?).map(Self::Gcm)
            }
            Profile::AeadAes256Gcm => {
                Gcm::new(&prf.bytes::<32>(label)?, prf.salt::<12>(label + 2)?).map(Self::Gcm)
            }
            Profile::Aes128CmSha1_80 => {
                let auth = prf.bytes::<AUTH_KEY_LEN>(label + 1)?;
                let salt = prf.salt::<14>(label + 2)?;
                let counter = Counter::new(&prf.bytes::<16>(label)?, &auth, salt)?;
                Ok(Self::Counter(Box::new(counter)))
            }
        }
    }

    pub(super) const fn tag_len(&self) -> usize {
        match self {
            Self::Gcm(_) => GCM_TAG_LEN,
            Self::Counter(_) => SHORT_TAG_LEN,
        }
    }

    pub(super) fn seal_rtp(
        &self,
        packet: &mut [u8],
        header_len: usize,
        ssrc: u32,
        index: u64,
    ) -> Result<Tag, SrtpError> {
        let (header, payload) = packet.split_at_mut_checked(header_len).ok_or(SrtpError::Short)?;
        match self {
            Self::Gcm(gcm) => gcm.seal(header, payload, nonce_of(ssrc, index)),
            Self::Counter(counter) => {
                counter.crypt(payload, nonce_of(ssrc, index))?;
                Ok(Tag::Short(counter.tag(packet, &rollovers(index))))
            }
        }
    }

    pub(super) fn open_rtp(
        &self,
        packet: &mut [u8],
        header_len: usize,
        ssrc: u32,
        index: u64,
    ) -> Result<usize, SrtpError> {
        let end = packet.len().checked_sub(self.tag_len()).ok_or(SrtpError::Short)?;
        let (packet, tag) = packet.split_at_mut_checked(end).ok_or(SrtpError::Short)?;
        if let Self::Counter(counter) = self {
            counter.verify(packet, &rollovers(index), tag)?;
        }
        let (header, payload) = packet.split_at_mut_checked(header_len).ok_or(SrtpError::Short)?;
        match self {
            Self::Gcm(gcm) => gcm.open(header, payload, tag, nonce_of(ssrc, index))?,
            Self::Counter(counter) => counter.crypt(payload, nonce_of(ssrc, index))?,
        }
        Ok(end)
    }

    /// `word`: what follows the packet, with the index and whether it is encrypted.
    pub(super) fn seal_rtcp(
        &self,
        packet: &mut [u8],
        ssrc: u32,
        index: u32,
        word: [u8; 4],
    ) -> Result<Tag, SrtpError> {
        let nonce = nonce_of(ssrc, u64::from(index));
        let (header, body) = packet.split_first_chunk_mut().ok_or(SrtpError::Short)?;
        match self {
            Self::Gcm(gcm) => gcm.seal(&rtcp_aad(header, word), body, nonce),
            Self::Counter(counter) => {
                counter.crypt(body, nonce)?;
                Ok(Tag::Short(counter.tag(packet, &word)))
            }
        }
    }

    /// `end`: where the packet's `word` begins. For GCM the tag lies before it, else behind it.
    pub(super) fn open_rtcp(
        &self,
        packet: &mut [u8],
        end: usize,
        is_encrypted: bool,
        (ssrc, index, word): (u32, u32, [u8; 4]),
    ) -> Result<usize, SrtpError> {
        let nonce = nonce_of(ssrc, u64::from(index));
        let (rest, after) = packet.split_at_mut_checked(end).ok_or(SrtpError::Short)?;
        match self {
            Self::Gcm(gcm) => {
                let (packet, tag) =
                    rest.split_last_chunk_mut::<GCM_TAG_LEN>().ok_or(SrtpError::Short)?;
                let len = packet.len();
                let (header, body) = packet.split_first_chunk_mut().ok_or(SrtpError::Short)?;
                if is_encrypted {
                    gcm.open(&rtcp_aad(header, word), body, tag, nonce)?;
                } else {
                    // Everything is authenticated and nothing encrypted: the tag makes room for the
                    // word, which belongs to it.
                    let sent = *tag;
                    tag.first_chunk_mut().map(|start| *start = word).ok_or(SrtpError::Short)?;
                    let all = rest.get(..len + word.len()).ok_or(SrtpError::Short)?;
                    gcm.open(all, &mut [], &sent, nonce)?;
                }
                Ok(len)
            }
            Self::Counter(counter) => {
                let tag = after.get(word.len()..).ok_or(SrtpError::Short)?;
                counter.verify(rest, &word, tag)?;
                let (_, body) =
                    rest.split_first_chunk_mut::<RTCP_CLEAR_LEN>().ok_or(SrtpError::Short)?;
                if is_encrypted {
                    counter.crypt(body, nonce)?;
                }
                Ok(end)
            }
        }
    }
}

/// The rollovers of an index, which are authenticated but not sent.
fn rollovers(index: u64) -> [u8; 4] {
    let [_, _, a, b, c, d, _, _] = index.to_be_bytes();
    [a, b, c, d]
}

/// What is authenticated of an encrypted SRTCP packet without being encrypted (RFC 7714 section
/// 9.2).
fn rtcp_aad(header: &[u8; RTCP_CLEAR_LEN], word: [u8; 4]) -> [u8; 12] {
    let [a, b, c, d, e, f, g, h] = *header;
    let [w, x, y, z] = word;
    [a, b, c, d, e, f, g, h, w, x, y, z]
}

/// AES in Galois/counter mode.
pub(super) struct Gcm {
    key: LessSafeKey,
    /// 96 bits.
    salt: u128,
}

impl Gcm {
    pub(super) fn new(key: &[u8], salt: u128) -> Result<Self, BadKeys> {
        let algorithm = if key.len() == 32 { &AES_256_GCM } else { &AES_128_GCM };
        let key = UnboundKey::new(algorithm, key).map_err(|_| BadKeys)?;
        Ok(Self { key: LessSafeKey::new(key), salt })
    }

    fn nonce(&self, nonce: u128) -> Nonce {
        let [_, _, _, _, nonce @ ..] = (nonce ^ self.salt).to_be_bytes();
        Nonce::assume_unique_for_key(nonce)
    }

    fn seal(&self, clear: &[u8], payload: &mut [u8], nonce: u128) -> Result<Tag, SrtpError> {
        let sealed =
            self.key.seal_in_place_separate_tag(self.nonce(nonce), Aad::from(clear), payload);
        sealed.map(Tag::Gcm).map_err(|_| SrtpError::Exhausted)
    }

    fn open(
        &self,
        clear: &[u8],
        payload: &mut [u8],
        tag: &[u8],
        nonce: u128,
    ) -> Result<(), SrtpError> {
        let opened =
            self.key.open_in_place_separate_tag(self.nonce(nonce), Aad::from(clear), tag, payload);
        opened.map(|_| ()).map_err(|_| SrtpError::Forged)
    }
}

/// AES in counter mode with a shortened HMAC-SHA1.
pub(super) struct Counter {
    key: EncryptingKey,
    auth: hmac::Key,
    /// 112 bits.
    salt: u128,
}

impl Counter {
    fn new(key: &[u8; 16], auth: &[u8; AUTH_KEY_LEN], salt: u128) -> Result<Self, BadKeys> {
        let key = UnboundCipherKey::new(&AES_128, key).and_then(EncryptingKey::ctr);
        let auth = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, auth);
        Ok(Self { key: key.map_err(|_| BadKeys)?, auth, salt })
    }

    /// Encrypts or decrypts: both are the same.
    fn crypt(&self, payload: &mut [u8], nonce: u128) -> Result<(), SrtpError> {
        let start = (nonce ^ self.salt) << 16;
        let start = EncryptionContext::Iv128(FixedLength::from(start.to_be_bytes()));
        self.key.less_safe_encrypt(payload, start).map(|_| ()).map_err(|_| SrtpError::Exhausted)
    }

    fn tag(&self, packet: &[u8], more: &[u8; 4]) -> [u8; SHORT_TAG_LEN] {
        let mut context = hmac::Context::with_key(&self.auth);
        context.update(packet);
        context.update(more);
        let tag = context.sign();
        tag.as_ref().first_chunk().copied().unwrap_or_default()
    }

    fn verify(&self, packet: &[u8], more: &[u8; 4], tag: &[u8]) -> Result<(), SrtpError> {
        verify_slices_are_equal(&self.tag(packet, more), tag).map_err(|_| SrtpError::Forged)
    }
}
