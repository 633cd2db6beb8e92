//! `/v1/tasks`.

use std::{collections::BTreeMap, time::Duration};

use axum::{extract::State, response::Response};
use media_api::{
    Endpoints, Error, LibraryRequest, Operation, PathParameters, Right, created, invalid, json,
    schemas,
};
use media_model::{
    step::Step,
    task::{NewTask, Task},
    unit::Seconds,
};
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};

use crate::{requests::TaskQuery, service::Tasks};

/// Longer waits end here, before the gateway would cut the request off.
const WAIT_MAX: Duration = Duration::from_secs(25);
const LIST_QUERY: &[&str] = &["state", "asset", "prepare", "after", "limit"];
const WAIT_QUERY: &[&str] = &["wait"];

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
    let of_task = |route, request, summary| Operation::new(route, request, "Task", summary);
    let creating = of_task(
        ("POST", "/v1/tasks"),
        Some("NewTask"),
        "Starts a task, and with wait answers at its end, within 25 s. Needs library: write.",
    );
    let listing = Operation::new(
        ("GET", "/v1/tasks"),
        None,
        "TaskList",
        "Lists tasks, newest first; with prepare=true, preparations. Needs library: read.",
    );
    let reading = of_task(
        ("GET", "/v1/tasks/{id}"),
        None,
        "A task; with wait, at its end or after that time, at most 25 s. Needs library: read.",
    );
    let cancelling = "Cancels the steps that wait or run. Needs library: write.";
    let restarting = "Repeats the steps that failed or were cancelled. Needs library: write.";
    Endpoints::default()
        .route(Operation { keyed: true, created: true, query: WAIT_QUERY, ..creating }, create)
        .route(Operation { query: LIST_QUERY, ..listing }, list)
        .route(Operation { query: WAIT_QUERY, ..reading }, read)
        .route(of_task(("DELETE", "/v1/tasks/{id}"), None, cancelling), cancel)
        .route(of_task(("POST", "/v1/tasks/{id}/restart"), None, restarting), restart)
        .with_schemas(schemas!(NewTask, TaskList, Step))
}

async fn create(State(tasks): State<Tasks>, request: LibraryRequest) -> Result<Response, Error> {
    let (scope, wait) = (request.caller.require(Right::Write)?, wait(&request)?);
    let (mut task, _) = tasks.create(scope, &request.new_id("TK")?, request.body()?).await?;
    if let Some(within) = wait {
        task = tasks.wait(scope, &task.id, within).await?;
    }
    Ok(created(&task))
}

async fn list(State(tasks): State<Tasks>, request: LibraryRequest) -> Result<Response, Error> {
    let (scope, given) = (request.caller.require(Right::Read)?, request.query(LIST_QUERY)?);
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
    Ok(request.answer_with_urls(&TaskList { tasks, next }))
}

async fn read(
    State(tasks): State<Tasks>,
    PathParameters(id): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Read)?;
    Ok(request.answer_with_urls(&match wait(&request)? {
        Some(within) => tasks.wait(scope, &id, within).await?,
        None => tasks.task(scope, &id).await?,
    }))
}

async fn cancel(
    State(tasks): State<Tasks>,
    PathParameters(id): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    Ok(json(&tasks.cancel(request.caller.require(Right::Write)?, &id).await?))
}

async fn restart(
    State(tasks): State<Tasks>,
    PathParameters(id): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    Ok(json(&tasks.restart(request.caller.require(Right::Write)?, &id).await?))
}

fn wait(request: &LibraryRequest) -> Result<Option<Duration>, Error> {
    let wait: Option<Seconds> = parameter(&request.query(WAIT_QUERY)?, "wait")?;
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
