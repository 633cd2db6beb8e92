//! Uplink simulation: from a stock browser to the SFU, and on to a viewer with a good link.

use core::time::Duration;
use std::sync::Arc;

use proto::{
    media::{MediaKind, Ssrc},
    time::Instant,
    unit::Bitrate,
};
use sfu_rtp::{
    inbound::{
        EncodingId, Inbound, MediaPacket, NackSupport, Payload, PayloadTypes, Role, SsrcResolver,
        SsrcRoute,
    },
    packet::Extensions,
    session::RtpSessionEvent,
    srtp::{Opener, Profile, Sealer, derive},
};

use super::{
    CALL, KEY_EVERY, Outcome, Path,
    publisher::{IDS, OPUS, Publisher, RED, RTX, SOURCES, VIDEO},
    subscriber::{AUDIO_STREAM, SimSubscriber, Stamp, VIDEO_STREAM},
};
use crate::link::{Fate, Link, LinkParams, Loss};

/// Bytes of RTCP in a datagram.
const RTCP_MAX: usize = 1_100;

/// Keys of a client and of the SFU.
#[must_use]
pub fn keys() -> [(Opener, Sealer); 2] {
    let profile = Profile::AeadAes256Gcm;
    let material = vec![7; profile.material_len()];
    [true, false].map(|is_client| match derive(profile, &material, is_client) {
        Ok(keys) => keys,
        Err(_) => unreachable!("the material has its length"),
    })
}

/// What browsers negotiate.
#[must_use]
pub fn payloads() -> PayloadTypes {
    let mut payloads = PayloadTypes::default();
    let media =
        |kind, clock_hz| Payload::Media { kind, clock_hz, nack_support: NackSupport::Signalled };
    payloads.set(OPUS, media(MediaKind::Audio, 48_000));
    payloads.set(RED, Payload::Red { primary: OPUS });
    payloads.set(VIDEO, media(MediaKind::Video, 90_000));
    payloads.set(RTX, Payload::Rtx { original: VIDEO });
    payloads
}

struct Sections;

impl SsrcResolver for Sections {
    fn resolve(&mut self, ssrc: Ssrc, _: u8, _: &Extensions<'_>) -> Option<SsrcRoute> {
        let nth = SOURCES.iter().position(|source| *source == ssrc)?;
        let role = if nth == 2 { Role::Repair } else { Role::Media };
        Some(SsrcRoute { encoding: EncodingId(u16::from(nth > 0)), role })
    }
}

/// Datagrams in flight, in no order.
#[derive(Default)]
pub struct InFlight(Vec<(Instant, Vec<u8>)>);

impl InFlight {
    /// Sends one over a link; returns whether it arrives.
    pub fn send(&mut self, now: Instant, link: &mut Link, datagram: &[u8]) -> bool {
        let Fate::Arrives(at, again) = link.send(now, datagram.len()) else { return false };
        self.0.extend(again.map(|again| (again, datagram.to_vec())));
        self.0.push((at, datagram.to_vec()));
        true
    }

    /// Takes the next that has arrived.
    pub fn receive(&mut self, now: Instant) -> Option<Vec<u8>> {
        let first = self.0.iter().enumerate().min_by_key(|(_, (at, _))| *at);
        let (nth, _) = first.filter(|(_, (at, _))| *at <= now)?;
        Some(self.0.swap_remove(nth).1)
    }
}

/// Seals RTCP packets and sends them in datagrams.
pub fn send_rtcp(sealer: &mut Sealer, mut packets: &[u8], mut send: impl FnMut(&[u8])) {
    while !packets.is_empty() {
        let mut end = 0;
        while let Some([_, _, high, low]) = packets.get(end..).and_then(<[u8]>::first_chunk) {
            let next = end + 4 * (usize::from(u16::from_be_bytes([*high, *low])) + 1);
            if end > 0 && next > RTCP_MAX {
                break;
            }
            end = next;
        }
        let (datagram, rest) = packets.split_at(end.min(packets.len()));
        let mut datagram = datagram.to_vec();
        if sealer.seal_rtcp(&mut datagram, 0).is_ok() {
            send(&datagram);
        }
        packets = rest;
    }
}

/// The path from the SFU to a viewer with a good link.
const GOOD_LINK: LinkParams = LinkParams {
    delay: Duration::from_millis(5),
    loss: Loss::Independent(0),
    jitter: Duration::ZERO,
    is_ordered: true,
    rate: None,
    queue: Duration::ZERO,
    duplicated: 0,
    outage: None,
};

/// Lets a browser publish over a path, and another one watch it over a good link.
#[must_use]
pub fn run(path: &Path, video: Bitrate) -> Outcome {
    let [client, (opener, mut sealer)] = keys();
    let good_link = Path { params: GOOD_LINK, seed: path.seed };
    let Some(mut watch) = SimSubscriber::new(Instant(0), &good_link) else {
        return Outcome::default();
    };
    watch.session.target_rates(video.percent(150), video.percent(200));
    let mut publisher = Publisher::new(client, video, path.round_trip());
    let [mut up, mut down] = path.links();
    let (mut rising, mut falling) = (InFlight::default(), InFlight::default());
    let mut inbound = Inbound::new();
    inbound.set_negotiated(payloads(), IDS);
    let mut out = Vec::new();
    let (mut now, mut key_at) = (Instant(0), Instant(0));
    while now < Instant(0) + CALL {
        let mut rise = |datagram: &[u8]| {
            rising.send(now, &mut up, datagram);
        };
        publisher.tick(now, &mut rise);
        while let Some(mut asked) = falling.receive(now) {
            publisher.on_rtcp(now, &mut asked, &mut rise);
        }
        while let Some(mut datagram) = rising.receive(now) {
            let mut take = |media: MediaPacket<'_>| {
                let stream =
                    if media.encoding == EncodingId(0) { AUDIO_STREAM } else { VIDEO_STREAM };
                let MediaPacket { seq, time, marker, payload, .. } = media;
                watch.send(now, stream, Stamp { seq, time, marker }, &Arc::from(payload));
            };
            let _repeated =
                inbound.handle_rtp(now, &opener, &mut datagram, &mut Sections, &mut take);
        }
        let mut wants_key = false;
        watch.tick(now, None, &mut |event| {
            wants_key |= event == RtpSessionEvent::Keyframe(VIDEO_STREAM);
        });
        if wants_key && now >= key_at {
            key_at = now + KEY_EVERY;
            inbound.request_keyframe(EncodingId(1));
        }
        if inbound.due_at().is_some_and(|at| at <= now) {
            out.clear();
            inbound.feedback(now, Ssrc(1), &mut out);
            send_rtcp(&mut sealer, &out, |datagram| {
                falling.send(now, &mut down, datagram);
            });
        }
        now = now + Duration::from_millis(1);
    }
    let overhead = publisher.sent_bytes as f64 / publisher.media_bytes.max(1) as f64;
    Outcome { playout: watch.player.stats(publisher.parts), overhead }
}
