//! A model of a caller, and the tests that drive the listener and its connections with it.

mod delivery;
mod handshakes;

use std::{net::SocketAddr, num::NonZeroU32};

use aws_lc_rs::{
    cipher::{self, EncryptingKey, EncryptionContext, UnboundCipherKey},
    key_wrap::{self, AesKek, KeyWrap as _},
    pbkdf2,
};
use bytes::BufMut as _;
use proto::time::Instant;

use super::{
    ConnectRequest, Connection, Listener, Route, SocketId,
    handshake::{CONCLUSION, Handshake, INDUCTION, extension},
    packet::{ControlType, Header, PacketKind, control_packet, sequence_of},
};

const PASSPHRASE: &str = "a passphrase";
const SALT: [u8; 16] = *b"sixteen of salt.";
const CALLER: SocketId = SocketId(77);

fn listener() -> Listener {
    Listener::new(&[7; 32])
}

fn address() -> SocketAddr {
    "192.0.2.1:5000".parse().unwrap()
}

const fn at_ms(ms: u64) -> Instant {
    Instant(ms * 1_000)
}

fn induction() -> Handshake {
    Handshake {
        version: 4,
        extension_field: 2,
        first_sequence: 0,
        mtu_bytes: 1_500,
        window_packets: 8_192,
        step: INDUCTION,
        socket: CALLER,
        cookie: 0,
    }
}

fn handshake_of(datagram: &[u8]) -> (Handshake, &[u8]) {
    Handshake::parse(Header::parse(datagram).unwrap().1).unwrap()
}

/// The second handshake, with the cookie that the listener gives at the time 0.
fn conclusion(first_sequence: u32, extensions: &[(u16, &[u8])]) -> Vec<u8> {
    let asked = induction().packet(SocketId(0), &[]);
    let Route::Reply(reply) = listener().route(at_ms(0), address(), &asked) else { panic!() };
    let cookie = handshake_of(&reply).0.cookie;

    Handshake { version: 5, step: CONCLUSION, first_sequence, cookie, ..induction() }
        .packet(SocketId(0), extensions)
}

/// A request for the stream `show`. `more` may replace its extensions.
fn request(first_sequence: u32, latency_ms: u16, more: &[(u16, &[u8])]) -> ConnectRequest {
    let options = options(0x3F, latency_ms);
    let usual = [(extension::OPTIONS_REQUEST, &options[..]), (extension::STREAM_ID, b"wohs")];
    let datagram = conclusion(first_sequence, &[more, &usual].concat());

    let Route::Connect(request) = listener().route(at_ms(0), address(), &datagram) else {
        panic!()
    };
    request
}

fn options(flags: u32, latency_ms: u16) -> Vec<u8> {
    [0x0001_0501, flags, latency_ms.into()].into_iter().flat_map(u32::to_be_bytes).collect()
}

/// A connection that has sent its handshake.
fn connect(first_sequence: u32, latency_ms: u16, is_encrypted: bool) -> Connection {
    let material = key_material(&[0], 32);
    let keys = [(extension::KEY_REQUEST, &material[..])];
    let request = request(first_sequence, latency_ms, if is_encrypted { &keys } else { &[] });

    let terms = request.negotiate(is_encrypted.then_some(PASSPHRASE)).unwrap();
    let mut connection = Connection::accept(at_ms(0), terms);
    connection.poll_transmit().unwrap();
    connection
}

/// The key material of one key or two. Keys are numbered from 0, and even numbers are even keys.
fn key_material(numbers: &[u8], key_bytes: u8) -> Vec<u8> {
    let mut numbers = numbers.to_vec();
    numbers.sort_by_key(|number| number % 2);
    let parities = numbers.iter().map(|number| 1 << (number % 2)).sum();
    let keys: Vec<u8> = numbers.iter().flat_map(|number| vec![*number; key_bytes.into()]).collect();

    let mut wrapping_key = vec![0; key_bytes.into()];
    let iterations = NonZeroU32::new(2_048).unwrap();
    let algorithm = pbkdf2::PBKDF2_HMAC_SHA1;
    pbkdf2::derive(algorithm, iterations, &SALT[8..], PASSPHRASE.as_bytes(), &mut wrapping_key);
    let wrap = if key_bytes == 16 { &key_wrap::AES_128 } else { &key_wrap::AES_256 };
    let mut wrapped = vec![0; keys.len() + 8];
    AesKek::new(wrap, &wrapping_key).unwrap().wrap(&keys, &mut wrapped).unwrap();

    let fields = [0x12, 0x20, 0x29, parities, 0, 0, 0, 0, 2, 0, 2, 0, 0, 0, 4, key_bytes / 4];
    [&fields[..], &SALT, &wrapped].concat()
}

/// A data packet whose payload is its index, encrypted with the 256-bit key of this number.
fn data(index: u64, timestamp_us: u32, key: Option<u8>) -> Vec<u8> {
    let sequence = sequence_of(index);
    let mut payload = index.to_be_bytes();
    if let Some(number) = key {
        let mut counter = [0; 16];
        counter[10..14].copy_from_slice(&sequence.to_be_bytes());
        counter.iter_mut().zip(&SALT[..14]).for_each(|(byte, salt)| *byte ^= salt);
        let key = UnboundCipherKey::new(&cipher::AES_256, &[number; 32]).unwrap();
        let context = EncryptionContext::Iv128(counter.into());
        EncryptingKey::ctr(key).unwrap().less_safe_encrypt(&mut payload, context).unwrap();
    }

    let mut packet = Vec::new();
    packet.put_u32(sequence);
    packet.put_u32(0xC000_0000 | key.map_or(0, |number| 1 << (27 + number % 2)));
    packet.put_u32(timestamp_us);
    packet.put_u32(1);
    packet.put_slice(&payload);
    packet
}

fn control(control: ControlType, argument: u32, body: &[u8]) -> Vec<u8> {
    control_packet(control, argument, 0, SocketId(1), body)
}

/// The type, the argument and the words of each control packet that a connection wants sent.
fn feedback(connection: &mut Connection) -> Vec<(ControlType, u32, Vec<u32>)> {
    let read = |datagram: Vec<u8>| {
        let (header, body) = Header::parse(&datagram).unwrap();
        let PacketKind::Control { control, argument } = header.kind else { panic!() };
        assert_eq!(header.destination, CALLER);
        let words = body.as_chunks().0.iter().copied().map(u32::from_be_bytes);
        (control, argument, words.collect())
    };
    std::iter::from_fn(|| connection.poll_transmit()).map(read).collect()
}
