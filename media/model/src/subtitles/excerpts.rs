//! The cues of a video that is joined from excerpts of others.

use std::ops::Range;

use crate::subtitles::{
    SubtitleError, SubtitleFormat,
    cue::{self, Block, Cue},
    srt,
    warnings::Warnings,
};

/// A cut leaves no shorter rest of a cue: it would only flash.
const REST_MS_MIN: u64 = 200;

/// The character references that WebVTT defines by itself. `&amp;` is last, so that nothing is read
/// twice.
const ENTITIES: [(&str, &str); 6] =
    [("&lt;", "<"), ("&gt;", ">"), ("&nbsp;", " "), ("&lrm;", ""), ("&rlm;", ""), ("&amp;", "&")];

/// The cues of a WebVTT file, with its style sheets and regions.
#[derive(Clone, Debug, Default)]
pub struct CueList {
    definitions: Vec<String>,
    cues: Vec<Cue>,
}

impl CueList {
    /// Reads WebVTT, which may have no cue.
    ///
    /// # Errors
    /// A line cannot be read.
    pub fn read(webvtt: &str) -> Result<Self, SubtitleError> {
        let blocks = match srt::read(webvtt, SubtitleFormat::WebVtt, &mut Warnings::default()) {
            Err(SubtitleError::NoCue) => Vec::new(),
            blocks => blocks?,
        };

        let mut list = Self::default();
        for block in blocks {
            match block {
                Block::Cue(cue) => list.cues.push(cue),
                Block::Verbatim(text)
                    if text.starts_with("STYLE") || text.starts_with("REGION") =>
                {
                    list.definitions.push(text);
                }
                // A note may quote what was cut out.
                Block::Verbatim(_) => {}
            }
        }
        Ok(list)
    }

    /// Adds what `other` shows during `time_ms`, so that this time begins at `at_ms`.
    pub fn append(&mut self, other: &Self, time_ms: Range<u64>, at_ms: u64) {
        for definition in &other.definitions {
            if !self.definitions.contains(definition) {
                self.definitions.push(definition.clone());
            }
        }

        for cue in &other.cues {
            let start_ms = cue.start_ms.max(time_ms.start);
            let end_ms = cue.end_ms.min(time_ms.end);
            let whole_ms = cue.end_ms.saturating_sub(cue.start_ms);
            if end_ms.saturating_sub(start_ms) < whole_ms.clamp(1, REST_MS_MIN) {
                continue;
            }
            self.cues.push(Cue {
                // An excerpt may be repeated, and ids must differ.
                id: String::new(),
                start_ms: start_ms - time_ms.start + at_ms,
                end_ms: end_ms - time_ms.start + at_ms,
                settings: cue.settings.clone(),
                text: without_word_times(&cue.text),
            });
        }
    }

    /// The number of its cues.
    #[must_use]
    pub const fn cue_count(&self) -> usize {
        self.cues.len()
    }

    /// The time of each cue in milliseconds, and its lines as viewers read them.
    pub fn plain_cues(&self) -> impl Iterator<Item = (Range<u64>, String)> {
        self.cues.iter().map(|cue| (cue.start_ms..cue.end_ms, plain_text(&cue.text)))
    }

    /// As WebVTT; `None`: it has no cue.
    #[must_use]
    pub fn into_webvtt(self) -> Option<String> {
        let mut blocks = cue::sorted(self.cues);
        blocks.splice(1..1, self.definitions.into_iter().map(Block::Verbatim));
        cue::write(&blocks).ok()
    }
}

/// Every `<` of a cue's text begins a tag.
fn plain_text(marked: &str) -> String {
    let mut pieces = marked.split('<');
    let mut text = pieces.next().unwrap_or_default().to_owned();
    text.extend(pieces.map(|piece| piece.split_once('>').map_or(piece, |(_, after)| after)));
    ENTITIES.iter().fold(text, |text, (entity, letter)| text.replace(entity, letter))
}

/// Tags such as `<00:01.500>` would keep the times of the source.
fn without_word_times(text: &str) -> String {
    let is_time = |piece: &&str| piece.starts_with(|letter: char| letter.is_ascii_digit());
    let mut pieces = text.split('<');
    let mut kept = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match Some(piece).filter(is_time).and_then(|piece| piece.split_once('>')) {
            Some((_, after)) => kept += after,
            None => kept.extend(["<", piece]),
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::CueList;

    #[test]
    fn cues_move_with_their_excerpts_and_end_at_the_cuts() {
        let source = CueList::read(
            "WEBVTT\n\nSTYLE\n::cue { color: red }\n\nNOTE private\n\n\
             00:01.000 --> 00:03.100\nBefore\n\n\
             a\n00:04.000 --> 00:07.000 line:0\n<i>One</i> <00:05.000>two\n",
        )
        .unwrap();
        let mut joined = CueList::default();
        joined.append(&source, 3_000..6_000, 0);
        joined.append(&source, 0..2_000, 3_000);

        let expected = "WEBVTT\n\nSTYLE\n::cue { color: red }\n\n\
            00:00:01.000 --> 00:00:03.000 line:0\n<i>One</i> two\n\n\
            00:00:04.000 --> 00:00:05.000\nBefore\n";
        assert_eq!(joined.into_webvtt().unwrap(), expected);
        assert_eq!(CueList::read("WEBVTT\n").unwrap().into_webvtt(), None);
    }
}
