//! A finished HLS source as one file: the segments of its best variant. FFmpeg never sees a
//! playlist, which could make it read local files.

use live_core::hls::{MediaPlaylist, Playlist, PlaylistError, Resource, read_playlist};
use media_model::{Fault, FaultKind};
use reqwest::Url;
use tokio::sync::watch;

use crate::sources::{
    http::{Client, download::Download},
    omissions::OfferedTracks,
    segments::{self, Manifest, Segments, Track, damaged, join, without_bom},
    target::Target,
};

pub(crate) fn is_playlist(head: &[u8]) -> bool {
    without_bom(&String::from_utf8_lossy(head.get(..64).unwrap_or(head))).starts_with("#EXTM3U")
}

/// Writes the source whose first playlist this is.
pub(crate) async fn fetch(
    client: &Client,
    first: Manifest,
    target: &mut Target,
    progress: &watch::Sender<f64>,
) -> Result<(), Fault> {
    target.outline.omission = OfferedTracks::of_playlist(&first.text).warning();
    let first = Rendition::read(first, target)?;
    let (video, audio) = match &first.playlist {
        Playlist::Multivariant { stream, audio } => {
            let video = first.follow(client, stream, target).await?;
            match audio {
                Some(audio) => (video, Some(first.follow(client, audio, target).await?)),
                None => (video, None),
            }
        }
        Playlist::Media(_) => (first, None),
    };

    let video = video.track()?;
    let audio = audio.as_ref().map(Rendition::track).transpose()?;
    segments::write(client, &video, audio.as_ref(), target, progress).await
}

/// A playlist, and the URL that its own are relative to.
struct Rendition {
    base: Url,
    playlist: Playlist,
}

impl Rendition {
    /// Reads a playlist, and notes its text in the target's outline.
    fn read(manifest: Manifest, target: &mut Target) -> Result<Self, Fault> {
        target.outline.playlists.push(manifest.verbatim);
        Ok(Self { base: manifest.base, playlist: read_playlist(&manifest.text).map_err(fault)? })
    }

    async fn follow(&self, client: &Client, uri: &str, target: &mut Target) -> Result<Self, Fault> {
        let download = Download::open(client, join(&self.base, uri)?, None).await?;
        Self::read(Manifest::read(download, Vec::new()).await?, target)
    }

    fn track(&self) -> Result<Track<'_>, Fault> {
        let Playlist::Media(media) = &self.playlist else { return Err(damaged("playlist")) };
        Ok(Track { base: &self.base, segments: segments_of(media)? })
    }
}

/// The segments of a playlist, if they make one file.
fn segments_of(playlist: &MediaPlaylist) -> Result<Segments, Fault> {
    if !playlist.ended {
        let message = "the HLS playlist has no end; pull it as a live stream instead";
        return Err(Fault::new(FaultKind::Endless, message));
    }

    let is_same =
        |one: &Resource, other: &Resource| one.uri == other.uri && one.range == other.range;
    let mut found = Segments::default();
    let mut start = 0.0;
    for segment in &playlist.segments {
        if let Some(media) = &segment.media {
            let map = segment.map.as_deref();
            if found.media.is_empty() {
                found.map = map.cloned();
            } else if map.is_some_and(|map| !found.map.as_ref().is_some_and(|it| is_same(it, map)))
            {
                let message = "the HLS source changes its initialization segment";
                return Err(Fault::new(FaultKind::Unsupported, message));
            }
            found.media.push((start, media.clone()));
        }
        start += segment.duration.as_secs_f64();
    }

    if found.media.is_empty() {
        return Err(Fault::new(FaultKind::NotMedia, "the HLS playlist has no segments"));
    }
    Ok(found)
}

fn fault(error: PlaylistError) -> Fault {
    match error {
        PlaylistError::NotHls => damaged("playlist"),
        PlaylistError::Invalid(_) => Fault::new(FaultKind::Truncated, error),
        PlaylistError::Protected => Fault::new(FaultKind::Unsupported, error),
        PlaylistError::TooLong => Fault::new(FaultKind::TooLarge, error),
    }
}

#[cfg(test)]
mod tests {
    use super::{FaultKind, Playlist, fault, read_playlist, segments_of};

    #[test]
    fn what_cannot_become_one_file_is_refused_by_its_kind() {
        for (text, kind) in [
            ("#EXTINF:2,\na", FaultKind::Endless),
            ("#EXT-X-ENDLIST", FaultKind::NotMedia),
            ("#EXT-X-KEY:METHOD=SAMPLE-AES,URI=\"k\"", FaultKind::Unsupported),
            ("#EXT-X-ENDLIST\n#EXT-X-MAP:URI=a\nb\n#EXT-X-MAP:URI=c\nd", FaultKind::Unsupported),
            ("#EXT-X-BYTERANGE:9@18446744073709551615", FaultKind::Truncated),
        ] {
            let refusal = match read_playlist(&format!("#EXTM3U\n{text}")) {
                Ok(Playlist::Media(media)) => segments_of(&media).unwrap_err(),
                other => fault(other.unwrap_err()),
            };
            assert_eq!(refusal.kind, kind, "{text}");
        }
    }
}
