//! The handshake packet and its extensions (draft-sharabayko-srt-01, 3.2.1).

use bytes::{Buf as _, BufMut as _};

use super::packet::{ControlType, SEQUENCE_MASK, SocketId, control_packet};

/// The fields before the extensions.
const FIELDS_BYTES: usize = 48;
/// The caller's and the listener's view of the peer's address, which nothing depends on.
const ADDRESS_BYTES: usize = 16;

/// The version of the handshake that SRT has used since 1.3.
pub(super) const VERSION: u32 = 5;
/// The step that asks for a cookie.
pub(super) const INDUCTION: u32 = 1;
/// The step that returns the cookie and asks to connect.
pub(super) const CONCLUSION: u32 = 0xFFFF_FFFF;

/// The types of extensions.
pub(super) mod extension {
    pub(in crate::srt) const OPTIONS_REQUEST: u16 = 1;
    pub(in crate::srt) const OPTIONS_RESPONSE: u16 = 2;
    pub(in crate::srt) const KEY_REQUEST: u16 = 3;
    pub(in crate::srt) const KEY_RESPONSE: u16 = 4;
    pub(in crate::srt) const STREAM_ID: u16 = 5;
    pub(in crate::srt) const CONGESTION: u16 = 6;
    pub(in crate::srt) const FILTER: u16 = 7;
    pub(in crate::srt) const GROUP: u16 = 8;
}

/// The fixed fields of a handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Handshake {
    pub(super) version: u32,
    /// Flags for the extensions that follow, or a magic number in an induction.
    pub(super) extension_field: u16,
    pub(super) first_sequence: u32,
    pub(super) mtu_bytes: u32,
    pub(super) window_packets: u32,
    /// [`INDUCTION`], [`CONCLUSION`] or the code of a rejection.
    pub(super) step: u32,
    /// That of the side which sends the handshake.
    pub(super) socket: SocketId,
    pub(super) cookie: u32,
}

impl Handshake {
    /// Splits the body of a handshake packet into its fields and its extensions.
    pub(super) fn parse(body: &[u8]) -> Option<(Self, &[u8])> {
        let (mut fields, extensions) = body.split_at_checked(FIELDS_BYTES)?;
        let version = fields.get_u32();
        // Callers leave it 0 although they encrypt. The key material has the key's length too.
        let _encryption_field = fields.get_u16();

        let handshake = Self {
            version,
            extension_field: fields.get_u16(),
            first_sequence: fields.get_u32() & SEQUENCE_MASK,
            mtu_bytes: fields.get_u32(),
            window_packets: fields.get_u32(),
            step: fields.get_u32(),
            socket: SocketId(fields.get_u32()),
            cookie: fields.get_u32(),
        };
        Some((handshake, extensions))
    }

    /// Writes the whole packet. The content of each extension is a whole number of words.
    pub(super) fn packet(&self, destination: SocketId, extensions: &[(u16, &[u8])]) -> Vec<u8> {
        let mut body = Vec::with_capacity(FIELDS_BYTES);
        body.put_u32(self.version);
        body.put_u16(0);
        body.put_u16(self.extension_field);
        body.put_u32(self.first_sequence);
        body.put_u32(self.mtu_bytes);
        body.put_u32(self.window_packets);
        body.put_u32(self.step);
        body.put_u32(self.socket.0);
        body.put_u32(self.cookie);
        body.put_bytes(0, ADDRESS_BYTES);

        for (kind, content) in extensions {
            body.put_u16(*kind);
            body.put_u16(u16::try_from(content.len() / 4).unwrap_or(u16::MAX));
            body.put_slice(content);
        }
        control_packet(ControlType::HANDSHAKE, 0, 0, destination, &body)
    }
}

/// Splits extensions into their types and contents. `None`: one of them is cut short.
pub(super) fn parse_extensions(mut bytes: &[u8]) -> Option<Vec<(u16, &[u8])>> {
    let mut extensions = Vec::new();
    while !bytes.is_empty() {
        let kind = bytes.try_get_u16().ok()?;
        let words = bytes.try_get_u16().ok()?;
        let (content, rest) = bytes.split_at_checked(usize::from(words) * 4)?;
        extensions.push((kind, content));
        bytes = rest;
    }
    Some(extensions)
}

/// Reads the text of an extension, which is padded with zeros and has each word's bytes reversed.
pub(super) fn parse_text(content: &[u8]) -> Option<String> {
    let bytes = content.as_chunks::<4>().0.iter().flat_map(|word| word.iter().rev().copied());
    String::from_utf8(bytes.take_while(|byte| *byte != 0).collect()).ok()
}
