//! The TLS acceptor, from certificate files that may be renewed while the server runs.

use std::{fmt::Display, sync::Arc, time::Duration};

use tokio::{fs, sync::watch, time::sleep};
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        ServerConfig,
        crypto::aws_lc_rs::default_provider,
        pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
    },
};

use crate::{config::Config, error::Error};

const RELOAD_EVERY: Duration = Duration::from_secs(60);
/// rustls refuses a client that offers only other protocols (RFC 7443, RFC 8833).
const ALPN: [&str; 5] = ["http/1.1", "stun.turn", "stun.nat-discovery", "webrtc", "c-webrtc"];
const CERT: &str = "turn.cert_file";
const KEY: &str = "turn.key_file";

pub(super) async fn load(config: &Config) -> Result<TlsAcceptor, Error> {
    let chain = fs::read(&config.cert_file).await.map_err(fault(CERT))?;
    let chain: Result<_, _> = CertificateDer::pem_slice_iter(&chain).collect();
    let chain = chain.map_err(fault(CERT))?;
    let key = fs::read(&config.key_file).await.map_err(fault(KEY))?;
    // The parser's error may quote the file.
    let key = PrivateKeyDer::from_pem_slice(&key).map_err(|_| fault(KEY)("no PEM private key"))?;
    let mut tls = ServerConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key))
        .map_err(fault("turn.cert_file with turn.key_file"))?;
    tls.alpn_protocols = ALPN.map(Vec::from).into();
    Ok(Arc::new(tls).into())
}

pub(super) async fn reload(config: Config, current: watch::Sender<Option<TlsAcceptor>>) {
    loop {
        sleep(RELOAD_EVERY).await;
        match load(&config).await {
            Ok(acceptor) => drop(current.send_replace(Some(acceptor))),
            Err(error) => tracing::warn!(%error, "keeping the previous TURN certificate"),
        }
    }
}

fn fault<E: Display>(setting: &'static str) -> impl Fn(E) -> Error {
    move |error| Error::Certificate(setting, error.to_string())
}
