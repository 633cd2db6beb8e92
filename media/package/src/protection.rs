//! Content keys, and what tells players where to get them.

use std::fmt;

use aws_lc_rs::digest;
use media_model::encryption::{DrmSystem, EncryptionScheme};

use crate::{
    PackageError, Track,
    boxes::{BoxWriter as _, Fields, find},
    slice::SliceFinder,
};

/// The system id of the W3C's common `pssh` box, which lists key ids.
const COMMON_SYSTEM: u128 = 0x1077efec_c0b2_4d02_ace3_3c1e52e2fb4b;

/// The public name of a key. It is displayed as a UUID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyId(pub [u8; 16]);

/// A key of AES-128.
#[derive(Clone, PartialEq, Eq)]
pub struct ContentKey {
    /// Its name.
    pub id: KeyId,
    /// The key itself.
    pub secret: [u8; 16],
    /// For `aes128` and `cbcs`. Absent: the segment's number, or the key id.
    pub iv: Option<[u8; 16]>,
}

/// What a DRM vendor's system needs to find a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signalling {
    /// Not ClearKey, which needs none.
    pub system: DrmSystem,
    /// A whole `pssh` box; empty for FairPlay.
    pub pssh: Vec<u8>,
    /// The attributes of its `EXT-X-KEY` tag.
    pub hls_attributes: String,
}

/// How a track is encrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Protection {
    pub scheme: EncryptionScheme,
    pub key: ContentKey,
    /// Whether players get the key itself: always with `aes128`, else by ClearKey.
    pub is_clear_key: bool,
    /// Where they get it; absent: from this cluster.
    pub key_url: Option<String>,
    /// The vendors' systems.
    pub systems: Vec<Signalling>,
}

impl KeyId {
    /// The same id for the same parts.
    #[must_use]
    pub fn derived(parts: &[&[u8]]) -> Self {
        Self(fingerprint(parts))
    }

    /// Reads 32 hexadecimal digits, with or without hyphens.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        parse_block(&text.replace('-', "")).map(Self)
    }
}

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, byte) in self.0.iter().enumerate() {
            let hyphen = if matches!(position, 4 | 6 | 8 | 10) { "-" } else { "" };
            write!(f, "{hyphen}{byte:02x}")?;
        }
        Ok(())
    }
}

impl fmt::Debug for ContentKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ContentKey").field("id", &self.id).finish_non_exhaustive()
    }
}

impl Protection {
    /// Whether the scheme can encrypt this track.
    ///
    /// # Errors
    /// It is `cenc` or `cbcs`, and the video is neither H.264 nor HEVC.
    pub fn check(&self, track: &Track) -> Result<(), PackageError> {
        if self.is_of_samples() && track.is_video() {
            SliceFinder::new(track)?;
        }
        Ok(())
    }

    /// Differs between any two protections that give different segments, and hides the key.
    #[must_use]
    pub fn fingerprint(&self) -> [u8; 16] {
        let ContentKey { id, secret, iv } = &self.key;
        let iv = iv.as_ref().map_or(&[][..], |iv| iv);
        fingerprint(&[scheme_name(self.scheme).as_bytes(), &id.0, secret, iv, &self.pssh_boxes()])
    }

    /// Whether samples are encrypted, and not whole segments.
    pub(crate) fn is_of_samples(&self) -> bool {
        self.scheme != EncryptionScheme::Aes128
    }

    /// The constant initialisation vector of `cbcs`.
    pub(crate) fn iv(&self) -> [u8; 16] {
        self.key.iv.unwrap_or(self.key.id.0)
    }

    /// The `pssh` box of ClearKey.
    fn common_pssh(&self) -> Vec<u8> {
        let mut out = Vec::new();
        out.nest(b"pssh", |out| {
            out.words(&[0x0100_0000]);
            out.extend(COMMON_SYSTEM.to_be_bytes());
            out.words(&[1]);
            out.extend(self.key.id.0);
            out.words(&[0]);
        });
        out
    }

    /// The `pssh` boxes of all its systems.
    pub(crate) fn pssh_boxes(&self) -> Vec<u8> {
        let common = if self.is_clear_key { self.common_pssh() } else { Vec::new() };
        self.systems.iter().flat_map(|system| &system.pssh).copied().chain(common).collect()
    }
}

/// Reads a key or an initialisation vector: 32 hexadecimal digits, with or without `0x`.
#[must_use]
pub fn parse_block(text: &str) -> Option<[u8; 16]> {
    let text = text.trim();
    let digits = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")).unwrap_or(text);
    let is_hex = digits.len() == 32 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    u128::from_str_radix(digits, 16).ok().filter(|_| is_hex).map(u128::to_be_bytes)
}

pub(crate) const fn scheme_name(scheme: EncryptionScheme) -> &'static str {
    match scheme {
        EncryptionScheme::Aes128 => "aes128",
        EncryptionScheme::Cenc => "cenc",
        EncryptionScheme::Cbcs => "cbcs",
    }
}

/// The `METHOD` of `EXT-X-KEY`.
pub(crate) const fn hls_method(scheme: EncryptionScheme) -> &'static str {
    match scheme {
        EncryptionScheme::Aes128 => "AES-128",
        EncryptionScheme::Cenc => "SAMPLE-AES-CTR",
        EncryptionScheme::Cbcs => "SAMPLE-AES",
    }
}

/// As the DASH Industry Forum lists them.
pub(crate) const fn system_id(system: DrmSystem) -> &'static str {
    match system {
        DrmSystem::ClearKey => "e2719d58-a985-b3c9-781a-b030af78d30e",
        DrmSystem::Widevine => "edef8ba9-79d6-4ace-a3c8-27dcd51d21ed",
        DrmSystem::FairPlay => "94ce86fb-07ff-4f43-adb8-93d2fa968ca2",
        DrmSystem::PlayReady => "9a04f079-9840-4286-ab92-e65be0885f95",
    }
}

/// The system's own data in what must be exactly one `pssh` box.
pub(crate) fn pssh_data(pssh: &[u8]) -> Option<&[u8]> {
    let body = find(pssh, &[b"pssh"]).filter(|body| body.len() + 8 == pssh.len())?;
    let (version, _, mut fields) = Fields::full(body)?;
    fields.take(16)?;
    let ids = if version == 0 { 0 } else { fields.u32()? };
    fields.take(usize::try_from(ids).ok()?.checked_mul(16)?)?;
    let bytes = fields.u32()?;
    fields.take(usize::try_from(bytes).ok()?)
}

fn fingerprint(parts: &[&[u8]]) -> [u8; 16] {
    let mut hash = digest::Context::new(&digest::SHA256);
    for part in parts {
        hash.update(&(part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hash.finish().as_ref().first_chunk().copied().unwrap_or_default()
}
