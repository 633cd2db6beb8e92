//! The program association table and the program map table (ISO/IEC 13818-1 2.4.4.3 and 2.4.4.8).

use proto::media::MediaKind;

use super::{packet::pid, section::length};
use crate::media::{LegacyCodec, PcmFormat};

const PAT_ID: u8 = 0x00;
const PMT_ID: u8 = 0x02;
/// Tags of descriptors (table 2-45, and ETSI EN 300 468 table 12).
const REGISTRATION: u8 = 0x05;
const LANGUAGE: u8 = 0x0A;
const AC3: u8 = 0x6A;
const ENHANCED_AC3: u8 = 0x7A;
const DTS: u8 = 0x7B;
const EXTENSION: u8 = 0x7F;
/// The extension that has the channel configuration of Opus.
const OPUS_AUDIO: u8 = 0x80;

/// An entry of the program association table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ProgramEntry {
    pub(super) number: u16,
    pub(super) map_pid: u16,
}

/// An entry of a program map table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct StreamEntry {
    pub(super) pid: u16,
    pub(super) stream_type: StreamType,
}

/// What an elementary stream carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StreamType {
    H264,
    Hevc,
    /// AAC behind ADTS headers.
    Aac,
    /// AAC in LATM.
    Latm,
    /// With one or two channels.
    Opus {
        channels: u8,
    },
    Legacy(LegacyCodec),
    /// Audio or video that cannot be carried, with the name of its codec.
    Unsupported(MediaKind, &'static str),
    /// Private data without a description, as ffmpeg writes codecs that MPEG-TS has no type for.
    Unnamed,
    /// Subtitles, cues and other data.
    Data,
}

/// The programs that the first section of a program association table lists.
pub(super) fn programs(section: &[u8]) -> Option<Vec<ProgramEntry>> {
    let (_, body) = body(section, PAT_ID)?;
    let (entries, _) = body.as_chunks::<4>();
    let entries = entries.iter().map(|&[high, low, pid_high, pid_low]| ProgramEntry {
        number: u16::from_be_bytes([high, low]),
        map_pid: pid(pid_high, pid_low),
    });

    // Number 0 points to the network's table.
    Some(entries.filter(|entry| entry.number != 0).collect())
}

/// The elementary streams of a program. `None`: the section is not its map.
pub(super) fn streams(section: &[u8], program: u16) -> Option<Vec<StreamEntry>> {
    let (_, body) = body(section, PMT_ID).filter(|(number, _)| *number == program)?;
    let [_, _, high, low, rest @ ..] = body else { return None };
    let mut rest = rest.get(length(*high, *low)..)?;

    let mut entries = Vec::new();
    while let [code, pid_high, pid_low, high, low, behind @ ..] = rest {
        let (descriptors, next) = behind.split_at_checked(length(*high, *low))?;
        let stream_type = stream_type(*code, descriptors);
        entries.push(StreamEntry { pid: pid(*pid_high, *pid_low), stream_type });
        rest = next;
    }
    Some(entries)
}

/// The table id extension and the entries of a table's first section, if it applies now.
fn body(section: &[u8], table_id: u8) -> Option<(u16, &[u8])> {
    let [id, _, _, high, low, version, 0, _, body @ .., _, _, _, _] = section else { return None };
    let is_current = version & 1 == 1;
    (*id == table_id && is_current).then_some((u16::from_be_bytes([*high, *low]), body))
}

/// By table 2-34, and by custom above 0x7F.
fn stream_type(code: u8, descriptors: &[u8]) -> StreamType {
    let video = |name| StreamType::Unsupported(MediaKind::Video, name);
    let audio = |name| StreamType::Unsupported(MediaKind::Audio, name);
    match code {
        0x1B => StreamType::H264,
        0x24 => StreamType::Hevc,
        0x0F => StreamType::Aac,
        0x11 => StreamType::Latm,
        0x03 | 0x04 => StreamType::Legacy(LegacyCodec::Mpeg),
        // As cameras number them, after GB/T 28181.
        0x90 => StreamType::Legacy(LegacyCodec::Alaw(PcmFormat::TELEPHONE)),
        0x91 => StreamType::Legacy(LegacyCodec::Mulaw(PcmFormat::TELEPHONE)),
        0x01 => video("MPEG-1"),
        0x02 => video("MPEG-2"),
        0x10 => video("MPEG-4 Visual"),
        0x21 => video("JPEG 2000"),
        0x33 => video("VVC"),
        0x42 | 0xD2 | 0xD4 => video("AVS"),
        0xEA => video("VC-1"),
        0x81 => audio("AC-3"),
        0x82 => audio("DTS"),
        0x87 => audio("E-AC-3"),
        0x06 => private_stream_type(descriptors),
        _ => StreamType::Data,
    }
}

/// What the descriptors of private data say that it is.
fn private_stream_type(descriptors: &[u8]) -> StreamType {
    let audio = |name| StreamType::Unsupported(MediaKind::Audio, name);
    let mut stream_type = StreamType::Unnamed;
    for (tag, content) in each_descriptor(descriptors) {
        match (tag, content.first_chunk::<4>()) {
            (AC3, _) | (REGISTRATION, Some(b"AC-3")) => return audio("AC-3"),
            (ENHANCED_AC3, _) | (REGISTRATION, Some(b"EAC3")) => return audio("E-AC-3"),
            (DTS, _) => return audio("DTS"),
            (REGISTRATION, Some(b"Opus")) => return opus_stream_type(descriptors),
            (REGISTRATION, Some(b"BSSD")) => return audio("SMPTE 302M"),
            (REGISTRATION, Some(b"AV01")) => {
                return StreamType::Unsupported(MediaKind::Video, "AV1");
            }
            (LANGUAGE, _) => {}
            _ => stream_type = StreamType::Data,
        }
    }
    stream_type
}

fn opus_stream_type(descriptors: &[u8]) -> StreamType {
    let channel_config = each_descriptor(descriptors).find_map(|descriptor| match descriptor {
        (EXTENSION, [OPUS_AUDIO, code, ..]) => Some(*code),
        _ => None,
    });
    match channel_config {
        Some(1) => StreamType::Opus { channels: 1 },
        // 0 is two mono channels in one stereo stream.
        Some(0 | 2) | None => StreamType::Opus { channels: 2 },
        Some(_) => StreamType::Unsupported(MediaKind::Audio, "multichannel Opus"),
    }
}

/// The tag and the content of each descriptor.
fn each_descriptor(mut bytes: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let [tag, len, rest @ ..] = bytes else { return None };
        let (content, next) = rest.split_at_checked(usize::from(*len))?;
        bytes = next;
        Some((*tag, content))
    })
}
