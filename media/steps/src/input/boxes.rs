//! The boxes of an MP4 (ISO/IEC 14496-12, 4.2) that show what FFmpeg does not report: whether
//! it was cut off, edited or encrypted, or is a photo (ISO/IEC 23008-12).

use std::{io, path::Path};

use platform_formats::mp4::BoxHeader;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _};

/// The boxes that are looked at: those of a day in fragments of a second.
const BOXES_MAX: usize = 200_000;
/// What is read of each: enough for three entries of an edit list.
const START_BYTES: u64 = 76;
/// The boxes whose children are read.
const PARENTS: [&[u8; 4]; 6] = [b"moov", b"trak", b"edts", b"mdia", b"minf", b"stbl"];

/// How an MP4 is laid out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Layout {
    pub(crate) is_fragmented: bool,
    /// Whether it ends within its samples or a fragment.
    pub(crate) is_cut: bool,
    /// Whether its video or audio presents several stretches of a track (section 8.6.6), or has
    /// several sample descriptions.
    pub(crate) is_edited: bool,
    pub(crate) is_encrypted: bool,
    pub(crate) has_audio: bool,
    /// Whether a track states all ones as its duration (section 8.4.2).
    pub(crate) is_duration_unknown: bool,
    has_movie: bool,
    has_image_items: bool,
    track: TrackLayout,
}

/// What is known of the track that is being read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct TrackLayout {
    is_played: bool,
    is_edited: bool,
}

impl Layout {
    pub(crate) async fn of_file(path: &Path) -> io::Result<Self> {
        let mut file = tokio::fs::File::open(path).await?;
        let (bytes, mut layout, mut at) = (file.metadata().await?.len(), Self::default(), 0);
        let mut header = Vec::new();
        for _ in 0..BOXES_MAX {
            header.clear();
            file.seek(io::SeekFrom::Start(at)).await?;
            (&mut file).take(START_BYTES).read_to_end(&mut header).await?;
            let Some(size) = layout.read(&header, bytes.saturating_sub(at)) else { break };
            at += size;
        }
        Ok(layout)
    }

    /// Whether it is a still image in HEIC or AVIF.
    pub(crate) const fn is_photo(self) -> bool {
        self.has_image_items && !self.has_movie
    }

    /// Takes the start of a box, and returns the distance to the next, if one may follow.
    fn read(&mut self, start: &[u8], bytes_left: u64) -> Option<u64> {
        let header = BoxHeader::read(start)?;
        let kind = &header.name;
        let rest = start.get(8..)?;
        // A box that extends to the end of the file is the last, and is not entered.
        let size = header.size.unwrap_or(0);

        self.is_fragmented |= kind == b"moof";
        // Cameras append trailers that are no boxes.
        self.is_cut = size > bytes_left && matches!(kind, b"mdat" | b"moof");
        let track = &mut self.track;
        match kind {
            b"trak" => *track = TrackLayout::default(),
            b"hdlr" => track.is_played |= matches!(rest.get(8..12), Some(b"vide" | b"soun")),
            b"elst" => track.is_edited |= stretches(rest) > Some(1),
            b"stsd" => track.is_edited |= matches!(rest.get(4..8), Some([0, 0, 0, 2..=255])),
            _ => {}
        }
        self.is_edited |= track.is_played && track.is_edited;
        self.read_content(kind, rest);
        let first_child = match kind {
            _ if header.bytes == BoxHeader::BYTES_MAX => None,
            b"meta" if !self.has_movie => Some(12),
            _ => PARENTS.contains(&kind).then_some(8),
        };
        (8..=bytes_left).contains(&size).then(|| first_child.unwrap_or(size))
    }

    /// Takes what a box says of the kind of its file.
    fn read_content(&mut self, kind: &[u8; 4], body: &[u8]) {
        let word = |at: usize| body.get(at..at + 4).unwrap_or_default();
        match kind {
            b"moov" => self.has_movie = true,
            b"hdlr" => {
                self.has_audio |= word(8) == b"soun";
                self.has_image_items |= word(8) == b"pict";
            }
            b"mdhd" => {
                let duration_at = if body.first() == Some(&0) { 16 } else { 24 };
                self.is_duration_unknown |= word(duration_at) == [0xFF; 4];
            }
            b"stsd" => self.is_encrypted |= matches!(word(12), b"encv" | b"enca" | b"drms"),
            _ => {}
        }
    }
}

/// The entries at the start of an edit list that are not empty.
fn stretches(list: &[u8]) -> Option<usize> {
    let ([version, ..], rest) = list.split_first_chunk::<4>()?;
    let (count, entries) = rest.split_first_chunk::<4>()?;
    let field_bytes = if *version == 0 { 4 } else { 8 };
    let entries = entries.chunks_exact(2 * field_bytes + 4).zip(0..u32::from_be_bytes(*count));
    Some(entries.filter(|(entry, _)| entry.get(field_bytes).is_some_and(|top| *top < 0x80)).count())
}

#[cfg(test)]
mod tests {
    use super::Layout;

    #[test]
    fn samples_that_reach_beyond_the_end_are_a_cut_and_a_trailer_is_not() {
        let mut layout = Layout::default();
        assert_eq!(layout.read(b"\0\0\0\x01mdat\0\0\0\x01\0\0\0\0", 1 << 32), Some(1 << 32));
        assert_eq!((layout.read(b"trailer of a camera", 19), layout.is_cut), (None, false));
        assert_eq!((layout.read(b"\0\0\x10\0mdat", 100), layout.is_cut), (None, true));
    }

    #[test]
    fn two_stretches_of_video_are_an_edit_and_a_delay_is_not() {
        let is_edited = |first_time: u32, handler: &[u8]| {
            let words = [0, 2, 500, first_time, 1 << 16, 500, 9_000, 1 << 16];
            let list = words.map(u32::to_be_bytes).concat();
            let mut layout = Layout::default();
            assert_eq!(layout.read(b"\0\0\x01\0trak", 999), Some(8));
            layout.read(&[b"\0\0\0\x28elst".as_slice(), &list].concat(), 999);
            layout.read(&[b"\0\0\0\x20hdlr\0\0\0\0mhlr".as_slice(), handler].concat(), 999);
            layout.is_edited
        };
        assert!(is_edited(0, b"vide"));
        assert!(!is_edited(u32::MAX, b"vide") && !is_edited(0, b"tmcd"));
    }

    #[test]
    fn a_second_sample_description_is_an_edit() {
        let mut layout = Layout::default();
        layout.read(b"\0\0\0\x20hdlr\0\0\0\0mhlrvide", 999);
        layout.read(b"\0\0\0\x20stsd\0\0\0\0\0\0\0\x01", 999);
        assert!(!layout.is_edited);
        layout.read(b"\0\0\0\x20stsd\0\0\0\0\0\0\0\x02", 999);
        assert!(layout.is_edited);
    }
}
