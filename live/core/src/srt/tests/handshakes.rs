//! Cookies, negotiation and rejections.

use std::time::Duration;

use super::*;
use crate::srt::{Rejection, handshake::parse_extensions};

#[test]
fn a_cookie_is_good_only_from_its_address_and_for_a_minute() {
    let datagram = conclusion(0, &[]);
    let connects = |ms, source: &str| {
        matches!(listener().route(at_ms(ms), source.parse().unwrap(), &datagram), Route::Connect(_))
    };

    assert!(connects(0, "192.0.2.1:5000") && connects(59_999, "192.0.2.1:5000"));
    assert!(!connects(60_000, "192.0.2.1:5000"));
    assert!(!connects(0, "192.0.2.1:5001") && !connects(0, "192.0.2.2:5000"));
}

#[test]
fn the_answer_to_an_unverified_address_is_no_longer_than_its_question_and_gets_no_answer() {
    let asked = induction().packet(SocketId(0), &[]);
    let Route::Reply(reply) = listener().route(at_ms(0), address(), &asked) else { panic!() };

    assert_eq!(reply.len(), asked.len());
    assert!(matches!(listener().route(at_ms(0), address(), &reply), Route::Invalid));
}

#[test]
fn a_repeated_request_gets_the_same_socket_and_answer_but_a_new_call_does_not() {
    assert_eq!(request(5, 120, &[]).socket(), request(5, 120, &[]).socket());
    assert_ne!(request(5, 120, &[]).socket(), request(6, 120, &[]).socket());

    let mut connection =
        Connection::accept(at_ms(0), request(5, 120, &[]).negotiate(None).unwrap());
    let first = connection.poll_transmit().unwrap();
    connection.handle_datagram(at_ms(250), conclusion(5, &[]));
    assert_eq!(connection.poll_transmit().unwrap(), first);
}

#[test]
fn the_latency_is_the_callers_within_bounds_and_the_caller_is_told() {
    for (wanted_ms, agreed_ms) in [(0, 120), (800, 800), (60_000, 4_000_u16)] {
        let terms = request(0, wanted_ms, &[]).negotiate(None).unwrap();
        let extensions = parse_extensions(handshake_of(&terms.acceptance).1).unwrap();

        assert_eq!(terms.stream_id.stream, "show");
        assert_eq!(terms.latency, Duration::from_millis(agreed_ms.into()));
        assert_eq!(extensions[0].1[8..10], agreed_ms.to_be_bytes());
    }
}

#[test]
fn both_sides_need_the_same_passphrase_or_none() {
    for key_bytes in [16, 32] {
        let material = key_material(&[0], key_bytes);
        let encrypted = request(0, 120, &[(extension::KEY_REQUEST, &material)]);

        assert!(encrypted.negotiate(Some(PASSPHRASE)).unwrap().acceptance.ends_with(&material));
        assert_eq!(
            encrypted.negotiate(Some("another one")).unwrap_err(),
            Rejection::WrongPassphrase
        );
        assert_eq!(encrypted.negotiate(None).unwrap_err(), Rejection::UnexpectedPassphrase);
    }
    let clear = request(0, 120, &[]);
    assert_eq!(clear.negotiate(Some(PASSPHRASE)).unwrap_err(), Rejection::MissingPassphrase);
}

#[test]
fn what_is_not_supported_is_rejected_with_its_own_code() {
    let mut aes_192 = key_material(&[0], 32);
    aes_192[15] = 6;
    let cases: [(u16, &[u8], u32); 7] = [
        (extension::OPTIONS_REQUEST, &[0; 4], 1_004),
        (extension::OPTIONS_REQUEST, &options(0x40, 0), 1_012),
        (extension::CONGESTION, b"elif", 1_013),
        (extension::FILTER, b",cef", 1_014),
        (extension::GROUP, &[0; 8], 1_015),
        (extension::KEY_REQUEST, &aes_192, 1_017),
        (extension::STREAM_ID, b"", 2_400),
    ];

    for (kind, content, step) in cases {
        let request = request(0, 120, &[(kind, content)]);
        let rejection = request.negotiate(Some(PASSPHRASE)).unwrap_err();
        assert_eq!(handshake_of(&request.reject(rejection)).0.step, step, "{rejection}");
    }
}
