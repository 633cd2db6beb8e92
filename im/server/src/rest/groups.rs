//! Group endpoints for back ends only.

use axum::extract::State;
use im_core::requests::{self, output};
use platform_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use platform_protojson::{ProtoJson, pb};
use proto::im::{Answer, Query, id::GroupId, query::QueryKind};

use super::{ChatCaller, accounts::page_of};
use crate::Chat;

const LIST: Endpoint<ChatCaller> =
    Endpoint::get("/v1/groups", ChatCaller::BACKEND, "Lists groups, without member counts.")
        .query(&["after", "limit"]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default().serve(LIST, list)
}

async fn list(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Groups>, Error> {
    let page = page_of(request.parts.uri.query(), |text| requests::id::<GroupId>("after", text))?;
    let answer = chat.query(Query { viewer: None, kind: QueryKind::Groups(page) }).await?;
    let Answer::Groups(page) = *answer else { return Err(Error::Internal) };
    let (mut groups, next) = output::rows(&page, requests::write_plain);
    for group in &mut groups {
        chat.links.add_to_avatar(&mut group.avatar);
    }
    Ok(ProtoJson(pb::Groups { groups, next }))
}
