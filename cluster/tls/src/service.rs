//! Startup, and the task that keeps the certificate current.

use std::{
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use anyhow::{Context as _, Result};
use cluster_log::LogClient;
use cluster_mesh::Mesh;
use platform_runtime::{
    conditions::{Condition, MINUTE},
    spawn,
};
use rustls::{ServerConfig, crypto::aws_lc_rs::default_provider};
use state_cluster::certificates::Certificates;
use tokio::{net::TcpListener, sync::watch, time::sleep};

use crate::{
    acme::{Acme, KeyScrub, KeyScrubber},
    config::Config,
    identity::Identity,
    redirect,
    resolver::{ACME_ALPN, Resolver, loads, refused},
};

/// Files are polled: Kubernetes swaps a link above them, which a watcher would miss.
const POLL_EVERY: Duration = Duration::from_secs(5);

const NOT_RENEWED: Condition = Condition::new(
    "certificateNotRenewed",
    "Correct the cause and reload, before the certificate expires.",
    "/docs/operating/tls.html#if-it-does-not-work",
)
.after(MINUTE);

/// A node's source of certificates. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Tls {
    config: watch::Sender<Config>,
    server: Option<Arc<ServerConfig>>,
    keys: Option<KeyScrubber>,
}

impl Tls {
    /// Loads the certificate if there is one, and opens the redirect port on `bind`. Waits for
    /// neither CA nor quorum. ACME keeps its private keys in `folder`.
    ///
    /// # Errors
    /// A file is unusable, or the port cannot be bound.
    pub async fn start(
        config: Config,
        bind: IpAddr,
        folder: PathBuf,
        log: &LogClient,
        mesh: Mesh,
    ) -> Result<Self> {
        register_counters();
        let (sender, settings) = watch::channel(config.clone());
        if !config.is_enabled() {
            return Ok(Self { config: sender, server: None, keys: None });
        }
        config.check_files()?;
        if config.redirect_port != 0 {
            let address = SocketAddr::new(bind, config.redirect_port);
            let listener = TcpListener::bind(address).await.with_context(|| {
                format!("listening on {address} (tls.redirect_port; 0 turns it off)")
            })?;
            spawn::task(redirect::serve(listener, config.port, log.clone()));
        }
        let resolver = Arc::new(Resolver::new(Some(log.clone())));
        let acme = Acme::start(settings.clone(), folder, log, mesh, Arc::clone(&resolver));
        match config.subject() {
            Some(subject) => acme.load_local(&subject).await?,
            None => load_files(config, &resolver).await?,
        }
        let keys = Some(acme.key_scrubber());
        spawn::task(keep_current(settings, acme, Arc::clone(&resolver), log.clone()));
        let mut server = server_config(resolver)?;
        server.alpn_protocols.push(ACME_ALPN.into());
        Ok(Self { config: sender, server: Some(Arc::new(server)), keys })
    }

    /// Serves only the configured files, without ACME and redirects, which need a cluster.
    ///
    /// # Errors
    /// A file is unusable.
    pub async fn from_files(config: Config) -> Result<Self> {
        register_counters();
        let sender = watch::Sender::new(config.clone());
        if !config.has_files() {
            return Ok(Self { config: sender, server: None, keys: None });
        }

        let resolver = Arc::new(Resolver::new(None));
        load_files(config.clone(), &resolver).await?;
        let server = server_config(Arc::clone(&resolver))?;
        spawn::task(async move {
            let mut last_error = None;
            loop {
                sleep(POLL_EVERY).await;
                report(load_files(config.clone(), &resolver).await, &mut last_error);
            }
        });
        Ok(Self { config: sender, server: Some(Arc::new(server)), keys: None })
    }

    /// Applies checked settings, reads the files again, asks the CA about renewal, and retries a
    /// failed order. The ports stay, and TLS stays on or off.
    pub fn reload(&self, new: Config) {
        if new.is_enabled() {
            self.config.send_modify(|old| {
                *old = Config { port: old.port, redirect_port: old.redirect_port, ..new };
            });
        }
    }

    /// Reads the private keys that ACME keeps, and takes damaged ones from other nodes.
    ///
    /// # Errors
    /// The rows cannot be read, or the disk fails.
    pub async fn scrub_keys(&self) -> Result<KeyScrub> {
        match &self.keys {
            Some(keys) => keys.scrub().await,
            None => Ok(KeyScrub::default()),
        }
    }

    /// The settings of a TLS server, to which a listener adds its protocols; `None` if TLS is off.
    #[must_use]
    pub fn server_config(&self) -> Option<ServerConfig> {
        self.server.as_deref().cloned()
    }

    /// The current [`Config::hsts_s`].
    #[must_use]
    pub fn hsts_s(&self) -> u32 {
        self.config.borrow().hsts_s
    }
}

fn register_counters() {
    for counter in [loads("ok"), loads("failed"), refused("no_certificate"), refused("capacity")] {
        counter.increment(0);
    }
}

fn server_config(resolver: Arc<Resolver>) -> Result<ServerConfig> {
    let builder = ServerConfig::builder_with_provider(Arc::new(default_provider()));
    let builder = builder.with_safe_default_protocol_versions()?;
    Ok(builder.with_no_client_auth().with_cert_resolver(resolver))
}

/// Logs a failed update, unless the last one failed in the same way.
fn report(outcome: Result<()>, last_error: &mut Option<String>) {
    let error = outcome.err().map(|error| format!("{error:#}"));
    if error.is_some() && error != *last_error {
        loads("failed").increment(1);
        // Finding: certificateNotRenewed.
        tracing::warn!(error, "certificate not updated");
    }
    NOT_RENEWED
        .set("", error.as_ref().map(|error| format!("The certificate is not renewed: {error}")));
    *last_error = error;
}

async fn keep_current(
    mut settings: watch::Receiver<Config>,
    mut acme: Acme,
    resolver: Arc<Resolver>,
    log: LogClient,
) {
    let mut stored = log.subscribe::<Certificates>();
    let (mut last_error, mut is_reloaded) = (None, false);
    loop {
        let config = settings.borrow().clone();
        let order_error = config.subject().and_then(|subject| acme.order_error(&subject));
        let outcome = match config.subject() {
            Some(subject) => acme.poll(&config, subject, is_reloaded).await,
            None => load_files(config, &resolver).await,
        };
        report(outcome, &mut last_error);
        NOT_RENEWED.set(
            "order",
            order_error.map(|error| format!("The order of a certificate fails: {error}")),
        );
        is_reloaded = tokio::select! {
            Ok(()) = settings.changed() => true,
            _ = stored.next() => false,
            () = sleep(POLL_EVERY) => false,
        };
    }
}

async fn load_files(config: Config, resolver: &Resolver) -> Result<()> {
    let read = spawn::blocking(move || Identity::read(&config.certificate, &config.key));
    resolver.install(read.await??);
    Ok(())
}
