//! Decodes JPEG, PNG, GIF and WebP: the image, or an animation's first frame.

use anyhow::{Context as _, bail, ensure};
use ffmpeg_next::{codec, frame::side_data};
use platform_formats::{Inspection, MediaType, Region};

use super::{Image, PIXELS_MAX, bitmap::Bitmap, colour, decode_packet, icc};

/// Pixels of a JPEG, which is decoded at down to an eighth of its sides. Phones make 200 million.
const JPEG_PIXELS_MAX: u64 = 250_000_000;
/// Pixels of a progressive JPEG, whose coefficients take memory at any size of the result.
const PROGRESSIVE_PIXELS_MAX: u64 = 100_000_000;
/// How often the JPEG decoder can halve the sides.
const HALVINGS_MAX: u32 = 3;

/// Decodes the image, at most `side` pixels wide and high; a JPEG no larger than that needs.
pub(super) fn decode(file: Vec<u8>, found: &Inspection, side: u32) -> anyhow::Result<Image> {
    let (id, pixels_max) = match found.media_type {
        MediaType::Jpeg if found.is_progressive => (codec::Id::MJPEG, PROGRESSIVE_PIXELS_MAX),
        MediaType::Jpeg => (codec::Id::MJPEG, JPEG_PIXELS_MAX),
        MediaType::Png => (codec::Id::PNG, PIXELS_MAX),
        MediaType::Gif => (codec::Id::GIF, PIXELS_MAX),
        MediaType::Webp => (codec::Id::WEBP, PIXELS_MAX),
        other => bail!("{} is no still image", other.mime()),
    };
    let size = found.stored_size.context("the image has no size")?;
    let pixels = size.pixels();
    ensure!(pixels <= pixels_max, "{pixels} pixels are over the limit of {pixels_max}");
    let halvings = if id == codec::Id::MJPEG { halvings(size.side(), side) } else { 0 };

    let first =
        (id == codec::Id::WEBP).then(|| platform_formats::first_webp_frame(&file)).flatten();
    let (bytes, region) = first.unwrap_or_else(|| (file, Region::whole(size)));
    // The decoder counts the padding of rows too.
    let frame = decode_packet(&bytes, id, pixels_max + (4 << 20), halvings)?;
    drop(bytes);

    // An animation's first frame may cover only a part of the canvas.
    let mut bitmap = Bitmap::transparent(size.fit(side));
    let place = region.scaled(size, bitmap.size);
    let part = Bitmap::of(&frame, colour::of_frame(&frame), place.size)?;
    bitmap.draw(&part, place.x.into(), place.y.into());

    let profile = frame.side_data(side_data::Type::IccProfile);
    let icc_profile = profile.and_then(|profile| icc::for_thumbnail(profile.data()));
    Ok(Image { bitmap, stored_size: size, icc_profile })
}

/// How often `side` can be halved and still have the `wanted` pixels.
fn halvings(side: u32, wanted: u32) -> u32 {
    (1..=HALVINGS_MAX).rfind(|halvings| side >> halvings >= wanted).unwrap_or(0)
}
