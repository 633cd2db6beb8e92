//! Fuzz target for SRTP rekeying: packets protected with other keys and replays are never accepted.

use std::{collections::HashSet, time::Duration};

use proto::{
    media::{RtpTime, SeqNo, Ssrc},
    time::Instant,
};
use sfu_rtp::{
    inbound::MediaPacket,
    packet::{Extensions, FixedHeader, write_header},
    rtcp::Writer,
    session::{RtpSession, RtpSessionConfig},
    srtp::{Opener, Profile, Sealer, derive},
};

use crate::rtp::{Anywhere, IDS, payload_types, take};

/// Keys that a connection may have, by each profile in turn.
const KEYS: usize = 6;
const PROFILES: [Profile; 3] =
    [Profile::AeadAes128Gcm, Profile::AeadAes256Gcm, Profile::Aes128CmSha1_80];

/// Datagrams kept for replay.
const SENT_MAX: usize = 256;

fn keys(number: usize, is_client: bool) -> (Opener, Sealer) {
    let profile = PROFILES[number % PROFILES.len()];
    let byte = u8::try_from(number).expect("a small number");
    derive(profile, &vec![byte; profile.material_len()], is_client).expect("keys")
}

/// A datagram as some client sealed it.
struct Sealed {
    key: usize,
    is_report: bool,
    bytes: Vec<u8>,
    /// It counted since the keys changed last.
    counted: bool,
}

/// The server's end of a connection, and what it took.
struct Server {
    session: RtpSession,
    now: Instant,
    key: Option<usize>,
    taken: HashSet<(Ssrc, SeqNo)>,
}

impl Server {
    fn receive(&mut self, sealed: &mut Sealed) {
        let mut bytes = sealed.bytes.clone();
        let came = if sealed.is_report {
            self.session.handle_rtcp(self.now, &mut bytes).is_ok()
        } else {
            let taken = &mut self.taken;
            let mut take = |media: MediaPacket<'_>| {
                assert!(taken.insert((media.ssrc, media.seq)), "taken twice: {media:?}");
            };
            self.session.handle_rtp(self.now, &mut bytes, &mut Anywhere, &mut take).is_ok()
        };
        assert!(!came || self.key == Some(sealed.key), "taken under other keys");
        assert!(!(came && sealed.counted), "the same datagram counts twice");
        sealed.counted |= came;
    }
}

/// For each step: new keys for the server, or a datagram sealed with some, new or from before.
pub fn changes(mut data: &[u8]) {
    let config = RtpSessionConfig { ssrc: Ssrc(1), ntp_at_zero: 0, start: None };
    let session = RtpSession::new(config, Instant(0));
    let mut house = Server { session, now: Instant(0), key: None, taken: HashSet::new() };
    house.session.inbound.set_negotiated(payload_types(), IDS);
    let mut clients: Vec<Sealer> = (0..KEYS).map(|number| keys(number, true).1).collect();
    let mut sent: Vec<Sealed> = Vec::new();
    while !data.is_empty() {
        let [what, key, high, low] = take(&mut data);
        house.now = house.now + Duration::from_millis(u64::from(what >> 3));
        let key = usize::from(key) % KEYS;
        let mut bytes = Vec::new();
        match what % 8 {
            0 => {
                let (opener, sealer) = keys(key, false);
                house.session.set_keys(opener, sealer);
                house.key = Some(key);
                // SRTCP indexes restart with new keys.
                sent.iter_mut().filter(|sealed| sealed.is_report).for_each(|s| s.counted = false);
                continue;
            }
            1 | 2 => {
                let which = usize::from(low) % sent.len().max(1);
                if let Some(sealed) = sent.get_mut(which) {
                    house.receive(sealed);
                }
                continue;
            }
            3 => {
                Writer::new(&mut bytes).receiver_report(Ssrc(2), &[]);
                clients[key].seal_rtcp(&mut bytes, 0).expect("a sealed report");
            }
            _ => {
                let seq = u16::from_be_bytes([high % 4, low]);
                let time = RtpTime(u32::from(seq) * 3_000);
                let fixed =
                    FixedHeader { payload_type: 0, marker: false, seq, time, ssrc: Ssrc(0) };
                let len = write_header(&mut bytes, &fixed, &IDS, &Extensions::default());
                bytes.extend_from_slice(b"picture");
                let number = SeqNo(u64::from(seq));
                clients[key].seal_rtp(&mut bytes, 0, len, number).expect("a sealed packet");
            }
        }
        let mut sealed = Sealed { key, is_report: what % 8 == 3, bytes, counted: false };
        house.receive(&mut sealed);
        if sent.len() < SENT_MAX {
            sent.push(sealed);
        }
    }
}
