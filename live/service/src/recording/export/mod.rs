//! The export stage of an egress: from the recorder's pieces to the outputs that its request names.
//!
//! While the egress runs, its node uploads segments and images as they come. When it has ended, a
//! job on any node makes the file and all segments from the pieces in the catalog.
//!
//! Codemap: `job` that job; `mp3` its files in that format; `segments` writes segments and
//! playlists to a bucket, for the job and for `live_segments`; `images` screenshots.

mod images;
mod job;
mod live_segments;
mod mp3;
mod segments;

pub(crate) use self::{images::ImageUploads, live_segments::SegmentUploader};
