//! Each role against every route that the node has.

use serde_json::{Value, json};

use super::{add_operator, installer, read_audit_log, sign_in};
use crate::harness::{Client, Node, SignalSocket, World, host_token, simulate};

/// The product's lists of what each role may do.
const ACCESS: &str = include_str!("../../../../cluster/operators/src/access.rs");
const SIGN_OUT: &str = "DELETE /v1/console/session";
/// A method of the server API with an escaped letter, which must not get past the roles.
const ESCAPED_CALL: &str = "RoomService/%44eleteRoom";
const CALLS: [&str; 14] = [
    "RoomService/CreateRoom",
    "RoomService/ListRooms",
    "RoomService/DeleteRoom",
    ESCAPED_CALL,
    "RoomService/ListParticipants",
    "RoomService/GetParticipant",
    "RoomService/RemoveParticipant",
    "RoomService/MutePublishedTrack",
    "RoomService/SendData",
    "Ingress/ListIngress",
    "Egress/ListEgress",
    "SIP/ListSIPOutboundTrunk",
    "SIP/CreateSIPInboundTrunk",
    "SIP/CreateSIPParticipant",
];

/// The actions in one list of [`ACCESS`].
fn listed(list: &str) -> Vec<&'static str> {
    let (_, rest) = ACCESS.split_once(&format!("const {list}:")).unwrap();
    let (items, _) = rest.split_once("];").unwrap();
    items.split('"').skip(1).step_by(2).collect()
}

/// Starts a node, and returns it with all actions of its API, which it logs as it starts.
async fn node_and_actions(world: &World) -> (Node, Vec<String>) {
    world.log_also("gateway::route_log=trace");
    let node = world.node(json!({})).await;

    let mut actions = CALLS.map(str::to_owned).to_vec();
    for line in world.log().lines().filter(|line| line.contains("gateway::route_log")) {
        let quoted: Vec<&str> = line.split('"').skip(1).step_by(2).collect();
        let [path, methods] = quoted[..] else { continue };
        if path.starts_with("/v1/") || path.starts_with("/metrics") {
            let methods = if methods.is_empty() { "get post" } else { methods };
            let action = |method: &str| format!("{} {path}", method.to_uppercase());
            actions.extend(methods.split(' ').map(action));
        }
    }
    assert!(actions.iter().any(|action| action == "GET /v1/backup"), "{actions:?}");
    (node, actions)
}

/// Whether an action, with 1 for each parameter of its path, is refused for the lack of a role.
async fn lacks_role(operator: &Client, action: &str) -> bool {
    let call = format!("/twirp/livekit.{action}");
    let (method, route) = action.split_once(' ').unwrap_or(("POST", &call));
    let filled = route.split('/').map(|part| if part.starts_with('{') { "1" } else { part });
    let path = filled.collect::<Vec<_>>().join("/");

    let request = operator.request(method, &path, Value::Null);
    let response = request.header("content-type", "application/json").await;
    // The grants that a role has for a route must be those that its handler asks for.
    let refusal = response.text();
    assert!(
        response.json["code"] != 1006 && !refusal.contains("unauthenticated"),
        "{action}: {refusal}"
    );
    response.status == 403 && (method == "HEAD" || response.json["code"] == 1021)
}

async fn assert_may_only(world: &World, role: &str, allowed: &[&str]) {
    let (node, actions) = node_and_actions(world).await;
    for action in allowed {
        assert!(actions.iter().any(|known| known == action), "{action} does not exist");
    }
    add_operator(&node, "somebody", role).await;
    let operator = sign_in(&node, "somebody").await;

    let mut wrong = Vec::new();
    for action in actions.iter().filter(|action| *action != SIGN_OUT) {
        let meant = if action == ESCAPED_CALL { "RoomService/DeleteRoom" } else { action };
        if lacks_role(&operator, action).await == allowed.contains(&meant) {
            wrong.push(action);
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");

    // Outside the API a session is no token at all.
    assert_eq!(operator.get("/rtc/validate").await.status, 401);
}

#[test]
fn a_viewer_changes_only_its_session_and_is_refused_on_every_route_that_is_not_listed() {
    simulate(async |world| {
        let looks = |action: &&str| {
            action.starts_with("GET ") || action.contains("/List") || action.contains("/Get")
        };
        let changes: Vec<&str> = listed("VIEWER").into_iter().filter(|it| !looks(it)).collect();
        assert_eq!(changes, [SIGN_OUT, "PUT /v1/console/password"]);

        assert_may_only(world, "viewer", &listed("VIEWER")).await;
    });
}

#[test]
fn a_moderator_is_refused_on_every_route_that_is_not_listed() {
    simulate(async |world| {
        let allowed = [listed("VIEWER"), listed("MODERATOR")].concat();
        assert_may_only(world, "moderator", &allowed).await;
    });
}

#[test]
fn a_moderator_sees_that_there_is_a_file_and_only_an_admin_gets_its_link() {
    simulate(async |world| {
        let node =
            world.node(json!({ "files": { "limits": { "reserve_bytes": 1_000_000 } } })).await;
        let [ada] = node.enroll(["ada"]).await;
        let upload = ada.post("/v1/uploads", Value::Null).header("tus-resumable", "1.0.0");
        let upload = upload.header("upload-length", "7");
        assert_eq!(upload.body("application/offset+octet-stream", "payslip").await.status, 201);

        for (role, gets_link) in [("moderator", false), ("admin", true)] {
            add_operator(&node, role, role).await;
            let operator = sign_in(&node, role).await;
            let list = operator.get("/v1/files").ok().await;
            let id = list["files"][0]["id"].as_str().unwrap();
            let file = operator.get(&format!("/v1/files/{id}")).ok().await;

            for answer in [&list, &file] {
                assert_eq!(answer.to_string().contains("sig="), gets_link, "{answer}");
            }
            assert_eq!(read_audit_log(&node, &format!("actor={role}&text=files")).await.len(), 2);
        }
    });
}

#[test]
fn a_viewer_sees_only_the_host_of_a_callback() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let url = "https://app.example.org/hooks/secret";
        let orchestration =
            json!({ "name": "all", "steps": [{ "kind": "probe" }], "callback": { "url": url } });
        installer(&node).post("/v1/orchestrations", orchestration).ok().await;

        for (role, shown) in [("viewer", "https://app.example.org/***"), ("admin", url)] {
            add_operator(&node, role, role).await;
            let list = sign_in(&node, role).await.get("/v1/orchestrations").ok().await;
            assert!(list.to_string().contains(shown), "{list}");
        }
    });
}

#[test]
fn only_an_admin_gets_the_urls_of_a_stream_and_audited_links_to_an_asset() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _visit = SignalSocket::join(&node, &host_token("hall", "ada")).await;
        let egress = json!({ "identity": "ada", "transcode": false });
        installer(&node).post("/v1/rooms/hall/egress", egress).ok().await;
        let asset = installer(&node).post("/v1/assets", json!({ "name": "draft" })).ok().await;
        let play = format!("/v1/assets/{}/play", asset["id"].as_str().unwrap());
        let link = format!("{play}?seconds=60");

        for role in ["viewer", "moderator", "admin"] {
            add_operator(&node, role, role).await;
            let operator = sign_in(&node, role).await;
            let stream = operator.get("/v1/streams").ok().await["lives"][0].take();

            assert_eq!(stream["room"], "hall");
            assert_eq!(stream["playback"].is_object(), role == "admin", "{stream}");
            assert_eq!(operator.get(&play).await.json["code"] == 1021, role == "viewer");
            assert_eq!(operator.get(&link).await.json["code"] == 1021, role != "admin");
        }

        // Each link is a change of its own, unlike a read that is repeated.
        sign_in(&node, "admin").await.get(&link).await;
        let entries = read_audit_log(&node, "actor=admin&text=seconds").await;
        let actions = Vec::from_iter(entries.iter().map(|entry| &entry["action"]));
        assert_eq!(actions, ["POST /v1/assets/{id}/link"; 2]);
    });
}
