//! Group endpoints for back ends only.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use im_core::{requests, wire::pb};
use platform_http::protojson::ProtoJson;
use proto::im::{ConversationId, id::GroupId};
use state_chat::{
    ChatRows,
    model::{Answer, query::QueryKind},
    to_wire,
};

use super::{ChatCaller, accounts::page_of, own_page::own_page};
use crate::Chat;

const LIST: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/groups",
    ChatCaller::BACKEND,
    "Lists groups, without `members` and `private`.",
)
.names_in_handler()
.query(&["after", "limit"]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default().serve(LIST, list)
}

async fn list(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Groups>, Error> {
    let page = page_of(request.parts.uri.query(), |text| {
        requests::unchecked_id::<GroupId>("after", text)
    })?;
    let unwrap = |answer| if let Answer::Groups(page) = answer { Some(page) } else { None };
    let page = own_page(&chat, &request.caller, page, QueryKind::Groups, unwrap).await?;
    let next = page.next();
    let listed = chat.shared.log.read(move |rows| {
        let rows = ChatRows(rows);
        let groups = page.rows.iter().map(|(id, group)| {
            let community = rows.community(&ConversationId::Group(id.clone()));
            let community = community.map(|(id, _)| id.to_string()).unwrap_or_default();
            pb::Group { community, ..to_wire::group(id, group, rows.extra_rules(id)) }
        });
        groups.collect::<Vec<_>>()
    });
    let mut groups = listed.await?;
    let links = request.caller.links(&chat);
    for group in &mut groups {
        links.add_to_avatar(&mut group.avatar);
    }
    Ok(ProtoJson(pb::Groups { groups, next }))
}
