//! Program version and build id.
//!
//! Two builds of one version differ, and a rolling upgrade needs to see which node has
//! which. Linkers write a number into each program that only an equal one has (`file stoa` shows it
//! as BuildID).

use std::{fs::File, io::Read as _, sync::OnceLock};

use cluster_admin::BuildInfo;
use proto::level::Level;

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The note stands behind the program headers, at the beginning of the file.
const LOOK_WITHIN: u64 = 16 << 10;
/// A note with a name of 4 and an id of 20 bytes, of the type `NT_GNU_BUILD_ID`, by `GNU` (elf(5),
/// Notes).
const NOTE: [u8; 16] = *b"\x04\0\0\0\x14\0\0\0\x03\0\0\0GNU\0";
/// Bytes of the id that are shown: enough to tell programs apart.
const SHOWN: usize = 4;

/// The version, and behind a plus sign the beginning of the build's number where it has one.
pub(crate) fn version() -> &'static str {
    static FOUND: OnceLock<String> = OnceLock::new();
    FOUND.get_or_init(|| {
        let mut start = Vec::new();
        let read = File::open("/proc/self/exe")
            .and_then(|program| program.take(LOOK_WITHIN).read_to_end(&mut start));
        match build_id(&start).filter(|_| read.is_ok()) {
            Some(build) => format!("{VERSION}+{build}"),
            None => VERSION.to_owned(),
        }
    })
}

/// The version with commit and feature level.
pub(crate) fn build() -> BuildInfo {
    BuildInfo { version: version().into(), commit: env!("BUILD_COMMIT").into(), level: Level::MAX }
}

fn build_id(program: &[u8]) -> Option<String> {
    let at = program.windows(NOTE.len()).position(|bytes| bytes == NOTE)?;
    let id = program.get(at..)?.get(NOTE.len()..)?.get(..SHOWN)?;
    Some(hex::encode(id))
}

#[cfg(test)]
mod tests {
    use super::{NOTE, VERSION, build_id, version};

    #[test]
    fn the_number_of_a_build_is_found_where_there_is_one() {
        let id: Vec<u8> = (0xa0..0xb4).collect();
        let program = [&b"\x7fELF and headers"[..], &NOTE, &id, b"code"].concat();
        assert_eq!(build_id(&program).as_deref(), Some("a0a1a2a3"));
        assert_eq!(build_id(b"\x7fELF and headers"), None);
        assert!(version().starts_with(VERSION));
    }
}
