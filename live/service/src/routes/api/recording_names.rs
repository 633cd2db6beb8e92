//! The names that a room's own token may give its recordings.
//!
//! Time shift finds the files of a stream by their names, `STREAM_START_END`. A file that is called
//! so would be played to that stream's viewers.

use proto::egress::Recording;

/// A time as names have it.
const SAMPLE_TIME: &str = "20270131-120000";
/// The default name, and the one use of two times that is the egress's own.
const OWN_STREAM: &str = "{streamId}_{startTime}_{endTime}";
/// Names take so many characters of a variable's value.
const VALUE_CHARS_MAX: usize = 64;

/// Whether a recording's files could pass for those of another stream.
pub(super) fn may_pass_for_another_stream(recording: &Recording) -> bool {
    let plain = |c: char| if c.is_ascii_alphanumeric() || "-.".contains(c) { c } else { '_' };
    let input_name: String =
        recording.input_name.chars().take(VALUE_CHARS_MAX).map(plain).collect();
    let names = recording.names.strip_prefix(OWN_STREAM).unwrap_or(&recording.names);

    let names = names.replace("{inputName}", &input_name);
    let follows_own = recording.names.starts_with(OWN_STREAM);

    // These variables are, or begin with, digits, which could complete a time.
    let digits = || (1..=6).map(|count| "1".repeat(count));
    digits().any(|number| {
        let names = names.replace("{number}", &number);
        let with_height = |height: String| names.replace("{definition}", &format!("{height}p"));
        digits().map(with_height).any(|names| has_foreign_times(&names, follows_own))
    })
}

fn has_foreign_times(names: &str, follows_own: bool) -> bool {
    let with_times = names.replace("{startTime}", SAMPLE_TIME).replace("{endTime}", SAMPLE_TIME);
    let times = times_in(&with_times);

    // A name that is taken in the bucket gets the present time appended, so one written-out time
    // is enough.
    times_in(names) > 0 || times > 1 || (times > 0 && follows_own)
}

/// How many times follow an underscore.
fn times_in(name: &str) -> usize {
    let is_like = |(byte, sample): (u8, u8)| {
        if sample == b'-' { byte == sample } else { byte.is_ascii_digit() }
    };
    let begins_with_time = |word: &&str| {
        word.len() >= SAMPLE_TIME.len() && word.bytes().zip(SAMPLE_TIME.bytes()).all(is_like)
    };
    name.split('_').skip(1).filter(begins_with_time).count()
}

#[cfg(test)]
mod tests {
    use super::{Recording, may_pass_for_another_stream};

    #[test]
    fn only_the_egresss_own_stream_is_followed_by_two_times() {
        for (names, input_name, is_refused) in [
            ("", "show", false),
            ("{streamId}_{startTime}_{endTime}", "", false),
            ("{inputName}_{startTime}", "standup", false),
            ("{inputName}-{startTime}-{endTime}", "standup", false),
            ("show_{startTime}_{endTime}", "", true),
            ("{inputName}_{startTime}_{endTime}", "show", true),
            ("{inputName}", "show 20270131-120000", true),
            ("show_2027013{number}-120000", "", true),
            ("show_202701{number}-120000", "", true),
            ("show_{startTime}_20270131-120{definition}", "", true),
            ("{inputName}_{number}-{definition}", "standup", false),
            ("{streamId}_{startTime}_{endTime}_{startTime}_{endTime}", "", true),
        ] {
            let recording = Recording {
                names: names.into(),
                input_name: input_name.into(),
                ..Recording::default()
            };
            assert_eq!(may_pass_for_another_stream(&recording), is_refused, "{names}");
        }
    }
}
