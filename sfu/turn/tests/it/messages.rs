//! Parsers, against the bytes of their specifications.

use sfu_turn::protocol::{
    Credentials, framing,
    proxy::{self, Header},
    stun::{Message, attribute},
};

fn hex(text: &str) -> Vec<u8> {
    let word = |word| u32::from_str_radix(word, 16).unwrap().to_be_bytes();
    text.split_whitespace().flat_map(word).collect()
}

#[test]
fn the_ipv6_response_of_rfc_5769_is_read_unless_damaged() {
    let mut packet = hex("01010048 2112a442 b7e7a701 bc34d686 fa87dfae 8022000b 74657374 20766563
        746f7220 00200014 0002a147 0113a9fa a5d3f179 bc25f4b5 bed2b9d9 00080014 a382954e 4be67bf1
        1784c97c 8292c275 bfe3ed41 80280004 c8fb0b4c");
    let mapped = Message::parse(&packet).unwrap().address(attribute::XOR_MAPPED_ADDRESS);
    assert_eq!(mapped.unwrap().to_string(), "[2001:db8:1234:5678:11:2233:4455:6677]:32853");
    assert!((0..packet.len()).all(|length| Message::parse(&packet[..length]).is_none()));
    packet[30] ^= 1;
    assert!(Message::parse(&packet).is_none());
}

#[test]
fn the_long_term_request_of_rfc_5769_verifies() {
    let packet = hex("00010060 2112a442 78ad3433 c6ad72c0 29da412e 00060012 e3839ee3 8388e383
        aae38383 e382afe3 82b90000 0015001c 662f2f34 39396b39 35346436 4f4c3334 6f4c3946 53547679
        36347341 0014000b 6578616d 706c652e 6f726700 00080014 f6702465 6dd64a3e 02b8e071 2e85c9a2
        8ca89666");
    let user = Credentials { username: "マトリックス".into(), password: "TheMatrIX".into() };
    let message = Message::parse(&packet).unwrap();
    assert!(message.verify(&user.key("example.org")));
    assert!(!message.verify(&user.key("example.com")));
}

#[test]
fn messages_in_a_stream_are_padded_and_bounded() {
    let heads = [[0, 3, 0, 8], [0x40, 0, 0, 5], [0x40, 0, 0xff, 0xff], [0x80, 0, 0, 4]];
    assert_eq!(heads.map(framing::message_length), [Some(28), Some(12), None, None]);
}

#[test]
fn proxy_headers_are_read_to_their_last_byte() {
    let v2 = |rest| hex(&format!("0d0a0d0a 000d0a51 5549540a {rest}"));
    for (header, source) in [
        (b"PROXY TCP6 2001:db8::1 ::1 5 443\r\n".to_vec(), "[2001:db8::1]:5"),
        (b"PROXY UNKNOWN\r\n".to_vec(), ""),
        (v2("2111000c cb007107 0a000001 000501bb"), "203.0.113.7:5"),
        (v2("21210024 20010db8 0 0 1 0 0 0 1 000501bb"), "[2001:db8::1]:5"),
        (v2("20000000"), ""),
    ] {
        let mut read = 0;
        while let Some(Header::Needs(more)) = proxy::parse(&header[..read]) {
            read += more;
        }
        assert_eq!(read, header.len());
        assert_eq!(proxy::parse(&header), Some(Header::Source(source.parse().ok())));
    }
    for bad in [b"GET / HTTP/1.1\r\n".to_vec(), b"PROXY ".repeat(20), v2("2111ffff")] {
        assert_eq!(proxy::parse(&bad), None);
    }
}
