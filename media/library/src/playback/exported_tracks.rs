//! The subtitles and chapters of an asset, beside its exported video.
//!
//! FFmpeg writes most exports and the packager the others, so the tracks join the finished files.
//! They are chosen by `selection`, as for playback.

use std::path::PathBuf;

use media_model::{Fault, asset::FileRole};
use media_package::manifest::{self, Subtitles};
use media_steps::{MadeFile, reference};
use tokio::io::AsyncWriteExt as _;

use crate::{
    AssetRecord, StoredFile,
    playback::{Playback, selection},
};

/// FFmpeg begins MPEG-TS at 1.4 s, and WebVTT must say so (RFC 8216 section 3.5).
const TIMESTAMP_MAP: &str = "X-TIMESTAMP-MAP=MPEGTS:126000,LOCAL:00:00:00.000";

/// What the main file of an export can say of subtitles.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Index {
    Multivariant,
    Mpd,
    /// Nothing: it is a video, or the playlist of a single stream.
    None,
}

impl Playback {
    /// Adds the tracks that viewers of an asset get to the `files` of its exported video. They are
    /// named after the main file, and listed in it if it is a manifest.
    ///
    /// # Errors
    /// A track cannot be read, or a file cannot be written.
    pub async fn export_tracks(
        &self,
        record: &AssetRecord,
        files: &mut Vec<MadeFile>,
    ) -> Result<(), Fault> {
        let is_mpeg_ts = files.iter().any(|file| file.media_type == "video/mp2t");
        let Some(main) = files.iter_mut().find(|file| !file.is_part) else { return Ok(()) };
        let index = match (main.role, main.media_type.as_str()) {
            (FileRole::Rendition, manifest::PLAYLIST_TYPE) => Index::Multivariant,
            (FileRole::Rendition, manifest::MPD_TYPE) => Index::Mpd,
            _ => Index::None,
        };
        let duration = record.asset.info.as_ref().map(|info| info.duration).unwrap_or_default();
        let duration_ms = u64::try_from(duration.duration().as_millis()).unwrap_or(0);

        let mut added = Vec::new();
        let mut listed = Vec::new();
        for (language, stored) in selection::subtitles(record) {
            let mut text = self.text_of(stored).await?;
            if index == Index::Multivariant && is_mpeg_ts {
                text = with_timestamp_map(&text);
            }
            let webvtt = beside(main, &format!("{language}.vtt"), stored, &text).await?;
            let mut url = reference(&main.name, &webvtt.name);
            added.push(webvtt);

            if index == Index::Multivariant {
                let text = manifest::subtitle_playlist(&url, duration_ms);
                let playlist = beside(main, &format!("{language}.m3u8"), stored, &text).await?;
                url = reference(&main.name, &playlist.name);
                added.push(MadeFile { media_type: manifest::PLAYLIST_TYPE.into(), ..playlist });
            }
            listed.push(selection::in_manifest(stored, url));
        }
        if let Some(stored) = record.chosen_chapters() {
            added.push(beside(main, "chapters.vtt", stored, &self.text_of(stored).await?).await?);
        }

        list_in(main, index, &listed).await?;
        let is_part = index != Index::None;
        files.extend(added.into_iter().map(|file| MadeFile { is_part, ..file }));
        Ok(())
    }

    async fn text_of(&self, track: &StoredFile) -> Result<String, Fault> {
        let bytes = self.blobs.read(&track.blob, 0..track.file.bytes).await?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

async fn list_in(main: &mut MadeFile, index: Index, subtitles: &[Subtitles]) -> Result<(), Fault> {
    let extend = match index {
        _ if subtitles.is_empty() => return Ok(()),
        Index::None => return Ok(()),
        Index::Multivariant => manifest::playlist_with_subtitles,
        Index::Mpd => manifest::mpd_with_subtitles,
    };
    let text = extend(&tokio::fs::read_to_string(&main.path).await?, subtitles);
    main.path = write_next_to(main, &text).await?;
    Ok(())
}

/// A file of a `track`, whose name is that of `main` with another `ending`.
async fn beside(
    main: &MadeFile,
    ending: &str,
    track: &StoredFile,
    text: &str,
) -> Result<MadeFile, Fault> {
    let split = main.name.rsplit_once('.').filter(|(_, extension)| !extension.contains('/'));
    let stem = split.map_or(main.name.as_str(), |(stem, _)| stem);
    Ok(MadeFile {
        path: write_next_to(main, text).await?,
        name: format!("{stem}.{ending}"),
        role: track.file.role,
        media_type: "text/vtt".into(),
        language: track.file.language.clone(),
        label: track.file.label.clone(),
        ..MadeFile::default()
    })
}

/// The folder is a worker's, so the file must be new.
async fn write_next_to(main: &MadeFile, text: &str) -> Result<PathBuf, Fault> {
    let path = main.path.with_file_name(crate::api::id::random("track"));
    let mut file = tokio::fs::File::create_new(&path).await?;
    file.write_all(text.as_bytes()).await?;
    file.flush().await?;
    Ok(path)
}

fn with_timestamp_map(webvtt: &str) -> String {
    let (signature, rest) = webvtt.split_once('\n').unwrap_or((webvtt, ""));
    format!("{signature}\n{TIMESTAMP_MAP}\n{rest}")
}
