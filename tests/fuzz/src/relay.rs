//! Fuzz target for a link between nodes: datagrams of strangers, and any body from the other node.

use std::{net::SocketAddr, time::Duration};

use proto::{
    id::{ShardId, TrackKey},
    media::{Quality, SeqNo},
    time::Instant,
    unit::Bitrate,
};
use sfu_core::{Availability, Encodings, LinkDemand};
use sfu_relay::{
    Alias, Endpoint, Link, Priority, Received, Refusal, Secret, TrackRequest, Transmit, VERSION,
};
use sfu_rtp::srtp::{self, Profile};

struct Discard(Vec<u8>);

impl Transmit for Discard {
    fn bytes(&mut self) -> &mut Vec<u8> {
        &mut self.0
    }

    fn cut(&mut self, start: usize, _: SocketAddr) {
        assert!(self.0.len() - start <= 1_232, "a datagram fits every path");
        self.0.clear();
    }
}

/// Records of kind, step of the packet number, milliseconds passed, length and body. Each is
/// refused unsealed or damaged, and accepted at most once when sealed. Media is sent back, so that
/// reports have something to refer to.
pub fn link(mut data: &[u8]) {
    let (address, track) = (SocketAddr::from(([192, 0, 2, 1], 1)), TrackKey(0));
    // With this secret the inbound link id is 0.
    let secret = Secret::new(&[0; Secret::LEN]).expect("a secret");
    let (_, sealer) = srtp::derive(Profile::AeadAes128Gcm, &[0; 56], false).expect("keys");
    let endpoint = Endpoint { secret, is_initiator: true, version: VERSION, shard: ShardId(0) };
    let mut link = Link::new(&endpoint, ShardId(0), &[address]).expect("a link");
    let rates = [Bitrate::from_kbps(900); 3];
    link.exports.set_demand(track, Alias(0), 1, LinkDemand::up_to(Quality::High), Priority::Camera);
    link.exports.set_source(track, Availability { encodings: Encodings::ALL, rates });
    let (mut now, mut number) = (Instant(0), 0_u64);
    while let Some((&[kind, step, ms, len], rest)) = data.split_first_chunk() {
        let body;
        (body, data) = rest.split_at(usize::from(len).min(rest.len()));
        now = now + Duration::from_millis(ms.into());
        number = number.saturating_add_signed(i64::from(step.cast_signed()).pow(3));
        if let Some(request) = TrackRequest::decode(body) {
            assert_eq!(TrackRequest::decode(&request.encode()), Some(request));
        }
        assert!(link.receive(now, address, &mut body.to_vec()).is_err());
        let [_, _, a, b, c, d, high, low] = number.to_be_bytes();
        let mut datagram =
            [&[0xc0 | VERSION, kind, high, low, a, b, c, d, 0, 0, 0, 0], body].concat();
        sealer.seal_rtp(&mut datagram, 0, 12, SeqNo(number)).expect("a sealed datagram");
        let mut damaged = datagram.clone();
        damaged[usize::from(ms) % datagram.len()] ^= 1;
        assert!(link.receive(now, address, &mut damaged).is_err());
        if let Ok(Received::Media(_, media)) = link.receive(now, address, &mut datagram.clone()) {
            link.send(now, track, media);
        }
        assert_eq!(link.receive(now, address, &mut datagram).err(), Some(Refusal::Replayed));
        link.on_time(now);
        while link.exports.poll_change(now).is_some() {}
        link.transmit(now, &mut Discard(Vec::new()));
        assert!(link.due_at(now) > now, "a served link lets its thread sleep");
    }
}
