//! The multivariant playlist and the MPD.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use futures_util::future::try_join_all;
use media_package::{
    Stream,
    manifest::{self, Rendition, SegmentUrls, Subtitles},
};
use proto::error::{ErrorCode, NodeError};

use super::{BY_LICENCE, Viewer};
use crate::{
    StoredFile,
    api::Error,
    playback::{
        Playback, encryption,
        keys::KeySet,
        refusal, selection,
        urls::{self, StreamName},
    },
};

/// The files that an asset plays, with their tracks and keys.
struct Presentation<'a> {
    files: Vec<(&'a StoredFile, Arc<[Arc<Stream>]>)>,
    keys: Arc<KeySet>,
    segment_s: u32,
}

impl<'a> Presentation<'a> {
    async fn load(playback: &Playback, viewer: &'a Viewer) -> Result<Self, Error> {
        let (files, segment_s) =
            (selection::streamed(&viewer.record), playback.config.get().segment_s);
        if files.is_empty() {
            return Err(urls::not_ready(&viewer.record));
        }
        let loads: Vec<_> =
            files.iter().map(|stored| playback.streams(stored, segment_s)).collect();
        let (streams, keys) =
            tokio::try_join!(try_join_all(loads), playback.keys(&viewer.record, &files))?;
        Ok(Self { files: files.into_iter().zip(streams).collect(), keys, segment_s })
    }

    /// With URLs relative to the asset. Of files that each hold the whole presentation, only the
    /// first gives its audio.
    fn renditions(&self, suffix: &str, key_url: &str) -> Result<Vec<Rendition<'_>>, Error> {
        let mut renditions = Vec::<Rendition<'_>>::new();
        for (stored, streams) in &self.files {
            let file = &stored.file.id;
            let repeats_audio = streams.iter().any(|stream| stream.track.is_video())
                && renditions.iter().any(|earlier| !earlier.stream.track.is_video());
            for (position, stream) in streams.iter().enumerate() {
                let track = &stream.track;
                let language = selection::language(stored).unwrap_or(&track.language);
                if !track.is_video() && repeats_audio {
                    continue;
                }
                let protection = self.keys.of(file, track.is_video()).map_err(refusal)?;
                protection.map_or(Ok(()), |protection| protection.check(track)).map_err(refusal)?;
                let folder =
                    format!("{file}/{}", StreamName::new(position, self.segment_s, protection));
                renditions.push(Rendition {
                    id: format!("{file}-{position}"),
                    stream,
                    language,
                    dub: selection::dub_name(&stored.file),
                    protection,
                    key_url: key_url.into(),
                    playlist_url: format!("{folder}/index.m3u8{suffix}"),
                    init_url: format!("{folder}/init.mp4{suffix}"),
                    segment_urls: SegmentUrls::Numbered(
                        format!("{folder}/"),
                        format!(".m4s{suffix}"),
                    ),
                });
            }
        }
        Ok(renditions)
    }
}

pub(super) async fn hls(
    State(playback): State<Playback>,
    viewer: Viewer,
) -> Result<Response, Error> {
    let (presentation, suffix) =
        (Presentation::load(&playback, &viewer).await?, viewer.pass.suffix());
    let subtitles =
        subtitles(&viewer, |stored| format!("{}/text/index.m3u8{suffix}", stored.file.id));
    let mut renditions = presentation.renditions(&suffix, "")?;
    for rendition in renditions.iter_mut().filter(|_| viewer.is_by_licence) {
        rendition.playlist_url = urls::with_parameter(&rendition.playlist_url, BY_LICENCE);
    }
    let playlist = manifest::multivariant_playlist(&renditions, &subtitles);
    viewer.meter.count_play();
    Ok(viewer.manifest(manifest::PLAYLIST_TYPE, playlist))
}

pub(super) async fn dash(
    State(playback): State<Playback>,
    viewer: Viewer,
) -> Result<Response, Error> {
    if !viewer.record.encryption.as_ref().is_none_or(encryption::suits_dash) {
        return Err(
            NodeError::new(ErrorCode::NotFound, "the asset's encryption is for HLS only").into()
        );
    }
    let (presentation, suffix) =
        (Presentation::load(&playback, &viewer).await?, viewer.pass.suffix());
    // FFmpeg 5.1 loses a `BaseURL` that has an `&`, unless it begins with a slash.
    let base = playback.base_url();
    let base = base.trim_start_matches("https:").trim_start_matches("http:");
    let folder = format!("{base}/library/{}", viewer.record.asset.id);
    let subtitles =
        subtitles(&viewer, |stored| format!("{folder}/{}{suffix}", urls::file_path(stored)));
    // Players resolve this URL against their page and not against the MPD, so it needs a host.
    let licence = format!("{}/library/{}/licence{suffix}", viewer.origin, viewer.record.asset.id);
    let mpd = manifest::mpd(&presentation.renditions(&suffix, &licence)?, &subtitles);
    viewer.meter.count_play();
    Ok(viewer.manifest(manifest::MPD_TYPE, mpd))
}

fn subtitles(viewer: &Viewer, url: impl Fn(&StoredFile) -> String) -> Vec<Subtitles> {
    let files = selection::subtitles(&viewer.record).into_values();
    files.map(|stored| selection::in_manifest(stored, url(stored))).collect()
}
