//! A model test of the rights in a meeting: seeded sequences of what gives or takes a right. After
//! each step, every token and link that anybody ever got is tried, and held against the model.
//!
//! `THOROUGH=1` runs 10 000 sequences. `MEETING_SEEDS=7..8` runs those, such as one that has
//! failed.

mod model;
mod steps;

use std::{env, ops::Range, time::Duration};

use rand::{SeedableRng as _, rngs::StdRng};
use serde_json::json;

use self::{
    model::{Credential, MAIN_ROOM},
    steps::Meeting,
};
use super::validate;
use crate::harness::{ChatSocket, Node, pass, simulate};

const STEPS: usize = 24;
/// Several steps fall into one second, by which tokens are dated.
const PAUSE: Duration = Duration::from_millis(300);
/// A world must end within the harness's limit of real time.
const SEQUENCES_OF_WORLD: usize = 25;

fn seeds() -> Range<u64> {
    let chosen = env::var("MEETING_SEEDS").ok().map(|seeds| {
        let (first, end) = seeds.split_once("..").expect("MEETING_SEEDS is FIRST..END");
        first.parse().unwrap()..end.parse().unwrap()
    });
    let count = if env::var_os("THOROUGH").is_some() { 10_000 } else { 25 };
    chosen.unwrap_or(0..count)
}

#[test]
fn every_credential_of_a_meeting_opens_what_the_manual_says_and_no_more() {
    for seeds in seeds().collect::<Vec<_>>().chunks(SEQUENCES_OF_WORLD).map(<[u64]>::to_vec) {
        simulate(async move |world| {
            let limits = json!({ "rest_per_second": 10_000, "backend_per_second": 10_000 });
            let config =
                json!({ "chat": { "limits": limits }, "limit": { "joins_per_second": 10_000 } });
            let node = world.node(config).await;
            for seed in seeds {
                run_sequence(&node, seed).await;
            }
        });
    }
}

async fn run_sequence(node: &Node, seed: u64) {
    let rng = StdRng::seed_from_u64(seed);
    let mut meeting = Meeting::open(node, format!("meeting-{seed}"), rng).await;
    let mut story = vec![format!("seed {seed}")];
    // For each credential, its socket in the chat of its room while that should be open.
    let mut chats: Vec<Option<ChatSocket>> = Vec::new();

    while story.len() <= STEPS {
        let Some(step) = meeting.step().await else { continue };
        story.push(step);
        pass(PAUSE).await;

        chats.resize_with(meeting.model.credentials.len(), || None);
        for (credential, chat) in meeting.model.credentials.iter().zip(&mut chats) {
            let should_hold = meeting.model.holds(credential);
            for (what, holds) in try_everywhere(&meeting, credential, should_hold, chat).await {
                let Credential { kind, chain, .. } = credential;
                assert_eq!(holds, should_hold, "{what}, {kind:?} by {chain:?}, after {story:#?}");
            }
        }
    }
    meeting.close().await;
}

/// Says for each way whether the credential is accepted there.
async fn try_everywhere(
    meeting: &Meeting<'_>,
    credential: &Credential,
    should_hold: bool,
    chat: &mut Option<ChatSocket>,
) -> Vec<(&'static str, bool)> {
    let client = meeting.client(credential);
    let Some(room) = credential.room().map(|room| &meeting.rooms[room]) else {
        let knock = json!({ "device": "the secret of a passer-by", "cancel": true });
        let path = format!("/v1/rooms/{}/knock", meeting.rooms[MAIN_ROOM]);
        return vec![("a knock", is_accepted(client.post(&path, knock).await.status))];
    };

    let route = if credential.is_host { "door" } else { "audience" };
    let status = client.get(&format!("/v1/rooms/{room}/{route}")).await.status;
    let mut found = vec![
        ("a join", is_accepted(validate(meeting.node, &credential.token).await)),
        ("a request", is_accepted(status)),
    ];

    let join = json!({ "liveJoin": { "room": room } });
    match chat.take() {
        Some(open) => {
            found.push(("an open chat", open.pushes("liveEnded").is_empty()));
            if should_hold {
                *chat = Some(open);
            } else {
                found.push(("a return to the chat", open.ask(join).await.is_ok()));
            }
        }
        None if should_hold => {
            let socket = ChatSocket::connect(&client, "browser").await;
            found.push(("a new chat", socket.ask(join).await.is_ok()));
            *chat = Some(socket);
        }
        None => {}
    }
    found
}

fn is_accepted(status: u16) -> bool {
    assert!([200, 401, 403].contains(&status), "neither accepted nor refused: {status}");
    status == 200
}
