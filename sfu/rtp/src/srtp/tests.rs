//! Test vectors of RFC 3711, RFC 7714 and libsrtp, and property tests.

use proptest::prelude::*;

use super::{
    cipher::{Gcm, Tag},
    *,
};

const PROFILES: [Profile; 3] =
    [Profile::Aes128CmSha1_80, Profile::AeadAes128Gcm, Profile::AeadAes256Gcm];

fn hex(text: &str) -> Vec<u8> {
    let digits: Vec<u8> = text.bytes().filter(u8::is_ascii_hexdigit).collect();
    let pairs = digits.chunks(2).map(|pair| std::str::from_utf8(pair).unwrap());
    pairs.map(|pair| u8::from_str_radix(pair, 16).unwrap()).collect()
}

/// Both ends of a connection: what the first seals, the second opens.
fn pair(profile: Profile) -> (Sealer, Opener) {
    let material: Vec<u8> = (1..=255).take(profile.material_len()).collect();
    let (_, sealer) = derive(profile, &material, true).unwrap();
    let (opener, _) = derive(profile, &material, false).unwrap();
    (sealer, opener)
}

/// A pair whose directions have the same master key, as the vectors of libsrtp.
fn pair_of(profile: Profile, key: &str, salt: &str) -> (Sealer, Opener) {
    let material = [hex(key), hex(key), hex(salt), hex(salt)].concat();
    let (opener, sealer) = derive(profile, &material, true).unwrap();
    (sealer, opener)
}

fn rtp(seq: u16, payload: &[u8]) -> Vec<u8> {
    let [high, low] = seq.to_be_bytes();
    let mut packet = vec![0x80, 96, high, low, 0, 0, 0, 9, 0, 0, 0, 7];
    packet.extend_from_slice(payload);
    packet
}

fn rtcp(ssrc: u32) -> Vec<u8> {
    let mut packet = vec![0x80, 201, 0, 1];
    packet.extend_from_slice(&ssrc.to_be_bytes());
    packet.extend_from_slice(b"more of it");
    packet
}

#[test]
fn session_keys_are_those_of_rfc_3711() {
    let key = hex("e1f97a0d3e018be0d64fa32c06de4139");
    let prf = Prf::new(&key, &hex("0ec675ad498afeebb6960b3aabe6")).unwrap();
    assert_eq!(prf.bytes::<16>(0).unwrap()[..], hex("c61e7a93744f39ee10734afe3ff7a087"));
    assert_eq!(prf.bytes::<14>(2).unwrap()[..], hex("30cbbc08863d8c85d49db34a9ae1"));
    assert_eq!(prf.bytes::<20>(1).unwrap()[..], hex("cebe321f6ff7716b6fd4ab49af256a156d38baa4"));
}

#[test]
fn packets_are_sealed_as_libsrtp_does() {
    let plain = hex("800f1234decafbadcafebabe abababababababababababababababab");
    let vectors = [
        (
            pair_of(
                Profile::Aes128CmSha1_80,
                "e1f97a0d3e018be0d64fa32c06de4139",
                "0ec675ad498afeebb6960b3aabe6",
            ),
            "800f1234decafbadcafebabe 4e55dc4ce79978d88ca4d215949d2402 b78d6acc99ea179b8dbb",
        ),
        (
            pair_of(
                Profile::AeadAes128Gcm,
                "000102030405060708090a0b0c0d0e0f",
                "a0a1a2a3a4a5a6a7a8a9aaab",
            ),
            "800f1234decafbadcafebabe c5002ede04cfdd2eb91159e0880aa06e d2976826f796b201df3131a127e8a392",
        ),
    ];
    for ((sealer, opener), sealed) in vectors {
        let mut packet = plain.clone();
        sealer.seal_rtp(&mut packet, 0, 12, SeqNo(0x1234)).unwrap();
        assert_eq!(packet, hex(sealed));
        assert_eq!(packet.len(), plain.len() + sealer.overhead());
        assert_eq!(opener.open_rtp(&mut packet, 12, SeqNo(0x1234)), Ok(plain.len()));
        assert_eq!(packet[..plain.len()], plain);
    }
}

#[test]
fn reports_are_sealed_as_libsrtp_does() {
    let (mut sealer, mut opener) = pair_of(
        Profile::AeadAes128Gcm,
        "000102030405060708090a0b0c0d0e0f",
        "a0a1a2a3a4a5a6a7a8a9aaab",
    );
    let plain = hex("81c8000bcafebabe abababababababababababababababab");
    let mut packet = plain.clone();
    sealer.seal_rtcp(&mut packet, 0).unwrap();
    let sealed = "81c8000bcafebabe c98b8b5df0392a55852b6c21ac8e7025
        c52c6fbea2b3b446ea31123ba88ce61e 80000001";
    assert_eq!(packet, hex(sealed));
    assert_eq!(opener.open_rtcp(&mut packet), Ok(plain.len()));
    assert_eq!(packet[..plain.len()], plain);
}

#[test]
fn reports_of_a_browser_are_opened() {
    // A capture that str0m keeps as a test.
    let material = hex("2cb02346b42276a672cfd143aec2d5ee ddde55f0ad7bcac22666f1c6386173ed
        6eb25cb7d26a61a1ee2c210adae7 60aaa2fd67b672c41aed105f9d36");
    let (mut opener, _) = derive(Profile::Aes128CmSha1_80, &material, false).unwrap();
    let mut packet = hex("80c800063cd7cc13 b7c831dcb776cd8dc26fda1d9bfc8ee6589a1a8a49289cae
        b264200c37d2d0a4afac6385ffc60dec7d06d4873dd3a8cc 80000001 b7bb526521d1e73c0fc0");
    let plain = hex("80c800063cd7cc13e2ee35c8604e618c26f32734000000430000140781ca0006
        3cd7cc130110386e4675326857 66724d4472476634 6f0000");
    assert_eq!(opener.open_rtcp(&mut packet), Ok(56));
    assert_eq!(packet[..56], plain);
}

/// RFC 7714 sections 16 and 17, with AES-256.
#[test]
fn packets_are_sealed_as_rfc_7714_says() {
    let key: Vec<u8> = (0..32).collect();
    let salt = u128::from_str_radix("517569642070726f2071756f", 16).unwrap();
    let cipher = Cipher::Gcm(Gcm::new(&key, salt).unwrap());
    let mut packet = hex("8040f17b8041f8d35501a0b2 47616c6c696120657374206f6d6e697320
        646976697361 20696e207061727465732074726573");
    let tag = cipher.seal_rtp(&mut packet, 12, 0x5501_a0b2, 0xf17b).unwrap();
    let sealed = hex("32b1de78a822fe12ef9f78fa332e33aab18012389a58e2f3b50b2a0276ffae0f1ba6");
    assert_eq!(packet[12..46], sealed);
    assert_eq!(packet[46..], hex("3799b87b")[..]);
    assert!(matches!(tag, Tag::Gcm(_)));
    assert_eq!(tag.as_ref(), hex("7aa3db36dfffd6b0f9bb7878d7a76c13"));

    // Authenticated only: the word behind it does not have the bit of encryption.
    let plain = hex("81c8000d4d6172734e5450314e545032525450200000042a0000e9304c756e61
        deadbeefdeadbeefdeadbeefdeadbeefdeadbeef");
    let tag = hex("91db4afbfeee5a97 8fab439 3ed2615fe");
    let mut packet = [plain.clone(), tag, hex("000005d4")].concat();
    let end = packet.len() - 4;
    let which = (0x4d61_7273, 0x5d4, [0, 0, 5, 0xd4]);
    assert_eq!(cipher.open_rtcp(&mut packet, end, false, which), Ok(plain.len()));
    assert_eq!(packet[..plain.len()], plain);
}

#[test]
fn material_of_another_length_makes_no_keys() {
    for profile in PROFILES {
        assert!(derive(profile, &vec![0; profile.material_len() - 1], true).is_err());
        assert!(derive(profile, &vec![0; profile.material_len() + 1], true).is_err());
    }
}

#[test]
fn a_report_is_taken_once_and_in_any_order() {
    for profile in PROFILES {
        let (mut sealer, mut opener) = pair(profile);
        let mut reports: Vec<Vec<u8>> = (0..200).map(|at| rtcp(at % 2)).collect();
        reports.iter_mut().for_each(|report| sealer.seal_rtcp(report, 0).unwrap());
        reports.reverse();
        for (age, report) in reports.iter().enumerate() {
            // Of each SSRC the newest is one of the first two; the others are remembered within the
            // window.
            let is_known = age < 2 || age - age % 2 < 128;
            assert_eq!(opener.open_rtcp(&mut report.clone()).is_ok(), is_known, "{age}");
            assert_eq!(opener.open_rtcp(&mut report.clone()), Err(SrtpError::Replayed));
        }
    }
}

#[test]
fn a_key_that_is_used_up_seals_nothing() {
    let (mut sealer, _) = pair(Profile::AeadAes128Gcm);
    sealer.rtcp_index = RTCP_INDEX_MAX;
    assert_eq!(sealer.seal_rtcp(&mut rtcp(1), 0), Err(SrtpError::Exhausted));
    let sealed = sealer.seal_rtp(&mut rtp(0, b"x"), 0, 12, SeqNo(INDEX_MAX + 1));
    assert_eq!(sealed, Err(SrtpError::Exhausted));
}

#[test]
fn a_header_with_another_number_is_not_sealed() {
    let (sealer, _) = pair(Profile::AeadAes128Gcm);
    let mut packet = rtp(7, b"x");
    assert_eq!(sealer.seal_rtp(&mut packet, 0, 12, SeqNo(8)), Err(SrtpError::Misnumbered));
    assert_eq!(packet, rtp(7, b"x"));
}

proptest! {
    #[test]
    fn what_is_sealed_is_opened_and_no_bit_may_change(
        which in 0..3_usize,
        index in 0..=INDEX_MAX,
        payload in prop::collection::vec(any::<u8>(), 0..300),
        before in 0..20_usize,
        at in any::<prop::sample::Index>(),
        bit in 0..8,
    ) {
        let (mut sealer, mut opener) = pair(PROFILES[which]);
        let plain = rtp((index & 0xffff) as u16, &payload);
        let mut buffer = vec![0xee; before];
        buffer.extend_from_slice(&plain);
        sealer.seal_rtp(&mut buffer, before, 12, SeqNo(index)).unwrap();
        prop_assert!(buffer[..before].iter().all(|byte| *byte == 0xee));
        let mut sealed = buffer.split_off(before);
        let mut changed = sealed.clone();
        changed[at.index(sealed.len())] ^= 1_u8 << bit;
        prop_assert_eq!(opener.open_rtp(&mut changed, 12, SeqNo(index)), Err(SrtpError::Forged));
        let other = SeqNo(index ^ 0x1_0000);
        prop_assert_eq!(opener.open_rtp(&mut sealed.clone(), 12, other), Err(SrtpError::Forged));
        prop_assert_eq!(opener.open_rtp(&mut sealed, 12, SeqNo(index)), Ok(plain.len()));
        prop_assert_eq!(&sealed[..plain.len()], &plain[..]);

        let plain = [&rtcp(5), &payload[..]].concat();
        let mut report = plain.clone();
        sealer.seal_rtcp(&mut report, 0).unwrap();
        let mut changed = report.clone();
        changed[at.index(report.len())] ^= 1_u8 << bit;
        prop_assert!(opener.open_rtcp(&mut changed).is_err());
        prop_assert_eq!(opener.open_rtcp(&mut report), Ok(plain.len()));
        prop_assert_eq!(&report[..plain.len()], &plain[..]);
    }

    #[test]
    fn any_bytes_are_refused(mut bytes in prop::collection::vec(any::<u8>(), 0..80), len in 0..90_usize) {
        for profile in PROFILES {
            let (_, mut opener) = pair(profile);
            prop_assert!(opener.open_rtp(&mut bytes, len, SeqNo(1)).is_err());
            prop_assert!(opener.open_rtcp(&mut bytes).is_err());
        }
    }
}
