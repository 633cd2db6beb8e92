//! Tests of SDP and ICE candidate parsing.

use super::*;

const CHROMIUM: &str = "v=0\r\no=- 1 2 IN IP4 127.0.0.1\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0 1 2 3\r\n\
m=audio 9 UDP/TLS/RTP/SAVPF 111 63\r\na=mid:0\r\na=sendrecv\r\na=msid:s1 mic-1\r\na=rtpmap:111 opus/48000/2\r\n\
m=video 9 UDP/TLS/RTP/SAVPF 96\r\na=mid:1\r\na=sendonly\r\na=msid:- cam-1\r\na=rid:q send\r\n\
m=video 9 UDP/TLS/RTP/SAVPF 96\r\na=mid:2\r\na=recvonly\r\n\
m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:3\r\na=sctp-port:5000\r\n";

fn check(sdp: &str, expected: &[(&str, MediaKind, Option<&str>)]) {
    let found = sending(sdp);
    let found: Vec<_> = found.iter().map(|s| (s.mid.as_str(), s.kind, s.cid.as_deref())).collect();
    assert_eq!(found, expected);
}

#[test]
fn only_sections_that_send_audio_or_pictures_are_found() {
    use MediaKind::{Audio, Video};
    check(CHROMIUM, &[("0", Audio, Some("mic-1")), ("1", Video, Some("cam-1"))]);
}

#[test]
fn braces_of_firefox_ids_are_kept_and_bundle_only_sections_count() {
    let sdp = "v=0\r\nm=audio 0 UDP/TLS/RTP/SAVPF 109\r\na=bundle-only\r\na=sendrecv\r\na=mid:7\r\n\
               a=msid:{11} {2f3c-9}\r\n";
    check(sdp, &[("7", MediaKind::Audio, Some("{2f3c-9}"))]);
}

#[test]
fn rejected_sections_are_left_out() {
    check("v=0\nm=audio 0 UDP/TLS/RTP/SAVPF 0\na=mid:0\na=sendrecv\na=msid:a b\n", &[]);
}

#[test]
fn ids_are_also_read_from_source_lines() {
    let sdp =
        "v=0\nm=video 9 UDP/TLS/RTP/SAVPF 96\na=mid:v\na=ssrc:1 cname:x\na=ssrc:1 msid:s cam\n";
    check(sdp, &[("v", MediaKind::Video, Some("cam"))]);
}

#[test]
fn a_section_without_an_id_is_found_without_one() {
    check("m=video 9 X 96\na=mid:v\na=msid:alone\n", &[("v", MediaKind::Video, None)]);
}

#[test]
fn text_that_is_no_description_has_no_sections() {
    for text in ["", "m=", "m=audio", "a=mid:0", "m=audio 9\na=mid:\n", "\u{0}\u{ffff}m=\n\n"] {
        check(text, &[]);
    }
}

#[test]
fn candidates_are_read_with_any_fields_missing() {
    let full = r#"{"candidate":"candidate:1 1 udp 1 10.0.0.1 9 typ host","sdpMid":"0","sdpMLineIndex":0,"usernameFragment":"x"}"#;
    assert_eq!(parse_candidate(full).unwrap().sdp_mline_index, Some(0));
    assert_eq!(parse_candidate(r#"{"candidate":""}"#).unwrap().candidate, "");
    assert_eq!(parse_candidate(r#"{"candidate":"c","sdpMid":null}"#).unwrap().sdp_mid, None);
}

#[test]
fn candidates_that_are_not_json_or_too_large_are_refused() {
    assert_eq!(parse_candidate("candidate:1"), Err(CandidateError));
    assert_eq!(parse_candidate(r#"{"candidate":1}"#), Err(CandidateError));
    let large = format!(r#"{{"candidate":"{}"}}"#, "x".repeat(CANDIDATE_BYTES_MAX));
    assert_eq!(parse_candidate(&large), Err(CandidateError));
}

#[test]
fn candidates_are_written_with_all_three_fields() {
    let json = candidate_json("candidate:1", "0", 0);
    let read = parse_candidate(&json).unwrap();
    assert_eq!(read.sdp_mid.as_deref(), Some("0"));
    assert_eq!(read.sdp_mline_index, Some(0));
}

#[test]
fn candidates_are_told_with_the_section_they_stand_in() {
    let sdp = "v=0\r\nm=audio 0 X 0\r\na=mid:0\r\nm=video 9 X 96\r\na=mid:cam\r\na=candidate:1 1 udp 5 192.0.2.1 7882 typ host\r\n\
               a=candidate:1 1 udp 5 192.0.2.1 7882 typ host\r\na=end-of-candidates\r\n";
    let found = candidates(sdp);
    let [only] = found.as_slice() else { panic!("{found:?}") };
    let candidate = parse_candidate(only).unwrap();
    assert_eq!(candidate.candidate, "candidate:1 1 udp 5 192.0.2.1 7882 typ host");
    assert_eq!((candidate.sdp_mid.as_deref(), candidate.sdp_mline_index), (Some("cam"), Some(1)));
    assert!(candidates("v=0\r\n").is_empty());
}

const CODECS: &str = "v=0\r\ns=-\r\n\
m=video 9 X 96 97 102 103\r\na=mid:0\r\na=sendrecv\r\na=rtpmap:96 VP8/90000\r\na=rtpmap:97 rtx/90000\r\na=fmtp:97 apt=96\r\n\
a=rtpmap:102 H264/90000\r\na=rtcp-fb:102 nack\r\na=fmtp:102 packetization-mode=1\r\na=rtpmap:103 rtx/90000\r\na=fmtp:103 apt=102\r\n\
m=video 9 X 102\r\na=mid:1\r\na=recvonly\r\na=rtpmap:102 H264/90000\r\n\
m=video 9 X 102\r\na=mid:2\r\na=sendonly\r\na=rtpmap:102 H264/90000\r\n";

#[test]
fn a_codec_is_taken_out_where_the_client_sends_and_has_others() {
    let sdp = without_codecs(CODECS.to_owned(), &[Codec::H264]);
    let expected = CODECS
        .replace("m=video 9 X 96 97 102 103", "m=video 9 X 96 97")
        .replace(
            "a=rtpmap:102 H264/90000\r\na=rtcp-fb:102 nack\r\na=fmtp:102 packetization-mode=1\r\n",
            "",
        )
        .replace("a=rtpmap:103 rtx/90000\r\na=fmtp:103 apt=102\r\n", "");
    assert_eq!(sdp, expected);
    assert_eq!(without_codecs(CODECS.to_owned(), &[Codec::Av1]), CODECS);
}

#[test]
fn every_section_needs_a_codec_of_the_node() {
    assert!(has_codecs(CODECS, &[Codec::H264]));
    assert!(!has_codecs(CODECS, &[Codec::Vp8, Codec::Opus]));
    assert!(has_codecs("v=0\r\nm=application 9 X webrtc-datachannel\r\n", &[]));
}
