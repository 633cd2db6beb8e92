//! Ogg writer for one stream of Opus (RFC 3533, RFC 7845).

use crate::{mp4::opus_samples, rtp::opus_config};

/// 20 ms of silence.
const SILENCE: [u8; 3] = [0xF8, 0xFF, 0xFE];
const SILENCE_SAMPLES: u64 = 960;
/// A longer pause is shortened to this, a day: no piece of a recording is longer.
const PAUSE_SAMPLES_MAX: u64 = 48_000 * 86_400;
/// A page ends after a second. Players seek by pages.
const PAGE_SAMPLES: u64 = 48_000;
/// Most lacing values of a page, and the most bytes that each stands for.
const LACING_MAX: u8 = 255;
/// The comment header: the vendor's name, and no comments.
const TAGS: &[u8] = b"OpusTags\x04\x00\x00\x00stoa\x00\x00\x00\x00";
/// The serial number of the only stream.
const SERIAL: u32 = 1;
/// The flags of the first and the last page.
const FIRST_PAGE: u8 = 0x02;
const LAST_PAGE: u8 = 0x04;

/// Makes the pages of a file in two channels, into which packets of one are decoded too.
#[derive(Debug, Default)]
pub struct OggWriter {
    sequence: u32,
    /// Samples at 48 kHz in all packets so far, and in those before the open page.
    samples: u64,
    page_from: u64,
    lacing: Vec<u8>,
    body: Vec<u8>,
}

impl OggWriter {
    /// Writes the header pages.
    pub fn begin(out: &mut Vec<u8>) -> Self {
        let mut writer = Self::default();
        writer.lace(&opus_config().record);
        writer.end_page(FIRST_PAGE, out);
        writer.lace(TAGS);
        writer.end_page(0, out);
        writer
    }

    /// Samples at 48 kHz so far.
    #[must_use]
    pub const fn samples(&self) -> u64 {
        self.samples
    }

    /// Adds a packet that begins at the sample `at`. Ogg has no times, so a pause before it, where
    /// the track was muted or packets were lost, is filled with silence.
    pub fn push(&mut self, at: u64, packet: &[u8], out: &mut Vec<u8>) {
        let pause = at.saturating_sub(self.samples).min(PAUSE_SAMPLES_MAX);
        for _ in 0..pause / SILENCE_SAMPLES {
            self.append(&SILENCE, out);
        }
        // No packet of Opus is empty, or longer than a page.
        if (1..usize::from(LACING_MAX).pow(2)).contains(&packet.len()) {
            self.append(packet, out);
        }
    }

    /// Writes the last page.
    pub fn finish(&mut self, out: &mut Vec<u8>) {
        self.end_page(LAST_PAGE, out);
    }

    /// A page is ended only when another packet comes, so that the last one is not empty.
    fn append(&mut self, packet: &[u8], out: &mut Vec<u8>) {
        let lacing_max = usize::from(LACING_MAX);
        let fits = self.lacing.len() + packet.len() / lacing_max < lacing_max;
        if !fits || self.samples - self.page_from >= PAGE_SAMPLES {
            self.end_page(0, out);
        }
        self.lace(packet);
        self.samples += opus_samples(packet);
    }

    fn lace(&mut self, packet: &[u8]) {
        let mut left = packet.len();
        while left >= usize::from(LACING_MAX) {
            self.lacing.push(LACING_MAX);
            left -= usize::from(LACING_MAX);
        }
        self.lacing.push(u8::try_from(left).unwrap_or(0));
        self.body.extend_from_slice(packet);
    }

    fn end_page(&mut self, flags: u8, out: &mut Vec<u8>) {
        let mut front = Vec::from(*b"OggS\0");
        front.push(flags);
        front.extend(self.samples.to_le_bytes());
        front.extend(SERIAL.to_le_bytes());
        front.extend(self.sequence.to_le_bytes());

        let mut rest = vec![u8::try_from(self.lacing.len()).unwrap_or(LACING_MAX)];
        rest.append(&mut self.lacing);
        rest.append(&mut self.body);

        // The checksum stands between the two, and counts as zero.
        let checksum = checksum(front.iter().chain(&[0; 4]).chain(&rest));
        out.append(&mut front);
        out.extend(checksum.to_le_bytes());
        out.append(&mut rest);

        self.sequence = self.sequence.wrapping_add(1);
        self.page_from = self.samples;
    }
}

/// CRC-32 with the polynomial 0x04C11DB7, neither reflected nor inverted (RFC 3533 section 6).
fn checksum<'a>(bytes: impl Iterator<Item = &'a u8>) -> u32 {
    let shift = |sum: u32| (sum << 1) ^ ((sum >> 31) * 0x04C1_1DB7);
    bytes.fold(0, |sum, byte| (0..8).fold(sum ^ (u32::from(*byte) << 24), |sum, _| shift(sum)))
}

#[cfg(test)]
mod tests {
    use super::{OggWriter, checksum};

    /// The flags, the granule position and the lacing values of each page.
    fn pages(mut file: &[u8]) -> Vec<(u8, u64, Vec<u8>)> {
        let mut pages = Vec::new();
        while !file.is_empty() {
            assert_eq!(&file[..4], b"OggS");
            let lacing = file[27..27 + usize::from(file[26])].to_vec();
            let len = 27 + lacing.len() + lacing.iter().copied().map(usize::from).sum::<usize>();
            pages.push((file[5], u64::from_le_bytes(file[6..14].try_into().unwrap()), lacing));
            file = &file[len..];
        }
        pages
    }

    #[test]
    fn the_checksum_is_that_of_posix_without_its_inversion() {
        assert_eq!(checksum(b"123456789".iter()), !0x765E_7680);
    }

    #[test]
    fn a_pause_is_filled_so_that_the_file_keeps_its_length() {
        let mut file = Vec::new();
        let mut writer = OggWriter::begin(&mut file);
        writer.push(0, &[0xFC; 255], &mut file);
        writer.push(48_000, &[0xFC; 300], &mut file);
        writer.finish(&mut file);

        let pages = pages(&file);
        let fronts: Vec<_> = pages.iter().map(|(flags, granule, _)| (*flags, *granule)).collect();
        assert_eq!(fronts, [(2, 0), (0, 0), (0, 48_000), (4, 48_960)]);
        assert_eq!(pages[2].2[..3], [255, 0, 3]);
        assert_eq!(pages[3].2, [255, 45]);
    }

    #[test]
    fn a_page_ends_before_its_lacing_values_overflow() {
        let mut file = Vec::new();
        let mut writer = OggWriter::begin(&mut file);
        (0..50).for_each(|index| writer.push(index * 960, &[0xFC; 1_275], &mut file));
        writer.finish(&mut file);
        let counts: Vec<_> = pages(&file).iter().map(|(_, _, lacing)| lacing.len()).collect();
        assert_eq!(counts, [1, 1, 252, 48]);
    }
}
