//! Requests for content keys and their answers: CPIX documents, as SPEKE 1 and 2 use them.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use live_core::hls::{KeyInfo, Tag};
use media_model::encryption::{DrmSystem, EncryptionScheme};
use quick_xml::events::{BytesStart, Event};

use crate::{
    ContentKey, KeyId, Protection, Signalling,
    protection::{hls_method, pssh_data, scheme_name, system_id},
    xml::escape,
};

/// The longest answer.
pub const ANSWER_BYTES_MAX: usize = 1 << 20;
/// The most keys and signalling entries of an answer.
const ENTRIES_MAX: usize = 256;
const NAMESPACES: &str = r#"xmlns:cpix="urn:dashif:org:cpix" xmlns:pskc="urn:ietf:params:xml:ns:keyprov:pskc" xmlns:speke="urn:aws:amazon:com:speke""#;
/// The system ids of HLS with AES-128 in SPEKE 1 and 2.
const AES_128_V1: &str = "81376844-f976-481e-a84e-cc25d39b0b33";
const AES_128_V2: &str = "3ea8778f-7742-4bf9-b18b-e834b2acbd47";

/// A request to a key server.
#[derive(Clone, Debug)]
pub struct KeyRequest {
    /// The vendor's name of the content.
    pub content_id: String,
    /// SPEKE 2, or else 1.
    pub is_version_2: bool,
    pub scheme: EncryptionScheme,
    /// The systems to signal.
    pub systems: Vec<DrmSystem>,
    /// The caller's initialisation vector.
    pub iv: Option<[u8; 16]>,
    /// The keys to get.
    pub keys: Vec<(KeyId, KeyUsage)>,
}

/// Which tracks a key encrypts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyUsage {
    /// All.
    All,
    /// All audio.
    Audio,
    /// A video with so many pixels.
    Video(u32),
}

/// Why an answer is of no use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CpixError {
    /// It is no XML, or too large.
    #[error("its answer is not a CPIX document")]
    Malformed,
    /// A key is absent, encrypted, or not of 16 bytes.
    #[error("its answer has no plain key of 16 bytes for the key id {0}")]
    KeyMissing(KeyId),
    /// A system's `PSSH` or key URI is absent or malformed.
    #[error("its answer has no valid signalling for {0:?}")]
    SignallingMissing(DrmSystem),
}

/// A `ContentKey` or `DRMSystem` element.
#[derive(Default)]
struct Entry {
    key_id: Option<KeyId>,
    /// In lower case; `None`: it is a key.
    system: Option<String>,
    iv: Option<Vec<u8>>,
    /// The decoded texts of the elements within it, by their local names.
    values: Vec<(Vec<u8>, Vec<u8>)>,
}

impl KeyRequest {
    /// The document to post.
    #[must_use]
    pub fn document(&self) -> String {
        let id = escape(&self.content_id);
        let root = if self.is_version_2 {
            format!(r#"contentId="{id}" version="2.3""#)
        } else {
            format!(r#"id="{id}""#)
        };
        let mut lines = vec![
            r#"<?xml version="1.0" encoding="UTF-8"?>"#.to_owned(),
            format!("<cpix:CPIX {root} {NAMESPACES}>"),
            "<cpix:ContentKeyList>".to_owned(),
        ];
        // SPEKE 2 knows whole segments as `cbcs`.
        let scheme = if self.scheme == EncryptionScheme::Cenc {
            self.scheme
        } else {
            EncryptionScheme::Cbcs
        };
        let scheme = self
            .is_version_2
            .then(|| format!(r#" commonEncryptionScheme="{}""#, scheme_name(scheme)));
        let scheme = scheme.unwrap_or_default();
        for (id, _) in &self.keys {
            let iv = STANDARD.encode(self.iv.unwrap_or(id.0));
            lines.push(format!(r#"<cpix:ContentKey kid="{id}" explicitIV="{iv}"{scheme}/>"#));
        }
        lines.push("</cpix:ContentKeyList><cpix:DRMSystemList>".into());
        for (id, _) in &self.keys {
            lines.extend(self.wanted_signalling().into_iter().map(|(system, elements)| {
                format!(
                    r#"<cpix:DRMSystem kid="{id}" systemId="{system}">{elements}</cpix:DRMSystem>"#
                )
            }));
        }
        lines.push("</cpix:DRMSystemList>".into());
        if self.is_version_2 || self.keys.len() > 1 {
            lines.push("<cpix:ContentKeyUsageRuleList>".into());
            for (position, (id, usage)) in self.keys.iter().enumerate() {
                lines.push(usage_rule(*id, *usage, self.keys.split_at(position).0));
            }
            lines.push("</cpix:ContentKeyUsageRuleList>".into());
        }
        lines.push("</cpix:CPIX>\n".into());
        lines.join("\n")
    }

    /// The protections for its keys, in their order.
    ///
    /// # Errors
    /// The answer lacks a key, or the signalling of a system.
    pub fn read_answer(&self, answer: &[u8]) -> Result<Vec<Protection>, CpixError> {
        let entries = entries(answer).ok_or(CpixError::Malformed)?;
        let keys: Vec<_> = entries.iter().filter(|entry| entry.system.is_none()).collect();
        let find = |id: KeyId| keys.iter().find(|key| key.key_id == Some(id));
        // Some servers replace all key ids by their own.
        let is_renamed =
            keys.len() == self.keys.len() && self.keys.iter().all(|(id, _)| find(*id).is_none());
        let protection = |(position, (id, _)): (usize, &(KeyId, KeyUsage))| {
            let entry = if is_renamed { keys.get(position) } else { find(*id) };
            let key =
                entry.and_then(|entry| self.key(entry, *id)).ok_or(CpixError::KeyMissing(*id))?;
            self.protection(key, &entries)
        };
        self.keys.iter().enumerate().map(protection).collect()
    }

    fn vendors(&self) -> impl Iterator<Item = DrmSystem> {
        self.systems.iter().copied().filter(|system| *system != DrmSystem::ClearKey)
    }

    const fn aes_128_system(&self) -> &'static str {
        if self.is_version_2 { AES_128_V2 } else { AES_128_V1 }
    }

    /// System ids, each with the empty elements that the server is to fill.
    fn wanted_signalling(&self) -> Vec<(&'static str, String)> {
        let (hls, pssh) = if self.is_version_2 {
            (
                r#"<cpix:HLSSignalingData playlist="media"/><cpix:HLSSignalingData playlist="master"/>"#,
                "<cpix:PSSH/><cpix:ContentProtectionData/>",
            )
        } else {
            ("<cpix:URIExtXKey/><speke:KeyFormat/><speke:KeyFormatVersions/>", "<cpix:PSSH/>")
        };
        if self.scheme == EncryptionScheme::Aes128 {
            return vec![(self.aes_128_system(), hls.into())];
        }
        let elements = |system| match (system, self.is_version_2) {
            (DrmSystem::FairPlay, _) => hls.to_owned(),
            (_, true) => format!("{pssh}{hls}"),
            (DrmSystem::PlayReady, false) => format!("{pssh}<speke:ProtectionHeader/>"),
            (_, false) => pssh.to_owned(),
        };
        self.vendors().map(|system| (system_id(system), elements(system))).collect()
    }

    fn key(&self, entry: &Entry, asked: KeyId) -> Option<ContentKey> {
        let iv = match &entry.iv {
            Some(iv) if self.scheme != EncryptionScheme::Cenc => iv.as_slice().try_into().ok()?,
            _ => self.iv.unwrap_or(asked.0),
        };
        let secret = entry.value(b"PlainValue")?.try_into().ok()?;
        Some(ContentKey { id: entry.key_id?, secret, iv: Some(iv) })
    }

    fn protection(&self, key: ContentKey, entries: &[Entry]) -> Result<Protection, CpixError> {
        let of = |system: &str| {
            entries.iter().find(|entry| {
                entry.key_id == Some(key.id) && entry.system.as_deref() == Some(system)
            })
        };
        let signalling = |system| {
            let found = of(system_id(system))
                .and_then(|entry| entry.signalling(system, self.scheme, key.id));
            found.ok_or(CpixError::SignallingMissing(system))
        };
        let systems = self.vendors().map(signalling).collect::<Result<_, _>>()?;
        let is_whole = self.scheme == EncryptionScheme::Aes128;
        let key_url = of(self.aes_128_system()).filter(|_| is_whole).and_then(Entry::key_url);
        let is_clear_key = is_whole || self.systems.contains(&DrmSystem::ClearKey);
        Ok(Protection { scheme: self.scheme, key, is_clear_key, key_url, systems })
    }
}

impl KeyUsage {
    /// Its name in the presets of SPEKE 2, by which vendors choose the rules of a licence.
    const fn track_type(self) -> &'static str {
        match self {
            Self::All => "ALL",
            Self::Audio => "AUDIO",
            // Up to 1024x576, 1280x720, 1920x1080 and 4096x2160.
            Self::Video(0..=589_824) => "SD",
            Self::Video(589_825..=921_600) => "HD1",
            Self::Video(921_601..=2_073_600) => "HD2",
            Self::Video(2_073_601..=8_847_360) => "UHD1",
            Self::Video(_) => "UHD2",
        }
    }
}

/// The rule of a key that follows the `earlier` ones. Track types must differ, so further keys of
/// one type are numbered, as in `SD_2`.
fn usage_rule(id: KeyId, usage: KeyUsage, earlier: &[(KeyId, KeyUsage)]) -> String {
    let name = usage.track_type();
    let kind = match earlier.iter().filter(|(_, other)| other.track_type() == name).count() {
        0 => name.to_owned(),
        alike => format!("{name}_{}", alike + 1),
    };
    let filters = match usage {
        KeyUsage::All => "<cpix:VideoFilter/><cpix:AudioFilter/>".into(),
        KeyUsage::Audio => "<cpix:AudioFilter/>".into(),
        KeyUsage::Video(pixels) => {
            format!(r#"<cpix:VideoFilter minPixels="{pixels}" maxPixels="{pixels}"/>"#)
        }
    };
    format!(
        r#"<cpix:ContentKeyUsageRule kid="{id}" intendedTrackType="{kind}">{filters}</cpix:ContentKeyUsageRule>"#
    )
}

impl Entry {
    fn value(&self, name: &[u8]) -> Option<&[u8]> {
        self.values
            .iter()
            .find(|(key, value)| key == name && !value.is_empty())
            .map(|(_, value)| &value[..])
    }

    /// The server's `EXT-X-KEY` tag.
    fn key_tag(&self) -> Option<Tag<'_>> {
        let texts = self.values.iter().filter(|(name, _)| name == b"HLSSignalingData");
        let lines = texts.filter_map(|(_, text)| str::from_utf8(text).ok()).flat_map(str::lines);
        let mut tags = lines.filter_map(|line| Tag::read(line.trim()));
        let key = tags.find(|tag| tag.name == "EXT-X-KEY" && !tag.value.is_empty());
        key.filter(|tag| !tag.value.contains(char::is_control))
    }

    fn key_url(&self) -> Option<String> {
        let in_tag = || self.key_tag()?.attribute("URI");
        let url = self
            .value(b"URIExtXKey")
            .and_then(|url| str::from_utf8(url).ok())
            .or_else(in_tag)?
            .trim();
        (!url.contains(|letter: char| letter == '"' || letter.is_control())).then(|| url.to_owned())
    }

    /// Takes the server's tag for HLS, or else builds the usual one.
    fn signalling(
        &self,
        system: DrmSystem,
        scheme: EncryptionScheme,
        id: KeyId,
    ) -> Option<Signalling> {
        let pssh = if system == DrmSystem::FairPlay { &[][..] } else { self.value(b"PSSH")? };
        let (url, format) = match system {
            DrmSystem::FairPlay => (self.key_url()?, "com.apple.streamingkeydelivery".into()),
            DrmSystem::PlayReady => {
                let object = STANDARD.encode(pssh_data(pssh)?);
                (
                    format!("data:text/plain;charset=UTF-16;base64,{object}"),
                    "com.microsoft.playready".into(),
                )
            }
            DrmSystem::Widevine | DrmSystem::ClearKey => {
                pssh_data(pssh)?;
                (
                    format!("data:text/plain;base64,{}", STANDARD.encode(pssh)),
                    format!("urn:uuid:{}", system_id(system)),
                )
            }
        };
        let usual = KeyInfo {
            method: hls_method(scheme),
            uri: &url,
            iv: None,
            id: (system == DrmSystem::Widevine).then_some(u128::from_be_bytes(id.0)),
            format: Some(&format),
            format_version: Some(1),
        };
        let hls_attributes =
            self.key_tag().map_or_else(|| usual.attributes(), |tag| tag.value.to_owned());
        Some(Signalling { system, pssh: pssh.to_vec(), hls_attributes })
    }
}

/// The keys and systems of a document, whatever prefixes it uses.
fn entries(answer: &[u8]) -> Option<Vec<Entry>> {
    let text = str::from_utf8(answer).ok().filter(|text| text.len() <= ANSWER_BYTES_MAX)?;
    let mut reader = quick_xml::Reader::from_str(text.trim_start_matches('\u{feff}'));
    reader.config_mut().expand_empty_elements = true;
    let (mut entries, mut open, mut content, mut is_cpix) = (Vec::new(), None, Vec::new(), false);
    loop {
        match reader.read_event().ok()? {
            Event::Start(element) => {
                content.clear();
                match element.local_name().as_ref() {
                    "CPIX" => is_cpix = true,
                    "ContentKey" | "DRMSystem" => open = Some(entry(&element)),
                    _ => {}
                }
            }
            Event::Text(text) => content.extend_from_slice(text.as_bytes()),
            Event::CData(text) => content.extend_from_slice(text.as_bytes()),
            Event::End(element) => match (element.local_name().as_ref(), &mut open) {
                ("ContentKey" | "DRMSystem", _) => entries.extend(open.take()),
                (name, Some(entry)) => {
                    let value = decode(&std::mem::take(&mut content));
                    entry.values.extend(value.map(|value| (name.as_bytes().to_vec(), value)));
                }
                (_, None) => {}
            },
            Event::Eof => return (is_cpix && entries.len() <= ENTRIES_MAX).then_some(entries),
            _ => {}
        }
    }
}

fn entry(element: &BytesStart<'_>) -> Entry {
    let attribute = |name: &str| {
        let found = element.try_get_attribute(name).ok()??;
        Some(found.value.into_owned())
    };
    let is_system = element.local_name().as_ref() == "DRMSystem";
    Entry {
        key_id: attribute("kid").and_then(|id| KeyId::parse(&id)),
        system: is_system.then(|| attribute("systemId").unwrap_or_default().to_ascii_lowercase()),
        iv: attribute("explicitIV").and_then(|iv| decode(iv.as_bytes())),
        values: Vec::new(),
    }
}

/// Base64, which XML may break into lines.
fn decode(text: &[u8]) -> Option<Vec<u8>> {
    let letters: Vec<u8> =
        text.iter().copied().filter(|byte| !byte.is_ascii_whitespace()).collect();
    STANDARD.decode(letters).ok().filter(|bytes| !bytes.is_empty())
}
