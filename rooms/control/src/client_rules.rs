//! What single SDKs and browsers need of their subscriptions. Pure.
//!
//! A client says itself what it is. That is safe, because each rule changes only what it receives.

use proto::room::Device;

/// Whether a client with one connection learns from the answer which track a section carries, so
/// that tracks may share a stream. The others take the track's id from that of its stream: the
/// mobile SDKs, and React Native, which is the JavaScript SDK without a browser.
pub(super) fn takes_shared_streams(device: &Device) -> bool {
    match device.sdk.as_str() {
        "js" => !device.browser.is_empty(),
        "rust" | "python" | "node" | "whep" => true,
        _ => false,
    }
}

/// Whether an encrypted track needs a section that has carried no other. Safari does not pass the
/// frames of a receiver that is used again to the decryption. All browsers of iOS have its engine.
pub(super) fn needs_unused_sections(device: &Device) -> bool {
    let browser = device.browser.to_ascii_lowercase();
    let is_browser_of_ios =
        device.sdk == "js" && !browser.is_empty() && device.os.eq_ignore_ascii_case("ios");
    browser.contains("safari") || browser == "webkit" || is_browser_of_ios
}

/// Whether a track that changes its codec must come as a new one. The Go SDK tells its application
/// a track's codec once, with the first packet.
pub(super) fn needs_new_track_for_codec(device: &Device) -> bool {
    device.sdk == "go"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_clients_that_are_known_to_read_the_answer_get_shared_streams() {
        for (sdk, browser, expected) in [
            ("js", "chrome", true),
            ("python", "", true),
            ("whep", "", true),
            ("js", "", false),
            ("react_native", "", false),
            ("swift", "", false),
            ("flutter", "chrome", false),
            ("", "chrome", false),
        ] {
            let device = Device { sdk: sdk.into(), browser: browser.into(), ..Device::default() };
            assert_eq!(takes_shared_streams(&device), expected, "{sdk} in {browser:?}");
        }
    }

    #[test]
    fn each_browser_with_the_engine_of_safari_needs_unused_sections() {
        for (sdk, browser, os, expected) in [
            ("js", "safari", "mac", true),
            ("js", "webkit", "mac", true),
            ("js", "chrome", "ios", true),
            ("js", "chrome", "mac", false),
            ("js", "", "ios", false),
            ("swift", "", "ios", false),
        ] {
            let [sdk, browser, os] = [sdk, browser, os].map(str::to_owned);
            let device = Device { sdk, browser, os, ..Device::default() };
            assert_eq!(needs_unused_sections(&device), expected, "{device:?}");
        }
    }
}
