//! The media library, as far as it needs no media.

mod catalog;
mod tracks;
