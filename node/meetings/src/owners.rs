//! Which accounts may own rooms: the cluster's policy, and the mark of an account.

use std::sync::atomic::Ordering;

use axum::{Json, extract::State};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::requests;
use im_server::rest::ChatCaller;
use proto::{
    error::ErrorCode,
    im::{AccountState, UserId},
};
use schemars::JsonSchema;
use serde::Serialize;
use state_calls::owned_rooms::{self, OwnedRoomCommand, OwnerPolicy};
use state_chat::ChatRows;

use crate::Meetings;

const OWNER: &str = "/v1/room-owners/{user}";

const SHOW: Endpoint<ChatCaller> =
    Endpoint::get(OWNER, ChatCaller::BACKEND, "Says whether an account may own rooms.")
        .names_in_path()
        .errors(&[ErrorCode::AccountNotFound]);
const MARK: Endpoint<ChatCaller> =
    Endpoint::put(OWNER, ChatCaller::BACKEND, "Marks an account as one that may own rooms.")
        .names_in_path()
        .errors(&[ErrorCode::AccountNotFound]);
const UNMARK: Endpoint<ChatCaller> = Endpoint::delete(
    OWNER,
    ChatCaller::BACKEND,
    "Takes the mark from an account. If it needs the mark, its meetings end and its links rest.",
)
.names_in_path()
.errors(&[ErrorCode::AccountNotFound]);

/// An account's right to own rooms.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct RoomOwner {
    /// Whether it has the mark.
    marked: bool,
    /// Whether it may own rooms, by its state, its mark and `owners`.
    may_own: bool,
    /// The value of `meetings.owners`: `marked`, `all` or `none`.
    #[schemars(with = "String")]
    owners: OwnerPolicy,
}

impl Meetings {
    /// Which accounts may own rooms. That enters the log with the first room or stream.
    pub(crate) fn owner_policy(&self) -> OwnerPolicy {
        let in_log = self.log().state().owned_rooms.policy();
        if self.is_anything_owned() { in_log } else { *self.policy.get() }
    }

    /// Whether an account owns a room or a stream.
    pub(crate) fn is_anything_owned(&self) -> bool {
        self.log().state().owned_rooms.count() > 0 || self.has_streams.load(Ordering::Relaxed)
    }

    /// Makes this node's policy the cluster's, if it leads, or if nothing depends on it.
    pub(crate) async fn publish_policy(&self) -> Result<(), Error> {
        let policy = *self.policy.get();
        let state = self.log().state();
        let decides = self.log().is_leader() || !self.is_anything_owned();
        if decides && state.owned_rooms.policy() != policy {
            self.submit(&OwnedRoomCommand::SetPolicy(policy)).await?;
        }
        Ok(())
    }
}

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default().serve(SHOW, show).serve(MARK, mark).serve(UNMARK, unmark)
}

async fn show(
    State(meetings): State<Meetings>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<RoomOwner>, Error> {
    describe(&meetings, requests::user(&request.caller.reach, "user", &user)?).await
}

async fn mark(
    State(meetings): State<Meetings>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<RoomOwner>, Error> {
    set_mark(&meetings, requests::user(&request.caller.reach, "user", &user)?, true).await
}

async fn unmark(
    State(meetings): State<Meetings>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<RoomOwner>, Error> {
    set_mark(&meetings, requests::user(&request.caller.reach, "user", &user)?, false).await
}

async fn set_mark(
    meetings: &Meetings,
    user: UserId,
    is_marked: bool,
) -> Result<Json<RoomOwner>, Error> {
    meetings.submit(&OwnedRoomCommand::Mark { user: user.clone(), is_marked }).await?;
    describe(meetings, user).await
}

async fn describe(meetings: &Meetings, user: UserId) -> Result<Json<RoomOwner>, Error> {
    let owners = meetings.owner_policy();
    let owner = meetings.log().read(move |rows| {
        ChatRows(rows).account(&user).filter(|account| account.state != AccountState::Deleted)?;
        let marked = owned_rooms::is_marked(rows, &user);
        Some(RoomOwner { marked, may_own: owned_rooms::may_own(rows, owners, &user), owners })
    });
    Ok(Json(owner.await?.ok_or(ErrorCode::AccountNotFound)?))
}
