//! Playlists of HLS and the MPD of DASH. The caller gives every URL, relative to the document that
//! holds it.

mod dash;
mod hls;
mod video_range;

use media_model::language::track_language_tag;

pub use self::{
    dash::{mpd, mpd_with_subtitles},
    hls::{
        media_playlist, media_playlist_by_licence, multivariant_playlist, playlist_with_subtitles,
        subtitle_playlist,
    },
};
use crate::{Protection, Stream};

/// The media type of playlists.
pub const PLAYLIST_TYPE: &str = "application/vnd.apple.mpegurl";
/// The media type of an MPD.
pub const MPD_TYPE: &str = "application/dash+xml";

/// A stream in a manifest.
#[derive(Clone, Debug)]
pub struct Rendition<'a> {
    /// Unique in the presentation; letters, digits, `_` and `-`.
    pub id: String,
    /// Its track and segments.
    pub stream: &'a Stream,
    /// A BCP 47 tag, a code of ISO 639-2, or `und`.
    pub language: &'a str,
    /// What tells it apart, if it is a dub.
    pub dub: Option<DubName<'a>>,
    /// How it is encrypted.
    pub protection: Option<&'a Protection>,
    /// Where the cluster gives out the key, unless the protection names a place: for HLS the key
    /// itself, for DASH a ClearKey licence.
    pub key_url: String,
    /// Of its media playlist.
    pub playlist_url: String,
    /// Of its init segment.
    pub init_url: String,
    /// Of its media segments.
    pub segment_urls: SegmentUrls,
}

/// How menus show a dub.
#[derive(Clone, Copy, Debug)]
pub struct DubName<'a> {
    /// Its name for viewers; empty: it has none.
    pub label: &'a str,
    /// Whether a machine speaks it.
    pub is_automatic: bool,
}

/// The URLs of a stream's segments.
#[derive(Clone, Debug)]
pub enum SegmentUrls {
    /// The segment's number between two texts.
    Numbered(String, String),
    /// One for each segment.
    Listed(Vec<String>),
}

/// WebVTT in a manifest.
#[derive(Clone, Debug)]
pub struct Subtitles {
    /// A BCP 47 tag, or `und`. Unique in the presentation.
    pub language: String,
    /// Its name for viewers; empty: it has none.
    pub label: String,
    /// Whether a machine wrote it.
    pub is_automatic: bool,
    /// For HLS of its playlist, for DASH of the file.
    pub url: String,
}

impl Subtitles {
    /// What players show in their menus, unique among `all`. Stoa's player translates the mark.
    fn name(&self, all: &[Self]) -> String {
        let Self { language, label, .. } = self;
        let is_ambiguous = all.iter().any(|other| {
            other.language != *language && [&other.label, &other.language].contains(&label)
        });
        menu_name(label, language, is_ambiguous, self.is_automatic)
    }
}

fn menu_name(label: &str, language: &str, is_ambiguous: bool, is_automatic: bool) -> String {
    let name = match label {
        "" => language.to_owned(),
        _ if is_ambiguous => format!("{label} ({language})"),
        _ => label.to_owned(),
    };
    if is_automatic { name + " (automatic)" } else { name }
}

impl Rendition<'_> {
    /// What players show for a dub in their menus, unique among `all`.
    fn dub_name(&self, all: &[&Self]) -> Option<String> {
        let DubName { label, is_automatic } = self.dub?;
        let is_ambiguous = all.iter().any(|other| {
            let is_namesake = |it: DubName<'_>| [it.label, other.language].contains(&label);
            other.id != self.id && other.dub.is_some_and(is_namesake)
        });
        Some(menu_name(label, self.language, is_ambiguous, is_automatic))
    }

    /// `None`: the language is unknown.
    fn language_tag(&self) -> Option<String> {
        track_language_tag(self.language)
    }

    fn segment_url(&self, number: u32) -> String {
        match &self.segment_urls {
            SegmentUrls::Numbered(before, after) => format!("{before}{number}{after}"),
            SegmentUrls::Listed(urls) => {
                let position = usize::try_from(number - 1).unwrap_or(usize::MAX);
                urls.get(position).cloned().unwrap_or_default()
            }
        }
    }

    /// Where players get the key itself, if they do.
    fn clear_key_url(&self) -> Option<&str> {
        let protection = self.protection.filter(|protection| protection.is_clear_key)?;
        Some(protection.key_url.as_deref().unwrap_or(&self.key_url))
    }
}

/// The items without repetitions, in their order.
fn distinct<T: PartialEq>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    items.into_iter().fold(Vec::new(), |mut seen, item| {
        if !seen.contains(&item) {
            seen.push(item);
        }
        seen
    })
}

/// Lines as a document.
fn document(lines: &[String]) -> String {
    lines.join("\n") + "\n"
}
