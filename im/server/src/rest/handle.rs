//! Generic handler for the route table, from authentication to response.

use std::collections::BTreeMap;

use axum::extract::State;
use bytes::Bytes;
use cluster_http::{
    Error, LowerRole,
    endpoint::{ApiRequest, Endpoints, PathParameters},
    idempotency::{self, Name},
    rest::{encode, pairs, query_of, respond},
};
use im_core::{
    requests::{self, ChatRequest, FrameGuard, RequestActor, output},
    wire::pb,
};
use platform_http::protojson::normalise::{self, Transport};
use proto::im::id::{ClientKey, Sequence, UserId};
use serde_json::{Map, Value};
use state_chat::model::{ChatCommand, Query, command::Seen};

use super::{
    ChatCaller,
    caller::{USER_MISSING, with_plus},
    fields,
    repetition::Repetition,
    review_options,
    routes::{self, Route},
};
use crate::{Chat, review::ReviewOptions};

/// The routes of the table. They share one closure, so its code exists once.
pub(super) fn endpoints() -> Endpoints<Chat> {
    routes::all().fold(Endpoints::default(), |endpoints, route| {
        let handler = move |State(chat): State<Chat>,
                            PathParameters(path): PathParameters<BTreeMap<String, String>>,
                            request: ApiRequest<ChatCaller>| async move {
            Ok::<_, Error>(respond(serve(chat, route, path, request).await))
        };
        endpoints.serve(route.endpoint(), handler)
    })
}

/// The lower roles of the console name a user with `as`, but do not get that user's view.
fn public_profiles(answer: &[u8]) -> Result<Bytes, Error> {
    let mut found: pb::Profiles = serde_json::from_slice(answer).map_err(|_| Error::Internal)?;
    for profile in &mut found.profiles {
        profile.custom.retain(|_, field| {
            field.visibility.unwrap_or_default() == i32::from(pb::Visibility::Public)
        });
    }
    encode(&found)
}

async fn serve(
    chat: Chat,
    route: &Route,
    path: BTreeMap<String, String>,
    request: ApiRequest<ChatCaller>,
) -> Result<Bytes, Error> {
    let ApiRequest { caller, parts, mut fields, canonical, .. } = request;
    let query = parts.uri.query();
    let repetition =
        (!route.is_query()).then(|| Repetition::of(&chat, &caller, &parts, &canonical));
    let repetition = repetition.transpose()?;
    if let Some(repetition) = &repetition
        && let Some(answer) = repetition.first_response()?
    {
        return Ok(answer);
    }
    let key = repetition.as_ref().and_then(|repetition| repetition.key);
    let review = review_options::take(&mut fields, query, caller.is_backend())?;
    add_query(route, query, &mut fields)?;
    fields.extend(path.into_iter().map(|(name, value)| (name, Value::String(value))));
    if !route.fixed.is_empty() {
        fields.insert(route.fixed.to_owned(), Value::Bool(true));
    }
    let body = frame(route, fields, key.as_ref())?;
    let answer = ask(&chat, &caller, body, key.as_ref(), review).await?;
    if route.path == "/v1/profiles" && LowerRole::is_of(&parts) {
        return public_profiles(&answer);
    }
    if let Some(repetition) = repetition {
        repetition.keep(answer.clone());
    }
    Ok(answer)
}

/// Query parameters are fields of the request; lists are written with commas.
fn add_query(
    route: &Route,
    query: Option<&str>,
    fields: &mut Map<String, Value>,
) -> Result<(), Error> {
    if !route.is_query() {
        return check_body(route, &pairs(query)?, fields);
    }
    for (name, text) in query_of(query, &fields::parameters(route))? {
        let Some(kind) = fields::kind(route.request, &name) else { continue };
        let value = match kind {
            fields::Kind::Flag => match text.as_str() {
                "true" => Value::Bool(true),
                "false" => Value::Bool(false),
                _ => return Err(Error::field(&name, "this is neither true nor false")),
            },
            fields::Kind::List => {
                let items = text.split(',').filter(|item| !item.is_empty());
                items.map(|item| Value::String(with_plus(item))).collect()
            }
            fields::Kind::Text if matches!(&*name, "words" | "query" | "reaction") => {
                Value::String(text)
            }
            fields::Kind::Text => Value::String(with_plus(&text)),
        };
        fields.insert(name, value);
    }
    Ok(())
}

/// A change whose fields stand in the query instead of the body would be made without them.
fn check_body(
    route: &Route,
    query: &[(String, String)],
    fields: &Map<String, Value>,
) -> Result<(), Error> {
    let parameters = fields::parameters(route);
    let meant = query.iter().find(|(name, _)| parameters.contains(&name.as_str()));
    match meant.filter(|_| fields.is_empty()) {
        Some((name, _)) => Err(Error::field(name, "this belongs in the body, not in the query")),
        None => Ok(()),
    }
}

fn frame(
    route: &Route,
    mut fields: Map<String, Value>,
    key: Option<&Name>,
) -> Result<pb::client_frame::Body, Error> {
    // If the request has no key of its own, the state's key is derived from the idempotency key.
    let own = if route.frame == "send" { "cmid" } else { "key" };
    let has_key = fields::kind(route.request, own).is_some() && route.frame != "groupAttributeSet";
    if has_key && !fields.contains_key(own) {
        let key = key.map(idempotency::key).unwrap_or_default();
        if key != ClientKey::default() {
            use base64::Engine as _;
            let text = base64::engine::general_purpose::STANDARD.encode(key.0);
            fields.insert(own.to_owned(), Value::String(text));
        }
    }
    let shape = pb::SHAPES.of(route.request);
    let passed =
        normalise::normalise_fields(shape, &mut fields, Transport::Rest).map_err(Error::Field)?;
    let in_path = |name: &str| route.path.contains(&format!("{{{name}}}"));
    if let Some(key) = passed.first()
        && route.method == "PATCH"
        && fields.keys().all(|name| in_path(name))
    {
        // Nothing would change, and the answer would be that it is done.
        return Err(Error::Field(normalise::no_field(shape, key)));
    }
    let frame = Map::from_iter([(route.frame.to_owned(), Value::Object(fields))]);
    let frame: pb::ClientFrame = normalise::typed(frame).map_err(Error::Field)?;
    frame.body.ok_or(Error::Internal)
}

async fn ask(
    chat: &Chat,
    caller: &ChatCaller,
    body: pb::client_frame::Body,
    key: Option<&Name>,
    review: ReviewOptions,
) -> Result<Bytes, Error> {
    let guard = FrameGuard { key: key.map(idempotency::key), as_of: None };
    let key = guard.key.unwrap_or_else(|| chat.mint.key(chat.shared.clock.now()));
    // A back end on its own asks nothing that needs a user: the table says so.
    let nobody = || UserId::try_from(caller.reach.prefix() + "-").map_err(|_| Error::Internal);
    let user = match &caller.user {
        Some(user) => user.clone(),
        None => nobody()?,
    };
    let mut body = body;
    let send = match &mut body {
        pb::client_frame::Body::ProfileGet(get)
            if get.users.is_empty() && caller.user.is_none() =>
        {
            return Err(USER_MISSING);
        }
        pb::client_frame::Body::Send(send) => Some(send),
        pb::client_frame::Body::Schedule(schedule) => schedule.send.as_mut(),
        _ => None,
    };
    if let Some(send) = send.filter(|send| send.cmid.is_empty()) {
        send.cmid = key.0.to_vec().into();
    }
    let actor = RequestActor { user: &user, key, application: caller.reach.application() };
    let asked = requests::read(body, &actor)?;
    let mut asked = asked.ok_or(Error::Unsupported("this request"))?;
    chat.check_request(&caller.reach, &asked)?;
    if caller.is_backend() {
        // What a back end sends in a user's name says nothing of what that user has seen.
        asked.action = asked.action.map(|action| action.having_seen(Seen::UpTo(Sequence(0))));
    }
    let ChatRequest { action, ask, subject } = asked.guarded(guard);
    let review =
        action.iter().fold(review, |it, action| it.for_action(action, caller.provenance()));
    let viewer = caller.user.clone();
    let response = match (action, ask) {
        (None, None) => None,
        (Some(action), None) => {
            let reply =
                chat.change_reviewed(ChatCommand { actor: caller.actor(), action }, review).await?;
            Some(output::reply(reply, &subject))
        }
        (None, Some(kind)) => chat.query(Query { viewer, kind }).await?.into_response(),
        (Some(action), Some(kind)) => {
            let reply =
                chat.change_reviewed(ChatCommand { actor: caller.actor(), action }, review).await?;
            output::completed(*chat.query(Query { viewer, kind }).await?, &reply)
        }
    };
    json(caller.links(chat).add_to(response.ok_or(Error::Internal)?))
}

/// The message of an answer, alone.
fn json(body: pb::server_frame::Body) -> Result<Bytes, Error> {
    let frame = pb::ServerFrame { rid: 0, push: 0, body: Some(body) };
    let value = serde_json::to_value(frame).map_err(|_| Error::Internal)?;
    let Value::Object(fields) = value else { return Err(Error::Internal) };
    let (_, message) = fields.into_iter().next().ok_or(Error::Internal)?;
    encode(&message)
}
