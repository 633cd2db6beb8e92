//! Colours that the numbers of ITU-T H.273 describe: from YCbCr to RGB, and from there to sRGB.

use ffmpeg_next::{color, ffi, frame::Video as RawFrame};
use platform_formats::CodePoints;

/// The value of every field that says nothing.
pub(super) const UNSPECIFIED: u8 = 2;
pub(super) const MATRIX_BT709: u8 = 1;
/// Rows from which browsers take a video without tags for BT.709 instead of BT.601.
const HD_HEIGHT: u32 = 720;

/// Linear RGB with the primaries of BT.2020 and of P3, to that of sRGB.
const FROM_BT2020: [[f32; 3]; 3] =
    [[1.6605, -0.5876, -0.0728], [-0.1246, 1.1329, -0.0083], [-0.0182, -0.1006, 1.1187]];
const FROM_P3: [[f32; 3]; 3] =
    [[1.2249, -0.2249, 0.0], [-0.0421, 1.0421, 0.0], [-0.0196, -0.0786, 1.0983]];
const UNCHANGED: [[f32; 3]; 3] = [[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]];

/// The white of paper in HDR, in cd/m² (ITU-R BT.2408).
const REFERENCE_WHITE: f32 = 203.0;
/// The share of white above which HDR is compressed, so that highlights keep some detail.
const KNEE: f32 = 0.7;
/// Steps of linear light in the table that encodes sRGB; each is less than one of its levels.
const LINEAR_STEPS: u16 = 4_095;

/// What a decoder says of a frame's colours.
pub(super) fn of_frame(frame: &RawFrame) -> CodePoints {
    let number = |value: u32| u8::try_from(value).unwrap_or(UNSPECIFIED);
    let format = format_name(frame);
    let transfer = ffi::AVColorTransferCharacteristic::from(frame.color_transfer_characteristic());
    CodePoints {
        primaries: number(ffi::AVColorPrimaries::from(frame.color_primaries()) as u32),
        transfer: number(transfer as u32),
        matrix: number(ffi::AVColorSpace::from(frame.color_space()) as u32),
        is_full_range: match frame.color_range() {
            color::Range::JPEG => true,
            color::Range::MPEG => false,
            color::Range::Unspecified => format.starts_with("yuvj") || !format.starts_with("yuv"),
        },
    }
}

/// The colours of a video's frame, as browsers take them.
pub(super) fn of_video(frame: &RawFrame) -> CodePoints {
    let colours = of_frame(frame);
    let is_untagged_hd = colours.matrix == UNSPECIFIED && frame.height() >= HD_HEIGHT;
    if is_untagged_hd { CodePoints { matrix: MATRIX_BT709, ..colours } } else { colours }
}

/// The description in a container, with its gaps filled from that in the `bitstream`.
pub(super) fn overridden(bitstream: CodePoints, container: CodePoints) -> CodePoints {
    let pick = |outer: u8, inner: u8| if outer == UNSPECIFIED { inner } else { outer };
    CodePoints {
        primaries: pick(container.primaries, bitstream.primaries),
        transfer: pick(container.transfer, bitstream.transfer),
        matrix: pick(container.matrix, bitstream.matrix),
        is_full_range: container.is_full_range,
    }
}

/// FFmpeg's name of a frame's pixel format, such as `yuv420p10le`.
pub(super) fn format_name(frame: &RawFrame) -> &'static str {
    frame.format().descriptor().map_or("", |descriptor| descriptor.name())
}

/// From YCbCr to RGB (section 8.3). The scaler knows only BT.601, in the range of the pixel format.
pub(super) fn to_rgba(colours: CodePoints, [y, u, v]: [u8; 3]) -> [u8; 4] {
    let (black, luma_gain, chroma_gain) =
        if colours.is_full_range { (0.0, 1.0, 1.0) } else { (16.0, 255.0 / 219.0, 255.0 / 224.0) };
    let level = |value: u8| (f32::from(value) - black) * luma_gain;
    let luma = level(y);
    let [cb, cr] = [u, v].map(|chroma| (f32::from(chroma) - 128.0) * chroma_gain);

    let weighted = |red_weight: f32, blue_weight: f32| {
        let red = luma + 2.0 * (1.0 - red_weight) * cr;
        let blue = luma + 2.0 * (1.0 - blue_weight) * cb;
        let green =
            (luma - red_weight * red - blue_weight * blue) / (1.0 - red_weight - blue_weight);
        [red, green, blue]
    };
    let [red, green, blue] = match colours.matrix {
        // The planes are green, blue and red.
        0 => [level(v), luma, level(u)],
        MATRIX_BT709 => weighted(0.2126, 0.0722),
        7 => weighted(0.212, 0.087),
        // YCgCo.
        8 => [luma - cb + cr, luma + cb, luma - cb - cr],
        9 | 10 => weighted(0.2627, 0.0593),
        _ => weighted(0.299, 0.114),
    };
    [byte(red), byte(green), byte(blue), u8::MAX]
}

/// Converts pixels of a wide gamut or of HDR to sRGB. Others stay: browsers show them as sRGB.
pub(super) fn to_srgb(pixels: &mut [[u8; 4]], colours: CodePoints) {
    let transfer = Transfer::of(colours.transfer);
    let gamut = match colours.primaries {
        9 => FROM_BT2020,
        11 | 12 => FROM_P3,
        _ if transfer == Transfer::Srgb => return,
        _ => UNCHANGED,
    };

    let decoded: Vec<f32> =
        (0..=u8::MAX).map(|at| transfer.decode(f32::from(at) / 255.0)).collect();
    let steps = f32::from(LINEAR_STEPS);
    let encoded: Vec<u8> =
        (0..=LINEAR_STEPS).map(|at| encode_srgb(f32::from(at) / steps)).collect();
    #[expect(clippy::cast_possible_truncation, reason = "the cast clamps")]
    let encode =
        |light: f32| encoded.get((light * steps + 0.5) as usize).copied().unwrap_or(u8::MAX);

    for [red, green, blue, _] in pixels {
        let light =
            [*red, *green, *blue].map(|at| decoded.get(usize::from(at)).copied().unwrap_or(0.0));
        let [r, g, b] = transfer.to_display(light);
        let light = gamut.map(|[from_r, from_g, from_b]| from_r * r + from_g * g + from_b * b);
        [*red, *green, *blue] = transfer.compress(light).map(encode);
    }
}

/// A transfer function (section 8.2).
#[derive(Clone, Copy, PartialEq, Eq)]
enum Transfer {
    /// Or one of television, which is close.
    Srgb,
    Linear,
    Pq,
    Hlg,
}

impl Transfer {
    const fn of(number: u8) -> Self {
        match number {
            8 => Self::Linear,
            16 => Self::Pq,
            18 => Self::Hlg,
            _ => Self::Srgb,
        }
    }

    /// From a signal of 0 to 1 to linear light, in which white is 1; for HLG, that of the scene.
    fn decode(self, signal: f32) -> f32 {
        match self {
            Self::Srgb if signal <= 0.040_45 => signal / 12.92,
            Self::Srgb => ((signal + 0.055) / 1.055).powf(2.4),
            Self::Linear => signal,
            Self::Pq => {
                let root = signal.powf(1.0 / 78.843_75);
                let ratio = (root - 0.835_937_5).max(0.0) / (18.851_563 - 18.687_5 * root);
                ratio.powf(1.0 / 0.159_301_76) * 10_000.0 / REFERENCE_WHITE
            }
            Self::Hlg if signal <= 0.5 => signal * signal / 3.0,
            Self::Hlg => (((signal - 0.559_910_7) / 0.178_832_77).exp() + 0.284_668_92) / 12.0,
        }
    }

    /// HLG's scene as a display of 1 000 cd/m² shows it (ITU-R BT.2100, table 5).
    fn to_display(self, light: [f32; 3]) -> [f32; 3] {
        if self != Self::Hlg {
            return light;
        }
        let [red, green, blue] = light;
        let luminance = 0.2627 * red + 0.678 * green + 0.0593 * blue;
        let gain = luminance.powf(0.2) * 1_000.0 / REFERENCE_WHITE;
        light.map(|value| value * gain)
    }

    /// Brings HDR's highlights below 1. All channels get one gain, which keeps the hue.
    fn compress(self, light: [f32; 3]) -> [f32; 3] {
        let peak = light.into_iter().fold(0.0, f32::max);
        if peak <= KNEE || !matches!(self, Self::Pq | Self::Hlg) {
            return light;
        }
        let excess = peak - KNEE;
        let compressed = KNEE + (1.0 - KNEE) * excess / (excess + 1.0 - KNEE);
        light.map(|value| value * compressed / peak)
    }
}

fn encode_srgb(light: f32) -> u8 {
    let signal =
        if light <= 0.003_130_8 { 12.92 * light } else { 1.055 * light.powf(1.0 / 2.4) - 0.055 };
    byte(255.0 * signal)
}

#[expect(clippy::cast_possible_truncation, reason = "the cast clamps to 0..=255")]
const fn byte(value: f32) -> u8 {
    (value + 0.5) as u8
}
