//! The text tracks and the chapters of an input, as WebVTT files.

use std::cmp::Reverse;

use media_model::{
    Fault, FaultKind,
    asset::FileRole,
    info::SubtitleStream,
    language::track_language_tag,
    subtitles::{CHAPTERS_MAX, EncodingHints, to_webvtt, write_chapters},
    track::{self, EMBEDDED_PREFIX},
};
use platform_runtime::spawn;

use crate::{
    input::Titles,
    plan::command::FfmpegCommand,
    work::{MadeFile, StepWork},
};

/// A script with an effect for each syllable of a feature film has less.
const TRACK_BYTES_MAX: u64 = 64 << 20;
/// Coordinates with so many decimals give a place to a hundred metres.
const COORDINATE_DECIMALS_MIN: usize = 3;
/// What cameras write beside coordinates, in lower case.
const POSITION_WORDS: [&str; 6] = ["gps", "lat:", "latitude", "home(", "rmc,", "gga,"];

/// A file for each track that has text. A second track of one language gets a tag such as `en-x-2`.
pub(super) async fn extract(titles: &Titles, work: &StepWork<'_>) -> Result<Vec<MadeFile>, Fault> {
    let streams: Vec<_> =
        work.source.info.subtitles.iter().filter(|it| muxer(it).is_some()).collect();
    // One pass reads the input once. If that fails, a damaged track must not cost the others.
    let has_all = streams.is_empty() || write(&streams, work).await?;
    let mut tracks = Vec::new();
    for stream in streams {
        if has_all || write(&[stream], work).await? {
            let title = titles.streams.get(&stream.index).map_or("", String::as_str);
            tracks.extend(read(stream, work).await?.map(|(tag, webvtt)| (tag, webvtt, title)));
        }
    }

    // The full subtitles get the plain tag, and not those that only translate signs.
    tracks.sort_by_key(|(_, webvtt, _)| Reverse(webvtt.len()));
    let mut files = Vec::new();
    for (position, (tag, webvtt, title)) in tracks.iter().enumerate() {
        let language = match tracks.iter().take(position).filter(|(other, ..)| other == tag).count()
        {
            0 => tag.clone(),
            alike => format!("{tag}-x-{}", alike + 1),
        };
        let file = format!("text{position}.vtt");
        work.write(&file, webvtt).await?;
        let name = format!("{EMBEDDED_PREFIX}{language}.vtt");
        let made = work.made(&file, name, FileRole::Subtitles, "text/vtt");
        files.push(MadeFile { language, label: track::label(title), ..made });
    }
    Ok(files)
}

/// The file of the author's chapters, if there are any, and a warning if it lacks some.
pub(super) async fn chapters(
    titles: &Titles,
    work: &StepWork<'_>,
) -> Result<(Option<MadeFile>, Option<String>), Fault> {
    const FILE: &str = "chapters.vtt";
    let kept = titles.chapters.get(..CHAPTERS_MAX).unwrap_or(&titles.chapters);
    let all = work.source.traits.chapters;
    let warning = (kept.len() < all).then(|| {
        let causes = "the others begin after the end, are unreadable, or are too many";
        format!("{} of {all} chapters are offered; {causes}", kept.len())
    });

    let Ok(webvtt) = write_chapters(kept) else { return Ok((None, warning)) };
    work.write(FILE, webvtt).await?;
    let name = format!("{EMBEDDED_PREFIX}{FILE}");
    Ok((Some(work.made(FILE, name, FileRole::Chapters, "text/vtt")), warning))
}

/// The options that write a track as a file. `None`: it holds images or teletext pages.
///
/// FFmpeg's own WebVTT shows the drawings of ASS as text, and loses what follows a blank line.
fn muxer(stream: &SubtitleStream) -> Option<&'static str> {
    match stream.codec.as_str() {
        "ass" | "ssa" => Some("-c:s copy -f ass"),
        "subrip" => Some("-c:s copy -f srt"),
        "webvtt" => Some("-c:s copy -f webvtt"),
        "mov_text" | "text" | "eia_608" => Some("-c:s srt -f srt"),
        _ => None,
    }
}

fn track_file(stream: &SubtitleStream) -> String {
    format!("text-stream{}", stream.index)
}

/// Writes tracks to their files, and returns whether they could be read.
async fn write(streams: &[&SubtitleStream], work: &StepWork<'_>) -> Result<bool, Fault> {
    let mut command = FfmpegCommand::default();
    command.input(work.source, "");
    for stream in streams {
        let muxer = muxer(stream).unwrap_or_default();
        command.output(format_args!("-map 0:{} {muxer} {}", stream.index, track_file(stream)));
    }
    work.try_run(&command.program(0.0, 0.0..1.0)).await
}

/// The language and the WebVTT of a written track, unless it has nothing for viewers.
async fn read(
    stream: &SubtitleStream,
    work: &StepWork<'_>,
) -> Result<Option<(String, String)>, Fault> {
    let file = work.read_start(&track_file(stream), TRACK_BYTES_MAX).await?;
    let language = track_language_tag(&stream.language).unwrap_or_else(|| "und".into());
    let converted = spawn::blocking(move || {
        let webvtt = to_webvtt(&file, EncodingHints { charset: None, language: &language }).ok()?;
        (!webvtt.lines().any(is_position)).then_some((language, webvtt))
    });
    converted.await.map_err(|error| Fault::new(FaultKind::WorkerDied, error))
}

/// Drones and dashboard cameras log their route as subtitles, which viewers must not get.
fn is_position(line: &str) -> bool {
    let decimals = |fraction: &str| fraction.bytes().take_while(u8::is_ascii_digit).count();
    let fractions = line.split('.').skip(1).map(decimals);
    let line = line.to_ascii_lowercase();
    fractions.filter(|count| *count >= COORDINATE_DECIMALS_MIN).count() >= 2
        && POSITION_WORDS.iter().any(|word| line.contains(word))
}

#[cfg(test)]
mod tests {
    use super::is_position;

    #[test]
    fn the_log_of_a_camera_is_told_from_dialogue() {
        assert!(is_position("F/4, SS 320, GPS (8.5417, 47.3769, 14), D 3.20m"));
        assert!(is_position("[iso: 100] [latitude: 47.376900] [longitude: 8.541700]"));
        assert!(is_position("$GNRMC,101500.00,A,4722.6140,N,00832.5020,E"));
        assert!(!is_position("The GPS says 2.5 km. Or 3.5."));
        assert!(!is_position("00:00:01.000 --> 00:00:02.000"));
    }
}
