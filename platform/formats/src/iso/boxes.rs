//! Boxes and their fields (ISO/IEC 14496-12, section 4.2).

use std::ops::Range;

use crate::{
    Damage, Error,
    edits::Edits,
    mp4::BoxHeader,
    source::{Source, big_endian},
};

/// Children of one box, or of the file: an hour of video with a fragment for each frame.
const CHILDREN_MAX: usize = 1 << 18;

/// A box, by its place in the file.
#[derive(Clone, Debug)]
pub(super) struct IsoBox {
    pub(super) name: [u8; 4],
    pub(super) start: u64,
    pub(super) body: Range<u64>,
    /// Whether it claims more bytes than there are.
    pub(super) is_cut: bool,
}

/// The boxes in `range`, up to the first bytes that are none. The last may be cut off.
pub(super) fn children(source: &mut Source<'_>, range: Range<u64>) -> Result<Vec<IsoBox>, Error> {
    let mut boxes = Vec::new();
    let mut start = range.start;
    while start + 8 <= range.end {
        let header_end = range.end.min(start + u64::from(BoxHeader::BYTES_MAX));
        let Some(header) = BoxHeader::read(source.start_of(start..header_end)?) else { break };
        let Some(size) = header.checked_size(range.end - start) else { break };
        if boxes.len() >= CHILDREN_MAX {
            return Err(Damage::TooManyParts.into());
        }

        let end = range.end.min(start.saturating_add(size));
        let body = start + u64::from(header.bytes)..end;
        boxes.push(IsoBox { name: header.name, start, body, is_cut: size > end - start });
        start = end;
    }
    Ok(boxes)
}

impl IsoBox {
    pub(super) fn is(&self, name: &[u8; 4]) -> bool {
        &self.name == name
    }

    /// The first box at the end of a path of names.
    pub(super) fn descendant(
        &self,
        source: &mut Source<'_>,
        path: &[&[u8; 4]],
    ) -> Result<Option<Self>, Error> {
        let Some((name, rest)) = path.split_first() else { return Ok(Some(self.clone())) };
        let child = children(source, self.body.clone())?.into_iter().find(|child| child.is(name));
        child.map_or(Ok(None), |child| child.descendant(source, rest))
    }

    /// Turns the box into a `free` box of zeros.
    pub(super) fn blank(&self, source: &mut Source<'_>, edits: &mut Edits) -> Result<(), Error> {
        if !self.is(b"wide") {
            edits.replace(source, self.start + 4..self.start + 8, b"free")?;
        }
        edits.zero(source, self.body.clone())
    }

    /// The fields of a box without version and flags.
    pub(super) fn plain_fields(&self) -> Fields {
        Fields { version: 0, flags: 0, rest: self.body.clone() }
    }

    /// The fields of a full box, after its version and flags.
    pub(super) fn fields(&self, source: &mut Source<'_>) -> Result<Fields, Error> {
        let mut fields = self.plain_fields();
        fields.version = fields.number(source, 1)?;
        fields.flags = fields.number(source, 3)?;
        Ok(fields)
    }
}

/// Reads the fields of a full box one after the other.
pub(super) struct Fields {
    pub(super) version: u64,
    pub(super) flags: u64,
    pub(super) rest: Range<u64>,
}

impl Fields {
    /// Passes over a field and returns its place.
    pub(super) fn skip(&mut self, bytes: u64) -> Result<Range<u64>, Damage> {
        let field = self.rest.start..self.rest.start + bytes;
        if field.end > self.rest.end {
            return Err(Damage::Invalid("box"));
        }
        self.rest.start = field.end;
        Ok(field)
    }

    /// A big-endian number of up to eight bytes.
    pub(super) fn number(&mut self, source: &mut Source<'_>, bytes: u64) -> Result<u64, Error> {
        Ok(big_endian(source.start_of(self.skip(bytes)?)?))
    }

    /// A number that is present only if its `flag` is set.
    pub(super) fn optional(
        &mut self,
        source: &mut Source<'_>,
        flag: u64,
        bytes: u64,
    ) -> Result<Option<u64>, Error> {
        (self.flags & flag != 0).then(|| self.number(source, bytes)).transpose()
    }

    /// A number of four bytes.
    pub(super) fn u32(&mut self, source: &mut Source<'_>) -> Result<u32, Error> {
        source.u32(self.skip(4)?.start)
    }

    /// The width of a field that doubles from version `since` on.
    pub(super) const fn width(&self, narrow: u64, since: u64) -> u64 {
        if self.version >= since { 2 * narrow } else { narrow }
    }
}
