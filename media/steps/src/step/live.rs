//! Watermarks and captions on a stream that comes through a pipe.

use media_model::{
    Fault,
    step::{Fit, Watermark},
};
use media_sandbox::Program;

use super::layers;
use crate::{
    plan::{
        command::{Chain, FfmpegCommand},
        frame::Size,
        framing::Framing,
        picture::Picture,
    },
    work::StepWork,
};

/// The files from which the two lines of a caption are read for each frame, the upper one first.
pub const CAPTION_FILES: [&str; 2] = ["caption-upper", "caption-lower"];
/// The Latin letters that a line of a caption has room for.
pub const CAPTION_COLUMNS: u32 = 42;

/// The `ffmpeg` that draws watermarks on a live stream, which `work.source` describes. `input` are
/// the options that open it, and `output` those that encode and write the marked video. With a
/// `caption_language`, it also draws the [`CAPTION_FILES`] in a font that has the letters of that.
///
/// # Errors
/// The stream has no video, or a watermark cannot be read.
pub async fn watermark_live(
    watermarks: &[Watermark],
    caption_language: Option<&str>,
    input: &str,
    output: &str,
    work: &StepWork<'_>,
) -> Result<Program, Fault> {
    let stream = work.source.require_video()?;
    let size = Size::of(stream).resized(None, None, false);
    let layers = layers::watermarks(watermarks, "watermarks", size, work).await?;
    let mut command = FfmpegCommand::default();
    let video = Chain::of(command.own_input(input), stream.index);
    let picture = Picture { layers, ..Picture::default() };
    let mut video = picture.apply(
        &mut command,
        video,
        stream,
        Framing::new(size, Fit::default()),
        0.0,
        None,
    )?;
    for filter in caption_language.iter().flat_map(|language| caption_filters(language, size)) {
        video = video.then(filter);
    }
    command.reserve(size);
    command.map(video.then("format=yuv420p"));
    command.output(output);
    Ok(Program { is_live: true, ..command.program(0.0, 0.0..1.0) })
}

/// One filter for each line: `drawtext` centres several only from FFmpeg 6.1 on. The library
/// libass, which draws other texts, reads its script just once.
fn caption_filters(language: &str, Size(width, height): Size) -> impl Iterator<Item = String> {
    // A letter is about three fifths as wide as the font is high.
    let font = (height / 18).min(width * 3 / 2 / CAPTION_COLUMNS).max(6);
    let outline = (font / 12).max(1);
    let lower = height - height / 12;
    let baselines = [lower.saturating_sub(font * 5 / 4), lower];

    // Fontconfig knows Chinese only by its countries.
    let language: String = language.chars().take_while(char::is_ascii_alphabetic).collect();
    let country = if language == "zh" { "-cn" } else { "" };
    CAPTION_FILES.into_iter().zip(baselines).map(move |(file, baseline)| {
        format!(
            "drawtext=fontfile='sans-serif\\:lang={language}{country}':textfile={file}:reload=1:\
             expansion=none:fontsize={font}:fontcolor=white:borderw={outline}:\
             x=(w-tw)/2:y={baseline}-ascent"
        )
    })
}
