//! Incremental FLV demuxer.

use bytes::{Buf, Bytes, BytesMut};
use proto::media::MediaKind;

use super::{FlvError, Reader, SCRIPT};
use crate::media::{Demuxed, Unit};

/// Longest tag that is read: a key frame of 4K at 50 Mbit/s is shorter.
pub const TAG_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Longest file header; all there are have 9 bytes.
const HEADER_BYTES_MAX: usize = 1_024;

/// Reads a file or an HTTP-FLV stream as it comes.
#[derive(Debug, Default)]
pub struct Demuxer {
    buffer: BytesMut,
    /// Whether the header was read.
    begun: bool,
    reader: Reader,
}

impl Demuxer {
    /// Buffers input. Call [`Self::poll`] until it returns `None` to free the buffer.
    pub fn handle_input(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// The next unit, for readers that transcode no audio; `None`: more must come first.
    ///
    /// # Errors
    /// As [`Self::poll`].
    pub fn poll_unit(&mut self) -> Result<Option<Unit>, FlvError> {
        while let Some(demuxed) = self.poll()? {
            if let Demuxed::Unit(unit) = demuxed {
                return Ok(Some(unit));
            }
        }
        Ok(None)
    }

    /// The next piece; `None`: more must come first.
    ///
    /// # Errors
    /// It is not FLV, or something in it is not supported. Nothing after it can be read.
    pub fn poll(&mut self) -> Result<Option<Demuxed>, FlvError> {
        while let Some((tag_type, timestamp, body)) = self.next_tag()? {
            let kind = match tag_type & 0x1F {
                8 => MediaKind::Audio,
                9 => MediaKind::Video,
                SCRIPT => {
                    if let Some(demuxed) = self.reader.read_script(&body) {
                        return Ok(Some(demuxed));
                    }
                    continue;
                }
                _ => continue,
            };
            if let Some(demuxed) = self.reader.read(kind, timestamp, body)? {
                return Ok(Some(demuxed));
            }
        }
        Ok(None)
    }

    /// Why the stream's audio, or else its rotation, is not passed on, if it is not.
    #[must_use]
    pub fn left_out(&self) -> Option<FlvError> {
        self.reader.left_out()
    }

    /// Type, timestamp and body of the next tag.
    fn next_tag(&mut self) -> Result<Option<(u8, u32, Bytes)>, FlvError> {
        if !self.begun {
            let Some([b'F', b'L', b'V', _, _, header_len @ ..]) = self.buffer.first_chunk::<9>()
            else {
                let begins = b"FLV".starts_with(self.buffer.get(..3).unwrap_or(&self.buffer));
                return if begins { Ok(None) } else { Err(FlvError::NotFlv) };
            };
            // Behind the header stands the size of the tag before the first: 0 in 4 bytes.
            let len = usize::try_from(u32::from_be_bytes(*header_len)).unwrap_or(usize::MAX);
            if !(9..=HEADER_BYTES_MAX).contains(&len) {
                return Err(FlvError::NotFlv);
            }
            if self.buffer.len() < len + 4 {
                return Ok(None);
            }
            self.buffer.advance(len + 4);
            self.begun = true;
        }
        let Some([tag_type, a, b, c, x, y, z, high, ..]) = self.buffer.first_chunk::<11>() else {
            return Ok(None);
        };
        let len = usize::try_from(u32::from_be_bytes([0, *a, *b, *c])).unwrap_or(usize::MAX);
        if len > TAG_BYTES_MAX {
            return Err(FlvError::TooLong(len));
        }
        if self.buffer.len() < 11 + len + 4 {
            return Ok(None);
        }
        let (tag_type, timestamp) = (*tag_type, u32::from_be_bytes([*high, *x, *y, *z]));
        self.buffer.advance(11);
        let body = self.buffer.split_to(len).freeze();
        self.buffer.advance(4);
        Ok(Some((tag_type, timestamp, body)))
    }
}
