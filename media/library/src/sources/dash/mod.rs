//! A static DASH source as one file: the segments of its best video and audio. FFmpeg never sees
//! the manifest, which could make it read local files.

pub(crate) mod addressing;
pub(crate) mod manifest;
#[cfg(test)]
mod tests;
mod xml;

use live_core::hls::Resource;
use media_model::Fault;
use platform_runtime::spawn;
use tokio::sync::watch;

use self::{
    addressing::{Addressing, Part, Representation},
    manifest::{Presentation, read_manifest},
};
use crate::sources::{
    http::Client,
    segments::{
        self, Manifest, Reader, Segments, Track, damaged, mp4::indexed_segments, without_bom,
    },
    target::Target,
};

/// Whether a file that begins so is an MPD. A long comment may hide the root element.
pub(crate) fn is_manifest(head: &[u8]) -> bool {
    let head = String::from_utf8_lossy(head);
    let text = without_bom(&head);
    let is_in_comment = text.rsplit_once("<!--").is_some_and(|(_, rest)| !rest.contains("-->"));
    text.starts_with('<')
        && (text.contains("<MPD")
            || text.contains(":MPD")
            || (text.starts_with("<?xml") && is_in_comment))
}

/// Writes the source of a manifest.
pub(crate) async fn fetch(
    client: &Client,
    manifest: Manifest,
    target: &mut Target,
    progress: &watch::Sender<f64>,
) -> Result<(), Fault> {
    let read = move || read_manifest(&manifest.text, manifest.base.as_str());
    let read = spawn::blocking(read).await.map_err(std::io::Error::other)?;
    let Presentation { main, audio, offered } = read?;
    target.outline.omission = offered.warning();
    let main = track(client, &main).await?;
    let audio = match &audio {
        Some(audio) => Some(track(client, audio).await?),
        None => None,
    };
    segments::write(client, &main, audio.as_ref(), target, progress).await
}

async fn track<'a>(client: &Client, of: &'a Representation) -> Result<Track<'a>, Fault> {
    let resource = |part: &Part| Resource {
        uri: part.uri.as_str().into(),
        range: part.range.clone(),
        key: None,
    };
    let mut segments = Segments { map: of.init.as_ref().map(resource), ..Segments::default() };
    match &of.addressing {
        Addressing::Listed { media, is_count_estimated } => {
            segments.media.extend(media.iter().map(|(start, part)| (*start, resource(part))));
            segments.is_count_estimated = *is_count_estimated;
        }
        Addressing::Indexed(range) => {
            let bytes = |range| Resource { uri: "".into(), range: Some(range), key: None };
            let index = Reader::new(client, &of.base).read(&bytes(range.clone())).await?;
            let listed = indexed_segments(&index, range.start).ok_or_else(|| damaged("index"))?;
            segments.media.extend(listed.into_iter().map(|(start, range)| (start, bytes(range))));
        }
    }
    Ok(Track { base: &of.base, segments })
}
