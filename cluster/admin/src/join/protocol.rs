//! Messages of `stoa-join/1`, in postcard. A changed layout needs a new ALPN protocol. New
//! variants come last: an older server refuses them as unreadable.
//!
//! They hold secrets, and therefore have no `Debug`.

use cluster_raft::Member;
use proto::{id::NodeId, level::Level};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::join::address::is_same;

pub(crate) const URL_BYTES_MAX: usize = 1_024;

/// What a node without a certificate sends.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Its right to ask.
    pub credential: Credential,
    /// `None` only asks whether the server has data.
    pub applicant: Option<Applicant>,
}

/// How a client authenticates.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub enum Credential {
    /// A token, sent only to a server under the token's CA.
    Token { id: [u8; 4], secret: [u8; 16] },
    /// A proof of the shared secret for this TLS session.
    Proof([u8; 32]),
    /// [`Self::Token`] from a node that never votes, and wants no CA key.
    LearnerToken { id: [u8; 4], secret: [u8; 16] },
    /// A token's signature of this TLS session, which is of no use in another.
    SignedToken {
        id: [u8; 4],
        /// The token's Ed25519 public key.
        key: [u8; 32],
        signature: Vec<u8>,
        /// The node never votes, and wants no CA key.
        is_learner: bool,
    },
}

/// A node that wants an id.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applicant {
    /// Random, and kept on its disk until it has one.
    pub attempt: [u8; 16],
    /// Where it is reached.
    pub member: Member,
    /// The highest feature level of its program.
    pub level: Level,
}

impl Applicant {
    /// Whether its addresses may enter the log.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        let Member { address, http } = &self.member;
        is_same(address, address) && http.len() <= URL_BYTES_MAX && !http.contains(char::is_control)
    }
}

/// What the server sends.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub struct Response {
    /// Its own proof of the shared secret, if the client's was right.
    pub proof: Option<[u8; 32]>,
    pub answer: Answer,
}

/// The outcome of a request.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// The applicant has an id. The CA lets it make its certificate, and admit others later.
    Admitted {
        node: NodeId,
        /// The CA's certificate, PEM.
        certificate: String,
        /// The CA's key, PEM.
        key: String,
    },
    /// The server has no data.
    Empty {
        /// Its own entry of the peer list.
        address: String,
        /// SHA-256 of that list.
        peers: [u8; 32],
    },
    /// The server has data.
    HasData,
    /// Why the client is to ask again.
    Deferred(String),
    /// Why asking again does not help.
    Refused(String),
    /// The applicant has an id and a certificate, and never votes.
    AdmittedAsLearner {
        node: NodeId,
        /// The CA's certificate, PEM.
        authority: String,
        /// The node's certificate, PEM.
        certificate: String,
        /// The node's key, PEM.
        key: String,
    },
    /// The applicant has an id, and a certificate whose key is pinned (`Rule::PinnedKeys`).
    AdmittedWithKey {
        node: NodeId,
        /// The CA's certificate, PEM.
        authority: String,
        /// The CA's key, PEM, unless the node never votes.
        authority_key: Option<String>,
        /// The node's certificate, PEM.
        certificate: String,
        /// The node's key, PEM.
        key: String,
    },
}

/// Encodes a message.
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    // These types always encode, and no bytes would decode as none of them.
    postcard::to_vec(message).unwrap_or_default()
}

/// Decodes a whole message.
#[must_use]
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let (message, rest) = postcard::take_from_bytes(bytes).ok()?;
    rest.is_empty().then_some(message)
}
