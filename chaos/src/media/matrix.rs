//! Result tables of calls over a matrix of loss, round-trip time and jitter.

use core::{fmt::Write as _, time::Duration};

use super::{Outcome, Path, PlayoutStats};
use crate::link::{LinkParams, Loss};

/// Thousandths of packets that get lost.
pub const LOSSES: [u64; 6] = [0, 100, 200, 400, 600, 700];
/// Round-trip times in milliseconds.
pub const ROUND_TRIPS: [u64; 3] = [20, 100, 300];
/// Milliseconds that packets are held up, at most; they keep their order.
pub const JITTERS: [u64; 3] = [0, 300, 1_000];
/// Mean length of a spell in which everything is lost.
const SPELL: Duration = Duration::from_millis(40);

/// The mean of some calls.
fn mean(outcomes: &[Outcome]) -> Outcome {
    let count = outcomes.len().max(1);
    let share = |what: fn(&PlayoutStats) -> u64| {
        outcomes.iter().map(|outcome| what(&outcome.playout)).sum::<u64>() / count as u64
    };
    let took = outcomes.iter().map(|outcome| outcome.playout.took).sum::<Duration>();
    let playout = PlayoutStats {
        concealed: share(|got| got.concealed),
        missing: share(|got| got.missing),
        fps: outcomes.iter().map(|outcome| outcome.playout.fps).sum::<f64>() / count as f64,
        frozen: share(|got| got.frozen),
        took: took / u32::try_from(count).unwrap_or(1),
    };
    let overhead = outcomes.iter().map(|outcome| outcome.overhead).sum::<f64>() / count as f64;
    Outcome { playout, overhead }
}

/// Lets calls run over all paths, each with some seeds.
#[must_use]
pub fn table(title: &str, seeds: u64, call: impl Fn(&Path) -> Outcome) -> String {
    let mut table = format!("{title}\n\n| loss |");
    let columns =
        || JITTERS.into_iter().flat_map(|jitter| ROUND_TRIPS.map(move |rtt| (rtt, jitter)));
    columns().for_each(|(rtt, jitter)| {
        let _infallible = write!(table, " {rtt} ms, jitter {jitter} |");
    });
    table.push_str("\n|---|");
    columns().for_each(|_| table.push_str("---|"));
    for (loss, is_bursty) in LOSSES.into_iter().flat_map(|loss| [(loss, false), (loss, true)]) {
        if loss == 0 && is_bursty {
            continue;
        }
        let kind = if is_bursty { " in bursts" } else { "" };
        let _infallible = write!(table, "\n| {} %{kind} |", loss / 10);
        for (rtt, jitter) in columns() {
            let params = LinkParams {
                delay: Duration::from_millis(rtt / 2),
                loss: if is_bursty {
                    Loss::Bursty { permille: loss, spell: SPELL }
                } else {
                    Loss::Independent(loss)
                },
                jitter: Duration::from_millis(jitter),
                ..LinkParams::default()
            };
            let outcomes: Vec<Outcome> =
                (1..=seeds).map(|seed| call(&Path { params, seed })).collect();
            let _infallible = write!(table, " {} |", cell(&mean(&outcomes)));
        }
    }
    table
}

/// Concealed audio, missing video packets, frame rate, frozen time, latency, bytes sent per media
/// byte.
fn cell(outcome: &Outcome) -> String {
    let percent = |permille: u64| permille as f64 / 10.0;
    let Outcome { playout, overhead: spent } = outcome;
    format!(
        "{:.1} {:.1} **{:.0}** {:.0} {} {spent:.1}",
        percent(playout.concealed),
        percent(playout.missing),
        playout.fps,
        percent(playout.frozen),
        playout.took.as_millis()
    )
}
