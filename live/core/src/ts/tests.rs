//! Tests of the MPEG-TS demuxer.

use super::*;
use crate::{
    aac, h264,
    media::{Frame, Time},
};

const MAP: u16 = 0x1000;
const VIDEO: u16 = 0x100;
const AUDIO: u16 = 0x101;
/// The head of a stream that x264 made of 642x358 pixels.
const HEAD: [u8; 37] = [
    0, 0, 0, 1, 0x67, 0x42, 0xC0, 0x1E, 0xDA, 2, 0x90, 0xBF, 0x88, 0x9B, 1, 0x10, 0, 0, 3, 0, 0x10,
    0, 0, 3, 3, 0xC0, 0xF1, 0x62, 0xEA, 0, 0, 0, 1, 0x68, 0xCE, 0x0F, 0xC8,
];

/// Writes packets for what begins here, filled up by an adaptation field.
fn packets(out: &mut Vec<u8>, pid: u16, payload: &[u8]) {
    for (nth, part) in payload.chunks(184).enumerate() {
        let [high, low] = (pid | if nth == 0 { 0x4000 } else { 0 }).to_be_bytes();
        out.extend([SYNC, high, low]);
        match 184 - part.len() {
            0 => out.push(0x10),
            free => {
                out.extend([0x30, u8::try_from(free - 1).unwrap()]);
                out.extend((1..free).map(|at| if at == 1 { 0 } else { 0xFF }));
            }
        }
        out.extend(part);
    }
}

fn table(id: u8, entries: &[u8]) -> Vec<u8> {
    let len = u8::try_from(entries.len() + 9).unwrap();
    [&[0, id, 0xB0, len, 0, 1, 0xC1, 0, 0], entries, &[0; 4]].concat()
}

fn head(out: &mut Vec<u8>) {
    packets(out, PAT_PID, &table(0, &[0, 1, 0xE0 | 0x10, 0]));
    let [v, a] = [VIDEO, AUDIO].map(u16::to_be_bytes);
    let parts =
        [0xE1, 0, 0xF0, 0, 0x1B, 0xE0 | v[0], v[1], 0xF0, 0, 0x0F, 0xE0 | a[0], a[1], 0xF0, 0];
    packets(out, MAP, &table(2, &parts));
}

/// A packet with what is seen at `pts` and decoded at `dts`.
fn pes(pts: u64, dts: u64, data: &[u8]) -> Vec<u8> {
    let time = |mark: u64, at: u64| {
        let bits = [mark << 4 | at >> 29 & 0xE | 1, at >> 22, at >> 14 | 1, at >> 7, at << 1 | 1];
        bits.map(|bits| u8::try_from(bits & 0xFF).unwrap())
    };
    let head = [0, 0, 1, 0xE0, 0, 0, 0x80, 0xC0, 10];
    [&head[..], &time(3, pts), &time(1, dts), data].concat()
}

fn units(demuxer: &mut Demuxer, bytes: &[u8]) -> Vec<Unit> {
    bytes.chunks(1_000).for_each(|part| demuxer.handle_input(part).unwrap());
    demuxer.finish().unwrap();
    std::iter::from_fn(|| demuxer.poll_unit()).collect()
}

fn frames(units: &[Unit]) -> Vec<&Frame> {
    let frames =
        units.iter().map(|unit| if let Unit::Frame(frame) = unit { Some(frame) } else { None });
    frames.flatten().collect()
}

#[test]
fn frames_and_audio_come_out_with_their_times_over_the_end_of_the_clock() {
    let end = 1 << BITS;
    let video_frame =
        |nal: u8| [&[0, 0, 0, 1, 9, 0xF0][..], &HEAD, &[0, 0, 1, nal], &[7; 500]].concat();
    let record = aac::config(48_000, 2).unwrap().record;
    let audio = [&aac::adts(&record, 50).unwrap()[..], &[5; 50]].concat().repeat(2);
    let mut bytes = Vec::new();
    head(&mut bytes);
    packets(&mut bytes, VIDEO, &pes(end - 900, end - 1_800, &video_frame(0x65)));
    packets(&mut bytes, AUDIO, &pes(end - 1_800, end - 1_800, &audio));
    packets(&mut bytes, VIDEO, &pes(2_700, 1_800, &video_frame(0x41)));
    let mut demuxer = Demuxer::default();
    let units = units(&mut demuxer, &bytes);
    let Unit::Video(config) = &units[0] else { panic!("{:?}", units[0]) };
    assert_eq!((config.width, config.height), (642, 358));
    let frames = frames(&units);
    let first = frames[0].dts;
    let since = |time: Time| time.since(first) / 1_000;
    let reported =
        |frame: &&Frame| (since(frame.dts), since(frame.pts), frame.keyframe, frame.data.len());
    let mut reported: Vec<_> = frames.iter().map(reported).collect();
    reported.sort_unstable();
    assert_eq!(
        reported,
        [(0, 0, true, 50), (0, 10, true, 505), (21, 21, true, 50), (40, 50, false, 505)]
    );
    assert_eq!(h264::nals(&frames[0].data).count(), 1, "parameter sets are in the configuration");
}

#[test]
fn what_is_no_transport_stream_or_has_nothing_for_us_is_refused() {
    let mut demuxer = Demuxer::default();
    assert_eq!(demuxer.handle_input(&[b'<'; PACKET]), Err(TsError::NotTs));
    let mut bytes = Vec::new();
    packets(&mut bytes, PAT_PID, &table(0, &[0, 1, 0xE0 | 0x10, 0]));
    // HEVC alone.
    packets(&mut bytes, MAP, &table(2, &[0xE1, 0, 0xF0, 0, 0x24, 0xE1, 0, 0xF0, 0]));
    assert_eq!(Demuxer::default().handle_input(&bytes), Err(TsError::Codecs));
}

#[test]
fn audio_without_packets_begins_when_its_tag_says() {
    let record = aac::config(48_000, 2).unwrap().record;
    let audio = [&aac::adts(&record, 50).unwrap()[..], &[5; 50]].concat().repeat(2);
    let owner = b"com.apple.streaming.transportStreamTimestamp\0";
    let segment = |ticks: u64| {
        let private = [&b"PRIV\0\0\0\x35\0\0"[..], owner, &ticks.to_be_bytes()].concat();
        [&b"ID3\x04\0\0\0\0\0\x3F"[..], &private, &audio].concat()
    };
    let mut demuxer = Demuxer::default();
    let times = [900_000, 990_000].map(|ticks| {
        let units = units(&mut demuxer, &segment(ticks));
        frames(&units).iter().map(|frame| frame.dts.0 / 1_000).collect::<Vec<_>>()
    });
    assert_eq!(times, [[10_000, 10_021], [11_000, 11_021]]);
}
