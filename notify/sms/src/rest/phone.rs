//! The number of an account.

use axum::{Json, extract::State};
use im_core::wire::pb;
use im_server::rest::{ChatCaller, ChatRestRequest};
use platform_http::{
    Error,
    rest::{Endpoints, Operation},
};
use proto::im::UserId;
use state_chat_services::sms::{
    Digest, SmsCommand,
    codes::{Proof, Purpose},
    phones::{self, Authority, Binding, Phone},
};

use super::{Answer, codes::typed_code, masked, number, with_query};
use crate::{Sms, number::PhoneNumber, setup::Setup, stored_number};

const PATH: &str = "/v1/phone";

pub(super) fn endpoints() -> Endpoints<Sms> {
    let new = |route, request, answer, summary| {
        with_query(Operation::new(route, request, answer, summary), &["as"])
    };
    let binding = "Gives the account a number. A user needs codes for the new and the present one.";
    let unbinding = "Takes the account's number away. A user needs a code for it.";
    Endpoints::default()
        .route(new(("GET", PATH), None, "SmsPhone", "Shows the account's number, masked."), show)
        .route(new(("PUT", PATH), Some("SmsPhoneBind"), "SmsPhone", binding), bind)
        .route(new(("POST", "/v1/phone/unbind"), Some("SmsPhoneUnbind"), "Done", unbinding), unbind)
}

async fn show(State(sms): State<Sms>, request: ChatRestRequest) -> Answer<pb::SmsPhone> {
    get(&sms, &*sms.setup()?, &acting_user(&request.caller)?).await
}

async fn bind(State(sms): State<Sms>, request: ChatRestRequest) -> Answer<pb::SmsPhone> {
    let (setup, user) = (sms.setup()?, acting_user(&request.caller)?);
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

async fn unbind(State(sms): State<Sms>, request: ChatRestRequest) -> Answer<pb::Done> {
    let (user, asked): (_, pb::SmsPhoneUnbind) = (acting_user(&request.caller)?, request.body()?);
    let authority = if request.caller.is_backend() {
        Authority::Backend
    } else {
        let old = old_proof(&sms, &*sms.setup()?, &user, &asked.old_code).await?;
        Authority::Codes { new: None, old }
    };
    sms.submit(&SmsCommand::Unbind { user, authority }).await?;
    Ok(Json(pb::Done {}))
}

pub(super) fn acting_user(caller: &ChatCaller) -> Result<UserId, Error> {
    let missing = Error::Malformed("a back end must name the acting user with the parameter as");
    caller.user.clone().ok_or(missing)
}

/// The field `number` of a request, in the spelling under which it has or would get an account.
pub(super) async fn account_number(sms: &Sms, text: &str) -> Result<PhoneNumber, Error> {
    let setup = sms.setup()?;
    let typed = number(&setup, "number", text)?;
    if typed.spellings().len() == 1 {
        return Ok(typed);
    }

    let level = sms.context.log.level();
    sms.read(move |rows| stored_number::of_account(rows, level, &setup.keys, &typed)).await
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
    Ok(Json(phone_of(sms, user).await?.map(write).unwrap_or_default()))
}
