//! The boxes of MP4, QuickTime and HEIF files (ISO/IEC 14496-12, section 4.2).
//!
//! [`BoxHeader`] serves those who seek through a file, and [`boxes`] those who hold its bytes.

/// The size and type at the start of a box. The extended type of a `uuid` box counts as body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BoxHeader {
    /// The type of the box.
    pub name: [u8; 4],
    /// The length of the header: 8 bytes, or 16 with a size of 64 bits.
    pub bytes: u8,
    /// The size that the box states, unchecked. `None`: it extends to the end of its container.
    pub size: Option<u64>,
}

impl BoxHeader {
    /// The length of the longest header.
    pub const BYTES_MAX: u8 = 16;

    /// Reads the header at the start of `bytes`. `None`: they end within it.
    #[must_use]
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let (size, rest) = bytes.split_first_chunk()?;
        let (&name, rest) = rest.split_first_chunk()?;
        let (bytes, size) = match u32::from_be_bytes(*size) {
            0 => (8, None),
            1 => (Self::BYTES_MAX, Some(u64::from_be_bytes(*rest.first_chunk()?))),
            size => (8, Some(size.into())),
        };
        Some(Self { name, bytes, size })
    }

    /// The size of a box that begins `bytes_left` before the end of its container. It is larger
    /// than that if the box is cut off. `None`: the box is smaller than its header.
    #[must_use]
    pub fn checked_size(self, bytes_left: u64) -> Option<u64> {
        Some(self.size.unwrap_or(bytes_left)).filter(|size| *size >= u64::from(self.bytes))
    }
}

/// A whole box in memory. Offsets count from the start of what was given to [`boxes`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mp4Box<'a> {
    /// The header of the box.
    pub header: BoxHeader,
    /// The offset of the header.
    pub start: usize,
    /// The offset of the body.
    pub body_start: usize,
    /// The bytes of header and body.
    pub whole: &'a [u8],
    /// The bytes behind the header.
    pub body: &'a [u8],
}

impl Mp4Box<'_> {
    /// Whether the box has this type.
    #[must_use]
    pub fn is(&self, name: &[u8; 4]) -> bool {
        self.header.name == *name
    }

    /// The boxes in the body, up to the first that is damaged or cut off.
    pub fn children(self) -> impl Iterator<Item = Self> {
        boxes_at(self.body, self.body_start)
    }
}

/// The boxes that follow each other in `bytes`, up to the first that is damaged or cut off.
pub fn boxes(bytes: &[u8]) -> impl Iterator<Item = Mp4Box<'_>> {
    boxes_at(bytes, 0)
}

fn boxes_at(mut rest: &[u8], mut start: usize) -> impl Iterator<Item = Mp4Box<'_>> {
    std::iter::from_fn(move || {
        let header = BoxHeader::read(rest)?;
        let size = usize::try_from(header.checked_size(rest.len() as u64)?).ok()?;
        let (whole, behind) = rest.split_at_checked(size)?;
        let header_bytes = usize::from(header.bytes);
        let body = whole.get(header_bytes..)?;
        let found = Mp4Box { header, start, body_start: start + header_bytes, whole, body };

        rest = behind;
        start += size;
        Some(found)
    })
}

#[cfg(test)]
mod tests;
