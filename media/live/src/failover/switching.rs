//! Runs the switcher of one stream: reads its inputs, wherever they are, and publishes its output.

use std::{future::pending, sync::Arc, time::Duration};

use futures_util::FutureExt as _;
use live_core::{
    failover::{Format, Input, Link, Output, Policy, Source, Switcher},
    gop_cache::NewUnits,
};
use live_origin::{
    StreamRegistry,
    clock::Clock,
    registry::{FrameReader, Publisher, StreamError},
};
use proto::id::StreamName;
use tokio::{
    sync::watch,
    time::{Instant, sleep, sleep_until},
};

use super::{
    job::{Progress, Spec},
    model::FailoverSettings,
    slate_keeper::SlateKeeper,
    slates::Slates,
};

/// How often time passes for the switcher, and how often while it plays the slate.
const TICK: Duration = Duration::from_millis(100);
const SLATE_TICK: Duration = Duration::from_millis(20);
/// A switcher that does not get its name makes way for the next after so long.
const RETRY_AFTER: Duration = Duration::from_secs(1);
const BACKUP_REFUSED: &str = "the backup encoder is not used: its codecs are not the stream's";

/// One switcher with its inputs and its stream.
pub(super) struct Switching {
    stream: StreamName,
    registry: StreamRegistry,
    spec: watch::Receiver<Option<Arc<Spec>>>,
    progress: watch::Sender<Option<Progress>>,
    clock: Clock,
    switcher: Switcher,
    inputs: [InputReader; Input::ALL.len()],
    slate: SlateKeeper,
    /// Held while the stream is on air.
    publisher: Option<Publisher>,
    on_air: Option<Source>,
}

/// Reads one input while its source is there.
struct InputReader {
    input: Input,
    name: StreamName,
    frames: Option<FrameReader>,
}

impl Switching {
    /// With `resumed`, it takes over a stream of that format which is on air.
    pub(super) fn new(
        stream: StreamName,
        registry: StreamRegistry,
        slates: Arc<Slates>,
        spec: watch::Receiver<Option<Arc<Spec>>>,
        progress: watch::Sender<Option<Progress>>,
        resumed: Option<Format>,
    ) -> Self {
        let clock = Clock::start();
        let policy = policy_of(spec.borrow().as_deref());
        let switcher = match resumed {
            Some(format) => Switcher::resume(policy, clock.now(), format),
            None => Switcher::new(policy),
        };
        let waiting = |format| Progress { on_air: None, format, faults: Vec::new() };
        progress.send_replace(resumed.map(waiting));
        Self {
            inputs: Input::ALL.map(|input| InputReader::new(input, &stream)),
            slate: SlateKeeper::new(stream.clone(), slates),
            stream,
            registry,
            spec,
            progress,
            clock,
            switcher,
            publisher: None,
            on_air: None,
        }
    }

    /// Runs until the stream is off and no input of it is here, or another publisher has it.
    pub(super) async fn run(mut self) {
        let switched = self.switch().await;
        self.publisher = None;
        self.progress.send_replace(None);
        if let Err(error) = switched {
            tracing::debug!(stream = %self.stream, %error, "a switcher cannot publish");
            sleep(RETRY_AFTER).await;
        }
    }

    async fn switch(&mut self) -> Result<(), StreamError> {
        if self.switcher.format().is_some() {
            // Viewers of the former switcher wait only 7 s, and a slate may take longer to encode.
            self.publisher = Some(self.registry.acquire(&self.stream).await?);
        }

        let mut tick_at = Instant::now();
        loop {
            let [first, second, third, fourth] = &mut self.inputs;
            let read = tokio::select! {
                new = first.next() => Some(new),
                new = second.next() => Some(new),
                new = third.next() => Some(new),
                new = fourth.next() => Some(new),
                () = sleep_until(tick_at) => None,
            };
            let is_tick = read.is_none();
            match read {
                Some(new) => feed(&mut self.switcher, self.clock.now(), new),
                None => self.on_tick(),
            }
            self.publish().await?;

            if is_tick {
                if self.is_over() {
                    return Ok(());
                }
                self.report();
                let is_slate = self.on_air == Some(Source::Slate);
                tick_at = Instant::now() + if is_slate { SLATE_TICK } else { TICK };
            }
        }
    }

    fn on_tick(&mut self) {
        for reader in &mut self.inputs {
            reader.connect(&self.registry, &mut self.switcher);
            // If this task has been held up, its inputs have not failed.
            if let Some(new) = reader.next().now_or_never() {
                feed(&mut self.switcher, self.clock.now(), new);
            }
        }

        let spec = self.spec.borrow().clone();
        self.switcher.set_policy(policy_of(spec.as_deref()));
        self.switcher.set_slate(self.slate.supply(spec.as_deref(), self.switcher.format()));
        self.switcher.handle_timeout(self.clock.now());
    }

    /// Carries out what the switcher has decided.
    async fn publish(&mut self) -> Result<(), StreamError> {
        while let Some(output) = self.switcher.poll_output() {
            match output {
                Output::Switch { source, splice } => self.on_switch(source, splice).await?,
                Output::Unit(unit) => {
                    // The next tick notices if the stream has been taken away.
                    let _is_held = self.publisher.as_ref().is_some_and(|it| it.push(unit));
                }
                Output::Ended | Output::Interrupted => {
                    let eviction = match self.on_air.take() {
                        Some(Source::Input(input)) => {
                            self.registry.ending_eviction(&input.of_stream(self.stream.as_str()))
                        }
                        Some(Source::Slate) | None => None,
                    };
                    if let Some(publisher) = self.publisher.take()
                        && output == Output::Ended
                    {
                        publisher.end_after(eviction);
                    }
                }
            }
        }
        Ok(())
    }

    async fn on_switch(
        &mut self,
        source: Source,
        splice: Option<Duration>,
    ) -> Result<(), StreamError> {
        let publisher = match self.publisher.take() {
            Some(publisher) => publisher,
            None => self.registry.acquire(&self.stream).await?,
        };
        if let Some(gap) = splice {
            publisher.splice(gap, source == Source::Slate);
        }
        if self.on_air.replace(source) != Some(source) {
            tracing::info!(stream = %self.stream, source = source.name(), "source on air");
            switches(source).increment(1);
            publisher.switched(source);
        }
        self.publisher = Some(publisher);
        Ok(())
    }

    fn is_over(&self) -> bool {
        let is_here = |reader: &InputReader| self.registry.publisher_of(&reader.name).is_some();
        match &self.publisher {
            Some(publisher) => !publisher.is_publishing(),
            None => !self.inputs.iter().any(is_here),
        }
    }

    /// Makes its state known, if that has changed.
    fn report(&self) {
        let backup = self.switcher.refuses_backup().then(|| BACKUP_REFUSED.to_owned());
        let faults: Vec<String> = backup.into_iter().chain(self.slate.fault()).collect();
        let format = self.slate.settled_format().filter(|_| self.publisher.is_some());
        let progress = format.map(|format| Progress { on_air: self.on_air, format, faults });
        if *self.progress.borrow() == progress {
            return;
        }

        if let (Some(publisher), Some(Progress { faults, .. })) = (&self.publisher, &progress) {
            publisher.set_fault((!faults.is_empty()).then(|| faults.join("; ")));
        }
        self.progress.send_replace(progress);
    }
}

impl InputReader {
    fn new(input: Input, stream: &StreamName) -> Self {
        Self { input, name: input.of_stream(stream.as_str()), frames: None }
    }

    /// Tells the switcher how the source is connected, and begins to read a new one.
    fn connect(&mut self, registry: &StreamRegistry, switcher: &mut Switcher) {
        let link = registry.link_of(&self.name);
        if link == Link::Connected && self.frames.is_none() {
            self.frames = registry.follow_for_viewers(&self.name).ok();
            switcher.handle_reopened(self.input);
        }
        switcher.set_link(self.input, link);
    }

    /// Waits for new units; without a source, for ever. Cancel safe.
    async fn next(&mut self) -> (Input, NewUnits) {
        if let Some(frames) = &mut self.frames
            && let Some(new) = frames.next().await
        {
            return (self.input, new);
        }
        self.frames = None;
        pending().await
    }
}

fn feed(switcher: &mut Switcher, now: proto::time::Instant, (input, new): (Input, NewUnits)) {
    for unit in new.units {
        switcher.handle_unit(now, input, unit);
    }
}

fn policy_of(failover: Option<&Spec>) -> Policy {
    failover.map_or_else(|| FailoverSettings::default().policy(), |spec| spec.settings.policy())
}

/// Counts how often a source went on air.
pub(super) fn switches(source: Source) -> metrics::Counter {
    metrics::counter!("stoa_live_switches_total", "source" => source.name())
}
