//! Tests of active speaker detection.

use proto::{id::TrackKey, media::Source, time::Instant};

use super::participants;

/// Applies the given audio levels for a time, and returns the active speaker afterwards.
fn speak(
    participants: &mut super::MixParticipants,
    now: &mut u64,
    ms: u64,
    loud: [u32; 2],
) -> String {
    for _ in 0..ms / 100 {
        *now += 100_000;
        participants.update_speaker(Instant(*now), |track| {
            if track == TrackKey(1) { loud[0] } else { loud[1] }
        });
    }
    participants.speaker().map(ToString::to_string).unwrap_or_default()
}

#[test]
fn another_speaker_takes_over_after_one_and_a_half_to_two_seconds_and_not_for_a_word() {
    let mut people = participants(&[("ann", Source::Microphone), ("bob", Source::Microphone)]);
    let mut now = 0;
    assert_eq!(speak(&mut people, &mut now, 1_000, [0, 2]), "", "breath makes nobody a speaker");
    assert_eq!(speak(&mut people, &mut now, 500, [70, 0]), "ann", "the first one at once");
    assert_eq!(speak(&mut people, &mut now, 5_000, [70, 70]), "ann", "both: nothing changes");
    assert_eq!(speak(&mut people, &mut now, 5_000, [70, 0]), "ann");
    assert_eq!(speak(&mut people, &mut now, 1_300, [0, 70]), "ann", "one word is not enough");
    assert_eq!(speak(&mut people, &mut now, 700, [0, 70]), "bob");
    assert_eq!(speak(&mut people, &mut now, 60_000, [0, 0]), "bob", "in silence nobody is new");
    people.leave(&"bob".into());
    assert_eq!(people.speaker(), None);
}
