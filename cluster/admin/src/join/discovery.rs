//! A new node's search for its cluster: rounds of questions to all peers.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context as _, bail, ensure};
use cluster_mesh::{
    join::{ChannelBinding, Client, Listener},
    pki::{Authority, Identity},
};
use cluster_raft::{Member, Role};
use platform_auth::Reloadable;
use tokio::{net::TcpListener, sync::watch, task::JoinSet, time::sleep};

use crate::join::{
    admission::{self, Responder},
    credential::{SharedSecret, Side, Token, TokenKind, sha256},
    health, identity,
    protocol::{Answer, Applicant, Credential, Request, Response, decode, encode},
    settings::Local,
};

const ROUND_EVERY: Duration = Duration::from_millis(500);
/// Keeps a node with a wrong secret below the rate limit, which its whole machine shares.
const REFUSED_PAUSE: Duration = Duration::from_secs(8);

/// How a new node and its peers authenticate each other.
#[derive(Clone)]
pub(crate) enum Method {
    /// With the highest role that the node may get.
    Token(Token, Role),
    Secret(SharedSecret),
}

/// Returns when the node has an identity, or is to found the cluster.
pub(crate) async fn run(local: &Local, method: Method) -> anyhow::Result<()> {
    let http = TcpListener::bind(local.http).await;
    let http = http.with_context(|| format!("listening on {}", local.http))?;
    let (reason, reasons) = watch::channel(in_no_cluster("asking its peers"));
    tokio::select! {
        found = search(local, method, &reason) => found,
        () = health::serve_health(http, reasons) => bail!("the HTTP listener failed"),
    }
}

async fn search(
    local: &Local,
    method: Method,
    reason: &watch::Sender<String>,
) -> anyhow::Result<()> {
    let member = loop {
        match local.advertised().await {
            Ok(advertised) => break advertised.member,
            Err(error) => report(reason, &format!("{error:#}")),
        }
        sleep(ROUND_EVERY).await;
    };
    let peers = local.settings.peers()?;
    let secret = Reloadable::new(local.settings.secret()?);
    let own = &member.address;
    check_peers(own, &peers, &method)?;
    let has_data = cluster_raft::has_data(&local.dir)?;
    let state = if has_data { Answer::HasData } else { empty(own, &peers) };
    let (listener, arrivals) = Listener::bind(local.mesh)?;
    let mut search = Search { local, method, secret: secret.clone(), peers, member, has_data };
    tokio::select! {
        found = search.rounds(reason) => found?,
        () = admission::serve(arrivals, secret, Responder::Waiting(state)) => bail!("the mesh listener failed"),
    }
    listener.close().await;
    Ok(())
}

/// Checks that a new node at the address `own` can find its cluster among `peers`.
pub(crate) fn check_peers(own: &str, peers: &[String], method: &Method) -> anyhow::Result<()> {
    match method {
        Method::Secret(_) => ensure!(
            peers.iter().any(|peer| peer == own),
            "cluster.address {own} is not in cluster.peers"
        ),
        Method::Token(..) => ensure!(
            peers.iter().any(|peer| peer != own),
            "cluster.peers (or --join) names only this node"
        ),
    }
    Ok(())
}

fn report(shown: &watch::Sender<String>, reason: &str) {
    let message = in_no_cluster(reason);
    if *shown.borrow() != message {
        tracing::info!(reason, "waiting to join the cluster");
        shown.send_replace(message);
    }
}

fn in_no_cluster(reason: &str) -> String {
    format!("the node is in no cluster yet: {reason}")
}

struct Search<'a> {
    local: &'a Local,
    method: Method,
    /// The shared secret with which this node answers its peers.
    secret: Reloadable<Option<SharedSecret>>,
    peers: Vec<String>,
    member: Member,
    /// It has run as a single node or was restored: it can found the cluster, and join none.
    has_data: bool,
}

impl Search<'_> {
    async fn rounds(&mut self, shown: &watch::Sender<String>) -> anyhow::Result<()> {
        while let Some(answers) = self.round().await? {
            let Some(reason) = obstacle(&self.member.address, self.has_data, &self.peers, &answers)
            else {
                ensure!(matches!(self.method, Method::Secret(_)), "no peer is in a cluster");
                tracing::info!("no peer has data; founding the cluster");
                break;
            };
            report(shown, &reason);
            let is_refused = answers.values().any(|answer| matches!(answer, Answer::Refused(_)));
            sleep(if is_refused { REFUSED_PAUSE } else { ROUND_EVERY }).await;
            self.read_secret_again();
        }
        Ok(())
    }

    /// Follows a correction of the secret's file. One that is being written has no valid secret.
    fn read_secret_again(&mut self) {
        if let Ok(Some(secret)) = self.local.settings.secret() {
            self.method = Method::Secret(secret.clone());
            self.secret.set(Some(secret));
        }
    }

    /// Probes all peers at once, and applies to one member at a time. `None` when it was admitted.
    async fn round(&self) -> anyhow::Result<Option<BTreeMap<String, Answer>>> {
        let (mut probes, mut answers) = (JoinSet::new(), BTreeMap::new());
        for peer in self.peers.iter().filter(|peer| **peer != self.member.address) {
            let (method, peer) = (self.method.clone(), peer.clone());
            probes.spawn(async move { (method.ask(&peer, None).await, peer) });
        }
        while let Some(probed) = probes.join_next().await {
            let (mut answer, peer) = probed?;
            if answer == Answer::HasData && !self.has_data {
                answer = self.method.ask(&peer, Some(self.applicant()?)).await;
            }
            let node = match answer {
                Answer::Admitted { node, certificate, key } => {
                    identity::install(&self.local.dir, node, &Authority { certificate, key })?;
                    node
                }
                Answer::AdmittedAsLearner { node, authority, certificate, key } => {
                    identity::install_with(&self.local.dir, node, |folder| {
                        Identity::save_pem(folder, &authority, &certificate, &key)
                    })?;
                    node
                }
                Answer::AdmittedWithKey { node, authority, authority_key, certificate, key } => {
                    identity::install_with(&self.local.dir, node, |folder| {
                        Identity::save_pem(folder, &authority, &certificate, &key)?;
                        let Some(key) = authority_key else { return Ok(()) };
                        Authority { certificate: authority, key }.save(folder)
                    })?;
                    node
                }
                Answer::Refused(reason) if matches!(self.method, Method::Token(..)) => {
                    bail!("cannot join at {peer}: {reason}")
                }
                other => {
                    answers.insert(peer, other);
                    continue;
                }
            };

            let address = &self.member.address;
            tracing::info!(node = node.0, address, peer, "admitted to the cluster");
            return Ok(None);
        }
        Ok(Some(answers))
    }

    fn applicant(&self) -> anyhow::Result<Applicant> {
        let attempt = identity::attempt(&self.local.dir)?;
        Ok(Applicant { attempt, member: self.member.clone(), level: self.local.level.highest })
    }
}

impl Method {
    async fn ask(&self, peer: &str, applicant: Option<Applicant>) -> Answer {
        let answer = self.exchange(peer, applicant).await;
        answer.unwrap_or_else(|error| Answer::Deferred(error.to_string()))
    }

    async fn exchange(&self, peer: &str, applicant: Option<Applicant>) -> anyhow::Result<Answer> {
        let client = Client::connect(peer).await?;
        let binding = client.binding;
        let credential = match self {
            Self::Secret(secret) => Credential::Proof(secret.prove(Side::Client, binding)),
            Self::Token(token, role) => {
                let Token { id, secret, .. } = *token;
                let authority = client.authority().context("it is in no cluster")?;
                match (token.kind_under(&authority), role) {
                    (None, _) => {
                        return Ok(Answer::Refused("the token is of another cluster".to_owned()));
                    }
                    (Some(TokenKind::Sent), Role::Voter) => Credential::Token { id, secret },
                    (Some(TokenKind::Sent), Role::Learner) => {
                        Credential::LearnerToken { id, secret }
                    }
                    (Some(kind @ TokenKind::Signing), _) => Credential::SignedToken {
                        id,
                        key: token.verifier(kind)?,
                        signature: token.sign(binding)?,
                        is_learner: *role == Role::Learner,
                    },
                }
            }
        };
        let response = client.request(&encode(&Request { credential, applicant })).await?;
        Ok(self.authenticate(binding, decode(&response).context("its response is unreadable")?))
    }

    /// Without its proof, a server is believed only when it says no.
    fn authenticate(
        &self,
        binding: ChannelBinding,
        Response { proof, answer }: Response,
    ) -> Answer {
        let Self::Secret(secret) = self else { return answer };
        match answer {
            _ if proof.is_some_and(|proof| secret.verify(Side::Server, binding, &proof)) => answer,
            Answer::Deferred(reason) | Answer::Refused(reason) => Answer::Refused(reason),
            _ => Answer::Refused("it did not prove cluster.secret".to_owned()),
        }
    }
}

fn empty(address: &str, peers: &[String]) -> Answer {
    Answer::Empty { address: address.to_owned(), peers: sha256(peers.join(",").as_bytes()) }
}

/// Why this node must not found the cluster. Every other peer must itself have said that it has no
/// data and the same list: a silent one may hold the cluster that this node's lost disk was part
/// of.
fn obstacle(
    own: &str,
    has_data: bool,
    peers: &[String],
    answers: &BTreeMap<String, Answer>,
) -> Option<String> {
    let objection = |peer: &String| {
        let reason = match answers.get(peer) {
            Some(answer) if *answer == empty(peer, peers) => return None,
            Some(Answer::Empty { address, .. }) if address != peer => "another peer answers there",
            Some(Answer::Empty { .. }) => "its cluster.peers differs",
            Some(Answer::HasData) if has_data => {
                "it has data and so has this node: move one's away"
            }
            Some(
                Answer::HasData
                | Answer::Admitted { .. }
                | Answer::AdmittedAsLearner { .. }
                | Answer::AdmittedWithKey { .. },
            ) => "it has data and waits for its peers",
            Some(Answer::Deferred(reason) | Answer::Refused(reason)) => reason,
            None => "no answer",
        };
        Some(format!("{peer}: {reason}"))
    };
    let objections: Vec<String> =
        peers.iter().filter(|peer| *peer != own).filter_map(objection).collect();
    if !objections.is_empty() {
        return Some(objections.join(" | "));
    }
    let founder = peers.first().filter(|lowest| *lowest != own && !has_data);
    founder.map(|founder| format!("{founder} is to found the cluster"))
}

#[cfg(test)]
mod tests {
    use super::{Answer, ChannelBinding, Method, Response, SharedSecret, Side, empty, obstacle};

    #[test]
    fn only_the_lowest_founds_and_only_when_every_other_has_no_data() {
        let peers = ["a", "b", "c"].map(String::from);
        let founds = |own, has_data, last| {
            let answers = peers.iter().cloned().zip([empty("a", &peers), empty("b", &peers), last]);
            obstacle(own, has_data, &peers, &answers.collect()).is_none()
        };
        assert!(founds("a", false, empty("c", &peers)));
        assert!(!founds("b", false, empty("c", &peers)));
        assert!(founds("b", true, empty("c", &peers)), "a single node grows");
        for last in [
            Answer::HasData,
            Answer::Deferred("no answer".into()),
            Answer::Refused("another secret".into()),
            empty("b", &peers),
            empty("c", &peers[1..]),
        ] {
            assert!(!founds("a", false, last.clone()) && !founds("a", true, last));
        }
    }

    #[test]
    fn a_server_without_the_secret_is_not_believed() {
        let (secret, binding) =
            ("s".repeat(32).parse::<SharedSecret>().unwrap(), ChannelBinding([1; 32]));
        for (side, is_believed) in
            [(None, false), (Some(Side::Client), false), (Some(Side::Server), true)]
        {
            let proof = side.map(|side| secret.prove(side, binding));
            let response = Response { proof, answer: empty("a", &[]) };
            let answer = Method::Secret(secret.clone()).authenticate(binding, response);
            assert_eq!(answer == empty("a", &[]), is_believed);
        }
    }
}
