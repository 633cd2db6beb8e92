//! The boxes of MP4 files, which every reader of that format walks through.

use std::ops::Range;

use platform_formats::mp4::{self, BoxHeader, Mp4Box};

/// How deep boxes are taken for containers.
const DEPTH_MAX: usize = 16;

/// Reads the body of every box as further boxes.
pub fn boxes(data: &[u8]) {
    check(data, mp4::boxes(data).collect(), 0..data.len(), 0);
}

/// The boxes of a container follow each other from its start, and leave no whole box over.
fn check(file: &[u8], found: Vec<Mp4Box<'_>>, mut rest: Range<usize>, depth: usize) {
    for child in found {
        let end = child.start + child.whole.len();
        assert_eq!(child.start, rest.start, "a gap or an overlap");
        assert!(end <= rest.end, "a box reaches beyond its container");
        assert_eq!(child.whole, &file[child.start..end]);
        assert_eq!(child.body, &file[child.body_start..end]);
        assert_eq!(child.header.name, child.whole[4..8]);
        assert_eq!(child.header.size.unwrap_or(rest.len() as u64), child.whole.len() as u64);

        if depth < DEPTH_MAX {
            check(file, child.children().collect(), child.body_start..end, depth + 1);
        }
        rest.start = end;
    }

    let bytes_left = rest.len() as u64;
    let size = BoxHeader::read(&file[rest]).and_then(|header| header.checked_size(bytes_left));
    assert!(size.is_none_or(|size| size > bytes_left), "a whole box was left out");
}
