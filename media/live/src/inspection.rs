//! The inspection of one connection to a stream: feeds the detector and its sandboxed worker.

use std::{sync::Arc, time::Duration};

use live_core::media::{Frame, Time, Unit, VideoConfig};
use media_model::Fault;
use media_sandbox::{Program, Workspace};
use media_steps::inspect::{Detector, Packet};
use parking_lot::Mutex;
use proto::media::MediaKind;

use crate::{
    input::{
        feed::{Feed, INPUT, Inputs},
        fragments::Head,
    },
    task::notes::{Note, Notes},
};

/// The fragments that wait for a worker: four minutes of the stream.
const WAITING_MAX: usize = 1_024;
/// How often the detector's clock advances.
const TICK: Duration = Duration::from_millis(250);

/// What the feeder and the worker of an inspection share.
pub(crate) struct Inspection<'a> {
    detector: Mutex<Detector>,
    notes: &'a Notes,
    /// The task's time less the stream's, from the first frame on.
    shift: Mutex<Option<f64>>,
}

/// Takes the stream's units.
pub(crate) struct Feeder<'a> {
    inspection: &'a Inspection<'a>,
    feed: Feed,
    video: Option<Arc<VideoConfig>>,
    /// Whether the video has new parameters that no other check reports.
    has_new_parameters: bool,
}

impl<'a> Inspection<'a> {
    pub(crate) fn new(detector: Detector, notes: &'a Notes) -> Self {
        Self { detector: Mutex::new(detector), notes, shift: Mutex::default() }
    }

    /// The feeder, and the work that ends when the feeder has finished and all it gave is decoded.
    pub(crate) fn start(
        &'a self,
        workspace: &'a Workspace,
    ) -> (Feeder<'a>, impl Future<Output = Result<(), Fault>>) {
        let (feed, inputs) = Feed::new(WAITING_MAX);
        let feeder = Feeder { inspection: self, feed, video: None, has_new_parameters: false };
        (feeder, self.run_workers(workspace, inputs))
    }

    /// Advances the detector's clock, for ever. Ticks that this node missed do not count.
    pub(crate) async fn keep_time(&self) -> std::convert::Infallible {
        loop {
            tokio::time::sleep(TICK).await;
            self.with(|detector| detector.handle_time(TICK.as_secs_f64()));
        }
    }

    /// Uses the detector, and passes on what it finds.
    pub(crate) fn with<T>(&self, work: impl FnOnce(&mut Detector) -> T) -> T {
        let mut detector = self.detector.lock();
        let result = work(&mut detector);
        while let Some(finding) = detector.poll() {
            self.notes.offer(Note::Finding(Box::new(finding)));
        }
        result
    }

    /// The task's time of a time in the stream. The first that is asked for is at `now`.
    fn seconds(&self, time: Time, now: impl FnOnce() -> f64) -> f64 {
        let seconds = Duration::from_micros(time.0).as_secs_f64();
        let mut shift = self.shift.lock();
        seconds + *shift.get_or_insert_with(|| now() - seconds)
    }

    async fn run_workers(&self, workspace: &Workspace, mut inputs: Inputs) -> Result<(), Fault> {
        while let Some(head) = inputs.next_head().await {
            let (program, search) = (self.program(&head), self.with(|it| it.code_search()));
            search.iter().try_for_each(|search| search.require_reader(workspace.sandbox()))?;
            let mut worker = workspace.spawn(&program)?;
            let codes = search.and_then(|search| Some((search, worker.take_stdout()?)));
            let reading = async {
                let Some((search, frames)) = codes else { return Ok(()) };
                search.read(frames, workspace, true, |change| self.with(change)).await
            };
            let decoding = inputs.run(worker, &head, |line| self.with(|it| it.handle_log(line)));
            tokio::try_join!(reading, decoding)?;
        }
        Ok(())
    }

    fn program(&self, Head { tracks, origin, .. }: &Head) -> Program {
        self.notes
            .offer(Note::Tracks { video: tracks.video.is_some(), audio: tracks.audio.is_some() });
        let input = INPUT.split_whitespace().map(Into::into).collect();
        let origin = self.seconds(*origin, || 0.0);
        let arguments = self.with(|it| it.begin_worker((**tracks).clone(), input, origin));
        Program { is_live: true, ..Program::ffmpeg(arguments) }
    }
}

impl Feeder<'_> {
    /// `now` gives the task's time at which the unit was live.
    pub(crate) fn push(&mut self, unit: Unit, now: impl FnOnce() -> f64) {
        match &unit {
            Unit::Video(config) => {
                self.has_new_parameters |=
                    self.video.replace(Arc::clone(config)).is_some_and(|was| {
                        was != *config && (was.width, was.height) == (config.width, config.height)
                    });
            }
            Unit::Frame(frame) => self.judge(frame, now),
            Unit::Audio(_) | Unit::Data(_) => {}
        }
        self.feed.push(unit);
    }

    /// The stream has ended.
    pub(crate) fn finish(self) {
        self.feed.finish();
    }

    fn judge(&mut self, frame: &Frame, now: impl FnOnce() -> f64) {
        let is_video = frame.kind == MediaKind::Video;
        let packet = Packet {
            is_video,
            dts: self.inspection.seconds(frame.dts, now),
            pts: self.inspection.seconds(frame.pts, || 0.0),
            bytes: frame.data.len().try_into().unwrap_or(u32::MAX),
            is_key: frame.keyframe,
            has_new_parameters: is_video && std::mem::take(&mut self.has_new_parameters),
        };
        self.inspection.with(|detector| detector.handle_live_packet(packet));
    }
}
