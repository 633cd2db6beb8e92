//! Raw data channels: those that a client opens under a label of its own.

use bytes::Bytes;

/// Raw channels of one connection. Messages on further ones are dropped and counted.
pub(super) const CHANNELS_MAX: usize = 16;
/// The protobuf key of both `DataPacket.user` and `UserPacket.payload`: field 2, with a length.
const KEY: u8 = 2 << 3 | 2;

/// A raw message as the client would have sent it on the reliable channel.
pub(super) fn user_packet(payload: &[u8]) -> Bytes {
    let inner = field_header(payload.len());
    [&field_header(inner.len() + payload.len()), &inner, payload].concat().into()
}

fn field_header(mut length: usize) -> Vec<u8> {
    let mut header = vec![KEY];
    loop {
        let [low, ..] = length.to_le_bytes();
        length >>= 7;
        if length == 0 {
            header.push(low);
            return header;
        }
        header.push(low | 0x80);
    }
}
