//! Connection configuration: codecs, extensions, credentials, candidates.

use std::{
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::{Duration, Instant},
};

use mio::Waker;
use proto::{id::ShardId, media::Codec, unit::Bitrate};
use str0m::{Candidate, IceCreds, Rtc, config::DtlsCert, crypto::CryptoProvider, net::TcpType};

use super::{
    extension,
    keys::{self, Keys},
};
use crate::{
    api::Timeouts,
    sdp::Credentials,
    ufrag::{self, Ufrag},
};

/// Bytes of data messages that str0m takes for one peer at most. How many it gets is decided
/// before, see `data`.
const SCTP_BUFFERED_MAX: usize = 2 * 1024 * 1024;

/// str0m has no keys, so its RTCP reports are never sent. By default it would wake the thread every
/// second to write them.
const UNSENT_REPORTS_EVERY: Duration = Duration::from_secs(24 * 60 * 60);

/// H.264 as browsers offer it, packetization mode 1: payload types of the stream and its RTX,
/// profile and level.
const H264: [(u8, u8, u32); 4] =
    [(127, 121, 0x42_001f), (108, 109, 0x42_e01f), (123, 119, 0x4d_001f), (114, 115, 0x64_001f)];

/// Crypto state shared by all connections of the process.
#[derive(Clone, Debug)]
pub(crate) struct ProcessCrypto {
    crypto: Arc<CryptoProvider>,
    /// One certificate for all: making a key for each connection costs more than the handshake.
    certificate: DtlsCert,
}

impl ProcessCrypto {
    /// Makes the process's certificate; `None` when the crypto library cannot.
    pub(crate) fn make() -> Option<Self> {
        let crypto = keys::keeping(str0m::crypto::from_feature_flags());
        let certificate = crypto.dtls_provider.generate_certificate()?;
        Some(Self { crypto: Arc::new(crypto), certificate })
    }
}

/// Settings shared by all connections of a shard.
#[derive(Clone, Debug)]
pub(crate) struct ConnectionDefaults {
    pub(crate) shard: ShardId,
    pub(crate) crypto: ProcessCrypto,
    pub(crate) udp: Vec<SocketAddr>,
    pub(crate) tcp: Vec<SocketAddr>,
    pub(crate) bwe_start: Option<Bitrate>,
    /// The wall clock at our clock's moment 0, as an NTP timestamp.
    pub(crate) ntp_at_zero: u64,
    /// How long it waits for clients.
    pub(crate) timeouts: Timeouts,
    /// Wakes the shard's thread.
    pub(crate) waker: Arc<Waker>,
}

impl ConnectionDefaults {
    /// The candidate that a packet came in on: the one it was addressed to, else the first of its
    /// family, because an announced address may be translated by NAT.
    pub(crate) fn local(
        &self,
        tcp: bool,
        source: SocketAddr,
        local_ip: Option<IpAddr>,
    ) -> Option<SocketAddr> {
        let candidates = if tcp { &self.tcp } else { &self.udp };
        let exact = candidates.iter().find(|candidate| Some(candidate.ip()) == local_ip);
        let family = || candidates.iter().find(|c| c.is_ipv4() == source.is_ipv4());
        exact.or_else(family).copied()
    }

    /// Fresh ICE credentials for a connection of this shard.
    pub(super) fn credentials(&self, slot: usize, generation: u8) -> Credentials {
        let slot = u32::try_from(slot).unwrap_or(ufrag::SLOT_MAX);
        Credentials {
            ufrag: Ufrag::fresh(self.shard, slot, generation).encode(),
            password: ufrag::password(),
        }
    }

    /// Builds str0m's object for a connection, and finds where its keys will be.
    pub(super) fn build(
        &self,
        codecs: &[Codec],
        credentials: &Credentials,
        now: Instant,
    ) -> (Rtc, Arc<Keys>) {
        let mut config = Rtc::builder()
            .set_crypto_provider(Arc::clone(&self.crypto.crypto))
            .set_dtls_cert(self.crypto.certificate.clone())
            .set_local_ice_credentials(ice(credentials))
            .set_ice_lite(true)
            .set_rtp_mode(true)
            .set_rtcp_report_interval_audio(UNSENT_REPORTS_EVERY)
            .set_rtcp_report_interval_video(UNSENT_REPORTS_EVERY)
            .set_sctp_max_buffered_amount(SCTP_BUFFERED_MAX)
            .set_extension_map(extension::map())
            .clear_codecs();
        for codec in [Codec::Opus, Codec::Vp8, Codec::H264, Codec::Vp9, Codec::Av1, Codec::H265] {
            if !codecs.contains(&codec) {
                continue;
            }
            let codecs = config.codec_config();
            match codec {
                // With redundancy (RFC 2198): whether a browser sends it depends on the order in
                // our answer, and whether we do on each client's losses.
                Codec::Opus | Codec::OpusRed => codecs.enable_opus(true, true),
                Codec::Vp8 => codecs.enable_vp8(true),
                Codec::Vp9 => codecs.enable_vp9(true),
                Codec::Av1 => codecs.enable_av1(true),
                Codec::H265 => codecs.enable_h265(true),
                Codec::H264 => {
                    for (pt, rtx, profile) in H264 {
                        codecs.add_h264(pt.into(), Some(rtx.into()), true, profile);
                    }
                }
            }
        }
        let mut rtc = config.build(now);
        let keys = keys::of_last_built();
        for addr in &self.udp {
            add(&mut rtc, Candidate::host(*addr, "udp").ok(), *addr);
        }
        for addr in &self.tcp {
            let candidate =
                Candidate::builder().tcp().host(*addr).tcptype(TcpType::Passive).build();
            add(&mut rtc, candidate.ok(), *addr);
        }
        (rtc, keys)
    }
}

fn add(rtc: &mut Rtc, candidate: Option<Candidate>, addr: SocketAddr) {
    if candidate.and_then(|candidate| rtc.add_local_candidate(candidate).map(|_| ())).is_none() {
        // Finding: configuration.
        tracing::warn!(%addr, "an announced address cannot be a candidate");
    }
}

/// Credentials in str0m's form.
pub(super) fn ice(credentials: &Credentials) -> IceCreds {
    IceCreds { ufrag: credentials.ufrag.clone(), pass: credentials.password.clone() }
}
