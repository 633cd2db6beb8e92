//! How agents are asked for: by a worker, by a room and by a token.

use jsonwebtoken::{DecodingKey, Validation};
use serde_json::{Value, json};

use super::{HALL, Talk, Worker, string, token_with_agents};
use crate::harness::{API_SECRET, Node, SECOND, SignalSocket, pass, simulate};

async fn create_room(node: &Node, room: Value) {
    node.room_admin(HALL).twirp("RoomService/CreateRoom", room).ok().await;
}

/// The names of the agents that are dispatched to a room. The unnamed agent's is empty.
async fn agent_names(node: &Node, room: &str) -> Vec<String> {
    let admin = node.room_admin(room);
    let list = admin.twirp("AgentDispatchService/ListDispatch", json!({ "room": room })).ok().await;
    let name = |dispatch: &Value| dispatch["agentName"].as_str().unwrap_or("").to_owned();
    list["agentDispatches"].as_array().into_iter().flatten().map(name).collect()
}

/// The claims of a token that must be signed with the API key's secret.
fn verified(token: &str) -> Value {
    // The library reads the machine's clock.
    let signature_only = Validation { validate_exp: false, ..Validation::default() };
    let key = DecodingKey::from_secret(API_SECRET.as_bytes()).unwrap();
    jsonwebtoken::decode(token, &key, &signature_only).unwrap().claims
}

#[test]
fn a_workers_simulate_job_dispatches_its_agent_to_an_open_room_once() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let worker = Worker::named(&node, "tutor").await;
        create_room(&node, json!({ "name": HALL })).await;

        for room in ["closed", HALL, HALL] {
            worker.say(json!({ "simulateJob": { "room": { "name": room } } }));
        }
        let assignment = worker.nth("assignment", 0).await;
        let _agent = SignalSocket::join(&node, string(&assignment["token"])).await;

        pass(10 * SECOND).await;
        assert_eq!(worker.all("assignment").len(), 1);
        assert_eq!(agent_names(&node, HALL).await, ["tutor"]);
        let list =
            node.room_admin(HALL).twirp("RoomService/ListRooms", json!({ "names": ["closed"] }));
        assert_eq!(list.ok().await["rooms"], json!([]));
    });
}

#[test]
fn an_unnamed_worker_serves_a_room_that_was_open_before_it_came() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        create_room(&node, json!({ "name": HALL, "metadata": "agenda" })).await;
        assert!(agent_names(&node, HALL).await.is_empty());

        let registration =
            json!({ "allowedPermissions": { "canSubscribe": true, "hidden": true } });
        let acceptance =
            json!({ "participantName": "Bot", "participantAttributes": { "voice": "low" } });
        let worker = Worker::register(&node, registration, acceptance).await;
        let assignment = worker.nth("assignment", 0).await;
        let job = &assignment["job"];
        assert_eq!(job.get("type"), None, "JT_ROOM is the default");
        assert_eq!(job["room"]["metadata"], "agenda");
        let token = string(&assignment["token"]);
        assert_eq!(verified(token)["video"]["room"], HALL);

        let agent = SignalSocket::join(&node, token).await.participant();
        assert_eq!(agent["identity"], format!("agent-{}", string(&job["id"])));
        assert_eq!([&agent["name"], &agent["kind"]], ["Bot", "AGENT"]);
        assert_eq!(agent["attributes"]["voice"], "low");
        assert_eq!(agent["permission"]["hidden"], true);
        assert_eq!(agent["permission"].get("canPublish"), None);
    });
}

#[test]
fn an_unnamed_worker_stays_out_of_rooms_that_list_their_agents() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let worker = Worker::named(&node, "").await;
        let agents = json!([{ "agentName": "absent" }]);

        create_room(&node, json!({ "name": "by-api", "agents": agents })).await;
        let _ada = SignalSocket::join(&node, &token_with_agents("by-token", "ada", agents)).await;

        pass(10 * SECOND).await;
        for room in ["by-api", "by-token"] {
            assert_eq!(agent_names(&node, room).await, ["absent"]);
        }
        assert_eq!(json!(worker.all("availability")), json!([]));
    });
}

#[test]
fn a_token_brings_its_agent_into_an_open_room_once_and_a_refused_one_brings_none() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let agents = |name: &str| json!([{ "agentName": name }]);
        let room = json!({ "name": HALL, "maxParticipants": 2, "agents": agents("absent") });
        create_room(&node, room).await;

        let talk = Talk::start(&node, json!({ "metadata": "lesson 1" })).await;
        assert_eq!([&talk.job["agentName"], &talk.job["metadata"]], ["tutor", "lesson 1"]);
        let _ben =
            SignalSocket::join(&node, &token_with_agents(HALL, "ben", agents("tutor"))).await;

        let one_too_many = token_with_agents(HALL, "cy", agents("third"));
        assert_eq!(SignalSocket::refused(&node, &one_too_many).await.status, 403);
        let malformed = token_with_agents(HALL, "ada", "tutor".into());
        let refusal = SignalSocket::refused(&node, &malformed).await.text();
        assert!(refusal.contains("roomConfig.agents"), "{refusal}");
        assert_eq!(agent_names(&node, HALL).await, ["absent", "tutor"]);
    });
}
