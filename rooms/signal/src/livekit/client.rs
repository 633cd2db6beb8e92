//! Client detection (browser, OS) and the codecs disabled for each client. Pure.

use livekit_protocol as pb;
use proto::{media::Codec, room::Device};

/// Longest text of a client about itself that is kept.
const TEXT_BYTES_MAX: usize = 128;

/// Phones running Android whose H.264 encoder is unusable.
const H264_BROKEN: [&str; 1] = ["xiaomi 2201117ti"];

/// Fills browser and system from the `User-Agent`, where the client says nothing itself.
#[must_use]
pub fn describe(mut info: pb::ClientInfo, user_agent: &str) -> pb::ClientInfo {
    if info.browser.is_empty() {
        let (browser, version) = browser_of(user_agent);
        info.browser = browser.to_owned();
        info.browser_version = version.to_owned();
    }
    if info.os.is_empty() {
        info.os = system_of(user_agent).to_owned();
    }
    for text in [
        &mut info.version,
        &mut info.os,
        &mut info.os_version,
        &mut info.device_model,
        &mut info.browser,
        &mut info.browser_version,
        &mut info.network,
        &mut info.other_sdks,
    ] {
        if text.len() > TEXT_BYTES_MAX {
            text.clear();
        }
    }
    info
}

/// The device of a client, for the history of calls. [`describe`] has bounded its texts.
#[must_use]
pub fn device(info: &pb::ClientInfo) -> Device {
    let sdk = Some(info.sdk()).filter(|sdk| *sdk != pb::client_info::Sdk::Unknown);
    Device {
        sdk: sdk.map(|sdk| sdk.as_str_name().to_ascii_lowercase()).unwrap_or_default(),
        sdk_version: info.version.clone(),
        os: info.os.clone(),
        os_version: info.os_version.clone(),
        browser: info.browser.clone(),
        browser_version: info.browser_version.clone(),
        model: info.device_model.clone(),
        network: info.network.clone(),
    }
}

/// Codecs this client should not use at all, and codecs it should not publish with. Known faults of
/// browsers.
#[must_use]
pub fn disabled_codecs(info: &pb::ClientInfo) -> (Vec<Codec>, Vec<Codec>) {
    let browser = info.browser.to_ascii_lowercase();
    let system = info.os.to_ascii_lowercase();
    let device = info.device_model.to_ascii_lowercase();
    if system == "android" && H264_BROKEN.contains(&device.as_str()) {
        return (Vec::new(), vec![Codec::H264]);
    }
    if browser.contains("safari") {
        let vp9_is_broken = version_of(&info.browser_version) > (18, 3);
        return (vec![Codec::Av1], if vp9_is_broken { vec![Codec::Vp9] } else { Vec::new() });
    }
    if browser.contains("firefox") && (system.contains("linux") || system.contains("android")) {
        return (Vec::new(), vec![Codec::H264]);
    }
    (Vec::new(), Vec::new())
}

/// Whether the client is known to restart DTLS when an answer brings another certificate. libwebrtc
/// does, Firefox and pion do not. All browsers of iOS are Safari, which is untested.
#[must_use]
pub fn can_migrate(info: &pb::ClientInfo) -> bool {
    use pb::client_info::Sdk;
    let browser = info.browser.to_ascii_lowercase();
    let is_chromium = browser.contains("chrom") || browser == "edge";
    matches!(info.sdk(), Sdk::Rust | Sdk::Python | Sdk::Node)
        || (info.sdk() == Sdk::Js && is_chromium && !info.os.eq_ignore_ascii_case("ios"))
}

fn browser_of(user_agent: &str) -> (&'static str, &str) {
    // The order matters: every browser names the ones it descends from.
    let names = [
        ("Firefox/", "firefox"),
        ("Edg/", "edge"),
        ("Chrome/", "chrome"),
        ("CriOS/", "chrome"),
        ("Version/", "safari"),
        // Web views of iOS, and browsers that are built on them.
        ("AppleWebKit/", "webkit"),
    ];
    for (mark, name) in names {
        let Some((_, rest)) = user_agent.split_once(mark) else { continue };
        if name == "safari" && !user_agent.contains("Safari/") {
            continue;
        }
        let version = rest.split(|c: char| !c.is_ascii_digit() && c != '.').next();
        return (name, version.unwrap_or_default());
    }
    ("", "")
}

fn system_of(user_agent: &str) -> &'static str {
    let names = [
        ("Android", "android"),
        ("iPhone", "ios"),
        ("iPad", "ios"),
        ("Windows", "windows"),
        ("Mac OS X", "mac"),
        ("Linux", "linux"),
    ];
    names.iter().find(|(mark, _)| user_agent.contains(mark)).map_or("", |(_, name)| name)
}

fn version_of(text: &str) -> (u32, u32) {
    let mut parts = text.split('.').map(|part| part.parse().unwrap_or_default());
    (parts.next().unwrap_or_default(), parts.next().unwrap_or_default())
}

/// Whether a client takes packet trailers off the video frames that it receives.
#[must_use]
pub fn reads_packet_trailers(client: &pb::ClientInfo) -> bool {
    client.capabilities.contains(&pb::client_info::Capability::CapPacketTrailer.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(user_agent: &str, expected: (&str, &str, &str), all: &[Codec], publish: &[Codec]) {
        let info = describe(pb::ClientInfo::default(), user_agent);
        let found = (info.browser.as_str(), info.browser_version.as_str(), info.os.as_str());
        assert_eq!(found, expected);
        assert_eq!(disabled_codecs(&info), (all.to_vec(), publish.to_vec()));
    }

    #[test]
    fn browsers_are_told_apart_and_spared_their_broken_codecs() {
        let firefox = "Mozilla/5.0 (X11; Linux x86_64; rv:153.0) Gecko/20100101 Firefox/153.0";
        check(firefox, ("firefox", "153.0", "linux"), &[], &[Codec::H264]);
        let chrome = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0.0.0 Safari/537.36";
        check(chrome, ("chrome", "156.0.0.0", "linux"), &[], &[]);
        let safari = "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.4 Safari/605.1.15";
        check(safari, ("safari", "18.4", "mac"), &[Codec::Av1], &[Codec::Vp9]);
        let web_view = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_4 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Mobile/15E148";
        check(web_view, ("webkit", "605.1.15", "ios"), &[], &[]);
        check("", ("", "", ""), &[], &[]);
    }
}
