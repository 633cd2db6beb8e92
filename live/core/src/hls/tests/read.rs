//! Tests of the HLS playlist parser.

use std::time::Duration;

use crate::hls::{MediaPlaylist, Playlist, PlaylistError, read_playlist};

#[test]
fn of_several_renditions_the_best_is_chosen() {
    let text = "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=500000,RESOLUTION=640x360\nlow.m3u8\n#EXT-X-STREAM-INF:PROGRAM-ID=1, BANDWIDTH=2000000\r\nhigh.m3u8?a=b:c\r\n";
    let stream = "high.m3u8?a=b:c".into();
    assert_eq!(read_playlist(text), Ok(Playlist::Multivariant { stream, audio: None }));
}

#[test]
fn audio_that_is_a_rendition_of_its_own_is_found() {
    let text = "#EXTM3U\n\
        #EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"low\",NAME=\"a, b\",DEFAULT=YES,URI=\"low.m3u8\"\n\
        #EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID=\"high\",NAME=\"en\",URI=\"text.m3u8\"\n\
        #EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"high\",NAME=\"en\",URI=\"en.m3u8?a=1,b=2\"\n\
        #EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"high\",NAME=\"fr\",DEFAULT=YES,URI=\"fr.m3u8\"\n\
        #EXT-X-STREAM-INF:BANDWIDTH=2000000,CODECS=\"avc1.64001f,mp4a.40.2\",AUDIO=\"high\"\nvideo.m3u8\n\
        #EXT-X-STREAM-INF:BANDWIDTH=500000,AUDIO=\"low\"\nlow-video.m3u8\n";
    let chosen = |stream: &str, audio: Option<&str>| {
        let (stream, audio) = (stream.to_owned(), audio.map(str::to_owned));
        Ok(Playlist::Multivariant { stream, audio })
    };
    assert_eq!(read_playlist(text), chosen("video.m3u8", Some("fr.m3u8")));
    let other = text.replace("DEFAULT=YES,", "");
    assert_eq!(read_playlist(&other), chosen("video.m3u8", Some("en.m3u8?a=1,b=2")));
    let with_video = text.replace(",URI=", ",X-URI=");
    assert_eq!(read_playlist(&with_video), chosen("video.m3u8", None));
}

#[test]
fn segments_are_found_with_their_numbers() {
    let text = "#EXTM3U\n#EXT-X-VERSION:3\n#EXT-X-TARGETDURATION:6\n#EXT-X-MEDIA-SEQUENCE:41\n#EXT-X-KEY:METHOD=NONE\n#EXTINF:5.9,\na.ts\n#EXT-X-DISCONTINUITY\n#EXTINF:6,\nhttps://b.example/b.ts\n#EXT-X-ENDLIST\n";
    let segments = ["a.ts", "https://b.example/b.ts"].map(String::from).into();
    let media = MediaPlaylist { target: Duration::from_secs(6), first: 41, segments, ended: true };
    assert_eq!(read_playlist(text), Ok(Playlist::Media(media)));
}

#[test]
fn what_cannot_be_followed_is_refused_with_its_reason() {
    for (text, error) in [
        ("", PlaylistError::NotHls),
        ("<html>", PlaylistError::NotHls),
        ("#EXTM3U\n#EXT-X-TARGETDURATION:1e99\n", PlaylistError::NotHls),
        ("#EXTM3U\n#EXT-X-KEY:METHOD=AES-128,URI=\"k\"\n", PlaylistError::Encrypted),
        ("#EXTM3U\n#EXT-X-MAP:URI=\"init.mp4\"\n", PlaylistError::Mp4),
        ("#EXTM3U\n#EXT-X-BYTERANGE:188@0\nall.ts\n", PlaylistError::ByteRanges),
    ] {
        assert_eq!(read_playlist(text), Err(error), "{text}");
    }
}

#[test]
fn a_variant_with_video_beats_audio_of_a_higher_bandwidth() {
    let text = "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=900,CODECS=\"mp4a.40.2\"\naudio.m3u8\n\
        #EXT-X-STREAM-INF:BANDWIDTH=500,CODECS=\"mp4a.40.2,avc1.42c00c\"\nvideo.m3u8\n";
    assert_eq!(read_playlist(&text.replace("=900", "=900,RESOLUTION=0x0")), read_playlist(text));
    let stream = "video.m3u8".into();
    assert_eq!(read_playlist(text), Ok(Playlist::Multivariant { stream, audio: None }));
}
