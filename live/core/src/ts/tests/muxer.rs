//! Writes the transport streams of the tests.

use std::collections::BTreeMap;

use crate::{
    aac,
    ts::{packet::SYNC, program::PAT_PID, section::checksum},
};

pub(super) const MAP: u16 = 0x1000;
pub(super) const VIDEO: u16 = 0x100;
pub(super) const AUDIO: u16 = 0x101;
/// Entries of a program map: stream type, PID and descriptors.
pub(super) type Entry<'a> = (u8, u16, &'a [u8]);
pub(super) const H264: Entry<'static> = (0x1B, VIDEO, &[]);
pub(super) const AAC: Entry<'static> = (0x0F, AUDIO, &[]);
/// Ticks of a frame at 25 a second.
pub(super) const FRAME_TICKS: u64 = 3_600;

/// The parameter sets that x264 made for 642x358 pixels.
pub(super) const SETS: [u8; 37] = [
    0, 0, 0, 1, 0x67, 0x42, 0xC0, 0x1E, 0xDA, 2, 0x90, 0xBF, 0x88, 0x9B, 1, 0x10, 0, 0, 3, 0, 0x10,
    0, 0, 3, 3, 0xC0, 0xF1, 0x62, 0xEA, 0, 0, 0, 1, 0x68, 0xCE, 0x0F, 0xC8,
];
/// The beginnings of H.264 slices, up to their type.
pub(super) const IDR: [u8; 2] = [0x65, 0x88];
pub(super) const INTRA: [u8; 2] = [0x41, 0x88];
pub(super) const INTER: [u8; 2] = [0x41, 0x9A];

#[derive(Default)]
pub(super) struct Muxer {
    pub(super) packets: Vec<Vec<u8>>,
    counters: BTreeMap<u16, u8>,
}

impl Muxer {
    /// Begins with the tables of program 1.
    pub(super) fn with(entries: &[Entry<'_>]) -> Self {
        let mut muxer = Self::default();
        muxer.table(PAT_PID, &pat(&[(1, MAP)]));
        muxer.table(MAP, &pmt(1, entries));
        muxer
    }

    /// Writes a PES packet or sections. Adaptation fields fill the packets up.
    pub(super) fn write(&mut self, pid: u16, unit: &[u8]) {
        for (index, part) in unit.chunks(184).enumerate() {
            self.packet(pid, index == 0, part);
        }
    }

    pub(super) fn packet(&mut self, pid: u16, is_unit_start: bool, payload: &[u8]) {
        let counter = self.counters.entry(pid).or_default();
        *counter = (*counter + 1) % 16;

        let [high, low] = (pid | u16::from(is_unit_start) << 14).to_be_bytes();
        let mut packet = vec![SYNC, high, low, 0x10 | *counter];
        if let Some(stuffing) = 183_usize.checked_sub(payload.len()) {
            packet[3] |= 0x20;
            packet.push(u8::try_from(stuffing).unwrap());
            packet.extend((0..stuffing).map(|at| if at == 0 { 0 } else { 0xFF }));
        }
        packet.extend(payload);
        self.packets.push(packet);
    }

    pub(super) fn table(&mut self, pid: u16, section: &[u8]) {
        self.write(pid, &[&[0][..], section].concat());
    }

    /// Writes frames of three packets each, with a key frame at every fifth number.
    pub(super) fn frames(&mut self, numbers: std::ops::Range<u8>) {
        for number in numbers {
            let (prefix, slice) = if number % 5 == 0 { (&SETS[..], IDR) } else { (&[][..], INTER) };
            self.video(number, &picture(prefix, slice, number, 400));
        }
    }

    /// Writes an access unit at the time of a frame's number.
    pub(super) fn video(&mut self, number: u8, access_unit: &[u8]) {
        let ticks = u64::from(number) * FRAME_TICKS;
        self.write(VIDEO, &pes(Some((ticks, ticks)), access_unit));
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        self.packets.concat()
    }
}

/// An access unit whose slice ends with `len` times the frame's number, with its high bit set.
pub(super) fn picture(prefix: &[u8], slice: [u8; 2], number: u8, len: usize) -> Vec<u8> {
    [prefix, &[0, 0, 1], &slice, &vec![0x80 | number; len]].concat()
}

/// The bytes of binary digits, filled up with zeros. Spaces are ignored.
pub(super) fn from_bits(digits: &str) -> Vec<u8> {
    let bits: Vec<u8> = digits.bytes().filter(|digit| *digit != b' ').map(|it| it & 1).collect();
    let byte = |bits: &[u8]| bits.iter().fold(0, |byte, bit| byte << 1 | bit) << (8 - bits.len());
    bits.chunks(8).map(byte).collect()
}

/// A frame of AAC at 48 kHz, filled like a [`picture`].
pub(super) fn adts(number: u8, len: usize) -> Vec<u8> {
    let record = aac::config(48_000, 2).unwrap().record;
    [&aac::adts(&record, len).unwrap()[..], &vec![0x80 | number; len]].concat()
}

/// A PES packet that states no length, with its PTS and DTS.
pub(super) fn pes(times: Option<(u64, u64)>, data: &[u8]) -> Vec<u8> {
    let time = |mark: u64, at: u64| {
        let bits = [mark << 4 | at >> 29 & 0xE | 1, at >> 22, at >> 14 | 1, at >> 7, at << 1 | 1];
        bits.map(|bits| u8::try_from(bits & 0xFF).unwrap())
    };
    let optional = match times {
        Some((pts, dts)) => [&[0xC0, 10][..], &time(3, pts), &time(1, dts)].concat(),
        None => vec![0, 0],
    };
    [&[0, 0, 1, 0xE0, 0, 0, 0x80][..], &optional, data].concat()
}

/// A PES packet that states its length.
pub(super) fn sized_pes(ticks: u64, data: &[u8]) -> Vec<u8> {
    let mut packet = pes(Some((ticks, ticks)), data);
    let len = u16::try_from(packet.len() - 6).unwrap();
    packet[4..6].copy_from_slice(&len.to_be_bytes());
    packet
}

/// The association of programs' numbers with the PIDs of their maps.
pub(super) fn pat(programs: &[(u16, u16)]) -> Vec<u8> {
    let entries = programs.iter().flat_map(|(number, pid)| [*number, 0xE000 | *pid]);
    section(0, 1, &entries.flat_map(u16::to_be_bytes).collect::<Vec<_>>())
}

pub(super) fn pmt(program: u16, entries: &[Entry<'_>]) -> Vec<u8> {
    let mut body = vec![0xE1, 0, 0xF0, 0];
    for (stream_type, pid, descriptors) in entries {
        body.push(*stream_type);
        body.extend((0xE000 | *pid).to_be_bytes());
        body.extend((0xF000 | u16::try_from(descriptors.len()).unwrap()).to_be_bytes());
        body.extend(*descriptors);
    }
    section(2, program, &body)
}

fn section(table_id: u8, extension: u16, body: &[u8]) -> Vec<u8> {
    let len = 0xB000 | u16::try_from(body.len() + 9).unwrap();
    let head = [&[table_id][..], &len.to_be_bytes(), &extension.to_be_bytes(), &[0xC1, 0, 0]];
    let mut section = [&head.concat()[..], body].concat();
    let sum = checksum(&section);
    section.extend(sum.to_be_bytes());
    section
}
