//! Data channel chat messages, in the format of the public client SDKs.

use std::time::Duration;

use livekit_protocol::{ChatMessage, DataPacket, data_packet::Value};
use prost::Message as _;

/// A message of typical length.
const WORDS: &str = "I think we should begin, the others will be here soon.";

/// A message that is sent now.
pub(crate) fn write(run: u32, sent_at: Duration) -> Vec<u8> {
    let id = format!("{run}-{}", sent_at.as_micros());
    let message = ChatMessage { id, message: WORDS.to_owned(), ..ChatMessage::default() };
    DataPacket { value: Some(Value::ChatMessage(message)), ..DataPacket::default() }.encode_to_vec()
}

/// When a message was sent; `None`: not by this program in this run.
pub(crate) fn sent_at(run: u32, bytes: &[u8]) -> Option<Duration> {
    let Some(Value::ChatMessage(message)) = DataPacket::decode(bytes).ok()?.value else {
        return None;
    };
    let (of, us) = message.id.split_once('-')?;
    (of.parse() == Ok(run)).then(|| us.parse().ok().map(Duration::from_micros)).flatten()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{sent_at, write};

    #[test]
    fn a_message_says_when_it_was_sent_and_only_to_its_own_run() {
        let at = Duration::from_micros(1_234_567);
        assert_eq!(sent_at(5, &write(5, at)), Some(at));
        assert_eq!(sent_at(6, &write(5, at)), None);
        assert_eq!(sent_at(5, b"something else"), None);
    }
}
