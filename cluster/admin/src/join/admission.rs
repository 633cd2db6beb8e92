//! The server's side of a join request: authentication, then an id from the log.

use std::sync::Arc;

use cluster_log::{LogClient, SubmitError};
use cluster_mesh::{
    join::{Arrival, Exchange},
    pki::{Authority, NodeKey, PkiError},
};
use cluster_raft::{ClusterHandle, Member, Role};
use platform_auth::Reloadable;
use platform_runtime::spawn;
use proto::{error::NodeError, id::NodeId, level::Rule};
use state_cluster::joins::{self, Claim, JoinCommand, Joins, Reject, TokenDigest};
use tokio::{sync::mpsc, task::JoinSet, time::interval};

use crate::join::{
    address::is_same,
    credential::{SharedSecret, Side, is_signed, sha256},
    pinning::pin_own_key,
    protocol::{Answer, Applicant, Credential, Request, Response, decode, encode},
    rate_limit::{Refusals, WINDOW},
};

/// Who answers.
pub(crate) enum Responder {
    /// A node in no cluster, which only says whether it has data.
    Waiting(Answer),
    Member(Registrar),
}

/// A member that has the CA's key.
pub(crate) struct Registrar {
    pub(crate) cluster: ClusterHandle,
    pub(crate) log: LogClient,
    pub(crate) authority: Authority,
}

/// Answers requests until the listener closes. The listener's limit bounds the tasks.
pub(crate) async fn serve(
    mut arrivals: mpsc::Receiver<Arrival>,
    secret: Reloadable<Option<SharedSecret>>,
    responder: Responder,
) {
    let responder = Arc::new(responder);
    let (mut deciding, mut sending) = (JoinSet::new(), JoinSet::new());
    let (mut refusals, mut windows) = (Refusals::default(), interval(WINDOW));
    let send = |exchange: Exchange, response: Response| async move {
        exchange.respond(&encode(&response)).await;
    };
    loop {
        tokio::select! {
            arrival = arrivals.recv() => match arrival {
                None => return,
                Some(Arrival::Overflow) => count("rate_limited"),
                Some(Arrival::Request(exchange)) if refusals.is_limited(exchange.from) => {
                    count("rate_limited");
                    let reason = "too many refused requests from this address; wait a minute";
                    let answer = Answer::Deferred(reason.to_owned());
                    sending.spawn(spawn::boxed(send(exchange, Response { proof: None, answer })));
                }
                Some(Arrival::Request(exchange)) => {
                    let responder = Arc::clone(&responder);
                    let secret = Option::clone(&secret.get());
                    deciding.spawn(async move {
                        (responder.decide(&exchange, secret).await, exchange)
                    });
                }
            },
            Some(Ok((response, exchange))) = deciding.join_next() => {
                record(&exchange, &response.answer, &mut refusals);
                sending.spawn(spawn::boxed(send(exchange, response)));
            }
            Some(_) = sending.join_next() => {}
            _ = windows.tick() => refusals = Refusals::default(),
        }
    }
}

fn record(&Exchange { from, .. }: &Exchange, answer: &Answer, refusals: &mut Refusals) {
    match answer {
        Answer::Admitted { node, .. }
        | Answer::AdmittedAsLearner { node, .. }
        | Answer::AdmittedWithKey { node, .. } => {
            count("accepted");
            tracing::info!(node = node.0, %from, "join request accepted");
        }
        Answer::Refused(reason) => {
            count("refused");
            refusals.count(from);
            // No finding: the node that asks gets the error, and is no member.
            tracing::warn!(%from, reason, "join request refused");
        }
        Answer::Deferred(_) => count("deferred"),
        Answer::Empty { .. } | Answer::HasData => {}
    }
}

fn count(outcome: &'static str) {
    metrics::counter!("stoa_cluster_join_requests_total", "outcome" => outcome).increment(1);
}

impl Responder {
    async fn decide(&self, exchange: &Exchange, secret: Option<SharedSecret>) -> Response {
        let refused =
            |reason: &str| Response { proof: None, answer: Answer::Refused(reason.to_owned()) };
        let Some(Request { credential, applicant }) = decode(&exchange.request) else {
            return refused("the request is unreadable");
        };
        let role = match credential {
            Credential::LearnerToken { .. } | Credential::SignedToken { is_learner: true, .. } => {
                Role::Learner
            }
            Credential::Token { .. } | Credential::SignedToken { .. } | Credential::Proof(_) => {
                Role::Voter
            }
        };
        let (token, proof) = match (credential, secret) {
            (Credential::Token { id, secret } | Credential::LearnerToken { id, secret }, _) => {
                (Some(TokenDigest { id, hash: sha256(&secret) }), None)
            }
            (Credential::SignedToken { id, key, signature, .. }, _) => {
                if !is_signed(&key, exchange.binding, &signature) {
                    return refused("the token's signature is wrong");
                }
                (Some(TokenDigest { id, hash: key }), None)
            }
            (Credential::Proof(proof), Some(secret))
                if secret.verify(Side::Client, exchange.binding, &proof) =>
            {
                (None, Some(secret.prove(Side::Server, exchange.binding)))
            }
            (Credential::Proof(_), _) => {
                return refused("cluster.secret differs between the nodes");
            }
        };
        let answer = match (self, applicant) {
            (Self::Waiting(_), _) if token.is_some() => return refused("it is in no cluster"),
            (Self::Waiting(state), _) => state.clone(),
            (Self::Member(_), None) => Answer::HasData,
            (Self::Member(_), Some(applicant)) if !applicant.is_well_formed() => {
                return refused("cluster.address or cluster.http is malformed");
            }
            (Self::Member(registrar), Some(applicant)) => {
                registrar.admit(token, applicant, role).await.unwrap_or_else(|answer| answer)
            }
        };
        Response { proof, answer }
    }
}

impl Registrar {
    async fn admit(
        &self,
        token: Option<TokenDigest>,
        applicant: Applicant,
        role: Role,
    ) -> Result<Answer, Answer> {
        let Applicant { attempt, member: Member { address, http }, level } = applicant;
        let claim = Claim { token, attempt: sha256(&attempt), address, http };
        // Checked by a read first, so that strangers write nothing to the log.
        self.log.linearizable().await.map_err(deferred)?;
        let now = self.log.log_time();
        let checked = claim.clone();
        let read = self.log.read(move |rows| {
            joins::check(rows, now, &checked).map(|_| cluster_raft::highest_used_id(rows))
        });
        let above = read.await.map_err(deferred)?.map_err(rejected)?;
        let needed = self.log.level();
        if level < needed {
            let reason = format!("the new node's program is too old for feature level {needed}");
            return Err(Answer::Refused(reason));
        }
        if let Some(NodeId(node)) = self.running_at(&claim.address) {
            return Err(Answer::Deferred(format!(
                "node {node} is still running at {}",
                claim.address
            )));
        }

        // After a restore the rows have an earlier key, by which the new node would refuse this.
        let pinned = pin_own_key(&self.cluster, &self.log).await;
        pinned.map_err(|error| Answer::Deferred(format!("{error:#}")))?;

        let key =
            needed.has(Rule::PinnedKeys).then(NodeKey::generate).transpose().map_err(unissued)?;
        let command = match (&key, role) {
            (Some(key), _) => {
                let never_votes = role == Role::Learner;
                JoinCommand::AdmitWithKey { claim, above, never_votes, key: key.public_key() }
            }
            (None, Role::Voter) => JoinCommand::Admit { claim, above },
            (None, Role::Learner) => JoinCommand::AdmitLearner { claim, above },
        };
        match self.log.submit::<Joins>(&command).await {
            Ok(Some(node)) => self.credentials(node, role, key.as_ref()).map_err(unissued),
            Ok(None) => Err(rejected(Reject::NoIdLeft)),
            Err(SubmitError::Rejected(reject)) => Err(rejected(reject)),
            Err(SubmitError::Refused(error)) => Err(deferred(error)),
        }
    }

    fn credentials(
        &self,
        node: NodeId,
        role: Role,
        pinned: Option<&NodeKey>,
    ) -> Result<Answer, PkiError> {
        let authority = self.authority.certificate.clone();
        let authority_key = (role == Role::Voter).then(|| self.authority.key.clone());
        Ok(match (pinned, authority_key) {
            (Some(pinned), authority_key) => {
                let (certificate, key) = self.authority.certify(node, pinned)?;
                Answer::AdmittedWithKey { node, authority, authority_key, certificate, key }
            }
            (None, Some(key)) => Answer::Admitted { node, certificate: authority, key },
            (None, None) => {
                let (certificate, key) = self.authority.issue(node)?;
                Answer::AdmittedAsLearner { node, authority, certificate, key }
            }
        })
    }

    fn running_at(&self, address: &str) -> Option<NodeId> {
        let nodes = self.cluster.status().nodes;
        let is_there = |node: &NodeId| {
            nodes.get(node).is_some_and(|(member, _)| is_same(&member.address, address))
        };
        self.log.reachable().into_iter().find(is_there)
    }
}

fn deferred(error: NodeError) -> Answer {
    Answer::Deferred(error.message)
}

fn unissued(error: PkiError) -> Answer {
    Answer::Deferred(format!("{:#}", anyhow::Error::from(error)))
}

fn rejected(reject: Reject) -> Answer {
    Answer::Refused(match reject {
        Reject::Unknown | Reject::Expired | Reject::Used => {
            format!("{reject}; `stoa cluster token` makes a new one")
        }
        Reject::TooManyTokens | Reject::TooManyAdmissions | Reject::NoIdLeft => reject.to_string(),
    })
}
