//! Tests of reading manifests.

use media_model::{Fault, FaultKind};

use super::{
    addressing::{Addressing, Representation},
    manifest::{Presentation, duration, read_manifest},
};

fn read(attributes: &str, period: &str) -> Result<Presentation, Fault> {
    let text = format!("<?xml version=\"1.0\"?><MPD {attributes}><Period>{period}</Period></MPD>");
    read_manifest(&text, "https://example.org/films/a.mpd?ticket=1")
}

fn video(content: &str) -> String {
    format!(
        r#"<AdaptationSet mimeType="video/mp4">{content}<Representation id="v"/></AdaptationSet>"#
    )
}

fn uris(representation: &Representation) -> Vec<&str> {
    let Addressing::Listed { media, .. } = &representation.addressing else { return Vec::new() };
    media.iter().map(|(_, part)| part.uri.as_str()).collect()
}

#[test]
fn the_best_video_and_the_main_audio_inherit_templates_and_base_urls() {
    let period = r#"<BaseURL>cdn/?a=1&amp;b=2</BaseURL>
        <SegmentTemplate timescale="10" duration="20" startNumber="0"
            initialization="$RepresentationID$.mp4" media="$Bandwidth$/$$$Number%02d$?a&b"/>
        <AdaptationSet contentType="video" mimeType="video/mp4">
            <Representation id="low" bandwidth="90"/><Representation id="high" bandwidth="700"/>
            <Representation id="webm" bandwidth="900" mimeType="video/webm"/>
        </AdaptationSet>
        <AdaptationSet mimeType="audio/mp4"><Representation id="dub" bandwidth="9"/></AdaptationSet>
        <AdaptationSet mimeType="audio/mp4"><Role value="main"/><BaseURL>../audio/</BaseURL>
            <Representation id="main" bandwidth="6"><SegmentTemplate duration="30"/></Representation>
        </AdaptationSet>"#;
    let Presentation { main, audio, .. } =
        read(r#"mediaPresentationDuration="PT4.5S""#, period).unwrap();
    let audio = audio.unwrap();
    assert_eq!(main.base.as_str(), "https://example.org/films/cdn/?a=1&b=2");
    assert_eq!(uris(&main), ["700/$00?a&b", "700/$01?a&b", "700/$02?a&b"]);
    assert_eq!(audio.base.as_str(), "https://example.org/films/audio/");
    assert_eq!((uris(&audio).len(), audio.init.as_ref().unwrap().uri.as_str()), (2, "main.mp4"));
}

#[test]
fn a_timeline_repeats_entries_up_to_the_next_or_to_the_end() {
    let template = r#"<SegmentTemplate media="$Time$" presentationTimeOffset="100"><SegmentTimeline>
        <S t="100" d="2" r="1"/><S d="3" r="-1"/><S t="110" d="5" r="-1"/>
        </SegmentTimeline></SegmentTemplate>"#;
    let found = read(r#"mediaPresentationDuration="PT20S""#, &video(template)).unwrap();
    assert_eq!(uris(&found.main), ["100", "102", "104", "107", "110", "115"]);
}

#[test]
fn what_cannot_become_one_file_is_refused_by_its_kind() {
    let timeline = |media: &str, entry: &str| {
        video(&format!(
            "<SegmentTemplate media=\"{media}\"><SegmentTimeline><S {entry}/></SegmentTimeline>\
             </SegmentTemplate>"
        ))
    };
    for (attributes, period, kind) in [
        (r#"type="dynamic""#, video(""), FaultKind::Endless),
        ("", String::new(), FaultKind::NotMedia),
        ("", "</Period><Period>".to_owned(), FaultKind::Unsupported),
        ("", video("<ContentProtection/>"), FaultKind::Unsupported),
        ("", video(r#"<SegmentBase indexRange="9-3"/>"#), FaultKind::Truncated),
        ("", video(r#"<SegmentTemplate media="a" duration="1"/>"#), FaultKind::Truncated),
        ("", timeline("a", r#"d="0" r="5""#), FaultKind::Truncated),
        ("", timeline("$Number%0999999d$", r#"d="1""#), FaultKind::Truncated),
        ("", timeline("a", r#"d="1" r="18446744073709551615""#), FaultKind::TooLarge),
        ("", "<a>".repeat(100) + &"</a>".repeat(100), FaultKind::Truncated),
    ] {
        assert_eq!(read(attributes, &period).unwrap_err().kind, kind, "{period}");
    }
}

#[test]
fn further_languages_and_subtitles_are_named_in_a_warning() {
    let period = r#"<SegmentTemplate duration="4" initialization="init" media="$Number$"/>
        <AdaptationSet mimeType="video/mp4"><Representation id="v"/></AdaptationSet>
        <AdaptationSet mimeType="audio/mp4" lang="en"><Representation id="aac"/></AdaptationSet>
        <AdaptationSet mimeType="audio/mp4" lang="en"><Representation id="ac3"/></AdaptationSet>
        <AdaptationSet mimeType="audio/mp4" lang="de"><Representation id="dub"/></AdaptationSet>
        <AdaptationSet mimeType="text/vtt" lang="en"><Representation id="vtt"/></AdaptationSet>
        <AdaptationSet mimeType="application/mp4" lang="de"><Representation/></AdaptationSet>"#;
    let offered = read(r#"mediaPresentationDuration="PT8S""#, period).unwrap().offered;
    let expected = "1 of 2 audio tracks and 0 of 2 text tracks are fetched from the source";
    assert_eq!(offered.warning().unwrap(), expected);
}

#[test]
fn durations_have_any_of_their_units() {
    let read = ["PT1H2M3.5S", "P0Y0M1DT0H0M0.000S", "PT90S", "90", "PTinfS"].map(duration);
    assert_eq!(read, [Some(3_723.5), Some(86_400.0), Some(90.0), None, None]);
}

#[test]
fn only_the_audio_may_lack_a_long_last_segment() {
    let period = r#"<SegmentTemplate duration="4" initialization="init" media="$Number$"/>
        <AdaptationSet mimeType="video/mp4"><Representation id="v"/></AdaptationSet>
        <AdaptationSet mimeType="audio/mp4"><Representation id="a"/></AdaptationSet>"#;
    let Presentation { main, audio, .. } =
        read(r#"mediaPresentationDuration="PT10S""#, period).unwrap();

    let may_lack = [main, audio.unwrap()]
        .map(|it| matches!(it.addressing, Addressing::Listed { is_count_estimated: true, .. }));
    assert_eq!(may_lack, [false, true]);
}
