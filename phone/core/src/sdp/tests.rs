use super::*;

const KEY_LINE: &str =
    "a=crypto:7 AES_CM_128_HMAC_SHA1_80 inline:AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB|2^31";

fn negotiator(encryption: Encryption) -> Negotiator {
    let policy = MediaPolicy { codecs: PhoneCodec::ALL.to_vec(), encryption };
    Negotiator::new("192.0.2.1:10000".parse().unwrap(), policy, 5, MasterKey([9; 30]))
}

fn description(address: &str, lines: &[&str]) -> Vec<u8> {
    let head = format!("v=0\r\no=- 1 1 IN IP4 {address}\r\ns=-\r\nc=IN IP4 {address}\r\nt=0 0");
    format!("{head}\r\n{}\r\n", lines.join("\r\n")).into_bytes()
}

fn answer(negotiator: &mut Negotiator, lines: &[&str]) -> Result<String, SdpError> {
    negotiator.answer(&description("192.0.2.2", lines)).map(|text| String::from_utf8(text).unwrap())
}

#[test]
fn an_answer_keeps_the_peers_numbers_and_refuses_video() {
    let offer = [
        "m=video 5000 RTP/AVP 96 97",
        "m=audio 4000 RTP/AVP 18 98 0 99 100",
        "a=rtpmap:98 OPUS/48000/2",
        "a=rtpmap:99 telephone-event/8000",
        "a=rtpmap:100 telephone-event/48000",
    ];
    let text = answer(&mut negotiator(Encryption::Disabled), &offer).unwrap();
    assert!(text.contains("m=video 0 RTP/AVP 96\r\nm=audio 10000 RTP/AVP 98 100\r\n"), "{text}");
}

#[test]
fn a_stray_line_a_wrong_origin_and_a_nul_are_skipped() {
    let offer =
        ["o=My PBX 1 2 IN IP4 192.0.2.1", "m=audio 4000 RTP/AVP 8", "stray", "a=sendonly\0"];
    let text = answer(&mut negotiator(Encryption::Disabled), &offer).unwrap();
    assert!(text.contains("a=recvonly"), "{text}");
}

#[test]
fn each_way_to_hold_is_answered_and_only_a_change_raises_the_version() {
    let mut negotiator = negotiator(Encryption::Disabled);
    let audio = "m=audio 4000 RTP/AVP 8";
    let first = answer(&mut negotiator, &[audio]).unwrap();
    assert_eq!(answer(&mut negotiator, &[audio]).unwrap(), first);

    for (direction, expected) in [("a=sendonly", "a=recvonly"), ("a=inactive", "a=inactive")] {
        assert!(answer(&mut negotiator, &[audio, direction]).unwrap().contains(expected));
        assert!(!negotiator.plan().unwrap().sends);
    }
    negotiator.answer(&description("0.0.0.0", &[audio])).unwrap();
    assert!(!negotiator.plan().unwrap().sends);
    assert!(answer(&mut negotiator, &[audio]).unwrap().contains("o=- 5 5 "));
}

#[test]
fn an_offer_of_fax_changes_nothing() {
    let mut negotiator = negotiator(Encryption::Disabled);
    answer(&mut negotiator, &["m=audio 4000 RTP/AVP 8"]).unwrap();
    let plan = negotiator.plan().cloned();

    assert_eq!(answer(&mut negotiator, &["m=image 4002 udptl t38"]), Err(SdpError::NoAudio));
    assert_eq!(answer(&mut negotiator, &["m=audio 4002 RTP/AVP 18"]), Err(SdpError::NoCodec));
    assert_eq!(negotiator.plan().cloned(), plan);
}

#[test]
fn the_policy_decides_about_srtp() {
    let plain = ["m=audio 4000 RTP/AVP 0"];
    let secure = ["m=audio 4000 RTP/SAVP 0", KEY_LINE];
    let uses_keys = |encryption, offer: &[&str]| {
        answer(&mut negotiator(encryption), offer).map(|text| text.contains("a=crypto:7 "))
    };
    assert_eq!(uses_keys(Encryption::Disabled, &secure), Err(SdpError::EncryptionDisabled));
    assert_eq!(uses_keys(Encryption::Allowed, &plain), Ok(false));
    assert_eq!(uses_keys(Encryption::Allowed, &secure), Ok(true));
    assert_eq!(uses_keys(Encryption::Required, &plain), Err(SdpError::NoKey));
}

#[test]
fn an_answer_may_number_a_codec_otherwise_than_the_offer() {
    let mut negotiator = negotiator(Encryption::Disabled);
    negotiator.offer();
    let lines = ["m=audio 4000 RTP/AVP 96", "a=rtpmap:96 opus/48000/2"];
    negotiator.accept(&description("192.0.2.2", &lines)).unwrap();

    let opus =
        Format { payload: Payload::Audio(PhoneCodec::Opus), local_type: 111, remote_type: 96 };
    assert_eq!(negotiator.plan().unwrap().formats, [opus]);
}

#[test]
fn a_call_that_waits_for_its_pin_suits_all_rules_and_then_only_the_chosen() {
    let plain = MediaPolicy { codecs: PhoneCodec::ALL.to_vec(), encryption: Encryption::Disabled };
    let secure = MediaPolicy { codecs: vec![PhoneCodec::Pcma], encryption: Encryption::Required };
    let covering = |audio| {
        let offer = description("192.0.2.2", &[audio]);
        MediaPolicy::covering(&[secure.clone(), plain.clone()], Some(&offer))
    };
    let both = covering("m=audio 4000 RTP/AVP 0 8");
    assert_eq!((both.codecs, both.encryption), (vec![PhoneCodec::Pcma], Encryption::Allowed));
    assert!(covering("m=audio 4000 RTP/AVP 0").codecs.contains(&PhoneCodec::Pcmu));

    let mut call = negotiator(Encryption::Allowed);
    answer(&mut call, &["m=audio 4000 RTP/AVP 8"]).unwrap();
    assert_eq!(call.narrow(secure.clone()), Err(SdpError::NoKey));

    answer(&mut call, &["m=audio 4000 RTP/SAVP 8", KEY_LINE]).unwrap();
    call.narrow(secure).unwrap();
    assert_eq!(answer(&mut call, &["m=audio 4000 RTP/AVP 8"]), Err(SdpError::NoKey));
}

#[test]
fn of_several_audio_sections_the_policy_takes_one_and_refuses_the_others() {
    let plain = "m=audio 4000 RTP/AVP 0";
    let secure = "m=audio 4002 RTP/SAVP 0";
    let only_g729 = "m=audio 4004 RTP/AVP 18";
    let sections = |encryption, offer: &[&str]| {
        let text = answer(&mut negotiator(encryption), offer)?;
        Ok(text
            .lines()
            .filter_map(|line| line.strip_prefix("m=audio "))
            .collect::<Vec<_>>()
            .join(", "))
    };
    for (encryption, offer, expected) in [
        (Encryption::Disabled, &[secure, KEY_LINE, plain][..], Ok("0 RTP/SAVP 0, 10000 RTP/AVP 0")),
        (Encryption::Allowed, &[plain, secure, KEY_LINE], Ok("0 RTP/AVP 0, 10000 RTP/SAVP 0")),
        (Encryption::Allowed, &[secure, plain], Ok("0 RTP/SAVP 0, 10000 RTP/AVP 0")),
        (Encryption::Required, &[plain, secure, KEY_LINE], Ok("0 RTP/AVP 0, 10000 RTP/SAVP 0")),
        (Encryption::Disabled, &[only_g729, plain], Ok("0 RTP/AVP 18, 10000 RTP/AVP 0")),
        (Encryption::Disabled, &[secure, KEY_LINE, only_g729], Err(SdpError::NoCodec)),
    ] {
        assert_eq!(sections(encryption, offer), expected.map(str::to_owned), "{offer:?}");
    }
}

#[test]
fn a_later_offer_keeps_the_section_that_is_in_use() {
    let mut negotiator = negotiator(Encryption::Disabled);
    answer(&mut negotiator, &["m=audio 4000 RTP/AVP 18", "m=audio 4002 RTP/AVP 0"]).unwrap();
    answer(&mut negotiator, &["m=audio 4000 RTP/AVP 0", "m=audio 4002 RTP/AVP 0"]).unwrap();
    assert_eq!(negotiator.plan().unwrap().remote.unwrap().port(), 4002);
}
