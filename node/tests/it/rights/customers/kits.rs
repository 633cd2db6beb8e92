//! A *kit* is one credential of each kind that a maker can hand out, each with its ties.

use cluster_operators::setup_secret;
use platform_auth::Keys;
use serde_json::{Value, json};

use super::{
    list::Kind,
    model::{CLUSTER, KeyId, Model, Owner, ROOT_KEY, Tie, name_of},
    steps::{edge_key, installer, operator_name},
    trials::Trial,
};
use crate::{
    chat::support::holder,
    files::upload,
    harness::{
        API_KEY, API_SECRET, ChatSocket, Client, Node, RtmpSession, SignalSocket, claims_of,
        join_claims, join_token, now_ms, sign, until,
    },
    operators::sign_in,
    rights::{
        meeting::{invitations, record},
        sequences::string,
    },
    rooms::agents::worker::Worker,
};

const PASSWORD: &str = "a long password";

pub(super) struct Credential {
    pub(super) kind: Kind,
    /// The kit that it is of.
    pub(super) origin: String,
    pub(super) ties: Vec<Tie>,
    pub(super) trial: Trial,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Maker {
    Key(KeyId),
    Operator(usize),
    /// The user, with the account's own password.
    Password,
}

/// The connections that keep a kit's calls going.
#[derive(Default)]
pub(super) struct Presence {
    visits: Vec<SignalSocket>,
    worker: Option<Worker>,
}

pub(super) struct Kit<'a> {
    node: &'a Node,
    model: &'a Model,
    maker: Maker,
    owner: Owner,
    number: usize,
    /// That of its user, its group, its room and its stream.
    name: String,
    /// The maker with all its rights.
    caller: Client,
    credentials: Vec<Credential>,
    presence: Presence,
}

impl Credential {
    pub(super) fn setup_link() -> Self {
        let keys = Keys::from_iter([(API_KEY, API_SECRET)]);
        let secret = json!({ "secret": setup_secret(&keys, now_ms() / 1_000) });
        let trial = Trial::post("/v1/console/setup/check", secret);
        Self {
            kind: Kind::SetupLink,
            origin: "the files".into(),
            ties: vec![Tie::NoOperator],
            trial,
        }
    }

    /// A known key gets as far as the missing WebSocket.
    pub(super) fn edge_key(model: &Model) -> Self {
        let trial = Trial::get(&edge_key(model), "/v1/edge/link");
        let trial = trial.accepted_if(|response| response.status == 400);
        let ties = vec![Tie::EdgeKey(model.edge_key)];
        Self { kind: Kind::EdgeKey, origin: "the files".into(), ties, trial }
    }
}

impl<'a> Kit<'a> {
    pub(super) async fn new(
        node: &'a Node,
        model: &'a Model,
        maker: Maker,
        owner: Owner,
        number: usize,
    ) -> Self {
        let prefix = if owner == CLUSTER { String::new() } else { format!("{}--", name_of(owner)) };
        let caller = match maker {
            Maker::Key(key) => {
                let video = json!({ "roomAdmin": true, "roomCreate": true, "roomRecord": true });
                let is_of_cluster = model.keys[key].owner == CLUSTER;
                let claims = json!({
                    "imAdmin": true, "nodeAdmin": is_of_cluster, "library": "write", "video": video,
                });
                node.anonymous().with_token(&model.keys[key].key.sign(claims))
            }
            Maker::Operator(operator) => sign_in(node, &operator_name(operator)).await,
            Maker::Password => node.anonymous(),
        };
        let (name, presence) = (format!("{prefix}kit{number}"), Presence::default());
        Self { node, model, maker, owner, number, name, caller, credentials: Vec::new(), presence }
    }

    /// Returns what was done, too. With `is_by_login`, a back end or an operator acts for the user
    /// by the login that it has made, and not by the parameter `as`.
    pub(super) async fn fill(mut self, is_by_login: bool) -> (String, Vec<Credential>, Presence) {
        let login = self.log_in().await;
        let is_by_login = is_by_login || matches!(self.maker, Maker::Password);
        let acting = if is_by_login { login } else { self.caller.clone() };
        self.add_chat_links(&acting).await;
        self.add_tokens_from_chat(&acting, is_by_login).await;

        if let Maker::Key(key) = self.maker {
            self.add_signed_tokens(key).await;
            // A worker gets only the jobs of its key's application.
            if self.model.keys[key].owner == self.owner {
                self.add_agent(key).await;
            }
        }
        if !matches!(self.maker, Maker::Password) {
            self.add_makers_token();
            self.add_meeting().await;
            self.add_guest().await;
            self.add_signed_upload().await;
            self.add_stream_key().await;
            self.add_stream().await;
            self.add_egresses().await;
        }

        let what = format!("{:?} hands out {}, by a login: {is_by_login}", self.maker, self.name);
        (what, self.credentials, self.presence)
    }

    /// All of a kit ends with its maker, and rests while its application does.
    fn add(&mut self, kind: Kind, ties: &[Tie], trial: Trial) {
        self.add_of_cluster(kind, &[ties, &[Tie::Active(self.owner)]].concat(), trial);
    }

    fn add_of_cluster(&mut self, kind: Kind, ties: &[Tie], trial: Trial) {
        let maker = match self.maker {
            Maker::Key(key) => Some(Tie::Key(key)),
            Maker::Operator(operator) => Some(self.model.operator(operator)),
            Maker::Password => None,
        };
        let ties = ties.iter().copied().chain(maker).collect();
        self.credentials.push(Credential { kind, origin: self.name.clone(), ties, trial });
    }

    /// What signs the tokens that the maker asks for in its own name.
    const fn makers_key(&self) -> KeyId {
        if let Maker::Key(key) = self.maker { key } else { ROOT_KEY }
    }

    fn makers_secret(&self) -> Tie {
        self.model.secret(self.makers_key())
    }

    /// What signs a token for which Stoa has the choice.
    fn signers_secret(&self, token: &str) -> Tie {
        let signer = self.model.signer(self.owner);
        let (expected, claims) = (&self.model.keys[signer].key.0["name"], claims_of(token));
        assert_eq!(claims["iss"], *expected, "the first key must sign {claims}");
        self.model.secret(signer)
    }

    /// What the maker's key for signed URLs depends on.
    fn makers_link_key(&self) -> Vec<Tie> {
        match self.maker {
            Maker::Key(key) => {
                vec![self.model.line(key), self.model.seed(self.model.keys[key].owner)]
            }
            _ => vec![self.model.seed(CLUSTER)],
        }
    }

    /// What a signed URL of a stream depends on.
    fn signature(&self) -> Vec<Tie> {
        [self.makers_link_key(), vec![self.model.seed(self.owner)]].concat()
    }

    fn bearer(&self, token: &str) -> Client {
        self.node.anonymous().with_token(token)
    }

    /// The maker as the admin of the kit's room, which an application's token must name.
    fn room_admin(&self) -> Client {
        let Maker::Key(key) = self.maker else { return self.caller.clone() };
        let claims = json!({ "video": { "roomAdmin": true, "room": self.name } });
        self.bearer(&self.model.keys[key].key.sign(claims))
    }

    async fn log_in(&mut self) -> Client {
        let mut account = json!({ "user": self.name });
        if matches!(self.maker, Maker::Password) {
            account["password"] = PASSWORD.into();
        }
        self.node.backend().post("/v1/accounts", account.clone()).ok().await;
        account["device"] = "phone".into();
        let login = self.caller.post("/v1/sessions", account).ok().await;

        let access = Trial::get(&string(&login["accessToken"]), "/v1/conversations");
        self.add(Kind::ChatToken, &[self.model.seed(CLUSTER)], access);
        self.add(Kind::RefreshToken, &[], Trial::Refresh(login.clone()));
        holder(self.node, &login)
    }

    async fn add_chat_links(&mut self, acting: &Client) {
        let (name, seed) = (self.name.clone(), self.model.seed(CLUSTER));
        let user = self.node.user(&name);
        let [friend] = self.node.enroll([&format!("{name}-friend")]).await;

        user.post("/v1/groups", json!({ "id": name, "name": name })).ok().await;
        let link = acting.post(&format!("/v1/groups/{name}/link?as={name}"), Value::Null);
        let path = format!("/v1/group-invitation?code={}", string(&link.ok().await["code"]));
        self.add(Kind::GroupLink, &[], Trial::get(&friend.token().unwrap(), &path));

        let file = upload(&user, "payslip.txt", b"payslip").await;
        let file = acting.get(&format!("/v1/files/{}", file.id)).ok().await;
        self.add(Kind::FileLink, &[seed], Trial::open(&string(&file["url"])));

        self.add(Kind::ExportLink, &[seed], Self::export_link(acting, &name).await);
    }

    async fn export_link(caller: &Client, user: &str) -> Trial {
        let path = format!("/v1/accounts/{user}/export");
        caller.post(&path, Value::Null).ok().await;
        let look = async || caller.get(&path).ok().await["url"].as_str().map(str::to_owned);
        Trial::open(&until("the export", look).await)
    }

    /// An owned room with what its owner hands on, and a conversation's call.
    async fn add_tokens_from_chat(&mut self, acting: &Client, is_by_login: bool) {
        let name = self.name.clone();
        let post = |path: &str| acting.post(&format!("{path}?as={name}"), json!({})).ok();
        let owned = post("/v1/owned-rooms").await;
        let short_link = Trial::post("/v1/short-links/open", json!({ "code": owned["code"] }));
        self.add(Kind::ShortLink, &[], short_link);

        let room = string(&owned["room"]);
        let owner = string(&post(&format!("/v1/owned-rooms/{room}/token")).await["token"]);
        self.add_handouts(acting, &room).await;
        let mut ties = vec![self.signers_secret(&owner)];
        if let (Maker::Key(key), false) = (self.maker, is_by_login) {
            ties.push(self.model.line(key));
        }
        self.add(Kind::OwnersToken, &ties, Trial::join(&owner));
        self.add_invite_link(&self.bearer(&owner), &room, &ties).await;

        let call = post(&format!("/v1/conversations/c:{name}:{name}-friend/call")).await;
        ties.push(self.model.recent());
        self.add(Kind::CallToken, &ties, Trial::join(&string(&call["token"])));
    }

    /// An owned stream, which is banned so that trying its key starts no media, and a recording.
    async fn add_handouts(&mut self, acting: &Client, room: &str) {
        let name = self.name.clone();
        let stream = acting.post(&format!("/v1/owned-streams?as={name}"), json!({ "title": name }));
        let stream = stream.ok().await;
        let ban = format!("/v1/streams/{}/ban", string(&stream["stream"]));
        installer(self.node).put(&ban, json!({})).ok().await;
        self.add(Kind::OwnedStreamKey, &[], Trial::Whip(string(&stream["streamKey"])));
        let open = Trial::post("/v1/stream-links/open", json!({ "code": stream["code"] }));
        self.add(Kind::OwnedStreamLink, &[], open);

        let recording = record(self.node, &self.node.user(&name), &name, room).await;
        let path = format!("/v1/owned-recordings/{recording}/link?as={name}");
        let link = acting.put(&path, json!({})).ok().await;
        // A link that holds gets as far as the missing media.
        let open = Trial::post("/v1/recording-links/open", json!({ "code": link["code"] }));
        self.add(Kind::RecordingLink, &[], open.accepted_if(|response| response.status == 409));
    }

    async fn add_invite_link(&mut self, host: &Client, room: &str, ties: &[Tie]) {
        let path = format!("/v1/rooms/{room}/invite-links");
        let link = string(&host.post(&path, json!({ "role": "host" })).ok().await["token"]);
        let path = format!("/v1/rooms/{room}/knock");
        let knock = json!({ "name": "Eve", "device": "the secret of a phone" });
        let admitted = self.bearer(&link).post(&path, knock.clone()).ok().await;
        self.add(Kind::InviteLink, ties, Trial::post(&path, knock).with_token(&link));
        self.add(Kind::LinksRoomToken, ties, Trial::join(&string(&admitted["token"])));
    }

    /// The tokens that a back end signs, and those that their bearers get.
    async fn add_signed_tokens(&mut self, key: KeyId) {
        let (key, room) = (&self.model.keys[key].key, self.name.clone());
        let (secret, [recent, open]) = (self.makers_secret(), self.model.call(self.owner));

        let token = key.sign(join_claims(&room, "ada"));
        self.add(Kind::AccessToken, &[secret], Trial::join(&token));
        let visit = SignalSocket::join(self.node, &token).await;
        let refreshed = string(&visit.told("refreshToken", |_| true).await);
        self.add(Kind::RefreshedToken, &[secret], Trial::join(&refreshed));

        let path = format!("/v1/rooms/{room}/breakouts");
        let opened = self.room_admin().put(&path, json!({ "titles": ["Red"] })).ok().await;
        let red = json!({ "room": opened["rooms"][0]["room"] });
        self.room_admin().put(&format!("{path}/participants/ada"), red).ok().await;
        let moved = string(&visit.told("roomMoved", |_| true).await["token"]);
        self.add(Kind::BreakoutToken, &[secret, recent, open], Trial::join(&moved));
        self.presence.visits.push(visit);

        let session = RtmpSession::join(self.node, &key.sign(join_claims(&room, "mia"))).await;
        let view = Trial::get(&string(&session.joined["key"]), "/v1/rtmp-session");
        let view = view.accepted_if(|it| it.status == 200 && it.json["ended"].is_null());
        self.add(Kind::MiniProgramKey, &[recent, open], view);
    }

    async fn add_agent(&mut self, key: KeyId) {
        let (key, room) = (&self.model.keys[key].key, self.name.clone());

        let (token, agent) =
            (key.sign(json!({ "video": { "agent": true } })), json!({ "agentName": room }));
        let worker = Worker::with_token(self.node, &token, agent, json!({})).await;
        let dispatch = json!({ "room": room, "agentName": room });
        let back_end = self.node.room_admin(&room);
        back_end.twirp("AgentDispatchService/CreateDispatch", dispatch).ok().await;
        let token = string(&worker.nth("assignment", 0).await["token"]);
        self.presence.visits.push(SignalSocket::join(self.node, &token).await);
        let [recent, open] = self.model.call(self.owner);
        let ties = [self.makers_secret(), recent, open];
        self.add(Kind::AgentToken, &ties, Trial::join(&token));
        self.presence.worker = Some(worker);
    }

    /// It is of no application, unless the maker's key is.
    fn add_makers_token(&mut self) {
        let is_key = matches!(self.maker, Maker::Key(_));
        let kind = if is_key { Kind::ApiKey } else { Kind::OperatorsSession };
        let trial = Trial::get(&self.caller.token().unwrap(), "/v1/accounts");
        self.add_of_cluster(kind, &[self.makers_secret()], trial);
    }

    async fn add_meeting(&mut self) {
        let room = self.name.clone();
        let porter = SignalSocket::join(self.node, &join_token(&room, "porter")).await;
        self.presence.visits.push(porter);
        self.add_invite_link(&self.room_admin(), &room, &[self.makers_secret()]).await;

        let path = format!("/v1/rooms/{room}/ingress");
        let ingress = self.room_admin().post(&path, json!({ "input": "whip" })).ok().await;
        // A known key gets as far as the missing offer.
        let offer = Trial::post(&format!("/whip/{room}"), Value::Null);
        let offer = offer.with_token(&string(&ingress["streamKey"]));
        self.add(Kind::IngressKey, &[], offer.accepted_if(|response| response.status == 415));
    }

    /// An account with a back end's undated token, which comes into the kit's room by a link.
    async fn add_guest(&mut self) {
        let (room, user) = (self.name.clone(), format!("{}-guest", self.name));
        self.node.enroll([&user]).await;
        let token = sign(json!({ "sub": user, "im": true, "exp": now_ms() / 1_000 + 3_600 }));
        self.credentials.push(Credential {
            kind: Kind::UndatedChatToken,
            origin: self.name.clone(),
            ties: vec![Tie::Guest(self.number), Tie::Active(self.owner)],
            trial: Trial::get(&token, "/v1/conversations"),
        });
        self.credentials.push(Credential {
            kind: Kind::ExportLink,
            origin: self.name.clone(),
            ties: vec![Tie::Guest(self.number), Tie::Active(self.owner), self.model.seed(CLUSTER)],
            trial: Self::export_link(&self.bearer(&token), &user).await,
        });

        let path = format!("/v1/rooms/{room}/invite-links");
        let link = self.room_admin().post(&path, json!({ "role": "host" })).ok().await;
        let path = format!("/v1/rooms/{room}/knock/verified");
        let admitted = self.bearer(&token).post(&path, json!({ "link": link["token"] })).ok().await;
        let ties = [self.makers_secret(), Tie::Guest(self.number)];
        self.add(Kind::VerifiedNamesToken, &ties, Trial::join(&string(&admitted["token"])));

        // By another's link, only the login ties the token to the maker.
        let login = json!({ "user": user, "device": "phone" });
        let login = self.caller.post("/v1/sessions", login).ok().await;
        let links = format!("/v1/rooms/{room}/invite-links");
        let link = self.node.room_admin(&room).post(&links, json!({ "role": "host" })).ok().await;
        let knock = holder(self.node, &login).post(&path, json!({ "link": link["token"] }));
        let token = string(&knock.ok().await["token"]);
        self.add(Kind::VerifiedNamesToken, &[Tie::Guest(self.number)], Trial::join(&token));
    }

    async fn add_signed_upload(&mut self) {
        let path = match self.owner {
            CLUSTER => "/v1/signed-uploads".into(),
            owner => format!("/v1/signed-uploads?application={}", name_of(owner)),
        };
        let signed = self.caller.post(&path, json!({ "seconds": 86_400 })).ok().await;
        // A signature that holds gets as far as the empty file.
        let upload = Trial::put(&string(&signed["url"])).accepted_if(|it| it.status == 400);
        // Each upload checks that its key may still write to the library.
        let ties = [self.makers_link_key(), vec![Tie::Signer(self.makers_key())]].concat();
        self.add(Kind::SignedUpload, &ties, upload);
    }

    /// The stream is banned, so that trying its key starts no media.
    async fn add_stream_key(&mut self) {
        let path = format!("/v1/streams/{}-banned", self.name);
        let links = self.caller.post(&format!("{path}/links"), json!({})).ok().await;
        installer(self.node).put(&format!("{path}/ban"), json!({})).ok().await;
        self.add(Kind::StreamKey, &self.signature(), Trial::Push(string(&links["streamKey"])));
    }

    async fn add_stream(&mut self) {
        let (path, signature) = (format!("/v1/streams/{}", self.name), self.signature());
        let links = self.caller.post(&format!("{path}/links"), json!({})).ok().await;

        let query = query_of(&links["watchUrl"]);
        self.add(
            Kind::WatchLink,
            &signature,
            Trial::play(&format!("/live/{}.m3u8?{query}", self.name)),
        );

        let host = self.caller.post(&format!("{path}/host-links"), json!({})).ok().await;
        let chat = format!("/v1/rooms/stoa.stream.{}", self.name);
        let bans = Trial::get(&string(&host["token"]), &format!("{chat}/live/mutes-and-bans"));
        self.add(Kind::StreamHostLink, &[self.makers_secret()], bans);

        self.caller.put(&format!("{path}/details"), json!({ "chat": true })).ok().await;
        let viewer = self.node.anonymous();
        let details = viewer.get(&format!("{path}/details?{query}")).ok().await;
        let token = string(&details["reminderToken"]);
        let reminder = Trial::get(&token, "/v1/push/reminder");
        self.add(Kind::ReminderToken, &[self.signers_secret(&token)], reminder);

        let pass = viewer.post(&format!("{path}/pass?{query}"), json!({})).ok().await;
        let token = string(&pass["token"]);
        let audience = Trial::get(&token, &format!("{chat}/audience"));
        self.add(Kind::ViewersPass, &[self.signers_secret(&token)], audience);
    }

    /// A recording and a broadcast, with a viewer who is invited into the call.
    async fn add_egresses(&mut self) {
        let (room, signature) = (format!("/v1/rooms/{}", self.name), self.signature());
        let start = async |mut spec: Value| {
            (spec["identity"], spec["transcode"]) = ("porter".into(), false.into());
            let egress = self.caller.post(&format!("{room}/egress"), spec).ok().await;
            (string(&egress["stream"]), query_of(&egress["playback"]["hls"]))
        };
        let recording = start(json!({ "recording": {}, "onAir": false })).await;
        self.caller.delete(&format!("{room}/egress")).ok().await;
        let (stream, query) = start(json!({ "onAir": true })).await;

        let time_shift = |stream: &str, query: &str| {
            Trial::play(&format!("/live/{stream}/recorded/index.m3u8?{query}"))
        };
        self.add(Kind::RecordingUrl, &signature, time_shift(&recording.0, &recording.1));
        self.add(Kind::BroadcastSignature, &signature, time_shift(&stream, &query));

        let path = format!("/v1/streams/{stream}/pass?{query}");
        let [recent, open] = self.model.call(self.owner);
        // The key that has started the broadcast signs its passes.
        let ties = [signature, vec![recent, open, Tie::Signer(self.makers_key())]].concat();
        self.add(Kind::BroadcastUrl, &ties, Trial::post(&path, json!({})));

        let ties = [self.makers_secret(), recent, open];
        let pass = self.node.anonymous().post(&path, json!({})).ok().await;
        let token = string(&pass["token"]);
        self.add(Kind::ViewersPass, &ties, Trial::get(&token, &format!("{room}/audience")));

        // The console invites nobody.
        if matches!(self.maker, Maker::Key(_)) {
            self.add_invitation(&pass, &ties).await;
        }
    }

    async fn add_invitation(&mut self, pass: &Value, ties: &[Tie]) {
        let token = string(&pass["token"]);
        let chat = ChatSocket::connect(&self.bearer(&token), "page").await;
        chat.ok(json!({ "liveJoin": { "room": pass["room"] } })).await;
        let path = format!("/v1/rooms/{}/invitations", self.name);
        self.room_admin().post(&path, json!({ "identity": pass["identity"] })).ok().await;
        let invitation = until("the invitation", async || invitations(&chat).pop()).await;
        let (path, acceptance) = (format!("{path}/accept"), json!({ "invitation": invitation }));
        let admission = self.bearer(&token).post(&path, acceptance.clone()).ok().await;
        self.add(Kind::Invitation, ties, Trial::post(&path, acceptance).with_token(&token));
        self.add(Kind::InvitedViewersToken, ties, Trial::join(&string(&admission["token"])));
    }
}

fn query_of(url: &Value) -> String {
    string(url).split_once('?').unwrap().1.to_owned()
}
