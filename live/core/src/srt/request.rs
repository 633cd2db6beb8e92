//! A caller's request to connect, and the negotiation of latency and keys
//! (draft-sharabayko-srt-01, 4.3.1.2).

use std::{fmt, time::Duration};

use bytes::{Buf as _, BufMut as _};

use super::{
    handshake::{Handshake, VERSION, extension, parse_extensions, parse_text},
    keys::Keys,
    packet::{DATAGRAM_BYTES_MAX, SocketId, low_word},
    receive_buffer::WINDOW_PACKETS_MAX,
    rejection::Rejection,
    stream_id::StreamId,
};

/// The least time for which a packet is held. FFmpeg's option counts microseconds, so those who
/// write `latency=200` ask for none, and no lost packet could be repaired.
pub const LATENCY_MIN: Duration = Duration::from_millis(120);
/// The most. A publisher that yields nothing for five seconds can be replaced.
pub const LATENCY_MAX: Duration = Duration::from_secs(4);

/// The version of SRT whose features are offered: 1.4.0.
const SRT_VERSION: u32 = 0x0001_0400;
/// Timed delivery both ways, encryption, late drop, periodic NAKs and the retransmission flag.
const LIVE_MODE_FLAGS: u32 = 0x3F;
/// The caller sends a stream of bytes, not messages.
const STREAM_FLAG: u32 = 0x40;
/// The bits of a handshake's extension field.
const HAS_OPTIONS: u16 = 0x1;
const HAS_KEYS: u16 = 0x2;
/// A handshake whose step is this plus a code is a rejection.
const REJECTION_BASE: u32 = 1_000;

/// The handshake with which a caller asks to connect.
#[derive(Clone)]
pub struct ConnectRequest {
    socket: SocketId,
    handshake: Handshake,
    extensions: Vec<u8>,
}

/// What a caller asks for and can be given. Only access remains to be checked.
#[derive(Debug)]
pub struct Terms {
    /// What it wants to publish.
    pub stream_id: StreamId,
    /// How long packets are held, so that lost ones can be sent again.
    pub latency: Duration,
    pub(super) caller: SocketId,
    pub(super) first_sequence: u32,
    pub(super) keys: Option<Keys>,
    /// The handshake that accepts the caller.
    pub(super) acceptance: Vec<u8>,
}

impl ConnectRequest {
    pub(super) fn new(socket: SocketId, handshake: Handshake, extensions: &[u8]) -> Self {
        Self { socket, handshake, extensions: extensions.to_vec() }
    }

    /// The id that the caller will send its packets to.
    #[must_use]
    pub const fn socket(&self) -> SocketId {
        self.socket
    }

    /// Checks the caller's options. With a passphrase, this derives a key, which takes a
    /// millisecond or two.
    ///
    /// # Errors
    /// The caller asks for something unsupported, or does not have exactly this passphrase.
    pub fn negotiate(&self, passphrase: Option<&str>) -> Result<Terms, Rejection> {
        if self.handshake.version != VERSION {
            return Err(Rejection::Version);
        }
        let extensions = parse_extensions(&self.extensions).ok_or(Rejection::Malformed)?;
        let find = |wanted| {
            extensions.iter().find(|(kind, _)| *kind == wanted).map(|(_, content)| *content)
        };

        let options = find(extension::OPTIONS_REQUEST).and_then(Options::parse);
        let options = options.ok_or(Rejection::Malformed)?;
        if options.flags & STREAM_FLAG != 0 {
            return Err(Rejection::FileMode);
        }
        if find(extension::CONGESTION)
            .is_some_and(|name| parse_text(name).as_deref() != Some("live"))
        {
            return Err(Rejection::Congestion);
        }
        if find(extension::FILTER).is_some() {
            return Err(Rejection::Filter);
        }
        if find(extension::GROUP).is_some() {
            return Err(Rejection::Group);
        }

        let stream_id = find(extension::STREAM_ID).and_then(parse_text);
        let stream_id = stream_id.ok_or(Rejection::StreamId)?.parse()?;

        let key_material = find(extension::KEY_REQUEST);
        let keys = match (passphrase, key_material) {
            (Some(passphrase), Some(material)) => Some(Keys::open(passphrase, material)?),
            (Some(_), None) => return Err(Rejection::MissingPassphrase),
            (None, Some(_)) => return Err(Rejection::UnexpectedPassphrase),
            (None, None) => None,
        };

        let latency = Duration::from_millis(options.sending_latency_ms.into());
        let latency = latency.clamp(LATENCY_MIN, LATENCY_MAX);
        Ok(Terms {
            stream_id,
            latency,
            caller: self.handshake.socket,
            first_sequence: self.handshake.first_sequence,
            keys,
            acceptance: self.acceptance(&options, latency, key_material),
        })
    }

    /// The datagram that rejects the caller.
    #[must_use]
    pub fn reject(&self, rejection: Rejection) -> Vec<u8> {
        let step = REJECTION_BASE + rejection.code();
        Handshake { step, extension_field: 0, ..self.handshake }.packet(self.handshake.socket, &[])
    }

    fn acceptance(
        &self,
        caller: &Options,
        latency: Duration,
        key_material: Option<&[u8]>,
    ) -> Vec<u8> {
        let mut options = Vec::new();
        options.put_u32(SRT_VERSION);
        options.put_u32(LIVE_MODE_FLAGS);
        options.put_u16(u16::try_from(latency.as_millis()).unwrap_or(u16::MAX));
        options.put_u16(caller.receiving_latency_ms);

        let mut extensions = vec![(extension::OPTIONS_RESPONSE, options.as_slice())];
        // The caller's own key material, returned, says that it could be read.
        extensions.extend(key_material.map(|material| (extension::KEY_RESPONSE, material)));

        let handshake = Handshake {
            extension_field: HAS_OPTIONS | if key_material.is_some() { HAS_KEYS } else { 0 },
            mtu_bytes: self.handshake.mtu_bytes.min(low_word(DATAGRAM_BYTES_MAX as u64)),
            window_packets: low_word(WINDOW_PACKETS_MAX),
            socket: self.socket,
            ..self.handshake
        };
        handshake.packet(self.handshake.socket, &extensions)
    }
}

// The extensions have the signature.
impl fmt::Debug for ConnectRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConnectRequest").field("socket", &self.socket).finish_non_exhaustive()
    }
}

/// The caller's options (3.2.1.1).
struct Options {
    flags: u32,
    receiving_latency_ms: u16,
    sending_latency_ms: u16,
}

impl Options {
    fn parse(mut content: &[u8]) -> Option<Self> {
        let _srt_version = content.try_get_u32().ok()?;
        Some(Self {
            flags: content.try_get_u32().ok()?,
            receiving_latency_ms: content.try_get_u16().ok()?,
            sending_latency_ms: content.try_get_u16().ok()?,
        })
    }
}
