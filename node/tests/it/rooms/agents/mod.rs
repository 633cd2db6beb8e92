//! Agents with bare workers: who may register, how agents are asked for, and how jobs end.

mod dispatch;
mod jobs;
mod registration;
pub(crate) mod worker;

use serde_json::{Value, json};

use self::worker::Worker;
use super::{HALL, string};
use crate::harness::{Node, SignalSocket, join_claims, sign};

/// The token of a participant who brings these agents along.
fn token_with_agents(room: &str, identity: &str, agents: Value) -> String {
    let mut claims = join_claims(room, identity);
    claims["roomConfig"] = json!({ "agents": agents });
    sign(claims)
}

/// Ada and the agent `tutor` in [`HALL`].
struct Talk {
    worker: Worker,
    adas_token: String,
    ada: SignalSocket,
    agent: SignalSocket,
    job: Value,
}

impl Talk {
    /// `dispatch` has the fields of the dispatch in Ada's token, apart from the agent's name.
    async fn start(node: &Node, mut dispatch: Value) -> Self {
        dispatch["agentName"] = "tutor".into();
        let worker = Worker::named(node, "tutor").await;
        let adas_token = token_with_agents(HALL, "ada", json!([dispatch]));
        let ada = SignalSocket::join(node, &adas_token).await;

        let mut assignment = worker.nth("assignment", 0).await;
        let agent = SignalSocket::join(node, string(&assignment["token"])).await;
        Self { worker, adas_token, ada, agent, job: assignment["job"].take() }
    }
}
