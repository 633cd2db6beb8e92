//! Tests of DTLS handshake retransmission.

use super::*;
use crate::clock::Clock;

/// The packets an endpoint sends until it waits, and its deadline.
fn say(end: &mut dyn DtlsInstance, connected: &mut bool) -> (Vec<Vec<u8>>, Instant) {
    let (mut said, mut buf) = (Vec::new(), vec![0; 2_048]);
    loop {
        match end.poll_output(&mut buf) {
            DtlsOutput::Packet(packet) => said.push(packet.to_vec()),
            DtlsOutput::Connected => *connected = true,
            DtlsOutput::Timeout(at) => return (said, at),
            _ => {}
        }
    }
}

#[test]
fn who_misses_the_end_of_a_handshake_hears_it_again_without_asking() {
    let crypto = keeping(str0m::crypto::from_feature_flags());
    let provider = crypto.dtls_provider;
    let certificate = provider.generate_certificate().unwrap();
    let mut now = Clock::start().now().std;
    let end = |active| {
        let mut end = provider.new_dtls(&certificate, now, DtlsVersion::Dtls12, None).unwrap();
        end.set_active(active);
        end.handle_timeout(now).unwrap();
        end
    };
    let (mut client, mut server) = (end(true), end(false));
    let (mut client_is_in, mut server_is_in) = (false, false);
    // The client's own timer never runs: all that it gets after the loss comes by itself.
    let mut lost = 0;
    for _ in 0..40 {
        for packet in say(&mut *client, &mut client_is_in).0 {
            server.handle_packet(&packet).unwrap();
        }
        let (said, due_at) = say(&mut *server, &mut server_is_in);
        if server_is_in && lost < 3 && !said.is_empty() {
            lost += 1;
        } else {
            said.iter().for_each(|packet| client.handle_packet(packet).unwrap());
        }
        if server_is_in {
            now = now.max(due_at);
            server.handle_timeout(now).unwrap();
        }
    }
    assert_eq!((lost, client_is_in, server_is_in), (3, true, true));

    // Once the client speaks, nothing is repeated any more.
    client.send_application_data(b"hello").unwrap();
    for packet in say(&mut *client, &mut client_is_in).0 {
        server.handle_packet(&packet).unwrap();
    }
    server.handle_timeout(now + Duration::from_secs(1)).unwrap();
    assert!(say(&mut *server, &mut server_is_in).0.is_empty());
}
