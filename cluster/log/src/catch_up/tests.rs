//! Tests of catching up, on a log whose leader is scripted.

use std::{collections::BTreeSet, sync::atomic::AtomicU32};

use bytes::Bytes;
use futures_util::future::{BoxFuture, join_all};
use proto::{id::NodeId, level::Level, store::View, time::LogTime};
use state_registry::DOMAINS;
use tokio::time::timeout;

use super::*;
use crate::{Dispatcher, Log, Replica};

const ROUND_TRIP: Duration = Duration::from_millis(10);

#[derive(Default)]
struct ScriptedLog {
    round_takes: Duration,
    rounds: AtomicU32,
    is_single: AtomicBool,
    is_cut_off: AtomicBool,
    stands_aside: AtomicBool,
}

impl ScriptedLog {
    fn start(round_takes: Duration) -> (Arc<Self>, LogClient) {
        let log = Arc::new(Self { round_takes, ..Self::default() });
        (Arc::clone(&log), LogClient::new(log, Dispatcher::of(&Replica::new(DOMAINS))))
    }

    fn rounds(&self) -> u32 {
        self.rounds.load(Ordering::Relaxed)
    }
}

impl Log for ScriptedLog {
    fn propose(&self, _: u64, _: Bytes) -> Result<(), NodeError> {
        Err(ErrorCode::NoLeader.into())
    }

    fn view(&self, _: &mut dyn FnMut(&dyn View)) -> Result<(), NodeError> {
        Ok(())
    }

    fn linearizable(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        Box::pin(async {
            self.rounds.fetch_add(1, Ordering::Relaxed);
            if !self.round_takes.is_zero() {
                sleep(self.round_takes).await;
            }
            Ok(())
        })
    }

    fn node(&self) -> NodeId {
        NodeId(1)
    }

    fn now(&self) -> LogTime {
        LogTime(0)
    }

    fn level(&self) -> Level {
        Level::MAX
    }

    fn level_obstacle(&self) -> String {
        String::new()
    }

    fn is_leader(&self) -> bool {
        self.has_leader()
    }

    fn has_leader(&self) -> bool {
        !self.is_cut_off.load(Ordering::Relaxed)
    }

    fn reason_to_stand_aside(&self) -> Option<String> {
        self.stands_aside.load(Ordering::Relaxed).then(|| "Its rows differ.".to_owned())
    }

    fn reachable(&self) -> BTreeSet<NodeId> {
        self.members()
    }

    fn members(&self) -> BTreeSet<NodeId> {
        let count = if self.is_single.load(Ordering::Relaxed) { 1 } else { 3 };
        (1..=count).map(NodeId).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn those_who_come_during_a_round_share_the_next() {
    let (log, client) = ScriptedLog::start(ROUND_TRIP);
    let latecomers = async {
        sleep(ROUND_TRIP / 2).await;
        join_all((0..100).map(|_| client.try_catch_up())).await
    };

    let (first, others) = tokio::join!(client.try_catch_up(), latecomers);
    assert_eq!((first, others), (Freshness::Current, vec![Freshness::Current; 100]));
    assert_eq!(log.rounds(), 2);
}

#[tokio::test(start_paused = true)]
async fn readers_who_hang_up_cause_no_further_rounds() {
    let (log, client) = ScriptedLog::start(Duration::from_secs(1));
    for _ in 0..50 {
        timeout(ROUND_TRIP, client.try_catch_up()).await.unwrap_err();
    }
    assert_eq!(log.rounds(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_flood_of_readers_gets_a_limited_rate_of_rounds() {
    let (log, client) = ScriptedLog::start(Duration::ZERO);
    let flood = async {
        for _ in 0..10_000 {
            client.try_catch_up().await;
        }
    };

    timeout(ROUND_EVERY * 100, flood).await.unwrap_err();
    assert!((100..=101 + ROUNDS_BURST).contains(&log.rounds()), "{}", log.rounds());
}

#[tokio::test(start_paused = true)]
async fn a_single_node_catches_up_once_until_it_has_a_member() {
    let (log, client) = ScriptedLog::start(ROUND_TRIP);
    log.is_single.store(true, Ordering::Relaxed);
    for _ in 0..3 {
        assert_eq!(client.catch_up_or_refuse().await, Ok(Freshness::Current));
    }
    assert_eq!(log.rounds(), 1);

    log.is_single.store(false, Ordering::Relaxed);
    client.try_catch_up().await;
    assert_eq!(log.rounds(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_stays_behind_refuses_unless_it_loses_its_leader() {
    let (log, client) = ScriptedLog::start(Duration::from_mins(1));
    assert_eq!(client.try_catch_up().await, Freshness::Behind);
    assert_eq!(client.catch_up_or_refuse().await.unwrap_err().code, ErrorCode::NodeOverloaded);

    let cut_off = async {
        sleep(ROUND_TRIP).await;
        log.is_cut_off.store(true, Ordering::Relaxed);
    };
    assert_eq!(tokio::join!(client.catch_up_or_refuse(), cut_off).0, Ok(Freshness::NoLeader));
}

#[tokio::test(start_paused = true)]
async fn a_reader_waits_for_an_election_unless_the_leader_is_long_gone() {
    let (log, client) = ScriptedLog::start(ROUND_TRIP);
    let elect = async || {
        sleep(CATCH_UP_WITHIN / 2).await;
        log.is_cut_off.store(false, Ordering::Relaxed);
    };

    // Right after the start, after a time without readers, and long after the loss.
    for (led_for, leaderless_for, freshness) in [
        (Duration::ZERO, Duration::ZERO, Freshness::Current),
        (Duration::from_mins(1), Duration::ZERO, Freshness::Current),
        (Duration::ZERO, ELECTION_WITHIN * 2, Freshness::NoLeader),
    ] {
        sleep(led_for).await;
        log.is_cut_off.store(true, Ordering::Relaxed);
        sleep(leaderless_for).await;
        assert_eq!(tokio::join!(client.try_catch_up(), elect()).0, freshness);
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_stands_aside_refuses_with_a_leader_and_without() {
    let (log, client) = ScriptedLog::start(ROUND_TRIP);
    log.stands_aside.store(true, Ordering::Relaxed);

    for is_cut_off in [false, true] {
        log.is_cut_off.store(is_cut_off, Ordering::Relaxed);
        assert_eq!(client.try_catch_up().await, Freshness::StandsAside);
        let refusal = client.catch_up_or_refuse().await.unwrap_err();
        assert!(refusal.message.contains("stands aside"), "{refusal:?}");
    }
}
