//! Supervisor tests with real processes: shell scripts that imitate a mixer.

use std::{fs, os::unix::fs::PermissionsExt as _, path::PathBuf, sync::Arc, time::Duration};

use bytes::{Bytes, BytesMut};
use live_core::{
    media::{AudioCodec, AudioConfig, Frame, Time, Unit},
    worker_protocol::{self, FromMixer, ToMixer, TrackInfo},
};
use live_origin::{
    StreamRegistry,
    record::{self, Recordings},
    registry,
};
use proto::{
    egress::{
        Egress, EgressLease, EgressOutputs, EgressSpec, EgressState, EndReason, Recording,
        command::EgressHealth,
    },
    id::{NodeId, TrackKey},
    media::{Codec, MediaKind, Quality, RtpTime, SeqNo, Source},
    time::{Instant, LogTime},
};
use sfu_shard::api::{TapBurst, TapPacket};
use tempfile::TempDir;
use tokio::{sync::mpsc, time::timeout};

use super::start;
use crate::control::{AssignedEgresses, EgressQueues, Scene, WorkerRequest};

/// Everything expected happens within this; it is long because machines that run tests are busy.
const WITHIN: Duration = Duration::from_secs(20);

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
    mixing: EgressQueues,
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
        let (mixing, _) = start(Some(worker), images, registry.clone(), recordings);
        Self { folder, registry, mixing, recorded }
    }

    fn hold(&self, egress: &Egress) {
        self.mixing
            .assigned
            .send_replace(AssignedEgresses::from([(egress.id.clone(), egress.clone())]));
    }

    async fn ask(&mut self) -> WorkerRequest {
        timeout(WITHIN, self.mixing.requests.recv()).await.expect("a mixer asks").unwrap()
    }

    /// What the supervisor reports next.
    async fn health(&mut self) -> EgressHealth {
        loop {
            if let WorkerRequest::Report { health, epoch: 7, .. } = self.ask().await {
                return health;
            }
        }
    }
}

fn mix() -> Egress {
    Egress {
        id: "MX_1".into(),
        room: "hall".into(),
        stream: "show".into(),
        account: "shop".to_owned(),
        spec: EgressSpec::default(),
        version: 1,
        state: EgressState::Starting,
        since: LogTime(0),
        created_at: LogTime(0),
        holder: Some(EgressLease { node: NodeId(1), epoch: 7, since: LogTime(0) }),
        room_closed_at: None,
        pushes: Vec::new(),
        outputs: EgressOutputs::default(),
        missing: Vec::new(),
    }
}

#[tokio::test]
async fn a_mixer_hears_of_its_room_and_its_frames_are_watched() {
    let mut house = House::new("cat sound\nexec cat > heard").await;
    house.hold(&mix());
    let WorkerRequest::Attach { room, scene, packets, .. } = house.ask().await else {
        panic!("it enters")
    };
    assert_eq!(room, "hall".into());
    assert_eq!(house.health().await, EgressHealth::Live);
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
    scene.send_replace(Scene { members, tracks: [(TrackKey(3), track.clone())].into() });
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
    house.hold(&mix());
    assert_eq!(house.health().await, EgressHealth::Live);
    let mut viewer = house.registry.watch_as(&"show".into()).unwrap();
    assert_eq!(house.health().await, EgressHealth::Interrupted);
    assert_eq!(house.health().await, EgressHealth::Live);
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
    let again = "cat sound\nif [ -e once ]; then exec cat > /dev/null; fi\ntouch once";
    let mut house = House::new(again).await;
    let spec = EgressSpec { recording: Some(Recording::default()), ..EgressSpec::default() };
    house.hold(&Egress { spec, ..mix() });
    for health in [EgressHealth::Live, EgressHealth::Interrupted, EgressHealth::Live] {
        assert_eq!(house.health().await, health);
    }
    let state = EgressState::Ended(EndReason::Stopped);
    house.hold(&Egress { state, holder: None, ..mix() });
    let finished = async {
        loop {
            match house.recorded.recv().await.unwrap() {
                record::Event::FileClosed { subject, file } => return (subject, file),
                record::Event::Failed { reason, .. } => panic!("{reason}"),
                _ => {}
            }
        }
    };
    let (subject, file) = timeout(WITHIN, finished).await.expect("a finished file");
    assert_eq!((subject.mix, subject.room), (Some("MX_1".into()), Some("hall".into())));
    // Each mixer makes half a second at once; of the first the recorder gets the end.
    assert!(file.lasts_ms > 580, "{file:?}");
}

#[tokio::test]
async fn an_ended_egress_ends_its_stream() {
    let mut house = House::new("cat sound\nhead -c 5 > /dev/null\nexec cat > /dev/null").await;
    house.hold(&mix());
    assert_eq!(house.health().await, EgressHealth::Live);
    let mut viewer = house.registry.watch_as(&"show".into()).unwrap();
    let state = EgressState::Ended(EndReason::Stopped);
    house.hold(&Egress { state, holder: None, ..mix() });
    let end = async { while viewer.next().await.is_some() {} };
    timeout(WITHIN, end).await.expect("viewers are told the end");
    assert!(!house.registry.info(&"show".into()).unwrap().live);
}

#[tokio::test]
async fn a_mixer_that_never_runs_is_given_up() {
    let mut house = House::new("exit 1").await;
    house.hold(&mix());
    let mut interruptions = 0;
    while house.health().await == EgressHealth::Interrupted {
        interruptions += 1;
    }
    assert_eq!(interruptions, 9);
}

#[tokio::test]
async fn without_a_program_that_egresses_nothing_is_possible() {
    let (events, _recorded) = mpsc::channel(1);
    let (registry, folder) =
        (StreamRegistry::new(registry::Config::default()), tempfile::tempdir().unwrap());
    let config = record::Config::new(folder.path().to_owned());
    let recordings = Recordings::open(registry.clone(), config, events).await.unwrap();
    assert!(!start(None, PathBuf::new(), registry, recordings).0.has_worker);
}
