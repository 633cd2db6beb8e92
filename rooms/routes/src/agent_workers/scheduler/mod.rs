//! The leader's choice of a worker for each waiting job. It does no I/O, and a new leader starts
//! with nothing.

#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

use proto::backoff::Backoff;
use state_calls::agents::{Job, JobKey, Pool};
use tokio::time::Instant;

use crate::agent_workers::{host::ANSWER_WITHIN, worker::Worker};

/// An offer is given up after this long, in case its refusal was lost between the nodes.
const OFFER_VALID_FOR: Duration = ANSWER_WITHIN.saturating_add(Duration::from_secs(1));
/// A job shows in a worker's load after about this long: its process starts, and the load is a mean
/// over 2.5 s that is reported as rarely.
const LOAD_LAGS_BY: Duration = Duration::from_secs(5);
/// Most unanswered offers to one worker. A burst that exceeds it is no longer shared by load.
const OFFERS_OF_WORKER_MAX: usize = 256;
/// The pause after all workers have declined a job.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(30));
/// What a worker counts as having free that reports full load, and yet takes jobs.
const FREE_MIN: f32 = 0.01;

/// The offers that the leader has made.
#[derive(Debug, Default)]
pub(crate) struct Scheduler {
    searches: BTreeMap<JobKey, Search>,
    /// The workers of the offers that no load shows yet, the oldest first.
    recent: VecDeque<(Instant, String)>,
}

/// The search of one job for a worker.
#[derive(Debug, Default)]
struct Search {
    /// The worker that has not answered yet, and until when it may.
    offer: Option<(String, Instant)>,
    /// The workers that were asked in this round.
    asked: BTreeSet<String>,
    /// The number of earlier rounds.
    rounds: u32,
    /// When the next round begins, once everybody has declined.
    next_round_at: Option<Instant>,
}

/// A worker that takes jobs, with the offers that its load does not show.
struct Candidate<'w> {
    worker: &'w Worker,
    recent_offers: usize,
    open_offers: usize,
}

impl Scheduler {
    pub(crate) fn handle_declined(&mut self, job: &JobKey, worker: &str) {
        if let Some(search) = self.searches.get_mut(job) {
            search.offer.take_if(|(asked, _)| asked == worker);
        }
    }

    /// The offers to make now. `waiting` are the jobs that may start, the oldest first.
    pub(crate) fn plan<'w>(
        &mut self,
        now: Instant,
        waiting: &[&Job],
        workers: &[&'w Worker],
    ) -> Vec<(JobKey, &'w Worker)> {
        self.forget_past(now, waiting, workers);
        let mut pools = self.candidates(workers);

        let mut offers = Vec::new();
        for job in waiting {
            let Some(candidates) = pools.get_mut(&job.pool) else { continue };
            let search = self.searches.entry(job.key.clone()).or_default();
            if let Some(worker) = search.choose(now, candidates) {
                self.recent.push_back((now, worker.id.clone()));
                offers.push((job.key.clone(), worker));
            }
        }
        offers
    }

    fn forget_past(&mut self, now: Instant, waiting: &[&Job], workers: &[&Worker]) {
        let past = self.recent.partition_point(|(at, _)| *at + LOAD_LAGS_BY <= now);
        self.recent.drain(..past);

        let waiting: BTreeSet<&JobKey> = waiting.iter().map(|job| &job.key).collect();
        let known: BTreeSet<&str> = workers.iter().map(|worker| worker.id.as_str()).collect();
        self.searches.retain(|job, _| waiting.contains(job));
        for search in self.searches.values_mut() {
            search
                .offer
                .take_if(|(worker, until)| *until <= now || !known.contains(worker.as_str()));
        }
    }

    fn candidates<'w>(&self, workers: &[&'w Worker]) -> BTreeMap<&'w Pool, Vec<Candidate<'w>>> {
        let recent = tally(self.recent.iter().map(|(_, worker)| worker));
        let open = self.searches.values().filter_map(|search| search.offer.as_ref());
        let open = tally(open.map(|(worker, _)| worker));

        let mut pools: BTreeMap<&Pool, Vec<Candidate<'_>>> = BTreeMap::new();
        for worker in workers.iter().copied().filter(|worker| !worker.is_full) {
            pools.entry(&worker.pool).or_default().push(Candidate {
                worker,
                recent_offers: recent.get(&worker.id).copied().unwrap_or(0),
                open_offers: open.get(&worker.id).copied().unwrap_or(0),
            });
        }
        pools
    }
}

impl Search {
    /// The worker to ask now, if any.
    fn choose<'w>(&mut self, now: Instant, candidates: &mut [Candidate<'w>]) -> Option<&'w Worker> {
        if self.offer.is_some() {
            return None;
        }
        if candidates.iter().all(|candidate| self.asked.contains(&candidate.worker.id)) {
            let next_round_at = now + BACKOFF.delay(self.rounds);
            if now < *self.next_round_at.get_or_insert(next_round_at) {
                return None;
            }
            *self = Self { rounds: self.rounds.saturating_add(1), ..Self::default() };
        }

        let best = candidates
            .iter_mut()
            .filter(|candidate| !self.asked.contains(&candidate.worker.id))
            .filter(|candidate| candidate.open_offers < OFFERS_OF_WORKER_MAX)
            .min_by(|a, b| a.cost().total_cmp(&b.cost()).then(a.worker.jobs.cmp(&b.worker.jobs)))?;
        best.recent_offers += 1;
        best.open_offers += 1;
        self.asked.insert(best.worker.id.clone());
        self.offer = Some((best.worker.id.clone(), now + OFFER_VALID_FOR));
        Some(best.worker)
    }
}

impl Candidate<'_> {
    /// Choosing the lowest cost each time shares a burst in proportion to what the workers have
    /// free (D'Hondt's method), and gives a single job to the one with the least load.
    fn cost(&self) -> f32 {
        (self.recent_offers + 1) as f32 / (1.0 - self.worker.load).max(FREE_MIN)
    }
}

fn tally<'a>(workers: impl Iterator<Item = &'a String>) -> BTreeMap<&'a String, usize> {
    let mut counts = BTreeMap::new();
    for worker in workers {
        *counts.entry(worker).or_default() += 1;
    }
    counts
}
