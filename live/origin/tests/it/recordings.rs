//! Recording tests, verified with external programs.

use std::{path::Path, time::Duration};

use axum::{Router, http::HeaderMap, routing::get};
use live_core::{
    media::Unit,
    record::{Rules, is_name},
};
use live_origin::{
    StreamRegistry,
    record::{Config, Event, RecordingOptions, Recordings},
    registry::Publisher,
};
use proto::media::MediaKind;
use tokio::sync::mpsc;

use crate::parts::{self, check_times, frames_in, probe};

async fn open(
    registry: &StreamRegistry,
    folder: &Path,
    rules: Rules,
) -> (Recordings, mpsc::Receiver<Event>) {
    let (events, heard) = mpsc::channel(16);
    let config = Config { rules, ..Config::new(folder.to_owned()) };
    (Recordings::open(registry.clone(), config, events).await.unwrap(), heard)
}

/// Publishes as fast as the recorder writes: it is never more than two GOPs behind.
async fn play(publisher: &Publisher, units: &[Unit], folder: &Path) {
    let mut frames = 0;
    for unit in units {
        if let Unit::Frame(frame) = unit
            && frame.kind == MediaKind::Video
        {
            if frame.keyframe && frames > 0 {
                // But for the second that is not whole yet.
                let written = || async { frames_in(folder) + 35 >= frames };
                parts::until("the pictures are written", written).await;
            }
            frames += 1;
        }
        publisher.push(unit.clone());
    }
}

/// The next event; there is one soon.
async fn next(events: &mut mpsc::Receiver<Event>) -> Event {
    let event = tokio::time::timeout(Duration::from_secs(30), events.recv()).await;
    event.expect("an event in time").expect("an event")
}

async fn closed(events: &mut mpsc::Receiver<Event>) -> String {
    loop {
        match next(events).await {
            Event::FileClosed(file) => return file.name,
            Event::Failed { reason, .. } => panic!("{reason}"),
            _ => {}
        }
    }
}

#[tokio::test]
async fn a_recording_is_whole_in_several_files_and_joined_in_one() {
    let (registry, folder) = (parts::hub(), tempfile::tempdir().unwrap());
    let rules = Rules { file_for: Duration::from_secs(3), ..Rules::default() };
    let (recordings, mut events) = open(&registry, folder.path(), rules).await;
    let recording = recordings.start(&"show".into(), RecordingOptions::default());
    let publisher = registry.publish_as(&"show".into()).unwrap();
    let units = parts::stream(10).await;
    play(&publisher, &units, folder.path()).await;
    let first = closed(&mut events).await;
    publisher.end();
    recording.stop().await;
    let names = [first, closed(&mut events).await, closed(&mut events).await];

    let mut frames = 0;
    for name in &names {
        let [video, audio] = probe(folder.path().join(name).to_str().unwrap()).await;
        check_times(&video, 0.002);
        check_times(&audio, 0.000_1);
        assert!(video[0].dts.abs() < 0.001 && audio[0].dts < 0.1, "{:?} {:?}", video[0], audio[0]);
        frames += video.len();
    }
    assert_eq!(frames, 300);

    let joined = recordings.join(names.into(), "all.mp4".into()).await.unwrap();
    assert!(joined.duration_ms.abs_diff(10_000) < 100, "{joined:?}");
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/v1/recordings", listener.local_addr().unwrap());
    let served = recordings.clone();
    let download = |headers: HeaderMap| async move { served.download("all.mp4", &headers).await };
    let router = Router::new().route("/v1/recordings/all.mp4", get(download));
    tokio::spawn(async move { axum::serve(listener, router).await });
    let [video, audio] = probe(&format!("{url}/all.mp4")).await;
    assert_eq!(video.len(), 300);
    check_times(&video, 0.002);
    // Audio that crosses a file boundary restarts at its rounded timestamp.
    check_times(&audio, 0.002);
    let query = serde_json::from_str(r#"{"prefix": "show", "limit": 2}"#).unwrap();
    let listed = serde_json::json!(recordings.page(query).await.unwrap());
    assert_eq!(
        (listed["recordings"].as_array().unwrap().len(), listed["next"].is_string()),
        (2, true),
        "{listed}"
    );
    recordings.delete("all.mp4").await.unwrap();
    assert!(!folder.path().join("all.mp4").exists());
}

#[tokio::test]
async fn what_a_killed_recorder_wrote_plays_and_is_finished_at_the_next_start() {
    let (registry, folder) = (parts::hub(), tempfile::tempdir().unwrap());
    let (recordings, mut events) = open(&registry, folder.path(), Rules::default()).await;
    let recording = recordings.start(&"show".into(), RecordingOptions::default());
    let publisher = registry.publish_as(&"show".into()).unwrap();
    let units = parts::stream(9).await;
    play(&publisher, &units, folder.path()).await;
    assert!(matches!(next(&mut events).await, Event::FileOpened { .. }));

    // The folder as it would be found after the power went: in the middle of a write.
    let after = tempfile::tempdir().unwrap();
    let files = std::fs::read_dir(folder.path()).unwrap().map(Result::unwrap);
    // Beside it lies what says whose it is.
    let growing = files.max_by_key(|file| file.metadata().unwrap().len()).unwrap();
    let bytes = std::fs::read(growing.path()).unwrap();
    let cut = after.path().join(growing.file_name());
    std::fs::write(&cut, &bytes[..bytes.len() - 1_000]).unwrap();
    let found = parts::run(
        "ffprobe",
        &["-v", "fatal", "-count_packets", "-show_streams", cut.to_str().unwrap()],
    )
    .await;
    assert!(found.status.success(), "the torn file does not play");

    let (mended, _events) = open(&registry, after.path(), Rules::default()).await;
    drop(mended);
    let name = std::fs::read_dir(after.path()).unwrap().next().unwrap().unwrap().file_name();
    assert!(is_name(name.to_str().unwrap()), "{name:?}");
    let [video, audio] = probe(after.path().join(name).to_str().unwrap()).await;
    check_times(&video, 0.002);
    check_times(&audio, 0.000_1);
    // Two seconds before the end had been written; the last second of these was torn.
    assert!(video.len() >= 180, "{} pictures", video.len());
    recording.stop().await;
}

#[tokio::test]
async fn a_folder_that_cannot_be_written_is_told_once() {
    // As when a disk was taken out.
    let (registry, folder) = (parts::hub(), tempfile::tempdir().unwrap());
    let place = folder.path().join("recordings");
    let (recordings, mut events) = open(&registry, &place, Rules::default()).await;
    std::fs::remove_dir(&place).unwrap();
    let recording = recordings.start(&"show".into(), RecordingOptions::default());
    let publisher = registry.publish_as(&"show".into()).unwrap();
    for unit in parts::stream(3).await {
        publisher.push(unit);
    }
    let Event::Failed { reason, full, .. } = next(&mut events).await else { panic!("no failure") };
    assert!(!full && reason.contains("No such file"), "{reason}");
    recording.stop().await;
}

/// Says that the test runs on a disk of its own, and where that is.
const SMALL_DISK: &str = "RECORDINGS_SMALL_DISK";

#[tokio::test]
async fn a_full_disk_is_told_and_recording_goes_on_when_there_is_room() {
    if let Ok(disk) = std::env::var(SMALL_DISK) {
        return on_a_small_disk(Path::new(&disk)).await;
    }
    // Any user may mount a file system in a private namespace, where the system supports them.
    if !parts::run("unshare", &["-rm", "true"]).await.status.success() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let (disk, program) = (folder.path().to_str().unwrap(), std::env::current_exe().unwrap());
    let test = "recordings::a_full_disk_is_told_and_recording_goes_on_when_there_is_room";
    let mount = format!(
        "mount -t tmpfs -o size=1m tmpfs {disk} && {SMALL_DISK}={disk} exec {} --exact {test}",
        program.display()
    );
    let inner = parts::run("unshare", &["-rm", "sh", "-c", &mount]).await;
    let said = String::from_utf8_lossy(&inner.stdout);
    assert!(
        inner.status.success() && said.contains("1 passed"),
        "{said}{}",
        String::from_utf8_lossy(&inner.stderr)
    );
}

async fn on_a_small_disk(disk: &Path) {
    let registry = parts::hub();
    let (events, mut heard) = mpsc::channel(16);
    let config = Config { retry_every: Duration::from_millis(50), ..Config::new(disk.to_owned()) };
    let recordings = Recordings::open(registry.clone(), config, events).await.unwrap();
    let recording = recordings.start(&"show".into(), RecordingOptions::default());
    let units = parts::stream(20).await;
    let publishing = tokio::spawn(async move {
        let mut frames = tokio::time::interval(Duration::from_millis(1));
        loop {
            let publisher = registry.publish_as(&"show".into()).unwrap();
            for unit in &units {
                publisher.push(unit.clone());
                frames.tick().await;
            }
        }
    });
    let first = closed(&mut heard).await;
    let Event::Failed { full: true, .. } = next(&mut heard).await else { panic!("not told") };
    let [video, _] = probe(disk.join(&first).to_str().unwrap()).await;
    assert!(video.len() > 30, "{} pictures are left", video.len());
    std::fs::remove_file(disk.join(&first)).unwrap();
    let Event::FileOpened { .. } = next(&mut heard).await else {
        panic!("recording does not go on")
    };
    publishing.abort();
    recording.stop().await;
}
