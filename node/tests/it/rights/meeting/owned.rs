//! The same model for a room that an account owns: the owner's tokens, the short link, PINs,
//! and every way to lose them.

use std::{collections::BTreeMap, mem};

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::IteratorRandom as _};
use serde_json::{Value, json};

use super::{
    callers::{Pin, Pins},
    handouts::transfer,
    model::{Credential, Kind, MAIN_ROOM, Model},
};
use crate::{
    harness::{Client, Node, SignalSocket, pass},
    rights::{
        exchanges::sign_in,
        sequences::{
            PAUSE_AFTER_STEP, Probe, assert_as_promised, is_accepted, run_sequences, string,
        },
        telephone::Carrier,
        validate,
    },
};

const STEPS: usize = 20;
const LOGIN_DEVICES: [&str; 2] = ["laptop", "phone"];
/// All who act in the owner's name share one login.
const ADMINS_LOGIN: &str = "login of the admins";

struct OwnedMeeting<'a> {
    node: &'a Node,
    owner: String,
    former_owners: Vec<String>,
    room: String,
    /// The present code is the last.
    codes: Vec<String>,
    model: Model,
    pins: Pins,
    /// What was signed before a suspension, a transfer, the deletion, or the end of all logins.
    void: Vec<Credential>,
    /// By device: the owner's login, and its name in the model.
    logins: BTreeMap<&'static str, (Client, String)>,
    /// The login by which the owner has joined last.
    login_of_visit: String,
    /// The name and the session of the operator who acts in the owner's name.
    admin: Option<(String, Client)>,
    /// The socket of each person inside, and whether its token came from the admin.
    visits: BTreeMap<String, (SignalSocket, bool)>,
    is_marked: bool,
    is_disabled: bool,
    is_deleted: bool,
    rng: StdRng,
}

#[test]
fn every_credential_of_an_owned_room_opens_what_the_manual_says_and_no_more() {
    run_sequences(async |node, carrier, seed| {
        let mut meeting = OwnedMeeting::create(node, seed).await;
        let mut story = vec![format!("seed {seed}")];
        while !meeting.is_deleted {
            let step =
                if story.len() < STEPS { meeting.step().await } else { meeting.delete().await };
            let Some(step) = step else { continue };
            story.push(step);
            pass(PAUSE_AFTER_STEP).await;
            assert_as_promised(&meeting.probe(carrier).await, &story);
        }
    });
}

impl<'a> OwnedMeeting<'a> {
    async fn create(node: &'a Node, seed: u64) -> Self {
        let owner = format!("owner-{seed}");
        let [account] = node.enroll([owner.as_str()]).await;
        node.backend().put(&format!("/v1/room-owners/{owner}"), Value::Null).ok().await;
        let created = account.post("/v1/owned-rooms", Value::Null).ok().await;

        let room = string(&created["room"]);
        let admission = format!("/v1/rooms/{room}/admission");
        node.room_admin(&room).patch(&admission, json!({ "waitingRoom": false })).ok().await;
        Self {
            node,
            owner,
            former_owners: Vec::new(),
            room,
            codes: vec![string(&created["code"])],
            model: Model::default(),
            pins: Pins::default(),
            void: Vec::new(),
            logins: BTreeMap::new(),
            login_of_visit: String::new(),
            admin: None,
            visits: BTreeMap::new(),
            is_marked: true,
            is_disabled: false,
            is_deleted: false,
            rng: StdRng::seed_from_u64(seed),
        }
    }

    async fn step(&mut self) -> Option<String> {
        if !self.is_usable() && self.rng.random_bool(0.6) {
            return self.switch_right(!self.is_marked).await;
        }
        match self.rng.random_range(0..58) {
            0..7 => self.fetch_token().await,
            7..12 => self.open_short_link().await,
            12..17 => self.make_link().await,
            17..25 => self.knock().await,
            25..34 => self.join().await,
            34..36 => self.leave().await,
            36..38 => self.replace_link().await,
            38..40 => self.log_out().await,
            40..42 => self.end_all_logins().await,
            step @ 42..44 => self.switch_right(step == 42).await,
            44..47 => self.fetch_token_as_admin().await,
            47..50 => self.disable_admin().await,
            50..53 => self.transfer().await,
            _ => self.make_pin().await,
        }
    }

    const fn is_usable(&self) -> bool {
        self.is_marked && !self.is_disabled && !self.is_deleted
    }

    fn client(&self, token: &str) -> Client {
        self.node.anonymous().with_token(token)
    }

    fn pick_valid(&mut self, fits: impl Fn(&Credential) -> bool) -> Option<Credential> {
        let credentials = self.model.credentials.iter();
        credentials.filter(|one| fits(one) && self.model.holds(one)).choose(&mut self.rng).cloned()
    }

    async fn fetch_token(&mut self) -> Option<String> {
        let device =
            LOGIN_DEVICES.into_iter().choose(&mut self.rng).filter(|_| !self.is_disabled)?;
        if !self.logins.contains_key(device) {
            let login = json!({ "user": self.owner, "device": device });
            let login = self.node.backend().post("/v1/sessions", login).ok().await;
            let name = format!("login {} of the {device}", self.rng.random::<u32>());
            self.logins.insert(device, (self.client(&string(&login["accessToken"])), name));
        }

        let (login, name) = self.logins.get(device)?;
        let request = login.post(&format!("/v1/owned-rooms/{}/token", self.room), Value::Null);
        if !self.is_marked {
            assert_eq!(request.refused().await, (403, 3007));
            return Some(format!("the {device} gets no token"));
        }
        let token = string(&request.ok().await["token"]);
        let login = Credential::signed(String::new(), name);
        let token = login.derive(token, Kind::Derived(MAIN_ROOM), &self.owner);
        self.model.credentials.push(token.with_host(true));
        Some(format!("the {device} gets the owner's token"))
    }

    async fn fetch_token_as_admin(&mut self) -> Option<String> {
        if !self.is_usable() {
            return None;
        }
        if self.admin.is_none() {
            let name = format!("admin-{}", self.rng.random::<u32>());
            let session = sign_in(self.node, &name, "admin").await;
            self.admin = Some((name, session));
        }

        let (name, session) = self.admin.as_ref()?;
        let path = format!("/v1/owned-rooms/{}/token?as={}", self.room, self.owner);
        let token = string(&session.post(&path, Value::Null).ok().await["token"]);
        let login = Credential::signed(String::new(), ADMINS_LOGIN).of_operator();
        let token = login.derive(token, Kind::Derived(MAIN_ROOM), &self.owner);
        self.model.credentials.push(token.with_host(true));
        Some(format!("{name} gets the owner's token"))
    }

    async fn disable_admin(&mut self) -> Option<String> {
        let (name, _) = self.admin.take()?;
        let path = format!("/v1/operators/{name}");
        self.node.operator().patch(&path, json!({ "disabled": true })).ok().await;
        self.model.end_operator();
        let ended = self.visits.extract_if(.., |_, (_, is_of_admin)| *is_of_admin);
        for (person, (socket, _)) in ended.collect::<Vec<_>>() {
            socket.told("leave", |_| true).await;
            self.model.leave(&person);
        }
        Some(format!("{name} is disabled"))
    }

    async fn open_short_link(&mut self) -> Option<String> {
        let code = self.codes.last().filter(|_| self.is_usable())?;
        let opened = self.node.anonymous().post("/v1/short-links/open", json!({ "code": code }));
        let token = string(&opened.ok().await["token"]);
        let link = Credential::link(String::new(), "short").derive(token, Kind::Link, "guest link");
        self.model.credentials.push(link);
        Some("the short link is opened".to_owned())
    }

    async fn make_link(&mut self) -> Option<String> {
        let host = self.pick_valid(|one| one.is_host && one.kind != Kind::Link);
        let host = host.filter(|host| self.model.may_make_link(host))?;
        let role = if self.rng.random_bool(0.6) { "host" } else { "guest" };
        let path = format!("/v1/rooms/{}/invite-links", self.room);
        let link = self.client(&host.token).post(&path, json!({ "role": role })).ok().await;

        let link = host.derive(string(&link["token"]), Kind::Link, &format!("{role} link"));
        let what = format!("a link is made: {:?}", link.chain);
        self.model.credentials.push(link.with_host(role == "host"));
        Some(what)
    }

    /// The owner's PIN stands for the short link, and another host's for a link of their own.
    async fn make_pin(&mut self) -> Option<String> {
        let host = self.pick_valid(|one| one.is_host && one.kind != Kind::Link);
        let host =
            host.filter(|host| self.model.may_make_link(host) && host.chain[0] != ADMINS_LOGIN)?;
        let client = self.client(&host.token);
        let link = if host.bearer() == self.owner {
            self.codes.last()?.clone()
        } else {
            let path = format!("/v1/rooms/{}/invite-links", self.room);
            let token = string(&client.post(&path, json!({})).ok().await["token"]);
            let link = host.derive(token.clone(), Kind::Link, "guest link");
            self.model.credentials.push(link.with_host(false));
            token
        };
        self.pins.make((host.bearer(), &client), &self.room, json!({}), link).await;
        Some(format!("{:?} makes a PIN", host.chain))
    }

    async fn knock(&mut self) -> Option<String> {
        let link = self.pick_valid(|one| one.kind == Kind::Link)?;
        let device = format!("the secret of device {}", self.rng.random_range(0..2));
        let path = format!("/v1/rooms/{}/knock", self.room);
        let answer = self.client(&link.token).post(&path, json!({ "device": device })).ok().await;

        let person = string(&answer["identity"]);
        let token = link.derive(string(&answer["token"]), Kind::Derived(MAIN_ROOM), &person);
        self.model.credentials.push(token);
        Some(format!("{person} knocks with {:?}", link.chain))
    }

    async fn join(&mut self) -> Option<String> {
        let inside = self.model.inside.clone();
        let token =
            self.pick_valid(|one| one.kind != Kind::Link && !inside.contains_key(one.bearer()))?;
        let person = token.bearer().to_owned();
        let socket = SignalSocket::join(self.node, &token.token).await;
        self.visits.insert(person.clone(), (socket, token.is_of_operator()));
        self.model.join(&person, MAIN_ROOM);
        if person == self.owner {
            self.login_of_visit.clone_from(&token.chain[0]);
        }
        Some(format!("{person} joins"))
    }

    async fn leave(&mut self) -> Option<String> {
        let person = self.visits.keys().choose(&mut self.rng)?.clone();
        self.visits.remove(&person)?.0.leave("CLIENT_INITIATED").await;
        self.model.leave(&person);
        Some(format!("{person} leaves"))
    }

    async fn replace_link(&mut self) -> Option<String> {
        let path = format!("/v1/owned-rooms/{}/link?as={}", self.room, self.owner);
        self.codes.push(string(&self.node.backend().post(&path, Value::Null).ok().await["code"]));
        self.model.end("short link");
        Some("the short link is replaced".to_owned())
    }

    async fn log_out(&mut self) -> Option<String> {
        let device = *self.logins.keys().choose(&mut self.rng)?;
        let (login, name) = self.logins.remove(device)?;
        login.delete("/v1/sessions/current").ok().await;
        self.end_login(&name).await;
        Some(format!("the {device} logs out"))
    }

    async fn end_all_logins(&mut self) -> Option<String> {
        let backend = self.node.backend();
        let is_reset = self.rng.random_bool(0.2);
        let request = if is_reset {
            let password = json!({ "newPassword": "a long password" });
            backend.put(&format!("/v1/accounts/{}/password", self.owner), password)
        } else {
            backend.delete(&format!("/v1/sessions?as={}", self.owner))
        };
        request.ok().await;

        self.logins.clear();
        self.end_everything().await;
        Some(format!("all logins end, by a new password: {is_reset}"))
    }

    /// The owner stays in the call unless they have joined by this login.
    async fn end_login(&mut self, login: &str) {
        if self.login_of_visit == login
            && let Some((socket, _)) = self.visits.remove(&self.owner)
        {
            socket.told("leave", |_| true).await;
            self.model.leave(&self.owner);
        }
        self.model.end(login);
    }

    /// Gives or takes the mark, or else enables or disables the account.
    async fn switch_right(&mut self, is_of_mark: bool) -> Option<String> {
        if is_of_mark {
            self.is_marked = !self.is_marked;
            let method = if self.is_marked { "PUT" } else { "DELETE" };
            let path = format!("/v1/room-owners/{}", self.owner);
            self.node.backend().request(method, &path, Value::Null).ok().await;
        } else {
            self.is_disabled = !self.is_disabled;
            let path = format!("/v1/accounts/{}/state", self.owner);
            self.node.backend().patch(&path, json!({ "disabled": self.is_disabled })).ok().await;
            self.logins.clear();
        }
        self.end_everything().await;
        Some(format!("marked: {}, disabled: {}", self.is_marked, self.is_disabled))
    }

    /// The short link and its PINs stay, also when the former owner is then erased.
    async fn transfer(&mut self) -> Option<String> {
        let by_owner = self.is_usable() && self.rng.random_bool(0.5);
        let path = format!("/v1/owned-rooms/{}", self.room);
        let successor = transfer(self.node, &[path], &self.owner, by_owner).await;

        let former = mem::replace(&mut self.owner, successor);
        self.is_marked = true;
        self.is_disabled = false;
        self.logins.clear();
        self.end_everything().await;

        let is_erased = self.rng.random_bool(0.3);
        if is_erased {
            self.node.backend().delete(&format!("/v1/accounts/{former}?erase=true")).ok().await;
        }
        self.former_owners.push(former);
        Some(format!("the room is transferred, by its owner: {by_owner}, erased: {is_erased}"))
    }

    async fn delete(&mut self) -> Option<String> {
        let path = match self.rng.random_range(0..3) {
            0 => format!("/v1/owned-rooms/{}", self.room),
            1 => format!("/v1/accounts/{}", self.owner),
            _ => format!("/v1/accounts/{}?erase=true", self.owner),
        };
        self.node.backend().delete(&path).ok().await;
        self.is_deleted = true;
        self.end_everything().await;
        Some(format!("DELETE {path}"))
    }

    async fn end_everything(&mut self) {
        for (socket, _) in mem::take(&mut self.visits).into_values() {
            socket.told("leave", |_| true).await;
        }
        self.void.append(&mut mem::take(&mut self.model).credentials);
    }

    async fn probe(&self, carrier: &Carrier) -> Vec<Probe> {
        let code = self.codes.last().filter(|_| self.is_usable());
        let opens = |pin: &Pin| code == Some(&pin.link) || pin.has_valid_link(&self.model);
        let mut probes = self.pins.probe(carrier, &self.room, opens).await;

        // Each try comes from an address of its own, since wrong codes are limited.
        for (place, code) in self.codes.iter().enumerate() {
            let guest = self
                .node
                .anonymous()
                .with_address(&format!("2001:db8:{:x}::1", rand::random::<u16>()));
            let status = guest.post("/v1/short-links/open", json!({ "code": code })).await.status;
            let holds = self.is_usable() && place + 1 == self.codes.len();
            probes.push(Probe::new(format!("code {place}"), is_accepted(status), holds));
        }

        for former in &self.former_owners {
            for (method, route) in [("POST", "token"), ("GET", "recordings")] {
                let path = format!("/v1/owned-rooms/{}/{route}?as={former}", self.room);
                let status = self.node.backend().request(method, &path, Value::Null).await.status;
                probes.push(Probe::new(path, is_accepted(status), false));
            }
        }

        let judged = self.model.credentials.iter().map(|one| (one, self.model.holds(one)));
        for (credential, holds) in judged.chain(self.void.iter().map(|one| (one, false))) {
            for mut probe in self.try_everywhere(credential, holds).await {
                probe.what =
                    format!("{}, {:?} by {:?}", probe.what, credential.kind, credential.chain);
                probes.push(probe);
            }
        }
        probes
    }

    async fn try_everywhere(&self, credential: &Credential, holds: bool) -> Vec<Probe> {
        let client = self.client(&credential.token);
        let path = |route: &str| format!("/v1/rooms/{}/{route}", self.room);
        if credential.kind == Kind::Link {
            let knock = json!({ "device": "the secret of a passer-by", "cancel": true });
            let status = client.post(&path("knock"), knock).await.status;
            return vec![Probe::new("a knock", is_accepted(status), holds)];
        }

        let joins = is_accepted(validate(self.node, &credential.token).await);
        let is_inside = holds && self.visits.contains_key(credential.bearer());
        let mut probes = vec![Probe::new("a join", joins, holds)];
        for (route, should_be_accepted) in [
            ("admission", holds && credential.is_host),
            ("board", is_inside),
            ("recordings", is_inside && credential.is_host),
        ] {
            let status = client.get(&path(route)).await.status;
            probes.push(Probe::new(route, is_accepted(status), should_be_accepted));
        }
        probes
    }
}
