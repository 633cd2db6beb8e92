//! The current certificate, and the choice of one for each handshake.

use std::sync::Arc;

use arc_swap::ArcSwapOption;
use cluster_log::LogClient;
use rustls::{
    pki_types::UnixTime,
    server::{ClientHello, ResolvesServerCert},
    sign::CertifiedKey,
};

use crate::{challenges, identity::Identity};

/// The only protocol that a CA offers for TLS-ALPN-01.
pub(crate) const ACME_ALPN: &[u8] = b"acme-tls/1";

#[derive(Debug)]
pub(crate) struct Resolver {
    current: ArcSwapOption<CertifiedKey>,
    /// Holds the challenges of ACME. An edge has none.
    log: Option<LogClient>,
}

impl Resolver {
    pub(crate) fn new(log: Option<LogClient>) -> Self {
        expiry().set(0);
        Self { current: ArcSwapOption::empty(), log }
    }

    /// Serves an identity from the next handshake on. Open connections are untouched.
    pub(crate) fn install(&self, Identity { certified, leaf }: Identity) {
        if self.current.load().as_ref().is_some_and(|current| current.cert == certified.cert) {
            return;
        }
        expiry().set(leaf.expires_at.as_secs() as f64);
        loads("ok").increment(1);
        self.current.store(Some(certified));
        let (names, expires) = (leaf.names.join(","), leaf.expires);
        tracing::info!(names, expires, "certificate loaded");
        if leaf.expires_at.as_secs() <= UnixTime::now().as_secs() {
            // Finding: certificateExpired.
            tracing::warn!(names, expires, "the certificate has expired");
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.current.load().is_none()
    }

    fn answer(&self, domain: &str) -> Option<Arc<CertifiedKey>> {
        let challenge =
            challenges::find(self.log.as_ref()?, |challenge| challenge.domain == domain)?;
        tracing::debug!(domain, "answering TLS-ALPN-01");
        challenges::certificate(challenge).ok().map(Arc::new)
    }
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let found = if hello.alpn().is_some_and(|offered| offered.eq([ACME_ALPN])) {
            hello.server_name().and_then(|domain| self.answer(domain))
        } else {
            self.current.load_full()
        };
        if found.is_none() {
            refused("no_certificate").increment(1);
        }
        found
    }
}

fn expiry() -> metrics::Gauge {
    metrics::gauge!("stoa_tls_certificate_expiry_timestamp_seconds")
}

pub(crate) fn loads(outcome: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_tls_certificate_loads_total", "outcome" => outcome)
}

pub(crate) fn refused(reason: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_tls_refused_total", "reason" => reason)
}
