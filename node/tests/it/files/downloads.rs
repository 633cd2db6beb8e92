//! The ranges and the headers of downloads.

use serde_json::Value;

use super::{start, upload};
use crate::harness::simulate;

#[test]
fn a_video_seeks_as_safari_does_it_and_conditional_requests_and_head_save_the_transfer() {
    simulate(async |world| {
        let node = start(world).await;
        let bytes: Vec<u8> = (0..75_000_u32).flat_map(u32::to_be_bytes).collect();
        let file = upload(&node.backend(), "video", &bytes).await;
        let get = || node.anonymous().get(&file.url);

        let probe = get().header("range", "bytes=0-1").await;
        let told = ["content-range", "content-length", "accept-ranges"].map(|it| probe.header(it));
        assert_eq!(told, ["bytes 0-1/300000", "2", "bytes"].map(Some));
        assert_eq!((probe.status, &probe.body[..]), (206, &bytes[..2]));

        let etag = probe.header("etag").unwrap();
        let range = |range| get().header("range", range);
        for (request, status, expected) in [
            (range("bytes=0-299999"), 206, &bytes[..]),
            (range("bytes=-100"), 206, &bytes[299_900..]),
            (range("bytes=200000-").header("if-range", etag), 206, &bytes[200_000..]),
            (range("bytes=200000-").header("if-range", "\"other\""), 200, &bytes[..]),
            (range("bytes=300000-"), 416, &[]),
            (get().header("if-none-match", etag), 304, &[]),
        ] {
            let response = request.await;
            assert_eq!((response.status, response.header("etag")), (status, Some(etag)));
            assert!(response.body == expected, "other bytes with {:?}", response.headers);
        }

        let head = node.anonymous().request("HEAD", &file.url, Value::Null).await;
        assert_eq!((head.status, head.header("content-length")), (200, Some("300000")));
        assert!(head.body.is_empty());
    });
}

#[test]
fn html_svg_and_pdf_are_attachments_text_is_text_and_all_have_headers_that_run_nothing() {
    simulate(async |world| {
        let node = start(world).await;
        let binary = "application/octet-stream";
        let svg = r#"<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>"#;
        let html = "<!DOCTYPE html><script>alert(1)</script>";

        for (name, content, media_type, disposition) in [
            ("page.jpg", html, binary, "attachment; filename*=UTF-8''page.jpg"),
            ("a.svg", svg, binary, "attachment; filename*=UTF-8''a.svg"),
            ("a.pdf", "%PDF-1.7\n", binary, "attachment; filename*=UTF-8''a.pdf"),
            (
                "Grüße \"1\"; x.html",
                "Only words.\n",
                "text/plain; charset=utf-8",
                "inline; filename*=UTF-8''Gr%C3%BC%C3%9Fe%20%221%22%3B%20x.html",
            ),
        ] {
            let file = upload(&node.backend(), name, content.as_bytes()).await;
            let response = node.anonymous().get(&file.url).await;
            for (header, value) in [
                ("content-type", media_type),
                ("content-disposition", disposition),
                ("x-content-type-options", "nosniff"),
                ("content-security-policy", "default-src 'none'; sandbox"),
                ("cross-origin-resource-policy", "cross-origin"),
                ("referrer-policy", "no-referrer"),
            ] {
                assert_eq!(response.header(header), Some(value), "{header} of {name}");
            }
        }
    });
}
