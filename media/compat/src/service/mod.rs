//! The endpoint on one node: it authenticates a request, and carries out its action.

mod hotwords;
mod pages;
mod sub_application;
mod tasks;
mod templates;

use std::sync::Arc;

use axum::{
    Router,
    extract::{FromRef, FromRequest as _, Request, State},
    http::{HeaderMap, Method, uri::Authority},
    response::Response,
    routing::any,
};
use bytes::Bytes;
use cluster_http::{
    Reach,
    endpoint::{Anonymous, Content, Endpoint},
    handoff,
    rest::ACTIONS_PATH,
};
use media_library::{
    api::{Endpoints, MediaContext, Scope, id},
    sources::Sources,
};
use media_live::LiveTasks;
use media_tasks::{CallbackEvent, Tasks, pages::Pages};
use platform_auth::KeyGrant;
use serde_json::{Map, Value, json};

use crate::{
    Authorization, Buckets, Failure,
    action::Action,
    css::{self, Css, CssCaller},
    mapping::notification,
    signature::header,
    table::set,
    vod::{self, Vod},
};

const VERSION: &str = "2019-06-12";

const ACTIONS: Endpoint<Anonymous> = Endpoint::post(
    ACTIONS_PATH,
    Anonymous::proof_in_handler("a TC3-HMAC-SHA256 signature by an API key"),
    "Carries out the action of Tencent Cloud's API that X-TC-Action names. A refusal is a 200 too.",
)
.names_in_handler()
.accepts(Content::json::<Map<String, Value>>())
.returns(Content::json::<Map<String, Value>>());

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Compat {
    context: MediaContext,
    pub(crate) sources: Sources,
    tasks: Tasks,
    live_tasks: LiveTasks,
    pages: Pages,
    vod: Vod,
    css: Css,
}

impl Compat {
    /// Lets `tasks` write callbacks in the API's format.
    #[must_use]
    pub fn start(
        context: &MediaContext,
        sources: &Sources,
        tasks: &Tasks,
        live_tasks: &LiveTasks,
        pages: &Pages,
        vod: Vod,
        css: Css,
    ) -> Self {
        let (buckets, log) = (sources.clone(), context.log.clone());
        tasks.set_mps_writer(Arc::new(move |event: &CallbackEvent, key: Option<&str>| {
            notification::write(&buckets, event, key, log.now().into())
        }));
        Self {
            context: context.clone(),
            sources: sources.clone(),
            tasks: tasks.clone(),
            live_tasks: live_tasks.clone(),
            pages: pages.clone(),
            vod,
            css,
        }
    }

    /// Its REST API, and the description of [`Self::routes`].
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        pages::endpoints().describe(ACTIONS).with_state(self.clone())
    }

    /// Its route outside the REST API.
    pub fn routes(&self) -> Router {
        Router::new().route(ACTIONS_PATH, any(serve)).with_state(self.clone())
    }

    async fn answer(&self, request: Request) -> Result<Value, Failure> {
        if request.method() != Method::POST {
            return Err(Failure::new("UnsupportedProtocol", "only POST is supported"));
        }
        let headers = request.headers().clone();
        let authorization = Authorization::parse(&headers)?;
        let secret = self.context.keys.secret(authorization.key);
        let secret = secret.ok_or_else(|| {
            Failure::new("AuthFailure.SecretIdNotFound", "the SecretId is no API key")
        })?;
        let body = Bytes::from_request(request, &()).await;
        let body = body
            .map_err(|rejection| Failure::new("RequestSizeLimitExceeded", rejection.body_text()))?;
        let (keys, now_s) = (&self.context.keys, self.context.log.now().as_secs());
        let verify = |secret: &str| {
            authorization.verify(secret, &body, self.context.now(), handoff::is_tls(&headers))
        };
        let accepted = keys.accepted_secrets(authorization.key, now_s);
        if !accepted.iter().skip(1).any(|previous| verify(previous).is_ok()) {
            verify(&secret)?;
        }
        keys.note_use(authorization.key, now_s);
        cluster_http::rest::admit_key(&self.context.api, authorization.key)?;
        let name =
            header(&headers, "x-tc-action").ok_or_else(|| Failure::missing("X-TC-Action"))?;
        let scope = &sub_application::scope(&self.context, authorization.key, &body)?;
        let require = |grant| {
            let permitted = self.context.keys.require_grant(authorization.key, grant);
            permitted.map_err(|error| Failure::new("AuthFailure.UnauthorizedOperation", error))
        };
        let buckets = CallerBuckets { sources: &self.sources, scope };
        let version = header(&headers, "x-tc-version");
        if version == Some(css::VERSION) {
            require(KeyGrant::RoomRecord)?;
            let action = css::Action::read(&buckets, &self.css.applications(), name, &body)?;
            let reach = Reach::of_key(scope.application());
            let caller = CssCaller { key: authorization.key, reach, host: host_name(&headers) };
            return self.css.carry_out(&caller, action).await;
        }

        // Reading an action already tells which buckets exist.
        require(KeyGrant::LibraryRead)?;
        match version {
            Some(VERSION) => {
                let action = Action::read(&buckets, name, &body)?;
                require(action.grant())?;
                self.carry_out(scope, action).await
            }
            Some(vod::VERSION) => {
                let action = vod::Action::read(&buckets, name, &body)?;
                require(action.grant())?;
                self.vod.carry_out(self, scope, &origin(&headers), action).await
            }
            _ => {
                let cause = format!(
                    "X-TC-Version must be {VERSION}, {} for VOD, or {} for live streams",
                    vod::VERSION,
                    css::VERSION
                );
                Err(Failure::new("NoSuchVersion", cause))
            }
        }
    }

    async fn carry_out(&self, scope: &Scope, action: Action) -> Result<Value, Failure> {
        match action {
            Action::Start(task, kind) => self.start_task(scope, *task, kind).await,
            Action::StartLive(task) => self.start_live_task(scope, *task).await,
            Action::Probe(task) => self.probe(scope, *task).await,
            Action::DescribeTask(kind, id) => self.describe_task(scope, kind, &id).await,
            Action::Abort(kind, id) => self.abort(scope, kind, &id).await,
            Action::DescribeTasks(filter) => self.describe_tasks(scope, &filter).await,
            Action::Answer(answer) => Ok(answer),
            Action::CreateTemplate(kind, template) => {
                let template = self.tasks.put_template(scope, kind.kind, None, template).await?;
                Ok(json!({"Definition": template.number}))
            }
            Action::ModifyTemplate(kind, number, patch) => {
                self.modify_template(scope, kind, number, &patch).await
            }
            Action::DeleteTemplate(kind, number) => self.delete_template(scope, kind, number).await,
            Action::DescribeTemplates(kind, given) => {
                self.describe_templates(scope, kind, &given).await
            }
            Action::CreateSchedule(schedule) => {
                let schedule = self.tasks.create_orchestration(scope, *schedule).await?;
                Ok(json!({"ScheduleId": schedule.number}))
            }
            Action::ModifySchedule(number, given) => {
                self.modify_schedule(scope, number, &given).await
            }
            Action::SwitchSchedule { number, is_on } => {
                self.tasks.patch_orchestration(scope, number, &json!({"disabled": !is_on})).await?;
                Ok(json!({}))
            }
            Action::DeleteSchedule(number) => {
                self.tasks.delete_orchestration(scope, number).await?;
                Ok(json!({}))
            }
            Action::Hotwords(action) => self.carry_out_hotwords(scope, action).await,
            Action::DescribeSchedules(given) => self.describe_schedules(scope, &given).await,
        }
    }
}

impl FromRef<Compat> for MediaContext {
    fn from_ref(compat: &Compat) -> Self {
        compat.context.clone()
    }
}

/// The buckets as one caller names them. Several locations may share a bucket.
struct CallerBuckets<'a> {
    sources: &'a Sources,
    scope: &'a Scope,
}

impl Buckets for CallerBuckets<'_> {
    fn location(&self, bucket: &str) -> Option<String> {
        self.sources.location_of_bucket(self.scope, bucket)
    }

    fn bucket(&self, location: &str) -> (String, String) {
        Buckets::bucket(self.sources, location)
    }
}

impl Buckets for Sources {
    fn location(&self, bucket: &str) -> Option<String> {
        self.location_of_bucket(&Scope::default(), bucket)
    }

    fn bucket(&self, location: &str) -> (String, String) {
        self.bucket_of_location(location).unwrap_or_else(|| (location.to_owned(), String::new()))
    }
}

/// The status is always 200: clients take any other for a fault of the network.
async fn serve(State(compat): State<Compat>, request: Request) -> Response {
    let request_id = id::random("rq");
    let mut answer = compat.answer(request).await.unwrap_or_else(|failure| {
        tracing::debug!(request_id, code = failure.code(), "action refused");
        json!({"Error": {"Code": failure.code(), "Message": failure.to_string()}})
    });
    set(&mut answer, "RequestId", request_id);
    media_library::api::json(&json!({"Response": answer}))
}

/// The host that a request went to, without its port.
fn host_name(headers: &HeaderMap) -> String {
    let authority = header(headers, "host").and_then(|host| host.parse::<Authority>().ok());
    authority.map(|authority| authority.host().to_owned()).unwrap_or_default()
}

/// The scheme, host and prefix that a request went to. Its signature covers the host.
fn origin(headers: &HeaderMap) -> String {
    let scheme = if handoff::is_tls(headers) { "https" } else { "http" };
    let host = header(headers, "host").unwrap_or_default();
    format!("{scheme}://{host}{}", cluster_http::path_prefix::current())
}
