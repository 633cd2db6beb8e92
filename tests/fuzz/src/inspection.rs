//! What an inspection reads: its workers' output, playlists and transport streams.

use media_model::{
    info::{AudioStream, VideoStream},
    inspection::Inspect,
};
use media_steps::inspect::{Detector, HlsSource, ProbeReader, Score, Tracks, lacks_delimiters};

/// Lines of `ffmpeg`'s log, of `ffprobe`'s listing and of a playlist; the packets of MPEG-TS.
pub fn inspection_log(bytes: &[u8]) {
    let Ok(mut detector) = Detector::new(&Inspect::default()) else { return };
    let video = VideoStream { codec: "h264".into(), ..VideoStream::default() };
    let audio = AudioStream { index: 1, codec: "aac".into(), ..AudioStream::default() };
    let tracks = Tracks { container: "mov".into(), video: Some(video), audio: Some(audio) };
    detector.begin_worker(tracks, Vec::new(), 0.0);
    let (mut listing, mut score) = (ProbeReader::new(10.0), Score::default());
    let playlists = &[String::from_utf8_lossy(bytes).into_owned()];
    listing.begin(HlsSource { playlists, segments: &[0..100, 100..200] }, &mut detector);
    let _either_way = lacks_delimiters(bytes, "h264");
    for line in String::from_utf8_lossy(bytes).lines() {
        detector.handle_log(line);
        listing.read(line, &mut detector);
    }
    listing.finish(&mut detector);
    detector.finish();
    while let Some(finding) = detector.poll() {
        assert!(finding.start.0 >= 0.0 && finding.confidence <= 100, "{finding:?}");
        score.add(&finding, 10.0);
    }
    assert!(score.of(10.0) <= 100);
}
