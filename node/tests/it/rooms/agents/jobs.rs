//! What becomes of a job when it fails, or its worker, its agent or its person goes.

use serde_json::{Value, json};

use super::{HALL, Talk, Worker, string};
use crate::{
    harness::{MINUTE, Node, SECOND, SignalSocket, join_claims, join_token, pass, sign, simulate},
    rooms::present,
};

/// Lets a second pass, and finds exactly one job, which has these fields.
async fn assert_only_job(node: &Node, fields: Value) {
    pass(SECOND).await;
    let agents = node.operator().get("/v1/agents").ok().await;
    assert_eq!(agents["jobCount"], 1, "{agents}");
    for (name, value) in fields.as_object().unwrap() {
        assert_eq!(&agents["jobs"][0][name], value, "{name} in {agents}");
    }
}

#[test]
fn a_job_that_fails_starts_again() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({})).await;

        let failure =
            json!({ "jobId": talk.job["id"], "status": "JS_FAILED", "error": "out of memory" });
        talk.worker.say(json!({ "updateJob": failure }));
        talk.worker.nth("assignment", 1).await;

        let offers = talk.worker.all("availability");
        let resuming: Vec<bool> = offers.iter().map(|offer| offer["resuming"] == true).collect();
        assert_eq!(resuming, [false, true]);
        let restarted = json!({ "state": "starting", "restarts": 1, "detail": "out of memory" });
        assert_only_job(&node, restarted).await;
        assert_eq!(present(&node, HALL, "identity").await, ["ada"]);
    });
}

#[test]
fn an_agent_that_says_good_bye_can_come_back_for_half_a_minute_each_time() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({})).await;
        let token = talk.worker.nth("assignment", 0).await["token"].take();

        let mut agent = talk.agent;
        for _ in 0..2 {
            agent.leave("CLIENT_INITIATED").await;
            pass(20 * SECOND).await;
            agent = SignalSocket::join(&node, string(&token)).await;
        }
        agent.leave("CLIENT_INITIATED").await;
        let _ada_again = SignalSocket::join(&node, &talk.adas_token).await;
        pass(31 * SECOND).await;
        assert!(SignalSocket::refused(&node, string(&token)).await.text().contains("is over"));
    });
}

#[test]
fn a_job_that_fails_stays_failed_if_its_policy_is_never() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({ "restartPolicy": "JRP_NEVER" })).await;

        // An agent whose code throws leaves before its worker reports it.
        talk.agent.leave("AGENT_ERROR").await;
        assert_only_job(&node, json!({ "state": "reconnecting" })).await;
        talk.worker.say(json!({ "updateJob": { "jobId": talk.job["id"], "status": "JS_FAILED" } }));

        let failed = json!({ "id": talk.job["id"], "state": "failed" });
        assert_only_job(&node, failed.clone()).await;
        pass(MINUTE / 2).await;
        assert_only_job(&node, failed).await;
    });
}

#[test]
fn another_worker_takes_over_three_seconds_after_one_dies_with_its_agent() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({})).await;
        let spare = Worker::named(&node, "tutor").await;

        drop((talk.worker, talk.agent));
        pass(2 * SECOND).await;
        assert_eq!(spare.all("assignment").len(), 0);
        pass(3 * SECOND).await;
        let assignment = spare.all("assignment").pop().expect("the spare worker has the job");

        let _agent = SignalSocket::join(&node, string(&assignment["token"])).await;
        let taken_over =
            json!({ "state": "running", "worker": spare.id(), "detail": "the worker is gone" });
        assert_only_job(&node, taken_over).await;
        assert_eq!(present(&node, HALL, "identity").await.len(), 2);
    });
}

#[test]
fn a_worker_that_reconnects_keeps_its_job_and_ends_those_that_were_given_up() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({})).await;
        drop(talk.worker);
        assert_only_job(&node, json!({ "state": "running", "worker": null })).await;

        let again = Worker::named(&node, "tutor").await;
        again.say(json!({ "migrateJob": { "jobIds": [talk.job["id"], "AJ_forgotten"] } }));
        let kept = json!({ "id": talk.job["id"], "state": "running", "worker": again.id() });
        assert_only_job(&node, kept).await;

        pass(MINUTE / 2).await;
        assert_eq!(again.all("termination"), [json!({ "jobId": "AJ_forgotten" })]);
    });
}

#[test]
fn a_person_who_comes_back_gets_an_agent_again() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({})).await;

        talk.ada.leave("CLIENT_INITIATED").await;
        talk.agent.leave("CLIENT_INITIATED").await;
        assert_only_job(&node, json!({ "state": "succeeded" })).await;
        assert_eq!(talk.worker.all("assignment").len(), 1);

        let _ada = SignalSocket::join(&node, &talk.adas_token).await;
        talk.worker.nth("assignment", 1).await;
    });
}

/// The status with which the notes of a room answer a token.
async fn notes_status(node: &Node, room: &str, token: &Value) -> u16 {
    let bearer = node.anonymous().with_token(string(token));
    bearer.get(&format!("/v1/rooms/{room}/notes")).await.status
}

/// An agent that a back end lets in without a job.
async fn namesake(node: &Node, room: &str, identity: &Value) -> SignalSocket {
    let mut claims = join_claims(room, string(identity));
    claims["kind"] = "agent".into();
    SignalSocket::join(node, &sign(claims)).await
}

#[test]
fn an_agent_that_came_back_goes_with_its_dispatch_and_no_namesake_revives_its_tokens() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({})).await;
        let token = talk.worker.nth("assignment", 0).await["token"].take();
        talk.agent.leave("CLIENT_INITIATED").await;
        let agent = SignalSocket::join(&node, string(&token)).await;
        let refreshed = agent.told("refreshToken", |_| true).await;
        pass(MINUTE).await;
        assert_eq!(notes_status(&node, HALL, &token).await, 200);

        let which = json!({ "room": HALL, "dispatchId": talk.job["dispatchId"] });
        node.room_admin(HALL).twirp("AgentDispatchService/DeleteDispatch", which).ok().await;
        agent.closed().await;
        let _namesake = namesake(&node, HALL, &agent.participant()["identity"]).await;
        for token in [token, refreshed] {
            assert_eq!(notes_status(&node, HALL, &token).await, 401);
        }
    });
}

#[test]
fn the_token_of_a_moved_agent_lasts_as_long_as_its_session() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let talk = Talk::start(&node, json!({})).await;
        let identity = talk.agent.participant()["identity"].take();
        let _keeper = SignalSocket::join(&node, &join_token("annex", "ben")).await;

        let video = json!({ "roomAdmin": true, "room": HALL, "destinationRoom": "annex" });
        let back_end = node.anonymous().with_claims(json!({ "video": video }));
        let whereto = json!({ "room": HALL, "identity": identity, "destinationRoom": "annex" });
        back_end.twirp("RoomService/MoveParticipant", whereto).ok().await;
        let token = talk.agent.told("roomMoved", |_| true).await["token"].take();
        assert_eq!(notes_status(&node, "annex", &token).await, 200);

        let _namesake = namesake(&node, "annex", &identity).await;
        assert_eq!(notes_status(&node, "annex", &token).await, 401);
    });
}
