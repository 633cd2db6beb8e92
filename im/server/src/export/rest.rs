//! Asking for an export, and for how far it is.

use axum::extract::{FromRef, State};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::{requests, wire::pb};
use platform_http::protojson::ProtoJson;
use proto::error::{ErrorCode, NodeError};
use state_chat::{
    exports::{self, Export, ExportCommand, ExportId, Exports, Requester, Stage},
    files::{Address, File},
};
use state_machine::jobs::JobStatus;

use crate::{Chat, ServiceContext, rest::ChatCaller};

const EXPORT: &str = "/v1/accounts/{user}/export";

const START: Endpoint<ChatCaller> = Endpoint::post(
    EXPORT,
    ChatCaller::TOKEN.and_in_handler("imAdmin for another person"),
    "Starts the export of a person's data as a ZIP file. For the user once a day, and for back \
     ends at any time.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::AccountNotFound, ErrorCode::ChatNotPermitted]);
const SHOW: Endpoint<ChatCaller> = Endpoint::get(
    EXPORT,
    ChatCaller::TOKEN.and_in_handler("imAdmin for another person"),
    "Returns how far the caller's export of a person is, and then its link, for 24 hours.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::NotFound, ErrorCode::ChatNotPermitted]);

/// The state of the handlers.
#[derive(Clone)]
struct Api(ServiceContext);

impl FromRef<Api> for Chat {
    fn from_ref(Api(context): &Api) -> Self {
        context.chat.clone()
    }
}

pub(crate) fn endpoints(context: &ServiceContext) -> Endpoints<()> {
    Endpoints::default().serve(START, start).serve(SHOW, show).with_state(Api(context.clone()))
}

async fn start(
    State(Api(context)): State<Api>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::AccountExport>, Error> {
    let id = callers_export(&request, &user)?;
    context.submit::<Exports>(&ExportCommand::Request(id.clone())).await?;
    describe(&context, &request.caller, id).await.map(ProtoJson)
}

async fn show(
    State(Api(context)): State<Api>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::AccountExport>, Error> {
    let id = callers_export(&request, &user)?;
    context.log.linearizable().await?;
    describe(&context, &request.caller, id).await.map(ProtoJson)
}

/// A back end that acts as a user has that user's export, and that user's limits.
fn callers_export(request: &ApiRequest<ChatCaller>, user: &str) -> Result<ExportId, Error> {
    request.query()?;
    let user = requests::user(&request.caller.reach, "user", user)?;
    match &request.caller.user {
        None => Ok(ExportId { user, requester: Requester::Backend }),
        Some(caller) if *caller == user => Ok(ExportId { user, requester: Requester::User }),
        Some(_) => Err(NodeError::from(ErrorCode::ChatNotPermitted).into()),
    }
}

async fn describe(
    context: &ServiceContext,
    caller: &ChatCaller,
    id: ExportId,
) -> Result<pb::AccountExport, Error> {
    let (wanted, now) = (id.clone(), context.log.log_time());
    let found = context.log.read(move |rows| {
        let export = exports::get(rows, &wanted).filter(|export| export.expires_at > now)?;
        let file = export.ready_file(rows);
        Some((export, file))
    });
    let missing = || NodeError::new(ErrorCode::NotFound, "there is no export, or its time is over");
    let (export, file): (Export, Option<File>) = found.await?.ok_or_else(missing)?;

    let described = pb::AccountExport {
        user: id.user.to_string(),
        requested_at: export.requested_at.0,
        ..pb::AccountExport::default()
    };
    let Some(file) = file else {
        return Ok(match failure(context, &id, &export) {
            Some(error) => pb::AccountExport { state: "failed".into(), error, ..described },
            None => pb::AccountExport { state: "preparing".into(), ..described },
        });
    };

    let mut links = caller.links(&context.chat);
    if let Some(token) = caller.token() {
        links = links.ending_with_login(&context.chat.link_login(token).await?);
    }

    let left = export.expires_at.since(now);
    Ok(pb::AccountExport {
        state: "ready".into(),
        url: links.sign_for(Address::original(file.id), &file.name, left),
        bytes: file.charged_bytes,
        expires_at: export.expires_at.0,
        ..described
    })
}

/// Why an export without a file will get none.
fn failure(context: &ServiceContext, id: &ExportId, export: &Export) -> Option<String> {
    if let Stage::Ready(_) = export.stage {
        return Some("its file is lost".into());
    }

    match id.job(&context.log.state()).map(|job| &job.status) {
        Some(JobStatus::Finished { result: Err(error), .. }) => Some(error.clone()),
        // If the job has succeeded, the row was read a moment before.
        Some(JobStatus::Queued { .. } | JobStatus::Running(_) | JobStatus::Finished { .. }) => None,
        None => Some("it could not be written".into()),
    }
}
