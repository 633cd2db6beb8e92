//! WebM writer for one track of VP8 or VP9 (Matroska, RFC 9559).
//!
//! Sizes and numbers all take eight bytes. So the head has a fixed length, and is written again
//! when the file's length and the place of its cues are known.

/// A cluster ends at a key frame, and at the latest after so long or so many bytes.
const CLUSTER_MS_MAX: u64 = 30_000;
const CLUSTER_BYTES_MAX: usize = 8 << 20;

/// The ids of elements.
mod id {
    pub(super) const EBML: u32 = 0x1A45_DFA3;
    pub(super) const DOC_TYPE: u32 = 0x4282;
    pub(super) const DOC_TYPE_VERSION: u32 = 0x4287;
    pub(super) const DOC_TYPE_READ_VERSION: u32 = 0x4285;
    pub(super) const SEGMENT: u32 = 0x1853_8067;
    pub(super) const SEEK_HEAD: u32 = 0x114D_9B74;
    pub(super) const SEEK: u32 = 0x4DBB;
    pub(super) const SEEK_ID: u32 = 0x53AB;
    pub(super) const SEEK_POSITION: u32 = 0x53AC;
    pub(super) const INFO: u32 = 0x1549_A966;
    pub(super) const TIMESTAMP_SCALE: u32 = 0x2A_D7B1;
    pub(super) const DURATION: u32 = 0x4489;
    pub(super) const MUXING_APP: u32 = 0x4D80;
    pub(super) const WRITING_APP: u32 = 0x5741;
    pub(super) const TRACKS: u32 = 0x1654_AE6B;
    pub(super) const TRACK_ENTRY: u32 = 0xAE;
    pub(super) const TRACK_NUMBER: u32 = 0xD7;
    pub(super) const TRACK_UID: u32 = 0x73C5;
    pub(super) const TRACK_TYPE: u32 = 0x83;
    pub(super) const CODEC_ID: u32 = 0x86;
    pub(super) const VIDEO: u32 = 0xE0;
    pub(super) const PIXEL_WIDTH: u32 = 0xB0;
    pub(super) const PIXEL_HEIGHT: u32 = 0xBA;
    pub(super) const CLUSTER: u32 = 0x1F43_B675;
    pub(super) const TIMESTAMP: u32 = 0xE7;
    pub(super) const SIMPLE_BLOCK: u32 = 0xA3;
    pub(super) const CUES: u32 = 0x1C53_BB6B;
    pub(super) const CUE_POINT: u32 = 0xBB;
    pub(super) const CUE_TIME: u32 = 0xB3;
    pub(super) const CUE_TRACK_POSITIONS: u32 = 0xB7;
    pub(super) const CUE_TRACK: u32 = 0xF7;
    pub(super) const CUE_CLUSTER_POSITION: u32 = 0xF1;
}

/// Makes the clusters of a file.
#[derive(Debug)]
pub struct WebmWriter {
    codec: &'static str,
    size: (u32, u32),
    /// Bytes of the segment before the open cluster.
    position: u64,
    /// The open cluster, and when it begins.
    cluster: Vec<u8>,
    cluster_ms: u64,
    cues: Vec<u8>,
}

impl WebmWriter {
    /// The id of the codec that MP4 calls so, if WebM is written for it.
    #[must_use]
    pub const fn codec_id(sample_entry: [u8; 4]) -> Option<&'static str> {
        match &sample_entry {
            b"vp08" => Some("V_VP8"),
            b"vp09" => Some("V_VP9"),
            _ => None,
        }
    }

    /// Writes a preliminary head, for a [`Self::codec_id`] and a width and height.
    pub fn begin(codec: &'static str, size: (u32, u32), out: &mut Vec<u8>) -> Self {
        let mut writer =
            Self { codec, size, position: 0, cluster: Vec::new(), cluster_ms: 0, cues: Vec::new() };
        writer.position = writer.metadata(0, 0).len() as u64;
        out.extend(writer.head(0, 0));
        writer
    }

    /// Adds a frame. Times do not decrease.
    pub fn push(&mut self, at_ms: u64, keyframe: bool, frame: &[u8], out: &mut Vec<u8>) {
        let is_full = at_ms.saturating_sub(self.cluster_ms) > CLUSTER_MS_MAX
            || self.cluster.len() > CLUSTER_BYTES_MAX;
        if keyframe || is_full || self.cluster.is_empty() {
            self.end_cluster(out);
            self.cluster = number(id::TIMESTAMP, at_ms);
            self.cluster_ms = at_ms;
        }
        if keyframe {
            let place = [number(id::CUE_TRACK, 1), number(id::CUE_CLUSTER_POSITION, self.position)];
            let point = [number(id::CUE_TIME, at_ms), parent(id::CUE_TRACK_POSITIONS, &place)];
            self.cues.extend(parent(id::CUE_POINT, &point));
        }

        let offset = i16::try_from(at_ms.saturating_sub(self.cluster_ms)).unwrap_or(i16::MAX);
        let [high, low] = offset.to_be_bytes();
        // The track's number, the time within the cluster, and flags.
        let block = [0x81, high, low, if keyframe { 0x80 } else { 0 }];
        self.cluster.extend(front(id::SIMPLE_BLOCK, (block.len() + frame.len()) as u64));
        self.cluster.extend(block);
        self.cluster.extend_from_slice(frame);
    }

    /// Writes the end of the file, and returns the head that is to replace the preliminary one.
    pub fn finish(&mut self, duration_ms: u32, out: &mut Vec<u8>) -> Vec<u8> {
        self.end_cluster(out);
        let cues_at = self.position;
        let cues = element(id::CUES, &self.cues);
        self.position += cues.len() as u64;
        out.extend(cues);
        self.head(duration_ms, cues_at)
    }

    fn end_cluster(&mut self, out: &mut Vec<u8>) {
        if !self.cluster.is_empty() {
            let front = front(id::CLUSTER, self.cluster.len() as u64);
            self.position += (front.len() + self.cluster.len()) as u64;
            out.extend(front);
            out.append(&mut self.cluster);
        }
    }

    fn head(&self, duration_ms: u32, cues_at: u64) -> Vec<u8> {
        let document = [
            element(id::DOC_TYPE, b"webm"),
            number(id::DOC_TYPE_VERSION, 2),
            number(id::DOC_TYPE_READ_VERSION, 2),
        ];
        let segment = front(id::SEGMENT, self.position);
        [parent(id::EBML, &document), segment, self.metadata(duration_ms, cues_at)].concat()
    }

    /// What the segment has before its first cluster.
    fn metadata(&self, duration_ms: u32, cues_at: u64) -> Vec<u8> {
        let seek =
            [element(id::SEEK_ID, &id::CUES.to_be_bytes()), number(id::SEEK_POSITION, cues_at)];
        let info = [
            number(id::TIMESTAMP_SCALE, 1_000_000),
            element(id::DURATION, &f64::from(duration_ms).to_be_bytes()),
            element(id::MUXING_APP, b"stoa"),
            element(id::WRITING_APP, b"stoa"),
        ];
        let (width, height) = self.size;
        let size = [number(id::PIXEL_WIDTH, width.into()), number(id::PIXEL_HEIGHT, height.into())];
        let track = [
            number(id::TRACK_NUMBER, 1),
            number(id::TRACK_UID, 1),
            number(id::TRACK_TYPE, 1),
            element(id::CODEC_ID, self.codec.as_bytes()),
            parent(id::VIDEO, &size),
        ];
        [
            element(id::SEEK_HEAD, &parent(id::SEEK, &seek)),
            parent(id::INFO, &info),
            element(id::TRACKS, &parent(id::TRACK_ENTRY, &track)),
        ]
        .concat()
    }
}

/// The id and the size of an element.
fn front(id: u32, size: u64) -> Vec<u8> {
    let id = id.to_be_bytes().into_iter().skip_while(|byte| *byte == 0);
    id.chain(((1 << 56) | size).to_be_bytes()).collect()
}

fn element(id: u32, body: &[u8]) -> Vec<u8> {
    let mut element = front(id, body.len() as u64);
    element.extend_from_slice(body);
    element
}

fn number(id: u32, value: u64) -> Vec<u8> {
    element(id, &value.to_be_bytes())
}

fn parent(id: u32, children: &[Vec<u8>]) -> Vec<u8> {
    element(id, &children.concat())
}

#[cfg(test)]
mod tests {
    use super::{WebmWriter, id};

    #[test]
    fn the_final_head_has_the_length_of_the_segment_and_the_place_of_the_cues() {
        let mut file = Vec::new();
        let mut writer = WebmWriter::begin("V_VP8", (640, 360), &mut file);
        let head_len = file.len();
        for (at_ms, keyframe) in [(0, true), (40, false), (40_000, false), (40_040, true)] {
            writer.push(at_ms, keyframe, &[7; 100], &mut file);
        }
        let head = writer.finish(40_080, &mut file);
        assert_eq!(head.len(), head_len);

        let behind = |id: &[u8]| head.windows(id.len()).position(|it| it == id).unwrap() + id.len();
        // The first of the eight bytes is the marker of a size, or zero.
        let number =
            |at: usize| head[at + 1..at + 8].iter().fold(0, |n, b| n << 8 | usize::from(*b));
        let size_at = behind(&id::SEGMENT.to_be_bytes());
        let segment = &file[size_at + 8..];
        assert_eq!(number(size_at), segment.len());
        assert!(segment[number(behind(&[0x53, 0xAC]) + 8)..].starts_with(&id::CUES.to_be_bytes()));
        assert_eq!(file.windows(4).filter(|it| *it == id::CLUSTER.to_be_bytes()).count(), 3);
    }
}
