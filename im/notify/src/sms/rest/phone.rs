//! The number of an account.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use im_core::wire::pb;
use im_server::rest::ChatCaller;
use platform_http::protojson::ProtoJson;
use proto::{error::ErrorCode, im::UserId};
use state_chat::sms::{
    Digest, SmsCommand,
    codes::{Proof, Purpose},
    phones::{self, Authority, Binding, Phone},
};

use super::{Answer, codes::typed_code, masked, number};
use crate::sms::{Sms, number::PhoneNumber, setup::Setup, stored_number};

const PATH: &str = "/v1/phone";

const SHOW: Endpoint<ChatCaller> =
    Endpoint::get(PATH, ChatCaller::USER_IN_HANDLER, "Shows the account's number, masked.")
        .query(&["as"])
        .errors(&[ErrorCode::SmsNotConfigured]);
const BIND: Endpoint<ChatCaller> = Endpoint::put(
    PATH,
    ChatCaller::USER_IN_HANDLER,
    "Gives the account a number. A user needs codes for the new and the present one.",
)
.query(&["as"])
.errors(&[
    ErrorCode::SmsNotConfigured,
    ErrorCode::CodeWrong,
    ErrorCode::PhoneNumberTaken,
    ErrorCode::ChatNotPermitted,
]);
const UNBIND: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/phone/unbind",
    ChatCaller::USER,
    "Takes the account's number away. A user needs a code for it.",
)
.query(&["as"])
.errors(&[ErrorCode::SmsNotConfigured, ErrorCode::CodeWrong]);

pub(super) fn endpoints() -> Endpoints<Sms> {
    Endpoints::default().serve(SHOW, show).serve(BIND, bind).serve(UNBIND, unbind)
}

async fn show(State(sms): State<Sms>, request: ApiRequest<ChatCaller>) -> Answer<pb::SmsPhone> {
    get(&sms, &*sms.setup()?, &request.caller.acting_user()?).await
}

async fn bind(
    State(sms): State<Sms>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::SmsPhoneBind>>,
) -> Answer<pb::SmsPhone> {
    let (setup, user) = (sms.setup()?, request.caller.acting_user()?);
    let asked: pb::SmsPhoneBind = request.body()?;
    let phone = setup.keys.new_phone(&account_number(&sms, &asked.number).await?)?;
    let authority = if request.caller.is_backend() {
        Authority::Backend
    } else {
        let new = Some(proof(&setup, phone.number, Purpose::Bind, &user, ("code", &asked.code))?);
        Authority::Codes { new, old: old_proof(&sms, &setup, &user, &asked.old_code).await? }
    };
    sms.submit(&SmsCommand::Bind(Box::new(Binding { user: user.clone(), phone, authority })))
        .await?;
    get(&sms, &setup, &user).await
}

async fn unbind(
    State(sms): State<Sms>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::SmsPhoneUnbind>>,
) -> Answer<pb::Done> {
    let (user, asked): (_, pb::SmsPhoneUnbind) = (request.caller.acting_user()?, request.body()?);
    let authority = if request.caller.is_backend() {
        Authority::Backend
    } else {
        let old = old_proof(&sms, &*sms.setup()?, &user, &asked.old_code).await?;
        Authority::Codes { new: None, old }
    };
    sms.submit(&SmsCommand::Unbind { user, authority }).await?;
    Ok(ProtoJson(pb::Done {}))
}

/// The field `number` of a request, in the spelling under which it has or would get an account.
pub(super) async fn account_number(sms: &Sms, text: &str) -> Result<PhoneNumber, Error> {
    let setup = sms.setup()?;
    let typed = number(&setup, "number", text)?;
    if typed.spellings().len() == 1 {
        return Ok(typed);
    }

    sms.read(move |rows| stored_number::of_account(rows, &setup.keys, &typed)).await
}

pub(super) async fn phone_of(sms: &Sms, user: &UserId) -> Result<Option<Phone>, Error> {
    let user = user.clone();
    sms.read(move |rows| phones::of_user(rows, &user)).await
}

/// The code for the account's present number, if it has one.
async fn old_proof(
    sms: &Sms,
    setup: &Setup,
    user: &UserId,
    code: &str,
) -> Result<Option<Proof>, Error> {
    let present = phone_of(sms, user).await?;
    present.map(|it| proof(setup, it.number, Purpose::Confirm, user, ("oldCode", code))).transpose()
}

fn proof(
    setup: &Setup,
    number: Digest,
    purpose: Purpose,
    user: &UserId,
    (field, code): (&str, &str),
) -> Result<Proof, Error> {
    Ok(setup.keys.proof(number, purpose, user.as_str(), &typed_code(field, code)?))
}

async fn get(sms: &Sms, setup: &Setup, user: &UserId) -> Answer<pb::SmsPhone> {
    let write = |it: Phone| pb::SmsPhone { number: masked(setup, &it.sealed), since: it.since.0 };
    Ok(ProtoJson(phone_of(sms, user).await?.map(write).unwrap_or_default()))
}
