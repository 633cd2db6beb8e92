//! Each kind of request is refused or rewritten, whether it comes by the socket or by REST.

use serde_json::{Value, json};

use super::support::{NO_ADVERTISING, moderate, questions, reviewed_by};
use crate::{
    chat::support::{
        ADA_AND_BOB, assert_says, column, online, received, send, table, text_of, texts,
    },
    harness::{Answer, ChatSocket, Client, SECOND, World, pass, simulate, text},
};

#[derive(Clone, Copy)]
enum Transport {
    Socket,
    Rest,
}

impl Transport {
    /// Makes a request, given as a frame and as a route such as `POST /v1/groups`. An error is its
    /// name and its text.
    async fn ask(self, user: &Client, route: &str, frame: Value) -> Result<Value, Value> {
        if matches!(self, Self::Socket) {
            let reply = ChatSocket::connect(user, "laptop").await.ask(frame).await;
            return reply.map_err(|error| json!([error["name"], error["message"]]));
        }

        let (method, path) = route.split_once(' ').unwrap();
        let body = frame.as_object().unwrap().values().next().unwrap().clone();
        let response = user.request(method, path, body).await;
        match response.status {
            200 => Ok(response.json),
            _ => Err(json!([response.json["name"], response.json["detail"]])),
        }
    }
}

#[track_caller]
fn assert_refused(reply: Result<Value, Value>) {
    assert_eq!(reply, Err(json!(["CallbackRefused", NO_ADVERTISING])));
}

#[test]
fn messages_and_edits_by_socket_are_refused_or_rewritten_for_devices_and_search() {
    simulate(async |world| messages_and_edits(world, Transport::Socket).await);
}

#[test]
fn messages_and_edits_by_rest_are_refused_or_rewritten_for_devices_and_search() {
    simulate(async |world| messages_and_edits(world, Transport::Rest).await);
}

async fn messages_and_edits(world: &World, transport: Transport) {
    let (node, backend) = reviewed_by(world, moderate).await;
    let [adas_phone, bobs_phone] = online(&node, ["ada", "bob"]).await;
    let ada = node.user("ada");
    let adas_tablet = ChatSocket::connect(&ada, "tablet").await;
    let devices = [adas_phone, adas_tablet, bobs_phone];

    assert_refused(transport.ask(&ada, "POST /v1/messages", send("bob", "spam")).await);
    let rude = send("bob", "darn rain");
    let sent = transport.ask(&ada, "POST /v1/messages", rude.clone()).await;
    assert_eq!(sent.unwrap()["seq"], "1");
    let question = &questions(&backend)[1];
    let expected = json!({
        "id": question["id"], "createdAt": question["createdAt"], "event": "before_message",
        "action": "send", "user": "ada", "conversation": ADA_AND_BOB, "cmid": rude["send"]["cmid"],
        "content": text("darn rain"), "options": {},
    });
    assert_eq!(*question, expected);
    for device in &devices {
        assert_eq!(texts(&received(device, ADA_AND_BOB, 1).await), json!(["**** rain"]));
    }

    let edit = async |words: &str| {
        let edit = json!({ "conversation": ADA_AND_BOB, "seq": "1", "content": text(words) });
        let route = "PUT /v1/conversations/c:ada:bob/messages/1";
        transport.ask(&ada, route, json!({ "edit": edit })).await
    };
    assert_refused(edit("more spam").await);
    edit("darn snow").await.unwrap();
    let found = node.user("bob").get("/v1/search?words=snow").ok().await;
    assert_eq!(text_of(&found["messages"][0]["message"]), "**** snow");
    assert_eq!(node.user("bob").get("/v1/search?words=darn").ok().await, json!({}));

    pass(SECOND).await;
    for device in &devices {
        let frames = Value::from(device.unasked_frames()).to_string();
        assert!(!frames.contains("darn") && !frames.contains("spam"), "{frames}");
    }
}

#[test]
fn groups_invitations_and_requests_to_join_by_socket_are_refused_or_rewritten() {
    simulate(async |world| groups(world, Transport::Socket).await);
}

#[test]
fn groups_invitations_and_requests_to_join_by_rest_are_refused_or_rewritten() {
    simulate(async |world| groups(world, Transport::Rest).await);
}

async fn groups(world: &World, transport: Transport) {
    let (node, backend) = reviewed_by(world, moderate).await;
    let [ada, _, _, dan] = node.enroll(["ada", "bob", "cyd", "dan"]).await;
    let adas_phone = ChatSocket::connect(&ada, "phone").await;
    let club = json!({ "group": "club" });

    let create = async |name: &str| {
        let group = json!({ "id": "club", "kind": "GROUP_KIND_PUBLIC", "name": name });
        transport.ask(&ada, "POST /v1/groups", json!({ "groupCreate": group })).await
    };
    assert_refused(create("spam").await);
    assert_eq!(create("darn club").await.unwrap()["name"], "**** club");

    let update = async |change: Value| {
        transport.ask(&ada, "PATCH /v1/groups/club", json!({ "groupUpdate": change })).await
    };
    assert_refused(update(json!({ "group": "club", "notice": "spam" })).await);
    update(json!({ "group": "club", "name": "darn team", "notice": "darn rules" })).await.unwrap();
    let group = adas_phone.ok(json!({ "groupGet": club })).await;
    assert_eq!(group["name"], "**** team");
    assert!(group.to_string().contains("**** rules"), "{group}");

    let card = json!({ "groupMemberUpdate": { "group": "club", "user": "ada", "card": "spam" } });
    assert_refused(transport.ask(&ada, "PATCH /v1/groups/club/members/ada", card).await);

    let join = async |message: &str| {
        let join = json!({ "groupJoin": { "group": "club", "message": message } });
        transport.ask(&dan, "POST /v1/groups/club/join", join).await
    };
    assert_refused(join("spam").await);
    join("darn please").await.unwrap();
    let waiting = adas_phone.ok(json!({ "groupJoinList": club })).await;
    assert_eq!(column(&waiting["joins"], "message"), json!(["**** please"]));

    let invite = async |users: Value| {
        let invite = json!({ "groupInvite": { "group": "club", "users": users } });
        transport.ask(&ada, "POST /v1/groups/club/members", invite).await
    };
    assert_refused(invite(json!(["spammer"])).await);
    backend.answer(|_| Answer::json(json!({ "users": ["bob", "dan"] })));
    invite(json!(["bob", "cyd"])).await.unwrap();
    let list = adas_phone.ok(json!({ "groupMemberList": club })).await;
    assert_eq!(column(&list["members"], "user"), json!(["ada", "bob"]));
}

#[test]
fn profiles_friend_requests_and_their_answers_by_socket_are_refused_or_rewritten() {
    simulate(async |world| profiles_and_friends(world, Transport::Socket).await);
}

#[test]
fn profiles_friend_requests_and_their_answers_by_rest_are_refused_or_rewritten() {
    simulate(async |world| profiles_and_friends(world, Transport::Rest).await);
}

async fn profiles_and_friends(world: &World, transport: Transport) {
    let (node, backend) = reviewed_by(world, moderate).await;
    let [ada, bob] = node.enroll(["ada", "bob"]).await;
    let bobs_phone = ChatSocket::connect(&bob, "phone").await;

    let rename = async |name: &str| {
        transport.ask(&ada, "PATCH /v1/profile", json!({ "profileSet": { "name": name } })).await
    };
    assert_refused(rename("spam").await);
    rename("darn Ada").await.unwrap();
    let seen = bobs_phone.ok(json!({ "profileGet": { "users": ["ada"] } })).await;
    assert_eq!(seen["profiles"][0]["name"], "**** Ada");

    let befriend = async |message: &str| {
        let request = json!({ "friendRequest": { "user": "bob", "message": message } });
        transport.ask(&ada, "POST /v1/friends/requests", request).await
    };
    assert_refused(befriend("spam").await);
    befriend("darn hello").await.unwrap();
    let waiting = bobs_phone.ok(json!({ "friendRequestList": {} })).await;
    assert_eq!(column(&waiting["requests"], "message"), json!(["**** hello"]));

    backend.answer(|call| Answer::json(json!({ "allow": false, "code": call.json["action"] })));
    let accept = json!({ "friendAnswer": { "user": "ada", "accept": true } });
    let reply = transport.ask(&bob, "POST /v1/friends/requests/ada/answer", accept).await;
    assert_says(&reply.unwrap_err()[1], "accept: ");
    assert_eq!(bobs_phone.ok(json!({ "friendList": {} })).await, json!({}));
}

#[test]
fn a_sign_up_is_refused_or_rewritten_and_the_back_end_never_sees_the_password() {
    simulate(async |world| {
        let (node, backend) = reviewed_by(world, moderate).await;
        let sign_up = |name: &str| {
            let profile = json!({ "name": name });
            let account = json!({ "user": "eve", "password": "open sesame", "profile": profile });
            node.anonymous().post("/v1/accounts", account)
        };

        assert_eq!(sign_up("spam").await.status, 403);
        sign_up("darn Eve").ok().await;
        let seen = node.user("eve").get("/v1/profiles").ok().await;
        assert_eq!(seen["profiles"][0]["name"], "**** Eve");

        let asked = questions(&backend);
        let expected = json!([["create", null], ["create", null]]);
        assert_eq!(table(&asked, &["action", "byBackend"]), expected);
        assert!(!asked.to_string().contains("sesame") && !asked.to_string().contains("argon"));
    });
}

#[test]
fn messages_of_a_live_chat_are_refused_or_rewritten() {
    simulate(async |world| {
        let (node, backend) = reviewed_by(world, moderate).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        let say = |words| json!({ "liveSend": { "room": "match", "content": text(words) } });

        assert_eq!(ada.refused(say("too early")).await["name"], "LiveNotJoined");
        for viewer in [&ada, &bob] {
            viewer.ok(json!({ "liveJoin": { "room": "match" } })).await;
        }
        assert_eq!(ada.refused(say("spam")).await["message"], NO_ADVERTISING);
        ada.ok(say("darn goal")).await;

        let batch = bob.push("live", |batch| batch["messages"].is_array()).await;
        assert_eq!(texts(&batch["messages"]), json!(["**** goal"]));
        let asked = table(&questions(&backend), &["room/name", "user"]);
        assert_eq!(asked, json!([["match", "ada"], ["match", "ada"]]));
    });
}
