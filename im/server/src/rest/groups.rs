//! Group endpoints for back ends only.

use axum::{
    Router,
    extract::{Request, State},
    response::Response,
    routing::get,
};
use bytes::Bytes;
use im_core::{
    requests::{self, output},
    wire::pb,
};
use platform_http::{
    Error,
    rest::{Operation, encode, object, respond},
};
use proto::im::{Answer, Query, id::GroupId, query::QueryKind};

use super::{accounts::page_of, handle::caller};
use crate::Chat;

pub(super) const OPERATIONS: &[Operation] = &[Operation {
    method: "GET",
    path: "/v1/groups",
    request: None,
    answer: "Groups",
    summary: "Lists groups, without member counts. Back ends only.",
    secured: true,
    keyed: false,
    created: false,
    query: &["after", "limit"],
    headers: &[],
}];

pub(super) fn router() -> Router<Chat> {
    Router::new().route("/v1/groups", get(list))
}

async fn list(State(chat): State<Chat>, request: Request) -> Response {
    respond(Box::pin(try_list(&chat, request)).await)
}

async fn try_list(chat: &Chat, request: Request) -> Result<Bytes, Error> {
    let (parts, _, _) = object(request).await?;
    caller(chat, &parts).await?.backend_only()?;
    let page = page_of(parts.uri.query(), |text| requests::id::<GroupId>("after", text))?;
    let answer = chat.query(Query { viewer: None, kind: QueryKind::Groups(page) }).await?;
    let Answer::Groups(page) = *answer else { return Err(Error::Internal) };
    let (mut groups, next) = output::rows(&page, requests::write_plain);
    for group in &mut groups {
        chat.links.add_to_avatar(&mut group.avatar);
    }
    encode(&pb::Groups { groups, next })
}
