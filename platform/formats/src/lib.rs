//! Tells an uploaded file's media type by its content and removes its metadata. Nothing is decoded:
//! pixels and samples stay byte for byte, and so do orientation and colour profile.
//!
//! The crate is pure: it reads what it is handed through a small window, never a whole file.
//!
//! ```
//! use std::io::Cursor;
//!
//! let mut upload = Cursor::new(b"GIF89a\x02\0\x01\0\0\0\0\x21\xFE\x02hi\0;");
//! let found = platform_formats::inspect(&mut upload)?;
//! assert_eq!(found.media_type.mime(), "image/gif");
//! let mut clean = Vec::new();
//! found.write_clean(&mut upload, &mut clean)?;
//! assert_eq!(clean, b"GIF89a\x02\0\x01\0\0\0\0;");
//! # Ok::<(), platform_formats::Error>(())
//! ```
//!
//! A cleaned file has the same type, size and orientation, and nothing more to remove.
//!
//! Codemap: `sniff` picks the format. `jpeg`, `png`, `gif`, `webp`, `webm` and `iso` (MP4,
//! QuickTime, HEIF) read a `source` and plan `edits`; `exif` reads and writes the orientation;
//! `audio` only recognises. [`mp4`] reads boxes, for streams and the media library too.

mod audio;
mod edits;
mod error;
mod exif;
mod geometry;
mod gif;
mod inspection;
mod iso;
mod jpeg;
mod media_type;
pub mod mp4;
mod png;
mod sniff;
mod source;
#[cfg(test)]
mod tests;
mod webm;
mod webp;

pub use error::{Damage, Error};
pub use geometry::{Orientation, Region, Size};
pub use inspection::Inspection;
pub use iso::{CodePoints, HeifCodec, HeifImage, HeifLayer, HeifTile};
pub use media_type::{Kind, MediaType};
pub use png::png_chunk;
pub use sniff::{inspect, inspect_with_matroska};
pub use webp::first_webp_frame;
