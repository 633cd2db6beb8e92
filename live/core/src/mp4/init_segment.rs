//! MP4 initialization segment (`ftyp` and `moov`) and codec strings for playlists (RFC 6381).

use std::{num::NonZeroU32, time::Duration};

use bytes::Bytes;
use proto::media::MediaKind;
use shiguredo_mp4::{
    BoxSize, BoxType, Decode, Either, Encode, FixedPointNumber, LanguageCode, Mp4FileTime,
    SampleFlags, Uint,
    bitstream::vp8::{Vp8SampleEntryConfig, build_vp08_box},
    boxes::{
        AudioSampleEntryFields, Av01Box, Avc1Box, Brand, DinfBox, DopsBox, EsdsBox, FtypBox,
        HdlrBox, Hvc1Box, MdhdBox, MdiaBox, MediaHeader, MehdBox, MinfBox, MoovBox, Mp4aBox,
        MvexBox, MvhdBox, OpusBox, SampleEntry, SmhdBox, StblBox, StcoBox, StscBox, StsdBox,
        StszBox, SttsBox, TkhdBox, TrakBox, TrexBox, UnknownBox, VisualSampleEntryFields, VmhdBox,
        Vp09Box,
    },
    codec_string,
    descriptors::{DecoderConfigDescriptor, DecoderSpecificInfo, EsDescriptor, SlConfigDescriptor},
};

use super::{
    AUDIO_TRACK, Interleaver, Mp4Error, Tracks, VIDEO_HZ, VIDEO_TRACK, audio_timing::clock_hz, read,
};
use crate::{
    aspect::PixelAspect,
    media::{AudioCodec, AudioConfig, Frame, VideoCodec, VideoConfig},
    orientation::Orientation,
};

/// The longest configuration record that is accepted, in bytes: parameter sets are a few hundred.
const RECORD_BYTES_MAX: usize = 64 * 1024;
/// The movie timescale.
const MOVIE_HZ: u32 = 1_000;

/// The initialization segment, which precedes the first fragment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitSegment {
    /// `ftyp` and `moov`.
    pub bytes: Bytes,
    /// The codecs by their names of RFC 6381, with commas between them.
    pub codecs: String,
    /// Where the length of the whole, in milliseconds, may be written once it is known:
    /// four bytes, big-endian.
    pub duration_at: u64,
}

impl Tracks {
    /// The init segment for these tracks. `made_ms` is the creation time, in milliseconds since
    /// 1970.
    ///
    /// # Errors
    /// A configuration record is malformed, or there is none.
    pub fn init_segment(&self, made_ms: u64) -> Result<InitSegment, Mp4Error> {
        self.oriented_init_segment(made_ms, Orientation::UPRIGHT)
    }

    /// How the video is turned at this frame, which `feed` has just given out. `None`: it is audio,
    /// and the next video has not come.
    #[must_use]
    pub fn orientation_at(&self, frame: &Frame, feed: &Interleaver) -> Option<Orientation> {
        let video = if frame.kind == MediaKind::Video { frame } else { feed.next_video()? };
        Some(Orientation::declared_in(self.video.as_ref()?.codec, &video.data).unwrap_or_default())
    }

    /// An init segment with a matrix, for players that do not read the orientation in the frames.
    pub(crate) fn oriented_init_segment(
        &self,
        made_ms: u64,
        orientation: Orientation,
    ) -> Result<InitSegment, Mp4Error> {
        let made = Mp4FileTime::from_unix_time(Duration::from_millis(made_ms));
        let (mut traks, mut codecs) = (Vec::new(), Vec::new());
        if let Some(video) = &self.video {
            let entry = video_entry(video).ok_or(Mp4Error::Video)?;
            codecs.push(codec_string::from_sample_entry(&entry).map_err(|_| Mp4Error::Video)?);
            let (width, height) = video.display_size();
            let [width, height] = [width, height].map(|it| i16::try_from(it).unwrap_or(i16::MAX));
            let tkhd = TkhdBox {
                volume: TkhdBox::DEFAULT_VIDEO_VOLUME,
                matrix: orientation.matrix(width, height),
                width: FixedPointNumber::new(width, 0),
                height: FixedPointNumber::new(height, 0),
                ..track_header(VIDEO_TRACK, made)
            };
            let media = MediaHeader::Vmhd(VmhdBox::default());
            traks.push(trak(tkhd, media, VIDEO_HZ, entry).ok_or(Mp4Error::Video)?);
        }
        if let Some(audio) = &self.audio {
            let entry = audio_entry(audio).ok_or(Mp4Error::Audio)?;
            codecs.push(codec_string::from_sample_entry(&entry).map_err(|_| Mp4Error::Audio)?);
            let media = MediaHeader::Smhd(SmhdBox::default());
            let tkhd = track_header(AUDIO_TRACK, made);
            traks.push(trak(tkhd, media, clock_hz(audio), entry).ok_or(Mp4Error::Audio)?);
        }
        if traks.is_empty() {
            return Err(Mp4Error::Empty);
        }
        let bytes = encode(made, traks).ok_or(Mp4Error::Video)?;
        let duration_at = read::duration_at(&bytes).ok_or(Mp4Error::Video)?;
        Ok(InitSegment { bytes: Bytes::from(bytes), codecs: codecs.join(","), duration_at })
    }
}

fn encode(made: Mp4FileTime, trak_boxes: Vec<TrakBox>) -> Option<Vec<u8>> {
    let trex = |trak: &TrakBox| TrexBox {
        track_id: trak.tkhd_box.track_id,
        default_sample_description_index: 1,
        default_sample_duration: 0,
        default_sample_size: 0,
        default_sample_flags: SampleFlags::empty(),
    };
    let mvex_box = MvexBox {
        mehd_box: Some(MehdBox { fragment_duration: 0 }),
        trex_boxes: trak_boxes.iter().map(trex).collect(),
        unknown_boxes: Vec::new(),
    };
    let mvhd_box = MvhdBox {
        creation_time: made,
        modification_time: made,
        timescale: NonZeroU32::new(MOVIE_HZ)?,
        duration: 0,
        rate: MvhdBox::DEFAULT_RATE,
        volume: MvhdBox::DEFAULT_VOLUME,
        matrix: MvhdBox::DEFAULT_MATRIX,
        next_track_id: AUDIO_TRACK + 1,
    };
    let moov =
        MoovBox { mvhd_box, trak_boxes, mvex_box: Some(mvex_box), unknown_boxes: Vec::new() };
    let ftyp = FtypBox {
        major_brand: Brand::ISO6,
        minor_version: 0,
        compatible_brands: vec![Brand::ISO6, Brand::new(*b"cmfc"), Brand::MP41],
    };
    let mut bytes = ftyp.encode_to_vec().ok()?;
    bytes.extend_from_slice(&moov.encode_to_vec().ok()?);
    Some(bytes)
}

fn track_header(track_id: u32, made: Mp4FileTime) -> TkhdBox {
    TkhdBox {
        flag_track_enabled: true,
        flag_track_in_movie: true,
        flag_track_in_preview: false,
        flag_track_size_is_aspect_ratio: false,
        creation_time: made,
        modification_time: made,
        track_id,
        duration: 0,
        layer: TkhdBox::DEFAULT_LAYER,
        alternate_group: TkhdBox::DEFAULT_ALTERNATE_GROUP,
        volume: TkhdBox::DEFAULT_AUDIO_VOLUME,
        matrix: TkhdBox::DEFAULT_MATRIX,
        width: FixedPointNumber::default(),
        height: FixedPointNumber::default(),
    }
}

fn trak(tkhd_box: TkhdBox, media: MediaHeader, hz: u32, entry: SampleEntry) -> Option<TrakBox> {
    let (handler_type, name) = match media {
        MediaHeader::Vmhd(_) => (HdlrBox::HANDLER_TYPE_VIDE, b"pictures\0".to_vec()),
        MediaHeader::Smhd(_) | MediaHeader::Sthd(_) | MediaHeader::Nmhd(_) => {
            (HdlrBox::HANDLER_TYPE_SOUN, b"sound\0".to_vec())
        }
    };
    // Samples are in the fragments: the tables stay empty.
    let stbl_box = StblBox {
        stsd_box: StsdBox { entries: vec![entry] },
        stts_box: SttsBox { entries: Vec::new() },
        ctts_box: None,
        cslg_box: None,
        stsc_box: StscBox { entries: Vec::new() },
        stsz_box: StszBox::Variable { entry_sizes: Vec::new() },
        stco_or_co64_box: Either::A(StcoBox { chunk_offsets: Vec::new() }),
        stss_box: None,
        sdtp_box: None,
        unknown_boxes: Vec::new(),
    };
    let mdhd_box = MdhdBox {
        creation_time: tkhd_box.creation_time,
        modification_time: tkhd_box.modification_time,
        timescale: NonZeroU32::new(hz)?,
        duration: 0,
        language: LanguageCode::UNDEFINED,
    };
    let minf_box = MinfBox {
        media_header: Some(media),
        dinf_box: DinfBox::LOCAL_FILE,
        stbl_box,
        unknown_boxes: Vec::new(),
    };
    let hdlr_box = HdlrBox { handler_type, name };
    let mdia_box = MdiaBox { mdhd_box, hdlr_box, minf_box, unknown_boxes: Vec::new() };
    Some(TrakBox { tkhd_box, edts_box: None, mdia_box, unknown_boxes: Vec::new() })
}

/// The record as the box it is the body of.
fn boxed<B: Decode>(name: [u8; 4], record: &[u8]) -> Option<B> {
    if record.len() > RECORD_BYTES_MAX {
        return None;
    }
    let mut bytes = Vec::with_capacity(record.len() + 8);
    super::write_box(&mut bytes, name, |out| out.extend_from_slice(record));
    B::decode(&bytes).ok().map(|(decoded, _)| decoded)
}

/// The box `pasp` (ISO/IEC 14496-12 12.1.4), for players that do not look into the video for the
/// shape of its pixels. `None`: they are square.
fn pixel_aspect_box(config: &VideoConfig) -> Option<UnknownBox> {
    let aspect = Some(PixelAspect::of(config)).filter(|aspect| *aspect != PixelAspect::SQUARE)?;
    let (width, height) = aspect.ratio();
    let payload = [width, height].map(|side| u32::from(side).to_be_bytes()).concat();
    Some(UnknownBox { box_type: BoxType::Normal(*b"pasp"), box_size: BoxSize::U32(16), payload })
}

fn video_entry(config: &VideoConfig) -> Option<SampleEntry> {
    let visual = VisualSampleEntryFields {
        data_reference_index: VisualSampleEntryFields::DEFAULT_DATA_REFERENCE_INDEX,
        width: u16::try_from(config.width).ok()?,
        height: u16::try_from(config.height).ok()?,
        horizresolution: VisualSampleEntryFields::DEFAULT_HORIZRESOLUTION,
        vertresolution: VisualSampleEntryFields::DEFAULT_VERTRESOLUTION,
        frame_count: VisualSampleEntryFields::DEFAULT_FRAME_COUNT,
        compressorname: VisualSampleEntryFields::NULL_COMPRESSORNAME,
        depth: VisualSampleEntryFields::DEFAULT_DEPTH,
    };
    let record = &config.record;
    let unknown_boxes = pixel_aspect_box(config).into_iter().collect();
    Some(match config.codec {
        VideoCodec::H264 => {
            let mut avcc_box: shiguredo_mp4::boxes::AvccBox = boxed(*b"avcC", record)?;
            // Whatever the publisher used, frames have their lengths in 4 bytes here.
            avcc_box.length_size_minus_one = Uint::new(3);
            SampleEntry::Avc1(Avc1Box { visual, avcc_box, unknown_boxes })
        }
        VideoCodec::Hevc => {
            let mut hvcc_box: shiguredo_mp4::boxes::HvccBox = boxed(*b"hvcC", record)?;
            hvcc_box.length_size_minus_one = Uint::new(3);
            SampleEntry::Hvc1(Hvc1Box { visual, hvcc_box, unknown_boxes })
        }
        VideoCodec::Av1 => {
            SampleEntry::Av01(Av01Box { visual, av1c_box: boxed(*b"av1C", record)?, unknown_boxes })
        }
        VideoCodec::Vp9 => {
            // Some carry the record with the version in front, some without.
            let vpcc_box = boxed(*b"vpcC", record)
                .or_else(|| boxed(*b"vpcC", &[&[1, 0, 0, 0][..], record].concat()))?;
            SampleEntry::Vp09(Vp09Box { visual, vpcc_box, unknown_boxes })
        }
        VideoCodec::Vp8 => SampleEntry::Vp08(build_vp08_box(&Vp8SampleEntryConfig {
            video_full_range_flag: false,
            colour_primaries: Vp8SampleEntryConfig::COLOUR_PRIMARIES_BT601,
            transfer_characteristics: Vp8SampleEntryConfig::TRANSFER_CHARACTERISTICS_BT601,
            matrix_coefficients: Vp8SampleEntryConfig::MATRIX_COEFFICIENTS_BT601,
            width: visual.width,
            height: visual.height,
        })),
    })
}

fn audio_entry(config: &AudioConfig) -> Option<SampleEntry> {
    let hz = clock_hz(config);
    let audio = AudioSampleEntryFields {
        data_reference_index: AudioSampleEntryFields::DEFAULT_DATA_REFERENCE_INDEX,
        channelcount: u16::from(config.channels),
        samplesize: AudioSampleEntryFields::DEFAULT_SAMPLESIZE,
        // Rates that do not fit are in the record alone.
        samplerate: FixedPointNumber::new(u16::try_from(hz).unwrap_or(0), 0),
    };
    let unknown_boxes = Vec::new();
    match config.codec {
        AudioCodec::Aac => {
            if hz == 0 || config.record.len() < 2 || config.record.len() > RECORD_BYTES_MAX {
                return None;
            }
            let info = DecoderSpecificInfo { payload: config.record.to_vec() };
            let dec_config_descr = DecoderConfigDescriptor {
                object_type_indication:
                    DecoderConfigDescriptor::OBJECT_TYPE_INDICATION_AUDIO_ISO_IEC_14496_3,
                stream_type: DecoderConfigDescriptor::STREAM_TYPE_AUDIO,
                up_stream: DecoderConfigDescriptor::UP_STREAM_FALSE,
                buffer_size_db: Uint::new(0),
                max_bitrate: 0,
                avg_bitrate: 0,
                dec_specific_info: Some(info),
            };
            let es = EsDescriptor {
                es_id: EsDescriptor::MIN_ES_ID,
                stream_priority: EsDescriptor::LOWEST_STREAM_PRIORITY,
                depends_on_es_id: None,
                url_string: None,
                ocr_es_id: None,
                dec_config_descr,
                sl_config_descr: SlConfigDescriptor,
            };
            Some(SampleEntry::Mp4a(Mp4aBox { audio, esds_box: EsdsBox { es }, unknown_boxes }))
        }
        AudioCodec::Opus => {
            // RFC 7845 5.1: magic, version, channels, skip, rate and gain, the last three
            // little-endian.
            let head = config.record.strip_prefix(b"OpusHead")?.first_chunk::<10>()?;
            let [_, output_channel_count, skip0, skip1, r0, r1, r2, r3, gain0, gain1] = *head;
            let dops_box = DopsBox {
                output_channel_count,
                pre_skip: u16::from_le_bytes([skip0, skip1]),
                input_sample_rate: u32::from_le_bytes([r0, r1, r2, r3]),
                output_gain: i16::from_le_bytes([gain0, gain1]),
            };
            Some(SampleEntry::Opus(OpusBox { audio, dops_box, unknown_boxes }))
        }
    }
}
