//! Renders the book into `OUT_DIR`, with the table of its files that `src/lib.rs` includes.

mod render;

use std::{
    env, fs,
    hash::{DefaultHasher, Hasher as _},
    io::{self, Read as _},
    path::{Path, PathBuf},
};

use flate2::{Compression, bufread::GzEncoder};

fn main() -> io::Result<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    let mut rows = String::new();

    for (path, bytes) in render::book()? {
        let media_type = media_type(&path);
        let mut hasher = DefaultHasher::new();
        hasher.write(&bytes);
        let hash = hasher.finish();

        let plain = embed(&out, &format!("book/{path}"), &bytes)?;
        let gzip = if media_type == "image/png" {
            "None".to_owned()
        } else {
            format!("Some({})", embed(&out, &format!("gzip/{path}"), &gzip(&bytes)?)?)
        };
        rows += &format!(
            "File {{ path: {path:?}, media_type: {media_type:?}, hash: {hash}, \
             plain: {plain}, gzip: {gzip} }},\n"
        );
    }
    fs::write(out.join("files.rs"), format!("&[\n{rows}]\n"))
}

/// Writes a file below `out`, and returns the expression that includes it.
fn embed(out: &Path, path: &str, bytes: &[u8]) -> io::Result<String> {
    let file = out.join(path);
    fs::create_dir_all(file.parent().unwrap_or(out))?;
    fs::write(file, bytes)?;
    Ok(format!("include_bytes!({path:?})"))
}

fn gzip(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut gzipped = Vec::new();
    GzEncoder::new(bytes, Compression::default()).read_to_end(&mut gzipped)?;
    Ok(gzipped)
}

fn media_type(path: &str) -> &'static str {
    match path.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("txt") => "text/plain; charset=utf-8",
        Some("json") => "application/json",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("jpg") => "image/jpeg",
        _ => "application/octet-stream",
    }
}
