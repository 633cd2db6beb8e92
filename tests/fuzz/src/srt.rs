//! Fuzz target for the SRT listener and its connections.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

use live_core::srt::{Connection, DATAGRAM_BYTES_MAX, Event, Listener, Route};
use proto::time::Instant;

const CALLER: SocketAddr = SocketAddr::V4(SocketAddrV4::new(Ipv4Addr::new(192, 0, 2, 1), 5_000));
/// That of the corpus.
const PASSPHRASE: &str = "a passphrase";
/// Where a handshake has its cookie.
const COOKIE: std::ops::Range<usize> = 44..48;

/// All that a caller sends. The first byte says whether the listener has a passphrase. Each
/// datagram follows a byte for the milliseconds before it, and two for its length.
pub fn caller(data: &[u8]) {
    let Some((flags, mut rest)) = data.split_first() else { return };
    let passphrase = (flags & 1 == 1).then_some(PASSPHRASE);
    let listener = Listener::new(&[0; 32]);
    let mut now = Instant(0);
    let mut cookie: Option<Vec<u8>> = None;
    let mut connection: Option<Connection> = None;
    let mut undelivered_bytes = 0;

    while let Some(([pause_ms, high, low], after)) = rest.split_first_chunk() {
        let length = usize::from(u16::from_be_bytes([*high, *low])).min(after.len());
        let mut datagram = after.get(..length).unwrap_or_default().to_vec();
        rest = after.get(length..).unwrap_or_default();
        now.0 += u64::from(*pause_ms) * 1_000;

        // No mutation would find the cookie.
        if let (None, Some(cookie), Some(field)) = (&connection, &cookie, datagram.get_mut(COOKIE))
        {
            field.copy_from_slice(cookie);
        }
        match (listener.route(now, CALLER, &datagram), &mut connection) {
            (Route::Reply(reply), _) => {
                assert!(reply.len() <= datagram.len(), "an unverified address is sent more");
                cookie = reply.get(COOKIE).map(<[u8]>::to_vec);
            }
            (Route::Connect(request), None) => match request.negotiate(passphrase) {
                Ok(terms) => connection = Some(Connection::accept(now, terms)),
                Err(rejection) => assert!(request.reject(rejection).len() <= datagram.len()),
            },
            (_, Some(connection)) => {
                undelivered_bytes += datagram.len();
                connection.handle_datagram(now, datagram);
                let delivered_bytes = drain(connection, now);
                assert!(delivered_bytes <= undelivered_bytes, "more is delivered than was sent");
                undelivered_bytes -= delivered_bytes;
            }
            (_, None) => {}
        }
    }

    if let Some(connection) = &mut connection {
        drain(connection, Instant(now.0 + 60_000_000));
        assert_eq!(connection.next_timeout(), None, "a silent caller is kept");
    }
}

/// Lets the time pass, and returns how many bytes are delivered.
fn drain(connection: &mut Connection, now: Instant) -> usize {
    connection.handle_timeout(now);
    while let Some(datagram) = connection.poll_transmit() {
        assert!(datagram.len() <= DATAGRAM_BYTES_MAX && datagram.len() % 4 == 0);
    }

    let mut delivered_bytes = 0;
    while let Some(Event::Payload { bytes, .. }) = connection.poll_event(now) {
        delivered_bytes += bytes.len();
    }
    delivered_bytes
}
