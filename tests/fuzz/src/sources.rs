//! What the servers of HLS sources send: segments of fragmented MP4.

use media_library::sources::AudioJoiner;

/// An initialization segment with fragments, as both the video and the audio.
pub fn renditions(data: &[u8]) {
    if let Some((joiner, _)) = AudioJoiner::new(data, data) {
        joiner.renumber(&mut data.to_vec());
    }
}
