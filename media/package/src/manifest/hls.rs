//! What the HLS playlists (RFC 8216) of a presentation hold.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use live_core::hls::{Alternative, Decimal, KeyInfo, Line, PlaylistWriter, StreamInfo};
use media_model::encryption::EncryptionScheme;

use super::{Rendition, Subtitles, distinct, video_range::VideoRange};
use crate::{Media, Stream, protection::hls_method};

/// Ends the tag of a key that players fetch as it is.
const IDENTITY: &str = ",KEYFORMAT=\"identity\"";

/// The playlist that lists all others. Each video is a variant, and all share the audio. Audio in
/// another codec than the first is left out: players refuse a variant unless they know all codecs.
#[must_use]
pub fn multivariant_playlist(renditions: &[Rendition<'_>], subtitles: &[Subtitles]) -> String {
    let (mut variants, mut audio): (Vec<_>, Vec<_>) =
        renditions.iter().partition(|rendition| rendition.stream.track.is_video());
    let first = audio.first().map(|rendition| codec_family(rendition));
    audio.retain(|rendition| Some(codec_family(rendition)) == first);
    let has_video = !variants.is_empty();
    if !has_video {
        variants.extend(audio.first());
        // A single audio track is the variant itself, and needs no group.
        audio.truncate(if audio.len() == 1 { 0 } else { audio.len() });
    }

    let mut out = PlaylistWriter::default();
    out.push(Line::Start(6));
    if renditions.iter().all(|rendition| rendition.stream.is_independent()) {
        out.push(Line::IndependentSegments);
    }
    let systems = renditions
        .iter()
        .filter_map(|rendition| rendition.protection)
        .flat_map(|protection| &protection.systems);
    let keys = distinct(systems.map(|system| system.hls_attributes.as_str()));
    out.extend(keys.into_iter().map(Line::SessionKey));
    for (position, rendition) in audio.iter().enumerate() {
        out.push(Line::Media(&audio_track(rendition, audio.split_at(position).0, &audio)));
    }
    out.extend(subtitle_tracks(subtitles).iter().map(Line::Media));

    let has_hdr = variants.iter().any(|it| VideoRange::of(&it.stream.track) != VideoRange::Sdr);
    for variant in variants {
        let with_audio = |rate: fn(&Stream) -> u64| {
            let own = if has_video || audio.is_empty() { rate(variant.stream) } else { 0 };
            own + audio.iter().map(|audio| rate(audio.stream)).max().unwrap_or(0)
        };
        let parts = [variant].into_iter().chain(audio.iter().copied());
        let codecs = distinct(parts.map(|part| part.stream.track.codec())).join(",");
        let track = &variant.stream.track;
        let resolution = match track.media() {
            Media::Video { width, height } => Some((width, height)),
            Media::Audio { .. } => None,
        };
        let info = StreamInfo {
            peak_bps: with_audio(Stream::peak_bitrate),
            average_bps: Some(with_audio(Stream::average_bitrate)),
            codecs: Some(&codecs),
            has_codecs_last: false,
            resolution,
            frame_rate: resolution.map(|_| Decimal::Millis(track.millihertz())),
            video_range: has_hdr.then(|| VideoRange::of(track).name()),
        };
        out.push(Line::Variant(&info, &variant.playlist_url));
    }
    out.finish()
}

/// A multivariant playlist that another program has written, with subtitles.
#[must_use]
pub fn playlist_with_subtitles(playlist: &str, subtitles: &[Subtitles]) -> String {
    PlaylistWriter::with_tracks(playlist, &subtitle_tracks(subtitles))
}

fn subtitle_tracks(all: &[Subtitles]) -> Vec<Alternative<'_>> {
    let tracks = all.iter().map(|track| Alternative {
        is_subtitles: true,
        group: "text",
        name: track.name(all),
        language: Some(track.language.clone()),
        is_autoselected: true,
        is_machine_generated: track.is_automatic,
        uri: Some(&track.url),
        ..Alternative::default()
    });
    tracks.collect()
}

/// The codec without the profile of AAC.
fn codec_family<'a>(rendition: &Rendition<'a>) -> &'a str {
    let codec = rendition.stream.track.codec();
    if codec.starts_with("mp4a.40.") { "aac" } else { codec }
}

/// One of `all` audio tracks, which follows the `earlier` ones.
fn audio_track<'a>(
    rendition: &'a Rendition<'a>,
    earlier: &[&Rendition<'a>],
    all: &[&Rendition<'a>],
) -> Alternative<'a> {
    let tag = rendition.language_tag();
    let numbered = || format!("{} {}", tag.as_deref().unwrap_or("audio"), earlier.len() + 1);
    let channels = match rendition.stream.track.media() {
        Media::Audio { channels, .. } => channels,
        Media::Video { .. } => 0,
    };

    // A player that goes by the viewer's language must not pick a commentary (section 4.3.4.1.1).
    let is_repeated = earlier.iter().any(|other| other.language_tag() == tag);
    // Nor a dub: many who have its language understand the original, which may be in the same.
    let is_further_dub = rendition.dub.is_some() && !earlier.is_empty();
    Alternative {
        is_subtitles: false,
        group: "audio",
        name: rendition.dub_name(all).unwrap_or_else(numbered),
        language: tag,
        is_default: earlier.is_empty(),
        is_autoselected: !is_repeated && !is_further_dub,
        is_machine_generated: rendition.dub.is_some_and(|dub| dub.is_automatic),
        channels: Some(channels.into()),
        uri: Some(&rendition.playlist_url),
    }
}

/// The playlist of a rendition's segments. `longest_ms` is the longest segment of the whole
/// presentation, because its playlists must have one target duration (section 6.2.4).
#[must_use]
pub fn media_playlist(rendition: &Rendition<'_>, longest_ms: u64) -> String {
    playlist_with(rendition, longest_ms, &key_attributes(rendition))
}

/// The same without the URL of a key for samples, so that players ask for a ClearKey licence. With
/// `cbcs`, hls.js prefers that URL and then cannot decrypt.
#[must_use]
pub fn media_playlist_by_licence(rendition: &Rendition<'_>, longest_ms: u64) -> String {
    let mut keys = key_attributes(rendition);
    keys.retain(|key| !key.ends_with(IDENTITY));
    playlist_with(rendition, longest_ms, &keys)
}

fn playlist_with(rendition: &Rendition<'_>, longest_ms: u64, keys: &[String]) -> String {
    let stream = rendition.stream;
    let mut out = head(longest_ms.max(stream.longest_segment_ms()));
    let map = [Line::Map { uri: &rendition.init_url, bytes: None }];
    let keys = keys.iter().map(|key| Line::Key(key));
    // A key of `AES-128` would apply to an init segment behind it; other keys must precede theirs.
    if rendition.protection.is_some_and(|protection| protection.is_of_samples()) {
        out.extend(keys.chain(map));
    } else {
        out.extend(map.into_iter().chain(keys));
    }
    for (number, segment) in stream.segments() {
        let duration = Decimal::Millis(stream.segment_ms(segment));
        out.push(Line::Segment(duration, &rendition.segment_url(number)));
    }
    out.push(Line::End);
    out.finish()
}

/// The playlist of subtitles, whose one segment is the whole file.
#[must_use]
pub fn subtitle_playlist(url: &str, duration_ms: u64) -> String {
    let mut out = head(duration_ms);
    out.extend([Line::Segment(Decimal::Millis(duration_ms), &url), Line::End]);
    out.finish()
}

fn head(longest_ms: u64) -> PlaylistWriter<'static> {
    let target_s = ((longest_ms + 500) / 1_000).max(1);
    let mut out = PlaylistWriter::default();
    out.extend([Line::Start(6), Line::TargetDuration(target_s), Line::MediaSequence(1), Line::Vod]);
    out
}

/// The attribute list of each key.
fn key_attributes(rendition: &Rendition<'_>) -> Vec<String> {
    let Some(protection) = rendition.protection else { return Vec::new() };
    let mut keys: Vec<_> =
        protection.systems.iter().map(|system| system.hls_attributes.clone()).collect();
    if let Some(uri) = rendition.clear_key_url() {
        let iv = match protection.scheme {
            EncryptionScheme::Aes128 => protection.key.iv,
            EncryptionScheme::Cenc => None,
            EncryptionScheme::Cbcs => Some(protection.iv()),
        };
        let iv = iv.map(u128::from_be_bytes);
        let method = hls_method(protection.scheme);
        let format = protection.is_of_samples().then_some("identity");
        keys.push(KeyInfo { method, uri, iv, format, ..KeyInfo::default() }.attributes());
        // For players that ask for a ClearKey licence instead, such as hls.js.
        if protection.is_of_samples() {
            let uri = &format!("data:text/plain;base64,{}", STANDARD.encode(protection.key.id.0));
            let format = Some("org.w3.clearkey");
            keys.push(KeyInfo { method, uri, format, ..KeyInfo::default() }.attributes());
        }
    }
    keys
}
