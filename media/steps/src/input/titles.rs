//! The chapters of a file, and the titles of its streams. They are asked for apart from the probe,
//! because they can be of any size.

use std::{collections::BTreeMap, ops::Range};

use media_model::{Fault, FaultKind, unit::Seconds};
use media_sandbox::{Program, Workspace};
use serde_json::Value;

use super::{
    Source,
    json::{list, number, text},
    report,
};
use crate::number::whole;

/// MP4 calls the title of a stream its name.
const OPTIONS: &str = "-of json -show_entries \
    chapter=start_time,end_time:chapter_tags=title:stream=index:stream_tags=title,name";
/// A longer title is cut.
const TITLE_CHARS_MAX: usize = 200;

/// What the author of a file has named.
#[derive(Debug, Default)]
pub(crate) struct Titles {
    /// Those that begin within the file, in order, with their times in milliseconds.
    pub(crate) chapters: Vec<(Range<u64>, String)>,
    /// By the index of the stream.
    pub(crate) streams: BTreeMap<u32, String>,
}

impl Titles {
    /// None if they cannot be read: they must not cost the video.
    pub(crate) async fn of(workspace: &Workspace, source: &Source) -> Result<Self, Fault> {
        if source.traits.chapters == 0 && source.info.subtitles.is_empty() {
            return Ok(Self::default());
        }
        let options = OPTIONS.split_whitespace().map(String::from);
        match workspace.run(&Program::ffprobe(options.chain(source.arguments()))).await {
            Ok(json) => Ok(Self::read(&report::parse(&json), source.info.duration.0)),
            Err(Fault { kind: FaultKind::Truncated | FaultKind::TooLarge, .. }) => {
                Ok(Self::default())
            }
            Err(fault) => Err(fault),
        }
    }

    fn read(report: &Value, duration: f64) -> Self {
        let title = |of: &Value| -> String {
            let tags = ["/tags/title", "/tags/TITLE", "/tags/name"].map(|key| text(of, key));
            let title = tags.into_iter().find(|tag| !tag.is_empty()).unwrap_or_default();
            title.chars().take(TITLE_CHARS_MAX).collect()
        };
        let ms = |seconds: f64| {
            let time = Seconds(seconds.clamp(0.0, duration) + 0.0005).duration();
            u64::try_from(time.as_millis()).unwrap_or(0)
        };
        let chapter =
            |it: &Value| (ms(number(it, "/start_time"))..ms(number(it, "/end_time")), title(it));

        let mut chapters: Vec<_> = list(report, "/chapters").iter().map(chapter).collect();
        chapters.retain(|(time, _)| time.start < ms(duration));
        chapters.sort_by_key(|(time, _)| time.start);
        // Some writers give only the starts.
        let mut next_start = ms(duration);
        for (time, _) in chapters.iter_mut().rev() {
            if time.is_empty() {
                time.end = next_start;
            }
            next_start = time.start;
        }

        let streams = list(report, "/streams").iter();
        let streams = streams.map(|it| (whole(number(it, "/index")), title(it))).collect();
        Self { chapters, streams }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Titles;

    #[test]
    fn chapters_are_ordered_and_end_within_the_file() {
        let chapter = |start: &str, end: &str| json!({"start_time": start, "end_time": end, "tags": {"title": start}});
        let chapters = [chapter("4", "99"), chapter("0", "0"), chapter("50", "60")];
        let read = Titles::read(&json!({ "chapters": chapters }), 10.0).chapters;
        assert_eq!(read, [(0..4_000, "0".into()), (4_000..10_000, "4".into())]);
    }
}
