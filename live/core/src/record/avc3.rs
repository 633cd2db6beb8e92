//! MP4 writer for H.264 whose parameter sets change, as they do with a WebRTC sender's resolution.
//!
//! The sample entry is `avc3`, and every key frame carries its sets (ISO/IEC 14496-15 5.4.2).

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use proto::media::MediaKind;

use crate::{
    h264::{self, Config},
    media::{Frame, Time, VideoCodec, VideoConfig},
    mp4::{Fragmenter, Index, Tracks, read::FileHeader},
};

/// Where the name of the sample entry is in [`FileHeader::coding`], and where its record begins.
const ENTRY_NAME_AT: usize = 12;
const RECORD_AT: usize = 102;
/// A fragment ends at a key frame, and at the latest with so many bytes.
const FRAGMENT_BYTES_MAX: usize = 4 << 20;

/// Makes the fragments of a file with video alone.
#[derive(Debug)]
pub struct Avc3Writer {
    fragmenter: Fragmenter,
    index: Index,
    bytes: u64,
}

impl Avc3Writer {
    /// The parameter sets of a recording as a frame carries them, if it has H.264 and no audio.
    #[must_use]
    pub fn parameter_sets(head: &FileHeader) -> Option<Bytes> {
        if head.audio_hz.is_some() || head.codec() != Some(*b"avc1") {
            return None;
        }
        let config = Config::read(&Bytes::copy_from_slice(head.coding.get(RECORD_AT..)?))?;
        let mut sets = BytesMut::new();
        config.sps.iter().chain(&config.pps).for_each(|set| h264::push(&mut sets, set));
        Some(sets.freeze())
    }

    /// Makes the init segment of such a recording that of the file. `None`: it is not `head`'s.
    pub fn begin(head: &FileHeader, init: &mut [u8]) -> Option<Self> {
        let coding_at = init.windows(head.coding.len().max(1)).position(|it| it == head.coding)?;
        *init.get_mut(coding_at + ENTRY_NAME_AT..)?.first_chunk_mut::<4>()? = *b"avc3";

        // Fragments need to know only which tracks there are.
        let video =
            VideoConfig { codec: VideoCodec::H264, record: Bytes::new(), width: 0, height: 0 };
        let tracks = Tracks { video: Some(Arc::new(video)), audio: None };
        let fragmenter = Fragmenter::new(&tracks, Time(0));
        Some(Self { fragmenter, index: Index::new(true), bytes: init.len() as u64 })
    }

    /// Adds a frame that is shown when it is decoded. A key frame comes with its parameter `sets`.
    pub fn push(&mut self, at: Time, sets: Option<&[u8]>, data: &[u8], out: &mut Vec<u8>) {
        let keyframe = sets.is_some();
        let data = [sets.unwrap_or_default(), data].concat().into();
        let frame = Frame { kind: MediaKind::Video, dts: at, pts: at, keyframe, data };
        if keyframe || self.fragmenter.bytes() > FRAGMENT_BYTES_MAX {
            self.cut(Some(&frame), out);
        }
        self.fragmenter.push(&frame);
    }

    /// Writes the last fragment and the index.
    pub fn finish(&mut self, out: &mut Vec<u8>) {
        self.cut(None, out);
        out.extend_from_slice(&self.index.bytes());
    }

    fn cut(&mut self, next: Option<&Frame>, out: &mut Vec<u8>) {
        let Some(fragment) = self.fragmenter.cut(next) else { return };
        if fragment.independent {
            self.index.push(fragment.begins, self.bytes);
        }
        self.bytes += fragment.bytes.len() as u64;
        out.extend_from_slice(&fragment.bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::Avc3Writer;
    use crate::{
        media::Time,
        mp4::{
            VIDEO_TRACK,
            read::{BoxWalker, FileSection},
            tests::tracks,
        },
    };

    fn sections(file: &[u8]) -> Vec<FileSection> {
        let mut walk = BoxWalker::new(file.len() as u64);
        let mut found = Vec::new();
        while let Some((at, len)) = walk.wants() {
            found.extend(walk.on_bytes(&file[usize::try_from(at).unwrap()..][..len]).unwrap());
        }
        found
    }

    #[test]
    fn a_key_frame_carries_the_parameter_sets_of_its_recording() {
        let mut file = tracks(true, false).init_segment(0).unwrap().bytes.to_vec();
        let FileSection::Head(head) = sections(&file).remove(0) else { panic!("no head") };
        assert_eq!(head.size(), Some((1_280, 720)));
        let sets = Avc3Writer::parameter_sets(&head).unwrap();
        assert_eq!(
            sets[..],
            [0, 0, 0, 4, 0x67, 0x42, 0xC0, 0x1F, 0, 0, 0, 4, 0x68, 0xCE, 0x3C, 0x80]
        );

        let mut writer = Avc3Writer::begin(&head, &mut file).unwrap();
        writer.push(Time(0), Some(&sets[..]), b"key", &mut file);
        writer.push(Time(40_000), None, b"delta", &mut file);
        writer.finish(&mut file);

        let sections = sections(&file);
        let [FileSection::Head(head), FileSection::Fragment { at, moof, .. }] = &sections[..]
        else {
            panic!("{sections:?}")
        };
        assert_eq!(head.codec(), Some(*b"avc3"));
        let fragment = &file[usize::try_from(*at).unwrap()..];
        let samples = moof.samples(VIDEO_TRACK).into_iter();
        let frames: Vec<_> = samples.map(|it| (it.keyframe, fragment[it.bytes].to_vec())).collect();
        assert_eq!(frames, [(true, [&sets[..], b"key"].concat()), (false, b"delta".to_vec())]);
    }
}
