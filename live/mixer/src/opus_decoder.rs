//! Decoder of a live stream's Opus, which may have up to eight channels, into two.

use std::f32::consts::FRAC_1_SQRT_2;

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use live_core::mix::{RATE_HZ, Sample};

/// Samples in the shortest Opus packet and in the longest: 2.5 ms and 120 ms.
const PACKET_SAMPLES_MIN: usize = 120;
const PACKET_SAMPLES_MAX: usize = 5_760;
/// For one to eight channels, on which side each is heard: left, right, centre, or not at all as
/// the subwoofer (RFC 7845 section 5.1.1.2).
const SIDES: [&str; 8] = ["c", "lr", "lcr", "lrlr", "lcrlr", "lcrlr-", "lcrlrc-", "lcrlrlr-"];

/// Decodes Opus, and mixes its channels down to two.
pub(crate) struct StereoDecoder {
    /// The identification header that it is for.
    header: Bytes,
    decoder: opus::MSDecoder,
    /// For each channel, how loud it is on the left and on the right.
    gains: Vec<Sample>,
    buffer: Vec<f32>,
}

impl StereoDecoder {
    /// Opens it for an identification header (RFC 7845 section 5.1).
    pub(crate) fn open(header: &Bytes) -> anyhow::Result<Self> {
        let (streams, coupled, mapping) = match header.get(18..).unwrap_or_default() {
            [1..=255, streams, coupled, mapping @ ..] => {
                let channels = header.get(9).copied().unwrap_or_default();
                let mapping = mapping.get(..channels.into());
                (*streams, *coupled, mapping.context("the channel mapping is cut off")?)
            }
            // One stream, whose packets of one channel are decoded into two.
            _ => (1, 1, &[0, 1][..]),
        };
        ensure!((1..=SIDES.len()).contains(&mapping.len()), "Opus has 1 to 8 channels");

        let sides = SIDES.get(mapping.len() - 1).copied().unwrap_or_default();
        let gain = |side| match side {
            'l' => [1.0, 0.0],
            'r' => [0.0, 1.0],
            'c' => [FRAC_1_SQRT_2; 2],
            _ => [0.0; 2],
        };
        // All channels together must not clip.
        let sum: f32 = sides.chars().map(gain).map(|[left, _]| left).sum();
        Ok(Self {
            header: header.clone(),
            decoder: opus::MSDecoder::new(RATE_HZ, streams, coupled, mapping)?,
            gains: sides.chars().map(|side| gain(side).map(|gain| gain / sum)).collect(),
            buffer: vec![0.0; PACKET_SAMPLES_MAX * mapping.len()],
        })
    }

    pub(crate) fn is_for(&self, header: &Bytes) -> bool {
        self.header == *header
    }

    /// Appends the samples of a packet; none if it is damaged.
    pub(crate) fn decode(&mut self, packet: &[u8], out: &mut Vec<Sample>) {
        self.run(packet, PACKET_SAMPLES_MAX, out);
    }

    /// Appends about so many samples in place of packets that are missing.
    pub(crate) fn conceal(&mut self, samples: usize, out: &mut Vec<Sample>) {
        let samples = samples / PACKET_SAMPLES_MIN * PACKET_SAMPLES_MIN;
        let end = out.len() + samples;
        for done in (0..samples).step_by(PACKET_SAMPLES_MAX) {
            self.run(&[], (samples - done).min(PACKET_SAMPLES_MAX), out);
        }
        out.resize(end, [0.0; 2]);
    }

    /// An empty packet is a missing one of `samples_max` samples.
    fn run(&mut self, packet: &[u8], samples_max: usize, out: &mut Vec<Sample>) {
        let channels = self.gains.len();
        let Some(buffer) = self.buffer.get_mut(..samples_max * channels) else { return };
        let Ok(count) = self.decoder.decode_float(packet, buffer, false) else { return };
        for sample in buffer.chunks_exact(channels).take(count) {
            let mut mixed = [0.0; 2];
            for (value, [left, right]) in sample.iter().zip(&self.gains) {
                mixed[0] += value * left;
                mixed[1] += value * right;
            }
            out.push(mixed);
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::StereoDecoder;

    /// 20 ms of a tone on one of several channels.
    pub(crate) fn tone(channels: u16, loud: u16) -> Vec<f32> {
        let value = |at: u16| (f32::from(at / channels) * std::f32::consts::TAU / 48.0).sin() / 2.0;
        (0..960 * channels).map(|at| if at % channels == loud { value(at) } else { 0.0 }).collect()
    }

    #[test]
    fn each_channel_of_surround_sound_is_heard_on_its_side() {
        let mapping = [0, 4, 1, 2, 3, 5];
        let header = [&b"OpusHead\x01\x06\0\0\x80\xBB\0\0\0\0\x01\x04\x02"[..], &mapping].concat();
        for (channel, expected) in [(0, [true, false]), (1, [true, true]), (4, [false, true])] {
            let mut encoder =
                opus::MSEncoder::new(48_000, 4, 2, &mapping, opus::Application::Audio).unwrap();
            let mut decoder = StereoDecoder::open(&header.clone().into()).unwrap();
            let mut samples = Vec::new();
            for _ in 0..5 {
                let packet = encoder.encode_vec_float(&tone(6, channel), 8_000).unwrap();
                decoder.decode(&packet, &mut samples);
            }

            let is_heard = |side: usize| samples.iter().skip(1_920).any(|it| it[side] > 0.1);
            assert_eq!([0, 1].map(is_heard), expected, "channel {channel}");
        }
    }
}
