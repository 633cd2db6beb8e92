//! The setup of the certificate source that HTTPS and TURN share.

use anyhow::{Result, ensure};
use cluster_log::LogClient;
use cluster_tls::Tls;

use crate::config::Config;

/// The checked `[tls]` section, or the one that `turn.cert_file` is short for.
pub(crate) fn settings(Config { tls, turn, .. }: &Config) -> Result<cluster_tls::Config> {
    tls.check()?;
    if turn.cert_file.as_os_str().is_empty() {
        return Ok(tls.clone());
    }
    ensure!(
        !tls.is_enabled(),
        "remove turn.cert_file and turn.key_file: TURN uses the certificate of domain or [tls]"
    );
    let (certificate, key) = (turn.cert_file.clone(), turn.key_file.clone());
    Ok(cluster_tls::Config { certificate, key, port: 0, redirect_port: 0, ..tls.clone() })
}

pub(crate) async fn start(
    config: &Config,
    log: &LogClient,
    mesh: cluster_mesh::Mesh,
) -> Result<Tls> {
    Tls::start(settings(config)?, config.tls_bind(), config.data.join("tls"), log, mesh).await
}
