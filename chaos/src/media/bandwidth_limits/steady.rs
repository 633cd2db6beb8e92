//! Layer stability on a link with enough capacity and heavy random loss.

use core::{fmt::Write as _, time::Duration};

use proto::{time::Instant, unit::Bitrate};

use super::{LinkUser, between, room::Room};
use crate::{
    link::{Link, LinkParams, Loss},
    media::Path,
};

/// What the link carries: more than the top layer with its repairs, less than bursts of them.
const LINK: Bitrate = Bitrate::from_kbps(12_000);

/// The round-trip time.
const ROUND_TRIP: Duration = Duration::from_millis(100);

/// The measured interval in seconds, which excludes the ramp-up.
const COUNTED: (u64, u64) = (20, 80);

/// The largest encoding, as samples count them.
const FULL: usize = 3;

/// The results.
#[derive(Clone, Copy, Debug, Default)]
pub struct SteadyStats {
    /// How often another encoding came.
    pub changes: usize,
    /// Key frames that the camera made.
    pub keyframes: u32,
    /// Hundredths of the time in which the top layer was sent.
    pub full: usize,
    /// Thousandths of the time in which the video was frozen.
    pub frozen: u64,
}

/// Runs a viewer with this loss, in per mille, in both directions.
#[must_use]
pub fn run(loss: u64, seed: u64) -> SteadyStats {
    let params = LinkParams {
        delay: ROUND_TRIP / 2,
        loss: Loss::Independent(loss),
        ..LinkParams::default()
    };
    let Some(mut room) = Room::new(Instant(0), &Path { params, seed }) else {
        return SteadyStats::default();
    };
    let mut link = Link::new(LinkParams { rate: Some(LINK), ..LinkParams::default() }, seed);
    let [from, to] = [COUNTED.0, COUNTED.1].map(|second| Instant(second * 1_000_000));
    let (mut now, mut keyframes) = (Instant(0), 0);
    while now < to {
        if now == from {
            keyframes = room.keyframes;
        }
        room.tick(now, &mut link);
        now = now + Duration::from_millis(1);
    }
    let layers = between(room.samples(), from, to).map(|sample| sample.layer);
    let layers: Vec<usize> = layers.filter(|layer| *layer > 0).collect();
    let full = layers.iter().filter(|layer| **layer == FULL).count();
    SteadyStats {
        changes: layers.windows(2).filter(|pair| pair.first() != pair.last()).count(),
        keyframes: room.keyframes - keyframes,
        full: full * 100 / layers.len().max(1),
        frozen: room.watch.player.video.flow(from, to).1,
    }
}

/// The losses that are tried, in thousandths.
pub const LOSSES: [u64; 5] = [0, 100, 200, 400, 600];

/// All cases as a table; the worst of some seeds.
#[must_use]
pub fn table(seeds: u64) -> String {
    let mut table = format!(
        "A camera of 150, 500 and 1700 kbit/s over {LINK}, {} ms RTT, for {} s; the worst of {seeds} runs\n\n\
         | loss | changes of encoding | key frames | full picture | frozen | on average |\n|---|---|---|---|---|---|",
        ROUND_TRIP.as_millis(),
        COUNTED.1 - COUNTED.0,
    );
    for loss in LOSSES {
        let all: Vec<SteadyStats> = (1..=seeds).map(|seed| run(loss, seed)).collect();
        let _infallible = write!(
            table,
            "\n| {} % | {} | {} | {} % | {:.1} % | {:.1} % |",
            loss / 10,
            all.iter().map(|seen| seen.changes).max().unwrap_or(0),
            all.iter().map(|seen| seen.keyframes).max().unwrap_or(0),
            all.iter().map(|seen| seen.full).min().unwrap_or(0),
            all.iter().map(|seen| seen.frozen).max().unwrap_or(0) as f64 / 10.0,
            all.iter().map(|seen| seen.frozen).sum::<u64>() as f64 / 10.0 / seeds.max(1) as f64,
        );
    }
    table
}
