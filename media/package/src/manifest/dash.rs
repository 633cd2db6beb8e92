//! A static MPD (ISO/IEC 23009-1).

use base64::{Engine as _, engine::general_purpose::STANDARD};
use live_core::hls::Decimal;
use media_model::encryption::DrmSystem;

use super::{Rendition, SegmentUrls, Subtitles, distinct, document, video_range::VideoRange};
use crate::{
    Media, Segment, Signalling, Stream,
    protection::{pssh_data, scheme_name, system_id},
    xml::escape,
};

const NAMESPACES: &str = r#"xmlns="urn:mpeg:dash:schema:mpd:2011" xmlns:cenc="urn:mpeg:cenc:2013" xmlns:mspr="urn:microsoft:playready" xmlns:dashif="https://dashif.org/CPS""#;
const ROLE: &str = "urn:mpeg:dash:role:2011";
const TRANSFER: &str = "urn:mpeg:mpegB:cicp:TransferCharacteristics";

/// The MPD, with an adaptation set for each video codec and range, audio track and language of
/// subtitles.
#[must_use]
pub fn mpd(renditions: &[Rendition<'_>], subtitles: &[Subtitles]) -> String {
    let streams = || renditions.iter().map(|rendition| rendition.stream);
    let duration =
        Decimal::Millis(streams().map(|stream| stream.track.end_ms()).max().unwrap_or(0));
    let is_listed =
        renditions.iter().any(|rendition| matches!(rendition.segment_urls, SegmentUrls::Listed(_)));
    let profile = if is_listed { "isoff-main" } else { "isoff-live" };
    let mut lines = vec![
        r#"<?xml version="1.0" encoding="UTF-8"?>"#.to_owned(),
        format!(
            r#"<MPD {NAMESPACES} profiles="urn:mpeg:dash:profile:{profile}:2011" type="static" minBufferTime="PT2S" mediaPresentationDuration="PT{duration}S">"#
        ),
        r#"<Period id="0" start="PT0S">"#.to_owned(),
    ];
    let sets = distinct(renditions.iter().map(set_of));
    let audio: Vec<_> = renditions.iter().filter(|it| !it.stream.track.is_video()).collect();
    for (id, set) in sets.iter().enumerate() {
        let members: Vec<_> =
            renditions.iter().filter(|rendition| set_of(rendition) == *set).collect();
        // Without roles, players choose among audio tracks by their bitrates.
        let position = audio.iter().position(|it| set_of(it) == *set).filter(|_| audio.len() > 1);
        let dub = members.first().and_then(|first| first.dub_name(&audio));
        let further = if dub.is_some() { "dub" } else { "alternate" };
        let role = position.map(|position| if position == 0 { "main" } else { further });
        adaptation_set(&mut lines, id, &members, role, dub.as_deref());
    }
    lines.extend(text_sets(sets.len(), subtitles));
    lines.extend(["</Period>".into(), "</MPD>".into()]);
    document(&lines)
}

/// An MPD of one period that another program has written, with subtitles.
#[must_use]
pub fn mpd_with_subtitles(mpd: &str, subtitles: &[Subtitles]) -> String {
    let sets = document(&text_sets(mpd.matches("<AdaptationSet").count(), subtitles));
    mpd.replacen("</Period>", &format!("{sets}</Period>"), 1)
}

/// The lines of the adaptation sets of subtitles.
fn text_sets(first_id: usize, subtitles: &[Subtitles]) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, track) in (first_id..).zip(subtitles) {
        let language = escape(&track.language);
        let url = escape(&track.url);
        lines.push(format!(
            r#"<AdaptationSet id="{id}" contentType="text" mimeType="text/vtt" lang="{language}">"#
        ));
        if track.is_automatic || !track.label.is_empty() {
            lines.push(format!("<Label>{}</Label>", escape(&track.name(subtitles))));
        }
        lines.extend([
            format!(r#"<Role schemeIdUri="{ROLE}" value="subtitle"/>"#),
            format!(r#"<Representation id="text-{id}" bandwidth="256"><BaseURL>{url}</BaseURL></Representation>"#),
            "</AdaptationSet>".into(),
        ]);
    }
    lines
}

/// Equal for renditions between which a player may switch.
fn set_of<'a>(rendition: &'a Rendition<'_>) -> (&'a str, VideoRange) {
    let track = &rendition.stream.track;
    let name = if track.is_video() {
        track.codec().split('.').next().unwrap_or_default()
    } else {
        &rendition.id
    };
    (name, VideoRange::of(track))
}

fn adaptation_set(
    lines: &mut Vec<String>,
    id: usize,
    members: &[&Rendition<'_>],
    role: Option<&str>,
    label: Option<&str>,
) {
    let Some(first) = members.first() else { return };
    let kind = if first.stream.track.is_video() { "video" } else { "audio" };
    let starts = |stream: &Stream| -> Vec<u64> {
        stream.segments().map(|(_, segment)| stream.track.ms(segment.start)).collect()
    };
    let is_aligned = distinct(members.iter().map(|member| starts(member.stream))).len() == 1;
    let mut tag = format!(
        r#"<AdaptationSet id="{id}" contentType="{kind}" mimeType="{kind}/mp4" segmentAlignment="{is_aligned}""#
    );
    if let Some(language) = first.language_tag().filter(|_| kind == "audio") {
        tag += &format!(r#" lang="{}""#, escape(&language));
    }
    lines.push(tag + ">");
    let is_shared = members.iter().all(|member| member.protection == first.protection);
    if is_shared {
        content_protection(lines, first);
    }
    if let Some(transfer) = VideoRange::of(&first.stream.track).transfer() {
        lines.push(format!(
            r#"<SupplementalProperty schemeIdUri="{TRANSFER}" value="{transfer}"/>"#
        ));
    }
    lines.extend(label.map(|label| format!("<Label>{}</Label>", escape(label))));
    lines.extend(role.map(|role| format!(r#"<Role schemeIdUri="{ROLE}" value="{role}"/>"#)));
    for member in members {
        let (stream, id) = (member.stream, escape(&member.id));
        let (codec, bandwidth) = (stream.track.codec(), stream.peak_bitrate());
        let tag = format!(r#"<Representation id="{id}" codecs="{codec}" bandwidth="{bandwidth}""#);
        lines.push(match stream.track.media() {
            Media::Video { width, height } => {
                let rate = stream.track.millihertz();
                let rate = if rate % 1_000 == 0 { format!("{}", rate / 1_000) } else { format!("{rate}/1000") };
                format!(r#"{tag} width="{width}" height="{height}" frameRate="{rate}">"#)
            }
            Media::Audio { sample_rate, channels } => format!(
                r#"{tag} audioSamplingRate="{sample_rate}"><AudioChannelConfiguration schemeIdUri="urn:mpeg:dash:23003:3:audio_channel_configuration:2011" value="{channels}"/>"#
            ),
        });
        if !is_shared {
            content_protection(lines, member);
        }
        segments(lines, member);
        lines.push("</Representation>".into());
    }
    lines.push("</AdaptationSet>".into());
}

fn content_protection(lines: &mut Vec<String>, rendition: &Rendition<'_>) {
    let Some(protection) = rendition.protection else { return };
    lines.push(format!(
        r#"<ContentProtection schemeIdUri="urn:mpeg:dash:mp4protection:2011" value="{}" cenc:default_KID="{}"/>"#,
        scheme_name(protection.scheme),
        protection.key.id
    ));
    let mut add = |system, value: &str, content: String| {
        let id = system_id(system);
        lines.push(format!(
            r#"<ContentProtection schemeIdUri="urn:uuid:{id}" value="{value}">{content}</ContentProtection>"#
        ));
    };
    for Signalling { system, pssh, .. } in &protection.systems {
        let element = format!("<cenc:pssh>{}</cenc:pssh>", STANDARD.encode(pssh));
        match system {
            DrmSystem::Widevine => add(*system, "Widevine", element),
            DrmSystem::PlayReady => {
                let object = STANDARD.encode(pssh_data(pssh).unwrap_or_default());
                add(*system, "MSPR 2.0", format!("{element}<mspr:pro>{object}</mspr:pro>"));
            }
            DrmSystem::FairPlay | DrmSystem::ClearKey => {}
        }
    }
    // Without a `pssh`: dash.js would take it for a list of key ids.
    if let Some(url) = rendition.clear_key_url() {
        let licence = format!("<dashif:Laurl>{}</dashif:Laurl>", escape(url));
        add(DrmSystem::ClearKey, "ClearKey1.0", licence);
    }
}

fn segments(lines: &mut Vec<String>, rendition: &Rendition<'_>) {
    let (timescale, init) = (rendition.stream.track.timescale, escape(&rendition.init_url));
    match &rendition.segment_urls {
        SegmentUrls::Numbered(before, after) => {
            let media = escape(&format!("{before}$Number${after}"));
            lines.push(format!(
                r#"<SegmentTemplate timescale="{timescale}" initialization="{init}" media="{media}" startNumber="1">"#
            ));
            lines.extend([timeline(rendition.stream), "</SegmentTemplate>".into()]);
        }
        SegmentUrls::Listed(urls) => {
            lines.push(format!(
                r#"<SegmentList timescale="{timescale}"><Initialization sourceURL="{init}"/>"#
            ));
            lines.push(timeline(rendition.stream));
            lines
                .extend(urls.iter().map(|url| format!(r#"<SegmentURL media="{}"/>"#, escape(url))));
            lines.push("</SegmentList>".into());
        }
    }
}

fn timeline(stream: &Stream) -> String {
    let element = |run: &[Segment]| {
        let Segment { start, duration, .. } = run.first()?;
        Some(match run.len() - 1 {
            0 => format!(r#"<S t="{start}" d="{duration}"/>"#),
            repeats => format!(r#"<S t="{start}" d="{duration}" r="{repeats}"/>"#),
        })
    };
    let runs = stream.segments.chunk_by(|one, next| one.duration == next.duration);
    format!("<SegmentTimeline>{}</SegmentTimeline>", runs.filter_map(element).collect::<String>())
}
