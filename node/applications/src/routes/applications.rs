//! `/v1/applications`.

use axum::{Json, extract::State, response::NoContent};
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Created, Endpoint, Endpoints, PathParameters, Reply},
    json,
};
use platform_outbound::HttpUrl;
use proto::{
    application::Limit,
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    store::View,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};
use state_machine::{
    application_limits::metered_use,
    application_table::Application,
    applications::{ApplicationChange, ApplicationCommand, Applications},
    dates::month_of,
    reservations,
    usage_table::{self, Meter, Period},
};
use state_streams::stream_sessions::{self, Session, SessionState};

use super::{Customers, READER, fields::Fields, keys::ApiKey, visible};
use crate::{
    adoption, config,
    keyring::Keyring,
    vault::Sealed,
    webhook_urls::{self, WebhookUrl},
};

/// Most webhook addresses of one stored application. The cluster has 64 for all.
const WEBHOOK_URLS_MAX: usize = 4;
const WEBHOOK_URL_BYTES_MAX: usize = 2_048;

const ALL: &str = "/v1/applications";
const ONE: &str = "/v1/applications/{application}";

const LIST: Endpoint<ApiCaller> =
    Endpoint::get(ALL, READER, "Lists the applications, with their limits.").names_in_handler();
const CREATE: Endpoint<ApiCaller> = Endpoint::post(
    ALL,
    ApiCaller::NODE_ADMIN,
    "Makes an application for all nodes, with its first API key. Only this answer shows the key's \
     secret.",
)
.errors(&[ErrorCode::NameTaken, ErrorCode::TooMany, ErrorCode::PreconditionFailed]);
const CHANGE: Endpoint<ApiCaller> = Endpoint::patch(
    ONE,
    ApiCaller::NODE_ADMIN,
    "Suspends or resumes an application, or changes the settings of one that the cluster stores.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::TooMany, ErrorCode::PreconditionFailed]);
const ROTATE_SEED: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/applications/{application}/rotate-seed",
    ApiCaller::NODE_ADMIN,
    "Gives an application a new seed, which ends the stream keys and signed URLs of its streams, and \
     the URLs of assets that its keys have asked for.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::PreconditionFailed]);
const DELETE: Endpoint<ApiCaller> = Endpoint::delete(
    ONE,
    ApiCaller::NODE_ADMIN,
    "Deletes an application that is suspended or removed, with its keys. One that has data needs \
     `erase=true`. It is listed as `deleting` until all its data is gone. Its usage stays, and its \
     prefix is never free again.",
)
.query(&["erase"])
.errors(&[ErrorCode::NotFound, ErrorCode::PreconditionFailed]);

#[derive(Serialize, JsonSchema)]
struct ApplicationList {
    applications: Vec<ApplicationStatus>,
}

#[derive(Serialize, JsonSchema)]
struct CreatedApplication {
    application: ApplicationStatus,
    key: ApiKey,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct ApplicationStatus {
    name: String,
    /// The names of the API keys that are confined to it, and not revoked.
    keys: Vec<String>,
    /// Whether it came from the files, and the leader's configuration lacks it.
    removed: bool,
    /// `active`, `suspended` or `deleting`.
    state: &'static str,
    /// `cluster`, or `file` if a section of the configuration has its settings.
    source: &'static str,
    /// Whether anybody may create a chat account with its prefix.
    sign_up: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    sub_app_id: Option<u64>,
    /// Those of a stored application. Only admins see them, because they may hold credentials.
    #[serde(skip_serializing_if = "Option::is_none")]
    webhook_urls: Option<Vec<String>>,
    limits: Vec<ApplicationLimitStatus>,
}

#[derive(Serialize, JsonSchema)]
struct ApplicationLimitStatus {
    /// Its key in the configuration.
    name: &'static str,
    maximum: u64,
    /// Now, or in this month. Uploads that have begun count as stored.
    used: u64,
}

/// What is absent stays as it is.
#[derive(JsonSchema)]
#[serde(rename_all = "camelCase")]
struct ApplicationSettings {
    /// Numbers by the limits' keys in the configuration, such as `participants`. `null` lifts one.
    limits: Option<Map<String, Value>>,
    /// The URLs that get the webhooks about its rooms, streams, library and limits.
    webhook_urls: Option<Vec<String>>,
    /// Whether anybody may create a chat account with its prefix and a password.
    sign_up: Option<bool>,
    /// The `SubAppId` that chooses its library in Tencent Cloud's API. 0 removes it.
    sub_app_id: Option<u64>,
}

#[derive(JsonSchema)]
struct NewApplication {
    /// Up to 24 small letters and digits, with single hyphens between them.
    name: String,
    /// Whether it takes over what has its prefix already, or an application that has left the
    /// files.
    adopt: Option<bool>,
    #[serde(flatten)]
    settings: ApplicationSettings,
}

#[derive(JsonSchema)]
struct ApplicationUpdate {
    /// While it is suspended, none of its keys, logins and links works, and nothing of it runs.
    suspended: Option<bool>,
    #[serde(flatten)]
    settings: ApplicationSettings,
}

pub(super) fn endpoints() -> Endpoints<Customers> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(CREATE, create)
        .serve(CHANGE, change)
        .serve(ROTATE_SEED, rotate_seed)
        .serve(DELETE, delete)
}

async fn list(
    State(customers): State<Customers>,
    request: ApiRequest<ApiCaller>,
) -> Result<Json<ApplicationList>, Error> {
    let state = customers.api.log.state();
    let is_admin = request.caller.application.is_none() && !request.is_of_lower_role();
    let shown = visible(&state.applications, &request.caller).cloned().collect();
    Ok(Json(ApplicationList { applications: customers.statuses(shown, is_admin).await? }))
}

async fn create(
    State(customers): State<Customers>,
    request: ApiRequest<ApiCaller, Json<NewApplication>>,
) -> Result<Reply<Created<Json<CreatedApplication>>>, Error> {
    let known = ["name", "adopt", "limits", "webhookUrls", "signUp", "subAppId"];
    let fields = Fields::of(&request.fields, &known)?;
    let new = NewApplication {
        name: fields.text("name")?.unwrap_or_default().to_owned(),
        adopt: fields.flag("adopt")?,
        settings: ApplicationSettings::read(&fields)?,
    };
    if let Some(cause) = config::fault_of_name(&new.name) {
        return Err(Error::field("name", cause));
    }
    // Its key could not be made otherwise.
    customers.registrar.master()?;
    customers.registrar.check_first_application()?;

    let (name, adopts) = (ApplicationName::from(new.name.as_str()), new.adopt == Some(true));
    let settings = customers.checked_settings(&name, new.settings)?;
    if let Some(cause) = customers.registrar.conflict(&new.name, adopts, 0).await? {
        return Err(NodeError::new(ErrorCode::NameTaken, format!("name: {cause}")).into());
    }
    let command = ApplicationCommand::Create { name: name.clone(), adopts, settings };
    customers.submit::<Applications>(&command).await?;

    // Nothing may fail after the key, whose secret would be lost.
    let mut application = customers.status(&name).await?;
    let key = customers.create_key(&request.caller, None, Some(name), None).await?;
    application.keys.push(key.name.clone());
    let audited = key.for_audit_log();
    Ok(Reply::new(Created(Json(CreatedApplication { application, key }))).with(audited))
}

async fn change(
    State(customers): State<Customers>,
    PathParameters(name): PathParameters<ApplicationName>,
    request: ApiRequest<ApiCaller, Json<ApplicationUpdate>>,
) -> Result<Json<ApplicationStatus>, Error> {
    let known = ["suspended", "limits", "webhookUrls", "signUp", "subAppId"];
    let fields = Fields::of(&request.fields, &known)?;
    let settings = ApplicationSettings::read(&fields)?;
    let update = ApplicationUpdate { suspended: fields.flag("suspended")?, settings };

    // Another node may have changed the webhook addresses, whose queues must be kept.
    customers.api.log.try_catch_up().await;
    let state = customers.api.log.state();
    let is_withdrawn = state.applications.get(name.as_str()).is_some_and(|own| own.is_withdrawn);
    if is_withdrawn && update.suspended == Some(false) {
        let message = format!("put [applications.{name}] and its keys back into the files first");
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message).into());
    }

    let settings = customers.checked_settings(&name, update.settings)?;
    if settings != ApplicationChange::default() {
        customers
            .submit::<Applications>(&ApplicationCommand::Change(name.clone(), settings))
            .await?;
    }
    if let Some(is_suspended) = update.suspended {
        let command = ApplicationCommand::Suspend(name.clone(), is_suspended);
        customers.submit::<Applications>(&command).await?;
    }
    Ok(Json(customers.status(&name).await?))
}

async fn rotate_seed(
    State(customers): State<Customers>,
    PathParameters(name): PathParameters<ApplicationName>,
    _: ApiRequest<ApiCaller>,
) -> Result<NoContent, Error> {
    // A locked node would go on accepting the old links.
    customers.registrar.master()?;
    customers.submit::<Applications>(&ApplicationCommand::RotateSeed(name, rand::random())).await?;
    Ok(NoContent)
}

async fn delete(
    State(customers): State<Customers>,
    PathParameters(name): PathParameters<ApplicationName>,
    request: ApiRequest<ApiCaller>,
) -> Result<NoContent, Error> {
    let log = &customers.api.log;
    let erases = match request.query()?.get("erase").map(String::as_str) {
        Some("true") => true,
        Some("false") | None => false,
        Some(_) => return Err(Error::field("erase", "it must be true or false")),
    };

    // Data is deleted only on explicit request.
    let (state, application) = (log.state(), name.clone());
    let is_living = state
        .applications
        .get(name.as_str())
        .is_some_and(|known| !known.administration.state.is_final());
    if !erases
        && is_living
        && let Some((kind, example)) =
            log.read(move |rows| adoption::name_in_use(rows, &state, &application)).await?
    {
        let message = format!(
            "it still has data, such as the {kind} {example:?}; add ?erase=true, or --erase, to delete that too"
        );
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message).into());
    }

    customers.submit::<Applications>(&ApplicationCommand::Delete(name)).await?;
    Ok(NoContent)
}

impl ApplicationSettings {
    fn read(fields: &Fields<'_>) -> Result<Self, Error> {
        Ok(Self {
            limits: fields.object("limits")?.cloned(),
            webhook_urls: fields.texts("webhookUrls")?,
            sign_up: fields.flag("signUp")?,
            sub_app_id: fields.number("subAppId")?,
        })
    }
}

impl Customers {
    fn checked_settings(
        &self,
        name: &ApplicationName,
        settings: ApplicationSettings,
    ) -> Result<ApplicationChange, Error> {
        let limits = settings.limits.iter().flatten().map(|(key, value)| limit(key, value));
        let urls = settings.webhook_urls.map(|urls| self.sealed_urls(name, &urls));
        Ok(ApplicationChange {
            limits: limits.collect::<Result<_, _>>()?,
            allows_sign_up: settings.sign_up,
            sub_app_id: settings.sub_app_id,
            webhook_urls: urls.transpose()?,
        })
    }

    fn sealed_urls(&self, name: &ApplicationName, urls: &[String]) -> Result<Vec<u8>, Error> {
        if urls.len() > WEBHOOK_URLS_MAX {
            return Err(Error::field(
                "webhookUrls",
                format!("there may be {WEBHOOK_URLS_MAX} at most"),
            ));
        }
        for (index, url) in urls.iter().enumerate() {
            let is_plain =
                (1..=WEBHOOK_URL_BYTES_MAX).contains(&url.len()) && !url.contains(char::is_control);
            if !is_plain || url.parse::<HttpUrl>().is_err() {
                let cause = "it must be a URL such as \"https://example.org/hook\"";
                return Err(Error::field(&format!("webhookUrls[{index}]"), cause));
            }
        }

        // This also brings the keyring up to date.
        let master = self.registrar.master()?;
        let keyring = self.registrar.keyring();
        let of_others = keyring.webhook_urls().iter().filter(|(other, _)| other != name);
        let taken: usize = of_others.map(|(_, urls)| urls.len()).sum();
        if !urls.is_empty() && taken + urls.len() > self.registrar.files().spare_webhooks {
            let message = "webhookUrls: the cluster has as many webhook addresses as it may";
            return Err(NodeError::new(ErrorCode::TooMany, message).into());
        }
        let lines = webhook_urls::replace(stored_urls(&keyring, name), urls);
        Ok(master.seal(Sealed::WebhookUrls(name.as_str()), &lines)?)
    }

    /// That of one application, for an admin.
    async fn status(&self, name: &ApplicationName) -> Result<ApplicationStatus, Error> {
        let state = self.api.log.state();
        let found = state.applications.all().filter(|any| any.name == *name).cloned().collect();
        let missing = || NodeError::new(ErrorCode::NotFound, "there is no such application").into();
        self.statuses(found, true).await?.pop().ok_or_else(missing)
    }

    async fn statuses(
        &self,
        applications: Vec<Application>,
        is_for_admin: bool,
    ) -> Result<Vec<ApplicationStatus>, Error> {
        let log = &self.api.log;
        let (state, month) = (log.state(), Period::Month(month_of(log.log_time())));
        let keyring = self.registrar.keyring();

        let statuses = log.read(move |rows| {
            let mut streams = stream_sessions::open_sessions(rows);
            streams.retain(|session| {
                let source = session.feed.source.as_ref().filter(|_| session.feed.input.is_none());
                session.state == SessionState::Live
                    && source.is_none_or(|source| source.protocol != "egress")
            });
            let with_urls = |application: &Application| {
                let own = stored_urls(&keyring, &application.name);
                let urls = own.iter().map(|stored| stored.url.clone()).collect();
                let webhook_urls =
                    (is_for_admin && application.administration.is_stored).then_some(urls);
                ApplicationStatus {
                    webhook_urls,
                    ..status(rows, &state, &streams, month, application)
                }
            };
            applications.iter().map(with_urls).collect()
        });
        Ok(statuses.await?)
    }
}

fn stored_urls<'a>(keyring: &'a Keyring, application: &ApplicationName) -> &'a [WebhookUrl] {
    let own = keyring.webhook_urls().iter().find(|(name, _)| name == application);
    own.map_or(&[], |(_, urls)| urls)
}

/// One entry of `limits`, whose key may also be in camel case.
fn limit(key: &str, value: &Value) -> Result<(Limit, Option<u64>), Error> {
    let field = format!("limits.{}", json::quoted(key));
    let plain = |name: &str| name.replace('_', "").to_ascii_lowercase();
    let limit = Limit::ALL.into_iter().find(|limit| plain(limit.name()) == plain(key));
    let limit = limit.ok_or_else(|| {
        Error::field(&field, format!("the limits are {}", Limit::ALL.map(Limit::name).join(", ")))
    })?;

    if value.is_null() {
        return Ok((limit, None));
    }
    let maximum = value.as_u64().or_else(|| value.as_str()?.replace('_', "").parse().ok());
    let cause = "it must be a whole number from 0, or null for no limit";
    Ok((limit, Some(maximum.ok_or_else(|| Error::field(&field, cause))?)))
}

fn status(
    rows: &dyn View,
    state: &state_machine::State,
    streams: &[Session],
    month: Period,
    application: &Application,
) -> ApplicationStatus {
    let Application { name, terms, administration, .. } = application;
    let amounts = usage_table::amounts(rows, Some(name), month);
    let used = |limit: Limit| match limit {
        Limit::Participants => state.participants_of(name),
        Limit::Egresses => state.egresses_of(name),
        Limit::Streams => {
            streams.iter().filter(|live| name.owns(live.stream.as_str())).count() as u64
        }
        Limit::StoredBytes => amounts.get(Meter::StoredBytes) + reservations::total(rows, name),
        metered => metered_use(metered, &amounts).unwrap_or(0),
    };
    let limits = terms.limits.iter().map(|(&limit, &maximum)| ApplicationLimitStatus {
        name: limit.name(),
        maximum,
        used: used(limit),
    });
    ApplicationStatus {
        name: name.to_string(),
        keys: terms.keys.iter().filter(|key| !state.api_keys.is_revoked(key)).cloned().collect(),
        removed: terms.is_removed,
        state: application.state().name(),
        source: if administration.is_stored { "cluster" } else { "file" },
        sign_up: terms.allows_sign_up,
        sub_app_id: terms.sub_app_id,
        webhook_urls: None,
        limits: limits.collect(),
    }
}
