//! Scripts in the ASS format, which libass draws: text watermarks, and the styles of subtitles.
//!
//! Texts and the names of fonts reach FFmpeg only in such files.

use std::fmt::Write as _;

use media_model::{
    step::{Corner, Font, Watermark},
    subtitles::{EncodingHints, SubtitleError, SubtitleFormat, decode, to_webvtt},
    unit::{Colour, Length, Seconds},
};

use super::frame::Size;
use crate::{input::DURATION_S_MAX, number::whole};

/// The height of a text watermark unless it is given.
const TEXT_SIZE: Length = Length::Percent(5.0);
/// The height of a text watermark by the width of its outline.
const TEXT_SIZE_PER_OUTLINE: u32 = 20;
/// The height of a script that does not state its own.
const USUAL_SCRIPT_HEIGHT: f64 = 288.0;

/// The script of a text watermark. Without a colour it is outlined, to show on white slides too.
pub(crate) fn text_script(text: &str, mark: &Watermark, frame: Size) -> String {
    let (Size(width, height), font) = (frame, &mark.font);
    let (x, y) = (mark.x.unwrap_or_default().of(width), mark.y.unwrap_or_default().of(height));
    let (right, bottom) = (width.saturating_sub(x), height.saturating_sub(y));
    // Alignments are numbered like a keypad.
    let (alignment, x, y) = match mark.corner.unwrap_or(Corner::TopLeft) {
        Corner::TopLeft => (7, x, y),
        Corner::TopRight => (9, right, y),
        Corner::BottomLeft => (1, x, bottom),
        Corner::BottomRight => (3, right, bottom),
    };
    let family = font.family.as_deref().unwrap_or("sans-serif");
    let size = font.size.unwrap_or(TEXT_SIZE).of(height).max(1);
    let opacity = font.opacity.unwrap_or(1.0) * mark.opacity.unwrap_or(1.0);
    let (fill, black) = (colour(font.colour, opacity), colour(Some(Colour([0; 3])), opacity));
    let outline = if font.colour.is_none() { size.div_ceil(TEXT_SIZE_PER_OUTLINE) } else { 0 };
    let start = time(mark.start.unwrap_or_default());
    let end = time(mark.end.unwrap_or(Seconds(DURATION_S_MAX)));
    // A word joiner after a backslash keeps it from beginning a command.
    let text = text.replace('\\', "\\\u{2060}").replace('{', "\\{").replace('}', "\\}");
    let text = text.split(['\n', '\r']).filter(|line| !line.is_empty()).collect::<Vec<_>>();
    format!(
        "[Script Info]\nScriptType: v4.00+\nPlayResX: {width}\nPlayResY: {height}\nWrapStyle: 2\n\
         YCbCr Matrix: None\n\n\
         [V4+ Styles]\n\
         Format: Name, Fontname, Fontsize, PrimaryColour, OutlineColour, ScaleX, ScaleY, Outline\n\
         Style: Default,{family},{size},{fill},{black},100,100,{outline}\n\n\
         [Events]\nFormat: Start, End, Style, Text\n\
         Dialogue: {start},{end},Default,{{\\an{alignment}\\pos({x},{y})}}{}\n",
        text.join("\\N")
    )
}

/// A script with the font in all its styles, for frames of this height.
pub(crate) fn restyle(script: &str, font: &Font, frame_height: u32) -> String {
    let stated =
        script.lines().find_map(|line| line.strip_prefix("PlayResY:")?.trim().parse().ok());
    let scale = stated.unwrap_or(USUAL_SCRIPT_HEIGHT) / f64::from(frame_height);
    let size = font.size.map(|size| format!("{:.2}", f64::from(size.of(frame_height)) * scale));
    let is_coloured = font.colour.is_some() || font.opacity.is_some();
    let fill = is_coloured.then(|| colour(font.colour, font.opacity.unwrap_or(1.0)));
    let outline = font.opacity.map(|opacity| colour(Some(Colour([0; 3])), opacity));
    let (mut restyled, mut format) = (String::new(), "");
    for line in script.lines() {
        format = line.strip_prefix("Format:").unwrap_or(format);
        let Some(style) = line.strip_prefix("Style:") else {
            let _ = writeln!(restyled, "{line}");
            continue;
        };
        let fields = format.split(',').zip(style.split(',')).map(|(name, value)| {
            let given = match name.trim() {
                "Fontname" => &font.family,
                "Fontsize" => &size,
                "PrimaryColour" => &fill,
                "OutlineColour" => &outline,
                _ => &None,
            };
            given.as_deref().unwrap_or(value)
        });
        let _ = writeln!(restyled, "Style:{}", fields.collect::<Vec<_>>().join(","));
    }
    restyled
}

/// Whether a script names a colour other than black, white and grey.
pub(crate) fn has_colour(script: &str) -> bool {
    script.split("&H").skip(1).any(|rest| {
        let digits = rest.split(|letter: char| !letter.is_ascii_hexdigit()).next();
        let value = digits.and_then(|digits| u32::from_str_radix(digits, 16).ok());
        value
            .map(u32::to_be_bytes)
            .is_some_and(|[_, blue, green, red]| blue != green || green != red)
    })
}

/// A file of subtitles as UTF-8 with line feeds, and the demuxer that reads it.
pub(crate) fn read_subtitles(bytes: &[u8]) -> Result<(String, &'static str), SubtitleError> {
    let text = decode(bytes, EncodingHints::default())?;
    let text = text.trim_start();
    let demuxer = match text {
        _ if text.starts_with("WEBVTT") => "webvtt",
        _ if text.contains("[Script Info]") => "ass",
        // FFmpeg does not read TTML.
        _ if SubtitleFormat::of(text) == SubtitleFormat::Ttml => {
            return Ok((to_webvtt(text.as_bytes(), EncodingHints::default())?, "webvtt"));
        }
        _ if text.contains("-->") => "srt",
        _ => return Err(SubtitleError::NoCue),
    };
    Ok((format!("{text}\n"), demuxer))
}

/// Transparency, blue, green and red.
fn colour(colour: Option<Colour>, opacity: f64) -> String {
    let [red, green, blue] = colour.map_or([255; 3], |colour| colour.0);
    format!("&H{:02X}{blue:02X}{green:02X}{red:02X}", whole((1.0 - opacity) * 255.0))
}

fn time(time: Seconds) -> String {
    let cs = whole(time.0 * 100.0);
    format!("{}:{:02}:{:02}.{:02}", cs / 360_000, cs / 6_000 % 60, cs / 100 % 60, cs % 100)
}
