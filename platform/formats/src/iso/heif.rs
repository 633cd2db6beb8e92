//! The items of HEIC and AVIF (ISO/IEC 23008-12). Images and what shows them stay.
//!
//! Exif and XMP are items beside the image. Their bytes are zeroed, and they get a type that
//! readers pass over. The orientation is a property of the image and needs no Exif.

use std::collections::BTreeSet;

use super::{items::Items, media_data::MediaData};
use crate::{Error, Inspection, source::Source};

/// The types of coded and derived images.
const KEPT_ITEMS: [&[u8; 4]; 15] = [
    b"hvc1", b"lhv1", b"hvt1", b"av01", b"avc1", b"vvc1", b"jpeg", b"j2k1", b"unci", b"mski",
    b"grid", b"iovl", b"iden", b"tmap", b"sato",
];
/// The children of `meta` that stay.
const KEPT_BOXES: [&[u8; 4]; 10] =
    [b"hdlr", b"dinf", b"pitm", b"iinf", b"iloc", b"iref", b"iprp", b"idat", b"ipro", b"grpl"];
/// The properties that stay: of codecs, geometry, layers, colour and stereo cameras.
const KEPT_PROPERTIES: [&[u8; 4]; 34] = [
    b"hvcC", b"lhvC", b"av1C", b"avcC", b"vvcC", b"jpgC", b"j2kH", b"uncC", b"cmpd", b"cmpC",
    b"icef", b"mskC", b"ispe", b"pasp", b"clap", b"irot", b"imir", b"iscl", b"rloc", b"auxC",
    b"lsel", b"a1op", b"a1lx", b"tols", b"oinf", b"colr", b"pixi", b"clli", b"mdcv", b"cclv",
    b"amve", b"ndwt", b"cmin", b"cmex",
];

pub(super) fn inspect(
    source: &mut Source<'_>,
    found: &mut Inspection,
    items: &Items,
    data: &MediaData,
) -> Result<(), Error> {
    let mut hidden = BTreeSet::new();
    for item in items.list(source)?.into_iter().filter(|item| !KEPT_ITEMS.contains(&&item.kind)) {
        found.edits.replace(source, item.kind_field, b"skip")?;
        hidden.insert(item.id);
    }

    let extents = items.extents(source, &hidden)?.into_values().flatten();
    let (inline, outside): (Vec<_>, Vec<_>) = extents.partition(|extent| extent.is_inline);
    let idat = MediaData(items.part(b"idat").cloned().into_iter().collect());
    for (holder, extents) in [(&idat, inline), (data, outside)] {
        let ranges = extents.into_iter().map(|extent| extent.range).collect();
        holder.zero(source, &mut found.edits, ranges)?;
    }

    let boxes = items.parts.iter().filter(|part| !KEPT_BOXES.contains(&&part.name));
    let properties = items.properties.iter().filter(|part| !KEPT_PROPERTIES.contains(&&part.name));
    for part in boxes.chain(properties) {
        part.blank(source, &mut found.edits)?;
    }

    let geometry = items.geometry(source, items.primary, found.media_type)?;
    found.stored_size = geometry.map(|geometry| geometry.visible.size);
    found.orientation = geometry.map(|geometry| geometry.orientation).unwrap_or_default();
    Ok(())
}
