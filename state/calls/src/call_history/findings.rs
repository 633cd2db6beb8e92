//! What stands out in a session: stretches of loss, delay and frozen video, and lost connections.

use alloc::vec::Vec;

use proto::{id::NodeId, room::LeaveReason, time::LogTime};

use super::{NodeFate, Sample, Session};

/// Less loss than 5 % is repaired without anybody noticing.
const LOSS_PERMILLE: u32 = 50;
/// From this round trip on, people begin to talk over each other.
const ROUND_TRIP_MS: u32 = 400;
/// Video that stands still for less is a stutter.
const FROZEN_MS: u64 = 2_000;

/// Something that the participant will have noticed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Finding {
    pub kind: FindingKind,
    /// When it began.
    pub from: LogTime,
    /// When it was over; `None` if the participant did not come back.
    pub until: Option<LogTime>,
}

/// What a participant suffered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FindingKind {
    /// So many permille of the client's packets were lost.
    UpLoss(u32),
    /// So many permille of the packets to the client were lost.
    DownLoss(u32),
    /// The round trip took so many milliseconds.
    Delay(u32),
    /// Video stood still for so many milliseconds.
    Freeze(u64),
    /// This node died or was cut off while it hosted the session.
    NodeLost(NodeId),
    /// The client's connection broke.
    ConnectionLost,
    /// Media never came up.
    NeverConnected,
}

impl FindingKind {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::UpLoss(_) => "up_loss",
            Self::DownLoss(_) => "down_loss",
            Self::Delay(_) => "delay",
            Self::Freeze(_) => "freeze",
            Self::NodeLost(_) => "node_lost",
            Self::ConnectionLost => "connection_lost",
            Self::NeverConnected => "never_connected",
        }
    }

    /// Its figure, in the unit of its kind; 0 for a kind without one.
    #[must_use]
    pub fn value(self) -> u32 {
        match self {
            Self::UpLoss(value) | Self::DownLoss(value) | Self::Delay(value) => value,
            Self::Freeze(ms) => u32::try_from(ms).unwrap_or(u32::MAX),
            Self::NodeLost(node) => node.0.into(),
            Self::ConnectionLost | Self::NeverConnected => 0,
        }
    }
}

/// The findings of a session with this series, by their beginning.
#[must_use]
pub fn findings(session: &Session, series: &[Sample]) -> Vec<Finding> {
    let mut found = in_series(series);
    found.extend(lost_nodes(session));
    found.extend(lost_connection(session));

    found.sort_by_key(|finding| finding.from);
    found
}

/// Whether a series has a finding.
pub(super) fn is_troubled(series: &[Sample]) -> bool {
    !in_series(series).is_empty()
}

fn in_series(series: &[Sample]) -> Vec<Finding> {
    let up_loss = stretches(series, |sample| sample.up_loss_permille >= LOSS_PERMILLE)
        .map(|mean| (FindingKind::UpLoss(mean.up_loss_permille), mean));
    let down_loss = stretches(series, |sample| sample.down_loss_permille >= LOSS_PERMILLE)
        .map(|mean| (FindingKind::DownLoss(mean.down_loss_permille), mean));
    let delay = stretches(series, |sample| sample.round_trip_ms >= ROUND_TRIP_MS)
        .map(|mean| (FindingKind::Delay(mean.round_trip_ms), mean));
    let freezes = stretches(series, |sample| sample.frozen_ms > 0)
        .filter(|mean| mean.frozen_ms >= FROZEN_MS)
        .map(|mean| (FindingKind::Freeze(mean.frozen_ms), mean));

    let all = up_loss.chain(down_loss).chain(delay).chain(freezes);
    all.map(|(kind, mean)| Finding { kind, from: mean.at, until: Some(mean.until()) }).collect()
}

/// The means of each unbroken run of bad samples.
fn stretches(series: &[Sample], is_bad: fn(&Sample) -> bool) -> impl Iterator<Item = Sample> {
    let runs =
        series.chunk_by(move |one, next| is_bad(one) == is_bad(next) && !one.has_gap_before(next));
    runs.filter(move |run| run.iter().all(is_bad)).filter_map(Sample::mean)
}

/// The moment of a node's death is not known, so these begin when the session left the node.
fn lost_nodes(session: &Session) -> impl Iterator<Item = Finding> {
    let lost = session.stays.iter().enumerate().filter(|(_, stay)| stay.fate == NodeFate::Lost);
    lost.filter_map(|(index, stay)| {
        let kind = FindingKind::NodeLost(stay.node);
        Some(match session.stays.get(index + 1) {
            Some(next) => Finding { kind, from: next.since, until: Some(next.since) },
            None => Finding { kind, from: session.departure?.at, until: session.returned_at },
        })
    })
}

pub(super) fn lost_connection(session: &Session) -> Option<Finding> {
    let kind = match (session.leave_cause()?, session.connected_at) {
        // A client may give up on its media before the node does, and just close its socket.
        (LeaveReason::MediaFailed | LeaveReason::SignalLost, None) => FindingKind::NeverConnected,
        (LeaveReason::MediaFailed | LeaveReason::SignalLost, _) => FindingKind::ConnectionLost,
        _ => return None,
    };
    Some(Finding { kind, from: session.departure?.at, until: session.returned_at })
}
