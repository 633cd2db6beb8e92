//! Tests of static pages, health checks and demo tokens.

use axum::http::{HeaderMap, HeaderValue};
use platform_auth::Claims;
use reqwest::{Client, Method};
use rooms_signal::node_api::AdminAnswer;
use serde_json::{Value, json};

use super::{
    ManualFile,
    encoding::{Encoding, accepted},
    page::has_hash,
};
use crate::testing::{self, NOW_S, Served};

fn answering()
-> impl Fn(&rooms_signal::node_api::AdminCall) -> Result<AdminAnswer, rooms_signal::node_api::NodeError>
{
    |_| Ok(AdminAnswer::Rooms(Vec::new()))
}

async fn token(served: &Served, body: &Value) -> reqwest::Response {
    let request = Client::new().post(format!("{}/v1/token", served.url));
    request.header("origin", "https://meet.example").body(body.to_string()).send().await.unwrap()
}

#[tokio::test]
async fn the_front_page_is_good_for_get_and_head() {
    let served = testing::serve(testing::config()).await;
    for method in [Method::GET, Method::HEAD] {
        let response = Client::new().request(method.clone(), &served.url).send().await.unwrap();
        assert_eq!(response.status(), 200);
        let headers = response.headers();
        assert_eq!(headers["x-content-type-options"], "nosniff");
        assert_eq!(headers["cache-control"], "no-cache");
        assert_eq!(headers["access-control-allow-origin"], "*");
        assert!(headers["permissions-policy"].to_str().unwrap().contains("camera=(self)"));
        let policy = headers["content-security-policy"].to_str().unwrap();
        assert!(policy.contains("connect-src 'self' ws: wss:"), "{policy}");
        let empty = response.bytes().await.unwrap().is_empty();
        assert_eq!(empty, method == Method::HEAD);
    }
}

#[tokio::test]
async fn the_page_of_a_stream_is_the_same_for_all_and_says_where_it_is_to_players_endpoints() {
    let served = testing::serve(testing::config()).await;
    for stream in ["show", "5f0c-1.2"] {
        let url = format!("{}/watch/{stream}?txSecret=1&txTime=2", served.url);
        let response = Client::new().get(url).send().await.unwrap();
        assert_eq!(response.status(), 200);
        assert_eq!(response.headers()["referrer-policy"], "same-origin");
        assert_eq!(response.headers()["cache-control"], "no-cache");
    }
}

#[tokio::test]
async fn a_page_that_is_known_already_is_not_sent_again() {
    let served = testing::serve(testing::config()).await;
    let get = || Client::new().get(format!("{}/index.html", served.url));
    let first = get().send().await.unwrap();
    let tag = first.headers()["etag"].clone();
    assert_eq!(first.headers()["content-type"], "text/html; charset=utf-8");
    let again = get().header("if-none-match", &tag).send().await.unwrap();
    assert_eq!((again.status().as_u16(), &again.headers()["etag"]), (304, &tag));
    let other = get().header("if-none-match", "\"other\"").send().await.unwrap();
    assert_eq!(other.status(), 200);
}

#[tokio::test]
async fn each_form_of_a_page_has_a_tag_of_its_own_and_says_what_it_depends_on() {
    let served = testing::serve(testing::config()).await;
    let get = |codings: &'static str| {
        let request = Client::new().get(format!("{}/index.html", served.url));
        request.header("accept-encoding", codings)
    };
    let plain = get("identity").send().await.unwrap();
    assert!(plain.headers().get("content-encoding").is_none());
    let mut tags = vec![plain.headers()["etag"].clone()];
    let whole = plain.bytes().await.unwrap().len();
    for (asked, coding) in [("gzip, deflate", "gzip"), ("gzip, deflate, br, zstd", "br")] {
        let response = get(asked).send().await.unwrap();
        let headers = response.headers().clone();
        assert_eq!(headers["content-encoding"], coding);
        assert_eq!(headers["content-type"], "text/html; charset=utf-8");
        let vary: Vec<_> = headers.get_all("vary").iter().collect();
        assert!(vary.iter().any(|names| *names == "accept-encoding"), "{vary:?}");
        assert!(!tags.contains(&headers["etag"]));
        tags.push(headers["etag"].clone());
        assert!(response.bytes().await.unwrap().len() < whole);
        let again = get(asked).header("if-none-match", &headers["etag"]).send().await.unwrap();
        assert_eq!((again.status().as_u16(), &again.headers()["etag"]), (304, &headers["etag"]));
    }
}

#[tokio::test]
async fn the_manual_is_sent_in_the_coding_that_is_asked_for_and_only_when_it_has_changed() {
    let mut config = testing::config();
    config.manual = |path| {
        let file =
            ManualFile { media_type: "text/html", hash: 1, plain: b"text", gzip: Some(b"z") };
        (path == "calls/rooms.html").then_some(file)
    };
    let served = testing::serve(config).await;
    let url = |path: &str| format!("{}/docs/{path}", served.url);
    let get = |codings: &'static str| {
        Client::new().get(url("calls/rooms.html")).header("accept-encoding", codings)
    };

    let plain = get("br").send().await.unwrap();
    let tag = plain.headers()["etag"].clone();
    assert_eq!(plain.headers()["content-type"], "text/html");
    assert!(plain.headers().contains_key("content-security-policy"));
    assert_eq!(plain.text().await.unwrap(), "text");
    assert_eq!(get("br").header("if-none-match", &tag).send().await.unwrap().status(), 304);

    let gzipped = get("br, gzip").header("if-none-match", &tag).send().await.unwrap();
    assert_eq!(gzipped.headers()["content-encoding"], "gzip");
    assert_eq!(gzipped.text().await.unwrap(), "z");

    let table = [
        (Method::GET, "calls/absent.html", 404),
        (Method::POST, "calls/rooms.html", 404),
        (Method::GET, "api", 200),
        (Method::GET, "proto/stoa/im/v1/im.proto", 200),
    ];
    for (method, path, status) in table {
        let response = Client::new().request(method, url(path)).send().await.unwrap();
        assert_eq!(response.status(), status, "{path}");
    }
}

#[tokio::test]
async fn a_browser_gets_a_page_for_a_missing_address_and_a_folder_needs_no_slash() {
    let mut config = testing::config();
    config.manual = |path| {
        let plain = b"<a href=\"../summary.html\">";
        let file = ManualFile { media_type: "text/html", hash: 1, plain, gzip: None };
        matches!(path, "calls/" | "status/404.html").then_some(file)
    };
    let served = testing::serve(config).await;
    let get = |path: &str, accept: &'static str| {
        Client::new().get(format!("{}/docs/{path}", served.url)).header("accept", accept).send()
    };

    for (path, root) in [("absent", ""), ("calls/old/absent.html", "../../")] {
        let page = get(path, "text/html,*/*").await.unwrap();
        assert_eq!(page.status(), 404);
        assert_eq!(page.text().await.unwrap(), format!("<a href=\"{root}summary.html\">"));
    }
    for (path, accept) in [("absent", "*/*"), ("1/2/3/4/5/6/7/8/9/absent", "text/html")] {
        let problem = get(path, accept).await.unwrap();
        assert_eq!(problem.headers()["content-type"], "application/problem+json");
    }

    let folder = get("calls", "text/html").await.unwrap();
    assert_eq!((folder.status().as_u16(), folder.url().path()), (200, "/docs/calls/"));
}

#[test]
fn a_client_gets_the_coding_it_takes_best_and_the_smallest_of_equals() {
    use Encoding::{Brotli, Gzip, Identity};
    let table: [(&[&str], &[Encoding]); 10] = [
        (&[], &[Identity]),
        (&["gzip, deflate, br"], &[Brotli, Gzip, Identity]),
        (&["gzip", "br"], &[Brotli, Gzip, Identity]),
        (&["GZIP;q=1.0, br;q=0.5"], &[Gzip, Brotli, Identity]),
        (&["br;q=0, x-gzip"], &[Gzip, Identity]),
        (&["*"], &[Brotli, Gzip, Identity]),
        (&["*;q=0.1, br;q=0"], &[Gzip, Identity]),
        (&["identity;q=0.5, gzip;q=0.2"], &[Identity, Gzip]),
        (&["identity;q=0"], &[Identity]),
        (&["br;q=much, gzip;q=0.0001"], &[Identity]),
    ];
    for (lines, wanted) in table {
        let mut headers = HeaderMap::new();
        for line in lines {
            headers.append("accept-encoding", HeaderValue::from_static(line));
        }
        assert_eq!(accepted(&headers), wanted, "{lines:?}");
    }
}

#[tokio::test]
async fn paths_that_name_nothing_are_not_found() {
    let served = testing::serve(testing::config()).await;
    let paths = [
        "/nothing",
        "/settings/nothing",
        "/..%2fpackage.json",
        "/%2e%2e/build.mjs",
        "/.git",
        "//etc/passwd",
    ];
    for path in paths {
        let response = Client::new().get(format!("{}{path}", served.url)).send().await.unwrap();
        assert_eq!(response.status(), 404, "{path}");
        assert_eq!(response.headers()["content-type"], "application/problem+json");
    }
}

#[test]
fn only_names_with_a_hash_may_be_kept_forever() {
    let table = [
        ("assets/page-3KZ2WXYZ.js", true),
        ("assets/page-3KZ2WXYZ.js.map", true),
        ("page.js", false),
        ("page-short.js", false),
        ("page-lowercas.js", false),
        ("3KZ2WXYZ", false),
        ("index.html", false),
    ];
    for (path, hashed) in table {
        assert_eq!(has_hash(path), hashed, "{path}");
    }
}

#[tokio::test]
async fn health_and_readiness_are_told_apart() {
    let served = testing::serve(testing::config()).await;
    let get = |path: &str| Client::new().get(format!("{}{path}", served.url)).send();
    testing::answer_calls(served.requests, answering());
    assert_eq!(get("/healthz").await.unwrap().text().await.unwrap(), "ok");
    assert_eq!(get("/readyz").await.unwrap().status(), 200);
    served.api.begin_drain();
    let draining = get("/readyz").await.unwrap();
    assert_eq!(
        (draining.status().as_u16(), &draining.headers()["retry-after"]),
        (503, &"1".parse().unwrap())
    );
    assert_eq!(get("/healthz").await.unwrap().status(), 200);
}

#[tokio::test]
async fn a_node_that_is_gone_is_not_ready() {
    let served = testing::serve(testing::config()).await;
    drop(served.requests);
    let response = Client::new().get(format!("{}/readyz", served.url)).send().await.unwrap();
    assert_eq!(response.status(), 503);
}

#[tokio::test]
async fn tokens_are_handed_out_in_dev_only() {
    let request = json!({"room": "standup", "identity": "ada", "name": "Ada"});
    let closed = testing::serve(testing::config()).await;
    assert_eq!(token(&closed, &request).await.status(), 404);

    let mut config = testing::config();
    config.calls.dev = true;
    let open = testing::serve(config).await;
    let response = token(&open, &request).await;
    assert_eq!(response.status(), 200);
    let ticket: Value = serde_json::from_slice(&response.bytes().await.unwrap()).unwrap();
    let host = open.url.trim_start_matches("http://");
    assert_eq!(ticket["url"], format!("wss://{host}"), "the page came over https");
    let signed = ticket["token"].as_str().unwrap();
    let Claims { identity, grant, .. } = testing::keys().verify(signed, NOW_S).unwrap();
    assert_eq!(identity.unwrap().as_str(), "ada");
    assert_eq!(grant.name, "Ada");
    assert_eq!(grant.room.unwrap().as_str(), "standup");
    assert!(grant.room_join && !grant.room_create && !grant.room_list && !grant.room_record);
    assert!(grant.room_admin, "whoever is in the room may go live with it");
    assert!(grant.permission.can_update_metadata);
}

#[tokio::test]
async fn the_console_gets_a_token_in_dev_only_and_nobody_may_frame_it() {
    let request = json!({"console": true});
    let closed = testing::serve(testing::config()).await;
    assert_eq!(token(&closed, &request).await.status(), 404);
    let page = Client::new().get(format!("{}/console", closed.url)).send().await.unwrap();
    let policy = page.headers()["content-security-policy"].to_str().unwrap();
    assert!(policy.contains("frame-ancestors 'none'"), "{policy}");

    let mut config = testing::config();
    config.calls.dev = true;
    let open = testing::serve(config).await;
    let response = token(&open, &request).await;
    let ticket: Value = serde_json::from_slice(&response.bytes().await.unwrap()).unwrap();
    let signed = ticket["token"].as_str().unwrap();
    let Claims { identity, grant, token, .. } = testing::keys().verify(signed, NOW_S).unwrap();
    assert!(identity.is_none() && grant.room.is_none());
    assert!(grant.room_admin && grant.room_create && grant.room_list && !grant.room_join);
    assert!(grant.room_record, "the console shows and ends what is live");
    assert_eq!(token.other["nodeAdmin"], true);
    assert_eq!(token.other["imAdmin"], true);
}

#[tokio::test]
async fn wishes_that_cannot_be_granted_are_refused() {
    let mut config = testing::config();
    config.calls.dev = true;
    let served = testing::serve(config).await;
    let table = [
        (json!("x"), "MalformedRequest"),
        (json!({"room": "", "identity": "ada"}), "MalformedRequest"),
        (json!({"room": "a", "identity": ""}), "IdentityMissing"),
        (json!({"room": "a".repeat(257), "identity": "ada"}), "NameTooLong"),
    ];
    for (request, name) in table {
        let response = token(&served, &request).await;
        assert_eq!(response.status(), 400, "{request}");
        let body: Value = serde_json::from_slice(&response.bytes().await.unwrap()).unwrap();
        assert_eq!(body["name"], name);
    }
}

#[tokio::test]
async fn pages_of_other_origins_may_send_tokens() {
    let served = testing::serve(testing::config()).await;
    let request = Client::new().request(Method::OPTIONS, format!("{}/whip/a", served.url));
    let request = request
        .header("origin", "https://elsewhere.example")
        .header("access-control-request-method", "PATCH")
        .header("access-control-request-headers", "authorization,content-type,if-match");
    let response = request.send().await.unwrap();
    assert_eq!(response.status(), 200);
    let headers = response.headers();
    // `*` would not cover `Authorization`.
    let allowed = headers["access-control-allow-headers"].to_str().unwrap();
    assert_eq!(allowed, "authorization,content-type,if-match");
    assert_eq!(headers["access-control-allow-methods"], "*");
}
