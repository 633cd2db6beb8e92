//! What becomes of an upload.

use std::path::PathBuf;

use platform_formats::{MediaType, Size};

/// An upload that is ready to be kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Prepared {
    pub media_type: MediaType,
    /// The file to keep: the upload itself if it had no metadata, else a cleaned copy.
    pub path: PathBuf,
    /// The length of that file.
    pub bytes: u64,
    /// The size of an image or video as shown.
    pub size: Option<Size>,
    /// The length of a video or of audio.
    pub duration_ms: Option<u32>,
    /// Whether an image has more than one frame; its thumbnails show the first.
    pub is_animated: bool,
    /// A placeholder of 28 characters, in the BlurHash format.
    pub blurhash: Option<String>,
    /// None, the small one, or both if the image is larger than the small one.
    pub thumbnails: Vec<Thumbnail>,
    /// Whether there is a worker and it made no thumbnail of this image or video.
    pub thumbnails_failed: bool,
}

/// The sizes of thumbnails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variant {
    /// For lists.
    Small,
    /// For a screen.
    Large,
}

impl Variant {
    /// Both, the smaller first.
    pub const ALL: [Self; 2] = [Self::Small, Self::Large];

    /// The most pixels on the longer side. Nothing is enlarged.
    pub const fn side(self) -> u32 {
        match self {
            Self::Small => 320,
            Self::Large => 1_280,
        }
    }
}

/// An upright, smaller version of an image, or of a video's first frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Thumbnail {
    /// Which of the two.
    pub variant: Variant,
    /// JPEG, or PNG if it has transparency.
    pub media_type: MediaType,
    pub size: Size,
    /// Its file.
    pub path: PathBuf,
    /// The length of that file.
    pub bytes: u64,
}
