//! Makes speech faster without raising its pitch. Pure.
//!
//! This is WSOLA (Verhelst and Roelands, 1993). The result is made of short pieces of the input,
//! which are taken further apart than they are put. Each is moved a little, to where it looks most
//! like the continuation of the piece before, and fades in over that continuation. So whole periods
//! of the voice are left out, and no wave is broken.

/// The pieces a second, of about 15 ms each.
const PIECES_A_SECOND: usize = 66;

/// `samples` at `speed`, which is at least 1.
#[expect(clippy::cast_possible_truncation, reason = "a place within the samples")]
pub(crate) fn faster(samples: &[f32], sample_rate: u32, speed: f64) -> Vec<f32> {
    let length = (sample_rate as usize / PIECES_A_SECOND).max(2);
    let piece = |start: usize| samples.get(start..start + length);

    let mut result = Vec::with_capacity(samples.len());
    let mut next = 0;
    while let Some(continuation) = piece(next) {
        // A piece's length to choose from holds a period of the lowest voice.
        let ideal = (result.len() as f64 * speed) as usize;
        let starts = ideal.saturating_sub(length / 2)..=ideal + length / 2;
        let candidates = starts.filter_map(|start| Some((start, piece(start)?)));
        let rated = candidates.map(|(start, it)| (likeness(continuation, it), start, it));
        let Some((_, start, chosen)) = rated.max_by(|one, other| one.0.total_cmp(&other.0)) else {
            break;
        };

        let faded = continuation.iter().zip(chosen).enumerate();
        result.extend(faded.map(|(at, (old, new))| old + (new - old) * at as f32 / length as f32));
        next = start + length;
    }

    result.extend(samples.iter().skip(next));
    result
}

/// The correlation of two pieces, whatever the level of the second. Every fourth sample tells it.
fn likeness(wanted: &[f32], candidate: &[f32]) -> f32 {
    let mut product = 0.0;
    let mut energy = f32::EPSILON;
    for (one, other) in wanted.iter().zip(candidate).step_by(4) {
        product += one * other;
        energy += other * other;
    }
    product / energy.sqrt()
}

#[cfg(test)]
mod tests {
    use std::f32::consts::TAU;

    use super::faster;

    #[test]
    fn a_tone_gets_shorter_and_keeps_its_pitch_without_a_click() {
        let tone: Vec<_> =
            (0..48_000).map(|at| (at as f32 * TAU * 110.0 / 16_000.0).sin()).collect();

        let result = faster(&tone, 16_000, 1.5);

        assert!(result.len().abs_diff(32_000) < 400, "{}", result.len());
        let periods = result[..16_000].windows(2).filter(|it| it[0] <= 0.0 && it[1] > 0.0).count();
        assert!(periods.abs_diff(110) <= 1, "{periods}");
        assert!(result.windows(2).all(|pair| (pair[1] - pair[0]).abs() < 0.05));
    }

    #[test]
    fn what_is_shorter_than_a_piece_stays() {
        assert_eq!(faster(&[0.5; 9], 16_000, 1.5), [0.5; 9]);
    }
}
