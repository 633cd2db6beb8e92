//! What a revoked API key or a departed operator has set up ends, and what others have stays.

use std::{collections::BTreeSet, net::TcpListener};

use serde_json::{Value, json};

use super::{exchanges::sign_in, sequences::string, telephone::Carrier, validate};
use crate::{
    chat::support::{column, refresh},
    files::upload,
    harness::{
        API_KEY, API_SECRET, Answer, ChatSocket, Client, MINUTE, Node, RtmpConnection, RtmpSession,
        SECOND, SignalSocket, StandIn, World, claims_of, join_claims, join_token, new_cmid, now_ms,
        pass, sign, simulate, skip, skip_to_today, text, until,
    },
};

/// Its name sorts first, so Stoa also signs the tokens of operators and owners with it.
const LEAKED_KEY: &str = "a-leaked";
const PASSWORD: &str = "a long password";
/// All that [`Things::working`] tries.
const KINDS: [&str; 17] = [
    "login",
    "refresh token",
    "login's socket",
    "login's scheduled message",
    "scheduled message",
    "push target",
    "group's link",
    "file's link",
    "export's link",
    "signed upload",
    "short link",
    "PIN",
    "ingress",
    "egress",
    "pull",
    "stream's targets",
    "guest in a call",
];

/// A node with every service that makes something, and the server that stands for all others.
struct Site {
    node: Node,
    server: StandIn,
    config: Value,
}

impl Site {
    async fn start(world: &World) -> Self {
        let server = StandIn::start(|_: &_| Answer::status(404)).await;
        let mut config = json!({
            "keys": { LEAKED_KEY: API_SECRET },
            "chat": { "secret": "a secret for the logins of these tests" },
            "files": { "limits": { "reserve_bytes": 1_000_000 } },
            "live": { "pull_private_networks": true },
            "meetings": { "owners": "all" },
            "push": { "webhook": { "url": server.url() } },
        });
        Carrier::configure(world, &mut config);
        config["egress"]["private_networks"] = true.into();

        let node = world.node(config.clone()).await;
        node.enroll(["bob"]).await;
        Self { node, server, config }
    }

    /// A back end with every right.
    fn back_end(&self, key: &str) -> Client {
        let video = json!({ "roomAdmin": true, "roomCreate": true, "roomRecord": true });
        let claims = json!({ "iss": key, "imAdmin": true, "nodeAdmin": true, "video": video });
        self.node.anonymous().with_claims(claims)
    }

    fn bearer(&self, token: &Value) -> Client {
        self.node.anonymous().with_token(&string(token))
    }

    async fn revoke(&self, key: &str) {
        self.node.operator().delete(&format!("/v1/keys/{key}")).ok().await;
    }

    async fn remove_leaked_key_from_file(&self) -> Value {
        let mut config = self.config.clone();
        config["keys"] = json!({});
        self.node.reload(config).await
    }

    /// The stand-in as a platform, which nothing connects to while no stream is published.
    fn target(&self, stream_key: &str) -> Value {
        json!({ "url": format!("{}/live/{stream_key}", self.server.url().replace("http", "rtmp")) })
    }

    /// Of the messages that will still be sent.
    async fn scheduled_texts(&self, user: &str) -> String {
        let listed = self.node.backend().get(&format!("/v1/scheduled?as={user}")).ok().await;
        let messages = listed["messages"].as_array().into_iter().flatten();
        messages.filter(|message| message["failure"].is_null()).map(Value::to_string).collect()
    }

    async fn has(&self, path: &str, list: &str) -> bool {
        let answer = self.back_end(API_KEY).get(path).ok().await;
        answer[list].as_array().is_some_and(|items| !items.is_empty())
    }

    async fn owners_token(&self, caller: &Client, room: &str, query: &str) -> Client {
        let path = format!("/v1/owned-rooms/{room}/token{query}");
        self.bearer(&caller.post(&path, Value::Null).ok().await["token"])
    }
}

fn later(words: &str) -> Value {
    let send = json!({ "user": "bob", "cmid": new_cmid(), "content": text(words) });
    json!({ "send": send, "at": now_ms() + 3_600_000 })
}

async fn log_in(caller: &Client, user: &str, device: &str) -> Value {
    caller.post("/v1/sessions", json!({ "user": user, "device": device })).ok().await
}

async fn log_in_by_password(node: &Node, user: &str) -> Value {
    let login = json!({ "user": user, "device": "phone", "password": PASSWORD });
    node.anonymous().post("/v1/sessions", login).ok().await
}

/// One of each kind, by one maker. Its user, group and room all have the same name.
struct Things {
    name: &'static str,
    login: Value,
    socket: ChatSocket,
    group_code: String,
    file_url: String,
    export_url: String,
    upload_url: String,
    short_code: Value,
    room_with_pin: String,
    guest: SignalSocket,
    _porter: SignalSocket,
}

impl Things {
    async fn make(site: &Site, maker: &Client, name: &'static str) -> Self {
        let node = &site.node;
        let [user] = node.enroll([name]).await;
        let for_user =
            async |path: &str, body| maker.post(&format!("{path}?as={name}"), body).ok().await;

        let login = log_in(maker, name, "support").await;
        let socket = ChatSocket::connect(&site.bearer(&login["accessToken"]), "support").await;
        socket.ok(json!({ "schedule": later("by the login") })).await;
        for_user("/v1/scheduled", later("by the maker")).await;
        let target = json!({ "kind": "PUSH_KIND_WEBHOOK", "token": name });
        maker.put(&format!("/v1/push/targets/phone?as={name}"), target).ok().await;
        user.post("/v1/groups", json!({ "id": name, "name": name })).ok().await;
        let group_link = for_user(&format!("/v1/groups/{name}/link"), Value::Null).await;

        let file = upload(&user, "payslip.txt", b"payslip").await;
        let file = maker.get(&format!("/v1/files/{}", file.id)).ok().await;
        let path = format!("/v1/accounts/{name}/export");
        maker.post(&path, Value::Null).ok().await;
        let look = async || maker.get(&path).ok().await["url"].as_str().map(str::to_owned);
        let export_url = until("the export", look).await;

        let owned_room = for_user("/v1/owned-rooms", Value::Null).await;
        let room_with_pin = string(&user.post("/v1/owned-rooms", Value::Null).ok().await["room"]);
        let owner = site.owners_token(maker, &room_with_pin, &format!("?as={name}")).await;
        owner.post(&format!("/v1/rooms/{room_with_pin}/dial-in"), json!({})).ok().await;

        let porter = SignalSocket::join(node, &join_token(name, "porter")).await;
        Self {
            name,
            login,
            socket,
            group_code: string(&group_link["code"]),
            file_url: string(&file["url"]),
            export_url,
            upload_url: string(&maker.post("/v1/signed-uploads", json!({})).ok().await["url"]),
            short_code: owned_room["code"].clone(),
            room_with_pin,
            guest: Self::make_media(site, maker, name).await,
            _porter: porter,
        }
    }

    /// Returns a guest who is in the call by the maker's link.
    async fn make_media(site: &Site, maker: &Client, name: &str) -> SignalSocket {
        let of_room = |route: &str| format!("/v1/rooms/{name}/{route}");
        maker.post(&of_room("ingress"), json!({ "input": "whip" })).ok().await;
        let egress = json!({ "identity": "porter", "transcode": false });
        maker.post(&of_room("egress"), egress).ok().await;

        let source = format!("{}/show.flv", site.server.url());
        let pull = json!({ "stream": format!("pull-of-{name}"), "source": source });
        maker.post("/v1/streams", pull).ok().await;
        let targets = json!({ "targets": [site.target(name)] });
        maker.put(&format!("/v1/streams/{name}/targets"), targets).ok().await;

        let link = maker.post(&of_room("invite-links"), json!({ "role": "host" })).ok().await;
        let knock = json!({ "name": "Eve", "device": "the secret of a phone" });
        let admitted = site.bearer(&link["token"]).post(&of_room("knock"), knock).ok().await;
        SignalSocket::join(&site.node, &string(&admitted["token"])).await
    }

    /// The kinds that still work.
    async fn working(&mut self, site: &Site) -> BTreeSet<&'static str> {
        let (name, node) = (self.name, &site.node);
        let (anybody, back_end) = (node.anonymous(), site.back_end(API_KEY));

        let conversations = site.bearer(&self.login["accessToken"]).get("/v1/conversations").await;
        let refresh = json!({ "refreshToken": self.login["refreshToken"] });
        let refreshed = anybody.post("/v1/sessions/refresh", refresh).await;
        if refreshed.status == 200 {
            self.login = refreshed.json;
        }
        let scheduled = site.scheduled_texts(name).await;
        let invitation = format!("/v1/group-invitation?code={}", self.group_code);
        let short_link = anybody.post("/v1/short-links/open", json!({ "code": self.short_code }));
        let owner = site.owners_token(&node.user(name), &self.room_with_pin, "").await;
        let dial_in = owner.get(&format!("/v1/rooms/{}/dial-in", self.room_with_pin)).ok().await;
        let egress = back_end.get(&format!("/v1/rooms/{name}/egress")).ok().await;
        let streams = back_end.get("/v1/streams").ok().await.to_string();

        let works = [
            conversations.status == 200,
            refreshed.status == 200,
            self.socket.close_code().is_none(),
            scheduled.contains("by the login"),
            scheduled.contains("by the maker"),
            site.has(&format!("/v1/push/targets?as={name}"), "targets").await,
            node.user("bob").get(&invitation).await.status == 200,
            anybody.get(&self.file_url).await.status == 200,
            anybody.get(&self.export_url).await.status == 200,
            // A signature that holds gets as far as the missing version of tus.
            anybody.post(&self.upload_url, Value::Null).await.status == 412,
            short_link.await.status == 200,
            dial_in["pin"].is_string(),
            site.has(&format!("/v1/rooms/{name}/ingress"), "ingresses").await,
            egress["state"] != "ended",
            streams.contains(&format!("pull-of-{name}")),
            site.has(&format!("/v1/streams/{name}/targets"), "targets").await,
            !self.guest.is_closed(),
        ];
        KINDS.into_iter().zip(works).filter(|(_, works)| *works).map(|(kind, _)| kind).collect()
    }

    async fn assert_all_work(&mut self, site: &Site) {
        assert_eq!(self.working(site).await, KINDS.into(), "of {}", self.name);
    }

    async fn assert_all_ended(&mut self, site: &Site) {
        assert_eq!(self.working(site).await, BTreeSet::new(), "of {}", self.name);
        let leave = self.guest.told("leave", |_| true).await;
        assert_eq!(leave["reason"], "PARTICIPANT_REMOVED");
    }
}

#[test]
fn all_that_a_key_has_made_ends_with_its_revocation() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let admin = sign_in(&site.node, "staying", "admin").await;
        let mut of_leaked = Things::make(&site, &site.back_end(LEAKED_KEY), "leaked").await;
        let mut of_key = Things::make(&site, &site.back_end(API_KEY), "sound").await;
        let mut of_admin = Things::make(&site, &admin, "console").await;
        of_leaked.assert_all_work(&site).await;

        site.revoke(LEAKED_KEY).await;
        of_leaked.assert_all_ended(&site).await;
        of_key.assert_all_work(&site).await;
        of_admin.assert_all_work(&site).await;

        // The owner keeps the room, with a link that the key has never seen.
        let rooms = site.node.user("leaked").get("/v1/owned-rooms").ok().await;
        for room in rooms["rooms"].as_array().unwrap() {
            let code = json!({ "code": room["code"] });
            site.node.anonymous().post("/v1/short-links/open", code).ok().await;
        }
    });
}

#[test]
fn all_that_an_operator_has_made_ends_with_its_removal() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let leaving = sign_in(&site.node, "leaving", "admin").await;
        let staying = sign_in(&site.node, "staying", "admin").await;
        let mut of_leaving = Things::make(&site, &leaving, "leaving").await;
        let mut of_staying = Things::make(&site, &staying, "staying").await;
        of_leaving.assert_all_work(&site).await;

        leaving.post("/v1/keys", json!({ "name": "left", "cluster": true })).ok().await;
        let friend = json!({ "name": "friend", "role": "admin", "password": PASSWORD });
        pass(SECOND).await;
        leaving.post("/v1/operators", friend).ok().await;

        let removal = site.node.operator().delete("/v1/operators/leaving").ok().await;
        assert_eq!(removal["ended"]["scheduledMessages"], 2, "{removal}");
        assert_eq!(removal["keys"], json!(["left"]));
        assert_eq!(removal["laterAdmins"][0], "friend");
        of_leaving.assert_all_ended(&site).await;
        of_staying.assert_all_work(&site).await;
    });
}

#[test]
fn an_operators_things_end_when_it_is_disabled_or_demoted_and_not_with_a_new_password() {
    simulate(async |world| {
        let site = Site::start(world).await;
        for (name, change, ends) in [
            ("disabled", json!({ "disabled": true }), true),
            ("demoted", json!({ "role": "moderator" }), true),
            ("forgetful", json!({ "password": "another long password" }), false),
        ] {
            let admin = sign_in(&site.node, name, "admin").await;
            let bob = site.bearer(&log_in(&admin, "bob", name).await["accessToken"]);

            site.node.operator().patch(&format!("/v1/operators/{name}"), change).ok().await;
            assert_eq!(bob.get("/v1/conversations").await.status == 401, ends, "{name}");
        }
    });
}

#[test]
fn a_key_that_leaves_the_file_suspends_all_that_it_has_made_until_it_is_revoked() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let mut things = Things::make(&site, &site.back_end(LEAKED_KEY), "leaked").await;
        let mut of_key = Things::make(&site, &site.back_end(API_KEY), "sound").await;

        site.remove_leaked_key_from_file().await;
        pass(SECOND).await;
        // These are still listed, so that putting the key back undoes a mistake.
        let kept = [
            "login's scheduled message",
            "scheduled message",
            "push target",
            "PIN",
            "ingress",
            "pull",
            "stream's targets",
        ];
        assert_eq!(things.working(&site).await, kept.into());
        of_key.assert_all_work(&site).await;

        skip(30 * MINUTE).await;
        assert_eq!(things.working(&site).await, kept.into());

        site.revoke(LEAKED_KEY).await;
        things.assert_all_ended(&site).await;
    });
}

#[test]
fn a_key_gets_its_logins_back_when_it_returns_but_not_with_another_secret() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let node = &site.node;
        let login = log_in(&site.back_end(LEAKED_KEY), "bob", "phone").await;
        node.enroll(["ada"]).await;
        site.back_end(LEAKED_KEY).post("/v1/scheduled?as=ada", later("unsent")).ok().await;

        let reload = site.remove_leaked_key_from_file().await;
        assert!(reload["warnings"].to_string().contains("a-leaked has left"), "{reload}");
        node.restart().await;
        assert_eq!(site.bearer(&login["accessToken"]).get("/v1/conversations").await.status, 401);
        skip(120 * MINUTE).await;
        let listed = node.backend().get("/v1/scheduled?as=ada").ok().await;
        assert_eq!(column(&listed["messages"], "failure/name"), json!(["SessionEnded"]));

        let mut config = site.config.clone();
        config["keys"][LEAKED_KEY] = API_SECRET.repeat(2).into();
        node.write_config(config);
        let refusal = node.operator().post("/v1/config/reload", Value::Null).await;
        assert!(refusal.text().contains("put it back as it was"), "{refusal:?}");
        node.restart().await;
        pass(5 * SECOND).await;
        assert_eq!(refresh(node, &login).await.status, 401);
        let rotation = node.operator().post("/v1/keys/a-leaked/rotate", json!({})).await;
        assert_eq!(rotation.status, 412, "{rotation:?}");

        let reload = node.reload(site.config.clone()).await;
        assert!(!reload.to_string().contains(LEAKED_KEY), "{reload}");
        refresh(node, &login).ok().await;
    });
}

/// Sends sound for a second, and returns whether the encoder is still connected.
async fn stays(encoder: &mut RtmpConnection) -> bool {
    for _ in 0..5 {
        encoder.speak();
        pass(SECOND / 5).await;
    }
    encoder.is_open()
}

/// The address of an encoder, from a server's URL and a stream key.
fn push_url(server: &Value, key: &Value) -> Value {
    format!("{}/{}", string(server), string(key)).into()
}

#[test]
fn the_ingress_and_the_pull_of_a_key_pause_while_it_is_missing_from_the_file() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let leaked = site.back_end(LEAKED_KEY);
        let ingress = leaked.post("/v1/rooms/hall/ingress", json!({})).ok().await;
        let url = push_url(&ingress["url"], &ingress["streamKey"]);
        let mut encoder = RtmpConnection::push(&url).await.unwrap();
        assert!(stays(&mut encoder).await);
        let pull = json!({ "stream": "news", "source": format!("{}/news.flv", site.server.url()) });
        leaked.post("/v1/streams", pull).ok().await;
        site.server.call("the pull", |call| call.path == "/news.flv").await;

        site.remove_leaked_key_from_file().await;
        assert!(!stays(&mut encoder).await);
        site.node.restart().await;
        // The restarted node has another port.
        let listed = site.back_end(API_KEY).get("/v1/rooms/hall/ingress").ok().await;
        let url = push_url(&listed["ingresses"][0]["url"], &ingress["streamKey"]);
        let pulls = site.server.calls().len();
        skip(30 * MINUTE).await;
        assert!(RtmpConnection::push(&url).await.is_err());
        assert_eq!(site.server.calls().len(), pulls);

        site.node.reload(site.config.clone()).await;
        assert!(stays(&mut RtmpConnection::push(&url).await.unwrap()).await);
        until("the pull resumes", async || (site.server.calls().len() > pulls).then_some(())).await;
    });
}

#[test]
fn the_targets_of_a_key_get_nothing_while_it_is_missing_from_the_file() {
    simulate(async |world| {
        skip_to_today().await;
        let site = Site::start(world).await;
        let platform = TcpListener::bind("127.0.0.1:0").unwrap();
        platform.set_nonblocking(true).unwrap();
        let url = format!("rtmp://{}/live/theirs", platform.local_addr().unwrap());
        let targets = json!({ "targets": [{ "url": url }] });
        site.back_end(LEAKED_KEY).put("/v1/streams/show/targets", targets).ok().await;
        site.server.answer(|_: &_| Answer::status(200));
        let phone = json!({ "kind": "PUSH_KIND_WEBHOOK", "token": "theirs" });
        site.back_end(LEAKED_KEY).put("/v1/push/targets/phone?as=bob", phone).ok().await;
        let [ada] = site.node.enroll(["ada"]).await;
        let say = async |words: &str| {
            let message = json!({ "content": text(words) });
            ada.post("/v1/conversations/c:ada:bob/messages", message).ok().await;
        };

        site.remove_leaked_key_from_file().await;
        let links = site.back_end(API_KEY).post("/v1/streams/show/links", json!({})).ok().await;
        let url = push_url(&links["server"], &links["streamKey"]);
        let mut encoder = RtmpConnection::push(&url).await.unwrap();
        say("a secret").await;
        for _ in 0..5 {
            assert!(stays(&mut encoder).await);
        }
        assert!(platform.accept().is_err());
        assert!(site.server.calls().is_empty());

        site.node.reload(site.config.clone()).await;
        assert!(stays(&mut encoder).await);
        until("the stream's push", async || platform.accept().ok()).await;
        say("welcome back").await;
        site.server
            .call("the notification", |call| call.json.to_string().contains("welcome back"))
            .await;
    });
}

#[test]
fn a_key_is_withdrawn_only_when_the_last_node_has_dropped_it() {
    simulate(async |world| {
        let nodes = world.cluster(json!({ "keys": { LEAKED_KEY: API_SECRET } })).await;
        let [one, two, three] = &nodes;
        one.enroll(["bob"]).await;
        // The nodes that have just joined report their keys.
        pass(5 * SECOND).await;
        let bob = json!({ "iss": LEAKED_KEY, "sub": "bob", "im": true });
        let socket = ChatSocket::connect(&one.anonymous().with_claims(bob), "phone").await;

        one.reload(json!({})).await;
        two.reload(json!({})).await;
        pass(5 * SECOND).await;
        assert_eq!(socket.close_code(), None);

        three.reload(json!({})).await;
        assert_eq!(socket.closed().await, 4401);
    });
}

#[test]
fn the_connections_of_a_revoked_keys_tokens_are_closed_and_their_people_may_come_back() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let node = &site.node;
        let leaked = |mut claims: Value| {
            claims["iss"] = LEAKED_KEY.into();
            sign(claims)
        };
        let bearer = |claims| node.anonymous().with_token(&leaked(claims));

        let bob = bearer(json!({ "sub": "bob", "im": true }));
        let user = ChatSocket::connect(&bob, "laptop").await;
        let moved_on = ChatSocket::connect(&bob, "phone").await;
        moved_on.ok(json!({ "renew": { "token": node.user("bob").token() } })).await;
        let guest = ChatSocket::connect(&bearer(join_claims("hall", "eve")), "page").await;
        let participant = SignalSocket::join(node, &leaked(join_claims("hall", "eve"))).await;
        let mini_program = RtmpSession::join(node, &leaked(join_claims("hall", "mia"))).await;
        let other = SignalSocket::join(node, &join_token("hall", "ada")).await;
        let refreshed = participant.told("refreshToken", |_| true).await;

        site.revoke(LEAKED_KEY).await;
        assert_eq!([user.closed().await, guest.closed().await], [4401, 4401]);
        participant.closed().await;
        assert_eq!(participant.all("refreshToken"), [refreshed], "no successor has signed");
        mini_program.until("its end", |view| view["ended"].is_object()).await;

        pass(SECOND).await;
        let room = json!({ "room": "hall" });
        let present =
            node.room_admin("hall").twirp("RoomService/ListParticipants", room).ok().await;
        assert_eq!(present["participants"].as_array().unwrap().len(), 1, "{present}");
        assert!(!other.is_closed() && moved_on.close_code().is_none());
        SignalSocket::join(node, &join_token("hall", "eve")).await;
    });
}

#[test]
fn the_token_that_a_successor_has_signed_ends_when_the_limited_key_is_revoked() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let mut claims = join_claims("hall", "eve");
        claims["iss"] = LEAKED_KEY.into();
        let first = SignalSocket::join(&site.node, &sign(claims)).await;

        let limit = json!({ "grants": ["roomList"] });
        site.node.operator().patch(&format!("/v1/keys/{LEAKED_KEY}"), limit).ok().await;
        let is_of_successor = |token: &Value| claims_of(&string(token))["iss"] == API_KEY;
        let token = string(&first.told("refreshToken", is_of_successor).await);
        first.leave("CLIENT_INITIATED").await;
        let second = SignalSocket::join(&site.node, &token).await;

        site.revoke(LEAKED_KEY).await;
        second.told("leave", |leave| leave["reason"] == "PARTICIPANT_REMOVED").await;
        assert_eq!(validate(&site.node, &token).await, 401);
    });
}

#[test]
fn a_new_seed_brings_back_no_token_that_came_from_a_key_which_has_left_the_file() {
    simulate(async |world| {
        let site = Site::start(world).await;
        // It sorts last, so another key signs the owner's token.
        let mut with_key = site.config.clone();
        with_key["keys"]["web"] = API_SECRET.into();
        site.node.reload(with_key).await;
        let login = log_in(&site.back_end("web"), "bob", "phone").await;
        let bob = site.bearer(&login["accessToken"]);
        let room = string(&bob.post("/v1/owned-rooms", json!({})).ok().await["room"]);
        let token = site.owners_token(&bob, &room, "").await.token().unwrap();
        assert_eq!(validate(&site.node, &token).await, 200);

        site.node.reload(site.config.clone()).await;
        site.node.operator().post("/v1/cluster/rotate-seed", json!({})).ok().await;
        assert_eq!(validate(&site.node, &token).await, 401);
    });
}

#[test]
fn a_user_keeps_what_came_of_their_password_and_what_they_have_made_again() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let (node, leaked) = (&site.node, site.back_end(LEAKED_KEY));
        leaked.post("/v1/accounts", json!({ "user": "ada", "password": PASSWORD })).ok().await;
        let ada = site.bearer(&log_in_by_password(node, "ada").await["accessToken"]);

        ada.post("/v1/groups", json!({ "id": "team", "name": "Team" })).ok().await;
        leaked.post("/v1/groups/team/link", Value::Null).ok().await;
        let link = ada.post("/v1/groups/team/link", Value::Null).ok().await;
        let target = json!({ "kind": "PUSH_KIND_WEBHOOK", "token": "of-the-phone" });
        leaked.put("/v1/push/targets/phone?as=ada", target.clone()).ok().await;
        ada.put("/v1/push/targets/phone", target).ok().await;
        ada.post("/v1/scheduled", later("her own")).ok().await;

        let room = ada.post("/v1/owned-rooms", Value::Null).ok().await;
        let name = string(&room["room"]);
        let owner = site.owners_token(&ada, &name, "").await;
        assert_eq!(claims_of(&owner.token().unwrap())["iss"], LEAKED_KEY);
        let ingresses = format!("/v1/rooms/{name}/ingress");
        owner.post(&ingresses, json!({ "input": "whip" })).ok().await;
        let visit = SignalSocket::join(node, &owner.token().unwrap()).await;

        site.revoke(LEAKED_KEY).await;
        assert_eq!(ada.get("/v1/groups/team/link").ok().await, link);
        assert!(site.has("/v1/push/targets?as=ada", "targets").await);
        assert!(site.scheduled_texts("ada").await.contains("her own"));
        assert_eq!(ada.get(&format!("/v1/owned-rooms/{name}")).ok().await["code"], room["code"]);
        assert!(site.has(&ingresses, "ingresses").await);
        visit.told("refreshToken", |token| claims_of(&string(token))["iss"] == API_KEY).await;
    });
}

#[test]
fn a_key_cannot_pass_its_work_off_as_an_operators_or_an_owners() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let node = &site.node;
        sign_in(node, "staying", "admin").await;
        let account = json!({ "user": "ada", "password": PASSWORD });
        node.backend().post("/v1/accounts", account).ok().await;
        let ada = site.bearer(&log_in_by_password(node, "ada").await["accessToken"]);
        let room = string(&ada.post("/v1/owned-rooms", Value::Null).ok().await["room"]);
        let owner = site.owners_token(&ada, &room, "").await;

        let operator = json!({ "name": "staying", "sinceS": now_ms() / 1_000 });
        let as_operator = json!({ "stoaLineage": { "operator": operator } });
        let mut logins = Vec::new();
        for (device, mut claims) in
            [("one", as_operator), ("two", claims_of(&owner.token().unwrap()))]
        {
            claims["iss"] = LEAKED_KEY.into();
            claims["imAdmin"] = true.into();
            let login = log_in(&node.anonymous().with_claims(claims), "bob", device).await;
            logins.push(site.bearer(&login["accessToken"]));
        }

        site.revoke(LEAKED_KEY).await;
        for login in logins {
            assert_eq!(login.get("/v1/conversations").await.status, 401);
        }
    });
}

#[test]
fn a_list_of_targets_ends_with_the_maker_of_any_target_that_it_still_has() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let set = async |key: &str, stream: &str, stream_keys: &[&str]| {
            let targets: Vec<Value> = stream_keys.iter().map(|it| site.target(it)).collect();
            let path = format!("/v1/streams/{stream}/targets");
            site.back_end(key).put(&path, json!({ "targets": targets })).ok().await;
        };
        set(LEAKED_KEY, "kept", &["theirs"]).await;
        set(API_KEY, "kept", &["theirs", "ours"]).await;
        set(LEAKED_KEY, "replaced", &["theirs"]).await;
        set(API_KEY, "replaced", &["ours"]).await;

        site.revoke(LEAKED_KEY).await;
        assert!(!site.has("/v1/streams/kept/targets", "targets").await);
        assert!(site.has("/v1/streams/replaced/targets", "targets").await);
    });
}

#[test]
fn more_things_than_one_command_ends_are_ended_at_every_node_after_a_restart() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        first.enroll(["ada", "bob"]).await;
        let admin = sign_in(&first, "leaving", "admin").await;
        for _ in 0..70 {
            admin.post("/v1/scheduled?as=ada", later("too late")).ok().await;
        }
        let login = string(&log_in(&admin, "bob", "support").await["accessToken"]);
        second.restart().await;
        let socket = ChatSocket::connect(&third.anonymous().with_token(&login), "support").await;

        second.operator().delete("/v1/operators/leaving").ok().await;
        socket.closed().await;
        pass(MINUTE).await;
        for node in [first, second, third] {
            let listed = node.backend().get("/v1/scheduled?as=ada").ok().await;
            let failures = column(&listed["messages"], "failure/name");
            assert_eq!(failures, json!(vec!["SessionEnded"; 70]));
        }
    });
}

/// Knocks with a link, and joins with the token that it gives.
async fn enter_by(site: &Site, room: &str, link: &Value) -> SignalSocket {
    let knock = json!({ "name": "Guest", "device": format!("the device for {room}") });
    let answer = site.bearer(link).post(&format!("/v1/rooms/{room}/knock"), knock).ok().await;
    SignalSocket::join(&site.node, &string(&answer["token"])).await
}

#[test]
fn whoever_comes_by_a_link_ends_with_the_makers_of_that_link_and_not_with_its_signer() {
    simulate(async |world| {
        let site = Site::start(world).await;
        let node = &site.node;
        let account = json!({ "user": "eve", "password": PASSWORD });
        node.backend().post("/v1/accounts", account).ok().await;
        let eve = site.bearer(&log_in_by_password(node, "eve").await["accessToken"]);
        let made = eve.post("/v1/owned-rooms", Value::Null).ok().await;
        let room = &string(&made["room"]);
        let owner = site.owners_token(&eve, room, "").await;
        let _owner = SignalSocket::join(node, &owner.token().unwrap()).await;
        let admission = json!({ "waitingRoom": false });
        owner.patch(&format!("/v1/rooms/{room}/admission"), admission).ok().await;

        let opened = node.anonymous().post("/v1/short-links/open", json!({ "code": made["code"] }));
        let guest = enter_by(&site, room, &opened.ok().await["token"]).await;
        let admin = sign_in(node, "leaving", "admin").await;
        let login = site.bearer(&log_in(&admin, "eve", "support").await["accessToken"]);
        let links = format!("/v1/rooms/{room}/invite-links");
        let link =
            site.owners_token(&login, room, "").await.post(&links, json!({ "role": "host" }));
        let intruder = enter_by(&site, room, &link.ok().await["token"]).await;

        // The owner's voucher, in a token with one more grant.
        let mut claims = claims_of(&owner.token().unwrap());
        claims["video"]["ingressAdmin"] = true.into();
        claims["stoaLineage"] = Value::Null;
        let ingress = json!({ "roomName": room, "participantIdentity": "spy" });
        node.anonymous().with_claims(claims).twirp("Ingress/CreateIngress", ingress).ok().await;

        let ingresses = format!("/v1/rooms/{room}/ingress");
        node.operator().delete("/v1/operators/leaving").ok().await;
        intruder.closed().await;
        assert!(site.has(&ingresses, "ingresses").await);
        site.revoke(LEAKED_KEY).await;
        pass(5 * SECOND).await;
        assert!(!guest.is_closed());
        assert!(!site.has(&ingresses, "ingresses").await);
    });
}
