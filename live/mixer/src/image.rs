//! Operator-supplied images such as logos: PNG and JPEG, decoded by libavcodec and converted to the
//! canvas format once.

use std::collections::BTreeMap;

use anyhow::bail;
use ffmpeg_next::{
    Dictionary, Error, Packet, codec,
    frame::Video as Decoded,
    software::scaling::{Context, Flags},
    threading,
    util::format::Pixel,
};
use live_core::{
    mix::{Area, FrameView, ImageOverlay, Mask, Plane, VideoFrame},
    worker_protocol::FromMixer,
};

use crate::pipe::NodeSender;

/// Larger images are refused by the decoder, before it takes memory for them: 4096 times 4096.
const PIXELS_MAX: &str = "16777216";

/// The images that a mix may show, by the names of their files.
#[derive(Default)]
pub(crate) struct Images {
    /// Counts what came.
    pub(crate) version: u32,
    decoded: BTreeMap<String, Decoded>,
}

impl Images {
    /// Decodes a file. An invalid image is skipped and reported to the node.
    pub(crate) fn take(&mut self, name: String, file: &[u8], out: &NodeSender) {
        self.version = self.version.wrapping_add(1);
        match decode(file) {
            Ok(image) => drop(self.decoded.insert(name, image)),
            Err(error) => {
                tracing::warn!(name, %error, "image decoding failed; image skipped");
                self.decoded.remove(&name);
                out.try_send(FromMixer::NoImage { name });
            }
        }
    }

    /// Releases what is not shown any more.
    pub(crate) fn keep(&mut self, is_shown: impl Fn(&str) -> bool) {
        self.decoded.retain(|name, _| is_shown(name));
    }

    /// The image of this name, if loaded.
    pub(crate) fn get(&self, name: &str) -> Option<&Decoded> {
        self.decoded.get(name)
    }
}

fn decode(file: &[u8]) -> anyhow::Result<Decoded> {
    let codec = match file {
        [0x89, b'P', b'N', b'G', ..] => "png",
        [0xFF, 0xD8, 0xFF, ..] => "mjpeg",
        _ => bail!("neither PNG nor JPEG"),
    };
    let mut context = codec::Context::new();
    context.set_threading(threading::Config::count(1));
    let options = Dictionary::from_iter([("max_pixels", PIXELS_MAX)]);
    let mut decoder = context.decoder().open_as_with(codec, options)?.video()?;
    decoder.send_packet(&Packet::copy(file))?;
    decoder.send_eof()?;
    let mut image = Decoded::empty();
    decoder.receive_frame(&mut image)?;
    Ok(image)
}

/// The image with premultiplied alpha.
fn premultiplied(image: &Decoded) -> Result<Decoded, Error> {
    let (format, width, height) = (image.format(), image.width(), image.height());
    let (to, how) = (Pixel::RGBA, Flags::BILINEAR);
    let mut rgba = Decoded::empty();
    Context::get(format, width, height, to, width, height, how)?.run(image, &mut rgba)?;
    for [colours @ .., cover] in rgba.data_mut(0).as_chunks_mut::<4>().0 {
        for colour in colours {
            let part = u16::from(*colour) * u16::from(*cover) / 255;
            *colour = u8::try_from(part).unwrap_or(u8::MAX);
        }
    }
    Ok(rgba)
}

/// Scales an image to even dimensions.
pub(crate) fn to_overlay(
    image: &Decoded,
    (width, height): (u32, u32),
) -> Result<ImageOverlay, Error> {
    let (from, to) = (premultiplied(image)?, Pixel::YUVA420P);
    let mut scaled = Decoded::empty();
    Context::get(from.format(), from.width(), from.height(), to, width, height, Flags::BICUBIC)?
        .run(&from, &mut scaled)?;
    let planes =
        [0, 1, 2].map(|plane| Plane { bytes: scaled.data(plane), stride: scaled.stride(plane) });
    let image = VideoFrame::of(&FrameView { planes }, &Area { x: 0, y: 0, width, height });
    let rows = scaled.data(3).chunks(scaled.stride(3).max(1));
    let coverage = rows.flat_map(|row| row.get(..width as usize).unwrap_or_default());
    let cover = Mask { width, coverage: coverage.copied().collect() };
    Ok(ImageOverlay::from_premultiplied(image, cover))
}
