//! Polls an HLS playlist and downloads its segments, ahead of their playback.

use std::{mem, time::Duration};

use live_core::hls::{
    MediaPlaylist, PLAYLIST_BYTES_MAX, Playlist, PlaylistError, PlaylistReader, read_playlist,
};
use platform_outbound::GuardedClient;
use reqwest::{Response, StatusCode, Url};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep, sleep_until},
};

use super::source::{PullError, http_client, http_get_with, next_chunk};

/// Segments are passed on in blocks of at most this size.
const BLOCK_BYTES: usize = 64 * 1024;
/// Downloads that may wait for playback: 8 MiB.
pub(super) const DOWNLOADS_MAX: usize = 128;
/// Playlists are not read more often.
const LOOK_EVERY_MIN: Duration = Duration::from_millis(500);
/// A stream in whose playlist nothing is new for so long has gone.
const STILL_FOR_MAX: Duration = Duration::from_secs(30);
/// The waits before a failed request is repeated.
const RETRY_AFTER: [Duration; 2] = [Duration::from_millis(250), Duration::from_secs(1)];

/// What the downloader passes on, in the order of playback.
pub(super) enum Download {
    /// The stream has these two playlists. Nothing follows.
    Renditions { video: Url, audio: Url },
    /// A segment begins. `target` is the longest duration of one, and a playlist is finite if it
    /// has `EXT-X-ENDLIST`.
    SegmentStart { number: u64, target: Duration, is_finite: bool },
    /// The segment's next bytes.
    Block(Vec<u8>),
    /// The segment is whole.
    SegmentEnd,
    /// Nothing follows, for this reason.
    Failed(PullError),
}

/// Follows one playlist.
pub(super) struct Downloader {
    pub(super) playlist: Url,
    /// The playlist was chosen from a multivariant one.
    pub(super) is_chosen: bool,
    pub(super) follower: PlaylistReader,
    pub(super) out: mpsc::Sender<Download>,
}

impl Downloader {
    /// Downloads until the playlist ends or fails; `inside`: it may be at a private address.
    pub(super) async fn run(mut self, inside: bool) {
        if let Err(error) = self.follow(inside).await {
            let _ = self.send(Download::Failed(error)).await;
        }
    }

    async fn follow(&mut self, inside: bool) -> Result<(), PullError> {
        let client = http_client(inside)?;
        let mut news_at = Instant::now();
        let mut was_readable = false;
        loop {
            let (base, text) = get_playlist(&client, &self.playlist).await?;
            let now = Instant::now();
            let mut look_every = LOOK_EVERY_MIN;
            match read_playlist(&text) {
                // A server may answer while it rewrites the file.
                Err(PlaylistError::NotHls) if was_readable => {}
                Err(error) => return Err(error.into()),
                Ok(Playlist::Multivariant { .. }) if self.is_chosen => {
                    return Err(PlaylistError::NotHls.into());
                }
                Ok(Playlist::Multivariant { stream, audio }) => {
                    self.playlist = join(&base, &stream)?;
                    self.is_chosen = true;
                    let Some(audio) = audio else { continue };
                    let audio = join(&base, &audio)?;
                    let video = self.playlist.clone();
                    return self.send(Download::Renditions { video, audio }).await;
                }
                Ok(Playlist::Media(media)) => {
                    if self.download_new(&client, &base, &media).await? {
                        news_at = now;
                    }
                    if media.ended {
                        return Ok(());
                    }
                    was_readable = true;
                    look_every = look_every.max(media.target / 2);
                }
            }

            if now - news_at > STILL_FOR_MAX.max(look_every * 4) {
                return Err(PullError::Stalled);
            }
            sleep_until(now + look_every).await;
        }
    }

    /// Downloads the new segments of a playlist, and returns whether it has any.
    async fn download_new(
        &mut self,
        client: &GuardedClient,
        base: &Url,
        media: &MediaPlaylist,
    ) -> Result<bool, PullError> {
        let new = self.follower.take(media);
        let mut number = media.first.saturating_add((media.segments.len() - new.len()) as u64);
        let (target, is_finite) = (media.target, media.ended);
        for address in new {
            // First, so that a missing segment does not stop the next attempt too.
            self.send(Download::SegmentStart { number, target, is_finite }).await?;
            self.download_segment(client, &join(base, address)?).await?;
            number = number.saturating_add(1);
        }
        Ok(!new.is_empty())
    }

    /// Downloads a segment, and once more if it breaks off.
    async fn download_segment(&self, client: &GuardedClient, url: &Url) -> Result<(), PullError> {
        let mut blocks_sent = 0;
        let response = get_with_retries(client, url).await?;
        match self.send_body(response, &mut blocks_sent).await {
            Err(PullError::Http(error)) if !error.is_timeout() => {
                let response = get_with_retries(client, url).await?;
                self.send_body(response, &mut blocks_sent).await
            }
            result => result,
        }
    }

    /// Passes a segment on, without the blocks that an earlier response has delivered.
    async fn send_body(&self, mut body: Response, blocks_sent: &mut u64) -> Result<(), PullError> {
        let mut block = Vec::with_capacity(BLOCK_BYTES);
        let mut blocks_read = 0_u64;
        while let Some(mut bytes) = next_chunk(&mut body).await? {
            while block.len() + bytes.len() >= BLOCK_BYTES {
                let rest = bytes.split_to(BLOCK_BYTES - block.len());
                block.extend_from_slice(&rest);
                let full = mem::replace(&mut block, Vec::with_capacity(BLOCK_BYTES));
                blocks_read += 1;
                if blocks_read > *blocks_sent {
                    *blocks_sent = blocks_read;
                    self.send(Download::Block(full)).await?;
                }
            }
            block.extend_from_slice(&bytes);
        }

        if !block.is_empty() {
            self.send(Download::Block(block)).await?;
        }
        self.send(Download::SegmentEnd).await
    }

    async fn send(&self, download: Download) -> Result<(), PullError> {
        self.out.send(download).await.map_err(|_| PullError::Ended)
    }
}

fn join(base: &Url, address: &str) -> Result<Url, PlaylistError> {
    base.join(address).map_err(|_| PlaylistError::NotHls)
}

/// A playlist's URL after redirects, and its text.
async fn get_playlist(client: &GuardedClient, url: &Url) -> Result<(Url, String), PullError> {
    let mut response = get_with_retries(client, url).await?;
    let mut text = Vec::new();
    while let Some(bytes) = next_chunk(&mut response).await? {
        text.extend_from_slice(&bytes);
        if text.len() > PLAYLIST_BYTES_MAX {
            return Err(PlaylistError::NotHls.into());
        }
    }
    Ok((response.url().clone(), String::from_utf8_lossy(&text).into_owned()))
}

/// Requests a playlist or a segment, and again if the server is busy or does not have it yet.
async fn get_with_retries(client: &GuardedClient, url: &Url) -> Result<Response, PullError> {
    for wait in RETRY_AFTER {
        match http_get_with(client, url.clone(), None).await {
            Err(PullError::Status(status))
                if status.is_server_error() || status == StatusCode::NOT_FOUND => {}
            Err(PullError::Http(error)) if !error.is_timeout() => {}
            answer => return answer,
        }
        sleep(wait).await;
    }
    http_get_with(client, url.clone(), None).await
}
