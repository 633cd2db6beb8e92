//! Participants who push and play by RTMP, without their media: admission, mutes, keys and limits.

use serde_json::{Value, json};

use super::{HALL, LinkBearer, manage, present, string};
use crate::harness::{
    MINUTE, Node, RtmpConnection, RtmpSession, SECOND, SignalSocket, claims_of, host_token,
    join_claims, join_token, pass, sign, simulate, until,
};

/// A session of [`HALL`] whose microphone is published.
async fn speaker(node: &Node, identity: &str) -> (RtmpSession, RtmpConnection) {
    let session = RtmpSession::join(node, &join_token(HALL, identity)).await;
    let mut pusher = RtmpConnection::push(&session.joined["pushUrl"]).await.unwrap();
    speak_until(node, &mut pusher, identity, Value::is_object).await;
    (session, pusher)
}

/// Pushes until the participant's track, as the server API has it, passes the test.
async fn speak_until(
    node: &Node,
    pusher: &mut RtmpConnection,
    identity: &str,
    test: impl Fn(&Value) -> bool,
) -> Value {
    until("a track to change", async || {
        pusher.speak();
        Some(participant(node, identity).await["tracks"][0].clone()).filter(&test)
    })
    .await
}

async fn participant(node: &Node, identity: &str) -> Value {
    let who = json!({ "room": HALL, "identity": identity });
    node.room_admin(HALL).twirp("RoomService/GetParticipant", who).ok().await
}

fn first_stream(view: &Value) -> &Value {
    &view["participants"][0]["streams"][0]
}

fn is_muted(track: &Value) -> bool {
    track["muted"] == true
}

fn is_open(track: &Value) -> bool {
    track.is_object() && !is_muted(track)
}

#[test]
fn a_session_follows_the_others_as_they_come_speak_mute_and_go() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let ada = RtmpSession::join(&node, &join_token(HALL, "ada")).await;
        assert_eq!(participant(&node, "ada").await["kind"], "STANDARD");
        let mut hidden = join_claims(HALL, "auditor");
        hidden["video"]["hidden"] = true.into();
        let _auditor = SignalSocket::join(&node, &sign(hidden)).await;

        let (bob, mut pusher) = speaker(&node, "bob").await;
        let view = ada.until("bob's address", |view| first_stream(view).is_object()).await;
        let url = &first_stream(&view)["url"];
        let stream = json!({ "source": "camera", "url": url, "video": "absent", "audio": "on", "fault": null });
        let listed = json!([{ "identity": "bob", "name": "bob", "streams": [stream] }]);
        assert_eq!(view["participants"], listed);

        assert_eq!(bob.mute(json!({ "microphoneMuted": true })).await["microphone"]["muted"], true);
        let muted = ada.until("bob's mute", |view| first_stream(view)["audio"] == "muted").await;
        assert_eq!(&first_stream(&muted)["url"], url);
        let misspelt = bob.api.post("/v1/rtmp-session/mute", json!({ "micMuted": true })).await;
        assert!(misspelt.status == 400 && misspelt.text().contains("micMuted"));

        let mut player = RtmpConnection::play(url).await.unwrap();
        bob.leave().await;
        ada.until("bob to go", |view| view["participants"] == json!([])).await;
        until("both to end", async || (!player.is_open() && !pusher.is_open()).then_some(())).await;
        assert_eq!(bob.view().await["ended"], json!({ "reason": "left", "rejoin": false }));
    });
}

#[test]
fn a_session_passes_the_waiting_room_and_the_lock_as_any_join_does() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _host = RtmpSession::join(&node, &host_token(HALL, "olga")).await;
        let refusal =
            async |token: &str| RtmpSession::request(&node, token).await.json["name"].take();

        manage(&node, "PATCH", "admission", json!({ "waitingRoom": true })).await;
        assert_eq!(refusal(&join_token(HALL, "ada")).await, "AwaitingAdmission");
        manage(&node, "PATCH", "visitors/ada", json!({ "admitted": true })).await;
        let _ada = RtmpSession::join(&node, &join_token(HALL, "ada")).await;

        manage(&node, "PATCH", "admission", json!({ "waitingRoom": false })).await;
        let [guest] = LinkBearer::invite(&node, "guest", ["Gus"]).await;
        assert_eq!(refusal(&guest.link).await, "GrantMissing");
        let gus = RtmpSession::join(&node, string(&guest.knock(&node).await["token"])).await;

        manage(&node, "PATCH", "admission", json!({ "locked": true })).await;
        assert_eq!(refusal(&join_token(HALL, "bob")).await, "RoomLocked");
        let _again = RtmpSession::join(&node, string(&gus.joined["token"])).await;
        let replaced = gus.until("the end", |view| view["ended"].is_object()).await;
        assert_eq!(replaced["ended"], json!({ "reason": "replaced", "rejoin": false }));
    });
}

#[test]
fn a_hosts_mute_outlasts_a_pusher_and_only_its_participant_lifts_it() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let (ada, mut pusher) = speaker(&node, "ada").await;
        let track = speak_until(&node, &mut pusher, "ada", is_open).await;
        let mute =
            json!({ "room": HALL, "identity": "ada", "trackSid": track["sid"], "muted": true });
        node.room_admin(HALL).twirp("RoomService/MutePublishedTrack", mute).ok().await;
        ada.until("the mute", |view| view["microphone"]["muted"] == true).await;

        pass(5 * SECOND).await;
        let mut second = RtmpConnection::push(&ada.joined["pushUrl"]).await.unwrap();
        second.speak();
        pass(SECOND).await;
        assert!(!pusher.is_open() && is_muted(&participant(&node, "ada").await["tracks"][0]));
        ada.mute(json!({ "microphoneMuted": false })).await;
        assert_eq!(speak_until(&node, &mut second, "ada", is_open).await["sid"], track["sid"]);

        manage(&node, "PATCH", "visitors/ada", json!({ "muted": true })).await;
        speak_until(&node, &mut second, "ada", Value::is_null).await;
        ada.until("the permission to go", |view| view["microphone"]["allowed"] == false).await;
        manage(&node, "PATCH", "visitors/ada", json!({ "muted": false })).await;
        assert!(is_muted(&speak_until(&node, &mut second, "ada", Value::is_object).await));

        manage(&node, "PATCH", "admission", json!({ "mutedOnEntry": true })).await;
        let (bob, mut pusher) = speaker(&node, "bob").await;
        bob.until("the mute on entry", |view| view["microphone"]["muted"] == true).await;
        bob.mute(json!({ "microphoneMuted": false })).await;
        speak_until(&node, &mut pusher, "bob", is_open).await;
    });
}

#[test]
fn a_microphone_that_was_forbidden_or_stalled_at_a_hosts_decision_stays_muted() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let (ada, _stalled) = speaker(&node, "ada").await;

        manage(&node, "PATCH", "visitors/bob", json!({ "muted": true })).await;
        let bob = RtmpSession::join(&node, &join_token(HALL, "bob")).await;
        manage(&node, "PATCH", "visitors/bob", json!({ "muted": false })).await;
        let view = bob.until("the permission", |view| view["microphone"]["allowed"] == true).await;
        assert_eq!(view["microphone"]["muted"], true);

        pass(5 * SECOND).await;
        assert!(is_muted(&participant(&node, "ada").await["tracks"][0]));
        manage(&node, "PATCH", "admission", json!({ "mutedOnEntry": true })).await;
        ada.until("the mute", |view| view["microphone"]["muted"] == true).await;
    });
}

#[test]
fn a_phone_that_vanishes_is_muted_and_then_leaves_while_one_that_only_pushes_stays() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let (ada, _silent) = speaker(&node, "ada").await;
        let (bob, mut pusher) = speaker(&node, "bob").await;
        let mut speak_for = async |seconds| {
            for _ in 0..seconds {
                pusher.speak();
                pass(SECOND).await;
            }
        };

        speak_for(5).await;
        assert!(is_muted(&participant(&node, "ada").await["tracks"][0]));
        let track = participant(&node, "ada").await["tracks"][0]["sid"].take();
        let mute = json!({ "room": HALL, "identity": "ada", "trackSid": track, "muted": true });
        node.room_admin(HALL).twirp("RoomService/MutePublishedTrack", mute).ok().await;
        speak_for(25).await;
        assert_eq!(present(&node, HALL, "identity").await, ["bob"]);
        let last = ada.view().await;
        assert_eq!(last["ended"], json!({ "reason": "lost", "rejoin": true }));
        assert!(last["microphone"]["muted"] == true && last["token"] != "", "{last}");

        let _other_device = RtmpSession::join(&node, string(&last["token"])).await;
        speak_for(1).await;
        assert_eq!(ada.view().await["ended"], json!({ "reason": "replaced", "rejoin": false }));

        // The token of its join has expired by now.
        speak_for(12 * 60).await;
        let fresh = bob.view().await["token"].take();
        RtmpSession::join(&node, string(&fresh)).await;
        assert_eq!(ada.api.get("/v1/rtmp-session").refused().await, (404, 2003));
    });
}

#[test]
fn each_key_opens_one_thing_and_no_stream_is_public() {
    simulate(async |world| {
        let open = json!({ "open": true });
        let node = world.node(json!({ "live": { "push": open, "play": open } })).await;
        let (bob, _pusher) = speaker(&node, "bob").await;
        let ada = RtmpSession::join(&node, &join_token(HALL, "ada")).await;
        let push_url = &bob.joined["pushUrl"];
        let play_url = &first_stream(&ada.joined)["url"];
        let _player = RtmpConnection::play(play_url).await.unwrap();

        let (base, push_key) = string(push_url).rsplit_once('/').unwrap();
        let (_, play_key) = string(play_url).rsplit_once('/').unwrap();
        let by_session_key = json!(format!("{base}/{}", string(&bob.joined["key"])));
        for url in [push_url, &by_session_key] {
            assert!(RtmpConnection::play(url).await.is_err());
        }
        for url in [play_url, &by_session_key] {
            assert!(RtmpConnection::push(url).await.is_err());
        }
        for key in [push_key, play_key] {
            let bearer = node.anonymous().with_token(key);
            assert_eq!(bearer.get("/v1/rtmp-session").await.status, 404);
            assert_eq!(node.anonymous().get(&format!("/live/{key}.flv")).await.status, 404);
        }

        let back_end = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        let listed = back_end.get("/v1/streams").ok().await;
        assert!(listed["streams"].as_array().is_none_or(Vec::is_empty), "{listed}");
        let keys = [push_key, play_key, string(&bob.joined["key"])];
        assert!(!keys.iter().any(|key| world.log().contains(key)));
    });
}

#[test]
fn a_session_has_nine_players_and_a_meeting_cannot_take_the_sessions_of_others() {
    simulate(async |world| {
        let node = world.node(json!({ "limit": { "joins_per_second": 1_000 } })).await;
        let mut speakers = Vec::new();
        for number in 0..10 {
            speakers.push(speaker(&node, &format!("speaker-{number}")).await);
        }
        let ada = RtmpSession::join(&node, &join_token(HALL, "ada")).await;
        let mut players = Vec::new();
        for other in ada.joined["participants"].as_array().unwrap() {
            players.push(RtmpConnection::play(&other["streams"][0]["url"]).await);
        }
        let refusals: Vec<_> = players.iter().filter_map(|player| player.as_ref().err()).collect();
        assert!(refusals.len() == 1 && refusals[0].contains("as many players"), "{refusals:?}");

        for number in 11..32 {
            RtmpSession::join(&node, &join_token(HALL, &format!("guest-{number}"))).await;
        }
        let late = join_token(HALL, "late");
        assert_eq!(RtmpSession::request(&node, &late).await.json["name"], "NodeOverloaded");
        let refused = node.metric("stoa_rtmp_session_refusals_total", &[("limit", "sessions")]);
        assert_eq!(refused.await, 1);
        RtmpSession::join(&node, &join_token("yard", "late")).await;

        pass(MINUTE).await;
        RtmpSession::join(&node, &late).await;
    });
}

#[test]
fn any_node_takes_a_sessions_requests_and_another_takes_it_in_when_its_own_is_gone() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        let ada = RtmpSession::join(&third, &join_token(HALL, "ada")).await;
        let ada = RtmpSession { api: ada.api.at(&second), ..ada };
        let _bob = SignalSocket::join(&first, &join_token(HALL, "bob")).await;
        ada.until("bob", |view| view["participants"][0]["identity"] == "bob").await;
        assert_eq!(ada.mute(json!({ "cameraMuted": true })).await["camera"]["muted"], true);

        let red = manage(&first, "PUT", "breakouts", json!({ "titles": ["Red"] })).await;
        let red = &red["rooms"][0]["room"];
        manage(&first, "PUT", "breakouts/participants/ada", json!({ "room": red })).await;
        let moved = ada.until("the move", |view| view["room"] == *red).await;
        let token = string(&moved["token"]);
        assert_eq!((&claims_of(token)["video"]["room"], &moved["participants"]), (red, &json!([])));

        third.cut_off(true);
        let is_unknown =
            async || (ada.api.get("/v1/rtmp-session").await.status == 404).then_some(());
        until("the session to be unknown", is_unknown).await;
        assert_eq!(RtmpSession::join(&second, token).await.joined["room"], *red);
    });
}
