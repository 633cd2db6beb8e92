//! Receiver model of a stock browser: NACKs each missing packet up to ten times and reports
//! arrivals.

use core::time::Duration;
use std::collections::BTreeMap;

use proto::{media::Ssrc, time::Instant};
use sfu_rtp::{
    packet::{Header, is_rtcp},
    red,
    rtcp::{self, Block, Writer},
    srtp::{Opener, Sealer},
    twcc::Arrivals,
};

use super::{
    playout::{PayloadHeader, Player},
    publisher::{IDS, RED, RTX, SOURCES},
    uplink::send_rtcp,
};

/// Each packet is asked for so often.
const NACKS_MAX: u32 = 10;
/// Requests leave in steps of this time.
const STEP: Duration = Duration::from_millis(20);
/// With more missing than this a browser asks for a key frame instead.
const MISSING_MAX: usize = 1_000;
/// Receiver reports leave so often.
const REPORT_EVERY: Duration = Duration::from_secs(1);

/// What a viewer knows of a source.
#[derive(Debug, Default)]
struct ReceiveState {
    newest: Option<u64>,
    first: u64,
    received: u64,
    /// Expected and received when the last report was written.
    reported: (u64, u64),
    /// Numbers that are missing: how often they were asked for, and when last.
    missing: BTreeMap<u64, (u32, Instant)>,
    /// The middle of the last sender report's clock, and when it came.
    sender: Option<(u32, Instant)>,
}

/// The browser.
pub struct Viewer {
    opener: Opener,
    sealer: Sealer,
    round_trip: Duration,
    /// Audio, video and RTX.
    heard: [ReceiveState; 3],
    arrivals: Arrivals,
    step_at: Instant,
    report_at: Instant,
    out: Vec<u8>,
}

impl Viewer {
    /// A browser with its keys that knows the round trip.
    #[must_use]
    pub fn new((opener, sealer): (Opener, Sealer), round_trip: Duration) -> Self {
        Self {
            opener,
            sealer,
            round_trip,
            heard: Default::default(),
            arrivals: Arrivals::default(),
            step_at: Instant(0),
            report_at: Instant(0),
            out: Vec::new(),
        }
    }

    /// Takes a datagram. The sources are numbered as those of a publisher.
    pub fn on_datagram(&mut self, now: Instant, datagram: &mut [u8], audience: &mut Player) {
        if is_rtcp(datagram) {
            return self.on_rtcp(now, datagram);
        }
        let Ok(header) = Header::read(datagram) else { return };
        let (ssrc, seq, len) = (header.ssrc, header.seq, header.len);
        let Some(from) = SOURCES.iter().position(|source| *source == ssrc) else { return };
        let Some(heard) = self.heard.get_mut(from) else { return };
        let number = extend(heard.newest, seq);
        let bytes = datagram.len();
        let Ok(end) = self.opener.open_rtp(datagram, len, proto::media::SeqNo(number)) else {
            return;
        };
        let packet = datagram.get(..end).unwrap_or_default();
        let Ok(header) = Header::read(packet) else { return };
        let extensions = header.extensions(&IDS);
        if let Some(seq) = extensions.transport_seq {
            self.arrivals.on_packet(now, seq, bytes);
        }
        if let Some((least, _)) = extensions.playout_delay {
            audience.on_playout_delay(Duration::from_millis(10) * u32::from(least));
        }
        heard.received += 1;
        let payload = packet.get(len..).unwrap_or_default();
        if header.has_padding {
            heard.on_number(now, number);
            return;
        }
        if header.payload_type == RTX {
            heard.on_number(now, number);
            let Some((original, payload)) = payload.split_first_chunk() else { return };
            let Some(video) = self.heard.get_mut(1) else { return };
            let original = u16::from_be_bytes(*original);
            let number = extend(video.newest, original);
            let was_asked = video.on_number(now, number);
            if let Some(piece) = PayloadHeader::read(payload) {
                audience.on_video(now, piece, was_asked);
            }
            return;
        }
        let was_asked = heard.on_number(now, number);
        if header.payload_type == RED {
            for block in red::read(payload).into_iter().flatten() {
                if let Some(piece) = PayloadHeader::read(block.payload) {
                    audience.on_audio(now, piece);
                }
            }
        } else if let Some(piece) = PayloadHeader::read(payload) {
            match from {
                0 => audience.on_audio(now, piece),
                _ => audience.on_video(now, piece, was_asked),
            }
        }
    }

    fn on_rtcp(&mut self, now: Instant, datagram: &mut [u8]) {
        let Ok(end) = self.opener.open_rtcp(datagram) else { return };
        for packet in rtcp::read(datagram.get(..end).unwrap_or_default()) {
            if let rtcp::Packet::SenderReport { ssrc, info, .. } = packet
                && let Some(from) = SOURCES.iter().position(|source| *source == ssrc)
                && let Some(heard) = self.heard.get_mut(from)
            {
                let middle = u32::try_from(info.ntp >> 16 & 0xffff_ffff).unwrap_or(0);
                heard.sender = Some((middle, now));
            }
        }
    }

    /// Writes what is due.
    pub fn tick(&mut self, now: Instant, wants_key: bool, send: &mut impl FnMut(&[u8])) {
        let me = Ssrc(99);
        self.out.clear();
        let mut too_many = false;
        if now >= self.step_at {
            self.step_at = now + STEP;
            for (heard, source) in self.heard.iter_mut().zip(SOURCES).take(2) {
                too_many |= heard.missing.len() > MISSING_MAX;
                if too_many {
                    heard.missing.clear();
                }
                let asked = heard.ask(now, self.round_trip);
                if !asked.is_empty() {
                    Writer::new(&mut self.out).nack(me, source, asked);
                }
            }
        }
        if wants_key || too_many {
            Writer::new(&mut self.out).pli(me, SOURCES[1]);
        }
        if now >= self.report_at {
            self.report_at = now + REPORT_EVERY;
            let blocks = self.heard.iter_mut().zip(SOURCES);
            let blocks: Vec<Block> =
                blocks.filter_map(|(heard, source)| heard.report(now, source)).collect();
            Writer::new(&mut self.out).receiver_report(me, &blocks);
        }
        if self.arrivals.due_at().is_some_and(|at| at <= now) {
            self.arrivals.write(now, me, SOURCES[1], &mut self.out);
        }
        send_rtcp(&mut self.sealer, &self.out, send);
    }
}

impl ReceiveState {
    /// Records a number; returns whether it was asked for.
    fn on_number(&mut self, now: Instant, number: u64) -> bool {
        let Some(newest) = self.newest else {
            (self.newest, self.first) = (Some(number), number);
            return false;
        };
        let was_asked = self.missing.remove(&number).is_some_and(|(asked, _)| asked > 0);
        if number > newest {
            // Asked for in the next step, whatever else.
            self.missing.extend((newest + 1..number).map(|missing| (missing, (0, now))));
            self.newest = Some(number);
        }
        was_asked
    }

    /// Numbers whose turn it is.
    fn ask(&mut self, now: Instant, round_trip: Duration) -> Vec<u16> {
        self.missing.retain(|_, (asked, _)| *asked < NACKS_MAX);
        let due = self
            .missing
            .iter_mut()
            .filter(|(_, (asked, at))| *asked == 0 || now.since(*at) >= round_trip);
        due.map(|(number, state)| {
            *state = (state.0 + 1, now);
            u16::try_from(number & 0xffff).unwrap_or(0)
        })
        .collect()
    }

    fn report(&mut self, now: Instant, ssrc: Ssrc) -> Option<Block> {
        let newest = self.newest?;
        let expected = newest + 1 - self.first;
        let (before, received) = self.reported;
        let (new, came) = (expected - before, self.received.saturating_sub(received));
        self.reported = (expected, self.received);
        let lost = (new.saturating_sub(came) * 256).checked_div(new).unwrap_or(0);
        let (last_report, delay) =
            self.sender.map_or((0, Duration::ZERO), |(middle, at)| (middle, now.since(at)));
        Some(Block {
            ssrc,
            fraction_lost: u8::try_from(lost).unwrap_or(255),
            lost: i32::try_from(expected.saturating_sub(self.received)).unwrap_or(0),
            highest: u32::try_from(newest & 0xffff_ffff).unwrap_or(0),
            jitter: 0,
            last_report,
            delay: u32::try_from(delay.as_micros() * 65_536 / 1_000_000).unwrap_or(0),
        })
    }
}

/// The number nearest to the newest that ends so.
fn extend(newest: Option<u64>, seq: u16) -> u64 {
    let Some(newest) = newest else { return u64::from(seq) };
    let ahead = seq.wrapping_sub(u16::try_from(newest & 0xffff).unwrap_or(0)).cast_signed();
    newest.saturating_add_signed(i64::from(ahead))
}
