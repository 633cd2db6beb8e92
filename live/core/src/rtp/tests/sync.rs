//! A/V sync tests in virtual time: audio and video captured together are played together.

use proto::{media::Codec, time::Instant};

use super::{clock, frames, packet};
use crate::rtp::{Receiver, SenderClocks};

/// Audio that is this much ahead or behind is noticed (EBU R37 and ITU-R BT.1359 allow no less).
const NOTICED_US: i64 = 45_000;
const SECOND: u64 = 1_000_000;

/// One track and its network path. Times are true times in microseconds.
struct Track {
    codec: Codec,
    every: u64,
    /// From capture to sending, at least.
    encoding: u64,
    /// RTP time at the beginning.
    time: u32,
    /// When the first report is sent, and how often the others.
    reports: (u64, u64),
    /// Nothing is captured for a while, and RTP time goes on as if nothing had happened: when, and
    /// for how long.
    stall: (u64, u64),
    /// From when on each frame is said to have been captured so much earlier than it was.
    dated_back: (u64, u64),
    receiver: Receiver,
    seq: u64,
    next: u64,
    free_at: u64,
    report: Option<(u64, u32)>,
    /// Capture of each frame, and by how much later it is played.
    played: Vec<(u64, i64)>,
}

fn track(codec: Codec) -> Track {
    let (every, encoding) = if codec == Codec::Opus { (20_000, 20_000) } else { (33_333, 50_000) };
    Track {
        codec,
        every,
        encoding,
        time: 1_000,
        reports: (SECOND, SECOND),
        stall: (u64::MAX, 0),
        dated_back: (u64::MAX, 0),
        receiver: Receiver::new(),
        seq: 0,
        next: SECOND,
        free_at: 0,
        report: None,
        played: Vec::new(),
    }
}

/// One participant and the network.
struct Person {
    audio: Track,
    frame: Track,
    /// By how many millionths the sender's clock runs fast.
    ppm: i64,
    /// Delay of the network: at least, and at random on top.
    network: (u64, u64),
    /// Nothing gets through from then for so long.
    outage: (u64, u64),
    dice: u64,
}

impl Person {
    fn new() -> Self {
        Self {
            audio: track(Codec::Opus),
            frame: track(Codec::Vp8),
            ppm: 0,
            network: (30_000, 20_000),
            outage: (u64::MAX, 0),
            dice: 1,
        }
    }

    /// Talks until `end`.
    fn talk(&mut self, end: u64) {
        let mut clocks = SenderClocks::new();
        let mut arrivals = Vec::new();
        for which in 0..2 {
            while self.track(which).next < end {
                let (captured, arrived, packet) = self.capture(which);
                arrivals.push((arrived, which, captured, packet));
            }
        }
        arrivals.sort_by_key(|(arrived, ..)| *arrived);
        for (arrived, which, captured, packet) in arrivals {
            // The mixer's clock began at another time, and it looks a little later.
            let now = Instant(arrived + 77 * SECOND + arrived % 300);
            let track = self.track(which);
            track.receiver.push(now, &mut clocks, &packet);
            for (tag, play_at) in frames(&mut track.receiver, now) {
                let late =
                    i64::try_from(play_at.0).unwrap() - i64::try_from(77 * SECOND + tag).unwrap();
                track.played.push((tag, late));
            }
            assert!(track.played.last().is_none_or(|(tag, _)| *tag <= captured));
        }
    }

    fn track(&mut self, which: usize) -> &mut Track {
        if which == 0 { &mut self.audio } else { &mut self.frame }
    }

    fn random(&mut self, below: u64) -> u64 {
        self.dice = self
            .dice
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.dice >> 33) % below.max(1)
    }

    /// The next frame: when it was captured, when it arrives, and its packet.
    fn capture(&mut self, which: usize) -> (u64, u64, crate::worker_protocol::Packet) {
        let (ppm, network, outage) = (self.ppm, self.network, self.outage);
        let jitter = self.random(network.1);
        let track = self.track(which);
        if track.next >= track.stall.0 && track.next < track.stall.0 + track.stall.1 {
            track.next = track.stall.0 + track.stall.1;
        }
        let captured = track.next;
        track.next += track.every;
        let skewed =
            |us: u64| us.checked_add_signed(i64::try_from(us).unwrap() * ppm / 1_000_000).unwrap();
        let stalled = if captured >= track.stall.0 { track.stall.1 } else { 0 };
        let hz = u64::from(track.codec.clock_hz());
        let back = if captured >= track.dated_back.0 { track.dated_back.1 } else { 0 };
        let dated = skewed(captured) - back;
        let ticks = (dated - stalled) * hz / SECOND;
        let time = track.time.wrapping_add(u32::try_from(ticks % (1 << 32)).unwrap());
        let mut arrived = captured + track.encoding + network.0 + jitter;
        if arrived >= outage.0 {
            arrived = arrived.max(outage.0 + outage.1);
        }
        arrived = arrived.max(track.free_at + 50);
        track.free_at = arrived;
        // A report of a frame's capture travels with the first frame after it.
        if captured >= track.reports.0 {
            track.reports.0 = captured + track.reports.1;
            track.report = Some((1_700_000_000 * SECOND + dated, time));
        }
        track.seq += 1;
        let mut packet = packet(track.codec, track.seq, time, arrived, captured);
        packet.sender_clock = track.report.and_then(|(wall, time)| clock(wall, time));
        (captured, arrived, packet)
    }

    /// How far audio and video are apart at most, of what was captured between two times.
    fn apart(&self, from: u64, to: u64) -> i64 {
        let mut audio = self.audio.played.iter().peekable();
        let frames = self.frame.played.iter().filter(|(at, _)| (from..to).contains(at));
        let apart = frames.filter_map(|(at, frame)| {
            while audio.next_if(|(other, _)| *other + 20_000 <= *at).is_some() {}
            let (other, audio) = audio.peek()?;
            (other.abs_diff(*at) <= 20_000).then(|| (frame - audio).abs())
        });
        apart.max().unwrap()
    }

    /// The longest from capture to play.
    fn latest(&self, from: u64) -> i64 {
        let played = self.audio.played.iter().chain(&self.frame.played);
        played.filter(|(at, _)| *at >= from).map(|(_, late)| *late).max().unwrap()
    }
}

#[test]
fn audio_and_video_are_together_from_the_beginning() {
    let mut person = Person::new();
    person.talk(20 * SECOND);
    assert!(
        person.apart(SECOND, 20 * SECOND) <= NOTICED_US,
        "{}",
        person.apart(SECOND, 20 * SECOND)
    );
    assert!(
        person.apart(5 * SECOND, 20 * SECOND) <= 5_000,
        "{}",
        person.apart(5 * SECOND, 20 * SECOND)
    );
    assert!(person.latest(SECOND) <= 200_000, "{}", person.latest(SECOND));
}

#[test]
fn clocks_that_run_wrong_and_rounds_of_32_bits_do_not_part_them() {
    for ppm in [-200, 200] {
        let mut person = Person::new();
        person.ppm = ppm;
        // Both go round within the first minute.
        person.audio.time = u32::MAX - 20 * 48_000;
        person.frame.time = u32::MAX - 40 * 90_000;
        person.talk(1_800 * SECOND);
        let apart = person.apart(5 * SECOND, 1_800 * SECOND);
        assert!(apart <= 10_000, "{apart} us at {ppm} ppm");
        assert!(person.latest(5 * SECOND) <= 200_000, "{}", person.latest(5 * SECOND));
    }
}

#[test]
fn late_reports_bring_them_together() {
    let mut person = Person::new();
    person.frame.encoding = 90_000;
    person.frame.reports = (3 * SECOND, SECOND);
    person.audio.reports = (7 * SECOND, 5 * SECOND);
    person.talk(30 * SECOND);
    assert!(person.apart(SECOND, 3 * SECOND) > NOTICED_US, "nobody can know before");
    let apart = person.apart(9 * SECOND, 30 * SECOND);
    assert!(apart <= NOTICED_US, "{apart}");
    assert!(person.latest(9 * SECOND) <= 300_000, "{}", person.latest(9 * SECOND));
}

#[test]
fn a_capture_that_stalls_while_rtp_time_goes_on_is_put_right_by_the_next_report() {
    for stall in [150_000, 400_000, 3 * SECOND, 30 * SECOND] {
        for audio in [true, false] {
            let mut person = Person::new();
            let track = if audio { &mut person.audio } else { &mut person.frame };
            track.stall = (10 * SECOND, stall);
            let after = 10 * SECOND + stall;
            person.talk(after + 30 * SECOND);
            let apart = person.apart(after + 2 * SECOND, after + 30 * SECOND);
            assert!(apart <= NOTICED_US, "{apart} after {stall}, sound: {audio}");
            let latest = person.latest(after + 2 * SECOND);
            assert!(latest <= 400_000, "{latest} after {stall}, sound: {audio}");
        }
    }
}

/// As libwebrtc does after frames came late to its encoder for a moment.
#[test]
fn frames_that_a_browser_dates_back_for_good_are_with_their_audio_again_after_ten_seconds() {
    for back in [60_000, 150_000, 290_000] {
        for coding in [20_000, 50_000, 100_000] {
            // Those that were there before, and a mixer that starts later.
            for since in [20 * SECOND, SECOND] {
                let mut person = Person::new();
                person.frame.encoding = coding;
                person.frame.dated_back = (since, back);
                person.talk(60 * SECOND);
                let apart = person.apart(since + 12 * SECOND, 60 * SECOND);
                // What is known of a coder from before helps.
                let is_usual = coding <= 50_000 && since > SECOND;
                let most = if is_usual { 25_000 } else { NOTICED_US };
                assert!(apart <= most, "{apart} after {back} since {since}, coded in {coding}");
                let latest = person.latest(since + 12 * SECOND);
                assert!(
                    latest <= 400_000,
                    "{latest} after {back} since {since}, coded in {coding}"
                );
            }
        }
    }
}

#[test]
fn what_piles_up_in_an_outage_is_not_kept() {
    let mut person = Person::new();
    person.outage = (10 * SECOND, 2 * SECOND);
    person.talk(30 * SECOND);
    let latest = person.latest(12 * SECOND);
    assert!(latest <= 400_000, "{latest}");
    assert!(person.apart(13 * SECOND, 30 * SECOND) <= NOTICED_US);
}

#[test]
fn the_delay_follows_the_network_up_at_once_and_down_slowly() {
    let delay = |jitter, seconds| {
        let mut person = Person::new();
        person.network = (30_000, jitter);
        person.talk(seconds * SECOND);
        let (_, late) = person.audio.played.last().unwrap();
        // Minus the minimum transit time.
        late - 50_000
    };
    let (calm, rough) = (delay(1_000, 60), delay(150_000, 4));
    assert!((55_000..110_000).contains(&calm), "{calm}");
    assert!((140_000..=300_000).contains(&rough), "{rough}");
}
