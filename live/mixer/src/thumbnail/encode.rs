//! Encodes thumbnails and blurhashes.

use std::io::{Cursor, Write as _};

use anyhow::{Context as _, anyhow};
use ffmpeg_next::{
    Packet, Rational, codec, encoder, frame::Video as RawFrame, util::format::Pixel,
};
use flate2::{Compression, write::ZlibEncoder};

use super::bitmap::Bitmap;
use crate::encode::still;

/// Where a PNG's signature and header end.
const PNG_HEADER_BYTES: usize = 33;

/// A JPEG with the original's colour profile. It is a PNG if the image has transparency, or colours
/// that only `png_colour_chunks` describe.
pub(super) fn thumbnail(
    bitmap: &Bitmap,
    profile: Option<&[u8]>,
    png_colour_chunks: &[u8],
) -> anyhow::Result<Vec<u8>> {
    if !bitmap.is_opaque() || !png_colour_chunks.is_empty() {
        let mut encoded = png(bitmap.to_frame())?;
        let profile = profile.map(png_profile_chunk).transpose()?.unwrap_or_default();
        encoded.splice(PNG_HEADER_BYTES..PNG_HEADER_BYTES, [png_colour_chunks, &profile].concat());
        return Ok(encoded);
    }

    let frame = bitmap.to_ycbcr()?;
    // The encoder writes its version into a comment.
    let (mut encoded, mut jpeg) = (Cursor::new(still::jpeg_of_bt601(&frame)?), Vec::new());
    platform_formats::inspect(&mut encoded)?.write_clean(&mut encoded, &mut jpeg)?;
    if let Some(profile) = profile {
        let body = [b"ICC_PROFILE\0\x01\x01", profile].concat();
        let length = u16::try_from(body.len() + 2)?.to_be_bytes();
        jpeg.splice(2..2, [[0xFF, 0xE2].as_slice(), &length, &body].concat());
    }
    Ok(jpeg)
}

fn png_profile_chunk(profile: &[u8]) -> anyhow::Result<Vec<u8>> {
    // The profile's name, and the method of compression.
    let mut body = ZlibEncoder::new(b"icc\0\0".to_vec(), Compression::default());
    body.write_all(profile)?;
    Ok(platform_formats::png_chunk(*b"iCCP", &body.finish()?))
}

fn png(mut frame: RawFrame) -> anyhow::Result<Vec<u8>> {
    let codec = encoder::find(codec::Id::PNG).context("FFmpeg has no PNG encoder")?;
    let mut video = codec::Context::new_with_codec(codec).encoder().video()?;
    video.set_width(frame.width());
    video.set_height(frame.height());
    video.set_format(Pixel::RGBA);
    video.set_time_base(Rational(1, 1));
    let mut encoder = video.open_with([("pred", "paeth")].into_iter().collect())?;
    frame.set_pts(Some(0));
    encoder.send_frame(&frame)?;
    encoder.send_eof()?;
    let mut packet = Packet::empty();
    encoder.receive_packet(&mut packet)?;
    Ok(packet.data().unwrap_or_default().to_vec())
}

/// Four components along the longer side and three along the other: 28 characters.
pub(super) fn blurhash(bitmap: &Bitmap) -> anyhow::Result<String> {
    let (width, height) = (bitmap.size.width, bitmap.size.height);
    let (across, down) = if width >= height { (4, 3) } else { (3, 4) };
    blurhash::encode(across, down, width, height, bitmap.pixels.as_flattened())
        .map_err(|error| anyhow!("no blurhash: {error}"))
}
