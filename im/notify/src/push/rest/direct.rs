//! Tests and calls.

use axum::extract::State;
use cluster_http::{Error, endpoint::ApiRequest};
use im_core::{requests, wire::pb};
use im_server::rest::ChatCaller;
use platform_http::protojson::ProtoJson;
use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, UserId},
    store::View,
};
use state_chat::{ChatRows, push};
use state_machine::check_length;

use super::{read, status::delivery};
use crate::{
    providers::Outcome,
    push::{
        direct::{Call, DirectPush, Purpose},
        dispatcher::DispatchWorker,
        remote,
    },
};

/// The longest name of a call, that of a room.
const CALL_BYTES_MAX: usize = 256;
/// The longest text of a test, and the longest data of a call.
const TEXT_BYTES_MAX: usize = 1_024;

pub(super) async fn test(
    State(worker): State<DispatchWorker>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::PushTest>>,
) -> Result<ProtoJson<pb::PushDeliveries>, Error> {
    let (pb::PushTest { user, device, text }, caller) = (request.body()?, &request.caller);
    let user = if user.is_empty() {
        caller.acting_user()?
    } else {
        requests::user(&caller.reach, "user", &user)?
    };
    caller.check_may_manage(&user)?;
    check_length("text", &text, 0, TEXT_BYTES_MAX)?;
    let device = (!device.is_empty()).then(|| requests::device(&device)).transpose()?;
    let owner = user.clone();
    let targets = read(&worker.service, move |rows| push::targets(rows, &owner)).await?;
    if !targets.iter().any(|one| device.as_ref().is_none_or(|device| *device == one.id.device)) {
        return Err(NodeError::from(ErrorCode::PushTargetNotFound).into());
    }
    let direct = DirectPush { user, purpose: Purpose::Test { device, text } };
    let records = remote::send(&worker, direct, limited(caller)).await?;
    Ok(ProtoJson(pb::PushDeliveries { deliveries: records.into_iter().map(delivery).collect() }))
}

pub(super) async fn call(
    State(worker): State<DispatchWorker>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::PushCall>>,
) -> Result<ProtoJson<pb::PushCallSent>, Error> {
    let pb::PushCall { user, call: id, video, data, cancel } = request.body()?;
    let caller = request.caller.acting_user()?;
    let user = requests::user(&request.caller.reach, "user", &user)?;
    check_length("call", &id, 1, CALL_BYTES_MAX)?;
    check_length("data", &data, 0, TEXT_BYTES_MAX)?;
    if caller == user {
        return Err(Error::field("user", "this is the caller"));
    }
    let callee = user.clone();
    let judged = caller.clone();
    if !read(&worker.service, move |rows| has_targets(rows, &callee, &judged)).await?? {
        return Ok(ProtoJson(pb::PushCallSent::default()));
    }
    let purpose = Purpose::Call(Call { caller, id, is_video: video, data, is_cancelled: cancel });
    let records =
        remote::send(&worker, DirectPush { user, purpose }, limited(&request.caller)).await?;
    let accepted = records.iter().filter(|record| record.outcome == Outcome::Accepted.name());
    Ok(ProtoJson(pb::PushCallSent { devices: accepted.map(|_| 1).sum() }))
}

/// The user to whom rate limits apply; none for a back end.
fn limited(caller: &ChatCaller) -> Option<UserId> {
    caller.token().map(|token| token.user.clone())
}

/// Whether a callee has targets, if it may be called.
fn has_targets(rows: &dyn View, callee: &UserId, caller: &UserId) -> Result<bool, NodeError> {
    let chat = ChatRows(rows);
    // No token vouches for a caller whom a back end names. One without an account, such as a
    // doorbell, may ring.
    match chat.account(caller).map(|account| account.state) {
        Some(AccountState::Active) | None => {}
        Some(AccountState::Disabled) => return Err(ErrorCode::AccountDisabled.into()),
        Some(AccountState::Deleted) => return Err(ErrorCode::AccountNotFound.into()),
    }

    if chat.account(callee).is_none_or(|account| account.state == AccountState::Deleted) {
        return Err(ErrorCode::AccountNotFound.into());
    }
    if !chat.takes_messages(callee, caller) {
        return Err(ErrorCode::ContactRefused.into());
    }
    Ok(!push::targets(rows, callee).is_empty())
}
