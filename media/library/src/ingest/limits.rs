//! What a back end allows of one upload: its size, and its kind.

use std::io;

use platform_formats::{Kind, MediaType};
use proto::error::{ErrorCode, NodeError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ingest::sniff;

/// The limits of an upload beside those of the node. Nodes pass them to each other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UploadLimits {
    pub(crate) bytes_max: Option<u64>,
    pub(crate) kind: Option<UploadKind>,
}

/// What a file holds, by its headers and never by its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) enum UploadKind {
    /// Video, with or without audio. AVI, ASF, FLV and MPEG-TS count as video whatever they hold.
    Video,
    /// Audio without video.
    Audio,
    /// An image.
    Image,
}

impl UploadLimits {
    /// The size of the largest file at a node that takes up to `node_bytes_max`.
    pub(crate) fn bytes_max(self, node_bytes_max: u64) -> u64 {
        self.bytes_max.map_or(node_bytes_max, |own| own.min(node_bytes_max))
    }
}

impl UploadKind {
    const ALL: [Self; 3] = [Self::Video, Self::Audio, Self::Image];

    /// Its name in the API, which also begins its media types.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Video => "video",
            Self::Audio => "audio",
            Self::Image => "image",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Refuses a file of another kind with `MediaTypeUnsupported`.
    pub(crate) fn require(self, found: Option<Self>) -> Result<(), NodeError> {
        if found == Some(self) {
            return Ok(());
        }
        let found = found.map_or("unknown", Self::name);
        let message =
            format!("the upload is for the kind {}, and the file's is {found}", self.name());
        Err(NodeError::new(ErrorCode::MediaTypeUnsupported, message))
    }

    /// MP4 and Matroska are judged by their tracks. Other containers that can hold video count as
    /// video.
    pub(crate) fn of(file: &mut (impl io::Read + io::Seek)) -> io::Result<Option<Self>> {
        let mut head = Vec::new();
        io::Read::read_to_end(&mut io::Read::take(&mut *file, sniff::HEAD_BYTES), &mut head)?;
        let sniffed = match sniff::format_of(&head) {
            (_, "mxf") => Some(Self::Video),
            (media_type, _) => media_type.split('/').next().and_then(Self::named),
        };

        let inspected = platform_formats::inspect_with_matroska(file).map(|found| found.media_type);
        Ok(match inspected {
            // Only the first bytes tell of Theora beside the audio.
            Ok(MediaType::Ogg) | Err(_) => sniffed,
            Ok(media_type) => match media_type.kind() {
                Kind::Video => Some(Self::Video),
                Kind::Audio => Some(Self::Audio),
                Kind::Image => Some(Self::Image),
                Kind::Document => sniffed,
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::UploadKind::{self, Audio, Image, Video};

    #[test]
    fn the_content_decides_the_kind() {
        for (file, kind) in [
            (&b"FLV\x01\x05\0\0\0\x09"[..], Some(Video)),
            (b"\x06\x0E\x2B\x34\x02\x05", Some(Video)),
            (b"FORM\0\0\0\x04AIFF", Some(Audio)),
            (b"#!AMR\n\x04\0", Some(Audio)),
            (b"GIF89a\x02\0\x01\0\0\0\0;", Some(Image)),
            (b"%PDF-1.7", None),
        ] {
            assert_eq!(UploadKind::of(&mut Cursor::new(file)).unwrap(), kind, "{file:?}");
        }
    }
}
