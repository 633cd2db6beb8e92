//! Takes the main image of a HEIC or AVIF apart into what video decoders read.
//!
//! FFmpeg's own demuxer knows no HEIC before version 7, and joins tiles in no version.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Cursor,
    ops::Range,
};

use super::{
    boxes::{IsoBox, children},
    items::Items,
};
use crate::{
    Damage, Error, MediaType, Region, Size,
    source::{Source, big_endian},
};

/// Tiles of one image. A photo of 200 million pixels has 768.
const TILES_MAX: usize = 2_048;
/// How the `auxC` property names transparency, for AV1 and for HEVC.
const ALPHA: [&[u8]; 2] =
    [b"urn:mpeg:mpegB:cicp:systems:auxiliary:alpha", b"urn:mpeg:hevc:2015:auxid:1"];

/// The main image of a HEIC or AVIF file.
#[derive(Debug)]
pub struct HeifImage<'a> {
    pub colour: HeifLayer<'a>,
    /// The transparency, in the luma of a second image.
    pub alpha: Option<HeifLayer<'a>>,
    /// Whether the colours are multiplied by their alpha.
    pub is_premultiplied: bool,
    pub icc_profile: Option<&'a [u8]>,
    /// The colour description, which overrides that of the tiles' bitstreams.
    pub code_points: Option<CodePoints>,
}

/// An image of one tile, or a grid of them.
#[derive(Debug)]
pub struct HeifLayer<'a> {
    /// What is shown of the tiles.
    pub visible: Region,
    /// The tiles, row after row.
    pub tiles: Vec<HeifTile<'a>>,
}

/// One coded frame.
#[derive(Debug)]
pub struct HeifTile<'a> {
    /// Its place in the layer.
    pub region: Region,
    pub codec: HeifCodec,
    configuration: &'a [u8],
    extents: Vec<&'a [u8]>,
}

/// The codecs of tiles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HeifCodec {
    /// H.265.
    Hevc,
    /// AV1.
    Av1,
}

/// A colour description in the numbers of ITU-T H.273.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CodePoints {
    /// `ColourPrimaries`.
    pub primaries: u8,
    /// `TransferCharacteristics`.
    pub transfer: u8,
    /// `MatrixCoefficients`.
    pub matrix: u8,
    /// `VideoFullRangeFlag`.
    pub is_full_range: bool,
}

impl<'a> HeifImage<'a> {
    /// Reads a whole `file`, which is of the given type.
    ///
    /// # Errors
    /// [`Error::Damaged`], also if the image is neither HEVC, AV1 nor a grid of those.
    pub fn read(file: &'a [u8], media_type: MediaType) -> Result<Self, Error> {
        let mut cursor = Cursor::new(file);
        let mut source = Source::new(&mut cursor)?;
        let top = children(&mut source, 0..file.len() as u64)?;
        let items = Items::read(&mut source, &top)?;
        let kinds = items.list(&mut source)?.into_iter().map(|item| (item.id, item.kind)).collect();
        Reader { file, source, items: &items, kinds }.image(media_type)
    }
}

impl HeifTile<'_> {
    /// The bytes that [`Self::bitstream`] reads. Tiles may share them, so their sum can exceed the
    /// file.
    pub fn stored_bytes(&self) -> usize {
        self.configuration.len() + self.extents.iter().map(|extent| extent.len()).sum::<usize>()
    }

    /// One packet that needs no configuration: HEVC as in its annex B, AV1 as it is stored. `None`
    /// if it is damaged.
    pub fn bitstream(&self) -> Option<Vec<u8>> {
        let data = self.extents.concat();
        match self.codec {
            HeifCodec::Hevc => annex_b(self.configuration, &data),
            HeifCodec::Av1 => Some(data),
        }
    }
}

struct Reader<'a, 'b> {
    file: &'a [u8],
    source: Source<'b>,
    items: &'b Items,
    kinds: BTreeMap<u64, [u8; 4]>,
}

impl<'a> Reader<'a, '_> {
    fn image(&mut self, media_type: MediaType) -> Result<HeifImage<'a>, Error> {
        let primary = self.items.primary;
        let geometry = self.items.geometry(&mut self.source, primary, media_type)?;
        let geometry = geometry.ok_or(Damage::Missing("image size"))?;
        let (ids, columns) = self.grid(primary)?;
        let colour = HeifLayer { visible: geometry.visible, tiles: self.tiles(&ids, columns)? };

        let alphas = self.alpha_items()?;
        let alpha = if let Some(item) = alphas.get(&primary) {
            // The transparency may have another resolution than the colours.
            let visible = geometry.visible.scaled(geometry.size, self.size(*item)?);
            let (ids, columns) = self.grid(*item)?;
            Some(HeifLayer { visible, tiles: self.tiles(&ids, columns)? })
        } else {
            let of_tiles: Option<Vec<u64>> = ids.iter().map(|id| alphas.get(id).copied()).collect();
            let tiles = of_tiles.map(|ids| self.tiles(&ids, columns)).transpose()?;
            tiles.map(|tiles| HeifLayer { visible: geometry.visible, tiles })
        };
        let premultiplied = self.items.references(&mut self.source, b"prem")?;

        // A grid may leave the description of its colours to its tiles.
        let mut descriptions = self.properties(primary, b"colr")?;
        if let Some(first) = ids.first() {
            descriptions.extend(self.properties(*first, b"colr")?);
        }
        let icc_profile = descriptions
            .iter()
            .copied()
            .find_map(|body| body.strip_prefix(b"prof").or_else(|| body.strip_prefix(b"rICC")));
        Ok(HeifImage {
            colour,
            alpha,
            is_premultiplied: premultiplied.iter().any(|(from, _)| *from == primary),
            icc_profile,
            code_points: descriptions.iter().copied().find_map(code_points),
        })
    }

    /// For each item that has transparency, the item that holds it.
    fn alpha_items(&mut self) -> Result<BTreeMap<u64, u64>, Error> {
        let mut alphas = BTreeMap::new();
        for (from, to) in self.items.references(&mut self.source, b"auxl")? {
            let types = self.properties(from, b"auxC")?;
            let mut urns = types.iter().filter_map(|body| body.get(4..));
            if urns.any(|urn| ALPHA.iter().any(|alpha| urn.starts_with(alpha))) {
                alphas.entry(to).or_insert(from);
            }
        }
        Ok(alphas)
    }

    /// The ids of an item's tiles and how many make a row (ISO/IEC 23008-12, section 6.6.2.3).
    fn grid(&mut self, item: u64) -> Result<(Vec<u64>, u32), Error> {
        if self.kinds.get(&item) != Some(b"grid") {
            return Ok((vec![item], 1));
        }
        let references = self.items.references(&mut self.source, b"dimg")?.into_iter();
        let ids: Vec<u64> =
            references.filter(|(from, _)| *from == item).map(|(_, to)| to).collect();
        if ids.len() > TILES_MAX {
            return Err(Damage::TooManyParts.into());
        }

        let description = self.data(&[item])?.remove(&item).unwrap_or_default();
        match description.first().copied() {
            Some(&[0, _, last_row, last_column, ..])
                if (usize::from(last_row) + 1) * (usize::from(last_column) + 1) == ids.len() =>
            {
                Ok((ids, u32::from(last_column) + 1))
            }
            _ => Err(Damage::Invalid("grid").into()),
        }
    }

    fn tiles(&mut self, ids: &[u64], columns: u32) -> Result<Vec<HeifTile<'a>>, Error> {
        let data = self.data(ids)?;
        let size = self.size(*ids.first().ok_or(Damage::Invalid("grid"))?)?;

        let mut tiles = Vec::new();
        for (id, index) in ids.iter().zip(0_u32..) {
            let (codec, property) = match self.kinds.get(id) {
                Some(b"hvc1") => (HeifCodec::Hevc, b"hvcC"),
                Some(b"av01") => (HeifCodec::Av1, b"av1C"),
                _ => return Err(Damage::Missing("image in HEVC or AV1").into()),
            };
            let x = (index % columns).saturating_mul(size.width);
            let y = (index / columns).saturating_mul(size.height);
            tiles.push(HeifTile {
                region: Region { x, y, size },
                codec,
                configuration: self.properties(*id, property)?.pop().unwrap_or_default(),
                extents: data.get(id).ok_or(Damage::Missing("image data"))?.clone(),
            });
        }
        Ok(tiles)
    }

    fn size(&mut self, item: u64) -> Result<Size, Error> {
        let ispe = self.properties(item, b"ispe")?.pop().unwrap_or_default();
        let size = match ispe.as_chunks().0 {
            [_, width, height] => {
                Size::new(u32::from_be_bytes(*width), u32::from_be_bytes(*height))
            }
            _ => None,
        };
        Ok(size.ok_or(Damage::Missing("image size"))?)
    }

    /// The bodies of an item's properties of one name.
    fn properties(&mut self, item: u64, name: &[u8; 4]) -> Result<Vec<&'a [u8]>, Error> {
        let all: Vec<&IsoBox> = self.items.properties_of(&mut self.source, item)?;
        let named = all.into_iter().filter(|property| property.is(name));
        named.map(|property| self.bytes(&property.body)).collect()
    }

    /// The bytes of items, extent by extent.
    fn data(&mut self, ids: &[u64]) -> Result<BTreeMap<u64, Vec<&'a [u8]>>, Error> {
        let wanted: BTreeSet<u64> = ids.iter().copied().collect();
        let mut data = BTreeMap::new();
        for (id, extents) in self.items.extents(&mut self.source, &wanted)? {
            let extents = extents.iter().map(|extent| self.bytes(&extent.range));
            data.insert(id, extents.collect::<Result<_, _>>()?);
        }
        Ok(data)
    }

    fn bytes(&self, range: &Range<u64>) -> Result<&'a [u8], Error> {
        let index = |at| usize::try_from(at).unwrap_or(usize::MAX);
        Ok(self.file.get(index(range.start)..index(range.end)).ok_or(Damage::Truncated)?)
    }
}

/// Reads a `colr` box of the type `nclx` (ISO/IEC 14496-12, section 12.1.5).
fn code_points(colr: &[u8]) -> Option<CodePoints> {
    let &[_, primaries, _, transfer, _, matrix, range, ..] = colr.strip_prefix(b"nclx")? else {
        return None;
    };
    Some(CodePoints { primaries, transfer, matrix, is_full_range: range & 0x80 != 0 })
}

/// The parameter sets of an `hvcC` box and the NAL units of `data`, each after a start code
/// (ISO/IEC 14496-15, section 8.3.3.1).
fn annex_b(hvcc: &[u8], mut data: &[u8]) -> Option<Vec<u8>> {
    let mut stream = Vec::new();
    let mut copy_unit = |from: &mut &[u8], length_bytes: usize| {
        let length = usize::try_from(big_endian(from.split_off(..length_bytes)?)).ok()?;
        stream.extend([0, 0, 0, 1]);
        stream.extend_from_slice(from.split_off(..length)?);
        Some(())
    };

    let (&[.., lengths, arrays], mut sets) = hvcc.split_first_chunk::<23>()?;
    for _ in 0..arrays {
        let count = big_endian(sets.split_off(..3)?.get(1..)?);
        (0..count).try_for_each(|_| copy_unit(&mut sets, 2))?;
    }
    while !data.is_empty() {
        copy_unit(&mut data, usize::from(lengths & 3) + 1)?;
    }
    Some(stream)
}
