//! Egress tests with real processes: shell scripts that imitate a mixer.

use std::{fs, os::unix::fs::PermissionsExt as _, path::PathBuf, sync::Arc};

use bytes::{Bytes, BytesMut};
use cluster_log::{LogClient, MemoryLog, Subscription};
use live_core::{
    media::{AudioCodec, AudioConfig, Frame, Time, Unit},
    worker_protocol::{self, FromMixer, ToMixer},
};
use live_origin::{
    StreamRegistry,
    record::{self, Recordings},
    registry,
};
use platform_auth::Keys;
use proto::{
    egress::{
        Egress, EgressCommand, EgressSpec, EgressState, EndReason, Recording,
        command::{EgressAction, EgressHealth, Quota, Start, StreamNaming},
    },
    id::TrackKey,
    media::{Codec, MediaKind, Quality, RtpTime, SeqNo, Source, TrackInfo},
    room,
    time::Instant,
};
use rooms_control::{Scene, TapRequest};
use sfu_shard::api::{TapBurst, TapPacket};
use state_machine::{egress::Egresses, rooms::Rooms};
use tempfile::TempDir;
use tokio::{sync::mpsc, time::timeout};

use super::{EgressContext, EgressService, TargetGuard};
use crate::{
    reporter::Reporter,
    testing::{WITHIN, memory_log, until, within},
};

/// A mixer that keeps running.
const STEADY: &str = "cat sound\nexec cat > /dev/null";

/// What a mixer says about half a second of audio.
fn audio() -> Vec<u8> {
    let record = Bytes::from_static(&[0x11, 0x90]);
    let config = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
    let frames = (0..25).map(|index| {
        let at = Time::from_ms(20 * index);
        let data = Bytes::from_static(&[1, 2, 3]);
        Unit::Frame(Frame { kind: MediaKind::Audio, dts: at, pts: at, keyframe: true, data })
    });
    let mut bytes = Vec::new();
    for unit in [Unit::Audio(Arc::new(config))].into_iter().chain(frames) {
        worker_protocol::write(&FromMixer::Unit(unit), &mut bytes).unwrap();
    }
    bytes
}

struct House {
    folder: TempDir,
    registry: StreamRegistry,
    memory: Arc<MemoryLog>,
    log: LogClient,
    updates: Subscription<Egresses>,
    service: EgressService,
    requests: mpsc::Receiver<TapRequest>,
    recorded: mpsc::Receiver<record::Event>,
}

impl House {
    /// `script` runs in a folder with the bytes of [`audio`].
    async fn new(script: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("sound"), audio()).unwrap();
        let worker: PathBuf = folder.path().join("mixer");
        // The supervisor's pipe stays open as the third file: a script that sends its output
        // elsewhere has not ended.
        let text = format!("#!/bin/sh\nexec 3>&1\ncd {}\n{script}\n", folder.path().display());
        fs::write(&worker, text).unwrap();
        fs::set_permissions(&worker, fs::Permissions::from_mode(0o755)).unwrap();
        let registry = StreamRegistry::new(registry::Config::default());
        let (events, recorded) = mpsc::channel(16);
        let config = record::Config::new(folder.path().join("recordings"));
        let recordings = Recordings::open(registry.clone(), config, events).await.unwrap();
        let images = folder.path().join("images");
        let ((memory, log), (taps, requests)) = (memory_log(), mpsc::channel(64));
        let (reports, updates) = (Reporter::start(&log), log.subscribe());
        let context = EgressContext::new(
            Some(worker),
            images,
            &registry,
            &recordings,
            taps,
            &reports,
            &TargetGuard::default(),
            &Keys::default(),
        );
        let service = EgressService::start(&log, context);
        Self { folder, registry, memory, log, updates, service, requests, recorded }
    }

    async fn start(&self, spec: EgressSpec) {
        let settings = room::RoomSettings::default();
        let action = room::command::RoomAction::Create { sid: "RM_1".into(), settings };
        self.log.submit::<Rooms>(&room::RoomCommand { room: "hall".into(), action }).await.unwrap();
        let start = Start {
            room: "hall".into(),
            stream: StreamNaming::Again { or: "show".into() },
            account: "shop".to_owned(),
            spec,
            quota: Quota { egresses: 1, minutes: 0 },
        };
        self.submit(EgressAction::Start(Box::new(start))).await;
    }

    async fn submit(&self, action: EgressAction) {
        self.log
            .submit::<Egresses>(&EgressCommand { egress: "MX_1".into(), action })
            .await
            .unwrap();
    }

    /// Follows the log until the egress is as wanted.
    async fn sees(&mut self, is: impl Fn(&Egress) -> bool) -> Egress {
        loop {
            within("a change of the egress", self.updates.next()).await;
            if let Some(egress) = self.updates.state().egresses.egresses().find(|one| is(one)) {
                return egress.clone();
            }
        }
    }

    async fn becomes(&mut self, state: EgressState) -> Egress {
        self.sees(|egress| egress.state == state).await
    }
}

#[tokio::test]
async fn a_mixer_hears_of_its_room_and_its_frames_are_watched() {
    let mut house = House::new("cat sound\nexec cat > heard").await;
    house.start(EgressSpec::default()).await;
    let TapRequest::Attach { room, scene, packets, .. } =
        within("a tap", house.requests.recv()).await.unwrap()
    else {
        panic!("it enters")
    };
    assert_eq!(room, "hall".into());
    house.becomes(EgressState::Live).await;
    let mut viewer = house.registry.watch_as(&"show".into()).unwrap();
    assert!(timeout(WITHIN, viewer.next()).await.unwrap().is_some());

    let track = TrackInfo {
        track: TrackKey(3),
        identity: "ada".into(),
        kind: MediaKind::Audio,
        source: Source::Microphone,
        muted: false,
        encodings: Vec::new(),
    };
    let members = [("ada".into(), "Ada".to_owned())].into();
    scene.send_replace(Scene {
        members,
        tracks: [(TrackKey(3), track.clone())].into(),
        ..Scene::default()
    });
    let packet = TapPacket {
        track: TrackKey(3),
        quality: Quality::Low,
        seq: SeqNo(5),
        time: RtpTime(960),
        marker: false,
        codec: Codec::Opus,
        arrived_at: Instant(1),
        sender_clock: None,
        payload: Arc::from([9_u8; 4]),
    };
    packets.send(TapBurst { packets: vec![packet] }).await.unwrap();
    let heard = house.folder.path().join("heard");
    let mut messages = Vec::new();
    let all = async {
        while messages.len() < 4 {
            tokio::task::yield_now().await;
            let mut bytes = BytesMut::from(&fs::read(&heard).unwrap_or_default()[..]);
            messages.clear();
            while let Ok(Some(message)) = worker_protocol::read::<ToMixer>(&mut bytes) {
                messages.push(message);
            }
        }
    };
    timeout(WITHIN, all).await.expect("the mixer hears everything");
    assert_eq!(messages[0], ToMixer::Spec(Box::default()));
    assert!(messages.contains(&ToMixer::Track(track)), "{messages:?}");
    let is_packet = |message: &ToMixer| matches!(message, ToMixer::Rtp(p) if p.seq == SeqNo(5));
    assert!(messages.iter().any(is_packet), "{messages:?}");
}

#[tokio::test]
async fn a_mixer_that_dies_is_started_again_and_its_viewers_stay() {
    let again = "cat sound\nif [ -e once ]; then exec cat > /dev/null; fi\ntouch once";
    let mut house = House::new(again).await;
    house.start(EgressSpec::default()).await;
    house.becomes(EgressState::Live).await;
    let mut viewer = house.registry.watch_as(&"show".into()).unwrap();
    house.becomes(EgressState::Interrupted).await;
    house.becomes(EgressState::Live).await;
    let mut until = Time(0);
    while until < Time::from_ms(600) {
        let chunk = timeout(WITHIN, viewer.next()).await.unwrap().expect("the live goes on");
        for unit in chunk.units() {
            let Unit::Frame(frame) = unit else { continue };
            assert!(frame.dts >= until, "time does not go back");
            until = frame.dts;
        }
    }
}

#[tokio::test]
async fn a_recorded_egress_is_in_one_file_though_its_mixer_died() {
    // A reader that has read nothing yet starts behind a break. So the first mixer dies only when
    // the recorder has begun its file, and not in the instant of its first frame.
    let again = "if [ -e die ]; then cat sound; exec cat > /dev/null; fi
        cat sound
        until [ -e die ] || [ ! -e sound ]; do sleep 0.01; done";
    let mut house = House::new(again).await;
    let spec = EgressSpec { recording: Some(Recording::default()), ..EgressSpec::default() };
    house.start(spec).await;
    house.becomes(EgressState::Live).await;
    let opened = within("a file", house.recorded.recv()).await;
    assert!(matches!(opened, Some(record::Event::FileOpened { .. })), "{opened:?}");
    fs::write(house.folder.path().join("die"), "").unwrap();
    for health in [EgressState::Interrupted, EgressState::Live] {
        house.becomes(health).await;
    }
    house.submit(EgressAction::Stop).await;
    let finished = async {
        loop {
            match house.recorded.recv().await.unwrap() {
                record::Event::FileClosed(file) => return file,
                record::Event::Failed { reason, .. } => panic!("{reason}"),
                _ => {}
            }
        }
    };
    let file = timeout(WITHIN, finished).await.expect("a finished file");
    let source = file.source.clone();
    assert_eq!((source.egress, source.room), (Some("MX_1".into()), Some("hall".into())));
    // Each mixer makes half a second at once; of the first the recorder gets the end.
    assert!(file.duration_ms > 580, "{file:?}");
}

#[tokio::test]
async fn an_ended_egress_ends_its_stream() {
    let mut house = House::new("cat sound\nhead -c 5 > /dev/null\nexec cat > /dev/null").await;
    house.start(EgressSpec::default()).await;
    house.becomes(EgressState::Live).await;
    let mut viewer = house.registry.watch_as(&"show".into()).unwrap();
    house.submit(EgressAction::Stop).await;
    let end = async { while viewer.next().await.is_some() {} };
    timeout(WITHIN, end).await.expect("viewers are told the end");
    assert!(!house.registry.info(&"show".into()).unwrap().live);
}

#[tokio::test]
async fn a_mixer_that_never_runs_is_given_up() {
    let mut house = House::new("exit 1").await;
    house.start(EgressSpec::default()).await;
    house.becomes(EgressState::Ended(EndReason::Failed)).await;
    assert_eq!(house.requests.len(), 10, "each of ten workers asked for a tap");
}

#[tokio::test]
async fn a_stopping_node_gives_its_egresses_up() {
    let mut house = House::new(STEADY).await;
    house.start(EgressSpec::default()).await;
    house.becomes(EgressState::Live).await;
    within("the stop", house.service.stop()).await;
    assert!(house.registry.published().is_empty());
    house.sees(|egress| egress.runs() && egress.holder.is_none()).await;
}

#[tokio::test]
async fn a_node_that_knows_no_leader_makes_nothing_until_the_log_gives_it_back() {
    let mut house = House::new(STEADY).await;
    house.start(EgressSpec::default()).await;
    let before = house.becomes(EgressState::Live).await.holder.unwrap();
    house.memory.set_has_leader(false);
    until("it steps down", || house.registry.published().is_empty()).await;
    house.memory.set_has_leader(true);
    assert!(house.becomes(EgressState::Live).await.holder.unwrap().epoch > before.epoch);
}

#[tokio::test]
async fn reports_wait_for_a_leader_and_keep_their_order() {
    let mut house = House::new("exec cat > /dev/null").await;
    house.start(EgressSpec::default()).await;
    let epoch = house.sees(|egress| egress.holder.is_some()).await.holder.unwrap().epoch;
    let reports = Reporter::<Egresses>::start(&house.log);
    for (has_leader, health) in [(false, EgressHealth::Live), (true, EgressHealth::Failed)] {
        house.memory.set_has_leader(has_leader);
        let action = EgressAction::Report { epoch, health, version: 1, pushes: Vec::new() };
        reports.send(EgressCommand { egress: "MX_1".into(), action });
        tokio::task::yield_now().await;
    }
    house.becomes(EgressState::Live).await;
    house.becomes(EgressState::Ended(EndReason::Failed)).await;
}
