//! Egress quotas per account: concurrent egresses and minutes.

use core::time::Duration;

use proto::{
    egress::{Egress, Reject, command::Start},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::Egresses;

/// The quota period; minutes reset for all accounts at the same time.
const PERIOD: Duration = Duration::from_hours(24 * 30);

/// What an account used of its minutes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Usage {
    /// In which [`PERIOD`] since 1970.
    pub(super) period: u64,
    /// Time of egresses that ended in it.
    pub(super) spent: Duration,
}

pub(super) fn period(at: LogTime) -> u64 {
    at.as_secs().checked_div(PERIOD.as_secs()).unwrap_or(0)
}

impl Egresses {
    /// Refuses an account that has as many egresses as it may, or no minutes left. What runs counts
    /// from its beginning.
    pub(super) fn check_quota(&self, start: &Start) -> Result<(), Reject> {
        let allowance = start.quota;
        let running = || self.egresses.values().filter(|m| m.runs() && m.account == start.account);
        if running().count() >= usize::try_from(allowance.egresses).unwrap_or(usize::MAX) {
            return Err(Reject::TooManyEgresses { limit: allowance.egresses });
        }
        let period = period(self.at);
        let spent = self.used.get(&start.account).filter(|usage| usage.period == period);
        let spent = spent.map_or(Duration::ZERO, |usage| usage.spent);
        let spent = running().fold(spent, |sum, egress| sum + self.at.since(egress.created_at));
        let minutes = allowance.minutes;
        if minutes > 0 && spent >= Duration::from_secs(60 * u64::from(minutes)) {
            return Err(Reject::MinutesUsedUp { minutes });
        }
        Ok(())
    }

    /// Puts an ended egress on its account's bill.
    pub(super) fn charge(&mut self, egress: &Egress) {
        let now = period(self.at);
        self.used.retain(|_, usage| usage.period == now);
        let usage = self.used.entry(egress.account.clone()).or_default();
        usage.period = now;
        usage.spent += self.at.since(egress.created_at);
    }
}
