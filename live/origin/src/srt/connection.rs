//! One SRT caller, from its admission to its end.

use std::{pin::pin, sync::Arc, time::Duration};

use live_core::{
    srt::{CloseReason, ConnectRequest, Connection, Event, Rejection, SrtMeter, Statistics, Terms},
    url_signing::{AccessDenied, AccessRequest, Action, Protocol, other_app},
};
use platform_runtime::spawn;
use proto::time::Instant;
use tokio::{
    sync::mpsc,
    time::{sleep, timeout},
};

use super::{ServerContext, socket::Path};
use crate::{
    TsPublishError, TsPublisher,
    registry::{Publisher, StreamError},
};

/// A publisher that sends neither audio nor video for this long has gone.
const SILENT_FOR_MAX: Duration = Duration::from_secs(30);
/// How long a caller is remembered after its end: as long as libsrt repeats a handshake. Each
/// repetition must get the same answer, and must not cost another question to the back end.
const LINGER: Duration = Duration::from_secs(3);
/// A caller that has stopped repeating its request for this long has given up. libsrt repeats it
/// four times a second.
const GIVEN_UP_AFTER: Duration = Duration::from_millis(1_500);

/// Why a push ends without the caller saying so.
#[derive(Debug, thiserror::Error)]
enum Fault {
    #[error("the caller timed out")]
    TimedOut,
    #[error("the caller gave up, because no answer reached it")]
    GivenUp,
    #[error("timed out waiting for audio or video")]
    Silent,
    #[error(transparent)]
    Publish(#[from] TsPublishError),
}

/// An accepted caller. Dropping it tells the caller, which can then reconnect without a timeout.
struct Caller {
    context: Arc<ServerContext>,
    path: Path,
    connection: Connection,
    datagrams: mpsc::Receiver<Vec<u8>>,
    media_arrived: Instant,
    meter: SrtMeter,
}

/// Serves a caller to its end.
pub(super) async fn serve(
    context: Arc<ServerContext>,
    path: Path,
    request: ConnectRequest,
    mut datagrams: mpsc::Receiver<Vec<u8>>,
) {
    match admit_if_still_waiting(&context, path, &request, &mut datagrams).await {
        Ok((terms, publisher)) => {
            metrics::counter!("stoa_srt_connections_total").increment(1);
            let now = context.clock.now();
            let meter = SrtMeter::new(now, terms.latency);
            let connection = Connection::accept(now, terms);
            let mut caller =
                Caller { context, path, connection, datagrams, media_arrived: now, meter };
            caller.publish(publisher).await;
            let _always_elapses = timeout(LINGER, caller.repeat_shutdown()).await;
        }
        Err(rejection) => {
            metrics::counter!("stoa_srt_rejected_total").increment(1);
            let answer = request.reject(rejection);
            let repeat = async {
                context.socket.send(path, &answer);
                while datagrams.recv().await.is_some() {
                    context.socket.send(path, &answer);
                }
            };
            let _always_elapses = timeout(LINGER, repeat).await;
        }
    }
}

/// Admits a caller while it repeats its request. One answer serves all the repetitions, and a
/// caller that is not admitted yet must not fill its queue, so they are dropped.
async fn admit_if_still_waiting(
    context: &Arc<ServerContext>,
    path: Path,
    request: &ConnectRequest,
    datagrams: &mut mpsc::Receiver<Vec<u8>>,
) -> Result<(Terms, Publisher), Rejection> {
    let mut admission = pin!(admit(context, path, request));
    let mut repeated_at = None;
    let admitted = loop {
        tokio::select! {
            admitted = &mut admission => break admitted?,
            Some(_) = datagrams.recv() => repeated_at = Some(context.clock.now()),
        }
    };

    // It would hold the stream's name against its own next attempt.
    let is_silent = repeated_at.is_some_and(|at| context.clock.now().since(at) > GIVEN_UP_AFTER);
    if is_silent && datagrams.is_empty() {
        tracing::info!(stream = %admitted.1.name(), "SRT caller gave up before it was admitted");
        return Err(Rejection::Unavailable);
    }
    Ok(admitted)
}

/// The passphrase is checked first, so that a caller without it never holds a stream's name.
async fn admit(
    context: &Arc<ServerContext>,
    path: Path,
    request: &ConnectRequest,
) -> Result<(Terms, Publisher), Rejection> {
    let address = path.remote.ip().to_canonical();
    let terms = negotiate(context, request).await.inspect_err(|rejection| {
        tracing::info!(%address, %rejection, "SRT caller rejected");
    })?;

    let access_request = AccessRequest {
        action: Action::Push,
        protocol: Protocol::Srt,
        app: other_app(&terms.stream_id.app),
        stream: &terms.stream_id.stream,
        query: &terms.stream_id.query,
        referer: None,
        address: Some(address),
    };
    let publisher = context.registry.publish(&access_request).await.map_err(rejection_for)?;
    tracing::info!(stream = %publisher.name(), latency = ?terms.latency, "SRT caller accepted");
    Ok((terms, publisher))
}

async fn negotiate(
    context: &Arc<ServerContext>,
    request: &ConnectRequest,
) -> Result<Terms, Rejection> {
    if context.passphrase.is_none() {
        return request.negotiate(None);
    }
    // After that long the caller has given up.
    let turn = timeout(LINGER, context.key_derivations.acquire()).await;
    let Ok(Ok(_permit)) = turn else { return Err(Rejection::Overloaded) };

    let context = Arc::clone(context);
    let request = request.clone();
    let negotiated =
        spawn::blocking(move || request.negotiate(context.passphrase.as_deref())).await;
    negotiated.unwrap_or(Err(Rejection::Overloaded))
}

fn rejection_for(refusal: StreamError) -> Rejection {
    match refusal {
        StreamError::Denied(AccessDenied::Name | AccessDenied::Application) => Rejection::StreamId,
        StreamError::Denied(
            AccessDenied::Unsigned | AccessDenied::Forged | AccessDenied::Expired,
        ) => Rejection::Unauthorized,
        StreamError::Busy => Rejection::Conflict,
        StreamError::Full => Rejection::Overloaded,
        StreamError::Unanswered => Rejection::Unavailable,
        _ => Rejection::Forbidden,
    }
}

impl Caller {
    async fn publish(&mut self, publisher: Publisher) {
        let mut publisher = TsPublisher::new(publisher);
        match self.receive(&mut publisher).await {
            Ok(()) => publisher.end(),
            Err(fault) => {
                let stream = publisher.publisher().name();
                tracing::info!(%stream, %fault, "SRT publish ended with an error");
            }
        }
        self.close();
    }

    /// Passes on what comes, until the caller says that this was all.
    async fn receive(&mut self, publisher: &mut TsPublisher) -> Result<(), Fault> {
        loop {
            let now = self.context.clock.now();
            self.connection.handle_timeout(now);
            let closed = self.deliver(now, publisher)?;
            self.flush();
            self.measure(now, publisher.publisher());

            match closed {
                Some(CloseReason::Shutdown) => return Ok(()),
                Some(CloseReason::GivenUp) => return Err(Fault::GivenUp),
                Some(CloseReason::TimedOut) => return Err(Fault::TimedOut),
                None if now.since(self.media_arrived) >= SILENT_FOR_MAX => {
                    return Err(Fault::Silent);
                }
                None => self.read_until_timeout(now).await,
            }
        }
    }

    fn measure(&mut self, now: Instant, publisher: &Publisher) {
        let statistics = self.connection.take_statistics();
        count(statistics);
        self.meter.add(statistics);
        if let Some(health) = self.meter.poll(now, self.connection.round_trip()) {
            publisher.set_srt_health(health);
        }
    }

    fn deliver(
        &mut self,
        now: Instant,
        publisher: &mut TsPublisher,
    ) -> Result<Option<CloseReason>, TsPublishError> {
        while let Some(event) = self.connection.poll_event(now) {
            match event {
                Event::Payload { bytes, follows_loss } => {
                    if follows_loss {
                        publisher.handle_loss();
                    }
                    if publisher.handle_input(bytes)? {
                        self.media_arrived = now;
                    }
                }
                Event::Closed(reason) => return Ok(Some(reason)),
            }
        }
        Ok(None)
    }

    /// Datagrams are answered at once, but delivered only at timeouts, a few at a time.
    async fn read_until_timeout(&mut self, now: Instant) {
        let deadline = self.connection.next_timeout().unwrap_or(now);
        let mut elapsed = pin!(sleep(deadline.since(now)));
        loop {
            tokio::select! {
                () = &mut elapsed => break,
                Some(datagram) = self.datagrams.recv() => self.handle_datagram(datagram),
            }
        }

        // If this task was held up, what waits for it must not be given up as lost.
        for _ in 0..self.datagrams.len() {
            let Ok(datagram) = self.datagrams.try_recv() else { break };
            self.handle_datagram(datagram);
        }
    }

    /// Answers a caller that has missed the end.
    async fn repeat_shutdown(&mut self) {
        while let Some(datagram) = self.datagrams.recv().await {
            self.handle_datagram(datagram);
        }
    }

    fn handle_datagram(&mut self, datagram: Vec<u8>) {
        self.connection.handle_datagram(self.context.clock.now(), datagram);
        self.flush();
    }

    fn close(&mut self) {
        self.connection.close(self.context.clock.now());
        self.flush();
    }

    fn flush(&mut self) {
        while let Some(datagram) = self.connection.poll_transmit() {
            self.context.socket.send(self.path, &datagram);
        }
    }
}

impl Drop for Caller {
    fn drop(&mut self) {
        self.close();
    }
}

fn count(statistics: Statistics) {
    let Statistics { delivered, missed, lost, invalid } = statistics;
    if delivered > 0 {
        metrics::counter!("stoa_srt_packets_total").increment(delivered);
    }
    if missed > 0 {
        metrics::counter!("stoa_srt_packets_missed_total").increment(missed);
    }
    if lost > 0 {
        metrics::counter!("stoa_srt_packets_lost_total").increment(lost);
    }
    if invalid > 0 {
        metrics::counter!("stoa_srt_packets_invalid_total").increment(invalid);
    }
}
