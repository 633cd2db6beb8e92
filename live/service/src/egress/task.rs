//! Egress task: runs and restarts the worker of one egress while it is assigned to this node.

use std::{sync::Arc, time::Duration};

use cluster_log::LogClient;
use live_core::{
    failover::Input,
    worker_protocol::{FromMixer, Roles},
};
use live_origin::{
    registry::{Publisher, PublisherSource, StreamError},
    supervisor::{PipeEvent, RestartPolicy, Supervisor},
};
use proto::{
    backoff::Backoff,
    egress::{
        Egress, EgressCommand, EgressSpec,
        command::{EgressAction, EgressHealth},
    },
    id::{EgressId, Identity},
    lease::Lease,
};
use rooms_control::{Scene, TapRequest};
use sfu_shard::api::{TapBurst, TapId};
use state_machine::mix_room::is_mix_room;
use state_streams::mixes;
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, sleep_until, timeout},
};

use super::{
    EgressContext, assignment::AssignedEgresses, images::Images, pushes::Pushes,
    recording::EgressRecording, rehearsal::Rehearsal, worker_link::WorkerLink,
};

/// Bursts of packets that may wait for a task.
const BURSTS_MAX: usize = 1_024;
/// Viewers see a second of nothing at most, besides what a worker needs to start.
const RESTARTS: RestartPolicy = RestartPolicy {
    backoff: Backoff::new(Duration::from_millis(50), Duration::from_millis(800)),
    steady_after: Duration::ZERO,
};
/// An egress whose workers died so many times in a row, with nothing come out of any, has failed.
const CRASHES_MAX: u32 = 10;
/// A worker says something every second. One that is silent for this long hangs; a busy machine
/// starts one in less.
const SILENT_MAX: Duration = Duration::from_secs(10);
/// A worker that is asked to end gets this long to send what it has.
const STOP_WITHIN: Duration = Duration::from_secs(2);
/// A mix waits so many seconds for the encoder of its own stream to come back.
const HOSTLESS_S_MAX: u32 = 10;
/// Interval for checking whether the stream is free, after another publisher.
const NAME_EVERY: Duration = Duration::from_millis(100);

/// Watches over one egress.
pub(super) struct EgressTask {
    log: LogClient,
    shared: Arc<EgressContext>,
    held: watch::Receiver<AssignedEgresses>,
    id: EgressId,
    epoch: u64,
    /// What was reported last.
    reported: Option<EgressHealth>,
    pushes: Pushes,
    kept: EgressRecording,
    images: Images,
    rehearsal: Rehearsal,
    /// For how many seconds the show of a mix has had no encoder.
    hostless_s: u32,
    /// The inputs of a mix, in their order.
    inputs: Vec<Identity>,
}

/// How a worker's life ended.
enum WorkerExit {
    /// It was asked to.
    Requested,
    /// By itself, after something had come out of it, or before.
    Died { was_live: bool },
}

impl EgressTask {
    pub(super) fn new(
        log: &LogClient,
        shared: Arc<EgressContext>,
        held: watch::Receiver<AssignedEgresses>,
        egress: &Egress,
        holder: Lease,
    ) -> Self {
        let pushes = Pushes::new(shared.pusher.clone(), shared.keys.clone());
        let kept = EgressRecording::new(log, &shared, egress);
        Self {
            log: log.clone(),
            shared,
            held,
            id: egress.id.clone(),
            epoch: holder.epoch,
            reported: None,
            pushes,
            kept,
            images: Images::default(),
            rehearsal: Rehearsal::Over,
            hostless_s: 0,
            inputs: Vec::new(),
        }
    }

    /// Runs the egress while it is assigned here, then finishes its recording.
    pub(super) async fn run(mut self) {
        self.run_workers().await;
        self.kept.end().await;
    }

    /// Runs workers.
    async fn run_workers(&mut self) {
        let exits = metrics::counter!("stoa_egress_worker_exits_total");
        let mut supervisor = Supervisor::new(RESTARTS, exits);
        while supervisor.start(self.released()).await
            && let Some(egress) = self.egress()
        {
            let Some(publisher) = self.publish(&egress).await else { return };
            if *publisher.name() != egress.stream {
                tokio::select! { () = publisher.until_read() => {}, () = self.released() => {} }
            }
            let Some(egress) = self.egress() else { return self.unpublish(publisher) };

            self.pushes.follow(&egress, publisher.name());
            self.kept.follow(&egress, publisher.name());
            let deaths = match self.run_worker(&egress, &publisher).await {
                WorkerExit::Requested => return self.unpublish(publisher),
                WorkerExit::Died { was_live } => supervisor.failed(was_live),
            };
            tracing::warn!(egress = %self.id, deaths, "egress worker exited");
            if deaths >= CRASHES_MAX {
                self.report(EgressHealth::Failed);
                return;
            }
            self.report(EgressHealth::Interrupted);
        }
    }

    /// The egress as it is to be made now; `None` when it is no longer held here, or the node
    /// stops.
    fn egress(&mut self) -> Option<Egress> {
        self.held.has_changed().ok()?;
        let held = self.held.borrow_and_update();
        let is_mine =
            |egress: &&Egress| egress.holder.is_some_and(|holder| holder.epoch == self.epoch);
        held.get(&self.id).filter(|egress| egress.runs()).filter(is_mine).cloned()
    }

    /// Takes the stream's name or its input, when that is free; `None`: the egress is no longer
    /// held here.
    async fn publish(&mut self, egress: &Egress) -> Option<Publisher> {
        let Egress { stream, spec, .. } = egress;
        let name =
            if spec.joins_show { Input::Egress.of_stream(stream.as_str()) } else { stream.clone() };
        loop {
            match self.shared.registry.acquire(&name).await {
                Ok(publisher) => return Some(publisher.with_source(PublisherSource::EGRESS)),
                Err(StreamError::Busy | StreamError::Banned) => {}
                Err(refused) => {
                    tracing::warn!(egress = %self.id, %refused, "egress could not publish its stream");
                }
            }
            let _ = timeout(NAME_EVERY, self.released()).await;
            self.egress()?;
        }
    }

    /// An ended egress ends its stream; one that moves to another node only disconnects.
    fn unpublish(&self, publisher: Publisher) {
        if self.held.borrow().get(&self.id).is_some_and(|egress| !egress.runs()) {
            publisher.end();
        }
    }

    /// Ends when the egress is no longer held here.
    async fn released(&mut self) {
        while self.egress().is_some() && self.held.changed().await.is_ok() {}
    }

    /// Runs one worker until it exits.
    async fn run_worker(&mut self, egress: &Egress, publisher: &Publisher) -> WorkerExit {
        let mut line = match WorkerLink::open(self.shared.worker.as_deref(), egress) {
            Ok(line) => line,
            Err(error) => {
                tracing::error!(%error, worker = ?self.shared.worker, "egress worker failed to start");
                live_origin::failures::MIXER_FAILING
                    .occurred("start", format_args!("stoa-mixer does not start: {error}"));
                return WorkerExit::Died { was_live: false };
            }
        };
        self.specify(&mut line, egress).await;
        self.rehearsal = Rehearsal::of(&egress.spec, egress.state);
        let tap = self.shared.tap();
        let (scene_out, scene) = watch::channel(Scene::default());
        let (packets_out, packets) = mpsc::channel(BURSTS_MAX);
        let room = egress.room.clone();
        self.request(TapRequest::Attach { tap, room, scene: scene_out, packets: packets_out })
            .await;
        let end = self.serve(&mut line, publisher, (tap, scene, packets)).await;
        line.close().await;
        end
    }

    /// Lets packets in and frames out until the worker ends.
    async fn serve(
        &mut self,
        line: &mut WorkerLink,
        publisher: &Publisher,
        (tap, mut scene, mut packets): (TapId, watch::Receiver<Scene>, mpsc::Receiver<TapBurst>),
    ) -> WorkerExit {
        let mut was_live = false;
        let mut is_asked = false;
        let mut until = Instant::now() + SILENT_MAX;
        // A switcher always reads its inputs, and passes no Opus on.
        let is_input = Input::split(publisher.name().as_str()).is_some();
        loop {
            tokio::select! {
                moved = line.next_event() => match moved {
                    PipeEvent::Out => {}
                    PipeEvent::Closed => break,
                    PipeEvent::In => {
                        if !is_asked {
                            until = Instant::now() + SILENT_MAX;
                        }
                        match self.on_worker_output(line, publisher, tap).await {
                            // Checked on every frame, so that a new viewer gets audio soon.
                            Some(is_live) => {
                                was_live |= is_live;
                                line.want_opus(!is_input && publisher.is_followed());
                            }
                            None => break,
                        }
                    }
                },
                Ok(()) = scene.changed() => {
                    self.send_roles(line);
                    line.send_scene(scene.borrow_and_update().clone());
                }
                Some(burst) = packets.recv() => line.send_packets(burst),
                Ok(()) = self.held.changed(), if !is_asked => match self.egress() {
                    Some(egress) => {
                        self.specify(line, &egress).await;
                        self.kept.follow(&egress, publisher.name());
                        if self.pushes.follow(&egress, publisher.name()) {
                            self.report_again();
                        }
                    }
                    None => {
                        line.stop();
                        is_asked = true;
                        until = Instant::now() + STOP_WITHIN;
                    }
                },
                () = self.pushes.changed() => self.report_again(),
                () = sleep_until(until) => break,
            }
        }
        if is_asked { WorkerExit::Requested } else { WorkerExit::Died { was_live } }
    }

    /// Handles a worker's output and returns whether it included a frame. `None`: the worker is
    /// unusable.
    async fn on_worker_output(
        &mut self,
        line: &mut WorkerLink,
        publisher: &Publisher,
        tap: TapId,
    ) -> Option<bool> {
        let mut is_live = false;
        loop {
            let message = line.receive().inspect_err(|error| {
                tracing::error!(egress = %self.id, %error, "egress worker speaks another protocol version");
                live_origin::failures::MIXER_FAILING
                    .occurred("version", format_args!("stoa-mixer is of another version: {error}"));
            });
            match message.ok()? {
                None => return Some(is_live),
                Some(FromMixer::Unit(unit)) if !self.rehearsal.admits(&unit) => is_live = true,
                Some(FromMixer::Unit(unit)) => {
                    if !publisher.push(unit) {
                        let eviction = publisher.eviction();
                        tracing::warn!(egress = %self.id, %eviction, "egress has lost its stream");
                        return None;
                    }
                    is_live = true;
                    if self.reported != Some(EgressHealth::Live) {
                        self.report(EgressHealth::Live);
                    }
                }
                Some(FromMixer::Keyframe { track, quality }) => {
                    self.request(TapRequest::Keyframe { track, quality }).await;
                }
                Some(FromMixer::View { track, quality_max }) => {
                    self.request(TapRequest::View { tap, track, quality_max }).await;
                }
                Some(FromMixer::Stats(stats)) => {
                    self.rehearsal.handle_stats(&stats);
                    self.end_without_host();
                    metrics::counter!("stoa_egress_worker_frames_total")
                        .increment(stats.frames.into());
                    metrics::counter!("stoa_egress_worker_frames_late_total")
                        .increment(stats.frames_late.into());
                }
                Some(FromMixer::Opus(frame)) => publisher.push_opus(frame),
                Some(FromMixer::Screenshot(jpeg)) => {
                    self.kept.save_thumbnail(jpeg);
                }
                Some(FromMixer::NoImage { name }) => {
                    self.images.miss(name);
                    let spec = self.held.borrow().get(&self.id).map(|egress| egress.spec.clone());
                    self.report_missing(&spec.unwrap_or_default());
                }
            }
        }
    }

    /// Says how to mix, and hands over the images for it first.
    async fn specify(&mut self, line: &mut WorkerLink, egress: &Egress) {
        self.images.load(&self.shared.images, line, &egress.spec).await;
        line.send_spec(&egress.spec);
        self.report_missing(&egress.spec);

        let stream = egress.stream.clone();
        if is_mix_room(&egress.room)
            && let Ok(Some(mix)) = self.log.read(move |rows| mixes::of_stream(rows, &stream)).await
        {
            self.inputs = mix.inputs.iter().map(|input| input.stream.as_str().into()).collect();
        }
        self.send_roles(line);
    }

    /// The host is the publisher of the egress's own stream, or else a mix's first input.
    fn send_roles(&self, line: &mut WorkerLink) {
        let state = self.log.state();
        let egress = state.egresses.egress(&self.id).filter(|egress| egress.spec.joins_show);
        let own = egress.and_then(|egress| {
            let mut of_room = state.ingresses.ingresses().filter(|it| it.guest.room == egress.room);
            of_room.find(|ingress| ingress.stream().as_ref() == Some(&egress.stream))
        });
        let host = own.map(|ingress| &ingress.guest.identity).or_else(|| self.inputs.first());
        line.send_roles(Roles { order: self.inputs.clone(), host: host.cloned() });
    }

    fn report_missing(&mut self, spec: &EgressSpec) {
        if let Some(images) = self.images.missing_update(spec) {
            self.submit(EgressAction::MissingImages { epoch: self.epoch, images });
        }
    }

    /// Ends a mix of a show whose encoder has gone: it would keep the stream live with the others'
    /// pictures. The host of a call may leave the encoder on purpose. Called each second.
    fn end_without_host(&mut self) {
        let held = self.held.borrow();
        let is_abandoned = held.get(&self.id).is_some_and(|egress| {
            let has_encoder = || self.shared.registry.encoder_of(&egress.stream).is_some();
            egress.joins(&egress.stream) && is_mix_room(&egress.room) && !has_encoder()
        });
        drop(held);
        self.hostless_s = if is_abandoned { self.hostless_s + 1 } else { 0 };
        if self.hostless_s == HOSTLESS_S_MAX {
            self.submit(EgressAction::Stop);
        }
    }

    fn report(&mut self, health: EgressHealth) {
        self.reported = Some(health);
        let (version, pushes) = self.pushes.states();
        self.submit(EgressAction::Report { epoch: self.epoch, health, version, pushes });
    }

    fn submit(&self, action: EgressAction) {
        self.shared.reports.send(EgressCommand { egress: self.id.clone(), action });
    }

    /// Reports the push states, unless there has been no output yet.
    fn report_again(&mut self) {
        self.report(self.reported.unwrap_or(EgressHealth::Interrupted));
    }

    /// Sends a request to the control loop; it is lost only at shutdown.
    async fn request(&self, ask: TapRequest) {
        let _ = self.shared.requests.send(ask).await;
    }
}
