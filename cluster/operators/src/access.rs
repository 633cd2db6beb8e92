//! Which role an action needs, and which grants that role has for it.
//!
//! Whatever is not listed needs an administrator. That holds for reading too, because some routes
//! show stream keys, messages or a whole backup. So a new route is closed until it is entered here.

use axum::{extract::MatchedPath, http::request::Parts};
use platform_auth::KeyGrant;
use state_cluster::operators::Role;

/// The grants with which a request goes on to its handler.
pub(crate) type Grants = &'static [KeyGrant];

const ADMIN_GRANTS: Grants = &[
    KeyGrant::RoomCreate,
    KeyGrant::RoomList,
    KeyGrant::RoomAdmin,
    KeyGrant::RoomRecord,
    KeyGrant::ImAdmin,
    KeyGrant::NodeAdmin,
];
/// These stand apart, so that a key which may not sign them still serves the rest of the console.
const TELEPHONE: Grants =
    &[KeyGrant::SipAdmin, KeyGrant::SipCall, KeyGrant::RoomAdmin, KeyGrant::NodeAdmin];
const CHAT: Grants = &[KeyGrant::ImAdmin];
const CLOSE_ROOMS: Grants = &[KeyGrant::RoomCreate];
const CLUSTER: Grants = &[KeyGrant::NodeAdmin];
/// Without a room, `roomAdmin` counts only beside `nodeAdmin`.
const EVERY_ROOM: Grants = &[KeyGrant::RoomAdmin, KeyGrant::NodeAdmin];
const LIST_ROOMS: Grants = &[KeyGrant::RoomList];
const READ_LIBRARY: Grants = &[KeyGrant::LibraryRead];
const REVIEW_ASSETS: Grants = &[KeyGrant::LibraryWrite];
const STREAMS: Grants = &[KeyGrant::RoomRecord];

/// Figures and lists, and an operator's own session. Nothing here may answer with a signed URL,
/// which anybody could be given.
const VIEWER: &[(&str, Grants)] = &[
    ("DELETE /v1/console/session", CLUSTER),
    ("GET /metrics", CLUSTER),
    ("GET /v1/accounts", CHAT),
    ("GET /v1/accounts/{user}", CHAT),
    ("GET /v1/agents", CLUSTER),
    ("GET /v1/applications", CLUSTER),
    ("GET /v1/assets", READ_LIBRARY),
    ("GET /v1/assets/{id}", READ_LIBRARY),
    ("GET /v1/assets/{id}/encryption", READ_LIBRARY),
    ("GET /v1/assets/{id}/files", READ_LIBRARY),
    ("GET /v1/assets/{id}/tracks", READ_LIBRARY),
    ("GET /v1/callbacks", CHAT),
    ("GET /v1/categories", READ_LIBRARY),
    ("GET /v1/console/session", CLUSTER),
    ("GET /v1/devices", CHAT),
    ("GET /v1/edges", STREAMS),
    ("GET /v1/erasures", CHAT),
    ("GET /v1/erasures/{user}", CHAT),
    ("GET /v1/figures", CLUSTER),
    ("GET /v1/files/status", CHAT),
    ("GET /v1/files/usage", CHAT),
    ("GET /v1/groups", CHAT),
    ("GET /v1/groups/{group}", CHAT),
    ("GET /v1/groups/{group}/members", CHAT),
    ("GET /v1/health", CLUSTER),
    ("GET /v1/history/calls", CLUSTER),
    ("GET /v1/history/calls/{call}", CLUSTER),
    ("GET /v1/history/calls/{call}/sessions", CLUSTER),
    ("GET /v1/history/calls/{call}/sessions/{participant}", CLUSTER),
    ("GET /v1/jobs", CLUSTER),
    ("GET /v1/library/statistics", READ_LIBRARY),
    ("GET /v1/library/transcripts", READ_LIBRARY),
    ("GET /v1/library/usage", READ_LIBRARY),
    ("GET /v1/nearest", CLUSTER),
    ("GET /v1/nodes", CLUSTER),
    ("GET /v1/orchestrations", READ_LIBRARY),
    ("GET /v1/owned-rooms", CHAT),
    ("GET /v1/presence", CHAT),
    ("GET /v1/profiles", CHAT),
    ("GET /v1/push/status", CHAT),
    ("GET /v1/room-owners/{user}", CHAT),
    ("GET /v1/rooms/{room}/breakouts", EVERY_ROOM),
    ("GET /v1/rooms/{room}/admission", EVERY_ROOM),
    ("GET /v1/rooms/{room}/meeting", EVERY_ROOM),
    ("GET /v1/rooms/{room}/links", EVERY_ROOM),
    ("GET /v1/rooms/{room}/notes", EVERY_ROOM),
    ("GET /v1/sms/budgets", CHAT),
    ("GET /v1/sms/signatures", CHAT),
    ("GET /v1/sms/statistics", CHAT),
    ("GET /v1/sms/status", CHAT),
    ("GET /v1/sms/templates", CHAT),
    ("GET /v1/storage", CLUSTER),
    ("GET /v1/stream-bans", STREAMS),
    ("GET /v1/streams", STREAMS),
    ("GET /v1/streams/{stream}", STREAMS),
    ("GET /v1/streams/{stream}/failover", STREAMS),
    ("GET /v1/streams/{stream}/health", STREAMS),
    ("GET /v1/streams/{stream}/rerun", STREAMS),
    ("GET /v1/streams/{stream}/statistics", STREAMS),
    ("GET /v1/streams/{stream}/targets", STREAMS),
    ("GET /v1/tasks", READ_LIBRARY),
    ("GET /v1/tasks/{id}", READ_LIBRARY),
    ("GET /v1/templates/{kind}", READ_LIBRARY),
    ("GET /v1/titles", CLUSTER),
    ("GET /v1/usage", CLUSTER),
    ("PUT /v1/console/password", CLUSTER),
    ("RoomService/GetParticipant", EVERY_ROOM),
    ("RoomService/ListParticipants", EVERY_ROOM),
    ("RoomService/ListRooms", LIST_ROOMS),
];

/// Looking at what people have uploaded or reported, and stopping people and content.
const MODERATOR: &[(&str, Grants)] = &[
    ("DELETE /v1/accounts/{user}/messages", CHAT),
    ("DELETE /v1/assets/{id}/review", REVIEW_ASSETS),
    ("DELETE /v1/files/{file}", CHAT),
    ("DELETE /v1/groups/{group}", CHAT),
    ("DELETE /v1/groups/{group}/bans/{user}", CHAT),
    ("DELETE /v1/groups/{group}/members/{user}/messages", CHAT),
    ("DELETE /v1/rooms/{room}/invite-links/{role}", EVERY_ROOM),
    ("DELETE /v1/rooms/{room}/links/{id}", EVERY_ROOM),
    ("DELETE /v1/rooms/{room}/live/pin", CHAT),
    ("DELETE /v1/rooms/{room}/notes/{id}", EVERY_ROOM),
    ("DELETE /v1/sessions", CHAT),
    ("DELETE /v1/sessions/{session}", CHAT),
    ("DELETE /v1/streams/{stream}/ban", STREAMS),
    ("DELETE /v1/streams/{stream}/poster", STREAMS),
    ("DELETE /v1/streams/{stream}/publisher", STREAMS),
    ("DELETE /v1/streams/{stream}/viewers", STREAMS),
    ("DELETE /v1/streams/{stream}/viewers/ban", STREAMS),
    ("GET /v1/assets/{id}/play", READ_LIBRARY),
    ("GET /v1/assets/{id}/review/play", REVIEW_ASSETS),
    ("GET /v1/files", CHAT),
    ("GET /v1/files/{file}", CHAT),
    ("GET /v1/groups/{group}/bans", CHAT),
    ("GET /v1/groups/{group}/reports", CHAT),
    ("GET /v1/message-removals", CHAT),
    ("GET /v1/reports", CHAT),
    ("GET /v1/reports/{id}", CHAT),
    ("GET /v1/rooms/{room}/live/mutes-and-bans", CHAT),
    ("GET /v1/streams/{stream}/viewers", STREAMS),
    ("PATCH /v1/accounts/{user}/state", CHAT),
    ("PATCH /v1/rooms/{room}/admission", EVERY_ROOM),
    ("PATCH /v1/rooms/{room}/visitors/{identity}", EVERY_ROOM),
    ("POST /v1/conversations/{conversation}/messages/{seq}/withdraw", CHAT),
    ("POST /v1/groups/{group}/members/remove", CHAT),
    ("POST /v1/groups/{group}/reports/{id}/review", CHAT),
    ("POST /v1/reports/{id}/review", CHAT),
    ("POST /v1/rooms/{room}/live/deletions", CHAT),
    ("PUT /v1/assets/{id}/review", REVIEW_ASSETS),
    ("PUT /v1/groups/{group}/bans/{user}", CHAT),
    ("PUT /v1/groups/{group}/mutes/{user}", CHAT),
    ("PUT /v1/rooms/{room}/live/mutes-and-bans", CHAT),
    ("PUT /v1/rooms/{room}/live/pin", CHAT),
    ("PUT /v1/rooms/{room}/live/slow-mode", CHAT),
    ("PUT /v1/streams/{stream}/ban", STREAMS),
    ("PUT /v1/streams/{stream}/viewers/ban", STREAMS),
    ("RoomService/DeleteRoom", CLOSE_ROOMS),
    ("RoomService/MutePublishedTrack", EVERY_ROOM),
    ("RoomService/RemoveParticipant", EVERY_ROOM),
];

/// Whether a request would do something that others take for a user's own doing. Reading and ending
/// logins use `as` only to name the account.
pub(crate) fn acts_in_users_name(action: &str, query: Option<&str>) -> bool {
    let only_names = action.starts_with("GET ") || action.starts_with("DELETE /v1/sessions");
    let pairs = cluster_http::rest::pairs(query).unwrap_or_default();
    !only_names && pairs.iter().any(|(name, _)| name == "as")
}

/// The name of what a request asks for: its method and route, or a method of the server API, as
/// `RoomService/DeleteRoom`. `None`: it is not for the API, but for media, a socket or a page.
pub(crate) fn action(parts: &Parts) -> Option<String> {
    let route = parts.extensions.get::<MatchedPath>()?.as_str();
    if route.starts_with("/v1/") || route == "/metrics" {
        return Some(format!("{} {route}", parts.method));
    }

    // The server API has one route, and decodes the rest of the path itself.
    let path = parts.uri.path().strip_prefix("/twirp/")?;
    let method = percent_encoding::percent_decode_str(path).decode_utf8_lossy();
    method.strip_prefix("livekit.").map(str::to_owned)
}

/// The lowest role that may take an action, and the grants that the action needs.
pub(crate) fn needs_of(action: &str) -> (Role, Grants) {
    let lists = [(Role::Viewer, VIEWER), (Role::Moderator, MODERATOR)];
    let listed = lists.into_iter().find_map(|(role, list)| {
        list.iter().find(|(listed, _)| *listed == action).map(|(_, grants)| (role, *grants))
    });
    listed.unwrap_or_else(|| (Role::Admin, admin_grants(action)))
}

/// The grants with which an admin takes an action.
pub(crate) fn admin_grants(action: &str) -> Grants {
    if action.starts_with("SIP/") { TELEPHONE } else { ADMIN_GRANTS }
}
