//! What is known about a file without decoding it.

use std::{
    io::{self, Read, Seek, Write},
    ops::Range,
};

use crate::{MediaType, Orientation, Size, edits::Edits};

/// What [`inspect`](crate::inspect) found.
#[derive(Debug)]
pub struct Inspection {
    /// What the file is.
    pub media_type: MediaType,
    /// The size of an image or video as stored, if its header names one.
    pub stored_size: Option<Size>,
    /// How the stored pixels are shown.
    pub orientation: Orientation,
    /// Whether an image has more than one frame.
    pub is_animated: bool,
    /// Whether a JPEG is progressive: its decoder holds all coefficients at once.
    pub is_progressive: bool,
    /// The whole chunks by which a PNG without an ICC profile departs from sRGB; mostly none.
    pub png_colour_chunks: Vec<u8>,
    /// The length of an MP4 or QuickTime file, if its header names one.
    pub duration_ms: Option<u32>,
    pub(crate) edits: Edits,
}

impl Inspection {
    pub(crate) fn of(media_type: MediaType) -> Self {
        Self {
            media_type,
            stored_size: None,
            orientation: Orientation::default(),
            is_animated: false,
            is_progressive: false,
            png_colour_chunks: Vec::new(),
            duration_ms: None,
            edits: Edits::default(),
        }
    }

    /// The size as shown.
    pub fn size(&self) -> Option<Size> {
        self.stored_size.map(|stored| self.orientation.upright(stored))
    }

    /// Whether the file has nothing to remove.
    pub fn is_clean(&self) -> bool {
        self.edits.is_empty()
    }

    /// The ranges that cleaning changes, in order, and the bytes that take their place; `None`: as
    /// many zeros.
    pub fn replacements(&self) -> impl Iterator<Item = (Range<u64>, Option<&[u8]>)> {
        self.edits.iter()
    }

    /// Copies the inspected `file` to `out` without its metadata.
    ///
    /// # Errors
    /// Those of reading and writing.
    pub fn write_clean(
        &self,
        file: &mut (impl Read + Seek),
        out: &mut impl Write,
    ) -> io::Result<()> {
        self.edits.apply(file, out)
    }
}

/// What becomes of a video's subtitles, in which drones write their route.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subtitles {
    Kept,
    Removed,
}
