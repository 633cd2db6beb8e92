//! Scenario runner: ramp-up, churn and measurement.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::Result;
use tokio::{
    task::JoinSet,
    time::{Instant, interval, sleep_until, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{
    outcome::{Outcome, Saturation, Second, dropped},
    pool::WorkerPool,
    scenario::Args,
    server::{Participant, ParticipantSession, RunContext},
    stats::{Latencies, Stats},
};
use crate::{
    clock,
    report::{self, float},
    self_monitor,
};

/// Join timeout, counted from the last participant's start.
const LATE_MAX: Duration = Duration::from_secs(20);
/// Delay between the last join and measuring, for bandwidth estimates to converge.
const SETTLE: Duration = Duration::from_secs(3);
/// Looks come every second, now and then a little early.
const HALF_A_SECOND: Duration = Duration::from_millis(500);
/// Saying good-bye takes no longer.
const LEAVE_MAX: Duration = Duration::from_secs(5);
/// Different refusals that are kept; others are counted together.
const REFUSALS_MAX: usize = 20;

/// All participants.
struct Participants {
    shared: Arc<RunContext>,
    visits: JoinSet<Result<()>>,
    /// Those who may be replaced, the oldest first.
    guests: VecDeque<(Participant, CancellationToken)>,
    end: CancellationToken,
    refusals: BTreeMap<String, u64>,
    /// Participants who were ever invited.
    invited: u32,
    /// Participants that are still to be replaced.
    owed: f64,
}

impl Participants {
    fn new(shared: Arc<RunContext>) -> Self {
        Self {
            shared,
            visits: JoinSet::new(),
            guests: VecDeque::new(),
            end: CancellationToken::new(),
            refusals: BTreeMap::new(),
            invited: 0,
            owed: 0.0,
        }
    }

    /// Schedules all joins, publishers first. Returns the start time of the last.
    fn invite_all(&mut self) -> Instant {
        let load = self.shared.args.load.clone();
        let groups = [(true, load.publishers), (false, load.subscribers)];
        let began = clock::now();
        let each = load.ramp() / load.rooms.saturating_mul(load.participants()).max(1);
        for (publishes, count) in groups {
            for number in 1..=count {
                for room in 1..=load.rooms {
                    let at = began + each * self.invited;
                    self.invite(Participant { room, number, publishes, id: self.invited }, at);
                }
            }
        }
        began + load.ramp()
    }

    fn invite(&mut self, person: Participant, at: Instant) {
        let leaves = self.end.child_token();
        let shared = Arc::clone(&self.shared);
        let visit = ParticipantSession { shared, person, leaves: leaves.clone() };
        self.invited += 1;
        if !person.publishes || self.shared.args.load.subscribers == 0 {
            self.guests.push_back((person, leaves.clone()));
        }
        self.visits.spawn(async move {
            tokio::select! {
                () = leaves.cancelled() => return Ok(()),
                () = sleep_until(at) => {}
            }
            visit.attend().await
        });
    }

    /// Replaces those whose time has come, after so much time.
    fn churn(&mut self, time: Duration) {
        self.owed += self.shared.args.load.churn * time.as_secs_f64() / 60.0;
        while self.owed >= 1.0
            && let Some((person, leaves)) = self.guests.pop_front()
        {
            self.owed -= 1.0;
            leaves.cancel();
            // An unused name.
            let number = person.number + self.invited;
            self.invite(Participant { number, id: self.invited, ..person }, clock::now());
        }
    }

    /// Notes what became of those who are gone; how many of them were not let in or sent away.
    fn look(&mut self) -> u64 {
        while let Some(visit) = self.visits.try_join_next() {
            let Ok(Err(error)) = visit else { continue };
            let mut why = format!("{error:#}");
            if self.refusals.len() >= REFUSALS_MAX && !self.refusals.contains_key(&why) {
                why = "other reasons".into();
            }
            *self.refusals.entry(why).or_default() += 1;
        }
        self.refusals.values().sum()
    }

    async fn send_home(mut self) -> BTreeMap<String, u64> {
        self.look();
        self.end.cancel();
        // Participants that do not leave in time are abandoned.
        let _late = timeout(LEAVE_MAX, async { while self.visits.join_next().await.is_some() {} });
        let _late = _late.await;
        self.refusals
    }
}

/// What is known so far.
#[derive(Default)]
struct RunHistory {
    arrivals: Latencies,
    stats: Stats,
    seconds: Vec<Second>,
    here: u64,
    measured_from: Option<usize>,
}

impl RunHistory {
    fn add(&mut self, stats: &Stats, time: Duration) {
        self.here = (self.here + stats.participants.came).saturating_sub(stats.participants.went);
        self.arrivals.join.merge(&stats.latencies.join);
        self.arrivals.first_frame.merge(&stats.latencies.first_frame);
        self.seconds.push(Second::new(self.here, time, stats));
        if self.measured_from.is_some() {
            self.stats.merge(stats);
        }
    }
}

/// Runs a scenario.
///
/// # Errors
/// There are no threads or sockets.
pub(crate) async fn run(args: Args) -> Result<Outcome> {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let threads = match args.target.threads {
        0 => processors.div_ceil(2),
        threads => threads,
    };
    let crew = WorkerPool::start(threads)?;
    let shared = Arc::new(RunContext { crew, args, measured_from: AtomicU64::new(u64::MAX) });
    let mut crowd = Participants::new(Arc::clone(&shared));
    let load = &shared.args.load;
    let expected = u64::from(load.rooms) * u64::from(load.participants());
    let all_came = crowd.invite_all();
    let mut story = RunHistory::default();
    let mut watch = Sampler::begin(&shared);
    let is_over = watch_for_end();
    // Ramp-up.
    let is_waited_for = |here: u64| here < expected && clock::now() < all_came + LATE_MAX;
    while is_waited_for(story.here + crowd.look()) && !is_over.is_cancelled() {
        watch.second(&mut story, expected).await?;
    }
    let settled = clock::now() + SETTLE;
    while clock::now() + HALF_A_SECOND < settled && !is_over.is_cancelled() {
        watch.second(&mut story, expected).await?;
    }
    // From now on it counts.
    let from = clock::instant();
    let since = clock::since_beginning(from);
    let us = u64::try_from(since.as_micros()).unwrap_or(u64::MAX);
    shared.measured_from.store(us, Ordering::Relaxed);
    story.measured_from = Some(story.seconds.len());
    let server = || -> f64 {
        shared.args.target.pid.iter().map(|pid| self_monitor::cpu_s(&pid.to_string())).sum()
    };
    let (server_before, dropped_before) = (server(), dropped());
    let until = clock::now() + Duration::from_secs(load.duration);
    while clock::now() + HALF_A_SECOND < until && !is_over.is_cancelled() {
        let time = watch.second(&mut story, expected).await?;
        crowd.churn(time);
    }
    let server_s = (!shared.args.target.pid.is_empty()).then(|| server() - server_before);
    let time = clock::instant().duration_since(from);
    let last = shared.crew.take(Some(since)).await?;
    story.stats.merge(&last);
    let dropped = dropped() - dropped_before;
    let refusals = crowd.send_home().await;
    Ok(Outcome {
        saturation: Saturation::of(&story.stats.generator, time, threads, dropped),
        arrivals: story.arrivals,
        stats: story.stats,
        time,
        seconds: story.seconds,
        measured_from: story.measured_from.unwrap_or(0),
        participants: [expected, story.here],
        refusals,
        server_s,
        args: shared.args.clone(),
    })
}

/// An interrupted run still reports its results so far.
fn watch_for_end() -> CancellationToken {
    let is_over = CancellationToken::new();
    let interrupted = is_over.clone();
    tokio::spawn(async move {
        if tokio::signal::ctrl_c().await.is_ok() {
            interrupted.cancel();
        }
    });
    is_over
}

/// Looks every second.
struct Sampler<'a> {
    shared: &'a RunContext,
    ticks: tokio::time::Interval,
    looked_at: Instant,
}

impl<'a> Sampler<'a> {
    fn begin(shared: &'a RunContext) -> Self {
        let mut ticks = interval(Duration::from_secs(1));
        ticks.reset();
        Self { shared, ticks, looked_at: clock::now() }
    }

    /// Waits for the next second and says what happened in it; how long it was.
    async fn second(&mut self, story: &mut RunHistory, expected: u64) -> Result<Duration> {
        self.ticks.tick().await;
        let stats = self.shared.crew.take(None).await?;
        let now = clock::now();
        let time = now.duration_since(std::mem::replace(&mut self.looked_at, now));
        story.add(&stats, time);
        let per_s = |count: u64| float(count) / time.as_secs_f64().max(1e-3);
        let stage = if story.measured_from.is_some() { "measuring" } else { "coming" };
        report::note(&format!(
            "{:4} s {stage}: {} of {expected} there, sent {:.0}/s {:.1} Mbit/s, received {:.0}/s {:.1} Mbit/s, lost {:.2} %, slowest frame {:.0} ms",
            story.seconds.len(),
            story.here,
            per_s(stats.sent.packets),
            stats.sent.mbit_per_s(time),
            per_s(stats.received.packets),
            stats.received.mbit_per_s(time),
            stats.media.missing() * 100.0,
            stats.latencies.frame.max_ms(),
        ));
        Ok(time)
    }
}
