//! An asset's tracks of subtitles and chapters, and which of them count.
//!
//! A track is a file with one of those two roles. Every function takes an asset's files oldest
//! first.

use std::borrow::Cow;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::file::{TrackMethod, TrackOrigin};
use crate::{
    file::{AssetFile, FileRole},
    language::shortest_tag,
};

/// Begins the name of a track that was part of its asset's original.
pub const EMBEDDED_PREFIX: &str = "embedded-";
/// Begins the name of the language engine's translations.
pub const TRANSLATION_PREFIX: &str = "translation-";
/// The characters of a label.
pub const LABEL_CHARS_MAX: usize = 64;

/// A track that viewers get.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OfferedTrack {
    /// `subtitles` or `chapters`.
    pub role: FileRole,
    /// A BCP 47 tag; `und` if it is unknown.
    pub language: String,
    /// Its name for viewers; empty if it has none.
    pub label: String,
    /// Players should mark a `machine`'s as automatic.
    pub origin: TrackOrigin,
    /// Of its WebVTT.
    pub url: String,
}

impl AssetFile {
    /// Whether it holds subtitles or chapters.
    #[must_use]
    pub const fn is_track(&self) -> bool {
        matches!(self.role, FileRole::Subtitles | FileRole::Chapters)
    }

    /// Who wrote a track. Files that state no origin show it by their task and name.
    #[must_use]
    pub fn track_origin(&self) -> TrackOrigin {
        self.origin.unwrap_or_else(|| match self.task {
            None => TrackOrigin::Person,
            Some(_) if self.name.starts_with(EMBEDDED_PREFIX) => TrackOrigin::File,
            Some(_) => TrackOrigin::Machine,
        })
    }

    /// The language of a track; `und` if it is unknown.
    #[must_use]
    pub fn track_language(&self) -> &str {
        if self.language.is_empty() { "und" } else { &self.language }
    }

    /// The language of a track as it is compared with others: `eng` is `en`.
    #[must_use]
    pub fn compared_language(&self) -> Cow<'_, str> {
        shortest_tag(self.track_language())
    }

    /// Whether a track is fit for viewers: it has cues, at the times of its asset.
    #[must_use]
    pub fn can_be_offered(&self) -> bool {
        !self.empty && !self.has_own_timeline()
    }

    /// Whether a machine has translated it, or the text that it corrects.
    #[must_use]
    pub fn is_translation(&self) -> bool {
        self.method == Some(TrackMethod::Translation) || self.name.starts_with(TRANSLATION_PREFIX)
    }

    fn rank(&self) -> (bool, TrackOrigin) {
        (self.pinned, self.track_origin())
    }
}

/// The subtitles that viewers get, oldest first: of each language the pinned ones, or else the
/// newest of the highest origin.
#[must_use]
pub fn offered_subtitles<'a>(files: &[&'a AssetFile]) -> Vec<&'a AssetFile> {
    offered_by_language(files, FileRole::Subtitles)
}

/// The dubs that viewers get, by the same rule.
#[must_use]
pub fn offered_audio<'a>(files: &[&'a AssetFile]) -> Vec<&'a AssetFile> {
    offered_by_language(files, FileRole::Audio)
}

fn offered_by_language<'a>(files: &[&'a AssetFile], role: FileRole) -> Vec<&'a AssetFile> {
    let mut offered: Vec<&AssetFile> = Vec::new();
    for file in candidates(files, role) {
        let language = file.compared_language();
        let is_rival = |other: &AssetFile| other.compared_language() == language;
        if !offered.iter().any(|other| is_rival(other) && other.rank() > file.rank()) {
            offered.retain(|other| !is_rival(other));
            offered.push(file);
        }
    }
    offered
}

/// The subtitles that steps read: the pinned ones, or else the [`leading_subtitles`].
#[must_use]
pub fn chosen_subtitles<'a>(files: &[&'a AssetFile]) -> Option<&'a AssetFile> {
    let pinned = candidates(files, FileRole::Subtitles).filter(|file| file.pinned).last();
    pinned.or_else(|| leading_subtitles(files))
}

/// The offered subtitles that most likely have what is spoken: they are in one language, rather no
/// translation, and of the highest origin.
#[must_use]
pub fn leading_subtitles<'a>(files: &[&'a AssetFile]) -> Option<&'a AssetFile> {
    let offered = offered_subtitles(files);
    let rank = |file: &AssetFile| (!file.is_translation(), file.track_origin(), file.leading);
    let single = || offered.iter().copied().filter(|file| !file.language.contains("-x-"));
    let best = single().map(rank).max()?;
    let mut alike = single().filter(|file| rank(file) == best);
    // People add the spoken language first. A machine's later transcript corrects its earlier one.
    if matches!(best, (true, TrackOrigin::Machine, _)) { alike.next_back() } else { alike.next() }
}

/// An upload that takes the place of the `replaced` subtitles, which are among `files`. It keeps
/// their standing, so that a correction does not change the language that steps read.
#[must_use]
pub fn correction(upload: AssetFile, replaced: &[&AssetFile], files: &[&AssetFile]) -> AssetFile {
    let is_translation = !replaced.is_empty() && replaced.iter().all(|old| old.is_translation());
    let leading = leading_subtitles(files);

    // The source of an outdated translation is gone, so the upload follows what steps now read.
    let mut sources = upload.sources;
    if is_translation && sources.is_empty() {
        let successor = leading.filter(|it| !it.is_translation() && !it.outdated);
        sources.extend(successor.map(|it| it.id.clone()));
    }
    AssetFile {
        sources,
        pinned: replaced.iter().any(|old| old.pinned),
        leading: leading.is_some_and(|leading| replaced.contains(&leading)),
        method: is_translation.then_some(TrackMethod::Translation),
        ..upload
    }
}

/// The chapters that viewers get: the pinned ones, or else the newest of the highest origin. Of a
/// machine's, those of a summary go before the parts of a `split`, which have no language.
#[must_use]
pub fn chosen_chapters<'a>(files: &[&'a AssetFile]) -> Option<&'a AssetFile> {
    let is_of_summary =
        |file: &AssetFile| file.track_origin() == TrackOrigin::Machine && !file.language.is_empty();
    candidates(files, FileRole::Chapters).max_by_key(|file| (file.rank(), is_of_summary(file)))
}

fn candidates<'a>(files: &[&'a AssetFile], role: FileRole) -> impl Iterator<Item = &'a AssetFile> {
    files.iter().copied().filter(move |file| file.role == role && file.can_be_offered())
}

/// A text as a label: one line, cut to its limit.
#[must_use]
pub fn label(text: &str) -> String {
    text.replace(char::is_control, " ").trim().chars().take(LABEL_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::{
        AssetFile, FileRole, chosen_chapters, chosen_subtitles, correction, offered_subtitles,
    };
    use crate::timeline::Timeline;

    /// Subtitles as 0.3.0 stored them. The language ends the name, and only uploads have no prefix.
    fn file(name: &str) -> AssetFile {
        let (task, language) = match name.split_once('-') {
            Some((_, language)) => (Some("TK".into()), language),
            None => (None, name),
        };
        let role = FileRole::Subtitles;
        AssetFile { role, name: name.into(), language: language.into(), task, ..Default::default() }
    }

    fn offered_and_chosen(files: &[AssetFile]) -> (Vec<&str>, &str) {
        let files: Vec<_> = files.iter().collect();
        let offered = offered_subtitles(&files).into_iter().map(|file| &*file.name).collect();
        (offered, chosen_subtitles(&files).map_or("", |file| &file.name))
    }

    #[test]
    fn a_higher_origin_counts_whichever_came_first() {
        let files =
            ["en", "embedded-en", "subtitles-en", "embedded-fr", "translation-fr"].map(file);
        assert_eq!(offered_and_chosen(&files), (vec!["en", "embedded-fr"], "en"));
        let files = ["subtitles-cy", "en", "fr"].map(file);
        assert_eq!(offered_and_chosen(&files).1, "en");
    }

    #[test]
    fn of_a_machine_the_newest_transcript_is_read_and_no_translation() {
        let files = ["subtitles-cy", "subtitles-en", "translation-de", "translation-de-x-en"];
        assert_eq!(offered_and_chosen(&files.map(file)).1, "subtitles-en");
    }

    #[test]
    fn no_corrections_change_the_language_that_is_read() {
        for names in [["en", "de", "fr"], ["subtitles-en", "translation-de", "translation-fr"]] {
            // Each number is one sequence of four corrections.
            for sequence in 0..81_usize {
                let mut files = Vec::from(names.map(file));
                for turn in 0..4 {
                    let language = ["en", "de", "fr"][sequence / 3_usize.pow(turn) % 3];
                    let at = files.iter().position(|file| file.language == language).unwrap();
                    let new = correction(file(language), &[&files[at]], &Vec::from_iter(&files));
                    files.remove(at);
                    files.push(new);

                    let chosen = chosen_subtitles(&Vec::from_iter(&files)).unwrap();
                    assert_eq!(chosen.language, "en", "{names:?}, {sequence}, {turn}");
                }
            }
        }
    }

    #[test]
    fn two_codes_of_one_language_are_rivals() {
        let files = ["eng", "embedded-en", "subtitles-en"].map(file);
        assert_eq!(offered_and_chosen(&files), (vec!["eng"], "eng"));
    }

    #[test]
    fn neither_an_excerpts_tracks_nor_empty_ones_are_offered() {
        let mut files = [
            file("subtitles-en"),
            AssetFile { timeline: Some(Timeline::Own), ..file("excerpt-en") },
            AssetFile { empty: true, ..file("subtitles-und") },
        ];
        assert_eq!(offered_and_chosen(&files), (vec!["subtitles-en"], "subtitles-en"));

        files.iter_mut().for_each(|file| file.role = FileRole::Chapters);
        assert_eq!(chosen_chapters(&files.each_ref()).unwrap().name, "subtitles-en");
    }

    #[test]
    fn the_parts_of_a_later_split_do_not_displace_the_chapters_of_a_summary() {
        let mut files = ["summary-en", "split-"].map(file);
        files.iter_mut().for_each(|file| file.role = FileRole::Chapters);
        assert_eq!(chosen_chapters(&files.each_ref()).unwrap().name, "summary-en");
    }

    #[test]
    fn a_pinned_track_goes_before_a_persons() {
        let mut files =
            [AssetFile { pinned: true, ..file("subtitles-en") }, file("en"), file("fr")];
        assert_eq!(offered_and_chosen(&files), (vec!["subtitles-en", "fr"], "subtitles-en"));

        files.iter_mut().for_each(|file| file.role = FileRole::Chapters);
        assert_eq!(chosen_chapters(&files.each_ref()).unwrap().name, "subtitles-en");
        files[0].pinned = false;
        assert_eq!(chosen_chapters(&files.each_ref()).unwrap().name, "fr");
    }
}
