//! What people call the things that programs know by ids, for the console and the audit log.
//!
//! A title is looked up when it is shown, and never stored beside an id. So it follows a renaming,
//! and is erased with its thing.

use axum::{Json, extract::State};
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, Unread},
    rest::query_of,
};
use proto::store::View;
use schemars::JsonSchema;
use serde::Serialize;
use state_cluster::audit_log::{ActorKind, AuditEntry};

use crate::Shared;

/// Most ids in one request.
const IDS_MAX: usize = 200;

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/titles",
    ApiCaller::NODE_ADMIN,
    "Gives the titles of rooms, streams, groups and assets, and the names of people. Each \
     parameter is an id, and may be repeated, up to 200 in all. `person` takes a user or a \
     participant's identity, and `groupsOf` a user, of whose groups it names five. Ids without a \
     title are left out.",
)
.query(&["room", "stream", "group", "asset", "person", "groupsOf"]);

/// A kind of thing that has a title or a name beside its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TitleKind {
    /// A room, its breakout rooms, or the room of a stream's chat.
    Room,
    /// A live stream.
    Stream,
    /// A group of chat.
    Group,
    /// An asset of the library.
    Asset,
    /// An account, or a participant of a call.
    Person,
    /// The groups of an account, which tell namesakes apart.
    GroupsOf,
}

impl TitleKind {
    /// The kind of the ids in a query's parameter, or in a field of an audit entry's target.
    fn of_field(field: &str) -> Option<Self> {
        Some(match field.trim_start_matches("body.") {
            "room" | "peerRoom" => Self::Room,
            "stream" => Self::Stream,
            "group" | "conversation" => Self::Group,
            "asset" | "id" => Self::Asset,
            "person" | "identity" | "peerIdentity" | "who" | "user" | "users" | "members"
            | "drawers" | "as" | "to" => Self::Person,
            "groupsOf" => Self::GroupsOf,
            _ => return None,
        })
    }
}

/// Finds the title of an id. The node provides it, because it alone knows all parts' rows.
pub type TitleLookup = fn(&dyn View, TitleKind, &str) -> Option<String>;

/// Titles, in the order of the request.
#[derive(Serialize, JsonSchema)]
struct TitleList {
    titles: Vec<Title>,
}

/// What people call one thing.
#[derive(Serialize, JsonSchema)]
struct Title {
    /// The parameter that had the id.
    kind: String,
    id: String,
    title: String,
}

pub(crate) fn endpoints() -> Endpoints<Shared> {
    Endpoints::default().serve(LIST, list)
}

async fn list(
    State(shared): State<Shared>,
    request: ApiRequest<ApiCaller, Unread>,
) -> Result<Json<TitleList>, Error> {
    let ids = query_of(request.parts.uri.query(), LIST.operation.query)?;
    if ids.len() > IDS_MAX {
        return Err(Error::field("the query", format_args!("it may have {IDS_MAX} ids at most")));
    }

    let lookup = shared.title_of;
    let titles = shared.api.log.read(move |rows| {
        let with_title = |(kind, id): (String, String)| {
            let title = lookup(rows, TitleKind::of_field(&kind)?, &id)?;
            Some(Title { kind, id, title })
        };
        ids.into_iter().filter_map(with_title).collect()
    });
    Ok(Json(TitleList { titles: titles.await? }))
}

/// The ids of an entry's actor and target that have a title, each with that title.
pub(crate) fn of_entry(
    rows: &dyn View,
    lookup: TitleLookup,
    entry: &AuditEntry,
) -> Vec<(String, String)> {
    let mut ids = Vec::new();
    // Other actors are operators and back ends, who may share their name with an account.
    if entry.actor.kind == ActorKind::Host {
        ids.push((TitleKind::Person, entry.actor.name.as_str()));
    }
    for (field, list) in entry.target.split(' ').filter_map(|pair| pair.split_once('=')) {
        let Some(kind) = TitleKind::of_field(field) else { continue };
        ids.extend(list.split(',').map(|id| (kind, id)));
    }

    let with_title = |(kind, id): (TitleKind, &str)| Some((id.to_owned(), lookup(rows, kind, id)?));
    ids.into_iter().filter_map(with_title).collect()
}
