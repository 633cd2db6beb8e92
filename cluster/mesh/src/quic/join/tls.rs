//! TLS and transport settings of join connections.

use std::{sync::Arc, time::Duration};

use quinn::{
    ClientConfig, Connection, ConnectionId, ServerConfig, TransportConfig, VarInt,
    crypto::rustls::{QuicClientConfig, QuicServerConfig},
};
use rustls::{
    DigitallySignedStruct, RootCertStore, SignatureScheme,
    client::{
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor,
    },
    crypto::{self, WebPkiSupportedAlgorithms, aws_lc_rs::default_provider},
    pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName, UnixTime},
    server::ParsedCertificate,
};

use super::MESSAGE_BYTES_MAX;
use crate::{
    pki::Identity,
    quic::config::{QuicError, certificates},
};

/// Begins the first connection id. Twelve random bytes follow; RFC 9000, 7.2 asks for eight.
pub(super) const MARK: &[u8; 8] = b"stoajoin";
/// The same for a member that asks whether a restored cluster has replaced its own.
pub(super) const SUCCESSOR_MARK: &[u8; 8] = b"stoaheir";
pub(super) const PROTOCOL: &[u8] = b"stoa-join/1";
pub(super) const NAME: &str = "join.stoa";

pub(super) fn server(
    identity: Option<&Identity>,
    protocols: Vec<Vec<u8>>,
) -> Result<ServerConfig, QuicError> {
    let (chain, key) = match identity.cloned() {
        Some(Identity { authority, certificate, key }) => (vec![certificate, authority], key),
        None => {
            let made =
                rcgen::generate_simple_self_signed([NAME.to_owned()]).map_err(certificates)?;
            let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der());
            (vec![made.cert.der().clone()], key.into())
        }
    };
    let mut tls = rustls::ServerConfig::builder_with_provider(Arc::new(default_provider()))
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(certificates)?
        .with_no_client_auth()
        .with_single_cert(chain, key)
        .map_err(certificates)?;
    tls.alpn_protocols = protocols;
    tls.send_tls13_tickets = 0;
    let tls = QuicServerConfig::try_from(tls).map_err(certificates)?;
    let mut config = ServerConfig::with_crypto(Arc::new(tls));
    config.transport_config(transport()).migration(false);
    Ok(config)
}

/// The settings of one connection.
pub(super) fn client(mark: &[u8; 8], protocol: &[u8]) -> Result<ClientConfig, QuicError> {
    let provider = Arc::new(default_provider());
    let mut random = [0; 12];
    provider.secure_random.fill(&mut random).map_err(rustls::Error::from).map_err(certificates)?;
    let id = ConnectionId::new(&[&mark[..], &random].concat());
    let verifier = Arc::new(KeyPossession(provider.signature_verification_algorithms));
    let mut tls = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(certificates)?
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_no_client_auth();
    tls.alpn_protocols = vec![protocol.to_vec()];
    let tls = QuicClientConfig::try_from(tls).map_err(certificates)?;
    let mut config = ClientConfig::new(Arc::new(tls));
    config.transport_config(transport()).initial_dst_cid_provider(Arc::new(move || id));
    Ok(config)
}

fn transport() -> Arc<TransportConfig> {
    let mut config = TransportConfig::default();
    config
        .initial_rtt(Duration::from_millis(100))
        .receive_window(MESSAGE_BYTES_MAX.into())
        .datagram_receive_buffer_size(None)
        .max_concurrent_bidi_streams(VarInt::from_u32(1))
        .max_concurrent_uni_streams(VarInt::from_u32(0));
    Arc::new(config)
}

pub(super) fn verified_authority(connection: &Connection) -> Option<Vec<u8>> {
    let chain = connection.peer_identity()?.downcast::<Vec<CertificateDer<'_>>>().ok()?;
    let [certificate, authority] = &chain[..] else { return None };
    let mut roots = RootCertStore::empty();
    roots.add(authority.clone()).ok()?;
    let certificate = ParsedCertificate::try_from(certificate).ok()?;
    let algorithms = default_provider().signature_verification_algorithms.all;
    verify_server_cert_signed_by_trust_anchor(
        &certificate,
        &roots,
        &[],
        UnixTime::now(),
        algorithms,
    )
    .ok()?;
    Some(authority.to_vec())
}

/// Checks only that the server has its certificate's key. The client knows no CA yet: it decides
/// after the handshake, by [`verified_authority`] or a proof over the channel binding.
#[derive(Debug)]
struct KeyPossession(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for KeyPossession {
    fn verify_server_cert(
        &self,
        _certificate: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
