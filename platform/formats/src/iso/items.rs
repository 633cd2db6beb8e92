//! The tables of a HEIF file's `meta` box (ISO/IEC 14496-12, section 8.11; ISO/IEC 23008-12).

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use super::boxes::{IsoBox, children};
use crate::{Damage, Error, MediaType, Orientation, Region, Size, source::Source};

/// Extents of one item. Writers use one.
const EXTENTS_MAX: u64 = 64;
/// Extents of all items that are read, and references of one kind.
const ENTRIES_MAX: usize = 1 << 16;

/// The items of a file.
pub(super) struct Items {
    /// The children of `meta`.
    pub(super) parts: Vec<IsoBox>,
    /// The properties of all items.
    pub(super) properties: Vec<IsoBox>,
    /// The id of the image that is shown.
    pub(super) primary: u64,
    ipma: IsoBox,
}

/// An entry of the list of items.
pub(super) struct Item {
    pub(super) id: u64,
    pub(super) kind: [u8; 4],
    /// Where `kind` is written.
    pub(super) kind_field: Range<u64>,
}

/// A part of an item's bytes.
pub(super) struct Extent {
    pub(super) range: Range<u64>,
    /// Whether it is in `idat` instead of `mdat`.
    pub(super) is_inline: bool,
}

/// How an image item is shown.
#[derive(Clone, Copy)]
pub(super) struct Geometry {
    /// Its size before it is cropped.
    pub(super) size: Size,
    /// What cropping leaves, before it is turned.
    pub(super) visible: Region,
    pub(super) orientation: Orientation,
}

impl Items {
    /// Reads the `meta` box among a file's top-level boxes.
    pub(super) fn read(source: &mut Source<'_>, top: &[IsoBox]) -> Result<Self, Error> {
        let body = required(top, b"meta")?.fields(source)?.rest;
        let parts = children(source, body)?;
        let mut pitm = required(&parts, b"pitm")?.fields(source)?;
        let primary = pitm.number(source, pitm.width(2, 1))?;

        let iprp = required(&parts, b"iprp")?;
        let missing = Damage::Missing("image properties");
        let ipco = iprp.descendant(source, &[b"ipco"])?.ok_or(missing)?;
        let ipma = iprp.descendant(source, &[b"ipma"])?.ok_or(missing)?;
        Ok(Self { properties: children(source, ipco.body)?, parts, primary, ipma })
    }

    pub(super) fn part(&self, name: &[u8; 4]) -> Option<&IsoBox> {
        self.parts.iter().find(|part| part.is(name))
    }

    pub(super) fn list(&self, source: &mut Source<'_>) -> Result<Vec<Item>, Error> {
        let mut iinf = required(&self.parts, b"iinf")?.fields(source)?;
        iinf.skip(iinf.width(2, 1))?;

        let mut items = Vec::new();
        for infe in children(source, iinf.rest)? {
            let mut fields = infe.fields(source)?;
            let id = fields.number(source, fields.width(2, 3))?;
            fields.skip(2)?;
            let kind_field = fields.skip(4)?;
            items.push(Item { id, kind: source.array(kind_field.start)?, kind_field });
        }
        Ok(items)
    }

    /// Where the bytes of the `wanted` items are (section 8.11.3).
    pub(super) fn extents(
        &self,
        source: &mut Source<'_>,
        wanted: &BTreeSet<u64>,
    ) -> Result<BTreeMap<u64, Vec<Extent>>, Error> {
        let mut fields = required(&self.parts, b"iloc")?.fields(source)?;
        let widths = fields.number(source, 2)?;
        let [offset_bytes, length_bytes, base_bytes, index_bytes] =
            [12, 8, 4, 0].map(|shift| widths >> shift & 15);
        let method_bytes = if fields.version == 0 { 0 } else { 2 };
        let index_bytes = if fields.version == 0 { 0 } else { index_bytes };

        let mut found = BTreeMap::<u64, Vec<Extent>>::new();
        let mut extents_left = ENTRIES_MAX as u64;
        for _ in 0..fields.number(source, fields.width(2, 2))? {
            let id = fields.number(source, fields.width(2, 2))?;
            let is_inline = fields.number(source, method_bytes)? & 15 == 1;
            fields.skip(2)?;
            let base = fields.number(source, base_bytes)?;
            let count = fields.number(source, 2)?;
            if !wanted.contains(&id) {
                fields.skip(count * (index_bytes + offset_bytes + length_bytes))?;
                continue;
            }
            if count > EXTENTS_MAX.min(extents_left) {
                return Err(Damage::TooManyParts.into());
            }
            extents_left -= count;

            let origin = self.part(b"idat").filter(|_| is_inline).map_or(0, |idat| idat.body.start);
            for _ in 0..count {
                fields.skip(index_bytes)?;
                let offset = base.saturating_add(fields.number(source, offset_bytes)?);
                let start = origin.saturating_add(offset);
                let range = start..start.saturating_add(fields.number(source, length_bytes)?);
                found.entry(id).or_default().push(Extent { range, is_inline });
            }
        }
        Ok(found)
    }

    /// The references of one kind, as the ids that they lead from and to (section 8.11.12).
    pub(super) fn references(
        &self,
        source: &mut Source<'_>,
        kind: &[u8; 4],
    ) -> Result<Vec<(u64, u64)>, Error> {
        let Some(iref) = self.part(b"iref") else { return Ok(Vec::new()) };
        let iref = iref.fields(source)?;
        let id_bytes = iref.width(2, 1);

        let mut references = Vec::new();
        for list in children(source, iref.rest)?.iter().filter(|list| list.is(kind)) {
            let mut fields = list.plain_fields();
            let from = fields.number(source, id_bytes)?;
            for _ in 0..fields.number(source, 2)? {
                references.push((from, fields.number(source, id_bytes)?));
            }
            if references.len() > ENTRIES_MAX {
                return Err(Damage::TooManyParts.into());
            }
        }
        Ok(references)
    }

    /// An item's properties, in the order in which they apply.
    pub(super) fn properties_of(
        &self,
        source: &mut Source<'_>,
        item: u64,
    ) -> Result<Vec<&IsoBox>, Error> {
        let mut ipma = self.ipma.fields(source)?;
        // The highest bit says whether a property is essential.
        let (bytes, mask) = if ipma.flags & 1 == 0 { (1, 0x7F) } else { (2, 0x7FFF) };

        let mut properties = Vec::new();
        for _ in 0..ipma.number(source, 4)? {
            let id = ipma.number(source, ipma.width(2, 1))?;
            let count = ipma.number(source, 1)?;
            if id != item {
                ipma.skip(count * bytes)?;
                continue;
            }
            for _ in 0..count {
                let number = usize::try_from(ipma.number(source, bytes)? & mask).unwrap_or(0);
                properties.extend(number.checked_sub(1).and_then(|at| self.properties.get(at)));
            }
            break;
        }
        Ok(properties)
    }

    /// `None` if the item names no size.
    pub(super) fn geometry(
        &self,
        source: &mut Source<'_>,
        item: u64,
        media_type: MediaType,
    ) -> Result<Option<Geometry>, Error> {
        let properties = self.properties_of(source, item)?;
        let Some(ispe) = properties.iter().find(|part| part.is(b"ispe")) else { return Ok(None) };
        let mut fields = ispe.fields(source)?;
        let Some(size) = Size::new(fields.u32(source)?, fields.u32(source)?) else {
            return Ok(None);
        };

        let mut visible = Region::whole(size);
        let mut orientation = Orientation::default();
        for property in properties {
            let body = source.start_of(property.body.clone())?;
            let first = body.first().copied().unwrap_or(0);
            match &property.name {
                b"irot" => (0..first & 3).for_each(|_| orientation = orientation.turned_left()),
                b"imir" if first & 1 == 0 => orientation.flips_y ^= true,
                b"imir" => orientation.flips_x ^= true,
                b"clap" => {
                    let upright = orientation.upright(size);
                    let crop = clean_aperture(body, upright);
                    // Browsers show the whole of an AVIF whose crop leaves out the top left corner.
                    let crop =
                        crop.filter(|crop| media_type != MediaType::Avif || crop.is_at_origin());
                    visible = crop.map_or(visible, |crop| orientation.stored_region(upright, crop));
                }
                _ => {}
            }
        }
        Ok(Some(Geometry { size, visible, orientation }))
    }
}

fn required<'a>(boxes: &'a [IsoBox], name: &[u8; 4]) -> Result<&'a IsoBox, Damage> {
    boxes.iter().find(|part| part.is(name)).ok_or(Damage::Missing("image data"))
}

/// The region that a `clap` box leaves of an image; `None` if it lies outside (section 12.1.4).
fn clean_aperture(body: &[u8], image: Size) -> Option<Region> {
    let [width, height, across, down] = *body.as_chunks::<8>().0.first_chunk()?;
    // Fractions, doubled: the centre of a region is often between two pixels.
    let doubled = |[n3, n2, n1, n0, denominator @ ..]: [u8; 8]| {
        let numerator = i64::from(i32::from_be_bytes([n3, n2, n1, n0]));
        (2 * numerator).checked_div(u32::from_be_bytes(denominator).into())
    };
    let span = |length, centre_offset, whole: u32| {
        let length = doubled(length)? / 2;
        let start = (i64::from(whole) - length + doubled(centre_offset)?) / 2;
        let fits = start + length <= i64::from(whole);
        u32::try_from(start).ok().zip(u32::try_from(length).ok()).filter(|_| fits)
    };

    let (x, width) = span(width, across, image.width)?;
    let (y, height) = span(height, down, image.height)?;
    Some(Region { x, y, size: Size::new(width, height)? })
}
