//! Downlink simulation: from the SFU to a stock browser.

use core::time::Duration;
use std::sync::Arc;

use proto::{
    media::{RtpTime, SeqNo},
    time::Instant,
    unit::Bitrate,
};
use sfu_rtp::{outbound::StreamId, session::RtpSessionEvent};

use super::{
    CALL, KEY_EVERY, Outcome, Path,
    playout::{AUDIO_US, FRAME_US, is_counted},
    publisher::{audio, frame_payloads},
    subscriber::{AUDIO_STREAM, SimSubscriber, Stamp, VIDEO_STREAM},
};

/// The SFU, which receives a publisher's audio and video without loss and forwards them.
struct Sfu {
    watch: SimSubscriber,
    video: Bitrate,
    next: [u32; 2],
    /// Packets of each stream so far.
    numbers: [u64; 2],
    /// Video packets that are counted.
    parts: u64,
    /// A key frame is to be made, and the next may be asked for then.
    wants_key: bool,
    key_at: Instant,
}

impl Sfu {
    /// Passes on what was recorded by now.
    fn record(&mut self, now: Instant) {
        while u64::from(self.next[0]) * AUDIO_US <= now.0 {
            let number = self.next[0];
            self.next[0] += 1;
            self.send(now, AUDIO_STREAM, RtpTime(number.wrapping_mul(960)), false, audio(number));
        }
        while u64::from(self.next[1]) * FRAME_US <= now.0 {
            let number = self.next[1];
            self.next[1] += 1;
            let is_key = self.wants_key && number.is_multiple_of(4);
            self.wants_key &= !is_key;
            let parts = frame_payloads(number, is_key, self.video);
            self.parts += if is_counted(number) { parts.len() as u64 } else { 0 };
            let last = parts.len().saturating_sub(1);
            for (nth, part) in parts.into_iter().enumerate() {
                let time = RtpTime(number.wrapping_mul(3_000));
                self.send(now, VIDEO_STREAM, time, nth == last, part);
            }
        }
    }

    fn send(
        &mut self,
        now: Instant,
        stream: StreamId,
        time: RtpTime,
        marker: bool,
        payload: Vec<u8>,
    ) {
        let Some(number) = self.numbers.get_mut(usize::from(stream.0)) else { return };
        let place = Stamp { seq: SeqNo(*number), time, marker };
        *number += 1;
        self.watch.send(now, stream, place, &Arc::from(payload));
    }
}

/// Lets a browser watch over a path.
#[must_use]
pub fn run(path: &Path, video: Bitrate) -> Outcome {
    let Some(mut watch) = SimSubscriber::new(Instant(0), path) else { return Outcome::default() };
    watch.session.target_rates(video.percent(150), video.percent(200));
    let (next, numbers, parts) = ([0; 2], [0; 2], 0);
    let (wants_key, key_at) = (true, Instant(0));
    let mut house = Sfu { watch, video, next, numbers, parts, wants_key, key_at };
    let mut now = Instant(0);
    while now < Instant(0) + CALL {
        house.record(now);
        let mut is_asked = false;
        house.watch.tick(now, None, &mut |event| {
            is_asked |= event == RtpSessionEvent::Keyframe(VIDEO_STREAM);
        });
        if is_asked && now >= house.key_at {
            (house.wants_key, house.key_at) = (true, now + KEY_EVERY);
        }
        now = now + Duration::from_millis(1);
    }
    let Sfu { watch, parts, .. } = house;
    let overhead = watch.sent_bytes as f64 / watch.media_bytes.max(1) as f64;
    Outcome { playout: watch.player.stats(parts), overhead }
}
