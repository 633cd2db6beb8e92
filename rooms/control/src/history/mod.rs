//! What only this node knows of its sessions, on its way into the history of calls: devices,
//! samples of their connections, and that the node is stopping.
//!
//! Reports are batched. A node without sessions sends none.

mod writer;

use std::{collections::BTreeMap, time::Duration};

use cluster_log::LogClient;
use platform_auth::Reloadable;
use platform_runtime::spawn;
use proto::{
    id::{ParticipantSid, PeerId},
    room::Device,
    time::LogTime,
    unit::Bitrate,
};
use rooms_signal::node_api::RoomPolicy;
use sfu_shard::api::Measurement;
use state_calls::call_history::{REPORT_SESSIONS_MAX, Report, Sample, SessionReport};
use state_machine::usage_table::Meter;
use tokio::sync::mpsc;

use super::Control;

/// Ticks of 250 ms between reports of all sessions. The death of a node loses so much of their
/// samples: 10 s.
const ALL_EVERY: u32 = 40;
/// Ticks between reports of the sessions that have begun or ended: 1 s.
const CHANGES_EVERY: u32 = 4;
/// Reports that may wait for the log: minutes of a busy node's.
const WAITING_MAX: usize = 256;

/// The reports that are being gathered.
pub(super) struct Recorder {
    /// An entry for each session at most, and for those that ended within [`CHANGES_EVERY`].
    pending: BTreeMap<ParticipantSid, SessionReport>,
    reports: mpsc::Sender<Report>,
    ticks: u32,
    is_stopping: bool,
}

impl Recorder {
    /// Starts the task that writes to the log. It ends with the recorder.
    pub(super) fn start(log: &LogClient, policy: &Reloadable<RoomPolicy>) -> Self {
        let (reports, waiting) = mpsc::channel(WAITING_MAX);
        spawn::task(writer::run(log.clone(), policy.clone(), waiting));
        Self { pending: BTreeMap::new(), reports, ticks: 0, is_stopping: false }
    }

    /// Whether a report waits for its tick.
    pub(super) fn has_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    fn report_of(&mut self, session: &ParticipantSid) -> &mut SessionReport {
        let empty =
            || SessionReport { session: session.clone(), device: None, samples: Vec::new() };
        self.pending.entry(session.clone()).or_insert_with(empty)
    }
}

impl Control {
    /// Records the device of a session that has begun, or has a new sid.
    pub(super) fn record_device(&mut self, sid: &ParticipantSid) {
        if let Some(session) = self.sessions.get(sid).filter(|it| it.device != Device::default()) {
            self.history.report_of(sid).device = Some(session.device.clone());
        }
    }

    pub(super) fn record_measurements(&mut self, measurements: &[(PeerId, Measurement)]) {
        let now = self.log.log_time();
        for (peer, measurement) in measurements {
            if let Some(sid) = self.index.peers.get(peer) {
                self.history.report_of(sid).samples.push(to_sample(measurement, now));
                if let Some(session) = self.sessions.get(sid) {
                    self.log.count_usage(
                        session.room.as_str(),
                        Meter::CallBytes,
                        bytes_down(measurement),
                    );
                }
            }
        }
    }

    /// Reports at once that this node stops, so that its end is not taken for a death.
    pub(super) fn record_stop(&mut self) {
        self.history.is_stopping = true;
        for sid in self.sessions.keys() {
            self.history.report_of(sid);
        }
        self.send_reports(true);
    }

    pub(super) fn tick_history(&mut self) {
        self.history.ticks = self.history.ticks.wrapping_add(1);
        if self.history.ticks.is_multiple_of(CHANGES_EVERY) {
            self.send_reports(self.history.ticks.is_multiple_of(ALL_EVERY));
        }
    }

    fn send_reports(&mut self, is_all_due: bool) {
        let is_due = |sid: &ParticipantSid, report: &mut SessionReport| {
            is_all_due || report.device.is_some() || !self.sessions.contains_key(sid)
        };
        let due = self.history.pending.extract_if(.., is_due);
        let due: Vec<SessionReport> = due.map(|(_, report)| report).collect();

        if self.room_policy.get().history.retention_days == 0 {
            return;
        }

        for sessions in due.chunks(REPORT_SESSIONS_MAX) {
            let report = Report {
                node: self.log.node(),
                is_stopping: self.history.is_stopping,
                sessions: sessions.to_vec(),
            };
            if self.history.reports.try_send(report).is_err() {
                writer::count_dropped_report();
            }
        }
    }
}

fn bytes_down(measurement: &Measurement) -> u64 {
    let bits = u128::from(measurement.down.as_bps()) * measurement.duration.as_millis() / 1_000;
    u64::try_from(bits / 8).unwrap_or(0)
}

fn to_sample(measurement: &Measurement, now: LogTime) -> Sample {
    let ms = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let kbps = |rate: Bitrate| u32::try_from(rate.as_bps() / 1000).unwrap_or(u32::MAX);
    // 0 would mean that it is not known.
    let round_trip_ms = measurement.round_trip.map_or(0, |round_trip| ms(round_trip).max(1));

    Sample {
        at: LogTime(now.0.saturating_sub(ms(measurement.duration))),
        duration_ms: ms(measurement.duration),
        up_loss_permille: measurement.up_loss_permille,
        down_loss_permille: measurement.down_loss_permille,
        up_kbps: kbps(measurement.up),
        down_kbps: kbps(measurement.down),
        round_trip_ms: u32::try_from(round_trip_ms).unwrap_or(u32::MAX),
        frozen_ms: ms(measurement.frozen),
    }
}
