//! The body of `submit_sm` (section 4.4.1).

use bytes::Bytes;

use super::{HAS_HEADER, MESSAGE_PAYLOAD, c_string};
use crate::carriers::{
    Alphabet, LongTexts, SmppConfig, Submission,
    queue::Part,
    text::{Coding, Segment},
    wire::TOO_LONG,
};

const SAR_REFERENCE: u16 = 0x020C;
const SAR_TOTAL: u16 = 0x020E;
const SAR_NUMBER: u16 = 0x020F;

/// Type of number and numbering plan.
const UNKNOWN: [u8; 2] = [0, 0];
const INTERNATIONAL: [u8; 2] = [1, 1];
const NATIONAL: [u8; 2] = [2, 1];
const SHORT_CODE: [u8; 2] = [3, 0];
const ALPHANUMERIC: [u8; 2] = [5, 0];

pub(super) fn coding(options: &SmppConfig, text: &str) -> Coding {
    match options.alphabet {
        Alphabet::Gsm => Coding::Gsm.or_ucs2(text),
        Alphabet::Latin1 => Coding::Latin1.or_ucs2(text),
        Alphabet::Ucs2 => Coding::Ucs2,
    }
}

/// The three fields of the source address, or what is wrong with the sender.
pub(super) fn source(sender: &str) -> Result<Vec<u8>, &'static str> {
    let sender = sender.trim();
    let digits = sender.trim_start_matches('+').replace([' ', '-', '(', ')'], "");
    let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
    let is_name = sender.len() <= 11 && sender.chars().all(|c| matches!(c, ' '..='~'));
    let (kind, address) = match digits.len() {
        0 => (UNKNOWN, ""),
        1..=20 if is_number && digits.starts_with('0') => (NATIONAL, &*digits),
        1..=8 if is_number && !sender.starts_with('+') => (SHORT_CODE, &*digits),
        1..=20 if is_number => (INTERNATIONAL, &*digits),
        _ if is_name => (ALPHANUMERIC, sender),
        _ => return Err("must be a number, or a name of at most 11 ASCII characters"),
    };
    Ok(kind.into_iter().chain(c_string(address)).collect())
}

pub(super) fn split(
    options: &SmppConfig,
    sender: &str,
    submission: &Submission,
    reference: u8,
) -> Result<Vec<Part<Bytes>>, String> {
    let source = source(sender).map_err(|problem| format!("the sender {problem}"))?;
    let coding = coding(options, &submission.text);
    let envelope = Envelope { source, to: submission.digits(), coding };
    let parts = coding.split(&submission.text);
    let cost = parts.len();
    let segments = Segment::number(parts, reference).ok_or(TOO_LONG)?;
    if options.long_texts == LongTexts::Payload && cost > 1 {
        let payload = tlv(MESSAGE_PAYLOAD, &coding.encode(&submission.text));
        return Ok(vec![Part { request: envelope.body(0, &[], &payload), cost }]);
    }
    let part = |(segment, text)| envelope.part(options.long_texts, segment, text);
    Ok(segments.map(|segment| Part { request: part(segment), cost: 1 }).collect())
}

/// What the parts of a text share.
struct Envelope<'a> {
    source: Vec<u8>,
    to: &'a str,
    coding: Coding,
}

impl Envelope<'_> {
    fn part(&self, long_texts: LongTexts, segment: Segment, text: &str) -> Bytes {
        let text = self.coding.encode(text);
        if segment.total == 1 {
            return self.body(0, &text, &[]);
        }
        if long_texts == LongTexts::Udh {
            return self.body(HAS_HEADER, &[segment.header(), text].concat(), &[]);
        }
        let tlvs = [
            tlv(SAR_REFERENCE, &[0, segment.reference]),
            tlv(SAR_TOTAL, &[segment.total]),
            tlv(SAR_NUMBER, &[segment.number]),
        ];
        self.body(0, &text, &tlvs.concat())
    }

    fn body(&self, esm_class: u8, message: &[u8], tlvs: &[u8]) -> Bytes {
        let data_coding = match self.coding {
            Coding::Gsm => 0,
            Coding::Latin1 => 3,
            Coding::Ucs2 => 8,
        };
        // The default service type.
        let mut body = vec![0];
        body.extend(&self.source);
        body.extend(INTERNATIONAL.into_iter().chain(c_string(self.to)));
        // No protocol id, priority, schedule or validity; a receipt; no replacement.
        body.extend([esm_class, 0, 0, 0, 0, 1, 0]);
        body.extend([data_coding, 0, message.len().try_into().unwrap_or(u8::MAX)]);
        body.extend(message.iter().chain(tlvs));
        body.into()
    }
}

fn tlv(tag: u16, value: &[u8]) -> Vec<u8> {
    let length = u16::try_from(value.len()).unwrap_or(u16::MAX);
    [&tag.to_be_bytes(), &length.to_be_bytes(), value].concat()
}
