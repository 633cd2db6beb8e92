//! Answers to the CA's challenges, which every node reads from the checkpoints of the orders.

use anyhow::Result;
use aws_lc_rs::digest::{SHA256, digest};
use cluster_log::LogClient;
use rcgen::{CertificateParams, CustomExtension, KeyPair, PKCS_ECDSA_P256_SHA256};
use rustls::{crypto::aws_lc_rs::sign::any_supported_type, sign::CertifiedKey};
use state_cluster::certificates::{AcmeOrder, Challenge, Progress};
use state_machine::jobs::{Job, JobKind as _};

/// The progress of every unfinished order, running ones first.
pub(crate) fn open_orders(log: &LogClient) -> Vec<Progress> {
    let state = log.state();
    let mut jobs: Vec<_> =
        state.jobs.of_kind(AcmeOrder::KIND).filter(|job| !job.is_finished()).collect();
    jobs.sort_by_key(|job| job.lease().is_none());
    jobs.into_iter().filter_map(Job::checkpoint::<AcmeOrder>).collect()
}

pub(crate) fn find(log: &LogClient, is_it: impl Fn(&Challenge) -> bool) -> Option<Challenge> {
    open_orders(log).into_iter().flat_map(|order| order.challenges).find(is_it)
}

/// The self-signed answer to TLS-ALPN-01 (RFC 8737 section 3).
pub(crate) fn certificate(challenge: Challenge) -> Result<CertifiedKey> {
    let proof = digest(&SHA256, challenge.key_authorization.as_bytes());
    let mut params = CertificateParams::new([challenge.domain])?;
    params.custom_extensions.push(CustomExtension::new_acme_identifier(proof.as_ref()));
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
    let chain = vec![params.self_signed(&key)?.into()];
    Ok(CertifiedKey::new(chain, any_supported_type(&key.into())?))
}
