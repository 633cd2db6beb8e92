//! Red envelopes in live chats, for the back end that holds their money.

use std::time::Duration;

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::{
    live_chat::gifts::{write_envelope, write_share},
    wire::pb,
};
use platform_http::protojson::ProtoJson;
use proto::error::ErrorCode;
use state_chat::{
    audience::Words,
    envelopes::{self, EnvelopeCommand, EnvelopeId, Envelopes, Output, Terms},
    model::limit::PAGE_MAX,
};

use super::{ChatCaller, live_chat::room_of, read};
use crate::{Chat, gifts::person};

/// How long an envelope is open unless its back end says.
const LASTS_BY_DEFAULT: Duration = Duration::from_hours(1);
const ONE: &str = "/v1/rooms/{room}/live/envelopes/{id}";

const CREATE: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/rooms/{room}/live/envelopes",
    ChatCaller::BACKEND,
    "Opens a paid red envelope in a live chat, once for each id.",
)
.names_in_handler()
.errors(&[ErrorCode::KeyUsed, ErrorCode::TooMany, ErrorCode::FieldLength]);
const GET: Endpoint<ChatCaller> =
    Endpoint::get(ONE, ChatCaller::BACKEND, "Returns a red envelope with a page of its shares.")
        .names_in_path()
        .query(&["after"])
        .errors(&[ErrorCode::NotFound]);
const CLOSE: Endpoint<ChatCaller> = Endpoint::delete(
    ONE,
    ChatCaller::BACKEND,
    "Lets a red envelope expire now, and returns it with its rest.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const CLAIM: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/rooms/{room}/live/envelopes/{id}/claims",
    ChatCaller::BACKEND,
    "Claims a share for somebody, or returns the one that they have.",
)
.names_in_handler()
.errors(&[
    ErrorCode::NotFound,
    ErrorCode::EnvelopeEmpty,
    ErrorCode::EnvelopeExpired,
    ErrorCode::ChatNotPermitted,
]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(CREATE, create)
        .serve(GET, get)
        .serve(CLOSE, close)
        .serve(CLAIM, claim)
}

async fn create(
    State(chat): State<Chat>,
    PathParameters(room): PathParameters<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::RedEnvelopeSpec>>,
) -> Result<ProtoJson<pb::RedEnvelope>, Error> {
    let spec: pb::RedEnvelopeSpec = request.body()?;
    let has_sender = !spec.sender.is_empty() || spec.guest;
    let sender = || person(&request.caller.reach, "sender", &spec.sender, spec.guest);
    let terms = Terms {
        sender: has_sender.then(sender).transpose()?,
        amount: spec.amount,
        shares: spec.shares,
        is_equal: spec.equal,
        admits_guests: spec.for_guests,
        lasts: spec.for_ms.map_or(LASTS_BY_DEFAULT, Duration::from_millis),
    };
    let id = EnvelopeId { room: room_of(&room)?, name: spec.id };
    let words = Words { name: spec.name, text: spec.text };

    let created = change(&chat, &EnvelopeCommand::Create(id, Box::new(terms), words)).await;
    if matches!(&created, Err(Error::Refused(error)) if error.code == ErrorCode::TooMany) {
        metrics::counter!("stoa_im_envelopes_refused_total").increment(1);
    }
    created
}

async fn get(
    State(chat): State<Chat>,
    PathParameters((room, name)): PathParameters<(String, String)>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::RedEnvelopeShares>, Error> {
    let id = EnvelopeId { room: room_of(&room)?, name };
    let after = request.query()?.get("after").map_or(Ok(0), |after| after.parse());
    let after = after.map_err(|_| Error::field("after", "this is not the number of a share"))?;

    let found = read(&chat, move |rows| {
        (envelopes::existing(rows, &id), envelopes::shares(rows, &id, after, PAGE_MAX))
    });
    let (envelope, shares) = found.await?;
    let envelope = envelope?;

    let last = shares.last().filter(|last| last.number < envelope.claimed);
    let next = last.map_or_else(String::new, |last| last.number.to_string());
    let shares = shares.into_iter().map(write_share).collect();
    Ok(ProtoJson(pb::RedEnvelopeShares { envelope: Some(write_envelope(envelope)), shares, next }))
}

async fn close(
    State(chat): State<Chat>,
    PathParameters((room, name)): PathParameters<(String, String)>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::RedEnvelope>, Error> {
    change(&chat, &EnvelopeCommand::Close(EnvelopeId { room: room_of(&room)?, name })).await
}

async fn claim(
    State(chat): State<Chat>,
    PathParameters((room, name)): PathParameters<(String, String)>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::RedEnvelopeClaimer>>,
) -> Result<ProtoJson<pb::RedEnvelopeShare>, Error> {
    let pb::RedEnvelopeClaimer { who, guest } = request.body()?;
    let id = EnvelopeId { room: room_of(&room)?, name };
    let claimer = person(&request.caller.reach, "who", &who, guest)?;
    chat.claim_envelope(id, claimer).await.map(ProtoJson)
}

async fn change(
    chat: &Chat,
    command: &EnvelopeCommand,
) -> Result<ProtoJson<pb::RedEnvelope>, Error> {
    match chat.shared.submit::<Envelopes>(command).await? {
        Output::Envelope(envelope) => Ok(ProtoJson(write_envelope(*envelope))),
        Output::Share(_) | Output::Done => Err(Error::Internal),
    }
}
