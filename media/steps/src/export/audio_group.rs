//! The audio tracks in the multivariant playlist of an HLS export (RFC 8216 section 4.3.4.1).

use live_core::hls::{Alternative, PlaylistWriter};

/// An audio track of an export.
#[derive(Debug)]
pub(crate) struct AudioRendition {
    /// A BCP 47 tag; `None`: unknown.
    pub(crate) language: Option<String>,
    /// Of its playlist; `None`: it is in the segments of the variants.
    pub(crate) uri: Option<String>,
}

/// A multivariant playlist whose variants offer these tracks. A single track needs no group.
pub(crate) fn with_audio_group(playlist: String, tracks: &[AudioRendition]) -> String {
    if tracks.len() < 2 {
        return playlist;
    }
    let group = tracks.iter().enumerate().map(|(position, track)| Alternative {
        group: "audio",
        name: format!("{} {}", track.language.as_deref().unwrap_or("audio"), position + 1),
        language: track.language.clone(),
        is_default: position == 0,
        is_autoselected: tracks.iter().take(position).all(|it| it.language != track.language),
        uri: track.uri.as_deref(),
        ..Alternative::default()
    });
    PlaylistWriter::with_tracks(&playlist, &group.collect::<Vec<_>>())
}
