//! The socket of an agent worker. Its task answers pings itself: a worker whose `pong` is late
//! reconnects.

use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use bytes::Bytes;
use cluster_http::rate_limit::TokenBucket;
use livekit_protocol as pb;
use pb::server_message::Message as ServerMessage;
use platform_auth::KeySnapshot;
use proto::grant::Permission;
use rooms_signal::livekit::signal::{DIALECT_VERSION, PROTOCOL};
use state_calls::agents::{Pool, id_from};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, sleep_until, timeout};

use super::dispatch;
use crate::{
    agent_workers::{
        AgentService, Connection, Order, Worker, livekit,
        livekit::{AGENT_PROTOCOL, Encoding, Incoming, Registration},
    },
    state::CallState,
};

/// A worker has this long to register.
const REGISTER_WITHIN: Duration = Duration::from_secs(10);
/// The socket is pinged this often. A stopping node sends its workers away after one to two of
/// these, when a load balancer has noticed.
const PING_EVERY: Duration = Duration::from_secs(5);
/// A worker may send this many seconds' worth of frames at once.
const BURST_S: u32 = 5;
/// The longest reason in a close frame (RFC 6455 section 5.5).
const REASON_BYTES_MAX: usize = 123;

/// Why a socket ends.
enum End {
    /// The worker has closed it, or does not answer.
    ByWorker,
    /// The node closes it, with this code and reason.
    ByNode(u16, String),
}

impl End {
    fn refusal(reason: &str) -> Self {
        Self::ByNode(close_code::POLICY, reason.to_owned())
    }
}

/// An open socket of a worker.
pub(super) struct WorkerSocket {
    shared: CallState,
    socket: WebSocket,
    /// The API key of the worker's token, which signs those of its jobs.
    key: String,
    keys: KeySnapshot,
    /// That of the last frame.
    encoding: Encoding,
    bucket: TokenBucket,
    heard_at: Instant,
    pings: Interval,
    was_draining: bool,
}

impl WorkerSocket {
    pub(super) fn new(
        shared: CallState,
        socket: WebSocket,
        key: String,
        keys: KeySnapshot,
    ) -> Self {
        let now = Instant::now();
        let burst = shared.limits.frames_per_second.saturating_mul(BURST_S);
        let mut pings = interval_at(now + PING_EVERY, PING_EVERY);
        pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self {
            shared,
            socket,
            key,
            keys,
            encoding: Encoding::Protobuf,
            bucket: TokenBucket::full(now, burst),
            heard_at: now,
            pings,
            was_draining: false,
        }
    }

    pub(super) async fn run(mut self, service: AgentService) {
        let (Ok(end) | Err(end)) = self.serve(&service).await;
        if let End::ByNode(code, mut reason) = end {
            tracing::info!(reason, "closing the socket of an agent worker");
            reason.truncate(reason.floor_char_boundary(REASON_BYTES_MAX));
            let close = CloseFrame { code, reason: reason.into() };
            let _ = self.send_frame(Message::Close(Some(close))).await;
        }
    }

    /// Fails if the worker never gets registered.
    async fn serve(&mut self, service: &AgentService) -> Result<End, End> {
        let registration = timeout(REGISTER_WITHIN, self.read_registration()).await;
        let Registration { mut pool, version, permission } =
            registration.map_err(|_| End::refusal("the worker did not register in time"))??;
        // A pool works in the rooms of its namespace's owner.
        if let Some(application) = self.keys.application_of(&self.key) {
            let namespace = if pool.namespace.is_empty() { "agents" } else { &pool.namespace };
            pool.namespace = application.prefixed(namespace);
        }

        let id = id_from("AW_", rand::random());
        let agent = pool.agent_name.as_str();
        let worker = Worker {
            id: id.clone(),
            node: self.shared.log.node(),
            pool: pool.clone(),
            version,
            registered_at: self.shared.clock.now(),
            load: 0.0,
            is_full: false,
            jobs: 0,
        };
        let registered = service.register(worker).await;
        let mut connection = registered.map_err(|error| End::refusal(&error.message))?;
        tracing::info!(worker = id, agent, "agent worker registered");

        let mut step = self.send(self.registered(id.clone())).await;
        let end = loop {
            match step {
                Ok(()) => step = self.step(&mut connection, &pool, &permission).await,
                Err(end) => break end,
            }
        };
        tracing::info!(worker = id, agent, "agent worker disconnected");
        connection.close(matches!(end, End::ByWorker)).await;
        Ok(end)
    }

    async fn read_registration(&mut self) -> Result<Registration, End> {
        loop {
            let frame = self.socket.recv().await;
            match self.on_frame(frame).await? {
                Incoming::Register(registration) => return Ok(registration),
                Incoming::Report(_) | Incoming::SimulateJob(_) => {
                    return Err(End::refusal("the worker has not registered"));
                }
                Incoming::Ping(_) | Incoming::Ignored => {}
            }
        }
    }

    /// Handles the next input of a registered worker.
    async fn step(
        &mut self,
        connection: &mut Connection,
        pool: &Pool,
        permission: &Permission,
    ) -> Result<(), End> {
        tokio::select! {
            frame = self.socket.recv() => match self.on_frame(frame).await? {
                Incoming::Report(report) => connection.report(report).await,
                Incoming::SimulateJob(room) => dispatch::for_worker(&self.shared, pool, room).await,
                Incoming::Register(_) => return Err(End::refusal("the worker is registered already")),
                Incoming::Ping(_) | Incoming::Ignored => {}
            },
            order = connection.next_order() => {
                let order = order.ok_or_else(|| End::refusal("the worker does not read"))?;
                if let Some(message) = self.message_for(order, permission) {
                    self.send(message).await?;
                }
            }
            _ = self.pings.tick() => self.on_ping_due().await?,
            _ = self.keys.until_revoked(&self.key) => {
                return Err(End::refusal("the API key of the worker was changed or removed"));
            }
        }
        Ok(())
    }

    /// Reads a frame, and answers it if it is a ping.
    async fn on_frame(
        &mut self,
        frame: Option<Result<Message, axum::Error>>,
    ) -> Result<Incoming, End> {
        let Some(Ok(frame)) = frame else { return Err(End::ByWorker) };
        let now = Instant::now();
        self.heard_at = now;
        let per_second = self.shared.limits.frames_per_second;
        if let Err(wait) = self.bucket.take(now, per_second, per_second.saturating_mul(BURST_S)) {
            metrics::counter!("stoa_gateway_frames_delayed_total").increment(1);
            sleep_until(now + wait).await;
        }

        self.encoding = match &frame {
            Message::Binary(_) => Encoding::Protobuf,
            Message::Text(_) => Encoding::Json,
            Message::Ping(_) | Message::Pong(_) => return Ok(Incoming::Ignored),
            Message::Close(_) => return Err(End::ByWorker),
        };
        let Some(incoming) = livekit::decode(&frame.into_data(), self.encoding) else {
            metrics::counter!("stoa_gateway_frames_malformed_total").increment(1);
            return Err(End::ByNode(
                close_code::INVALID,
                "the frame is no WorkerMessage".to_owned(),
            ));
        };

        if let Incoming::Ping(last_timestamp) = incoming {
            let timestamp = i64::try_from(self.shared.clock.now().0).unwrap_or(i64::MAX);
            self.send(ServerMessage::Pong(pb::WorkerPong { last_timestamp, timestamp })).await?;
        }
        Ok(incoming)
    }

    async fn on_ping_due(&mut self) -> Result<(), End> {
        if self.heard_at.elapsed() > self.shared.limits.idle_after_max {
            return Err(End::ByWorker);
        }
        // A node without peers keeps its workers, which have nowhere else to go.
        let is_draining = self.shared.draining() && self.shared.log.reachable().len() > 1;
        if is_draining && self.was_draining {
            return Err(End::ByNode(close_code::AWAY, "the node is shutting down".to_owned()));
        }
        self.was_draining = is_draining;
        self.send_frame(Message::Ping(Bytes::new())).await
    }

    fn registered(&self, worker_id: String) -> ServerMessage {
        let config = &self.shared.config;
        let server_info = pb::ServerInfo {
            version: DIALECT_VERSION.to_owned(),
            protocol: PROTOCOL,
            agent_protocol: AGENT_PROTOCOL,
            region: config.region.clone(),
            node_id: config.node.clone(),
            ..pb::ServerInfo::default()
        };
        ServerMessage::Register(pb::RegisterWorkerResponse {
            worker_id,
            server_info: Some(server_info),
            endpoint_settings: None,
        })
    }

    /// `None` if the job is over by now.
    fn message_for(&self, order: Order, permission: &Permission) -> Option<ServerMessage> {
        let state = self.shared.log.state();
        Some(match order {
            Order::Offer(key) => {
                let job = state.agents.job(&key)?;
                ServerMessage::Availability(pb::AvailabilityRequest {
                    job: Some(livekit::job_with_room(&state, job)),
                    resuming: job.failures > 0,
                })
            }
            Order::Assign(key, description) => {
                let job = state.agents.job(&key)?;
                let now = self.shared.clock.now();
                let token = livekit::job_token(job, job.running()?, permission, description, now);
                let token = self.keys.sign(&self.key, &token).inspect_err(|error| {
                    // No finding: only a bug can cause it, and the request fails.
                    tracing::error!(%error, key = self.key, "the token of a job was not signed");
                });
                // Without a URL the agent takes its worker's, which leads through a load balancer.
                ServerMessage::Assignment(pb::JobAssignment {
                    job: Some(livekit::job_with_room(&state, job)),
                    url: None,
                    token: token.ok()?,
                })
            }
            Order::Terminate(job_id) => ServerMessage::Termination(pb::JobTermination { job_id }),
        })
    }

    async fn send(&mut self, message: ServerMessage) -> Result<(), End> {
        let frame = livekit::encode(message, self.encoding).and_then(|bytes| match self.encoding {
            Encoding::Protobuf => Some(Message::binary(bytes)),
            Encoding::Json => String::from_utf8(bytes).ok().map(Message::text),
        });
        let unwritable = || End::ByNode(close_code::ERROR, "a message has no JSON form".to_owned());
        self.send_frame(frame.ok_or_else(unwritable)?).await
    }

    async fn send_frame(&mut self, frame: Message) -> Result<(), End> {
        match timeout(self.shared.limits.send_timeout, self.socket.send(frame)).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(End::ByWorker),
        }
    }
}
