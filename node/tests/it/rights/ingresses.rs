//! A model test of an ingress in a call: seeded sequences of removals, bans and reconnections of
//! its encoder. After each step, the room must show its participant or not, as the manual says.

use rand::{SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use serde_json::{Value, json};

use super::sequences::{Probe, assert_as_promised, is_accepted, seeds, string};
use crate::harness::{Client, Node, RtmpConnection, SECOND, pass, simulate};

const STEPS: [Step; 9] = [
    Step::Remove,
    Step::Remove,
    Step::Ban,
    Step::Ban,
    Step::Admit,
    Step::Admit,
    Step::Reconnect,
    Step::Reconnect,
    Step::Reconnect,
];
/// The packets of a probe, ten a second. That is longer than an ingress waits for video, and then
/// for another try.
const PACKETS: usize = 40;

#[derive(Clone, Copy, Debug)]
enum Step {
    Remove,
    Ban,
    Admit,
    Reconnect,
}

/// An ingress, and what the manual promises about it.
struct Model {
    back_end: Client,
    push_url: Value,
    encoder: Option<RtmpConnection>,
    is_banned: bool,
    /// It was put out of the room since its encoder last connected.
    is_removed: bool,
}

#[test]
fn an_ingress_returns_with_its_encoder_after_a_removal_but_not_during_a_ban() {
    for seed in seeds(4, 200) {
        simulate(async move |world| {
            let node = world.node(json!({})).await;
            let mut model = Model::new(&node).await;
            let mut story = vec![format!("seed {seed}")];
            assert_as_promised(&[model.probe().await], &story);

            let mut steps = STEPS;
            steps.shuffle(&mut StdRng::seed_from_u64(seed));
            // Every sequence ends with an encoder that reconnects during a ban.
            for step in steps.into_iter().chain([Step::Ban, Step::Reconnect, Step::Admit]) {
                model.take(step).await;
                story.push(format!("{step:?}"));
                assert_as_promised(&[model.probe().await], &story);
            }
        });
    }
}

fn participant() -> Value {
    json!({ "room": "hall", "identity": "stage" })
}

impl Model {
    async fn new(node: &Node) -> Self {
        let back_end = node.room_admin("hall");
        let lasting = json!({ "name": "hall", "departureTimeout": 600 });
        back_end.twirp("RoomService/CreateRoom", lasting).ok().await;
        let ingress = json!({ "identity": "stage" });
        let ingress = back_end.post("/v1/rooms/hall/ingress", ingress).ok().await;

        let (url, key) = (string(&ingress["url"]), string(&ingress["streamKey"]));
        let push_url = Value::from(format!("{url}/{key}"));
        let encoder = Some(RtmpConnection::push(&push_url).await.unwrap());
        Self { back_end, push_url, encoder, is_banned: false, is_removed: false }
    }

    const fn is_inside(&self) -> bool {
        !self.is_banned && !self.is_removed
    }

    async fn take(&mut self, step: Step) {
        match step {
            Step::Remove => {
                let answer = self.back_end.twirp("RoomService/RemoveParticipant", participant());
                assert_eq!(is_accepted(answer.await.status), self.is_inside());
                self.is_removed |= self.is_inside();
            }
            Step::Ban => {
                self.is_removed |= self.is_inside();
                self.decide(false).await;
            }
            Step::Admit => self.decide(true).await,
            Step::Reconnect => {
                self.encoder = None;
                pass(SECOND).await;
                self.encoder = Some(RtmpConnection::push(&self.push_url).await.unwrap());
                self.is_removed = false;
            }
        }
    }

    async fn decide(&mut self, is_admitted: bool) {
        let decision = json!({ "admitted": is_admitted });
        self.back_end.patch("/v1/rooms/hall/visitors/stage", decision).ok().await;
        self.is_banned = !is_admitted;
    }

    async fn probe(&mut self) -> Probe {
        for _ in 0..PACKETS {
            self.encoder.as_mut().unwrap().speak();
            pass(SECOND / 10).await;
        }
        let found = self.back_end.twirp("RoomService/GetParticipant", participant()).await;
        Probe::new("the ingress in the room", is_accepted(found.status), self.is_inside())
    }
}
