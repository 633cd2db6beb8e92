//! Final captions among an agent's data packets, and packets that correct them. Pure.
//!
//! A caption is a segment of a `Transcription` packet, or a text stream of the topic
//! `lk.transcription`. Clients replace a caption by a later one with the same segment id.

use std::collections::VecDeque;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use livekit_protocol::{
    self as pb,
    data_packet::Value,
    data_stream::{Chunk, Header, Trailer},
};
use prost::Message as _;
use proto::error::NodeError;

const TOPIC: &str = "lk.transcription";
const SEGMENT_ID: &str = "lk.segment_id";
const IS_FINAL: &str = "lk.transcription_final";
/// Most unfinished streams of one agent; the oldest is forgotten.
const STREAMS_MAX: usize = 64;
/// The longest text of a caption. It fits into one chunk; a stream is reviewed up to here.
const TEXT_BYTES_MAX: usize = 12_000;

/// A final caption.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Caption {
    /// The call.
    pub room: String,
    /// The identity of who spoke.
    pub speaker: String,
    /// The segment's id.
    pub segment: String,
    /// Its language; empty if unknown.
    pub language: String,
    /// What was said.
    pub text: String,
}

/// The way to a back end that reviews captions.
pub trait CaptionReviewer: Send + Sync {
    /// Whether it does so now.
    fn reviews_captions(&self) -> bool;

    /// Leaves a caption as it is, rewrites it, or refuses it, within a bounded time.
    fn review<'a>(&'a self, caption: &'a mut Caption) -> BoxFuture<'a, Result<(), NodeError>>;
}

/// A final caption, and the packets that it came in.
#[derive(Debug)]
pub struct FinalCaption {
    pub caption: Caption,
    /// Its last packet, without a value.
    envelope: pb::DataPacket,
    form: Form,
}

#[derive(Debug)]
enum Form {
    /// With this segment alone.
    Transcription(pb::Transcription),
    Stream(Header),
}

#[derive(Debug)]
struct Stream {
    header: Header,
    speaker: String,
    text: Vec<u8>,
}

/// Finds the final captions of one agent.
#[derive(Debug, Default)]
pub struct CaptionReader {
    streams: VecDeque<Stream>,
}

impl CaptionReader {
    /// The captions that a forwarded packet completes.
    pub fn read(&mut self, room: &str, packet: &[u8]) -> Vec<FinalCaption> {
        let Ok(mut envelope) = pb::DataPacket::decode(packet) else { return Vec::new() };
        // Clients would drop a correction with a number that they have seen.
        envelope.sequence = 0;
        let ended = match envelope.value.take() {
            Some(Value::Transcription(transcription)) => {
                return final_segments(room, &envelope, transcription);
            }
            Some(Value::StreamHeader(header))
                if header.topic == TOPIC && header.compression == 0 =>
            {
                self.open(header, &envelope.participant_identity)
            }
            Some(Value::StreamChunk(chunk)) => {
                self.append(&chunk);
                None
            }
            Some(Value::StreamTrailer(trailer)) => self.close(trailer),
            _ => None,
        };
        ended.and_then(|stream| stream.into_final(room, envelope)).into_iter().collect()
    }

    /// Returns the stream if its header holds all of it.
    fn open(&mut self, mut header: Header, speaker: &str) -> Option<Stream> {
        if let Some(text) = header.inline_content.take() {
            return Some(Stream { header, speaker: speaker.to_owned(), text });
        }
        if self.streams.len() == STREAMS_MAX {
            metrics::counter!("stoa_callbacks_before_total", "outcome" => "overloaded")
                .increment(1);
            self.streams.pop_front();
        }
        self.streams.push_back(Stream { header, speaker: speaker.to_owned(), text: Vec::new() });
        None
    }

    fn append(&mut self, chunk: &Chunk) {
        let is_its = |stream: &&mut Stream| stream.header.stream_id == chunk.stream_id;
        if let Some(Stream { text, .. }) = self.streams.iter_mut().find(is_its) {
            text.extend(chunk.content.iter().take(TEXT_BYTES_MAX.saturating_sub(text.len())));
        }
    }

    fn close(&mut self, trailer: Trailer) -> Option<Stream> {
        let index =
            self.streams.iter().position(|one| one.header.stream_id == trailer.stream_id)?;
        let mut stream = self.streams.remove(index)?;
        stream.header.attributes.extend(trailer.attributes);
        Some(stream)
    }
}

impl Stream {
    fn into_final(self, room: &str, envelope: pb::DataPacket) -> Option<FinalCaption> {
        let Self { header, speaker, text } = self;
        header.attributes.get(IS_FINAL).filter(|is_final| *is_final == "true")?;
        let segment = header.attributes.get(SEGMENT_ID)?.clone();
        let text = String::from_utf8_lossy(&text).into_owned();
        let caption =
            Caption { room: room.to_owned(), speaker, segment, text, ..Caption::default() };
        Some(FinalCaption { caption, envelope, form: Form::Stream(header) })
    }
}

fn final_segments(
    room: &str,
    envelope: &pb::DataPacket,
    mut transcription: pb::Transcription,
) -> Vec<FinalCaption> {
    let segments = std::mem::take(&mut transcription.segments);
    let alone = |segment: pb::TranscriptionSegment| FinalCaption {
        caption: Caption {
            room: room.to_owned(),
            speaker: transcription.transcribed_participant_identity.clone(),
            segment: segment.id.clone(),
            language: segment.language.clone(),
            text: segment.text.clone(),
        },
        envelope: envelope.clone(),
        form: Form::Transcription(pb::Transcription {
            segments: vec![segment],
            ..transcription.clone()
        }),
    };
    segments.into_iter().filter(|segment| segment.r#final).map(alone).collect()
}

impl FinalCaption {
    /// The packets that replace its text. A text too long for one packet is cut.
    #[must_use]
    pub fn correction(self, mut text: String) -> Vec<Bytes> {
        text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
        let Self { caption, envelope, form } = self;
        let packet = |value| pb::DataPacket { value: Some(value), ..envelope.clone() };
        let packets = match form {
            Form::Transcription(mut transcription) => {
                transcription
                    .segments
                    .iter_mut()
                    .for_each(|segment| segment.text.clone_from(&text));
                vec![packet(Value::Transcription(transcription))]
            }
            Form::Stream(header) => {
                let [mut header, chunk, trailer] = stream(header, text).map(packet);
                header.participant_identity = caption.speaker;
                vec![header, chunk, trailer]
            }
        };
        packets.iter().map(|packet| packet.encode_to_vec().into()).collect()
    }
}

fn stream(header: Header, text: String) -> [Value; 3] {
    let stream_id = format!("{}-corrected", header.stream_id);
    [
        Value::StreamHeader(Header { stream_id: stream_id.clone(), total_length: None, ..header }),
        Value::StreamChunk(Chunk {
            stream_id: stream_id.clone(),
            content: text.into_bytes(),
            ..Chunk::default()
        }),
        Value::StreamTrailer(Trailer { stream_id, ..Trailer::default() }),
    ]
}
