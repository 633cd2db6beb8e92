//! Decides which of this node's streams are recorded and forwarded without a request: by the back
//! end's answer about their encoder, by a rule about their name, or by their owner's switch.
//!
//! It needs no log, and lasts only as long as the publisher, so names that are used once leave
//! nothing behind. Recording and forwarding follow its decision beside their jobs.

#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures_util::future::join_all;
use live_core::{
    failover::{Input, Source},
    name_rules::{AutomaticOutputs, OutputChoice, OutputRule},
};
use live_origin::{StreamRegistry, registry::FaultStage};
use platform_auth::Reloadable;
use platform_runtime::spawn;
use proto::id::StreamName;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use crate::node_questions::NodeQuestions;

/// How long outputs outlast their publisher: a recording continues its file if the encoder is back
/// within 30 s.
const KEPT_FOR: Duration = Duration::from_secs(35);
/// How often the node of a failover's encoder is asked again: another may have connected there.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(5);
/// How often time is looked at, while anything waits for it.
const LOOK_EVERY: Duration = Duration::from_secs(1);

const UNRECORDED: &str = "the stream is not recorded: its node has reached live.recorded_max";
pub(crate) const STORE_IS_FULL: &str =
    "the stream is not recorded: its application has reached stored_bytes";

/// The streams of this node that have such outputs.
pub(crate) type OutputsByStream = BTreeMap<StreamName, AutomaticOutputs>;

/// The decision, and its changes.
pub(crate) type Decision = watch::Receiver<OutputsByStream>;

/// Starts following this node's publishers. A recording begins only if its stream `may_store`.
pub(crate) fn start(
    nodes: &NodeQuestions,
    rules: &Reloadable<Vec<OutputRule>>,
    recorded_max: usize,
    may_store: impl Fn(&str) -> bool + Send + Sync + 'static,
) -> Decision {
    metrics::counter!("stoa_live_recordings_refused_total").increment(0);
    let (decision, followed) = watch::channel(OutputsByStream::new());
    let decider = Decider {
        registry: nodes.registry.clone(),
        nodes: nodes.clone(),
        recorded_max,
        may_store: Box::new(may_store),
        streams: BTreeMap::new(),
        decision,
    };
    spawn::task(decider.run(rules.subscribe()));
    followed
}

struct Decider {
    registry: StreamRegistry,
    nodes: NodeQuestions,
    recorded_max: usize,
    may_store: Box<dyn Fn(&str) -> bool + Send + Sync>,
    streams: BTreeMap<StreamName, KnownStream>,
    decision: watch::Sender<OutputsByStream>,
}

/// A stream of an encoder or a pull that is published here, or was a moment ago.
#[derive(Default)]
struct KnownStream {
    /// `None`: no encoder has been on air here, or its node has not answered.
    choice: Option<OutputChoice>,
    /// The input on another node that was last asked about, and when.
    asked: Option<(Input, Instant)>,
    gone_since: Option<Instant>,
    is_over_limit: bool,
}

impl Decider {
    async fn run(mut self, mut rules: watch::Receiver<Arc<Vec<OutputRule>>>) {
        let mut changes = self.registry.changes();
        loop {
            changes.mark_unchanged();
            let current = Arc::clone(&rules.borrow_and_update());
            let is_in_use = !current.is_empty()
                || self.registry.reviews_publishers()
                || self.registry.has_owned_streams();
            if is_in_use || !self.decision.borrow().is_empty() {
                let unknown = self.follow_publishers();
                // Before the questions, for which no other stream must wait.
                self.decide(&current);
                if !unknown.is_empty() {
                    self.ask_other_nodes(unknown).await;
                    self.decide(&current);
                }
            } else {
                self.streams.clear();
            }

            let waits =
                self.streams.values().any(|it| it.asked.is_some() || it.gone_since.is_some());
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                Ok(()) = rules.changed() => {}
                () = sleep(LOOK_EVERY), if waits => {}
            }
        }
    }

    /// Returns the streams with the input that they have on air, where another node must be asked.
    fn follow_publishers(&mut self) -> Vec<(StreamName, Input)> {
        let now = Instant::now();
        self.streams.retain(|name, stream| {
            if self.registry.publisher_of(name).is_some() {
                stream.gone_since = None;
                return true;
            }
            now - *stream.gone_since.get_or_insert(now) < KEPT_FOR
        });

        let mut unknown = Vec::new();
        let mut published = self.registry.published();
        published.retain(|name| Input::split(name.as_str()).is_none());
        for name in published {
            let on_air = self.registry.on_air(&name);
            let encoder = match on_air {
                Some(Source::Input(input)) if input.is_encoder() => Some(input),
                Some(Source::Input(_) | Source::Slate) | None => None,
            };
            let published_as =
                encoder.map_or_else(|| name.clone(), |it| it.of_stream(name.as_str()));
            let source = self.registry.source_of(&published_as);
            match (source.map(|source| source.outputs), encoder) {
                (Some(Some(choice)), _) => {
                    let stream = self.streams.entry(name).or_default();
                    stream.choice = Some(choice);
                    stream.asked = None;
                }
                (Some(None), _) => _ = self.streams.remove(&name),
                (None, Some(input)) if self.registry.reviews_publishers() => {
                    let asked = self.streams.get(&name).and_then(|stream| stream.asked);
                    if asked.is_none_or(|(of, at)| of != input || now - at >= ASK_AGAIN_AFTER) {
                        unknown.push((name, input));
                    }
                }
                // A slate, a call and a rerun keep the outputs of the encoder before them.
                (None, _) if on_air.is_some() => {
                    let stream = self.streams.entry(name).or_default();
                    stream.asked = None;
                    if on_air == Some(Source::Input(Input::Rerun)) {
                        // As for a pull, no back end is asked about a show that a rerun begins.
                        stream.choice.get_or_insert(OutputChoice::NONE);
                    }
                }
                // The publisher has not named its source yet.
                (None, _) => {}
            }
        }
        unknown
    }

    async fn ask_other_nodes(&mut self, unknown: Vec<(StreamName, Input)>) {
        let inputs = unknown.iter().map(|(name, input)| input.of_stream(name.as_str()));
        let answers = join_all(inputs.map(|input| self.nodes.output_choice(input))).await;

        for ((name, input), answer) in unknown.into_iter().zip(answers) {
            let stream = self.streams.entry(name).or_default();
            stream.asked = Some((input, Instant::now()));
            if answer.is_some() {
                stream.choice = answer;
            }
        }
    }

    fn decide(&mut self, rules: &[OutputRule]) {
        // An answer that is not known here may have exempted the stream from the rules.
        let assumed = (!self.registry.reviews_publishers()).then_some(OutputChoice::NONE);
        let resolve = |(name, stream): (&StreamName, &KnownStream)| {
            let choice = stream.choice.as_ref().or(assumed.as_ref());
            let outputs = choice.map(|choice| choice.resolve(rules, name.as_str()));
            let mut outputs = outputs.unwrap_or_default();
            outputs.record |= self.registry.is_recorded_for_owner(name);
            (name.clone(), outputs)
        };
        let mut decided: OutputsByStream = self.streams.iter().map(resolve).collect();
        self.limit_recordings(&mut decided);

        decided.retain(|_, outputs| *outputs != AutomaticOutputs::default());
        self.decision.send_if_modified(|known| std::mem::replace(known, decided) != *known);
    }

    /// Recordings that run keep their places.
    fn limit_recordings(&mut self, decided: &mut OutputsByStream) {
        let before = self.decision.borrow().clone();
        let runs = |name: &StreamName| before.get(name).is_some_and(|outputs| outputs.record);
        let running = decided.iter().filter(|(name, outputs)| outputs.record && runs(name)).count();
        let mut room = self.recorded_max.saturating_sub(running);

        for ((name, outputs), stream) in decided.iter_mut().zip(self.streams.values_mut()) {
            let is_new = outputs.record && !runs(name);
            let is_over_limit = is_new && (room == 0 || !(self.may_store)(name.as_str()));
            room -= usize::from(is_new && !is_over_limit);
            outputs.record &= !is_over_limit;

            let was_over_limit = std::mem::replace(&mut stream.is_over_limit, is_over_limit);
            if is_over_limit && !was_over_limit {
                metrics::counter!("stoa_live_recordings_refused_total").increment(1);
            }
            // Again and again, because a new publisher begins without faults.
            if is_over_limit || was_over_limit {
                let cause = if room == 0 { UNRECORDED } else { STORE_IS_FULL };
                let fault = is_over_limit.then(|| cause.to_owned());
                self.registry.set_fault(name, FaultStage::Recording, fault);
            }
        }
    }
}
