//! Certificates from an ACME CA, and the job that orders them.
//!
//! All of it is public: private keys are files, which rows name by their [`KeyId`].

#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, Table, Transaction, jobs::JobKind, key};

/// Most certificates. One more displaces the one that expires first.
pub const CERTIFICATES_MAX: usize = 256;
/// The longest PEM chain.
pub const CHAIN_BYTES_MAX: usize = 64 << 10;

/// By subject.
const CERTIFICATES: Table<Certificate> = Table::of::<Certificates>(0);

/// The SHA-256 hash of a public key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct KeyId(pub [u8; 32]);

/// The names that a node wants certified, and by whom. Nodes with equal subjects share a
/// certificate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subject {
    /// The URL of the CA's directory.
    pub directory: String,
    /// In lower case, sorted.
    pub domains: Vec<String>,
}

impl Subject {
    /// Unique bytes for each subject.
    #[must_use]
    pub fn key(&self) -> Vec<u8> {
        key(&[&self.directory, &self.domains.join(",")])
    }
}

/// The latest certificate of a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificate {
    pub subject: Subject,
    /// PEM, the leaf first.
    pub chain: String,
    /// Its key, which no other certificate has.
    pub key: KeyId,
    /// The key of the account that ordered it.
    pub account: KeyId,
    /// When it was received.
    pub issued_at: LogTime,
    /// The end of its validity.
    pub expires_at: LogTime,
}

/// A change of the certificates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CertificateCommand {
    /// Stores a certificate, and forgets expired ones.
    Store {
        /// The new certificate.
        certificate: Certificate,
        /// The key of its predecessor. If the subject has another by now, that one stays.
        replaces: Option<KeyId>,
    },
}

/// The certificate domain.
pub struct Certificates;

impl Domain for Certificates {
    const TAG: u8 = 8;
    const TRACE_NAME: &'static str = "state::certificates::Certificates";
    type Command = CertificateCommand;
    type Output = ();
    type Reject = NodeError;
    /// A certificate was stored.
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: CertificateCommand) -> Result<(), NodeError> {
        let CertificateCommand::Store { certificate, replaces } = command;
        if certificate.chain.len() > CHAIN_BYTES_MAX {
            let message = format!("the certificate chain has more than {CHAIN_BYTES_MAX} bytes");
            return Err(NodeError::new(ErrorCode::RequestTooLarge, message));
        }
        let key = certificate.subject.key();
        if CERTIFICATES.get(tx, &key).is_some_and(|current| Some(current.key) != replaces) {
            return Ok(());
        }
        let others = all(tx).into_iter().filter(|other| other.subject != certificate.subject);
        for (rank, other) in others.enumerate() {
            if other.expires_at <= tx.at || rank + 1 >= CERTIFICATES_MAX {
                CERTIFICATES.remove(tx, &other.subject.key());
            }
        }
        CERTIFICATES.put(tx, &key, &certificate);
        tx.emit::<Self>(vec![()]);
        Ok(())
    }
}

impl Growth for CertificateCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Every certificate, the last to expire first.
#[must_use]
pub fn all(rows: &dyn View) -> Vec<Certificate> {
    let mut all = CERTIFICATES.list(rows, &[], CERTIFICATES_MAX);
    all.sort_by_key(|certificate| core::cmp::Reverse(certificate.expires_at));
    all
}

/// The job that orders a certificate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcmeOrder {
    /// What is ordered.
    pub subject: Subject,
    /// The key of the certificate that is renewed.
    pub replaces: Option<KeyId>,
}

impl JobKind for AcmeOrder {
    const KIND: &'static str = "acme_order";
    type Spec = Self;
    type Checkpoint = Progress;
    type Output = ();
}

/// How far an order has come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The account's key.
    pub account: Option<KeyId>,
    /// The new certificate's key.
    pub key: Option<KeyId>,
    /// The order's URL at the CA.
    pub url: Option<String>,
    /// What every node answers.
    pub challenges: Vec<Challenge>,
    /// Orders that the CA has refused.
    pub refusals: u32,
}

/// A proof of control over a domain (RFC 8555 section 8).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Challenge {
    pub domain: String,
    /// The CA's token.
    pub token: String,
    /// The answer: the token and the thumbprint of the account's key.
    pub key_authorization: String,
}
