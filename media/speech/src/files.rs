//! The results of the steps, as named files in the workspace.

use std::io;

use media_model::{
    Fault, FaultKind,
    asset::FileRole,
    step::SubtitleFormat,
    summary::{Chapter, Summary},
    track::TRANSLATION_PREFIX,
};
use media_steps::MadeFile;

use crate::{
    TextWork,
    text::{self, Cue},
    transcript::{Transcript, milliseconds},
};

const WEBVTT: &str = "text/vtt";

/// Subtitles in the video's own language.
pub(crate) async fn original(
    work: TextWork<'_>,
    transcript: &Transcript,
    format: SubtitleFormat,
) -> Result<MadeFile, Fault> {
    subtitles(work, transcript, format, false).await
}

/// Subtitles in another language. An export has that in its name.
pub(crate) async fn translation(
    work: TextWork<'_>,
    transcript: &Transcript,
    format: SubtitleFormat,
) -> Result<MadeFile, Fault> {
    subtitles(work, transcript, format, true).await
}

/// The report, and the chapters as WebVTT.
pub(crate) async fn summary(work: TextWork<'_>, summary: &Summary) -> Result<Vec<MadeFile>, Fault> {
    let language = &summary.language;
    let (report_name, chapters_name) = match work.export {
        Some(names) => {
            (names.main("summary", "json", None)?, names.secondary("summary", "vtt", None)?)
        }
        None => (format!("summary-{language}.json"), format!("chapters-{language}.vtt")),
    };
    if report_name == chapters_name {
        let cause = format!("names: two files would be called {report_name}");
        return Err(Fault::new(FaultKind::InvalidParameter, cause));
    }
    let cue = |Chapter { start, end, title, .. }: &Chapter| Cue {
        time: milliseconds(*start)..milliseconds(*end),
        text: title.clone(),
    };
    let cues: Vec<_> = summary.chapters.iter().map(cue).collect();
    let json = serde_json::to_string_pretty(summary).map_err(io::Error::from)?;
    let webvtt = text::write(&cues, SubtitleFormat::Vtt, language);
    Ok(vec![
        save(work, json, report_name, (FileRole::Report, "application/json"), language).await?,
        save(work, webvtt, chapters_name, (FileRole::Chapters, WEBVTT), language).await?,
    ])
}

async fn subtitles(
    work: TextWork<'_>,
    Transcript { cues, language, .. }: &Transcript,
    format: SubtitleFormat,
    is_translation: bool,
) -> Result<MadeFile, Fault> {
    let format = if work.export.is_some() { format } else { SubtitleFormat::Vtt };
    let (extension, media_type) = match format {
        SubtitleFormat::Vtt => ("vtt", WEBVTT),
        SubtitleFormat::Srt => ("srt", "application/x-subrip"),
    };
    let exported = work.export.map(|names| names.main("smartSubtitle", extension, None));
    let name = match (exported.transpose()?, is_translation) {
        (Some(name), false) => name,
        (Some(name), true) => {
            let (stem, extension) = name.rsplit_once('.').unwrap_or((&name, extension));
            format!("{stem}_{language}.{extension}")
        }
        (None, false) => format!("subtitles-{language}.{extension}"),
        (None, true) => format!("{TRANSLATION_PREFIX}{language}.{extension}"),
    };
    let content = text::write(cues, format, language);
    save(work, content, name, (FileRole::Subtitles, media_type), language).await
}

async fn save(
    work: TextWork<'_>,
    content: String,
    name: String,
    (role, media_type): (FileRole, &str),
    language: &str,
) -> Result<MadeFile, Fault> {
    let path = work.workspace.path(format!("{role:?}-{language}"));
    tokio::fs::write(&path, content).await?;
    let (media_type, language) = (media_type.to_owned(), language.to_owned());
    Ok(MadeFile { path, name, role, media_type, language, ..MadeFile::default() })
}
