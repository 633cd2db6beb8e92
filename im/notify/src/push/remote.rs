//! Requests that any node makes of the holder: its status, calls and tests.

use std::time::Duration;

use cluster_http::Error;
use cluster_mesh::{Channel, NodeStream};
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    im::UserId,
};
use serde::{Deserialize, Serialize};
use state_chat::push::Dispatch;
use state_machine::jobs::Job;
use tokio::{
    task::JoinSet,
    time::{Instant, sleep, timeout},
};

use crate::push::{
    direct::DirectPush,
    dispatcher::DispatchWorker,
    holder::{Record, Status},
};

/// Most requests of other nodes that are served at once. Further ones wait in the mesh.
const SERVED_MAX: usize = 256;
/// How long a request waits for a node to take the job, and how often it looks.
const HOLDER_WITHIN: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// How long the holder may take. A request to a push service takes ten seconds at most.
const ANSWER_WITHIN: Duration = Duration::from_secs(20);

/// These cross the mesh: a new variant comes last.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    Status,
    /// With the user whose rate limit it counts towards.
    Send(DirectPush, Option<UserId>),
}

#[derive(Debug, Serialize, Deserialize)]
enum Reply {
    /// Nothing was done.
    NotHolder,
    Status(Status),
    Sent(Vec<Record>),
    RateLimited(Duration),
    Failed,
}

/// The holder's status.
pub(crate) async fn status(worker: &DispatchWorker) -> Result<Status, Error> {
    match ask(worker, Request::Status).await? {
        Reply::Status(status) => Ok(status),
        _ => Err(Error::Internal),
    }
}

/// Has the holder send pushes, and returns what came of each.
pub(crate) async fn send(
    worker: &DispatchWorker,
    direct: DirectPush,
    limited: Option<UserId>,
) -> Result<Vec<Record>, Error> {
    match ask(worker, Request::Send(direct, limited)).await? {
        Reply::Sent(records) => Ok(records),
        Reply::RateLimited(after) => Err(Error::RateLimited { after }),
        _ => Err(Error::OutcomeUnknown),
    }
}

/// Answers other nodes.
pub(crate) async fn serve(worker: DispatchWorker) {
    let (mut incoming, mut served) =
        (worker.service.context.mesh.incoming_streams(Channel::Push), JoinSet::new());
    loop {
        tokio::select! {
            stream = incoming.recv(), if served.len() < SERVED_MAX => {
                let Some((_, stream)) = stream else { return };
                served.spawn(spawn::boxed(timeout(ANSWER_WITHIN, serve_one(worker.clone(), stream))));
            }
            Some(_) = served.join_next() => {}
        }
    }
}

async fn serve_one(worker: DispatchWorker, mut stream: NodeStream) {
    if let Ok(Some(request)) = stream.receive().await
        && stream.send(&answer(&worker, request).await).await.is_ok()
    {
        // Dropping the stream could cut the reply short.
        let _ = stream.receive::<()>().await;
    }
}

async fn ask(worker: &DispatchWorker, request: Request) -> Result<Reply, Error> {
    let give_up_at = Instant::now() + HOLDER_WITHIN;
    while Instant::now() < give_up_at {
        if let Some(lease) = Dispatch::job(&worker.service.context.log.state()).and_then(Job::lease)
        {
            let reply = timeout(ANSWER_WITHIN, ask_node(worker, lease.node, request.clone())).await;
            match reply.unwrap_or(Reply::Failed) {
                Reply::NotHolder => {}
                Reply::Failed if matches!(request, Request::Status) => {}
                reply => return Ok(reply),
            }
        }
        sleep(LOOK_EVERY).await;
    }
    let error = NodeError::new(ErrorCode::NoLeader, "no node sends pushes at the moment");
    Err(NodeError { retry: Retry::After(Duration::from_secs(1)), ..error }.into())
}

async fn ask_node(worker: &DispatchWorker, node: NodeId, request: Request) -> Reply {
    let mesh = &worker.service.context.mesh;
    if node == mesh.node() {
        return answer(worker, request).await;
    }
    let Ok(mut stream) = mesh.open_stream(node, Channel::Push).await else {
        return Reply::NotHolder;
    };
    if stream.send(&request).await.is_err() {
        return Reply::NotHolder;
    }
    stream.receive().await.ok().flatten().unwrap_or(Reply::Failed)
}

async fn answer(worker: &DispatchWorker, request: Request) -> Reply {
    let Some(dispatcher) = worker.running() else { return Reply::NotHolder };
    let Request::Send(direct, limited) = request else {
        return Reply::Status(dispatcher.holder().status());
    };
    let now = worker.service.context.log.now();
    if let Some(after) =
        limited.and_then(|by| dispatcher.holder().count_ring(&by, &direct.user, now))
    {
        return Reply::RateLimited(after);
    }
    dispatcher.send_direct(direct).await.map_or(Reply::Failed, Reply::Sent)
}
