//! Message encryption for Web Push (RFC 8291), as one record of `aes128gcm` (RFC 8188).

use aws_lc_rs::{
    aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    agreement::{ECDH_P256, PrivateKey, UnparsedPublicKey, agree},
    error::Unspecified,
    hkdf::{HKDF_SHA256, KeyType, Salt},
    rand,
};

use crate::providers::Subscription;

/// The size of a record, and the longest body that every service takes (RFC 8030, 7.2).
const RECORD_BYTES: u32 = 4_096;
/// What is left of that beside the header of 86 bytes, the delimiter and the tag.
const PLAINTEXT_BYTES_MAX: usize = 3_993;
/// Texts are padded to a multiple of this, so that their length tells little.
const PADDING_STEP: usize = 256;
/// Ends the last record's text.
const DELIMITER: u8 = 2;

struct Length(usize);

impl KeyType for Length {
    fn len(&self) -> usize {
        self.0
    }
}

/// The body for `plaintext`, with a new key and salt. Fails if it is too long.
pub(crate) fn encrypt(to: &Subscription, plaintext: &[u8]) -> Result<Vec<u8>, Unspecified> {
    let mut salt = [0; 16];
    rand::fill(&mut salt)?;
    let padded = plaintext.len().next_multiple_of(PADDING_STEP).min(PLAINTEXT_BYTES_MAX);
    let padding = padded.checked_sub(plaintext.len()).ok_or(Unspecified)?;
    encrypt_with(to, plaintext, padding, &PrivateKey::generate(&ECDH_P256)?, &salt)
}

pub(crate) fn encrypt_with(
    to: &Subscription,
    plaintext: &[u8],
    padding: usize,
    own: &PrivateKey,
    salt: &[u8; 16],
) -> Result<Vec<u8>, Unspecified> {
    let public = own.compute_public_key()?;
    let receiver = UnparsedPublicKey::new(&ECDH_P256, &to.p256dh);
    let material: [u8; 32] = agree(own, receiver, Unspecified, |shared| {
        hkdf(&to.auth, shared, &[b"WebPush: info\0", &to.p256dh, public.as_ref()])
    })?;
    let key: [u8; 16] = hkdf(salt, &material, &[b"Content-Encoding: aes128gcm\0"])?;
    let nonce =
        Nonce::assume_unique_for_key(hkdf(salt, &material, &[b"Content-Encoding: nonce\0"])?);
    let mut record = [plaintext, &[DELIMITER], &vec![0; padding]].concat();
    let cipher = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key)?);
    cipher.seal_in_place_append_tag(nonce, Aad::empty(), &mut record)?;
    Ok([salt.as_slice(), &RECORD_BYTES.to_be_bytes(), &[65], public.as_ref(), &record].concat())
}

fn hkdf<const N: usize>(
    salt: &[u8],
    secret: &[u8],
    info: &[&[u8]],
) -> Result<[u8; N], Unspecified> {
    let mut output = [0; N];
    Salt::new(HKDF_SHA256, salt).extract(secret).expand(info, Length(N))?.fill(&mut output)?;
    Ok(output)
}
