//! Brings decoded frames into the colours of a result: its matrix, range, gamut and transparency.
//!
//! It uses only filters that every build of FFmpeg has.

use media_model::info::VideoStream;

use super::{
    command::{Chain, FfmpegCommand},
    frame::Size,
};
use crate::input::Source;

/// Players take video without tags for BT.709 from this stored width or height on, and smaller
/// video for BT.601.
const HD: Size = Size(1_280, 720);
/// The light of an HLG signal in register 0, as a multiple of reference white: 203 cd/m² on a
/// display of 1000 (ITU-R BT.2100, table 5; BT.2408).
const HLG_LIGHT: &str = "4.926*pow(if(lt(ld(0),0.5),ld(0)*ld(0)/3,\
    (exp((ld(0)-0.55991073)/0.17883277)+0.28466892)/12),1.2)";
/// The same of a PQ signal (BT.2100, table 4).
const PQ_LIGHT: &str = "49.26*pow(max(pow(ld(0),1/78.84375)-0.8359375,0)/\
    (18.8515625-18.6875*pow(ld(0),1/78.84375)),1/0.1593017578)";
/// Keeps light up to half of reference white, and bends the rest towards 1. Reference white becomes
/// 226 of 255, which leaves room for highlights.
const TONE_CURVE: &str = "if(lt(ld(0),0.5),ld(0),1-0.25/ld(0))";
/// Of an SDR display (BT.1886).
const GAMMA: f64 = 2.4;
/// From linear light in these primaries to those of BT.709, as options of `colorchannelmixer`
/// (BT.2407, section 2.2; SMPTE EG 432-1).
const FROM_BT2020: &str =
    "1.6605:-0.5876:-0.0728:0:-0.1246:1.1329:-0.0083:0:-0.0182:-0.1006:1.1187";
const FROM_P3: &str = "1.2249:-0.2249:0:0:-0.0421:1.0421:0:0:-0.0196:-0.0786:1.0983";

/// The option of `scale` without which FFmpeg 9 darkens an image by a few levels in each
/// conversion.
pub(crate) const EXACT_SCALING: &str = "flags=bicubic+accurate_rnd+full_chroma_int";

/// The colours of encoded video, by FFmpeg's names. Its range is limited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ColourSpace {
    matrix: &'static str,
    primaries: &'static str,
    transfer: &'static str,
}

impl ColourSpace {
    const BT709: Self = Self { matrix: "bt709", primaries: "bt709", transfer: "bt709" };

    /// For video that is made of `stream`. BT.601 is kept, because each conversion loses a little.
    pub(crate) fn for_video(source: &Source, stream: &VideoStream) -> Self {
        if source.info.is_image() || gamut_conversion(source, stream).is_some() {
            return Self::BT709;
        }

        let tags = source.traits.picture.colour;
        let matrix = tags.matrix.or_else(|| assumed_matrix(source, stream));
        Self {
            matrix: matrix.filter(|it| matches!(*it, "bt470bg" | "smpte170m")).unwrap_or("bt709"),
            primaries: tags.primaries.unwrap_or("bt709"),
            transfer: tags.transfer.unwrap_or("bt709"),
        }
    }

    pub(crate) fn is_bt601(self) -> bool {
        self.matrix != "bt709"
    }

    /// The filters that convert frames to its matrix and range, in this pixel format.
    pub(crate) fn conversion(self, pixel_format: &str) -> String {
        let matrix = if self.is_bt601() { "bt601" } else { "bt709" };
        let tags = self.tags();
        format!("scale=out_color_matrix={matrix}:out_range=tv,format={pixel_format},{tags}")
    }

    /// The filter that declares frames to be in it. Encoders take their tags from the first frame.
    pub(crate) fn tags(self) -> String {
        let Self { matrix, primaries, transfer } = self;
        format!(
            "setparams=range=tv:colorspace={matrix}:color_primaries={primaries}:color_trc={transfer}"
        )
    }
}

/// Whether the pixels of a stream can be transparent.
pub(crate) fn has_alpha(source: &Source, stream: &VideoStream) -> bool {
    const FORMATS: [&str; 7] = ["yuva", "gbrap", "rgba", "bgra", "argb", "abgr", "ya"];
    source.traits.picture.has_alpha_layer
        || FORMATS.iter().any(|start| stream.pixel_format.starts_with(start))
        || (stream.pixel_format == "pal8" && stream.codec.ends_with("png"))
}

/// Brings frames of `stream` to sRGB, for an image of this size that may hold transparency.
pub(crate) fn to_image(
    command: &mut FfmpegCommand,
    video: Chain,
    source: &Source,
    stream: &VideoStream,
    size: Size,
    holds_alpha: bool,
) -> Chain {
    let pixel_format = if holds_alpha && has_alpha(source, stream) { "rgba" } else { "gbrp" };
    to_sdr(command, video, source, stream, size, holds_alpha)
        .then(format_args!("scale={}:{EXACT_SCALING},format={pixel_format}", reduced(stream, size)))
        .then("setparams=color_primaries=bt709:color_trc=iec61966-2-1")
}

/// The filter that gives frames of `stream` the matrix that players assume, if they state none.
pub(crate) fn missing_tag(source: &Source, stream: &VideoStream) -> Option<String> {
    let is_tagged = source.traits.picture.colour.matrix.is_some();
    let matrix = assumed_matrix(source, stream).filter(|_| !is_tagged)?;
    Some(format!("setparams=colorspace={matrix}"))
}

/// Frames in SDR and the gamut of BT.709, with a tag for their matrix.
pub(super) fn to_sdr(
    command: &mut FfmpegCommand,
    mut video: Chain,
    source: &Source,
    stream: &VideoStream,
    result: Size,
    holds_alpha: bool,
) -> Chain {
    if let Some(tag) = missing_tag(source, stream) {
        video = video.then(tag);
    }

    let is_transparent = has_alpha(source, stream);
    if is_transparent && !holds_alpha {
        video = flatten(command, video, stream);
    }

    let Some(conversion) = gamut_conversion(source, stream) else { return video };
    let pixel_format = if is_transparent && holds_alpha { "gbrap16le" } else { "gbrp16le" };
    video
        .then(format_args!("scale={},format={pixel_format}", reduced(stream, result)))
        .then(conversion)
        // Encoders would pass on the mastering display and the light levels of HDR.
        .then("sidedata=delete")
}

/// Puts transparent frames on a ground. Both black and white logos show on grey; GIFs are drawn for
/// white pages.
fn flatten(command: &mut FfmpegCommand, video: Chain, stream: &VideoStream) -> Chain {
    let level = if stream.codec == "gif" { 255 } else { 128 };
    let (ground, front) = command.fork(video.then("scale,format=rgba"));
    let ground = ground.then(format_args!("lutrgb=r={level}:g={level}:b={level}:a=255"));
    command.merge([ground, front], "overlay=format=rgb")
}

/// The filters that bring 16-bit RGB of HDR or a wide gamut to BT.709. `None`: it needs none.
fn gamut_conversion(source: &Source, stream: &VideoStream) -> Option<String> {
    let tags = source.traits.picture.colour;
    let mixer = match tags.primaries {
        Some("bt2020") => FROM_BT2020,
        Some("smpte431" | "smpte432") => FROM_P3,
        None if stream.hdr => FROM_BT2020,
        Some(_) if stream.hdr => "rr=1",
        _ => return None,
    };

    let light = if tags.transfer == Some("smpte2084") { PQ_LIGHT } else { HLG_LIGHT };
    let to_linear = if stream.hdr {
        format!("st(0,val/maxval);st(0,{light});maxval*{TONE_CURVE}")
    } else {
        format!("maxval*pow(val/maxval,{GAMMA})")
    };
    let from_linear = format!("maxval*pow(val/maxval,1/{GAMMA})");

    let table = |curve: &str| format!("lutrgb=r='{curve}':g='{curve}':b='{curve}'");
    Some(format!("{},colorchannelmixer={mixer},{}", table(&to_linear), table(&from_linear)))
}

/// The matrix that players assume for a stream without tags. `None`: its pixels have no matrix.
fn assumed_matrix(source: &Source, stream: &VideoStream) -> Option<&'static str> {
    const YUV_FORMATS: [&str; 4] = ["yuv", "yuyv", "uyvy", "nv"];
    if !YUV_FORMATS.iter().any(|start| stream.pixel_format.starts_with(start)) {
        return None;
    }

    let Size(width, height) = Size::of(stream);
    let stored =
        if stream.rotation % 180 == 90 { Size(height, width) } else { Size(width, height) };
    let is_hd = stored.0 >= HD.0 || stored.1 >= HD.1;
    let is_wide = stream.hdr || source.traits.picture.colour.primaries == Some("bt2020");
    Some(match stream.codec.as_str() {
        "mjpeg" | "webp" | "vp8" => "bt470bg",
        _ if is_wide => "bt2020nc",
        _ if is_hd => "bt709",
        _ => "smpte170m",
    })
}

/// The smallest size of the frames of `stream` that still covers a result.
fn reduced(stream: &VideoStream, result: Size) -> Size {
    let factor = result.factor_into(Size::of(stream)).recip().min(1.0);
    Size::of(stream).times(factor)
}
