//! Uploaded files: their types and the removal of their metadata.

use std::io::Cursor;

use platform_formats::{HeifImage, MediaType};

/// Inspects and cleans a file. A cleaned file is served as before, and is hardly longer.
pub fn upload(data: &[u8]) {
    let _ = platform_formats::first_webp_frame(data);
    if let Ok(image) = HeifImage::read(data, MediaType::Heic) {
        image.colour.tiles.iter().take(4).for_each(|tile| drop(tile.bitstream()));
    }
    let Ok(found) = platform_formats::inspect(&mut Cursor::new(data)) else { return };
    let mut clean = Vec::new();
    assert!(found.write_clean(&mut Cursor::new(data), &mut clean).is_ok(), "edits do not apply");
    // An Exif block that was cut short is written whole.
    assert!(clean.len() <= data.len() + 16, "the file grew");
    assert_eq!(found.is_clean(), clean == data, "edits that change nothing, or the reverse");
    if let Ok(again) = platform_formats::inspect(&mut Cursor::new(&clean)) {
        assert_eq!(again.media_type.is_inline(), found.media_type.is_inline());
    }
}
