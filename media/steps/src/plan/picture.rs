//! What is changed in the frames: what is erased, corrections, subtitles and watermarks.

use media_model::{
    Fault,
    info::VideoStream,
    step::{Corner, Enhancement, EraseMethod, ErasedBox, Fit, PictureFilters, Upright, Watermark},
};

use super::{
    colour::{ColourSpace, missing_tag},
    command::{Chain, FfmpegCommand, enable},
    enhance::{UPSCALE_SHARPENING, UPSCALING, denoiser, upscaled},
    erase::Erasure,
    faces::{mask::Mask, pan::Pan},
    frame::{AVERAGING, Size},
    framing::{BLUR, Framing},
    unfit,
};
use crate::{input::Source, number::whole};

/// Something that is drawn on the frames, from a file of the workspace.
#[derive(Debug)]
pub(crate) enum Layer<'a> {
    /// Subtitles or a text, as an ASS script.
    Script { file: String, has_colour: bool },
    /// An image, placed as its watermark says.
    Image(Box<Source>, &'a Watermark),
}

/// What is done with the faces that were found, from files of the workspace.
#[derive(Debug, Default)]
pub(crate) struct Faces {
    pub(crate) masks: Vec<Mask>,
    pub(crate) pan: Option<Pan>,
    /// How often a face appeared. `None`: there was no search.
    pub(crate) count: Option<usize>,
    /// The same for number plates, whose masks are among the others.
    pub(crate) plate_count: Option<usize>,
    /// Of searches that found nothing, or hide much.
    pub(crate) warnings: Vec<String>,
}

impl Faces {
    /// Whether the input was searched for them.
    pub(crate) const fn are_used(&self) -> bool {
        !self.masks.is_empty() || self.pan.is_some()
    }
}

/// The changes to the frames. Their times are the input's.
#[derive(Debug, Default)]
pub(crate) struct Picture<'a> {
    pub(crate) erase: &'a [ErasedBox],
    /// The logos and subtitles that were found.
    pub(crate) erasure: Erasure,
    pub(crate) faces: Faces,
    pub(crate) enhance: Enhancement,
    /// The lowest first.
    pub(crate) layers: Vec<Layer<'a>>,
}

impl Picture<'_> {
    /// Whether a watermark moves.
    pub(crate) fn is_animated(&self) -> bool {
        let moves = |layer: &Layer<'_>| matches!(layer, Layer::Image(it, _) if is_animation(it));
        self.layers.iter().any(moves)
    }

    /// Brings frames of `stream`, whose time 0 is `start` in the input, into `framing`. `colour` is
    /// theirs, if they have been converted for video.
    pub(crate) fn apply(
        &self,
        command: &mut FfmpegCommand,
        mut video: Chain,
        stream: &VideoStream,
        framing: Framing,
        start: f64,
        colour: Option<ColourSpace>,
    ) -> Result<Chain, Fault> {
        let has_places = !self.erase.is_empty() || self.faces.are_used();
        let is_shifted = start > 0.0 && (has_places || !self.layers.is_empty());
        let shift = format!("round({start:.6}/TB)");
        video = video.then_if(is_shifted, format_args!("settb=AVTB,setpts=PTS+{shift}"));
        let mut from = Size::of(stream);
        video = video.then_if(has_places, format_args!("scale={from},format=yuv420p"));
        for patch in &self.erasure.patches {
            video = patch.apply(command, video);
        }
        for (index, erased) in
            self.erase.iter().enumerate().filter(|(_, erased)| !erased.is_search())
        {
            let outside = || unfit(&format!("picture.erase[{index}]"), "it is outside the frame");
            video = erase(command, video, erased, from).ok_or_else(outside)?;
        }
        for mask in &self.faces.masks {
            video = mask.apply(command, video);
        }
        if let Some(pan) = &self.faces.pan {
            (video, from) = (pan.apply(command, video), pan.size());
        }
        video = self.frame_and_enhance(command, video, from, framing);
        for layer in &self.layers {
            video = match layer {
                // FFmpeg 5.1 draws on YUV by the matrix of BT.601, whatever the frames have.
                Layer::Script { file, has_colour } => {
                    match colour.filter(|colour| *has_colour && !colour.is_bt601()) {
                        Some(colour) => video
                            .then(format_args!("scale,format=gbrp,ass={file}"))
                            .then(colour.conversion("yuv420p")),
                        None => video.then(format_args!("ass={file}")),
                    }
                }
                Layer::Image(image, watermark) => {
                    draw(command, video, image, watermark, framing.size, start, colour)
                }
            };
        }
        Ok(video.then_if(is_shifted, format_args!("setpts=PTS-{shift}")))
    }

    /// Noise goes before the frames are scaled, and the other corrections follow that.
    fn frame_and_enhance(
        &self,
        command: &mut FfmpegCommand,
        mut video: Chain,
        from: Size,
        framing: Framing,
    ) -> Chain {
        let Enhancement { sharpen, colours, upscale, .. } = self.enhance;
        if let Some(denoiser) = denoiser(&self.enhance) {
            video = video.then(denoiser);
        }

        video = if upscale.is_some() && framing.enlarges(from) {
            framing.apply_with(command, video, from, UPSCALING).then(UPSCALE_SHARPENING)
        } else {
            framing.apply(command, video, from)
        };
        video
            .then_if(sharpen, "unsharp=5:5:0.8")
            .then_if(colours, "eq=contrast=1.08:saturation=1.2")
    }
}

/// What the filters make of frames of a size, unless an encoding gives sides. `None`: they keep it.
pub(crate) fn natural_framing(filters: &PictureFilters, fit: Fit, from: Size) -> Option<Framing> {
    let turned = filters.upright.as_ref().map(|it| upright(it, from));
    let Some(upscale) = filters.enhance.upscale else { return turned };

    let framing = turned.unwrap_or_else(|| Framing::new(from, fit));
    Some(Framing { size: upscaled(framing.size, upscale), ..framing })
}

/// Width to height, from such as `9:16`.
pub(crate) fn ratio(upright: &Upright) -> Option<f64> {
    let (width, height) = upright.ratio.as_deref().unwrap_or("9:16").split_once([':', '/'])?;
    let ratio = width.trim().parse::<f64>().ok()? / height.trim().parse::<f64>().ok()?;
    (0.25..=4.0).contains(&ratio).then_some(ratio)
}

/// The upright frame for frames of a size: the middle at its resolution, or with bars as wide as
/// the frames are high.
pub(crate) fn upright(upright: &Upright, from: Size) -> Framing {
    let ratio = ratio(upright).unwrap_or(1.0);
    let shape = Size(whole(ratio * 100_000.0), 100_000);
    let blur = upright.blur.unwrap_or(BLUR);
    let (fit, factor) = if upright.crop || upright.follow.is_some() {
        (Fit::Crop, shape.factor_into(from))
    } else {
        let factor = f64::from(from.0.min(from.1)) / f64::from(shape.0.min(shape.1));
        (if blur == 0 { Fit::Black } else { Fit::Blur }, factor)
    };
    Framing { size: shape.times(factor), fit, blur }
}

/// `None`: the box is outside the frame.
fn erase(
    command: &mut FfmpegCommand,
    video: Chain,
    erased: &ErasedBox,
    frame: Size,
) -> Option<Chain> {
    // The box grows to even pixels. `delogo` needs a border to fill from.
    let border = u32::from(erased.method() == EraseMethod::Fill);
    let span = |start: u32, length: u32, side: u32| {
        let end = (start.saturating_add(length).min(side).next_multiple_of(2)).min(side - border);
        let start = (start & !1).max(border);
        (end >= start.saturating_add(2)).then(|| (start, end - start))
    };
    let (x, width) = span(erased.x.of(frame.0), erased.width.of(frame.0), frame.0)?;
    let (y, height) = span(erased.y.of(frame.1), erased.height.of(frame.1), frame.1)?;
    let when = enable(erased.start, erased.end);
    let cell = (width.min(height) / 3).clamp(8, 64);
    let hidden = match erased.method() {
        EraseMethod::Fill => {
            return Some(video.then(format_args!("delogo={x}:{y}:{width}:{height}{when}")));
        }
        EraseMethod::Blur => format!("gblur={cell}:steps=2"),
        EraseMethod::Mosaic => {
            let squares = Size((width / cell).max(1), (height / cell).max(1));
            format!("scale={squares}:flags={AVERAGING},scale={width}:{height}:flags=neighbor")
        }
    };
    let (all, cut) = command.fork(video);
    let cut = cut.then(format_args!("crop={width}:{height}:{x}:{y},{hidden}"));
    Some(command.merge([all, cut], format_args!("overlay={x}:{y}{when}")))
}

fn is_animation(image: &Source) -> bool {
    !image.info.is_image()
}

/// Draws a watermark on frames that begin at the time `start`. An animation loops from time 0.
fn draw(
    command: &mut FfmpegCommand,
    video: Chain,
    image: &Source,
    mark: &Watermark,
    frame: Size,
    start: f64,
    colour: Option<ColourSpace>,
) -> Chain {
    let loops = is_animation(image);
    let input = command.input(image, if loops { "-stream_loop -1" } else { "" });
    let stream = image.video().map_or(0, |stream| stream.index);
    let own = image.video().map_or(frame, Size::of);
    let (width, height) = mark_sides(mark, frame);
    let size = if width.or(height).is_some() { own.resized(width, height, false) } else { own };
    let opacity = mark.opacity.unwrap_or(1.0);

    let timing = if loops {
        // The rounds before the start are not decoded.
        let skipped = start - start % image.duration().max(0.001);
        format!("settb=AVTB,setpts=PTS-STARTPTS+round({skipped:.6}/TB)")
    } else {
        "trim=end_frame=1,setpts=0".into()
    };
    let mut drawn = Chain::of(input, stream).turned(image.traits.picture.orientation).then(timing);
    if let Some(tag) = image.video().and_then(|stream| missing_tag(image, stream)) {
        drawn = drawn.then(tag);
    }
    drawn = drawn.then(format_args!("format=rgba,scale={size},colorchannelmixer=aa={opacity}"));
    if let Some(colour) = colour {
        drawn = drawn.then(colour.conversion("yuva420p"));
    }

    let (x, y) = (mark.x.unwrap_or_default().of(frame.0), mark.y.unwrap_or_default().of(frame.1));
    let place = match mark.corner.unwrap_or(Corner::TopLeft) {
        Corner::TopLeft => format!("{x}:{y}"),
        Corner::TopRight => format!("W-w-{x}:{y}"),
        Corner::BottomLeft => format!("{x}:H-h-{y}"),
        Corner::BottomRight => format!("W-w-{x}:H-h-{y}"),
    };
    let ending = if loops { ":shortest=1" } else { "" };
    let when = enable(mark.start, mark.end);
    command.merge([video, drawn], format_args!("overlay={place}{ending}{when}"))
}

/// The sides that a watermark gives its image in a frame; 0 means in proportion.
pub(crate) fn mark_sides(mark: &Watermark, frame: Size) -> (Option<u32>, Option<u32>) {
    let given = |pixels: &u32| *pixels > 0;
    (
        mark.width.map(|it| it.of(frame.0)).filter(given),
        mark.height.map(|it| it.of(frame.1)).filter(given),
    )
}
