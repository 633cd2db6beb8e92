//! The choice of a cover that is neither black nor blurred.

use media_model::{
    info::VideoStream,
    step::{Fit, ImageFormat},
};

use super::{
    colour::{has_alpha, to_image},
    command::FfmpegCommand,
    frame::Size,
    framing::Framing,
    part::Part,
    stills::{Image, frame_at},
};
use crate::input::Source;

/// Where candidates are taken, as shares of the duration, the preferred one first.
const PLACES: [f64; 4] = [0.1, 0.25, 0.5, 0.75];
const SIDE_MAX: u32 = 1_280;
/// The side of the grey square by which a candidate is judged.
const SAMPLE_SIDE: usize = 192;
/// A candidate with less mean brightness, or less deviation from it, shows nothing.
const BRIGHTNESS_MIN: f64 = 24.0;
const CONTRAST_MIN: f64 = 6.0;
/// An earlier candidate is preferred if it has this share of the best sharpness.
const SHARP_ENOUGH: f64 = 0.6;

/// The format of the cover of a stream. That of an image keeps its transparency.
pub(crate) fn image(source: &Source, stream: &VideoStream) -> Image {
    let is_transparent = source.info.is_image() && has_alpha(source, stream);
    Image::of(if is_transparent { ImageFormat::Png } else { ImageFormat::Jpeg })
}

/// The size of the cover of a stream.
pub(crate) fn size(stream: &VideoStream) -> Size {
    Size::of(stream).within(SIDE_MAX)
}

/// The files of a candidate: the image, and its sample.
pub(crate) fn files(index: usize) -> (String, String) {
    (format!("cover{index}.image"), format!("cover{index}.grey"))
}

/// The command that takes candidates, and their number. Key frames are quick to reach.
pub(crate) fn candidates(
    source: &Source,
    stream: &VideoStream,
    at_key_frames: bool,
) -> (FfmpegCommand, usize) {
    let is_still = source.info.is_image() || source.video().is_none();
    let places = if is_still { &[0.0][..] } else { &PLACES };
    let format = image(source, stream);
    let mut command = FfmpegCommand::default();
    for (index, share) in places.iter().enumerate() {
        let at = source.duration() * share;
        let video = if at_key_frames {
            let part = Part { start: at, ..Part::whole(source) };
            let video = part.open_at_key_frame(&mut command, "-threads 1").video(stream);
            video.then("trim=end_frame=1,setpts=0")
        } else {
            frame_at(&mut command, source, stream, at)
        };
        let video =
            to_image(&mut command, video, source, stream, size(stream), format.holds_alpha());
        let video =
            Framing::new(size(stream), Fit::Stretch).apply(&mut command, video, Size::of(stream));
        let ((image, sample), (image_file, sample_file)) = (command.fork(video), files(index));
        format.write(&mut command, image, 1, &image_file);
        command.map(sample.then(format_args!("scale={SAMPLE_SIDE}:{SAMPLE_SIDE},format=gray")));
        command.output(format_args!("-frames:v 1 -f rawvideo {sample_file}"));
    }
    (command, places.len())
}

/// The best of the samples, and whether it shows something. `None`: none was decoded.
pub(crate) fn choose(samples: &[Vec<u8>]) -> Option<(usize, bool)> {
    let decoded = || samples.iter().enumerate().filter(|(_, sample)| !sample.is_empty());
    let showing = decoded().filter(|(_, sample)| shows_something(sample));
    let judged: Vec<_> = showing.map(|(index, sample)| (index, sharpness(sample))).collect();
    let best = judged.iter().map(|(_, sharpness)| *sharpness).fold(0.0, f64::max);
    let chosen = judged.iter().find(|(_, sharpness)| *sharpness >= best * SHARP_ENOUGH);
    chosen.map(|(index, _)| (*index, true)).or_else(|| Some((decoded().next()?.0, false)))
}

fn shows_something(sample: &[u8]) -> bool {
    let values = || sample.iter().copied().map(f64::from);
    let mean = values().sum::<f64>() / sample.len() as f64;
    let variance = values().map(|value| (value - mean).powi(2)).sum::<f64>() / sample.len() as f64;
    mean >= BRIGHTNESS_MIN && variance.sqrt() >= CONTRAST_MIN
}

/// The root of the energy of the second derivative along the lines.
fn sharpness(sample: &[u8]) -> f64 {
    let bend = |pixels: &[u8]| match pixels {
        [left, middle, right] => f64::from(*left) + f64::from(*right) - 2.0 * f64::from(*middle),
        _ => 0.0,
    };
    let bends = sample.chunks(SAMPLE_SIDE).flat_map(|line| line.windows(3)).map(bend);
    bends.map(|bend| bend * bend).sum::<f64>().sqrt()
}
