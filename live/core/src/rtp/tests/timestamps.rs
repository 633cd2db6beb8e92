//! The timestamps of frames in virtual time: they are the sender's, whatever the path does.

use proto::{media::Codec, time::Instant};

use super::{clock, packet, tag};
use crate::rtp::{Receiver, ReceiverEvent, SenderClocks};

const MS: u64 = 1_000;
const SECOND: u64 = 1_000_000;
const NEVER: u64 = u64::MAX;
const AUDIO: usize = 0;
const VIDEO: usize = 1;

/// A sender of audio and video. Times are true times in microseconds, from the first capture.
#[derive(Clone, Copy)]
struct Sender {
    /// When a frame of a track arrives that was captured at a time.
    arrival: fn(usize, u64) -> u64,
    /// When each track first reports, which it then does every five seconds.
    first_reports: [u64; 2],
    frame_every: u64,
    /// No audio is captured from then for so long, and its RTP time stands still.
    stall: (u64, u64),
    /// From then on, its wall clock is an hour ahead.
    clock_set_at: u64,
    /// From then on, the RTP time of its video is another.
    restart_at: u64,
}

const STEADY: Sender = Sender {
    arrival: |_, captured| captured,
    first_reports: [0, 0],
    frame_every: 40 * MS,
    stall: (NEVER, 0),
    clock_set_at: NEVER,
    restart_at: NEVER,
};

/// For each track, the capture of each frame and by how much its timestamp is later.
struct Offsets([Vec<(u64, i64)>; 2]);

impl Sender {
    fn send_for_30_s(self) -> Offsets {
        let mut packets = Vec::new();
        for (track, codec, every) in
            [(AUDIO, Codec::Opus, 20 * MS), (VIDEO, Codec::Vp8, self.frame_every)]
        {
            let stall = if track == AUDIO { self.stall } else { (NEVER, 0) };
            let captures = (0..30 * SECOND / every).map(|number| number * every);
            let captures = captures.filter(|at| !(stall.0..stall.0 + stall.1).contains(at));
            let mut report_at = self.first_reports[track];
            let mut report = None;
            for (seq, captured) in (0..).zip(captures) {
                let media = captured - if captured >= stall.0 { stall.1 } else { 0 };
                let ticks = u32::try_from(media * u64::from(codec.clock_hz()) / SECOND).unwrap();
                let has_restarted = track == VIDEO && captured >= self.restart_at;
                let time = ticks.wrapping_add(if has_restarted { 1 << 30 } else { u32::MAX - 9 });
                if captured >= report_at {
                    let ahead = if captured >= self.clock_set_at { 3_600 * SECOND } else { 0 };
                    report = clock(1_700_000_000 * SECOND + ahead + captured, time);
                    report_at = captured + 5 * SECOND;
                }
                let arrived = 9 * SECOND + (self.arrival)(track, captured);
                let mut packet = packet(codec, seq, time, arrived, captured);
                packet.sender_clock = report;
                packets.push((track, packet));
            }
        }
        packets.sort_by_key(|(_, packet)| (packet.arrived_us, tag(&packet.payload)));

        let mut receivers = [Receiver::new(), Receiver::new()];
        let mut clocks = SenderClocks::new();
        let mut offsets = [Vec::new(), Vec::new()];
        for (track, packet) in packets {
            let now = Instant(packet.arrived_us);
            receivers[track].push(now, &mut clocks, &packet);
            while let Some(event) = receivers[track].poll(now) {
                let ReceiverEvent::Frame { frame, .. } = event else { continue };
                let captured = tag(&frame.data);
                offsets[track].push((captured, frame.pts.0.cast_signed() - captured.cast_signed()));
            }
        }
        Offsets(offsets)
    }
}

impl Offsets {
    /// How far the offsets of these tracks differ, in milliseconds, from a time of capture on.
    fn spread_ms(&self, tracks: &[usize], from: u64) -> i64 {
        let all = tracks.iter().flat_map(|track| &self.0[*track]);
        let offsets: Vec<i64> = all.filter(|(at, _)| *at >= from).map(|(_, it)| *it).collect();
        (offsets.iter().max().unwrap() - offsets.iter().min().unwrap()) / 1_000
    }

    fn has_no_equal_timestamps(&self) -> bool {
        let timestamp = |(captured, offset): (u64, i64)| captured.cast_signed() + offset;
        let mut pairs = self.0.iter().flat_map(|track| track.windows(2));
        pairs.all(|pair| timestamp(pair[0]) < timestamp(pair[1]))
    }
}

/// Packets wait for `delay` from the 7th second to the 11th, and then all come at once.
fn congested(captured: u64, delay: u64) -> u64 {
    if captured < 7 * SECOND { captured } else { (captured + delay).min(captured.max(11 * SECOND)) }
}

#[test]
fn no_delay_of_the_path_moves_a_timestamp() {
    let paths: [fn(usize, u64) -> u64; 6] = [
        |_, captured| congested(captured, 800 * MS),
        |_, captured| congested(captured, 4 * SECOND),
        |track, captured| congested(captured, if track == VIDEO { 2 * SECOND } else { 0 }),
        |track, captured| congested(captured, if track == VIDEO { 4 * SECOND } else { 0 }),
        // FFmpeg sends its first half second at once.
        |_, captured| captured.saturating_sub(500 * MS),
        |_, captured| captured + if captured < 7 * SECOND { 0 } else { SECOND },
    ];
    for (path, arrival) in paths.into_iter().enumerate() {
        for first_reports in [[0, 0], [8 * SECOND, SECOND], [NEVER, NEVER]] {
            for frame_every in [40 * MS, 3 * SECOND] {
                let sender = Sender { arrival, first_reports, frame_every, ..STEADY };
                let spread = sender.send_for_30_s().spread_ms(&[AUDIO, VIDEO], 0);
                assert_eq!(spread, 0, "path {path}, {first_reports:?}, every {frame_every}");
            }
        }
    }
}

#[test]
fn video_alone_is_moved_when_the_first_packets_were_misleading() {
    let late_starts: [fn(usize, u64) -> u64; 2] = [
        |track, captured| captured.max(if track == VIDEO { 600 * MS } else { 0 }),
        |track, captured| captured.max(if track == AUDIO { 600 * MS } else { 0 }),
    ];
    for arrival in late_starts {
        for (first_reports, spread_max) in [([SECOND, SECOND], 15), ([NEVER, NEVER], 60)] {
            let offsets = Sender { arrival, first_reports, ..STEADY }.send_for_30_s();
            assert_eq!(offsets.spread_ms(&[AUDIO], 0), 0);
            assert!(offsets.spread_ms(&[AUDIO, VIDEO], 4 * SECOND) <= spread_max);
            assert!(offsets.has_no_equal_timestamps());
        }
    }
}

#[test]
fn reports_are_believed_of_a_slow_video_encoder() {
    let arrival = |track, captured| captured + if track == VIDEO { 300 * MS } else { 0 };
    let offsets = Sender { arrival, ..STEADY }.send_for_30_s();
    assert_eq!(offsets.spread_ms(&[AUDIO, VIDEO], 0), 0);
}

#[test]
fn a_pause_in_which_rtp_time_stood_still_stays_a_pause() {
    // The report at 10 s tells of a short one, and a long one is seen at once.
    for (length, right_from) in [(400 * MS, 10 * SECOND), (12 * SECOND, 0)] {
        let offsets = Sender { stall: (6 * SECOND, length), ..STEADY }.send_for_30_s();
        assert_eq!(offsets.spread_ms(&[AUDIO, VIDEO], right_from), 0, "after {length}");
    }
}

#[test]
fn clocks_that_jump_move_no_timestamp() {
    let first_reports = [0, 2 * SECOND];
    for sender in [
        Sender { clock_set_at: 9 * SECOND, first_reports, ..STEADY },
        Sender { clock_set_at: 11 * SECOND, first_reports, ..STEADY },
        Sender { restart_at: 9 * SECOND, first_reports, ..STEADY },
    ] {
        assert_eq!(sender.send_for_30_s().spread_ms(&[AUDIO, VIDEO], 0), 0);
    }
}

#[test]
fn a_frame_without_a_marker_has_its_own_timestamp() {
    let mut receiver = Receiver::new();
    let mut clocks = SenderClocks::new();
    let mut times = Vec::new();
    for (seq, ms) in (0..).zip([0, 40, 1_000, 1_040]) {
        let now = Instant(u64::from(ms) * MS);
        let mut packet = packet(Codec::Vp8, seq, ms * 90, now.0, seq);
        packet.marker = false;
        receiver.push(now, &mut clocks, &packet);
        while let Some(event) = receiver.poll(now) {
            let ReceiverEvent::Frame { frame, .. } = event else { continue };
            times.push(frame.pts.as_ms());
        }
    }
    assert_eq!(times, [0, 40, 1_000]);
}
