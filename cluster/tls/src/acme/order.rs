//! The job that orders a certificate.
//!
//! Keys reach the other nodes, and the order's URL the log, before anything depends on them. Each
//! step follows from the order's status at the CA, so any node can continue at any point.

use std::time::Duration;

use anyhow::{Context as _, Result};
use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use instant_acme::{
    AuthorizationStatus, ChallengeStatus, ChallengeType, Order, OrderStatus, RetryPolicy,
};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use state_cluster::certificates::{
    self, AcmeOrder, Certificate, CertificateCommand, Certificates, Challenge, KeyId, Progress,
};
use tokio::{sync::watch, time::timeout};

use super::{ca, keys::id_of, peers::Peers};
use crate::{
    config::Config,
    identity::{Identity, parse_chain},
};

const ATTEMPT_WITHIN: Duration = Duration::from_mins(5);
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_mins(2));

pub(super) struct Orderer {
    pub(super) settings: watch::Receiver<Config>,
    pub(super) peers: Peers,
}

impl Worker for Orderer {
    type Kind = AcmeOrder;

    fn can_run(&self, _: &str, spec: &AcmeOrder) -> bool {
        self.settings.borrow().subject().as_ref() == Some(&spec.subject)
    }

    async fn run(&self, attempt: Attempt<AcmeOrder>) -> AttemptEnd<AcmeOrder> {
        let config = self.settings.borrow().clone();
        let progress = attempt.checkpoint.clone().unwrap_or_default();
        let mut run = Run { config, peers: &self.peers, attempt: &attempt, progress };
        match attempt.cancel.run_until_cancelled(timeout(ATTEMPT_WITHIN, run.obtain())).await {
            Some(Ok(Ok(()))) => AttemptEnd::Done(()),
            Some(Ok(Err(error))) => AttemptEnd::Retry(format!("{error:#}")),
            Some(Err(_)) => AttemptEnd::Retry("the CA did not answer in time".to_owned()),
            None => AttemptEnd::Release,
        }
    }
}

/// The state of one attempt.
struct Run<'a> {
    config: Config,
    peers: &'a Peers,
    attempt: &'a Attempt<AcmeOrder>,
    progress: Progress,
}

impl Run<'_> {
    async fn obtain(&mut self) -> Result<()> {
        let Attempt { spec: AcmeOrder { subject, replaces }, log, .. } = self.attempt;
        let all = log.read(certificates::all).await?;
        let current = all.iter().find(|stored| stored.subject == *subject);
        if current.is_some_and(|current| Some(current.key) != *replaces) {
            // The job is from a node that was behind, or its last attempt died after storing.
            return Ok(());
        }
        let of_same_ca = all.iter().find(|stored| stored.subject.directory == subject.directory);
        let known = current.or(of_same_ca).map(|stored| stored.account);
        let account = self.key_or_new(self.progress.account.or(known)).await?;
        let key = self.key_or_new(self.progress.key).await?;
        (self.progress.account, self.progress.key) = (Some(id_of(&account)), Some(id_of(&key)));
        self.save().await?;

        let chain = self.order(&account, &key, current).await;
        if chain.as_ref().is_err_and(ca::is_final) {
            self.abandon().await?;
        }
        let (chain, id) = (chain?, id_of(&key));
        let leaf = Identity::new(parse_chain(&chain)?, &key.into())?.leaf;
        let certificate = Certificate {
            subject: subject.clone(),
            chain,
            key: id,
            account: id_of(&account),
            issued_at: log.now(),
            expires_at: leaf.expires_at,
        };
        let store = CertificateCommand::Store { certificate, replaces: *replaces };
        log.submit_until_applied::<Certificates>(&store).await?;
        let what = if current.is_some() { "renewed" } else { "issued" };
        tracing::info!(names = leaf.names.join(","), expires = leaf.expires, "certificate {what}");
        Ok(())
    }

    /// An order cannot be continued without both its keys.
    async fn key_or_new(&mut self, id: Option<KeyId>) -> Result<KeyPair> {
        if let Some(id) = id
            && let Some(key) = self.peers.key(id).await
        {
            return Ok(key);
        }
        self.progress.url = None;
        self.peers.generate_key().await
    }

    /// Places or continues the order, and returns the PEM chain.
    async fn order(
        &mut self,
        account: &KeyPair,
        key: &KeyPair,
        current: Option<&Certificate>,
    ) -> Result<String> {
        let subject = &self.attempt.spec.subject;
        let account = ca::account(&self.config, &subject.directory, account).await?;
        let (mut order, what) = match self.progress.url.clone() {
            Some(url) => (account.order(url).await?, "continued"),
            None => (ca::new_order(&account, subject, current).await?, "placed"),
        };
        self.progress.url = Some(order.url().to_owned());
        self.save().await?;
        tracing::info!(names = subject.domains.join(","), "certificate order {what}");
        if order.state().status == OrderStatus::Pending {
            let validated = self.validate(&mut order).await;
            if order.state().status != OrderStatus::Invalid {
                validated?;
            }
        }
        if order.state().status == OrderStatus::Invalid {
            self.abandon().await?;
            return Err(ca::refusal(&mut order).await);
        }
        if order.state().status == OrderStatus::Ready {
            let mut params = CertificateParams::new(subject.domains.clone())?;
            params.distinguished_name = DistinguishedName::new();
            order.finalize_csr(params.serialize_request(key)?.der()).await?;
        }
        Ok(order.poll_certificate(&POLLING).await?)
    }

    /// Has the CA validate every domain that it has not yet, and waits for the verdict.
    async fn validate(&mut self, order: &mut Order) -> Result<()> {
        let kinds = challenge_kinds(self.config.redirect_port != 0, self.progress.refusals);
        let mut authorizations = order.authorizations();
        while let Some(mut authorization) = authorizations.next().await.transpose()? {
            let offered = &authorization.challenges;
            if authorization.status != AuthorizationStatus::Pending
                || offered.iter().any(|one| one.status != ChallengeStatus::Pending)
            {
                continue;
            }
            let kind = kinds.iter().find(|kind| offered.iter().any(|one| one.r#type == **kind));
            let mut challenge = kind
                .and_then(|kind| authorization.challenge(kind.clone()))
                .context("the CA offers neither HTTP-01 nor TLS-ALPN-01")?;
            self.publish(Challenge {
                domain: challenge.identifier().to_string(),
                token: challenge.token.clone(),
                key_authorization: challenge.key_authorization().as_str().to_owned(),
            })
            .await?;
            challenge.set_ready().await?;
        }
        order.poll_ready(&POLLING).await?;
        Ok(())
    }

    async fn publish(&mut self, challenge: Challenge) -> Result<()> {
        self.progress.challenges.retain(|other| other.domain != challenge.domain);
        self.progress.challenges.push(challenge.clone());
        self.save().await?;
        self.peers.until_all_know(&challenge.token).await;
        Ok(())
    }

    /// Has the next attempt place a new order.
    async fn abandon(&mut self) -> Result<()> {
        self.progress.url = None;
        self.progress.challenges.clear();
        self.progress.refusals += 1;
        self.save().await
    }

    async fn save(&self) -> Result<()> {
        Ok(self.attempt.save(&self.progress).await?)
    }
}

/// By preference. They take turns, since a firewall may block either port.
const fn challenge_kinds(has_http_port: bool, refusals: u32) -> [ChallengeType; 2] {
    if has_http_port && refusals.is_multiple_of(2) {
        [ChallengeType::Http01, ChallengeType::TlsAlpn01]
    } else {
        [ChallengeType::TlsAlpn01, ChallengeType::Http01]
    }
}
