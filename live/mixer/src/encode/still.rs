//! JPEG encoder for screenshots.

use std::thread;

use anyhow::Context as _;
use bytes::Bytes;
use ffmpeg_next::{
    Dictionary, Packet, Rational, codec, encoder,
    frame::Video as RawFrame,
    software::scaling::{Context as Scaler, Flags},
    util::format::Pixel,
};
use live_core::worker_protocol::FromMixer;

use crate::{
    appearance::{Colours, display_size},
    pipe::NodeSender,
};

/// Encodes a frame and hands it over, on a thread of its own: the stream does not wait for it.
pub(crate) fn send(image: RawFrame, out: NodeSender) {
    thread::spawn(move || match jpeg(&image) {
        Ok(jpeg) => drop(out.try_send(FromMixer::Screenshot(jpeg))),
        Err(error) => tracing::warn!(%error, "screenshot failed"),
    });
}

/// A frame as JPEG.
pub(crate) fn jpeg(image: &RawFrame) -> anyhow::Result<Bytes> {
    // JPEG has square pixels and the matrix of BT.601, in full range.
    let mut limited = scaled(image, Pixel::YUV420P, display_size(image))?;
    Colours::after_scaling(image).convert_to_bt601(&mut limited);
    jpeg_of_bt601(&limited)
}

/// A frame that has square pixels and the matrix of BT.601 already, as a JPEG of the same size.
pub(crate) fn jpeg_of_bt601(image: &RawFrame) -> anyhow::Result<Bytes> {
    let (width, height) = (image.width(), image.height());
    let mut full = scaled(image, Pixel::YUVJ420P, (width, height))?;

    let codec = encoder::find(codec::Id::MJPEG).context("FFmpeg has no JPEG encoder")?;
    let mut video = codec::Context::new_with_codec(codec).encoder().video()?;
    video.set_width(width);
    video.set_height(height);
    video.set_format(Pixel::YUVJ420P);
    video.set_time_base(Rational(1, 1));
    // From 2, the best, to 31.
    let mut encoder = video.open_with(Dictionary::from_iter([("qmin", "3"), ("qmax", "5")]))?;
    full.set_pts(Some(0));
    encoder.send_frame(&full)?;
    encoder.send_eof()?;
    let mut packet = Packet::empty();
    encoder.receive_packet(&mut packet)?;
    Ok(Bytes::copy_from_slice(packet.data().unwrap_or_default()))
}

fn scaled(from: &RawFrame, format: Pixel, (width, height): (u32, u32)) -> anyhow::Result<RawFrame> {
    let mut frame = RawFrame::empty();
    let flags = Flags::FAST_BILINEAR;
    Scaler::get(from.format(), from.width(), from.height(), format, width, height, flags)?
        .run(from, &mut frame)?;
    Ok(frame)
}
