//! The parameters of encryption: their defaults and checks. Pure.

use media_model::{
    FieldError,
    encryption::{DrmSystem, Encryption, EncryptionScheme, KeyServer},
    step::StreamingFormat,
};
use media_package::parse_block;

const URL_BYTES_MAX: usize = 1_024;
const RESOURCE_ID_BYTES_MAX: usize = 128;

/// The scheme in force.
pub(crate) fn scheme(encryption: &Encryption) -> EncryptionScheme {
    encryption.scheme.unwrap_or_else(|| match &encryption.systems[..] {
        [] => EncryptionScheme::Aes128,
        systems if systems.contains(&DrmSystem::FairPlay) => EncryptionScheme::Cbcs,
        _ => EncryptionScheme::Cenc,
    })
}

/// The systems in force, each once.
pub(crate) fn systems(encryption: &Encryption) -> Vec<DrmSystem> {
    let mut systems = encryption.systems.clone();
    if systems.is_empty() && scheme(encryption) != EncryptionScheme::Aes128 {
        systems.push(DrmSystem::ClearKey);
    }
    systems.sort_unstable();
    systems.dedup();
    systems
}

/// Whether players of DASH can decrypt it.
pub(crate) fn suits_dash(encryption: &Encryption) -> bool {
    systems(encryption).iter().any(|system| *system != DrmSystem::FairPlay)
}

/// The parameters in force, without their secrets.
pub(crate) fn shown(encryption: &Encryption) -> Encryption {
    let key_server =
        encryption.key_server.clone().map(|server| KeyServer { url: String::new(), ..server });
    Encryption {
        scheme: Some(scheme(encryption)),
        systems: systems(encryption),
        key: None,
        key_server,
        ..encryption.clone()
    }
}

/// The first rule that is broken; each has a field, whether it is broken, and the cause.
fn first_broken<const N: usize>(rules: [(&str, bool, &str); N]) -> Result<(), FieldError> {
    let broken = rules.into_iter().find(|(_, is_broken, _)| *is_broken);
    broken.map_or(Ok(()), |(field, _, cause)| Err(FieldError::new(field, cause)))
}

pub(crate) fn check(encryption: &Encryption) -> Result<(), FieldError> {
    let Encryption { systems, key_server, key, key_url, key_number, iv, .. } = encryption;
    let (scheme, has_server) = (scheme(encryption), key_server.is_some());
    let is_whole = scheme == EncryptionScheme::Aes128;
    let has_vendor = systems.iter().any(|system| *system != DrmSystem::ClearKey);
    let is_malformed =
        |block: &Option<String>| block.as_ref().is_some_and(|text| parse_block(text).is_none());
    first_broken([
        ("key", is_malformed(key), "must be 32 hexadecimal digits"),
        ("iv", is_malformed(iv), "must be 32 hexadecimal digits"),
        ("systems", is_whole && !systems.is_empty(), "need the scheme cenc or cbcs"),
        (
            "scheme",
            systems.contains(&DrmSystem::FairPlay) && scheme != EncryptionScheme::Cbcs,
            "must be cbcs for FairPlay",
        ),
        ("keyServer", has_vendor && !has_server, "is needed for Widevine, PlayReady and FairPlay"),
        (
            "systems",
            has_server && !is_whole && systems.is_empty(),
            "must name the DRM systems that the key server is asked for",
        ),
        ("key", key.is_some() && has_server, "cannot be combined with keyServer"),
        ("keyNumber", key.is_some() && key_number.is_some(), "cannot be combined with key"),
        ("keyUrl", key_url.is_some() && key.is_none(), "needs the key that is given out there"),
        (
            "keyUrl",
            key_url.as_ref().is_some_and(|url| !is_url(url)),
            "must be a URL of up to 1024 bytes without spaces or quotes",
        ),
    ])?;
    key_server
        .as_ref()
        .map_or(Ok(()), |server| check_server(server).map_err(|error| error.within("keyServer")))
}

fn check_server(server: &KeyServer) -> Result<(), FieldError> {
    let is_http =
        reqwest::Url::parse(&server.url).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    let is_id = (1..=RESOURCE_ID_BYTES_MAX).contains(&server.resource_id.len())
        && server.resource_id.bytes().all(is_plain);
    first_broken([
        (
            "url",
            !is_http || server.url.len() > URL_BYTES_MAX,
            "must be an http or https URL of up to 1024 bytes",
        ),
        ("resourceId", !is_id, "must be 1 to 128 letters, digits, _ and -"),
        ("version", !matches!(server.version, None | Some(1 | 2)), "must be 1 or 2"),
    ])
}

/// As [`check`], for files that leave the cluster: it cannot give out their keys.
pub(crate) fn check_export(
    encryption: &Encryption,
    format: StreamingFormat,
) -> Result<(), FieldError> {
    check(encryption)?;
    let has_server = encryption.key_server.is_some();
    first_broken([
        (
            "scheme",
            format == StreamingFormat::Dash && !suits_dash(encryption),
            "aes128 and FairPlay are for HLS only",
        ),
        (
            "keyUrl",
            !has_server && encryption.key_url.is_none(),
            "an export needs key and keyUrl, or keyServer",
        ),
        (
            "systems",
            has_server && encryption.systems.contains(&DrmSystem::ClearKey),
            "ClearKey in an export needs key and keyUrl",
        ),
    ])
}

/// Absolute, or relative to the playlist.
fn is_url(text: &str) -> bool {
    (1..=URL_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'"')
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{Encryption, EncryptionScheme, StreamingFormat, check, check_export, scheme};

    const KEY: &str = "0x000102030405060708090A0B0C0D0E0F";

    fn read(fields: &Value) -> Encryption {
        media_model::json::read(fields).unwrap()
    }

    #[test]
    fn the_scheme_follows_the_systems() {
        let of = |systems: &[&str]| scheme(&read(&json!({ "systems": systems })));
        assert_eq!(of(&[]), EncryptionScheme::Aes128);
        assert_eq!(of(&["widevine"]), EncryptionScheme::Cenc);
        assert_eq!(of(&["widevine", "fairplay"]), EncryptionScheme::Cbcs);
    }

    #[test]
    fn parameters_that_cannot_work_are_refused_by_name() {
        let server = json!({ "url": "https://keys.example.com/speke", "resourceId": "talk-1" });
        for (fields, field) in [
            (json!({}), None),
            (json!({ "key": KEY, "iv": KEY, "keyUrl": "/key?id=1" }), None),
            (json!({ "systems": ["widevine"], "keyServer": server }), None),
            (json!({ "key": "00" }), Some("key")),
            (json!({ "keyUrl": "/key" }), Some("keyUrl")),
            (json!({ "key": KEY, "keyUrl": "/key\"" }), Some("keyUrl")),
            (json!({ "systems": ["widevine"] }), Some("keyServer")),
            (json!({ "scheme": "cenc", "keyServer": server }), Some("systems")),
            (
                json!({ "scheme": "cenc", "systems": ["fairplay"], "keyServer": server }),
                Some("scheme"),
            ),
            (
                json!({ "keyServer": { "url": "https://keys.example.com" } }),
                Some("keyServer.resourceId"),
            ),
        ] {
            assert_eq!(
                check(&read(&fields)).err().map(|error| error.field).as_deref(),
                field,
                "{fields}"
            );
        }
    }

    #[test]
    fn an_export_needs_a_place_for_its_key() {
        let own = read(&json!({ "key": KEY, "keyUrl": "/key" }));
        assert_eq!(check_export(&own, StreamingFormat::Hls), Ok(()));
        assert_eq!(check_export(&own, StreamingFormat::Dash).unwrap_err().field, "scheme");
        assert_eq!(
            check_export(&read(&json!({})), StreamingFormat::Hls).unwrap_err().field,
            "keyUrl"
        );
    }
}
