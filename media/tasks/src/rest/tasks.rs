//! `/v1/tasks`.

use std::{collections::BTreeMap, time::Duration};

use axum::{Json, extract::State, http::StatusCode, response::IntoResponse as _};
use media_library::api::{
    ApiRequest, Created, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson,
    LibraryRequestExt as _, PathParameters, Reply, invalid, schemas,
};
use media_model::{
    step::Step,
    task::{NewTask, Task},
    unit::Seconds,
};
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};

use crate::{requests::TaskQuery, service::Tasks};

/// Longer waits end here, before the gateway would cut the request off.
const WAIT_MAX: Duration = Duration::from_secs(25);
const ALL: &str = "/v1/tasks";
const ONE: &str = "/v1/tasks/{id}";

const CREATE: Endpoint<LibraryCaller> = Endpoint::post(
    ALL,
    LibraryCaller::WRITE,
    "Starts a task, and with wait answers at its end, within 25 s.",
)
.names_in_token()
.query(&["wait"])
.idempotency_key();
const LIST: Endpoint<LibraryCaller> = Endpoint::get(
    ALL,
    LibraryCaller::READ,
    "Lists tasks, newest first; with prepare=true, preparations.",
)
.names_in_token()
.query(&["state", "asset", "prepare", "after", "limit"]);
const READ: Endpoint<LibraryCaller> = Endpoint::get(
    ONE,
    LibraryCaller::READ,
    "A task; with wait, at its end or after that time, at most 25 s.",
)
.names_in_token()
.query(&["wait"])
.errors(&[ErrorCode::TaskNotFound]);
const CANCEL: Endpoint<LibraryCaller> =
    Endpoint::delete(ONE, LibraryCaller::WRITE, "Cancels the steps that wait or run.")
        .names_in_token()
        .errors(&[ErrorCode::TaskNotFound]);
const RESTART: Endpoint<LibraryCaller> = Endpoint::post(
    "/v1/tasks/{id}/restart",
    LibraryCaller::WRITE,
    "Repeats the steps that failed or were cancelled.",
)
.names_in_token()
.errors(&[ErrorCode::TaskNotFound]);
const REFRESH: Endpoint<LibraryCaller> = Endpoint::post(
    "/v1/assets/{id}/refresh",
    LibraryCaller::WRITE,
    "Starts a task that makes an asset's outdated translations, summaries and dubs again. Without \
     any, the answer is 204.",
)
.names_in_token()
.query(&["wait"])
.idempotency_key()
.errors(&[ErrorCode::AssetNotFound]);

/// A page of tasks.
#[derive(Serialize, JsonSchema)]
struct TaskList {
    /// Newest first.
    tasks: Vec<Task>,
    /// The `after` of the next page; absent: this is the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

pub(super) fn endpoints() -> Endpoints<Tasks> {
    Endpoints::default()
        .serve(CREATE, create)
        .serve(LIST, list)
        .serve(READ, read)
        .serve(CANCEL, cancel)
        .serve(RESTART, restart)
        .serve(REFRESH, refresh)
        .with_schemas(schemas!(Step))
}

async fn create(
    State(tasks): State<Tasks>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewTask>>,
) -> Result<Created<Json<Task>>, Error> {
    let scope = request.caller.scope();
    let wait = wait(&request.query()?)?;
    let (mut task, _) = tasks.create(scope, &request.new_id("TK")?, request.body()?).await?;
    if let Some(within) = wait {
        task = tasks.wait(scope, &task.id, within).await?;
    }
    Ok(Created(Json(task)))
}

async fn list(
    State(tasks): State<Tasks>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<TaskList>>, Error> {
    let scope = request.caller.scope();
    let given = request.query()?;
    let states = given.get("state").into_iter().flat_map(|states| states.split(','));
    let states = states.filter(|state| !state.is_empty()).map(|state| value("state", state));
    let query = TaskQuery {
        states: states.collect::<Result<_, _>>()?,
        asset: parameter(&given, "asset")?,
        after: parameter(&given, "after")?,
        limit: parameter(&given, "limit")?.unwrap_or_default(),
    };
    let is_preparation = parameter(&given, "prepare")?.unwrap_or_default();
    let (tasks, next) = tasks.list_class(scope, &query, is_preparation).await?;
    Ok(request.reply_with_urls(&TaskList { tasks, next }))
}

async fn read(
    State(tasks): State<Tasks>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<Task>>, Error> {
    let scope = request.caller.scope();
    Ok(request.reply_with_urls(&match wait(&request.query()?)? {
        Some(within) => tasks.wait(scope, &id, within).await?,
        None => tasks.task(scope, &id).await?,
    }))
}

async fn cancel(
    State(tasks): State<Tasks>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Task>, Error> {
    Ok(Json(tasks.cancel(request.caller.scope(), &id).await?))
}

async fn restart(
    State(tasks): State<Tasks>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Task>, Error> {
    Ok(Json(tasks.restart(request.caller.scope(), &id).await?))
}

async fn refresh(
    State(tasks): State<Tasks>,
    PathParameters(asset): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<Task>>, Error> {
    let scope = request.caller.scope();
    let wait = wait(&request.query()?)?;
    let Some(mut task) = tasks.refresh(scope, &request.new_id("TK")?, &asset).await? else {
        return Ok(Reply::encoded(StatusCode::NO_CONTENT.into_response()));
    };
    if let Some(within) = wait {
        task = tasks.wait(scope, &task.id, within).await?;
    }
    Ok(Reply::new(Json(task)))
}

fn wait(query: &BTreeMap<String, String>) -> Result<Option<Duration>, Error> {
    let wait: Option<Seconds> = parameter(query, "wait")?;
    Ok(wait.map(|wait| wait.duration().min(WAIT_MAX)))
}

/// A query parameter; an empty one is absent.
fn parameter<T: DeserializeOwned>(
    given: &BTreeMap<String, String>,
    name: &str,
) -> Result<Option<T>, Error> {
    given.get(name).filter(|text| !text.is_empty()).map(|text| value(name, text)).transpose()
}

/// Reads a text of a path or a query.
pub(super) fn value<T: DeserializeOwned>(name: &str, text: &str) -> Result<T, Error> {
    media_model::json::read(&text.into()).map_err(|error| invalid(error.within(name)))
}
