//! `/v1/pages`.

use axum::{
    Json,
    extract::{FromRef, State},
    http::{StatusCode, header},
    response::{IntoResponse as _, Response},
};
use media_library::api::{
    ApiRequest, Created, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson,
    LibraryRequestExt as _, MediaContext, PathParameters, Reply, invalid,
};
use media_model::FieldError;
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pages::{ID_PREFIX, NewPageRecording, PageAction, PageRecording, PageState, Pages};

const LIMIT_MAX: usize = 500;
const ALL: &str = "/v1/pages";
const NOT_FOUND: &[ErrorCode] = &[ErrorCode::TaskNotFound];

const CREATE: Endpoint<LibraryCaller> =
    Endpoint::post(ALL, LibraryCaller::WRITE, "Records a web page.")
        .names_in_token()
        .idempotency_key();
const LIST: Endpoint<LibraryCaller> =
    Endpoint::get(ALL, LibraryCaller::READ, "Lists page recordings.")
        .names_in_token()
        .query(&["state", "after", "limit"]);
const READ: Endpoint<LibraryCaller> =
    Endpoint::get("/v1/pages/{id}", LibraryCaller::READ, "A page recording.")
        .names_in_token()
        .errors(NOT_FOUND);
const PICTURE: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/pages/{id}/picture",
    LibraryCaller::READ,
    "What the page of a recording shows now, as a JPEG.",
)
.names_in_token()
.errors(NOT_FOUND);

/// Page recordings, newest first.
#[derive(Serialize, JsonSchema)]
struct PageRecordingList {
    pages: Vec<PageRecording>,
    /// The `after` of the next request, if there are more.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

impl FromRef<Pages> for MediaContext {
    fn from_ref(pages: &Pages) -> Self {
        pages.host.context.clone()
    }
}

pub(crate) fn endpoints(pages: &Pages) -> Endpoints<()> {
    let mut endpoints = Endpoints::default()
        .serve(CREATE, create)
        .serve(LIST, list)
        .serve(READ, read)
        .serve(PICTURE, picture);
    for (path, action, summary) in [
        ("/v1/pages/{id}/pause", PageAction::Pause, "Pauses a page recording."),
        ("/v1/pages/{id}/resume", PageAction::Resume, "Resumes a page recording without a gap."),
        ("/v1/pages/{id}/refresh", PageAction::Refresh, "Loads the page of a recording again."),
        ("/v1/pages/{id}/stop", PageAction::Stop, "Ends a page recording."),
    ] {
        let handler = move |pages: State<Pages>,
                            id: PathParameters<String>,
                            request: ApiRequest<LibraryCaller>| {
            control(pages, id, request, action)
        };
        let endpoint =
            Endpoint::post(path, LibraryCaller::WRITE, summary).names_in_token().errors(NOT_FOUND);
        endpoints = endpoints.serve(endpoint, handler);
    }
    endpoints.with_state(pages.clone())
}

async fn create(
    State(pages): State<Pages>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewPageRecording>>,
) -> Result<Reply<Created<Json<PageRecording>>>, Error> {
    let id = request.new_id(ID_PREFIX)?;
    let (page, is_new) = pages.create(&request.caller, &id, request.body()?).await?;
    let status = if is_new { StatusCode::CREATED } else { StatusCode::OK };
    Ok(Reply::new(Created(Json(page))).with_status(status))
}

async fn list(
    State(pages): State<Pages>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<PageRecordingList>, Error> {
    #[derive(Deserialize)]
    struct Query {
        state: Option<PageState>,
        after: Option<String>,
        limit: Option<usize>,
    }
    let scope = request.caller.scope();
    let mut query = request.query()?;
    query.retain(|_, value| !value.is_empty());
    let query: Query = media_model::json::read(&serde_json::json!(query)).map_err(invalid)?;
    let limit = query.limit.unwrap_or(50);
    if !(1..=LIMIT_MAX).contains(&limit) {
        return Err(invalid(FieldError::new("limit", "must be from 1 to 500")));
    }
    pages.host.context.log.linearizable().await?;
    let mut rows = pages.host.rows(scope);
    if let Some(after) = query.after {
        let unknown = || invalid(FieldError::new("after", "there is no such page recording"));
        rows.drain(..=rows.iter().position(|row| row.page.id == after).ok_or_else(unknown)?);
    }
    rows.retain(|row| query.state.is_none_or(|state| state == row.page.state));
    let next = rows.get(limit - 1).filter(|_| rows.len() > limit).map(|last| last.page.id.clone());
    rows.truncate(limit);
    let pages = pages.host.all_current(rows).await.into_iter().map(|row| row.page).collect();
    Ok(Json(PageRecordingList { pages, next }))
}

async fn read(
    State(pages): State<Pages>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<PageRecording>, Error> {
    Ok(Json(pages.page(request.caller.scope(), &id).await?))
}

async fn picture(
    State(pages): State<Pages>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Response, Error> {
    let jpeg = pages.picture(request.caller.scope(), &id).await?;
    let head = [(header::CONTENT_TYPE, "image/jpeg"), (header::CACHE_CONTROL, "no-store")];
    Ok((head, jpeg).into_response())
}

async fn control(
    State(pages): State<Pages>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
    action: PageAction,
) -> Result<Json<PageRecording>, Error> {
    Ok(Json(pages.control(request.caller.scope(), &id, action).await?))
}
