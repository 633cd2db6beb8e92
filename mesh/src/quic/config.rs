//! TLS and transport settings of QUIC links.
//!
//! Each feature level has an ALPN protocol: `stoa/1` for level 0, `stoa/2` for level 1, and so on.
//! A node offers those from its cluster's level to its program's highest, so the handshake with a
//! program that is too old fails.

use std::{io, net::SocketAddr, ops::RangeInclusive, sync::Arc, time::Duration};

use proto::{id::NodeId, level::Level};
use quinn::{
    ClientConfig, Connection, IdleTimeout, ServerConfig, TransportConfig, VarInt,
    congestion::BbrConfig,
    crypto::rustls::{HandshakeData, QuicClientConfig, QuicServerConfig},
};
use rustls::{
    RootCertStore,
    client::verify_server_name,
    pki_types::{CertificateDer, ServerName},
    server::{ParsedCertificate, WebPkiClientVerifier},
};

use crate::pki;

/// Idle timeout. A shorter one mistakes a busy node for a dead one; a longer one keeps a dead
/// node's users online.
const IDLE_MAX: Duration = Duration::from_millis(2_500);
const KEEP_ALIVE: Duration = Duration::from_millis(500);
/// Bytes of one stream, and of one connection, that the other side may send ahead.
const STREAM_WINDOW: u32 = 8 << 20;
const CONNECTION_WINDOW: u32 = 32 << 20;
const STREAMS_MAX: u32 = 1024;

/// Why links cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum QuicError {
    /// The port cannot be had.
    #[error("node links on {address}")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
    /// The certificates do not fit together.
    #[error("certificates of node links")]
    Certificates(#[source] Box<dyn std::error::Error + Send + Sync>),
}

pub(super) fn certificates<E: std::error::Error + Send + Sync + 'static>(error: E) -> QuicError {
    QuicError::Certificates(Box::new(error))
}

/// The ALPN protocols of some levels, the preferred one first.
fn protocols(levels: &RangeInclusive<Level>) -> Vec<Vec<u8>> {
    let levels = (levels.start().0..=levels.end().0).rev();
    levels.map(|level| format!("stoa/{}", u32::from(level) + 1).into_bytes()).collect()
}

/// The highest level that both ends of a connection know.
pub(super) fn negotiated_level(connection: &Connection) -> Option<Level> {
    let protocol = connection.handshake_data()?.downcast::<HandshakeData>().ok()?.protocol?;
    let number: u16 = str::from_utf8(&protocol).ok()?.strip_prefix("stoa/")?.parse().ok()?;
    number.checked_sub(1).map(Level)
}

pub(super) fn configs(
    identity: &pki::Identity,
    levels: &RangeInclusive<Level>,
) -> Result<(ServerConfig, ClientConfig), QuicError> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut roots = RootCertStore::empty();
    roots.add(identity.authority.clone()).map_err(certificates)?;
    let roots = Arc::new(roots);
    let chain = vec![identity.certificate.clone()];
    let verifier =
        WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider))
            .build()
            .map_err(certificates)?;
    let mut server = rustls::ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(certificates)?
        .with_client_cert_verifier(verifier)
        .with_single_cert(chain.clone(), identity.key.clone_key())
        .map_err(certificates)?;
    server.alpn_protocols = protocols(levels);
    let mut client = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(certificates)?
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, identity.key.clone_key())
        .map_err(certificates)?;
    client.alpn_protocols = protocols(levels);
    let transport = Arc::new(transport_config());
    let server = QuicServerConfig::try_from(server).map_err(certificates)?;
    let mut server = ServerConfig::with_crypto(Arc::new(server));
    server.transport_config(Arc::clone(&transport));
    let client = QuicClientConfig::try_from(client).map_err(certificates)?;
    let mut client = ClientConfig::new(Arc::new(client));
    client.transport_config(transport);
    Ok((server, client))
}

fn transport_config() -> TransportConfig {
    let mut config = TransportConfig::default();
    config
        .max_idle_timeout(IdleTimeout::try_from(IDLE_MAX).ok())
        .keep_alive_interval(Some(KEEP_ALIVE))
        .stream_receive_window(VarInt::from_u32(STREAM_WINDOW))
        .receive_window(VarInt::from_u32(CONNECTION_WINDOW))
        .send_window(u64::from(CONNECTION_WINDOW))
        .max_concurrent_bidi_streams(VarInt::from_u32(STREAMS_MAX))
        .max_concurrent_uni_streams(VarInt::from_u32(4))
        .congestion_controller_factory(Arc::new(BbrConfig::default()));
    config
}

pub(super) fn is_certified(connection: &Connection, node: NodeId) -> bool {
    let identity = connection.peer_identity();
    let chain = identity.and_then(|identity| identity.downcast::<Vec<CertificateDer<'_>>>().ok());
    let Some(certificate) = chain.as_ref().and_then(|chain| chain.first()) else { return false };
    let Ok(certificate) = ParsedCertificate::try_from(certificate) else { return false };
    let Ok(name) = ServerName::try_from(pki::node_name(node)) else { return false };
    verify_server_name(&certificate, &name).is_ok()
}
