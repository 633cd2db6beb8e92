//! The routes of tus: `/v1/uploads`.

use axum::{
    extract::State,
    http::{Method, StatusCode, header, request::Parts},
    response::{IntoResponse as _, Response},
};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints, Right, Unread},
};
use cluster_store::peer_protocol::{
    Pieces,
    upload::{authenticate, detached},
};
use platform_files::tus::{self, Chunk, Creation};
use proto::error::ErrorCode;
use state_chat::files::{FileCommand, FileId};

use super::{Api, file_id, is_in_charge, require_owner};
use crate::{
    files::{
        failures::{Outcome, count_refusal, from_tus},
        upload::progress,
    },
    rest::ChatCaller,
};

const ALL: &str = "/v1/uploads";
const ONE: &str = "/v1/uploads/{file}";

/// The handler authenticates, because a refusal must drain the body and name the version of tus.
const UPLOADER: Right<Anonymous> = Anonymous::token_in_handler("the token of a user or a back end");
const OWNER: Right<Anonymous> =
    Anonymous::token_in_handler("the token of the upload's owner, or of a back end");
const MISSING: &[ErrorCode] = &[ErrorCode::FileNotFound];

const ENDPOINTS: [Endpoint<Anonymous>; 5] = [
    Endpoint::post(
        ALL,
        UPLOADER,
        "Creates an upload by tus 1.0.0. The last segment of Location is the file's id.",
    )
    .names_in_handler(),
    Endpoint::new("HEAD", ONE, OWNER, "Returns an upload's Upload-Offset, by tus.")
        .names_in_handler()
        .errors(MISSING),
    Endpoint::patch(ONE, OWNER, "Appends to an upload, by tus.").names_in_handler().errors(MISSING),
    Endpoint::delete(ONE, OWNER, "Deletes an upload by tus, unless it is complete and sent.")
        .names_in_handler()
        .errors(MISSING),
    Endpoint::post(ONE, OWNER, "Acts as the method in X-HTTP-Method-Override.")
        .names_in_handler()
        .errors(MISSING),
];

pub(super) fn endpoints(api: &Api) -> Endpoints<Api> {
    let limits = api.limits.clone();
    let describe = move || tus::describe(limits.get().file_bytes_max);
    let endpoints = Endpoints::default().with_uploads(ALL, describe);
    ENDPOINTS.into_iter().fold(endpoints, |endpoints, endpoint| {
        endpoints.serve(endpoint.headers(tus::REQUIRED), handle)
    })
}

async fn handle(
    State(api): State<Api>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Response, Error> {
    let request = request.into_http();
    let count = |bytes| metrics::counter!("stoa_files_received_bytes_total").increment(bytes);
    let served =
        detached(api, request, count, |api, parts, body| Box::pin(serve(api, parts, body))).await;
    Ok(tus::with_version(served.inspect_err(count_refusal).into_response()))
}

async fn serve(api: &Api, parts: &mut Parts, body: &mut Pieces) -> Result<Response, Error> {
    let caller: ChatCaller = authenticate(api, parts).await?;
    tus::check_version(&parts.headers).map_err(from_tus)?;
    let Some(id) = parts.uri.path().strip_prefix(ALL).and_then(|rest| rest.strip_prefix('/'))
    else {
        return create(api, caller, Creation::parse(&parts.headers).map_err(from_tus)?, body).await;
    };
    let file = api.find_upload(file_id(id)?).await?;
    if !is_in_charge(&caller, &file) {
        return Err(ErrorCode::FileNotFound.into());
    }
    let (status, chunk) = match tus::method(&parts.method, &parts.headers) {
        Method::HEAD => (StatusCode::OK, None),
        Method::PATCH => {
            (StatusCode::NO_CONTENT, Some(Chunk::parse(&parts.headers).map_err(from_tus)?))
        }
        Method::DELETE => return terminate(api, file.id).await,
        _ => return Err(Error::MethodUnknown),
    };
    Ok((status, api.advance(&file, chunk, body).await?.headers()).into_response())
}

/// Clients also terminate uploads to tidy up, which must not take a file from its messages.
async fn terminate(api: &Api, id: FileId) -> Result<Response, Error> {
    let file = api.find(id, |_| false).await?.ok_or(ErrorCode::FileNotFound)?;
    if file.upload().is_some() || file.references == 0 {
        let file = api.submit(&FileCommand::Delete { file: id }).await?;
        Outcome::Terminated.count(file.upload().is_some().into());
    }
    Ok(StatusCode::NO_CONTENT.into_response())
}

async fn create(
    api: &Api,
    caller: ChatCaller,
    creation: Creation,
    body: &mut Pieces,
) -> Result<Response, Error> {
    caller.check_not_deleted(&api.context.chat).await?;
    require_owner(&caller)?;
    let file = api.create(caller.user, &creation).await?;
    let advanced = if creation.chunk.is_some() || creation.length == Some(0) {
        api.advance_here(file.id, creation.chunk, body).await
    } else {
        Ok(progress(&file, 0))
    };
    if advanced.is_err() {
        // The client never learns its address. If this fails too, it expires.
        let _ = api.submit(&FileCommand::Delete { file: file.id }).await;
    }
    let location = [(header::LOCATION, format!("{ALL}/{}", file.id))];
    Ok((StatusCode::CREATED, location, advanced?.headers()).into_response())
}
