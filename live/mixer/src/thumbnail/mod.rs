//! Thumbnails of one uploaded file (`stoa-mixer thumb SIDE..`).
//!
//! Standard input is the file, open for reading. Standard output is one line of JSON with `size`,
//! `duration_ms`, `blurhash` and `thumbnails` (their lengths), followed by the thumbnails. There is
//! one for each side, in the ascending order given, until one has the image's full size.

mod bitmap;
mod colour;
mod container;
mod encode;
mod heif;
mod icc;
mod still;

use std::{
    fs::File,
    io::{self, Read as _, Seek as _, Write},
    os::fd::AsFd as _,
};

use anyhow::{Context as _, ensure};
use ffmpeg_next::{Codec, Dictionary, Packet, codec, decoder, frame::Video as RawFrame, threading};
use platform_formats::{Inspection, Kind, MediaType, Size};
use rustix::process::Resource;

use self::bitmap::Bitmap;
use crate::sandbox;

/// Seconds of processor time, after which the kernel ends the worker.
const PROCESSOR_SECONDS_MAX: u64 = 8;
/// Bytes of data: a progressive JPEG of 100 million pixels takes about 400 MB.
const DATA_BYTES_MAX: u64 = 512 << 20;
/// The longest side of an image that is decoded.
const SIDE_MAX: u32 = 30_000;
/// Pixels of an image that is decoded at full size: four bytes each, half of the memory.
const PIXELS_MAX: u64 = 64 << 20;
/// The longer side of the image that a blurhash is computed from.
const BLURHASH_SIDE: u32 = 32;

/// An image or a video's first frame, decoded but not yet upright.
struct Image {
    /// At the size of the largest thumbnail.
    bitmap: Bitmap,
    /// The full size.
    stored_size: Size,
    icc_profile: Option<Vec<u8>>,
}

/// What is made of a first frame.
#[derive(Default)]
struct Previews {
    size: Option<Size>,
    blurhash: Option<String>,
    thumbnails: Vec<Vec<u8>>,
}

/// Lowers the process's limits and returns its input. The sandbox allows neither.
pub(crate) fn prepare() -> anyhow::Result<File> {
    // Calls and streams come first; a process may always lower its priority.
    let _ = rustix::process::nice(5);
    sandbox::lower_limit(Resource::Cpu, PROCESSOR_SECONDS_MAX).context("cannot bound time")?;
    sandbox::lower_limit(Resource::Data, DATA_BYTES_MAX).context("cannot bound memory")?;
    Ok(io::stdin().as_fd().try_clone_to_owned()?.into())
}

/// Writes the answer for `file`.
pub(crate) fn run(
    mut file: File,
    sides: impl Iterator<Item = String>,
    mut out: impl Write,
) -> anyhow::Result<()> {
    let sides = sides.map(|side| side.parse()).collect::<Result<Vec<u32>, _>>()?;
    let found = platform_formats::inspect(&mut file)?;
    let side = sides.last().copied().unwrap_or(BLURHASH_SIDE);
    let (image, duration_ms) = decode(file, &found, side)?;
    let previews = image.map(|image| previews(&image, &found, &sides)).transpose()?;
    let Previews { size, blurhash, thumbnails } = previews.unwrap_or_default();
    let report = serde_json::json!({
        "size": size.map(|size| [size.width, size.height]),
        "duration_ms": duration_ms,
        "blurhash": blurhash,
        "thumbnails": thumbnails.iter().map(Vec::len).collect::<Vec<_>>(),
    });
    writeln!(out, "{report}")?;
    thumbnails.iter().try_for_each(|thumbnail| out.write_all(thumbnail))?;
    Ok(out.flush()?)
}

/// The first frame, at most `side` pixels wide and high, and the duration in milliseconds.
fn decode(
    file: File,
    found: &Inspection,
    side: u32,
) -> anyhow::Result<(Option<Image>, Option<u32>)> {
    let longer = found.stored_size.map_or(0, Size::side);
    ensure!(longer <= SIDE_MAX, "a side of {longer} pixels is over the limit of {SIDE_MAX}");
    match found.media_type.kind() {
        Kind::Image if matches!(found.media_type, MediaType::Avif | MediaType::Heic) => {
            Ok((Some(heif::decode(&read(file)?, found.media_type, side)?), None))
        }
        Kind::Image => Ok((Some(still::decode(read(file)?, found, side)?), None)),
        Kind::Video => {
            let mut container = container::Container::open(file)?;
            // A video in an unknown codec still has a duration.
            let image = container.first_frame().and_then(|frame| of_video(&frame, found, side));
            Ok((image.ok(), container.duration_ms()))
        }
        Kind::Audio => Ok((None, container::Container::open(file)?.duration_ms())),
        Kind::Document => Ok((None, None)),
    }
}

fn read(mut file: File) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn of_video(frame: &RawFrame, found: &Inspection, side: u32) -> anyhow::Result<Image> {
    // The header's size counts: a frame may have pixels that are not square.
    let stored_size = found.stored_size.or_else(|| Size::new(frame.width(), frame.height()));
    let stored_size = stored_size.context("the frame is empty")?;

    let colours = colour::of_video(frame);
    let mut bitmap = Bitmap::of(frame, colours, stored_size.fit(side))?;
    colour::to_srgb(&mut bitmap.pixels, colours);
    Ok(Image { bitmap, stored_size, icc_profile: None })
}

/// Decodes a frame that is whole in one packet.
fn decode_packet(
    bytes: &[u8],
    id: codec::Id,
    pixels_max: u64,
    halvings: u32,
) -> anyhow::Result<RawFrame> {
    let codec = decoder::find(id).with_context(|| format!("FFmpeg has no decoder for {id:?}"))?;
    let mut decoder = open_decoder(codec::Context::new(), codec, pixels_max, halvings)?;
    decoder.send_packet(&Packet::copy(bytes))?;
    decoder.send_eof()?;

    let mut frame = RawFrame::empty();
    decoder.receive_frame(&mut frame)?;
    Ok(frame)
}

/// Opens a decoder with one thread and a limit of pixels.
fn open_decoder(
    mut context: codec::Context,
    codec: Codec,
    pixels_max: u64,
    halvings: u32,
) -> Result<decoder::Video, ffmpeg_next::Error> {
    context.set_threading(threading::Config::count(1));
    let mut options = Dictionary::new();
    options.set("max_pixels", &pixels_max.to_string());
    options.set("lowres", &halvings.to_string());
    context.decoder().open_as_with(codec, options)?.video()
}

fn previews(image: &Image, found: &Inspection, sides: &[u32]) -> anyhow::Result<Previews> {
    let size = found.orientation.upright(image.stored_size);
    let largest = image.bitmap.upright(found.orientation);
    let profile = image.icc_profile.as_deref();

    let mut thumbnails = Vec::new();
    for side in sides {
        let bitmap = largest.scaled(size.fit(*side))?;
        thumbnails.push(encode::thumbnail(&bitmap, profile, &found.png_colour_chunks)?);
        if size.side() <= *side {
            break;
        }
    }
    let blurhash = encode::blurhash(&largest.scaled(size.fit(BLURHASH_SIDE))?)?;
    Ok(Previews { size: Some(size), blurhash: Some(blurhash), thumbnails })
}
