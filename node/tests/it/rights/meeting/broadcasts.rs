//! Going on air and recording: playback URLs, viewers' passes, and invitations into the call.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use live_core::url_signing;
use rand::{RngExt as _, seq::IteratorRandom as _};
use serde_json::{Value, json};

use super::{
    model::{Credential, Kind, MAIN_ROOM},
    steps::{Meeting, PORTER},
};
use crate::{
    harness::{ChatSocket, Client, Request, now_ms, until},
    rights::sequences::{PLAY_KEY, Probe, is_accepted, string},
};

/// In the year 2096: signatures of streams expire by the machine's clock.
const SIGNED_UNTIL_S: u64 = 4_000_000_000;

/// The egresses of a meeting's main room, and who has got what for them.
#[derive(Default)]
pub(super) struct Broadcasts {
    running: Option<RunningEgress>,
    /// Whether that was started with a token which came from the operator.
    is_of_operator: bool,
    /// The host who has taken that on air. A mere recording outlasts its host's removal.
    host_on_air: Option<String>,
    /// Counts the audiences so far. A back end's broadcast keeps the last one.
    last_audience: usize,
    /// The names that valid URLs were handed out for.
    urls: Vec<RunningEgress>,
    viewers: Vec<Viewer>,
}

#[derive(Clone, Debug)]
struct RunningEgress {
    stream: String,
    /// `None` for a recording.
    audience: Option<usize>,
}

struct Viewer {
    identity: String,
    address: String,
    client: Client,
    chat: ChatSocket,
    has_valid_pass: bool,
}

impl Broadcasts {
    pub(super) const fn is_idle(&self) -> bool {
        self.running.is_none()
    }

    fn stream_on_air(&self) -> Option<String> {
        let running = self.running.as_ref()?;
        running.audience.map(|_| running.stream.clone())
    }
}

impl Meeting<'_> {
    pub(super) async fn step_of_egress(&mut self) -> Option<String> {
        if self.broadcasts.is_idle() {
            return self.start_egress().await;
        }
        match self.rng.random_range(0..12) {
            0..3 => self.admit_viewer().await,
            3..7 => self.invite_viewer().await,
            7..9 => self.ban_viewer().await,
            _ => self.stop_egress().await,
        }
    }

    pub(super) async fn probe_audience(&self) -> Vec<Probe> {
        let running = self.broadcasts.running.as_ref();
        let mut probes = Vec::new();
        for url in &self.broadcasts.urls {
            let is_its_audience = |egress: &RunningEgress| egress.audience == url.audience;
            let should_play = url.audience.is_some() && running.is_some_and(is_its_audience);

            // A signature names no egress, so a URL opens whichever has its stream's name. That has
            // no media here, and only the head of an answer comes.
            let flv = format!("/live/{}.flv?{}", url.stream, signature(&url.stream));
            let head = self.node.anonymous().request("HEAD", &flv, Value::Null);
            let is_running = running.is_some_and(|egress| egress.stream == url.stream);
            let plays = is_running && is_accepted(head.await.status);
            probes.push(Probe::new(format!("playback of {url:?}"), plays, should_play));
            let status = ask_for_pass(&self.node.anonymous(), &url.stream).await.status;
            probes.push(Probe::new(format!("a pass by {url:?}"), is_accepted(status), should_play));
        }

        for Viewer { identity, chat, has_valid_pass, .. } in &self.broadcasts.viewers {
            let is_open = chat.close_code().is_none();
            probes.push(Probe::new(format!("the chat of {identity}"), is_open, *has_valid_pass));
        }
        probes
    }

    fn recording_back_end(&self) -> Client {
        self.node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }))
    }

    fn egress_path(&self) -> String {
        format!("/v1/rooms/{}/egress", self.rooms[MAIN_ROOM])
    }

    async fn start_egress(&mut self) -> Option<String> {
        let is_on_air = self.rng.random_bool(0.6);
        let host = self.pick_host_of_main_room();
        let host = host.filter(|_| !is_on_air || self.rng.random_bool(0.7));
        let mut spec = match host.as_ref().map(|host| host.kind) {
            _ if is_on_air => json!({ "onAir": true }),
            Some(Kind::Derived(_)) => json!({ "recording": {} }),
            Some(_) => json!({ "recording": {}, "onAir": false }),
            None => return None,
        };
        spec["identity"] = PORTER.into();
        spec["transcode"] = false.into();

        let client = host.as_ref().map_or_else(|| self.recording_back_end(), |it| self.client(it));
        let egress = client.post(&self.egress_path(), spec.clone()).ok().await;
        let broadcasts = &mut self.broadcasts;
        if is_on_air && host.is_some() {
            broadcasts.last_audience += 1;
        }
        let audience = is_on_air.then_some(broadcasts.last_audience);
        let running = RunningEgress { stream: string(&egress["stream"]), audience };
        if has_valid_urls(&egress) {
            broadcasts.urls.push(running.clone());
        }
        broadcasts.running = Some(running);
        broadcasts.host_on_air = host.as_ref().filter(|_| is_on_air).map(|it| it.bearer().into());
        broadcasts.is_of_operator = host.as_ref().is_some_and(Credential::is_of_operator);
        Some(format!("{:?} starts {spec}", host.map(|host| host.chain)))
    }

    async fn stop_egress(&mut self) -> Option<String> {
        self.recording_back_end().delete(&self.egress_path()).ok().await;
        self.end_egress();
        Some("the egress is stopped".to_owned())
    }

    pub(super) fn end_egress_of_operator(&mut self) {
        if self.broadcasts.is_of_operator && !self.broadcasts.is_idle() {
            self.end_egress();
        }
    }

    pub(super) fn end_egress_of_host(&mut self, person: &str) {
        if self.broadcasts.host_on_air.as_deref() == Some(person) && !self.broadcasts.is_idle() {
            self.end_egress();
        }
    }

    fn end_egress(&mut self) {
        self.broadcasts.running = None;
        self.model.end_broadcast();
        self.broadcasts.viewers.iter_mut().for_each(|viewer| viewer.has_valid_pass = false);
    }

    async fn admit_viewer(&mut self) -> Option<String> {
        let stream = self.broadcasts.stream_on_air()?;
        let address = format!("203.0.113.{}", self.broadcasts.viewers.len() + 1);
        let client = self.node.anonymous().with_address(&address);
        let pass = ask_for_pass(&client, &stream).ok().await;

        let client = client.with_token(&string(&pass["token"]));
        let chat = ChatSocket::connect(&client, "page").await;
        chat.ok(json!({ "liveJoin": { "room": pass["room"] } })).await;
        let identity = string(&pass["identity"]);
        let what = format!("{identity} gets a pass");
        let viewer = Viewer { identity, address, client, chat, has_valid_pass: true };
        self.broadcasts.viewers.push(viewer);
        Some(what)
    }

    fn pick_viewer(&mut self) -> Option<usize> {
        let viewers = &self.broadcasts.viewers;
        (0..viewers.len()).filter(|place| viewers[*place].has_valid_pass).choose(&mut self.rng)
    }

    async fn ban_viewer(&mut self) -> Option<String> {
        let stream = self.broadcasts.stream_on_air()?;
        let place = self.pick_viewer()?;
        let back_end = self.recording_back_end();
        let viewer = &mut self.broadcasts.viewers[place];

        let path = format!("/v1/streams/{stream}/viewers/ban?address={}", viewer.address);
        back_end.put(&path, json!({})).ok().await;
        viewer.has_valid_pass = false;
        Some(format!("{} is banned", viewer.identity))
    }

    async fn invite_viewer(&mut self) -> Option<String> {
        let host = self.pick_host_of_main_room()?;
        let place = self.pick_viewer()?;
        let Viewer { identity, client, chat, .. } = &self.broadcasts.viewers[place];

        let path = format!("/v1/rooms/{}/invitations", self.rooms[MAIN_ROOM]);
        let earlier = invitations(chat).len();
        self.client(&host).post(&path, json!({ "identity": identity })).ok().await;
        let invitation = until("the invitation", async || invitations(chat).get(earlier).cloned());
        let acceptance = json!({ "invitation": invitation.await });
        let admission = client.post(&format!("{path}/accept"), acceptance).ok().await;

        let token = host.derive(string(&admission["token"]), Kind::Derived(MAIN_ROOM), identity);
        self.model.credentials.push(token.of_viewer());
        self.model.admit(identity);
        Some(format!("{:?} invites {identity}", host.chain))
    }
}

fn signature(stream: &str) -> String {
    url_signing::sign(PLAY_KEY, stream, SIGNED_UNTIL_S)
}

/// Whether the URLs are valid by the node's clock. The test then signs their like for the
/// machine's.
fn has_valid_urls(egress: &Value) -> bool {
    let url = string(&egress["playback"]["flv"]);
    let (_, until_s) = url.split_once("txTime=").unwrap();
    u64::from_str_radix(until_s.split('&').next().unwrap(), 16).unwrap() > now_ms() / 1_000
}

fn ask_for_pass(viewer: &Client, stream: &str) -> Request {
    viewer.post(&format!("/v1/streams/{stream}/pass?{}", signature(stream)), json!({}))
}

/// The invitations that a viewer has seen in the chat.
pub(in crate::rights) fn invitations(chat: &ChatSocket) -> Vec<Value> {
    let batches = chat.pushes("live");
    let messages = batches.iter().filter_map(|batch| batch["messages"].as_array()).flatten();
    let signals = messages.filter_map(|message| message.pointer("/content/custom"));
    signals
        .filter(|signal| signal["kind"] == "stoa.invited")
        .map(|signal| STANDARD.decode(string(&signal["data"])).unwrap())
        .map(|data| serde_json::from_slice::<Value>(&data).unwrap()["invitation"].take())
        .collect()
}
