//! Paths of requests to the mirror of an old server.

use media_library::ingest::mirror::MirrorPath;

/// What follows `/mirror/`.
///
/// # Panics
/// Its URL leaves the old server's folder, or reads as another path.
pub fn path(data: &[u8]) {
    let Some(path) = MirrorPath::parse(&String::from_utf8_lossy(data)) else { return };
    let escaped = path.escaped();
    let stays = |segment: &str| !["", ".", ".."].contains(&segment);
    assert!(escaped.split('/').all(stays) && !escaped.contains(['?', '#', '\\']), "{escaped}");
    assert_eq!(MirrorPath::parse(&escaped), Some(path));
}
