//! Reads a file at any offset through one small window.

use std::{
    io::{Read, Seek, SeekFrom},
    ops::Range,
};

use crate::{Damage, Error};

/// Bytes held at once: the longest JPEG segment.
pub(crate) const WINDOW_BYTES: usize = 1 << 16;
/// How often the window may be filled in addition to four passes over the file. Offsets that jump
/// to and fro cannot keep a thread busy.
const EXTRA_FILLS_MAX: u64 = 1 << 14;

pub(crate) trait ReadSeek: Read + Seek {}
impl<T: Read + Seek> ReadSeek for T {}

/// A file being inspected.
pub(crate) struct Source<'a> {
    file: &'a mut dyn ReadSeek,
    /// The file's length in bytes.
    pub(crate) end: u64,
    window: Vec<u8>,
    window_at: u64,
    fills_left: u64,
}

impl<'a> Source<'a> {
    pub(crate) fn new(file: &'a mut dyn ReadSeek) -> Result<Self, Error> {
        let end = file.seek(SeekFrom::End(0))?;
        let fills_left = 4 * (end / WINDOW_BYTES as u64) + EXTRA_FILLS_MAX;
        Ok(Self { file, end, window: Vec::new(), window_at: 0, fills_left })
    }

    /// What the window holds from `at` on: at least `wanted` bytes, unless the file ends before.
    fn window(&mut self, at: u64, wanted: usize) -> Result<&[u8], Error> {
        if at >= self.end {
            return Ok(&[]);
        }
        let wanted_end = (at + wanted.min(WINDOW_BYTES) as u64).min(self.end);
        if at < self.window_at || wanted_end > self.window_at + self.window.len() as u64 {
            self.fills_left = self.fills_left.checked_sub(1).ok_or(Damage::TooManyParts)?;
            self.file.seek(SeekFrom::Start(at))?;
            let left = usize::try_from(self.end - at).unwrap_or(WINDOW_BYTES);
            self.window.resize(left.min(WINDOW_BYTES), 0);
            self.file.read_exact(&mut self.window)?;
            self.window_at = at;
        }
        let skipped = usize::try_from(at - self.window_at).unwrap_or(usize::MAX);
        Ok(self.window.get(skipped..).unwrap_or_default())
    }

    /// The start of `range`: as much as the file has and the window holds.
    pub(crate) fn start_of(&mut self, range: Range<u64>) -> Result<&[u8], Error> {
        let wanted = usize::try_from(range.end.saturating_sub(range.start)).unwrap_or(usize::MAX);
        let bytes = self.window(range.start, wanted)?;
        Ok(bytes.get(..wanted).unwrap_or(bytes))
    }

    /// `N` bytes, or `None` if the file ends before.
    pub(crate) fn peek<const N: usize>(&mut self, at: u64) -> Result<Option<[u8; N]>, Error> {
        Ok(self.window(at, N)?.first_chunk().copied())
    }

    /// `N` bytes that must be there.
    pub(crate) fn array<const N: usize>(&mut self, at: u64) -> Result<[u8; N], Error> {
        Ok(self.peek(at)?.ok_or(Damage::Truncated)?)
    }

    /// A big-endian number that must be there.
    pub(crate) fn u32(&mut self, at: u64) -> Result<u32, Error> {
        self.array(at).map(u32::from_be_bytes)
    }

    /// Whether these bytes are at `at`.
    pub(crate) fn has(&mut self, at: u64, bytes: &[u8]) -> Result<bool, Error> {
        Ok(self.window(at, bytes.len())?.starts_with(bytes))
    }

    /// The offset of the first byte in `range` that is wanted.
    pub(crate) fn find(
        &mut self,
        mut range: Range<u64>,
        is_wanted: impl Fn(u8) -> bool,
    ) -> Result<Option<u64>, Error> {
        while range.start < range.end.min(self.end) {
            let left = usize::try_from(range.end - range.start).unwrap_or(usize::MAX);
            let bytes = self.window(range.start, 1)?;
            let bytes = bytes.get(..left).unwrap_or(bytes);
            if let Some(index) = bytes.iter().position(|byte| is_wanted(*byte)) {
                return Ok(Some(range.start + index as u64));
            }
            range.start += bytes.len() as u64;
        }
        Ok(None)
    }
}

/// The big-endian number in up to eight bytes.
pub(crate) fn big_endian(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Whether a file that starts with `head` is a RIFF container of this form.
pub(crate) fn is_riff(head: &[u8], form: &[u8]) -> bool {
    head.starts_with(b"RIFF") && head.get(8..12) == Some(form)
}
