//! Tests of SDP parsing and munging.

use super::*;

const ANSWER: &str = "v=0\r\no=- 1 2 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0 1 2\r\na=msid-semantic: WMS xyz\r\n\
m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=ice-ufrag:old\r\na=ice-pwd:oldpw\r\na=candidate:1 1 udp 9 127.0.0.1 7882 typ host ufrag old\r\n\
a=mid:0\r\na=sendonly\r\na=msid:xyz abc\r\na=rtpmap:111 opus/48000/2\r\na=fmtp:111 minptime=10;useinbandfec=1\r\n\
a=ssrc:5 cname:abc\r\na=ssrc:5 msid:xyz abc\r\n\
m=video 9 UDP/TLS/RTP/SAVPF 96\r\na=mid:1\r\na=sendonly\r\na=msid:xyz def\r\na=ssrc-group:FID 6 7\r\na=ssrc:6 msid:xyz def\r\n\
m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:2\r\na=sctp-port:5000\r\n";

fn edit(outbound: Outbound, opus: &str) -> Edit<'static> {
    Edit { outbound, opus: opus.into(), ..Edit::default() }
}

#[test]
fn sections_are_listed_with_their_direction() {
    let lines = lines(ANSWER);
    assert_eq!(lines.len(), 2);
    assert_eq!(lines[0].mid.as_str(), "0");
    assert_eq!(lines[0].kind, MediaKind::Audio);
    assert_eq!(lines[1].direction, Direction::SendOnly);
}

#[test]
fn an_assigned_section_gets_its_names_and_keeps_its_ssrc() {
    let text = rewrite(ANSWER, |line| match line.kind {
        MediaKind::Audio => edit(Outbound::Named("PA_1|TR_2".into(), "TR_2".into()), ""),
        MediaKind::Video => edit(Outbound::Keep, ""),
    });
    assert!(text.contains("a=msid:PA_1|TR_2 TR_2\r\n"));
    assert!(text.contains("a=ssrc:5 msid:PA_1|TR_2 TR_2\r\n"));
    assert!(text.contains("a=ssrc:5 cname:abc\r\n"));
    assert!(text.contains("a=msid:xyz def\r\n"));
    assert!(text.contains("a=msid-semantic: WMS *\r\n"));
}

#[test]
fn an_unassigned_section_is_inactive_and_nameless() {
    let text = rewrite(ANSWER, |line| match line.kind {
        MediaKind::Audio => edit(Outbound::Keep, ""),
        MediaKind::Video => edit(Outbound::Nothing, ""),
    });
    let video = sections(&text).nth(1).unwrap();
    assert!(video.contains("a=inactive\r\n"));
    assert!(!video.contains("msid") && !video.contains("ssrc"), "{video}");
    assert!(sections(&text).nth(2).unwrap().contains("a=sctp-port:5000"));
}

#[test]
fn opus_parameters_are_appended_or_made() {
    let text = rewrite(ANSWER, |_| edit(Outbound::Keep, ";usedtx=1"));
    assert!(text.contains("a=fmtp:111 minptime=10;useinbandfec=1;usedtx=1\r\n"));
    let bare = ANSWER.replace("a=fmtp:111 minptime=10;useinbandfec=1\r\n", "");
    let text = rewrite(&bare, |_| edit(Outbound::Keep, ";usedtx=1"));
    assert!(text.contains("a=fmtp:111 usedtx=1\r\n"));
}

#[test]
fn sources_are_listed_with_their_sections_and_repairs() {
    let found: Vec<_> =
        sources(ANSWER).iter().map(|s| (s.mid.to_string(), s.ssrc.0, s.is_repair)).collect();
    assert_eq!(found, [("0".into(), 5, false), ("1".into(), 7, true), ("1".into(), 6, false)]);
}

#[test]
fn audio_is_repaired_and_not_repeated_where_it_is_said() {
    let offer = ANSWER.replace("SAVPF 111", "SAVPF 63 0 111");
    let offer = offer.replace("a=rtpmap:111", "a=rtpmap:63 red/48000/2\r\na=rtpmap:111");
    let text = rewrite(&offer, |_| Edit { audio_nack: true, plain_first: true, ..Edit::default() });
    assert!(text.contains("m=audio 9 UDP/TLS/RTP/SAVPF 111 63 0\r\n"), "{text}");
    assert_eq!(text.matches("a=rtcp-fb:111 nack\r\n").count(), 1);
    assert!(text.contains("m=video 9 UDP/TLS/RTP/SAVPF 96\r\n"));
}

#[test]
fn pictures_are_wanted_by_the_codec_that_was_wished_for_and_else_by_the_one_offered_first() {
    let section = |mid: &str| {
        format!(
            "m=video 9 UDP/TLS/RTP/SAVPF 96 97 102 103 104 45\r\na=mid:{mid}\r\na=rtpmap:96 VP8/90000\r\n\
             a=rtpmap:97 rtx/90000\r\na=rtpmap:102 H264/90000\r\na=rtpmap:103 rtx/90000\r\na=rtpmap:104 H264/90000\r\n\
             a=rtpmap:45 AV1/90000\r\n"
        )
    };
    let offer = ["v=0\r\n".to_owned(), section("0"), section("1"), section("2")].concat();
    let mid = |mid: &str| Mid::new(mid).unwrap();
    let preferred = preferred(
        &offer,
        &[(mid("1"), Codec::H264), (mid("2"), Codec::Av1), (mid("7"), Codec::Vp9)],
    );
    assert_eq!(preferred[&mid("1")], ["102", "104", "96", "97", "103", "45"]);
    // An answer has what both sides know, in an order of its own.
    let answer = offer.replace("SAVPF 96 97 102 103 104 45", "SAVPF 45 104 102 96 97");
    let text =
        rewrite(&answer, |line| Edit { first: preferred[&line.mid].clone(), ..Edit::default() });
    let listed: Vec<_> = text.lines().filter(|line| line.starts_with("m=")).collect();
    assert_eq!(
        listed,
        [
            "m=video 9 UDP/TLS/RTP/SAVPF 96 97 102 104 45",
            "m=video 9 UDP/TLS/RTP/SAVPF 102 104 96 97 45",
            "m=video 9 UDP/TLS/RTP/SAVPF 45 96 97 102 104",
        ]
    );
}

#[test]
fn fec_is_described_beside_what_it_covers() {
    let offer = ANSWER.replace("SAVPF 96\r\n", "SAVPF 96 49\r\na=rtpmap:49 flexfec-03/90000\r\n");
    let types = fec_types(&offer);
    assert_eq!(types.get(&Mid::new("1").unwrap()), Some(&49));
    assert_eq!((types.len(), fec_types(ANSWER).len()), (1, 0));
    let text = rewrite(ANSWER, |line| Edit {
        outbound: Outbound::Named("PA_1|camera".into(), "TR_2".into()),
        fec: types.get(&line.mid).copied(),
        ..Edit::default()
    });
    let fec = fec_ssrc(Ssrc(6)).0;
    let video = sections(&text).nth(1).unwrap();
    assert!(video.starts_with("m=video 9 UDP/TLS/RTP/SAVPF 96 49\r\n"), "{video}");
    assert!(video.contains(&format!("a=ssrc-group:FEC-FR 6 {fec}\r\n")));
    assert!(video.contains(&format!("a=ssrc:{fec} msid:PA_1|camera TR_2\r\n")));
    assert!(video.contains("a=rtpmap:49 flexfec-03/90000\r\na=fmtp:49 repair-window=10000000\r\n"));
    assert!(!sections(&text).next().unwrap().contains("flexfec"));
    let silent =
        rewrite(ANSWER, |_| Edit { outbound: Outbound::Nothing, fec: Some(49), ..Edit::default() });
    assert!(!silent.contains("FEC-FR") && !silent.contains("a=ssrc"));
}

#[test]
fn fec_that_the_other_side_sends_is_taken_without_a_source_of_ours() {
    let answer =
        ANSWER.replace("a=mid:1\r\na=sendonly\r\na=msid:xyz def\r\n", "a=mid:1\r\na=recvonly\r\n");
    let answer = answer.replace("a=ssrc-group:FID 6 7\r\na=ssrc:6 msid:xyz def\r\n", "");
    let text = rewrite(&answer, |line| Edit {
        outbound: Outbound::Nothing,
        fec: (line.kind == MediaKind::Video).then_some(49),
        ..Edit::default()
    });
    let video = sections(&text).nth(1).unwrap();
    assert!(video.starts_with("m=video 9 UDP/TLS/RTP/SAVPF 96 49\r\n"), "{video}");
    assert!(video.contains("a=recvonly\r\n") && !video.contains("a=ssrc"), "{video}");
    assert!(video.contains("a=rtpmap:49 flexfec-03/90000\r\na=fmtp:49 repair-window=10000000\r\n"));
}

#[test]
fn who_sends_what_again_is_said_for_a_payload_type_or_for_all() {
    let offer = "v=0\r\nm=audio 9 UDP/TLS/RTP/SAVPF 111 63\r\na=rtcp-fb:111 transport-cc\r\na=rtcp-fb:63 nack\r\n\
         m=video 9 UDP/TLS/RTP/SAVPF 96 97\r\na=rtcp-fb:96 nack\r\na=rtcp-fb:97 nack pli\r\n\
         m=video 9 UDP/TLS/RTP/SAVPF 98 99\r\na=rtcp-fb:* nack\r\na=rtcp-fb:5 nack\r\n";
    assert_eq!(nack_types(offer).into_iter().collect::<Vec<_>>(), [63, 96, 98, 99]);
    assert!(nack_types("m=\nm=video\na=rtcp-fb:* nack").is_empty());
}

#[test]
fn an_untouched_description_comes_back_as_it_was() {
    let text = rewrite(ANSWER, |_| Edit::default());
    assert_eq!(text, ANSWER.replace("WMS xyz", "WMS *"));
}

#[test]
fn credentials_are_replaced_everywhere() {
    let old = Credentials { ufrag: "old".into(), password: "oldpw".into() };
    let new = Credentials { ufrag: "new".into(), password: "newpw".into() };
    let text = replace_credentials(ANSWER, &old, &new);
    assert!(text.contains("a=ice-ufrag:new\r\n") && text.contains("a=ice-pwd:newpw\r\n"));
    assert!(text.contains("typ host ufrag new\r\n") && !text.contains("old"));
}

#[test]
fn rids_are_ordered_by_size_whatever_their_names() {
    for (given, sorted) in [
        (vec!["f", "h", "q"], vec!["q", "h", "f"]),
        (vec!["h", "q"], vec!["q", "h"]),
        (vec!["h", "m", "l"], vec!["l", "m", "h"]),
        (vec!["2", "0", "1"], vec!["0", "1", "2"]),
    ] {
        let mut rids: Vec<String> = given.iter().map(|rid| (*rid).to_owned()).collect();
        sort_rids(&mut rids);
        assert_eq!(rids, sorted);
    }
}

#[test]
fn text_that_is_no_description_has_no_sections() {
    assert!(lines("").is_empty());
    assert!(lines("m=audio\n").is_empty());
    assert!(lines("\nm=video 9\na=mid:\n").is_empty());
    let _ = rewrite("m=\nm=audio\na=mid:x\na=fmtp:", |_| edit(Outbound::Nothing, ";x"));
}

#[test]
fn msid_names_are_tokens() {
    assert!(is_msid_name("PA_x|TR_y"));
    assert!(!is_msid_name("a b") && !is_msid_name("") && !is_msid_name(&"x".repeat(65)));
}

#[test]
fn pion_is_recognized_and_its_idle_sections_stay_active_without_a_source() {
    let pion = ANSWER.replace(": WMS xyz", ":WMS *");
    assert!(is_from_pion(&pion));
    assert!(!is_from_pion(ANSWER) && !is_from_pion(&pion.replace("o=-", "o=mozilla")));
    let text = rewrite(ANSWER, |_| edit(Outbound::Idle, ""));
    assert!(lines(&text).iter().all(|line| line.direction == Direction::SendOnly));
    assert!(!text.contains("a=msid:") && sources(&text).is_empty());
}
