//! The PDUs of China Mobile's CMPP 2.0 and 3.0 that a service provider needs.

use bytes::Bytes;
use jiff::{Timestamp, tz::Offset};
use md5::{Digest as _, Md5};

use crate::carriers::{
    CarrierConfig, ConfigError, Inbound, Receipt, Report, Submission,
    message::{field, international},
    queue::{Answer, Part},
    text::{Coding, Segment, skip_header},
    wire::{
        Codec, Incoming, RESPONSE, Reader, Replies, Request, Statuses, TOO_LONG, frame,
        receipt_state,
    },
};

const CONNECT: u32 = 1;
const TERMINATE: u32 = 2;
const SUBMIT: u32 = 4;
const DELIVER: u32 = 5;
const ACTIVE_TEST: u32 = 8;

const MALFORMED: u8 = 1;
const FLOW_CONTROL: u8 = 8;
const INVALID_RECIPIENT: u32 = 13;

const FORMAT_ASCII: u8 = 0;
const FORMAT_UCS2: u8 = 8;
const CONTENT_BYTES_MAX: usize = 140;
const SOURCE_BYTES: usize = 21;
const CHINA_TIME: Offset = Offset::constant(8);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Version {
    V2,
    V3,
}

impl Version {
    /// The width of a phone's number.
    const fn terminal_bytes(self) -> usize {
        match self {
            Self::V2 => 21,
            Self::V3 => 32,
        }
    }

    /// The width of a result or status.
    const fn result_bytes(self) -> usize {
        match self {
            Self::V2 => 1,
            Self::V3 => 4,
        }
    }

    /// The width of the terminal type behind a phone's number.
    const fn type_bytes(self) -> usize {
        match self {
            Self::V2 => 0,
            Self::V3 => 1,
        }
    }

    /// The width of the reserved field, or of the link id, that ends a submission.
    const fn trailer_bytes(self) -> usize {
        match self {
            Self::V2 => 8,
            Self::V3 => 20,
        }
    }
}

pub(crate) struct Cmpp {
    version: Version,
    account: String,
    secret: String,
    sender: String,
    service_id: String,
    enterprise_code: String,
    statuses: Statuses,
}

impl Cmpp {
    pub(crate) fn new(config: &CarrierConfig, version: Version) -> Result<Self, ConfigError> {
        let options = &config.cmpp;
        config.require(!config.username.is_empty(), "username", "is missing")?;
        config.require_ascii("username", &config.username, 6)?;
        config.require_ascii("sender", &config.sender, SOURCE_BYTES)?;
        config.require_ascii("cmpp.service_id", &options.service_id, 10)?;
        config.require_ascii("cmpp.enterprise_code", &options.enterprise_code, 6)?;
        let code = Some(&options.enterprise_code).filter(|code| !code.is_empty());
        Ok(Self {
            version,
            account: config.username.clone(),
            secret: config.password.clone(),
            sender: config.sender.clone(),
            service_id: options.service_id.clone(),
            enterprise_code: code.unwrap_or(&config.username).clone(),
            statuses: Statuses::new(config, &[INVALID_RECIPIENT], &[FLOW_CONTROL.into()])?,
        })
    }

    fn connect(&self, at: Timestamp) -> Vec<u8> {
        let stamp = CHINA_TIME.to_datetime(at).strftime("%m%d%H%M%S").to_string();
        let account = padded(&self.account, 6);
        let signed = [&account, [0; 9].as_slice(), self.secret.as_bytes(), stamp.as_bytes()];
        let version = if self.version == Version::V2 { 0x20 } else { 0x30 };
        let mut body = account.clone();
        body.extend(Md5::digest(signed.concat()));
        body.push(version);
        body.extend(stamp.parse::<u32>().unwrap_or_default().to_be_bytes());
        body
    }

    fn submit(&self, submission: &Submission, segment: Segment, format: u8, text: &[u8]) -> Bytes {
        let version = self.version;
        let content = [&segment.header(), text].concat();
        // The gateway assigns the id.
        let mut body = vec![0; 8];
        // A receipt, at the lowest priority.
        body.extend([segment.total, segment.number, 1, 0]);
        body.extend(padded(&self.service_id, 10));
        // The provider pays, so no terminal is billed.
        body.push(2);
        body.extend(padded("", version.terminal_bytes() + version.type_bytes()));
        body.extend([0, u8::from(segment.total > 1), format]);
        body.extend(padded(&self.enterprise_code, 6));
        // Free for the recipient; no validity or schedule.
        body.extend(padded("01000000", 2 + 6 + 17 + 17));
        body.extend(padded(submission.sender_or(&self.sender), SOURCE_BYTES));
        body.push(1);
        let to = submission
            .to
            .strip_prefix("+86")
            .map_or_else(|| format!("00{}", submission.digits()), str::to_owned);
        body.extend(padded(&to, version.terminal_bytes() + version.type_bytes()));
        body.push(content.len().try_into().unwrap_or(u8::MAX));
        body.extend(content);
        body.extend(padded("", version.trailer_bytes()));
        body.into()
    }

    fn decode_response(&self, command: u32, body: &[u8]) -> Option<Incoming> {
        let mut reader = Reader(body);
        Some(match command {
            CONNECT => {
                // A gateway answers in its own version, which need not be ours.
                let is_short = body.len() < 4 || body.len() == 18;
                match number(reader.take(if is_short { 1 } else { 4 })?) {
                    0 => Incoming::Bound,
                    status => connect_refused(status),
                }
            }
            SUBMIT => {
                let id = u64::from_be_bytes(reader.array()?).to_string();
                Incoming::Answer(match number(reader.take(self.version.result_bytes())?) {
                    0 => Answer::Accepted { id },
                    result => self.statuses.refusal(result, describe(result)),
                })
            }
            ACTIVE_TEST => Incoming::Other { reply: None },
            TERMINATE => Incoming::Unbound,
            _ => return None,
        })
    }

    fn decode_request(&self, command: u32, sequence: u32, body: &[u8]) -> Incoming {
        let reply = |body: &[u8]| frame(&[command | RESPONSE, sequence], body);
        let id = body.first_chunk::<8>().copied().unwrap_or_default();
        let result = |result: u8| {
            reply(
                &[&id, padded("", self.version.result_bytes() - 1).as_slice(), &[result]].concat(),
            )
        };
        match command {
            DELIVER => match self.read_deliver(body) {
                Some(report) => {
                    let replies = Replies { stored: result(0), later: result(FLOW_CONTROL) };
                    Incoming::Report(report, replies)
                }
                None => Incoming::Unreadable { reply: Some(result(MALFORMED)) },
            },
            ACTIVE_TEST => Incoming::Other { reply: Some(reply(&[0])) },
            TERMINATE => Incoming::Unbind { reply: reply(&[]) },
            _ => Incoming::Unreadable { reply: None },
        }
    }

    fn read_deliver(&self, body: &[u8]) -> Option<Report> {
        let mut reader = Reader(body);
        let (_id, to, _service) = (reader.take(8)?, reader.padded(SOURCE_BYTES)?, reader.take(10)?);
        let [_protocol, has_header, format] = reader.array()?;
        let from = terminal(&reader.padded(self.version.terminal_bytes())?);
        reader.take(self.version.type_bytes())?;
        let (is_receipt, content) = (reader.u8()? != 0, reader.counted()?);
        if is_receipt {
            return read_receipt(content).map(Report::Receipt);
        }
        let content = if has_header == 0 { content } else { skip_header(content)? };
        let text = match format {
            FORMAT_UCS2 => Coding::Ucs2.decode(content),
            // Of GBK, this keeps the ASCII.
            _ => String::from_utf8_lossy(content).into_owned(),
        };
        Some(Report::Inbound(Inbound { from, to: field(&to), text }))
    }
}

impl Codec for Cmpp {
    fn header_bytes(&self) -> usize {
        12
    }

    fn count_parts(&self, text: &str) -> usize {
        if is_plain(text) { 1 } else { Coding::Ucs2.split(text).len() }
    }

    fn split(&self, submission: &Submission, reference: u8) -> Result<Vec<Part<Bytes>>, String> {
        if submission.from.len() > SOURCE_BYTES || !submission.from.is_ascii() {
            return Err(format!("the sender must have at most {SOURCE_BYTES} ASCII characters"));
        }
        let text = submission.text.as_str();
        let (format, coding, parts) = if is_plain(text) {
            (FORMAT_ASCII, Coding::Latin1, vec![text])
        } else {
            (FORMAT_UCS2, Coding::Ucs2, Coding::Ucs2.split(text))
        };
        let part = |(segment, text)| Part {
            request: self.submit(submission, segment, format, &coding.encode(text)),
            cost: 1,
        };
        Ok(Segment::number(parts, reference).ok_or(TOO_LONG)?.map(part).collect())
    }

    fn encode(&self, sequence: u32, request: Request<'_>) -> Vec<u8> {
        match request {
            Request::Bind { at } => frame(&[CONNECT, sequence], &self.connect(at)),
            Request::Submit(body) => frame(&[SUBMIT, sequence], body),
            Request::KeepAlive => frame(&[ACTIVE_TEST, sequence], &[]),
            Request::Unbind => frame(&[TERMINATE, sequence], &[]),
        }
    }

    fn decode(&self, pdu: &[u8]) -> (u32, Incoming) {
        let mut reader = Reader(pdu);
        let [_, command, sequence] = [(); 3].map(|()| reader.u32().unwrap_or_default());
        if command & RESPONSE == 0 {
            return (sequence, self.decode_request(command, sequence, reader.0));
        }
        let incoming = self.decode_response(command & !RESPONSE, reader.0);
        (sequence, incoming.unwrap_or(Incoming::Unreadable { reply: None }))
    }
}

/// Whether a text goes as one part of ASCII. Gateways agree on long texts only in UCS-2.
fn is_plain(text: &str) -> bool {
    text.is_ascii() && text.len() <= CONTENT_BYTES_MAX
}

/// Gateways of 3.0 also send the 60 bytes of 2.0, so the number takes what is left.
fn read_receipt(content: &[u8]) -> Option<Receipt> {
    let mut reader = Reader(content);
    let id = u64::from_be_bytes(reader.array()?).to_string();
    let (state, _times) = (field(&reader.padded(7)?), reader.take(20)?);
    let to = terminal(&reader.padded(reader.0.len().checked_sub(4)?)?);
    Some(Receipt { id, reference: String::new(), to, state: receipt_state(&state), cause: state })
}

/// Chinese mobile numbers come without their country code.
fn terminal(number: &str) -> String {
    let is_national = number.len() == 11 && number.starts_with('1');
    if is_national { international(&format!("86{number}")) } else { international(number) }
}

fn padded(text: &str, length: usize) -> Vec<u8> {
    text.bytes().chain(std::iter::repeat(0)).take(length).collect()
}

/// At most four bytes, big endian.
fn number(bytes: &[u8]) -> u32 {
    bytes.iter().fold(0, |number, &byte| number << 8 | u32::from(byte))
}

fn connect_refused(status: u32) -> Incoming {
    let meaning = match status {
        1 => "malformed request",
        2 => "invalid source address",
        3 => "authentication failed",
        4 => "version too high",
        _ => "error",
    };
    let cause = format!("bind refused: {meaning} (CMPP {status})");
    Incoming::BindRefused { cause, blames_account: matches!(status, 2..=4) }
}

fn describe(result: u32) -> String {
    let meaning = match result {
        1 | 2 | 4 => "malformed request",
        5 => "invalid fee code",
        6 => "text too long",
        7 => "invalid service id",
        8 => "throttled",
        10 => "invalid sender",
        11 => "invalid enterprise code",
        INVALID_RECIPIENT => "invalid recipient",
        _ => "error",
    };
    format!("{meaning} (CMPP {result})")
}
