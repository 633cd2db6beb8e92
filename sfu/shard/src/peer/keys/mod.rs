//! DTLS-SRTP key export through a wrapped DTLS provider.
//!
//! str0m drives the handshake; our RTP engine handles media. The keying material is intercepted
//! here and never reaches str0m, which therefore neither encrypts nor decrypts media. Two senders
//! with the same keys would reuse nonces.
//!
//! SCTP acknowledgements pass through here to DTLS and are rewritten, see `data::acks`.
//!
//! DTLS instances are also created here, because str0m's own wait a second before retransmitting:
//! under heavy loss no client could connect. As servers they take RSA certificates too, see `rsa`.

mod rsa;

use std::{
    cell::{Cell, RefCell},
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

use dimpl::{Config, Dtls, DtlsCertificate, crypto::aws_lc_rs::default_provider};
use parking_lot::{Mutex, MutexGuard};
use sfu_rtp::srtp::{self, Opener, Profile, Sealer};
use str0m::crypto::{
    CryptoError, CryptoProvider,
    dtls::{
        DtlsCert, DtlsImplError, DtlsInstance, DtlsOutput, DtlsProvider, DtlsVersion,
        KeyingMaterial, ProtocolVersion, SrtpProfile,
    },
};

use super::{data::Acks, final_flight::FinalFlight, unnominated::DivertedRecords};

/// A flight of the handshake that is not answered is retransmitted after this time, then after
/// twice as long, and so on.
const RETRANSMIT_AFTER: Duration = Duration::from_millis(100);
/// Maximum retransmissions: the last is after half a minute.
const RETRANSMITS_MAX: usize = 8;

/// What a connection shares with the handshake inside str0m. Both are used by one thread.
#[derive(Debug, Default)]
pub(super) struct Keys {
    /// Keying material, from the handshake until it is taken.
    material: Mutex<Option<Material>>,
    /// SCTP acknowledgement state.
    acks: Mutex<Acks>,
    pub(super) diverted: DivertedRecords,
}

struct Material {
    bytes: KeyingMaterial,
    profile: SrtpProfile,
    is_client: bool,
}

impl std::fmt::Debug for Material {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Material").field("profile", &self.profile).finish_non_exhaustive()
    }
}

impl Keys {
    fn put(&self, material: Material) {
        *self.material.lock() = Some(material);
    }

    /// The keys of both directions, once.
    pub(super) fn take(&self) -> Option<(Opener, Sealer)> {
        let material = self.material.lock().take()?;
        let profile = match material.profile {
            SrtpProfile::AES128_CM_SHA1_80 => Profile::Aes128CmSha1_80,
            SrtpProfile::AEAD_AES_128_GCM => Profile::AeadAes128Gcm,
            SrtpProfile::AEAD_AES_256_GCM => Profile::AeadAes256Gcm,
            _ => return None,
        };
        srtp::derive(profile, &material.bytes, material.is_client).ok()
    }

    /// SCTP acknowledgement state.
    pub(super) fn acks(&self) -> MutexGuard<'_, Acks> {
        self.acks.lock()
    }
}

thread_local! {
    /// Keys of the connection that was built last on this thread: str0m makes its DTLS object while
    /// it builds.
    static LAST: RefCell<Option<Arc<Keys>>> = const { RefCell::new(None) };
    /// Room for one record of any connection.
    static RECORD: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// The keys of the connection that was just built on this thread.
pub(super) fn of_last_built() -> Arc<Keys> {
    LAST.take().unwrap_or_default()
}

/// A crypto provider that keeps the keys of media for us.
pub(super) fn keeping(mut crypto: CryptoProvider) -> CryptoProvider {
    static PROVIDER: OnceLock<Provider> = OnceLock::new();
    crypto.dtls_provider = PROVIDER.get_or_init(|| Provider(crypto.dtls_provider));
    crypto
}

#[derive(Debug)]
struct Provider(&'static dyn DtlsProvider);

impl DtlsProvider for Provider {
    fn generate_certificate(&self) -> Option<DtlsCert> {
        self.0.generate_certificate()
    }

    fn new_dtls(
        &self,
        cert: &DtlsCert,
        now: Instant,
        version: DtlsVersion,
        mtu: Option<usize>,
    ) -> Result<Box<dyn DtlsInstance>, CryptoError> {
        if !matches!(version, DtlsVersion::Dtls12) {
            return Err(CryptoError::Other(format!("{version} is not supported")));
        }
        let certificate = DtlsCertificate {
            certificate: cert.certificate.clone(),
            private_key: cert.private_key.clone(),
        };
        let endpoint = Endpoint { certificate, mtu };
        let dtls = endpoint
            .start(rsa::server_provider(), now)
            .map_err(|error| CryptoError::Other(error.to_string()))?;

        let keys = Arc::<Keys>::default();
        LAST.set(Some(Arc::clone(&keys)));
        let last = FinalFlight::default();
        Ok(Box::new(Handshake { dtls, undecided: Some(endpoint), keys, now, last }))
    }
}

/// What a DTLS instance is made of.
struct Endpoint {
    certificate: DtlsCertificate,
    mtu: Option<usize>,
}

impl Endpoint {
    fn start(
        &self,
        crypto: dimpl::crypto::CryptoProvider,
        now: Instant,
    ) -> Result<Dtls, dimpl::Error> {
        // The path was checked by ICE: a cookie would cost a round trip for nothing.
        let mut config = Config::builder()
            .with_crypto_provider(crypto)
            .use_server_cookie(false)
            .flight_start_rto(RETRANSMIT_AFTER)
            .flight_retries(RETRANSMITS_MAX);
        if let Some(mtu) = self.mtu {
            config = config.mtu(mtu);
        }
        Ok(Dtls::new_12(Arc::new(config.build()?), self.certificate.clone(), now))
    }
}

struct Handshake {
    dtls: Dtls,
    /// Until the role is known. `dtls` begins as a server, which it nearly always stays.
    undecided: Option<Endpoint>,
    keys: Arc<Keys>,
    /// The last time passed in by str0m.
    now: Instant,
    last: FinalFlight,
}

impl std::fmt::Debug for Handshake {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Handshake").finish_non_exhaustive()
    }
}

impl DtlsInstance for Handshake {
    fn poll_output<'a>(&mut self, buf: &'a mut [u8]) -> DtlsOutput<'a> {
        while let Some(packet) = self.last.poll() {
            if !self.keys.diverted.offer(packet) {
                return copied(&DtlsOutput::Packet(packet), buf);
            }
        }
        if let Some(ack) = self.keys.acks().released() {
            // One that cannot be sent is a packet that was lost.
            let _ = self.dtls.send_application_data(&ack);
        }
        let mut record = RECORD.take();
        record.resize(buf.len(), 0);
        let output = loop {
            let output = self.dtls.poll_output(&mut record);
            match output {
                DtlsOutput::KeyingMaterial(bytes, profile) => {
                    let is_client = self.dtls.is_active();
                    self.keys.put(Material { bytes, profile, is_client });
                    continue;
                }
                DtlsOutput::Packet(packet) => {
                    self.last.on_sent(packet);
                    // Only servers send a `CertificateRequest`.
                    let with_rsa = rsa::datagram_with_rsa(packet);
                    let datagram = with_rsa.as_deref().unwrap_or(packet);
                    if self.keys.diverted.offer(datagram) {
                        continue;
                    }
                    break copied(&DtlsOutput::Packet(datagram), buf);
                }
                DtlsOutput::Connected if !self.dtls.is_active() => self.last.begin(self.now),
                DtlsOutput::Timeout(at) => {
                    let at = self.last.due_at().map_or(at, |due| due.min(at));
                    break DtlsOutput::Timeout(at);
                }
                _ => {}
            }
            break copied(&output, buf);
        };
        RECORD.set(record);
        output
    }

    fn set_active(&mut self, active: bool) {
        // The `CertificateRequest` in a client's transcript is the other end's, and stays as it is.
        if let Some(endpoint) = self.undecided.take().filter(|_| active) {
            match endpoint.start(default_provider(), self.now) {
                Ok(dtls) => self.dtls = dtls,
                // No finding: it concerns one peer.
                Err(error) => tracing::warn!(%error, "cannot start a DTLS client"),
            }
        }
        self.dtls.set_active(active);
    }

    fn handle_packet(&mut self, packet: &[u8]) -> Result<(), DtlsImplError> {
        self.last.on_received(packet);
        self.dtls.handle_packet(packet)
    }

    fn handle_timeout(&mut self, now: Instant) -> Result<(), DtlsImplError> {
        self.now = now;
        self.last.on_time(now);
        self.dtls.handle_timeout(now)
    }

    fn send_application_data(&mut self, data: &[u8]) -> Result<usize, DtlsImplError> {
        match self.keys.acks().on_sent(data) {
            Some(changed) => self.dtls.send_application_data(&changed).map(|_| data.len()),
            None => self.dtls.send_application_data(data),
        }
    }

    fn is_active(&self) -> bool {
        self.dtls.is_active()
    }

    fn protocol_version(&self) -> Option<ProtocolVersion> {
        self.dtls.protocol_version()
    }

    fn is_closing(&self) -> bool {
        self.dtls.is_closing()
    }

    fn is_closed(&self) -> bool {
        self.dtls.is_closed()
    }

    fn close(&mut self) -> Result<(), DtlsImplError> {
        self.dtls.close()
    }
}

/// An output whose bytes lie in `buf`; it is as long as what they lay in.
fn copied<'a>(output: &DtlsOutput<'_>, buf: &'a mut [u8]) -> DtlsOutput<'a> {
    let mut copy = |bytes: &[u8]| {
        let (place, _) = buf.split_at_mut_checked(bytes.len()).unwrap_or_default();
        place.copy_from_slice(bytes.get(..place.len()).unwrap_or_default());
        bytes.len()
    };
    match output {
        DtlsOutput::Packet(bytes) => {
            let len = copy(bytes);
            DtlsOutput::Packet(buf.get(..len).unwrap_or_default())
        }
        DtlsOutput::PeerCert(bytes) => {
            let len = copy(bytes);
            DtlsOutput::PeerCert(buf.get(..len).unwrap_or_default())
        }
        DtlsOutput::ApplicationData(bytes) => {
            let len = copy(bytes);
            DtlsOutput::ApplicationData(buf.get(..len).unwrap_or_default())
        }
        DtlsOutput::BufferTooSmall { needed } => DtlsOutput::BufferTooSmall { needed: *needed },
        DtlsOutput::Timeout(at) => DtlsOutput::Timeout(*at),
        DtlsOutput::Connected => DtlsOutput::Connected,
        DtlsOutput::CloseNotify => DtlsOutput::CloseNotify,
        // Keys were taken before; the pinned version has nothing else. str0m refuses this as what
        // it does not expect.
        _ => DtlsOutput::BufferTooSmall { needed: 0 },
    }
}

#[cfg(test)]
mod tests;
