//! The operator's name, logo and colour. They are written into the head of each page as it is
//! served, so that no page waits for them, or shows the usual ones first.

mod colour;

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    io::Read as _,
    path::{Path, PathBuf},
};

use axum::{
    body::to_bytes,
    extract::{Request, State},
    http::{HeaderValue, Method, header},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use cluster_http::Error;
use platform_auth::Reloadable;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use self::colour::Colour;

const NAME_CHARS_MAX: usize = 40;
const LOGO_BYTES_MAX: u64 = 256 << 10;
/// Not for ever: while nodes are reloaded one by one, an old logo may be served at a new address.
const LOGO_CACHE: &str = "public, max-age=3600";
/// More than any page's HTML or the manifest has.
const PAGE_BYTES_MAX: usize = 1 << 20;

/// How the pages name and show the service.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct BrandConfig {
    /// The name on all pages and in their titles, of at most 40 characters. Empty means Stoa.
    pub name: String,
    /// An SVG, PNG, JPEG or WebP file of at most 256 KiB, which stands beside the name and is the
    /// pages' icon. Empty means Stoa's.
    pub logo: PathBuf,
    /// The colour of buttons and links, as `#rrggbb`. The pages darken or lighten it as far as is
    /// needed to keep text readable. Empty means Stoa's.
    pub color: String,
}

/// A checked [`BrandConfig`] with its logo. The default changes nothing.
#[derive(Clone, Debug, Default)]
pub struct Brand {
    name: Option<String>,
    logo: Option<Logo>,
    style: Option<String>,
}

#[derive(Clone, Debug)]
struct Logo {
    /// Its name below `/assets/`, with a hash of its bytes as the query.
    file: String,
    media_type: &'static str,
    bytes: Bytes,
}

/// A key of `[brand]` that cannot be used, and why.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct BrandError(String);

impl BrandConfig {
    /// Checks the keys, and reads the logo.
    ///
    /// # Errors
    /// The name is too long, the colour is none, or the logo is no readable picture.
    pub fn load(&self) -> Result<Brand, BrandError> {
        let name = self.name.trim();
        if name.chars().count() > NAME_CHARS_MAX || name.contains(char::is_control) {
            let cause =
                format!("brand.name must be one line of at most {NAME_CHARS_MAX} characters");
            return Err(BrandError(cause));
        }

        let colour = Colour::parse(&self.color);
        if colour.is_none() && !self.color.is_empty() {
            return Err(BrandError("brand.color must be a colour such as \"#1f6f78\"".to_owned()));
        }

        let logo = (!self.logo.as_os_str().is_empty()).then(|| Logo::read(&self.logo)).transpose();
        let refusal = |cause| BrandError(format!("brand.logo {}: {cause}", self.logo.display()));
        Ok(Brand {
            name: (!name.is_empty()).then(|| name.to_owned()),
            logo: logo.map_err(refusal)?,
            style: colour.map(Colour::style),
        })
    }
}

impl Logo {
    fn read(path: &Path) -> Result<Self, String> {
        // Opening a pipe would wait for ever.
        if !path.metadata().map_err(|error| error.to_string())?.is_file() {
            return Err("it is not a regular file".to_owned());
        }
        let mut bytes = Vec::new();
        std::fs::File::open(path)
            .and_then(|file| file.take(LOGO_BYTES_MAX + 1).read_to_end(&mut bytes))
            .map_err(|error| error.to_string())?;
        if bytes.len() as u64 > LOGO_BYTES_MAX {
            return Err("it is larger than 256 KiB".to_owned());
        }

        let (ending, media_type) = match bytes.as_slice() {
            [0x89, b'P', b'N', b'G', ..] => ("png", "image/png"),
            [0xff, 0xd8, 0xff, ..] => ("jpg", "image/jpeg"),
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => {
                ("webp", "image/webp")
            }
            text if text.windows(4).any(|window| window == b"<svg") => ("svg", "image/svg+xml"),
            _ => return Err("it is no SVG, PNG, JPEG or WebP picture".to_owned()),
        };
        let mut hasher = DefaultHasher::new();
        bytes.hash(&mut hasher);
        let file = format!("logo.{ending}?{:x}", hasher.finish());
        Ok(Self { file, media_type, bytes: bytes.into() })
    }
}

impl Brand {
    const fn is_default(&self) -> bool {
        self.name.is_none() && self.logo.is_none() && self.style.is_none()
    }

    /// A page of `web/src` with this brand. Its scripts read the `meta` elements.
    fn page(&self, html: &str) -> String {
        let mut page = html.to_owned();
        let mut head = String::new();

        // The icon's address says how deep the page lies below the root.
        let icon = between(html, "<link rel=\"icon\" ", "/>");
        if let (Some(logo), Some(icon)) = (&self.logo, icon) {
            let root = between(icon, "href=\"", "assets/").unwrap_or_default();
            let address = format!("{root}assets/{}", logo.file);
            page = page.replacen(icon, &format!("href=\"{address}\" "), 1);
            if let Some(touch_icon) = between(html, "\"apple-touch-icon\" href=\"", "\"") {
                page = page.replacen(touch_icon, &address, 1);
            }
            head += &format!("<meta name=\"stoa-logo\" content=\"{address}\" />");
        }
        if let Some(manifest) = between(html, "<link rel=\"manifest\" href=\"", "\"") {
            // Browsers keep the built manifest for ever, under its plain address.
            page = page.replacen(manifest, &format!("{manifest}?brand"), 1);
        }
        if let Some(name) = self.name.as_deref().map(escaped) {
            page = page.replacen("Stoa</title>", &format!("{name}</title>"), 1);
            head += &format!("<meta name=\"application-name\" content=\"{name}\" />");
        }
        if let Some(style) = &self.style {
            head += &format!("<style>{style}</style>");
        }
        page.replacen("</head>", &format!("{head}</head>"), 1)
    }

    /// The manifest of the installed app with this brand.
    fn manifest(&self, built: &str) -> String {
        let mut manifest: Map<String, Value> = serde_json::from_str(built).unwrap_or_default();
        if let Some(name) = &self.name {
            manifest.extend(["name", "short_name"].map(|key| (key.to_owned(), json!(name))));
        }
        if let Some(Logo { file, media_type, .. }) = &self.logo {
            let icons = json!([{ "src": file, "sizes": "any", "type": media_type }]);
            manifest.insert("icons".to_owned(), icons);
        }
        Value::Object(manifest).to_string()
    }
}

/// Serves the logo, and puts the brand into pages and the manifest.
pub(super) async fn apply(
    State(brand): State<Reloadable<Brand>>,
    mut request: Request,
    next: Next,
) -> Result<Response, Error> {
    let brand = brand.get();
    if brand.is_default() || !matches!(*request.method(), Method::GET | Method::HEAD) {
        return Ok(next.run(request).await);
    }

    let path = request.uri().path();
    let asset = path.strip_prefix("/assets/");
    if let Some(logo) = brand.logo.as_ref().filter(|logo| asset == logo.file.split('?').next()) {
        let headers =
            [(header::CONTENT_TYPE, logo.media_type), (header::CACHE_CONTROL, LOGO_CACHE)];
        return Ok((headers, logo.bytes.clone()).into_response());
    }

    let is_manifest = asset.is_some_and(|file| file.ends_with(".webmanifest"));
    let is_script = path.ends_with(".js") && !path.starts_with("/watch/");
    if !is_manifest && (asset.is_some() || is_script) {
        return Ok(next.run(request).await);
    }

    // The built text is needed whole and plain. It is about a kilobyte.
    *request.method_mut() = Method::GET;
    request.headers_mut().remove(header::ACCEPT_ENCODING);
    request.headers_mut().remove(header::IF_NONE_MATCH);
    let response = next.run(request).await;
    let kind = response.headers().get(header::CONTENT_TYPE);
    let is_page = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"));
    if !response.status().is_success() || !(is_page || is_manifest) {
        return Ok(response);
    }

    let (mut parts, body) = response.into_parts();
    let built = to_bytes(body, PAGE_BYTES_MAX).await.map_err(|_| Error::Internal)?;
    let built = String::from_utf8_lossy(&built);
    let branded = if is_page { brand.page(&built) } else { brand.manifest(&built) };
    parts.headers.remove(header::ETAG);
    parts.headers.insert(header::CONTENT_LENGTH, branded.len().into());
    parts.headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    Ok(Response::from_parts(parts, branded.into()))
}

/// What stands between the first `start` and the `end` after it.
fn between<'t>(text: &'t str, start: &str, end: &str) -> Option<&'t str> {
    let (_, rest) = text.split_once(start)?;
    Some(rest.split_once(end)?.0)
}

/// Text for an element, or for an attribute in double quotes.
pub(super) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}
