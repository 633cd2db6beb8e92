//! Forwarding of live streams to other platforms: jobs that follow their stream from node to node.
//!
//! The node that a stream is published to pushes it. The publisher thus excludes other nodes, and
//! the lease only says whose report of the targets is the true one. No push waits for a claim, a
//! node without a leader goes on pushing, and a change of the list leaves the other targets alone.
//!
//! Codemap: `target` the push to one target; this file follows jobs and streams, and reports.

mod target;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use cluster_log::{
    LogClient, Update,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use live_origin::{StreamRegistry, rtmp::Pusher};
use parking_lot::Mutex;
use platform_auth::Keys;
use platform_runtime::spawn;
use proto::{egress::Target, id::StreamName};
use state_machine::jobs::{JobId, JobKind as _, Jobs};
use state_streams::forwarding::{ForwardingJob, StreamTarget, TargetStatus, TargetsReport};
use tokio::time::{MissedTickBehavior, interval, sleep};

use self::target::{PushStarter, TargetPush};
use crate::automatic_outputs::Decision;

/// How often pushes are looked at for a report, and interrupted streams for their end.
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// Starts forwarding the streams that are published to this node.
pub(crate) fn start(
    log: &LogClient,
    registry: &StreamRegistry,
    pusher: Pusher,
    keys: &Keys,
    automatic: Decision,
) -> (Runner, Arc<Forwarder>) {
    let forwarder = Arc::new(Forwarder {
        log: log.clone(),
        registry: registry.clone(),
        starter: PushStarter::new(pusher, keys.clone()),
        automatic,
        pushes: Mutex::default(),
    });
    let runner = Runner::start(log, Arc::clone(&forwarder));
    spawn::task(Arc::clone(&forwarder).follow(runner.clone()));
    (runner, forwarder)
}

/// This node's pushes.
pub(crate) struct Forwarder {
    log: LogClient,
    registry: StreamRegistry,
    starter: PushStarter,
    /// The targets that streams have without a request.
    automatic: Decision,
    pushes: Mutex<BTreeMap<StreamName, Vec<TargetPush>>>,
}

impl Forwarder {
    /// Follows the jobs and the streams. Never ends.
    async fn follow(self: Arc<Self>, runner: Runner) {
        let mut updates = self.log.subscribe::<Jobs>();
        let mut changes = self.registry.changes();
        let mut automatic = self.automatic.clone();
        let is_ours = |id: &JobId| id.kind == ForwardingJob::KIND;

        let mut has_interrupted = self.reconcile();
        loop {
            let is_news = tokio::select! {
                update = updates.next() => match update {
                    Update::Events { events, .. } => events.iter().any(is_ours),
                    Update::Gap => true,
                },
                Ok(()) = changes.changed() => {
                    runner.wake();
                    true
                }
                Ok(()) = automatic.changed() => true,
                // An interrupted stream ends, or turns up at another node, without a notification.
                () = sleep(LOOK_EVERY), if has_interrupted => true,
            };
            if is_news || has_interrupted {
                has_interrupted = self.reconcile();
            }
        }
    }

    /// Gives each target of a stream that is published here a push, and ends the other pushes.
    /// Returns whether some stay connected without a publisher, to wait for its return or to send
    /// the rest of its stream.
    fn reconcile(&self) -> bool {
        let mut pushes = self.pushes.lock();
        let state = self.log.state();
        let mut before = std::mem::take(&mut *pushes);
        let mut elsewhere = None;
        let mut has_interrupted = false;

        let requested = state.jobs.of_kind(ForwardingJob::KIND);
        let mut streams: BTreeSet<_> = self.automatic.borrow().keys().cloned().collect();
        streams.extend(requested.map(|job| StreamName::from(job.id.name.as_str())));
        for stream in streams {
            let is_published = self.registry.publisher_of(&stream).is_some();
            let mut kept = before.remove(&stream).unwrap_or_default();
            if !is_published && kept.is_empty() {
                continue;
            }

            let targets = self.targets_of(&stream);
            kept.retain(|push| targets.iter().any(|wanted| push.leads_to(wanted)));
            if is_published {
                self.add_missing(&stream, &targets, &mut kept);
            } else {
                // A platform takes one connection, so the publisher's new node needs this one gone.
                let elsewhere = elsewhere.get_or_insert_with(|| self.registry.remote_streams());
                let has_moved = elsewhere.contains_key(&stream);
                kept.retain(|push| !has_moved && push.is_live());
                has_interrupted |= !kept.is_empty();
            }
            if !kept.is_empty() {
                pushes.insert(stream, kept);
            }
        }
        has_interrupted
    }

    /// The targets of a stream's job, and then its automatic ones that are not among those.
    fn targets_of(&self, stream: &StreamName) -> Vec<StreamTarget> {
        let id = JobId::of::<ForwardingJob>(stream.as_str());
        let state = self.log.state();
        let job = state.jobs.get(&id).filter(|_| !state.withdrawn_keys.has_paused_job(&id));
        let mut targets = job.and_then(|job| job.spec::<ForwardingJob>()).unwrap_or_default();

        let automatic = self.automatic.borrow().get(stream).map(|it| it.targets.clone());
        for target in automatic.into_iter().flatten().map(|url| Target { url }) {
            let is_same =
                |it: &StreamTarget| self.starter.open(&it.target).as_ref() == Some(&target);
            if !targets.iter().any(is_same) {
                targets.push(StreamTarget { target, label: String::new() });
            }
        }
        targets
    }

    /// All targets of a stream that is published here: their URLs without keys, and their states.
    pub(crate) fn describe(&self, stream: &StreamName) -> Vec<(String, TargetStatus)> {
        let targets = self.targets_of(stream);
        let statuses = self.statuses(stream, &targets).unwrap_or_default();
        targets.iter().map(|it| it.target.masked()).zip(statuses).collect()
    }

    fn add_missing(
        &self,
        stream: &StreamName,
        targets: &[StreamTarget],
        pushes: &mut Vec<TargetPush>,
    ) {
        let now = self.log.log_time();
        for wanted in targets {
            match pushes.iter_mut().find(|push| push.leads_to(wanted)) {
                // An automatic target has no report that would try it again.
                Some(push) => _ = push.refresh(&self.starter, stream, now),
                None => pushes.push(TargetPush::start(&self.starter, stream, wanted, now)),
            }
        }
    }

    /// The states of these targets; `None` until each has its push.
    fn statuses(&self, stream: &StreamName, targets: &[StreamTarget]) -> Option<Vec<TargetStatus>> {
        let now = self.log.log_time();
        let mut pushes = self.pushes.lock();
        let pushes = pushes.get_mut(stream)?;
        let status = |wanted: &StreamTarget| {
            let push = pushes.iter_mut().find(|push| push.leads_to(wanted))?;
            Some(push.refresh(&self.starter, stream, now))
        };
        targets.iter().map(status).collect()
    }

    /// Saves each new state of the targets, while the stream is published here.
    async fn report(&self, attempt: &Attempt<ForwardingJob>) {
        let stream = StreamName::from(attempt.name.as_str());
        let mut looks = interval(LOOK_EVERY);
        looks.set_missed_tick_behavior(MissedTickBehavior::Delay);

        let mut saved = None;
        while self.registry.publisher_of(&stream).is_some() {
            if let Some(targets) = self.statuses(&stream, &attempt.spec) {
                let report = TargetsReport { epoch: attempt.epoch, targets };
                // Without its lease the attempt is cancelled.
                if saved.as_ref() != Some(&report) && attempt.save(&report).await.is_ok() {
                    saved = Some(report);
                }
            }
            looks.tick().await;
        }
    }
}

impl Worker for Forwarder {
    type Kind = ForwardingJob;

    fn can_run(&self, stream: &str, _: &Vec<StreamTarget>) -> bool {
        self.registry.publisher_of(&stream.into()).is_some()
    }

    async fn run(&self, attempt: Attempt<ForwardingJob>) -> AttemptEnd<ForwardingJob> {
        attempt.cancel.run_until_cancelled(self.report(&attempt)).await;
        AttemptEnd::Release
    }
}
