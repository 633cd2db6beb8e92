//! The player's page for frames, and its description by oEmbed (<https://oembed.com>).
//!
//! Neither says anything of an asset: the page asks for it with the signature in its address.

use axum::{
    Json,
    extract::State,
    http::{HeaderMap, Uri, header, request::Parts},
    response::{IntoResponse as _, Response},
};
use cluster_http::{endpoint::Anonymous, rest::query_of};
use schemars::JsonSchema;
use serde::Serialize;
use url::{Url, form_urlencoded};

use crate::{
    Embedded, Library,
    api::{ApiRequest, Endpoint, Endpoints, Error, Unread},
};

const PARAMETERS: &[&str] = &["url", "maxwidth", "maxheight", "format"];
/// Of the frame, which is 16:9.
const WIDTH_DEFAULT: u32 = 640;

const ASSET_PAGE: Endpoint<Anonymous> =
    Endpoint::get("/embed/{asset}", Anonymous::PUBLIC, "The player's page for an asset.");
const STREAM_PAGE: Endpoint<Anonymous> =
    Endpoint::get("/embed/live/{stream}", Anonymous::PUBLIC, "The player's page for a stream.");
const OEMBED: Endpoint<Anonymous> =
    Endpoint::get("/v1/oembed", Anonymous::PUBLIC, "The frame for the URL of a player's page.")
        .query(PARAMETERS);

/// An oEmbed response.
#[derive(Serialize, JsonSchema)]
struct OembedVideo {
    /// `1.0`.
    version: &'static str,
    /// `video`.
    r#type: &'static str,
    /// `Stoa`.
    provider_name: &'static str,
    /// The frame.
    html: String,
    /// In pixels.
    width: u32,
    /// In pixels.
    height: u32,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    let page_of = |embedded: Embedded| {
        move |State(library): State<Library>, request: ApiRequest<Anonymous, Unread>| async move {
            Ok::<_, Error>(
                page(&library, embedded, &request.parts.uri, &request.parts.headers).await,
            )
        }
    };
    Endpoints::default()
        .serve(ASSET_PAGE, page_of(Embedded::Asset))
        .serve(STREAM_PAGE, page_of(Embedded::Live))
        .serve(OEMBED, oembed)
}

async fn page(library: &Library, embedded: Embedded, uri: &Uri, headers: &HeaderMap) -> Response {
    let hosts = library.frame_hosts.lock().get(&embedded).map(|hosts| hosts()).unwrap_or_default();
    let (origin, own) =
        (origin(library, uri, headers), uri.path_and_query().map_or("", |it| it.as_str()));
    let url: String =
        form_urlencoded::byte_serialize(format!("{origin}{own}").as_bytes()).collect();
    let link = format!(
        "<{origin}/v1/oembed?url={url}>; rel=\"alternate\"; type=\"application/json+oembed\""
    );
    ([(header::LINK, link)], (library.embed_page)(uri, headers, &hosts).await).into_response()
}

/// `library.public_url`, or else what the request says of this node.
fn origin(library: &Library, uri: &Uri, headers: &HeaderMap) -> String {
    let forwarded = headers.get("x-forwarded-proto").and_then(|value| value.to_str().ok());
    let scheme =
        forwarded.or_else(|| uri.scheme_str()).filter(|it| *it == "https").unwrap_or("http");
    match library.context.access.get().public_url.as_str() {
        "" => format!("{scheme}://{}{}", host(headers, uri), cluster_http::path_prefix::current()),
        public => public.to_owned(),
    }
}

async fn oembed(
    State(library): State<Library>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Json<OembedVideo>, Error> {
    let Parts { uri, headers, .. } = request.parts;
    let (mut page, mut width) = (None, WIDTH_DEFAULT);
    for (name, value) in query_of(uri.query(), PARAMETERS)? {
        let pixels =
            || value.parse::<u32>().map_err(|_| Error::field(&name, "pixels are expected"));
        match name.as_str() {
            "url" => page = Url::parse(&value).ok(),
            "maxwidth" => width = width.min(pixels()?),
            "maxheight" => width = width.min(pixels()?.saturating_mul(16) / 9),
            _ if value.eq_ignore_ascii_case("json") => {}
            // 501, as oEmbed 2.3.5 asks.
            _ => return Err(Error::Unsupported("formats of oEmbed other than json")),
        }
    }
    let page = page.ok_or_else(|| Error::field("url", "the URL of a player's page is expected"))?;
    let hosts = [&origin(&library, &uri, &headers), &format!("http://{}", host(&headers, &uri))];
    let is_own =
        hosts.iter().filter_map(|own| Url::parse(own).ok()).any(|own| own.host() == page.host());
    if !is_own || !page.scheme().starts_with("http") || !page.path().contains("/embed/") {
        return Err(Error::NotFound);
    }
    // A parsed URL has its quotes and angle brackets percent-encoded.
    let (source, height) = (page.as_str().replace('&', "&amp;"), width * 9 / 16);
    let html = format!(
        "<iframe src=\"{source}\" width=\"{width}\" height=\"{height}\" title=\"Video\" \
         allow=\"autoplay; encrypted-media; fullscreen; picture-in-picture\" style=\"border:0\"></iframe>"
    );
    let (version, r#type, provider_name) = ("1.0", "video", "Stoa");
    Ok(Json(OembedVideo { version, r#type, provider_name, html, width, height }))
}

/// HTTP/2 has it in the URI.
fn host<'a>(headers: &'a HeaderMap, uri: &'a Uri) -> &'a str {
    let named = headers.get(header::HOST).and_then(|value| value.to_str().ok());
    named.or_else(|| uri.authority().map(|authority| authority.as_str())).unwrap_or_default()
}
