//! Stream pulls from other servers: started on request and retried until stopped.
//!
//! Codemap: `source` URLs and readers; `segments` HLS; `http` the endpoints; this file supervises
//! and persists the pulls.

mod http;
mod segments;
mod source;

use std::{
    collections::BTreeMap,
    fmt, io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use gateway::egress::{Pull as PullInfo, PullState};
use live_origin::{Dialer, StreamRegistry, registry::Publisher, rtmp::retry_backoff};
use proto::id::StreamName;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};
use tokio_util::sync::{CancellationToken, DropGuard};

pub(super) use self::http::router;
use self::source::{PullError, PullUrl};
use super::recording_jobs::{read_state_file, write_state_file};

/// Most streams that one node fetches.
const PULLS_MAX: usize = 200;
/// The file that says what is fetched.
const PULLS: &str = "pulls.json";
/// A stream that came for this long has recovered: the next failure is a first one.
const STEADY_AFTER: Duration = Duration::from_secs(30);

/// This node's pulls. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Pulls(Arc<PullsInner>);

struct PullsInner {
    registry: StreamRegistry,
    /// `None`: the system's certificates cannot be read.
    dialer: Option<Dialer>,
    /// Whether sources may be on this machine or in private networks.
    inside: bool,
    running: Mutex<BTreeMap<StreamName, Pull>>,
    file: PathBuf,
    /// Held while the file is written.
    writing: Mutex<()>,
}

/// One of them. It ends when this is dropped.
struct Pull {
    source: PullUrl,
    state: watch::Receiver<PullState>,
    _stop: DropGuard,
}

/// The result of a start request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StartResult {
    /// It is fetched from now on.
    Started,
    /// It was already, from there.
    Unchanged,
    /// It is fetched from somewhere else.
    Conflict,
    /// The node fetches as many streams as it can.
    Full,
}

impl Pulls {
    /// Goes on with what was fetched when the node stopped.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(crate) fn open(registry: &StreamRegistry, data: &Path, inside: bool) -> io::Result<Self> {
        let file = data.join(PULLS);
        let kept: BTreeMap<StreamName, String> = read_state_file(&file)?;
        let dialer = Dialer::new().inspect_err(|error| {
            tracing::error!(%error, "RTMP and RTSP pulls are unavailable");
        });
        let (registry, dialer) = (registry.clone(), dialer.ok());
        let (running, writing) = (Mutex::default(), Mutex::default());
        let pulls = Self(Arc::new(PullsInner { registry, dialer, inside, running, file, writing }));
        for (stream, url) in kept {
            match url.parse() {
                Ok(source) => {
                    pulls.begin(stream, source);
                }
                Err(fault) => tracing::error!(%stream, fault, "saved pull is invalid; dropped"),
            }
        }
        Ok(pulls)
    }

    /// The pulls and their states.
    pub(crate) fn list(&self) -> BTreeMap<StreamName, PullInfo> {
        let reported = |pull: &Pull| PullInfo {
            source: pull.source.to_string(),
            state: pull.state.borrow().clone(),
        };
        self.running().iter().map(|(stream, pull)| (stream.clone(), reported(pull))).collect()
    }

    fn begin(&self, stream: StreamName, source: PullUrl) -> StartResult {
        let mut running = self.running();
        if let Some(pull) = running.get(&stream) {
            return if pull.source == source {
                StartResult::Unchanged
            } else {
                StartResult::Conflict
            };
        }
        if running.len() >= PULLS_MAX {
            return StartResult::Full;
        }
        let (state, watched) = watch::channel(PullState::Connecting);
        let stop = CancellationToken::new();
        let (pulls, name, from) = (self.clone(), stream.clone(), source.clone());
        let supervisor = Supervisor { pulls, stream: name, source: from, state };
        tokio::spawn(supervisor.run(stop.clone()));
        running.insert(stream, Pull { source, state: watched, _stop: stop.drop_guard() });
        StartResult::Started
    }

    /// Ends one. `false`: there was none.
    fn end(&self, stream: &str) -> bool {
        self.running().remove(stream).is_some()
    }

    /// Persists the current pulls.
    async fn persist(&self) -> io::Result<()> {
        let pulls = self.clone();
        let written = tokio::task::spawn_blocking(move || {
            let shared = &pulls.0;
            let _one_at_a_time = shared.writing.lock().unwrap_or_else(PoisonError::into_inner);
            let running = pulls.running();
            let urls =
                running.iter().map(|(stream, pull)| (stream.clone(), pull.source.url.clone()));
            let urls: BTreeMap<StreamName, String> = urls.collect();
            drop(running);
            write_state_file(&shared.file, &serde_json::to_vec(&urls)?)
        });
        written.await.map_err(io::Error::other)?
    }

    fn running(&self) -> MutexGuard<'_, BTreeMap<StreamName, Pull>> {
        self.0.running.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Pulls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pulls").field("running", &self.running().len()).finish_non_exhaustive()
    }
}

/// Pulls one stream, with retries.
struct Supervisor {
    pulls: Pulls,
    stream: StreamName,
    source: PullUrl,
    state: watch::Sender<PullState>,
}

impl Supervisor {
    async fn run(self, stop: CancellationToken) {
        let mut failures = 0;
        loop {
            let began = Instant::now();
            let mut publisher = None;
            let fault = tokio::select! {
                fault = self.attempt(&mut publisher) => fault,
                () = stop.cancelled() => {
                    if let Some(publisher) = publisher {
                        publisher.end();
                    }
                    return;
                }
            };
            // Viewers wait a while for the next attempt.
            if publisher.take().is_some() && began.elapsed() >= STEADY_AFTER {
                failures = 0;
            }
            failures += 1;
            metrics::counter!("stoa_live_pull_failures_total").increment(1);
            tracing::warn!(stream = %self.stream, source = %self.source, %fault, "pull failed, will retry");
            self.state.send_replace(PullState::Failed { reason: fault.to_string() });
            tokio::select! {
                () = sleep(retry_backoff(failures)) => {}
                () = stop.cancelled() => return,
            }
        }
    }

    async fn attempt(&self, publisher: &mut Option<Publisher>) -> PullError {
        self.fetch(publisher).await.err().unwrap_or(PullError::TakenOver)
    }

    /// Publishes what comes, from its first piece on, until another publisher takes the stream
    /// over.
    async fn fetch(&self, publisher: &mut Option<Publisher>) -> Result<(), PullError> {
        let PullsInner { registry, dialer, inside, .. } = &*self.pulls.0;
        let mut reader = self.source.open(dialer.as_ref(), *inside).await?;
        let mut unit = reader.next().await?;
        let publisher = publisher.insert(registry.publish_as(&self.stream)?);
        tracing::info!(stream = %self.stream, source = %self.source, "pull connected");
        self.state.send_replace(PullState::Live);
        let mut left_out = None;
        while publisher.push(unit) {
            unit = reader.next().await?;
            if reader.left_out() != left_out {
                left_out = reader.left_out();
                publisher.set_fault(left_out.clone());
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
