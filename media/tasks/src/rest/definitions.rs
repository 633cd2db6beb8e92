//! `/v1/templates` and `/v1/orchestrations`.

use axum::{extract::State, response::Response};
use media_api::{
    Endpoints, Error, LibraryRequest, Operation, PathParameters, Right, created, json, schemas,
};
use media_model::{
    live::Record,
    task::{NewTemplate, Orchestration, Template},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::tasks::value;
use crate::service::Tasks;

const TEMPLATES: &str = "/v1/templates/{kind}";
const TEMPLATE: &str = "/v1/templates/{kind}/{number}";
const ORCHESTRATIONS: &str = "/v1/orchestrations";
const ORCHESTRATION: &str = "/v1/orchestrations/{number}";

/// The templates of a kind.
#[derive(Serialize, JsonSchema)]
struct MediaTemplateList {
    /// Presets, then the library's own.
    templates: Vec<Template>,
}

/// The orchestrations of a library.
#[derive(Serialize, JsonSchema)]
struct OrchestrationList {
    /// Presets, then the library's own.
    orchestrations: Vec<Orchestration>,
}

pub(super) fn endpoints() -> Endpoints<Tasks> {
    template_endpoints().merge(orchestration_endpoints()).with_schemas(schemas!(
        NewTemplate,
        MediaTemplateList,
        OrchestrationList,
        Record
    ))
}

fn template_endpoints() -> Endpoints<Tasks> {
    let of_one = |route, request, summary| Operation::new(route, request, "Template", summary);
    let listing = "Lists the templates of a kind. Needs library: read.";
    let creating = of_one(
        ("POST", TEMPLATES),
        Some("NewTemplate"),
        "Creates a template. Needs library: admin.",
    );
    let patching = "Changes a template by a JSON merge patch. Needs library: admin.";
    let deleting = "Deletes a template, and returns it. Needs library: admin.";
    Endpoints::default()
        .route(Operation::new(("GET", TEMPLATES), None, "MediaTemplateList", listing), templates)
        .route(Operation { created: true, ..creating }, create_template)
        .route(of_one(("GET", TEMPLATE), None, "A template. Needs library: read."), template)
        .route(of_one(("PATCH", TEMPLATE), Some("NewTemplate"), patching), patch_template)
        .route(of_one(("DELETE", TEMPLATE), None, deleting), delete_template)
}

fn orchestration_endpoints() -> Endpoints<Tasks> {
    let of_one = |route, request, summary| Operation::new(route, request, "Orchestration", summary);
    let listing = "Lists the orchestrations. Needs library: read.";
    let creating = "Creates an orchestration. Needs library: admin.";
    let creating = of_one(("POST", ORCHESTRATIONS), Some("Orchestration"), creating);
    let reading = "An orchestration. Needs library: read.";
    let patching = "Changes an orchestration by a JSON merge patch. Needs library: admin.";
    let deleting = "Deletes an orchestration, and returns it. Needs library: admin.";
    Endpoints::default()
        .route(
            Operation::new(("GET", ORCHESTRATIONS), None, "OrchestrationList", listing),
            orchestrations,
        )
        .route(Operation { created: true, ..creating }, create_orchestration)
        .route(of_one(("GET", ORCHESTRATION), None, reading), orchestration)
        .route(
            of_one(("PATCH", ORCHESTRATION), Some("Orchestration"), patching),
            patch_orchestration,
        )
        .route(of_one(("DELETE", ORCHESTRATION), None, deleting), delete_orchestration)
}

async fn templates(
    State(tasks): State<Tasks>,
    PathParameters(kind): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Read)?;
    let templates = tasks.templates(scope, value("kind", &kind)?).await?;
    Ok(request.answer_with_urls(&MediaTemplateList { templates }))
}

async fn create_template(
    State(tasks): State<Tasks>,
    PathParameters(kind): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let (scope, kind) = (request.caller.require(Right::Admin)?, value("kind", &kind)?);
    Ok(created(&tasks.put_template(scope, kind, None, request.body()?).await?))
}

async fn template(
    State(tasks): State<Tasks>,
    PathParameters((kind, number)): PathParameters<(String, String)>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Read)?;
    let (kind, number) = (value("kind", &kind)?, value("number", &number)?);
    Ok(json(&tasks.template(scope, kind, number).await?))
}

async fn patch_template(
    State(tasks): State<Tasks>,
    PathParameters((kind, number)): PathParameters<(String, String)>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Admin)?;
    let (kind, number) = (value("kind", &kind)?, value("number", &number)?);
    Ok(json(&tasks.patch_template(scope, kind, number, &request.fields).await?))
}

async fn delete_template(
    State(tasks): State<Tasks>,
    PathParameters((kind, number)): PathParameters<(String, String)>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Admin)?;
    let (kind, number) = (value("kind", &kind)?, value("number", &number)?);
    let template = tasks.template(scope, kind, number).await?;
    tasks.delete_template(scope, kind, number).await?;
    Ok(json(&template))
}

async fn orchestrations(
    State(tasks): State<Tasks>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let orchestrations = tasks.orchestrations(request.caller.require(Right::Read)?).await?;
    Ok(request.answer_with_urls(&OrchestrationList { orchestrations }))
}

async fn create_orchestration(
    State(tasks): State<Tasks>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Admin)?;
    Ok(created(&tasks.create_orchestration(scope, request.body()?).await?))
}

async fn orchestration(
    State(tasks): State<Tasks>,
    PathParameters(number): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let (scope, number) = (request.caller.require(Right::Read)?, value("number", &number)?);
    Ok(json(&tasks.orchestration(scope, number).await?))
}

async fn patch_orchestration(
    State(tasks): State<Tasks>,
    PathParameters(number): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let (scope, number) = (request.caller.require(Right::Admin)?, value("number", &number)?);
    Ok(json(&tasks.patch_orchestration(scope, number, &request.fields).await?))
}

async fn delete_orchestration(
    State(tasks): State<Tasks>,
    PathParameters(number): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let (scope, number) = (request.caller.require(Right::Admin)?, value("number", &number)?);
    let orchestration = tasks.orchestration(scope, number).await?;
    tasks.delete_orchestration(scope, number).await?;
    Ok(json(&orchestration))
}
