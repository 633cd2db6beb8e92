//! The routes below `/v1/streams/{stream}/tasks`.

use axum::{
    Json,
    extract::{FromRef, State},
    http::StatusCode,
};
use cluster_http::endpoint;
use media_library::api::{
    ApiRequest, Created, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson,
    LibraryRequestExt as _, MediaContext, PathParameters, Reply, Right, Scope, schemas,
};
use media_model::{inspection::Inspect, live::Record};
use proto::error::{ErrorCode, NodeError};

use crate::{
    ID_PREFIX, LiveCaptioned, LiveFinding, LivePassageList, LiveRecorded, LiveReviewed,
    LiveSnapshotTaken, LiveTask, LiveTaskList, LiveTasks, NewLiveTask, captions,
};

const ALL: &str = "/v1/streams/{stream}/tasks";
const ONE: &str = "/v1/streams/{stream}/tasks/{task}";
const PASSAGES: &str = "/v1/streams/{stream}/tasks/{task}/passages";

/// Who may start and end tasks. Streams belong to no library, so a token that may only upload must
/// not record them.
const MANAGER: endpoint::Right<LibraryCaller> = LibraryCaller::right(
    "library: admin, nodeAdmin, or library: write with roomRecord for all rooms",
    |caller, _| {
        caller.require(Right::Write)?;
        if caller.require(Right::Admin).is_ok() { Ok(()) } else { caller.require_record_all() }
    },
);

const CREATE: Endpoint<LibraryCaller> = Endpoint::post(
    ALL,
    MANAGER.and_in_handler("roomRecord for all rooms to review a stream of the cluster"),
    "Starts a task on a live stream, such as a recording, captions or a review.",
)
.names_in_handler()
.idempotency_key()
.errors(&[ErrorCode::TooManyTasks]);
const LIST: Endpoint<LibraryCaller> =
    Endpoint::get(ALL, LibraryCaller::READ, "Lists a stream's tasks.").names_in_path();
const READ: Endpoint<LibraryCaller> = Endpoint::get(
    ONE,
    LibraryCaller::READ,
    "Reads a stream's task. The response has its state, and its latest 100 findings and files.",
)
.names_in_path()
.errors(&[ErrorCode::TaskNotFound]);
const END: Endpoint<LibraryCaller> = Endpoint::delete(ONE, MANAGER, "Ends a stream's task.")
    .names_in_path()
    .errors(&[ErrorCode::TaskNotFound]);
const READ_PASSAGES: Endpoint<LibraryCaller> = Endpoint::get(
    PASSAGES,
    LibraryCaller::READ,
    "Reads the parts and highlights that a stream's task has found.",
)
.names_in_path()
.errors(&[ErrorCode::TaskNotFound]);

impl FromRef<LiveTasks> for MediaContext {
    fn from_ref(tasks: &LiveTasks) -> Self {
        tasks.node.context.clone()
    }
}

pub(crate) fn endpoints() -> Endpoints<LiveTasks> {
    Endpoints::default()
        .serve(CREATE, create)
        .serve(LIST, list)
        .serve(READ, read)
        .serve(END, end)
        .serve(READ_PASSAGES, passages)
        .describe(captions::ROUTE)
        .with_schemas(schemas!(
            LiveCaptioned,
            LiveFinding,
            LiveRecorded,
            LiveReviewed,
            LiveSnapshotTaken,
            Inspect,
            Record
        ))
}

async fn of_stream(
    tasks: &LiveTasks,
    scope: &Scope,
    stream: &str,
    id: &str,
) -> Result<LiveTask, Error> {
    let task = Some(tasks.task(scope, id).await?).filter(|task| task.stream == stream);
    task.ok_or_else(|| NodeError::from(ErrorCode::TaskNotFound).into())
}

async fn create(
    State(tasks): State<LiveTasks>,
    PathParameters(stream): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewLiveTask>>,
) -> Result<Reply<Created<Json<LiveTask>>>, Error> {
    let scope = request.caller.scope();
    let id = request.new_id(ID_PREFIX)?;
    let new = request.body()?;
    // A review may ban the stream.
    if new.review.is_some() && new.url.is_none() {
        request.caller.require_record_all()?;
    }
    let (task, is_new) = tasks.create(scope, &id, &stream, new).await?;
    let status = if is_new { StatusCode::CREATED } else { StatusCode::OK };
    Ok(Reply::new(Created(Json(task))).with_status(status))
}

async fn list(
    State(tasks): State<LiveTasks>,
    PathParameters(stream): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<LiveTaskList>, Error> {
    let tasks = tasks.list(request.caller.scope(), Some(&stream)).await?;
    Ok(Json(LiveTaskList { tasks }))
}

async fn read(
    State(tasks): State<LiveTasks>,
    PathParameters((stream, id)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<LiveTask>, Error> {
    Ok(Json(of_stream(&tasks, request.caller.scope(), &stream, &id).await?))
}

async fn passages(
    State(tasks): State<LiveTasks>,
    PathParameters((stream, id)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<LivePassageList>, Error> {
    let scope = request.caller.scope();
    of_stream(&tasks, scope, &stream, &id).await?;
    Ok(Json(LivePassageList { pieces: tasks.passages(scope, &id).await? }))
}

async fn end(
    State(tasks): State<LiveTasks>,
    PathParameters((stream, id)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<LiveTask>, Error> {
    let scope = request.caller.scope();
    of_stream(&tasks, scope, &stream, &id).await?;
    Ok(Json(tasks.end(scope, &id).await?))
}
