//! `POST /v1/pages/action`.

use std::borrow::Cow;

use axum::{Json, extract::State};
use media_library::api::{
    ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryRequestExt as _, Right, Scope,
};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::Value;

use super::{CallerBuckets, Compat};
use crate::{
    mapping::pages::{self, PageRequest},
    procedure::orchestration_named,
    table::Reader,
};

const ACT: Endpoint<LibraryCaller> = Endpoint::post(
    "/v1/pages/action",
    LibraryCaller::READ.and_in_handler("library: write or nodeAdmin for all but Describe"),
    "Starts, controls or describes a page recording, with the bodies of Tencent Cloud's recorder.",
)
.names_in_token()
.idempotency_key();

/// The body of a request, which the tables of `mapping` read.
enum PageActionRequest {}

/// The body of a response, which they write.
#[derive(Serialize)]
struct PageActionStatus(Value);

impl JsonSchema for PageActionRequest {
    fn schema_name() -> Cow<'static, str> {
        "PageActionRequest".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let actions = ["Start", "Pause", "Resume", "Refresh", "Stop", "Describe"];
        json_schema!({
            "type": "object",
            "properties": {"Action": {"type": "string", "enum": actions}, "Data": {"type": "object"}},
        })
    }
}

impl JsonSchema for PageActionStatus {
    fn schema_name() -> Cow<'static, str> {
        "PageActionStatus".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object",
            "properties": {
                "TaskID": {"type": "string"},
                "Status": {"type": "string"},
                "Videos": {"type": "array", "items": {"type": "object"}},
            },
        })
    }
}

pub(super) fn endpoints() -> Endpoints<Compat> {
    Endpoints::default().serve(ACT, act)
}

async fn act(
    State(compat): State<Compat>,
    request: ApiRequest<LibraryCaller, Json<PageActionRequest>>,
) -> Result<Json<PageActionStatus>, Error> {
    let scope = request.caller.scope();
    let default_bucket = compat.sources.only_writable_bucket(scope);
    let buckets = CallerBuckets { sources: &compat.sources, scope };
    let reader = Reader::new(&buckets);
    let fields = Value::Object(request.fields.clone());
    let asked = pages::request(reader, &fields, default_bucket.as_deref())?;
    if !matches!(asked, PageRequest::Describe(_)) {
        request.caller.require(Right::Write)?;
    }
    let page = match asked {
        PageRequest::Start(mut page, procedure) => {
            if let Some(name) = procedure {
                page.asset.orchestration = Some(orchestration(&compat, scope, &name).await?);
            }
            let id = request.new_id(media_tasks::pages::ID_PREFIX)?;
            compat.pages.create(&request.caller, &id, *page).await?.0
        }
        PageRequest::Describe(id) => compat.pages.page(scope, &id).await?,
        PageRequest::Control(id, action) => compat.pages.control(scope, &id, action).await?,
    };
    Ok(Json(PageActionStatus(pages::describe(&page))))
}

async fn orchestration(compat: &Compat, scope: &Scope, name: &str) -> Result<u32, Error> {
    let unknown = || {
        Error::field("Data.Output.Vod.ProcedureInfo.Procedure", "there is no such orchestration")
    };
    orchestration_named(&compat.tasks, scope, name).await?.ok_or_else(unknown)
}
