//! A finished HLS source as one file: the segments of its best variant. FFmpeg never sees a
//! playlist, which could make it read local files.

pub(crate) mod playlist;

use live_core::hls::{Playlist, PlaylistError, read_playlist};
use media_model::Fault;
use tokio::sync::watch;

use self::playlist::read_segments;
use crate::{
    http::{Client, download::Download},
    segments::{self, Manifest, Track, damaged, join, without_bom},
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
    let (video, audio) = match read_playlist(&first.text) {
        Ok(Playlist::Multivariant { stream, audio }) => {
            target.outline.playlists.push(first.verbatim.clone());
            let video = follow(client, &first, &stream).await?;
            match audio.filter(|audio| *audio != stream) {
                Some(audio) => (video, Some(follow(client, &first, &audio).await?)),
                None => (video, None),
            }
        }
        Ok(Playlist::Media(_))
        | Err(PlaylistError::Encrypted | PlaylistError::Mp4 | PlaylistError::ByteRanges) => {
            (first, None)
        }
        Err(PlaylistError::NotHls) => return Err(damaged("playlist")),
    };
    target
        .outline
        .playlists
        .extend([&video].into_iter().chain(&audio).map(|it| it.verbatim.clone()));
    let (video, audio) = (track(&video)?, audio.as_ref().map(track).transpose()?);
    segments::write(client, &video, audio.as_ref(), target, progress).await
}

fn track(playlist: &Manifest) -> Result<Track<'_>, Fault> {
    Ok(Track { base: &playlist.base, segments: read_segments(&playlist.text)? })
}

async fn follow(client: &Client, from: &Manifest, uri: &str) -> Result<Manifest, Fault> {
    let download = Download::open(client, join(&from.base, uri)?, None).await?;
    let playlist = Manifest::read(download, Vec::new()).await?;
    if is_playlist(playlist.text.as_bytes()) { Ok(playlist) } else { Err(damaged("playlist")) }
}
