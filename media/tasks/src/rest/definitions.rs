//! `/v1/templates` and `/v1/orchestrations`.

use axum::{Json, extract::State};
use media_library::api::{
    ApiRequest, Created, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson,
    LibraryRequestExt as _, PathParameters, Reply, schemas,
};
use media_model::{
    live::Record,
    task::{NewTemplate, Orchestration, Template},
};
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::Serialize;

use super::tasks::value;
use crate::service::Tasks;

const TEMPLATES: &str = "/v1/templates/{kind}";
const TEMPLATE: &str = "/v1/templates/{kind}/{number}";
const ORCHESTRATIONS: &str = "/v1/orchestrations";
const ORCHESTRATION: &str = "/v1/orchestrations/{number}";

const LIST_TEMPLATES: Endpoint<LibraryCaller> =
    Endpoint::get(TEMPLATES, LibraryCaller::READ, "Lists the templates of a kind.")
        .names_in_token();
const CREATE_TEMPLATE: Endpoint<LibraryCaller> =
    Endpoint::post(TEMPLATES, LibraryCaller::ADMIN, "Creates a template.").names_in_token();
const GET_TEMPLATE: Endpoint<LibraryCaller> =
    Endpoint::get(TEMPLATE, LibraryCaller::READ, "A template.")
        .names_in_token()
        .errors(&[ErrorCode::TemplateNotFound]);
const PATCH_TEMPLATE: Endpoint<LibraryCaller> =
    Endpoint::patch(TEMPLATE, LibraryCaller::ADMIN, "Changes a template by a JSON merge patch.")
        .names_in_token()
        .errors(&[ErrorCode::TemplateNotFound]);
const DELETE_TEMPLATE: Endpoint<LibraryCaller> =
    Endpoint::delete(TEMPLATE, LibraryCaller::ADMIN, "Deletes a template, and returns it.")
        .names_in_token()
        .errors(&[ErrorCode::TemplateNotFound]);

const LIST_ORCHESTRATIONS: Endpoint<LibraryCaller> =
    Endpoint::get(ORCHESTRATIONS, LibraryCaller::READ, "Lists the orchestrations.")
        .names_in_token();
const CREATE_ORCHESTRATION: Endpoint<LibraryCaller> =
    Endpoint::post(ORCHESTRATIONS, LibraryCaller::ADMIN, "Creates an orchestration.")
        .names_in_token()
        .errors(&[ErrorCode::SourceRefused]);
const GET_ORCHESTRATION: Endpoint<LibraryCaller> =
    Endpoint::get(ORCHESTRATION, LibraryCaller::READ, "An orchestration.")
        .names_in_token()
        .errors(&[ErrorCode::OrchestrationNotFound]);
const PATCH_ORCHESTRATION: Endpoint<LibraryCaller> = Endpoint::patch(
    ORCHESTRATION,
    LibraryCaller::ADMIN,
    "Changes an orchestration by a JSON merge patch.",
)
.names_in_token()
.errors(&[ErrorCode::OrchestrationNotFound]);
const DELETE_ORCHESTRATION: Endpoint<LibraryCaller> = Endpoint::delete(
    ORCHESTRATION,
    LibraryCaller::ADMIN,
    "Deletes an orchestration, and returns it.",
)
.names_in_token()
.errors(&[ErrorCode::OrchestrationNotFound]);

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
    Endpoints::default()
        .serve(LIST_TEMPLATES, templates)
        .serve(CREATE_TEMPLATE, create_template)
        .serve(GET_TEMPLATE, template)
        .serve(PATCH_TEMPLATE, patch_template)
        .serve(DELETE_TEMPLATE, delete_template)
        .serve(LIST_ORCHESTRATIONS, orchestrations)
        .serve(CREATE_ORCHESTRATION, create_orchestration)
        .serve(GET_ORCHESTRATION, orchestration)
        .serve(PATCH_ORCHESTRATION, patch_orchestration)
        .serve(DELETE_ORCHESTRATION, delete_orchestration)
        .with_schemas(schemas!(Record))
}

async fn templates(
    State(tasks): State<Tasks>,
    PathParameters(kind): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<MediaTemplateList>>, Error> {
    let scope = request.caller.scope();
    let templates = tasks.templates(scope, value("kind", &kind)?).await?;
    Ok(request.reply_with_urls(&MediaTemplateList { templates }))
}

async fn create_template(
    State(tasks): State<Tasks>,
    PathParameters(kind): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewTemplate>>,
) -> Result<Created<Json<Template>>, Error> {
    let scope = request.caller.scope();
    let kind = value("kind", &kind)?;
    Ok(Created(Json(tasks.put_template(scope, kind, None, request.body()?).await?)))
}

async fn template(
    State(tasks): State<Tasks>,
    PathParameters((kind, number)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Template>, Error> {
    let scope = request.caller.scope();
    let kind = value("kind", &kind)?;
    let number = value("number", &number)?;
    Ok(Json(tasks.template(scope, kind, number).await?))
}

async fn patch_template(
    State(tasks): State<Tasks>,
    PathParameters((kind, number)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewTemplate>>,
) -> Result<Json<Template>, Error> {
    let scope = request.caller.scope();
    let kind = value("kind", &kind)?;
    let number = value("number", &number)?;
    Ok(Json(tasks.patch_template(scope, kind, number, &request.fields.into()).await?))
}

async fn delete_template(
    State(tasks): State<Tasks>,
    PathParameters((kind, number)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Template>, Error> {
    let scope = request.caller.scope();
    let kind = value("kind", &kind)?;
    let number = value("number", &number)?;
    let template = tasks.template(scope, kind, number).await?;
    tasks.delete_template(scope, kind, number).await?;
    Ok(Json(template))
}

async fn orchestrations(
    State(tasks): State<Tasks>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<OrchestrationList>>, Error> {
    let orchestrations = tasks.orchestrations(request.caller.scope()).await?;
    Ok(request.reply_with_urls(&OrchestrationList { orchestrations }))
}

async fn create_orchestration(
    State(tasks): State<Tasks>,
    request: ApiRequest<LibraryCaller, LibraryJson<Orchestration>>,
) -> Result<Created<Json<Orchestration>>, Error> {
    let scope = request.caller.scope();
    Ok(Created(Json(tasks.create_orchestration(scope, request.body()?).await?)))
}

async fn orchestration(
    State(tasks): State<Tasks>,
    PathParameters(number): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Orchestration>, Error> {
    let scope = request.caller.scope();
    let number = value("number", &number)?;
    Ok(Json(tasks.orchestration(scope, number).await?))
}

async fn patch_orchestration(
    State(tasks): State<Tasks>,
    PathParameters(number): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<Orchestration>>,
) -> Result<Json<Orchestration>, Error> {
    let scope = request.caller.scope();
    let number = value("number", &number)?;
    Ok(Json(tasks.patch_orchestration(scope, number, &request.fields.into()).await?))
}

async fn delete_orchestration(
    State(tasks): State<Tasks>,
    PathParameters(number): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Orchestration>, Error> {
    let scope = request.caller.scope();
    let number = value("number", &number)?;
    let orchestration = tasks.orchestration(scope, number).await?;
    tasks.delete_orchestration(scope, number).await?;
    Ok(Json(orchestration))
}
