//! Row file format: checksummed frames, used for snapshots, backups and redo files.
//!
//! A file is `magic, frame*`; a frame is `length u32 | crc32 u32 | tag u8, bytes`. The first frame
//! is the header, row frames follow, the last is the end with the number of rows: a file without it
//! is truncated. The magic holds the feature level plus one, so older programs refuse the file.

use std::io::{self, Read, Write};

use proto::level::Level;
use serde::{Serialize, de::DeserializeOwned};

use super::rows::Change;

/// Rows are gathered until a frame has this size.
pub(crate) const FRAME_BYTES: usize = 1 << 20;
/// The key length and the value length before each row.
const LENGTHS_BYTES: usize = 8;
/// A frame's first bytes, which hold the lengths of all its rows: only the last row reaches beyond
/// [`FRAME_BYTES`].
const LENGTHS_WITHIN_BYTES: usize = FRAME_BYTES + LENGTHS_BYTES;
const REMOVED: u32 = u32::MAX;

const HEADER: u8 = 1;
const ROWS: u8 = 2;
const END: u8 = 3;

fn damaged(what: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

fn magic(level: Level) -> io::Result<[u8; 8]> {
    let version = u8::try_from(u32::from(level.0) + 1).map_err(io::Error::other)?;
    Ok([b's', b't', b'o', b'a', version, b'\r', b'\n', 0x1a])
}

/// Reads a file's magic, and returns the feature level of its rows.
pub(crate) fn read_level(mut from: impl Read) -> io::Result<Level> {
    let mut magic = [0; 8];
    from.read_exact(&mut magic)?;
    match magic {
        [b's', b't', b'o', b'a', version @ 1..=255, b'\r', b'\n', 0x1a] => {
            Ok(Level(u16::from(version) - 1))
        }
        _ => Err(damaged("not a file of rows")),
    }
}

/// Writes rows.
pub(crate) struct FrameWriter<W> {
    into: W,
    frame: Vec<u8>,
    frame_bytes: usize,
    rows: u64,
}

impl<W: Write> FrameWriter<W> {
    /// Begins with a header.
    pub(crate) fn begin(mut into: W, level: Level, header: &impl Serialize) -> io::Result<Self> {
        into.write_all(&magic(level)?)?;
        let mut writer = Self { into, frame: vec![HEADER], frame_bytes: FRAME_BYTES, rows: 0 };
        let header = postcard::to_vec(header).map_err(io::Error::other)?;
        writer.frame.extend_from_slice(&header);
        writer.end_frame()?;
        Ok(writer)
    }

    /// Ends frames at a size below [`FRAME_BYTES`], for readers that hold many at once.
    pub(crate) fn with_frame_bytes(self, frame_bytes: usize) -> Self {
        Self { frame_bytes, ..self }
    }

    /// Adds a row, or the removal of one.
    pub(crate) fn row(&mut self, key: &[u8], value: Option<&[u8]>) -> io::Result<()> {
        let too_long = |_| damaged("a row is too long");
        if self.frame.is_empty() {
            self.frame.push(ROWS);
        }
        let key_length = u32::try_from(key.len()).map_err(too_long)?;
        let length = value.map_or(Ok(REMOVED), |value| u32::try_from(value.len()));
        self.frame.extend_from_slice(&key_length.to_le_bytes());
        self.frame.extend_from_slice(&length.map_err(too_long)?.to_le_bytes());
        self.frame.extend_from_slice(key);
        self.frame.extend_from_slice(value.unwrap_or_default());
        self.rows = self.rows.saturating_add(1);
        if self.frame.len() >= self.frame_bytes { self.end_frame() } else { Ok(()) }
    }

    /// Writes the end; the file is whole then.
    pub(crate) fn end(mut self) -> io::Result<(W, u64)> {
        if !self.frame.is_empty() {
            self.end_frame()?;
        }
        self.frame.push(END);
        self.frame.extend_from_slice(&self.rows.to_le_bytes());
        self.end_frame()?;
        self.into.flush()?;
        Ok((self.into, self.rows))
    }

    fn end_frame(&mut self) -> io::Result<()> {
        let length = u32::try_from(self.frame.len()).map_err(|_| damaged("a frame is too long"))?;
        self.into.write_all(&length.to_le_bytes())?;
        self.into.write_all(&crc32fast::hash(&self.frame).to_le_bytes())?;
        self.into.write_all(&self.frame)?;
        self.frame.clear();
        Ok(())
    }
}

/// Reads rows.
pub(crate) struct FrameReader<R> {
    from: R,
    /// What the magic says. No checksum covers it: compare it with the rows.
    pub(crate) level: Level,
    rows: u64,
    /// The frame that was read last.
    frame: Vec<u8>,
}

impl<R: Read> FrameReader<R> {
    /// Reads the header.
    pub(crate) fn begin<H: DeserializeOwned>(mut from: R) -> io::Result<(Self, H)> {
        let level = read_level(&mut from)?;
        let mut reader = Self { from, level, rows: 0, frame: Vec::new() };
        reader.read_frame()?;
        let Some((&HEADER, header)) = reader.frame.split_first() else {
            return Err(damaged("a file of rows has no header"));
        };
        let header = postcard::from_bytes(header).map_err(io::Error::other)?;
        Ok((reader, header))
    }

    /// The rows of the next frame; `None` at the end of a whole file.
    pub(crate) fn rows(&mut self) -> io::Result<Option<Vec<Change<'_>>>> {
        self.read_frame()?;
        let Some((tag, mut rest)) = self.frame.split_first() else {
            return Err(damaged("an empty frame"));
        };
        if *tag == END {
            let whole = rest == self.rows.to_le_bytes();
            return if whole { Ok(None) } else { Err(damaged("rows are missing")) };
        }
        if *tag != ROWS {
            return Err(damaged("an unknown frame"));
        }
        let mut rows = Vec::new();
        while !rest.is_empty() {
            rows.push(row(&mut rest).ok_or_else(|| damaged("a row is truncated"))?);
        }
        self.rows = self.rows.saturating_add(rows.len() as u64);
        Ok(Some(rows))
    }

    fn read_frame(&mut self) -> io::Result<()> {
        let mut head = [0; 8];
        self.from.read_exact(&mut head)?;
        let [a, b, c, d, e, f, g, h] = head;
        let length = usize::try_from(u32::from_le_bytes([a, b, c, d])).unwrap_or(usize::MAX);

        let frame = &mut self.frame;
        frame.resize(length.min(LENGTHS_WITHIN_BYTES), 0);
        self.from.read_exact(frame)?;
        if length > LENGTHS_WITHIN_BYTES {
            // A row of any size is read, but a damaged length must not take gigabytes of memory.
            if length_by_rows(frame) != Some(length) {
                return Err(damaged("a frame is too long"));
            }
            frame.resize(length, 0);
            self.from.read_exact(frame.split_at_mut(LENGTHS_WITHIN_BYTES).1)?;
        }

        if crc32fast::hash(frame) == u32::from_le_bytes([e, f, g, h]) {
            Ok(())
        } else {
            Err(damaged("frame checksum mismatch"))
        }
    }
}

/// The length of a full frame of rows, by the lengths in its first bytes.
fn length_by_rows(start: &[u8]) -> Option<usize> {
    let mut end = size_of_val(&ROWS);
    while end < FRAME_BYTES {
        let [a, b, c, d, e, f, g, h] = *start.get(end..)?.first_chunk::<LENGTHS_BYTES>()?;
        let key = u32::from_le_bytes([a, b, c, d]);
        let value = Some(u32::from_le_bytes([e, f, g, h])).filter(|value| *value != REMOVED);
        let bytes = usize::try_from(key.checked_add(value.unwrap_or(0))?).ok()?;
        end = end.checked_add(LENGTHS_BYTES)?.checked_add(bytes)?;
    }
    Some(end)
}

fn row<'a>(rest: &mut &'a [u8]) -> Option<Change<'a>> {
    let mut number = || {
        let (number, after) = rest.split_first_chunk()?;
        *rest = after;
        Some(u32::from_le_bytes(*number))
    };
    let (key_length, length) = (number()?, number()?);
    let mut bytes = |length: u32| {
        let (bytes, after) = rest.split_at_checked(usize::try_from(length).ok()?)?;
        *rest = after;
        Some(bytes)
    };
    let key = bytes(key_length)?;
    let value = if length == REMOVED { None } else { Some(bytes(length)?) };
    Some((key, value))
}

#[cfg(test)]
mod tests {
    use std::io;

    use proto::level::Level;

    use super::{FRAME_BYTES, FrameReader, FrameWriter};

    /// A file of a row with `before` bytes, a removal, and a row with `last` bytes.
    fn file(before: usize, last: usize) -> Vec<u8> {
        let mut writer = FrameWriter::begin(Vec::new(), Level::BASE, &()).unwrap();
        writer.row(b"a", Some(&vec![1; before])).unwrap();
        writer.row(b"b", None).unwrap();
        writer.row(b"c", Some(&vec![2; last])).unwrap();
        writer.end().unwrap().0
    }

    fn value_lengths(file: &[u8]) -> io::Result<Vec<Option<usize>>> {
        let (mut reader, ()) = FrameReader::begin(file)?;
        let mut lengths = Vec::new();
        while let Some(rows) = reader.rows()? {
            lengths.extend(rows.iter().map(|(_, value)| value.map(<[u8]>::len)));
        }
        Ok(lengths)
    }

    #[test]
    fn a_row_of_any_size_is_read_back_wherever_it_begins_in_its_frame() {
        let at_the_edge = (FRAME_BYTES - 24..FRAME_BYTES).map(|before| (before, 100));
        for (before, last) in at_the_edge.chain([(10, 81 << 20)]) {
            let lengths = value_lengths(&file(before, last)).unwrap();
            assert_eq!(lengths, [Some(before), None, Some(last)]);
        }
    }

    #[test]
    fn a_damaged_length_is_refused_before_that_much_is_read() {
        let mut file = file(10, 2 * FRAME_BYTES);
        // The magic and the header's frame come first.
        let highest_byte_of_length = 8 + 9 + 3;
        file[highest_byte_of_length] = 0x7f;
        assert_eq!(value_lengths(&file).unwrap_err().to_string(), "a frame is too long");
    }
}
