//! The keys of a presentation, and which track gets which. Pure.

use media_model::{
    encryption::{Encryption, EncryptionScheme, KeyServer},
    info::MediaInfo,
};
use media_package::{
    ContentKey, KeyId, Protection,
    cpix::{KeyRequest, KeyUsage},
    parse_block,
};
use platform_auth::secret::Secret;

use crate::playback::encryption;

/// The name of the key that all audio shares where each video has its own.
const AUDIO: &str = "audio";

/// A file of a presentation: a name that is the same on every node and in every attempt, and what
/// it holds.
pub(crate) type Member<'a> = (&'a str, Option<&'a MediaInfo>);

/// The keys of a presentation.
#[derive(Debug)]
pub(crate) enum KeySet {
    Clear,
    Shared(Protection),
    /// By the name of a member, or [`AUDIO`].
    PerRendition(Vec<(String, Protection)>),
}

impl KeySet {
    /// The caller's key, or else the one that the cluster derives for `content`.
    pub(crate) fn own(encryption: &Encryption, content: &str, secret: &Secret) -> Self {
        let scheme = encryption::scheme(encryption);
        let derive = || {
            let parts = [content.as_bytes(), &generation(encryption)];
            secret.mac("library content key", &parts).first_chunk().copied().unwrap_or_default()
        };
        let secret = encryption.key.as_deref().and_then(parse_block).unwrap_or_else(derive);
        let iv = encryption.iv.as_deref().and_then(parse_block);
        let key = ContentKey { id: KeyId::derived(&[&secret]), secret, iv };
        let key_url = encryption.key_url.clone();
        Self::Shared(Protection { scheme, key, is_clear_key: true, key_url, systems: Vec::new() })
    }

    /// How a track of a member is encrypted. `Err`: it must be, but has no key.
    pub(crate) fn of(
        &self,
        member: &str,
        is_video: bool,
    ) -> Result<Option<&Protection>, KeyMissing> {
        match self {
            Self::Clear => Ok(None),
            Self::Shared(protection) => Ok(Some(protection)),
            Self::PerRendition(keys) => {
                let key =
                    keys.iter().find(|(name, _)| name == if is_video { member } else { AUDIO });
                key.map(|(_, protection)| Some(protection)).ok_or(KeyMissing)
            }
        }
    }

    /// The keys that players get from this cluster.
    pub(crate) fn given_out(&self) -> impl Iterator<Item = &ContentKey> {
        let all = match self {
            Self::Clear => Vec::new(),
            Self::Shared(protection) => vec![protection],
            Self::PerRendition(keys) => keys.iter().map(|(_, protection)| protection).collect(),
        };
        let own = all
            .into_iter()
            .filter(|protection| protection.is_clear_key && protection.key_url.is_none());
        own.map(|protection| &protection.key)
    }
}

/// A file has a track that its probe did not report.
#[derive(Debug)]
pub(crate) struct KeyMissing;

impl From<KeyMissing> for media_model::Fault {
    fn from(_: KeyMissing) -> Self {
        Self::new(
            media_model::FaultKind::Unsupported,
            "a track has no key, because its file's probe does not list it",
        )
    }
}

/// What to ask a key server, and the names of the keys; none for a shared key. Key ids are derived,
/// so that every node gets the same keys.
pub(crate) fn request(
    encryption: &Encryption,
    server: &KeyServer,
    members: &[Member<'_>],
) -> (KeyRequest, Vec<String>) {
    let mut wanted = Vec::new();
    if server.key_per_rendition {
        let pixels = |info: &MediaInfo| {
            info.video.first().map(|video| video.width.saturating_mul(video.height))
        };
        wanted.extend(members.iter().filter_map(|(name, info)| {
            Some((*name, KeyUsage::Video(info.map_or(Some(0), pixels)?)))
        }));
        let has_audio =
            members.iter().any(|(_, info)| info.is_none_or(|info| !info.audio.is_empty()));
        wanted.extend(has_audio.then_some((AUDIO, KeyUsage::Audio)));
    }
    let names = wanted.iter().map(|(name, _)| (*name).to_owned()).collect();
    if wanted.is_empty() {
        wanted.push(("", KeyUsage::All));
    }
    let id = |name: &str| {
        KeyId::derived(&[server.resource_id.as_bytes(), &generation(encryption), name.as_bytes()])
    };
    let request = KeyRequest {
        content_id: server.resource_id.clone(),
        is_version_2: server.version != Some(1),
        scheme: encryption::scheme(encryption),
        systems: encryption::systems(encryption),
        iv: encryption.iv.as_deref().and_then(parse_block),
        keys: wanted.into_iter().map(|(name, usage)| (id(name), usage)).collect(),
    };
    (request, names)
}

/// Each scheme and number has keys of its own. Keys and key ids depend on these bytes.
fn generation(encryption: &Encryption) -> [u8; 5] {
    let [a, b, c, d] = encryption.key_number.unwrap_or(0).to_be_bytes();
    let scheme = match encryption::scheme(encryption) {
        EncryptionScheme::Aes128 => 0,
        EncryptionScheme::Cenc => 1,
        EncryptionScheme::Cbcs => 2,
    };
    [scheme, a, b, c, d]
}

/// Where the initialisation vectors of a track begin; `file` identifies its bytes.
pub(crate) fn salt(file: &str, track: usize) -> u64 {
    let KeyId(hash) = KeyId::derived(&[file.as_bytes(), &(track as u64).to_be_bytes()]);
    u64::from_be_bytes(hash.first_chunk().copied().unwrap_or_default())
}
