//! Test helpers: a real stream, external readers and polling for conditions.

use std::{
    collections::BTreeMap,
    future::Future,
    path::Path,
    process::{Output, Stdio},
    time::Duration,
};

use live_core::{
    flv::Demuxer,
    media::Unit,
    mp4::{
        VIDEO_TRACK,
        read::{BoxWalker, FileSection},
    },
};
use live_origin::{StreamRegistry, registry};
use tokio::process::Command;

/// Frames of 320x180, 30 a second with B-frames and a key frame every 2 s, and a tone in AAC.
pub(crate) async fn stream(seconds: u32) -> Vec<Unit> {
    let seconds = seconds.to_string();
    let frame = ["-f", "lavfi", "-i", "testsrc2=size=320x180:rate=30"];
    let audio = ["-f", "lavfi", "-i", "sine=frequency=440:sample_rate=44100"];
    let coded = "-c:v libx264 -preset ultrafast -bf 2 -g 60 -sc_threshold 0 -pix_fmt yuv420p -c:a aac -f flv pipe:1";
    let made = Command::new("ffmpeg")
        .args(["-v", "error"])
        .args(frame)
        .args(audio)
        .args(["-t", &seconds])
        .args(coded.split(' '))
        .output()
        .await
        .expect("ffmpeg runs");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let mut demuxer = Demuxer::default();
    let mut units = Vec::new();
    for piece in made.stdout.chunks(10_000) {
        demuxer.handle_input(piece);
        while let Some(unit) = demuxer.poll_unit().expect("ffmpeg writes FLV") {
            units.push(unit);
        }
    }
    units
}

/// A registry without access control.
pub(crate) fn hub() -> StreamRegistry {
    let open = live_core::url_signing::AccessRules { open: true, ..Default::default() };
    let access = live_core::url_signing::StreamAccess { push: open.clone(), play: open };
    StreamRegistry::new(registry::Config { access, ..registry::Config::default() })
}

/// A packet as ffprobe sees it; times in seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Packet {
    pub(crate) dts: f64,
    pub(crate) pts: f64,
    /// Not known for the first audio packet of some files.
    pub(crate) lasts: Option<f64>,
}

/// What ffprobe finds in a file or under a URL: the video and audio packets. It must not complain.
pub(crate) async fn probe(source: &str) -> [Vec<Packet>; 2] {
    let entries = "packet=codec_type,pts_time,dts_time,duration_time";
    let found =
        run("ffprobe", &["-v", "error", "-show_entries", entries, "-of", "json", source]).await;
    assert_eq!(String::from_utf8_lossy(&found.stderr), "", "ffprobe complains");
    let found: serde_json::Value =
        serde_json::from_slice(&found.stdout).expect("ffprobe writes JSON");
    let mut packets = BTreeMap::from([("video", Vec::new()), ("audio", Vec::new())]);
    for packet in found["packets"].as_array().expect("packets") {
        let number = |name: &str| packet[name].as_str().and_then(|text| text.parse().ok());
        let (dts, pts) = (number("dts_time").expect("dts"), number("pts_time").expect("pts"));
        let lasts = number("duration_time");
        let kind = packet["codec_type"].as_str().expect("a kind");
        packets.get_mut(kind).expect("sound or picture").push(Packet { dts, pts, lasts });
    }
    [packets["video"].clone(), packets["audio"].clone()]
}

/// Checks that each packet begins where the one before ends, to `off` seconds, and that nothing is
/// shown before it is decoded.
pub(crate) fn check_times(packets: &[Packet], off: f64) {
    for pair in packets.windows(2) {
        let gap = pair[0].lasts.map_or(0.0, |lasts| pair[1].dts - pair[0].dts - lasts);
        assert!(pair[1].dts > pair[0].dts && gap.abs() <= off, "{pair:?}");
        assert!(pair[0].pts >= pair[0].dts, "{pair:?}");
    }
}

pub(crate) async fn run(program: &str, arguments: &[&str]) -> Output {
    let child =
        Command::new(program).args(arguments).stdin(Stdio::null()).kill_on_drop(true).output();
    let output = tokio::time::timeout(Duration::from_secs(60), child).await;
    output.unwrap_or_else(|_| panic!("{program} does not end")).expect(program)
}

/// Waits until something holds.
pub(crate) async fn until<F: Future<Output = bool>>(what: &str, mut holds: impl FnMut() -> F) {
    let mut looks = tokio::time::interval(Duration::from_millis(5));
    let waiting = async {
        while !holds().await {
            looks.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), waiting)
        .await
        .unwrap_or_else(|_| panic!("never: {what}"));
}

/// How many video frames are in whole fragments of all files of a folder.
pub(crate) fn frames_in(folder: &Path) -> u32 {
    let mut frames = 0;
    // Files get other names meanwhile: those are found the next time.
    for file in std::fs::read_dir(folder).expect("a folder").flatten() {
        let Ok(bytes) = std::fs::read(file.path()) else { continue };
        let mut walk = BoxWalker::new(bytes.len() as u64);
        while let Some((at, len)) = walk.wants() {
            let at = usize::try_from(at).expect("a place in the file");
            let piece = walk.on_bytes(&bytes[at..at + len]).expect("a recording");
            if let Some(FileSection::Fragment { moof, .. }) = piece {
                let video = moof.tracks().iter().filter(|part| part.track == VIDEO_TRACK);
                frames += video.map(|part| part.samples).sum::<u32>();
            }
        }
    }
    frames
}
