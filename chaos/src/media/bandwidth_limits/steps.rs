//! Capacity step response: full capacity, a quarter of it, then full again.

use core::{fmt::Write as _, time::Duration};

use proto::{media::Quality, time::Instant, unit::Bitrate};

use super::{LinkUser, arrived, between, delay_percentile, room::Room};
use crate::{
    link::{Link, LinkParams, Loss},
    media::Path,
};

/// What the link carries: all that is wanted and a little more.
pub const WIDE: Bitrate = Bitrate::from_kbps(3_000);

/// Times of the drop, the recovery and the end, in seconds.
const NARROW_AT: u64 = 20;
const WIDE_AT: u64 = 40;
const ENDS_AT: u64 = 60;

/// A queue of its own making is given this time to go.
const EMPTIES_IN: u64 = 2;

/// The largest encoding, as samples count them.
const FULL: usize = 3;

/// The video quality that the viewer requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VideoDemand {
    /// All of it, all the time.
    Full,
    /// Only its smallest encoding, until the link is wide again: little is sent meanwhile.
    SmallUntilWide,
}

/// The results.
#[derive(Clone, Copy, Debug, Default)]
pub struct StepStats {
    /// From the beginning to the top layer.
    pub full_after: Duration,
    /// What arrived while the link was narrow, in hundredths of what it could carry.
    pub used: u64,
    /// The queue then, at the median and at most, after the time that it may take to empty.
    pub queue: [Duration; 2],
    /// Thousandths of that time in which the video was frozen.
    pub frozen: u64,
    /// From the moment at which the link was wide again to the top layer; `None`: it did not come
    /// to stay.
    pub back_after: Option<Duration>,
}

/// Lets it happen.
#[must_use]
pub fn run(round_trip: Duration, loss: u64, wanted: VideoDemand, seed: u64) -> StepStats {
    let params = LinkParams {
        delay: round_trip / 2,
        loss: Loss::Independent(loss),
        ..LinkParams::default()
    };
    let Some(mut room) = Room::new(Instant(0), &Path { params, seed }) else {
        return StepStats::default();
    };
    let wide = LinkParams { rate: Some(WIDE), ..LinkParams::default() };
    let mut link = Link::new(wide, seed);
    let at = |second: u64| Instant(second * 1_000_000);
    let mut now = Instant(0);
    while now < at(ENDS_AT) {
        if now == at(NARROW_AT) {
            link.change(LinkParams { rate: Some(WIDE.percent(25)), ..wide });
        } else if now == at(WIDE_AT) {
            link.change(wide);
        }
        if wanted == VideoDemand::SmallUntilWide && now == at(5) {
            room.view(now, Quality::Low);
        } else if wanted == VideoDemand::SmallUntilWide && now == at(WIDE_AT) {
            room.view(now, Quality::High);
        }
        room.tick(now, &mut link);
        now = now + Duration::from_millis(1);
    }
    let (from, to) = (at(NARROW_AT + EMPTIES_IN), at(WIDE_AT));
    let samples = room.samples();
    let full = samples.iter().find(|sample| sample.layer == FULL);
    // It is back when it stays: a second without it would be a second of flicker.
    let after = || between(samples, at(WIDE_AT), at(ENDS_AT));
    let back = after().filter(|sample| sample.layer < FULL).last();
    let back_at = back.map_or(to, |sample| sample.at);
    StepStats {
        full_after: full.map_or(Duration::MAX, |sample| sample.at.since(Instant(0))),
        used: arrived(samples, from, to).as_bps() * 400 / WIDE.as_bps(),
        queue: [50, 100].map(|percent| delay_percentile(samples, from, to, percent)),
        frozen: room.watch.player.video.flow(at(NARROW_AT), to).1,
        back_after: (back_at + Duration::from_secs(2) < at(ENDS_AT)).then(|| back_at.since(to)),
    }
}

/// The paths that are tried: what they take there and back, what they lose in thousandths, and what
/// is wanted.
pub const CASES: [(u64, u64, VideoDemand); 7] = [
    (20, 0, VideoDemand::Full),
    (100, 0, VideoDemand::Full),
    (300, 0, VideoDemand::Full),
    (20, 100, VideoDemand::Full),
    (100, 100, VideoDemand::Full),
    (300, 100, VideoDemand::Full),
    (100, 0, VideoDemand::SmallUntilWide),
];

/// All cases as a table; the worst of some seeds.
#[must_use]
pub fn table(seeds: u64) -> String {
    let mut table = format!(
        "A link of {WIDE} that carries a quarter of it for {} s: a camera of 150, 500 and 1700 kbit/s; the worst of {seeds} runs\n\n\
         | round trip, loss | full picture after | used while narrow | queue then, p50, most | frozen then | full picture back after |\n\
         |---|---|---|---|---|---|",
        WIDE_AT - NARROW_AT
    );
    for (round_trip, loss, wanted) in CASES {
        let run = |seed| run(Duration::from_millis(round_trip), loss, wanted, seed);
        let all: Vec<StepStats> = (1..=seeds).map(run).collect();
        let most = |what: &dyn Fn(&StepStats) -> Duration| all.iter().map(what).max();
        let ms = |time: Option<Duration>| time.unwrap_or_default().as_millis();
        let back = all.iter().map(|seen| seen.back_after.unwrap_or(Duration::MAX)).max();
        let kind = if wanted == VideoDemand::Full { "" } else { ", low demand before" };
        let _infallible = write!(
            table,
            "\n| {round_trip} ms, {} %{kind} | {} | {} % | {}, {} ms | {:.1} % | {} |",
            loss / 10,
            after(most(&|seen| seen.full_after)),
            all.iter().map(|seen| seen.used).min().unwrap_or(0),
            ms(most(&|seen| seen.queue[0])),
            ms(most(&|seen| seen.queue[1])),
            all.iter().map(|seen| seen.frozen).max().unwrap_or(0) as f64 / 10.0,
            after(back),
        );
    }
    table
}

/// Seconds, or that it did not happen.
fn after(time: Option<Duration>) -> String {
    let time = time.filter(|time| *time < Duration::MAX);
    time.map_or_else(|| "never".into(), |time| format!("{:.1} s", time.as_secs_f64()))
}
