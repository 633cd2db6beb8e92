//! Random access index (`mfra`) at the end of a file: players seek without reading every fragment.

use bytes::Bytes;

use super::{AUDIO_TRACK, Gaps, VIDEO_TRACK, gaps::INDEX_BOX_BYTES_MAX, write_box, write_u32s};

/// Most entries of an index: a day of recording.
const ENTRIES_MAX: usize = 86_400;
/// Bytes of an entry, and of all that stands before the first and behind the last.
const ENTRY_BYTES: usize = 19;
const HEAD_BYTES: usize = 32;

/// What stands at the very end of a file with an index, in bytes.
pub const INDEX_END_BYTES: usize = 16;

/// Collects the places (`mfra`, ISO/IEC 14496-12 8.8.9).
#[derive(Clone, Debug)]
pub struct Index {
    track: u32,
    /// Time in ticks of the track, and where the fragment begins.
    entries: Vec<(u64, u64)>,
    pub(crate) gaps: Gaps,
}

impl Index {
    /// For a file with or without video.
    #[must_use]
    pub const fn new(has_video: bool) -> Self {
        let track = if has_video { VIDEO_TRACK } else { AUDIO_TRACK };
        Self { track, entries: Vec::new(), gaps: Gaps::NONE }
    }

    /// A fragment that decoding can begin with, `at` bytes from the beginning of the file. `begins`
    /// is in ticks of its first track.
    pub fn push(&mut self, begins: u64, at: u64) {
        if self.entries.len() < ENTRIES_MAX {
            self.entries.push((begins, at));
        }
    }

    /// How long the index at the end of a file is, by the file's last [`INDEX_END_BYTES`]. `None`:
    /// there is none like ours.
    #[must_use]
    pub fn len_by(end: &[u8]) -> Option<usize> {
        let [size, name, _, len] = end.as_chunks::<4>().0 else { return None };
        let is_ours = *size == 16_u32.to_be_bytes() && name == b"mfro";
        let len = usize::try_from(u32::from_be_bytes(*len)).ok().filter(|_| is_ours)?;
        let most = HEAD_BYTES + INDEX_END_BYTES + ENTRY_BYTES * ENTRIES_MAX + INDEX_BOX_BYTES_MAX;
        (HEAD_BYTES + INDEX_END_BYTES..=most).contains(&len).then_some(len)
    }

    /// Reads an index as [`Self::bytes`] writes it.
    #[must_use]
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let (head, rest) = bytes.split_at_checked(HEAD_BYTES)?;
        let [_, mfra, _, tfra, version, track, _, count] = head.as_chunks::<4>().0 else {
            return None;
        };
        if (mfra, tfra, version) != (b"mfra", b"tfra", &[1, 0, 0, 0]) {
            return None;
        }
        let count = usize::try_from(u32::from_be_bytes(*count)).ok()?;
        let entry = |bytes: &[u8; ENTRY_BYTES]| {
            let (begins, rest) = bytes.split_first_chunk()?;
            Some((u64::from_be_bytes(*begins), u64::from_be_bytes(*rest.first_chunk()?)))
        };
        let all = rest.get(..count.checked_mul(ENTRY_BYTES)?)?;
        let entries = all.as_chunks().0.iter().map(entry).collect::<Option<_>>()?;
        let between = rest.get(all.len()..rest.len().saturating_sub(INDEX_END_BYTES));
        let gaps = between.map_or(Gaps::NONE, Gaps::read);
        Some(Self { track: u32::from_be_bytes(*track), entries, gaps })
    }

    /// When and where decoding can begin: ticks of the leading track, and bytes from the beginning
    /// of the file.
    #[must_use]
    pub fn entries(&self) -> &[(u64, u64)] {
        &self.entries
    }

    /// The index, to stand at the end of the file.
    #[must_use]
    pub fn bytes(&self) -> Bytes {
        let mut out =
            Vec::with_capacity(HEAD_BYTES + INDEX_END_BYTES + ENTRY_BYTES * self.entries.len());
        write_box(&mut out, *b"mfra", |out| {
            write_box(out, *b"tfra", |out| {
                let count = u32::try_from(self.entries.len()).unwrap_or(u32::MAX);
                // Version 1: long times and places; the numbers of track part, run and sample have
                // a byte each, and are all 1.
                write_u32s(out, &[0x0100_0000, self.track, 0, count]);
                for (begins, at) in &self.entries {
                    out.extend_from_slice(&begins.to_be_bytes());
                    out.extend_from_slice(&at.to_be_bytes());
                    out.extend_from_slice(&[1, 1, 1]);
                }
            });
            self.gaps.write(out);
            let len = u32::try_from(out.len() + 16).unwrap_or(u32::MAX);
            write_box(out, *b"mfro", |out| write_u32s(out, &[0, len]));
        });
        Bytes::from(out)
    }
}
