//! An RTMP player's complete request, in one piece: none of it depends on the responses.

/// Bytes of a handshake's packet after the first (RTMP 1.0, 5.2.3).
const PACKET_BYTES: usize = 1_536;
/// The default chunk size (5.4.1).
const CHUNK_BYTES: usize = 128;
const COMMAND: u8 = 20;

/// Handshake, `connect`, `createStream` and `play`.
pub(super) fn play_request(app: &str, stream: &str) -> Vec<u8> {
    let mut out = vec![3];
    out.resize(1 + 2 * PACKET_BYTES, 0);
    let mut connect = command("connect", 1);
    connect.push(3);
    for (key, value) in [("app", app), ("tcUrl", &format!("rtmp://127.0.0.1/{app}"))] {
        name(&mut connect, key);
        text(&mut connect, value);
    }
    connect.extend([0, 0, 9]);
    message(&mut out, 0, &connect);
    let mut create = command("createStream", 2);
    create.push(5);
    message(&mut out, 0, &create);
    let mut play = command("play", 3);
    play.push(5);
    text(&mut play, stream);
    message(&mut out, 1, &play);
    out
}

/// A command's name and number in AMF0.
fn command(what: &str, number: u8) -> Vec<u8> {
    let mut out = Vec::new();
    text(&mut out, what);
    out.push(0);
    out.extend(f64::from(number).to_be_bytes());
    out
}

fn text(out: &mut Vec<u8>, text: &str) {
    out.push(2);
    name(out, text);
}

fn name(out: &mut Vec<u8>, text: &str) {
    out.extend(u16::try_from(text.len()).unwrap_or(u16::MAX).to_be_bytes());
    out.extend(text.as_bytes());
}

/// A message of its own chunks, with a whole header first (5.3.1.2.1).
fn message(out: &mut Vec<u8>, stream: u8, body: &[u8]) {
    const ON: u8 = 3;
    let [_, length @ ..] = u32::try_from(body.len()).unwrap_or(0).to_be_bytes();
    out.extend([ON, 0, 0, 0]);
    out.extend(length);
    out.extend([COMMAND, stream, 0, 0, 0]);
    for (at, chunk) in body.chunks(CHUNK_BYTES).enumerate() {
        if at > 0 {
            out.push(0xc0 | ON);
        }
        out.extend(chunk);
    }
}

#[cfg(test)]
mod tests {
    use super::{CHUNK_BYTES, PACKET_BYTES, message, play_request};

    #[test]
    fn a_long_message_goes_on_in_chunks_that_say_so() {
        let mut out = Vec::new();
        message(&mut out, 1, &[7; CHUNK_BYTES + 1]);
        assert_eq!(out.len(), 12 + CHUNK_BYTES + 2);
        assert_eq!(out[12 + CHUNK_BYTES..], [0xc3, 7]);
    }

    #[test]
    fn a_player_greets_and_then_asks_for_its_stream() {
        let said = play_request("live", "film");
        assert_eq!(said[0], 3, "the version");
        let said = String::from_utf8_lossy(&said[1 + 2 * PACKET_BYTES..]).into_owned();
        let places = ["connect", "createStream", "play", "film"].map(|word| said.find(word));
        assert!(places.is_sorted() && places.iter().all(Option::is_some), "{places:?}");
    }
}
