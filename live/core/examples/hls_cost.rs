//! HLS cost benchmark: continuous segmenting and playlist rendering.
//!
//! Run with `cargo run --release -p live-core --example hls_cost`.

use std::{sync::Arc, time::Instant};

use bytes::Bytes;
use live_core::{
    hls::{Segmenter, Settings},
    media::{AudioCodec, AudioConfig, Frame, Time, Unit, VideoCodec, VideoConfig},
};
use proto::media::MediaKind;

/// An `avcC` of constrained baseline.
const AVCC: &[u8] = &[
    1, 0x42, 0xC0, 0x1F, 0xFF, 0xE1, 0, 4, 0x67, 0x42, 0xC0, 0x1F, 1, 0, 4, 0x68, 0xCE, 0x3C, 0x80,
];
/// Length of the stream.
const SECONDS: u64 = 600;

#[expect(clippy::print_stdout, reason = "that is what it is for")]
#[expect(clippy::disallowed_methods, reason = "a measurement needs a clock")]
fn main() {
    let units = stream();
    let mut segmenter = Segmenter::new(Settings::default(), 1_797_487_057_000);
    let began = Instant::now();
    for unit in units {
        segmenter.push(unit, 1_797_487_057_000);
    }
    let cutting = began.elapsed();
    let began = Instant::now();
    let mut bytes = 0;
    for _ in 0..10_000 {
        bytes += segmenter.playlist("").map_or(0, |playlist| playlist.len());
    }
    let writing = began.elapsed();
    println!(
        "cutting 2.1 Mbit/s at 30 frames a second: {} us a second",
        cutting.as_micros() / u128::from(SECONDS)
    );
    println!("kept: {} kB", segmenter.bytes() / 1_000);
    println!("a playlist of {} bytes: {} ns", bytes / 10_000, writing.as_nanos() / 10_000);
}

/// 30 frames a second at 2 Mbit/s, and audio at 128 kbit/s.
fn stream() -> Vec<Unit> {
    let frame = |kind, us, keyframe, size| {
        let data = Bytes::from(vec![0x41; size]);
        Unit::Frame(Frame { kind, dts: Time(us), pts: Time(us), keyframe, data })
    };
    let video = VideoConfig {
        codec: VideoCodec::H264,
        record: Bytes::from_static(AVCC),
        width: 1280,
        height: 720,
    };
    let record = Bytes::from_static(&[0x11, 0x90]);
    let audio = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
    let mut units = vec![Unit::Video(Arc::new(video)), Unit::Audio(Arc::new(audio))];
    let mut audio_us = 0;
    for video_frame in 0..SECONDS * 30 {
        let us = video_frame * 1_000_000 / 30;
        while audio_us < us {
            units.push(frame(MediaKind::Audio, audio_us, true, 341));
            audio_us += 21_333;
        }
        units.push(frame(MediaKind::Video, us, video_frame % 60 == 0, 8_333));
    }
    units
}
