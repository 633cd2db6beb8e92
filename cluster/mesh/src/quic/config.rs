//! TLS and transport settings of QUIC links.
//!
//! Each feature level has an ALPN protocol: `stoa/1` for level 0, `stoa/2` for level 1, and so on.
//! A node offers those from its cluster's level to its program's highest, and none below the floor,
//! so the handshake with a program that is too old fails.

use std::{io, net::SocketAddr, ops::RangeInclusive, sync::Arc, time::Duration};

use proto::{id::NodeId, level::Level};
use quinn::{
    ClientConfig, Connection, IdleTimeout, ServerConfig, TransportConfig, VarInt,
    congestion::BbrConfig,
    crypto::rustls::{HandshakeData, QuicClientConfig, QuicServerConfig},
};
use rustls::{
    DigitallySignedStruct, RootCertStore, SignatureScheme,
    client::{
        Resumption,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor, verify_server_name,
    },
    crypto::{self, WebPkiSupportedAlgorithms},
    pki_types::{CertificateDer, ServerName, UnixTime},
    server::{ParsedCertificate, WebPkiClientVerifier},
};

use crate::pki;

/// Idle timeout. A shorter one mistakes a busy node for a dead one; a longer one keeps a dead
/// node's users online.
const IDLE_MAX: Duration = Duration::from_millis(2_500);
pub(super) const KEEP_ALIVE: Duration = Duration::from_millis(500);
/// Bytes of one stream, and of one connection, that the other side may send ahead.
const STREAM_WINDOW: u32 = 8 << 20;
const CONNECTION_WINDOW: u32 = 32 << 20;
/// Streams that the other side may have open. quinn allocates their tables before the handshake.
const STREAMS_MAX: u32 = 1024;
/// The same on a member's bulk connection, where each pulled live stream takes one. Their tables
/// take half a megabyte, which only a member may cost.
pub(super) const BULK_STREAMS_MAX: u32 = 14_000;
/// The server name in a probe, which no certificate has.
pub(super) const ANY_NODE: &str = "any.stoa";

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
pub(super) fn protocols(levels: &RangeInclusive<Level>) -> Vec<Vec<u8>> {
    let levels = (levels.start().0..=levels.end().0).rev();
    levels.map(|level| format!("stoa/{}", u32::from(level) + 1).into_bytes()).collect()
}

/// The highest level that both ends of a connection know.
pub(super) fn negotiated_level(connection: &Connection) -> Option<Level> {
    let protocol = connection.handshake_data()?.downcast::<HandshakeData>().ok()?.protocol?;
    let number: u16 = str::from_utf8(&protocol).ok()?.strip_prefix("stoa/")?.parse().ok()?;
    number.checked_sub(1).map(Level)
}

/// The settings of a node's connections.
pub(super) struct Configs {
    pub(super) server: ServerConfig,
    /// Accepts only the node that was dialled.
    pub(super) client: ClientConfig,
    /// Accepts any node of the authority.
    pub(super) prober: ClientConfig,
}

pub(super) fn configs(
    identity: &pki::Identity,
    levels: &RangeInclusive<Level>,
) -> Result<Configs, QuicError> {
    let provider = Arc::new(crypto::aws_lc_rs::default_provider());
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

    let algorithms = provider.signature_verification_algorithms;
    let any_node = Arc::new(AnyNodeVerifier { roots: Arc::clone(&roots), algorithms });
    let mut client = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(certificates)?
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, identity.key.clone_key())
        .map_err(certificates)?;
    client.alpn_protocols = protocols(levels);
    let mut prober = client.clone();
    prober.dangerous().set_certificate_verifier(any_node);
    // Different nodes answer under the one name.
    prober.resumption = Resumption::disabled();

    let transport = Arc::new(transport_config());
    let server = QuicServerConfig::try_from(server).map_err(certificates)?;
    let mut server = ServerConfig::with_crypto(Arc::new(server));
    server.transport_config(Arc::clone(&transport));
    let over_quic = |tls: rustls::ClientConfig| -> Result<ClientConfig, QuicError> {
        let tls = QuicClientConfig::try_from(tls).map_err(certificates)?;
        let mut config = ClientConfig::new(Arc::new(tls));
        config.transport_config(Arc::clone(&transport));
        Ok(config)
    };
    Ok(Configs { server, client: over_quic(client)?, prober: over_quic(prober)? })
}

/// Checks that other nodes will accept an identity as that of `node`.
///
/// # Errors
/// [`QuicError::Certificates`]: the key is not the certificate's, or the certificate is another
/// node's or another authority's.
pub fn check_identity(identity: &pki::Identity, node: NodeId) -> Result<(), QuicError> {
    configs(identity, &(Level::BASE..=Level::BASE))?;

    let mut roots = RootCertStore::empty();
    roots.add(identity.authority.clone()).map_err(certificates)?;
    let certificate = ParsedCertificate::try_from(&identity.certificate).map_err(certificates)?;
    let algorithms = crypto::aws_lc_rs::default_provider().signature_verification_algorithms.all;
    verify_server_cert_signed_by_trust_anchor(
        &certificate,
        &roots,
        &[],
        UnixTime::now(),
        algorithms,
    )
    .map_err(certificates)?;

    let name = ServerName::try_from(pki::node_name(node)).map_err(certificates)?;
    verify_server_name(&certificate, &name).map_err(certificates)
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

pub(super) fn peer_certificate(connection: &Connection) -> Option<CertificateDer<'static>> {
    let chain = connection.peer_identity()?.downcast::<Vec<CertificateDer<'static>>>().ok()?;
    chain.into_iter().next()
}

pub(super) fn is_certified(connection: &Connection, node: NodeId) -> bool {
    let Some(certificate) = peer_certificate(connection) else { return false };
    let Ok(certificate) = ParsedCertificate::try_from(&certificate) else { return false };
    let Ok(name) = ServerName::try_from(pki::node_name(node)) else { return false };
    verify_server_name(&certificate, &name).is_ok()
}

/// Checks all of a certificate but its name, which [`is_certified`] reads after the handshake.
#[derive(Debug)]
struct AnyNodeVerifier {
    roots: Arc<RootCertStore>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for AnyNodeVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let certificate = ParsedCertificate::try_from(certificate)?;
        let algorithms = self.algorithms.all;
        verify_server_cert_signed_by_trust_anchor(&certificate, &self.roots, &[], now, algorithms)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
