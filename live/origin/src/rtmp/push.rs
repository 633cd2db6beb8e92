//! RTMP push (restreaming) to other servers, with retries until it is stopped.

use std::{fmt, io, net::SocketAddr, sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use live_core::{
    gop_cache::PlayerAudio,
    rtmp::{Client, ClientEvent, RtmpError, Target, TargetError},
    silence::SilenceFiller,
    unplayable::{Players, Unplayable},
};
use platform_runtime::spawn;
use proto::id::StreamName;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    sync::watch,
    time::{sleep, timeout},
};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{
    StreamRegistry,
    connect::{Dialer, TcpOrTls},
    registry::{DropReport, Output, Viewer},
    supervisor::{RestartPolicy, Supervisor},
};

/// The peer must have accepted the stream within this time after connecting.
const ACCEPTS_WITHIN: Duration = Duration::from_secs(10);
/// A server that takes nothing for this long has gone.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often it is looked whether the stream is there, while it is not.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// After so many failures in a row, a minute, a push says that it failed. It tries on.
const FAILURES_MAX: u32 = 6;

/// The state of a push. Messages are human-readable and omit the stream's key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PushState {
    /// The stream has no local publisher.
    Idle,
    /// The first try.
    Connecting,
    /// The other server gets the stream.
    Live,
    /// The other server gets the stream, with video that it is unlikely to know.
    NoPicture {
        /// What is wrong with the video.
        reason: Arc<str>,
    },
    /// It did not work, and is tried again.
    Recovering {
        /// What happened last.
        reason: Arc<str>,
    },
    /// It has not worked for a minute. It is tried on every 30 s: servers come back.
    Failed {
        /// What happened last.
        reason: Arc<str>,
    },
}

/// Decides where pushes may connect. It is asked before every attempt.
pub trait PushGuard: Send + Sync {
    /// The permitted addresses of a server. The error is shown as the push's fault; a refusal is
    /// [`io::ErrorKind::PermissionDenied`].
    fn addresses<'a>(
        &'a self,
        host: &'a str,
        port: u16,
    ) -> BoxFuture<'a, io::Result<Vec<SocketAddr>>>;

    /// Whether no push may leave this node, wherever it goes.
    fn refuses_all(&self) -> bool {
        false
    }
}

/// Begins pushes.
#[derive(Clone)]
pub struct Pusher {
    registry: StreamRegistry,
    dialer: Dialer,
    guard: Arc<dyn PushGuard>,
}

/// A stream that is pushed to a place. Dropping it ends the push, and says so there.
pub struct Push {
    state: watch::Receiver<PushState>,
    _stop: DropGuard,
}

impl Pusher {
    /// Pushes streams of `hub`.
    #[must_use]
    pub fn new(registry: StreamRegistry, dialer: Dialer, guard: Arc<dyn PushGuard>) -> Self {
        Self { registry, dialer, guard }
    }

    /// Sends a stream to `rtmp://` or `rtmps://`, from now on and whenever it is published.
    ///
    /// # Errors
    /// The address is none for a push.
    pub fn push(&self, stream: &StreamName, url: &str) -> Result<Push, TargetError> {
        let target: Target = url.parse()?;
        let (state, watched) = watch::channel(PushState::Idle);
        let stop = CancellationToken::new();
        let task = PushTask {
            pusher: self.clone(),
            stream: stream.clone(),
            target,
            state,
            stop: stop.clone(),
        };
        spawn::task(task.run());
        Ok(Push { state: watched, _stop: stop.drop_guard() })
    }
}

impl fmt::Debug for Pusher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pusher").field("hub", &self.registry).finish_non_exhaustive()
    }
}

impl Push {
    /// The current state.
    #[must_use]
    pub fn state(&self) -> PushState {
        self.state.borrow().clone()
    }

    /// Subscribes to state changes.
    #[must_use]
    pub fn states(&self) -> watch::Receiver<PushState> {
        self.state.clone()
    }
}

impl fmt::Debug for Push {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Push").field("state", &self.state()).finish_non_exhaustive()
    }
}

/// Why a try ended.
#[derive(Debug, thiserror::Error)]
enum Fault {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error(transparent)]
    Rtmp(#[from] RtmpError),
    #[error("the server accepted the connection but not the stream in time")]
    Undecided,
    #[error("write to the server timed out")]
    Stalled,
    #[error("the server ended the stream")]
    Ended,
}

/// Why a try ended without a fault.
enum Done {
    /// The stream was unpublished.
    StreamEnded,
    /// The push was stopped.
    Stopped,
}

struct PushTask {
    pusher: Pusher,
    stream: StreamName,
    target: Target,
    state: watch::Sender<PushState>,
    stop: CancellationToken,
}

impl PushTask {
    async fn run(self) {
        let counter = metrics::counter!("stoa_live_push_failures_total");
        let mut supervisor = Supervisor::new(RestartPolicy::NETWORK, counter);
        while supervisor.start(self.stop.cancelled()).await
            && let Some(viewer) = self.viewer().await
        {
            if *self.state.borrow() == PushState::Idle {
                self.set_state(PushState::Connecting);
            }
            let fault = match self.attempt(viewer).await {
                Ok(Done::Stopped) => return,
                Ok(Done::StreamEnded) => {
                    supervisor.succeeded();
                    self.set_state(PushState::Idle);
                    continue;
                }
                Err(fault) => fault,
            };
            let was_accepted =
                matches!(*self.state.borrow(), PushState::Live | PushState::NoPicture { .. });
            let failures = supervisor.failed(was_accepted);
            let fault = match fault {
                Fault::Rtmp(RtmpError::Refused(words)) => {
                    RtmpError::Refused(self.target.redact(&words).into()).into()
                }
                other => other,
            };
            tracing::warn!(stream = %self.stream, target = %self.target, %fault, "a push failed");
            let reason = fault.to_string().into();
            self.set_state(if failures > FAILURES_MAX {
                PushState::Failed { reason }
            } else {
                PushState::Recovering { reason }
            });
        }
    }

    fn set_state(&self, state: PushState) {
        self.state.send_if_modified(|now| {
            let news = *now != state;
            *now = state;
            news
        });
    }

    /// Waits until the stream is published. `None`: the push was stopped.
    async fn viewer(&self) -> Option<Viewer> {
        loop {
            if let Ok(viewer) = self.pusher.registry.read_as(&self.stream) {
                return Some(viewer);
            }
            self.set_state(PushState::Idle);
            tokio::select! {
                () = sleep(POLL_INTERVAL) => {}
                () = self.stop.cancelled() => return None,
            }
        }
    }

    async fn attempt(&self, viewer: Viewer) -> Result<Done, Fault> {
        let connecting = async {
            let Target { host, port, tls, .. } = &self.target;
            let at = self.pusher.guard.addresses(host, *port).await?;
            let mut pipe = self.pusher.dialer.dial(host, &at, *tls).await?;
            let mut client = Client::push_to(self.target.clone());
            let accepted = timeout(ACCEPTS_WITHIN, accepted(&mut client, &mut pipe)).await;
            accepted.map_err(|_| Fault::Undecided)??;
            Ok::<_, Fault>((pipe, client))
        };
        let (pipe, client) = tokio::select! {
            connected = connecting => connected?,
            () = self.stop.cancelled() => return Ok(Done::Stopped),
        };
        self.set_state(PushState::Live);
        tracing::info!(stream = %self.stream, target = %self.target, "push started");
        self.send(viewer, client, pipe).await
    }

    async fn send(
        &self,
        mut viewer: Viewer,
        mut client: Client,
        mut pipe: Box<dyn TcpOrTls>,
    ) -> Result<Done, Fault> {
        let audio = match viewer.ask_for(client.peer_audio()) {
            // Without a transcoder, a server that has not declared Opus may take it all the same.
            PlayerAudio::Aac => PlayerAudio::Any,
            audio => audio,
        };
        viewer.judge_for(Output::Push, Players::Flv { knows_vp8: client.peer_knows_vp8() });
        let mut silence = SilenceFiller::default();
        let mut units = Vec::new();
        let mut drops =
            DropReport::new(self.pusher.registry.clone(), self.stream.clone(), Output::Push);
        let mut buffer = [0; 2_048];
        loop {
            let done = tokio::select! {
                chunk = viewer.next() => match chunk {
                    Some(chunk) => {
                        silence.fill(chunk.units_for(audio), &mut units);
                        client.push(&units);
                        units.clear();
                        if chunk.is_start() {
                            self.set_state(connected_state(viewer.unplayable()));
                        }
                        None
                    }
                    None => Some(Done::StreamEnded),
                },
                count = pipe.read(&mut buffer) => {
                    hear(&mut client, buffer.get(..count?).unwrap_or_default())?;
                    None
                }
                () = self.stop.cancelled() => Some(Done::Stopped),
            };
            drops.add([viewer.take_dropped(), silence.take_dropped()]);
            if done.is_some() {
                client.finish();
            }
            flush(&mut client, &mut pipe).await?;
            if let Some(done) = done {
                let _ = timeout(WRITE_TIMEOUT, pipe.shutdown()).await;
                return Ok(done);
            }
        }
    }
}

/// The state of a push that the server has accepted.
fn connected_state(unplayable: Option<Unplayable>) -> PushState {
    match unplayable {
        Some(fault @ Unplayable::Vp8) => {
            PushState::NoPicture { reason: format!("the push {fault}").into() }
        }
        Some(Unplayable::Turned | Unplayable::AacProfile) | None => PushState::Live,
    }
}

/// Runs the session until the server accepts the stream.
async fn accepted(client: &mut Client, pipe: &mut Box<dyn TcpOrTls>) -> Result<(), Fault> {
    let mut buffer = vec![0; 4_096];
    loop {
        flush(client, pipe).await?;
        let count = pipe.read(&mut buffer).await?;
        if hear(client, buffer.get(..count).unwrap_or_default())? {
            return Ok(());
        }
    }
}

/// Takes what the server says; whether the stream may begin.
fn hear(client: &mut Client, bytes: &[u8]) -> Result<bool, Fault> {
    if bytes.is_empty() {
        return Err(io::Error::new(
            io::ErrorKind::UnexpectedEof,
            "the server closed the connection",
        )
        .into());
    }
    client.handle_input(bytes);
    let mut ready = false;
    while let Some(event) = client.poll_event()? {
        match event {
            ClientEvent::Ready => ready = true,
            ClientEvent::Ended => return Err(Fault::Ended),
            ClientEvent::Unit(_) | ClientEvent::LegacyAudio(_) => {}
        }
    }
    Ok(ready)
}

async fn flush(client: &mut Client, pipe: &mut Box<dyn TcpOrTls>) -> Result<(), Fault> {
    while let Some(bytes) = client.poll_output() {
        let sent = async {
            pipe.write_all(&bytes).await?;
            pipe.flush().await
        };
        timeout(WRITE_TIMEOUT, sent).await.map_err(|_| Fault::Stalled)??;
    }
    Ok(())
}
