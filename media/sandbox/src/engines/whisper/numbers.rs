//! The arithmetic of the conversion. Pure.

/// Of Whisper's Fourier transform: 400 samples at 16 kHz, so one every 40 Hz.
pub(super) const FREQUENCY_BINS: u32 = 201;
const BIN_HZ: f64 = 40.0;

/// The nearest 16-bit float to the 32-bit float with these bits; ties go to even (IEEE 754).
pub(super) const fn half(bits: u32) -> u16 {
    let (sign, magnitude) = (bits >> 16 & 0x8000, bits & 0x7fff_ffff);
    let (value, shift) = match magnitude >> 23 {
        0..=101 => (0, 1),
        // Subnormal: the leading one becomes part of the fraction.
        exponent @ 102..=112 => (magnitude & 0x7f_ffff | 0x80_0000, 126 - exponent),
        113..=142 => (magnitude - (112 << 23), 13),
        _ => (0x7c00 << 1, 1),
    };
    let rounded = (value + (1 << (shift - 1)) - 1 + (value >> shift & 1)) >> shift;
    ((sign | rounded) & 0xffff) as u16
}

/// Whisper's filter bank, a row for each mel band: triangles of equal area on Slaney's scale, which
/// is linear up to 1 kHz and logarithmic above.
#[expect(clippy::cast_possible_truncation, reason = "the file has 32 bits")]
pub(super) fn mel_filters(mels: u32) -> Vec<f32> {
    let (knee_mel, knee_hz, log_step) = (15.0, 1_000.0, 6.4_f64.ln() / 27.0);
    let top_mel = knee_mel + (f64::from(FREQUENCY_BINS - 1) * BIN_HZ / knee_hz).ln() / log_step;
    let edge = |index: u32| {
        let mel = top_mel * f64::from(index) / f64::from(mels + 1);
        knee_hz * if mel < knee_mel { mel / knee_mel } else { ((mel - knee_mel) * log_step).exp() }
    };
    let row = |band| {
        let (low, peak, high) = (edge(band), edge(band + 1), edge(band + 2));
        (0..FREQUENCY_BINS).map(move |bin| {
            let hz = f64::from(bin) * BIN_HZ;
            let height = ((hz - low) / (peak - low)).min((high - hz) / (high - peak)).max(0.0);
            (height * 2.0 / (high - low)) as f32
        })
    };
    (0..mels).flat_map(row).collect()
}

#[cfg(test)]
mod tests {
    use super::{half, mel_filters};

    #[test]
    fn floats_are_rounded_to_the_nearest_half() {
        let tiny = 2_f32.powi(-24);
        let values =
            [0.0, -2.0, 0.1, 2049.0, 2051.0, 65504.0, 65520.0, 1e9, tiny, tiny / 2.0, 1e-5];
        let halves = [0, 0xc000, 0x2e66, 0x6800, 0x6802, 0x7bff, 0x7c00, 0x7c00, 1, 0, 0xa8];
        assert_eq!(values.map(|value| half(value.to_bits())), halves);
    }

    #[test]
    fn the_filters_are_those_that_whisper_was_trained_with() {
        let filters = mel_filters(80);
        assert_eq!(filters.len(), 80 * 201);
        assert!((filters[1] - 0.024_862_595).abs() < 1e-8);
        assert!((filters[80 * 201 - 2] - 0.000_448_759).abs() < 1e-8);
    }
}
