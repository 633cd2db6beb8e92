//! The paths of live streams under an application of `live.applications`, such as
//! `/shop/NAME.flv` and `/whip/shop/NAME`.
//!
//! Such a request is routed as one under `live`, and carries its [`ClientApp`] to the admission,
//! which resolves it as it does for RTMP and SRT. So an application has every route of a stream,
//! with the same checks. A pattern such as `*` fits any path, so a path is taken only if it ends as
//! those of a stream do, and begins as none of the node's own.

use axum::{extract::Request, http::Method};
use cluster_http::path_prefix::with_path;
use live_core::{name_rules::ClientApp, url_signing::other_app};
use rooms_routes::whip;

use super::host::StreamHost;

/// The first segments of the node's routes and of its pages' files, besides `whip` and `whep`. An
/// edge keeps them free too, so that a URL means the same at both.
const OWN_ROOTS: &[&str] = &[
    "agent", "assets", "console", "docs", "embed", "healthz", "im", "library", "live", "m",
    "metrics", "mirror", "readyz", "rtc", "settings", "tc3", "twirp", "v1", "watch",
];

/// Routes a request under an application as one under `live`.
pub(super) fn resolve(host: &dyn StreamHost, request: Request) -> Request {
    let is_listed = |app: &str| host.playback().is_some_and(|streams| streams.has_application(app));
    let Some((app, path)) = split(request.method(), request.uri().path(), is_listed) else {
        return request;
    };

    let app = ClientApp(app.to_owned());
    let mut request = with_path(request, &path);
    request.extensions_mut().insert(app);
    request
}

/// The application in a path, and the same path under `live`.
fn split<'a>(
    method: &Method,
    path: &'a str,
    is_listed: impl Fn(&str) -> bool,
) -> Option<(&'a str, String)> {
    let path = path.trim_start_matches('/');
    let (root, rest) = path.split_once('/')?;
    let is_application = |app: &str| other_app(app).is_some() && is_listed(app);

    if matches!(root, "whip" | "whep") {
        let (app, stream) = rest.trim_end_matches('/').rsplit_once('/')?;
        // The sessions of a room have the same form of path, but take no offer.
        let is_endpoint = match *method {
            Method::POST | Method::OPTIONS => true,
            Method::GET | Method::HEAD => !whip::is_resource_id(stream),
            _ => false,
        };
        let is_taken = is_endpoint && !app.starts_with("live/") && is_application(app);
        return is_taken.then(|| (app, format!("/{root}/live/{stream}")));
    }
    if OWN_ROOTS.contains(&root) {
        return None;
    }

    // An application may have slashes. The shortest that fits counts.
    let mut splits = path.match_indices('/').filter_map(|(at, _)| path.split_at_checked(at));
    let (app, file) = splits.find(|(app, file)| is_file_of_stream(file) && is_application(app))?;
    Some((app, format!("/live{file}")))
}

/// Whether a path could stand behind `/live`.
fn is_file_of_stream(path: &str) -> bool {
    let is_in_folder = |file: &str| {
        matches!(file, "index.m3u8" | "all.m3u8" | "still.jpg")
            || matches!(file.rsplit_once('.'), Some((_, "m4s" | "mp4" | "vtt")))
    };
    let is_folder =
        |name: &str| matches!(name, "captions" | "recorded") || name.parse::<u16>().is_ok();

    let mut segments = path.split('/').skip(1);
    match [(); 4].map(|()| segments.next()) {
        [Some(file), None, ..] => matches!(file.rsplit_once('.'), Some((_, "flv" | "m3u8"))),
        [_, Some(file), None, _] => is_in_folder(file),
        [_, Some(folder), Some(file), None] => is_folder(folder) && is_in_folder(file),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::{Method, split};

    const SESSION: &str = "0001aaaaaaaaaaaaaaaaaaaaaaaaaaaa";

    /// Where a request goes on a node that lists every application.
    fn routed(method: &Method, path: &str) -> Option<String> {
        split(method, path, |_| true).map(|(app, path)| format!("{app} {path}"))
    }

    #[test]
    fn every_file_of_a_stream_is_under_its_application_too() {
        for file in [
            "cam.flv",
            "cam.m3u8",
            "cam/index.m3u8",
            "cam/still.jpg",
            "cam/480/7.m4s",
            "cam/captions/7.vtt",
            "cam/recorded/20270102-210000.mp4",
        ] {
            for app in ["shop", "site/hall"] {
                let expected = format!("{app} /live/{file}");
                assert_eq!(routed(&Method::GET, &format!("/{app}/{file}")), Some(expected));
            }
        }
    }

    #[test]
    fn a_stream_named_by_a_number_is_no_rendition_of_an_application_that_is_not_listed() {
        let found = split(&Method::GET, "/site/hall/480/index.m3u8", |app| app == "site/hall");
        assert_eq!(found, Some(("site/hall", "/live/480/index.m3u8".to_owned())));
        assert_eq!(split(&Method::GET, "/shop/cam.flv", |app| app == "site/hall"), None);
    }

    #[test]
    fn no_application_shadows_a_route_of_the_node() {
        for path in [
            "/v1/recordings/a.mp4",
            "/library/AS_1/index.m3u8",
            "/live/cam/index.m3u8",
            "/watch/cam.flv",
            "/shop/page.html",
            "/cam.flv",
            "/whep/live/cam",
            "/whep/live/cam/session",
            "/whip/room",
        ] {
            assert_eq!(routed(&Method::GET, path), None, "{path}");
            assert_eq!(routed(&Method::POST, path), None, "{path}");
        }
    }

    #[test]
    fn an_offer_is_for_a_stream_and_a_session_stays_with_its_room() {
        let path = format!("/whip/shop/{SESSION}");
        assert_eq!(routed(&Method::POST, &path), Some(format!("shop /whip/live/{SESSION}")));
        for method in [Method::GET, Method::PATCH, Method::DELETE] {
            assert_eq!(routed(&method, &path), None, "{method}");
        }
        assert_eq!(routed(&Method::GET, "/whep/a/b/cam/").unwrap(), "a/b /whep/live/cam");
    }
}
