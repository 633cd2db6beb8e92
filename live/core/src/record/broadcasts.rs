//! Which recorded files of a stream belong to the broadcasts that a viewer's URL opens.
//!
//! A URL opens the broadcast that ran at its date, and those that follow. Names are reused, so it
//! does not open what had ended before. The answer is a *cutoff*: the files that end at or after it
//! are open.

use super::name::{ended, started};

/// The longest pause between two files of one broadcast, in seconds. Their names round down.
const FILE_GAP_S_MAX: u64 = 2;

/// When a broadcast or a file began and ended, in Unix seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    pub began_s: u64,
    /// The present time, while it goes on.
    pub ended_s: u64,
}

/// What a stream's latest broadcast says about a URL's date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cutoff {
    /// The broadcast ran at that date, and began at this Unix time in seconds.
    At(u64),
    /// It had ended by then, so nothing is open.
    Nothing,
    /// It began later, or is not known. [`cutoff_by_files`] decides.
    ByFiles,
}

impl Period {
    /// That of a stream's file, by its name. `None`: it is not [named](started) as one.
    #[must_use]
    pub fn of_file(stream: &str, name: &str, now_s: u64) -> Option<Self> {
        let began_s = unix_s(started(stream, name)?)?;
        let ended_s = ended(name).and_then(unix_s).unwrap_or(now_s);
        Some(Self { began_s, ended_s })
    }
}

impl Cutoff {
    /// For a URL that is dated `since_s`.
    #[must_use]
    pub const fn of(since_s: u64, latest: Option<Period>) -> Self {
        match latest {
            Some(broadcast) if broadcast.ended_s < since_s => Self::Nothing,
            Some(broadcast) if broadcast.began_s <= since_s => Self::At(broadcast.began_s),
            Some(_) | None => Self::ByFiles,
        }
    }
}

/// The cutoff for a URL that is dated `since_s`, from the files that had begun by then, oldest
/// first. Files that follow each other without a pause are one broadcast.
#[must_use]
pub fn cutoff_by_files(since_s: u64, files: &[Period]) -> u64 {
    let mut cutoff_s = since_s;
    let mut reaches_s = since_s;
    for file in files.iter().rev() {
        if file.ended_s >= reaches_s {
            cutoff_s = cutoff_s.min(file.ended_s);
            reaches_s = reaches_s.min(file.began_s.saturating_sub(FILE_GAP_S_MAX));
        }
    }
    cutoff_s
}

/// The Unix time in seconds of a time such as `20261217-055737`.
fn unix_s(compact: &str) -> Option<u64> {
    let number = |at: usize, digits: usize| compact.get(at..at + digits)?.parse::<u64>().ok();
    let month = number(4, 2)?;

    // Years begin in March here, so that a leap day is their last.
    let year = number(0, 4)?.checked_sub(u64::from(month <= 2))?;
    let day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + number(6, 2)?.checked_sub(1)?;
    let days = year * 365 + year / 4 - year / 100 + year / 400 + day_of_year;
    let seconds = number(9, 2)? * 3_600 + number(11, 2)? * 60 + number(13, 2)?;
    Some(days.checked_sub(719_468)? * 86_400 + seconds)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::utc::Utc;

    const fn period(began_s: u64, ended_s: u64) -> Period {
        Period { began_s, ended_s }
    }

    #[test]
    fn a_files_name_says_its_period() {
        for seconds in [0, 951_782_399, 951_868_799, 1_797_487_057, 4_107_542_400] {
            let [start, end] =
                [seconds, seconds + 90].map(|at_s| Utc::from_unix_ms(at_s * 1_000).compact());
            let of_file = |name: String| Period::of_file("a_1", &name, 7);

            let whole = Some(period(seconds, seconds + 90));
            assert_eq!(of_file(format!("a_1_{start}_{end}.mp4")), whole);
            assert_eq!(of_file(format!("a_1_{start}_{end}-2.mp4")), whole);
            let growing = format!("a_1_{start}_{}.mp4.part", crate::record::name::END);
            assert_eq!(of_file(growing), Some(period(seconds, 7)));
            assert_eq!(of_file(format!("a_{start}_{end}.mp4")), None);
        }
    }

    #[test]
    fn a_url_opens_the_latest_broadcast_from_its_beginning_unless_that_had_ended() {
        let latest = Some(period(100, 200));
        assert_eq!(Cutoff::of(99, latest), Cutoff::ByFiles);
        assert_eq!(Cutoff::of(100, latest), Cutoff::At(100));
        assert_eq!(Cutoff::of(200, latest), Cutoff::At(100));
        assert_eq!(Cutoff::of(201, latest), Cutoff::Nothing);
        assert_eq!(Cutoff::of(201, None), Cutoff::ByFiles);
    }

    #[test]
    fn files_without_a_pause_between_them_are_one_broadcast() {
        let files = [period(10, 97), period(100, 199), period(200, 300), period(300, 400)];
        assert_eq!(cutoff_by_files(350, &files), 199);
        assert_eq!(cutoff_by_files(400, &files), 199);
        assert_eq!(cutoff_by_files(401, &files), 401);
        assert_eq!(cutoff_by_files(98, &files[..1]), 98);
    }
}
