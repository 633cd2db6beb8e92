//! The audit log on one node: which requests are recorded, and as whose.
//!
//! Codemap: `pending` the entry of a request under way; `decisions` what it keeps of a body;
//! `recorder` batches; `rest` the endpoint.

mod decisions;
mod pending;
mod recorder;
mod rest;

use cluster_http::{Caller, rest::AuditedUser};
use platform_auth::KeyGrant;
use state_cluster::{
    audit_log::{ActorKind, AuditActor},
    operators::Operator,
};
use state_streams::stream_details::stream_of;

pub use self::pending::AuditNote;
pub(crate) use self::{pending::PendingEntry, recorder::AuditRecorder, rest::endpoints};

/// Actions that change nothing, and take all data away.
const EXPORTS: &[&str] = &["GET /v1/backup"];

/// What the actions begin with that show private messages or files, or hand out links to them.
const PRIVATE_READS: &[&str] = &[
    "GET /v1/accounts/{user}/export",
    "GET /v1/assets/{id}/files/{file}/content",
    "GET /v1/assets/{id}/play",
    "GET /v1/assets/{id}/review/play",
    "GET /v1/conversations",
    "GET /v1/files/{file}",
    "GET /v1/friends/requests",
    "GET /v1/groups/{group}/reports",
    "GET /v1/library/transcripts",
    "GET /v1/owned-recordings",
    "GET /v1/owned-rooms/{room}/recordings/",
    "GET /v1/owned-streams",
    "GET /v1/recordings/{name}",
    "GET /v1/reports",
    "GET /v1/rooms/{room}/board/",
    "GET /v1/rooms/{room}/egress",
    "GET /v1/rooms/{room}/live",
    "GET /v1/rooms/{room}/recordings/",
    "GET /v1/scheduled",
    "GET /v1/search",
    "GET /v1/sms/messages",
    "GET /v1/storage/objects/",
    "GET /v1/streams/{stream}/viewers",
    "GET /v1/sync",
    "GET /v1/threads",
];
/// The list of files, whose route begins others that show only figures.
const FILE_LIST: &str = "GET /v1/files";

/// What applications do all day on behalf of their users. It would bury everything else, so it is
/// recorded only where an operator does it.
const TRAFFIC: &[&str] = &[
    "DELETE /v1/rooms/{room}/board/pages/{page}/elements/{id}",
    "PATCH /v1/assets/uploads/{id}",
    "PATCH /v1/uploads/{file}",
    "POST /v1/assets/uploads/{id}",
    "POST /v1/conversations/{conversation}/delivered",
    "POST /v1/conversations/{conversation}/messages",
    "POST /v1/conversations/{conversation}/read",
    "POST /v1/messages",
    "POST /v1/push/calls",
    "POST /v1/rooms/{room}/knock",
    "POST /v1/rooms/{room}/knock/verified",
    "POST /v1/rooms/{room}/live/envelopes",
    "POST /v1/rooms/{room}/live/envelopes/{id}/claims",
    "POST /v1/rooms/{room}/live/gifts",
    "POST /v1/rooms/{room}/live/messages",
    "POST /v1/rooms/{room}/private-messages",
    "POST /v1/sessions/oidc/finish",
    "POST /v1/sessions/oidc/start",
    "POST /v1/sms/codes",
    "POST /v1/sms/messages",
    "POST /v1/streams/{stream}/pass",
    "POST /v1/uploads",
    "POST /v1/uploads/{file}",
    "PUT /v1/rooms/{room}/board/documents/{document}/slides/{number}",
    "PUT /v1/rooms/{room}/board/pages/{page}/elements/{id}",
    "PUT /v1/rooms/{room}/board/view",
    "PUT /v1/rooms/{room}/polls/{id}/vote",
    "RoomService/PerformRpc",
    "RoomService/SendData",
    "RoomService/UpdateSubscriptions",
];

/// How an owner gives others what was recorded. Nothing else of an ordinary user is recorded.
const OWNERS_ACTIONS: [&str; 4] = [
    "DELETE /v1/owned-recordings/{id}/link",
    "PUT /v1/owned-recordings/{id}/link",
    "PUT /v1/owned-rooms/{room}/owner",
    "PUT /v1/owned-streams/{stream}/owner",
];

/// Routes whose entries have another name as their action. The manual lists these names, and
/// programs and alerts find entries by them.
const RECORDED_ROUTES: [(&str, &str); 3] = [
    ("/v1/rooms/{room}/admission", "/v1/rooms/{room}/door"),
    ("/v1/rooms/{room}/live/mutes-and-bans", "/v1/rooms/{room}/live/restraints"),
    ("/v1/streams/{stream}/details", "/v1/streams/{stream}/card"),
];

/// The reads that sign an asset's URLs. With a chosen lifetime, they make a link for others.
const SIGNING_READS: [&str; 2] = ["GET /v1/assets/{id}/play", "GET /v1/assets/{id}/review/play"];
/// The action under which such a link is recorded: as a change, and so every time.
const MAKE_ASSET_LINK: &str = "POST /v1/assets/{id}/link";

/// The grants of those who only use the product.
const USERS_GRANTS: [KeyGrant; 5] =
    [KeyGrant::RoomJoin, KeyGrant::RoomList, KeyGrant::Agent, KeyGrant::Im, KeyGrant::LibraryRead];

/// Who makes a request that is recorded.
pub(crate) struct Author {
    pub(crate) actor: AuditActor,
    /// Whom the entry counts against when the audit log is full.
    pub(crate) owner: String,
    /// An ordinary user, whom the handler has yet to name. Without a name, nothing is recorded.
    pub(crate) user: Option<AuditedUser>,
}

/// Whether an action does more than look.
pub(crate) fn is_change(action: &str) -> bool {
    let is_look = match action.split_once(' ') {
        Some((method, _)) => matches!(method, "GET" | "HEAD" | "OPTIONS"),
        None => action.contains("/List") || action.contains("/Get"),
    };
    !is_look || EXPORTS.contains(&action)
}

pub(crate) fn is_private_read(action: &str) -> bool {
    action == FILE_LIST || PRIVATE_READS.iter().any(|read| action.starts_with(read))
}

pub(crate) fn is_traffic(action: &str) -> bool {
    TRAFFIC.contains(&action)
}

pub(crate) fn is_sign_in(action: &str) -> bool {
    matches!(
        action,
        "POST /v1/console/session" | "POST /v1/console/oidc/finish" | "POST /v1/console/setup"
    )
}

/// The name under which an action is recorded. `has_lifetime` says whether it names `seconds`.
fn recorded_action(action: &str, has_lifetime: bool) -> String {
    if has_lifetime && SIGNING_READS.contains(&action) {
        return MAKE_ASSET_LINK.to_owned();
    }
    let recorded = RECORDED_ROUTES.iter().find_map(|(current, recorded)| {
        action.strip_suffix(current).map(|method| format!("{method}{recorded}"))
    });
    recorded.unwrap_or_else(|| action.to_owned())
}

pub(crate) fn operator_actor(operator: &Operator) -> AuditActor {
    let kind = ActorKind::Operator(operator.role);
    AuditActor { kind, name: operator.name.clone(), key: String::new() }
}

/// Somebody who tries to sign in under a name.
pub(crate) const fn anonymous_actor(name: String) -> AuditActor {
    AuditActor { kind: ActorKind::Anonymous, name, key: String::new() }
}

/// The bearer of a token; `None`: it is an ordinary user's.
pub(crate) fn token_author(caller: &Caller) -> Option<Author> {
    let mut grants = KeyGrant::ALL.into_iter().filter(|grant| grant.is_claimed_by(&caller.token));
    if grants.all(|grant| USERS_GRANTS.contains(&grant)) {
        return None;
    }

    // The host of a stream joins no room.
    let hosted_stream = caller.grant.room.as_ref().and_then(|room| stream_of(room.as_str()));
    let kind = if KeyGrant::NodeAdmin.is_claimed_by(&caller.token) {
        ActorKind::AdminToken
    } else if caller.participant_room().is_some() || hosted_stream.is_some() {
        ActorKind::Host
    } else {
        ActorKind::BackEnd
    };
    let name = caller.identity.as_ref().map(ToString::to_string).unwrap_or_default();

    // A link gives identities away, and a host can open breakout rooms.
    let owner = match &caller.grant.room {
        Some(room) => format!("{} in {}", caller.key, room.main_room()),
        None => format!("{} as {name}", caller.key),
    };
    Some(Author { actor: AuditActor { kind, name, key: caller.key.clone() }, owner, user: None })
}

/// The ordinary user behind an action that is recorded even so. An owner counts as a host.
pub(crate) fn user_author(action: &str) -> Option<Author> {
    OWNERS_ACTIONS.contains(&action).then(|| Author {
        actor: AuditActor { kind: ActorKind::Host, name: String::new(), key: String::new() },
        owner: String::new(),
        user: Some(AuditedUser::default()),
    })
}
