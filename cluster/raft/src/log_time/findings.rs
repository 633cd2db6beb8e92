//! The findings about a node's clock and about log time.

use std::time::Duration;

use platform_runtime::conditions::Condition;

use super::belief::{Belief, JUMP_HELD_MS, Jump, JumpOutcome};

const CLOCK_WRONG: Condition = Condition::new(
    "clockWrong",
    "Synchronise the clock by NTP.",
    "/docs/reference/operating.html#clocks",
);
const CLOCK_JUMPED: Condition = Condition::new(
    "clockJumped",
    "Check what sets the clock. If the cluster's time has followed a wrong one, correct it and run `stoa cluster reset-time`.",
    "/docs/operating/repair.html#set-the-clusters-time-back",
);
const TIME_AHEAD: Condition = Condition::new(
    "timeAhead",
    "If the clock is behind, correct it. If it is right, run `stoa cluster reset-time`.",
    "/docs/operating/repair.html#set-the-clusters-time-back",
);

/// What one poll has found wrong.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ClockFindings {
    own_error: Option<i64>,
    jump: Option<Jump>,
    log_ahead: Option<Duration>,
}

impl ClockFindings {
    pub(super) const fn new(belief: &Belief, log_ahead: Option<Duration>) -> Self {
        Self { own_error: belief.own_error, jump: belief.jump, log_ahead }
    }

    /// Has the health show them.
    pub(super) fn publish(&self, node: u64) {
        let subject = node.to_string();
        CLOCK_WRONG.set(&subject, self.own_error.map(describe_error));
        CLOCK_JUMPED.set(&subject, self.jump.map(describe_jump));
        TIME_AHEAD.set(&subject, self.log_ahead.map(describe_lead));
    }

    /// Logs each when it begins and ends.
    pub(super) fn log_changes_since(&self, before: &Self) {
        match (before.own_error, self.own_error) {
            // Finding: clockWrong
            (None, Some(ahead_ms)) => tracing::warn!(
                ahead_ms,
                "this machine's clock is wrong; using the other nodes' time"
            ),
            (Some(_), None) => tracing::info!("this machine's clock is right again"),
            (None, None) | (Some(_), Some(_)) => {}
        }

        let outcome_before = before.jump.map(|jump| jump.outcome);
        if let Some(jump) = self.jump.filter(|jump| Some(jump.outcome) != outcome_before) {
            let (ahead_ms, outcome) = (jump.ahead, jump.outcome);
            // Finding: clockJumped
            tracing::warn!(ahead_ms, ?outcome, "this machine's clock has jumped ahead");
        }

        match (before.log_ahead, self.log_ahead) {
            // Finding: timeAhead
            (None, Some(ahead)) => tracing::warn!(
                ahead_s = ahead.as_secs(),
                "log time is ahead of the clock; it runs at half speed until the clock catches up"
            ),
            (Some(_), None) => tracing::info!("the clock has caught up with log time"),
            (None, None) | (Some(_), Some(_)) => {}
        }
    }
}

fn describe_error(ahead_ms: i64) -> String {
    let side = if ahead_ms < 0 { "behind" } else { "ahead of" };
    let error = roughly(ahead_ms.unsigned_abs() / 1_000);
    format!("The clock is {error} {side} those of the other nodes, so their time is used")
}

fn describe_jump(jump: Jump) -> String {
    let ahead = roughly(jump.ahead.unsigned_abs() / 1_000);
    let outcome = match jump.outcome {
        JumpOutcome::Held => format!("which is ignored unless it lasts {} s", JUMP_HELD_MS / 1_000),
        JumpOutcome::Ignored => "and came back before the cluster's time followed".to_owned(),
        JumpOutcome::Followed => "and the cluster's time has followed".to_owned(),
    };
    format!("The clock jumped {ahead} ahead, {outcome}")
}

fn describe_lead(ahead: Duration) -> String {
    format!(
        "The cluster's time is {} ahead of the clock, so new messages are dated ahead and timeouts last twice as long",
        roughly(ahead.as_secs())
    )
}

/// In the largest unit of which there are at least two.
fn roughly(seconds: u64) -> String {
    let units = [(86_400, "days"), (3_600, "hours"), (60, "minutes")];
    let (size, unit) = units.into_iter().find(|(size, _)| seconds >= 2 * size).unwrap_or((1, "s"));
    format!("{} {unit}", (seconds + size / 2) / size)
}
