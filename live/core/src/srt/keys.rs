//! AES-CTR decryption and key refresh (draft-sharabayko-srt-01, 3.2.2 and 6).
//!
//! A sender alternates between an even and an odd key, and announces each shortly before it uses
//! it. It does not wait for the confirmation, so on a lossy path packets can arrive before their
//! key, or after its successor. Each key is therefore kept with the first packet that it can apply
//! to, and packets are decrypted only when they are due.

use std::{collections::VecDeque, fmt, num::NonZeroU32, ops::RangeInclusive};

use aws_lc_rs::{
    cipher::{self, DecryptingKey, DecryptionContext, UnboundCipherKey},
    constant_time::verify_slices_are_equal,
    key_wrap::{self, AesKek, KeyWrap as _},
    pbkdf2,
};
use bytes::Buf as _;

use super::{
    packet::{KeyParity, sequence_of},
    rejection::Rejection,
};

/// The lengths of passphrases that libsrt accepts.
pub const PASSPHRASE_BYTES: RangeInclusive<usize> = 10..=79;

/// Most keys of a connection; the oldest is forgotten. Senders change theirs every 2^24 packets,
/// unless they are told otherwise.
const KEYS_MAX: usize = 128;
const SALT_BYTES: usize = 16;
const PBKDF2_ITERATIONS: NonZeroU32 = NonZeroU32::new(2_048).expect("it is not zero");
/// Version 1, the type of key material, and the signature "HAI".
const MATERIAL_PREFIX: [u8; 3] = [0x12, 0x20, 0x29];
const CIPHER_AES_CTR: u8 = 2;
/// What wrapping adds to keys (RFC 3394).
const WRAP_BYTES: usize = 8;

/// The keys of one connection.
pub(super) struct Keys {
    salt: [u8; SALT_BYTES],
    /// Derived from the passphrase and the salt; wraps the stream keys, and is as long as they
    /// are.
    wrapping_key: Vec<u8>,
    /// In the order of their announcement.
    stream_keys: VecDeque<StreamKey>,
    /// The packet index after the newest packet with the even key, and with the odd one.
    after_even: u64,
    after_odd: u64,
    /// The parity of the packets that are being decrypted, and the first index of their run.
    run: (KeyParity, u64),
}

struct StreamKey {
    parity: KeyParity,
    first_index: u64,
    /// The first index of the run that it has decrypted.
    used_from: Option<u64>,
    bytes: Vec<u8>,
    cipher: DecryptingKey,
}

impl Keys {
    /// Reads the key material of a handshake.
    pub(super) fn open(passphrase: &str, message: &[u8]) -> Result<Self, Rejection> {
        let material = KeyMaterial::parse(message)?;
        let (_, salt_end) = material.salt.split_at(SALT_BYTES / 2);
        let mut wrapping_key = vec![0; material.key_bytes];
        let algorithm = pbkdf2::PBKDF2_HMAC_SHA1;
        pbkdf2::derive(
            algorithm,
            PBKDF2_ITERATIONS,
            salt_end,
            passphrase.as_bytes(),
            &mut wrapping_key,
        );

        let mut keys = Self {
            salt: material.salt,
            wrapping_key,
            stream_keys: VecDeque::new(),
            after_even: 0,
            after_odd: 0,
            run: (KeyParity::Even, 0),
        };
        keys.refresh(message)?;
        Ok(keys)
    }

    /// Reads further key material, and keeps the keys that are new.
    pub(super) fn refresh(&mut self, message: &[u8]) -> Result<(), Rejection> {
        let material = KeyMaterial::parse(message)?;
        // Senders keep both. Otherwise each message could cost another derivation.
        if material.salt != self.salt || material.key_bytes != self.wrapping_key.len() {
            return Err(Rejection::Cipher);
        }
        let (wrap, algorithm) = match material.key_bytes {
            16 => (&key_wrap::AES_128, &cipher::AES_128),
            _ => (&key_wrap::AES_256, &cipher::AES_256),
        };

        let mut buffer = [0; 64];
        let unwrapped = AesKek::new(wrap, &self.wrapping_key)
            .and_then(|key| key.unwrap(material.wrapped, &mut buffer))
            .map_err(|_| Rejection::WrongPassphrase)?;

        for (parity, bytes) in material.parities.iter().zip(unwrapped.chunks(material.key_bytes)) {
            let cipher = UnboundCipherKey::new(algorithm, bytes).and_then(DecryptingKey::ctr);
            self.keep(*parity, bytes, cipher.map_err(|_| Rejection::Cipher)?);
        }
        Ok(())
    }

    /// Learns which key a packet that has just arrived is encrypted with.
    pub(super) fn note_packet(&mut self, index: u64, parity: KeyParity) {
        let after = match parity {
            KeyParity::Even => &mut self.after_even,
            KeyParity::Odd => &mut self.after_odd,
        };
        *after = (index + 1).max(*after);
    }

    /// Decrypts the next payload in place. `false`: no key is known for it.
    pub(super) fn decrypt(&mut self, index: u64, parity: KeyParity, payload: &mut [u8]) -> bool {
        if self.run.0 != parity {
            self.run = (parity, index);
        }
        let (_, run_start) = self.run;

        let applies = |key: &&mut StreamKey| key.parity == parity && key.first_index <= index;
        let Some(key) = self.stream_keys.iter_mut().rev().find(applies) else { return false };
        // A key serves one run. If its successor's announcement is lost, it would yield noise.
        if *key.used_from.get_or_insert(run_start) != run_start {
            return false;
        }

        // The last two bytes count the blocks of the packet.
        let nonce = u128::from_be_bytes(self.salt) & !0xFFFF;
        let counter = nonce ^ (u128::from(sequence_of(index)) << 16);
        key.cipher.decrypt(payload, DecryptionContext::Iv128(counter.to_be_bytes().into())).is_ok()
    }

    fn keep(&mut self, parity: KeyParity, bytes: &[u8], cipher: DecryptingKey) {
        let is_same = |key: &StreamKey| {
            key.parity == parity && verify_slices_are_equal(&key.bytes, bytes).is_ok()
        };
        if self.stream_keys.iter().any(is_same) {
            return;
        }
        if self.stream_keys.len() == KEYS_MAX {
            self.stream_keys.pop_front();
        }

        // Whether it comes early or late, a new key is for the packets after the other key's last.
        let first_index = match parity {
            KeyParity::Even => self.after_odd,
            KeyParity::Odd => self.after_even,
        };
        self.stream_keys.push_back(StreamKey {
            parity,
            first_index,
            used_from: None,
            bytes: bytes.to_vec(),
            cipher,
        });
    }
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keys").field("count", &self.stream_keys.len()).finish_non_exhaustive()
    }
}

/// A key material message.
struct KeyMaterial<'a> {
    /// Of the wrapped keys, in their order.
    parities: &'static [KeyParity],
    /// 16 or 32.
    key_bytes: usize,
    salt: [u8; SALT_BYTES],
    wrapped: &'a [u8],
}

impl<'a> KeyMaterial<'a> {
    fn parse(message: &'a [u8]) -> Result<Self, Rejection> {
        let message = message.strip_prefix(&MATERIAL_PREFIX).ok_or(Rejection::Malformed)?;
        let (mut fields, rest) = message.split_at_checked(13).ok_or(Rejection::Malformed)?;
        let (salt, wrapped) = rest.split_first_chunk().ok_or(Rejection::Malformed)?;

        let parities: &[KeyParity] = match fields.get_u8() & 0b11 {
            0b01 => &[KeyParity::Even],
            0b10 => &[KeyParity::Odd],
            0b11 => &[KeyParity::Even, KeyParity::Odd],
            _ => return Err(Rejection::Malformed),
        };
        let _wrapping_key_index = fields.get_u32();
        let cipher = fields.get_u8();
        // Authentication, which counter mode lacks, encapsulation, and reserved bytes.
        fields.advance(5);
        let salt_bytes = usize::from(fields.get_u8()) * 4;
        let key_bytes = usize::from(fields.get_u8()) * 4;

        // aws-lc-rs does not unwrap with keys of 192 bits.
        if cipher != CIPHER_AES_CTR || !matches!(key_bytes, 16 | 32) {
            return Err(Rejection::Cipher);
        }
        if salt_bytes != SALT_BYTES || wrapped.len() != WRAP_BYTES + parities.len() * key_bytes {
            return Err(Rejection::Malformed);
        }
        Ok(Self { parities, key_bytes, salt: *salt, wrapped })
    }
}
