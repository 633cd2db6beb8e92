//! Reassembles and verifies the sections of tables (ISO/IEC 13818-1 2.4.4).

use super::{Losses, packet::Packet};

/// The table id that fills the rest of a packet.
const STUFFING: u8 = 0xFF;

/// Collects the sections of one PID. It needs no continuity counter, since a section with a gap
/// fails its checksum, and tables are repeated.
#[derive(Clone, Debug, Default)]
pub(super) struct SectionAssembler {
    /// The beginning of a section, whose length has 12 bits.
    partial: Vec<u8>,
    /// The last section, if its checksum was wrong.
    suspect: Vec<u8>,
}

impl SectionAssembler {
    /// Returns the intact sections that end in this packet.
    pub(super) fn push(&mut self, packet: &Packet<'_>, losses: &mut Losses) -> Vec<Vec<u8>> {
        let mut sections = Vec::new();
        let parts = if packet.is_unit_start {
            let pointed = packet.payload.split_first();
            pointed.and_then(|(pointer, rest)| rest.split_at_checked(usize::from(*pointer)))
        } else {
            Some(packet.payload.split_at(packet.payload.len()))
        };
        let Some((continued, begun)) = parts else { return sections };

        if !self.partial.is_empty() {
            self.append(continued, &mut sections);
        }
        if packet.is_unit_start {
            self.partial.clear();
            self.append(begun, &mut sections);
        }

        sections.retain(|section| {
            let is_intact = self.verify(section);
            losses.bad_tables += u64::from(!is_intact);
            is_intact
        });
        sections
    }

    fn append(&mut self, bytes: &[u8], sections: &mut Vec<Vec<u8>>) {
        self.partial.extend_from_slice(bytes);
        while let Some(&[table_id, high, low]) = self.partial.first_chunk::<3>() {
            if table_id == STUFFING {
                return self.partial.clear();
            }
            let len = 3 + length(high, low);
            if self.partial.len() < len {
                return;
            }
            sections.push(self.partial.drain(..len).collect());
        }
    }

    fn verify(&mut self, section: &[u8]) -> bool {
        if checksum(section) == 0 {
            self.suspect.clear();
            return true;
        }

        // Damage does not repeat itself, but a muxer that computes wrong checksums does.
        let is_repeated = self.suspect == section;
        section.clone_into(&mut self.suspect);
        is_repeated
    }
}

/// A length within a table: the low 12 bits of two bytes.
pub(super) fn length(high: u8, low: u8) -> usize {
    usize::from(u16::from_be_bytes([high, low]) & 0xFFF)
}

/// The CRC-32 of annex A. It is zero for a section that ends with its own.
pub(super) fn checksum(bytes: &[u8]) -> u32 {
    let shift = |sum: u32| (sum << 1) ^ ((sum >> 31) * 0x04C1_1DB7);
    let add =
        |sum: u32, byte: &u8| (0..8).fold(sum ^ (u32::from(*byte) << 24), |sum, _| shift(sum));
    bytes.iter().fold(u32::MAX, add)
}
