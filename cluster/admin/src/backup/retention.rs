//! Which backups stay, by the rules of `restic forget`. Pure.

/// Which backups stay. One that any rule wants does, and so does the newest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retention {
    /// So many that are confirmed and whole, and all that are newer than the oldest of those.
    pub last: usize,
    /// The newest such backup of each of so many days that have one, in UTC. While there are fewer
    /// days, also the oldest.
    pub daily: usize,
    /// Likewise of weeks, which begin on Monday.
    pub weekly: usize,
    /// Likewise of months.
    pub monthly: usize,
    /// Whether backups of other or unknown clusters are deleted like this cluster's.
    pub prunes_other_clusters: bool,
}

/// What a retention still wants, while it is shown the backups from the newest to the oldest.
pub(super) struct Quota {
    last: usize,
    /// For days, weeks and months.
    calendar: [PeriodQuota; 3],
}

struct PeriodQuota {
    left: usize,
    /// The period of the backup that it has counted last.
    served: Option<u32>,
}

impl Retention {
    /// Whether it deletes backups between those that it keeps.
    pub(super) const fn leaves_gaps(self) -> bool {
        self.daily > 0 || self.weekly > 0 || self.monthly > 0
    }
}

impl Quota {
    pub(super) fn new(Retention { last, daily, weekly, monthly, .. }: Retention) -> Self {
        let calendar = [daily, weekly, monthly].map(|left| PeriodQuota { left, served: None });
        Self { last, calendar }
    }

    /// Whether the backup of this name stays. A damaged one may be the best that its period has.
    pub(super) fn wants(&self, name: &str) -> bool {
        let mut calendar = self.calendar.iter().zip(periods_of(name).into_iter().flatten());
        self.last > 0 || calendar.any(|(quota, period)| quota.wants(period))
    }

    /// Whether the oldest good backup stays, although its period has a newer one.
    pub(super) fn wants_oldest(&self) -> bool {
        self.calendar.iter().any(|quota| quota.left > 0)
    }

    /// Notes that a good backup stays.
    pub(super) fn count(&mut self, name: &str) {
        self.last = self.last.saturating_sub(1);
        for (quota, period) in self.calendar.iter_mut().zip(periods_of(name).into_iter().flatten())
        {
            if quota.wants(period) {
                *quota = PeriodQuota { left: quota.left - 1, served: Some(period) };
            }
        }
    }
}

impl PeriodQuota {
    fn wants(&self, period: u32) -> bool {
        self.left > 0 && self.served != Some(period)
    }
}

/// The numbers of the day, the week and the month of a name such as `2027-01-04T030000Z`.
fn periods_of(name: &str) -> Option<[u32; 3]> {
    let number = |digits: std::ops::Range<usize>| name.get(digits)?.parse::<u32>().ok();
    // Counted from March, a year ends with its leap day.
    let month = (number(0..4)? * 12 + number(5..7)?).checked_sub(3)?;
    let year = month / 12;

    let leap_days = year / 4 - year / 100 + year / 400;
    let day = year * 365 + leap_days + (month % 12 * 153 + 2) / 5 + number(8..10)?;
    // Day 1, 1 March of the year 0, was a Wednesday.
    Some([day, (day + 1) / 7, month])
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use proto::time::LogTime;
    use state_machine::dates::{day_of, month_of, rfc3339};

    use super::{Quota, Retention};

    const HOUR_MS: u64 = 3_600_000;

    /// When a backup was made, and whether it is good.
    type Backup = (LogTime, bool);

    fn pruned(backups: &[Backup], retention: Retention) -> Vec<Backup> {
        let mut quota = Quota::new(retention);
        let mut kept = Vec::new();
        let oldest = backups.iter().position(|backup| backup.1);
        for (index, &(at, is_good)) in backups.iter().enumerate().rev() {
            let name = rfc3339(at).replace(':', "");
            if quota.wants(&name) || (Some(index) == oldest && quota.wants_oldest()) {
                kept.insert(0, (at, is_good));
                if is_good {
                    quota.count(&name);
                }
            }
        }
        kept
    }

    /// The good backups that must stay of all that were ever made.
    fn expected(backups: &[Backup], retention: Retention) -> BTreeSet<LogTime> {
        let good = || backups.iter().filter(|backup| backup.1).map(|backup| backup.0);
        let newest_of = |period: fn(LogTime) -> u32, count| {
            let newest: BTreeMap<u32, LogTime> = good().map(|at| (period(at), at)).collect();
            newest.into_values().rev().chain(good().next()).take(count)
        };
        // 1970 began on a Thursday.
        let weekly = newest_of(|at| (day_of(at) + 3) / 7, retention.weekly);
        let others = newest_of(day_of, retention.daily).chain(good().rev().take(retention.last));
        weekly.chain(newest_of(month_of, retention.monthly)).chain(others).collect()
    }

    #[test]
    fn pruning_after_every_backup_leaves_the_newest_good_one_of_each_period_and_the_oldest() {
        for seed in 0..100_u64 {
            let mut state = seed;
            let mut below = |end: u64| {
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                (state >> 33) % end
            };
            let [last, daily, weekly, monthly] =
                [3, 8, 6, 13].map(|end| usize::try_from(below(end)).unwrap());
            let retention = Retention { last, daily, weekly, monthly, ..Retention::default() };

            let mut now = LogTime(below(1_200_000) * HOUR_MS);
            let mut made = Vec::new();
            let mut kept = Vec::new();
            for _ in 0..100 {
                let pause_h_max = if below(10) == 0 { 1_000 } else { 40 };
                now.0 += (1 + below(pause_h_max)) * HOUR_MS;
                made.push((now, below(5) > 0));
                kept.extend(made.last());
                kept = pruned(&kept, retention);

                let good = kept.iter().filter(|backup| backup.1).map(|backup| backup.0);
                assert_eq!(BTreeSet::from_iter(good), expected(&made, retention), "seed {seed}");
            }
        }
    }
}
