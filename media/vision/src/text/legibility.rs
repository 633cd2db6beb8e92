//! What the model cannot read: the scripts that it lacks, and the lines that it has failed at.

use media_model::Fault;
use media_sandbox::{
    Sandbox,
    engines::{Engine, Role},
};

use super::{Found, Purpose, found::OVERLAY_MS, ppocr, sighting::Sighting};

/// How many of the lines that a search was for could be read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Legibility {
    /// The lines that were read whole.
    pub read: usize,
    /// Those of which nothing was read, or only a part.
    pub unread: usize,
}

/// Whether the node's model has a letter.
///
/// # Errors
/// The engine is not installed, or its list of characters cannot be read.
pub async fn knows_letter(sandbox: &Sandbox, letter: char) -> Result<bool, Fault> {
    let engine = sandbox.engines().find(Engine::Text)?;
    let list = tokio::fs::read_to_string(engine.file(Role::Characters)?).await?;
    Ok(ppocr::classes(&list).iter().any(|class| class.contains(letter)))
}

impl Found {
    /// Of the subtitles, or for slides of all text.
    #[must_use]
    pub fn legibility(&self) -> Legibility {
        let lines: Vec<_> = match self.search.purpose {
            Purpose::ReadSlides => self.lines.iter().collect(),
            Purpose::ReadSubtitles | Purpose::LocateSubtitles => self.subtitle_lines().collect(),
        };
        let partial = lines.iter().filter(|it| it.looks_like_line() && it.has_gaps()).count();

        Legibility { read: lines.len() - partial, unread: partial + self.illegible_lines().count() }
    }

    /// Those that the search was for. Without words, only its place tells a subtitle from a sign or
    /// a fence.
    pub(super) fn illegible_lines(&self) -> impl Iterator<Item = &Sighting> {
        self.illegible.iter().filter(|line| {
            let is_placed = self.search.area.is_some()
                || (self.is_in_usual_place(line) && self.has_usual_size(line));
            let is_subtitle = is_placed && line.length() < OVERLAY_MS / self.search.sample_ms();
            is_subtitle || self.search.purpose == Purpose::ReadSlides
        })
    }
}
