//! Decodes HEIC and AVIF. Each tile is scaled down before the next is decoded, so that memory does
//! not grow with the image.

use anyhow::{Context as _, ensure};
use ffmpeg_next::{codec, frame::Video as RawFrame};
use platform_formats::{HeifCodec, HeifImage, HeifLayer, HeifTile, MediaType, Region, Size};

use super::{Image, PIXELS_MAX, bitmap::Bitmap, colour, decode_packet, icc};

/// Pixels of all tiles of an image. Phones make 200 million.
const GRID_PIXELS_MAX: u64 = 250_000_000;

/// Decodes the main image of `file`, at most `side` pixels wide and high.
pub(super) fn decode(file: &[u8], media_type: MediaType, side: u32) -> anyhow::Result<Image> {
    let image = HeifImage::read(file, media_type)?;
    let stored_size = image.colour.visible.size;
    let size = stored_size.fit(side);

    let mut described = None;
    let mut bitmap = draw(&image.colour, size, |frame, size| {
        let coded = colour::of_frame(frame);
        let colours = image.code_points.map_or(coded, |named| colour::overridden(coded, named));
        described = Some(colours);
        Bitmap::of(frame, colours, size)
    })?;

    if let Some(layer) = &image.alpha {
        // Readers take alpha in HEVC for full range, which its encoders often do not declare.
        let is_hevc = layer.tiles.iter().any(|tile| tile.codec == HeifCodec::Hevc);
        let alpha = draw(layer, size, |frame, size| {
            let mut colours = colour::of_frame(frame);
            colours.is_full_range |= is_hevc;
            Bitmap::of_luma(frame, colours, size)
        })?;
        bitmap.set_alpha(&alpha);
        if image.is_premultiplied {
            bitmap.divide_by_alpha();
        }
    }

    let icc_profile = image.icc_profile.and_then(icc::for_thumbnail);
    if let Some(colours) = described.filter(|_| icc_profile.is_none()) {
        colour::to_srgb(&mut bitmap.pixels, colours);
    }
    Ok(Image { bitmap, stored_size, icc_profile })
}

/// The visible part of a layer at `size`. `convert` scales one tile.
fn draw(
    layer: &HeifLayer<'_>,
    size: Size,
    mut convert: impl FnMut(&RawFrame, Size) -> Result<Bitmap, ffmpeg_next::Error>,
) -> anyhow::Result<Bitmap> {
    let pixels =
        layer.tiles.iter().map(|tile| tile.region.size.pixels()).fold(0, u64::saturating_add);
    ensure!(pixels <= GRID_PIXELS_MAX, "{pixels} pixels are over the limit of {GRID_PIXELS_MAX}");

    let visible = layer.visible;
    let origin = visible.scaled(visible.size, size);
    let mut canvas = Bitmap::transparent(size);
    for tile in &layer.tiles {
        // The last column and row are padded. Scaling would blend the padding into the edge.
        let Region { x, y, size: whole } = tile.region;
        let width = whole.width.min(visible.x.saturating_add(visible.size.width).saturating_sub(x));
        let height =
            whole.height.min(visible.y.saturating_add(visible.size.height).saturating_sub(y));
        let Some(shown) = Size::new(width, height) else { continue };

        let place = Region { x, y, size: shown }.scaled(visible.size, size);
        let bitmap = convert(&decode_tile(tile, shown)?, place.size)?;
        let left = i64::from(place.x) - i64::from(origin.x);
        let top = i64::from(place.y) - i64::from(origin.y);
        canvas.draw(&bitmap, left, top);
    }
    Ok(canvas)
}

/// The top left part of a tile that has the `shown` size.
fn decode_tile(tile: &HeifTile<'_>, shown: Size) -> anyhow::Result<RawFrame> {
    let id = match tile.codec {
        HeifCodec::Hevc => codec::Id::HEVC,
        HeifCodec::Av1 => codec::Id::AV1,
    };
    let mut frame =
        decode_packet(&tile.bitstream().context("a tile is damaged")?, id, PIXELS_MAX, 0)?;

    let coded = Size::new(frame.width(), frame.height()).context("a tile is empty")?;
    let shown = match tile.codec {
        HeifCodec::Hevc => shown,
        // AV1 may be coded at another resolution than it is shown at.
        HeifCodec::Av1 => Region::whole(shown).scaled(tile.region.size, coded).size,
    };
    frame.set_width(shown.width.min(coded.width));
    frame.set_height(shown.height.min(coded.height));
    Ok(frame)
}
