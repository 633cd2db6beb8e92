//! Timer handling: connection and core deadlines, connection quality, metrics.

use std::time::Duration;

use proto::time::Instant;
use sfu_core::input::CoreInput;

use super::state::Shard;
use crate::{api::ShardEvent, error::Error};

/// How often peers are looked over and metrics are written.
const SWEEP_EVERY: Duration = Duration::from_secs(1);

/// Connections that are due are served in one turn at most, so that packets are not kept waiting.
const DUE_MAX: usize = 1024;

impl Shard {
    /// Serves connections whose deadline has come, and the core.
    pub(super) fn on_timers(&mut self) {
        self.tick();
        self.work.incoming.expire(self.now.us);
        for _ in 0..DUE_MAX {
            let Some(slot) = self.timers.pop(self.now.std) else { break };
            let Some(connection) = self.connections.get(slot) else { continue };
            let deadline = connection.deadline(self.clock);
            if deadline > self.now.std {
                self.timers.set(slot, deadline);
                continue;
            }
            self.with(slot, |connection, sink| connection.flush_due(sink));
        }
        if self.media.due <= self.now.us {
            self.drive_core(CoreInput::Timeout);
        }
    }

    /// Looks over all peers from time to time.
    pub(super) fn sweep(&mut self) {
        self.work.is_swept = self.work.sweep_at <= self.now.us;
        if self.work.is_swept {
            self.sweep_peers();
        }
    }

    #[inline(never)]
    fn sweep_peers(&mut self) {
        self.work.sweep_at = self.now.us + SWEEP_EVERY;
        let mut verdicts = Vec::new();
        let mut lost = Vec::new();
        let mut started = Vec::new();
        let patience = self.defaults.timeouts;
        for (index, peer) in &mut self.peers {
            if peer.starts_until.is_some_and(|until| until <= self.now.us) && !peer.started {
                peer.started = true;
                started.push(index);
            }
            let mut heard_at = Instant::default();
            let mut described = false;
            for slot in peer.connections() {
                let Some(connection) = self.connections.get_mut(slot) else { continue };
                heard_at = heard_at.max(connection.heard_at());
                connection.check_slow_receiver(self.now.us, patience.data_rate_min, &self.counters);
                let health = connection.take_health(self.now.us);
                self.counters.note(&health);
                peer.meter.on_health(&health);
                if let Some(sampler) = &mut peer.sampler {
                    sampler.on_health(&health);
                }
                let Some(path) = connection.path() else { continue };
                described = true;
                if path.is_lost(self.now.us, patience.peer_timeout) {
                    lost.push((slot, Error::Timeout));
                } else if connection.has_lost_messages() {
                    lost.push((slot, Error::TooSlow));
                }
            }
            if !described || self.now.us < peer.meter.due_at() {
                continue;
            }
            let verdict = peer.meter.evaluate(self.now.us, heard_at);
            verdicts.extend(verdict.map(|(quality, score)| (peer.id, quality, score)));
        }
        for (peer, quality, score) in verdicts {
            self.event(ShardEvent::Quality { peer, quality, score });
        }
        self.report_measurements();
        started.into_iter().for_each(|index| self.report_estimate(index));
        for (slot, error) in lost {
            self.fail(slot, error);
        }
        self.report_publisher_activity();
        self.counters.note_core(&self.media.core.take_stats());
        self.media.gop_cache.expire(self.now.us);
        self.sweep_taps();
        self.report_links();
        let (user, system) = cpu_time();
        self.counters.cpu_user_us.set(user);
        self.counters.cpu_system_us.set(system);
    }

    /// Ends the sweep of every peer's sampler, and reports the spans that are complete.
    fn report_measurements(&mut self) {
        let now = self.now.us;
        let complete = self.peers.iter_mut().filter_map(|(_, peer)| {
            let has_paused_video = peer.has_paused_video();
            let measurement = peer.sampler.as_mut()?.on_sweep(now, has_paused_video)?;
            Some((peer.id, measurement))
        });

        let measurements: Vec<_> = complete.collect();
        if !measurements.is_empty() {
            self.event(ShardEvent::Measured(measurements));
        }
    }

    /// Reports the publishers' last activity to the core.
    fn report_publisher_activity(&mut self) {
        let publishers = self.peers.iter().filter_map(|(_, p)| self.connections.get(p.publisher));
        let heard = publishers.flat_map(|connection| {
            let at = connection.heard_at();
            connection.published().into_iter().map(move |track| (track, at))
        });
        for (track, at) in heard.collect::<Vec<_>>() {
            self.drive_core(CoreInput::PublisherActivity { track, at });
        }
    }

    /// Ends a turn: what was gathered goes out.
    pub(super) fn finish(&mut self) {
        if !self.work.speakers.is_empty() {
            let changes = std::mem::take(&mut self.work.speakers);
            self.event(ShardEvent::Speakers { changes });
        }
        self.tcp.flush();
        self.links.iter_mut().for_each(crate::link::ShardRing::wake);
        self.events.flush();
    }
}

/// Microseconds this thread ran in user mode and in the kernel; the kernel counts in hundredths of
/// a second.
fn cpu_time() -> (u64, u64) {
    let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap_or_default();
    // The name may hold spaces and brackets: fields are counted from its end.
    let fields = stat.rsplit_once(')').map_or("", |(_, rest)| rest);
    let mut fields = fields.split_whitespace().skip(11).map(|field| field.parse().unwrap_or(0));
    let mut next = || fields.next().unwrap_or(0u64) * 10_000;
    (next(), next())
}
