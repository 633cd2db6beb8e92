//! Requests to the CA that need no state of the cluster.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use instant_acme::{
    Account, AccountBuilder, CertificateIdentifier, Error, Identifier, Key, NewOrder, Order,
};
use rcgen::KeyPair;
use rustls::pki_types::PrivatePkcs8KeyDer;
use state_cluster::certificates::{Certificate, Subject};
use tokio::time::timeout;

use super::schedule::Window;
use crate::{
    config::Config,
    identity::{from_unix, parse_chain},
};

const WINDOW_WITHIN: Duration = Duration::from_secs(10);

/// The account of a key. A new one agrees to the CA's terms.
pub(super) async fn account(config: &Config, directory: &str, key: &KeyPair) -> Result<Account> {
    let der = PrivatePkcs8KeyDer::from(key.serialize_der());
    let key = (Key::from_pkcs8_der(der.clone_key())?, der.into());
    let created = builder(config)?.create_from_key(key, directory.to_owned()).await;
    let (account, _) = created.with_context(|| format!("tls.directory {directory}"))?;
    if let Some(contact) = config.contact()
        && let Err(error) = account.update_contacts(&[&contact]).await
    {
        // No finding: the order goes on without the address.
        tracing::warn!(%error, "the CA did not accept tls.email");
    }
    Ok(account)
}

/// Places an order. Naming the predecessor exempts it from rate limits, but a CA may refuse that.
pub(super) async fn new_order(
    account: &Account,
    subject: &Subject,
    predecessor: Option<&Certificate>,
) -> Result<Order> {
    let names: Vec<_> = subject.domains.iter().cloned().map(Identifier::Dns).collect();
    if let Some(Ok(id)) = predecessor.map(identifier) {
        match account.new_order(&NewOrder::new(&names).replaces(id)).await {
            Ok(order) => return Ok(order),
            Err(error) => tracing::debug!(%error, "ordering without a predecessor"),
        }
    }
    Ok(account.new_order(&NewOrder::new(&names)).await?)
}

/// Why the CA declared an order invalid.
pub(super) async fn refusal(order: &mut Order) -> anyhow::Error {
    let mut authorizations = order.authorizations();
    while let Some(Ok(mut authorization)) = authorizations.next().await {
        if let Ok(state) = authorization.refresh().await
            && let Some(problem) = state.challenges.iter().find_map(|one| one.error.as_ref())
        {
            return anyhow!("the CA could not validate {}: {problem}", state.identifier());
        }
    }
    order.state().error.clone().map_or_else(|| anyhow!("the order is invalid"), Into::into)
}

/// Whether the CA would answer the same request with the same error again.
pub(super) fn is_final(error: &anyhow::Error) -> bool {
    let Some(Error::Api(problem)) = error.downcast_ref() else { return false };
    let kind = problem.r#type.as_deref().and_then(|urn| urn.rsplit(':').next());
    !matches!(kind, Some("badNonce" | "rateLimited" | "serverInternal"))
}

/// When the CA wants a certificate renewed (RFC 9773).
pub(super) async fn renewal_window(config: &Config, stored: &Certificate) -> Result<Window> {
    let ask = async {
        // The request is not signed, but the library makes it through an account.
        let (key, directory) = (Key::generate_pkcs8()?.1, stored.subject.directory.clone());
        let account = builder(config)?.from_parts(String::new(), key, directory).await?;
        anyhow::Ok(account.renewal_info(&identifier(stored)?).await?)
    };
    let (info, ask_after) = timeout(WINDOW_WITHIN, ask).await??;
    let window = info.suggested_window;
    let [start, end] = [window.start, window.end].map(|time| from_unix(time.unix_timestamp()));
    Ok(Window { start, end, ask_after })
}

fn identifier(stored: &Certificate) -> Result<CertificateIdentifier<'static>> {
    let chain = parse_chain(&stored.chain)?;
    let id = CertificateIdentifier::try_from(chain.first().context("the chain is empty")?);
    id.map_err(anyhow::Error::msg)
}

fn builder(config: &Config) -> Result<AccountBuilder> {
    // The library has an HTTP client of its own.
    platform_outbound::trial::check()?;

    if config.directory_ca.as_os_str().is_empty() {
        return Account::builder().context("loading the system's root certificates");
    }
    Account::builder_with_root(&config.directory_ca).context("tls.directory_ca")
}
