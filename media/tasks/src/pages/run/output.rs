//! Where the encoder's frames go: the live stream, its pushes, and the pieces of the asset.

use std::{sync::Arc, time::Duration};

use live_core::{
    media::Unit,
    record::{Naming, Recorder, Rules, Step, Template},
};
use live_origin::{
    Dialer, StreamRegistry,
    registry::{Publisher, PublisherSource},
    rtmp::{Push, PushGuard, PushState, Pusher},
};
use media_model::{Fault, FaultKind};
use platform_runtime::spawn;
use proto::{id::StreamName, media::MediaKind};
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

use super::pieces::{PieceWriter, Stored};
use crate::pages::{host::Host, job::Row, request::Plan, splice::Splice};

/// Fragments of a second that wait for the disk; beyond that the encoder waits.
const STEPS_MAX: usize = 32;
/// Pieces are longer than configured where a recording could have more than this.
const PIECES_MAX: u32 = 200;

pub(super) struct Output {
    registry: StreamRegistry,
    stream: StreamName,
    /// `None` before the first unit, and while another publisher holds the name.
    publisher: Option<Publisher>,
    /// The latest configurations of video and audio, with which a new publisher begins.
    configs: [Option<Unit>; 2],
    guard: Arc<dyn PushGuard>,
    pushes: Vec<(String, Push)>,
    splice: Splice,
    /// What earlier attempts have recorded.
    before: Duration,
    recorder: Option<(Recorder, mpsc::Sender<Step>)>,
    /// Closes when all is stored.
    pub(super) stored: watch::Receiver<Stored>,
}

impl Output {
    pub(super) fn start(host: &Host, row: &Row, plan: &Plan, epoch: u64) -> Result<Self, Fault> {
        let (report, stored) = watch::channel(Stored { bytes: row.page.bytes, fault: None });
        let before = row.page.duration.duration();
        let mut recorder = None;
        if let Some(asset) = row.asset.clone() {
            let writer = PieceWriter {
                library: host.parts.library.clone(),
                blobs: host.parts.blobs.clone(),
                workspace: host.parts.sandbox.workspace(CancellationToken::new())?,
                asset,
                epoch,
                begins: before,
                stored: report,
            };
            let (steps, taken) = mpsc::channel(STEPS_MAX);
            host.writers.spawn(spawn::boxed(writer.run(taken)));
            let piece = Duration::from_secs(host.config.piece_s);
            recorder = Some((self::recorder(piece.max(plan.max_duration / PIECES_MAX)), steps));
        }
        Ok(Self {
            registry: host.parts.registry.clone(),
            stream: row.page.stream.as_str().into(),
            publisher: None,
            configs: [None, None],
            guard: host.push_guard(row.egress.is_some()),
            pushes: Vec::new(),
            splice: Splice::new(plan.format.frame_rate),
            before,
            recorder,
            stored,
        })
    }

    /// How much all attempts have recorded.
    pub(super) fn duration(&self) -> Duration {
        self.before + self.splice.duration()
    }

    /// The encoder's next unit is from another run.
    pub(super) const fn cut(&mut self) {
        self.splice.cut();
    }

    pub(super) async fn push(&mut self, unit: Unit, wall_ms: u64) {
        let Some(unit) = self.splice.place(unit) else { return };
        self.publish(&unit).await;
        if let Some((recorder, steps)) = &mut self.recorder {
            recorder.push(unit, wall_ms);
            hand_over(recorder, steps).await;
        }
    }

    /// Publishes a unit. Without the stream's name, it asks for that at every key frame: the node
    /// that recorded the page before may hold it a little longer.
    async fn publish(&mut self, unit: &Unit) {
        let [video, audio] = &mut self.configs;
        let can_begin = match unit {
            Unit::Video(_) => video.replace(unit.clone()).is_none(),
            Unit::Audio(_) => audio.replace(unit.clone()).is_none(),
            Unit::Frame(frame) => frame.keyframe && frame.kind == MediaKind::Video,
            Unit::Data(_) => false,
        };

        if self.publisher.is_none() && can_begin {
            match self.registry.acquire(&self.stream).await {
                Ok(publisher) => {
                    for config in self.configs.iter().flatten() {
                        publisher.push(config.clone());
                    }
                    self.publisher = Some(publisher.with_source(PublisherSource::PAGE));
                }
                Err(error) => {
                    tracing::warn!(stream = %self.stream, %error, "the page is recorded, but not live");
                }
            }
        }
        self.publisher = self.publisher.take().filter(|publisher| publisher.push(unit.clone()));
    }

    /// Pushes to these URLs; a push that is among them goes on.
    pub(super) fn set_pushes(&mut self, urls: &[String]) -> Result<(), Fault> {
        let failed = |error: &dyn std::fmt::Display| Fault::new(FaultKind::OutputRefused, error);
        self.pushes.retain(|(url, _)| urls.contains(url));
        for url in urls {
            if !self.pushes.iter().any(|(known, _)| known == url) {
                let dialer = Dialer::default();
                let pusher = Pusher::new(self.registry.clone(), dialer, Arc::clone(&self.guard));
                let push = pusher.push(&self.stream, url);
                self.pushes.push((url.clone(), push.map_err(|error| failed(&error))?));
            }
        }
        Ok(())
    }

    /// Why a server does not get the stream.
    pub(super) fn push_error(&self, url: &str) -> Option<String> {
        match self.pushes.iter().find(|(known, _)| known == url)?.1.state() {
            PushState::NoPicture { reason }
            | PushState::Recovering { reason }
            | PushState::Failed { reason } => Some(reason.to_string()),
            PushState::Idle | PushState::Connecting | PushState::Live => None,
        }
    }

    /// Stores the last piece. Unless it `is_over`, viewers wait for another node's stream.
    pub(super) async fn finish(&mut self, is_over: bool, wall_ms: u64) {
        if let Some(publisher) = self.publisher.take().filter(|_| is_over) {
            publisher.end();
        }
        if let Some((mut recorder, steps)) = self.recorder.take() {
            recorder.end(wall_ms);
            hand_over(&mut recorder, &steps).await;
        }
        while self.stored.changed().await.is_ok() {}
    }
}

fn recorder(file_for: Duration) -> Recorder {
    // The writer names the files.
    let naming = Naming {
        template: Template::default(),
        input_name: String::new(),
        stream: "page".into(),
        task: String::new(),
        rand: String::new(),
    };
    Recorder::new(Rules { file_for, ..Rules::default() }, naming)
}

async fn hand_over(recorder: &mut Recorder, steps: &mpsc::Sender<Step>) {
    while let Some(step) = recorder.pop() {
        let _its_fault_is_reported = steps.send(step).await;
    }
}
