//! Sample entries (section 8.5.2), rewritten without what only QuickTime understands.

use live_core::aac::AudioSpecificConfig;

use super::Media;
use crate::boxes::{BoxWriter as _, Fields, Name, children, find};

/// The largest sample entry; real ones have a few hundred bytes.
const ENTRY_BYTES_MAX: usize = 64 << 10;
/// The fields of a visual sample entry, before its boxes.
const VISUAL_BYTES: usize = 78;
/// The same of an audio sample entry, as it is rewritten.
const AUDIO_BYTES: usize = 28;
/// Boxes of a visual sample entry that matter to players.
const VISUAL_BOXES: [&Name; 10] =
    [b"avcC", b"hvcC", b"av1C", b"vpcC", b"dvcC", b"dvvC", b"pasp", b"colr", b"clli", b"mdcv"];
/// Object types of `esds`.
const AAC: u8 = 0x40;
const MP3: u8 = 0x6B;
/// An `esds` for MP3, which QuickTime stores without one.
const MP3_DESCRIPTOR: [u8; 27] =
    [0, 0, 0, 0, 3, 21, 0, 0, 0, 4, 13, MP3, 0x15, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 6, 1, 2];

/// How a track is coded.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) name: Name,
    /// The body of its box.
    pub(crate) body: Vec<u8>,
    pub(crate) media: Media,
    /// By RFC 6381.
    pub(crate) codec: String,
}

impl Entry {
    /// The first entry of an `stsd` box. `None`: it is malformed, or of another codec.
    pub(super) fn read(stsd: &[u8]) -> Option<Self> {
        let (name, body) = children(stsd.get(8..)?).next()?;
        match &name {
            _ if body.len() > ENTRY_BYTES_MAX => None,
            b"avc1" | b"avc3" | b"hvc1" | b"hev1" | b"av01" | b"vp09" => video(name, body),
            b"mp4a" | b".mp3" | b"Opus" | b"fLaC" | b"ac-3" | b"ec-3" => audio(name, body),
            _ => None,
        }
    }

    /// The body of one of a visual entry's boxes.
    pub(crate) fn visual_box(&self, name: &Name) -> Option<&[u8]> {
        find(self.body.get(VISUAL_BYTES..)?, &[name])
    }

    /// The AudioSpecificConfig, if it is an entry of AAC.
    pub(crate) fn aac_record(&self) -> Option<&[u8]> {
        match decoder_configuration(find(self.body.get(AUDIO_BYTES..)?, &[b"esds"])?)? {
            (AAC | 0x66..=0x68, record) => Some(record),
            _ => None,
        }
    }
}

fn video(name: Name, body: &[u8]) -> Option<Entry> {
    let (fixed, boxes) = body.split_at_checked(VISUAL_BYTES)?;
    let mut size = Fields(fixed.get(24..)?);
    let media = Media::Video { width: size.u16()?.into(), height: size.u16()?.into() };
    let parameters = match &name {
        b"avc1" | b"avc3" => {
            let &[_, profile, constraints, level] = find(boxes, &[b"avcC"])?.first_chunk()?;
            format!("{profile:02x}{constraints:02x}{level:02x}")
        }
        b"av01" => av1_parameters(find(boxes, &[b"av1C"])?)?,
        b"vp09" => {
            let &[.., profile, level, depth] = find(boxes, &[b"vpcC"])?.first_chunk::<7>()?;
            format!("{profile:02}.{level:02}.{:02}", depth >> 4)
        }
        _ => hevc_parameters(find(boxes, &[b"hvcC"])?)?,
    };
    let mut body = entry_start(24);
    body.extend_from_slice(fixed.get(24..)?);
    for (name, content) in children(boxes).filter(|(name, _)| VISUAL_BOXES.contains(&name)) {
        match (&name, content.strip_prefix(b"nclc")) {
            (b"colr", Some(colours)) => body.leaf(&name, &[b"nclx", colours, &[0]].concat()),
            _ => body.leaf(&name, content),
        }
    }
    Some(Entry { name, body, media, codec: format!("{}.{parameters}", name.escape_ascii()) })
}

/// Zeros, but for a data reference index of 1.
fn entry_start(bytes: usize) -> Vec<u8> {
    let mut body = vec![0, 0, 0, 0, 0, 0, 0, 1];
    body.resize(bytes, 0);
    body
}

/// ISO/IEC 14496-15 annex E.3.
fn hevc_parameters(record: &[u8]) -> Option<String> {
    let mut fields = Fields(record.get(1..)?);
    let (first, compatible) = (fields.u8()?, fields.u32()?.reverse_bits());
    let (constraints, level) = (fields.take(6)?, fields.u8()?);
    let space = ["", "A", "B", "C"].get(usize::from(first >> 6))?;
    let tier = if first & 0x20 == 0 { 'L' } else { 'H' };
    let used = constraints.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    let constraints: String =
        constraints.iter().take(used).map(|byte| format!(".{byte:X}")).collect();
    Some(format!("{space}{}.{compatible:X}.{tier}{level}{constraints}", first & 31))
}

/// The AV1 binding for ISO BMFF, section 5.
fn av1_parameters(record: &[u8]) -> Option<String> {
    let &[_, first, second] = record.first_chunk()?;
    let tier = if second & 0x80 == 0 { 'M' } else { 'H' };
    let depth = match second >> 5 & 3 {
        3 => 12,
        2 => 10,
        _ => 8,
    };
    Some(format!("{}.{:02}{tier}.{depth:02}", first >> 5, first & 31))
}

fn audio(name: Name, body: &[u8]) -> Option<Entry> {
    let (mut sample_rate, mut channels, boxes) = audio_fields(body)?;
    let configuration =
        |name: &Name| find(boxes, &[name]).or_else(|| find(boxes, &[b"wave", name]));
    let (name, child, codec) = match &name {
        b"Opus" => (name, b"dOps", "opus"),
        b"fLaC" => (name, b"dfLa", "flac"),
        b"ac-3" => (name, b"dac3", "ac-3"),
        b"ec-3" => (name, b"dec3", "ec-3"),
        _ => (*b"mp4a", b"esds", ""),
    };
    let is_bare_mp3 = || codec.is_empty().then_some(&MP3_DESCRIPTOR[..]);
    let (content, mut codec) = (configuration(child).or_else(is_bare_mp3)?, codec.to_owned());
    if codec.is_empty() {
        codec = match decoder_configuration(content)? {
            (AAC | 0x66..=0x68, record) => {
                let config = AudioSpecificConfig::read(record)?;
                (sample_rate, channels) = (config.rate_hz, config.channels.into());
                let first = record.first()? >> 3;
                format!("mp4a.40.{}", if first == 31 { config.object_type } else { first })
            }
            (object_type @ (0x69 | MP3), _) => format!("mp4a.{object_type:02X}"),
            _ => return None,
        };
    }
    let mut body = entry_start(16);
    // The field has 16 bits for the rate; decoders take a higher one from the configuration.
    let rate = if sample_rate >> 16 == 0 { sample_rate } else { 48_000 };
    body.words(&[u32::from(channels) << 16 | 16, 0, rate << 16]);
    body.leaf(child, content);
    Some(Entry { name, body, media: Media::Audio { sample_rate, channels }, codec })
}

/// Sample rate, channels and boxes, in any of QuickTime's three layouts.
fn audio_fields(body: &[u8]) -> Option<(u32, u16, &[u8])> {
    let mut fields = Fields(body.get(8..)?);
    let version = fields.u16()?;
    fields.take(6)?;
    let mut channels = fields.u16()?;
    fields.take(6)?;
    let mut sample_rate = fields.u32()? >> 16;
    match version {
        0 => {}
        1 => drop(fields.take(16)?),
        _ => {
            fields.take(4)?;
            #[expect(clippy::cast_possible_truncation, reason = "a rate is a whole number")]
            let rate = f64::from_bits(fields.u64()?) as u32;
            (sample_rate, channels) = (rate, fields.u32()?.try_into().ok()?);
            fields.take(20)?;
        }
    }
    Some((sample_rate, channels, fields.0))
}

/// The object type and the decoder's record in an `esds` box (ISO/IEC 14496-1 section 7.2.6).
fn decoder_configuration(esds: &[u8]) -> Option<(u8, &[u8])> {
    let mut stream = descriptor(Fields(esds.get(4..)?), 3)?;
    stream.take(2)?;
    let flags = stream.u8()?;
    stream.take(if flags & 0x80 == 0 { 0 } else { 2 })?;
    let url_bytes = if flags & 0x40 == 0 { 0 } else { stream.u8()? };
    stream.take(usize::from(url_bytes) + if flags & 0x20 == 0 { 0 } else { 2 })?;
    let mut decoder = descriptor(stream, 4)?;
    let object_type = decoder.u8()?;
    decoder.take(12)?;
    Some((object_type, descriptor(decoder, 5).map_or(&[], |record| record.0)))
}

fn descriptor(mut fields: Fields<'_>, tag: u8) -> Option<Fields<'_>> {
    fields.u8().filter(|found| *found == tag)?;
    let mut length = 0;
    for _ in 0..4 {
        let byte = fields.u8()?;
        length = length << 7 | usize::from(byte & 0x7F);
        if byte & 0x80 == 0 {
            break;
        }
    }
    fields.take(length.min(fields.0.len())).map(Fields)
}
