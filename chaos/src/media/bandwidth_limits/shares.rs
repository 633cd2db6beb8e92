//! Fairness between flows that share a bottleneck.

use core::{fmt::Write as _, time::Duration};

use proto::{time::Instant, unit::Bitrate};

use super::{LinkUser, arrived, bulk::Bulk, delay_percentile, room::Room};
use crate::{
    link::{Link, LinkParams},
    media::{
        Path,
        flow::{Demand, Flow},
    },
};

/// The kind of flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum User {
    /// A viewer of a camera of 150, 500 and 1700 kbit/s, with this RTT in milliseconds.
    Room(u64),
    /// Video whose rate follows the estimate, as from one node to many viewers.
    Elastic(u64),
    /// A download.
    Bulk(u64),
}

/// Two flows on one link.
#[derive(Clone, Copy, Debug)]
pub struct Case {
    /// What the link carries.
    pub link: Bitrate,
    /// Both.
    pub users: [User; 2],
    /// Seconds by which the second starts later.
    pub later: u64,
}

/// How the link was shared.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shares {
    /// What each got in the last half minute.
    pub rates: [Bitrate; 2],
    /// From the coming of the second until it had two thirds of what it got in the end; `None`:
    /// nothing.
    pub settled_after: Option<Duration>,
    /// The queue in the last half minute, at the median.
    pub queue: Duration,
}

impl Shares {
    /// How many hundredths of the smaller share the larger one is.
    #[must_use]
    pub fn ratio(&self) -> u64 {
        let [a, b] = self.rates.map(Bitrate::as_bps);
        (a.max(b) * 100).checked_div(a.min(b)).unwrap_or(u64::MAX)
    }
}

fn come(user: User, now: Instant, seed: u64) -> Option<Box<dyn LinkUser>> {
    let half =
        |ms: u64| LinkParams { delay: Duration::from_micros(ms * 500), ..LinkParams::default() };
    Some(match user {
        User::Room(ms) => Box::new(Room::new(now, &Path { params: half(ms), seed })?),
        User::Elastic(ms) => {
            let back = LinkParams { delay: Duration::from_millis(ms), ..LinkParams::default() };
            let demand = Demand::Elastic(Bitrate::from_kbps(8_000));
            Box::new(Flow::new(now, Bitrate::from_kbps(300), demand, back, seed))
        }
        User::Bulk(ms) => Box::new(Bulk::new(now, Duration::from_millis(ms))),
    })
}

/// How long both are there, and the part of it that counts.
const TOGETHER: Duration = Duration::from_secs(60);
const COUNTED: Duration = Duration::from_secs(30);

/// Lets them share it.
#[must_use]
pub fn run(case: &Case, seed: u64) -> Shares {
    let mut link = Link::new(LinkParams { rate: Some(case.link), ..LinkParams::default() }, seed);
    let later = Instant(case.later * 1_000_000);
    let end = later + TOGETHER;
    let mut there: Vec<Box<dyn LinkUser>> = Vec::new();
    let mut now = Instant(0);
    while now < end {
        let comers = case.users.into_iter().zip([Instant(0), later]);
        for (nth, (user, _)) in (1..).zip(comers).filter(|(_, (_, at))| *at == now) {
            there.extend(come(user, now, seed * 10 + nth));
        }
        there.iter_mut().for_each(|tenant| tenant.tick(now, &mut link));
        now = now + Duration::from_millis(1);
    }
    let from = later + (TOGETHER - COUNTED);
    let [Some(first), Some(second)] = [there.first(), there.get(1)] else {
        return Shares::default();
    };
    let rates = [first, second].map(|tenant| arrived(tenant.samples(), from, end));
    let wanted = rates[1].percent(67);
    let second_long = (0..TOGETHER.as_secs()).map(Duration::from_secs).find(|passed| {
        let from = later + *passed;
        arrived(second.samples(), from, from + Duration::from_secs(2)) >= wanted
    });
    let queue = delay_percentile(first.samples(), from, end, 50);
    Shares { rates, settled_after: second_long, queue }
}

/// What is tried.
pub const CASES: [(&str, Case); 9] = [
    ("two viewers", Case { link: kbps(1_600), users: [User::Room(40); 2], later: 0 }),
    ("two viewers, 20 s apart", Case { link: kbps(2_000), users: [User::Room(40); 2], later: 20 }),
    (
        "two viewers, 20 and 200 ms away",
        Case { link: kbps(1_600), users: [User::Room(20), User::Room(200)], later: 10 },
    ),
    ("two nodes' flows", Case { link: kbps(4_000), users: [User::Elastic(40); 2], later: 0 }),
    ("the same, 20 s apart", Case { link: kbps(4_000), users: [User::Elastic(40); 2], later: 20 }),
    (
        "the same, 20 and 200 ms away",
        Case { link: kbps(4_000), users: [User::Elastic(20), User::Elastic(200)], later: 10 },
    ),
    (
        "a flow, then a download",
        Case { link: kbps(4_000), users: [User::Elastic(40), User::Bulk(40)], later: 20 },
    ),
    (
        "a download, then a flow",
        Case { link: kbps(4_000), users: [User::Bulk(40), User::Elastic(40)], later: 20 },
    ),
    (
        "a download, then a viewer",
        Case { link: kbps(4_000), users: [User::Bulk(40), User::Room(40)], later: 20 },
    ),
];

const fn kbps(kbps: u64) -> Bitrate {
    Bitrate::from_kbps(kbps)
}

/// All cases as a table; each run of each seed by itself, worst ratio last.
#[must_use]
pub fn table(seeds: u64) -> String {
    let mut table = format!(
        "Two on one link for a minute, the last half of it counted; of {seeds} runs the one with the most unequal shares\n\n\
         | who | the link | each got | ratio | the second had its share after | queue p50 |\n|---|---|---|---|---|---|"
    );
    for (who, case) in &CASES {
        let worst = (1..=seeds).map(|seed| run(case, seed)).max_by_key(Shares::ratio);
        let shares = worst.unwrap_or_default();
        let [first, second] = shares.rates.map(|rate| rate.as_bps() / 1_000);
        let settled =
            shares.settled_after.map_or_else(|| "never".into(), |at| format!("{} s", at.as_secs()));
        let _infallible = write!(
            table,
            "\n| {who} | {} | {first}, {second} kbit/s | {:.1} | {settled} | {} ms |",
            case.link,
            shares.ratio().min(9_999) as f64 / 100.0,
            shares.queue.as_millis()
        );
    }
    table
}
