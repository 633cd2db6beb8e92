//! The same model for what an owner hands out: a stream's key, its short link with the signatures
//! that this gives, and the link of a recording.

use std::time::Duration;

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};

use crate::{
    harness::{Client, Node, RtmpConnection, SignalSocket, now_ms, pass, skip, until},
    rights::{
        exchanges::sign_in,
        sequences::{
            PAUSE_AFTER_STEP, Probe, assert_as_promised, is_accepted, run_sequences, string,
        },
    },
};

const STEPS: usize = 14;
/// How long a link with an end lasts. Only the step that waits for that takes as long.
const LINK_LASTS: Duration = Duration::from_secs(60);

/// The secrets of one kind that were ever handed out. At most the last one holds.
#[derive(Default)]
struct Secrets {
    all: Vec<String>,
    has_ended: bool,
    /// Whether the last one ends with the admin who has made it.
    is_of_admin: bool,
}

impl Secrets {
    fn replace(&mut self, secret: &Value, is_of_admin: bool) {
        self.all.push(string(secret));
        self.has_ended = false;
        self.is_of_admin = is_of_admin;
    }

    fn present(&self) -> Option<&String> {
        self.all.last().filter(|_| !self.has_ended)
    }
}

struct Handouts<'a> {
    node: &'a Node,
    owner: String,
    /// An account that owns nothing.
    pupil: String,
    room: String,
    stream: String,
    rtmp_server: String,
    recording: String,
    keys: Secrets,
    stream_links: Secrets,
    /// Each with the code that has given it.
    signatures: Vec<(String, String)>,
    recording_links: Secrets,
    needs_account: bool,
    has_end: bool,
    has_expired: bool,
    /// The name and the session of the operator who acts in the owner's name.
    admin: Option<(String, Client)>,
    is_marked: bool,
    is_disabled: bool,
    is_deleted: bool,
    rng: StdRng,
}

#[test]
fn every_credential_of_an_owned_stream_or_a_shared_recording_opens_no_more_than_the_manual_says() {
    run_sequences(async |node, _, seed| {
        let mut handouts = Handouts::create(node, seed).await;
        let mut story = vec![format!("seed {seed}")];
        while !handouts.is_deleted {
            let step =
                if story.len() < STEPS { handouts.step().await } else { handouts.delete().await };
            let Some(step) = step else { continue };
            story.push(step);
            pass(PAUSE_AFTER_STEP).await;
            assert_as_promised(&handouts.probe().await, &story);
        }
    });
}

/// Has the owner record in a room, and returns the recording's id.
pub(in crate::rights) async fn record(
    node: &Node,
    owner: &Client,
    user: &str,
    room: &str,
) -> String {
    let token = owner.post(&format!("/v1/owned-rooms/{room}/token"), Value::Null).ok().await;
    let token = string(&token["token"]);
    let visit = SignalSocket::join(node, &token).await;

    let host = node.anonymous().with_token(&token);
    let path = format!("/v1/rooms/{room}/egress");
    let spec = json!({ "identity": user, "transcode": false, "recording": {}, "onAir": false });
    let id = string(&host.post(&path, spec).ok().await["id"]);
    let first = async || owner.get("/v1/owned-recordings").ok().await["recordings"].get(0).cloned();
    until("the recording to be listed", first).await;
    host.delete(&path).ok().await;
    visit.leave("CLIENT_INITIATED").await;
    id
}

/// Transfers the rooms and streams at `paths` to a new account, and returns its user.
pub(super) async fn transfer(node: &Node, paths: &[String], owner: &str, by_owner: bool) -> String {
    let successor = format!("{owner}-2");
    node.enroll([successor.as_str()]).await;
    node.backend().put(&format!("/v1/room-owners/{successor}"), Value::Null).ok().await;

    let query = if by_owner { format!("?as={owner}") } else { String::new() };
    for path in paths {
        node.backend().put(&format!("{path}/owner{query}"), json!({ "to": successor })).ok().await;
    }
    successor
}

impl<'a> Handouts<'a> {
    async fn create(node: &'a Node, seed: u64) -> Self {
        let owner = format!("teacher-{seed}");
        let pupil = format!("pupil-{seed}");
        let [account, _] = node.enroll([owner.as_str(), pupil.as_str()]).await;
        node.backend().put(&format!("/v1/room-owners/{owner}"), Value::Null).ok().await;
        let room = string(&account.post("/v1/owned-rooms", Value::Null).ok().await["room"]);
        let stream = account.post("/v1/owned-streams", json!({ "title": "Concert" })).ok().await;

        let mut handouts = Self {
            recording: record(node, &account, &owner, &room).await,
            node,
            owner,
            pupil,
            room,
            stream: string(&stream["stream"]),
            rtmp_server: string(&stream["server"]),
            keys: Secrets::default(),
            stream_links: Secrets::default(),
            signatures: Vec::new(),
            recording_links: Secrets::default(),
            needs_account: false,
            has_end: false,
            has_expired: false,
            admin: None,
            is_marked: true,
            is_disabled: false,
            is_deleted: false,
            rng: StdRng::seed_from_u64(seed),
        };
        handouts.keys.replace(&stream["streamKey"], false);
        handouts.stream_links.replace(&stream["code"], false);
        handouts
    }

    async fn step(&mut self) -> Option<String> {
        if !self.is_usable() && self.rng.random_bool(0.6) {
            return self.switch_right(!self.is_marked).await;
        }
        match self.rng.random_range(0..26) {
            0..3 => self.replace_key().await,
            3..6 => self.replace_link().await,
            6..10 => self.open_stream_link().await,
            10..16 => self.share_recording().await,
            16..18 => self.revoke_recording_link().await,
            18..20 => self.outwait_link().await,
            20..22 => self.disable_admin().await,
            22..24 => self.transfer().await,
            step => self.switch_right(step == 24).await,
        }
    }

    const fn is_usable(&self) -> bool {
        self.is_marked && !self.is_disabled && !self.is_deleted
    }

    /// A request in the owner's name, and whether the admin has sent it.
    async fn act(&mut self, method: &str, path: &str, body: Value) -> (Value, bool) {
        let is_of_admin = self.rng.random_bool(0.4);
        if is_of_admin && self.admin.is_none() {
            let name = format!("admin-{}", self.rng.random::<u32>());
            let session = sign_in(self.node, &name, "admin").await;
            self.admin = Some((name, session));
        }

        let admin = self.admin.as_ref().filter(|_| is_of_admin);
        let caller = admin.map_or_else(|| self.node.backend(), |(_, session)| session.clone());
        (caller.request(method, &format!("{path}?as={}", self.owner), body).ok().await, is_of_admin)
    }

    async fn replace_key(&mut self) -> Option<String> {
        let path = format!("/v1/owned-streams/{}/key", self.stream);
        let (stream, is_of_admin) = self.act("POST", &path, Value::Null).await;
        self.keys.replace(&stream["streamKey"], is_of_admin);
        Some(format!("the key is replaced, by the admin: {is_of_admin}"))
    }

    async fn replace_link(&mut self) -> Option<String> {
        let path = format!("/v1/owned-streams/{}/link", self.stream);
        let (stream, is_of_admin) = self.act("POST", &path, Value::Null).await;
        self.stream_links.replace(&stream["code"], is_of_admin);
        Some(format!("the stream's link is replaced, by the admin: {is_of_admin}"))
    }

    async fn open_stream_link(&mut self) -> Option<String> {
        let code = self.stream_links.present().filter(|_| self.is_usable())?.clone();
        let opened = self.guest().post("/v1/stream-links/open", json!({ "code": code })).ok().await;
        self.signatures.push((string(&opened["signature"]), code));
        Some("the stream's link is opened".to_owned())
    }

    async fn share_recording(&mut self) -> Option<String> {
        if !self.is_usable() {
            return None;
        }
        self.needs_account = self.rng.random_bool(0.4);
        self.has_end = self.rng.random_bool(0.5);
        self.has_expired = false;
        let end_s = self.has_end.then(|| now_ms() / 1_000 + LINK_LASTS.as_secs());
        let limits = json!({ "accountsOnly": self.needs_account, "expiresAt": end_s });

        let path = format!("/v1/owned-recordings/{}/link", self.recording);
        let (link, is_of_admin) = self.act("PUT", &path, limits.clone()).await;
        match self.recording_links.present() {
            Some(code) => assert_eq!(link["code"], *code, "other limits keep the link"),
            None => self.recording_links.replace(&link["code"], is_of_admin),
        }
        Some(format!("the recording is shared with {limits}, by the admin: {is_of_admin}"))
    }

    async fn revoke_recording_link(&mut self) -> Option<String> {
        self.recording_links.present()?;
        let path = format!("/v1/owned-recordings/{}/link", self.recording);
        self.act("DELETE", &path, Value::Null).await;
        self.recording_links.has_ended = true;
        Some("the recording's link is revoked".to_owned())
    }

    async fn outwait_link(&mut self) -> Option<String> {
        if !self.has_end || self.has_expired {
            return None;
        }
        skip(LINK_LASTS).await;
        self.has_expired = true;
        Some("the end of the recording's link passes".to_owned())
    }

    async fn disable_admin(&mut self) -> Option<String> {
        let (name, _) = self.admin.take()?;
        let path = format!("/v1/operators/{name}");
        self.node.operator().patch(&path, json!({ "disabled": true })).ok().await;
        for secrets in [&mut self.keys, &mut self.stream_links, &mut self.recording_links] {
            secrets.has_ended |= secrets.is_of_admin;
        }
        Some(format!("{name} is disabled"))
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
        }
        Some(format!("marked: {}, disabled: {}", self.is_marked, self.is_disabled))
    }

    /// Only the key ends. All links stay, whatever then becomes of the former owner.
    async fn transfer(&mut self) -> Option<String> {
        let by_owner = self.is_usable() && self.rng.random_bool(0.5);
        let stream = format!("/v1/owned-streams/{}", self.stream);
        let paths = [stream.clone(), format!("/v1/owned-rooms/{}", self.room)];
        let successor = transfer(self.node, &paths, &self.owner, by_owner).await;
        let former = std::mem::replace(&mut self.owner, successor);
        self.is_marked = true;
        self.is_disabled = false;

        let backend = self.node.backend();
        let recording = format!("/v1/owned-recordings/{}", self.recording);
        for request in [
            backend.get(&format!("{stream}?as={former}")),
            backend.get(&format!("{recording}/play?as={former}")),
            backend.delete(&format!("{recording}/link?as={former}")),
        ] {
            assert_eq!(request.refused().await, (404, 1013));
        }
        backend.delete(&format!("/v1/accounts/{former}?erase=true")).ok().await;

        let stream = backend.get(&format!("{stream}?as={}", self.owner)).ok().await;
        self.keys.replace(&stream["streamKey"], false);
        Some(format!("the stream and the room are transferred, by their owner: {by_owner}"))
    }

    async fn delete(&mut self) -> Option<String> {
        let stream = format!("/v1/owned-streams/{}", self.stream);
        let paths = match self.rng.random_range(0..4) {
            0 => vec![stream, format!("/v1/owned-rooms/{}", self.room)],
            1 => vec![stream, format!("/v1/owned-recordings/{}?as={}", self.recording, self.owner)],
            2 => vec![format!("/v1/accounts/{}", self.owner)],
            _ => vec![format!("/v1/accounts/{}?erase=true", self.owner)],
        };
        for path in &paths {
            self.node.backend().delete(path).ok().await;
        }
        self.is_deleted = true;
        Some(format!("DELETE {paths:?}"))
    }

    /// Each comes from an address of its own, since wrong codes are limited.
    fn guest(&self) -> Client {
        self.node.anonymous().with_address(&format!("2001:db8:{:x}::1", rand::random::<u16>()))
    }

    fn holds(&self, secrets: &Secrets, secret: &String) -> bool {
        self.is_usable() && secrets.present() == Some(secret)
    }

    async fn probe(&self) -> Vec<Probe> {
        let mut probes = Vec::new();
        for (place, key) in self.keys.all.iter().enumerate() {
            let url = format!("{}/{key}", self.rtmp_server);
            // The node may not have noticed yet that the last try has hung up.
            let refusal = RtmpConnection::push(&url.into()).await.err().unwrap_or_default();
            let is_admitted = !refusal.contains("not signed");
            probes.push(Probe::new(
                format!("key {place}"),
                is_admitted,
                self.holds(&self.keys, key),
            ));
        }

        for (place, code) in self.stream_links.all.iter().enumerate() {
            let opened = self.guest().post("/v1/stream-links/open", json!({ "code": code })).await;
            let holds = self.holds(&self.stream_links, code);
            probes.push(Probe::new(format!("link {place}"), is_accepted(opened.status), holds));
        }
        for (place, (signature, code)) in self.signatures.iter().enumerate() {
            let details = format!("/v1/streams/{}/details?{signature}", self.stream);
            let plays = is_accepted(self.guest().get(&details).await.status);
            let holds = self.holds(&self.stream_links, code);
            probes.push(Probe::new(format!("signature {place}"), plays, holds));
        }

        probes.extend(self.probe_recording_links().await);
        probes
    }

    async fn probe_recording_links(&self) -> Vec<Probe> {
        let pupil = self.guest().with_token(&self.node.user(&self.pupil).token().unwrap());
        let mut probes = Vec::new();
        for (place, code) in self.recording_links.all.iter().enumerate() {
            let holds = self.holds(&self.recording_links, code) && !self.has_expired;
            for (caller, route, should_open) in [
                (&self.guest(), "open", holds && !self.needs_account),
                (&pupil, "open/verified", holds),
            ] {
                let path = format!("/v1/recording-links/{route}");
                let status = caller.post(&path, json!({ "code": code })).await.status;
                // A link that holds gets as far as the missing media.
                let opens = status == 409 || is_accepted(status);
                probes.push(Probe::new(
                    format!("{route} of recording link {place}"),
                    opens,
                    should_open,
                ));
            }
        }
        probes
    }
}
